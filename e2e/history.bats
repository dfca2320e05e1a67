# `history` over the WAL of a real etcd.  orchestrator/wal/test has the WALs that are hard to get.
# bats file_tags=short

load lib/test
load servers/node

load_etcd() { e2e/programs/etcd/load.py "$@"; }

# The snapshot has keys, leases and an alarm.  The WAL's last write is not marked as committed.
agrees_with_etcd() {
	node_start --unsafe-no-fsync
	load_etcd random 1 110
	on_node save "$WORK/s.db" --allow-degraded
	load_etcd random 2 1500
	etcdctl put last write
	load_etcd changes "$(jq .snapshot.revision "$WORK/s.db.json")" | sort >"$WORK/want"
	assert [ "$(wc -l <"$WORK/want")" -gt 500 ]
	etcd_stop
	on_node history --snapshot "$WORK/s.db" -o json >"$WORK/got"
	assert_json .complete "$WORK/got"
	jq -r '.items[] | select(.revisionEstimated | not) | "\(.revision) \(.change) \(.name)"' \
		"$WORK/got" | sort | diff - "$WORK/want"
}

@test "each change has the revision and effect that etcd gave it, also after kill -9" {
	agrees_with_etcd
}

# bats test_tags=long
@test "the same with the oldest etcd" {
	NODE_ETCD=$OLD_ETCD
	agrees_with_etcd
}

@test "it finds its snapshot in the store, prints the --at before a burst, and shows no value" {
	node_start
	etcdctl put /registry/secrets/shop/tls hidden
	on_node save --to "$WORK/store"
	load_etcd updates 1 1000000 # a Lease, for the time
	etcdctl del /registry/secrets/shop/tls
	etcdctl put /registry/secrets/shop/new hidden
	etcdctl del /registry/secrets/shop/new
	run -0 on_node history --from "$WORK/store" -v 6
	assert_line --regexp ' 4 +deleted +secrets +shop +tls$'
	assert_output --partial -- '--at 3'
	refute_output --partial hidden
	etcdctl put /registry/secrets/shop/tls back
	etcdctl put /registry/secrets/shop/tls wrong
	run -0 on_node history --from "$WORK/store"
	assert_line --regexp '^To undo only .* revert secrets/tls -n shop --at 7'
}

@test "if its snapshot is damaged, the one before it gives the exact revisions" {
	node_start
	etcdctl put /registry/secrets/shop/tls a
	on_node save --to "$WORK/store"
	sleep 1
	on_node save --to "$WORK/store"
	local snapshots=("$WORK"/store/*.db.zst)
	flip_bit "${snapshots[1]}" 100
	sleep 1
	etcdctl del /registry/secrets/shop/tls
	run -0 --separate-stderr on_node history --from "$WORK/store" --deleted -o json \
		--since "$(date -u +%FT%TZ)"
	assert_json '.items | map([.name, .atBefore]) == [["tls", 2]]'
	assert_stderr --partial "warning: ${snapshots[1]%.db.zst}"
}

@test "a deletion after the last renewal is listed however late, at a local time with its zone" {
	node_start
	etcdctl put /registry/secrets/shop/tls a
	load_etcd renew -600
	etcdctl del /registry/secrets/shop/tls
	TZ=EST5 run -0 on_node history --deleted --since 1m
	assert_line --regexp '^20[-0-9]+T[0-9:]+-05:00 .* deleted +secrets'
	assert_line --regexp "^warning: no Lease was renewed from .* until the WAL's end"
}

@test "without the key of the snapshot it still lists the changes" {
	node_start
	etcdctl put /registry/secrets/shop/tls a
	on_node save --to "$WORK/store" --encrypt-to "$(age-keygen 2>/dev/null | age-keygen -y)"
	etcdctl del /registry/secrets/shop/tls
	run -0 --separate-stderr on_node history --from "$WORK/store" --deleted -o json
	assert_json '.snapshot == null and (.items | map([.name, .atBefore]) == [["tls", null]])'
	assert_stderr --regexp '^warning: |.warning: '
}

@test "a snapshot needs its own WAL, which a restore has set aside" {
	node_start
	etcdctl put a old
	on_node save "$WORK/s.db"
	etcdctl put b old
	etcd_stop
	mv "$NODE/etcd-data/member" "$WORK/"
	etcd_start # with the same ids and term
	for key in x y z; do etcdctl put $key new; done
	run -1 on_node history --snapshot "$WORK/s.db"
	mkdir "$NODE/etcd-data/.before-1"
	mv "$WORK/member" "$NODE/etcd-data/.before-1/"
	run -0 --separate-stderr on_node history --snapshot "$WORK/s.db" -o json
	assert_json '.items | map(.name) == ["a", "b"]'
}

# With the second member, whose WAL is not there, only the database proves the last entry.
@test "the last write before a restore is listed, although the old WAL does not call it committed" {
	node_start
	etcdctl member add second --learner --peer-urls http://127.0.0.1:1
	etcdctl put a old
	on_node save "$WORK/s.db" --allow-degraded
	etcdctl del a
	etcdctl defrag # commits the database
	etcd_stop
	mkdir "$NODE/etcd-data/.before-1"
	mv "$NODE/etcd-data/member" "$NODE/etcd-data/.before-1/"
	run -0 --separate-stderr on_node history --snapshot "$WORK/s.db" --deleted -o json
	assert_json '.items | map(.name) == ["a"]'
}

@test "it stops at damage and says so; no WAL at all is an error" {
	local wal
	node_start
	for key in before damaged after; do etcdctl put $key x; done
	etcd_stop
	wal=$(ls "$NODE"/etcd-data/member/wal/*.wal)
	flip_bit "$wal" "$(head -c 100000 "$wal" | grep -abo damaged | cut -d : -f 1)"
	run -0 --separate-stderr on_node history -o json
	assert_json '(.complete | not) and (.items | map(.name) == ["before"])'
	assert_stderr --partial "${wal##*/}"
	rm "$wal"
	run -1 on_node history
}

@test "a time that makes no sense is refused before any login" {
	run -2 plugin history --since 1234
	run -2 plugin history --until 2999-01-01T00:00:00Z
	run -2 plugin history --since 1h --until 2h
	run -2 plugin history pods/
}
