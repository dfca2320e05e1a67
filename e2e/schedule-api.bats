# `schedule` against a real API server.  There is no kubelet, so the tests run a job's command
# themselves, with the rights of its ServiceAccount.

load lib/test
load servers/node
load servers/apiserver
load servers/azurite

setup_file() {
	node_with_api --feature-gates=ImageVolume=true
	k create -f - <<<'{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "cp-1"},
		"spec": {"taints": [{"key": "backup", "value": "no", "effect": "NoSchedule"}]}}'
	mirror_pod etcd
	mirror_pod kube-apiserver
	k create namespace etcd-backup
	background "$SHARED/s3.log" python3 e2e/servers/s3_faults.py
	wait_for 30 "the S3 server" test -s "$SHARED/s3.log"
	RECIPIENT=$(plugin keygen "$SHARED/key")
	S3=http://127.0.0.1:$(head -n 1 "$SHARED/s3.log")
	export RECIPIENT S3 KUBECONFIG=$ADMIN
	export AWS_ACCESS_KEY_ID=AKTEST AWS_SECRET_ACCESS_KEY=SKTEST AWS_REGION=us-east-1
}

setup() { defer k delete -n etcd-backup cronjobs,configmaps,secrets,pods,events --all; }

schedule() {
	plugin schedule --to "s3://good/$BATS_TEST_NUMBER" --s3-endpoint "$S3" --image test \
		--encrypt-to "$RECIPIENT" "$@"
}

apply() { schedule "$@" >"$WORK/manifest" && k apply --server-side -f "$WORK/manifest"; }

# pod_of CRONJOB: prints the spec of its pods, from the list in $WORK/list.
pod_of() {
	jq --arg name "$1" '.items[] | select(.kind == "CronJob" and .metadata.name == $name) |
		.spec.jobTemplate.spec.template.spec' "$WORK/list"
}

# job CRONJOB [FLAG...]: runs its command on the node.
job() {
	local args
	kubeconfig_for "token: $(k create token -n etcd-backup etcd-backup)" >"$WORK/job.conf"
	k get cronjobs -n etcd-backup -o json >"$WORK/list"
	mapfile -t args < <(pod_of "$1" | jq -r '.containers[0].args[]' |
		sed "s#=/etcd/usr/local/bin#=$ETCD#; s#=/scratch#=$WORK#; s#=/keys/identity#=$SHARED/key#")
	in_node env PATH=/nowhere "$PLUGIN" "${args[@]}" --kubeconfig "$WORK/job.conf" "${@:2}"
}

restrict() {
	defer k label namespace etcd-backup pod-security.kubernetes.io/enforce-
	k label --overwrite namespace etcd-backup pod-security.kubernetes.io/enforce=restricted
}

# admit CRONJOB: asks the API server whether it would take a pod of it.
admit() {
	pod_of "$1" | jq '{apiVersion: "v1", kind: "Pod", metadata: {name: "a"}, spec: .}' |
		k create -n etcd-backup --dry-run=server -f -
}

# pod_waits REASON: as kubelet would report it.
pod_waits() {
	k patch pod -n etcd-backup stuck --subresource=status \
		-p "status: {containerStatuses: [{name: stuck, state: {waiting: {reason: $1}}}]}"
}

@test "a node without a label is named, and its taint is tolerated" {
	defer k label node cp-1 node-role.kubernetes.io/control-plane=
	k label node cp-1 node-role.kubernetes.io/control-plane-
	run -1 schedule
	assert_line --regexp '^warning: .*name the control planes in --nodes'
	schedule --nodes cp-1=127.0.0.1 -o json >"$WORK/list"
	run -0 pod_of etcd-backup
	assert_json '[.affinity.nodeAffinity[].nodeSelectorTerms[].matchFields[].values] == [["cp-1"]]'
	assert_json 'any(.tolerations[]; .key == "backup")'
}

@test "--with-pki mounts the keys and says so, and the job saves them without any program" {
	run -0 --separate-stderr apply --with-pki
	[[ ${stderr?} = *'CA keys'*"$NODE/encryption.yaml"* ]]
	job etcd-backup
	run -0 plugin verify latest --from "s3://good/$BATS_TEST_NUMBER" --s3-endpoint "$S3" \
		--identity "$SHARED/key"
	assert_line --regexp '^control plane .* files from all 1 nodes'
}

@test "without --with-pki it warns until the store has the keys, named as the API server does" {
	run -0 schedule
	assert_line --regexp "^warning: nothing in s3://good/.* has the control plane's keys"
	run -0 schedule --with-pki=false
	refute_line --regexp '^warning'
	k create secret generic -n etcd-backup encrypted
	run -0 --separate-stderr on_node save --to "s3://good/$BATS_TEST_NUMBER" --s3-endpoint "$S3" \
		--encrypt-to "$RECIPIENT" -o json
	assert_json 'all(.snapshot, .controlPlane; .encryptionKeys == "k8s:enc:aescbc:v1:key1")'
	run -0 schedule
	refute_line --regexp '^warning'
}

