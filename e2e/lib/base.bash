# Helpers that need neither bats nor a server.  The demo and the benchmarks use them, too.

# wait_for SECONDS WHAT COMMAND...: runs the command until it succeeds.  On a timeout it prints
# the last output, and fails.  Only a file is polled fast: each request slows a server's start.
wait_for() {
	local end=$((SECONDS + $1)) what=$2 pause=1 seen
	shift 2
	[[ $1 != grep && $1 != test ]] || pause=0.1
	until seen=$("$@" 2>&1); do
		if ((SECONDS >= end)); then
			printf 'gave up waiting for %s\n%s\n' "$what" "$seen" >&2
			return 1
		fi
		sleep $pause
	done
}

# free_port [N]: prints the first of N (1) free TCP ports in a row.  They lie below the kernel's
# range of ephemeral ports, where a connection could take one before its server has started.
# Tests run side by side, so a counter sees to it that no two get the same ports.
free_port() (
	counter=${XDG_CACHE_HOME:-$HOME/.cache}/kubectl-etcd-backup/next-port
	mkdir -p "${counter%/*}" && exec 8>>"$counter" && flock 8 || exit
	next=$(<"$counter")
	while :; do
		first=$((next >= 24000 && next < 32000 ? next : 24000)) next=$((first + ${1:-1}))
		for ((port = first; port < next; port++)); do
			! grep -qs ":$(printf %04X $port) " /proc/net/tcp{,6} || continue 2
		done
		echo $((next + 4)) >"$counter" # a drill takes a few more than it is told
		echo $first
		exit
	done
)

# listens PORT: a server on loopback accepts connections there.
listens() { (: <>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# flip_bit FILE OFFSET: changes that byte.  Writing a fixed value would now and then change nothing.
flip_bit() {
	local byte
	byte=$(od -An -tu1 -j "$2" -N 1 "$1")
	printf '%b' "\\0$(printf %o $((byte ^ 1)))" |
		dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# sha256 [FILE]: prints the hash alone.
sha256() { sha256sum "$@" | cut -c 1-64; }

# --- cleaning up; these need a directory in $WORK

# defer COMMAND...: runs when the test ends, however it ends; the last one first.  In setup_file:
# when the file's last test has ended.  If it fails, the test fails.
defer() {
	mkdir -p "$WORK/.deferred"
	printf '%s\0' "$@" >"$WORK/.deferred/$(date +%s%N)"
}

run_deferred() {
	local files=("$WORK"/.deferred/*) i command failed=0
	[[ -e ${files[0]} ]] || return 0
	for ((i = ${#files[@]} - 1; i >= 0; i--)); do
		mapfile -d '' command <"${files[i]}"
		rm "${files[i]}"
		"${command[@]}" || { echo "deferred, and failed: ${command[*]}" && failed=1; }
	done
	return $failed
}

# background LOG PROGRAM...: starts it, with both outputs in LOG, and sets $PID.  It is killed
# when the test (or the file) ends.
background() {
	: >>"$1"
	"${@:2}" >>"$1" 2>&1 </dev/null 3>&- &
	PID=$!
	defer end_process $PID
}

# end_process PID: kills it, and waits until it is gone.
end_process() {
	kill -KILL "$1" 2>/dev/null || return 0
	wait "$1" 2>/dev/null || true
	while [[ $(ps -o state= -p "$1") = [^Z] ]]; do sleep 0.05; done
}
