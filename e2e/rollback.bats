# A restore over intact data on the real cluster, and its rollback.

load lib/test
load lib/cluster
load lib/secrets

setup_file() {
	export RESTORE ROLLBACK SEEN
	need_cluster
	plant_secret
	defer delete configmap/settings
	put_configmap settings saved
	age-keygen -o "$SHARED/key" 2>/dev/null
	plugin save "$SHARED/s.db.age" --encrypt-to "$(age-keygen -y "$SHARED/key")"
	put_configmap settings later

	run -0 at_terminal "kind-$CLUSTER" restore "$SHARED/s.db.age" --identity "$SHARED/key" \
		-o wide --report "$SHARED/report.json"
	echo "$output" >"$SHARED/restore"
	RESTORE=$(run_of)
	assert_equal "$(configmap settings)" saved
	SEEN=$(k get --raw '/api/v1/configmaps?limit=1' | jq -r .metadata.resourceVersion)

	defer delete lease/kept
	put '{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: kept}}'

	# from a machine that has no journal of the restore
	XDG_STATE_HOME=$SHARED/elsewhere run -0 watched \
		at_terminal "kind-$CLUSTER" rollback --keep-running --nodes "$NODES" -v 9 \
		--report "$SHARED/r.json"
	echo "$output" >"$SHARED/rollback"
	ROLLBACK=$(run_of)
}

@test "a restore over intact data names its rollback, and shows each node's times" {
	run cat "$SHARED/restore"
	assert_output --partial "etcd-backup rollback $RESTORE"
	assert_line --regexp '^swap-data( +[0-9]+\.[0-9]){4}$'
}

@test "the restore's report has the members as they were predicted, and each proof" {
	run cat "$SHARED/report.json"
	assert_json '.members | length == 3 and all(.foundID and .foundID == .expectedID and
		.foundClusterID == .expectedClusterID and .hashKV)'
	assert_json '["snapshot", "put-snapshot", "build-member", "stop-etcd", "wait-etcd",
		"wait-apiserver", "wait-controllers"] - [.proved[].step] == []'
}

@test "the restore ends with the true count of lost changes, not that of the plan" {
	local from planned lost last
	run tr -s '\r\n ' ' ' <"$SHARED/restore"
	from=$(jq .snapshot.revision "$SHARED/s.db.age.json")
	planned=$(grep -oP '\d+(?= changes? since the snapshot)' <<<"$output")
	lost=$(grep -oP '\d+(?= changes were lost)' <<<"$output")
	last=$(grep -oP 'the old data ends at revision \K\d+' <<<"$output")
	assert_equal "$lost" $((last - from))
	assert [ "$lost" -ge "$planned" ]
}

@test "the data from before the restore is back on every member" {
	assert_equal "$(configmap settings)" later
	k get lease kept
	wait_for 30 "members that agree" members_agree
	assert_nothing_left
}

@test "the rollback does not count the bump of revisions as changes that are lost" {
	run cat "$SHARED/rollback"
	assert_line --regexp ' [0-9]{1,5} change'
}

@test "the rollback shows no secret" {
	cp "$SHARED/watched" "$WORK/"
	run cat "$SHARED/rollback"
	assert_no_secret "$SHARED/r.json" "$SHARED/elsewhere"
}

@test "a watch from before the rollback ends, so kubelets start new pods without a restart" {
	run k get --raw "/api/v1/configmaps?watch=1&timeoutSeconds=5&resourceVersion=$SEEN"
	assert_output --partial '"code":410'
	assert_new_pods_run
}

@test "resume has nothing to do for a run that has finished" {
	run -0 --separate-stderr on_nodes resume "$ROLLBACK" --yes -o name
	assert_output "$ROLLBACK"
}

# clean removes all that both runs have kept.  It comes last, because the tests need the runs.
teardown_file() {
	echo "$output"
	run_deferred && on_nodes runs clean --older-than 1s --yes && assert_equal "$(old_data)" '' &&
		on_all 'test ! -e /etc/kubernetes/etcd-backup'
}
