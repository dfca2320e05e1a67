# playbooks/rebuild.yaml: makes blank hosts the control planes of a cluster that has lost all of its own.
# The old manifests wait in the run's directory, as if a restore had stopped their pods.  So no API server starts before the data is there.
apiVersion: etcd-backup/v1
kind: Playbook
name: rebuild
steps:
- do: check-blank            # no cluster, no data; kubeadm, images, sockets; no old control plane answers
  on: all
- do: lock-blank             # the run's directory gets the manifests, and kubeadm's configuration
  undo: unlock-blank
  on: all
- do: put-files              # the keys, and what the manifests and kubelet need
  undo: drop-files
  on: all
- do: set-up-node            # kubeadm makes certificates and kubeconfigs, and starts kubelet
  undo: reset-node
  on: all
- do: check-start
  on: all
- do: put-snapshot
  undo: drop-snapshot
  on: etcd
- do: build-member           # all at once, with the same --initial-cluster
  undo: drop-member
  on: etcd
- do: sync-member
  on: etcd
- do: mark-stopped
  on: all
- do: swap-data
  undo: swap-data-back
  on: etcd
- do: start-etcd
  undo: stop-etcd
  on: etcd
  order: one-by-one          # only if members that start together would wait for each other
- do: wait-etcd              # every member: the right ids, the snapshot's hash, a leader, no new alarm
  on: etcd
- commit: etcd serves the restored data. From here a failed step is retried.
- do: clear-alarms
  on: etcd
- do: drop-old-leases        # so that kube-vip need not wait for the Lease of a host that is gone
  on: first apiserver
- do: drop-backup-jobs       # only in a rehearsal, and before a kubelet can see their pods
  on: first apiserver
- do: start-other-pods       # a load balancer or a KMS plugin, if they were static pods
  on: all
- do: start-apiserver
  on: apiserver
  ahead: wait-apiserver
- do: wait-apiserver
  on: apiserver
- do: update-server            # only if workers and kube-proxy know the API by an address that is gone
  on: first apiserver
- do: adopt-node             # before a scheduler sees a control plane without its taints
  on: apiserver
- do: drop-old-nodes
  on: first apiserver
- do: drop-leases
  on: first apiserver
- do: start-controllers
  on: apiserver
- do: finish-kubelet         # it starts at boot, and renews its certificate
  on: all
- do: check-cluster          # a write is accepted, and the controllers lead
  on: first apiserver
- do: check-endpoint
  on: first apiserver
- do: drop-snapshot
  on: etcd
- do: unlock-nodes
  on: all
