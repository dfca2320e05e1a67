# etcd is a systemd unit on the control planes, as kubespray and KubeKey make it.

load lib/test
load lib/cluster
load lib/external

installed_files() {
	on_all 'find /etc/etcd.env /etc/systemd/system/etcd* /etc/ssl/etcd -type f -exec sha256sum {} +
		ls /etc/systemd/system; systemctl show -p DropInPaths,UnitFileState,ActiveState etcd'
}

setup_file() {
	need_cluster
	defer forget_runs
	defer etcd_to_pods
	etcd_to_units
	put_configmap unit saved
	plugin save "$SHARED/prod.db"
	installed_files >"$SHARED/installed"
}

assert_as_installed() {
	assert_equal "$(installed_files)" "$(<"$SHARED/installed")"
	assert_equal "$(on_all 'find /var/lib/etcd/member ! -user etcd')" ''
	assert_nothing_left
}

@test "discover and status find the units, with no flag" {
	run -0 --separate-stderr plugin discover -o json
	assert_json '[.members[] | select(.unit == "etcd.service" and .answers)] | length == 3'
	assert_json '[.hosts[].roles] == [range(3) | "etcd,apiserver"] and .warnings == []'
	cluster_works
	run -0 plugin status
}

@test "a restore brings the data back, and leaves the installer's files as they were" {
	put_configmap unit later
	run -0 plugin restore "$SHARED/prod.db" --yes
	assert_equal "$(configmap unit)" saved
	assert_as_installed
}

@test "a unit that starts a script is refused before anything is touched" {
	change_on "$SECOND_NODE" 'printf "#!/bin/sh\nexec /opt/etcd/etcd\n" >/opt/etcd/start
		mkdir /etc/systemd/system/etcd.service.d && cd $_
		printf "[Service]\nExecStart=\nExecStart=/opt/etcd/start\n" >start.conf
		systemctl daemon-reload' \
		'rm -r /opt/etcd/start /etc/systemd/system/etcd.service.d; systemctl daemon-reload'
	run -1 plugin restore "$SHARED/prod.db" --yes --nodes "$NODES"
	assert_line --regexp "^error: $SECOND_NODE: .*/opt/etcd/start"
	assert_nothing_left
}

@test "a data dir that was edited since etcd's start is refused before anything is touched" {
	change_file "$SECOND_NODE" /etc/etcd.env 'mkdir /var/lib/other
		echo ETCD_DATA_DIR=/var/lib/other >>/etc/etcd.env'
	defer on "$SECOND_NODE" 'rmdir /var/lib/other'
	run -1 plugin restore "$SHARED/prod.db" --yes --nodes "$NODES"
	assert_output --regexp "$SECOND_NODE: .*/var/lib/etcd.*/var/lib/other"
	assert_nothing_left
}

# bats test_tags=long
@test "a unit that a killed run has stopped does not start, and the undo starts it" {
	put_configmap unit later
	background "$WORK/log" "$PLUGIN" -v1 restore "$SHARED/prod.db" --yes --nodes "$NODES"
	reach swap-data
	end_process "$PID"
	on_all 'systemctl daemon-reexec; systemctl restart etcd; ! pgrep -x etcd'
	run -0 plugin resume "$(locking_run)" --undo --yes
	assert_equal "$(configmap unit)" later
	assert_as_installed
}

# bats test_tags=long
@test "status quotes the journal of a unit that does not start" {
	defer wait_for 60 "the API servers" api_ready
	defer on "$THIRD_NODE" 'systemctl reset-failed etcd; systemctl restart etcd'
	change_file "$THIRD_NODE" /etc/etcd.env 'echo ETCD_ELECTION_TIMEOUT=1 >>/etc/etcd.env
		systemctl restart etcd; systemctl stop etcd'
	run -3 on_nodes status
	assert_output --regexp "$THIRD_NODE.*election-timeout"
}

# bats test_tags=long
@test "a damaged member that lists only itself stays down after an undo, and is replaced" {
	damage_wal "$FIRST_NODE"
	background "$WORK/log" "$PLUGIN" -v1 repair node "$FIRST_NODE" --yes --nodes "$NODES"
	reach start-learner
	end_process "$PID"
	run -0 on_nodes resume "$(locking_run)" --undo --yes
	assert_line --partial 'its etcd might found an empty cluster'
	on "$FIRST_NODE" 'systemctl daemon-reexec; systemctl restart etcd'
	assert_equal "$(on "$FIRST_NODE" 'systemctl show -P ConditionResult etcd')" no

	run -0 on_nodes repair node "$FIRST_NODE" --yes
	assert_line --partial "$FIRST_NODE is a member again: it votes and has the same data"
	wait_for 60 "the API servers" api_ready
	assert_as_installed
}

# bats test_tags=long
@test "a lost quorum comes back from the survivor" {
	put_configmap unit later
	damage_wal "$FIRST_NODE" "$SECOND_NODE"
	run -0 on_nodes repair quorum --yes
	wait_for 60 "the API servers" api_ready
	assert_equal "$(configmap unit)" later
	assert_as_installed
}
