# A real kube-apiserver over the etcd of servers/node, which must be loaded, too.  It encrypts
# Secrets.  There is no kubelet, and there are no controllers.
#
# node_with_api exports what node_start does, and:
#   $API_PORT
#   $ADMIN      a kubeconfig; its cluster is called prod
# needs: docker
# shellcheck disable=SC2154 # lib/test and servers/node set the variables

k() {
	GOGC=800 timeout 60 "$KUBECTL" --kubeconfig "$ADMIN" --cache-dir "$NODE/kube-cache" "$@" 3>&-
}

# in_node PROGRAM...: runs it with the node's /etc.
in_node() { timeout 400 nsenter -t "$(<"$NODE/sshd.pid")" -m "$@" </dev/null 3>&-; }

# encryption_config: prints one with a new key.
encryption_config() {
	cat <<-Y
		apiVersion: apiserver.config.k8s.io/v1
		kind: EncryptionConfiguration
		resources:
		- resources: [secrets]
		  providers:
		  - aescbc: {keys: [{name: key1, secret: $(openssl rand -base64 32)}]}
		  - identity: {}
	Y
}

# kubeconfig_for USER: prints a kubeconfig.  USER is YAML, such as "token: abc".
kubeconfig_for() {
	cat <<-Y
		current-context: prod
		contexts: [{name: prod, context: {cluster: prod, user: user}}]
		users: [{name: user, user: {$1}}]
		clusters:
		- name: prod
		  cluster: {server: 'https://127.0.0.1:$API_PORT', certificate-authority: $NODE/pki/ca.crt}
	Y
}

# mirror_pod NAME: the pod that kubelet would make for that manifest.
mirror_pod() {
	k apply --server-side -f - <<<'{apiVersion: v1, kind: Node,
		metadata: {name: cp-1, labels: {node-role.kubernetes.io/control-plane: ""}}}'
	k create --dry-run=client -o json -f "$NODE/etc/kubernetes/manifests/$1.yaml" |
		jq --arg name "$1" '.spec.nodeName = "cp-1" | .metadata.labels.component = $name |
			.metadata.annotations["kubernetes.io/config.mirror"] = "x"' | k create -f -
	k patch pod -n kube-system "$1" --subresource=status -p '{"status": {"hostIP": "127.0.0.1"}}'
}

# apiserver_start [FLAG...]: after etcd_start, and before sshd_start.
apiserver_start() {
	local pki=$NODE/pki flags version
	need_kubernetes
	API_PORT=$(free_port)
	export API_PORT ADMIN=$NODE/admin.conf
	node_issue admin /O=system:masters/CN=admin extendedKeyUsage=clientAuth
	kubeconfig_for "client-certificate: $pki/admin.crt, client-key: $pki/admin.key" >"$ADMIN"
	[[ -e $NODE/encryption.yaml ]] || encryption_config >"$NODE/encryption.yaml"
	flags=("--secure-port=$API_PORT" "--etcd-servers=https://127.0.0.1:$ETCD_PORT"
		--{etcd-cafile,client-ca-file}"=$pki/ca.crt"
		--{etcd-certfile,tls-cert-file,service-account-key-file}"=$pki/server.crt"
		--{etcd-keyfile,tls-private-key-file,service-account-signing-key-file}"=$pki/server.key"
		"--encryption-provider-config=$NODE/encryption.yaml" --authorization-mode=RBAC
		--service-account-issuer=https://issuer.example --service-cluster-ip-range=10.96.0.0/16
		--{bind,advertise}-address=127.0.0.1 --endpoint-reconciler-type=none "$@")
	version=$("$KUBECTL" version --client -o json | jq -r .clientVersion.gitVersion)
	node_manifest kube-apiserver "$version" "${flags[@]}"
	GOGC=300 background "$NODE/api.log" "${KUBECTL%/*}/kube-apiserver" "${flags[@]}"
	wait_for 300 "the API server" curl -fsSk -m 10 --noproxy '*' --cert "$pki/admin.crt" \
		--key "$pki/admin.key" "https://127.0.0.1:$API_PORT/readyz" ||
		fail "$(tail -n 5 "$NODE/api.log")"
}

# node_with_api [FLAG...]: the flags are the API server's.
node_with_api() {
	node_prepare
	etcd_start
	apiserver_start "$@"
	sshd_start
}
