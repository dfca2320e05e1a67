#!/bin/sh
# drop_files RUN-DIR: undoes put_file.sh, the last one first.  A directory stays unless it is empty.
# A kept copy replaces a file only if it has its recorded hash.  If one has not, and the file is not the
# old one anyway, that file stays, all others are put back, and the exit status is 3.  At any instant a
# file is the old one or the new one, and at the end all is on the disk.
set -e
run=$1 status=0
[ -e "$run/made" ] || exit 0

# put_file.sh has the same function.
hash_of() {
	if [ -L "$1" ]; then readlink "$1" | sha256sum; else sha256sum <"$1"; fi
}

is_there() { [ -f "$1" ] || [ -L "$1" ]; }
is_old() { is_there "$1" && [ "$(hash_of "$1")" = "$(cat "$run/hashes$path" 2>/dev/null)" ]; }

# Without a hash, only the user can say that the copy is sound.
was_copied_by_hand() {
	[ ! -e "$run/hashes$path" ] && is_there "$path" &&
		[ "$(hash_of "$path")" = "$(hash_of "$run/replaced$path")" ]
}

put_back() {
	new=${path%/*}/.${path##*/}.new
	rm -f "$new"
	cp -aT "$run/replaced$path" "$new"
	[ -L "$new" ] || sync "$new"
	mv -T "$new" "$path"
}

paths=$(tac "$run/made")
while read -r path; do
	if [ -d "$path" ] && [ ! -L "$path" ]; then
		rmdir --ignore-fail-on-non-empty "$path"
	elif ! is_there "$run/replaced$path" && [ ! -e "$run/hashes$path" ]; then
		rm -f "$path"
	elif is_old "$run/replaced$path"; then
		put_back
	elif ! is_old "$path" && ! was_copied_by_hand; then
		echo "$path was not put back: its copy in $run/replaced is missing, or fits no recorded hash" >&2
		status=3
	fi
	[ ! -d "${path%/*}/" ] || sync "${path%/*}/"
done <<LIST
$paths
LIST
exit $status
