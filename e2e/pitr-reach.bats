# What the WAL cannot restore, with a real etcd: status says it beforehand, and --at refuses.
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

# bats test_tags=long
@test "status and --at say what to do once etcd has purged the WAL after the snapshot" {
	on_node save --to "$STORE"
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
	assert_line --regexp '^hint: .*archive'
}

# write NAME VALUE: prints the revision.
write() { etcdctl put "/registry/configmaps/ns/$1" "$2" -w json | jq .header.revision; }

# update NAME VALUE: as Kubernetes does, only if the key still has the revision that was read.
update() {
	local key=/registry/configmaps/ns/$1 revision
	revision=$(etcdctl get "$key" -w json | jq '.kvs[0].mod_revision // 0')
	printf 'mod("%s") = "%s"\n\nput %s %s\n\n\n' "$key" "$revision" "$key" "$2" |
		etcdctl txn -w json | jq -e 'select(.succeeded) | .header.revision'
}

# power_cut TEXT: the database keeps the last write, which has that text, and the WAL loses it.
power_cut() {
	etcdctl defrag # commits the database
	kill -KILL "$(<"$NODE/etcd.pid")"
	etcd_stop
	e2e/programs/etcd/cut_wal.py "$NODE"/etcd-data/member/wal/*.wal "$1"
	etcd_start
}

ship() {
	background "$WORK/log" "$PLUGIN" archive --nodes cp-1=127.0.0.1 --to "$STORE"
	ARCHIVE=$PID
	wait_for 90 "the archive" grep -q shipping "$WORK/log" || fail "$(<"$WORK/log")"
}

is_stored() { tail -qn +2 "$STORE"/log/*.log | zstd -d | grep -ac "$1"; }

# stop_after TEXT: ends the archiver once it has stored a write with that text.
stop_after() {
	wait_for 90 "$1 in the store" is_stored "$1" || fail "$(<"$WORK/log")"
	kill -TERM "$ARCHIVE"
	await "$ARCHIVE" "$WORK/log"
}

@test "a write that a power cut has taken from the WAL ends every replay before it" {
	local safe later
	on_node save --to "$STORE"
	run on_node status --from "$STORE"
	assert_line --regexp '^WAL on nodes +any point in time from 20.* to now'
	safe=$(update a 1)
	update a 2
	update b only-in-the-database
	power_cut only-in-the-database
	later=$(update c 1)
	update d 1
	etcdctl compact "$(update c 2)" # so that the member has no HashKV to compare with

	run -1 recover "$later"
	assert_line --regexp "^error: .*after revision $safe the WAL lacks a write"
	assert_line --regexp "^hint: .*--at $safe"
	run -0 recover "$safe"
	assert_output --partial 'verified: NO: '
	run -0 recover last
	assert_output --partial 'the database of cp-1'
	grep -q only-in-the-database "$WORK/at.db"
	run -0 on_node history --from "$STORE"
	assert_line --regexp '^warning: .*lacks a write'
}

@test "the archive's checkpoints verify a replay without any member, and expose a wrong one" {
	local revision
	ship
	write a right-value
	etcdctl compact "$(write b 1)"
	write c first-run
	stop_after first-run
	ship # a new run begins with a checkpoint
	write d second-run
	stop_after second-run
	etcd_stop
	run -0 on_node restore --at last --from "$STORE" --etcd "$ETCD/etcd" --dry-run=server
	assert_line --regexp "^ *verified +(yes|up to revision 4): same HashKV as the archive's"

	sed -i s/right-value/wrong-value/g "$NODE/etcd-data/member/snap/db"
	etcd_start
	write e 1
	ship
	revision=$(write f third-run)
	stop_after third-run
	etcd_stop
	run -1 recover "$revision"
	assert_line --regexp "^error: .*the archive's checkpoint have different data"
}
