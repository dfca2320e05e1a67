# `init` protects a cluster with one control plane and a worker, with Ceph's S3 server as the store.
# An object is deleted, etcd is damaged, and at last the control plane is lost, and rebuilt under
# another name and address.  The cluster is made here, on hosts of kind/blank.  setup_file plays all
# this in its order, and keeps what each attempt has printed.

load lib/test
load lib/kind
load lib/blank

export STORE=s3://backups/prod
KIT=$SHARED/kit.txt
export KIND_CLUSTER=rebuild

# attempt NAME COMMAND...: keeps its output and status; result NAME STATUS gets them back.
attempt() {
	local status=0
	"${@:2}" >"$SHARED/$1" 2>&1 || status=$?
	echo $status >"$SHARED/$1.status"
}
result() {
	run cat "$SHARED/$1"
	assert_equal "$(<"$SHARED/$1.status")" "$2"
}

# by_flags COMMAND ARGUMENT...: without the profile; the kit is only a key.
by_flags() {
	plugin "$1" --profile none --from "$STORE" --identity "$KIT" --nodes "$NODES" "${@:2}"
}
rebuild() { by_flags rebuild latest --yes "$@"; }

# bare ARGUMENT...: the environment has nothing of ours but the store's credentials.
bare() (
	unset "${!ETCD_BACKUP_@}" AWS_ENDPOINT_URL_S3 AWS_REGION
	plugin "$@"
)
on_blank_laptop() (
	unset KUBECONFIG "${!XDG_@}"
	mkdir "$SHARED/home" && cd "$SHARED/home" && HOME=$PWD bare "$@"
)

containers() { on rb-worker 'ps -o pid=,lstart= -C pause,kube-proxy'; }
has_pods() { [[ $(k get pods -l app="$1" --no-headers | grep -c Running) = 3 ]]; }

# put_lease NAME HOLDER
put_lease() {
	put "{apiVersion: coordination.k8s.io/v1, kind: Lease,
  metadata: {name: $1, namespace: kube-system}, spec: {holderIdentity: $2}}"
}

# ships TIME: the WAL in the store reaches beyond it.
ships() { bare list -o json | jq --arg t "$1" 'any(.items[]; .walUntil > $t)' | grep -x true; }

start_store() {
	local settings
	defer kind/s3 down
	kind/s3 >"$SHARED/s3.env" 3>&-
	mapfile -t settings <"$SHARED/s3.env"
	export "${settings[@]}"
}

make_cluster() {
	blank_up rb-old=api.test rb-worker rb-spare
	kubeadm_init rb-old api.test:6443
	kubeadm_join rb-worker rb-old
	k label node rb-old rack=seven
	k taint node rb-old dedicated=storage:PreferNoSchedule
	put_secret kept 'at rest'
	k create deployment shop --image "$PAUSE_IMAGE" --replicas 3
	wait_for 180 "the worker's pods" has_pods shop
	k create token default >"$SHARED/token"
	# by hand: kubeadm-config does not know it
	on rb-old 'sed -i "/^    - kube-scheduler/a\    - --v=1" /etc/kubernetes/manifests/kube-sch*'
	on rb-old "echo server $(address_of rb-old):6443 >/etc/balancer.cfg"
	docker exec -i rb-old tee /etc/kubernetes/manifests/balancer.yaml <<-E
		apiVersion: v1
		kind: Pod
		metadata: {name: balancer, namespace: kube-system}
		spec:
		  hostNetwork: true
		  containers:
		  - {name: p, image: "$PAUSE_IMAGE", volumeMounts: [{name: v, mountPath: /c}],
		     env: [{name: vip_interface, value: eth0}]}
		  volumes: [{name: v, hostPath: {path: /etc/balancer.cfg, type: File}}]
	E
	put_lease plndr-cp-lock rb-old
	put_lease operator rb-worker
	wait_for 180 "the static pod" k -n kube-system get pod balancer-rb-old
	containers >"$SHARED/containers"
}

# From here on, nothing is typed that init could have remembered.
protect_and_use() {
	start_store
	load_image rb-old
	plugin init "$STORE" --image "$IMAGE" --kit "$KIT" --yes
	attempt status bare status

	put_configmap deleted 'by mistake'
	k delete configmap deleted
	attempt undeleted bare undelete configmap/deleted -n default --yes

	put_configmap damaged 'just before'
	wait_for 30 'the write in the database' on rb-old 'grep -q "just before" /var/lib/etcd/*/*/db'
	sleep 1 # for its meta page: until then, only the WAL that is destroyed next has this write
	damage_wal rb-old
	bare restore --at last --yes
	wait_for 180 "the new timeline's WAL" ships "$(date -u +%FT%TZ)"
	# so that the newest files of the control plane are those that a job has saved
	k -n etcd-backup create job nightly --from cronjob/etcd-backup
	wait_for 180 "the job" k -n etcd-backup wait job/nightly --for condition=Complete --timeout 5s
}

setup_file() {
	export KUBECONFIG=$SHARED/kubeconfig
	kind/s3 down
	kind/blank --down
	defer kind/blank --down
	make_cluster
	protect_and_use
	attempt in-use rebuild --nodes "rb-worker=$(address_of rb-worker)"
	attempt alive rebuild --nodes "rb-spare=$(address_of rb-spare)"
	put_configmap shipped 'after every snapshot'
	sleep 10 # only the writes of this time may be lost
	lose rb-old rb-spare
	blank_up rb-new=api.test
	load_image rb-new # the rebuild waits for the archive's pod
	attempt restore by_flags restore latest --yes
	on rb-new 'mkdir -p /var/lib/kubelet && echo {} >/var/lib/kubelet/config.json'
	files_of rb-new >"$SHARED/blank"
	attempt undone plugin rebuild latest --nodes "$NODES" --yes --etcdutl /bin/false
	files_of rb-new >"$SHARED/blank-again"
	attempt rebuilt on_blank_laptop rebuild --kit "$KIT" --at last --nodes "$NODES" --yes \
		--report "$SHARED/report.json" --admin-kubeconfig "$SHARED/admin.conf"
	use_server "${NODES#*=}"
}

