# What `restore` finds out about three members on loopback before it changes anything.
# bats file_tags=short

load lib/test
load servers/node
load servers/members

setup_file() {
	members_start
	export SNAPSHOT=$SHARED/s.db
	on_members save "$SNAPSHOT"
	member 1 put since kept
}

# Whatever a test has tried: the cluster has its data, and the nodes have nothing of ours.
teardown() {
	end_test && assert_equal "$(member 1 get since --print-value-only)" kept &&
		assert_equal "$(find "$MEMBERS"/?/{etcd-data,etc/kubernetes} -mindepth 1 -maxdepth 1 \
			! -name member ! -name manifests 2>&1)" ''
}

on_third() { NODE=$MEMBERS/3 in_node "$@"; }

@test "a plan is accepted for the cluster that it was made for, and only for that" {
	on_members restore "$SNAPSHOT" --dry-run=server -o yaml >"$WORK/plan"
	run -0 on_members restore "$SNAPSHOT" --dry-run=server --plan "$WORK/plan"
	sed -i 's/address: 127.0.0.23/address: 127.0.0.77/' "$WORK/plan"
	run -1 on_members restore "$SNAPSHOT" --yes --plan "$WORK/plan"
	assert_output --partial 'cp-3: address differs from the plan'
}

@test "a damaged snapshot is refused" {
	cp "$SNAPSHOT" "$WORK/s.db"
	flip_bit "$WORK/s.db" 10000
	run -6 on_members restore "$WORK/s.db" --yes
}

@test "another run's lock is refused, and its owner is named" {
	defer on_third rm -r /etc/kubernetes/etcd-backup
	on_third sh -c 'mkdir /etc/kubernetes/etcd-backup && cd /etc/kubernetes/etcd-backup &&
		echo "run 20200101t000000-dead since 2020 by somebody" >lock'
	run -1 on_members restore "$SNAPSHOT" --yes
	assert_output --regexp 'by somebody.*resume 20200101t000000-dead'
}

@test "a manifest without --name is refused" {
	local manifest=/etc/kubernetes/manifests/etcd.yaml
	on_third cp $manifest "$WORK/etcd.yaml"
	defer on_third cp "$WORK/etcd.yaml" $manifest
	on_third sed -i /--name=/d $manifest
	run -1 on_members restore "$SNAPSHOT" --yes
	assert_line --regexp '^error: .*cp-3: .*--name'
}

@test "a member whose node is not named is refused" {
	run -1 plugin restore "$SNAPSHOT" --yes --nodes "${NODES%,*}"
	assert_output --partial 'cp-3 is on none of the nodes'
}

@test "--without is refused for a member that still serves" {
	run -1 plugin restore "$SNAPSHOT" --yes --nodes "${NODES%,*}" --without cp-3
	assert_output --partial 'cp-3 still answers on port'
}
