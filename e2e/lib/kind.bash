# The cluster of kind/up, reached without the plugin.  Needs lib/base, and not bats.
# shellcheck disable=SC2154 # kind/up names the cluster

# kind_up: makes the cluster, or finds it.  Exports what kind/up prints, and the plugin's login.
kind_up() {
	local exports
	exports=$(kind/up 3>&-) || return
	# shellcheck disable=SC1090
	. <(grep -v ' ETCD_VERSION=' <<<"$exports") # the next kind/up would take that as an order
	export ETCD_BACKUP_SSH_USER=ops ETCD_BACKUP_SSH_KEY=$SSH_KEY
	export ETCD_BACKUP_SSH_KNOWN_HOSTS=$KNOWN_HOSTS
	read -r FIRST_NODE SECOND_NODE THIRD_NODE _ <<<"$(node_names | xargs)"
	export FIRST_NODE SECOND_NODE THIRD_NODE
}

node_names() { tr , '\n' <<<"$NODES" | cut -d = -f 1; }
address_of() { tr , '\n' <<<"$NODES" | sed -n "s/^$1=//p"; }

k() { GOGC=800 timeout 60 "$KUBECTL" --request-timeout=20s "$@"; }

# on NODE SCRIPT: runs it there, in bash, as root.  on_all SCRIPT: on one node after the other.
on() { docker exec "$1" bash -c "$2"; }
on_all() {
	local node
	for node in $(node_names); do on "$node" "$1" || return; done
}

# etcdctl_on NODE ARGUMENT...: the etcdctl of the etcd that has run there for the longest.
etcdctl_on() {
	docker exec "$1" sh -c 'pki=/etc/kubernetes/pki/etcd
		exec "/proc/$(pgrep -xo etcd)/root/usr/local/bin/etcdctl" --cacert $pki/ca.crt \
			--cert $pki/server.crt --key $pki/server.key "$@"' sh "${@:2}"
}

# load_image NODE...: gives them $IMAGE, the program without sanitizers.  Needs lib/test.
IMAGE=localhost/etcd-backup:test
load_image() {
	local node
	need_built kubectl-etcd_backup
	krew/image "$SHARED/image.tar" $IMAGE "amd64=$BUILD/kubectl-etcd_backup"
	for node; do
		docker exec -i "$node" ctr -n k8s.io images import - <"$SHARED/image.tar"
	done
}

# --- how the cluster is

# api_ready: every API server is, and so is the address of the kubeconfig.
api_ready() {
	local node
	for node in $(node_names); do
		[[ $(curl -sk -m 2 "https://$(address_of "$node"):6443/readyz") = ok ]] || return
	done
	k get --raw /readyz >/dev/null
}

# etcd_pods_listed: after a restore, kubelets may need half a minute to report them again.
etcd_pods_listed() {
	[[ $(k -n kube-system get pods -l component=etcd -o name | wc -l) = $(node_names | wc -l) ]]
}

# revisions: prints the revision of each member.
revisions() {
	local node
	for node in $(node_names); do
		etcdctl_on "$node" endpoint status -w fields | sed -n 's/^"Revision" : //p'
	done
}

# members_agree: all have the same HashKV at a revision that all have reached.
members_agree() {
	local node revision hashes
	revision=$(revisions | sort -n | head -n 1)
	hashes=$(for node in $(node_names); do
		etcdctl_on "$node" endpoint hashkv --rev "$revision" | cut -d , -f 2 | grep . || echo none
	done)
	[[ $(sort -u <<<"$hashes") =~ ^\ [0-9]+$ ]]
}

# leftovers: prints what a run must not leave: staged data, snapshots, locks, parked manifests.
leftovers() {
	on_all 'ls -d /var/lib/etcd/.{restoring,snapshot}-* \
		/etc/kubernetes/etcd-backup/{lock,*/parked/*,*/tool} \
		/etc/kubernetes/manifests/{.[!.]*,etcd-backup-*} 2>/dev/null; true' ||
		echo "not every node was looked at"
}

# old_data: prints the data that runs have kept for a rollback.
old_data() { on_all 'ls -d /var/lib/etcd/.before-*/member 2>/dev/null; true'; }

# --- objects.  Each write is tried for a minute: an API server whose etcd has just restarted hangs.

k_apply() { k apply --server-side --force-conflicts -f - <<<"$1"; }
# put YAML
put() { wait_for 60 "an object to be written" k_apply "$1"; }
# put_configmap NAME VALUE, put_secret NAME VALUE
put_configmap() { put "{apiVersion: v1, kind: ConfigMap, metadata: {name: $1}, data: {a: '$2'}}"; }
put_secret() { put "{apiVersion: v1, kind: Secret, metadata: {name: $1}, stringData: {v: '$2'}}"; }
# configmap NAME: prints its value.
configmap() {
	wait_for 60 "the API" k get --raw /readyz
	k get configmap "$1" -o 'jsonpath={.data.a}'
}
# delete KIND/NAME...
delete() { wait_for 60 "$* to go" k delete "$@" --ignore-not-found --wait=false; }

# put_deployment NAME: three pods; pods_run NAME: they all do.
put_deployment() {
	put "apiVersion: apps/v1
kind: Deployment
metadata: {name: $1}
spec:
  replicas: 3
  selector: {matchLabels: {app: $1}}
  template:
    metadata: {labels: {app: $1}}
    spec:
      terminationGracePeriodSeconds: 1
      tolerations: [{operator: Exists}]
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
         labelSelector: {matchLabels: {app: $1}}}
      containers: [{name: p, image: '$PAUSE_IMAGE'}]"
}
pods_run() { [[ $(k get pods -l "app=$1" --no-headers | grep -c Running) = 3 ]]; }

# fill MB: keys that Kubernetes does not look at, 10 KB each, 100 a transaction
fill() {
	docker exec -i "$FIRST_NODE" bash -es "$1" <<'B'
pki=/etc/kubernetes/pki/etcd etcdctl=/proc/$(pgrep -xo etcd)/root/usr/local/bin/etcdctl
for ((i = 0; i < $1; i++)); do
	head -c 780000 /dev/urandom | base64 -w 10400 |
		awk -v i=$i 'NR == 1 { print "" } { print "put /bench/" i "/" NR, $0 } END { print "\n" }' |
		$etcdctl --cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key txn >/dev/null
done
B
}

# --- harm

# without_etcd NODE SCRIPT: runs it there while etcd has ended, and its manifest is /root/etcd.yaml.
without_etcd() {
	on "$1" "mv /etc/kubernetes/manifests/etcd.yaml /root/
		trap 'mv /root/etcd.yaml /etc/kubernetes/manifests/' EXIT
		while pgrep -x etcd >/dev/null; do sleep 0.2; done
		$2"
}

# switch_off NODE, switch_on NODE.  A paused node's kernel would still accept connections.
switch_off() { on "$1" 'iptables -I INPUT ! -i lo -j DROP' && docker pause "$1" >/dev/null; }
switch_on() {
	[[ $(docker inspect -f '{{.State.Paused}}' "$1") = true ]] || return 0
	docker unpause "$1" >/dev/null && on "$1" 'iptables -D INPUT ! -i lo -j DROP'
}

# damage_wal NODE...: etcd there refuses to start, because a checksum in its WAL is wrong.
# A member without any data would come back by itself, and with it the quorum.
damage_wal() {
	local node
	for node; do
		on "$node" 'for log in /var/lib/etcd/member/wal/*.wal; do
			printf damage | dd of="$log" bs=1 seek=40 conv=notrunc status=none
		done; pkill -KILL -x etcd || [ $? = 1 ]'
	done
}
