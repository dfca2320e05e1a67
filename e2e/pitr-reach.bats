# What the WAL cannot restore, on a node with a real etcd: status says it beforehand, and --at refuses.
# shellcheck disable=SC2154 # `background` sets $PID

load lib/test
load servers/node

STORE=$WORK/store

setup() {
	node_start
	node_restorable
	mkdir "$STORE"
}

is_purged() { ! compgen -G "$NODE/etcd-data/member/wal/0000000000000000-*"; }

# recover AT: into $WORK/at.db.
recover() {
	rm -f "$WORK"/at.db*
	on_node save "$WORK/at.db" --from "$STORE" --etcd "$ETCD/etcd" --at "$@"
}

@test "status names the span of the nodes' WAL, and what to do once etcd has purged it" {
	on_node save --to "$STORE"
	run on_node status --from "$STORE"
	assert_line --regexp '^WAL on nodes +any point in time from 20.* to now'

	etcd_fill 65
	etcd_stop
	printf '%s\n' --max-wals=1 --snapshot-count=1 >>"$NODE/etcd.flags"
	etcd_start
	etcdctl put /registry/configmaps/ns/c 1
	etcd_stop # it purges when it starts
	etcd_start
	wait_for 90 "etcd to purge its WAL" is_purged
	run on_node status --from "$STORE"
	assert_line --regexp '^WAL on nodes +only the snapshots .*no longer reaches back'
	assert_line --regexp "^advice .*archive --to $STORE"
	run -1 recover 60
	assert_line --regexp '^error: .*out of reach.*archive'
}
