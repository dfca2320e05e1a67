# undelete after the real Helm, on the real cluster.

load lib/test
load lib/cluster

helm() { HOME=$WORK timeout 120 "$HELM" -n charts "$@" 3>&-; }
c() { k -n charts "$@"; }
uids() {
	c get secret/password configmap/settings service/web deployment/web clusterrole/charts-web \
		-o 'jsonpath={.items[*].metadata.uid}'
}

remove_release() {
	timeout 120 "$KUBECTL" delete ns/charts clusterrole/charts-web --ignore-not-found "$@" 3>&-
}

setup_file() {
	local version=4.2.0 # conda-forge has it; a build takes minutes
	command -v micromamba >/dev/null || version=4.3.2
	need_cluster
	HELM=$(kind/program helm $version 3>&-)/helm
	export HELM
	remove_release --wait
	defer remove_release --wait=false
}

@test "helm uninstall is undone: the release is deployed, and can be upgraded" {
	local before password
	helm install shop e2e/data/chart --create-namespace --set "image=$PAUSE_IMAGE,greeting=one"
	helm upgrade shop e2e/data/chart --reuse-values --set greeting=two
	before=$(uids) password=$(c get secret password -o 'jsonpath={.data.word}')
	helm uninstall shop

	run -0 plugin undelete release/shop -n charts --yes
	assert_equal "$(uids)" "$before"
	run -0 --separate-stderr helm list -o json
	assert_json 'map([.name, .revision, .status]) == [["shop", "2", "deployed"]]'
	helm upgrade shop e2e/data/chart --reuse-values --set greeting=three
	assert_equal "$(c get configmap settings -o 'jsonpath={.data.greeting}')" three
	assert_equal "$(c get secret password -o 'jsonpath={.data.word}')" "$password"
	wait_for 120 "the pod" c rollout status deployment/web --timeout=5s
}
