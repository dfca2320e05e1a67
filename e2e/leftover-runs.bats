# `resume` and `runs clean` on a node where earlier runs have left something.

load lib/test
load servers/node

RUN=20200101t000000-aaaa

setup() { node_start; }

# state_of RUN JSON: as a run leaves it on the node.
state_of() {
	in_node install -D -m 600 <(echo "$2") "/etc/kubernetes/etcd-backup/$1/state.json"
}

unfinished_run() {
	state_of $RUN '{"apiVersion": "etcd-backup/v1", "member": "cp-1", "cluster": "c",
		"dataDir": "/nowhere", "playbook": "restore", "initialClusterToken": "t", "format": 2}'
}

@test "resume lists the runs that it can read, and warns of a silent node and of a newer format" {
	unfinished_run
	state_of 20200102t000000-bbbb '{"apiVersion": "etcd-backup/v9"}'
	run -0 --separate-stderr plugin runs --nodes cp-1=127.0.0.1,cp-2=127.0.0.77 -o json
	assert_json "[.items[].run] == [\"$RUN\"]"
	assert_stderr --partial 'warning: cp-2 does not answer'
	assert_stderr --partial 'bbbb/state.json: apiVersion is etcd-backup/v9'
}

@test "runs lists finished runs beside an unfinished one, and asks nothing" {
	local finished=20190101t000000-cccc
	unfinished_run
	in_node cp -a /etc/kubernetes/etcd-backup/{$RUN,$finished}
	in_node touch /etc/kubernetes/etcd-backup/$finished/committed
	run -0 at_terminal '' runs --nodes cp-1=127.0.0.1
	assert_line --regexp 'RUN +COMMAND +STATE +OLD-DATA '
	assert_line --regexp "$RUN .* resume"
	assert_line --regexp "$finished .* done"
	run -0 --separate-stderr on_node resume -o name
	assert_output $RUN
}

@test "without a terminal and a run's name, nothing is undone or removed" {
	unfinished_run
	run -1 on_node resume --undo
	assert_line --regexp "^hint: .* $RUN"
	run -1 on_node runs clean
	assert in_node test -e /etc/kubernetes/etcd-backup/$RUN/state.json
}

@test "a journal of another version is left alone, with a warning" {
	local journal=$XDG_STATE_HOME/kubectl-etcd-backup/c/$RUN.jsonl
	local line='{"kind": "RunJournal", "apiVersion": "etcd-backup/v9"}'
	unfinished_run
	install -D -m 600 <(echo "$line") "$journal"
	run -1 on_node resume $RUN --yes
	assert_line --regexp '^warning: .*-aaaa.jsonl: apiVersion is etcd-backup/v9'
	assert_equal "$(cat "${journal%/*}"/*)" "$line"
}

# Without a quorum the API servers stop before the snapshot is sent, and etcd before it is synced.
@test "resume asks for a snapshot that is not on the node, although the services are stopped" {
	local runs=/etc/kubernetes/etcd-backup state
	node_restorable
	state=$(on_node discover -o json | jq --arg data "$NODE/etcd-data" \
		--arg book "$(sha256 playbooks/restore.yaml)" '.members[0] | {format: 2, cluster: "c",
		apiVersion: "etcd-backup/v1", member: .name, dataDir: $data, playbook: "restore",
		initialCluster: "\(.name)=\(.peerURLs)", initialClusterToken: "t",
		playbookSHA256: $book, snapshotSHA256: $book}')
	state_of $RUN "$state"
	in_node install -m 600 <(echo "run $RUN since then by test") $runs/lock
	for service in kube-apiserver etcd; do
		in_node touch $runs/$RUN/stopped-$service
		run -1 on_node resume $RUN --yes
		assert_line --regexp "^hint: no data was replaced; name the snapshot again: resume $RUN SN"
	done
	etcdctl snapshot save "$WORK/other.db"
	run -1 on_node resume $RUN "$WORK/other.db" --yes
	assert_line --partial "other.db is not the snapshot of run $RUN"
}

@test "clean removes the stray data of an undone run, and leaves the member's" {
	node_restorable
	mkdir -p "$NODE/etcd-data/.stray-$RUN/1"
	run -0 on_node runs clean $RUN --yes
	assert_equal "$(ls -A "$NODE/etcd-data")" member
	run -1 on_node runs clean $RUN --yes
	assert_output --partial "no node knows run $RUN"
}

@test "resume leaves the lock of a command that runs, and takes it once that is known to be dead" {
	local lock=/etc/kubernetes/etcd-backup/lock
	node_restorable
	install /dev/stdin "$NODE/bin/df" <<-S
		#!/bin/sh
		while [ -e $lock ]; do touch $NODE/waits; sleep 0.1; done
		exec /bin/df "\$@"
	S
	background "$WORK/log" "$PLUGIN" defrag --always --nodes cp-1=127.0.0.1
	wait_for 60 "the lock" test -e "$NODE/waits"
	run -1 on_node resume --yes
	assert_line --regexp '^error: run defrag-.* is still going on'
	XDG_STATE_HOME=$WORK/elsewhere run -1 on_node resume --yes
	assert_line --regexp '^hint: .* resume defrag-'
	assert in_node test -e $lock
	end_process "$PID"
	run -0 on_node resume --yes
	run ! in_node test -e $lock
	assert_equal "$(find "$XDG_STATE_HOME" -type f)" ''
}
