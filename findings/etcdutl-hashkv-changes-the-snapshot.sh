#!/bin/bash
# etcdutl 3.7.4: `etcdutl hashkv FILE` writes into the snapshot that it reads.
#
# Expected: a hash is computed, and the file stays as it is.
# Seen: the file keeps its size but its bytes change, the SHA-256 at its end no longer matches, and
# `etcdutl snapshot restore` refuses it.  The data is whole: `--skip-hash-check` restores it.  So compute the hash of a
# copy.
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
export ETCDCTL_ENDPOINTS=unix://client:1
until ./etcdctl put key value >/dev/null 2>&1; do sleep 0.2; done
./etcdctl snapshot save snapshot.db >/dev/null 2>&1

before=$(sha256sum <snapshot.db)
./etcdutl hashkv snapshot.db
after=$(sha256sum <snapshot.db)
echo "before: $before"
echo "after:  $after"
[ "$before" != "$after" ] || { echo "CHANGED: the file is as it was"; exit 1; }
if ./etcdutl snapshot restore snapshot.db --data-dir restored >out 2>&1; then
	echo "CHANGED: the file can be restored"
	exit 1
fi
grep -o 'expected sha256' out
./etcdutl snapshot restore snapshot.db --data-dir whole --skip-hash-check >/dev/null 2>&1
echo "as described"
