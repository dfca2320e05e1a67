#!/bin/sh
# bring_data FROM DATA-DIR RUN: puts a copy of the member in FROM into the place of that in DATA-DIR,
# which is kept in .stray-RUN.  etcd must be stopped.  It may be run again after it was cut off.
set -e
umask 077
new=$2/.restoring-$3 old=$2/.stray-$3
if [ ! -d "$old" ]; then
	rm -rf "$new"
	mkdir -p "$2"
	cp -aT "$1/member" "$new" || { rm -rf "$new" && exit 1; }
	sync -f "$2"
	mkdir "$old"
fi
[ -d "$new" ] || exit 0
[ ! -e "$2/member" ] || mv -T "$2/member" "$old/member"
mv -T "$new" "$2/member"
sync -f "$2"
