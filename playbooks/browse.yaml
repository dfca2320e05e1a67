# playbooks/browse.yaml: serves a snapshot on one node, with a temporary etcd and API server.
# The live cluster is not touched.  There is no commit: when the user ends the browse, everything is undone.
apiVersion: etcd-backup/v1
kind: Playbook
name: browse
steps:
- do: check-nodes
- do: check-drill            # memory, ports; changes nothing
- do: lock-nodes             # blocks restores and drills on this node
  undo: unlock-nodes
- do: put-snapshot
  undo: drop-snapshot
- do: build-member           # a separate single-member cluster
  undo: drop-member
- do: start-drill
  undo: stop-drill
- do: start-drill-api
  undo: stop-drill-api
