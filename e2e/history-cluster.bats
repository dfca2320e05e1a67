# `history` on the real cluster: real objects, Leases and cascades.

load lib/test
load lib/cluster

setup_file() { need_cluster; }

@test "a deletion is one line, with its time and the revision before it" {
	local space=history-$RANDOM revision before after
	plugin save --to "$WORK/store"
	k create namespace $space
	defer k delete namespace $space --ignore-not-found
	k -n $space create deployment web --image none
	wait_for 60 "a pod" k -n $space get pods -o "jsonpath={.items[0].metadata.name}"
	before=$(date +%s)
	revision=$(k delete --raw "/api/v1/namespaces/$space" | jq -r .metadata.resourceVersion)
	after=$(date +%s)
	wait_for 120 "the namespace to go" k wait namespace $space --for=delete --timeout=0

	run -0 --separate-stderr plugin history --from "$WORK/store" -n $space --deleted -o json
	assert_json ".items | map([.resource, .revision, .atBefore, .terminating]) ==
		[[\"namespaces\", $revision, $revision - 1, false]]"
	assert_json ".items[0].dependents >= 3"
	assert_json ".items[0].time | fromdate | . <= $after and . > $before - 60"

	run -0 --separate-stderr plugin history deploy/web -n $space -o json
	assert_json ".items | .[0].change == \"created\" and .[-1].deletedWith == \"namespaces/$space\""
}
