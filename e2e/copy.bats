# `copy` from one directory to another.

load lib/test
load lib/made-store

setup() {
	made_snapshot d1 2026-01-01T10:00:00Z 100
	add_pki d1
	add_drill d1
}

@test "copy brings all files of a snapshot, byte for byte" {
	run -0 plugin copy latest --from "$STORE" --to "$WORK/other"
	diff -r "$STORE" "$WORK/other"
}

@test "copy neither overwrites nor removes a snapshot of the same name" {
	STORE=$WORK/other made_snapshot d1 2026-01-02T10:00:00Z 200
	cp -r "$WORK/other" "$WORK/before"
	run -1 plugin copy "$STORE/d1" --to "$WORK/other"
	assert_output --partial 'already exists'
	diff -r "$WORK/before" "$WORK/other"
}

@test "copy leaves nothing of a damaged snapshot" {
	flip_bit "$STORE/d1.pki.tar.zst.age" 100
	run -6 plugin copy d1 --from "$STORE" --to "$WORK/other"
	run -0 ls -A "$WORK/other"
	refute_output
}
