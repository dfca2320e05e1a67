# playbooks/repair-quorum.yaml: makes the member with the newest log a cluster of one, from the data on its own disk.
# It runs on that member's host, and on those whose API servers use it.  These stay locked until the others have joined.
apiVersion: etcd-backup/v1
kind: Playbook
name: repair-quorum
steps:
- do: check-nodes
  on: all
- do: check-build
  on: etcd
- do: check-start
  on: all
- do: lock-nodes
  undo: unlock-nodes
  on: all
- do: prepare-services
  on: all
- do: stop-controllers       # they have lost their leases, and kubelet may wait minutes to restart them
  undo: start-controllers
  on: apiserver
- do: stop-apiserver         # nobody may write before the commit; and kubelet's requests to it hang
  undo: start-apiserver
  on: apiserver
- do: note-revision
  on: etcd
- do: stop-etcd
  undo: start-etcd
  on: etcd
- do: check-survivor         # its database is as in the plan, and the others have not found a leader
  on: etcd
- do: read-wal-end           # what the database lacks, also if it is not marked as committed
  on: etcd
- do: put-tool
  undo: drop-tool
  on: etcd
- do: build-survivor         # a copy with bumped revisions, and a new cluster id that fences the old members
  undo: drop-survivor
  on: etcd
- do: sync-member
  on: etcd
- do: append-wal
  on: etcd
- do: swap-data              # the old data is kept
  undo: swap-data-back
  on: etcd
- do: check-stopped
  on: apiserver
- do: start-etcd
  undo: stop-etcd
  on: etcd
- do: wait-survivor
  on: etcd
- commit: etcd serves from one member. From here a failed step is retried.
- do: start-apiserver
  on: apiserver
- do: list-alarms
  on: etcd
- do: drop-leases
  on: first apiserver
- do: wait-apiserver
  on: apiserver
- do: start-controllers
  on: apiserver
- do: check-cluster
  on: first apiserver
- do: drop-tool
  on: etcd
- do: join-members           # repair-node.yaml for each, as a part of this run: one that fails is undone alone
  on: etcd
- do: unlock-nodes
  on: all
