#!/bin/sh
# scratch_make DIR MANIFEST: makes a directory for a replay, which has a cluster's Secrets.  When
# nothing in it has changed for an hour, a watcher removes it and the manifest: we may have been
# killed.  What a reboot has left of earlier replays is removed now.
in_use() { [ -n "$(find "$1" -mmin -60 2>/dev/null | head -n 1)" ]; }
for old in "${1%/*}"/replay*; do
	in_use "$old" || rm -rf "$old" "${2%/*}/etcd-backup-${old##*/}.yaml"
done
install -d -m 0700 "${1%/*}" "$1" "$1/tool" || exit
# shellcheck disable=SC2016 # the inner shell expands it
setsid sh -c 'while [ -n "$(find "$1" -mmin -60 | head -n 1)" ]; do sleep 2; done; rm -rf "$@"' \
	sh "$1" "$2" </dev/null >/dev/null 2>&1 &
