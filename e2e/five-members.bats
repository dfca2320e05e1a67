# `repair quorum` on five real control planes.  repair-quorum.bats has three.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/failures

export KIND_CLUSTER=second CONTROL_PLANES=5

setup() {
	defer kind/down
	need_cluster
	record_writes
}

@test "two survive, two are damaged, and one is gone" {
	local gone=$CLUSTER-control-plane5
	damage_wal "$FIRST_NODE" "$SECOND_NODE"
	docker kill "$gone"
	NODES=${NODES%,*}
	wait_for 60 "the end of the quorum" is_electing "$THIRD_NODE"
	run -0 on_nodes repair quorum --yes --without "$gone"
	assert_equal "$(etcdctl_on "$FIRST_NODE" member list | grep -c ', false$')" 4
	assert_equal "$(lost_writes)" ''
	wait_for 60 "members that agree" members_agree
}
