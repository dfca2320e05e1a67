# `recover` on the real cluster, after `init`: a test makes one failure of docs/recover.md while a
# client writes, and `recover` must end it.  faults.bats has a run that has stopped half-way, and
# recover-hosts.bats the failures that need new hosts.

load lib/test
load lib/cluster
load lib/applications
load lib/failures
load lib/page
load lib/question

PAGE=docs/disaster.md
ALL_WELL='^The cluster works'

setup() {
	need_cluster
	defer drop_broken_cluster
	defer delete configmap/writes configmap/settings
	plugin init "$WORK/store" --skip schedule,drill --kit "$WORK/kit.txt" --yes
	record_writes
}

# assert_recovered REPAIR...: $output shows these repairs, and no others; and nothing is lost.
assert_recovered() {
	assert_line --regexp "$ALL_WELL.* $# repair"
	local repair
	for repair; do assert_line --regexp "^ +repair +kubectl etcd-backup $repair( --.*)?\$"; done
	wait_for 120 "the API servers" api_ready
	assert_equal "$(lost_writes)" ''
	wait_for 60 "members that agree" members_agree
	assert_nothing_left
}

# agree_to_recover: a person confirms up to two repairs.
agree_to_recover() { at_terminal "kind-$CLUSTER"$'\n'"kind-$CLUSTER" recover; }

uid_of() { k -n kube-system get "$1" -o 'jsonpath={.metadata.uid}'; }

@test "delete --all in kube-system is undone, and is no reason for a restore" {
	local proxy
	cluster_works
	run -0 play 'If you have run init' 1
	assert_line --regexp "$ALL_WELL.*nothing was changed"

	proxy=$(uid_of daemonset/kube-proxy)
	delete_system_objects
	run -3 plugin status
	assert_line --regexp '^remedy +kubectl etcd-backup undelete '
	refute_output --partial 'lost its data'
	run -0 --separate-stderr plugin recover --dry-run=client -o json
	assert_json '.ok == false and .repairs == [] and [.findings[].kind] == ["deleted"]'
	run -1 plugin recover
	assert_line --partial 'needs --yes'

	run -3 plugin recover --yes
	assert_line --regexp '^error: .*deleted on purpose'
	run -0 agree_to_recover
	assert_recovered 'undelete --incident configmap/kubeadm-config -n kube-system'
	assert_equal "$(uid_of daemonset/kube-proxy)" "$proxy"
}

# bats test_tags=long
@test "the cluster works again, but a deleted Service cannot come back: the exit status is 3" {
	put_service() { k create service clusterip "$1" --tcp=80 --clusterip=10.96.0.99; }
	put_service old
	k delete service old
	delete_system_objects
	defer k delete service new
	wait_for 30 "the address" put_service new

	run -3 agree_to_recover
	assert_line --regexp 'not all that was deleted is back'
	k -n kube-system get configmap/kubeadm-config daemonset/kube-proxy
}

@test "one damaged member is replaced, and a node's lost PKI comes back" {
	damage_wal "$THIRD_NODE"
	delete_pki "$SECOND_NODE"
	run -0 plugin recover --yes
	assert_recovered 'repair files' "repair node $THIRD_NODE"
}

# As after a power cut: no API server runs, and the kubelets have started without one.
@test "two members are damaged: the third's data comes back, and applications answer throughout" {
	local kubelet
	applications_up
	schedule_invoices -120
	wait_for 300 "the CronJob" invoices_have_run 1
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	on_all 'pkill -KILL -x kube-apiserver; systemctl restart kubelet'
	kubelet=$(on "$SECOND_NODE" 'systemctl show kubelet -P MainPID')

	run -3 plugin status
	assert_count 2 '^alarm .*data is damaged'
	ANSWERS=kind-$CLUSTER run -0 play 'If you have run init' 1
	assert_recovered 'repair quorum'
	assert_output --regexp 'NO REDUNDANCY.*is a member again.*is a member again'
	refute_output --partial 'etcd-backup rollback'
	# a kubelet that has never seen the API would not report its pods
	assert_not_equal "$(on "$SECOND_NODE" 'systemctl show kubelet -P MainPID')" "$kubelet"
	kubelets_catch_up
	applications_settle
	run -0 applications_judge

	ANSWERS=kind-$CLUSTER run -0 play 'It works again' 1 's/7d/1s/'
	assert_equal "$(old_data)" ''
}

# bats test_tags=long
@test "a question that is answered after another operator's repair loses nothing" {
	put_configmap deleted before
	delete configmap/deleted
	defer delete configmap/deleted
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	XDG_STATE_HOME=$WORK/first until_question recover
	run -0 plugin recover --yes
	put_configmap settings between
	answer "kind-$CLUSTER"
	assert_success
	assert_output --regexp 'has changed since the plan.*The cluster works.*nothing was changed'
	assert_equal "$(configmap settings)" between
	assert_equal "$(lost_writes)" ''
	assert_nothing_left

	# What was deleted before the repair is in the old WAL, which the repair has kept.
	run -0 plugin undelete configmap/deleted --yes
	assert_output --partial 'snapshot and WAL'
}

