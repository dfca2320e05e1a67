# --at on the real cluster.  recover.bats has `restore --at last` when some data is left.

# bats file_tags=long

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	defer delete configmap/recovered
}

setup() {
	forget_runs
	cluster_settles
	defer drop_broken_cluster
	STORE=$WORK/store
	mkdir "$STORE"
	put_configmap recovered saved
	on_nodes save --to "$STORE"
}

@test "all three databases are lost: every acknowledged write comes back, and so does any time" {
	local time value
	put_configmap recovered early
	sleep 6 # a time lands up to 4 s before the one that is asked for
	time=$(date -u +%FT%TZ)
	sleep 1
	# shellcheck disable=SC2016 # for the inner shell
	background "$WORK/acknowledged" bash -c 'for ((i = 1; ; i++)); do
		"$KUBECTL" patch configmap recovered -p "{\"data\": {\"a\": \"$i\"}}" &>/dev/null && echo $i
	done'
	wait_for 60 "writes" grep -qx 5 "$WORK/acknowledged"
	on_all 'pkill -STOP -x etcd'
	end_process "$PID"
	# With a file in the place of this directory, etcd gives up before it opens the WAL.
	on_all 'cd /var/lib/etcd/member && rm -r snap && touch snap && pkill -KILL -x etcd'

	run -0 on_nodes restore latest --from "$STORE" --dry-run=server
	assert_line --partial 'add --at last'
	run -0 on_nodes restore --at last --from "$STORE" --yes
	value=$(configmap recovered)
	assert [ "$value" -ge "$(tail -n 1 "$WORK/acknowledged")" ]
	assert_nothing_left

	# the restore has saved a base for the new timeline, and kept the WAL of the old one
	assert_line --partial 'A new snapshot is saved'
	put_configmap recovered new
	run -0 --separate-stderr on_nodes diff latest --at last --from "$STORE" -o name
	assert_line configmaps/default/recovered
	assert_stderr --partial replaying
	run -0 --separate-stderr on_nodes extract configmap/recovered --at "$time" \
		--from "$STORE" -o json
	assert_json '.data.a == "early"'
}

@test "a restore --at that is killed before the nodes have the recovery point is resumed" {
	put_configmap recovered later
	background "$WORK/log" "$PLUGIN" -v1 restore --at last --from "$STORE" --nodes "$NODES" --yes
	reach put-snapshot
	end_process "$PID"
	on "$THIRD_NODE" 'rm -rf /var/lib/etcd/.snapshot-*'
	put_configmap recovered latest
	run -0 on_nodes resume --yes
	assert_equal "$(configmap recovered)" latest
	assert_nothing_left
}
