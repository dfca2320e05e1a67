# `repair quorum` on the real cluster, while a client writes and another watches.  recover.bats has
# a survivor that has run on, test_matrix_quorum the faults, and diagnosis.bats the refusals.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/failures

setup() {
	need_cluster
	defer drop_broken_cluster
	defer delete configmap/writes
	record_writes
	SEEN=$(k get configmap writes -o 'jsonpath={.metadata.resourceVersion}')
}

# A watch from before must end, so that its client lists again.  Controllers and kubelets do.
assert_all_is_back() {
	cluster_settles
	assert_equal "$(lost_writes)" ''
	run k get --raw "/api/v1/configmaps?watch=1&timeoutSeconds=5&resourceVersion=$SEEN"
	assert_output --partial '"code":410'
	wait_for 60 "members that agree" members_agree
	assert_new_pods_run
	assert_nothing_left
}

# kill_at STEP: sets $RUN.
kill_at() {
	background "$WORK/log" "$PLUGIN" -v1 repair quorum --yes --nodes "$NODES"
	reach "$1"
	end_process "$PID"
	RUN=$(locking_run)
	rm "$WORK/log"
}

@test "a killed run is undone; from the restarted survivor, another is finished elsewhere" {
	damage_wal "$FIRST_NODE" "$THIRD_NODE"
	kill_at wait-survivor
	run -0 plugin resume "$RUN" --undo --yes
	assert_nothing_left
	wait_for 300 "the old member" is_electing "$SECOND_NODE"
	run -0 --separate-stderr on_nodes repair quorum --dry-run=server -o json
	assert_json '.kind == "QuorumPlan" and .risk == null and (.joining | length) == 2'

	kill_at build-survivor
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$RUN" --yes
	assert_all_is_back
	run -0 on_nodes resume "$RUN" --yes # this machine's journal does not know of its end
	assert_output --partial 'What follows it is done now'
	run -1 on_nodes rollback "$RUN" --yes
	assert_output --partial 'had no quorum'
}

@test "killed between its joins and in one, it is still one run, which recover --yes finishes" {
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	background "$WORK/log" "$PLUGIN" repair quorum --yes --nodes "$NODES"
	wait_for 300 "the first join" grep -q 'is a member again' "$WORK/log"
	end_process "$PID"
	assert grep -q "stopping etcd ($SECOND_NODE)" "$WORK/log"
	run -0 --separate-stderr on_nodes runs -o json
	assert_json '.items | map([.playbook, .needs]) == [["repair-quorum", "resume"]]'
	RUN=$(jq -r '.items[0].run' <<<"$output")
	run -1 plugin repair certs --yes --nodes "$NODES"
	assert_output --partial "$RUN"

	rm "$WORK/log"
	background "$WORK/log" "$PLUGIN" -v1 resume "$RUN" --yes
	reach start-learner
	end_process "$PID"
	run -0 on_nodes recover --yes
	assert_all_is_back
	plugin runs clean "$RUN" --yes
	assert_equal "$(old_data)$(on_all 'ls -d /etc/kubernetes/etcd-backup/* 2>&-; true')" ''
}

@test "a node that is lost in its join does not keep the next one out" {
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	kill_at start-learner
	RUN=$(head -n 1 <<<"$RUN") # the second line is its part
	change_on "$SECOND_NODE" 'systemctl stop ssh' 'systemctl start ssh'
	run -0 plugin resume "$RUN" --without "$SECOND_NODE" --yes
	run -0 etcdctl_on "$FIRST_NODE" member list
	assert_count 2 .
	assert_line --regexp "$THIRD_NODE.*false"

	on "$SECOND_NODE" 'systemctl start ssh'
	TERM=dumb run -0 at_terminal "kind-$CLUSTER"$'\n'"kind-$CLUSTER" recover --nodes "$NODES"
	assert_all_is_back
}

@test "a member that cannot join leaves the API up, and the hint adds it later" {
	local words
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	on "$SECOND_NODE" 'chmod o+w /var/lib'
	defer on "$SECOND_NODE" 'chmod o-w /var/lib'
	run -3 on_nodes repair quorum --yes
	assert_line --regexp "^error: .*$SECOND_NODE could not be added, .* has no redundancy"
	wait_for 60 "the API" k get configmap writes

	on "$SECOND_NODE" 'chmod o-w /var/lib'
	read -r -a words <<<"${output##*kubectl etcd-backup }"
	plugin "${words[@]}" --yes
	assert_all_is_back
}

@test "what a lagging survivor lacks comes from the other disks" {
	on "$FIRST_NODE" 'pkill -STOP -x etcd'
	wait_for 60 "a later write" etcdctl_on "$SECOND_NODE" put /later x
	kill -STOP "$WRITER"
	sleep 2 # the databases are written
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	on "$FIRST_NODE" 'pkill -KILL -x etcd'
	wait_for 300 "the old member" is_electing "$FIRST_NODE"
	run -0 at_terminal "kind-$CLUSTER" recover --nodes "$NODES"
	assert_output --partial 'cannot simply go on alone'
	assert_equal "$(etcdctl_on "$FIRST_NODE" del /later)" 1
	assert_all_is_back
}
