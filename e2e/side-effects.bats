# What a snapshot brings along: alarms, auth, leases, nodes.  The plan of a restore tells it.

load lib/test
load servers/node

# alarm ACTION KIND: by etcd's gateway, since etcdctl can only end alarms.
alarm() {
	curl -fsS --cacert "$NODE/pki/ca.crt" --cert "$NODE/pki/server.crt" \
		--key "$NODE/pki/server.key" "https://127.0.0.1:$ETCD_PORT/v3/maintenance/alarm" \
		-d "{\"action\": \"$1\", \"memberID\": \"7\", \"alarm\": \"$2\"}"
}

setup_file() {
	local kind lease
	node_start
	node_restorable
	printf 'put /registry/minions/%s x\n' cp-1 worker-1 | etcd_write
	printf 'put /registry/persistentvolumes/%s x\n' pv-same pv-old | etcd_write
	lease=$(etcdctl lease grant 3600 | cut -d ' ' -f 2)
	etcdctl put /registry/masterleases/10.0.0.1 x --lease "$lease"
	etcdctl put /registry/masterleases/10.9.9.9 x --lease "$lease"
	etcdctl snapshot save "$SHARED/s.db"
	for kind in NOSPACE CORRUPT; do
		alarm ACTIVATE $kind
		etcdctl snapshot save "$SHARED/$kind.db"
		alarm DEACTIVATE $kind
	done
	etcdctl del /registry/masterleases/10.9.9.9
	printf '%s /registry/persistentvolumes/%s\n' put 'pv-new x' del pv-old | etcd_write
	printf '%s\n' 'put /registry/minions/worker-'{8,9}' x' 'del /registry/minions/worker-1' |
		etcd_write
}

plan() { on_node restore "$@" --dry-run=server; }

@test "the plan names nodes that have joined, nodes that come back, and API servers that are gone" {
	run -0 plan "$SHARED/s.db" -o wide
	assert_line --regexp 'kubelets .* 2 nodes .*: worker-8, worker-9'
	assert_line --regexp 'nodes +deleted .*: nodes/worker-1'
	assert_line --regexp '1 .*API servers.*: 10.9.9.9;'
	assert_line --regexp 'leases +1;'
	assert_line --regexp 'revisions +bumped by [0-9]+'
	refute_line --regexp '^  (alarms|auth) |taken from etcd'
}

@test "the plan names the volumes that were created or deleted since the snapshot" {
	run -0 plan "$SHARED/s.db"
	assert_line --regexp 'volumes +new .*without a PersistentVolume .1.: [a-z]+/pv-new$'
	assert_line --regexp 'volumes +deleted .*without their data.*: [a-z]+/pv-old$'
	refute_line --regexp '^  volumes .*pv-same'
}

@test "a resumed deletion of a volume is refused, also if only the member's files show it" {
	local claim=/registry/persistentvolumeclaims/a/data
	node_start
	node_restorable
	etcdctl put /registry/configmaps/kube-system/kubeadm-config x
	etcdctl put /registry/persistentvolumes/disk "$(jq -nc '{metadata: {uid: "v"}, spec: {claimRef:
		{namespace: "a", name: "data", uid: "c"}, persistentVolumeReclaimPolicy: "Delete"}}')"
	etcdctl put $claim '{"metadata":{"uid":"c","deletionTimestamp":"2026-01-01T00:00:00Z"}}'
	etcdctl snapshot save "$WORK/s.db"
	etcdctl put $claim '{"metadata":{"uid":"c"}}'
	run -0 on_node diff "$WORK/s.db" --live
	assert_line --regexp '^ERASED .*/disk'
	etcd_stop
	run -1 on_node restore "$WORK/s.db" --yes
	assert_line --regexp '^hint: .*--keep-running.*--ignore-check volumes'
	run -0 --separate-stderr plan "$WORK/s.db" --ignore-check volumes -o json
	assert_json '.effects[0] | .effect == "erasedVolumes" and .objects[0].name == "disk"'
	run -0 --separate-stderr plan "$WORK/s.db" --keep-running -o json
	assert_json '[.effects[].effect] == ["retainedVolumes"]'
}

@test "data of a newer Kubernetes, or under a key that the API server lacks, is refused" {
	local config='{"data": {"ClusterConfiguration": "kubernetesVersion: v1.38.0"}}'
	node_start
	node_restorable "--encryption-provider-config=$NODE/encryption.yaml"
	etcdctl put /registry/configmaps/kube-system/kubeadm-config "$config"
	etcdctl put /registry/secrets/ns/s k8s:enc:aescbc:v1:key2:x
	etcdctl snapshot save "$WORK/s.db"
	echo 'resources: [{providers: [{aescbc: {keys: [{name: key1, secret: planted}]}}]}]' \
		>"$NODE/encryption.yaml"
	run -1 on_node restore "$WORK/s.db" --yes
	assert_line --regexp '^error: cp-1 would run Kubernetes v1.37.2, .* v1.38 '
	refute in_node test -e /etc/kubernetes/etcd-backup
	run -1 plan "$WORK/s.db" --ignore-check version
	assert_line --regexp '^error: cp-1 would lack .*:key2,'
	refute_output --partial planted
	run -0 plan "$WORK/s.db" --ignore-check version --ignore-check encryption
	sed -i s/key1/key2/ "$NODE/encryption.yaml"
	run -0 plan "$WORK/s.db" --ignore-check version
	rm "$NODE/encryption.yaml"
	run -1 plan "$WORK/s.db" --ignore-check version
	assert_line --regexp '^error: cp-1: .*encryption.yaml'
}

