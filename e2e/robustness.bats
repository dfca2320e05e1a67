# Fixed seeds of the robustness test, which robustness/run explains.  `make robustness` runs 300,
# and pitr-load.bats has three members under faults, too.

load lib/test

@test "under random faults, a recovery gives the exact state or a refusal that is true" {
	need_etcd
	need_built kubectl-etcd_backup
	ETCD=$ETCD PLUGIN=$PLUGIN PLAIN_PLUGIN=$BUILD/kubectl-etcd_backup \
		e2e/robustness/run --jobs 8 1 5 7 163 3>&-
}
