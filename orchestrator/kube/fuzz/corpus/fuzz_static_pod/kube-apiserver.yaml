apiVersion: v1
kind: Pod
metadata:
  annotations:
    example.com/a: b
  name: kube-apiserver
  namespace: kube-system
spec:
  containers:
  - command:
    - kube-apiserver
    - --advertise-address=192.0.2.1
    - --secure-port=6443
    - --etcd-servers=https://127.0.0.1:2379
    - --client-ca-file=/etc/kubernetes/pki/ca.crt
    - --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt
    - --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt
    - --etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key
    - --service-account-key-file=/etc/kubernetes/pki/sa.pub
    image: registry.example/kube-apiserver:v1.37.2
    name: kube-apiserver
    volumeMounts:
    - {mountPath: /etc/kubernetes/pki, name: v0}
  hostNetwork: true
  volumes:
  - {hostPath: {path: /etc/kubernetes/pki}, name: v0}
