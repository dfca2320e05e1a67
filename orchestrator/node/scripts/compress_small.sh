#!/bin/sh
# compress_small ROOT KIB PATTERN...: prints a tar archive of the files and directories at these paths below
# ROOT, through links.  Leaves out a path that does not exist or holds more than KIB, and sockets.
cd "$1" || exit
most=$2
shift 2
IFS=
# shellcheck disable=SC2048 # they are patterns
for p in $*; do
	size=$(du -skL -- "$p" 2>/dev/null | cut -f 1)
	[ ! -e "$p" ] || [ "${size:-0}" -gt "$most" ] ||
		find -L "./$p" \( -type f -o -type d \) -print0
done | tar -c --format=ustar --numeric-owner --dereference --hard-dereference \
	--no-recursion --null -T -
