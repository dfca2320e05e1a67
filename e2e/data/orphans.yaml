# Objects whose owner or claim does not exist, as a protocol buffer and as JSON.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: orphan
  ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: lost, uid: "1"}]
---
apiVersion: example.com/v1
kind: Widget
metadata:
  name: orphan
  ownerReferences:
  - {apiVersion: apps/v1, kind: Deployment, name: lost, uid: "1"}
  - {apiVersion: apps/v1, kind: Deployment, name: other, uid: "2"}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: orphan}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: /tmp/orphan}
  persistentVolumeReclaimPolicy: Delete
  claimRef: {namespace: default, name: lost, uid: "3"}