@test "the plan tells what --keep-alarms and --bump-revision=false lead to" {
	run -0 plan "$SHARED/NOSPACE.db" --keep-alarms --bump-revision=false
	assert_line --regexp 'alarms .*NOSPACE on 7'
	assert_output --partial 'etcd refuses writes'
	assert_line --regexp 'revisions +NOT bumped'
}

@test "a snapshot with a CORRUPT alarm is refused before any node is asked, unless it is forced" {
	run -1 plugin restore "$SHARED/CORRUPT.db" --yes --nodes cp-1=127.0.0.77
	assert_line --regexp '^error: .*CORRUPT on 7'
	refute_output --partial 127.0.0.77
	run -0 plan "$SHARED/CORRUPT.db" --ignore-check alarms
	assert_output --partial WARNING
	run -2 plan "$SHARED/CORRUPT.db" --ignore-check alarms --keep-alarms
}

@test "etcd's auth is told, and the plan is made though etcd denies reading the present" {
	node_start
	node_restorable
	etcdctl user add root:x
	etcdctl user grant-role root root
	etcdctl auth enable
	etcdctl --user root:x snapshot save "$WORK/auth.db"
	run -0 plan "$WORK/auth.db"
	assert_line --regexp 'auth  .* is on'
	assert_line --regexp 'not checked .*etcd said'
}

@test "a snapshot of an older etcd is a warning, also without metadata and a member that answers" {
	NODE_ETCD=$OLD_ETCD
	node_prepare
	etcd_start
	wait_for 30 "its version" grep -q 'set initial cluster version' "$NODE/etcd.log"
	etcdctl snapshot save "$WORK/old.db"
	NODE_ETCD=$ETCD
	node_prepare
	sshd_start
	node_restorable
	run -0 plan "$WORK/old.db"
	assert_line --regexp '^warning: .*taken from etcd 3\.[0-9]'
	assert_output --partial 'no member answers'
	assert_line --regexp 'not checked +what this does to pods'
	refute_output --partial kubeadm:
	run -1 plan "$WORK/old.db" --keep-running
	assert_line --regexp '^error: .*the present cannot be read'
}

@test "resources in another etcd are a warning of save, an alarm of status, and in the plan" {
	node_start
	node_restorable '--etcd-servers-overrides=apps/deployments#https://127.0.0.1:1'
	run -0 on_node save "$WORK/part.db"
	assert_line --regexp '^warning: .*deployments.apps'
	assert_json '.snapshot.missingResources == "deployments.apps"' "$WORK/part.db.json"
	run -3 on_node status
	assert_line --regexp '^alarm .*deployments.apps'
	in_node sed -i /overrides/d /etc/kubernetes/manifests/kube-apiserver.yaml
	run -0 plan "$WORK/part.db"
	assert_line --regexp 'WARNING .*deployments.apps'
}

@test "the plan names others' prefixes, of the snapshot and of the live etcd" {
	node_start
	node_restorable
	printf 'put %s x\n' /registry/a /registry/b/c compact_rev_key /deleted/a | etcd_write
	etcdctl del /deleted/a
	etcdctl snapshot save "$WORK/alone.db"
	run -0 plan "$WORK/alone.db"
	refute_output --partial WARNING
	etcdctl put /then/a x
	etcdctl snapshot save "$WORK/shared.db"
	printf '%s\n' 'del /then/a' 'put '{/calico/a,/calico/b/c,/registry2/a,flat}' x' | etcd_write
	run -0 plan "$WORK/shared.db"
	assert_line --regexp 'WARNING .*: /calico/, /registry2/, flat, /then/$'
}

@test "the second cluster in an etcd is told of the first, not that it has the wrong prefix" {
	node_start
	node_restorable --etcd-prefix=/k8s/prod
	etcdctl put /registry/namespaces/kube-system '{"metadata": {"uid": "1"}}'
	printf 'put /k8s/%s/namespaces/kube-system x\n' prod test | etcd_write
	on_node save "$WORK/s.db"
	run -0 plan "$WORK/s.db"
	assert_line --regexp 'WARNING .*: /k8s/test/, /registry/$'
	refute_output --partial -- --etcd-prefix
}

@test "a dry run reaches the nodes of --restart-kubelets, and restarts nothing" {
	node_start
	node_restorable
	rm "$NODE/bin/systemctl"
	printf '#!/bin/sh\necho "$*" >>%s\n' "$WORK/asked" >"$NODE/bin/systemctl"
	chmod +x "$NODE/bin/systemctl"
	run -0 plan "$SHARED/s.db" --restart-kubelets worker-9=127.0.0.1
	run -0 cat "$WORK/asked"
	refute_output --partial restart
	run -1 plan "$SHARED/s.db" --restart-kubelets worker-9=127.0.0.77
	assert_output --partial 'worker-9: connect to 127.0.0.77'
}

@test "nodes of --restart-kubelets that do not answer are all named, and stop the restore" {
	run -1 on_node restore "$SHARED/s.db" --yes \
		--restart-kubelets worker-9=127.0.0.77,worker-8=127.0.0.78
	assert_line --regexp '^error: worker-9: connect to 127.0.0.77'
	assert_output --partial 'worker-8: connect to 127.0.0.78'
	refute in_node test -e /etc/kubernetes/etcd-backup
}

@test "--restart-kubelets takes only NAME=ADDRESS" {
	local list
	for list in worker-9 '=1.2.3.4' worker-9= a=b,,c=d; do
		run -2 on_node restore "$SHARED/s.db" --yes --restart-kubelets "$list"
		assert_output --partial 'is not NAME=ADDRESS'
	done
}
