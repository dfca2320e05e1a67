# playbooks/clean.yaml: removes the old data and the files that an earlier run has left on the nodes.
apiVersion: etcd-backup/v1
kind: Playbook
name: clean
steps:
- do: measure-kept           # size and age of the old data; changes nothing
  on: all
- do: lock-nodes
  undo: unlock-nodes
  on: all
- commit: the old data is removed now, and cannot be brought back.
- do: drop-kept
  on: all
- do: drop-run
  on: all
