# What `recover` says of a real API server.  There is no kubelet, and there are no
# controllers: recover.bats and recover-layers.bats have those.

load lib/test
load servers/node
load servers/apiserver

setup_file() {
	node_prepare --watch-progress-notify-interval=1s
	etcd_start
	apiserver_start
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
}

look() { on_node recover --dry-run=client; }
is_cached() { k get --raw '/api/v1/configmaps?resourceVersion=0' | grep "\"$1\""; }
says() { { look 2>&1 || true; } | grep -E "$1"; }

@test "what could not be checked is named, and the cluster is not said to work" {
	run -3 look
	assert_line --regexp '^ +not checked +kube-scheduler'
	assert_line --regexp '^error: .*not known whether the cluster works'
	run -0 on_node status
	assert_line --regexp '^not checked +kube-scheduler'
}

@test "a Secret that the API server cannot read is named" {
	defer etcdctl del /registry/secrets/default/db
	etcdctl put /registry/secrets/default/db "k8s:enc:aescbc:v1:lost:$(printf %048d 0)"
	wait_for 60 "the finding" says 'cannot read all secrets.*default/db' ||
		fail "$(look 2>&1)"
}

@test "an API server that does not get ready: a wrong address of etcd is named" {
	local file=/etc/kubernetes/manifests/kube-apiserver.yaml port
	port=$(free_port)
	in_node cp $file "$WORK/right"
	defer in_node cp "$WORK/right" $file
	in_node sed -i "s/:$ETCD_PORT/:$port/; s/=$API_PORT/=$port/" $file
	says "its flags do not lead to etcd.*$port" || fail "$(look 2>&1)"
}

@test "an API server that lists what etcd has lost is named" {
	etcd_stop
	cp -a "$NODE/etcd-data" "$WORK/older"
	etcd_start
	wait_for 60 "the API" k create configmap lost
	wait_for 60 "the cache" is_cached lost
	etcd_stop
	rm -r "$NODE/etcd-data"
	mv "$WORK/older" "$NODE/etcd-data"
	etcd_start
	wait_for 120 "the finding" says 'it lists /registry/configmaps/default/lost' ||
		fail "$(look 2>&1)"
}

@test "an API server that does not get ready: a Secret that it cannot read is named" {
	local pid command
	pid=$(pgrep -f "kube-apiserver --secure-port=$API_PORT")
	mapfile -d '' command <"/proc/$pid/cmdline"
	end_process "$pid"
	etcdctl endpoint health || etcd_start # it ends with the test that has restarted it
	etcdctl put /registry/secrets/default/db "k8s:enc:aescbc:v1:lost:$(printf %048d 0)"
	background "$WORK/api.log" "${command[@]}"
	wait_for 120 "the finding" says 'cannot read all secrets.*default/db' ||
		fail "$(look 2>&1)"
}
