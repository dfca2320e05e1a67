# `init` against a real etcd, sshd and API server.  There is no kubelet, so a test that needs the
# jobs runs their commands itself.  The demo and rebuild.bats have its drill, on real clusters.
# shellcheck disable=SC2154 # `background` sets $PID, and `run` $stderr

load lib/test
load lib/question
load servers/node
load servers/apiserver

setup_file() {
	background "$SHARED/s3.log" python3 e2e/servers/s3_faults.py
	node_with_api
	k create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "cp-1"}}'
	mirror_pod etcd
	mirror_pod kube-apiserver
	wait_for 120 "the S3 server" test -s "$SHARED/s3.log"
	AWS_ENDPOINT_URL_S3=http://127.0.0.1:$(head -n 1 "$SHARED/s3.log")
	export AWS_ENDPOINT_URL_S3 KUBECONFIG=$ADMIN
	export AWS_ACCESS_KEY_ID=AKTEST AWS_SECRET_ACCESS_KEY=SKTEST AWS_REGION=us-east-1
}

setup() {
	NAMESPACE=test-$BATS_TEST_NUMBER BUCKET=s3://good/$BATS_TEST_NUMBER
	CONFIG=$XDG_CONFIG_HOME/kubectl-etcd-backup KIT=$WORK/prod-recovery-kit.txt
	cd "$WORK" || return
}

kn() { k -n "$NAMESPACE" "$@"; }
init() { plugin init --yes --skip drill -n "$NAMESPACE" "$@"; }
assert_nothing_written() { assert_equal "$(find "$CONFIG" "$KIT" -type f 2>/dev/null)" ''; }
# start_init FLAG...: until it waits for a pod.
start_init() {
	: >log
	background log "$PLUGIN" init --yes --skip drill -n "$NAMESPACE" "$BUCKET" "$@"
	INIT=$PID
	wait_for 120 "init to wait" grep -q 'waiting for' log || fail "$(<log)"
}

# pod_command KIND/NAME: sets $COMMAND to that of its pod, with no environment but its Secret.
pod_command() {
	kubeconfig_for "token: $(kn create token etcd-backup)" >pod.conf
	mapfile -t COMMAND < <(
		printf '%s\n' nsenter -m -t "$(<"$NODE/sshd.pid")" env -i "KUBECONFIG=$WORK/pod.conf"
		kn get secret etcd-backup -o json | jq -r '.data | keys[] as $k | "\($k)=\(.[$k]|@base64d)"'
		echo "$PLUGIN"
		kn get "$1" -o json | jq -r '.spec.template.spec.containers[0].args[]'
	)
}
set_status() { kn patch "$1" --subresource=status --type=merge -p "status: {$2}"; }

@test "it installs the jobs and sees them work, also after kill -9; then it changes nothing" {
	start_init --image test --every 6h --keep-last 5
	end_process "$INIT"
	cp "$KIT" first-kit
	start_init
	pod_command deployment/etcd-backup-archive
	background archive.log "${COMMAND[@]}"
	set_status deployment/etcd-backup-archive \
		'observedGeneration: 1, replicas: 1, updatedReplicas: 1, readyReplicas: 1,
		availableReplicas: 1'
	wait_for 120 "the job" grep -q "waiting for the first job" log || fail "$(cat log archive.log)"
	pod_command job/etcd-backup-init
	wait_for 30 "the job's command" "${COMMAND[@]}" # not in the second of the archive's snapshot
	sleep 1 # times are in whole seconds
	set_status job/etcd-backup-init 'succeeded: 1'
	await "$INIT" log
	assert_success
	assert_line --regexp '^prod is backed up to s3://good/.*the job and the WAL archive work'
	assert_line --partial 'WITHOUT IT THE BACKUPS CANNOT BE READ'
	refute_output --regexp 'SKTEST|AGE-SECRET'
	cmp "$KIT" first-kit

	run -0 kn get cronjob etcd-backup -o json
	assert_json '.spec.schedule == "15 2-23/6 * * *" and (.spec.jobTemplate.spec.template.spec |
		.containers[0].args | contains(["--keep-last=5", "--with-pki", "--prune"]))'
	state() { plugin list -o name && kn get cronjobs,deployments,secrets,jobs -o yaml; }
	state >before
	mv "$KIT" safe
	run -0 init "$BUCKET"
	assert_line --regexp 'objects +unchanged'
	state | diff before -
	assert [ ! -e "$KIT" ]
	AWS_SECRET_ACCESS_KEY=new run -0 init "$BUCKET" --dry-run=client
	assert_line --regexp 'update +secrets/etcd-backup$'
}

@test "a pod that cannot start is named, and a Secret of the user's stays" {
	k create namespace "$NAMESPACE"
	kn create secret generic etcd-backup --from-literal AWS_ACCESS_KEY_ID=own
	start_init --image absent
	kn run stuck --image absent --overrides '{"spec": {"serviceAccountName": "etcd-backup"}}' \
		-l app.kubernetes.io/name=etcd-backup-archive,app.kubernetes.io/instance=etcd-backup
	set_status pod/stuck \
		'containerStatuses: [{name: stuck, state: {waiting: {reason: ImagePullBackOff}}}]'
	await "$INIT" log
	assert_failure 1
	assert_line --regexp "^error: the first segment.* $NAMESPACE/stuck: ImagePullBackOff"
	assert_json '.data | map_values(@base64d) == {AWS_ACCESS_KEY_ID: "own"}' \
		<(kn get secret etcd-backup -o json)
}

