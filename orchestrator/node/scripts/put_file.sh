#!/bin/sh
# put_file RUN-DIR PATH KIND MODE OWNER: makes PATH a file with the standard input, a link to the
# path in the standard input, or a directory.  First it notes in RUN-DIR/made what does not exist yet,
# copies what it replaces to RUN-DIR/replaced, and puts its hash into RUN-DIR/hashes: drop_files.sh
# needs all three.  The kind "keep" does only that, for a file that another program will write; "none"
# then removes the file.
#
# Each of these is on the disk before the next one relies on it.  So after a power cut PATH is the old
# file or the new one, and the old one can be put back.
set -e
run=$1 path=$2 kind=$3 mode=$4 owner=$5 new=${2%/*}/.${2##*/}.new

# drop_files.sh has the same function.
hash_of() {
	if [ -L "$1" ]; then readlink "$1" | sha256sum; else sha256sum <"$1"; fi
}

# persist PATH: its contents and its name, and those of the directories above it.  sync would follow
# a link, which may lead nowhere; the directory has all of a link.
persist() {
	at=$1
	set --
	while [ "${at%/*}" != "$at" ]; do
		if [ ! -L "$at" ] || [ -d "$at" ]; then set -- "$@" "$at"; fi
		at=${at%/*}
	done
	sync "$@" /
}

# note PATH...: half a line could name another file, so the list is replaced as a whole.
note() {
	{ [ ! -e "$run/made" ] || cat "$run/made"; printf '%s\n' "$@"; } >"$run/made.new"
	sync "$run/made.new"
	mv -T "$run/made.new" "$run/made"
	sync "$run"
}

make_dir() {
	[ ! -d "${1:-/}" ] || return 0
	make_dir "${1%/*}"
	note "$1"
	mkdir -m 755 "$1"
	sync "${1%/*}/"
}

keep() {
	mkdir -p "$run/replaced${path%/*}" "$run/hashes${path%/*}"
	rm -f "$run/replaced$path"
	cp -aT "$path" "$run/replaced$path"
	hash_of "$path" >"$run/hashes$path"
	persist "$run/replaced$path"
	persist "$run/hashes$path"
}

make_dir "${path%/*}"
if [ "$kind" = directory ]; then
	[ -d "$path" ] || { make_dir "$path" && chown "$owner" "$path" && chmod "$mode" "$path"; }
	persist "$path"
	exit
fi
[ "$kind" != link ] || [ -L "$path" ] || [ ! -d "$path" ] || rmdir "$path"
if ! grep -qsxF -- "$path" "$run/made"; then
	if [ -f "$path" ] || [ -L "$path" ]; then keep; fi
	note "$new" "$path"
fi
rm -f "$new"
case $kind in
keep) exit ;;
none) rm -f "$path" ;;
link)
	ln -s "$(cat)" "$new"
	mv -T "$new" "$path"
	;;
*)
	(umask 077 && cat >"$new")
	chown "$owner" "$new"
	chmod "$mode" "$new"
	sync "$new"
	mv -T "$new" "$path"
	;;
esac
persist "${path%/*}"
