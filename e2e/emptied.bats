# A member of kubeadm's that has started empty, and one that only looks like it.

load lib/test
load servers/node

CONFIGMAPS=/registry/configmaps/kube-system

put_uid() { etcdctl put /registry/namespaces/kube-system "{\"metadata\": {\"uid\": \"$1\"}}"; }

setup() {
	node_prepare
	node_by_kubeadm
	etcd_start
	sshd_start
	node_restorable
	put_uid 11111111
	etcdctl put $CONFIGMAPS/kubeadm-config x
	etcdctl put $CONFIGMAPS/kubelet-config x
	mkdir "$WORK/store"
	GOOD=$(on_node save --to "$WORK/store" -o name)
}

@test "one deleted ConfigMap is no loss of all data" {
	etcdctl del $CONFIGMAPS/kubeadm-config
	run -0 on_node save "$WORK/s.db"
}

@test "the deletion of all ConfigMaps and ClusterRoles is no loss of all data" {
	etcdctl put /registry/roles/kube-system/kubeadm:nodes-kubeadm-config x
	etcdctl del --prefix $CONFIGMAPS
	run -0 on_node save "$WORK/s.db"
	etcd_stop
	run -0 on_node save "$WORK/file.db" --allow-degraded
}

@test "the last good snapshot is not one that was taken of the emptied cluster" {
	etcdctl del --prefix /registry
	put_uid 22222222
	sleep 1 # times are in whole seconds
	run -1 on_node save --to "$WORK/store" --allow-recreated
	assert_line --regexp '^hint: .*--allow-empty'
	run -1 on_node save --to "$WORK/store" --allow-empty
	assert_line --regexp '^hint: .*--allow-recreated'
	on_node save --to "$WORK/store" --allow-empty --allow-recreated
	run -3 on_node status --from "$WORK/store"
	assert_line --regexp "^alarm .*lost its data.*last good snapshot is $GOOD"
}

@test "the deletion of kubeadm's ConfigMaps and of all RBAC objects is no loss of all data" {
	etcdctl put /registry/daemonsets/kube-system/kube-proxy x
	etcdctl del --prefix $CONFIGMAPS
	run -0 --separate-stderr on_node recover --dry-run=client -o json
	assert_json '.findings[0].kind == "deleted"'
}

@test "data that was moved aside is found, and --yes does not choose it" {
	etcd_stop
	mv "$NODE/etcd-data" "$NODE/old-etcd"
	etcd_start
	run -1 --separate-stderr on_node recover --yes -o json
	assert_json ".findings[0] | tostring | contains(\"files --data-dir $NODE/old-etcd\")"

	rm -r "$NODE/old-etcd"
	run -1 on_node recover --yes
	assert_output --partial "no other database was found in or beside $NODE/etcd-data"
}

@test "a cluster that was set back stays an alarm after it has passed the snapshot's revision" {
	cp -a "$NODE/etcd-data" "$WORK/older"
	for i in 1 2 3; do etcdctl put lost $i; done
	on_node save --to "$WORK/store"
	run on_node status --from "$WORK/store"
	refute_output --partial 'set back'
	etcd_stop
	rm -r "$NODE/etcd-data"
	mv "$WORK/older" "$NODE/etcd-data"
	etcd_start
	for i in 1 2 3 4; do etcdctl put later $i; done
	run -3 on_node status --from "$WORK/store"
	assert_line --regexp '^alarm +the cluster was set back'
}
