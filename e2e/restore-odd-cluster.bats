# One restore of a cluster where much is not as in the textbook.  It is killed before it has
# stopped anything, and resumed.  The tests judge what it said and what it left.

load lib/test
load lib/cluster

HAZARDS=(validatingwebhookconfiguration/policy apiservice/v1.gone.example.com job/unfinished)

kubeadm_version() {
	k -n kube-system get configmap kubeadm-config -o yaml |
		sed "s/kubernetesVersion: v1[.0-9]*/kubernetesVersion: $1/" | k replace -f -
}

save_with_hazards() {
	local version
	version=$(k version -o json | jq -r .serverVersion.gitVersion)
	defer kubeadm_version "$version"
	defer delete "${HAZARDS[@]}"
	kubeadm_version v1.20.0
	put "$(sed "s#PAUSE_IMAGE#$PAUSE_IMAGE#" e2e/data/hazards.yaml)"
	plugin save "$SHARED/s.db"
	delete "${HAZARDS[@]}"
}

# another etcd with a member's name, kubespray's owner, and a peer URL that is not the manifest's
make_nodes_odd() {
	local id
	change_on "$SECOND_NODE" "mkdir /root/other && cd /root/other &&
		cp /proc/\$(pgrep -xo etcd)/exe etcd && systemd-run -qd --unit other-etcd --collect ./etcd \
		--name=$SECOND_NODE --listen-peer-urls http://127.0.0.1:22380 \
		--{listen,advertise}-client-urls=http://127.0.0.1:22379" \
		'systemctl stop other-etcd; rm -r /root/other'
	change_on "$THIRD_NODE" 'chown nobody /etc/kubernetes{,/manifests}' \
		'chown root /etc/kubernetes{,/manifests}'
	id=$(etcdctl_on "$FIRST_NODE" member list | grep ", $THIRD_NODE, " | cut -d , -f 1)
	etcdctl_on "$FIRST_NODE" member update "$id" --peer-urls="https://$THIRD_NODE:2380"
}

setup_file() {
	export RUN REVISION RESUMED=0
	need_cluster
	# A kubelet whose mirror pods were refused would not try again for a minute.
	defer on_all 'systemctl restart kubelet'
	cluster_works
	save_with_hazards
	make_nodes_odd
	on_nodes status >"$SHARED/status"
	background "$SHARED/restore" "$PLUGIN" restore "$SHARED/s.db" --yes --nodes "$NODES" -v 1
	wait_for 200 "the staged members" grep -q 'live data took ' "$SHARED/restore"
	end_process "$PID"
	RUN=$(basename "$XDG_STATE_HOME"/*/*/*.jsonl .jsonl)
	# as if the cluster had used up most of the margin since
	on_all "sed -i 's/\"bumpRevision\": [0-9]*/\"bumpRevision\": 400000/' \
		/etc/kubernetes/etcd-backup/$RUN/state.json"
	put_configmap since lost
	REVISION=$(revisions | sort -n | tail -n 1)
	on_nodes resume "$RUN" --yes >"$SHARED/resume" 2>&1 || RESUMED=$?
}

@test "status has advice for the peer URL, and none for the owner" {
	run cat "$SHARED/status"
	assert_line --regexp '^advice .*member update'
	refute_output --partial chown
}

@test "the plan names the webhook, the APIService, the Job and kubeadm's version" {
	run cat "$SHARED/restore"
	assert_output --partial validatingwebhookconfiguration/policy
	assert_output --partial v1.gone.example.com
	assert_output --partial default/unfinished
	assert_line --regexp 'kubeadm-config.*v1.20.0'
}

@test "resume says what has been written since, and bumps the revisions again" {
	run cat "$SHARED/resume"
	assert_line --regexp 'changes? since the snapshot will be lost'
	assert [ "$(revisions | sort -n | head -n 1)" -gt $((REVISION + 900000)) ]
}

@test "a cluster that refuses pods ends the run with 3, and the hint fixes it" {
	local cure
	run cat "$SHARED/resume"
	assert_equal "$RESUMED" 3
	assert_output --partial 'kubectl delete apiservice v1.gone.example.com'
	read -r -a cure < <(sed -n 's/^hint: .*: kubectl //p' "$SHARED/resume")
	run -3 on_nodes status
	k "${cure[@]}"
	wait_for 30 "a pod" k run trial --image=trial --dry-run=server
}

@test "a restore leaves another etcd on the node alone" {
	on "$SECOND_NODE" 'systemctl is-active other-etcd'
}

@test "the peer URL is the manifest's again" {
	run -0 etcdctl_on "$FIRST_NODE" member list
	assert_output --partial "https://$(address_of "$THIRD_NODE"):2380"
	assert_nothing_left
}

@test "resume does not undo a run that has finished" {
	run -1 on_nodes resume "$RUN" --undo --yes
	assert_line --regexp "^hint: .*rollback $RUN"
}

@test "a dry run of rollback changes nothing" {
	run -0 on_nodes rollback "$RUN" --dry-run=server
	run -0 --separate-stderr k get configmap since --ignore-not-found
	refute_output
}
