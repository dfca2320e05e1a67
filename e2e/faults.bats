# Faults in the middle of a restore on the real cluster.  The fault matrices try every step on fake
# nodes.  These are the points at which a real kubelet, etcd or network can behave otherwise.

load lib/test
load lib/cluster
load lib/failures
load lib/secrets

setup() {
	need_cluster
	defer drop_broken_cluster
	defer delete configmap/fault configmap/writes
}

# prepare: $WORK/s.db has "saved" where the cluster has "later".
prepare() {
	cluster_settles
	forget_runs
	rm -f "$WORK"/{log,s.db,s.db.json}
	put_configmap fault saved
	on_nodes save "$WORK/s.db" -q
	put_configmap fault later
}

begin() { background "$WORK/log" "$PLUGIN" -v1 restore "$WORK/s.db" --yes --nodes "$NODES"; }

# restore_until STEP: a new restore, $PID, has begun that step.
restore_until() {
	prepare
	begin
	reach "$1"
}

# last_until STEP: the same with --at last, while a client writes from before its start.  Each write
# changes the same object, so it succeeds only if etcd has that at the revision of the one before.
last_until() {
	prepare
	record_writes 0.1
	background "$WORK/log" "$PLUGIN" -v1 restore "$WORK/s.db" --at last --yes --nodes "$NODES"
	reach "$1"
	end_process "$PID"
}

assert_no_write_is_lost() {
	end_process "$WRITER"
	assert_works_with later
	assert_equal "$(lost_writes)" ''
	assert_line --partial 'No change was lost'
}

# resume ARGUMENT...: on a machine that has no journal of the run.
resume() { XDG_STATE_HOME=$(mktemp -d -p "$WORK") on_nodes resume --yes "$@"; }

assert_works_with() {
	wait_for 300 "the API servers" api_ready
	assert_equal "$(configmap fault)" "$1"
	wait_for 60 "members that agree" members_agree
	assert_nothing_left
	assert_new_pods_run
}

assert_restored() {
	assert_works_with saved
	assert_equal "$(old_data | wc -l)" 3
}

assert_undone() {
	assert_works_with later
	run -0 on_all 'ls -d /var/lib/etcd/.before-* /etc/kubernetes/etcd-backup/* 2>/dev/null; true'
	assert_output ''
}

# assert_ends_well: the restore finishes, or undoes itself, or resume finishes it.
assert_ends_well() {
	await "$PID" "$WORK/log"
	echo "$output"
	case $status in
	0) assert_restored ;;
	4) assert_undone ;;
	5) run -0 resume "$(locking_run)" "$WORK/s.db" && assert_restored ;;
	*) fail "exit status $status" ;;
	esac
}

# --- the process ends

@test "kill -9 after the swap: resume --undo brings the old data back" {
	restore_until start-etcd
	end_process "$PID"
	assert_equal "$(old_data | wc -l)" 3
	run -0 resume --undo
	assert_undone
}

# bats test_tags=long
@test "after SIGTERM past the commit, resume ends the restore and saves one new base snapshot" {
	local recipient run
	recipient=$(plugin keygen "$WORK/key")
	snapshots() { plugin list --from "$WORK/store" -o name | wc -l; }
	on_nodes save --to "$WORK/store" --encrypt-to "$recipient"
	background "$WORK/log" "$PLUGIN" -v1 restore latest --from "$WORK/store" --yes \
		--identity "$WORK/key" --encrypt-to "$recipient" --nodes "$NODES"
	reach start-apiserver
	kill -TERM "$PID"
	await "$PID" "$WORK/log"
	assert_failure 5
	run=$(locking_run)
	plugin resume "$run" --yes
	assert_nothing_left
	plugin resume "$run" --yes
	assert_equal "$(snapshots)" 2

	sed -i '/"finish"/d' "$XDG_STATE_HOME"/*/*/"$run.jsonl" # as if it had died while it saved
	plugin resume "$run" --yes
	assert_equal "$(snapshots)" 3
	plugin verify latest --from "$WORK/store" --identity "$WORK/key"
}

