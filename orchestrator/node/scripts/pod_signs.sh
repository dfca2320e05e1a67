#!/bin/sh
# pod_signs NAME...: what kubelet still has of these static pods, a line each:
# "NAME c", a cgroup: kubelet starts, runs or ends it;  "NAME f", only its directory;
# "NAME p", a process (for a kubelet that keeps its directories elsewhere).
# A static pod's UID has 32 characters, that of a pod from the API has 36.
for n; do
	for p in $(pgrep -x "$(printf %.15s "$n")"); do
		grep -qs "/containers/$n/" "/proc/$p/mountinfo" && echo "$n p"
	done
	for d in /var/lib/kubelet/pods/*/containers/"$n"; do
		u=${d%/containers/*}
		u=${u##*/}
		[ ${#u} = 32 ] || continue
		find /sys/fs/cgroup -maxdepth 7 -type d -name "*pod$u*" -print -quit 2>/dev/null |
			grep -q . && echo "$n c" || echo "$n f"
	done
done
true
