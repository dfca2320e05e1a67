# `archive` and the nightly `save --prune` for weeks, under a fast clock.  SEED=N repeats a run.

# bats file_tags=long

load lib/test
load lib/fast-clock
load servers/node

HOUR=3600 DAY=86400

setup() {
	node_start --unsafe-no-fsync
	STORE=$WORK/store
	plugin keygen "$WORK/old" >"$WORK/recipients"
	plugin keygen "$WORK/new" >"$WORK/new.pub"
	fast_clock_start $((31 * DAY))
}

# pass PERIOD HOURS SECONDS: a change every so many seconds.  $WORK/PERIOD gets time and revision.
pass() {
	local i start revision steps=$(($2 * HOUR / $3))
	start=$(fast_now)
	revision=$(etcdctl endpoint status -w json | jq '.[0].Status.header.revision')
	fast_pass $steps "$3"
	for ((i = 1; i <= steps; i++)); do
		echo $((start + i * $3)) $((revision + i))
	done >>"$WORK/$1"
}

night() {
	fast save --direct --to "$STORE" --recipients-file "$WORK/recipients" -q --prune \
		--keep-daily 3 --keep-weekly 4 >/dev/null
}

# await_said N REGEX: until the archive has printed so many such lines.
await_said() { wait_for 120 "$2" has_said "$@" || fail "$(<"$WORK/archive.log")"; }
has_said() { (($(grep -c "$2" "$WORK/archive.log") >= $1)); }

outage() {
	local starts
	starts=$(grep -c ^shipping "$WORK/archive.log")
	mv "$STORE" "$WORK/away"
	ln -s /dev/null "$STORE"
	NO_ARCHIVE=yes pass outage 6 1800
	await_said 1 'trying again'
	mv -T "$STORE" "$WORK/link"
	mv -T "$WORK/away" "$STORE"
	await_said $((starts + 1)) ^shipping
}

# check_point PERIOD KEY time|revision: a random change of that period, with that key alone.
check_point() {
	local time revision at reached changes
	mapfile -t changes <"$WORK/$1"
	[[ $1 = outage ]] || unset 'changes[-1]' # ten minutes later the period may be over
	read -r time revision <<<"${changes[RANDOM % ${#changes[@]}]}"
	at=$revision
	[[ $3 = revision ]] || at=$(date -u -d "@$((time + 600))" +%FT%TZ)
	echo "$1, revision $revision: --at $at"
	rm -f "$WORK"/point.db*
	plugin save "$WORK/point.db" --at "$at" --from "$STORE" --identity "$WORK/$2" \
		--nodes cp-1=127.0.0.9 --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
	reached=$(jq .snapshot.revision "$WORK/point.db.json")
	# What was shipped late is proved to be old enough only by the next Lease.
	[[ $3 = time && $reached = $((revision - 1)) ]] || assert_equal "$reached" "$revision"
	assert_equal "$("$ETCD/etcdutl" hashkv "$WORK/point.db" -w json | jq -e .hash)" \
		"$(etcdctl endpoint hashkv --rev "$reached" -w json | jq -e '.[0].HashKV.hash')"
}

@test "after three weeks of prunes, a key rotation and an outage, the last week is exact" {
	local day kind oldest seed=${SEED:-$RANDOM}
	echo "SEED=$seed"
	fast_archive --to "$STORE" --recipients-file "$WORK/recipients" --check-every 20h
	for day in {1..21}; do # Only small steps give segments to merge, and they cost time.
		case $day in
		16) pass old-key 24 $((3 * HOUR)) ;;
		17)
			pass old-key 6 1800
			cp "$WORK/new.pub" "$WORK/recipients"
			await_said 2 ^shipping
			pass new-key 18 $((3 * HOUR))
			;;
		19)
			outage
			pass new-key 18 1800
			;;
		18 | 20 | 21) pass new-key 24 $((3 * HOUR)) ;;
		*) pass early 24 $((12 * HOUR)) ;;
		esac
		night
	done
	pass new-key 3 1800
	run fast status --nodes cp-1=127.0.0.1 --from "$STORE"
	assert_line --regexp '^WAL +any point in time'
	refute_line --regexp '^alarm.*WAL'
	kill "$ARCHIVE"
	await "$ARCHIVE" "$WORK/archive.log"
	assert_success
	assert_count 2 '^snapshot .* saved'
	oldest=$(find "$STORE/log" -type f -printf '%f\n' | cut -d _ -f 6 | sort | sed -n 1p)
	assert [ "${oldest%.log}" -gt $(($(fast_now) - 10 * DAY)) ] # a week, and back to its base

	RANDOM=$seed
	for kind in time revision; do
		check_point old-key old $kind
		check_point new-key new $kind
		check_point outage new $kind
	done

	NO_ARCHIVE=yes fast_pass 1 $((9 * DAY)) # The archive is dead, and its segments are pruned.
	night
	run -0 ls -A "$STORE/log"
	refute_output
	run -3 fast status --nodes cp-1=127.0.0.1 --from "$STORE"
	assert_line --regexp "^alarm +the store should have etcd's WAL"
}
