# playbooks/repair-address.yaml: makes the cluster follow control planes whose addresses have changed.
# No process is touched before the commit.  The files that were there stay in the run's directory.
apiVersion: etcd-backup/v1
kind: Playbook
name: repair-address
steps:
- do: check-repair           # locks, programs, directories; changes nothing
  on: all
- do: lock-nodes
  undo: unlock-nodes
  on: all
- do: put-repair             # new manifests wait in the run's directory until their pods restart
  undo: drop-repair
  on: all
- do: make-certs             # with the cluster's own configuration
  on: all
- do: check-start
  on: all
- commit: the files are in place. From here a failed step is retried.
- do: lock-nodes             # again, if the run had made way for another repair
  on: all
- do: restart-down           # hosts whose member does not serve: they have nothing to lose
  on: all
- do: restart-in-turn        # it halts if a host that was ready does not come back
  on: all
  order: one-by-one
- do: check-repaired         # a write is accepted, and the controllers lead
  on: first apiserver
- do: restore-members        # only without a quorum: restore.yaml, as a part of this run
  on: all
- do: update-peer-url
  on: etcd
  order: one-by-one          # etcd takes one change of its members at a time
- do: publish-moves
  on: first apiserver
- do: update-workers
  on: first apiserver
- do: unlock-nodes
  on: all
