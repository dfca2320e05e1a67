# What earlier versions saved must stay readable.  e2e/recorded/record made these stores.  If a
# test fails, fix the program, and leave the files alone.  Their certificates have expired.
# The runs in e2e/recorded/run-format-* are read by test_recorded.c and test_list_runs.c.
# bats file_tags=short

load lib/test

ENCRYPTED=prod-20261226T093023Z # in etcd-3.7, beside the snapshot that was taken just before it
BEFORE=prod-20261226T093020Z

setup() {
	cp -r e2e/recorded/etcd-* "$WORK/"
	install -m 600 e2e/recorded/test-key.txt "$WORK/key"
}

# is_read MINOR: the decrypted snapshot in the store of that version of etcd.
is_read() {
	local store=$WORK/etcd-$1 name revision hash
	name=$(basename "$store"/*.db.zst .db.zst)
	read -r revision hash <"$store.hashkv"

	run -0 plugin list --from "$store" --check -q -o json
	assert_json ".items[-1] | .name == \"$name\" and .state == \"ok\" and .revision == $revision and
		(.etcdVersion | startswith(\"$1.\")) and .signedBy == \"/CN=etcd\""

	run -0 plugin verify "$name" --from "$store"
	assert_line --regexp "^HashKV +$hash ok"
	assert_line --regexp '^signature +by /CN=etcd'

	run -0 plugin inspect "$name" --from "$store" -q -o json
	assert_json ".database | .revision == $revision and .compactRevision == 100"
	assert_json '.objects.resources | any(.resource == "pods" and .count == 2)'
}

@test "a store of etcd 3.5 is listed, verified and inspected" { is_read 3.5; }
@test "a store of etcd 3.6 is listed, verified and inspected" { is_read 3.6; }
@test "a store of etcd 3.7 is listed, verified and inspected" { is_read 3.7; }

@test "a recorded signature does not hold for a changed metadata" {
	sed -i 's/"member": "cp-1"/"member": "cp-2"/' "$WORK/etcd-3.7/$BEFORE.json"
	run -6 plugin verify $BEFORE --from "$WORK/etcd-3.7"
	assert_line --regexp '^error: .*signature'
}

@test "the encrypted snapshot opens with its key, and differs by one ConfigMap" {
	run -1 plugin verify $ENCRYPTED --from "$WORK/etcd-3.7"
	run -0 plugin diff $BEFORE $ENCRYPTED --from "$WORK/etcd-3.7" --identity "$WORK/key" --names \
		-q -o json
	assert_json '[.added, .removed, .changed] == [1, 0, 0]'
	assert_output --partial later
}

@test "the encrypted snapshot passes a drill" {
	need_etcd
	PATH=$ETCD:$PATH run -0 plugin drill $ENCRYPTED --from "$WORK/etcd-3.7" --identity "$WORK/key" \
		--local --scratch "$WORK" --port-base "$(free_port 2)" -o wide
	assert_line --regexp '^HashKV +90f3a4f2 at revision 219,'
}

@test "recorded segments of the WAL lead to the recorded state" {
	local revision hash
	read -r revision hash <e2e/recorded/wal-3.7.hashkv
	need_etcd
	plugin save "$WORK/last.db" --at last --from e2e/recorded/wal-3.7 --identity "$WORK/key" \
		--nodes cp-1=127.0.0.9 --ssh-port "$(free_port)" \
		--etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
	run -0 --separate-stderr "$ETCD/etcdutl" hashkv "$WORK/last.db" -w json
	assert_json ".hashRevision == $revision and .hash == $((16#$hash))"
}
