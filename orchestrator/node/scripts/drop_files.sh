#!/bin/sh
# drop_files RUN-DIR: undoes put_file.sh, the last one first.  A directory stays unless it is empty.
set -e
[ -e "$1/made" ] || exit 0
tac "$1/made" | while read -r path; do
	if [ -d "$path" ] && [ ! -L "$path" ]; then
		rmdir --ignore-fail-on-non-empty "$path"
	else
		rm -f "$path"
		old=$1/replaced$path
		if [ -f "$old" ] || [ -L "$old" ]; then cp -aT "$old" "$path"; fi
	fi
done
