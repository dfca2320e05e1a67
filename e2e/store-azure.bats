# azure:// against Azurite: the driver, whose cases are in programs/azure/test_store_azure.c, and
# the commands as a user gives them.

load lib/test
load servers/node
load servers/azurite

setup_file() { azurite_start; }

# in_front VARIABLE PROGRAM [ARGUMENT...]: exports a SAS URL that leads through that program.
in_front() {
	local port
	port=$(free_port)
	background "$WORK/$1" "e2e/servers/$2" "$port" "$AZURITE_PORT" "${@:3}"
	wait_for 30 "$2" grep -q listening "$WORK/$1"
	export "$1=${AZURE_STORAGE_SAS_URL/:$AZURITE_PORT/:$port}"
}

has_segments() { (($(blobs prod/log/ | grep -c '\.log$') >= $1)); }

# refute_signature FILE|DIRECTORY...: neither there nor in $output, whether it is encoded or not.
refute_signature() {
	local encoded=${AZURE_STORAGE_SAS_URL##*sig=}
	printf '%s\n%b\n' "$encoded" "${encoded//%/\\x}" >"$WORK/signature"
	echo "$output" >"$WORK/output"
	assert_equal "$(grep -lrF -f "$WORK/signature" "$WORK"/{output,signature} "$@")" \
		"$WORK/signature"
}

@test "an Azure store keeps whole objects or none" {
	need_built asan/test/e2e/programs/azure/test_store_azure
	in_front T_LOSSY lost_answers.py
	in_front T_CUT door.py 1000000 cut
	T_ALL=$AZURE_STORAGE_SAS_URL T_ACCOUNT=$(account_sas) T_NO_DELETE=$(container_sas rcwl) \
	T_EXPIRED=$(container_sas rcwdl '2020-01-01 12:00Z') \
	T_FORGED=${AZURE_STORAGE_SAS_URL/sp=rcwdl/sp=racwdl} \
		timeout 600 "$BUILD/asan/test/e2e/programs/azure/test_store_azure" </dev/null 3>&-
	assert_equal "$(grep -cx lost "$WORK/T_LOSSY")" 4
	grep -q reached "$WORK/T_CUT"
}

@test "snapshots and the WAL are saved, replayed and pruned, and the signature is nowhere" {
	local url=azure://backups/prod recipient old new
	node_start
	node_with_keys
	recipient=$(plugin keygen "$WORK/key")
	old=$(on_node save --to $url --encrypt-to "$recipient" -o name)
	background "$WORK/log" "$PLUGIN" archive --nodes cp-1=127.0.0.1 --to $url -v 9 \
		--encrypt-to "$recipient"
	wait_for 120 "the WAL" grep -q shipping "$WORK/log" || fail "$(<"$WORK/log")"
	etcdctl put /registry/configmaps/ns/late value
	wait_for 120 "the change" has_segments 2
	kill "$PID"
	await "$PID" "$WORK/log"
	assert_line --regexp 'azure: PUT http://.*/prod/log/'

	run -0 plugin save "$WORK/last.db" --at last --from $url --identity "$WORK/key" -v 9 \
		--nodes cp-1=127.0.0.9 --etcd "$ETCD/etcd" --etcdutl "$ETCD/etcdutl"
	assert_output --partial 'the recovery point is revision 2,'
	refute_signature "$WORK"/{log,last.db*} "$SHARED/azurite"

	new=$(on_node save --to $url --encrypt-to "$recipient" -o name --with-pki)
	plugin prune --from $url --keep-last 1 --keep-wal=-1
	run -0 blobs prod/
	refute_output --partial "$old"
	assert_count 3 "$new"
	plugin verify latest --from $url --identity "$WORK/key"
}

@test "a SAS that is refused or about to expire is explained, without its signature" {
	AZURE_STORAGE_SAS_URL=$(container_sas rl '1 day')
	run -0 plugin list --from azure://backups/empty
	assert_count 1 '^warning: the SAS .* expires at '
	AZURE_STORAGE_SAS_URL=$(container_sas r)
	run -1 plugin list --from azure://backups/empty -v 9
	assert_line --regexp '^error: .*403 AuthorizationPermissionMismatch'
	assert_line --regexp '^hint: .*permissions "r"'
	refute_signature
}
