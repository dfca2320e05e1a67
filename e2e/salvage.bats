# The salvage, on the database and the WAL of a real API server.  No file is damaged here.

load lib/test
load servers/node
load servers/apiserver

# keys ETCDCTL...: what an etcd has, without what expires.
keys() {
	"$@" get --prefix /registry -w json | jq '{kvs: [.kvs[] | select(.lease | not) | {key, value}]}'
}

setup_file() {
	local round revision=1 api
	node_prepare --unsafe-no-fsync=true --backend-batch-interval=5ms
	etcd_start
	apiserver_start
	api=$PID
	sshd_start
	k create -f e2e/data/custom-resources.yaml
	wait_for 60 "the objects" k apply -f e2e/data/orphans.yaml
	for round in 1 2 3 4; do
		((round != 2)) || etcdctl snapshot save "$SHARED/old.db"
		((round == 1)) || etcdctl compact --physical "$revision"
		revision=$(etcdctl get x -w json | jq .header.revision)
		WORK=$SHARED e2e/programs/salvage/write.py "${SEED:-}$round" 400
	done
	end_process "$api"
	sleep 1 # for requests that are under way
	keys etcdctl >"$SHARED/record.json"
	etcd_stop
}

# serve FILE: the node's etcd, on a restore of that snapshot by etcdutl.
serve() {
	mv "$NODE/etcd-data" "$NODE/kept"
	defer mv "$NODE/kept" "$NODE/etcd-data"
	defer rm -rf "$NODE/etcd-data"
	# shellcheck disable=SC2046 # several flags
	"$NODE_ETCD/etcdutl" snapshot restore "$1" \
		$(grep -E '^--(name|data-dir|initial-)' "$NODE/etcd.flags")
	etcd_start
}

try_seeds() {
	local seeds=plain/test/e2e/programs/salvage/seeds
	need_built $seeds
	# bats shows this only if the test fails, and the files are then kept.
	echo "to repeat it with this database: env -C $KEPT sh -c '$BUILD/$seeds" \
		"node/etcd-data/member shared/record.json $1 shared/old.db shared/earlier-*'"
	run -0 "$BUILD/$seeds" "$NODE/etcd-data/member" "$SHARED/record.json" "$1" \
		"$SHARED"/{old.db,earlier-*}
	echo "# $output" >&3
}

@test "with blank and stale pages, nothing certain is wrong, and nothing readable is lost" {
	try_seeds 50
}

# bats test_tags=long
@test "the same holds for a thousand seeds" {
	try_seeds "${SEEDS:-1000}"
}

@test "a complete result is served by etcd as it was, and the original is not written to" {
	local before
	before=$(cat "$NODE"/etcd-data/member/*/* | sha256)
	run -0 plugin repair database "$NODE/etcd-data" "$WORK/s.db"
	assert_line --partial 'is proved to be complete'
	assert_equal "$(cat "$NODE"/etcd-data/member/*/* | sha256)" "$before"
	assert_equal "$(stat -c %a "$WORK/s.db")" 600
	run -1 plugin repair database "$NODE/etcd-data" "$WORK/s.db"
	assert_line --partial 'File exists'
	serve "$WORK/s.db"
	keys etcdctl | cmp - "$SHARED/record.json"
	run -1 plugin repair database "$NODE/etcd-data" "$WORK/other.db"
	assert_line --partial 'an etcd has'
}

@test "without the WAL nothing is proved: orphans and volumes are protected, snapshots marked" {
	mkdir -p "$WORK/copy/member"
	cp -r "$NODE/etcd-data/member/snap" "$WORK/copy/member"
	run -3 plugin repair database "$WORK/copy" "$WORK/s.db"
	assert_line --regexp 'certain +0 keys'
	assert_line --partial 'Deployment lost, which owns objects in default'
	assert_line --partial '/registry/persistentvolumeclaims/default/lost'
	serve "$WORK/s.db"
	apiserver_start
	run -0 k get -f e2e/data/orphans.yaml -o json
	assert_json '[.items[].metadata.ownerReferences] == [null, null, null]'
	assert_json '.items[2].spec.persistentVolumeReclaimPolicy == "Retain"'
	etcdctl snapshot save "$WORK/later.db"
	run -0 plugin inspect "$WORK/later.db"
	assert_line --regexp '^SALVAGED +20'
}

@test "with only the WAL left, the hints lead to a salvage" {
	mkdir -p "$WORK/copy/member/snap"
	cp -r "$NODE/etcd-data/member/wal" "$WORK/copy/member"
	run -2 plugin repair database "$WORK/copy" "$WORK/s.db"
	assert_line --partial 'make an empty db'
	touch "$WORK/copy/member/snap/db"
	run -6 plugin verify "$WORK/copy"
	assert_line --partial 'repair database'
	run -2 plugin repair database "$WORK/copy" "$WORK/s.db" --from "$SHARED/old.db"
	assert_line --partial 'use --snapshot'
	run plugin repair database "$WORK/copy" "$WORK/s.db" --snapshot "$SHARED/old.db"
	assert_line --regexp '^  certain +[0-9]{3} keys'
	plugin verify "$WORK/s.db"
}

@test "a member whose database is sound is not salvaged" {
	run -1 plugin repair database --nodes cp-1=127.0.0.1 --yes
	assert_line --partial 'a salvage is the last resort'
}

@test "a --from that would not be used is refused" {
	run -2 plugin repair database "$NODE/etcd-data" "$WORK/s.db" --from "$SHARED/odl.db"
	assert_line --partial 'use --snapshot'
	run -2 plugin repair database --nodes cp-1=127.0.0.1 --yes --from "$SHARED/odl.db"
	assert_line --partial 'use --snapshot'
	run -2 plugin repair database "$NODE/etcd-data" "$WORK/s.db" --from "$SHARED"
	assert_line --partial '--snapshot latest'
	ETCD_BACKUP_STORE=$WORK/none plugin repair database "$NODE/etcd-data" "$WORK/s.db"
}

@test "the doubtful objects are listed by name" {
	install -D /dev/null "$WORK/copy/member/snap/db"
	run -3 plugin repair database "$WORK/copy" "$WORK/s.db" --snapshot "$SHARED/old.db" -o wide
	grep -oP '/registry/.*(?=, from the snapshot)' <<<"$output" >"$WORK/names"
	LC_ALL=C sort -c "$WORK/names"
}
