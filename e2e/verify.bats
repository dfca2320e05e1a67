# Damage to what `save` has stored.  `verify` finds it, and `restore` does not go on.
# bats file_tags=short

load lib/test
load servers/node

STORE=$WORK/store
CHUNK=$((65536 + 16)) # of age

setup_file() {
	export NAME RECIPIENT
	node_start
	node_with_keys
	head -c 300000 /dev/urandom | etcdctl put /registry/pods/ns/p
	RECIPIENT=$(plugin keygen "$SHARED/key")
	NAME=$(on_node save --to "$STORE" --encrypt-to "$RECIPIENT" --with-pki -o name)
}

setup() {
	cp -a "$SHARED/store" "$WORK/"
	OBJECT=$STORE/$NAME.db.zst.age PKI=$STORE/$NAME.pki.tar.zst.age
	HEADER=$(($(grep -abo -m 1 -- '^---' "$OBJECT" | cut -d : -f 1) + 48)) # its size
}

verify() { plugin verify "$NAME" --from "$STORE" --identity "$SHARED/key" "$@"; }

# metadata_with FILTER: as jq's filter changes it.
metadata_with() { jq "del(.signature) | $1" "$SHARED/store/$NAME.json" >"$STORE/$NAME.json"; }

# assert_damaged REGEX: both commands give that reason.
assert_damaged() {
	run -6 verify
	assert_line --regexp "^error: .*($1)"
	run -6 on_node restore "$NAME" --from "$STORE" --identity "$SHARED/key" --dry-run=server
	assert_line --regexp "^error: .*($1)"
}

@test "an intact snapshot and its keys pass, with an identity that can be read only once" {
	run -0 plugin verify "$NAME" --from "$STORE" --identity <(cat "$SHARED/key")
	assert_line --regexp '^control plane .*sha256 ok .* files from all 1 nodes'
}

@test "a flipped bit is damage" {
	flip_bit "$OBJECT" $((HEADER + 16 + CHUNK + 7))
	assert_damaged 'chunk 2'
}

@test "an object that ends between two chunks is damage, which list --check sees without a key" {
	truncate -s $((HEADER + 16 + CHUNK)) "$OBJECT"
	assert_damaged last
	run -6 plugin list --from "$STORE" --check
}

@test "an empty object is damage" {
	: >"$OBJECT"
	assert_damaged 'no hash at its end'
}

@test "a wrong key, or none, is not damage" {
	plugin keygen "$WORK/other"
	run -1 plugin verify "$NAME" --from "$STORE" --identity "$WORK/other"
	assert_output --partial 'none of 1 identities'
	run -1 plugin verify "$NAME" --from "$STORE"
	assert_line --regexp '^hint: .*--identity'
}

@test "a dry run of the client without a kubeconfig names the dry run that needs none" {
	KUBECONFIG=/dev/null run -1 plugin restore "$OBJECT" --identity "$SHARED/key" --dry-run=client
	assert_line --regexp '^hint: .*--dry-run=server'
}

@test "a flipped bit in the control plane's files is found, and blamed on them alone" {
	flip_bit "$PKI" 300
	run -6 --separate-stderr verify -o json
	assert_json '[.ok, (.checks[] | select(.ok | not).name)] == [false, "control plane"]'
}

@test "a metadata file with another hash of the object or of the snapshot is damage" {
	metadata_with '.stored.sha256 = "0" * 64'
	assert_damaged SHA-256
	metadata_with '.snapshot.sha256 = "0" * 64'
	assert_damaged 'its SHA-256.*metadata'
}

@test "a metadata file with another revision is damage" {
	metadata_with '.snapshot.revision = 99'
	assert_damaged 'revision .*metadata.* 99'
}

@test "decompressing ends at the size that the metadata gives" {
	metadata_with '.snapshot.size -= 4096 | .snapshot.dbSize -= 4096'
	assert_damaged 'more than the [0-9]+ bytes'
}

@test "a metadata file cannot name the object of another snapshot" {
	cp "$OBJECT" "$STORE/other.db.zst.age"
	metadata_with '.stored.name = "other.db.zst.age"'
	run -1 verify
	assert_output --partial 'another object'
}

@test "a snapshot's name cannot lead out of the store" {
	mkdir "$STORE/below"
	run -2 plugin verify "../$NAME" --from "$STORE/below" --identity "$SHARED/key"
	assert_output --partial 'is not a valid name'
}

