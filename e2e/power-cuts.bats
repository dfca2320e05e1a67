# The power of one control plane, or of all, fails at a random instant of a repair.  One `recover`
# must then bring back a whole cluster, with every key and every acknowledged write.
# Each test makes $CUTS cuts, with instants that are drawn from $SEED.
# bats file_tags=long
# shellcheck disable=SC2016 # for inner shells

load lib/test
load lib/cluster
load lib/failures
load lib/disks
load lib/power

export KIND_CLUSTER=second

setup_file() {
	local node
	defer kind/down
	need_cluster
	for node in $(node_names); do
		defer forget_disks "$node"
		plug_disks "$node"
		boot "$node"
	done
	keys >"$SHARED/keys"
}

setup() { RANDOM=$((${SEED:-1} * 100 + BATS_TEST_NUMBER)); }

# Those that nothing can make again; and any file of the control plane that is empty.
keys() {
	on_all 'cd /etc/kubernetes; sha256sum pki/{ca,etcd/ca,front-proxy-ca}.{crt,key} pki/sa.*
		find *.conf pki manifests -type f -size 0 ! -name ".*"'
}

# wait_for_step COUNT: until the program of $PID has begun so many steps, or has ended.
wait_for_step() {
	while (($(grep -c ' step [0-9]*/' "$WORK/log") < $1)) && kill -0 "$PID"; do sleep 0.02; done
}

reboot_all() {
	local node jobs=() job
	for node; do
		{ WORK=$SHARED after_cut "$node" && boot "$node"; } 3>&- &
		jobs+=($!)
	done
	for job in "${jobs[@]}"; do wait "$job"; done
}

# cut_during STEPS ARGUMENT...: in one of the first STEPS steps of that command.  If the power of
# all nodes fails, so does the operator's; otherwise the command goes on.
cut_during() {
	local step=$((2 + RANDOM % $1)) victims disks reaches=(nothing journal)
	mapfile -t victims < <(node_names)
	((RANDOM % 2)) || victims=("${victims[RANDOM % 3]}")
	mapfile -t disks < <(disks_of "${victims[@]}")
	: >"$WORK/log"
	background "$WORK/log" "$PLUGIN" -v1 "${@:2}" --yes --nodes "$NODES"
	wait_for_step $step
	sleep "0.$((RANDOM % 2))$((RANDOM % 10))"
	cut_power "${reaches[RANDOM % 2]}" "${disks[@]}"
	((${#victims[@]} == 1)) || kill -KILL "$PID" || true
	echo "# ${*:2}: ${victims[*]} in$(grep -o ' step [0-9]*/.*' "$WORK/log" | tail -n 1)" >&3
	reboot_all "${victims[@]}"
	await "$PID" "$WORK/log"
	echo "$output"
	assert_output --partial ' step 2/'
}

has_booted() { [[ $(leftovers) = */lock* ]] || api_ready; }

assert_one_recover_is_enough() {
	sleep 10
	wait_for 30 "the pods" has_booted || true
	TERM=dumb run -0 at_terminal "$(printf "kind-$CLUSTER\n%.0s" {1..4})" recover --nodes "$NODES"
	grep -E '^ *(RISK|repair) ' <<<"$output" | cut -c 1-90 | sed 's/^/# /' >&3
	assert_equal "$(lost_writes)" ''
	assert_equal "$(keys)" "$(<"$SHARED/keys")"
	wait_for 60 "members that agree" members_agree
	run -0 etcdctl_on "$FIRST_NODE" member list
	assert_count 3 'started, .*, false$'
	assert_nothing_left
}

# cuts FAILURE STEPS ARGUMENT...
cuts() {
	local cut
	for ((cut = 0; cut < ${CUTS:-5}; cut++)); do
		assert_nothing_left
		forget_runs
		wait_for 300 "the API servers" api_ready
		delete configmap/writes
		record_writes 0.2
		$1
		on_all "sync -f ${POWER_DIRS[*]}"
		cut_during "${@:2}"
		assert_one_recover_is_enough
	done
}

lose_member() { damage_wal "$THIRD_NODE"; }
lose_key() { on "$SECOND_NODE" 'rm /etc/kubernetes/pki/{sa.key,apiserver.crt}'; }
lose_quorum() {
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	wait_for 60 "a lost quorum" is_electing "$FIRST_NODE"
}

@test "in repair quorum" { cuts lose_quorum 62 repair quorum; }
@test "in a restore of a cluster that serves" { cuts true 33 restore --at last; }
@test "in a restore without a quorum" { cuts lose_quorum 34 restore --at last; }
@test "in repair node" { cuts lose_member 21 repair node "$THIRD_NODE"; }
@test "in repair certs" { cuts true 6 repair certs; }
@test "in repair files" { cuts lose_key 6 repair files; }
