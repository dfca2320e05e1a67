#!/bin/sh
# defrag_remains DATA-DIR: prints the size and the name of each copy that a failed
# defragmentation has left.  etcd holds a lock on the one that it is writing, except just before it
# begins and before it renames it.  So a copy counts only if it is still free a second later.
is_free() { [ -f "$1" ] && (flock -n -s 9) 2>/dev/null 9<"$1"; }

for f in "$1"/member/snap/db.tmp.*; do
	if is_free "$f" && sleep 1 && is_free "$f"; then echo "$(stat -c %s "$f") ${f##*/}"; fi
done
