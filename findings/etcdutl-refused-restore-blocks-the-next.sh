#!/bin/bash
# etcdutl 3.7.4: a restore that was refused leaves its database behind, and the next try fails on that.
#
# Expected: `etcdutl snapshot restore` that ends with an error leaves no data directory, so the mended command works.
# Seen: the check of the hash comes after the copy.  DATA-DIR/member/snap/db stays, unproved, and the same command with
# `--skip-hash-check` says that the directory is not empty.  A script that looks only for the file member/snap/db would
# start etcd over it.
#
# Needs Go.  Installs go.etcd.io/etcd 3.7.4 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'kill "${etcd:-}" 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3@v3.7.4 2>/dev/null
go build -o . go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3

./server --data-dir data --listen-client-urls unix://client:1 --advertise-client-urls unix://client:1 \
	--listen-peer-urls unix://peer:1 --initial-advertise-peer-urls unix://peer:1 \
	--initial-cluster default=unix://peer:1 >log 2>&1 &
etcd=$!
until ./etcdctl --endpoints unix://client:1 put key value >/dev/null 2>&1; do sleep 0.2; done
kill "$etcd"
wait "$etcd" || true

# a database as it is copied from a stopped member: whole, and without the hash that a snapshot has at its end
cp data/member/snap/db copied.db
if ./etcdutl snapshot restore copied.db --data-dir restored >out 2>&1; then echo "CHANGED: it was restored"; exit 1; fi
tail -n 1 out
find restored -type f | grep . || { echo "CHANGED: nothing is left"; exit 1; }
if ./etcdutl snapshot restore copied.db --data-dir restored --skip-hash-check >out 2>&1; then
	echo "CHANGED: the next try works"
	exit 1
fi
tail -n 1 out
rm -r restored
./etcdutl snapshot restore copied.db --data-dir restored --skip-hash-check >/dev/null 2>&1
echo "as described"