@test "-o prints manifests without a secret, and applies none" {
	run -0 --separate-stderr init "$BUCKET" --image test -o json --s3-ca-file "$NODE/pki/ca.crt"
	assert_json 'any(.items[].data["ca.crt"]; . // "" | contains("CERTIFICATE-----\n"))'
	refute_output --partial -- "--s3-ca-file=$NODE"
	assert_json '[.items[].kind] | contains(["CronJob", "Deployment"]) and all(. != "Secret")'
	assert_output --partial -- "--s3-endpoint=$AWS_ENDPOINT_URL_S3"
	refute_output --partial SKTEST
	run ! k get namespace "$NAMESPACE"
}

@test "neither a second init nor schedule takes from the jobs what the first has given them" {
	init "$BUCKET" --image test -o json --s3-ca-file "$NODE/pki/ca.crt" --with-pki=false \
		--push-metrics http://metrics.test >first.json
	k create -f first.json
	run -0 --separate-stderr init "$BUCKET" -o json
	assert_output "$(<first.json)"
	run -1 plugin schedule -n "$NAMESPACE" --image test
	assert_line --partial "would lose the S3 server's CA"
	run -2 plugin schedule --apply -n "$NAMESPACE" --image test
}

@test "a plan from before a restore is refused" {
	until_question init store
	another_run_ends
	answer prod
	assert_outdated "run $OTHER_RUN"
	assert_nothing_written
}

@test "for a directory it writes units, and says that nothing is scheduled yet" {
	run -3 init store
	assert_line --regexp '^error: .* until these units run'
	run -0 cat "$CONFIG"/prod-systemd/etc/{etcd-backup/*,systemd/system/*.d/*}
	assert_line "STORE=$WORK/store"
	assert_line DynamicUser=no
	assert_line ETCD_BACKUP_CLUSTER=prod
	assert_line "$(age-keygen -y "$KIT")"
	cd /
	run -0 plugin list -o name
	assert_count 1 ^prod-
}

@test "a store that is not empty, is another cluster's, or cannot be written is refused" {
	run -2 init s3:/one-slash
	assert_line --partial 's3:/one-slash is not a store'
	mkdir full other
	echo text >full/notes.txt
	run -1 init full
	assert_line --regexp '^error: .*not empty.*notes.txt'
	cp "$ROOT"/e2e/recorded/etcd-3.7/* other
	run -1 init other
	assert_line --regexp '^error: .*another cluster'
	run -1 init absent/below
	assert_line --regexp '^error: the store cannot be written'
	run -1 init s3://denied/prod --image test
	assert_output --partial AccessDenied
	AWS_SESSION_TOKEN=token run -1 init "$BUCKET" --image test
	assert_line --regexp '^error: .*temporary'
	run -1 at_terminal no init store
	assert_nothing_written
	assert [ ! -e store ]
}

@test "a key or a kit is never overwritten, and a lost key is not replaced" {
	plugin keygen key >recipient
	cp key first-key
	echo mine >"$KIT"
	run -1 init store --skip schedule --identity key
	assert_equal "$(<"$KIT")" mine
	run -0 init store --skip schedule --identity key --kit kit
	cmp key first-key
	plugin keygen new >new-recipient
	run -0 init store --skip schedule --identity new --kit new-kit --dry-run=client
	assert_line --regexp "readers +also encrypt for $(<recipient);"
	run -0 init store --skip schedule --identity new --kit new-kit --dry-run=client \
		--encrypt-to "$(<new-recipient)"
	refute_output --partial readers
	rm -r key "$CONFIG" "$KIT"
	run -1 init store --skip schedule
	assert_line --regexp "^error: there is no key .* would not fit this cluster's snapshots"
	assert_nothing_written
	run -0 init store --skip schedule --identity kit --dry-run=client
	assert_line --regexp 'snapshot +prod-.* is current'
}

@test "a bundle of CAs of a system's size reaches the jobs, and so does an archive's name" {
	yes -- "$(<"$NODE/pki/ca.crt")" | head -n $((600 * $(wc -l <"$NODE/pki/ca.crt"))) >bundle.pem
	(cd "$ROOT" && krew/image "$WORK/image.tar" localhost/own:1 amd64=/bin/true)
	AWS_CA_BUNDLE=$WORK/bundle.pem run -0 init "$BUCKET" --image image.tar --dry-run=client
	assert_line --partial 'with the image localhost/own:1'
	assert_line --partial configmaps/etcd-backup-s3-ca
	cp bundle.pem other.tar
	run -1 init "$BUCKET" --image other.tar
	assert_line --partial 'it is no OCI archive'
	AWS_CA_BUNDLE=$WORK/bundle.pem start_init --image test
	kn get configmap etcd-backup-s3-ca -o 'jsonpath={.data.ca\.crt}' | cmp - bundle.pem
}
