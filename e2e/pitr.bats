# --at on a node with a real etcd: where the replay runs, and what is refused.

load lib/test
load servers/node

STORE=$WORK/store
KEY=/registry/configmaps/ns/c

setup() {
	node_start
	node_restorable
	mkdir "$STORE" "$WORK/tmp"
	export TMPDIR=$WORK/tmp
	etcdctl put "$KEY-saved" 1
	on_node save --to "$STORE"
	REVISION=$(write kept)
	write lost
}

# write NAME: prints the revision.
write() { etcdctl put "$KEY-$1" 1 -w json | jq .header.revision; }

# recovered AT FLAG...: into $WORK/recovered.db.  This node has no image to take an etcdutl from.
recovered() {
	rm -f "$WORK"/recovered.db*
	on_node save "$WORK/recovered.db" --from "$STORE" --etcdutl "$ETCD/etcdutl" --at "$@"
}
# added: prints the objects that the recovery point has, and the snapshot has not.
added() {
	{ plugin diff "$STORE"/*.db.zst "$WORK/recovered.db" -q -o name || echo unreadable; } |
		sed 's/.*c-//' | xargs
}

assert_nothing_left() {
	assert_equal "$(ls -A "$TMPDIR"; in_node find /etc/kubernetes -name '*replay*')" ''
}

# renew_lease [OFFSET]: in a later second, by a clock that is off by so many seconds.
renew_lease() { sleep 1 && e2e/programs/etcd/load.py renew "${1:-0}"; }

# shim PROGRAM SCRIPT: on the node, the script runs before that program.
shim() {
	printf '#!/bin/sh\n%s\nexec /usr/bin/%s "$@"\n' "$2" "$1" >"$NODE/bin/$1"
	chmod +x "$NODE/bin/$1"
}

@test "a revision is built on the node or here, is an ordinary snapshot, and leaves nothing" {
	run -0 recovered "$REVISION"
	assert_output --partial 'on cp-1'
	assert_equal "$(added)" kept
	plugin verify "$WORK/recovered.db"
	run -0 recovered last --etcd "$ETCD/etcd"
	assert_output --partial 'on the local machine'
	assert_equal "$(added)" 'kept lost'
	assert_nothing_left
}

@test "the plan shows what is kept and lost, and that a member agrees; --plan holds it" {
	local restore=(on_node restore --from "$STORE" --etcd "$ETCD/etcd" --dry-run=server)
	run -0 "${restore[@]}" --at "$REVISION"
	assert_line --regexp 'same HashKV as cp-1'
	assert_line --regexp 'last kept .*c-kept'
	assert_line --regexp 'first lost .*c-lost'
	"${restore[@]}" --at "$REVISION" -o yaml >"$WORK/plan"
	"${restore[@]}" --at "$REVISION" --plan "$WORK/plan"
	run -1 "${restore[@]}" --at last --plan "$WORK/plan"
}

@test "restore --at and diff --live --at log in to the node once" {
	local before
	logins() { grep -c '^Accepted publickey' "$NODE/sshd.log"; }
	before=$(logins)
	run -0 on_node restore --at "$REVISION" --from "$STORE" --dry-run=server \
		--etcdutl "$ETCD/etcdutl"
	assert_output --partial 'entries on cp-1'
	assert_equal "$(($(logins) - before))" 1
	on_node diff --live --at "$REVISION" --from "$STORE" --etcd "$ETCD/etcd"
	assert_equal "$(($(logins) - before))" 2
}

@test "diff takes a point in time" {
	run -0 --separate-stderr on_node diff --live --at "$REVISION" --from "$STORE" -o name \
		--etcd "$ETCD/etcd"
	assert_output configmaps/ns/c-lost
}

@test "if the newest snapshot is damaged, the one before it serves; less than it has needs a flag" {
	local newest
	sleep 1 # for another name
	newest=$STORE/$(on_node save --to "$STORE" -o name).db.zst
	flip_bit "$newest" 300
	run -0 recovered "$((REVISION + 1))" --etcd "$ETCD/etcd"
	assert_line --regexp '^warning: .*the snapshot before it'
	etcd_stop
	rm -r "$NODE/etcd-data"
	run -1 recovered last
	assert_line --regexp '^hint: .*--allow-incomplete'
	run -0 recovered last --allow-incomplete
	assert_output --partial "the recovery point is revision $((REVISION - 1)),"
}

@test "a key that the nodes lack is refused, and the last --at that fits is named" {
	local restore=(on_node restore --from "$STORE" --etcd "$ETCD/etcd" --dry-run=server)
	local secret=/registry/secrets/ns/s fits=$((REVISION + 1))
	etcdctl put $secret k8s:enc:aescbc:v1:new:first
	etcdctl put $secret k8s:enc:aescbc:v1:new:second
	etcdctl compact $((fits + 2)) # only the WAL tells when the key was first used
	run -1 "${restore[@]}" --at last
	assert_line --regexp '^error: cp-1 would lack .*k8s:enc:aescbc:v1:new,'
	assert_line --regexp "^hint: .* --at $fits,"
	run -0 "${restore[@]}" --at $fits
}

@test "with little memory a long WAL goes in rounds" {
	etcd_fill 20
	write after
	shim cat '[ "$1" != /proc/meminfo ] || exec echo MemAvailable: 1 kB'
	run -0 recovered last -v 6
	assert_count 3 ' mv -T .*/round-[0-9]/member/wal/'
	assert_equal "$(added)" 'after kept lost'
	assert_nothing_left
}

@test "without room, or with an etcd that ends early, nothing is recovered or left behind" {
	run -1 recovered last --etcd /bin/true
	assert_line --regexp '^error: .*stopped at entry'
	shim df 'printf "Avail\n1000\n"; exit'
	run -1 recovered last
	assert_line --regexp '^hint: .*--etcd FILE'
	assert_nothing_left
	assert [ ! -e "$WORK/recovered.db" ]
}

@test "a target before the snapshot or in the future is refused" {
	run -2 recovered 1
	run -2 recovered 1h
	run -2 recovered 2099-01-01T00:00:00Z
}

@test "beside signed snapshots an unsigned one is no base, even if it is the only one before" {
	local metadata
	metadata=$(echo "$STORE"/*.json)
	jq 'del(.signature)' "$metadata" >"$WORK/unsigned"
	sleep 1 # for another name
	on_node save --to "$STORE"
	cp "$WORK/unsigned" "$metadata"
	run -2 recovered "$REVISION"
}

@test "a CORRUPT alarm in the WAL does not speak against the replay" {
	raise_alarm CORRUPT
	run -0 on_node restore --at last --from "$STORE" --etcd "$ETCD/etcd" --dry-run=server
	assert_line --regexp 'alarms .*CORRUPT'
	assert_line --regexp 'last kept .*c-kept'
}

@test "at a damaged record it stops, and asks; --yes is no answer" {
	local log=$NODE/etcd-data/member/wal/0000000000000000-0000000000000000.wal
	write after
	etcd_stop
	flip_bit "$log" "$(grep -abo c-lost "$log" | cut -d : -f 1)"

	run -1 recovered $((REVISION + 2)) --etcd "$ETCD/etcd"
	assert_line --regexp "^hint: .*--at [0-9]+\$"
	run -0 at_terminal yes save "$WORK/recovered.db" --nodes cp-1=127.0.0.1 --from "$STORE" \
		--etcd "$ETCD/etcd" --at $((REVISION + 2))
	assert_regex "[$(added)]" '^.(kept)?.$'
	rm "$NODE/etcd-data/member/snap/db"
	run -1 on_node restore --at last --from "$STORE" --etcd "$ETCD/etcd" --yes
	assert_line --regexp '^error: .*out of reach'
}

@test "the WAL of another timeline is not replayed, although it has the same ids" {
	etcd_stop
	rm -r "$NODE/etcd-data"
	etcd_start
	write other-1 && write other-2 && write other-3
	run -1 recovered "$REVISION" --etcd "$ETCD/etcd"
	assert_line --regexp '^error: .*out of reach'
}

# restore_by_hand TOKEN: begins a timeline from the data in $WORK/before, and saves a snapshot.
restore_by_hand() {
	local peer
	peer=$(sed -n 's/^--initial-advertise-peer-urls=//p' "$NODE/etcd.flags")
	"$ETCD/etcdutl" snapshot restore "$WORK/before/member/snap/db" --skip-hash-check --name cp-1 \
		--data-dir "$NODE/etcd-data" --initial-cluster "cp-1=$peer" --initial-cluster-token "$1" \
		--initial-advertise-peer-urls "$peer"
	etcd_start
	sleep 1 # for another name
	on_node save --to "$STORE"
}

@test "a revision of two timelines is refused, and each --at that is printed gives its own state" {
	local at hinted
	etcdctl defrag # commits the database
	cp -a "$NODE/etcd-data" "$WORK/before"
	REVISION=$(write old)
	etcd_stop
	mv "$NODE/etcd-data" "$WORK/old"
	restore_by_hand restored
	mv "$WORK/old" "$NODE/etcd-data/.before-1"
	assert_equal "$(write new)" "$REVISION"
	etcdctl del "$KEY-new"
	has() { plugin inspect "$WORK/recovered.db" -o json | grep -oE 'c-(old|new)' | sort -u; }

	run -1 recovered "$REVISION"
	assert_line --regexp '^error: .*names two states'
	hinted=$(grep -oE "$REVISION@[^,;]+" <<<"$output" | head -n 1)
	recovered "$hinted" --etcd "$ETCD/etcd"
	assert_equal "$(has)" c-old
	at=$(on_node history --from "$STORE" --deleted -o json | jq -r '.items[0].atBefore')
	recovered "$at" --etcd "$ETCD/etcd"
	assert_equal "$(has)" c-new
}

@test "a restore bumps its revisions above those of a timeline that was rolled back" {
	etcdctl snapshot save "$WORK/now.db"
	"$ETCD/etcdutl" snapshot restore "$WORK/now.db" --data-dir "$NODE/etcd-data/.before-1" \
		--bump-revision 5000000 --mark-compacted
	run -0 on_node restore latest --from "$STORE" --dry-run=server -o wide
	assert_line --regexp 'revisions +bumped by 600000[0-9]'
}

@test "after a rollback a time is found in the timeline that goes on" {
	local data=$NODE/etcd-data time
	etcd_stop
	mv "$data" "$WORK/before"
	restore_by_hand restored
	etcd_stop
	rm -r "$data"
	mv "$WORK/before" "$data"
	etcd_start
	write after
	renew_lease
	renew_lease
	time=$(date -u +%FT%TZ)
	renew_lease
	renew_lease

	run -0 recovered "$time" --etcd "$ETCD/etcd"
	run -0 plugin inspect "$WORK/recovered.db" -o json
	assert_output --partial c-after
}

@test "a time is not passed if the node's clock is behind; the plan has zone, day and age" {
	local time
	shim date 'set -- -d "4 seconds ago" "$@"'
	renew_lease -4
	renew_lease -4
	sleep 4
	time=$(TZ=EST5 date +%FT%T%:z)
	sleep 1
	etcdctl del "$KEY-saved"
	for _ in 1 2 3 4 5; do renew_lease -4; done
	TZ=EST5 run -0 on_node restore --at "$time" --from "$STORE" --etcd "$ETCD/etcd" --dry-run=server
	assert_line --regexp 'first lost .*c-saved in ns deleted|^ +20.*c-saved in ns deleted'
	refute_line --regexp 'last kept .*deleted'
	assert_line --regexp '^warning: the clock of cp-1 is [0-9]+ s behind'
	assert_line --regexp "target +$time \\([A-Za-z]+day, EST, [0-9ms]+ ago\\)"
}

@test "a snapshot that the nodes' clocks put too near the time makes way for the one before it" {
	local time
	shim date 'set -- -d "600 seconds ago" "$@"'
	for _ in 1 2 3; do renew_lease -600; done
	sleep 1
	on_node save --to "$STORE"
	sleep 1
	time=$(date -u +%FT%TZ)
	for _ in 1 2 3; do renew_lease -600; done
	run -0 recovered "$time"
	assert_line --regexp '^warning: .*before the snapshot; going on with the snapshot before it'
}

@test "last takes the member's database if the WAL is lost, or the store" {
	etcdctl defrag # commits the database
	etcd_stop
	rm -r "$NODE/etcd-data/member/wal"
	run -0 recovered last
	assert_line --partial 'the database of cp-1'
	assert_equal "$(added)" 'kept lost'
	STORE=$WORK/nowhere run -0 recovered last
	assert_line --regexp '^warning: .*looking for a member'
}

@test "last does not settle for a member's database that is older than a snapshot out of reach" {
	etcd_stop
	cp -a "$NODE/etcd-data" "$WORK/stale"
	etcd_start
	write later
	rm "$STORE"/*.json "$STORE"/*.db.zst
	on_node save --to "$STORE"
	flip_bit "$STORE"/*.db.zst 300
	etcd_stop
	rm -r "$NODE/etcd-data"
	mv "$WORK/stale" "$NODE/etcd-data"
	run -1 recovered last
	assert_line --regexp '^error: .*has later changes'
	run -0 recovered last --allow-incomplete --etcd "$ETCD/etcd"
}

@test "last does not advise to give up a member's database that could not be read" {
	etcdctl defrag # commits the database
	etcd_stop
	rm -r "$NODE/etcd-data/member/wal"
	shim head 'case $* in *snap/db*) echo Input/output error >&2 && exit 1 ;; esac'
	run -1 recovered last
	assert_line --regexp '^hint: .*try again'
}

@test "a member whose data differs from the replay is not passed over in silence" {
	REVISION=$(etcdctl put "$KEY-odd" right-value -w json | jq .header.revision)
	etcdctl defrag # commits the database
	etcd_stop
	sed -i s/right-value/wrong-value/g "$NODE/etcd-data/member/snap/db"
	etcd_start
	run -1 recovered "$REVISION" --etcd "$ETCD/etcd"
	assert_line --regexp '^error: .*HashKV'
}

@test "the replay's etcd has a memory limit, on a node and on the local machine" {
	local probe
	probe="$(memory_probe 400 600) >>$WORK/limits"
	printf '#!/bin/sh\n%s\nexec %s "$@"\n' "$probe" "$ETCD/etcd" >"$WORK/etcd"
	chmod +x "$WORK/etcd"
	shim env "case \$* in *--unsafe-no-fsync*) $probe ;; esac"
	run -0 recovered last
	run -0 recovered last --etcd "$WORK/etcd"
	assert_equal "$(xargs <"$WORK/limits")" 'limited limited'
}

@test "Ctrl-C during the replay leaves nothing on the node" {
	shim env "case \$* in *--unsafe-no-fsync*) echo \$\$ >$WORK/runs && exec sleep 300 ;; esac"
	background "$WORK/log" env --default-signal=INT "$PLUGIN" save "$WORK/recovered.db" --at last \
		--nodes cp-1=127.0.0.1 --from "$STORE" --etcdutl "$ETCD/etcdutl"
	wait_for 60 "the replay" test -s "$WORK/runs"
	kill -INT "$PID"
	await "$PID" "$WORK/log"
	assert_equal "$status" 130
	assert_nothing_left
	wait_for 30 "its etcd to end" test ! -e "/proc/$(<"$WORK/runs")/exe"
}

@test "without the node's etcd CA, nothing from the store is replayed there unasked" {
	mv "$NODE/pki/ca.crt" "$WORK/ca.crt"
	run -1 recovered "$REVISION"
	assert_output --partial 'cannot be checked without the etcd CA of a node'
	run -0 recovered "$REVISION" --etcd "$ETCD/etcd"
	assert_equal "$(added)" kept
}

@test "last does not settle for the store when a node refuses the login" {
	run -1 recovered last --ssh-user nobody --etcd "$ETCD/etcd"
	assert_output --partial 'the nodes may have later changes than the store'
	run -0 recovered last --ssh-user nobody --etcd "$ETCD/etcd" --allow-incomplete
	assert_equal "$(added)" ''
}
