# What a rebuild must notice before it begins, without a cluster.  The one node is the source of the
# backup and also the new host, so it is never blank.

load lib/test
load servers/node

# put_config NAMESPACE NAME KEY TEXT
put_config() {
	jq -nc --arg key "$3" --arg text "$4" \
		'{apiVersion: "v1", kind: "ConfigMap", data: {($key): $text}}' |
		etcdctl put "/registry/configmaps/$1/$2" >/dev/null
}

setup_file() {
	export API_PORT STORE=$SHARED/store ETCD_BACKUP_IDENTITY=$SHARED/key
	API_PORT=$(free_port)
	PEER_HOST=192.0.2.1 node_start
	node_with_keys
	node_manifest kube-controller-manager v1.37.2 "--cluster-signing-key-file=$NODE/pki/ca.key"
	node_manifest kube-scheduler v1.37.2 --v=1
	ln -s /bin/true "$NODE/bin/crictl"
	put_config kube-system kubeadm-config ClusterConfiguration "$(printf '%s\n' \
		'apiVersion: kubeadm.k8s.io/v1beta4' 'kubernetesVersion: v1.37.2' \
		"certificatesDir: $NODE/pki" "controlPlaneEndpoint: 127.0.0.1:$API_PORT")"
	on_node save --to "$STORE" --encrypt-to "$(plugin keygen "$ETCD_BACKUP_IDENTITY")"
}

rebuild() { on_node rebuild latest --from "$STORE" --assume-down "$@"; }

# serve CERTIFICATE KEY: at the endpoint.
serve() {
	background "$WORK/api.log" openssl s_server -www -accept "127.0.0.1:$API_PORT" \
		-cert "$1" -key "$2"
	wait_for 30 "the server" grep -q ACCEPT "$WORK/api.log"
}

@test "a control plane at the endpoint is refused, but not what else listens there" {
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout "$WORK/key" -out "$WORK/crt"
	serve "$WORK/crt" "$WORK/key"
	run -1 rebuild --kubeconfig /dev/null --dry-run=server
	assert_output --partial 'not blank'
	refute_output --partial 'still answers'
	end_process "$PID"
	serve "$NODE/pki/server.crt" "$NODE/pki/server.key"
	run -1 rebuild --kubeconfig /dev/null --dry-run=server
	assert_output --partial "still answers, at https://127.0.0.1:$API_PORT"
}

@test "a kubeconfig that cannot be used does not switch off the check of the CA" {
	KUBECONFIG=$WORK/none run -0 rebuild --dry-run=client
	echo 'contexts: [{name: prod, context: {cluster: prod}}]' >"$WORK/faulty"
	KUBECONFIG=$WORK/faulty run -1 rebuild --dry-run=client
	assert_line --regexp '^hint: .*--kubeconfig /dev/null'
}

@test "without a kubeconfig, the kit vouches for the store" {
	local ca
	ca=$(openssl x509 -in "$NODE/pki/ca.crt" -outform DER | sha256sum | cut -c 1-64)
	install -m 600 "$ETCD_BACKUP_IDENTITY" "$WORK/kit"
	unset ETCD_BACKUP_IDENTITY
	echo "#| prod: {store: $STORE, cluster-ca: $ca, nodes: [{name: a, address: 127.0.0.77}]}" \
		>>"$WORK/kit"
	run -0 plugin rebuild latest --kit "$WORK/kit" --dry-run=client
	assert_output --partial "that of the kit"
	assert_output --partial a=127.0.0.77
	sed -i "s/$ca/${ca//?/a}/" "$WORK/kit"
	run -1 plugin rebuild latest --kit "$WORK/kit" --dry-run=client
	assert_line --regexp '^error: .*another cluster than the kit .*may be forged'
}

@test "manifests from before an upgrade are refused" {
	mkdir -p "$WORK/root$NODE"
	cp -r "$NODE/etc" "$WORK/root/"
	cp -r "$NODE/pki" "$WORK/root$NODE/"
	local flags=(--kubeconfig /dev/null --dry-run=client --pki "$WORK/root")
	run -0 rebuild "${flags[@]}"
	sed -i s/:v1.37.2/:v1.36.3/ "$WORK"/root/etc/kubernetes/manifests/*
	run -1 rebuild "${flags[@]}"
	assert_line --regexp '^error: .*v1.36.3.*v1.37 '
	run -0 rebuild "${flags[@]}" --ignore-check version
}

@test "the files that were saved with the snapshot are refused, too, if they cannot serve it" {
	local flags=(--kubeconfig /dev/null --dry-run=client) STORE=$WORK/store revision
	export ETCD_BACKUP_IDENTITY=$WORK/key
	defer etcdctl del /registry/secrets/ns/s
	revision=$(etcdctl put /registry/secrets/ns/s k8s:enc:kms:v2:vault:x -w json |
		jq .header.revision)
	on_node save --to "$STORE" --encrypt-to "$(plugin keygen "$WORK/key")"
	run -1 rebuild "${flags[@]}"
	assert_line --regexp '^error: cp-1 would lack .*k8s:enc:kms:v2:vault,'
	assert_line --regexp "^hint: .* --at $((revision - 1)),"
	run -0 rebuild "${flags[@]}" --ignore-check encryption
}

# put_labelled KEY NAME
put_labelled() {
	defer etcdctl del "/registry/$1"
	etcdctl put "/registry/$1" "{\"metadata\": {\"labels\": {\"app.kubernetes.io/name\": \"$2\"}}}"
}

@test "the plan says that the jobs of schedule come back, and a rehearsal finds only those" {
	local flags=(--kubeconfig /dev/null --dry-run=client) STORE=$WORK/store
	export ETCD_BACKUP_IDENTITY=$WORK/key
	put_labelled cronjobs/ns/save etcd-backup
	put_labelled pods/ns/archive etcd-backup-archive
	put_labelled configmaps/ns/save etcd-backup
	put_labelled pods/ns/shop shop
	in_node sed -i 's/^metadata: .*/metadata:\n  name: etcd/' /etc/kubernetes/manifests/etcd.yaml
	on_node save --to "$STORE" --encrypt-to "$(plugin keygen "$WORK/key")"
	run -0 rebuild "${flags[@]}"
	assert_line --regexp 'backups +the jobs of schedule come back'
	run -0 rebuild "${flags[@]}" --rehearsal
	assert_line --regexp 'rehearsal +the copy writes to no store; 2 objects'
	run -2 rebuild "${flags[@]}" --rehearsal --workers w=127.0.0.77
}

