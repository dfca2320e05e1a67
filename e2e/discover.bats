# `discover` of three members on loopback.  discover-cluster.bats has what the API tells.
# bats file_tags=short

load lib/test
load servers/node
load servers/members

setup_file() { members_start; }

@test "without the API and without --nodes, the hint names --nodes" {
	run -1 plugin discover
	assert_line --regexp '^hint: .*--nodes'
}

@test "a member that is on none of the nodes is a warning" {
	run -0 plugin discover --nodes "${NODES%,*}"
	assert_line --regexp '^warning: .*cp-3.* on none of the nodes'
}

@test "ssh's configuration gives the login, a node's address, and a jump host" {
	printf '%s\n' 'User root' "Port $SSH_PORT" "IdentityFile $ETCD_BACKUP_SSH_KEY" \
		"UserKnownHostsFile $ETCD_BACKUP_SSH_KNOWN_HOSTS" 'Host third' 'HostName 127.0.0.23' \
		>"$WORK/ssh_config"
	unset "${!ETCD_BACKUP_@}"
	run -0 plugin discover --ssh-config "$WORK/ssh_config" --ssh-jump third \
		--nodes "${NODES%,*},third"
	assert_count 3 ' ok '
}
