#!/bin/sh
# copy_from_image IMAGE DIR: copies etcd and a restore tool out of an image that containerd has.  It
# needs no kubelet, and starts nothing.
root=$(mktemp -d) || exit
trap 'ctr -n k8s.io images unmount --rm "$root" >/dev/null 2>&1; rmdir "$root"' EXIT
trap 'exit 1' HUP INT TERM
if ! said=$(ctr -n k8s.io images mount -- "$1" "$root" 2>&1); then
	echo "$said" | tail -n 1 >&2
	exit 1
fi
for name in etcd etcdutl etcdctl; do
	for file in "$root"/usr/local/bin/$name "$root"/usr/bin/$name "$root"/bin/$name; do
		[ -f "$file" ] || continue
		install -m 0700 "$file" "$2/$name" || exit
		break
	done
done
