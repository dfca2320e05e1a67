# The question about an unknown host key.

load lib/test
load servers/node

setup_file() { node_start; }
setup() {
	export ETCD_BACKUP_SSH_KNOWN_HOSTS=$WORK/known
	touch "$WORK/known"
}

@test "an unknown key is shown, and is trusted only after a yes on a terminal" {
	run -1 on_node recover
	refute_output --partial rebuild
	run -1 at_terminal no discover --nodes cp-1=127.0.0.1
	assert [ ! -s "$WORK/known" ]
	run -0 at_terminal yes discover --nodes cp-1=127.0.0.1
	assert_output --partial "$(ssh-keygen -lf "$NODE/host.pub" | cut -d ' ' -f 2)"
	on_node discover
}

@test "nobody is asked about a key that has changed, or under StrictHostKeyChecking" {
	echo 'StrictHostKeyChecking yes' >"$WORK/strict"
	run -1 at_terminal yes discover --nodes cp-1=127.0.0.1 --ssh-config "$WORK/strict"
	refute_output --partial 'Type yes'
	echo "[127.0.0.1]:$SSH_PORT $(<"$NODE/user.pub")" >"$WORK/known"
	run -1 at_terminal yes discover --nodes cp-1=127.0.0.1
	assert_output --partial CHANGED
	refute_output --partial 'Type yes'
}
