# `archive` on the real cluster.  rebuild.bats and schedule-cluster.bats have its Deployment.
# bats file_tags=long
# shellcheck disable=SC2154 # `background` sets $PID

load lib/test
load lib/cluster
load lib/failures

setup_file() {
	need_cluster
	defer delete configmap/shipped
}

# said N REGEX: waits until it has printed so many such lines.
said() { wait_for 180 "$2" lines_said "$@" || fail "$(<"$WORK/log")"; }
lines_said() { (($(grep -c "$2" "$WORK/log") >= $1)); }

@test "all data directories are lost: the store has the last change, and shipping goes on" {
	local STORE=$WORK/store ETCD_BACKUP_IDENTITY=$WORK/key recipient archive node
	defer drop_broken_cluster
	recipient=$(plugin keygen "$WORK/key")
	background "$WORK/log" "$PLUGIN" archive --nodes "$NODES" --to "$STORE" \
		--encrypt-to "$recipient"
	archive=$PID
	said 1 'shipping '
	node=$(sed -n 's/^shipping .* from \(.*\) to .*/\1/p' "$WORK/log" | tail -n 1)
	change_on "$node" 'pkill -STOP -x etcd' 'pkill -CONT -x etcd; true'
	said 2 'shipping '
	on "$node" 'pkill -CONT -x etcd'
	put_configmap shipped still-there
	wait_for 60 "the change in the store" is_shipped still-there # e2e/bench/archive has the time
	empty_member "$FIRST_NODE" "$SECOND_NODE" "$THIRD_NODE"

	run -0 on_nodes restore --at last --from "$STORE" --identity "$WORK/key" --yes
	assert_line --regexp '^The backups go on'
	assert_equal "$(configmap shipped)" still-there
	said 2 '^snapshot .* saved'
	put_configmap shipped later-on
	wait_for 120 "the new timeline's WAL" is_shipped later-on || fail "$(<"$WORK/log")"
	kill "$archive"
	await "$archive" "$WORK/log"
	assert_success
}
