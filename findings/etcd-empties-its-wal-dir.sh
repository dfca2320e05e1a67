#!/bin/bash
# etcd 3.7.4: a member that starts without a WAL deletes everything else in its --wal-dir, but nothing in its
# --data-dir.
#
# Expected: etcd adds its files to the directory, or refuses one that is not empty, as `etcdutl snapshot restore` does.
# Seen: it starts, the subdirectory `kept` of the WAL directory is gone with its file, and no line of the log names it.
# The same subdirectory of the data directory stays.  So an old WAL must not be set aside inside the WAL directory
# before a member joins again.
#
# Needs Go.  Installs go.etcd.io/etcd 3.7.4 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
pid=''
trap 'kill -KILL $pid 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags "-s -w" -o . go.etcd.io/etcd/server/v3

mkdir -p {data,wal}/kept
echo precious | tee {data,wal}/kept/file >/dev/null
./server --data-dir data --wal-dir wal --listen-client-urls unix://client:1 --advertise-client-urls unix://client:1 \
	--listen-peer-urls unix://peer:1 --initial-advertise-peer-urls unix://peer:1 \
	--initial-cluster default=unix://peer:1 >log 2>&1 &
pid=$!
until grep -qs 'ready to serve client requests' log; do
	kill -0 $pid || { echo "CHANGED: it does not start"; exit 1; }
	sleep 0.1
done
ls data wal

[[ -e data/kept/file ]] || { echo "CHANGED: the data directory was emptied, too"; exit 1; }
[[ ! -e wal/kept ]] || { echo "CHANGED: it is still there"; exit 1; }
if grep wal/kept log; then echo "CHANGED: the log names it"; exit 1; fi
echo "as described"
