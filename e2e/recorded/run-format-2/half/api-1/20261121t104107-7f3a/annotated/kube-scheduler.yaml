apiVersion: v1
kind: Pod
metadata:
  annotations:
    etcd-backup/run: "20261121t104107-7f3a"
  name: other
spec: {}
