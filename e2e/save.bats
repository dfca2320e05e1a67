# `save` of three members on loopback.  Other people's programs judge what it writes.
# bats file_tags=short

load lib/test
load servers/node
load servers/members

setup_file() {
	members_start
	age-keygen -o "$SHARED/key" 2>/dev/null
	on_members save --to "$SHARED/store" --encrypt-to "$(age-keygen -y "$SHARED/key")" \
		--with-pki=false
}

metadata() { jq -r "$1" "$SHARED"/store/*.json; }

@test "age, zstd and etcdutl read the snapshot, and find what its metadata says" {
	age -d -i "$SHARED/key" "$SHARED/store/$(metadata .stored.name)" | zstd -dq >"$WORK/s.db"
	assert_equal "$(sha256 "$WORK/s.db")" "$(metadata .snapshot.sha256)"
	assert_equal "$(sha256 "$SHARED/store/$(metadata .stored.name)")" "$(metadata .stored.sha256)"
	run -0 --separate-stderr "$ETCD/etcdutl" snapshot status "$WORK/s.db" -w json
	assert_json ".revision == $(metadata .snapshot.revision)"
	assert_json ".totalSize == $(metadata .snapshot.dbSize)"
}

@test "the host keys in the metadata are enough to log in" {
	metadata '.cluster.members[] | "\(.address) \(.hostKey)"' |
		sed -E "s/^[^ ]+/[&]:$SSH_PORT/" >"$WORK/known_hosts"
	run -0 on_members discover --ssh-known-hosts "$WORK/known_hosts"
	assert_count 3 ' ok '
}

@test "--all-members takes one whole snapshot of each member, as one set" {
	local file
	mkdir "$WORK/set"
	on_members save --to "$WORK/set" --all-members --compare
	assert_equal "$(jq -r .snapshot.member "$WORK"/set/*.json | sort)" $'cp-1\ncp-2\ncp-3'
	assert_equal "$(jq -r .snapshot.set "$WORK"/set/*.json | sort -u | wc -l)" 1
	for file in "$WORK"/set/*.json; do
		plugin verify --from "$WORK/set" "$(basename "$file" .json)"
	done
}