# cramped ARGUMENT...: the plugin on a machine that has no memory for a snapshot.
cramped() {
	sed 's/^MemAvailable:.*/MemAvailable: 100 kB/' /proc/meminfo >"$WORK/meminfo"
	unshare -m sh -c 'mount --bind "$0" /proc/meminfo && exec "$@"' "$WORK/meminfo" "$PLUGIN" "$@"
}

@test "without memory for it, a snapshot is decompressed into TMPDIR, and one line says so" {
	TMPDIR=/var/tmp run -0 cramped verify "$OBJECT" --identity "$SHARED/key"
	assert_count 1 '^warning: .* /var/tmp$'
}

@test "a TMPDIR in memory is of no use when memory is short" {
	rm "$STORE/$NAME.json"
	TMPDIR=/dev/shm run -1 cramped verify "$OBJECT" --identity "$SHARED/key"
	assert_line --regexp '^error: .* /dev/shm '
	assert_line --regexp '^hint: .*TMPDIR='
}

@test "save --prune reads its snapshot back without memory for it" {
	sleep 1 # snapshots are named by the second
	cramped save --nodes cp-1=127.0.0.1 --to "$STORE" --prune --keep-last 1 \
		--encrypt-to "$RECIPIENT" --identity "$SHARED/key"
	assert [ ! -e "$OBJECT" ]
}

@test "the directory that kubeadm upgrade leaves is a snapshot, if its pages are intact" {
	local old=$WORK/kubeadm-backup-etcd path page
	etcdctl defrag # commits the database
	mkdir "$old"
	cp -a "$NODE/etcd-data" "$old/etcd"
	for path in "$old" "$old/etcd/" "$old/etcd/member"; do
		run -0 plugin verify "$path"
		assert_line --regexp '^hash at the end .*not checked'
		refute_output --partial 'later write'
	done

	# The WAL is copied after the database.  It marks an entry as committed with the next one.
	for path in a b c; do etcdctl del "/registry/pods/ns/$path"; done
	cp -a "$NODE/etcd-data/member/wal" "$old/etcd/member/"
	run -0 plugin inspect "$old"
	assert_line --regexp '^warning: only the database is used: .* has [23] later writes'
	assert_line --regexp '^pods +1 '

	page=$(($(grep -abo /registry/pods/ns/p "$old/etcd/member/snap/db" | cut -d : -f 1) / 4096))
	dd if=/dev/zero of="$old/etcd/member/snap/db" bs=4096 seek=$page count=1 conv=notrunc
	run -6 plugin verify "$old"
	run -6 on_node restore "$old" --dry-run=server
}

@test "a member's database is not damaged for its lack of a hash, but a snapshot is" {
	on_node save "$WORK/s.db"
	truncate -s -32 "$WORK/s.db"
	run -6 plugin verify "$WORK/s.db"
	cp "$NODE/etcd-data/member/snap/db" "$WORK/db"
	run -1 plugin verify "$WORK/db"
	refute_output --partial DAMAGED
	assert_line --regexp '^hint: .*--skip-hash-check'
	plugin verify "$WORK/db" --skip-hash-check
	truncate -s 8K "$WORK/db"
	truncate -r "$NODE/etcd-data/member/snap/db" "$WORK/db"
	run -6 plugin verify "$WORK/db"
}

@test "a data directory with a damaged WAL is not intact, but one without a WAL is" {
	cp -a "$NODE/etcd-data" "$WORK/copy"
	shred -n 0 -z -s 4K "$WORK"/copy/member/wal/*.wal
	run -6 --separate-stderr plugin verify "$WORK/copy" -o json
	assert_json '[.ok, (.checks[] | select(.ok | not).name)] == [false, "WAL"]'
	rm -r "$WORK/copy/member/wal"
	plugin verify "$WORK/copy"
}

@test "an empty database is called so" {
	install -D /dev/null "$WORK/copy/member/snap/db"
	run -6 plugin verify "$WORK/copy"
	assert_line --regexp '^error: .*the database is empty$'
}

@test "an emptied metadata file does not make its snapshot look lost" {
	on_node save "$WORK/a.db"
	: >"$WORK/a.db.json"
	run -1 plugin verify "$WORK/a.db"
	assert_line --regexp '^hint: the snapshot itself may be intact.*move that file aside'
	mv "$WORK/a.db.json" "$WORK/aside"
	plugin verify "$WORK/a.db"
}
