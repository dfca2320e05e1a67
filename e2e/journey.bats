# A user's way through the program, on three real control planes: `init`, an accident and
# `undelete`, a lost quorum and `recover`, and `restore`.  Each test builds on the one before.
# bats file_tags=short

load lib/test
load lib/cluster
load lib/failures

setup_file() {
	need_cluster
	defer forget_runs
	defer delete deployment/journey configmap/{journey,writes}
	plugin init "$SHARED/store" --skip schedule,drill --kit "$SHARED/kit.txt" --yes
}

# From here on, nothing is typed that `init` has remembered.
setup() {
	export XDG_CONFIG_HOME=$SHARED/config XDG_STATE_HOME=$SHARED/state
	defer drop_broken_cluster
}

uid_of() { k get "$1" -o 'jsonpath={.metadata.uid}'; }

@test "after init, the recovery kit alone opens a snapshot of the cluster" {
	run -0 plugin verify latest --profile none --from "$SHARED/store" --identity "$SHARED/kit.txt"
	run -0 --separate-stderr plugin list -o name
	assert_count 1 "^kind-$CLUSTER"
}

@test "a Deployment that no snapshot has comes back with its uid, and its pods run" {
	local uid
	put_deployment journey
	uid=$(uid_of deployment/journey)
	k delete deployment journey
	run -0 plugin undelete deployment/journey --yes
	assert_equal "$(uid_of deployment/journey)" "$uid"
	wait_for 300 "the pods" pods_run journey
}

@test "recover brings a lost quorum back, with every acknowledged write" {
	record_writes
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	run -0 plugin recover --yes
	assert_line --regexp '^ +repair +kubectl etcd-backup repair quorum'
	assert_line --regexp '^The cluster works'
	assert_equal "$(lost_writes)" ''
	wait_for 60 "members that agree" members_agree
	assert_nothing_left
}

@test "restore takes all members back to the snapshot, and new pods start" {
	put_configmap journey saved
	plugin save
	put_configmap journey later
	run -0 plugin restore latest --yes
	assert_equal "$(configmap journey)" saved
	wait_for 60 "members that agree" members_agree
	assert_nothing_left
	assert_new_pods_run
}
