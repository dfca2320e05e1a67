# `repair node` on the real cluster: one control plane is broken, and the other two serve on.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/external
load lib/failures

setup_file() { need_cluster; }

setup() {
	defer forget_runs
	defer drop_broken_cluster
	defer repair_third
}

# After a failure this is faster than a new cluster.
repair_third() {
	[[ -z ${BATS_TEST_COMPLETED:-} ]] || return 0
	on_nodes resume --yes || true
	on_nodes repair node "$THIRD_NODE" --yes || true
}

voters() { etcdctl_on "$SECOND_NODE" member list | grep -c ' started, .*false$'; }
member_of() { etcdctl_on "$SECOND_NODE" member list | grep ", $1, " | cut -d , -f 1; }

# What exit status 0 promises.  Only the load balancer may need a moment more.
assert_replaced() {
	assert_line --regexp "^$1 is a member again: it votes and has the same data"
	assert_equal "$(etcdctl_on "$SECOND_NODE" member list | wc -l) $(voters)" '3 3'
	assert_equal "$(curl -sk -m 20 "https://$(address_of "$1"):6443/readyz")" ok
	assert_nothing_left
	wait_for 60 "members that agree" members_agree
	cluster_settles
}

@test "a damaged member is replaced, no write is lost, and its old data is kept until clean" {
	run -1 plugin repair node "$THIRD_NODE" --yes
	assert_line --partial "the member on $THIRD_NODE is healthy"
	record_writes
	damage_wal "$THIRD_NODE"
	run -0 --separate-stderr on_nodes repair node "$THIRD_NODE" --dry-run -o json
	assert_json '.kind == "ReplacePlan" and (.peers | length) == 2 and (.removes | length) == 1'

	run -0 on_nodes repair node "$THIRD_NODE" --yes
	assert_replaced "$THIRD_NODE"
	local replaced
	replaced=$(run_of)
	assert_equal "$(lost_writes)" ''
	assert_equal "$(old_data)" "/var/lib/etcd/.before-$replaced/member"
	run -1 plugin rollback "$replaced" --yes
	assert_line --partial 'nothing to roll back'
	XDG_STATE_HOME=$WORK/elsewhere run -0 plugin runs clean "$replaced" --yes
	assert_equal "$(old_data)" ''
	delete configmap/writes
}

# killed_at STEP ARGUMENT...: a replace that is killed when it has begun that step.
killed_at() {
	rm -f "$WORK/log"
	background "$WORK/log" "$PLUGIN" -v1 repair node "${@:2}" --yes
	wait_for 60 "step $1" grep -q " $1\$" "$WORK/log" || fail "$(<"$WORK/log")"
	end_process "$PID"
}

@test "a run that was killed is undone, or finished, from another machine" {
	remove_member "$THIRD_NODE" "$SECOND_NODE"
	killed_at start-learner "$THIRD_NODE" --nodes "$NODES"
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$(locking_run)" --undo --yes
	assert_equal "$(etcdctl_on "$SECOND_NODE" member list | wc -l)" 2
	assert_equal "$(leftovers; old_data)" ''

	killed_at start-learner "$THIRD_NODE" --nodes "$NODES"
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$(locking_run)" --yes
	assert_replaced "$THIRD_NODE"
}

@test "a member with a CORRUPT alarm is replaced, and the cluster serves again" {
	local id
	id=$(printf %u "0x$(member_of "$THIRD_NODE")")
	on "$SECOND_NODE" "cd /etc/kubernetes/pki/etcd
		curl -fsS --cacert ca.crt --cert server.crt --key server.key \
			https://127.0.0.1:2379/v3/maintenance/alarm \
			-d '{\"action\": \"ACTIVATE\", \"alarm\": \"CORRUPT\", \"memberID\": \"$id\"}'"
	run -0 on_nodes repair node "$THIRD_NODE" --yes
	assert_line --partial 'its member has a CORRUPT alarm'
	assert_replaced "$THIRD_NODE"
	assert_equal "$(etcdctl_on "$SECOND_NODE" alarm list)" ''
}

