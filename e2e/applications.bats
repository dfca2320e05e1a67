# The judge of lib/applications sees real harm, and sees none where there is none.  recover.bats
# has the applications in every `make test`, and applications-judge.bats has the judge's rules.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/applications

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
	run -0 plugin restore "$WORK/before.db" --yes
	kubelets_catch_up
	applications_settle v1
	wait_for 300 "the CronJob's second run" invoices_have_run 2
	verdict 1
	assert_json '.harm | .failedRequests > 0 and .twoWriterSeconds > 0 and
		(.jobsRunTwice | length == 1) and .erasedVolumes == []'
}

@test "the database's volume is erased with its PVC" {
	local volume worker=${WORKER_NODES%%=*}
	volume=$(k -n shop get pvc data-db-0 -o 'jsonpath={.spec.volumeName}')
	on "$worker" "test -s /var/storage/$volume/table"
	delete -n shop statefulset/db pvc/data-db-0
	wait_for 300 "the volume to go" k wait "pv/$volume" --for delete
	on "$worker" "test ! -e /var/storage/$volume"
	verdict 1
	assert_json ".harm.erasedVolumes == [\"$volume\"]"
}
