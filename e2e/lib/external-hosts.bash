# What must hold for etcd on three hosts of its own, beside two control planes, whatever runs it.
# shellcheck disable=SC2154 # `run` sets $output

# move_etcd INSTALL: for setup_file; see etcd_to_hosts.
move_etcd() {
	need_cluster
	defer kind/down
	defer remove_etcd_hosts
	etcd_to_hosts "$1"
	cluster_works
	put_configmap hosts saved
	plugin save "$SHARED/prod.db"
}

assert_hosts_clean() {
	local host
	assert_nothing_left
	for host in "${ETCD_HOSTS[@]}"; do
		assert_equal "$(NODES=$host=$host leftovers)" ''
		assert_equal "$(on "$host" 'find /etc/systemd/system -name "*etcd-backup*"')" ''
	done
}

assert_roles_are_found() {
	run -0 --separate-stderr plugin discover -o json
	assert_json '[.hosts[].roles] == ["etcd", "etcd", "etcd", "apiserver", "apiserver"]'
	run -0 --separate-stderr on_nodes status -o json
	assert_json '[.otherHosts[].apiServer] == ["ready", "ready"]'
}

assert_restore_and_rollback() {
	local restore
	put_configmap hosts later
	run -0 plugin restore "$SHARED/prod.db" --yes
	restore=$(run_of)
	assert_equal "$(configmap hosts)" saved
	run -0 plugin rollback "$restore" --yes
	assert_equal "$(configmap hosts)" later
	run -0 plugin runs clean "$(run_of)" --yes
	assert_hosts_clean
}
