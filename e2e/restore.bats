# A lost quorum, and its restore from an encrypted store.  One data directory is a file system of
# its own, which is also made to fill up.  `make test-release` runs this with the released program.
# bats file_tags=long

load lib/test
load lib/cluster

setup_file() {
	need_cluster
	mount_data "$THIRD_NODE"
	plugin init "$SHARED/store" --skip schedule,drill --kit "$SHARED/kit.txt" --yes
	defer delete configmap/settings
	put_configmap settings later
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	export REPORT=$SHARED/report.json
	plugin restore --at last --yes --report "$REPORT"
	cluster_settles
	plugin save "$SHARED/after.db"
}

@test "what was written after the snapshot is back" {
	assert_equal "$(configmap settings)" later
}

@test "the report has the downtime" {
	assert_json '.outcome == "done" and .apiDown.ms > 1000 and .committedMs > .apiDown.fromMs and
		.apiDown.allReadyAfterMs >= .apiDown.ms' "$REPORT"
}

@test "the old data is kept on every node, also inside a mount point" {
	run -0 old_data
	assert_count 3 /member
	on "$THIRD_NODE" 'mountpoint /var/lib/etcd'
}

@test "the journal here and the files on the nodes both know the run as finished" {
	run -0 jq -s . "$SHARED"/state/*/*/*.jsonl
	assert_json 'any(.event == "commit")'
	assert_json '.[-2:] | map([.event, .error]) == [["end", null], ["finish", null]]'
	run -0 --separate-stderr plugin runs -o json
	assert_json '.items | map([.needs, .oldDataBytes > 0]) == [["nothing", true]]'
}

# etcdutl marks the bumped revision with an empty key
@test "a snapshot of the restored cluster has the HashKV of its members" {
	run -0 plugin verify "$SHARED/after.db"
	assert_line --regexp 'HashKV.*ok \(metadata\)'
}

@test "a disk without room for the restore is refused" {
	change_on "$THIRD_NODE" 'cd /var/lib/etcd &&
		fallocate -l $(($(df -m --output=avail . | tail -n 1) - 70))M ballast' \
		'rm /var/lib/etcd/ballast'
	run -1 plugin restore "$SHARED/after.db" --yes
	assert_line --regexp "^error: $THIRD_NODE: .*MiB are needed"
}

@test "a disk that fills up while the snapshot is sent undoes the run" {
	defer on "$THIRD_NODE" 'mount -o remount,size=900m /var/lib/etcd'
	background "$WORK/filler" docker exec "$THIRD_NODE" timeout 60 sh -c 'cd /var/lib/etcd
		until [ -e /etc/kubernetes/etcd-backup/lock ]; do sleep 0.02; done
		mount -o remount,size=$(($(df -k --output=used . | tail -n 1) + 256))k /var/lib/etcd'
	run -4 plugin restore "$SHARED/after.db" --yes
	assert_line --regexp "^error: $THIRD_NODE: put-snapshot: .*No space left on device"
	assert_nothing_left
}
