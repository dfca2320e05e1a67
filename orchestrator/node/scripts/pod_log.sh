#!/bin/sh
# pod_log POD FILE FILE: prints the name of the static pod's newest log, which is the number of its
# restarts; then its last fatal line, or else its last line.  Prints nothing unless the log is newer
# than both files.
#
# A rename changes only a file's ctime.  klog begins a long error with "=<", and goes on after a tab
# in the next line.
uid='????????????????????????????????' tab=$(printf '\t')
# shellcheck disable=SC2012,SC2086 # $uid is a pattern
f=$(ls -t /var/log/pods/kube-system_"$1"-*_$uid/"$1"/*.log 2>/dev/null | head -n 1)
[ -s "$f" ] && [ "$(find "$f" -newermc "$2" -newermc "$3")" ] || exit 0
echo "${f##*/}"
{
	tail -n 1 "$f"
	tail -n 2000 "$f" | sed "/=<\$/{N;s/<\\n[^$tab]*$tab//;}" | grep -aE \
		-e '"level":"(fatal|panic)"|"command failed"' \
		-e ' F (panic: |Error: |F[0-9]{4} |flag provided but not defined)'
} | tail -n 1 | head -c 16000
