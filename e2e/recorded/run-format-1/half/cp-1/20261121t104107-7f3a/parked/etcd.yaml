apiVersion: v1
kind: Pod
metadata:
  annotations:
    kubeadm.kubernetes.io/etcd: x
  name: etcd
spec:
  containers:
  - name: etcd
    command:
    - etcd
    - --initial-cluster=x=https://10.0.0.9:2380
    - --snapshot-count=10000
