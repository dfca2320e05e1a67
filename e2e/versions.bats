# Save, drill, restore, rollback and clean on a cluster whose members have a --wal-dir.
# KUBERNETES_VERSION and ETCD_VERSION choose its versions: see docs/versions.md.
# bats file_tags=long

load lib/test
load lib/cluster

export KIND_CLUSTER=second

WAL=/var/lib/etcd-wal

move_log() {
	without_etcd "$1" "mv /var/lib/etcd/member/wal $WAL && sed -i /root/etcd.yaml \
		-e 's|^    - etcd\$|&\n    - --wal-dir=$WAL|' \
		-e 's|^    volumeMounts:|&\n    - {name: wal, mountPath: $WAL}|' \
		-e 's|^  volumes:|&\n  - {name: wal, hostPath: {path: $WAL}}|'"
	wait_for 180 "three members" members_agree
}

assert_works_with() {
	assert_equal "$(configmap versions)" "$1"
	wait_for 60 "members that agree" members_agree
	on_all "ls $WAL/*.wal && [ ! -e /var/lib/etcd/member/wal ]"
}

@test "a cluster with a --wal-dir is saved, drilled, restored, rolled back and cleaned" {
	need_cluster
	defer kind/down
	for node in $(node_names); do move_log "$node"; done
	cluster_settles
	run -0 --separate-stderr on_nodes discover -o json
	assert_json "[.members[].walDir] | unique == [\"$WAL\"]"

	put_configmap versions saved
	run -0 on_nodes save "$WORK/s.db"
	put_configmap versions later
	run -0 on_nodes drill "$WORK/s.db"
	run -0 on_nodes restore "$WORK/s.db" --yes
	assert_works_with saved
	run -0 on_nodes rollback "$(run_of)" --yes
	assert_works_with later
	run -0 on_nodes runs clean --older-than 1s --yes
	run on_all "ls -d {/var/lib/etcd,$WAL}/.[a-z]* $WAL.* /etc/kubernetes/etcd-backup \
		2>/dev/null; true"
	assert_output ''
}
