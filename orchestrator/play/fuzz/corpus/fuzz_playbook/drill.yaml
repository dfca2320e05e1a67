apiVersion: etcd-backup/v1
kind: Playbook
name: drill
steps:
- do: check-nodes            # the same checks as a restore; changes nothing
- do: check-start            # the same, too
- do: check-drill            # memory, ports; changes nothing
- do: lock-nodes             # the same lock as a restore, so runs never overlap
  undo: unlock-nodes
- do: put-snapshot
  undo: drop-snapshot
- do: build-member           # as in a restore, but with other ids and peers; the revision is not raised
  undo: drop-member
- do: start-drill
  undo: stop-drill
- do: wait-etcd              # predicted ids, all voters, a leader, no alarm, one hash
- do: prove-drill            # the snapshot's hash; a linearizable read
- do: write-drill
- do: read-drill
- do: start-drill-api        # unless --api=false
  undo: stop-drill-api
  on: first
- do: read-drill-api         # every object is there, and one Secret per encryption key can be decrypted
  on: first
