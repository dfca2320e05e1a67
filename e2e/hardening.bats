# How `make` builds the program, and that nobody can look into its process.  Needs root.
# needs: root

load lib/test

PROGRAM=$BUILD/kubectl-etcd_backup # without sanitizers, which change all of this
AS_NOBODY=(setpriv --reuid=65534 --regid=65534 --clear-groups)

setup_file() { need_built kubectl-etcd_backup; }

# start_waiting WRAPPER...: starts the program through that command, and sets $PID.  It returns when
# the program waits for an SSH server that says nothing.
start_waiting() {
	local directory port
	directory=$(mktemp -d) port=$(free_port)
	defer rm -rf "$directory"
	chmod 755 "$directory"
	install -m 755 "$PROGRAM" "$directory/plugin"
	background "$WORK/server" python3 -uc 'if True:
		import signal, socket, sys
		server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
		print("listens")
		client = server.accept()
		print("accepted")
		signal.pause()' "$port"
	wait_for 30 "the server" grep -q listens "$WORK/server"
	background "$WORK/log" "$@" env -i "$directory/plugin" discover --nodes a=127.0.0.1 \
		--ssh-port "$port" --ssh-config none
	wait_for 30 "the connection" grep -q accepted "$WORK/server" || fail "$(<"$WORK/log")"
}

@test "the program is built with each protection of the compiler and the linker" {
	run -0 readelf -W --file-header --program-headers --dynamic --dyn-syms "$PROGRAM"
	assert_line --regexp 'Type: +DYN'
	assert_line --regexp 'BIND_NOW|FLAGS_1.*NOW'
	assert_line --partial GNU_RELRO
	assert_line --regexp 'GNU_STACK .* RW '
	assert_line --partial ' __stack_chk_fail'
	assert_line --regexp ' __[a-z]+_chk@'
}

@test "other processes of the same user cannot look into it" {
	run -0 "${AS_NOBODY[@]}" sh -c 'cat /proc/$$/environ >/dev/null; exit' # as they can elsewhere
	start_waiting "${AS_NOBODY[@]}"
	LC_ALL=C run -1 "${AS_NOBODY[@]}" cat "/proc/$PID/environ"
	assert_output --partial 'Permission denied'
}

@test "it dumps no core, even where that is allowed" {
	start_waiting prlimit --core=4096
	run -0 grep 'core file' "/proc/$PID/limits"
	assert_output --regexp 'size +0 +0 '
}

@test "standard descriptors that were closed lead to /dev/null" {
	start_waiting sh -c 'exec "$@" <&- >&- 2>&-' sh
	run -0 readlink "/proc/$PID/fd/"{0,1,2}
	assert_count 3 '^/dev/null$'
}
