# The commands that read a store's metadata files: `list`, `estimate`, and the name `latest`.

load lib/test
load lib/made-store

setup() { five_days; }

list() { plugin list --from "$STORE" "$@"; }

@test "list shows the snapshots that have a metadata file, the newest first" {
	touch "$STORE/stray.db"
	add_pki d2
	edit_metadata_files '.snapshot.tags = ["gold"] | .snapshot.set = "00000000000000a1"' d1
	run -0 --separate-stderr list -o json
	assert_json '.kind == "SnapshotList" and [.items[].name] == ["d5", "d4", "d3", "d2", "d1"]'
	assert_json '.items[0].previous == "d4"'
	assert_json '.items[4] | .tags == ["gold"] and .set == "00000000000000a1"'
	run -0 --separate-stderr list
	assert_count 6 '^(\S+ +){7}\S+$' # a table that awk can cut
	refute_stderr
}

@test "an empty store lists nothing, and a missing one is an error" {
	rm "$STORE"/*
	run -0 --separate-stderr list
	refute_output
	rmdir "$STORE"
	run -1 list
}

@test "--check names each kind of damage, and exits with status 6" {
	add_pki d1
	rm "$STORE"/{d1.pki.tar,d3.db}.zst.age
	echo x >>"$STORE/d2.db.zst.age"
	echo '{' >"$STORE/bad.json"
	run -0 list
	run -6 list --check
	assert_line --regexp '^d3 .* missing '
	assert_line --regexp '^d2 .* size '
	assert_line --regexp '^bad .* unreadable '
	assert_output --partial 'd1.pki.tar.zst.age is missing'
}

@test "--check notices a predecessor that was replaced" {
	edit_metadata_files '.snapshot.sha256 = "0" * 64' d2
	run -6 list --check
	assert_line --regexp 'd3: .*d2.*replaced'
}

@test "--check warns of what is odd but no damage" {
	rm "$STORE/d3.json"
	edit_metadata_files '.snapshot.degraded = "the member is a learner"' d5
	made_snapshot late 2099-01-01T10:00:00Z 90
	run -0 list --check
	assert_line --regexp '^warning: d3.db.zst.age .*not referenced'
	assert_line --regexp 'd4: .*d3.*missing'
	assert_line --regexp '^warning: d5 .*the member is a learner'
	assert_line --regexp '^warning: late .*future'
	assert [ -e "$STORE/d3.db.zst.age" ]
}

@test "--cluster picks a cluster by its UID" {
	edit_metadata_files '.cluster.uid = "uid-a"' d1 d2
	edit_metadata_files '.cluster.uid = "uid-b"' d3 d4 d5
	run -0 list -o name --cluster uid-a
	assert_output $'d2\nd1'
}

# The objects are random bytes.  So inspect exits with status 6, and its error names the one that it
# took.
@test "latest passes over a degraded snapshot and one from the future" {
	edit_metadata_files '.snapshot.degraded = "the member is a learner"' d5
	made_snapshot late 2099-01-01T10:00:00Z 90
	run -6 plugin inspect latest --from "$STORE"
	assert_line --partial "error: $STORE/d4 "
}

@test "latest is not guessed if the newest metadata cannot be read" {
	make_unreadable d5.json
	run -1 plugin inspect latest --from "$STORE"
	assert_output --partial 'd5 cannot be read'
}

@test "latest of two clusters needs --cluster" {
	edit_metadata_files '.cluster.name = "other" | .cluster.caFingerprint = "b" * 64' d5
	run -1 plugin verify latest --from "$STORE"
	assert_output --partial '(other, prod)'
	run -6 plugin drill latest --from "$STORE" --cluster prod --local --etcd /nowhere
	assert_line --partial "error: $STORE/d4"
}

@test "estimate projects the growth onto the quota and the store" {
	edit_metadata_files '.snapshot += {dbSize: 629145600, size: 629145632,
		dbSizeInUse: (.snapshot.revision * 1048576)}' d1 d5
	run -0 plugin estimate --from "$STORE" -o json
	assert_json '.items[] | .growthPerDay == 104857600 and .quotaReachedInDays == 15
		and .storedSize == 5000 and .storedSizeIn30Days == 35000'
}

@test "a missing snapshot is coloured only on a terminal, and not with NO_COLOR" {
	rm "$STORE"/d1.db*
	TERM=xterm NO_COLOR='' run -0 at_terminal '' list --from "$STORE"
	assert_output --partial $'\e['
	TERM=xterm NO_COLOR=1 run -0 at_terminal '' list --from "$STORE"
	refute_output --partial $'\e['
	TERM=xterm NO_COLOR='' run -0 list
	refute_output --partial $'\e['
}

# use_profile SETTINGS: the profile of the current context.
use_profile() {
	export KUBECONFIG=$WORK/kubeconfig
	echo '{current-context: prod, contexts: [{name: prod, context: {cluster: c}}],
		clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]}' >"$KUBECONFIG"
	mkdir -p "$XDG_CONFIG_HOME/kubectl-etcd-backup"
	echo "profiles: {prod: $1}" >"$XDG_CONFIG_HOME/kubectl-etcd-backup/config.yaml"
}

@test "the context's profile names the store, unless --from does" {
	use_profile "{store: $STORE}"
	run -0 plugin list -o name
	assert_line d5
	run -0 --separate-stderr plugin list --from "$XDG_CONFIG_HOME"
	refute_output
}

@test "a profile with an unknown setting, or one that is no map, is an error" {
	use_profile '{stor: x}'
	run -1 list
	assert_output --partial 'unknown setting "stor"'
	use_profile '[true]'
	run -1 list
	assert_output --partial 'prod: expected'
}
