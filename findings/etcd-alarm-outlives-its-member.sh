#!/bin/bash
# etcd 3.7.4: the alarm NOSPACE of a member stays when that member is removed, and the others go on refusing writes.
#
# Expected: an alarm names one member.  When that member is removed, its alarm goes with it, and those that have room
# take writes.
# Seen: `alarm list` shows the id of a member that `member list` lacks, and a put fails with "database space exceeded"
# although the only member has 2 GiB to spare.  `alarm disarm` ends it.  So replacing the member that is full does not
# repair a cluster.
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

quotas=(- $((2 << 30)) $((1 << 20)))
for i in 1 2; do
	./server --name "m$i" --data-dir "data$i" \
		--listen-client-urls "unix://client:$i" --advertise-client-urls "unix://client:$i" \
		--listen-peer-urls "unix://peer:$i" --initial-advertise-peer-urls "unix://peer:$i" \
		--quota-backend-bytes "${quotas[i]}" \
		--initial-cluster m1=unix://peer:1,m2=unix://peer:2 >"log$i" 2>&1 &
	pids+=($!)
done
roomy() { ./etcdctl --endpoints unix://client:1 "$@"; }
small() { ./etcdctl --endpoints unix://client:2 "$@"; }
until small endpoint health >/dev/null 2>&1; do sleep 0.2; done

head -c 200000 /dev/zero | tr '\0' a >value
while small put key <value >/dev/null 2>&1; do sleep 0.1; done
roomy alarm list | grep NOSPACE
id=$(roomy member list | grep ', m2,' | cut -d , -f 1)
until roomy member remove "$id" >/dev/null 2>&1; do sleep 1; done
until roomy get key >/dev/null 2>&1; do sleep 0.2; done

roomy member list
roomy alarm list | grep NOSPACE || { echo "CHANGED: the alarm has gone"; exit 1; }
if roomy put other value >out 2>&1; then echo "CHANGED: it takes writes"; exit 1; fi
tail -n 1 out | grep 'database space exceeded'
roomy alarm disarm >/dev/null
roomy put other value >/dev/null
echo "as described"
