#!/bin/sh
# scratch_run DIRECTORY KIB PROGRAM ARGUMENT...: runs it there, with at most so much memory.  Only
# root can read its log, PROGRAM.log.  The live etcd goes first, and the OOM killer takes this first.
umask 077
cd "$1" || exit
# shellcheck disable=SC3045 # dash, bash and busybox have it; it fails if the limit is lower already
ulimit -d "$2" 2>/dev/null
collect=GOMEMLIMIT=$(($2 * 3 / 4))KiB
shift 2
echo 1000 2>/dev/null >/proc/self/oom_score_adj
exec nice -n19 env -i "$collect" "$@" </dev/null >"$1.log" 2>&1
