# Real power cuts for the nodes of kind.  A container that is restarted keeps what was not synced,
# so a node first gets two disks of lib/disks: etcd's syncs would commit a shared one's journal.
# Needs lib/base, lib/kind and lib/disks, and not bats.
# shellcheck disable=SC2016,SC2154 # for inner shells; the caller sets $WORK

POWER_DIRS=(/etc/kubernetes /var/lib/etcd)

image_of() { echo "$WORK/$1-${2##*/}.img"; }
device_of() { losetup --associated "$(image_of "$@")" | cut -d : -f 1; }

# halt NODE: kubelet, the control plane, sshd and all that was started through it end at once.
halt() {
	on "$1" 'systemctl kill --signal=KILL kubelet ssh; systemctl stop kubelet ssh
		while pkill -KILL -x "sshd|sudo|timeout|etcd|etcdutl|etcdctl|kubeadm|kube-[acs].*"; do
			sleep 0.1
		done' 2>/dev/null
}

boot() { on "$1" 'systemctl reset-failed; systemctl start ssh kubelet'; }

mount_disk() {
	local device
	device=$(device_of "$1" "$2")
	on "$1" "set -e; [ -e $device ] || mknod $device b $(stat -c '%Hr %Lr' "$device")
		mount -o noauto_da_alloc,commit=600 $device $2; touch $2"
}

# plug_disks NODE: moves its files to the disks, and leaves it halted.
plug_disks() {
	local directory
	halt "$1"
	for directory in "${POWER_DIRS[@]}"; do
		disk_make "$(image_of "$1" "$directory")" 8G &&
			losetup --find "$(image_of "$1" "$directory")" &&
			on "$1" "mkdir -p $directory && mv $directory $directory.0 && mkdir $directory" &&
			mount_disk "$1" "$directory" &&
			on "$1" "set -e; rmdir $directory/lost+found; cp -a $directory.0/. $directory
				rm -r $directory.0; sync -f $directory" || return
	done
}

# forget_disks NODE: the loop devices go as soon as they are not mounted.
forget_disks() {
	local directory
	for directory in "${POWER_DIRS[@]}"; do
		device_of "$1" "$directory" | xargs -r losetup --detach
		rm -f "$(image_of "$1" "$directory")"
	done
}

# unplug_disks NODE: moves the files of a halted node back.
unplug_disks() {
	local directory
	for directory in "${POWER_DIRS[@]}"; do
		on "$1" "set -e; cp -a $directory $directory.0; umount $directory
			rmdir $directory; mv $directory.0 $directory" || return
	done
	forget_disks "$1"
}

# disks_of NODE...: prints their mount points as this machine sees them, for cut_power.
disks_of() {
	local pid
	for pid in $(docker inspect -f '{{.State.Pid}}' "$@"); do
		printf '%s\n' "${POWER_DIRS[@]/#//proc/$pid/root}"
	done
}

# after_cut NODE: it is halted, and its disks have what had reached them.
after_cut() {
	local directory
	halt "$1"
	for directory in "${POWER_DIRS[@]}"; do
		wait_for 30 "$directory to be free" on "$1" "umount $directory" &&
			mount_disk "$1" "$directory" || return
	done
}

# lose_power NODE: for a node that has no such disks.  It works on them for a while, loses its
# power, and is left halted with the files that have survived.
lose_power() {
	local disks
	plug_disks "$1" || return
	boot "$1"
	sleep 20
	mapfile -t disks < <(disks_of "$1")
	cut_power nothing "${disks[@]}" && after_cut "$1" && unplug_disks "$1"
}
