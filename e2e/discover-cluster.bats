# `discover` on the real cluster: who the members are, and how their nodes are reached.

load lib/test
load lib/cluster
load lib/on-node

setup_file() { need_cluster; }

@test "discover shows the members whose pods the API lists" {
	run -0 --separate-stderr plugin discover -o json
	assert_json '[.members[].dataDir] == ["/var/lib/etcd", "/var/lib/etcd", "/var/lib/etcd"]'
	assert_equal "$(jq -r '.members[].name' <<<"$output" | sort)" "$(node_names | sort)"
	refute_stderr
}

@test "--nodes finds the same without the API" {
	local members='[.members[] | {name, clientURL, peerURLs, dataDir, image}] | sort' by_api
	by_api=$(plugin discover -o json | jq -c "$members")
	KUBECONFIG=/nowhere run -0 --separate-stderr on_nodes discover -o json
	assert_json "($members) == $by_api"
}

third_pod_goes() {
	k -n kube-system delete pod "etcd-$THIRD_NODE" --force --grace-period=0 --ignore-not-found
	! etcd_pods_listed
}

@test "a member whose pod the API does not list is found all the same" {
	defer cluster_settles
	change_on "$THIRD_NODE" 'systemctl stop kubelet' 'systemctl start kubelet'
	wait_for 60 "the pod to go" third_pod_goes
	run -0 plugin discover
	assert_count 3 ' ok '
}

@test "sudo that wants a password is refused, and the node is named" {
	change_on "$FIRST_NODE" 'mv /etc/sudoers.d /root/' 'mv /root/sudoers.d /etc/'
	run -1 plugin discover
	assert_output --partial "$FIRST_NODE: sudo -n does not work"
}

@test "without the API, the members come from the host in the kubeconfig's address" {
	sed "s|server: .*|server: https://$(address_of "$FIRST_NODE"):1|" "$KUBECONFIG" >"$WORK/down"
	run -0 plugin discover --kubeconfig "$WORK/down"
	assert_count 3 ' ok '
}

@test "root on a control plane needs no login there, unless another cluster is meant" {
	local own
	own=$FIRST_NODE=$(address_of "$FIRST_NODE")
	install_on "$FIRST_NODE"
	run -0 there discover --nodes "$own"
	assert_count 1 ' ok '
	on "$FIRST_NODE" 'cd /etc/kubernetes
		sed "s|authority-data: .*|authority: $PWD/pki/etcd/ca.crt|" admin.conf >/opt/other.conf'
	run -1 there discover --nodes "$own" --kubeconfig /opt/other.conf
	assert_line --partial 'is not known'
}
