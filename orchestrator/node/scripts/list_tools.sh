#!/bin/sh
# list_tools [ROOT]: prints the programs below ROOT that may be able to restore, the best first.
# Without ROOT: the etcdutl on the PATH.  Not its etcdctl: version 3.4 omits data that etcd needs.
#
# The image of etcd 3.6.4, which kubeadm 1.34.0 and 1.34.1 use, has no etcdutl, and its etcdctl
# cannot restore; but it also has the etcdctl of 3.5, for upgrades.
[ $# != 0 ] || { command -v etcdutl; exit 0; }
for name in etcdutl 'etcdctl-3.5.*' etcdctl; do
	for d in /usr/local/bin /usr/bin /bin ''; do
		for p in "$1$d"/$name; do
			[ ! -f "$p" ] || echo "$p"
		done
	done
done
