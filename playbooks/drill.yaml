# playbooks/drill.yaml: tests a snapshot in a temporary cluster on the live cluster's nodes.  The live cluster is not touched.
# It has no commit: pass or fail, everything is undone at the end.
# drill --local runs it on one machine, without the steps that need a control-plane node.
apiVersion: etcd-backup/v1
kind: Playbook
name: drill
steps:
- do: check-nodes            # the same checks as a restore; changes nothing
  on: all
- do: check-build
  on: etcd
- do: check-start
  on: all
- do: check-drill            # memory, ports; changes nothing
  on: all
- do: lock-nodes             # the same lock as a restore, so runs never overlap
  undo: unlock-nodes
  on: all
- do: put-snapshot
  undo: drop-snapshot
  on: etcd
- do: build-member           # as in a restore, but with other ids and peers; the revision is not bumped
  undo: drop-member
  on: etcd
- do: start-drill
  undo: stop-drill
  on: etcd
- do: wait-drill             # predicted ids, all voters, a leader, no alarm, one hash
  on: etcd
- do: prove-drill            # the snapshot's hash; a linearizable read
  on: etcd
- do: write-drill
  on: etcd
- do: read-drill
  on: etcd
- do: start-drill-api        # unless --api=false
  undo: stop-drill-api
  on: first apiserver
- do: read-drill-api         # every object is there, and one Secret per encryption key can be decrypted
  on: first apiserver
