# --at against three real members under a random load, with faults.  Each is a node of its own.
# SEED=N repeats a load; the faults come when they come.

load lib/test
load servers/node

STORE=$WORK/store
NODES=cp-1=127.0.0.1,cp-2=127.0.0.2,cp-3=127.0.0.3

# member_start N, member_kill N, member_ctl N ARGUMENT...
member_start() {
	local flags
	mapfile -t flags <"$WORK/$1/flags"
	background "$WORK/$1/log" "$NODE_ETCD/etcd" "${flags[@]}"
	MEMBERS[$1]=$PID
}
member_kill() { end_process "${MEMBERS[$1]}"; }
member_ctl() { "$NODE_ETCD/etcdctl" --endpoints "127.0.0.1:$((PORT + $1))" "${@:2}"; }
member_says() { member_ctl "$1" endpoint status -w fields | sed -n "s/^\"$2\" : //p"; }

all_well() { for n in 1 2 3; do member_ctl $n endpoint health || return; done; }
leader() {
	local n
	wait_for 60 "all members" all_well
	for n in 1 2 3; do
		[[ $(member_says "$n" MemberID) != "$(member_says "$n" Leader)" ]] || break
	done
	echo "$n"
}

# members_start DIR-OF-ETCD FLAG...
members_start() {
	local n peers=()
	NODE_ETCD=$1 PORT=$(free_port 7) SSH_PORT=$PORT SEED=${SEED:-39}
	need_etcd "$NODE_ETCD"
	for n in 1 2 3; do peers+=("cp-$n=http://127.0.0.$n:$((PORT + 3 + n))"); done
	for n in 3 2 1; do
		NODE=$WORK/$n
		mkdir -p "$NODE"/{bin,etc/kubernetes/manifests,etc-work}
		printf '%s\n' --name=cp-$n "--data-dir=$NODE/data" --unsafe-no-fsync=true \
			--{advertise,listen}-client-urls="http://127.0.0.1:$((PORT + n))" \
			--{initial-advertise,listen}-peer-urls="${peers[n - 1]#*=}" \
			"--initial-cluster=$(IFS=, && echo "${peers[*]}")" "${@:2}" >"$NODE/flags"
		# shellcheck disable=SC2046 # a flag a line
		node_manifest etcd "${NODE_ETCD##*-}-0" $(<"$NODE/flags")
		member_start $n
		((n == 3)) || cp "$WORK/$((n + 1))"/{user,user.pub,known_hosts} "$NODE"
		SSH_HOST=127.0.0.$n sshd_start
	done
	wait_for 60 "all members" all_well
	mkdir "$STORE"
	load_with 30
	plugin save --nodes $NODES --to "$STORE"
}

load_with() { e2e/servers/load.py $((SEED++)) "$1" $((PORT + 1)) $((PORT + 2)) $((PORT + 3)); }

# under_load COMMAND...: runs it meanwhile, and then keeps a snapshot to compare with.
under_load() {
	background "$WORK/load" e2e/servers/load.py $((SEED++)) 200 $((PORT + 1)) $((PORT + 2)) \
		$((PORT + 3))
	local load=$PID
	"$@"
	wait "$load"
	member_ctl "$(leader)" snapshot save "$WORK/later-$SEED.db"
}

# move_leader FROM TO
move_leader() {
	# an election may have come first
	member_ctl "$1" move-leader "$(printf %x "$(member_says "$2" MemberID)")" || true
}
crash() {
	local n
	for n; do member_kill "$n"; done
	for n; do member_start "$n"; done
}

# Its file keeps entries that never happened, below its later commit index: it catches up by a
# snapshot.  It is the first member, whose WAL is read first.
depose_leader() {
	local n
	while n=$(leader) && ((n != 1)); do move_leader "$n" 1; done
	member_kill 2
	member_kill 3
	seq 8 | xargs -P 8 -I % "$NODE_ETCD/etcdctl" --endpoints "127.0.0.1:$((PORT + 1))" \
		--command-timeout 1s put /never/% x || true
	member_kill 1
	member_start 2
	member_start 3
	load_with 100
	member_start 1
	wait_for 60 "it to catch up" grep -q 'applied snapshot' "$WORK/1/log"
}

state_of() {
	plugin inspect --hashes -o json "$1" | jq -ec '.. | select(.hashKV? and .leases?) |
		{revision, compactRevision, hashKV, leases}'
}

assert_replays_are_exact() {
	local later want n
	echo "SEED=${SEED:-39}"
	members_start "$@"
	n=$(leader)
	under_load move_leader "$n" $((n % 3 + 1))
	under_load crash "$(leader)"
	depose_leader
	under_load true
	under_load crash 1 2 3
	for later in "$WORK"/later-*.db; do
		want=$(state_of "$later")
		run -0 plugin save "$later.replayed" --at "$(jq .revision <<<"$want")" --from "$STORE" \
			--nodes $NODES --etcd "$NODE_ETCD/etcd"
		assert_equal "$(state_of "$later.replayed")" "$want"
		[[ $(jq .compactRevision <<<"$want") = 0 ]] ||
			assert [ "$(stat -c %s "$later.replayed")" -le "$(stat -c %s "$later")" ]
	done

	# only the WALs are left, and nothing marks the last write as committed
	want=$(member_ctl 1 put /acknowledged yes -w json | jq .header.revision)
	for n in 1 2 3; do member_kill $n; done
	rm "$WORK"/?/data/member/snap/db
	run -0 plugin save "$WORK/last.db" --at last --from "$STORE" --nodes $NODES \
		--etcd "$NODE_ETCD/etcd"
	assert [ "$(state_of "$WORK/last.db" | jq .revision)" -ge "$want" ]
}

@test "replays equal later snapshots in revision, HashKV and leases: etcd 3.7" {
	assert_replays_are_exact "$ETCD" --snapshot-count=50 --snapshot-catchup-entries=10
}

# bats test_tags=long
@test "replays equal later snapshots in revision, HashKV and leases: etcd 3.5" {
	assert_replays_are_exact "$OLD_ETCD" --snapshot-count=50 \
		--experimental-snapshot-catchup-entries=10
}
