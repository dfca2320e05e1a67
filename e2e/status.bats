# `status` of three members on loopback: its table, and its alarms (exit status 3).
# bats file_tags=short

load lib/test
load servers/node
load servers/members

setup_file() {
	members_start
	on_members save --to "$SHARED/store"
}

leader_is_etcdctls() {
	local leader
	leader=$(member 1 endpoint status -w fields | sed -n 's/^"Leader" : //p')
	[[ $(on_members status -o json | jq -r '.members[] | select(.role == "leader").id') = \
		$(printf %016x "$leader") ]]
}

@test "the leader is the one that etcdctl names" {
	wait_for 30 "the same leader" leader_is_etcdctls # there may be an election between the two
}

@test "a node that does not answer has a row and an alarm" {
	run -3 plugin status --nodes "$NODES,dead=127.0.0.77" -o wide
	assert_line --regexp '^dead .* down .*Connection refused'
	assert_line --regexp '^alarm +dead does not answer'
}

@test "a node whose host key is unknown has one alarm, and its member has a row" {
	grep -vF 127.0.0.23 "$ETCD_BACKUP_SSH_KNOWN_HOSTS" >"$WORK/known_hosts"
	run -3 --separate-stderr on_members status --ssh-known-hosts "$WORK/known_hosts" -o json
	assert_json '[.members[] | select(.answers | not).node] == ["cp-3"]'
	assert_json '[.alarms[] | select(contains("cp-3"))] | length == 1'
}

@test "a snapshot that is older than --max-age is an alarm" {
	local metadata
	run -3 on_members status --from "$SHARED/store" --max-age 1h # no API server runs
	refute_line --regexp '^alarm +the newest snapshot'
	cp -r "$SHARED/store" "$WORK/"
	metadata=$(ls "$WORK"/store/*.json)
	jq 'del(.signature) | .snapshot.takenAt = (now - 7200 | todate)' "$SHARED"/store/*.json \
		>"$metadata"
	run -3 on_members status --from "$WORK/store" --max-age 1h
	assert_line --regexp '^alarm +the newest snapshot is .* old'
}

@test "a store that cannot be read is an alarm, and the members are still shown" {
	run -3 --separate-stderr on_members status --from "$WORK/nowhere" -o json
	assert_json '.backup.error != null and (.members | length == 3)'
	assert_json 'any(.alarms[]; contains("nowhere"))'
}
