#!/bin/sh
# link_image IMAGE DIR: fills DIR with links to etcd's programs in the layers that containerd has
# unpacked.  It starts and mounts nothing: `snapshots mounts` only prints a command.  It needs a
# container of the image, which may have ended; without one, or without containerd, it fails.
ask() { ctr --connect-timeout 1s --timeout 5s -n k8s.io "$@" 2>/dev/null; }
rm -rf "$2" && install -d -m 0700 "$2" || exit
for id in $(ask containers ls -q "image==\"$1\""); do
	# the topmost layer comes first, and ln replaces nothing
	for layer in $(ask snapshots mounts / "$id" | sed -n 's/.*lowerdir=\([^,]*\).*/\1/p' | tr : ' '); do
		for file in "$layer"/usr/local/bin/etcd* "$layer"/usr/bin/etcd* "$layer"/bin/etcd*; do
			[ ! -f "$file" ] || ln -s "$file" "$2/" 2>/dev/null
		done
	done
	[ ! -f "$2/etcd" ] || exit 0
done
exit 1
