#!/bin/sh
# logged LOG COMMAND...: runs it.  Only root can read its log; the OOM killer takes it first.
umask 077
log=$1
shift
echo 1000 2>/dev/null >/proc/self/oom_score_adj
exec "$@" </dev/null >>"$log" 2>&1
