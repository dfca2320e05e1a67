#!/bin/sh
# wal_rest FILE OFFSET: prints 0 if the file has only zeros from that offset on; 1 if it has other
# bytes there, or cannot be read to its end.
size=$(stat -c %s "$1") || exit
# cmp is several times as fast as tr, but not every host has it.
if cmp -s -i "$2:0" -n $((size - $2)) "$1" /dev/zero 2>/dev/null; then
	echo 0
else
	{ tail -c +$(($2 + 1)) "$1" || echo unreadable; } | tr -d '\000' | head -c 1 | wc -c
fi
