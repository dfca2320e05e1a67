# docs/metadata.schema.json describes the metadata files that the program writes.
# needs: python3-jsonschema

load lib/test

setup_file() {
	local program=asan/test/orchestrator/snapshot/test/test_metadata
	need_built $program
	METADATA_EXAMPLE=$SHARED/metadata.json "$BUILD/$program"
}

# check_edited FILTER: checks the example after jq's filter.
check_edited() {
	jq "$1" "$SHARED/metadata.json" >"$WORK/edited.json"
	e2e/lib/check-metadata "$WORK/edited.json"
}

@test "a metadata file with every field has exactly the fields of the schema" {
	e2e/lib/check-metadata --all "$SHARED/metadata.json"
}

@test "a metadata file without the optional fields is valid" {
	check_edited 'del(.snapshot["hashKV", "tookMs"], .stored, .controlPlane, .previous,
		.cluster["fingerprints", "uid", "apiServerHosts"],
		.cluster.members[]["imageID", "hostKey", "unit"])'
}

@test "the schema names each field that is wrong, missing or unknown" {
	run -1 check_edited '.apiVersion = "etcd-backup/v2" | .snapshot.sha256 |= ascii_upcase
		| .snapshot.revision = -1 | .snapshot.takenAt = "yesterday" | .stored.name = "../x"
		| .stored.encryption = "rot13" | .cluster.members[0].peerURLs = []
		| del(.cluster.members[0].dataDir, .cluster.apiServerHosts[0].address) | .unknown = 1'
	for field in apiVersion snapshot.{sha256,revision,takenAt} stored.{name,encryption} \
		'cluster.members[0]'{,.peerURLs} 'cluster.apiServerHosts[0]'; do
		assert_line --partial "\$.$field: "
	done
	assert_line '.unknown is not in the schema'
}
