# A restore on the real cluster that fails, or is interrupted, and puts everything back.

load lib/test
load lib/cluster
load lib/secrets

setup_file() {
	need_cluster
	plant_secret
	export SNAPSHOT=$SHARED/s.db
	plugin save "$SNAPSHOT"
	defer delete configmap/since
	put_configmap since kept
}

teardown() {
	end_test && assert_equal "$(configmap since)" kept && assert_nothing_left
}

@test "a restore tool that does not work is undone, and the report says where" {
	KUBECONFIG=/nowhere run -4 plugin restore "$SNAPSHOT" --yes --etcdutl /bin/true \
		--report "$WORK/report.json"
	assert_json '.outcome == "undone" and .apiDown == null and any(.steps[]; .undo) and
		[.steps[] | select(.failed).name] == ["put-snapshot"]' "$WORK/report.json"
	assert_equal "$(stat -c %a "$WORK/report.json")" 600
}

interrupted_restore() {
	background "$WORK/log" "$PLUGIN" restore "$SNAPSHOT" --yes -v 9 --report "$WORK/report.json"
	wait_for 300 "the stop" grep -q ' step [0-9/]* stop-etcd' "$WORK/log"
	kill -INT "$PID"
	await "$PID" "$WORK/log"
	echo "$output"
	return "$status"
}

# bats test_tags=long
@test "Ctrl-C after the stop puts everything back, and no secret shows meanwhile" {
	run -4 watched interrupted_restore
	assert_no_secret "$WORK/report.json" "$XDG_STATE_HOME"
	assert wait_for 30 "the load balancer" api_ready
}
