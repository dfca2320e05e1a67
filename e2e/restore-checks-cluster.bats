# What `restore` finds out about kubelet and kubeadm's files before it changes anything.
# restore-checks.bats has the other checks.

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	export SNAPSHOT=$SHARED/s.db
	plugin save "$SNAPSHOT"
	defer delete configmap/since
	put_configmap since kept
}

# Whatever a test has tried: the cluster has its data, and the nodes have nothing of ours.
teardown() {
	end_test && assert_equal "$(configmap since)" kept && assert_nothing_left
}

# snapshot_with FILTER: $WORK/s.db is the snapshot, with its metadata as jq's filter changes it.
snapshot_with() {
	cp "$SNAPSHOT" "$WORK/s.db"
	jq "del(.signature) | $1" "$SNAPSHOT.json" >"$WORK/s.db.json"
}

@test "a dry run of the client logs in nowhere, and the server's accepts its plan" {
	plugin restore "$SNAPSHOT" --dry-run=client --ssh-key /nowhere -o yaml >"$WORK/plan"
	run -0 plugin restore "$SNAPSHOT" --dry-run=server --plan "$WORK/plan"
}

@test "a dry run of the server makes the same checks on every node, and all pass" {
	run -0 --separate-stderr plugin restore "$SNAPSHOT" --dry-run=server -o json
	assert_json 'all(.checks[]; .result == "ok")'
	assert_json '[.checks[] | select(.node)] | group_by(.node) | map(length) |
		length == 3 and min == max and min > 10'
}

@test "the question fits one screen, and any answer but the cluster's name ends the restore" {
	run -1 at_terminal yes restore "$SNAPSHOT"
	assert_output --partial 'not confirmed'
	refute_output --partial warning
	assert [ "$(grep -Ev '^[0-9:]{8} ' <<<"$output" | fold -w 80 | wc -l)" -le 24 ]
}

@test "keys that differ from those of the snapshot are told before the question" {
	snapshot_with '.cluster.fingerprints |= (.serviceAccountKey = "7" * 64 |
		.encryptionConfig = "7" * 64)'
	run -1 at_terminal no restore "$WORK/s.db"
	assert_output --regexp 'sa.pub differs.*not confirmed'
	assert_output --partial 'no encryption provider configuration'
	refute_output --partial 'cluster CA differs'
}

@test "a snapshot of another cluster is refused" {
	snapshot_with '.cluster.caFingerprint = "7" * 64 | .cluster.name = "another"'
	run -1 plugin restore "$WORK/s.db" --yes
	assert_output --partial 'is from another cluster: "another"'
}

@test "an expired certificate of an API server is refused, with its cure" {
	expire_certificate "$SECOND_NODE" apiserver-kubelet-client
	run -1 plugin restore "$SNAPSHOT" --yes
	assert_line --regexp '^hint: .*etcd-backup repair certs'
}

@test "a node whose kubelet does not run is refused" {
	change_on "$FIRST_NODE" 'systemctl stop kubelet' 'systemctl start kubelet'
	run -1 plugin restore "$SNAPSHOT" --yes
	assert_line --regexp "^error: $FIRST_NODE: .*kubelet is not running"
}

@test "a dry run shows a node with another etcd CA beside the checks that pass" {
	change_file "$THIRD_NODE" /etc/kubernetes/pki/etcd/ca.crt \
		'cp /etc/kubernetes/pki/{,etcd/}ca.crt' # etcd reads it only when it starts
	run -1 plugin restore "$SNAPSHOT" --dry-run=server -o wide
	assert_line --regexp "^$THIRD_NODE +ca +failed"
	assert_line --regexp "^$FIRST_NODE +ca +ok"
}

# bats test_tags=long
@test "--without leaves out a silent node, whether --nodes, the API or the metadata names it" {
	local restore=("$PLUGIN" restore "$SNAPSHOT" --without "$THIRD_NODE" --dry-run=server) way
	local -A pid
	defer cluster_settles
	change_on "$THIRD_NODE" 'iptables -I INPUT ! -i lo -j DROP' 'iptables -D INPUT ! -i lo -j DROP'
	# each waits 20 s for that node, so they wait together
	background "$WORK/nodes" "${restore[@]}" --nodes "$NODES" && pid[nodes]=$PID
	background "$WORK/api" "${restore[@]}" && pid[api]=$PID
	KUBECONFIG=/nowhere background "$WORK/metadata" "${restore[@]}" && pid[metadata]=$PID
	for way in nodes api metadata; do
		await "${pid[$way]}" "$WORK/$way"
		assert_success
		assert_output --partial "$THIRD_NODE does not answer"
	done
}
