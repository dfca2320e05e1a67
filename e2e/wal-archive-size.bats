# An archive of 2,000 segments, which the real `archive` has shipped under a fast clock.  The tests
# count requests; e2e/bench/archive-size has the times.

load lib/test
load servers/node
load lib/fast-clock
load lib/large-archive

setup_file() {
	export BATS_NO_PARALLELIZE_WITHIN_FILE=true # they share the list of requests
	node_start --unsafe-no-fsync
	large_archive_start $((4 * 3600))
	fast_pass 900 6
	end_process "$ARCHIVE" # the next one must merge what this one leaves
	large_archive_ship
	fast_pass 1100 6
	etcdctl put /registry/marks/last committed
	etcdctl snapshot save "$SHARED/true.db"
	fast_pass 3 6
	large_archive_end 0
	export REVISION
	REVISION=$("$ETCD/etcdutl" hashkv "$SHARED/true.db" -w json | jq .hashRevision)
}

setup() { : >"$REQUESTS"; }

assert_requests() { (($(requests "$1") <= $2)) || fail "$(requests "$1") times $1, not $2"; }
count_segments() { find "$1/log" -type f | wc -l; }
hash_of() { "$ETCD/etcdutl" hashkv "$1" -w json | jq -e '[.hash, .hashRevision]'; }

# recover STORE TARGET [ADDRESS]: of the node; by default nobody answers.
recover() {
	run -0 plugin save "$WORK/at.db" --at "$2" --from "s3://bucket/$1" --identity "$KEY" \
		--nodes "cp-1=${3:-127.0.0.9}" --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
}

@test "each hour is one segment, also that in which the archiver was killed" {
	(($(count_segments "$BUCKET/small") > 1900))
	(($(count_segments "$STORE") < 520)) # the last 50 minutes
	recover merged "$REVISION"
	assert_equal "$(hash_of "$WORK/at.db")" "$(hash_of "$SHARED/true.db")"
	assert_requests . 600
	assert_requests LIST 2
}

@test "small segments alone are fetched once each, over few connections" {
	recover small "$REVISION"
	assert_equal "$(hash_of "$WORK/at.db")" "$(hash_of "$SHARED/true.db")"
	assert_requests 'GET .*\.log' "$(count_segments "$BUCKET/small")"
	assert_requests CONNECT 70
}

@test "what the node has is not fetched" {
	recover small last 127.0.0.1
	assert_output --partial 'same HashKV as cp-1'
	assert_requests 'GET .*\.log' 3
	: >"$REQUESTS"
	run -0 on_node history --since 5h --from s3://bucket/small --identity "$KEY" -q
	assert_requests 'GET .*\.log' 3
}

@test "history reads the large segments up to its time, and list reads none" {
	run -0 --separate-stderr plugin history --from s3://bucket/both --identity "$KEY" -o json \
		--since 130m --until 120m
	assert_json '.complete and (.items | length | . > 90 and . < 110)'
	assert_requests . 30
	: >"$REQUESTS"
	run -0 plugin list --from s3://bucket/merged --check
	assert_requests LIST 2
	assert_requests '\.log' 0
}

@test "prune removes in batches what the archiver has merged but may not delete" {
	cp -al "$BUCKET/both" "$BUCKET/pruned"
	run -0 plugin prune --from s3://bucket/pruned --keep-last 1
	(($(count_segments "$BUCKET/pruned") < 520))
	assert_requests . 30
	recover pruned "$REVISION"
	assert_equal "$(hash_of "$WORK/at.db")" "$(hash_of "$SHARED/true.db")"
}
