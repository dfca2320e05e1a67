# repair files and repair certs on the real cluster.
# bats file_tags=long

load lib/test
load lib/cluster
load lib/failures
load lib/question

K=/etc/kubernetes
API=$K/manifests/kube-apiserver.yaml

setup_file() {
	need_cluster
	RECIPIENT=$(plugin keygen "$SHARED/key")
	export RECIPIENT ETCD_BACKUP_IDENTITY=$SHARED/key
}

setup() {
	on_all "rm -rf /root/kept; mkdir /root/kept; cp -a $K /var/lib/kubelet/pki /root/kept"
	defer put_back_if_failed
}

put_back_if_failed() {
	[[ -z ${BATS_TEST_COMPLETED:-} ]] || return 0
	on_all "cp -a /root/kept/kubernetes /etc; cp -a /root/kept/pki /var/lib/kubelet
		rm -rf $K/etcd-backup; sed -i 's/^  annotations:/&\n    test-$SRANDOM: a/' $K/manifests/*
		pkill -KILL -x 'etcd|kube-(apiserver|scheduler|controller)'; systemctl restart kubelet"
	wait_for 120 "the API servers" api_ready
}

save() { on_nodes save --to "$WORK/store" --encrypt-to "$RECIPIENT"; }

# shared_files NODE: the checksums of what all control planes have in common.
shared_files() { on "$1" "cd $K/pki; sha256sum {,front-proxy-,etcd/}ca.* sa.*"; }

assert_all_is_well() {
	wait_for 30 "the API servers" api_ready
	run -0 on_nodes repair files --yes
	assert_line --partial 'No file is missing or wrong'
	assert_nothing_left
}

@test "a PKI and manifests come from a healthy node, also if the run is killed" {
	local before
	before=$(shared_files "$FIRST_NODE")
	delete_pki "$FIRST_NODE"
	on "$FIRST_NODE" "rm $K/manifests/{etcd,kube-apiserver}.yaml"
	on "$THIRD_NODE" "rm $K/manifests/kube-scheduler.yaml"
	run -0 --separate-stderr on_nodes repair files --dry-run -o json
	assert_json "[.nodes[].name] == [\"$FIRST_NODE\", \"$THIRD_NODE\"]"

	background "$WORK/log" "$PLUGIN" repair files --nodes "$NODES" --yes -v 2
	reach restart-down
	kill -KILL "$PID"
	XDG_STATE_HOME=$WORK/elsewhere run -0 on_nodes resume "$(locking_run)" --yes
	assert_line "put back the files of $FIRST_NODE, $THIRD_NODE"
	assert_equal "$(shared_files "$FIRST_NODE")" "$before"
	run -0 on "$FIRST_NODE" "cat $K/manifests/etcd.yaml"
	assert_line "    - --name=$FIRST_NODE"
	assert_line --regexp "--initial-cluster=.*,.*,"
	assert_all_is_well
	members_agree
}

@test "a late answer is refused, and a resumed run looks at the files again" {
	for repair in certs files; do
		[[ $repair = certs ]] || on "$THIRD_NODE" "rm $K/manifests/kube-scheduler.yaml"
		until_question repair $repair "$THIRD_NODE" --nodes "$NODES"
		on "$THIRD_NODE" "mkdir -p $K/etcd-backup/$OTHER_RUN"
		answer "kind-$CLUSTER"
		assert_outdated "run $OTHER_RUN"
		on "$THIRD_NODE" "rmdir $K/etcd-backup/$OTHER_RUN"
	done

	background "$WORK/log" "$PLUGIN" -v1 repair files --nodes "$NODES" --yes
	reach restart-in-turn
	kill -KILL "$PID"
	change_on "$THIRD_NODE" "mv $K/pki/sa.pub /root" "mv /root/sa.pub $K/pki"
	run -3 plugin resume "$(locking_run)" --yes
	assert_line --regexp '^error: .*after the run .*sa.pub'
}

@test "CAs that kubeadm has recreated on all nodes are replaced from the store" {
	local before
	before=$(shared_files "$FIRST_NODE")
	save
	on_all "rm -r $K/pki $K/*.conf; for phase in certs kubeconfig; do
		kubeadm init phase \$phase all --kubernetes-version \$(kubeadm version -o short); done
		pkill -KILL -x kube-apiserver" >/dev/null
	run -1 on_nodes repair files --yes
	assert_line --regexp "^error: .*ca.crt was recreated.*no store was given"
	# the nodes come from the store's metadata, and their CA is not the kubeconfig's
	run -0 plugin repair files --from "$WORK/store" --yes
	assert_equal "$(shared_files "$SECOND_NODE")" "$before"
	on "$SECOND_NODE" "test -s $K/etcd-backup/$(run_of)/replaced$K/pki/ca.key"
	assert_all_is_well
}

@test "certificates are renewed after all have expired, kubelet's too" {
	local node pem=/var/lib/kubelet/pki/kubelet-client-current.pem
	for node in $(node_names); do
		expire_leaf "$node" $pem $pem ca
		expire_leaf "$node" apiserver-kubelet-client.{crt,key} ca
		expire_certificates "$node"
	done
	on_all 'systemctl restart kubelet'
	run -0 on_nodes repair certs --yes
	assert_line --partial 'copy /etc/kubernetes/admin.conf'
	on_all "openssl x509 -checkend 86400 -in $pem &&
		grep -q kubelet-client-current.pem $K/kubelet.conf"
	assert_all_is_well
}

@test "a cluster that serves is renewed node by node, and loses no write" {
	record_writes
	run -0 plugin repair certs "$SECOND_NODE" "$THIRD_NODE" --yes
	assert_line --regexp "^ *one by one +$SECOND_NODE, $THIRD_NODE"
	refute_line --partial 'at once'
	assert_equal "$(lost_writes)" ''
	on "$FIRST_NODE" "cmp $K/pki/apiserver.crt /root/kept/kubernetes/pki/apiserver.crt"
	run ! on "$THIRD_NODE" "cmp $K/pki/apiserver.crt /root/kept/kubernetes/pki/apiserver.crt"
	assert_all_is_well
}

# encrypt_with NODE NAME: its API server has only that key.
encrypt_with() {
	local keys
	keys="keys: [{name: $2, secret: $(printf %32s "$2" | base64)}]"
	on "$1" "printf '%s\n' 'apiVersion: apiserver.config.k8s.io/v1' \
		'kind: EncryptionConfiguration' \
		'resources: [{resources: [secrets], providers: [aescbc: {$keys}, identity: {}]}]' \
			>$K/pki/encryption.yaml
		flag=--encryption-provider-config=$K/pki/encryption.yaml
		sed \"s#^    - kube-apiserver#&\n    - \$flag#\" \
			$API >/root/api.yaml; mv /root/api.yaml $API; pkill -KILL -x kube-apiserver"
}

k_on() { k --server "https://$(address_of "$1"):6443" "${@:2}"; }
encrypts() { on "$1" 'pgrep -af encryption-provider-confi[g]' && k_on "$1" get --raw /readyz; }

stop_encrypting() {
	etcdctl_on "$FIRST_NODE" del --prefix /registry/secrets/default/
	on_all "cp /root/kept/kubernetes/manifests/kube-apiserver.yaml /root/api.yaml
		mv /root/api.yaml $API; rm -f $K/pki/encryption.yaml; pkill -KILL -x kube-apiserver; true"
	wait_for 120 "the API servers" api_ready
}

@test "each API server gets the encryption keys and the flag that it lacks, and keeps its own" {
	local node
	defer stop_encrypting
	encrypt_with "$FIRST_NODE" one
	encrypt_with "$SECOND_NODE" two
	wait_for 90 "key one" encrypts "$FIRST_NODE"
	wait_for 90 "key two" encrypts "$SECOND_NODE"
	k_on "$FIRST_NODE" create secret generic old --from-literal v=1
	k_on "$SECOND_NODE" create secret generic new --from-literal v=2
	run -0 on_nodes repair files --yes
	assert_line --partial 'gets --encryption-provider-config'
	for node in $(node_names); do
		run -0 k_on "$node" get secrets old new -o 'jsonpath={.items[*].data.v}'
		assert_output 'MQ== Mg=='
	done
	assert_all_is_well
}

runs_image() { on "$1" "grep -q 'image: .*$2\$' $K/manifests/etcd.yaml"; }

@test "restore --with-files goes back to before an upgrade, and rollback returns" {
	local at old
	old=$(on "$FIRST_NODE" "sed -n 's/^ *image: //p' $K/manifests/etcd.yaml")
	save
	put_configmap upgrade before
	at=$(k get configmap upgrade -o 'jsonpath={.metadata.resourceVersion}')
	put_configmap upgrade after
	defer delete configmap/upgrade
	on_all "ctr -n k8s.io images tag --force $old $old-1
		sed -i 's/^    - kube-scheduler/&\n    - --v=1/' $K/manifests/kube-scheduler.yaml"
	on "$THIRD_NODE" "sed -i 's#$old#&-1#' $K/manifests/etcd.yaml; pkill -KILL -x etcd"

	run -0 on_nodes restore --at "$at" --from "$WORK/store" --with-files --yes
	assert_line --regexp '^ +manifests +those of .*pki.tar'
	local restore
	restore=$(run_of)
	assert_equal "$(configmap upgrade)" before
	runs_image "$THIRD_NODE" "$old"
	run ! on "$FIRST_NODE" 'pgrep -af "kube-scheduler --v=[1]"'

	run -0 on_nodes rollback "$restore" --yes
	assert_equal "$(configmap upgrade)" after
	runs_image "$THIRD_NODE" "$old-1"
	on "$FIRST_NODE" "grep -e --v=1 $K/manifests/kube-scheduler.yaml"
	on_all "sed -i '/--v=1/d; s#$old-1#$old#' $K/manifests/{etcd,kube-scheduler}.yaml"
	wait_for 120 "the API servers" api_ready
}
