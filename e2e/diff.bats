# `diff` on two snapshots of a real etcd.

load lib/test
load servers/node

OLD=$SHARED/old.db NEW=$SHARED/new.db

setup_file() {
	node_prepare
	etcd_start
	etcd_write <<-W
		$(printf 'put /registry/pods/ns1/%s 1\n' same gone changed rewritten back)
		put /registry/secrets/ns1/s hidden-before
		put /registry/leases/kube-node-lease/cp-1 1
	W
	etcdctl snapshot save "$OLD"
	etcd_write <<-W
		del /registry/pods/ns1/gone
		del /registry/pods/ns1/back
		put /registry/pods/ns1/changed 2
		put /registry/pods/ns1/rewritten 1
		put /registry/secrets/ns1/s hidden-after
		put /registry/leases/kube-node-lease/cp-1 2
		put /registry/pods/ns2/new 1
	W
	etcdctl put $'/registry/pods/ns3/\e[31m\nadded' 1
	etcdctl put /registry/pods/ns1/back 1
	etcdctl compact 4 --physical
	etcdctl snapshot save "$NEW"
}

@test "only other values count as changes, and what changes by itself is counted apart" {
	run -0 --separate-stderr plugin diff "$OLD" "$NEW" -o json
	assert_json '[.differ, .added, .removed, .changed, .same] == [true, 2, 1, 2, 3]'
	assert_json '.byThemselves.changed == 1 and .names == null'
}

@test "--names shows names with their escape sequences masked, and no value" {
	run -0 plugin diff "$OLD" "$NEW" --names -v 9
	assert_line --regexp '^removed +pods +ns1 +gone$'
	assert_line --regexp '^changed +secrets +ns1 +s$'
	assert_line --regexp '^added +pods +ns3 +\^\[\[31m\?added$'
	refute_output --regexp $'\e|hidden-|kube-node-lease'
}

@test "-o wide also names what changes by itself" {
	run -0 plugin diff "$OLD" "$NEW" --names -o wide
	assert_line --regexp '^changed +leases +kube-node-lease +cp-1$'
}

@test "-o name prints one line for each object, and nothing else" {
	run -0 plugin diff "$OLD" "$NEW" -o name -q
	assert_count 5 .
	assert_line pods/ns2/new
}

@test "--exit-code is 3 only when they differ" {
	run -3 plugin diff "$OLD" "$NEW" --exit-code
	run -0 plugin diff "$OLD" "$OLD" --exit-code
}

@test "an encrypted snapshot in a store is compared with a plain one" {
	age-keygen -o "$WORK/key"
	cp "$OLD" "$WORK/"
	zstd -c "$NEW" | age -r "$(age-keygen -y "$WORK/key")" -o "$WORK/new.db.zst.age"
	run -0 --separate-stderr plugin diff old.db new.db.zst.age --from "$WORK" \
		--identity "$WORK/key" -o json
	assert_json '[.added, .removed, .changed] == [2, 1, 2]'
}

@test "damage to either snapshot is status 6, and no result" {
	cp "$NEW" "$WORK/bad.db"
	flip_bit "$WORK/bad.db" $(($(stat -c %s "$NEW") - 1))
	run -6 --separate-stderr plugin diff "$OLD" "$WORK/bad.db"
	refute_output
	run -6 --separate-stderr plugin diff "$WORK/bad.db" "$OLD"
	refute_output
}

@test "it takes two snapshots, or one and --live" {
	run -2 plugin diff "$OLD"
	run -2 plugin diff "$OLD" "$NEW" --live
}
