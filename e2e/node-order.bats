# cp-1 is emptied, removed or without a leader, while cp-2 and cp-3 serve.  No command's result
# depends on its place in --nodes.  stray-member.bats has the commands that need an API server.

load lib/test
load servers/node
load servers/members

setup() {
	members_start
	for i in 1 2 3; do NODE=$MEMBERS/$i node_by_kubeadm; done
	for i in 1 2 3; do member 2 put /registry/minions/cp-$i x; done
	on_members save "$WORK/s.db"
	member_stop 1
	members_serve 2 3
	member 2 put /registry/minions/worker-2 x
	member 2 put /registry/configmaps/ns/later x # the WAL does not call its last entry committed
}

# results NODES: what each command says of the cluster.
results() {
	plugin save "$WORK/$1.db" --nodes "$1" -o json | jq '.snapshot.revision'
	plugin status --nodes "$1" -o json | jq -c '.id, ([.findings[].problem] | sort)'
	plugin diff "$WORK/s.db" --live --names --nodes "$1" | grep -o 'worker-.' | uniq
	plugin history --all --nodes "$1" -o json | jq -c '[.items[].name]'
	plugin restore "$WORK/s.db" --dry-run=server --ignore-check unlisted-members --nodes "$1" 2>&1 |
		grep -E '^error|^ +(now|kubelets)'
	plugin repair node cp-1 --dry-run=server --nodes "$1" -o json | jq -c '[.peers[].name] | sort'
}

assert_order_does_not_matter() {
	run -0 --separate-stderr results "$NODES"
	assert_line --index 0 --regexp '^[0-9]+$'
	assert_line --index 2 --regexp '^\['
	assert_count 3 worker-2
	assert_line '["cp-2","cp-3"]'
	assert_output "$(results "${NODES#*,},${NODES%%,*}")"
}

@test "an emptied member" {
	rm -r "$MEMBERS/1/etcd-data"
	member_start 1 "--initial-cluster=cp-1=$(peer_url 1)"
	members_serve 1
	assert_order_does_not_matter
}

@test "a removed member" {
	wait_for 60 "the removal" member 2 member remove \
		"$(member 2 member list | awk -F , '/cp-1/ { print $1 }')"
	assert_order_does_not_matter
}

@test "a member without a leader" {
	member_start 1
	members_serve 1
	member_cut_off 1
	assert_order_does_not_matter
}
