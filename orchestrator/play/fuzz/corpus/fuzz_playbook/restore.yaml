apiVersion: etcd-backup/v1
kind: Playbook
name: restore
steps:
- do: check-nodes            # locks, folders, space, tools, manifests; changes nothing
- do: check-start            # what would keep etcd or an API server from starting: certificates, files, flags
- do: lock-nodes
  undo: unlock-nodes
- do: note-health            # an undo ends by comparing the cluster with this
  undo: compare-health
- do: put-snapshot           # sends the snapshot, and finds a tool that can restore it
  undo: drop-snapshot
- do: build-member           # restores it beside the live data, while the cluster still serves
  undo: drop-member
- do: stop-controllers       # while the API is up, so kubelet has fewer pods to stop later
  undo: start-controllers
- do: stop-apiserver         # also stops etcd
  undo: start-apiserver
- do: stop-etcd              # verifies that etcd has stopped
  undo: start-etcd
- do: swap-data              # the old data is kept
  undo: swap-data-back
- do: start-etcd
  undo: stop-etcd
  on: one-by-one             # only if etcd checks for corruption when it starts; else all at once
- do: wait-etcd              # every member: the right ids, the snapshot's hash, a leader, no new alarm
- commit: etcd serves the restored data. From here a failed step is retried.
- do: clear-alarms           # alarms from the snapshot: CORRUPT, and NOSPACE if there is room now
- do: start-apiserver
  ahead: wait-apiserver      # the first node gets a few seconds' head start, which is faster when nodes share CPUs
- do: drop-leases            # so the new controllers need not wait for the old leader leases to expire
  on: first
- do: start-controllers      # one node's controllers are enough until every API server is ready
  on: first
- do: wait-apiserver
- do: wait-controllers
  on: first
- do: start-controllers
- do: check-cluster          # a write is accepted, and the controllers lead
  on: first
- do: drop-snapshot
- do: unlock-nodes
