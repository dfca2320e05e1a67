# `prune` on a directory: what it removes, and above all what it must not remove.
# The rules themselves are in test_retention.c and test_prune.c.

load lib/test
load lib/made-store

setup() { five_days; }

prune() { plugin prune --from "$STORE" "$@"; }

# assert_left NAME...: the store has files of these snapshots, and of no other.
assert_left() {
	assert_equal "$(find "$STORE" -mindepth 1 -printf '%f\n' | cut -d . -f 1 | sort -u | xargs)" \
		"$*"
}

@test "prune removes all files of what no rule keeps, and no others" {
	edit_metadata_files '.snapshot.tags = ["gold"]' d1
	add_pki d2
	add_pki d5
	add_drill d3
	add_drill d5
	run -0 prune --keep-last 2 --keep-tag gold
	assert_equal "$(cd "$STORE" && echo *)" \
		"$(echo d{1,4}.{db.zst.age,json} d5.{db.zst.age,drill.json,json,pki.tar.zst.age})"
}

@test "a snapshot stays for as long as its keys count for one that is kept" {
	edit_metadata_files \
		'.cluster.fingerprints = {clusterCA: ("1" * 64), encryptionConfig: "none"}' d{1..5}
	add_pki d1
	add_pki d2
	run -0 prune --keep-last 2
	assert_left d2 d4 d5
	# a CronJob does not see the encryption configuration: it is as it was last seen
	edit_metadata_files 'del(.cluster.fingerprints.encryptionConfig)' d5
	run -0 prune --keep-last 2
	assert_left d2 d4 d5
	edit_metadata_files '.cluster.fingerprints.encryptionConfig = "2" * 64' d4
	run -0 prune --keep-last 2
	assert_left d4 d5
}

@test "without a rule nothing is removed" {
	run -2 prune
	assert_left d1 d2 d3 d4 d5
}

@test "a dry run names what would go, and removes nothing" {
	run -0 --separate-stderr prune --keep-last 3 --dry-run=client -o json
	assert_json '.kind == "PruneList" and [.items[].action][2:] == ["keep", "remove", "remove"]'
	run -0 --separate-stderr prune --dry-run --keep-last 3 -o name
	assert_output $'d2\nd1'
	assert_left d1 d2 d3 d4 d5
}

@test "a damaged newest snapshot stops prune" {
	flip_bit "$STORE/d5.db.zst.age" 500
	run -6 prune --keep-last 1
	assert_left d1 d2 d3 d4 d5
}

@test "damaged PKI files of the newest snapshot stop prune" {
	add_pki d5
	flip_bit "$STORE/d5.pki.tar.zst.age" 100
	run -6 prune --keep-last 1
	assert_left d1 d2 d3 d4 d5
}

@test "a newest snapshot that is much smaller stops prune, unless it is forced" {
	edit_metadata_files '.snapshot += {dbSize: 400000, size: 400032}' d5
	run -1 prune --keep-last 1
	assert_left d1 d2 d3 d4 d5
	run -0 prune --keep-last 1 --force
	assert_left d5
}

@test "a database that was only defragmented does not stop prune" {
	edit_metadata_files '.snapshot += {dbSize: 400000, size: 400032}' d5
	edit_metadata_files '.snapshot.dbSizeInUse = 300000' d4 d5
	run -0 prune --keep-last 1
	assert_left d5
}

@test "a revision that has fallen stops prune" {
	edit_metadata_files '.snapshot.revision = 50' d5
	run -1 prune --keep-last 1
	assert_output --partial revision
	assert_left d1 d2 d3 d4 d5
}

@test "of two clusters prune takes only the one that --cluster names" {
	edit_metadata_files '.cluster.uid = "uid-a"' d1 d2 d3
	edit_metadata_files '.cluster.uid = "uid-b"' d4 d5
	run -1 prune --keep-last 1
	assert_output --partial 'several clusters'
	run -0 prune --keep-last 1 --cluster uid-a
	assert_left d3 d4 d5
}

@test "a snapshot stays if its metadata or drill report cannot be read, or a file is missing" {
	make_unreadable d2.json
	make_unreadable d3.drill.json
	add_pki d4
	rm "$STORE/d4.pki.tar.zst.age"
	run -0 prune --keep-last 1
	assert_left d2 d3 d4 d5
}

@test "the WAL of a snapshot whose metadata cannot be read stays, for as long as it may be needed" {
	local at base=prod-20260101T090000Z
	at=$(date -d 2026-01-01T09:00:00Z +%s)
	local segment=$STORE/log/00000000000000aa_${at}_000000000001_000000000002_${at}_$at.log
	mkdir "$STORE/log"
	touch "$segment"
	make_unreadable $base.json
	run -0 prune --keep-last 9
	test -e "$segment"
	run -0 prune --keep-last 9 --keep-wal 2d
	run ! test -e "$segment"
}

@test "the snapshots of one save count as one, and stay or go together" {
	edit_metadata_files '.snapshot.set = "00000000000000a1"' d1 d2
	edit_metadata_files '.snapshot.set = "00000000000000a2"' d4 d5
	run -0 prune --keep-last 3
	assert_left d1 d2 d3 d4 d5
	run -0 prune --keep-last 2
	assert_left d3 d4 d5
}

@test "the newest snapshot that is not degraded is verified, and stays" {
	edit_metadata_files '.snapshot.degraded = "the member is a learner"' d5
	flip_bit "$STORE/d4.db.zst.age" 500
	run -6 prune --keep-last 1
	flip_bit "$STORE/d4.db.zst.age" 500
	run -0 prune --keep-last 1
	assert_left d4 d5
}

@test "the newest snapshot whose own drill has passed stays, even with --force" {
	for name in d1 d2 d3 d4; do add_drill $name; done
	edit_metadata_files '.ok = false | .error = "it hangs"' d4.drill
	edit_metadata_files '.snapshot.sha256 = "0" * 64' d3.drill
	run -0 prune --keep-last 1 --force
	assert_left d2 d5
}

@test "a snapshot from the future stays, and does not count as the newest" {
	made_snapshot late 2099-01-01T10:00:00Z 90 d5
	flip_bit "$STORE/late.db.zst.age" 500
	run -0 prune --keep-last 2
	assert_left d4 d5 late
}

@test "the last snapshot from before a restore stays, unless prune is forced" {
	edit_metadata_files '.cluster.uid = "uid-a"' d1 d2 d3 d4 d5
	edit_metadata_files '.cluster.id = "00000000000000bb"' d4 d5
	run -0 prune --keep-last 1
	assert_left d3 d4 d5
	run -0 prune --keep-last 1 --force
	assert_left d5
}
