# playbooks/browse.yaml: serves a snapshot with a temporary etcd and API server, on one host of each role.
# The live cluster is not touched.  There is no commit: when the user ends the browse, everything is undone.
apiVersion: etcd-backup/v1
kind: Playbook
name: browse
steps:
- do: check-nodes
  on: all
- do: check-build
  on: etcd
- do: check-drill            # memory, ports; changes nothing
  on: all
- do: lock-nodes             # blocks restores and drills on this host
  undo: unlock-nodes
  on: all
- do: put-snapshot
  undo: drop-snapshot
  on: etcd
- do: build-member           # a separate single-member cluster
  undo: drop-member
  on: etcd
- do: start-drill
  undo: stop-drill
  on: etcd
- do: start-drill-api
  undo: stop-drill-api
  on: apiserver
