#!/bin/bash
# etcd 3.7.4: in a transaction, the value of a missing key is neither equal nor unequal to anything.
#
# Expected: one of `value(k) = "x"` and `value(k) != "x"` holds, as it does for the version and the revisions of a
# missing key, which are 0.
# Seen: both fail, and so does `value(k) = ""`.  A put that is guarded by "unless it has this value already" never
# creates its key, and whoever works out what a WAL has done must treat values as a special case.
#
# Needs Go.  Installs go.etcd.io/etcd 3.7.4 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
trap 'kill "${etcd:-}" 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/{server,etcdctl}/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags "-s -w" -o . go.etcd.io/etcd/{server,etcdctl}/v3

./server --data-dir data --listen-client-urls unix://client:1 --advertise-client-urls unix://client:1 \
	--listen-peer-urls unix://peer:1 --initial-advertise-peer-urls unix://peer:1 \
	--initial-cluster default=unix://peer:1 >log 2>&1 &
etcd=$!
export ETCDCTL_ENDPOINTS=unix://client:1
until ./etcdctl endpoint health >/dev/null 2>&1; do sleep 0.2; done

holds() { printf '%s\n\n\n\n' "$1" | ./etcdctl txn | head -n 1; }

seen=
for comparison in 'value("k") = "x"' 'value("k") != "x"' 'value("k") = ""' 'version("k") != "1"' 'mod("k") = "0"'; do
	result=$(holds "$comparison")
	echo "$comparison: $result"
	seen+=" $result"
done
[ "$seen" = " FAILURE FAILURE FAILURE SUCCESS SUCCESS" ] || { echo "CHANGED"; exit 1; }
echo "as described"
