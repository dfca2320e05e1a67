# undelete while the real cert-manager watches, over a real etcd and API server.  It makes a new key
# within milliseconds if it sees a Certificate without its Secret.
# bats file_tags=long

load lib/test
load servers/node
load servers/apiserver

CAS=6

setup_file() {
	local programs
	programs=$(kind/program cert-manager 1.21.3 3>&-)
	node_prepare
	etcd_start
	apiserver_start --etcd-compaction-interval=0
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
	k create -f "$programs/crds"
	wait_for 60 "the CRDs" k get certificates,certificaterequests,issuers,clusterissuers
	background "$SHARED/cert-manager.log" env "KUBECONFIG=$ADMIN" "$programs/cert-manager"
}

n() { k -n pki "$@"; }
keys() { n get secrets -o json | jq -r '.items[] | .metadata.name, .data["tls.key"]' | sha256; }
# are_issued COUNT: so many Certificates are ready, and no new key is being made.
are_issued() {
	[[ $(n get certificates --no-headers | grep -c ' True ') = "$1" ]] &&
		[[ $(n get secrets -o name | wc -l) = "$1" ]]
}
# put_ca NAME
put_ca() {
	n create -f - <<-Y
		{apiVersion: cert-manager.io/v1, kind: Certificate, metadata: {name: $1},
		 spec: {isCA: true, commonName: $1, secretName: $1, privateKey: {algorithm: ECDSA},
		        issuerRef: {name: self}}}
	Y
}

@test "after a prune all CAs keep their keys" {
	local before since i
	k create namespace pki
	n create -f - <<<'{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: self},
		spec: {selfSigned: {}}}'
	for ((i = 0; i < CAS; i++)); do put_ca "ca-$i"; done
	# by their keys, these lie between the Certificates and the Secrets
	seq -f '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c%g"}}' 250 |
		n create -f - >/dev/null
	wait_for 120 "the CAs" are_issued $CAS || fail "$(tail "$SHARED/cert-manager.log")"
	before=$(keys)
	# cert-manager has deleted Secrets of its own by now; a Lease tells undelete the time after that
	sleep 2
	since=$(date -u +%FT%TZ)
	k apply -f - <<-Y
		{apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {renewTime: $(date -u +%FT%T.%6NZ)},
		 metadata: {name: kube-scheduler, namespace: kube-system}}
	Y
	for i in apis/cert-manager.io/v1/namespaces/pki/certificates \
		api/v1/namespaces/pki/{secrets,configmaps}; do
		k delete --raw "/$i" >/dev/null
	done

	run -0 on_node undelete --since "$since" -n pki --yes
	# cert-manager works in order: when it has issued a later one, it has looked at the others
	put_ca later
	wait_for 120 "the CAs" are_issued $((CAS + 1))
	n delete certificate/later secret/later
	assert_equal "$(keys)" "$before"
	run -0 n get certificates -o json
	assert_json 'all(.items[]; .status.revision == 1)'
}
