#!/bin/sh
# other_manifests DIR: prints the files that mention etcd or kube-apiserver, and are not its own.
cd "$1" || exit
for f in *; do
	for c in etcd kube-apiserver; do
		[ ! -f "$f" ] || [ "$f" = $c.yaml ] || ! grep -q $c -- "$f" || { echo "$f" && break; }
	done
done
