# playbooks/repair-blank.yaml: makes a blank host a control plane in place of a lost one, while the others serve.
# It gets its files from one of them, as a host of rebuild.yaml gets them from a store.  Its member joins as in repair-node.yaml.
apiVersion: etcd-backup/v1
kind: Playbook
name: repair-blank
steps:
- do: check-blank
  on: all
- do: lock-blank
  undo: unlock-blank
  on: all
- do: put-files              # over SSH: no key passes through the API
  undo: drop-files
  on: all
- do: set-up-node
  undo: reset-node
  on: all
- do: check-start
  on: all
- do: check-join
  on: etcd
- do: mark-stopped
  on: all
- do: stage-empty
  undo: drop-empty
  on: etcd
- do: swap-data              # what kubeadm reset has left is kept
  undo: swap-data-back
  on: etcd
- do: remove-member
  undo: leave-removed
  on: etcd
- do: add-learner
  undo: remove-learner
  on: etcd
- do: start-learner
  undo: stop-learner
  on: etcd
- do: wait-learner
  on: etcd
- commit: the new member has caught up. From here a failed step is retried.
- do: promote-learner
  on: etcd
- do: start-other-pods
  on: all
- do: start-apiserver
  on: apiserver
- do: compare-member
  on: etcd
- do: wait-apiserver
  on: apiserver
- do: adopt-node
  on: apiserver
- do: drop-old-nodes
  on: apiserver
- do: start-controllers
  on: apiserver
- do: finish-kubelet
  on: all
- do: drop-member
  on: etcd
- do: unlock-nodes
  on: all
