# What undelete-cluster.bats deletes.  It fills in the images and the node.
{apiVersion: v1, kind: Namespace, metadata: {name: mall}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: mall}
spec:
  storageClassName: mall
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  hostPath: {path: /var/mall, type: DirectoryOrCreate}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: till, namespace: mall}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: till-reads, namespace: mall}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, name: till, namespace: mall}]
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: mall}
spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: mall}
spec: {clusterIP: None, selector: {app: db}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: mall}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      serviceAccountName: till
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: PAUSE_IMAGE}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: mall}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      nodeSelector: {kubernetes.io/hostname: FIRST_NODE}
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: PAUSE_IMAGE, volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      storageClassName: mall
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: import, namespace: mall}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: import, image: ETCD_IMAGE, command: [etcdctl, version]}]
