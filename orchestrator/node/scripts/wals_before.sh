#!/bin/sh
# wals_before DATA-DIR WAL-DIR: prints the folders of the logs that restores have set aside.
for f in "$1"/.before-*/member/wal "$2"/.before-*; do
	[ ! -d "$f" ] || echo "$f"
done
