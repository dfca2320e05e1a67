#!/bin/sh
# wal_head FOLDER: prints the start of the oldest log file, which has the ids; nothing if there is
# none.  Ends with 3 then.
for f in "$1"/*.wal; do
	[ -e "$f" ] || exit 3
	head -c 4096 "$f"
	exit
done
