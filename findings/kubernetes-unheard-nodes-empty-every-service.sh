#!/bin/bash
# Kubernetes 1.34.3: when no kubelet at all reaches the API, the node controller evicts nothing, but it still takes the
# pods out of their Services.
#
# Expected: if all Nodes fall silent together, the controller takes that for a fault of the control plane, such as a
# dead load balancer, and leaves the workloads alone.
# Seen: it logs "Entering master disruption mode" and leaves no NoExecute taint, but the pod gets Ready=False, and its
# endpoint "ready: false".  So a control plane that is repaired before its load balancer empties every Service.
#
# Needs Go, micromamba and openssl.  Installs etcd 3.7.5 and conda-forge's Kubernetes 1.34.3 in a temporary directory.
set -euo pipefail
work=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
go mod init finding 2>/dev/null
go get go.etcd.io/etcd/server/v3@v3.7.5 2>/dev/null
CGO_ENABLED=0 go build -trimpath -ldflags "-s -w" -o etcd go.etcd.io/etcd/server/v3
micromamba create -qy -p "$work/env" --override-channels -c conda-forge kubernetes-{server,client}=1.34.3 >/dev/null
export PATH=$work/env/bin:$PATH KUBECONFIG=$work/config KUBECACHEDIR=$work/cache

start() {
	"$@" >"${1##*/}.log" 2>&1 &
	pids+=($!)
}
soon() {
	for _ in {1..90}; do
		! "$@" &>/dev/null || return 0
		sleep 1
	done
	echo "CHANGED: never: $*"
	exit 1
}
endpoint_is() {
	[[ $(kubectl get endpointslices -l app=web -o 'jsonpath={..conditions.ready}') = "$1" ]]
}
report_ready() {
	kubectl patch "$1" --subresource status -p "status: {$2 conditions: [{type: Ready, status: 'True'}]}"
}

token=$(openssl rand -hex 16) port=$((20000 + RANDOM % 10000))
openssl genrsa -out sa.key 2048
echo "$token,admin,1,system:masters" >tokens
cat >config <<END
current-context: c
contexts: [{name: c, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://127.0.0.1:$port", certificate-authority: apiserver.crt}}]
users: [{name: u, user: {token: "$token"}}]
END
start ./etcd --listen-client-urls unix://client:1 --advertise-client-urls unix://client:1 \
	--listen-peer-urls unix://peer:1
start kube-apiserver --etcd-servers unix://client:1 --bind-address 127.0.0.1 --secure-port $port --cert-dir . \
	--advertise-address 127.0.0.1 --endpoint-reconciler-type none --token-auth-file tokens \
	--service-account-{key-file,signing-key-file}=sa.key --service-account-issuer finding \
	--disable-admission-plugins ServiceAccount
soon kubectl get --raw /readyz

# This plays the kubelet's part, once.
kubectl create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "only"}}'
kubectl run web -l app=web --image none --overrides '{"spec": {"nodeName": "only"}}'
kubectl create service clusterip web --tcp 80
report_ready node/only ''
report_ready pod/web 'phase: Running, podIP: 10.1.0.1,'
start kube-controller-manager --kubeconfig config --secure-port 0 --leader-elect=false \
	--controllers nodelifecycle,endpointslice --node-monitor-grace-period 20s
soon endpoint_is true
soon grep 'Entering master disruption mode' kube-controller-manager.log
soon endpoint_is false
sleep 10
[[ $(kubectl get node only -o json) != *NoExecute* ]] || { echo "CHANGED: it evicts"; exit 1; }
echo "as described"