@test "a node that was reset gets its files from another one, and no token or key is in the API" {
	local secrets
	secrets=$(k -n kube-system get secrets -o name)
	krew/image "$WORK/image.tar" localhost/passed-on:1 amd64=/bin/true
	defer on_all 'rm -rf /var/lib/kubectl-etcd-backup'
	docker exec -i "$SECOND_NODE" install -D /dev/stdin /var/lib/kubectl-etcd-backup/image.tar \
		<"$WORK/image.tar"
	reset_node "$THIRD_NODE"
	run -0 plugin repair node "$THIRD_NODE" --yes
	assert_replaced "$THIRD_NODE"
	on "$THIRD_NODE" 'ctr -n k8s.io images ls -q | grep passed-on'
	assert_equal "$(k -n kube-system get secrets -o name | grep -vxF "$secrets")" ''
}

@test "a machine that is gone is replaced by one with another name and address, and back" {
	local old new profiles=$XDG_CONFIG_HOME/kubectl-etcd-backup/config.yaml
	old=$(address_of "$THIRD_NODE")
	defer docker rm -fv spare
	start_host spare
	new=$(host_address spare)
	k label node "$THIRD_NODE" rack=seven --overwrite
	run -1 on_nodes repair node "$THIRD_NODE" --with "spare=$new" --yes
	assert_line --regexp "^error: .*$THIRD_NODE still answers"

	on "$THIRD_NODE" 'kubeadm reset -f --skip-phases remove-etcd-member; rm -r /var/lib/etcd/*'
	mkdir -p "${profiles%/*}"
	echo "profiles: {ha: {nodes: [{name: $THIRD_NODE, address: $old}]}}" >"$profiles"
	killed_at start-learner "$THIRD_NODE" --with "spare=$new" --profile ha --nodes "$NODES"
	run -0 plugin resume "$(NODES=spare=$new locking_run)" --yes
	assert_output --partial "put $new into your load balancer"
	NODES=${NODES%,*},spare=$new assert_replaced spare
	assert_equal "$(grep -oE "address: [0-9.]+" "$profiles" | cut -d ' ' -f 2 | xargs)" \
		"$(address_of "$FIRST_NODE") $(address_of "$SECOND_NODE") $new"
	rm "$profiles"
	run -1 k get node "$THIRD_NODE"
	assert_equal "$(k get nodes -l rack=seven -o name)" node/spare

	docker rm -fv spare
	run -0 plugin repair node spare --with "$THIRD_NODE=$old" --assume-down --yes
	assert_replaced "$THIRD_NODE"
	k label node "$THIRD_NODE" rack-
}

@test "most nodes are gone: one is restored, and the others come back, with old data and reset" {
	local node
	put_configmap joined before
	plugin save "$WORK/prod.db" --nodes "$NODES"
	for node in "$SECOND_NODE" "$THIRD_NODE"; do
		defer switch_on "$node"
		switch_off "$node"
	done
	run -0 plugin restore "$WORK/prod.db" --nodes "${NODES%%,*}" --yes \
		--without "$SECOND_NODE,$THIRD_NODE"
	assert_line --regexp "member again.* etcd-backup repair node ($SECOND_NODE|$THIRD_NODE)"
	put_configmap joined after

	switch_on "$SECOND_NODE"
	run -0 plugin repair node "$SECOND_NODE" --nodes "${NODES%,*}" --yes
	assert_line --partial "$SECOND_NODE has the data of another etcd cluster"
	assert_equal "$(voters)" 2
	switch_on "$THIRD_NODE"
	on "$THIRD_NODE" 'kubeadm reset -f --skip-phases remove-etcd-member'
	run -0 on_nodes repair node "$THIRD_NODE" --yes
	assert_replaced "$THIRD_NODE"
	assert_equal "$(configmap joined)" after
	delete configmap/joined
	# whatever the runs have left would be in the way of the next
	run -0 plugin restore "$WORK/prod.db" --dry-run=server
}
