# The control plane's files: when `save` takes them, and what `status` makes of the store.
# Which files, and what is refused, is in test_collect.c and test_pki_archive.c.

load lib/test
load servers/node

STORE=$WORK/store

setup_file() {
	export RECIPIENT
	node_start
	node_with_keys
	RECIPIENT=$(plugin keygen "$SHARED/key")
}

save() { on_node save --to "$STORE" --encrypt-to "$RECIPIENT" "$@"; }
verify() { plugin verify latest --from "$STORE" --identity "$SHARED/key"; }

# take_away FILE: until the test ends.
take_away() {
	mv "$1" "$WORK/away"
	defer mv "$WORK/away" "$1"
}

# assert_rebuild FILTER: of what `status` says.  This node's API server is down, which is an alarm.
assert_rebuild() {
	run -3 --separate-stderr on_node status --from "$STORE" -o json
	assert_json ".backup.rebuild | $1"
}

@test "an encrypted save has the files, and they count for later snapshots" {
	local first
	save --with-pki=false --metrics-file "$WORK/etcd.prom"
	grep '^etcd_backup_control_plane_files_saved{.*} 0' "$WORK/etcd.prom"
	assert_rebuild '(.ready | not) and (.hint | test("save --to .* --with-pki"))'
	assert_json 'any(.alarms[]; test("could not rebuild"))'
	run -3 on_node status --from "$STORE" --with-pki=false
	refute_output --partial 'could not rebuild'
	sleep 1 # snapshots are named by the second
	first=$(save -o name)
	sleep 1
	on_node save --to "$STORE" --prune --keep-last 1 --metrics-file "$WORK/etcd.prom"
	grep '^etcd_backup_control_plane_files_saved{.*} 1' "$WORK/etcd.prom"
	assert_rebuild ".ready and .keysFrom == \"$first\""
	refute_output --partial 'could not rebuild'
}

@test "status notices a key that has changed since" {
	save
	take_away "$NODE/pki/sa.pub"
	echo new >"$NODE/pki/sa.pub"
	assert_rebuild '(.ready | not) and (.error | test("sa.pub"))'
}

@test "a missing key is an error, but the snapshot is kept" {
	take_away "$NODE/pki/sa.key"
	run -1 save
	assert_line --regexp '^error: .*cp-1: .*sa.key'
	run -0 verify
	refute_output --partial 'control plane'
}

@test "an external CA is no error, but the store cannot rebuild the cluster" {
	take_away "$NODE/pki/ca.key"
	run -0 save
	assert_line --regexp '^warning: .*ca.key'
	assert_rebuild '(.ready | not) and (.error | test("ca.key"))'
	refute_output --partial 'could not rebuild' # no save would end that alarm
}

@test "status finds the snapshots of a cluster that has lost its CA file" {
	local name
	name=$(save --cluster prod -o name)
	take_away "$NODE/pki/ca.crt"
	assert_rebuild ".hint | test(\"$name.pki\")"
	assert_json ".backup.name == \"$name\""
}

@test "where no control plane is read, only a save that asks for its files fails" {
	local direct=(plugin save --to "$STORE" --encrypt-to "$RECIPIENT" --direct
		--endpoints "https://127.0.0.1:$ETCD_PORT" --cacert "$NODE/pki/ca.crt"
		--cert "$NODE/pki/server.crt" --key "$NODE/pki/server.key")
	run -0 "${direct[@]}"
	sleep 1 # snapshots are named by the second
	run -1 "${direct[@]}" --with-pki
	assert_equal "$(find "$STORE" -name '*.json' | wc -l) $(find "$STORE" -name '*.pki.*')" '2 '
}
