#!/bin/sh
# wal_head DIR: prints the start of the oldest WAL file, which has the ids; nothing if there is
# none.  Exits with status 3 then.
for f in "$1"/*.wal; do
	[ -e "$f" ] || exit 3
	head -c 4096 "$f"
	exit
done