has_started_empty() { on_nodes discover | grep ' leader '; }

# The first control plane then begins a new cluster of itself alone, and says that it is well.
# bats test_tags=long
@test "all data is gone: --yes does not accept the loss, and a person gets the store's state" {
	local kept=/etc/kubernetes/tmp/kubeadm-backup-etcd-2026-01-01-00-00-00/etcd words
	make_founder "$FIRST_NODE"
	background "$WORK/archive" "$PLUGIN" archive
	change_on "$SECOND_NODE" "pkill -STOP -x etcd; mkdir -p $kept
		cp -r /var/lib/etcd/member $kept; pkill -CONT -x etcd" 'rm -r /etc/kubernetes/tmp'
	sleep 5
	kill -STOP "$WRITER"
	sleep 12 # only the writes of the last 10 s may be lost
	end_process "$PID"
	plugin archive --disable # or recover would wait for it
	empty_member "$FIRST_NODE" "$SECOND_NODE" "$THIRD_NODE"
	wait_for 60 "an empty etcd" has_started_empty

	run -3 on_nodes status
	assert_line --regexp "^alarm .*lost its data.*last good snapshot"
	run -1 on_nodes save
	run -1 on_nodes restore --at last --yes --profile none
	assert_output --partial "$SECOND_NODE: $kept/member/snap/db"
	read -r -a words < <(sed -n 's/^To save the newest.*etcd-backup //p' <<<"$output")
	(cd "$WORK" && plugin "${words[@]}" && plugin verify left.db)

	run -1 plugin recover --yes
	assert_line --regexp '^error: no member has intact data.*--yes makes no repair'
	run -0 at_terminal "kind-$CLUSTER" recover
	assert_recovered 'restore --at last'
}

# bats test_tags=long
@test "the administrator who is locked out gets the rights back" {
	lock_out_administrator
	wait_for 30 "the denial" bash -c '! "$KUBECTL" get nodes'
	run -0 agree_to_recover
	assert_line --partial 'the administrator is locked out'
	assert_recovered 'undelete --incident clusterrolebinding/kubeadm:cluster-admins'
}

# bats test_tags=long
@test "a load balancer or a node that is off is named, and nothing is changed" {
	sed 's|server: .*|server: https://127.0.0.1:9|' "$KUBECONFIG" >"$WORK/kubeconfig"
	run -3 plugin recover --yes --kubeconfig "$WORK/kubeconfig" --timeout 10s
	assert_line --regexp '^hint: .*load balancer'

	defer switch_on "$THIRD_NODE"
	switch_off "$THIRD_NODE"
	run -3 plugin recover --yes
	assert_line --regexp "^hint: .*repair node $THIRD_NODE --with"

	defer switch_on "$SECOND_NODE"
	switch_off "$SECOND_NODE"
	run -1 plugin recover --yes
	assert_line --regexp '^hint: .*may still run.*recover --without'
	switch_on "$SECOND_NODE"
	switch_on "$THIRD_NODE"
	wait_for 180 "the API servers" api_ready
	run -0 plugin recover --yes
	assert_line --regexp "$ALL_WELL.*nothing was changed"
	assert_equal "$(lost_writes)" ''
}

# Its manifest names only itself, so it founds a cluster of its own.
# bats test_tags=long
@test "the first member, which has started empty, is replaced" {
	make_founder "$FIRST_NODE"
	remove_member "$FIRST_NODE" "$SECOND_NODE"
	empty_member "$FIRST_NODE"
	wait_for 90 "an empty etcd" etcdctl_on "$FIRST_NODE" endpoint health
	run -0 agree_to_recover
	assert_recovered "repair node $FIRST_NODE"
	on "$FIRST_NODE" 'grep initial-cluster-state=existing /etc/kubernetes/manifests/etcd.yaml'
	k --server "https://$(address_of "$FIRST_NODE"):6443" get configmap writes
}

# bats test_tags=long
@test "one node is reset and another is damaged: the quorum is back without the first" {
	reset_node "$THIRD_NODE"
	damage_wal "$SECOND_NODE"
	run -0 agree_to_recover
	assert_recovered 'repair quorum' "repair node $THIRD_NODE"
}

# bats test_tags=long
@test "a full etcd takes writes again" {
	defer unfill_etcd
	fill_etcd
	run -0 plugin recover --yes
	assert_recovered defrag
	put_configmap settings again
}

# bats test_tags=long
@test "the PKI of all nodes comes back from the store" {
	delete_pki "$FIRST_NODE" "$SECOND_NODE" "$THIRD_NODE"
	run -0 plugin recover --yes
	assert_recovered 'repair files'
}
