# Backups from which nothing can be rebuilt.  No host is asked: these addresses lead nowhere.

load lib/test

NAME=prod-20261226T093020Z

setup() { cp "e2e/recorded/etcd-3.7/$NAME".* "$WORK/"; }

@test "a snapshot alone is refused, with what is missing" {
	run -1 plugin rebuild "$WORK/$NAME.db.zst" --nodes cp-a=127.0.0.77 --yes
	assert_line --regexp '^error: .*CAs, sa.key'
	assert_line --regexp '^hint: .* --pki DIR'
}

@test "an etcd that was external is refused, with the way by hand" {
	jq 'del(.signature) | .cluster.members[0].unit = "etcd.service"' \
		"e2e/recorded/etcd-3.7/$NAME.json" >"$WORK/$NAME.json"
	run -1 plugin rebuild "$WORK/$NAME.db.zst" --nodes cp-a=127.0.0.77 --yes
	assert_line --regexp '^error: .*external'
	assert_line --regexp '^hint: .*docs/rebuild.md'
}
