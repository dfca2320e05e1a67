# The node of servers/apiserver, with a real systemd that sees cgroup v2 only.  It is the first
# process of new namespaces, and has a subtree of this machine's unified hierarchy.  The network is
# this machine's.  Load servers/node and servers/apiserver, too.
# needs: systemd
# shellcheck disable=SC2154 # lib/test and servers/node set the variables

# in_machine PROGRAM...: runs it beside that systemd.
in_machine() { nsenter -t "$SYSTEMD_PID" -a "$@" 3>&-; }

# become_systemd: the first process.  This machine's units would do harm at boot (empty /tmp, say).
# So they are not on the unit path, and all disks are read-only, but for the node's directory.
become_systemd() {
	local at
	mount -t proc proc /proc
	# The list also has mounts that others hide, or that are gone by now.
	findmnt -ln -o TARGET -t ext2,ext3,ext4,xfs,btrfs,overlay,f2fs,zfs | while read -r at; do
		mount -o remount,bind,ro "$at" || ! mountpoint -q "$at"
	done
	mount --bind -o ro /proc/sys /proc/sys
	mount --bind "$NODE" "$NODE"
	mount -o remount,bind,rw "$NODE"
	mount -t tmpfs tmpfs /sys/fs/cgroup # the kernel refuses a file system on top of itself
	mount -t cgroup2 cgroup2 /sys/fs/cgroup
	mount -t tmpfs -o mode=755 tmpfs /run
	for at in / /etc /var; do
		[[ ! -w $at ]] || { echo "$at is writable" && exit 1; }
	done
	mkdir /run/{units,none,sshd}
	printf '[Unit]\nDefaultDependencies=no\n' | tee /run/units/{node,sysinit,basic,shutdown}.target
	printf '[Service]\nExecStart=/bin/sleep infinity\n' >/run/units/kubelet.service
	exec env -i container=other PATH=/usr/sbin:/usr/bin:/sbin:/bin \
		SYSTEMD_UNIT_PATH=/run/units:/run/systemd/transient \
		SYSTEMD_{,ENVIRONMENT_}GENERATOR_PATH=/run/none /lib/systemd/systemd --unit=node.target
}

# systemd_start: after node_prepare.  Exports $SYSTEMD_PID.
systemd_start() {
	local tree=$WORK/cgroup group
	mkdir "$tree"
	mount -t cgroup2 cgroup2 "$tree"
	defer umount "$tree"
	group=$(mktemp -d "$tree/node.XXXXXX")
	chmod 755 "$group"
	defer wait_for 30 "its processes to end" find "$group" -type d -delete
	# shellcheck disable=SC2016 # for the inner shell
	background "$NODE/systemd.log" sh -ec 'echo $$ >"$0/cgroup.procs"; exec "$@"' "$group" \
		unshare --cgroup --mount --pid --ipc --uts --fork --kill-child \
		bash -ec "$(declare -f become_systemd); become_systemd"
	wait_for 20 systemd pgrep -P "$PID" -x systemd || fail "$(<"$NODE/systemd.log")"
	SYSTEMD_PID=$(pgrep -P "$PID" -x systemd)
	export SYSTEMD_PID
	wait_for 20 kubelet in_machine systemctl start kubelet
}

# node_with_systemd: like node_with_api.  Call it in setup_file, where it replaces `background`.
node_with_systemd() {
	node_prepare
	systemd_start
	# The servers run in the machine, and end with it.  sshd gets no mounts of its own
	# (`unshare -m`), because systemd's units must see the same /etc.
	# shellcheck disable=SC2317 # servers/node calls it
	background() {
		[[ $2 != unshare ]] || set -- "$1" "${@:4}"
		nsenter -t "$SYSTEMD_PID" -a "${@:2}" >>"$1" 2>&1 </dev/null 3>&- &
	}
	etcd_start
	apiserver_start
	sshd_start
}
