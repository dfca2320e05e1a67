# playbooks/restore.yaml: restores one snapshot on every etcd member at once.  A rollback plays it, too.
# A step runs at the same time on all hosts that have the role of `on`.  The next one begins when all have ended.
apiVersion: etcd-backup/v1
kind: Playbook
name: restore
steps:
- do: check-nodes            # locks, directories, space, programs, services; changes nothing
  on: all
- do: check-build            # a restore tool, the quota
  on: etcd
- do: check-start            # what would keep etcd or an API server from starting: certificates, files, flags
  on: all
- do: lock-nodes
  undo: unlock-nodes
  on: all
- do: note-health            # an undo ends by comparing the cluster with this
  undo: compare-health
  on: all
- do: stop-apiserver         # without a quorum they serve nobody, and kubelet's requests to them hang
  undo: start-apiserver
  on: apiserver
  when: down
- do: put-snapshot           # sends the snapshot, and finds a tool that can restore it
  undo: drop-snapshot
  on: etcd
- do: prepare-stop
  on: all
  when: down
- do: note-revision
  on: etcd
  when: down
- do: stop-etcd              # kubelet can clean up its pod while the new member is built
  undo: start-etcd
  on: etcd
  when: down
- do: build-member           # restores it beside the live data, while the cluster still serves
  undo: drop-member
  on: etcd
- do: sync-member
  on: etcd
- do: read-wal               # --at last: what was written after the plan.  The bulk of it goes before the outage
  on: etcd
- do: append-wal             # the new etcd applies it when it starts
  on: etcd
- do: prepare-stop           # what is slow about the next steps, while the cluster still serves
  on: all
- do: stop-controllers       # while the API is up, so kubelet has fewer pods to stop later
  undo: start-controllers
  on: apiserver
- do: stop-apiserver         # all of them, before any member
  undo: start-apiserver
  on: apiserver
- do: note-revision          # now it is known how much is lost, or must be kept
  on: etcd
- do: stop-etcd
  undo: start-etcd
  on: etcd
- do: read-wal-end
  on: etcd
- do: append-wal
  on: etcd
- do: swap-data              # the old data is kept
  undo: swap-data-back
  on: etcd
- do: check-stopped          # a slow kubelet may have started one once more
  on: apiserver
- do: start-etcd
  undo: stop-etcd
  on: etcd
  order: one-by-one          # only if members that start together would wait for each other
- do: wait-etcd              # every member: the right ids, the snapshot's hash, a leader, no new alarm
  on: etcd
- do: put-records            # --keep-running; an undo drops them with the new data
  on: first etcd
- commit: etcd serves the restored data. From here a failed step is retried.
- do: clear-alarms           # alarms from the snapshot: CORRUPT, and NOSPACE if there is room now
  on: etcd
- do: start-apiserver
  on: apiserver
  ahead: wait-apiserver      # the first host gets a few seconds' head start, which is faster when hosts share CPUs
- do: drop-leases            # so the new controllers need not wait for the old leader leases to expire
  on: first apiserver
- do: start-controllers      # one host's controllers are enough until every API server is ready
  on: first apiserver
- do: wait-apiserver
  on: apiserver
- do: register-node          # only a control plane that joined after the snapshot
  on: apiserver
- do: wait-controllers
  on: first apiserver
- do: start-controllers
  on: apiserver
- do: check-cluster          # a write is accepted, and the controllers lead
  on: first apiserver
- do: drop-snapshot
  on: etcd
- do: unlock-nodes
  on: all
