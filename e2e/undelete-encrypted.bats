# undelete where everything is encrypted at rest, so that only the API server can read a value.
# bats file_tags=long

load lib/test
load servers/node
load servers/apiserver

setup_file() {
	local config
	config=$(encryption_config | sed "s/\[secrets\]/['*.*']/")
	# shellcheck disable=SC2317 # apiserver_start calls it
	encryption_config() { echo "$config"; }
	node_prepare
	etcd_start
	apiserver_start --etcd-compaction-interval=0
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
}

@test "a namespace comes back from before its deletion began, with its content" {
	k create namespace shop
	k -n shop create configmap settings
	k delete namespace shop --wait=false
	k -n shop delete configmap settings
	k get namespace shop -o json | jq '.spec.finalizers = []' |
		k replace --raw /api/v1/namespaces/shop/finalize -f -

	run -0 on_node undelete namespace/shop --yes
	assert_equal "$(k get namespace shop -o 'jsonpath={.status.phase}')" Active
	k -n shop get configmap settings
}

@test "from the WAL, a version that was being deleted is removed again, and the hint works" {
	local store=$WORK/store hint
	mkdir "$store"
	k create -f - <<<'{apiVersion: v1, kind: Secret, metadata: {name: held, finalizers: [a.b/c]}}'
	on_node save --to "$store"
	k delete secret held --wait=false
	k patch secret held --type merge -p '{"metadata": {"finalizers": null}}'
	k create configmap later
	etcdctl compact "$(etcdctl endpoint status -w fields | sed -n 's/^"Revision" : //p')"

	run -3 on_node undelete secret/held --from "$store" --etcd "$ETCD/etcd" --yes
	assert_line --regexp '^ +encrypted .*cannot see'
	read -ra hint < <(sed -n 's/^warning: .*kubectl etcd-backup //p' <<<"$output")
	run ! k get secret held
	run -0 on_node "${hint[@]}" --etcd "$ETCD/etcd" --yes
	assert_equal "$(k get secret held -o 'jsonpath={..deletionTimestamp}{.metadata.name}')" held
}
