#!/bin/sh
# mount_points DIRECTORY...: prints for each the mount point of the file system that it is on, or would be.
for directory; do
	at=$(readlink -m "$directory") || exit
	until [ -e "$at/" ]; do at=${at%/*}; done
	findmnt --first-only --list --noheadings --output TARGET --target "$at/" || exit
done
