# Two members, and the node of the second does not answer: no sshd listens at 127.0.0.77.

load lib/test
load servers/node

BOTH=cp-1=127.0.0.1,cp-2=127.0.0.77

has_joined() { etcdctl member list | grep -q 'started, cp-2'; }

# The second is a learner, so that the first has a quorum while it joins.
setup_file() {
	local port peer initial
	node_start
	port=$(free_port 2)
	peer=http://127.0.0.77:$((port + 1))
	initial=$(etcdctl member add cp-2 --learner --peer-urls "$peer" |
		sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p')
	background "$WORK/second.log" "$ETCD/etcd" --name=cp-2 --data-dir="$WORK/second" \
		--{listen,initial-advertise}-peer-urls="$peer" --initial-cluster="$initial" \
		--{listen,advertise}-client-urls="http://127.0.0.77:$port" --initial-cluster-state=existing
	wait_for 60 "the second member" has_joined
	plugin save "$SHARED/s.db" --nodes $BOTH 2>"$SHARED/save.log"
}

# assert_row NODE CHECK RESULT: in the table of a dry run.
assert_row() { assert_line --regexp "^$1 +$2 +$3( |$)"; }

@test "save skips the node with a warning, and the metadata has its member from etcd's list" {
	run -0 grep '^warning: cp-2 .*skipped' "$SHARED/save.log"
	assert_json '.cluster.members | map([.name, .address, .learner]) ==
		[["cp-1", "127.0.0.1", null], ["cp-2", "127.0.0.77", true]]' "$SHARED/s.db.json"
}

@test "a restore looks for a member whose node save was not told, and says how to leave it out" {
	on_node save "$WORK/s.db"
	run -1 plugin restore "$WORK/s.db" --yes
	assert_line --regexp '^error: cp-2: connect to 127.0.0.77'
	assert_line --regexp '^hint: .*--without'
}

@test "--all-members saves the member that it reaches, and fails" {
	run -1 plugin save --to "$WORK/store" --all-members --nodes $BOTH
	assert_line --regexp '1 of 2 .*cp-2'
	assert_json '.snapshot.member == "cp-1"' "$WORK"/store/*.json
}

# The second sshd sees an /etc without manifests, as kubeadm reset leaves it.
@test "discover names a node that does not answer" {
	run -0 plugin discover --nodes cp-1=127.0.0.1,dead=127.0.0.77
	assert_count 1 ' ok '
	assert_output --partial 'dead: connect to 127.0.0.77'
}

@test "a node that was reset is skipped" {
	local first=$NODE
	NODE=$WORK/reset
	mkdir -p "$NODE"/{etc/kubernetes/manifests,etc-work}
	cp "$first"/{user,user.pub,known_hosts} "$NODE/"
	SSH_HOST=127.0.0.78 sshd_start
	run -0 plugin save "$WORK/s.db" --nodes cp-1=127.0.0.1,cp-2=127.0.0.78
	assert_line --regexp '^warning: cp-2 .*skipped: .*etcd.yaml does not exist'
	assert_json '[.cluster.members[].name] == ["cp-1", "cp-2"]' "$WORK/s.db.json"
}

@test "an unknown host key is an error, not a node to skip" {
	run -1 plugin save "$WORK/s.db" --nodes cp-1=127.0.0.1,cp-2=localhost
	assert_line --regexp '^error: cp-2: .*host key.*not known'
	assert [ ! -e "$WORK/s.db" ]
}

@test "a dry run checks the node that it reaches, and shows every failure" {
	run -1 plugin restore "$SHARED/s.db" --dry-run=server -o wide --nodes $BOTH,cp-3=localhost
	assert_row cp-1 ca ok
	assert_row cp-1 kubelet failed # it has none
	assert_row cp-2 ssh failed
	assert_row cp-2 ca not-made
	assert_row cp-3 ssh failed
}

@test "a restore itself names every failure" {
	run -1 plugin restore "$SHARED/s.db" --yes --nodes $BOTH,cp-3=localhost
	assert_line --regexp '^cp-1: kubelet: '
	assert_line --regexp '^error: cp-2: connect'
	assert_line --regexp '^cp-3: ssh: the host key'
}
