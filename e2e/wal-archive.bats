# `archive` ships the WAL of a real etcd into a directory.
# shellcheck disable=SC2154 # `background` sets $PID

load lib/test
load servers/node

setup_file() { plugin keygen "$SHARED/key" >"$SHARED/recipient"; }

setup() {
	node_start
	STORE=$WORK/store
}

# start [PROGRAM...]: starts it, over SSH unless $HOW says otherwise.
start() {
	: >"$WORK/log"
	background "$WORK/log" "$@" "$PLUGIN" archive "${HOW:---nodes=cp-1=127.0.0.1}" \
		--to "${URL:-$STORE}" --recipients-file "${RECIPIENTS:-$SHARED/recipient}" \
		--metrics-file "$WORK/metrics" ${CHECK:+--check-every "$CHECK"}
	ARCHIVE=$PID
}

# ship [PROGRAM...]: the same, and waits until it works.
ship() {
	start "$@"
	put "started-$((++STARTS))"
	await_stored "started-$STARTS"
}

stop() {
	kill -TERM "$ARCHIVE"
	await "$ARCHIVE" "$WORK/log"
	assert_success
}

put() { etcdctl put "/registry/${2:-configmaps}/ns/$1" "value of $1." >/dev/null; }

# is_stored NAME: by standard tools, as docs/store-layout.md describes a segment.
is_stored() {
	local segment
	for segment in "$STORE"/log/*.log; do
		tail -n +2 "$segment" | age -d -i "${KEY:-$SHARED/key}" | zstd -d
	done | grep -ac "value of $1\."
}
await_stored() { wait_for 90 "$1 in the store" is_stored "$1" || fail "$(<"$WORK/log")"; }
await_said() { wait_for 90 "$1" grep -q "$1" "$WORK/log" || fail "$(<"$WORK/log")"; }

await_metric() {
	wait_for 90 "$1" grep -q "^etcd_backup_$1{.*} $2" "$WORK/metrics" || fail "$(<"$WORK/log")"
}

# recover POINT IDENTITY...: into last.db, from the store alone.
recover() {
	local keys=("${@:2}")
	rm -f "$WORK"/last.db*
	plugin save "$WORK/last.db" --at "$1" --from "$STORE" "${keys[@]/#/--identity=}" \
		--nodes cp-1=127.0.0.9 --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
}

hash_of() { "$ETCD/etcdutl" hashkv "$WORK/$1" -w json | jq -e '[.hash, .hashRevision]'; }
assert_snapshots() { assert_equal "$(plugin list --from "$STORE" -o name | wc -l)" "$1"; }

@test "a change is shipped at once and encrypted, a Lease waits, and the state is exact" {
	ship
	run ! grep -r 'value of' "$STORE"
	put renewed leases
	sleep 9 # longer than a change would take
	run ! is_stored renewed
	stop
	is_stored renewed
	run -0 plugin list --from "$STORE" --check -o json
	assert_json '.items | length == 1 and .[0].walUntil > .[0].takenAt'
	run on_node status --from "$STORE"
	assert_line --regexp '^WAL +any point in time from 20.* to 20'
	refute_line --regexp "^alarm.*etcd's WAL"
	grep '^etcd_backup_wal_timestamp_seconds{' "$WORK/metrics"

	etcdctl snapshot save "$WORK/true.db"
	etcd_stop
	rm -r "$NODE/etcd-data"
	on_node save "$WORK/last.db" --at last --from "$STORE" --identity "$SHARED/key" \
		--etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
	assert_equal "$(hash_of last.db)" "$(hash_of true.db)"
}

@test "the WAL is shipped after one snapshot, even if the control plane's files cannot be saved" {
	node_with_keys
	rm "$NODE/pki/sa.key"
	ship
	stop
	assert_snapshots 1
	grep "^warning: .*not the control plane's files" "$WORK/log"
}

@test "a drill proves the store alone, up to a recent point that it names" {
	local segment
	drill() {
		on_node drill --local --at last --from "$STORE" --identity "$SHARED/key" \
			--port-base "$(free_port 2)" --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl" "$@"
	}
	ship
	stop
	put unshipped
	run -0 drill
	assert_line --regexp '^recovered +revision 2, at 20.*from the store alone'
	run -0 plugin list --from "$STORE"
	assert_output --partial drilled
	sleep 2 # times are compared in whole seconds
	run -1 drill --max-age 1s
	assert_line --regexp '^error: .*more than 1 s old'
	for segment in "$STORE"/log/*.log; do
		flip_bit "$segment" $(($(stat -c %s "$segment") - 9))
	done
	run -1 drill
	assert_line --regexp '^error: .*out of reach of the store alone'
	rm -r "$STORE/log"
	run -1 drill
	assert_line --regexp '^error: .*out of reach of the store alone'
}

@test "a WAL that cannot be read is not taken for one that is not there" {
	local url=s3://outage/prod
	local last=(save "$WORK/last.db" --at last --from "$url" --identity "$SHARED/key"
		--nodes cp-1=127.0.0.9 --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl")
	export OUTAGE=$WORK/outage AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=s AWS_REGION=us-east-1
	background "$WORK/port" e2e/servers/s3_faults.py
	wait_for 120 "the S3 server" test -s "$WORK/port"
	AWS_ENDPOINT_URL_S3=http://127.0.0.1:$(head -n 1 "$WORK/port")
	export AWS_ENDPOINT_URL_S3
	ship
	stop
	(cd "$STORE" && find . -type f -printf '%P\n') | while read -r name; do
		curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user a:s -T "$STORE/$name" \
			-H "x-amz-content-sha256: $(sha256 <"$STORE/$name")" \
			"$AWS_ENDPOINT_URL_S3/outage/prod/$name"
	done

	for refused in prefix=prod/log .log; do # the listing; the segments
		echo "403 $refused" >"$OUTAGE"
		run -1 plugin "${last[@]}"
		assert_line --regexp '^error: .*more than could be read.*403'
		assert_line --regexp '^hint: .*try again'
	done
	echo '503 .log' >"$OUTAGE"
	background "$WORK/log" "$PLUGIN" "${last[@]}"
	await_said 'trying again'
	rm "$OUTAGE"
	await "$PID" "$WORK/log"
	assert_success
	assert_output --partial 'the recovery point is revision 2,'
}

@test "history reads the store alone, with the archive's clock" {
	ship
	stop
	put unshipped
	run -0 --separate-stderr plugin history --from "$STORE" --identity "$SHARED/key" -o json
	assert_json '.complete and (.items | map(.name) == ["started-1"] and .[0].time != null)'
}

@test "on the node it catches up after a crash, and outlasts the store and etcd" {
	local there=(nsenter -m -t "$(<"$NODE/sshd.pid")" env PATH=/nowhere)
	HOW=--direct ship "${there[@]}"
	end_process "$ARCHIVE"
	put meanwhile
	HOW=--direct ship "${there[@]}"
	is_stored meanwhile

	mv "$STORE" "$WORK/away"
	touch "$STORE"
	put while-away
	await_said 'trying again'
	await_metric wal_healthy 0
	etcd_stop
	rm "$STORE"
	mv "$WORK/away" "$STORE"
	etcd_start
	await_stored while-away
	stop
	await_metric wal_healthy 1
	assert_snapshots 1
}

# bats test_tags=long
@test "a restore by hand keeps the cluster's id, and still gets a new base, also over SFTP" {
	URL=sftp://127.0.0.1:$SSH_PORT$STORE
	local restore=(--name=cp-1 "--data-dir=$NODE/etcd-data")
	mapfile -t -O 2 restore < <(grep -e --initial- "$NODE/etcd.flags")
	etcdctl snapshot save "$WORK/early.db"
	ship
	etcd_stop
	rm -r "$NODE/etcd-data"
	"$ETCD/etcdutl" snapshot restore "$WORK/early.db" "${restore[@]}"
	etcd_start
	put restored
	await_stored restored
	stop
	assert_snapshots 2
	assert_equal "$(find "$STORE/log" -type f -printf '%f\n' | cut -d _ -f 1 | sort -u | wc -l)" 1
}

@test "of two archivers that began on an empty store the first goes on: --at last has it all" {
	local first
	ship
	first=$ARCHIVE
	sleep 1 # chains are named by the second
	STORE=$WORK/second ship # it does not see what the first has stored
	stop
	cp -r "$WORK"/second/* "$STORE"
	put later
	await_stored later
	ARCHIVE=$first stop
	run -0 recover last "$SHARED/key"
	assert_output --partial 'the recovery point is revision 4,'
}

is_purged() { ! compgen -G "$NODE/etcd-data/member/wal/000000000000000[01]-*"; }

# bats test_tags=long
@test "after a pause it catches up over several files, or takes a new base if they are gone" {
	ship
	kill -STOP "$ARCHIVE"
	etcd_fill 70
	kill -CONT "$ARCHIVE"
	put caught-up
	await_stored caught-up
	stop
	assert_snapshots 1

	etcd_stop
	printf '%s\n' --max-wals=1 --snapshot-count=5 >>"$NODE/etcd.flags"
	etcd_start
	etcd_fill 80
	wait_for 90 "etcd to purge its WAL" is_purged
	ship
	await_said 'has a gap'
	stop
	assert_snapshots 2
}

@test "a lost or damaged segment is stored again; a loss beyond repair gets a new base" {
	local segments
	CHECK=1s ship
	plugin archive --to "$STORE" --disable # it runs, so its death must still be an alarm
	put second
	await_stored second
	put third
	await_stored third
	segments=("$STORE"/log/*)
	mv "${segments[-2]}" "$WORK/lost"
	await_said 'stored again'
	: >"$WORK/log"
	flip_bit "${segments[0]}" $(($(stat -c %s "${segments[0]}") - 9))
	await_said 'stored again'
	wait_for 90 "the WAL to be expected" jq -e .expected "$STORE"/*.state
	stop
	run -0 plugin verify latest --wal --from "$STORE" --identity "$SHARED/key"
	run -0 recover last "$SHARED/key"
	assert_output --partial 'the recovery point is revision 4,'

	rm "${segments[-2]}"
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm.*WAL is missing"
	run -6 plugin verify latest --wal --from "$STORE" --identity "$SHARED/key"
	start
	await_said 'stored again'
	stop
	assert_snapshots 1

	segments=("$STORE"/log/*)
	flip_bit "${segments[-1]}" $(($(stat -c %s "${segments[-1]}") - 9))
	ship
	stop
	assert_snapshots 2
	await_metric wal_gap_timestamp_seconds '[1-9]'
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm.*WAL has a gap"

	run -0 plugin prune --from "$STORE" --keep-last 1 --force
	assert_line --regexp 'keep +base of the WAL' # a week of it, by default
	plugin prune --from "$STORE" --keep-last 1 --keep-wal=-1 --force
	assert_snapshots 1
	run ! test -e "${segments[-1]}"
	is_stored started-2
}

@test "a WAL that is gone stays an alarm until somebody disables the archive; copy takes it along" {
	ship
	stop
	plugin copy latest --from "$STORE" --to "$WORK/copy"
	rm -r "$STORE/log"
	STORE=$WORK/copy run -0 recover last "$SHARED/key"
	assert_output --partial 'the recovery point is revision 2,'
	jq -e '.expected == false' "$WORK"/copy/*.state # or its age would soon be an alarm there

	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm +the store should have etcd's WAL.*--disable"
	sleep 1 # snapshots are named by the second
	on_node save --to "$STORE" --recipients-file "$SHARED/recipient" --metrics-file "$WORK/metrics"
	await_metric wal_expected 1
	plugin archive --to "$STORE" --disable
	run -0 on_node status --from "$STORE"
}

@test "it follows its recipients, so the new key alone recovers the last change" {
	local RECIPIENTS=$WORK/recipients
	cp "$SHARED/recipient" "$RECIPIENTS"
	ship
	plugin keygen "$WORK/new" >"$WORK/new.pub"
	sleep 1 # snapshots are named by the second
	on_node save --to "$STORE" --recipients-file "$WORK/new.pub"
	run -3 on_node status --from "$STORE"
	assert_line --regexp '^alarm.*different recipients'

	cp "$WORK/new.pub" "$RECIPIENTS"
	await_said 'recipients have changed'
	put rotated
	KEY=$WORK/new await_stored rotated
	stop
	run ! is_stored rotated
	run -0 on_node status --from "$STORE"
	run -0 recover last "$WORK/new"
	assert_output --partial 'the recovery point is revision 3,'
}

# bats test_tags=long
@test "restarted with other recipients, it begins a new chain, and loses nothing in between" {
	ship
	stop
	put while-stopped
	plugin keygen "$WORK/new" >"$WORK/new.pub"
	KEY=$WORK/new RECIPIENTS=$WORK/new.pub ship
	stop
	run -0 recover last "$WORK/new"
	assert_output --partial 'the recovery point is revision 4,'
	run -0 recover 3 "$SHARED/key" "$WORK/new"
}

# bats test_tags=long
@test "a new key of the cluster gets a snapshot with its files; revoked credentials end it" {
	node_with_keys
	CHECK=1s ship
	kill -STOP "$ARCHIVE"
	echo another-key | tee "$NODE"/pki/sa.{key,pub} >/dev/null
	run -3 on_node status --from "$STORE"
	assert_line --regexp '^alarm +sa.pub has changed.*--with-pki'
	kill -CONT "$ARCHIVE"
	await_said 'sa.pub has changed'
	put after
	await_stored after
	assert_snapshots 2
	run on_node status --from "$STORE"
	assert_line --regexp '^rebuild +ready'

	: >"$NODE/user.pub"
	await "$ARCHIVE" "$WORK/log"
	assert_failure 1
	assert_line --regexp '^error: .*no key was accepted'
}

@test "a full store does not get a snapshot at each try" {
	mkdir "$STORE"
	mount -t tmpfs -o size=256k tmpfs "$STORE"
	defer umount -l "$STORE"
	etcd_fill 1
	start
	await_said 'the store did not take the last one'
	stop
	await_metric wal_healthy 0
}

@test "an archiver that is stopped ships the last acknowledged write" {
	ship
	put last
	stop
	is_stored last
}
