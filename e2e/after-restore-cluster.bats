# Restores on the real cluster of snapshots that bring something along: an alarm, an API server that
# is gone, a missing node, etcd's own authentication.  Each is rolled back.
# bats file_tags=long

load lib/test
load lib/cluster

# A copy of the cluster's data runs in an etcd here.  A test changes it, and takes its snapshot.
setup() {
	local port peer
	need_cluster
	need_etcd
	defer drop_broken_cluster
	NODE_UID=$(node_uid)
	port=$(free_port 2)
	COPY=http://127.0.0.1:$port peer=http://127.0.0.1:$((port + 1))
	local member=(--data-dir "$WORK/etcd" --initial-cluster "default=$peer"
		--initial-advertise-peer-urls "$peer")
	plugin save "$WORK/s.db"
	"$ETCD/etcdutl" snapshot restore "$WORK/s.db" "${member[@]}" 2>"$WORK/etcd.log"
	background "$WORK/etcd.log" "$ETCD/etcd" "${member[@]}" --listen-peer-urls "$peer" \
		--{listen,advertise}-client-urls="$COPY"
	wait_for 30 etcd copy endpoint health
}

copy() { "$ETCD/etcdctl" --endpoints "$COPY" "$@"; }
node_uid() { k get node "$THIRD_NODE" -o 'jsonpath={.metadata.uid}'; }

# assert_rolls_back RUN
assert_rolls_back() {
	run -0 on_nodes rollback "$1" --yes
	cluster_settles
	assert_equal "$(node_uid)" "$NODE_UID"
	run -0 etcdctl_on "$FIRST_NODE" get /registry/namespaces/default --keys-only
	assert_nothing_left
}

@test "an alarm is disarmed, an old API server is forgotten, and a missing node registers" {
	local id
	copy put /registry/masterleases/10.9.9.9 x --lease "$(copy lease grant 15 | cut -d ' ' -f 2)"
	assert_equal "$(copy del "/registry/minions/$THIRD_NODE")" 1
	curl -fsS "$COPY/v3/maintenance/alarm" \
		-d '{"action":"ACTIVATE","memberID":"7","alarm":"NOSPACE"}'
	copy snapshot save "$WORK/changed.db"
	defer k label node "$THIRD_NODE" rack-
	defer k taint node "$THIRD_NODE" dedicated-
	k label node "$THIRD_NODE" rack=seven
	k taint node "$THIRD_NODE" dedicated=storage:PreferNoSchedule

	run -0 plugin restore "$WORK/changed.db" --yes --restart-kubelets "${NODES##*,}"
	id=$(run_of)
	assert_output --partial 'alarms that came with the snapshot are disarmed'
	assert_output --partial 'these old API servers: 10.9.9.9'
	assert_output --partial "have registered: $THIRD_NODE"
	assert_equal "$(etcdctl_on "$FIRST_NODE" alarm list)" ''
	put_configmap written yes
	wait_for 60 "the node" k wait --for condition=Ready "node/$THIRD_NODE"
	assert_not_equal "$(node_uid)" "$NODE_UID"
	run -0 k get node "$THIRD_NODE" -o json
	assert_json '.metadata.labels | .rack == "seven" and
		has("node-role.kubernetes.io/control-plane")'
	assert_json 'any(.spec.taints[]; .key == "dedicated" and .value == "storage")'
	assert_rolls_back "$id"
}

# add_api_user ETCDCTL...: the user that the certificates of kubeadm's API servers name.
add_api_user() {
	"$@" role add api
	"$@" role grant-permission api --prefix=true readwrite /registry/
	"$@" user add kube-apiserver-etcd-client --no-password
	"$@" user grant-role kube-apiserver-etcd-client api
}

save_with_auth() {
	copy user add root:secret
	copy user grant-role root root
	copy auth enable
	copy --user root:secret snapshot save "$WORK/changed.db"
}

assert_serves_with_auth() {
	run -1 etcdctl_on "$FIRST_NODE" get /registry/namespaces/default --keys-only
	assert_output --partial 'permission denied'
	put_configmap written yes
}

@test "a snapshot with etcd's auth, whose API servers are a user, is restored" {
	local id
	add_api_user copy
	save_with_auth
	run -0 plugin restore "$WORK/changed.db" --yes
	id=$(run_of)
	assert_output --partial 'HashKV was not compared'
	assert_serves_with_auth
	assert_rolls_back "$id"
}
