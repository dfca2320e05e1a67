# What repair files learns from the nodes before it overwrites anything.
# shellcheck disable=SC2153 # servers/members sets $NODES

load lib/test
load servers/node
load servers/apiserver
load servers/members

K=/etc/kubernetes
BY_KUBEADM='annotations: {kubeadm.kubernetes.io/kube-apiserver.advertise-address.endpoint: x}'

# control_plane N KEY: cp-N has the files of the running API server, but pki/KEY as its sa.key.
control_plane() {
	local NODE=$MEMBERS/$1
	in_node sh -ec "mkdir $K/pki; cd $K/pki; cp $API/pki/ca.* .; cp $WORK/admin.conf ..
		cp $API/pki/$2 sa.key; openssl pkey -in sa.key -pubout -out sa.pub"
	node_manifest kube-apiserver v1.37.2 --advertise-address=127.0.0.1 "--secure-port=$API_PORT" \
		"--etcd-servers=$(client_url "$1")" --client-ca-file=$K/pki/ca.crt \
		--service-account-key-file=$K/pki/sa.pub --service-account-signing-key-file=$K/pki/sa.key
	in_node sed -i "s#$NODE#$K#; s#^metadata: {#&$BY_KUBEADM, #" $K/manifests/kube-apiserver.yaml
}

@test "the sa.key in use wins over two wrong ones, and a parked manifest is put back" {
	node_prepare
	etcd_start
	apiserver_start
	k config view --raw --flatten >"$WORK/admin.conf"
	API=$NODE
	members_start
	control_plane 1 server.key
	control_plane 2 admin.key
	control_plane 3 admin.key
	run -0 plugin repair files --nodes "$NODES" --dry-run=client
	assert_line --partial 'sa.pub differs from that of cp-1, which is in use'
	assert_line --partial 'pki/sa.pub, pki/sa.key: from cp-1'
	refute_line cp-1:

	in_node mv $K/manifests/kube-apiserver.yaml $K
	run -0 plugin repair files --nodes "$NODES" --dry-run=client
	assert_line --partial "manifests/kube-apiserver.yaml: from $K/kube-apiserver.yaml"

	in_node sh -ec "mount -t tmpfs tmpfs /tmp; mv $K/kube-apiserver.yaml /tmp"
	run -0 plugin repair files --nodes "$NODES" --dry-run=client
	assert_line --regexp 'files +manifests/kube-apiserver.yaml.*: from cp-1$'
	refute_output --partial /tmp/kube-apiserver.yaml
}
