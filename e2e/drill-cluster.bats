# Drills on the three nodes of the real cluster.  None may leave a trace, or touch the live one.

load lib/test
load lib/cluster
load lib/beside
load lib/secrets

PORT=23790

setup_file() {
	need_cluster
	plant_secret
	age-keygen -o "$SHARED/key" 2>/dev/null
	export ETCD_BACKUP_STORE=$SHARED/store ETCD_BACKUP_IDENTITY=$SHARED/key
	mkdir "$SHARED/store"
	on_nodes save --encrypt-to "$(age-keygen -y "$SHARED/key")"
	grep AGE-SECRET-KEY "$SHARED/key" >"$SHARED/more-secrets"
	live_state >"$SHARED/live"
	watched examined_drill
	assert_equal "$(<"$SHARED/status")" 0 || fail "$(tail -n 30 "$SHARED/log")"
}

teardown() { end_test && assert_no_trace; }

# drill_until STEP FLAG...: a new drill, $PID, has begun that step.
drill_until() {
	background "$WORK/log" "$PLUGIN" -v1 drill latest --nodes "$NODES" --port-base $PORT "${@:2}"
	reach "$1"
}

# The drill is stopped while its servers run, and what they are like is written down.
examined_drill() {
	drill_until read-drill-api --report "$SHARED/report.json" -o wide -v 9 || return
	kill -STOP "$PID"
	on "$FIRST_NODE" 'pid=$(pgrep -x drill-etcd)
		systemctl show -p MemoryMax,RuntimeMaxUSec "$(ps -o unit= $pid)"
		echo nice $(ps -o nice= $pid), oom $(cat /proc/$pid/oom_score_adj)' >"$SHARED/limits"
	on_all 'ss -Hltnp | grep \"drill- | tr -s " " | cut -d " " -f 4' >"$SHARED/listening"
	assert_no_open_secret &>"$SHARED/open-secrets"
	on_nodes restore latest --dry-run=server &>"$SHARED/restore"
	kill -CONT "$PID"
	wait "$PID"
	echo $? >"$SHARED/status"
}

@test "a drill proves the snapshot on every member, and through an API server" {
	local hash
	hash=$(jq -r '.snapshot.hashKV // empty' "$SHARED"/store/*Z.json)
	run cat "$SHARED/log"
	assert_line --regexp "^HashKV +$hash at revision .* on all members$"
	assert_line --regexp '^objects +[0-9]+ in .* as many as in the snapshot$'
	assert_line --regexp '^secrets +readable'
	refute_line --regexp '^warning'
	assert_json '.outcome == "done" and .apiDown == null and
		(.members | length == 3 and all(.foundID and .foundID == .expectedID))' \
		"$SHARED/report.json"
}

@test "a drill's report in the store counts for status" {
	assert_json '.ok and .way == "nodes" and .members == 3' "$SHARED"/store/*.drill.json
	cluster_works
	run -0 on_nodes status --max-drill-age 1h
	run -3 on_nodes status --max-drill-age 1s
	assert_output --partial 'the last drill'
}

@test "a drill's etcd is limited, is the first to be killed, and serves clients on loopback only" {
	run cat "$SHARED/limits"
	assert_line --regexp '^MemoryMax=[0-9]'
	assert_line --regexp '^RuntimeMaxUSec=[0-9]'
	assert_line 'nice 19, oom 1000'
	run grep -v ":$((PORT + 1))$" "$SHARED/listening" # that is the peers' port
	assert_count 3 ":$PORT$"
	assert_count ${#lines[@]} '^127\.0\.0\.1:'
}

@test "a drill shows no secret" {
	assert_equal "$(<"$SHARED/open-secrets")" ''
	cp "$SHARED"/{watched,more-secrets} "$WORK/"
	grep -q tool/drill-apiserver "$WORK/watched"
	run cat "$SHARED/log"
	assert_no_secret "$SHARED"/{report.json,state,store}
}

@test "no restore can begin beside a drill" {
	run cat "$SHARED/restore"
	assert_line --regexp '^error: .*holds the lock'
}

# bats test_tags=long
@test "at its memory limit the kernel kills the drill's server, and not the live one" {
	local -A name=([etcd]=etcd [apiserver]='API server')
	for server in etcd apiserver; do
		rm -f "$WORK/log"
		drill_until start-drill-api --no-report
		squeeze drill-$server
		await "$PID" "$WORK/log"
		assert_failure 1
		assert_line --regexp "^error: $FIRST_NODE: .*the drill's ${name[$server]} at its limit"
	done
}
