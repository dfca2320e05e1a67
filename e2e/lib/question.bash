# A question of the program that is answered later.
# shellcheck disable=SC2154 # lib/test sets the variables

# until_question ARGUMENT...: starts the program on a terminal, and returns when it asks.
until_question() {
	local command=("$PLUGIN" "$@")
	rm -f "$WORK"/{keys,asking}
	mkfifo "$WORK/keys"
	exec 5<>"$WORK/keys"
	background "$WORK/asking" bash -c 'exec timeout 900 script -qefc "$1" /dev/null <"$2"' bash \
		"${command[*]@Q}" "$WORK/keys"
	ASKING=$PID
	defer kill_asking "$ASKING"
	wait_for 300 "the question" grep -qE 'to continue|error:' "$WORK/asking"
	grep -q 'to continue' "$WORK/asking" || fail "$(<"$WORK/asking")"
}

# Unlike SIGKILL, SIGTERM is passed on by timeout.
kill_asking() { pkill -TERM -P "$1" || true; }

# answer TEXT: types it, and waits for the program's end.  Like `run`, it sets $status and $output.
answer() {
	echo "$1" >&5
	await "$ASKING" "$WORK/asking"
}

# another_run_ends: leaves on the node of servers/node what a finished run leaves.
OTHER_RUN=20200202t000000-bbbb
another_run_ends() {
	in_node install -D /dev/null "/etc/kubernetes/etcd-backup/$OTHER_RUN/committed"
	defer in_node rm -r "/etc/kubernetes/etcd-backup/$OTHER_RUN"
}

# assert_outdated REGEX: the program has refused its plan, because of that difference.
assert_outdated() {
	assert_failure 1
	assert_line --regexp "error:.* has changed since the plan was made: .*$1"
}
