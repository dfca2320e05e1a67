# drill --local: real snapshots, restored by real etcds.  No test may leave a file or a member.

load lib/test
load servers/node

setup_file() {
	need_etcd "$ETCD" "$OLD_ETCD"
	node_start
	etcdctl put /registry/secrets/default/s only-the-cluster-knows-this
	etcdctl put /registry/pods/default/p one
	etcdctl put /registry/pods/default/p two
	etcdctl compact 3 --physical
	mkdir "$SHARED/store"
	on_node save "$SHARED/store/s.db"
	HASHKV=$(printf %08x "$(etcdctl endpoint hashkv -w json | jq '.[0].HashKV.hash')")
	export HASHKV
}

setup() {
	cp -r "$SHARED/store" "$WORK/"
	mkdir "$WORK/scratch"
	SNAPSHOT=$WORK/store/s.db PORT=$(free_port 6)
	FLAGS=(--local --scratch "$WORK/scratch" --port-base "$PORT"
		--etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl")
	defer nothing_left
}

drill() { plugin drill "$SNAPSHOT" "${FLAGS[@]}" "$@"; }
members() { pgrep -f -- "--data-dir=$WORK/scratch" || true; }
members_are() { [[ $(members | wc -l) = "$1" ]]; }
nothing_left() { assert_equal "$(ls -A "$WORK/scratch")$(members)" ''; }

# wrap PROGRAM SCRIPT: the drill gets an etcd or etcdutl that runs this first.
wrap() {
	printf '#!/bin/bash\n%s\nexec %q "$@"\n' "$2" "$ETCD/$1" >"$WORK/$1"
	chmod +x "$WORK/$1"
	FLAGS+=("--$1" "$WORK/$1")
}

# stall MEMBER: members whose names begin so only sleep.
stall() { wrap etcd "[[ \$* != *--name=$1* ]] || exec -a '--data-dir=$WORK/scratch' sleep 400"; }

# drill_stalls: starts a drill of three members, which waits for the third.
drill_stalls() {
	stall drill-3
	background "$WORK/log" env --default-signal=INT "$PLUGIN" -v1 drill "$SNAPSHOT" "${FLAGS[@]}" \
		--members 3
	wait_for 60 "the members" grep -q ' start-drill$' "$WORK/log"
	wait_for 10 "three members" members_are 3
}

# drill_after SCRIPT: a drill with mounts of its own, which the script makes.
drill_after() {
	timeout 400 unshare -m sh -ec "$1"'; exec "$@"' sh "$PLUGIN" drill "$SNAPSHOT" "${FLAGS[@]}"
}

# with_memory MIB: prints a script for drill_after.
with_memory() {
	sed "s/^MemAvailable:.*/MemAvailable: $(($1 * 1024)) kB/" /proc/meminfo >"$WORK/meminfo"
	echo "mount --bind $WORK/meminfo /proc/meminfo"
}

# own_etcd: an empty etcd for this test.  SNAPSHOT is then a file that has yet to be saved.
own_etcd() {
	node_prepare
	etcd_start
	SNAPSHOT=$WORK/own.db
}

assert_status() {
	run -0 plugin list --from "$WORK/store"
	assert_line --regexp "^s.db .* $1 "
}

@test "a drill finds etcd on the PATH, proves the live HashKV, and shows no Secret" {
	PATH=$ETCD:$PATH run -0 plugin drill "$SNAPSHOT" "${FLAGS[@]:0:5}" -o wide
	assert_line --regexp "^HashKV +$HASHKV at revision 4,"
	assert_line --regexp '^write .*revision 5,'
	refute_output --regexp 'only-the-cluster-knows|different minor version'
	assert_json ".ok and .snapshot.sha256 == \"$(sha256 "$SNAPSHOT")\"" "$SNAPSHOT.drill.json"
	assert_status drilled
}

@test "it starts as many members as the metadata names, and each has the data" {
	jq 'del(.signature) | .cluster.members |= [.[0] + (range(3) | {name: "m\(.)", node: "n\(.)",
		id: "000000000000000\(. + 1)", peerURLs: ["http://192.0.2.\(. + 1):2380"]})]' \
		"$SHARED/store/s.db.json" >"$SNAPSHOT.json"
	run -0 drill --no-report --report "$WORK/run.json"
	assert_json "[.members[] | select(.foundID == .expectedID).hashKV] ==
		[range(3) | \"$HASHKV\"]" "$WORK/run.json"
	assert_status ok
}

@test "--report replaces no file" {
	echo mine >"$WORK/run.json"
	run -1 drill --report "$WORK/run.json"
	assert_equal "$(<"$WORK/run.json")" mine
}

@test "an older etcd can drill it, with a warning" {
	run -0 drill --etcd "$OLD_ETCD/etcd" --etcdutl "$OLD_ETCD/etcdutl" -o wide
	assert_line --regexp "^HashKV +$HASHKV "
	assert_line --regexp "^warning: .*different minor version.* ${OLD_ETCD##*-}"
}

@test "a lease that expires before the last member starts is no mismatch" {
	own_etcd
	lease=$(etcdctl lease grant 10 | cut -d ' ' -f 2)
	etcdctl put --lease "$lease" /registry/masterleases/a soon-gone
	etcdctl snapshot save "$SNAPSHOT"
	wrap etcd "[[ \$* != *--name=drill-3* ]] ||
		until $ETCD/etcdctl --endpoints https://127.0.0.1:$PORT --insecure-skip-tls-verify \
			--cert $WORK/scratch/*/drill.crt --key $WORK/scratch/*/drill.key \
			get /registry/masterleases/a -w json | jq -es '.[0].header.revision == 3'
		do sleep 1; done"
	run -0 drill --members 3 -o wide
	assert_line --regexp '^HashKV .* at revision 2,'
	assert_line --regexp '^read .*revision 3,'
}

