# Failures that `recover` must end, and a client that knows which writes it must not lose.
# Needs lib/base and lib/kind, and not bats.
# shellcheck disable=SC2153,SC2154 # kind/up names the cluster

# --- the recording client

# record_writes [PAUSE]: adds keys to the ConfigMap "writes", through one API server after the other
# and PAUSE seconds (0.5) apart, until the test ends.  $WORK/acknowledged gets a line
# "KEY UNIX-TIME" for each write that has succeeded.
record_writes() {
	put '{apiVersion: v1, kind: ConfigMap, metadata: {name: writes}}'
	(umask 077 && k config view --raw --minify -o json |
		jq -r '.users[0].user | ."client-certificate-data", ."client-key-data" | @base64d' \
			>"$WORK/client.pem")
	: >"$WORK/acknowledged"
	background "$WORK/acknowledged" e2e/programs/writer/write.py "$WORK/client.pem" "$NODES" \
		"${1:-0.5}"
	WRITER=$PID
	wait_for 60 "a write" test -s "$WORK/acknowledged"
}

# lost_writes: ends the client, and prints the lines of $WORK/acknowledged that the API lacks.
lost_writes() {
	local keys
	end_process "$WRITER"
	wait_for 60 "the API" k get configmap writes
	keys=$(k get configmap writes -o json | jq -r '.data // {} | keys[]') || echo "unreadable"
	grep -vwFf <(echo "${keys:-none}") "$WORK/acknowledged" || true
}

# is_electing NODE: its member runs, and has no leader.
is_electing() { on "$1" 'curl -fs 127.0.0.1:2381/metrics' | grep -x 'etcd_server_has_leader 0'; }

# --- failures.  damage_wal and switch_off are in lib/kind.

# empty_member NODE...: they lose etcd's data at the same instant.  Name all members, or one that
# remove_member has removed.
empty_member() {
	local node
	for node; do on "$node" 'pkill -STOP -x etcd; true'; done
	for node; do on "$node" 'rm -rf /var/lib/etcd/member; pkill -KILL -x etcd; true'; done
}

# make_founder NODE: its manifest names only itself again, as that of kubeadm's first node does.
make_founder() {
	on "$1" 'grep -q initial-cluster-state /etc/kubernetes/manifests/etcd.yaml' || return 0
	without_etcd "$1" "sed -i '/--initial-cluster-state/d
		s|initial-cluster=.*|initial-cluster=$1=https://$(address_of "$1"):2380|' /root/etcd.yaml"
	wait_for 120 "etcd on $1" etcdctl_on "$1" endpoint health
	wait_for 120 "the API servers" api_ready
}

# remove_member NODE HEALTHY-NODE: somebody has removed the wrong member.
remove_member() {
	local id
	id=$(etcdctl_on "$2" member list | grep ", $1, " | cut -d , -f 1)
	wait_for 60 "the member's removal" etcdctl_on "$2" member remove "$id"
}

# reset_node NODE: `kubeadm reset` was typed on the wrong node.
reset_node() { on "$1" 'kubeadm reset -f' &>/dev/null; }

# delete_system_objects: `kubectl delete --all` in kube-system.
delete_system_objects() { k -n kube-system delete configmaps,daemonsets --all --wait=false; }

# lock_out_administrator: kubeadm's admin.conf has its rights from a ClusterRoleBinding.
lock_out_administrator() { k delete clusterrolebinding kubeadm:cluster-admins --wait=false; }

# delete_pki NODE...
delete_pki() {
	local node
	for node; do on "$node" 'rm -r /etc/kubernetes/pki'; done
}

# expire_leaf NODE CERTIFICATE KEY CA: the same certificate, but it has expired.  The paths are
# relative to the node's PKI, and CA has no ending.  A key in the certificate's file stays there.
expire_leaf() {
	on "$1" "set -e -o pipefail; cd /etc/kubernetes/pki
		openssl x509 -x509toreq -in $2 -key $3 -copy_extensions copy |
			openssl x509 -req -CA $4.crt -CAkey $4.key -days -1 -copy_extensions copy >/root/expired
		[ $2 != $3 ] || openssl pkey -in $3 >>/root/expired
		cat /root/expired >$2
		! openssl x509 -checkend 0 -in $2"
}

# expire_certificates NODE...: those with which etcd and the API server serve, and reach each other.
expire_certificates() {
	local node leaf
	for node; do
		for leaf in apiserver:ca {apiserver-etcd-client,etcd/server,etcd/peer}:etcd/ca; do
			expire_leaf "$node" "${leaf%:*}".{crt,key} "${leaf#*:}" || return
		done
		on "$node" "pkill -KILL -x 'etcd|kube-apiserver'; true"
	done
}

# fill_etcd [live]: a controller has flooded etcd with Reports until it raised NOSPACE.  Then
# somebody has deleted them, which frees nothing; with `live` they are still there.  It takes about
# a minute, for each member is restarted with a quota that is 32 MiB above its present size.
fill_etcd() {
	local node size reports=/apis/example.com/v1/namespaces/default/reports i
	put '{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
		metadata: {name: reports.example.com},
		spec: {group: example.com, scope: Namespaced, names: {plural: reports, kind: Report},
			versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema:
				{type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}'
	size=$(for node in $(node_names); do
		etcdctl_on "$node" endpoint status -w fields | sed -n 's/^"DBSize" : //p'
	done | sort -n | tail -n 1)
	set_quota $((size + (32 << 20)))
	head -c 300000 /dev/urandom | base64 -w 0 | jq -R '{apiVersion: "example.com/v1",
		kind: "Report", metadata: {generateName: "r"}, text: .}' >"$WORK/report.json"
	for ((i = 0; i < 1000; i++)); do
		k create --raw $reports -f "$WORK/report.json" &>/dev/null || ! etcd_is_full || break
	done
	etcd_is_full || return
	[[ ${1:-} = live ]] || wait_for 60 "the Reports to go" k delete --raw $reports
}

etcd_is_full() { etcdctl_on "$FIRST_NODE" alarm list | grep NOSPACE >/dev/null; }

# unfill_etcd: undoes fill_etcd, however far that or the repair has got.
unfill_etcd() {
	set_quota
	etcdctl_on "$FIRST_NODE" alarm disarm
	delete crd/reports.example.com
}

# set_quota [BYTES]: restarts all members with that quota, or with etcd's default.
set_quota() {
	local edit=/--quota-backend-bytes/d node
	[[ $# = 0 ]] || edit+="; s/^    - etcd\$/&\\n    - --quota-backend-bytes=$1/"
	on_all "sed '$edit' /etc/kubernetes/manifests/etcd.yaml >/root/quota.yaml &&
		cat /root/quota.yaml >/etc/kubernetes/manifests/etcd.yaml"
	for node in $(node_names); do
		wait_for 120 "etcd on $node" has_quota "$node" "${1:-}"
	done
	wait_for 120 "the API servers" api_ready
}

# has_quota NODE [BYTES]: its running etcd has that flag, or none, and answers.
has_quota() {
	local running
	running=$(on "$1" 'pgrep -axo etcd') || return
	[[ $(sed -n 's/.*--quota-backend-bytes=\([0-9]*\).*/\1/p' <<<"$running") = "$2" ]] &&
		etcdctl_on "$1" alarm list
}
