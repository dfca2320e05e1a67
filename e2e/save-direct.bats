# A save without SSH, as a job on a control-plane node takes it.

load lib/test
load servers/node

setup_file() {
	node_start
	etcdctl put a b
}

# No other program is in reach, as in the container image.
JOB=(env PATH=/nowhere "$PLUGIN" save --direct)

# by_flags FILE PORT...: a save that has no manifest to go by.
by_flags() {
	local urls
	urls=$(printf 'https://127.0.0.1:%s,' "${@:2}")
	"${JOB[@]}" "$1" --endpoints "${urls%,}" --cacert "$NODE/pki/ca.crt" \
		--cert "$NODE/pki/server.crt" --key "$NODE/pki/server.key"
}

# retrying [PROGRAM...]: starts a save, and waits until it has failed for a store that is no
# directory.
retrying() {
	touch "$WORK/store"
	background "$WORK/log" nsenter -m -t "$(<"$NODE/sshd.pid")" "$@" "${JOB[@]}" \
		--to "$WORK/store" --retry 5m
	wait_for 60 "the first try" grep -q 'trying again' "$WORK/log"
}

@test "on a node, the manifest says how to reach etcd" {
	in_node "${JOB[@]}" "$WORK/s.db"
	assert_json ".cluster.members | map([.name, .dataDir]) == [[\"cp-1\", \"$NODE/etcd-data\"]]" \
		"$WORK/s.db.json"
}

@test "without a manifest the flags do, and one endpoint that answers is enough" {
	run -0 by_flags "$WORK/s.db" 1 "$ETCD_PORT"
	run -1 by_flags "$WORK/none.db" 1
	assert_line --regexp '^hint: .*--endpoints'
}

# external [FLAG...]: saves s.db where the only manifest is that of an API server with these flags.
external() {
	local manifests=/etc/kubernetes/manifests
	node_issue client /CN=api-client extendedKeyUsage=clientAuth
	node_manifest external v1.37.2 "--etcd-cafile=$NODE/pki/ca.crt" \
		"--etcd-certfile=$NODE/pki/client.crt" "--etcd-keyfile=$NODE/pki/client.key" \
		"--etcd-servers=https://127.0.0.1:1,https://127.0.0.1:$ETCD_PORT" "$@"
	mkdir "$WORK/manifests"
	sed s/external/kube-apiserver/ "$NODE$manifests/external.yaml" \
		>"$WORK/manifests/kube-apiserver.yaml"
	rm "$NODE$manifests/external.yaml"
	in_node unshare -m sh -ec "mount --bind $WORK/manifests $manifests"' && exec "$@"' sh \
		"${JOB[@]}" "$WORK/s.db"
}

@test "without etcd's manifest the API server's does, and the metadata has all API servers" {
	defer etcdctl del --prefix /registry/masterleases/
	printf 'put /registry/masterleases/%s x\n' 10.0.0.1 10.0.0.2 127.0.0.1 | etcd_write
	external --advertise-address=10.0.0.2
	assert_json '.cluster | [.kubernetesVersion, .members[].address, .apiServerHosts[].address] ==
		["v1.37.2", "127.0.0.1", "10.0.0.2", "10.0.0.1"]' "$WORK/s.db.json"
}

@test "a restore finds the hosts in such a metadata file, and trusts the API server's signature" {
	node_start
	node_restorable
	etcdctl put /registry/a b
	external --advertise-address=127.0.0.1
	assert_json '.cluster | .kubernetesVersion == "v1.37.2" and .apiServerHosts == null' \
		"$WORK/s.db.json"
	run -0 plugin verify "$WORK/s.db"
	assert_line --regexp '^signature .*CN=api-client'
	run -0 --separate-stderr plugin restore "$WORK/s.db" --dry-run=server -o json
	assert_json '[.checks[] | select(.check == "signature").result] == ["ok"]'
}

@test "a host that such a metadata file has by two addresses is one host to a restore" {
	node_start
	node_restorable
	etcdctl put /registry/a b
	echo "[localhost]:$SSH_PORT $(<"$NODE/host.pub")" >>"$NODE/known_hosts"
	external --advertise-address=localhost
	assert_json '.cluster.apiServerHosts[0].address == "localhost"' "$WORK/s.db.json"
	run -0 plugin restore "$WORK/s.db" --dry-run=server
	refute_output --partial localhost
}

@test "a member that has started empty, as a cluster of its own, is not saved" {
	local flags port first=$ETCD_PORT
	port=$(free_port 2)
	mapfile -t flags < <(sed "s/:$first$/:$port/; s/:$((first + 2))$/:$((port + 1))/" \
		"$NODE/etcd.flags")
	background "$WORK/etcd.log" "$ETCD/etcd" "${flags[@]}" --data-dir="$WORK/empty"
	ETCD_PORT=$port wait_for 30 "the empty member" etcdctl endpoint health
	run -1 by_flags "$WORK/s.db" "$port" "$first"
	assert_line --regexp "^error: .*:$port .*:$first "
	assert [ ! -e "$WORK/s.db" ]
}

@test "--retry saves when the store comes back" {
	retrying
	rm "$WORK/store"
	await "$PID" "$WORK/log"
	assert_success
	run -0 plugin verify latest --from "$WORK/store"
}

@test "as a container's first process it ends on SIGTERM, also between two tries" {
	retrying unshare --pid --kill-child
	rm "$WORK/store"
	kill -TERM "$(pgrep -P "$PID")"
	await "$PID" "$WORK/log"
	assert_failure
	assert [ ! -e "$WORK/store" ] # there was no second try
}

@test "schedule --systemd passes on the store's flags, the rules and the recipient" {
	run -0 plugin schedule --systemd --to s3://b/p --encrypt-to age1one --s3-endpoint http://s3 \
		--keep-daily 7
	assert_line FLAGS=--s3-endpoint=http://s3
	assert_line KEEP=--keep-daily=7
	assert_line age1one
}
