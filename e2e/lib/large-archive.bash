# An archive of many segments, behind servers/s3_directory.py, for the test and the benchmark of its
# size.  It needs lib/fast-clock.  The bucket "bucket" has three stores:
#   merged    $STORE, as `archive` leaves it
#   both      as if it had no right to delete: the small segments beside the large ones
#   small     as earlier versions wrote it: only the small ones
# shellcheck disable=SC2154 # lib/base and servers/node set the variables

# Its checks of the store would take longer than all the rest.
large_archive_ship() { fast_archive --to "$STORE" --recipients-file "$KEY.pub" --check-every 30d; }

# large_archive_start SECONDS: starts `archive`, so long ago.
large_archive_start() {
	export BUCKET=$WORK/s3/bucket KEY=$WORK/key
	export STORE=$BUCKET/merged ALL_SEGMENTS=$BUCKET/both/log
	mkdir -p "$ALL_SEGMENTS"
	fast_clock_start "$1"
	"$FAST_PLUGIN" keygen "$KEY" >"$KEY.pub" 2>/dev/null
	large_archive_ship
}

# large_segments STORE: the names of those that have the entries of several steps.
large_segments() {
	find "$1/log" -type f -printf '%f\n' | awk -F '[_.]' '$4 - $3 > 2 && $6 - $5 > 900'
}

# large_archive_end ROUND-TRIP-MS: kills `archive`, makes the other stores, and serves them.
large_archive_end() {
	end_process "$ARCHIVE"
	ln -f "$STORE"/log/* "$ALL_SEGMENTS" 2>/dev/null || true # most of them are there
	ln "$STORE"/*.* "$BUCKET/both"
	cp -al "$BUCKET/both" "$BUCKET/small"
	large_segments "$BUCKET/small" | (cd "$BUCKET/small/log" && xargs rm)
	export REQUESTS=$WORK/requests AWS_CA_BUNDLE=$NODE/pki/ca.crt
	background "$WORK/port" e2e/servers/s3_directory.py "$WORK/s3" "$REQUESTS" "$1" \
		"$NODE"/pki/server.{crt,key}
	wait_for 120 "the S3 server" test -s "$WORK/port"
	AWS_ENDPOINT_URL_S3=https://127.0.0.1:$(head -n 1 "$WORK/port")
	export AWS_ENDPOINT_URL_S3 AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=s AWS_REGION=us-east-1
}

# requests REGEX: how many lines of $REQUESTS match.
requests() { grep -Ec "$1" "$REQUESTS" || true; }