@test "--at last, kill -9 after the commit: recover ends it elsewhere; no loss, no secret shown" {
	plant_secret
	last_until start-apiserver
	run -1 resume "$(locking_run)" --undo
	assert_output --partial 'point of no return'
	XDG_STATE_HOME=$WORK/elsewhere run -0 watched \
		at_terminal "kind-$CLUSTER" recover --nodes "$NODES" -v 9
	assert_no_secret "$WORK/log" "$XDG_STATE_HOME" "$WORK/elsewhere"
	assert_no_write_is_lost
}

# bats test_tags=long
@test "--at last, kill -9 before the commit: resume elsewhere loses no write" {
	last_until stop-etcd
	run -0 resume
	assert_no_write_is_lost
}

# bats test_tags=long
@test "kill -9 while kubelet ends the API servers: resume finishes the restore" {
	restore_until stop-apiserver
	end_process "$PID"
	run -0 resume "$(locking_run)" "$WORK/s.db"
	assert_restored
}

# --- a node fails

reboot_node() {
	docker restart -t 1 "$1"
	wait_for 180 sshd on "$1" 'pgrep -x sshd'
}

# bats test_tags=long
@test "a node reboots" {
	restore_until stop-etcd
	reboot_node "$SECOND_NODE"
	assert_ends_well
}

# bats test_tags=long
@test "the node whose API server starts ahead of the others reboots" {
	restore_until start-apiserver
	reboot_node "$FIRST_NODE"
	assert_ends_well
}

# bats test_tags=long
@test "a node's network is cut for a while" {
	restore_until start-etcd
	on "$SECOND_NODE" 'iptables -I INPUT ! -i lo -j DROP; iptables -I OUTPUT ! -o lo -j DROP
		sleep 8; iptables -D INPUT ! -i lo -j DROP; iptables -D OUTPUT ! -o lo -j DROP'
	assert_ends_well
}

# bats test_tags=long
@test "a kubelet restarts" {
	restore_until stop-apiserver
	on "$SECOND_NODE" 'systemctl restart kubelet'
	assert_ends_well
}

# bats test_tags=long
@test "a node is lost after the commit: the others go on without it, and it follows later" {
	local id node
	restore_until start-apiserver
	kill -STOP "$PID"
	id=$(locking_run)
	defer switch_on "$THIRD_NODE"
	switch_off "$THIRD_NODE"
	kill -CONT "$PID"
	await "$PID" "$WORK/log"
	assert_failure 5
	NODES=${NODES%,*} run -0 resume "$id" --without "$THIRD_NODE" --assume-down
	for node in "$FIRST_NODE" "$SECOND_NODE"; do
		wait_for 120 "the API on $node" curl -fsk -m 5 "https://$(address_of "$node"):6443/readyz"
	done
	switch_on "$THIRD_NODE"
	run -0 resume "$id"
	assert_works_with saved
}

# A frozen process takes no SIGTERM, a frozen kubelet does not kill it, and neither does this kill.
# bats test_tags=long
@test "an API server that does not die undoes the restore" {
	local thaw='pkill -CONT -x "kubelet|kube-apiserver"'
	prepare
	change_file "$SECOND_NODE" /usr/bin/kill 'cp /bin/true /usr/bin/kill'
	change_on "$SECOND_NODE" "${thaw/CONT/STOP}" "$thaw"
	run -4 on_nodes restore "$WORK/s.db" --yes
	assert_line --regexp "^error: $SECOND_NODE: "
	on "$SECOND_NODE" "$thaw"
	assert_undone
}

# --- a new member does not start

# bats test_tags=long
@test "a member whose staged log is damaged undoes the restore" {
	restore_until stop-controllers
	kill -STOP "$PID"
	on "$SECOND_NODE" 'printf damage | dd bs=1 seek=40 conv=notrunc status=none \
		of="$(ls /var/lib/etcd/.restoring-*/member/wal/*.wal)"'
	kill -CONT "$PID"
	await "$PID" "$WORK/log"
	assert_failure 4
	assert_line --regexp "^error: $SECOND_NODE: "
	assert_undone
}
