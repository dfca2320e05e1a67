# docs/disaster.md on the real cluster: a test makes one of its situations, and types its commands.
# "The restored state is the wrong one" is in rollback.bats, and "Most nodes are gone for good" in
# kubeadm-join.bats.

load lib/test
load lib/cluster
load lib/page

PAGE=docs/disaster.md
LOST='Most members have lost their data'
# nobody is at a terminal to type the cluster's name
YES='/ restore /s/$/ --yes/'

setup_file() {
	need_cluster
	defer delete configmap/settings
}

setup() {
	forget_runs
	cluster_settles
	export STORE=$WORK/store
	mkdir "$STORE"
	put_configmap settings saved
	on_nodes save --to "$STORE"
	put_configmap settings later
}

@test "something was deleted: it comes back" {
	k delete configmap settings
	run -0 play 'The API works, but something was deleted' 1 \
		'/shop/s/$/ --yes/; s,namespace/shop,cm/settings,'
	assert_equal "$(configmap settings)" later
}

has_started_empty() { on_nodes discover | grep ' leader '; }

# The first control plane then begins a new cluster of itself alone, and says that it is well.
@test "all data is gone: status and save say so, and the last good snapshot comes back" {
	local kept=/etc/kubernetes/tmp/kubeadm-backup-etcd-2026-01-01-00-00-00/etcd words
	change_on "$SECOND_NODE" "pkill -STOP -x etcd; mkdir -p $kept
		cp -r /var/lib/etcd/member $kept; pkill -CONT -x etcd" 'rm -r /etc/kubernetes/tmp'
	on_all 'rm -rf /var/lib/etcd/member; pkill -KILL -x etcd'
	wait_for 60 "an empty etcd" has_started_empty

	run -3 play 'I do not know what is broken' 1
	assert_line --regexp "^alarm .*lost its data.*$(basename "$STORE"/*.json .json)"
	run -1 on_nodes save --to "$STORE"
	run -1 play "$LOST" 1 "$YES; s/--from [^ ]*//"
	assert_output --partial "$SECOND_NODE: $kept/member/snap/db"
	read -r -a words < <(sed -n 's/^To save the newest.*etcd-backup //p' <<<"$output")
	(cd "$WORK" && on_nodes "${words[@]}" && plugin verify left.db)

	run -0 play "$LOST" 1 "$YES; / restore /s/$/ --allow-incomplete/"
	assert_equal "$(configmap settings)" saved
	assert_line --partial 'A new snapshot is saved'
	refute_output --regexp 'delete node|etcd-backup rollback'
}

# As after a power cut: no API server runs, and the kubelets have started without one.
@test "two members are damaged: the third has all the data, and it comes back" {
	local kubelet
	damage_wal "$SECOND_NODE" "$THIRD_NODE"
	on_all 'pkill -KILL -x kube-apiserver; systemctl restart kubelet'
	kubelet=$(on "$SECOND_NODE" 'systemctl show kubelet -P MainPID')
	sleep 3 # until each etcd has tried to start

	run -3 play 'I do not know what is broken' 1
	assert_count 2 '^alarm .*data is damaged'
	run -0 play "$LOST" 1 "$YES"
	assert_equal "$(configmap settings)" later
	refute_output --partial 'etcd-backup rollback'
	# a kubelet that has never seen the API would not report its pods
	assert_not_equal "$(on "$SECOND_NODE" 'systemctl show kubelet -P MainPID')" "$kubelet"

	ANSWERS=kind-$CLUSTER run -0 play 'It works again' 1
	assert_equal "$(old_data)" ''
}
