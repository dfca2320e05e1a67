#!/bin/sh
# exist PATH...: prints the number, from 0, of each that exists; then "end".  It fails if it cannot
# tell, as on a disk with I/O errors, where `test -e` just says no.
i=0
for p; do
	shift
	if [ -e "$p" ]; then echo $i; else set -- "$@" "$p"; fi
	i=$((i + 1))
done
[ $# = 0 ] || LC_ALL=C stat -L -- "$@" 2>&1 >/dev/null | while read -r why; do
	case $why in
	*': No such '* | *': Not a directory'*) ;;
	*) echo "$why" >&2 && exit 1 ;;
	esac
done || exit
echo end
