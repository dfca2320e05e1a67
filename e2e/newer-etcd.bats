# An etcd that is newer than all that the plugin knows: its files are read, but never written.
# The version is made up, and no etcd is started on changed files.

load lib/test
load servers/node
load servers/members

assert_refused() { assert_line --regexp '^error: .*etcd 3\.8\..* is newer than 3\.7'; }

set_tag() { in_node sed -i "s/etcd:.*/etcd:$1/" /etc/kubernetes/manifests/etcd.yaml; }

# one_node: with a snapshot, $WORK/s.db.
one_node() {
	node_start
	node_restorable
	etcdctl put /registry/configmaps/ns/a x
	wait_for 60 "the storage version" grep -q storageVersion "$NODE/etcd-data/member/snap/db"
	on_node save "$WORK/s.db"
}

@test "the image of a stopped member is enough to refuse a restore" {
	one_node
	etcd_stop
	on_node restore "$WORK/s.db" --dry-run=server
	set_tag 3.8.0-0
	run -1 on_node restore "$WORK/s.db" --dry-run=server
	assert_refused
}

@test "without a tag the database tells, or else its snapshot, which can be saved and verified" {
	one_node
	etcd_stop
	set_tag latest
	on_node restore "$WORK/s.db" --dry-run=server
	LC_ALL=C sed -i s/storageVersion3.7/storageVersion3.8/g "$NODE/etcd-data/member/snap/db"
	run -1 on_node restore "$WORK/s.db" --dry-run=server
	assert_refused
	on_node save "$WORK/new.db" --allow-degraded
	plugin verify "$WORK/new.db"
	rm -r "$NODE/etcd-data"
	run -1 on_node restore "$WORK/new.db" --dry-run=server
	assert_refused
}

@test "no WAL is written for a replay" {
	one_node
	for key in b c d; do etcdctl put /registry/configmaps/ns/$key x; done
	printf '#!/bin/sh\necho etcd Version: 3.8.0\n' | install /dev/stdin "$WORK/etcd"
	ln -s "$ETCD/etcdutl" "$WORK/"
	run -1 on_node restore "$WORK/s.db" --at last --dry-run=server --etcd "$WORK/etcd"
	assert_refused
}

@test "data without .snap files is not called damaged, and its quorum is not repaired" {
	members_start
	member_stop 1
	member_start 1 --snapshot-count=2
	members_serve 1
	for key in {1..9}; do member 1 put "/registry/configmaps/ns/$key" x; done
	member_stop 2 3 1
	rm "$MEMBERS"/1/etcd-data/member/snap/*.snap
	NODE=$MEMBERS/1 set_tag 3.8.0-0
	run on_members recover --dry-run=client
	assert_output --partial 'most members show no damage'
	refute_output --partial 'is damaged'
	rm -r "$MEMBERS"/[23]/etcd-data/member
	run -1 on_members repair quorum --dry-run=server
	assert_refused
}

@test "repair address is refused before its first change, if it would end with a restore" {
	members_start
	member_stop 1 2 3
	echo 'clusters: [{cluster: {server: "https://127.0.0.77:6443"}}]' |
		in_node tee /etc/kubernetes/admin.conf
	set_tag 3.8.0-0
	run -1 on_members repair address --dry-run=server
	assert_refused
}
