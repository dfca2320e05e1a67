#!/bin/sh
# copy_etcd DIR ROOT [ETCD]: copies etcd and etcdutl from below ROOT, if they are there.  ETCD is
# the program itself, where that is known.
for name in etcd etcdutl; do
	for file in "${3:-}" "$2"/usr/local/bin/$name "$2"/usr/bin/$name "$2"/bin/$name "$2"/$name; do
		[ -f "$file" ] || continue
		install -m 0700 "$file" "$1/$name" || exit
		break
	done
	set -- "$1" "$2"
done
