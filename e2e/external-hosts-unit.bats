# etcd is a systemd unit on three hosts of its own, as kubespray can make it.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/external
load lib/external-hosts

export KIND_CLUSTER=second

setup_file() { move_etcd install_unit; }

@test "the API servers' --etcd-servers lead to the members" { assert_roles_are_found; }

@test "restore, rollback and clean" { assert_restore_and_rollback; }

# The other machine has no journal, and the API is down: the control planes are all that it names.
@test "a run that was killed in the swap is finished from another machine" {
	put_configmap hosts later
	background "$WORK/log" "$PLUGIN" -v1 restore "$SHARED/prod.db" --yes
	reach swap-data
	end_process "$PID"
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$(locking_run)" --yes
	assert_equal "$(configmap hosts)" saved
	assert_hosts_clean
}

@test "drill, browse and defrag" {
	run -0 plugin drill "$SHARED/prod.db"
	run -0 plugin browse "$SHARED/prod.db" -- "$KUBECTL" get configmap hosts -o yaml
	assert_line '  a: saved'
	run -0 plugin defrag
	assert_hosts_clean
}

@test "an API server that --nodes does not name is not left running" {
	run -1 plugin restore "$SHARED/prod.db" --yes --nodes "${NODES%,*}"
	assert_line --regexp "^error: .*$SECOND_NODE still answers"
}

@test "with a quorum lost, the metadata knows all hosts" {
	put_configmap hosts later
	damage_wal etcd-2 etcd-3
	run -0 plugin restore "$SHARED/prod.db" --yes
	assert_equal "$(configmap hosts)" saved
}
