# The judge of lib/applications sees real harm, and sees none where there is none.  recover.bats
# has the applications in every `.ci/run`, and applications-judge.bats has the judge's rules.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/applications

export KIND_CLUSTER=second

setup_file() { defer kind/down; }

setup() {
	need_cluster
	defer drop_broken_cluster
	applications_up
}

# verdict STATUS: shows it, because its figures are of interest also when the test passes.
verdict() {
	run "-$1" applications_judge
	echo "# $(jq -c '{requests} + .harm' <<<"$output")" >&3
}

@test "a rollout and a restore --at last do no harm, and a restore from before the rollout does" {
	schedule_invoices 45
	plugin save "$WORK/before.db"
	invoices_have_run 0
	applications_roll_out v2
	wait_for 300 "the CronJob" invoices_have_run 1
	verdict 0
	assert_json '.answers | keys == ["v1", "v2"]'

	applications_watch
	run -0 plugin restore "$WORK/before.db" --at last --yes
	kubelets_catch_up
	applications_settle v2
	verdict 0

	cluster_settles
	applications_watch
	run -1 plugin restore "$WORK/before.db" --yes
	assert_line --regexp '^error: .*at once.*/shop/data-db-0'
	run -0 plugin restore "$WORK/before.db" --yes --ignore-check writers
	local restore
	restore=$(run_of)
	assert_line --regexp '^  jobs .*cronjobs/shop/invoices'
	assert_output --partial '2 of 2 are ready'
	applications_settle v1
	wait_for 300 "the CronJob's second run" invoices_have_run 2
	verdict 1
	assert_json '.harm | .failedRequests > 0 and .twoWriterSeconds > 0 and
		(.jobsRunTwice | length == 1) and .erasedVolumes == []'

	run -0 plugin rollback "$restore" --yes --ignore-check writers
	assert_new_service_answers
	assert_erasure_is_seen
}

# Without this, a verdict with no erased volume would prove nothing.
assert_erasure_is_seen() {
	local volume worker=${WORKER_NODES%%=*}
	volume=$(k -n shop get pvc data-db-0 -o 'jsonpath={.spec.volumeName}')
	on "$worker" "test -s /var/storage/$volume/table"
	delete -n shop statefulset/db pvc/data-db-0
	wait_for 300 "the volume to go" k wait "pv/$volume" --for delete
	on "$worker" "test ! -e /var/storage/$volume"
	verdict 1
	assert_json ".harm.erasedVolumes == [\"$volume\"]"
}

assert_new_service_answers() {
	local pod
	k -n shop expose deployment web --name later --port 80
	run -0 k -n shop-outside get pods -l app=client -o name
	assert_equal "${#lines[@]}" 5
	for pod in "${lines[@]}"; do
		wait_for 60 "$pod" k -n shop-outside exec "$pod" -- timeout 5 wget -qO- later.shop
	done
}

# The database's worker is drained and leaves, and another joins under its name.
replace_worker() {
	local worker
	worker=$(k -n shop get pod db-0 -o 'jsonpath={.spec.nodeName}')
	wait_for 300 "the drain" k drain "$worker" --ignore-daemonsets
	docker rm -fv "$worker"
	k delete node "$worker"
	k delete pods -A --field-selector "spec.nodeName=$worker" --force
	WORKERS=2 kind_up
	load_shop_image
	k label node "$worker" rack=new
}

assert_unharmed() {
	assert_output --regexp '([0-9]+) of \1 are ready'
	applications_settle "$1"
	run applications_judge
	echo "# $(jq -c '{requests} + .harm' <<<"$output")" >&3
	assert_json '.requests > 100 and .harm.failedRequests <= .requests / 100 and
		(.harm | .twoWriterSeconds == 0 and .jobsRunTwice == [] and .erasedVolumes == [])'
	invoices_have_run 1
	assert_equal "$(k get nodes -l rack=new -o name | wc -l)" 1
	cluster_settles
}

@test "--keep-running and its rollback do no harm, across a rollout, a Job and a replaced worker" {
	local restore
	schedule_invoices 90
	plugin save "$WORK/before.db"
	replace_worker
	applications_roll_out v2
	wait_for 300 "the CronJob" invoices_have_run 1
	delete -n shop jobs --all # so only the CronJob's status tells of its run

	applications_watch
	run -0 plugin restore "$WORK/before.db" --yes --keep-running
	echo "$output"
	restore=$(run_of)
	assert_unharmed v1

	# Another machine finishes the rollback, with nothing but what the nodes have.
	applications_watch
	background "$WORK/log" "$PLUGIN" -v1 rollback "$restore" --yes --keep-running
	reach wait-etcd
	end_process "$PID"
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$(locking_run)" --yes
	assert_unharmed v2
}
