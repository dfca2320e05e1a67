# A node whose disks lose their power, are not mounted, or are nearly full.
# needs: xfsprogs

load lib/test
load lib/disks
load servers/node

# own_disk SIZE: after node_prepare; etcd's data directory is a file system of that size.
own_disk() {
	disk_make "$WORK/etcd.img" "$1"
	disk_mount "$WORK/etcd.img" "$NODE/etcd-data"
	defer umount -l "$NODE/etcd-data"
	chmod 700 "$NODE/etcd-data"
}

free_mib() { df --output=avail -m "$NODE/etcd-data" | tail -n 1; }

@test "a power cut after the end of a command does not bring its lock back" {
	local disk=/etc/kubernetes/etcd-backup
	node_start
	disk_make "$WORK/runs.img" 8M
	in_node sh -ec "mkdir $disk; mount -o loop,commit=600 $WORK/runs.img $disk"
	run -0 on_node defrag --always
	in_node perl -e "$CUT_POWER" nothing $disk
	cp "$WORK/runs.img" "$WORK/after.img"
	disk_mount "$WORK/after.img" "$WORK/after"
	defer umount -l "$WORK/after"
	assert_equal "$(ls -A "$WORK/after")" lost+found
}

@test "defrag refuses to fill the disk, and works once there is room" {
	node_prepare
	own_disk 400M
	etcd_start
	sshd_start
	etcd_fill 20
	fallocate -l $(($(free_mib) - 15))M "$NODE/etcd-data/other"
	run -1 on_node defrag --always --dry-run=server
	run -1 on_node defrag --always
	assert_line --regexp '^error: cp-1: .*MiB are needed'
	assert_equal "$(ls "$NODE/etcd-data/member/snap")" db
	rm "$NODE/etcd-data/other"
	run -0 on_node defrag --always
}

# etcd has its data on the root disk here, as it would after it had started empty.
assert_unmounted_disk_is_seen() {
	run -1 on_node restore "$WORK/s.db" --yes
	assert_line --regexp "^error: cp-1: .*the disk of $1 is not mounted"
	etcd_stop
	rm -r "$NODE/etcd-data/member"
	run -1 --separate-stderr on_node recover --from "$WORK/s.db" --dry-run=client -o json
	assert_json ".findings | map(.problem) == [\"on cp-1, the disk of $1 is not mounted\"]"
	assert_json ".findings[0] | .remedy == null and (.advice | contains(\"start $1 \"))"
	assert_json '.findings[0].advice | test("hides .* first save a snapshot")'
}

restorable_node() {
	node_start
	node_restorable
	on_node save "$WORK/s.db"
}

@test "a disk of fstab that is not mounted is named as the cause, and is not written to" {
	restorable_node
	in_node sh -c "printf '%s\n' '/dev/sdx $NODE/etcd ext4 defaults 0 0' \
		'/dev/sdy $NODE/etcd-data ext4 noauto 0 0' >/etc/fstab"
	run -0 on_node restore "$WORK/s.db" --dry-run=server
	in_node sed -i s/noauto/defaults,nofail/ /etc/fstab
	assert_unmounted_disk_is_seen "$NODE/etcd-data"
}

@test "so is that of a mount unit above the data directory, until it is mounted" {
	local unit=/etc/systemd/system/local-fs.target.wants/data.mount
	restorable_node
	in_node sh -c "mkdir -p ${unit%/*}; printf '[Mount]\nWhere=%s\n' $NODE >$unit"
	in_node mount --bind "$NODE" "$NODE"
	run -0 on_node restore "$WORK/s.db" --dry-run=server
	in_node umount -l "$NODE"
	assert_unmounted_disk_is_seen "$NODE"
}

@test "a snapshot remembers a disk that was mounted by hand, and the hint's way out works" {
	node_prepare
	own_disk 400M
	etcd_start
	sshd_start
	node_restorable
	on_node save --to "$WORK/store" --plaintext
	etcd_stop
	in_node umount "$NODE/etcd-data"
	run -1 --separate-stderr on_node recover --from "$WORK/store" --dry-run=client -o json
	assert_json '.findings | length == 1 and (.[0].problem | test("etcd-data is not mounted"))'
	run -1 on_node restore latest --from "$WORK/store" --yes
	assert_line --regexp "^error: cp-1: the disk of $NODE/etcd-data is not mounted"
	assert_equal "$(in_node ls -A "$NODE/etcd-data")" ''
	[[ $output =~ mount\ --rbind\ [^\ ]+\ [^\ ]+data ]]
	in_node sh -c "${BASH_REMATCH[0]}"
	run -0 on_node restore latest --from "$WORK/store" --dry-run=server
}

@test "a disk that gives errors has not lost its data, and is not written to" {
	node_prepare
	truncate -s 600M "$WORK/etcd.img"
	mkfs.xfs -q "$WORK/etcd.img" # after a shutdown, ext4 still lists its files
	mkdir "$NODE/etcd-data"
	mount -o loop "$WORK/etcd.img" "$NODE/etcd-data"
	defer umount -l "$NODE/etcd-data"
	etcd_start
	sshd_start
	node_restorable
	on_node save "$WORK/s.db"
	etcd_stop
	cut_power nothing "$NODE/etcd-data"
	run -1 --separate-stderr on_node recover --from "$WORK/s.db" --dry-run=client -o json
	assert_json '.findings | map(.problem) == ["on cp-1, a disk cannot be read"]'
	assert_json '.findings[0] | .remedy == null and (.evidence[0] | test("Input/output error"))'
	run -1 on_node restore "$WORK/s.db" --yes
	assert_line --regexp '^error: cp-1: .*Input/output error'
	run on_node status
	refute_output --regexp 'data is missing|lost its data'
}

@test "status names what a failed defragmentation has left, and defrag removes only that" {
	local snap
	node_start
	snap=$NODE/etcd-data/member/snap
	echo copy | tee "$snap"/db.tmp.{1,2,mine}
	exec 8<"$snap/db.tmp.2"
	flock 8 # as etcd does while it writes its copy
	run on_node status
	assert_line --regexp "safe to delete.*: $snap/db.tmp.1\$"
	run -0 on_node defrag --dry-run=server
	assert [ -e "$snap/db.tmp.1" ]
	run -0 on_node defrag
	assert_equal "$(cd "$snap" && echo *)" 'db db.tmp.2 db.tmp.mine'
}
