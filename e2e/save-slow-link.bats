# On a slow link the snapshot is compressed on the node.  test_member_snapshot.c has more bad
# streams.
# shellcheck disable=SC2016,SC2154 # for inner shells; `run` sets $stderr

load lib/test
load servers/node

RATE=2000000 # bytes a second

setup_file() {
	local i
	node_start
	etcd_fill 1
	for i in {1..24}; do
		yes "value $i" | head -c 1000000 | etcdctl put "/registry/events/ns/text-$i" >/dev/null
	done
}

setup() { mkdir "$WORK/store"; }

# stub PROGRAM SCRIPT: on the node, for this test.
stub() {
	install /dev/stdin "$NODE/bin/$1" <<<"#!/bin/sh"$'\n'"$2"
	defer rm "$NODE/bin/$1"
}

# saves_by COMPRESSOR [FLAG...]: a whole snapshot is saved, and the line is cut before an
# uncompressed one.
saves_by() {
	node_door 10000000 cut $RATE
	run -0 on_node save "$WORK/store/s.db" --ssh-port "$DOOR" -v 1 "${@:2}"
	assert_line --partial "came compressed by $1"
	assert_equal "$(ls -A "$WORK/store")" $'s.db\ns.db.json'
	plugin verify "$WORK/store/s.db"
}

copies_by() { saves_by "$1" --member cp-1 --database "$NODE/etcd-data/member/snap/db"; }

@test "the node's zstd compresses the snapshot" { saves_by zstd; }

@test "etcd's gzip compresses it if the node's curl is of no use" {
	stub curl 'echo "no HTTP/2" >&2; exit 4'
	saves_by gzip
	assert_line --partial 'exit 4: no HTTP/2'
}

@test "after a compressor has died in the middle, the save begins again" {
	stub zstd 'head -c 6000000 | /usr/bin/zstd -c; kill -9 $$'
	saves_by gzip
}

@test "standard output cannot begin again: that is an error" {
	stub zstd 'head -c 6000000 | /usr/bin/zstd -c'
	node_door 10000000 cut $RATE
	run -1 sh -c '"$@" >/dev/null' sh "$PLUGIN" save - --nodes cp-1=127.0.0.1 --ssh-port "$DOOR"
	assert_line --regexp '^error: cp-1: .*zstd'
}

@test "diff --live begins again, too" {
	on_node save "$WORK/s.db"
	stub zstd 'head -c 6000000 | /usr/bin/zstd -c'
	node_door 10000000 cut $RATE
	run -0 on_node diff "$WORK/s.db" --live --ssh-port "$DOOR" -v 1
	assert_line --partial 'came compressed by gzip'
}

@test "a line that breaks under the compressed stream is an error, and nothing stays" {
	# a frame of 8 MiB that decompresses to nothing comes first
	stub zstd 'printf "P*M\30\0\0\200\0"; head -c 8388608 /dev/zero; exec /usr/bin/zstd -c'
	node_door 5000000 cut $RATE
	run -1 on_node save "$WORK/store/s.db" --ssh-port "$DOOR"
	assert_line --regexp '^error: cp-1: .*zstd'
	assert_equal "$(ls -A "$WORK/store")" ''
}

@test "the copy of a database file is compressed" { copies_by zstd; }

@test "a compressor that changes the copy of a database file is found out" {
	stub zstd 'sed "s/value 7/value 8/" | /usr/bin/zstd -c'
	copies_by gzip
	assert_line --regexp 'zstd: .*SHA-256'
}

@test "an upload begins again, too, and leaves nothing of its first try" {
	stub zstd 'head -c 20000000 | /usr/bin/zstd -c'
	node_door 10000000 cut $RATE
	run -0 on_node save --to "sftp://root@127.0.0.1:$SSH_PORT$WORK/store" --plaintext \
		--compress none --ssh-port "$DOOR" -v 1
	assert_line --partial 'came compressed by gzip'
	assert_equal "$(find "$WORK/store" -type f | wc -l)" 2
	plugin verify latest --from "$WORK/store"
}

@test "a slow save gives up before the writes of its time fill etcd's quota" {
	node_start
	etcd_fill 40 # far more than the buffers on the way can take
	seq -f 'put small-%0200g x' 100 | etcd_write # or each write would copy a large value
	etcdctl --command-timeout 60s defrag
	etcd_stop
	echo "--quota-backend-bytes=$((42 << 20))" >>"$NODE/etcd.flags"
	sed -i "/^    - etcd/a\    - $(tail -n 1 "$NODE/etcd.flags")" "$NODE"/etc/*/manifests/etcd.yaml
	etcd_start
	stub zstd 'exec /usr/bin/zstd --single-thread -c' # its threads would buffer all of it
	node_door 1000000000 cut 250000
	background "$WORK/writes" curl -s --rate 10/s --cacert "$NODE/pki/ca.crt" \
		--cert "$NODE/pki/server.crt" --key "$NODE/pki/server.key" \
		"https://127.0.0.1:$ETCD_PORT/v3/kv/put?[1-9999]" \
		-d "{\"key\": \"aw==\", \"value\": \"$(printf %04000d 0)\"}"
	run -1 on_node save "$WORK/store/s.db" --ssh-port "$DOOR"
	assert_line --regexp '^error: cp-1: .*given up.*quota of 42'
	assert_line --regexp '^hint: .*--direct'
	assert_equal "$(ls -A "$WORK/store")" ''
	etcdctl put still works
}
