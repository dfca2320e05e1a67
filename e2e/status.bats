# `status` on the real cluster: its table, its alarms (exit status 3) and its advice.

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	cluster_works
	mkdir "$SHARED/store"
	plugin save --to "$SHARED/store"
}

# store_with FILTER: $WORK/store has the snapshot, and its metadata as jq's filter changes it.
store_with() {
	local metadata
	cp -r "$SHARED/store" "$WORK/"
	metadata=$(ls "$WORK"/store/*.json)
	jq "del(.signature) | $1" "$SHARED"/store/*.json >"$metadata"
}

leader_is_etcdctls() {
	local leader
	leader=$(etcdctl_on "$FIRST_NODE" endpoint status -w fields | sed -n 's/^"Leader" : //p')
	[[ $(plugin status -o json | jq -r '.members[] | select(.role == "leader").id') = \
		$(printf %016x "$leader") ]]
}

@test "a healthy cluster with a fresh snapshot has no alarm" {
	run -0 --separate-stderr plugin status --from "$SHARED/store" --max-age 1h -o json \
		--with-pki=false # it is not encrypted, so it has no keys
	assert_json '.ok and .notChecked == [] and .backup.state == "ok" and (.members | length == 3)'
	assert_json 'all(.members[]; .answers and .quota == 2147483648 and .lag < 100)'
	refute_stderr
}

@test "the leader is the one that etcdctl names" {
	wait_for 30 "the same leader" leader_is_etcdctls # there may be an election between the two
}

@test "the first certificate ends when openssl says" {
	local first
	first=$(on "$FIRST_NODE" 'for name in etcd/{ca,server,peer}; do
		openssl x509 -in /etc/kubernetes/pki/$name.crt -enddate -noout -dateopt iso_8601
	done' | sort | sed -n '1 { s/.*=//; s/ /T/; p }')
	run -0 --separate-stderr plugin status -o json
	assert_json "any(.members[]; .node == \"$FIRST_NODE\" and .certificateEnd == \"$first\")"
}

@test "a node that does not answer has a row and an alarm" {
	run -3 plugin status --nodes "$NODES,dead=127.0.0.77" -o wide
	assert_line --regexp '^dead .* down .*Connection refused'
	assert_line --regexp '^alarm +dead does not answer'
}

@test "with --nodes, a kubeconfig that does not reach the API is advice" {
	sed 's|server: .*|server: https://127.0.0.1:1|' "$KUBECONFIG" >"$WORK/dead"
	KUBECONFIG=$WORK/dead run -0 on_nodes status
	assert_line --regexp '^advice +your kubeconfig did not reach the API'
}

@test "a node whose host key is unknown is one alarm, and its member has a row" {
	grep -vF "$THIRD_NODE" "$KNOWN_HOSTS" >"$WORK/known_hosts"
	run -3 --separate-stderr plugin status --ssh-known-hosts "$WORK/known_hosts" -o json
	assert_json "[.members[] | select(.answers | not).name] == [\"$THIRD_NODE\"]"
	assert_json '.alarms | length == 1'
}

@test "a snapshot that is older than --max-age is an alarm" {
	store_with '.snapshot.takenAt = (now - 7200 | todate)'
	run -3 plugin status --from "$WORK/store" --max-age 1h
	assert_line --regexp '^alarm +the newest snapshot is .* old'
}

@test "a store that cannot be read is an alarm, and the members are still shown" {
	run -3 --separate-stderr plugin status --from "$WORK/nowhere" -o json
	assert_json '.backup.error != null and (.members | length == 3)'
}

@test "an API server's expired certificate is an alarm while the server still serves" {
	expire_certificate "$SECOND_NODE" apiserver-kubelet-client
	run -3 on_nodes status
	assert_line --regexp "^alarm .*$SECOND_NODE.*kubelet-client.crt"
	assert_output --partial 'repair certs'
}

@test "what a restore would refuse is advice today" {
	local stray=/etc/kubernetes/manifests/etcd.yaml.bak # not a pod, so kubelet starts nothing
	change_on "$FIRST_NODE" "echo '{spec: {containers: [{name: etcd}]}}' >$stray" "rm $stray"
	run -0 plugin status
	assert_line --regexp "^advice .*$FIRST_NODE.*etcd.yaml.bak"
}
