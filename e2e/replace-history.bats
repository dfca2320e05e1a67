# `repair node` says that nothing is lost only if the other members have what the node has.

load lib/test
load servers/node
load servers/members

setup() { members_start; }

# put_keys MEMBER NAME COUNT
put_keys() {
	local i
	for ((i = 0; i < $3; i++)); do member "$1" put "/registry/configmaps/ns/$2-$i" x; done
}

@test "a member that lacked writes was forced into a new cluster: the others are not replaced" {
	local words
	member_stop 1
	members_serve 2 3
	put_keys 2 only-copy 5
	member_stop 2 3
	member_start 1 --force-new-cluster
	members_serve 1
	run -1 on_members repair node cp-2 --dry-run=server
	assert_line --regexp '^error: cp-2 has committed .*revision 7, written .*revision 2 at '
	rm -r "$MEMBERS/3/etcd-data/member/wal"
	run -1 on_members repair node cp-3 --dry-run=server
	assert_line --regexp '^error: cp-3 has committed '

	put_keys 1 later 15 # so that neither the revision nor the index tells
	run -1 on_members repair node cp-2 --dry-run=server
	assert_line --regexp '^error: cp-2 has committed .*revision 7, written .*revision 17 at '

	cd "$WORK"
	grep -oP 'kubectl etcd-backup \K[^,]*' <<<"$output" >hints
	read -r -a words <hints
	on_members "${words[@]}"
	grep -qa only-copy-4 old.db
	read -r -a words < <(tail -n 1 hints)
	on_members "${words[@]}" --dry-run=server

	run -0 on_members repair node cp-2 --dry-run=server --ignore-check history
	refute_output --partial 'Nothing is lost'
}

@test "the others were restored by hand under the same ids: the newest member is not replaced" {
	local i flags
	member 1 snapshot save "$WORK/old.db"
	put_keys 2 only-copy 5
	member_stop 1 2 3
	for i in 1 3; do
		rm -r "$MEMBERS/$i/etcd-data"
		mapfile -t flags < <(grep -E '^--(name|data-dir|initial)' "$MEMBERS/$i/etcd.flags")
		"$ETCD/etcdutl" snapshot restore "$WORK/old.db" "${flags[@]}"
		member_start $i
	done
	members_serve 1 3
	run -1 on_members repair node cp-2 --dry-run=server
	assert_line --regexp '^error: cp-2 has committed '
}

@test "a member that was removed loses nothing, but without its WAL that is not known" {
	local id
	id=$(member 1 member list | grep ', cp-2, ' | cut -d , -f 1)
	member_stop 2
	members_serve 1 3
	wait_for 60 "the removal" member 1 member remove "$id"
	run -0 on_members repair node cp-2 --dry-run=server
	assert_output --partial 'Nothing is lost'

	rm -r "$MEMBERS/2/etcd-data/member/wal"
	run -0 on_members repair node cp-2 --dry-run=server
	refute_output --partial 'Nothing is lost'
	assert_line --regexp 'WARNING .*not known'
}
