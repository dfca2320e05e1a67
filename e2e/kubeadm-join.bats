# Two of three nodes die.  A restore on the third makes that one the cluster, and kubeadm makes the
# two members again: one by the commands that the restore prints, one by docs/replace-node.md.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/page

PAGE=docs/disaster.md

# printed N NODE: the commands below the restore's Nth "on ..., as root", for that lost node.
printed() {
	local named
	named=$(awk '/ delete node / { print $NF; exit }' "$WORK/restore")
	awk -v "n=$1" '/^  on .*, as root:/ { block++; next } /^    / && block == n' "$WORK/restore" |
		sed "s/\<$named\>/$2/g"
}

# documented N NODE: the same, from the page.
documented() {
	awk -v "n=$1" '/^```/ { fence++; next } fence == 2 * n - 1' docs/replace-node.md |
		sed "s/^LOST=.*/LOST=$2/"
}

has_voters() {
	[[ $(etcdctl_on "$FIRST_NODE" member list | grep -c ' started, .*false$') = "$1" ]]
}

# rejoin NODE printed|documented
rejoin() {
	switch_on "$1"
	run -0 on "$1" "set -e; $("$2" 1 "$1")"
	run -0 --separate-stderr on "$FIRST_NODE" "set -e; $("$2" 2 "$1")"
	assert_line --partial 'kubeadm join'
	# kind's nodes are containers, which fail kubeadm's checks
	run -0 on "$1" "${lines[-1]} --ignore-preflight-errors all"
}

@test "most nodes are gone for good: one is restored, and the others join it again" {
	need_cluster
	defer drop_broken_cluster
	put_configmap joined before
	for node in "$SECOND_NODE" "$THIRD_NODE"; do
		defer switch_on "$node"
		switch_off "$node"
	done

	run -0 play 'Most nodes are gone for good' 1 \
		"s/--from [^ ]*//; s/cp-1=10.0.0.11/${NODES%%,*}/
		s/cp-2,cp-3/$SECOND_NODE,$THIRD_NODE --yes/"
	echo "$output" >"$WORK/restore"
	assert_equal "$(configmap joined)" before
	put_configmap joined after

	rejoin "$SECOND_NODE" printed
	wait_for 120 "two voters" has_voters 2
	rejoin "$THIRD_NODE" documented
	wait_for 120 "three voters" has_voters 3
	cluster_settles
	k taint nodes {"$SECOND_NODE","$THIRD_NODE"} node-role.kubernetes.io/control-plane- # as kind/up
	assert_equal "$(configmap joined)" after
	delete configmap/joined
	wait_for 60 "members that agree" members_agree
	# whatever the run has left would be in the way of the next
	run -0 plugin restore "$WORK/survivor.db" --dry-run=server
}
