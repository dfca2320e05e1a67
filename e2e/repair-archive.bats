# A repair ends by seeing that the archive goes on.  The repairs themselves are made by hand here.
# shellcheck disable=SC2154 # `background` sets $PID

load lib/test
load servers/node
load servers/members

FINISH=asan/test/e2e/programs/archive/finish

setup_file() { need_built $FINISH; }

setup() {
	members_start
	STORE=$WORK/store
	RECIPIENT=$(plugin keygen "$WORK/key")
	export ETCD_BACKUP_IDENTITY=$WORK/key
	# As the archive's pod does, it reads only the WAL of one node.
	background "$WORK/log" "$PLUGIN" archive --nodes cp-3=127.0.0.23 --to "$STORE" \
		--encrypt-to "$RECIPIENT"
	ARCHIVE=$PID
	wait_for 90 "the archive" grep -q shipping "$WORK/log" || fail "$(<"$WORK/log")"
}

finish() { PLUGIN=$BUILD/$FINISH plugin repair node cp-3 --nodes "$NODES" --from "$STORE" "$@"; }

@test "a repair sees new WAL of an idle cluster, and exits with 3 if an expected archive is dead" {
	run -0 finish
	assert_line --partial 'for the archive to ship new WAL'
	assert_line --regexp '^The backups go on'
	refute_line --regexp '^warning'
	run -0 plugin history --from "$STORE" --all
	refute_output --partial never-written

	end_process "$ARCHIVE"
	run -3 finish --timeout 2s
	assert_line --regexp '^error: the repair is done, but no new WAL .*none has come'
	run -0 "$BUILD/$FINISH" rebuild latest --rehearsal --nodes "$NODES" --from "$STORE"
	plugin archive --to "$STORE" --disable
	run -0 finish
	refute_output
}

@test "what the archive has missed while its node got a new member is stored from the others" {
	local i id
	kill -STOP "$ARCHIVE"
	id=$(member 1 member list | grep ', cp-3, ' | cut -d , -f 1)
	member_stop 1 2 3
	rm -r "$MEMBERS/3/etcd-data"
	# With these flags a new member gets a snapshot, as in a cluster that has run for a while.
	for i in 1 2; do member_start $i --snapshot-count=2 --snapshot-catchup-entries=1; done
	members_serve 1 2
	for i in {3..9}; do member 1 put "/registry/configmaps/ns/missed-$i" x; done
	wait_for 60 "the removal" member 1 member remove "$id"
	wait_for 60 "the new member" member 1 member add cp-3 --peer-urls "$(peer_url 3)"
	for i in {1..4}; do member 1 put /registry/leases/ns/renewed x; done
	member_start 3 --initial-cluster-state=existing
	members_serve 3
	kill -CONT "$ARCHIVE"

	run -0 finish
	assert_line --regexp '^warning: .*has a gap .*recipients'
	run ! is_shipped missed-5
	run -0 finish --encrypt-to "$RECIPIENT"
	assert_line --regexp 'had missed is stored, from cp-[12]'
	run on_members status --from "$STORE"
	assert_line --regexp '^WAL +any point in time'
	refute_output --partial 'has a gap'
	run -0 plugin save "$WORK/5.db" --at 5 --from "$STORE" --nodes cp-1=127.0.0.77 \
		--etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
	assert_output --partial 'the recovery point is revision 5,'
}
