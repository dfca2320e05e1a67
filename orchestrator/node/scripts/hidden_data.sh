#!/bin/sh
# hidden_data DIRECTORY...: prints why what is in one of them cannot be seen, or nothing.  A directory
# need not exist.  It fails if it cannot tell.
#
#   unreadable ERROR    the disk gives errors
#   unmounted POINT     fstab or an enabled mount unit has that at or above it, and nothing is mounted
for directory; do
	error=$({
		ls -l "$directory/" "$directory/member/wal" "$directory/member/snap"
		dd if="$directory/member/snap/db" count=1 status=none
	} 2>&1 >/dev/null | grep -v -e ': No such file' -e ' a directory' | head -n 1)
	[ -z "$error" ] || { echo "unreadable $error" && exit; }
done

# findmnt fails for a table without entries just as for one that it cannot read.
[ ! -e /etc/fstab ] || { cat /etc/fstab && findmnt --version; } >/dev/null || exit

configured() {
	findmnt --fstab --list --noheadings --output OPTIONS,TARGET 2>/dev/null |
		sed -E '/^(\S*,)?noauto[, ]/d; s/^\S+ +//'
	sed -n 's/^Where *= *//p' /etc/systemd/system/*.wants/*.mount /etc/systemd/system/*.requires/*.mount 2>/dev/null
}

configured | grep '^/.' | sort | while read -r point; do
	real=$(readlink -m "$point")
	for directory; do
		case $(readlink -m "$directory")/ in
		"$real"/*) findmnt --mountpoint "$real" >/dev/null || { echo "unmounted $point" && exit; } ;;
		esac
	done
done
exit 0
