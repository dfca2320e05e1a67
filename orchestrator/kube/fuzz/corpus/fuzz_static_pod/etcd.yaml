apiVersion: v1
kind: Pod
metadata:
  annotations:
    example.com/a: b
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
    - --name=cp-1
    - --data-dir=/var/lib/etcd
    - --advertise-client-urls=https://192.0.2.1:2379
    - --listen-client-urls=https://127.0.0.1:2379,https://192.0.2.1:2379
    - --initial-advertise-peer-urls=https://192.0.2.1:2380
    - --initial-cluster=cp-1=https://192.0.2.1:2380
    - --cert-file=/etc/kubernetes/pki/etcd/server.crt
    - --key-file=/etc/kubernetes/pki/etcd/server.key
    - --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt
    image: registry.example/etcd:3.7.4-0
    name: etcd
    volumeMounts:
    - {mountPath: /var/lib/etcd, name: v0}
    - {mountPath: /etc/kubernetes/pki/etcd, name: v1}
  hostNetwork: true
  volumes:
  - {hostPath: {path: /var/lib/etcd}, name: v0}
  - {hostPath: {path: /etc/kubernetes/pki/etcd}, name: v1}
