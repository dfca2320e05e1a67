#!/bin/sh
# load_image ARCHIVE NAME: keeps its standard input as ARCHIVE, and gives that image to containerd.
# The label keeps kubelet from collecting it, unless containerd is too old.
set -e
mkdir -p "${1%/*}"
cat >"$1.new"
ctr -n k8s.io images import "$1.new"
ctr -n k8s.io images label "$2" io.cri-containerd.pinned=pinned
mv "$1.new" "$1"
