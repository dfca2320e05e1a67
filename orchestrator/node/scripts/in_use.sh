#!/bin/sh
# in_use PATH...: prints a sign that the local machine is not blank: a file at or below one of the paths,
# or the process of a control plane.  kubelet's package ships .kubelet-keep.
for p; do
	[ ! -e "$p" ] || find -H "$p" ! -type d ! -name .kubelet-keep -print -quit || exit
done
for n in etcd kube-apiserver; do
	pgrep -lx $n
	[ $? -le 1 ] || exit 2
done
