# playbooks/repair-node.yaml: gives one node a new etcd member in place of its broken one, while the others serve.
# It runs on that node only.  The new member has no vote until it has caught up, so the quorum never depends on it.
apiVersion: etcd-backup/v1
kind: Playbook
name: repair-node
steps:
- do: check-nodes
  on: all
- do: check-start
  on: all
- do: check-join             # the node reaches the other members, and they have a quorum without it
  on: etcd
- do: lock-nodes
  undo: unlock-nodes
  on: all
- do: prepare-services
  on: all
- do: stop-controllers
  undo: start-controllers
  on: apiserver
- do: stop-apiserver         # it may serve empty or old data; or it hangs, and so does kubelet
  undo: start-apiserver
  on: apiserver
- do: stop-etcd
  undo: start-etcd
  on: etcd
- do: stage-empty
  undo: drop-empty
  on: etcd
- do: swap-data              # the old data is kept
  undo: swap-data-back
  on: etcd
- do: remove-member          # and its CORRUPT alarm, if it has one
  undo: leave-removed
  on: etcd
- do: add-learner            # and rewrite --initial-cluster: kubeadm's first node would found a cluster of its own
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
- do: start-apiserver
  on: apiserver
- do: compare-member         # it votes, and has the leader's hash
  on: etcd
- do: wait-apiserver
  on: apiserver
- do: register-node          # kubelet forgets what it was told before; a Node that is gone comes back
  on: apiserver
- do: start-controllers
  on: apiserver
- do: drop-member
  on: etcd
- do: unlock-nodes
  on: all
