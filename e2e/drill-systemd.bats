# The processes of a drill or a browse on a node with systemd and cgroup v2 only.  The node's
# subtree may have no controllers, so this checks what systemd was told, not that limits bite.

load lib/test
load servers/node
load servers/apiserver
load servers/systemd

setup_file() {
	grep -qw cgroup2 /proc/filesystems || return 0
	node_with_systemd
	etcdctl snapshot save "$SHARED/s.db"
}

setup() {
	grep -qw cgroup2 /proc/filesystems || skip "this kernel has no cgroup v2"
	defer nothing_left
}

# units [NAME]
units() {
	in_machine systemctl list-units --all --no-legend --plain "kubectl-etcd-backup-*${1:-}*" |
		cut -d ' ' -f 1
}

nothing_left() {
	assert_equal "$(units
		in_machine find /sys/fs/cgroup -name 'kubectl-etcd-backup-*'
		find "$NODE"/{etcd-data,etc/kubernetes} -mindepth 1 -maxdepth 1 \
			! -name member ! -name manifests)" ''
}

undo() {
	local run
	[[ -e $NODE/etc/kubernetes/etcd-backup/lock ]] || return 0
	read -r _ run _ <"$NODE/etc/kubernetes/etcd-backup/lock"
	on_node resume "$run" --undo --yes
}

browse_starts() {
	defer undo
	background "$WORK/log" "$PLUGIN" browse "$SHARED/s.db" --nodes cp-1=127.0.0.1 \
		--port-base "$(free_port 3)" --etcdutl "$ETCD/etcdutl" --write-kubeconfig "$WORK/kubeconfig"
	wait_for 150 "the browse" test -s "$WORK/kubeconfig" || fail "$(<"$WORK/log")"
}

# send_from UNIT ADDRESS: a packet from the unit's cgroup, in a network that has that address.
send_from() {
	# shellcheck disable=SC2016 # for the inner shell
	in_machine unshare --net bash -ec 'ip link set lo up; ip address add 192.0.2.1/32 dev lo
		echo $$ >"/sys/fs/cgroup/$0/cgroup.procs"; echo >"/dev/udp/$1/9"' "$(units "$1")" "$2"
}

@test "etcd and the API server are limited, and the API server reaches loopback only" {
	browse_starts
	for name in drill-etcd drill-apiserver; do
		run -0 in_machine systemctl show "$(units $name)"
		assert_line "ControlGroup=/$(units $name)"
		assert_line CPUWeight=20
		assert_line --regexp '^MemoryMax=[0-9]{9,10}$'
		assert_line --regexp '^RuntimeMaxUSec=[0-9]'
		pid=$(in_machine cat "/sys/fs/cgroup/$(units $name)/cgroup.procs")
		assert_regex "$(in_machine readlink "/proc/$pid/exe")" "/tool/$name\$"
		assert_equal "$(in_machine cat "/proc/$pid/oom_score_adj")" 1000
	done
	run -0 send_from drill-etcd 192.0.2.1
	run -0 send_from drill-apiserver 127.0.0.1
	run -1 send_from drill-apiserver 192.0.2.1
	assert_output --partial 'write error: Operation not permitted'
}

@test "after kill -9 both units go on, and an undo removes them" {
	browse_starts
	end_process "$PID"
	run -0 units
	assert_count 2 '\.service$'
	run -0 undo
	nothing_left
}
