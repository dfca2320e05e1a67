#!/bin/sh
# wal_head DIR: prints the start of the oldest WAL file, which has the ids.  The exit status is 3 if
# there is none, and 1 if the directory cannot be read.
for f in "$1"/*.wal; do
	[ ! -e "$f" ] || exec head -c 4096 "$f"
	break
done
case $(LC_ALL=C ls -l "$1/" 2>&1 >/dev/null) in
'' | *': No such file'* | *': Not a directory'*) exit 3 ;;
esac
exit 1
