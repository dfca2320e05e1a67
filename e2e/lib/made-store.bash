# Made-up snapshots in the directory $STORE.  Their metadata files are valid, and their objects are
# random bytes.  That is enough for the commands that do not open a snapshot.
# shellcheck disable=SC2154 # lib/test sets $WORK

STORE=$WORK/store

# made_snapshot NAME TIME REVISION [PREVIOUS]: its object has $OBJECT_SIZE (1000) bytes.
made_snapshot() {
	local size=${OBJECT_SIZE:-1000} sum previous=''
	mkdir -p "$STORE"
	head -c "$size" /dev/urandom >"$STORE/$1.db.zst.age"
	sum=$(sha256 "$STORE/$1.db.zst.age")
	[[ -z ${4:-} ]] ||
		previous="\"previous\": {\"name\": \"$4\", \"sha256\": \"$(sha256 "$STORE/$4".db.*)\"},"
	cat >"$STORE/$1.json" <<-E
		{"kind": "SnapshotMetadata", "apiVersion": "etcd-backup/v1", $previous
		 "snapshot": {"takenAt": "$2", "member": "cp-1", "revision": $3, "size": 1000032,
		   "dbSize": 1000000, "sha256": "$sum"},
		 "stored": {"name": "$1.db.zst.age", "size": $size, "sha256": "$sum",
		   "compression": "zstd", "encryption": "age"},
		 "cluster": {"name": "prod", "id": "00000000000000aa", "caFingerprint": "$(printf %064d 1)",
		   "members": [{"name": "cp-1", "node": "cp-1", "address": "10.0.0.1",
		     "peerURLs": ["https://10.0.0.1:2380"], "dataDir": "/var/lib/etcd"}]}}
	E
}

# five_days: d1 (the oldest) to d5, one a day; each names the one before it.
five_days() {
	local day previous=''
	for day in 1 2 3 4 5; do
		made_snapshot d$day "2026-01-0${day}T10:00:00Z" ${day}00 "$previous"
		previous=d$day
	done
}

# edit_metadata_files FILTER NAME...: applies jq's filter to each.
edit_metadata_files() {
	local name edited
	for name in "${@:2}"; do
		edited=$(jq "$1" "$STORE/$name.json")
		echo "$edited" >"$STORE/$name.json"
	done
}

# add_pki NAME: the snapshot gets the control plane's files.
add_pki() {
	local object=$1.pki.tar.zst.age
	head -c 500 /dev/urandom >"$STORE/$object"
	edit_metadata_files ".controlPlane = {name: \"$object\", size: 500, compression: \"zstd\",
		encryption: \"age\", sha256: \"$(sha256 "$STORE/$object")\"}" "$1"
}

# add_drill NAME: the snapshot gets the report of a drill that has passed.
add_drill() {
	jq '{kind: "DrillReport", apiVersion: "etcd-backup/v1", ok: true, at: "2026-02-01T10:00:00Z",
		way: "nodes", members: 3, etcdVersion: "3.7.4", snapshot: {sha256: .snapshot.sha256}}' \
		"$STORE/$1.json" >"$STORE/$1.drill.json"
}

# make_unreadable FILE: reading that file of the store fails, also for root.
make_unreadable() { ln -sf /proc/self/mem "$STORE/$1"; }
