# `inspect` and `verify` on a snapshot that etcdctl has taken.  etcd's own tools are the judges.

load lib/test
load servers/node

SNAPSHOT=$SHARED/s.db
SECRET=only-the-cluster-knows-this

setup_file() {
	node_prepare
	etcd_start
	{
		printf 'put /registry/pods/%s x\n' ns1/p{1..9} ns2/p{1..3}
		echo "put /registry/secrets/ns1/large $SECRET$(printf %020000d 0)"
		echo 'put /registry/example.com/widgets/ns1/w 1'
	} | etcd_write
	etcdctl put $'/registry/pods/ns3/\e[31m\nrevision 1' x
	etcdctl del /registry/pods/ns1/p1
	etcdctl compact 3 --physical
	etcdctl del /registry/pods/ns1/p2
	etcdctl snapshot save "$SNAPSHOT"
}

hashkv() { printf %08x "$(etcdctl endpoint hashkv -w json | jq '.[0].HashKV.hash')"; }

@test "its facts are those that etcdutl and the member give" {
	local theirs
	theirs=$("$ETCD/etcdutl" snapshot status "$SNAPSHOT" -w json |
		jq -c '[.hash, .revision, .totalKey, .totalSize]')
	run -0 --separate-stderr plugin inspect "$SNAPSHOT" --hashes -o json
	assert_json "[(.database | .hash, .revision, .keys), .snapshot.dbSize] == $theirs"
	assert_json ".database.hashKV == \"$(hashkv)\" and .database.compactRevision == 3"
	assert_json ".snapshot.sha256 == \"$(sha256 "$SNAPSHOT")\""
	assert_json '[.members[].name] == ["cp-1"]'
}

@test "objects are counted by resource and namespace, without the deleted ones" {
	run -0 plugin inspect "$SNAPSHOT" -o wide
	assert_line --regexp '^pods +ns1 +7 '
	assert_line --regexp '^pods +ns2 +3 '
	assert_line --regexp '^widgets.example.com +ns1 +1 '
}

@test "the largest objects are named, and no value is shown" {
	run -0 --separate-stderr plugin inspect "$SNAPSHOT" --largest 3 -o json -v 9
	assert_json '.objects.largest | length == 3 and .[0].key == "/registry/secrets/ns1/large"'
	refute_output --partial $SECRET
	refute_stderr --partial $SECRET
}

@test "the table masks escape sequences and newlines in keys" {
	run -0 plugin inspect "$SNAPSHOT" --largest 200
	assert_output --partial 'ns3/^[[31m?revision 1 '
	refute_output --regexp $'\e'"|$SECRET"
}

@test "what gzip and pzstd have compressed is read" {
	gzip -c "$SNAPSHOT" >"$WORK/s.db.gz"
	run -0 plugin verify "$WORK/s.db.gz"
	pzstd -q -c "$SNAPSHOT" >"$WORK/s.db.zst" # it begins with a frame that must be skipped
	run -0 plugin verify "$WORK/s.db.zst"
}

@test "a file that is not there is not damage" {
	run -1 --separate-stderr plugin verify "$WORK/nowhere.db" -o json
	refute_output
}

# changed_copy: in $WORK/s.db, the Secret has another value.  Its tree is as whole as before.
changed_copy() { LC_ALL=C sed "s/$SECRET/${SECRET^}/g" "$SNAPSHOT" >"$WORK/s.db"; }

@test "a changed byte is found by the hash at the end" {
	changed_copy
	run -6 --separate-stderr plugin verify "$WORK/s.db" -o json
	assert_json '.ok == false'
	assert_stderr --regexp 'SHA-256.*at its end'
	run -6 --separate-stderr plugin inspect "$WORK/s.db" --hashes
	refute_output
}

@test "a changed byte under a new hash is found by the metadata's HashKV" {
	changed_copy
	truncate -s -32 "$WORK/s.db"
	openssl dgst -sha256 -binary "$WORK/s.db" >"$WORK/hash"
	cat "$WORK/hash" >>"$WORK/s.db"
	jq -n --arg sum "$(sha256 "$WORK/s.db")" --arg hashkv "$(hashkv)" \
		--argjson size "$(stat -c %s "$WORK/s.db")" '{kind: "SnapshotMetadata",
		apiVersion: "etcd-backup/v1", snapshot: {takenAt: "2026-11-21T10:00:00Z", member: "cp-1",
			revision: 5, compactRevision: 3, size: $size, dbSize: ($size - 32), sha256: $sum,
			hashKV: $hashkv},
		cluster: {name: "prod", id: "00000000000000aa", etcdVersion: "3.7.4", members: [{
			name: "cp-1", node: "cp-1", address: "127.0.0.1", peerURLs: ["http://127.0.0.1:1"],
			dataDir: "/var/lib/etcd"}]}}' >"$WORK/s.db.json"
	run -6 --separate-stderr plugin verify "$WORK/s.db" -o json
	assert_json '[.checks[] | select(.ok | not).name] == ["HashKV"]'
}
