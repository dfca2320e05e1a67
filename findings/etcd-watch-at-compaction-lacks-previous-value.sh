#!/bin/bash
# etcd 3.7.4: a watch that begins at the compact revision is accepted, but its first event silently lacks the previous
# value.
#
# Expected: a watch with --prev-kv either gives what a deletion has removed, or is cancelled as compacted.
# Seen: the deletion arrives with no previous value and no error.  Before the compaction the same watch had it.  So a
# deletion at the compact revision can be seen, but not undone from the history.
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

./etcdctl put key precious >/dev/null # revision 2
./etcdctl del key >/dev/null          # revision 3
first_event() { { timeout 5 ./etcdctl watch key --rev 3 --prev-kv 2>&1 || true; } | xargs; }

before=$(first_event)
./etcdctl compaction 3 --physical >/dev/null
after=$(first_event)
echo "before the compaction: $before"
echo "after it:              $after"
[ "$before" = "DELETE key precious key" ] && [ "$after" = "DELETE key" ] || { echo "CHANGED"; exit 1; }
echo "as described"