@test "a rehearsal saves to a file, but neither save nor archive touches a store" {
	local etcd=/etc/kubernetes/manifests/etcd.yaml before
	before=$(ls -lR "$STORE")
	in_node cp $etcd "$WORK/etcd.yaml"
	defer in_node cp "$WORK/etcd.yaml" $etcd
	in_node sed -i '/^  name: etcd$/d
		s#^metadata:.*#metadata: {annotations: {etcd-backup/rehearsal: "true"}}#' $etcd
	run -1 on_node save --to "$STORE" --prune --keep-last 1
	assert_line --regexp '^error: .*only a rehearsal'
	# as the pods of schedule do it
	run -1 in_node timeout 60 "$PLUGIN" save --direct --retry 1h --to "$STORE"
	assert_line --regexp '^error: .*only a rehearsal'
	run -1 in_node timeout 60 "$PLUGIN" archive --direct --to "$STORE"
	assert_line --regexp '^error: .*only a rehearsal'
	assert_equal "$(ls -lR "$STORE")" "$before"
	run -0 on_node save "$WORK/copy.db"
}

# ship_a_write: the store gets a WAL that leads beyond its snapshots.
ship_a_write() {
	on_node save --to "$STORE" --encrypt-to "$1"
	background "$WORK/log" "$PLUGIN" archive --nodes cp-1=127.0.0.1 --to "$STORE" --encrypt-to "$1"
	wait_for 90 "the archive" grep -q 'shipping ' "$WORK/log"
	etcdctl put /registry/configmaps/ns/shipped 'a later write'
	wait_for 90 "the write in the store" is_shipped 'a later write'
	end_process "$PID"
}

@test "--at replays nothing before the CA and the signer are accepted" {
	local STORE=$WORK/store flags=(--at last --dry-run=client --etcd "$ETCD/etcd")
	export ETCD_BACKUP_IDENTITY=$WORK/key KUBECONFIG=$WORK/kubeconfig
	ship_a_write "$(plugin keygen "$WORK/key")"
	run -0 rebuild "${flags[@]}"
	assert_line --partial replaying
	run -1 rebuild --at last --yes
	assert_line --regexp '^error: .*no kubeconfig vouches'
	refute_line --partial replaying

	openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout "$WORK/ca.key" \
		-out "$WORK/ca.crt"
	mkdir -p "$WORK/root$NODE"
	cp -r "$NODE/etc" "$WORK/root/"
	cp -r "$NODE/pki" "$WORK/root$NODE/"
	cp "$WORK"/ca.{crt,key} "$WORK/root$NODE/pki/"
	run -6 rebuild "${flags[@]}" --pki "$WORK/root" --ignore-check pki
	assert_line --regexp '^error: .* may be forged'
	refute_line --partial replaying

	cat >"$KUBECONFIG" <<-E
		current-context: c
		contexts: [{name: c, context: {cluster: c, user: c}}]
		clusters:
		- {name: c, cluster: {server: "https://127.0.0.1:1", certificate-authority: ca.crt}}
		users: [{name: c, user: {token: t}}]
	E
	run -1 rebuild "${flags[@]}"
	assert_line --regexp "^error: .* not of the kubeconfig's cluster"
	refute_line --partial replaying
}

@test "an etcd that is newer than all known ones is not rebuilt" {
	mkdir -p "$WORK/root$NODE"
	cp -r "$NODE/etc" "$WORK/root/"
	cp -r "$NODE/pki" "$WORK/root$NODE/"
	sed -i 's/etcd:.*/etcd:3.8.0-0/' "$WORK/root/etc/kubernetes/manifests/etcd.yaml"
	run -1 rebuild --kubeconfig /dev/null --dry-run=client --pki "$WORK/root"
	assert_line --regexp '^error: cp-1: etcd 3.8.0.* is newer than 3.7'
}
