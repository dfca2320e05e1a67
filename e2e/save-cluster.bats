# `save` on the real cluster: what it keeps of kubeadm's and kubelet's.  save.bats has the rest.
# needs: python3-jsonschema

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	age-keygen -o "$SHARED/key" 2>/dev/null
	export RECIPIENT METADATA
	RECIPIENT=$(age-keygen -y "$SHARED/key")
	mkdir "$SHARED/store"
	plugin save --to "$SHARED/store" --encrypt-to "$RECIPIENT"
	METADATA=$(ls "$SHARED"/store/*.json)
}

metadata() { jq -r "$1" "$METADATA"; }
# decrypted FIELD: prints the content of the file that this part of the metadata names.
decrypted() { age -d -i "$SHARED/key" "$SHARED/store/$(metadata "$1.name")" | zstd -dq; }

@test "only their owner can read the snapshot, its metadata and the keys" {
	run -0 stat -c %a "$SHARED"/store/*
	assert_output $'600\n600\n600'
}

@test "the metadata identifies the cluster as the API and the nodes do" {
	local pki=/etc/kubernetes/pki
	assert_equal "$(metadata .cluster.uid)" "$(k get ns kube-system -o 'jsonpath={.metadata.uid}')"
	assert_equal "$(metadata .cluster.fingerprints.serviceAccountKey)" \
		"$(on "$FIRST_NODE" "cat $pki/sa.pub" | sha256)"
	assert_equal "$(metadata .cluster.fingerprints.clusterCA)" \
		"$(on "$FIRST_NODE" "openssl x509 -in $pki/ca.crt -outform DER" | sha256)"
}

# A mirror pod has no status for up to a minute after its etcd was restarted.
saves_image_id() {
	local file=$WORK/$SRANDOM.db node id
	plugin save "$file" || return
	read -r node id < <(jq -r '.cluster.members[0] | "\(.node) \(.imageID)"' "$file.json")
	[[ $(k -n kube-system get pod "etcd-$node" \
		-o 'jsonpath={.status.containerStatuses[0].imageID}') = "$id" ]]
}

@test "the metadata has the id of etcd's image, as the API shows it" {
	wait_for 180 "the id in the metadata" saves_image_id
}

@test "the metadata fits its schema" {
	e2e/lib/check-metadata "$METADATA"
}

@test "an encrypted save keeps each node's own files, and kubeadm's configuration" {
	local node hashes='sha256sum etc/kubernetes/{admin.conf,manifests/etcd.yaml} \
		var/lib/kubelet/{config.yaml,kubeadm-flags.env} \
		$(find etc/kubernetes/pki -type f | LC_ALL=C sort)'
	decrypted .controlPlane | tar -xf - -C "$WORK"
	for node in $(node_names); do
		assert_equal "$(env -C "$WORK/$node" bash -c "$hashes")" "$(on "$node" "cd /; $hashes")"
	done
	k -n kube-system get configmap kubeadm-config -o 'jsonpath={.data.ClusterConfiguration}' |
		diff - "$WORK/kubeadm-config.yaml"
}

@test "list --check misses the keys when they are gone" {
	cp -r "$SHARED/store" "$WORK/"
	run -0 plugin list --from "$WORK/store" --check
	rm "$WORK/store/$(metadata .controlPlane.name)"
	run ! plugin list --from "$WORK/store" --check
	assert_output --partial 'pki.tar.zst.age is missing'
}

@test "diff --live names a Secret that is new since the snapshot, and never its value" {
	defer delete secret/new
	put_secret new no-output-has-this
	run -3 --separate-stderr plugin diff latest --from "$SHARED/store" --identity "$SHARED/key" \
		--live --names --exit-code -o json
	assert_json 'any(.names[]; [.change, .resource, .name] == ["added", "secrets", "new"])'
	output+=${stderr?} refute_output --regexp "no-output|$(printf no-output | base64)"
}
