# `status` on the real cluster: what it reads from kubeadm's files.  status.bats has the rest.

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	cluster_works
	mkdir "$SHARED/store"
	plugin save --to "$SHARED/store"
}

@test "a healthy cluster with a fresh snapshot has no alarm" {
	run -0 --separate-stderr plugin status --from "$SHARED/store" --max-age 1h -o json \
		--with-pki=false # it is not encrypted, so it has no keys
	assert_json '.ok and .notChecked == [] and .backup.state == "ok" and (.members | length == 3)'
	assert_json 'all(.members[]; .answers and .quota == 2147483648 and .lag < 100)'
	refute_stderr
}

@test "the first certificate ends when openssl says" {
	local first
	first=$(on "$FIRST_NODE" 'for name in etcd/{ca,server,peer}; do
		openssl x509 -in /etc/kubernetes/pki/$name.crt -enddate -noout -dateopt iso_8601
	done' | sort | sed -n '1 { s/.*=//; s/ /T/; p }')
	run -0 --separate-stderr plugin status -o json
	assert_json "any(.members[]; .node == \"$FIRST_NODE\" and .certificateEnd == \"$first\")"
}

@test "with --nodes, a kubeconfig that does not reach the API is advice" {
	sed 's|server: .*|server: https://127.0.0.1:1|' "$KUBECONFIG" >"$WORK/dead"
	KUBECONFIG=$WORK/dead run -0 on_nodes status
	assert_line --regexp '^advice +your kubeconfig did not reach the API'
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
