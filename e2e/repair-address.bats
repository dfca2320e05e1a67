# Three control planes whose addresses change.  first-use.bats has a cluster of one.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/on-node

export KIND_CLUSTER=second

setup_file() { defer kind/down; }

setup() {
	need_cluster
	defer drop_broken_cluster
	put_configmap moved "$BATS_TEST_NUMBER"
	export ETCD_BACKUP_SSH_KNOWN_HOSTS=$WORK/known
}

learn_host_keys() {
	local node
	for node in $(node_names); do
		on "$node" "sed 's/^/$(address_of "$node") /' /etc/ssh/ssh_host_*.pub"
	done >"$WORK/known"
}

# kill_at STEP ARGUMENT...
kill_at() {
	rm -f "$WORK/log"
	background "$WORK/log" "$PLUGIN" -v1 "${@:2}" --yes --nodes "$NODES"
	reach "$1"
	end_process "$PID"
}

assert_follows() {
	local node
	assert_nothing_left
	run -0 etcdctl_on "$FIRST_NODE" member list
	for node in $(node_names); do
		assert_line --partial "$node, https://$(address_of "$node"):2380"
	done
	cluster_works
	assert_equal "$(configmap moved)" "$BATS_TEST_NUMBER"
}

@test "one node moves while the quorum holds, and back" {
	local old new
	old=$(address_of "$THIRD_NODE")
	for new in "${old%.*}.223" "$old"; do
		change_address "$THIRD_NODE" "$new"
		learn_host_keys
		on_nodes repair address --yes
		assert_follows
	done
	assert_equal "$(old_data)" ''
}

# So the load balancer still finds them.
@test "all nodes get each other's addresses, and their own again" {
	local names old turn i
	mapfile -t names < <(node_names)
	mapfile -t old < <(tr , '\n' <<<"$NODES" | cut -d = -f 2)
	for turn in 1 0; do
		for i in 0 1 2; do change_address "${names[i]}" "${old[(i + turn) % 3]}"; done
		wait_for 90 "the neighbours' caches" all_answer
		learn_host_keys
		if ((turn)); then
			on_nodes repair address --yes
		else # in the restore, which is a part of the run
			kill_at start-etcd repair address
			XDG_STATE_HOME=$WORK/elsewhere on_nodes resume --yes
		fi
		assert_follows
	done
	run -0 --separate-stderr on_nodes runs -o json
	assert_json '.items | length == 2 and all(.playbook == "repair-address" and .state == "done")'
}

@test "if the API refuses the new address, a resume gives the locks back, and another finishes" {
	local old words
	old=$(address_of "$THIRD_NODE")
	k -n kube-system patch configmap kubeadm-config \
		-p "{\"data\": {\"mark\": \"$old\"}, \"immutable\": true}"
	change_address "$THIRD_NODE" "${old%.*}.224"
	learn_host_keys
	kill_at publish-moves repair address
	run -3 on_nodes resume --yes
	assert_nothing_left
	read -r -a words < <(sed -n 's/^The repair is not complete.*etcd-backup //p' <<<"$output")
	k -n kube-system get configmap kubeadm-config -o json | jq 'del(.immutable)' >"$WORK/map"
	k replace --force -f "$WORK/map"
	plugin "${words[@]}" --yes
	run -0 k -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.mark}'
	assert_output "${old%.*}.224"
	change_address "$THIRD_NODE" "$old"
	learn_host_keys
	on_nodes repair address --yes
	assert_follows
}

@test "a run makes way for repair address if a node has moved since it stopped" {
	local old
	old=$(address_of "$THIRD_NODE")
	learn_host_keys
	kill_at swap-data restore --at last
	change_address "$THIRD_NODE" "${old%.*}.223"
	learn_host_keys
	run -4 on_nodes resume --yes
	assert_line --regexp '^hint: .*repair address'
	wait_for 120 "a quorum" etcdctl_on "$FIRST_NODE" endpoint health
	on_nodes repair address --yes
	assert_follows
	change_address "$THIRD_NODE" "$old"
	learn_host_keys
	on_nodes repair address --yes
}

all_answer() {
	local node
	for node in $(node_names); do
		ssh-keyscan -T 2 "$(address_of "$node")" | cut -d ' ' -f 3 |
			grep -qFf <(on "$node" "cut -d ' ' -f 2 /etc/ssh/ssh_host_*.pub") || return
	done
}
