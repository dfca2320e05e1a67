# What a command has reported as written is there after a power cut of the store's machine, or of
# the local one.  An S3 or Azure server answers for its own disks.

load lib/test
load lib/disks
load servers/node

setup_file() { node_start; }

setup() {
	DISK=$WORK/disk
	disk_make "$WORK/disk.img" 16M
	disk_mount "$WORK/disk.img" "$DISK"
	defer umount -l "$DISK"
}

contents() { find "$DISK" -type f -exec sha256sum {} + | sort; }

assert_cut_changes_nothing() {
	local before
	before=$(contents)
	assert [ -n "$before" ]
	cut_power nothing "$DISK"
	disk_reboot "$WORK/disk.img" "$DISK"
	assert_equal "$(contents)" "$before"
}

# The node's sshd has mounts of its own, so it reaches ours by way of this process.
over_sftp() { echo "sftp://root@127.0.0.1:$SSH_PORT/proc/$$/root$1"; }

assert_store_is_durable() {
	on_node save --to "$1" --plaintext
	assert_cut_changes_nothing
	sleep 1 # snapshots are named by the second
	on_node save --to "$1" --plaintext --prune --keep-last 1
	assert_cut_changes_nothing
	assert_equal "$(find "$DISK/store" -name '*.db*' | wc -l)" 1
}

@test "a directory keeps what was saved, and what was pruned stays away" {
	assert_store_is_durable "$DISK/store"
}

@test "so does an SFTP server" {
	assert_store_is_durable "$(over_sftp "$DISK/store")"
}

@test "a snapshot's file, a key, metrics and a report are on the local disk" {
	on_node save "$DISK/s.db"
	assert_cut_changes_nothing
	plugin keygen "$DISK/key"
	assert_cut_changes_nothing
	on_node save "$WORK/s.db" --metrics-file "$DISK/m.prom"
	assert_cut_changes_nothing
	plugin drill --local --etcd "$ETCD/etcd" --api=false "$WORK/s.db" --report "$DISK/r.json"
	assert_cut_changes_nothing
}
