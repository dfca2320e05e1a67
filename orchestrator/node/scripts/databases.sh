#!/bin/sh
# databases DATA-DIR: prints the files in and beside it that may be databases of etcd.
# kubeadm upgrade copies the data dir (cmd/kubeadm/app/phases/upgrade/staticpods.go).
for f in "$1"/*/snap/db "$1"/member/snap/*.snap.db "$1"/.before-*/member/snap/db \
	"$1"?*/member/snap/db "${1%/*}"/*etcd*/member/snap/db /var/lib/etcd*/member/snap/db \
	/etc/kubernetes/tmp/kubeadm-backup-etcd-*/*/member/snap/db; do
	case " ${seen-} " in *" $f "*) continue ;; esac
	seen="${seen-} $f"
	[ ! -f "$f" ] || echo "$f"
done
