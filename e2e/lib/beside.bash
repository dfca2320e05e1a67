# For drills and browses on the real cluster, which run beside the live one.  Needs lib/cluster.
# shellcheck disable=SC2154 # lib/test and kind_up set the variables

# live_state: prints what they must not change: members, files and processes.  Not the controllers:
# one that leads gives up, and starts again, when the machine is busy for ten seconds.
live_state() {
	etcdctl_on "$FIRST_NODE" member list
	on_all 'cd /etc/kubernetes; sha256sum manifests/*; stat -c "%n %a %Y" manifests/*
		ls -A manifests /var/lib/etcd
		for pid in $(pgrep -x "etcd|kube-apiserver|kubelet"); do
			echo $pid $(cat /proc/$pid/{comm,oom_score_adj,cgroup})
		done'
}

# drill_processes: prints a line for each that runs.
drill_processes() { on_all 'pgrep -l ^drill-; true'; }

# assert_no_trace: all is as it was when $SHARED/live was written by live_state.
assert_no_trace() {
	assert_equal "$(leftovers && drill_processes && on_all 'ls -A /etc/kubernetes/etcd-backup \
		2>/dev/null; systemctl list-units --all --no-legend "kubectl-etcd-backup*"')" '' &&
		live_state | diff "$SHARED/live" -
}

# squeeze UNIT: on the first node, lowers its memory limit until the kernel kills its process.
# cgroup v1 refuses a limit below what cannot be given back, so the steps get smaller.
squeeze() {
	docker exec "$FIRST_NODE" timeout 120 bash -c '
		until unit=$(systemctl list-units --plain | grep -o "kubectl-etcd-backup-\S*-$0.service")
		do sleep 0.1; done
		step=4194304 limit=0
		while systemctl -q is-active "$unit"; do
			has=$(systemctl show -P MemoryCurrent "$unit")
			[[ $has =~ ^[0-9]+$ ]] || continue
			((has <= limit || limit == 0 || step <= 4096)) || step=$((step / 2))
			limit=$((has > 2 * step ? has - step : step))
			systemctl set-property --runtime "$unit" "MemoryMax=$limit" 2>/dev/null
		done; true' "$1"
}
