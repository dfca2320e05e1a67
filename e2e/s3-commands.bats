# The commands as a user gives them, with a real S3 server that checks signatures.
# bats file_tags=short

load lib/test
load servers/node

FIRST=s3://bucket/first # setup_file's snapshot
STORE=s3://bucket/test-${BATS_TEST_NUMBER:-}

# s3 PATH [CURL-FLAG...]: a signed request, without our code.
s3() {
	curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user AKTEST:SKTEST "${@:2}" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$AWS_ENDPOINT_URL_S3/${BUCKET:-bucket}$1"
}
# objects URL: prints the keys below it.
objects() { s3 "?list-type=2&prefix=${1##*/}%2F" | { grep -oP '<Key>\K[^<]*' || true; }; }
has_segments() { (($(objects "$1" | grep -c /log/) >= $2)); }
upload_is_open() { s3 '?uploads=' | grep '<UploadId>'; }

save() { on_node save --encrypt-to "$RECIPIENT" -o name --to "$@"; }

setup_file() {
	export AWS_ACCESS_KEY_ID=AKTEST AWS_SECRET_ACCESS_KEY=SKTEST AWS_REGION=us-east-1
	export AWS_ENDPOINT_URL_S3 RECIPIENT
	defer e2e/servers/ceph down "$SHARED/ceph"
	AWS_ENDPOINT_URL_S3=$(CEPH_GB=1 e2e/servers/ceph "$SHARED/ceph" 3>&-)
	s3 '' -X PUT
	node_start
	node_with_keys
	etcd_fill 26 # more than one part of an upload (16 MiB), and what a slow link sends twice
	RECIPIENT=$(plugin keygen "$SHARED/key")
	save $FIRST --with-pki --compress none --s3-sse AES256
}

@test "a snapshot of several parts is read back whole" {
	run -0 plugin verify latest --from $FIRST --identity "$SHARED/key"
	refute upload_is_open
}

@test "the store has the snapshot, its metadata and the keys, and can read no secret of them" {
	local key
	run -0 objects $FIRST
	assert_count 3 .
	for key in "${lines[@]}"; do s3 "/$key"; done >"$WORK/all"
	assert grep -aq age-encryption.org "$WORK/all"
	run -1 grep -aoE 'planted-key|PRIVATE KEY|/registry/' "$WORK/all"
}

@test "a drill's report is stored beside its snapshot, and prune removes all of an older one" {
	local old new
	node_start # a small one
	node_with_keys
	old=$(save "$STORE" --with-pki)
	sleep 1 # snapshots are named by the second
	new=$(save "$STORE" --compress gzip --s3-sse aws:kms --s3-kms-key-id testkey-1)
	PATH=$ETCD:$PATH plugin drill latest --from "$STORE" --local --members 1 --scratch "$WORK" \
		--port-base "$(free_port 2)" --identity "$SHARED/key"
	run -0 --separate-stderr plugin list --from "$STORE" -o json
	assert_json "[.items[] | select(.state == \"drilled\").name] == [\"$new\"]"
	plugin prune --from "$STORE" --keep-last 1
	run -0 objects "$STORE"
	refute_output --partial "$old"
	assert_count 4 "$new"
}

@test "a bucket with Object Lock is read as it was before everything was deleted or overwritten" {
	local BUCKET=locked url=s3://locked/prod key before
	local last=(save "$WORK/last.db" --at last --from "$url" --identity "$SHARED/key"
		--nodes cp-1=127.0.0.9 --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl")
	s3 '' -X PUT -H 'x-amz-bucket-object-lock-enabled: true'
	node_start # a small one
	background "$WORK/log" "$PLUGIN" archive --nodes cp-1=127.0.0.1 --to $url \
		--encrypt-to "$RECIPIENT"
	wait_for 120 "the WAL" grep -q shipping "$WORK/log" || fail "$(<"$WORK/log")"
	etcdctl put /registry/configmaps/ns/late value
	wait_for 120 "the change" has_segments $url 2
	kill "$PID"
	await "$PID" "$WORK/log"
	before=$(date -u +%FT%TZ)
	sleep 1 # versions are chosen by the second
	for key in $(objects $url); do
		s3 "/$key" -X PUT -d ransom
		[[ $key = *.json ]] || s3 "/$key" -X DELETE
	done

	run -1 plugin "${last[@]}"
	assert_line --regexp '^hint: .*--s3-version-at'
	run -0 plugin "${last[@]}" --s3-version-at "$before"
	assert_output --partial 'the recovery point is revision 2,'
	run -0 plugin list --from $url --s3-version-at 2020-01-01T01:00:00+01:00 -o name
	refute_output --partial kubernetes-
	plugin copy latest --from $url --s3-version-at "$before" --to "$STORE"
	plugin verify latest --wal --from "$STORE" --identity "$SHARED/key"
}

@test "Ctrl-C in the middle of an upload leaves no object and no part" {
	node_door 25000000 hang
	background "$WORK/log" env --default-signal=INT "$PLUGIN" save --nodes cp-1=127.0.0.1 \
		--ssh-port "$DOOR" --to "$STORE" --encrypt-to "$RECIPIENT" --compress none
	wait_for 120 "the upload" upload_is_open
	kill -INT "$PID"
	await "$PID" "$WORK/log"
	assert_failure 130
	refute upload_is_open
	assert_equal "$(objects "$STORE")" ''
}

@test "a node that is cut off in the middle of an upload leaves no object and no part" {
	node_door 20000000 cut
	run -1 save "$STORE" --ssh-port "$DOOR" --compress none
	assert_line --regexp '^error: cp-1: '
	refute upload_is_open
	assert_equal "$(objects "$STORE")" ''
}

@test "an endpoint without TLS is a warning, except on loopback" {
	run -0 plugin list --from $FIRST
	refute_output --partial warning
	# 0.0.0.0 reaches the local machine, but is not a loopback address
	run -0 plugin list --from $FIRST --s3-endpoint "http://0.0.0.0:${AWS_ENDPOINT_URL_S3##*:}"
	assert_count 1 '^warning: .*not encrypted'
}
