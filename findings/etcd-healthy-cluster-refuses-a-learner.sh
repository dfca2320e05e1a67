#!/bin/bash
# etcd 3.7.4: a cluster whose members are all healthy refuses a learner as an "unhealthy cluster" for some seconds after
# one has started.
#
# Expected: once `endpoint health --cluster` has passed, `member add --learner` works.  A learner does not vote, so it
# risks no quorum.
# Seen: "etcdserver: unhealthy cluster".  The same command works about five seconds after the last member has connected,
# and nothing else has changed by then.  So a tool that replaces one member after the other has to retry this error.
#
# Needs Go.  Installs go.etcd.io/etcd 3.7.4 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/{server,etcdctl}/v3@v3.7.4 2>/dev/null
go build -trimpath -ldflags "-s -w" -o . go.etcd.io/etcd/{server,etcdctl}/v3

for i in 1 2 3; do
	./server --name "m$i" --data-dir "data$i" \
		--listen-client-urls "unix://client:$i" --advertise-client-urls "unix://client:$i" \
		--listen-peer-urls "unix://peer:$i" --initial-advertise-peer-urls "unix://peer:$i" \
		--initial-cluster m1=unix://peer:1,m2=unix://peer:2,m3=unix://peer:3 >"log$i" 2>&1 &
	pids+=($!)
done
export ETCDCTL_ENDPOINTS=unix://client:1,unix://client:2,unix://client:3
until ./etcdctl endpoint health >health 2>&1; do sleep 0.1; done
grep -c 'is healthy' health

add() { ./etcdctl member add m4 --learner --peer-urls unix://peer:4 >out 2>&1; }
if add; then echo "CHANGED: it was added at once"; exit 1; fi
tail -n 1 out | grep 'unhealthy cluster' || { echo "CHANGED: another error"; exit 1; }
sleep 7
add || { echo "CHANGED: it is still refused"; exit 1; }
echo "as described"
