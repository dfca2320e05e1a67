#!/bin/sh
# wals_before DATA-DIR WAL-DIR: prints the directories of the WALs that restores have set aside.
for f in "$1"/.before-*/member/wal "$2"/.before-*; do
	[ ! -d "$f" ] || echo "$f"
done
