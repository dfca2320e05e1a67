# Days pass in minutes: the real program under programs/clock/fast_clock.c, on the node
# of servers/node.  The sanitizers allow no other preloaded library, so it is the plain program.
# shellcheck disable=SC2154 # lib/base and servers/node set the variables

# fast_clock_start SECONDS: the clock begins so long ago.  $FAST_PLUGIN is the program.
fast_clock_start() {
	export FAST_CLOCK=$WORK/fast-clock
	need_built kubectl-etcd_backup
	FAST_PLUGIN=${FAST_PLUGIN:-$BUILD/kubectl-etcd_backup}
	mkdir "$FAST_CLOCK"
	mkfifo "$FAST_CLOCK"/{step,done}
	head -c 8 /dev/zero >"$FAST_CLOCK/offset"
	cc -D_GNU_SOURCE -O1 -shared -fPIC -o "$FAST_CLOCK/clock.so" e2e/programs/clock/fast_clock.c
	e2e/programs/clock/pass_time.py set "$1"
}

# fast ARGUMENT...: the program on the node, by that clock.
fast() { in_node env LD_PRELOAD="$FAST_CLOCK/clock.so" "$FAST_PLUGIN" "$@"; }

# fast_archive FLAG...: starts `archive --direct`, and waits until it ships.  It sets $ARCHIVE, and
# writes to $WORK/archive.log.
fast_archive() {
	: >"$WORK/archive.log"
	background "$WORK/archive.log" nsenter -m -t "$(<"$NODE/sshd.pid")" env FAST_CLOCK_STEPS=yes \
		LD_PRELOAD="$FAST_CLOCK/clock.so" "$FAST_PLUGIN" archive --direct "$@"
	# shellcheck disable=SC2034 # for the caller
	ARCHIVE=$PID
	etcdctl put /registry/marks/archive started >/dev/null
	wait_for 120 "the first segment" grep -q shipping "$WORK/archive.log" ||
		fail "$(<"$WORK/archive.log")"
}

# fast_pass STEPS SECONDS: see pass_time.py.  A step of 6 s or more makes one segment.
fast_pass() { e2e/programs/clock/pass_time.py "$@" 3>&- || fail "$(<"$WORK/archive.log")"; }

# fast_now: the clock's time, in seconds since 1970.
fast_now() { echo $(($(date +%s) + $(od -An -td8 "$FAST_CLOCK/offset") / 1000)); }
