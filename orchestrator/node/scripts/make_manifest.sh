#!/bin/sh
# make_manifest POD CONFIGURATION: prints the manifest that kubeadm would write, and changes nothing.
KUBEADM_INIT_DRYRUN_DIR=$(mktemp -d) || exit
export KUBEADM_INIT_DRYRUN_DIR
trap 'rm -rf "$KUBEADM_INIT_DRYRUN_DIR"' EXIT
cd "$KUBEADM_INIT_DRYRUN_DIR" && printf %s "$2" >config || exit
case $1 in etcd) phase=etcd part=local ;; *) phase=control-plane part=${1#kube-} ;; esac
kubeadm init phase $phase "$part" --config config --dry-run >said 2>&1 || { tail -n 2 said >&2 && exit 1; }
find . -name "$1.yaml" -exec cat {} +
