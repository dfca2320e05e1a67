# The CronJobs of `schedule` on the real cluster, with our image, saving to Ceph's S3 server.
# needs: root
# bats file_tags=long

load lib/test
load lib/cluster

export KIND_CLUSTER=second

NAMESPACE=etcd-backup-test

setup_file() {
	local settings
	defer kind/down
	need_cluster
	# shellcheck disable=SC2046 # a word for each node
	load_image $(node_names)
	defer kind/s3 down
	kind/s3 >"$SHARED/s3.env" 3>&-
	mapfile -t settings <"$SHARED/s3.env"
	export "${settings[@]}"
	plugin keygen "$SHARED/key" >"$SHARED/recipient"
}

setup() {
	cluster_settles
	STORE=s3://backups/test-$BATS_TEST_NUMBER
	remove_namespace
	defer remove_namespace
}

kn() { k -n $NAMESPACE "$@"; }
remove_namespace() { timeout 300 "$KUBECTL" delete namespace $NAMESPACE --ignore-not-found; }

schedule() {
	plugin schedule -n $NAMESPACE --image "$IMAGE" --to "$STORE" --keep-last 3 \
		--s3-endpoint "$AWS_ENDPOINT_URL_S3" --encrypt-to "$(<"$SHARED/recipient")" "$@" |
		k apply --server-side -f -
}
need_image_volumes() {
	(($(k version -o json | jq -r .serverVersion.minor | tr -d +) >= 35)) ||
		skip "the drill's pod needs Kubernetes 1.35: set KUBERNETES_VERSION=latest"
}
give_keys() { kn create secret generic etcd-backup --from-env-file "$SHARED/s3.env"; }

# start_job NAME [CRONJOB]
start_job() { wait_for 60 "the API" kn create job "$1" --from "cronjob/${2:-etcd-backup}"; }
job_end() { kn get job "$1" -o 'jsonpath={..conditions[*].type}' | grep -owE 'Complete|Failed'; }

# assert_job_ends NAME Complete|Failed
assert_job_ends() {
	wait_for 240 "the job's end" job_end "$1" || true
	[[ $(job_end "$1") = "$2" ]] || fail "$(kn get pods -o wide && kn logs -l "job-name=$1")"
}

has_saved() { kn get events --field-selector reason=Saved -o name | grep .; }

@test "init loads the image from its archive, and its jobs run without a registry" {
	local name=localhost/etcd-backup:archive
	krew/image "$WORK/image.tar" $name "amd64=$BUILD/kubectl-etcd_backup"
	defer on_all 'rm -rf /var/lib/kubectl-etcd-backup'
	run -0 plugin init "$STORE" --image "$WORK/image.tar" -n $NAMESPACE --kit "$WORK/kit" \
		--skip drill --yes
	run -0 on_all 'ctr -n k8s.io images ls'
	assert_count 3 "^$name .*pinned=pinned"
}

@test "a job without keys fails, and says why where people look" {
	schedule
	start_job no-keys
	assert_job_ends no-keys Failed
	run -0 kn get pods -o 'jsonpath={..terminated.message}'
	assert_output --partial 'no S3 credentials'
	run -0 kn describe cronjob etcd-backup
	assert_line --regexp 'SaveFailed.*no S3 credentials'
	run -3 plugin status
	assert_output --partial "$NAMESPACE/etcd-backup failed: no S3 credentials"
}

@test "the CronJob saves by itself, the drill's job proves that snapshot, and it is restored" {
	defer delete configmap/scheduled
	put_configmap scheduled saved
	need_image_volumes
	schedule --every 1m --drill weekly --with-pki
	give_keys
	kn create secret generic etcd-backup-drill --from-file "identity=$SHARED/key"
	wait_for 180 "a save" has_saved
	kn patch cronjob etcd-backup -p '{"spec": {"suspend": true}}'
	start_job drill etcd-backup-drill
	assert_job_ends drill Complete
	run -0 plugin status --from "$STORE" --max-age 1h --max-drill-age 1h
	assert_output --partial "$NAMESPACE/etcd-backup: saved kind"
	assert_output --partial "$NAMESPACE/etcd-backup-drill: drilled kind"
	assert_line --regexp '^rebuild +ready'

	put_configmap scheduled later
	run -0 plugin restore latest --from "$STORE" --identity "$SHARED/key" --yes
	assert_equal "$(configmap scheduled)" saved
}

# ships TIME: the log in the store reaches beyond it.
ships() {
	plugin list --from "$STORE" -o json | jq --arg t "$1" 'any(.items[]; .walUntil > $t)' |
		grep -x true
}

@test "the Deployment ships the WAL, also after a move, and the drill replays it" {
	local node moved replayed
	k create namespace $NAMESPACE
	give_keys
	need_image_volumes
	schedule --archive --drill weekly
	wait_for 180 "a segment" ships 0 || fail "$(kn logs deployment/etcd-backup-archive)"
	node=$(kn get pods -o 'jsonpath={.items[0].spec.nodeName}')
	defer k uncordon "$node"
	k cordon "$node"
	kn delete pods --all
	moved=$(date -u +%FT%TZ)
	sleep 2 # times are in whole seconds
	kn create secret generic etcd-backup-drill --from-file "identity=$SHARED/key"
	wait_for 120 "a segment from there" ships "$moved" || fail "$(kn describe pods)"
	run -0 plugin list --from "$STORE" -o name
	assert_count 1 ^kind
	start_job drill etcd-backup-drill
	assert_job_ends drill Complete
	run -0 kn logs job/drill
	[[ $output =~ drilled\ .*\ at\ revision\ ([0-9]+) ]] || fail "$output"
	replayed=${BASH_REMATCH[1]}
	assert_json ".items[0].revision < $replayed" <(plugin list --from "$STORE" -o json)
	run -0 plugin status --from "$STORE" --max-drill-age 1h --with-pki=false
	assert_line --regexp '^WAL +any point in time'
}

tries_again() { kn logs -l "job-name=$1" | grep 'trying again'; }
start_store() {
	curl -so /dev/null "$AWS_ENDPOINT_URL_S3" ||
		radosgw -n client.rgw -c "${KUBECONFIG%/*}/s3/ceph.conf" &>/dev/null 3>&-
}

@test "a job waits for a store that is away, and ends on another node when its own is drained" {
	local node
	schedule
	give_keys
	defer start_store
	end_process "$(<"${KUBECONFIG%/*}/s3/run/client.rgw.pid")"
	start_job away
	wait_for 130 "a second try" tries_again away
	node=$(kn get pods -l job-name=away -o 'jsonpath={.items[0].spec.nodeName}')
	defer k uncordon "$node"
	timeout 90 "$KUBECTL" drain "$node" --pod-selector job-name=away --force
	start_store
	assert_job_ends away Complete
	run -0 kn get pods --field-selector status.phase=Succeeded -o 'jsonpath={..nodeName}'
	refute_output "$node"
}
