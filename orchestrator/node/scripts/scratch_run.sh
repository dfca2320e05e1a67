#!/bin/sh
# scratch_run DIR COMMAND...: runs it there, and prints all that it says.  The live etcd goes
# first, and the OOM killer takes the command first.  The directory counts as in use meanwhile.
umask 077
cd "$1" || exit
shift
echo 1000 2>/dev/null >/proc/self/oom_score_adj
while kill -0 $$ && touch .; do sleep 2; done >/dev/null 2>&1 &
exec nice -n19 env -i "$@" </dev/null 2>&1
