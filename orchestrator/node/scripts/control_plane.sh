#!/bin/sh
# control_plane: prints something if etcd, an API server or kubelet runs.  Fails if it cannot tell.
for n in etcd kube-apiserver; do
	pgrep -x $n
	[ $? -le 1 ] || exit 2
done
systemctl is-active --quiet kubelet
s=$?
[ $s != 0 ] || echo kubelet
[ $s -lt 126 ]
