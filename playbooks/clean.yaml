# playbooks/clean.yaml: removes the old data and the files that an earlier run has left on the nodes.
apiVersion: etcd-backup/v1
kind: Playbook
name: clean
steps:
- do: check-kept             # size and age of the old data; changes nothing
- do: lock-nodes
  undo: unlock-nodes
- commit: the old data is removed now, and cannot be brought back.
- do: drop-kept
- do: unlock-nodes
