#!/bin/sh
# find_processes DATABASE PROGRAM UNIT NAME...: prints "PID NAME" for each process called PROGRAM
# (empty: NAME) that is in a static pod's container NAME, or in the systemd unit, or that has the
# database open.  DATABASE and UNIT may be empty.
#
# A static pod's UID has 32 digits, that of a pod from the API has dashes.  kubelet mounts each
# container's termination log from a directory that has the container's name.  In a user namespace
# anybody could make up both.  The kernel keeps 15 bytes of a process name.
# shellcheck disable=SC3013 # every sh has -ef
database=$1 program=$2 unit=$3
shift 3
in_pod() {
	[ -z "$unit" ] && [ "$1/ns/net" -ef /proc/self/ns/net ] &&
		[ "$1/ns/user" -ef /proc/self/ns/user ] &&
		grep -qs 'pod[0-9a-f]\{32\}' "$1/cgroup" &&
		grep -qs "/[0-9a-f]\{32\}/containers/$name/" "$1/mountinfo"
}
in_unit() {
	[ "$unit" ] && grep -qsF "/system.slice/$unit" "$1/cgroup"
}
has_database() {
	[ "$database" ] && find -L "$1/fd" -maxdepth 1 -samefile "$database" 2>/dev/null | grep -q .
}
for name; do
	pids=$(pgrep -x "$(printf %.15s "${program:-$name}")")
	[ $? -le 1 ] || exit 2
	for p in $pids; do
		if in_pod "/proc/$p" || in_unit "/proc/$p" || has_database "/proc/$p"; then
			echo "$p $name"
		fi
	done
done