# etcd_pod NAME CONTAINER: another pod with the labels of etcd's.
etcd_pod() {
	defer k delete pod -n kube-system "$1" --force
	k get pod -n kube-system etcd -o json | jq --arg name "$1" --arg container "$2" \
		'.metadata |= {name: $name, namespace, labels, annotations} |
		.spec.containers[0].name = $container' | k create -f -
	k patch pod -n kube-system "$1" --subresource=status -p '{"status": {"hostIP": "127.0.0.1"}}'
}

@test "a second etcd with the same labels is no member" {
	etcd_pod etcd-cp-1 etcd
	etcd_pod etcd-events-cp-1 etcd
	etcd_pod etcd-leases-cp-1 etcd-leases
	run -0 --separate-stderr plugin status -o json
	assert_json '.members | length == 1'
	refute_stderr
}

@test "without etcd's pods the job gets the API server's client certificate, and no drill" {
	defer mirror_pod etcd
	k delete pod -n kube-system etcd --force
	schedule -o json >"$WORK/list"
	run -0 pod_of etcd-backup
	assert_json '[.volumes[].hostPath | .type + " " + (.path | sub(".*/"; ""))] ==
		["File server.key", "File server.crt", "File ca.crt", "File kube-apiserver.yaml"]'
	assert_json '.containers[0] | .securityContext.capabilities.add == ["DAC_OVERRIDE"]'
	refute_output --partial -- --endpoints
	run -1 schedule --drill weekly
	assert_line --regexp '^hint: .*drill --local'
}

@test "a pod's label does not make its node a control plane, but the Node's label does" {
	local name
	k create -f - <<<'{apiVersion: v1, kind: Node, metadata: {name: a-worker}}'
	defer k delete node a-worker
	for name in etcd kube-apiserver; do
		k get pod -n kube-system $name -o json | jq '.spec.nodeName = "a-worker" |
			.metadata |= {name: (.name + "-a-worker"), namespace, labels, annotations} |
			.spec.containers[0].image |= "marker." + .' | k create -f -
		defer k delete pod -n kube-system $name-a-worker --force
		k patch pod -n kube-system $name-a-worker --subresource=status \
			-p '{"status": {"hostIP": "127.0.0.77"}}'
	done
	run -0 --separate-stderr schedule --drill weekly
	refute_output --regexp 'a-worker|marker'
	assert_stderr --partial 'its Node a-worker lacks the label'
	run -0 --separate-stderr plugin discover -o json
	refute_output --partial a-worker
	k label node a-worker node-role.kubernetes.io/control-plane=
	k taint node a-worker of-a-worker:NoSchedule
	run -0 --separate-stderr schedule
	assert_output --partial of-a-worker
}

# api_pod NAME DIR: an API server's pod, whose client certificate is named after it.
api_pod() {
	defer k delete pod -n kube-system "$1" --force --ignore-not-found
	k create --dry-run=client -o json -f "$NODE/etc/kubernetes/manifests/kube-apiserver.yaml" |
		jq --arg name "$1" --arg file "$2/$1" '.spec.nodeName = "cp-1" |
			.metadata += {name: $name, labels: {component: "kube-apiserver"},
				annotations: {"kubernetes.io/config.mirror": "x"}} |
			.spec.containers[0].command += ["--etcd-\("cert", "key")file=\($file).pem"]' |
		k create -f -
}

@test "client certificates that are named after their nodes are mounted by their directory" {
	defer mirror_pod etcd
	defer mirror_pod kube-apiserver
	k delete pod -n kube-system etcd kube-apiserver --force
	api_pod one "$NODE/ssl"
	api_pod two "$NODE/ssl"
	schedule -o json >"$WORK/list"
	run -0 pod_of etcd-backup
	assert_json "[.volumes[].hostPath | select(.type == \"Directory\").path] == [\"$NODE/ssl\"]"
	api_pod three "$NODE/elsewhere"
	run -1 schedule
	assert_line --regexp '^error: .*--etcd-keyfile'
}

@test "the drill's pod meets Pod Security's level restricted, which refuses the save's" {
	apply --drill weekly
	k get cronjobs -n etcd-backup -o json >"$WORK/list"
	restrict
	run -0 admit etcd-backup-drill
	run -1 admit etcd-backup
	assert_output --partial 'violates PodSecurity'
}

@test "a namespace that somebody has restricted stays so" {
	restrict
	run -1 apply
	assert_output --partial conflict
	run -0 k get namespace etcd-backup --show-labels
	assert_output --partial enforce=restricted
}

@test "the save's Secret cannot be the drill's, which has the private key" {
	run -2 schedule --drill weekly --drill-secret etcd-backup
	assert_output --regexp 'differ.*--secret'
}

@test "a second manifest updates the schedule, and names a drill that it leaves out" {
	apply --drill weekly
	run -0 apply --keep-last 3
	assert_output --partial 'kubectl delete cronjob,configmap -n etcd-backup etcd-backup-drill'
	run -0 k get cronjobs -n etcd-backup etcd-backup etcd-backup-drill -o yaml
	assert_output --partial -- --keep-last=3
}

