# One control plane that never saw init.  The program runs on it as root, with no flag and no sshd.
# RELEASE=FILE tests that binary.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/failures
load lib/on-node

export KIND_CLUSTER=second CONTROL_PLANES=1

setup_file() {
	need_cluster
	[[ -n ${KEEP:-} ]] || defer kind/down
	install_on "$FIRST_NODE"
	docker exec -i "$FIRST_NODE" install /dev/stdin /opt/etcdutl <"$ETCD_BIN/etcdutl"
	on "$FIRST_NODE" 'rm -rf /opt/night.db* /root/.kube'
	there save /opt/night.db
	change_on "$FIRST_NODE" 'rm /opt/night.db.json; systemctl stop ssh' 'systemctl start ssh'
}

k_there() { docker exec "$FIRST_NODE" kubectl --kubeconfig /etc/kubernetes/admin.conf "$@"; }

setup() {
	on "$FIRST_NODE" 'rm -rf /root/.local' # A journal would name the node.
	LAST=last-$SRANDOM
	wait_for 120 "a write" k_there create configmap "$LAST"
	defer on "$FIRST_NODE" 'rm -rf /var/lib/etcd-* /var/lib/etcd/.[bs]* /etc/kubernetes/*.yaml'
}

# recovers REPAIR [FLAG...]: recover makes that repair, and nothing is lost.
recovers() {
	run -0 there_agreeing recover "${@:2}"
	echo "$output"
	assert_line --regexp "repair +kubectl.etcd.backup $1"
	assert_line --partial 'The cluster works'
	k_there get configmap "$LAST"
}

starts_empty() {
	wait_for 200 "an empty cluster" curl -fsk -m 2 "https://$(address_of "$FIRST_NODE"):6443/readyz"
}

@test "a drill and a browse need no SSH" {
	there drill /opt/night.db
	run -0 there browse /opt/night.db -- kubectl get namespace kube-system
}

@test "a damaged WAL" {
	sleep 1 # etcd commits its database every 100 ms
	damage_wal "$FIRST_NODE"
	recovers 'restore --at last'
}

@test "expired certificates" {
	expire_certificates "$FIRST_NODE"
	recovers 'repair certs'
}

@test "manifests that were moved away" {
	while_down "$FIRST_NODE" 'mv manifests/*.yaml .'
	recovers 'repair files'
}

@test "manifests of which there is no copy" {
	while_down "$FIRST_NODE" 'rm manifests/*.yaml'
	recovers 'repair files'
	assert_line --partial 'from kubeadm'
}

@test "a --data-dir that is on no volume, beside a restored directory" {
	while_down "$FIRST_NODE" '/opt/etcdutl snapshot restore /opt/night.db \
		--data-dir /var/lib/etcd-new
		sed -i s,--data-dir=.*,--data-dir=/var/lib/etcd-new, manifests/etcd.yaml'
	starts_empty
	recovers 'repair files --data-dir /var/lib/etcd '
	assert_line --regexp '/var/lib/etcd-new/member/snap/db has revision [0-9]+, written at'
}

@test "a volume that names an empty directory" {
	while_down "$FIRST_NODE" 'sed -i "s,path: /var/lib/etcd$,&-backup," manifests/etcd.yaml'
	starts_empty
	recovers 'repair files --data-dir /var/lib/etcd '
}

@test "data that was moved aside" {
	while_down "$FIRST_NODE" 'mv /var/lib/etcd /var/lib/etcd-old'
	starts_empty
	run -1 there recover --yes
	recovers 'repair files --data-dir /var/lib/etcd-old'
	run -1 there repair files --data-dir /var/lib/etcd-old --yes
	assert_line --partial 'has the data of a cluster'
}

@test "data and manifests that were both moved aside" {
	while_down "$FIRST_NODE" 'mv manifests/*.yaml . && mv /var/lib/etcd /var/lib/etcd-old'
	recovers 'repair files --data-dir /var/lib/etcd-old'
}

@test "no data, but the file of a snapshot" {
	there save "/opt/$LAST.db"
	while_down "$FIRST_NODE" "rm -rf /var/lib/etcd /opt/$LAST.db.json"
	starts_empty
	recovers "restore /opt/$LAST.db" --from "/opt/$LAST.db"
}

@test "another address" {
	local old new
	old=$(address_of "$FIRST_NODE")
	# As in a cluster whose endpoint is the node's address.
	k_there get configmaps -A -o json | jq '.items |= map(select(.metadata.name |
		IN("kube-proxy", "cluster-info", "kubeadm-config")))' |
		sed "s/$FIRST_NODE:6443/$old:6443/" |
		k replace -f -
	on "$FIRST_NODE" "sed -i s/$FIRST_NODE:6443/$old:6443/ /etc/kubernetes/*.conf
		install -D /etc/kubernetes/admin.conf /root/.kube/config"
	for new in "${old%.*}.222" "$old"; do
		change_address "$FIRST_NODE" "$new"
		recovers 'repair address'
		run -0 etcdctl_on "$FIRST_NODE" member list
		assert_output --partial "https://$new:2380"
		k_there get configmap -n kube-system kube-proxy -o yaml | grep "server: https://$new:6443"
		k_there get configmap -n kube-public cluster-info -o yaml | grep "server: https://$new:6443"
	done
	run -1 on "$FIRST_NODE" "grep -rF ${old%.*}.222 /etc/kubernetes/{*.conf,manifests} \
		/var/lib/kubelet/kubeadm-flags.env"
}