@test "a snapshot with a learner and with authentication passes" {
	own_etcd
	etcdctl member add learns --learner --peer-urls http://127.0.0.1:1
	etcdctl user add root --new-user-password x
	etcdctl user grant-role root root
	etcdctl auth enable
	etcdctl --user root:x snapshot save "$SNAPSHOT"
	run -0 drill -o wide
	assert_line --regexp '^voters +1,'
	assert_line --regexp '^write '
}

@test "a snapshot with an alarm is refused" {
	own_etcd
	raise_alarm NOSPACE
	etcdctl snapshot save "$SNAPSHOT"
	run -1 drill
	assert_output --partial 'active alarms: NOSPACE'
}

@test "it works as in a container: an empty PATH, and etcd on a noexec mount" {
	run -0 drill_after "mount --bind -o noexec $ETCD $ETCD; export PATH=/nowhere"
}

@test "a port that is taken is refused" {
	run -1 drill --port-base "$ETCD_PORT"
	assert_output --regexp "port $ETCD_PORT .*in use"
}

# A member needs 256 MiB and its database, and 128 MiB are kept for the rest of the machine.
@test "too little memory is refused, and a scratch directory on tmpfs counts as memory" {
	run -1 drill_after "$(with_memory 384)"
	assert_line --regexp '^error: 256Mi of memory'
	run -0 drill_after "$(with_memory 448)"
	run -1 drill_after "$(with_memory 448); mount -t tmpfs -o size=1g tmpfs $WORK/scratch"
	assert_line --regexp "^error: 320Mi of memory.*$WORK/scratch"
}

@test "too little room in the scratch directory is refused" {
	run -1 drill_after "mount -t tmpfs -o size=8m tmpfs $WORK/scratch"
	assert_line --regexp "^error: $WORK/scratch/.* free"
}

@test "a snapshot that rots after its drill starts no member, and is no longer drilled" {
	run -0 drill
	flip_bit "$SNAPSHOT" $(($(stat -c %s "$SNAPSHOT") - 1))
	run -6 drill
	refute_output --partial ' the snapshot into '
	assert_json '.ok == false' "$SNAPSHOT.drill.json"
	assert_status ok
}

@test "a member with other data fails the drill" {
	own_etcd
	for value in one two three; do etcdctl put /registry/pods/default/p $value; done
	etcdctl compact 3 --physical
	etcdctl snapshot save "$WORK/other.db"
	SNAPSHOT=$WORK/store/s.db
	wrap etcdutl "[[ \$2 != restore ]] || set -- \$1 \$2 $WORK/other.db \"\${@:4}\""
	run -1 drill
	assert_line --regexp '^error: drill-1: prove-drill: .*differs'
	assert_json '.ok == false' "$SNAPSHOT.drill.json"
}

@test "a member that exits: its error is shown, and the snapshot is not blamed" {
	# shellcheck disable=SC2016 # for the wrapper
	wrap etcd '[[ $1 = --version ]] || set -- "$@" --heartbeat-interval=0'
	run -1 drill --report "$WORK/run.json"
	assert_line --regexp '^error: .*start-drill: .*heartbeat-interval'
	assert_json '.outcome == "undone" and
		[.steps[] | select(.failed).name] == ["start-drill"]' "$WORK/run.json"
	assert [ ! -e "$SNAPSHOT.drill.json" ]
}

@test "a member has a memory limit, and the error says when it is reached" {
	wrap etcd "[[ \$1 = --version ]] || $(memory_probe 400 600) >$WORK/limit"
	run -0 drill
	assert_equal "$(<"$WORK/limit")" limited
	# shellcheck disable=SC2016 # for the wrapper
	wrap etcd '[[ $1 = --version ]] || { echo "fatal error: out of memory"; seq 9; exit 2; }'
	run -1 drill
	assert_line --regexp "^error: .*the drill's etcd at its limit of 512 MiB"
}

@test "--timeout ends a drill whose member never answers" {
	stall drill-1
	run -1 drill --timeout 10s
	assert_line --regexp '^error: .*start-drill: .*timed out'
}

@test "a good drill whose report cannot be kept exits with 3" {
	mkdir -p "$SNAPSHOT.drill.json/in-the-way"
	run -3 drill
	assert_line --regexp '^drilled '
}

@test "nobody gets in without the drill's key, which only its owner can read" {
	drill_stalls
	directory=$(echo "$WORK"/scratch/*) url=https://127.0.0.1:$PORT/version
	wait_for 60 "a member" \
		curl -fsk -m 5 --cert "$directory/drill.crt" --key "$directory/drill.key" "$url"
	run ! curl -fsk -m 5 "$url"
	run ! curl -fs -m 5 "${url/https/http}"
	assert_equal "$(stat -c %a "$directory" "$directory/drill.key" | xargs)" '700 600'
	kill -TERM "$PID"
	await "$PID" "$WORK/log"
	assert_failure 130
}

@test "Ctrl-C, again and again, leaves nothing" {
	drill_stalls
	for _ in 1 2 3; do kill -INT "$PID" && sleep 0.02; done || true
	await "$PID" "$WORK/log"
	assert_failure 130
}

@test "members die with a killed drill, and only then does the next drill remove its directory" {
	drill_stalls
	directory=$(echo "$WORK"/scratch/*)
	run -0 drill --port-base "$(free_port 2)"
	assert [ -d "$directory" ]
	end_process "$PID"
	wait_for 30 "the members to die" members_are 0
	assert [ -d "$directory" ]
	run -0 drill
	nothing_left
}
