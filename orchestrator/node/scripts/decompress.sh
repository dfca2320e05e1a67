#!/bin/sh
# decompress PROGRAM SIZE FILE: writes the standard input there, through zstd, gzip or cat.  That must
# give SIZE bytes.  A program that does not end cannot fill the disk.
trap '' XFSZ
ulimit -f $(($2 / 512 + 1))
if [ "$1" = cat ]; then cat; else "$1" -dcq; fi >"$3" || exit
[ "$(stat -c %s "$3")" = "$2" ] && exit
echo "$1 did not write $2 bytes" >&2
exit 1
