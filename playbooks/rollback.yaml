# playbooks/rollback.yaml: puts the data from before an earlier restore back on every etcd member at once.
# A step runs on all nodes at the same time, unless `on` says otherwise.  The next one begins when all have ended.
apiVersion: etcd-backup/v1
kind: Playbook
name: rollback
steps:
- do: check-nodes            # locks, folders, space, programs, manifests; changes nothing
- do: check-kept             # every node has the old data, all from the same cluster
- do: check-start            # what would keep etcd or an API server from starting: certificates, files, flags
- do: lock-nodes
  undo: unlock-nodes
- do: note-health            # an undo ends by comparing the cluster with this
  undo: compare-health
- do: stop-controllers       # while the API is up, so kubelet has fewer pods to stop later
  undo: start-controllers
- do: stop-apiserver         # also stops etcd
  undo: start-apiserver
- do: stop-etcd              # verifies that etcd has stopped
  undo: start-etcd
- do: swap-data              # the data that is replaced is kept, too
  undo: swap-data-back
- do: start-etcd             # with the manifest from before the restore
  undo: stop-etcd
  on: one-by-one             # only if etcd checks for corruption when it starts; else all at once
- do: wait-etcd              # every member: the ids of the old data, a leader
- do: compare-etcd           # every member has the same data at the same revision
- commit: etcd serves the data from before the restore. From here a failed step is retried.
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
- do: restart-kubelets       # revision numbers went back: a kubelet's old watches would miss changes for minutes
- do: drop-emptied           # the empty folders that the old data came from
- do: unlock-nodes
