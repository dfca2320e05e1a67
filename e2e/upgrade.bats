# A real `kubeadm upgrade` to the next minor versions of Kubernetes and etcd, and the way back.
# bats file_tags=long

load lib/test
load lib/kind
load lib/blank

export KIND_CLUSTER=upgrade
OLD=(1.33.4 3.5.37) NEW=(1.34.3 3.6.18)

setup() {
	command -v micromamba || skip "without micromamba, Kubernetes would have to be built twice"
	export KUBECONFIG=$WORK/kubeconfig
	kind/blank --down
	defer kind/blank --down
}

# The new kubeadm and images come from a blank host, as they would from packages and a registry.
upgrade() {
	on up-new 'ctr -n k8s.io images export - $(ctr -n k8s.io images ls -q | grep /)' |
		docker exec -i up-1 ctr -n k8s.io images import -
	on up-new 'cat /usr/bin/kubeadm' | docker exec -i up-1 install /dev/stdin /usr/bin/kubeadm
	k -n kube-system get configmap kubeadm-config -o yaml | sed "s/${OLD[1]}/${NEW[1]}/" |
		k replace -f -
	on up-1 "kubeadm upgrade apply v${NEW[0]} --force --ignore-preflight-errors all"
}

# assert_runs KUBERNETES ETCD VALUE
assert_runs() {
	assert_equal "$(configmap upgrade)" "$3"
	assert_json ".gitVersion | startswith(\"v$1\")" <(k get --raw /version)
	assert_json ".[0].Status.version == \"$2\"" <(etcdctl_on up-1 endpoint status -w json)
	plugin recover --nodes "$NODES"
}

@test "restore --with-files goes back to before kubeadm upgrade, and rollback returns" {
	local at
	KUBERNETES_VERSION=${NEW[0]} ETCD_VERSION=${NEW[1]} blank_up up-new
	KUBERNETES_VERSION=${OLD[0]} ETCD_VERSION=${OLD[1]} blank_up up-1=api.test
	kubeadm_init up-1 api.test:6443
	wait_for 180 "the mirror pods" k get -n kube-system pod/{etcd,kube-apiserver}-up-1
	plugin save --to "$WORK/store" --encrypt-to "$(plugin keygen "$WORK/key")" --nodes "$NODES"
	put_configmap upgrade before
	at=$(k get configmap upgrade -o 'jsonpath={.metadata.resourceVersion}')
	upgrade
	put_configmap upgrade after
	assert_runs "${NEW[@]}" after

	plugin restore --at "$at" --with-files --from "$WORK/store" --identity "$WORK/key" \
		--nodes "$NODES" --yes
	assert_runs "${OLD[@]}" before
	plugin rollback --nodes "$NODES" --yes
	assert_runs "${NEW[@]}" after
}
