# cp-1 has lost its data and founded an empty cluster, as kubeadm's first node does.  cp-2 stands
# for the members that serve.  No command takes cp-1 for the cluster, wherever it is in --nodes.

load lib/test
load servers/node
load servers/apiserver

ORDERS=('cp-1=127.0.0.1,cp-2=127.0.0.2' 'cp-2=127.0.0.2,cp-1=127.0.0.1')

setup_file() {
	local good port
	node_prepare
	node_by_kubeadm
	sed -i s/cp-1/cp-2/ "$NODE/etcd.flags" "$NODE/etc/kubernetes/manifests/etcd.yaml"
	etcd_start
	apiserver_start
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	SSH_HOST=127.0.0.2 sshd_start
	k create configmap -n kube-system kubeadm-config
	k create configmap shop
	k delete configmap shop
	k create configmap later # the WAL does not call its last entry committed
	good=$NODE port=$SSH_PORT

	node_prepare
	node_by_kubeadm
	cp -r "$good"/{pki,user,user.pub,known_hosts} "$NODE"
	node_restorable
	etcd_start
	etcdctl put /registry/namespaces/kube-system '{"metadata": {"uid": "22222222"}}'
	SSH_PORT=$port sshd_start
}

@test "undelete and history find what was deleted" {
	for nodes in "${ORDERS[@]}"; do
		run -0 plugin undelete --nodes "$nodes"
		assert_output --partial shop
		run -0 plugin history --deleted -n default --nodes "$nodes"
		assert_output --partial shop
	done
}

@test "if only the empty member answers, undelete and history do not say that nothing was deleted" {
	run -1 plugin undelete --nodes cp-1=127.0.0.1,cp-2=127.0.0.77
	assert_output --partial 'no member of etcd is healthy'
	run -1 plugin history --nodes cp-1=127.0.0.1,cp-2=127.0.0.77
	assert_output --partial 'no WAL of etcd can be read'
}

@test "a new archive ships the WAL of the cluster" {
	export STORE=$WORK/store ETCD_BACKUP_IDENTITY=$WORK/key
	background "$WORK/log" "$PLUGIN" archive --to "$STORE" --nodes "${ORDERS[0]}" \
		--encrypt-to "$(plugin keygen "$WORK/key")"
	k create configmap shipped
	wait_for 90 "the segment" is_shipped configmaps/default/shipped || fail "$(<"$WORK/log")"
}