@test "after init, status needs no flag, and finds the WAL, the job and what a rebuild needs" {
	result status 0
	assert_line --regexp '^WAL +any point in time'
	assert_line --regexp '^rebuild +ready'
	assert_output --partial 'etcd-backup/etcd-backup: saved '
}

@test "undelete and restore --at last need no flag, and lose nothing" {
	result undeleted 0
	assert_equal "$(configmap deleted)" 'by mistake'
	assert_equal "$(configmap damaged)" 'just before'
}

@test "a host that has a cluster is refused" {
	result in-use 1
	assert_output --regexp 'rb-worker: .*not blank'
}

@test "an old control plane that still answers is found from here, and from the host" {
	result alive 1
	assert_output --regexp 'still answers, at https://'
	assert_output --regexp 'rb-spare: .*still answers'
}

@test "keys that are not of the kubeconfig's cluster are refused; without one, the plan says so" {
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout /dev/null -out "$WORK/ca.crt"
	cp "$KUBECONFIG" "$WORK/other"
	KUBECONFIG=$WORK/other k config set-cluster "$CLUSTER" --certificate-authority "$WORK/ca.crt"
	run -1 rebuild --kubeconfig "$WORK/other"
	assert_line --regexp "^error: .* not of the kubeconfig's cluster"
	refute_output --partial 'checking every host'
	run -0 rebuild --kubeconfig /dev/null --dry-run=client
	ca=$(on rb-new 'openssl x509 -outform der </etc/kubernetes/pki/ca.crt' | sha256)
	assert_line --partial "$ca: NOBODY"
}

@test "restore on a blank host points to rebuild" {
	result restore 1
	assert_line --regexp '^hint: .*help rebuild'
}

@test "undone, the host is blank again" {
	result undone 4
	assert_output --partial 'undoing: stopping kubelet'
	diff "$SHARED/blank" "$SHARED/blank-again"
}

@test "the old kubeconfig and token work, and an encrypted Secret is read" {
	result rebuilt 0
	assert_equal "$(k get secret kept -o 'jsonpath={.data.v}' | base64 -d)" 'at rest'
	run -0 etcdctl_on rb-new get /registry/secrets/default/kept
	assert_output --partial k8s:enc:aescbc
	KUBECONFIG=/dev/null run -0 k auth whoami --server "https://${NODES#*=}:6443" \
		--insecure-skip-tls-verify --token "$(<"$SHARED/token")"
	assert_output --partial system:serviceaccount:default:default
}

@test "the kit alone gets back a write of 10 s before the end, by a replay on the new host" {
	result rebuilt 0
	assert_line --regexp 'replaying [0-9]+ entries on rb-new'
	assert_equal "$(configmap shipped)" 'after every snapshot'
	run -0 on rb-new 'ctr -n k8s.io snapshots ls; cat /proc/mounts; ls /etc/kubernetes/etcd-backup'
	refute_output --regexp '/tmp/tmp\.|replay'
}

@test "the rebuild ends when the archive's pod ships from the new host" {
	result rebuilt 0
	assert_line --regexp '^The backups go on'
}

@test "the worker comes back untouched, and its containers were never restarted" {
	k create deployment new --image "$PAUSE_IMAGE" --replicas 3
	wait_for 180 "new pods on the worker" has_pods new
	assert_equal "$(containers | grep -Fxf "$SHARED/containers")" "$(<"$SHARED/containers")"
	assert_equal "$(wc -l <"$SHARED/containers")" 8 # four pods, each with a sandbox
}

@test "the old Node is gone, and the new one has its labels and taints" {
	run -0 k get nodes -o json
	assert_json '[.items[].metadata.name] == ["rb-new", "rb-worker"]'
	assert_json '.items[0].metadata.labels | .rack == "seven" and
		."kubernetes.io/hostname" == "rb-new" and has("node-role.kubernetes.io/control-plane")'
	assert_json '[.items[0].spec.taints[].key] |
		contains(["dedicated", "node-role.kubernetes.io/control-plane"])'
}

@test "a flag that was added by hand survives, and kubelet renews its certificate" {
	on rb-new 'pgrep -f "^kube-scheduler.* --v=1"'
	on rb-new 'grep -q kubelet-client-current /etc/kubernetes/kubelet.conf'
}

@test "another static pod runs again, and its configuration has the new address" {
	wait_for 180 "the pod" k -n kube-system wait pod/balancer-rb-new --for condition=Ready
	assert_equal "$(on rb-new 'cat /etc/balancer.cfg')" "server ${NODES#*=}:6443"
}

@test "kube-vip need not wait for the old control plane's Lease, and a worker keeps its own" {
	run -0 k -n kube-system get leases -o name
	refute_output --partial plndr-cp-lock
	assert_line lease.coordination.k8s.io/operator
}

@test "the report and the administrator's kubeconfig are written" {
	assert_json '.outcome == "done" and any(.proved[]; .step == "wait-etcd")' "$SHARED/report.json"
	assert_equal "$(stat -c %a "$SHARED/admin.conf")" 600
	k --kubeconfig "$SHARED/admin.conf" --server "https://${NODES#*=}:6443" get nodes
}
