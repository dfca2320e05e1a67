# `archive` ships the WAL of a real etcd into a directory.
# shellcheck disable=SC2154 # `background` sets $PID

load lib/test
load servers/node

setup_file() { plugin keygen "$SHARED/key" >"$SHARED/recipient"; }

setup() {
	node_start
	STORE=$WORK/store
}

# ship [PROGRAM...]: starts it, over SSH unless $HOW says otherwise, and waits until it works.
ship() {
	: >"$WORK/log"
	background "$WORK/log" "$@" "$PLUGIN" archive "${HOW:---nodes=cp-1=127.0.0.1}" \
		--to "${URL:-$STORE}" --recipients-file "$SHARED/recipient" --metrics-file "$WORK/metrics"
	ARCHIVE=$PID
	put "started-$((++STARTS))"
	await_stored "started-$STARTS"
}

stop() {
	kill -TERM "$ARCHIVE"
	await "$ARCHIVE" "$WORK/log"
	assert_success
}

put() { etcdctl put "/registry/${2:-configmaps}/ns/$1" "value of $1." >/dev/null; }

# is_stored NAME: by standard tools, as docs/archive.md describes a segment.
is_stored() {
	local segment
	for segment in "$STORE"/log/*.log; do
		tail -n +2 "$segment" | age -d -i "$SHARED/key" | zstd -d
	done | grep -ac "value of $1\."
}
await_stored() { wait_for 90 "$1 in the store" is_stored "$1" || fail "$(<"$WORK/log")"; }
await_said() { wait_for 90 "$1" grep -q "$1" "$WORK/log" || fail "$(<"$WORK/log")"; }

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
	etcd_stop
	rm "$STORE"
	mv "$WORK/away" "$STORE"
	etcd_start
	await_stored while-away
	stop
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

@test "a lost segment is an alarm, gets a new base, and is pruned with the old one" {
	local segments
	for _ in 1 2 3; do
		ship
		stop
	done
	segments=("$STORE"/log/*)
	rm "${segments[-2]}"
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm.*WAL is missing"

	ship
	stop
	assert_snapshots 2
	grep '^etcd_backup_wal_gap_timestamp_seconds{.*} [1-9]' "$WORK/metrics"
	run -3 on_node status --from "$STORE"
	assert_line --regexp "^alarm.*WAL has a gap"

	run -0 plugin prune --from "$STORE" --keep-last 1 --force
	assert_line --regexp 'keep +base of the WAL' # a week of it, by default
	plugin prune --from "$STORE" --keep-last 1 --keep-wal=-1 --force
	assert_snapshots 1
	run ! test -e "${segments[-1]}"
	is_stored started-4
}
