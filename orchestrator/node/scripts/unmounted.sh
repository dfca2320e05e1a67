#!/bin/sh
# unmounted DIRECTORY...: prints a mount point that fstab or an enabled mount unit has at or above one
# of the directories, but on which nothing is mounted; or nothing.  A directory need not exist.
configured() {
	findmnt --fstab --list --noheadings --output OPTIONS,TARGET 2>/dev/null |
		sed -E '/^(\S*,)?noauto[, ]/d; s/^\S+ +//'
	sed -n 's/^Where *= *//p' /etc/systemd/system/*.wants/*.mount /etc/systemd/system/*.requires/*.mount 2>/dev/null
}

configured | grep '^/.' | sort | while read -r point; do
	real=$(readlink -m "$point")
	for directory; do
		case $(readlink -m "$directory")/ in
		"$real"/*) mountpoint -q "$real" || { echo "$point" && exit; } ;;
		esac
	done
done
exit 0
