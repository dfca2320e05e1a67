#!/bin/bash
# etcd 3.7.4: the count of a range ignores the filters on revisions that its keys obey.
#
# Expected: `get --min-mod-rev N --count-only` says how many keys have changed since revision N.
# Seen: it counts every key of the range.  The same request without --count-only returns one key, beside a count of 3.
# So to learn how many keys have changed since a snapshot, count the keys that come back.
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

for key in a b c; do ./etcdctl put "/k/$key" value >/dev/null; done # revisions 2 to 4

keys=$(./etcdctl get /k/ --prefix --min-mod-rev 4 --keys-only | grep -c .)
count=$(./etcdctl get /k/ --prefix --min-mod-rev 4 --count-only -w fields | sed -n 's/^"Count" : //p')
echo "keys returned: $keys; count: $count"
[ "$keys $count" = "1 3" ] || { echo "CHANGED"; exit 1; }
echo "as described"
