# playbooks/repair-files.yaml: puts back files that control planes have lost.  It runs only on the hosts that need it.
# No process is touched before the commit.  The files that were there stay in the run's directory.
apiVersion: etcd-backup/v1
kind: Playbook
name: repair-files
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
- do: restart-down           # hosts whose member does not serve: they have nothing to lose
  on: all
- do: restart-in-turn        # it halts if a host that was ready does not come back
  on: all
  order: one-by-one
- do: check-repaired         # a write is accepted, and the controllers lead
  on: first apiserver
- do: unlock-nodes
  on: all
