# Blank hosts of kind/blank, and clusters that kubeadm makes on them.  Needs lib/base and
# lib/kind, and not bats.  $KIND_CLUSTER keeps them apart from the cluster of kind/up.
# needs: root docker
# shellcheck disable=SC2154 # kind/blank names the hosts

# blank_up NAME[=ALIAS]...: as kind_up; $NODES has only these.
blank_up() {
	local exports
	exports=$(kind/blank "$@" 3>&-) || return
	# shellcheck disable=SC1090
	. <(echo "$exports")
	export ETCD_BACKUP_SSH_USER=ops ETCD_BACKUP_SSH_KEY=$SSH_KEY
	export ETCD_BACKUP_SSH_KNOWN_HOSTS=$KNOWN_HOSTS
	export FIRST_NODE=${NODES%%=*} PAUSE_IMAGE
	PAUSE_IMAGE=$(image_on "$FIRST_NODE" pause)
}

# image_on NODE NAME: prints the full reference of that image there.
image_on() { on "$1" 'ctr -n k8s.io images ls -q 2>/dev/null' | grep "/$2[:-]" | sed -n 1p; }

# kubeadm_init NODE [ENDPOINT]: a cluster whose Secrets are encrypted.  Writes $KUBECONFIG.
kubeadm_init() {
	local etcd
	etcd=$(image_on "$1" etcd)
	put_encryption "$1"
	docker exec -i "$1" sh -c 'cat >/root/kubeadm.yaml' <<-E
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: InitConfiguration
		timeouts: $(. kind/lib.sh && echo "$KUBEADM_TIMEOUTS")
		---
		apiVersion: kubeadm.k8s.io/v1beta4
		kind: ClusterConfiguration
		clusterName: $CLUSTER
		kubernetesVersion: $(on "$1" 'kubeadm version -o short')
		controlPlaneEndpoint: "${2-}"
		imageRepository: ${etcd%/*}
		etcd: {local: {imageTag: "${etcd##*:}"}}
		apiServer:
		  extraArgs: [{name: encryption-provider-config, value: /etc/secrets/config.yaml}]
		  extraVolumes: [{name: secrets, hostPath: /etc/secrets, mountPath: /etc/secrets}]
		---
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		failCgroupV1: false
		failSwapOn: false
		cgroupRoot: /kubelet
		cgroupDriver: cgroupfs
		imageGCHighThresholdPercent: 100
		evictionHard: {nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
		---
		apiVersion: kubeproxy.config.k8s.io/v1alpha1
		kind: KubeProxyConfiguration
		conntrack: {maxPerCore: 0}
	E
	on "$1" "kubeadm init --config /root/kubeadm.yaml --skip-phases preflight,addon/coredns" ||
		return
	on "$1" 'cat /etc/kubernetes/admin.conf' >"$KUBECONFIG"
	use_server "$(address_of "$1")"
}

put_encryption() {
	docker exec -i "$1" install -D -m 600 /dev/stdin /etc/secrets/config.yaml <<-E
		apiVersion: apiserver.config.k8s.io/v1
		kind: EncryptionConfiguration
		resources:
		- resources: [secrets]
		  providers: [aescbc: {keys: [{name: one, secret: $(printf %032d 7 | base64)}]}]
	E
}

# use_server ADDRESS: the local machine cannot resolve the endpoint's name.
use_server() { sed -i "s|server: .*|server: https://$1:6443|" "$KUBECONFIG"; }

# kubeadm_join NODE CONTROL-PLANE [FLAG...]
kubeadm_join() {
	local join
	join=$(on "$2" 'kubeadm token create --print-join-command') || return
	on "$1" "$join --skip-phases preflight ${*:3}"
}

# kubeadm_join_control_plane NODE CONTROL-PLANE
kubeadm_join_control_plane() {
	put_encryption "$1"
	on "$2" 'tar -c -C / etc/kubernetes/pki/{{,front-proxy-,etcd/}ca.{crt,key},sa.{key,pub}}' |
		docker exec -i "$1" tar -x -C /
	kubeadm_join "$1" "$2" --control-plane
}

# lose NODE...: the hosts are gone.
lose() { docker rm -fv "$@" >/dev/null; }

# files_of NODE: what a rebuild that is undone must leave as it was.
files_of() {
	on "$1" 'find /etc /var/lib/{etcd,kubelet} ! -type d -exec cksum {} + 2>/dev/null | sort
		ls -d /etc/secrets /var/lib/etcd 2>/dev/null
		ps -o comm= -C kubelet,etcd,etcdctl,pause; true'
}
