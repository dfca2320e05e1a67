#!/bin/sh
# control_plane: prints something if etcd, an API server or kubelet runs, or if systemd will start
# etcd.  Fails if it cannot tell.
for n in etcd kube-apiserver; do
	pgrep -x $n
	[ $? -le 1 ] || exit 2
done
case $(systemctl is-enabled etcd.service 2>/dev/null),$(systemctl is-active etcd.service) in
enabled,* | *,activating) echo etcd.service ;;
esac
systemctl is-active --quiet kubelet
s=$?
[ $s != 0 ] || echo kubelet
[ $s -lt 126 ]
