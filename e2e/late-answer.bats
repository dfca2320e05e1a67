# The cluster changes while a question is open.  The plan is then refused, and nothing is changed.
# recover.bats has two operators on the real cluster, and revert.bats has revert and undelete.
# bats file_tags=short

load lib/test
load lib/question
load servers/node
load servers/members

RUNS=/etc/kubernetes/etcd-backup
RUN=20200101t000000-aaaa

assert_no_lock() { refute compgen -G "${MEMBERS:-$NODE}/${MEMBERS:+*}$RUNS/lock"; }

# one_node: with a snapshot, $WORK/s.db.
one_node() {
	node_start
	node_restorable
	etcdctl put /registry/configmaps/ns/a x
	on_node save "$WORK/s.db"
}

# earlier_restore: the run $RUN has left its record on the node.
earlier_restore() {
	on_node discover -o json | jq --arg book "$(sha256 playbooks/restore.yaml)" '.members[0] |
		{format: 2, cluster: "kubernetes", apiVersion: "etcd-backup/v1", member: .name, dataDir,
		playbook: "restore", initialCluster: "\(.name)=\(.peerURLs)", initialClusterToken: "t",
		playbookSHA256: $book}' | in_node install -D -m 600 /dev/stdin $RUNS/$RUN/state.json
}

@test "restore: the quorum has come back" {
	one_node
	etcd_stop
	until_question restore "$WORK/s.db" --nodes cp-1=127.0.0.1
	etcd_start
	answer kubernetes
	assert_outdated 'etcd on cp-1 did not serve then'
	assert_output --partial 'Nothing was changed.'
	in_node test ! -e $RUNS
}

@test "restore: somebody has restored by hand, and etcd is down again" {
	one_node
	etcd_stop
	until_question restore "$WORK/s.db" --nodes cp-1=127.0.0.1
	rm -r "$NODE/etcd-data"
	"$ETCD/etcdutl" snapshot restore "$WORK/s.db" --data-dir "$NODE/etcd-data"
	answer kubernetes
	assert_outdated 'cp-1 was member .*, and is now member'
}

@test "restore --at: another run has ended before the replay" {
	one_node
	etcdctl put /registry/configmaps/ns/b x
	etcdctl put /registry/configmaps/ns/c x
	printf '%s\n' '#!/bin/sh' "nsenter -m -t $(<"$NODE/sshd.pid") mkdir -p $RUNS/$OTHER_RUN" \
		"exec $ETCD/etcd \"\$@\"" | install /dev/stdin "$WORK/etcd"
	run on_node restore "$WORK/s.db" --at 3 --etcd "$WORK/etcd" --etcdutl "$ETCD/etcdutl" --yes
	assert_outdated "run $OTHER_RUN"
}

@test "restore --without: a member that was left out has been switched on" {
	members_start
	on_members save "$WORK/s.db"
	member_stop 1 2 3
	end_process "$(<"$MEMBERS/3/sshd.pid")"
	until_question restore "$WORK/s.db" --nodes "${NODES%,*}" --without cp-3 --assume-down
	member_start 3
	wait_for 60 "cp-3" curl -s --noproxy '*' "$(peer_url 3)/version"
	answer kubernetes
	assert_failure 1
	assert_output --partial 'cp-3 still answers'
	assert_no_lock
}

@test "replace: the member works again, or a run has changed the others" {
	members_start
	member_stop 1
	members_serve 2 3
	until_question repair node cp-1 --nodes "$NODES"
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN has worked on cp-3"

	until_question repair node cp-1 --nodes "$NODES"
	member_start 1
	members_serve 1
	answer kubernetes
	assert_outdated 'etcd on cp-1 did not serve then'
	assert_no_lock
}

@test "clean: another run has ended, so the old data may be needed again" {
	one_node
	mkdir -p "$NODE/etcd-data/.stray-$RUN/1"
	until_question runs clean $RUN --nodes cp-1=127.0.0.1
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN"
	assert [ -d "$NODE/etcd-data/.stray-$RUN" ]
	assert_no_lock
}

@test "rollback, whose plan has all of the old WAL: another run has ended" {
	one_node
	earlier_restore
	in_node touch $RUNS/$RUN/committed
	in_node cp -r /etc/kubernetes/manifests $RUNS/$RUN/originals
	etcd_stop
	mkdir "$NODE/etcd-data/.before-$RUN"
	cp -r "$NODE"/etcd-data/{member,.before-$RUN/}
	etcd_start
	# The old data has its last write only in the WAL.
	local last
	last=$(etcdctl put /last x -w json | jq .header.revision)
	cp -r "$NODE"/etcd-data/{member/wal,.before-$RUN/member/}
	run -0 --separate-stderr on_node rollback $RUN --etcd "$ETCD/etcd" --dry-run=server -o json
	assert_json ".snapshot.revision == $last"
	etcd_stop
	cp -r "$NODE"/etcd-data/{member,.before-$RUN/}
	until_question rollback $RUN --nodes cp-1=127.0.0.1
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN"
}

@test "resume --undo: somebody has finished the run" {
	one_node
	earlier_restore
	in_node install -m 600 <(echo "run $RUN since then by test") $RUNS/lock
	until_question resume $RUN --undo --nodes cp-1=127.0.0.1
	in_node mv $RUNS/lock $RUNS/$RUN/committed
	answer kubernetes
	assert_outdated "run $RUN has passed its point of no return"
	in_node test -e $RUNS/$RUN/state.json
}

@test "defrag: another run has ended" {
	one_node
	raise_alarm NOSPACE
	until_question defrag --nodes cp-1=127.0.0.1
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN"
}
