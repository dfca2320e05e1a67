# `recover` when machines are gone for good.  The cluster is made here, on hosts of kind/blank.
# bats file_tags=long

load lib/test
load lib/kind
load lib/blank
load lib/failures

export KIND_CLUSTER=recover

setup() {
	export KUBECONFIG=$WORK/kubeconfig
	kind/blank --down
	defer kind/blank --down
}

protect() {
	put_secret kept 'at rest'
	wait_for 120 "etcd's pods in the API" etcd_pods_listed
	plugin init "$WORK/store" --skip schedule,drill --kit "$WORK/kit.txt" --yes
	record_writes
}

assert_nothing_is_lost() {
	assert_line --regexp '^The cluster works'
	assert_equal "$(lost_writes)" ''
	assert_equal "$(k get secret kept -o 'jsonpath={.data.v}' | base64 -d)" 'at rest'
	assert_equal "$(leftovers)" ''
}

@test "one machine of two is gone: a restore without it, and a blank host takes its place" {
	blank_up rc-1=api.test rc-2
	kubeadm_init rc-1 api.test:6443
	kubeadm_join_control_plane rc-2 rc-1
	protect
	lose rc-2
	local first=${NODES%%,*}
	blank_up rc-3

	run -1 plugin recover --yes
	assert_line --regexp '^hint: .*recover --without rc-2'
	run -0 plugin recover --yes --without rc-2 --with "$NODES" --assume-down
	NODES=$first,$NODES
	assert_nothing_is_lost
	wait_for 60 "members that agree" members_agree
	run -0 plugin recover
	assert_line --partial 'nothing was changed'
	run -0 plugin recover --yes --without rc-2 --with "${NODES#*,}"
	assert_line --partial 'nothing was changed'
}

@test "all control planes are gone: a person accepts the rebuild on a blank host" {
	blank_up rc-old=api.test
	kubeadm_init rc-old api.test:6443
	protect
	background "$WORK/archive" "$PLUGIN" archive
	sleep 5
	kill -STOP "$WRITER"
	put_configmap marker the-last-write
	STORE=$WORK/store ETCD_BACKUP_IDENTITY=$WORK/kit.txt \
		wait_for 180 "the WAL in the store" is_shipped the-last-write
	end_process "$PID"
	plugin archive --disable # or recover would wait for it
	lose rc-old
	run -1 plugin recover --yes
	assert_line --regexp '^hint: .*recover --nodes'

	blank_up rc-new=api.test
	run -3 plugin status --nodes "$NODES"
	assert_line --regexp '^newest snapshot .* old'
	refute_output --regexp 'has no snapshot|etcd-backup save'
	run -1 plugin recover --yes --nodes "$NODES"
	assert_line --regexp "^ +repair +kubectl etcd-backup rebuild --at last --nodes $NODES"
	mv "$WORK/store/log" "$WORK/segments"
	run -1 plugin recover --dry-run=server --nodes "$NODES"
	assert_line --regexp '^The repair was refused.*: kubectl etcd-backup rebuild --at last --nodes'
	assert_line --regexp '^hint: .*add --allow-incomplete'
	mv "$WORK/segments" "$WORK/store/log"
	# a recovery point is only in the memory of its process
	background "$WORK/log" "$PLUGIN" -v1 rebuild --at last --nodes "$NODES" --yes
	wait_for 120 "the run" grep -q ' set-up-node$' "$WORK/log" || fail "$(<"$WORK/log")"
	end_process "$PID"
	run -0 at_terminal "$CLUSTER"$'\n'"$CLUSTER" recover --nodes "$NODES"
	use_server "${NODES#*=}"
	assert_nothing_is_lost
}