@test "a second schedule for the same store is refused" {
	apply
	run -1 apply --name second
	assert_output --regexp 'etcd-backup/etcd-backup .*s3://good/'
}

@test "the jobs save and drill with their own rights, and record it" {
	apply --drill weekly
	run -0 job etcd-backup
	run -0 job etcd-backup-drill --port-base "$(free_port 2)"
	run -0 k describe cronjob -n etcd-backup etcd-backup
	assert_line --regexp 'Saved .* snapshot prod-'
	run -0 k describe cronjob -n etcd-backup etcd-backup-drill
	assert_line --regexp 'Drilled .* snapshot prod-'
	run -0 plugin status
	assert_output --regexp 'etcd-backup: saved prod-.*etcd-backup-drill: drilled prod-'
}

@test "the API takes the Deployment that ships the WAL, and a schedule without it names it" {
	defer k delete deployment -n etcd-backup etcd-backup-archive
	apply --archive --keep-last 3
	run -0 k get deployment -n etcd-backup etcd-backup-archive -o json
	assert_json '.spec.template.spec.containers[0] | all(.volumeMounts[]; .readOnly) and
		all(.args[]; test("keep|prune|cronjob") | not)'
	run -0 k get cronjob -n etcd-backup etcd-backup -o yaml
	assert_output --partial -- --keep-wal=7d
	k scale deployment -n etcd-backup etcd-backup-archive --replicas 0
	run -3 plugin status
	assert_line --regexp "^alarm +the Deployment that ships etcd's WAL is scaled to 0"
	run -0 schedule --archive # without any rule, all snapshots stay
	assert_output --regexp -- '--keep-last=-1.*--keep-wal=7d.*--prune'
	run -0 apply
	assert_output --partial 'kubectl delete deployment -n etcd-backup etcd-backup-archive'
}

@test "with --s3-role each pod has a token of its ServiceAccount, and no static key" {
	defer k delete deployment -n etcd-backup etcd-backup-archive
	run -0 apply --s3-role arn:aws:iam::1:role/backup --drill weekly --archive
	run -0 k get cronjobs,deployments -n etcd-backup -o json
	# shellcheck disable=SC2016 # these are jq's variables
	assert_json '[.items[].spec | (.jobTemplate.spec // .).template.spec |
		(.volumes[] | select(.projected)) as $volume |
		$volume.projected.sources[0].serviceAccountToken as $token | .containers[0] |
		(.volumeMounts[] | select(.name == $volume.name).mountPath) as $directory |
		$token.audience == "sts.amazonaws.com" and (.env | from_entries | del(.TMPDIR)) == {
			AWS_ROLE_ARN: "arn:aws:iam::1:role/backup",
			AWS_WEB_IDENTITY_TOKEN_FILE: "\($directory)/\($token.path)",
			AWS_ACCESS_KEY_ID: null, AWS_SECRET_ACCESS_KEY: null}] == [true, true, true]'
	run -0 schedule --drill weekly --archive
	refute_output --regexp 'AWS_ROLE_ARN|projected'
}

@test "the jobs save to Azure Blob and drill from it, with a SAS that only the Secret has" {
	azurite_start
	run -0 apply --to azure://backups/prod --drill weekly
	job etcd-backup
	run -1 grep sig= "$WORK/list"
	job etcd-backup-drill --port-base "$(free_port 2)"
	run -0 plugin list --from azure://backups/prod
	assert_output --partial drilled
	run -2 schedule --to azure://backups/prod --s3-role arn:aws:iam::1:role/backup
}

@test "the jobs have no rights to Secrets or pods" {
	apply --drill weekly
	run -0 k auth can-i --list -n etcd-backup --as system:serviceaccount:etcd-backup:etcd-backup
	assert_line --regexp '^configmaps '
	refute_output --regexp 'secrets|pods|\*\.\*'
}

@test "a store that refuses is not asked again; status alarms, and knows the last good save" {
	apply
	job etcd-backup
	run -1 job etcd-backup --to s3://denied/prod
	assert_line --regexp '^error: .*403 AccessDenied'
	refute_output --partial 'trying again'
	run -3 plugin status
	assert_line --regexp '^alarm .*CronJob etcd-backup/etcd-backup failed'
	assert_output --partial 'etcd-backup/etcd-backup: saved prod-'
}

@test "an image that cannot be pulled is an alarm, and a pod that is starting is none" {
	apply
	k run stuck -n etcd-backup --image=test -l app.kubernetes.io/name=etcd-backup \
		--overrides='{"spec": {"serviceAccountName": "etcd-backup"}}'
	pod_waits ContainerCreating
	run -0 plugin status
	pod_waits ImagePullBackOff
	run -3 plugin status
	assert_line --regexp '^alarm .*pod -n etcd-backup stuck'
}
