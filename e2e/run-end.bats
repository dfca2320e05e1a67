# What a restore says at its end.  Its steps are left out.  No etcd is started on damaged files.

load lib/test
load servers/node

NO_STEPS=plain/test/e2e/programs/run/no_steps
RUN=20200101t000000-aaaa

setup_file() { need_built $NO_STEPS; }

setup() {
	node_start
	node_restorable
}

restore() {
	rm -rf "$XDG_STATE_HOME" # with the journal of that run
	PLUGIN=$BUILD/$NO_STEPS on_node restore $RUN --yes "$@"
}

@test "the report has the exit status of the command, also if that fails after the last step" {
	run -0 restore --report "$WORK/good.json"
	assert_json '.exitStatus == 0 and .error == null' "$WORK/good.json"
	ALARM='no pod is ready' run -3 restore --report "$WORK/bad.json"
	assert_json '.exitStatus == 3 and .error.text == "no pod is ready"' "$WORK/bad.json"
	assert_json '.outcome == "done" and (.outcomeText | test("attention"))' "$WORK/bad.json"
}

@test "a rollback is offered after an outage, but not to a damaged database" {
	local old=$NODE/etcd-data/.before-$RUN page
	etcdctl put /registry/pods/ns/p x
	etcd_fill 3 # so that the page of that key is not needed to read the revision
	etcdctl put /registry/pods/ns/q x
	etcd_fill 3
	etcdctl defrag # commits the database
	etcd_stop
	mkdir "$old"
	cp -r "$NODE/etcd-data/member" "$old"
	run -0 restore
	assert_line --partial "etcd-backup rollback $RUN"

	page=$(($(grep -abo /registry/pods/ns/p "$old/member/snap/db" | cut -d : -f 1) / 4096))
	dd if=/dev/zero of="$old/member/snap/db" bs=4096 seek=$page count=1 conv=notrunc
	run -0 restore --report "$WORK/report.json"
	refute_output --partial 'etcd-backup rollback'
	assert_line --partial 'cannot be undone'
	assert_json '.next | test("rollback") | not' "$WORK/report.json"
}
