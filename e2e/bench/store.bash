# For the benchmarks of `save`: a node (servers/node.bash), Ceph's S3 server with an empty bucket
# "bench", and a key to encrypt for.  Sourced at the top of the repository, with $PLUGIN and $ETCD.
# shellcheck disable=SC2154

. e2e/lib/base.bash
. e2e/servers/node.bash
WORK=$(mktemp -d)
trap 'run_deferred; rm -rf "$WORK"' EXIT

# What node.bash otherwise has from the tests' helpers.
need_etcd() { [[ -x $1/etcd ]] || fail "no etcd in $1"; }
fail() { echo "$*" >&2 && exit 1; }

# s3_curl ARGUMENT...: one signed request
s3_curl() {
	curl -fsS -o /dev/null --aws-sigv4 aws:amz:us-east-1:s3 --user AKTEST:SKTEST \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$@"
}

# store_start GB: with so much room.  Sets $endpoint, $recipient, and $save: the command so far.
store_start() {
	node_start --quota-backend-bytes=8589934592
	defer e2e/servers/ceph down "$WORK/ceph"
	CEPH_GB=$1 e2e/servers/ceph "$WORK/ceph" >"$WORK/endpoint" 2>"$WORK/ceph.log" </dev/null ||
		fail "$(tail "$WORK/ceph.log")"
	endpoint=$(tail -n 1 "$WORK/endpoint")
	export AWS_ACCESS_KEY_ID=AKTEST AWS_SECRET_ACCESS_KEY=SKTEST AWS_REGION=us-east-1
	export AWS_ENDPOINT_URL_S3=$endpoint HOME=$WORK # no profile of the user's
	s3_curl -X PUT "$endpoint/bench"
	recipient=$("$PLUGIN" keygen "$WORK/key" 2>/dev/null)
	save=(save -q --nodes cp-1=127.0.0.1)
}
