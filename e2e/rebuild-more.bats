# More rebuilds on hosts of kind/blank; rebuild.bats has the first.
# bats file_tags=long

load lib/test
load lib/kind
load lib/blank
load lib/question

export KIND_CLUSTER=rebuild

setup() {
	export KUBECONFIG=$WORK/kubeconfig
	kind/blank --down
	defer kind/blank --down
}

node_is_ready() { [[ $(k get node "$1" --no-headers) = *' Ready '* ]]; }
renewed_since() {
	[[ $(k -n kube-node-lease get lease "$1" -o 'jsonpath={.spec.renewTime}') > $2 ]]
}

# write_profile NODE: of the cluster whose only control plane that is.  Sets $PROFILES.
write_profile() {
	PROFILES=$XDG_CONFIG_HOME/kubectl-etcd-backup/config.yaml
	install -D -m 600 /dev/stdin "$PROFILES" <<-E
		profiles:
		  $(k config current-context):
		    cluster-ca: $(on "$1" 'openssl x509 -outform der </etc/kubernetes/pki/ca.crt' | sha256)
		    nodes: [{name: $1, address: $(address_of "$1")}]
	E
}

@test "three onto three, of which one keeps its name; killed half-way, and resumed" {
	blank_up rb-1=api.test rb-2 rb-3
	kubeadm_init rb-1 api.test:6443
	kubeadm_join_control_plane rb-2 rb-1
	kubeadm_join_control_plane rb-3 rb-1
	for node in rb-1 rb-2 rb-3; do k label node $node "was=$node"; done
	put_secret kept 'at rest'
	plugin keygen "$WORK/key" >"$WORK/key.pub"
	mkdir "$WORK/store"
	plugin save --to "$WORK/store" --recipients-file "$WORK/key.pub" --nodes "$NODES"
	write_profile rb-1
	lose rb-1 rb-2 rb-3
	blank_up rb-a=api.test rb-b rb-1

	until_question rebuild latest --from "$WORK/store" --identity "$WORK/key" --nodes "$NODES"
	on rb-b "mkdir -p /etc/kubernetes/etcd-backup/$OTHER_RUN"
	answer "$CLUSTER"
	assert_outdated "run $OTHER_RUN"
	on rb-b 'rm -r /etc/kubernetes/etcd-backup'
	rm -r "$XDG_STATE_HOME"

	background "$WORK/log" "$PLUGIN" -v1 rebuild latest --from "$WORK/store" \
		--identity "$WORK/key" --nodes "$NODES" --yes
	wait_for 300 "start-etcd" grep -q ' start-etcd$' "$WORK/log" || fail "$(<"$WORK/log")"
	end_process "$PID"
	XDG_STATE_HOME=$WORK/elsewhere KUBECONFIG=/nowhere run -0 plugin resume --nodes "$NODES" --yes
	# Only the machine that began the run knows the profile, and it catches up.
	run -0 plugin resume "$(basename "$XDG_STATE_HOME"/*/*/*.jsonl .jsonl)" --yes
	assert_equal "$(grep -o 'name: rb-.' "$PROFILES" | xargs)" 'name: rb-a name: rb-b name: rb-1'

	use_server "$(address_of rb-b)"
	wait_for 60 "members that agree" members_agree
	assert_equal "$(k get secret kept -o 'jsonpath={.data.v}' | base64 -d)" 'at rest'
	run -0 k get nodes -o 'jsonpath={range .items[*]}{.metadata.name}={.metadata.labels.was} {end}'
	assert_output 'rb-1=rb-1 rb-a=rb-2 rb-b=rb-3 '
	assert_equal "$(on_all 'grep -e --initial-cluster= /etc/kubernetes/manifests/etcd.yaml' |
		sort -u | wc -l)" 1
	assert_equal "$(leftovers)" ''
	run -0 plugin status --nodes "$NODES"
}

@test "without an endpoint, from etcdctl's snapshot and a copy of /etc/kubernetes" {
	blank_up rb-old rb-worker
	worker=${NODES#*,}
	kubeadm_init rb-old
	kubeadm_join rb-worker rb-old
	etcdctl_on rb-old snapshot save /root/snapshot.db
	docker cp rb-old:/root/snapshot.db "$WORK/"
	mkdir "$WORK/root"
	on rb-old 'tar -c -C / etc/kubernetes etc/secrets' | tar -x -C "$WORK/root"
	write_profile rb-old
	lose rb-old
	blank_up rb-new rb-later
	new=${NODES%,*}

	run -1 plugin rebuild "$WORK/snapshot.db" --nodes "$new" --yes
	assert_output --regexp " --pki "
	run -0 plugin rebuild "$WORK/snapshot.db" --pki "$WORK/root" --nodes "$new" --yes \
		--workers "$worker"
	# The kubeconfig still has the old address, so only the profile knows the host and its key.
	run -0 plugin save "$WORK/after.db" --ssh-known-hosts /dev/null
	assert_output --partial 'from rb-new'

	use_server "${new#*=}"
	wait_for 120 "the worker" renewed_since rb-worker "$(date -u +%FT%T)"
	run -0 k -n kube-system get configmap kube-proxy -o yaml
	assert_output --partial "server: https://${new#*=}:6443"
	kubeadm_join rb-later rb-new
	wait_for 120 "the new worker" node_is_ready rb-later
	wait_for 120 "the control plane" node_is_ready rb-new
	run -0 on rb-new 'kubeadm upgrade plan "$(kubeadm version -o short)" \
		--ignore-preflight-errors CreateJob,CoreDNSUnsupportedPlugins,CoreDNSMigration'
}

jobs_of_schedule() { k get cronjobs,jobs,deployments,replicasets,pods -n etcd-backup -o name; }
has_both_pods() { [[ $(jobs_of_schedule | grep -c ^pod/) = 2 ]]; }

@test "a rehearsal has none of the jobs of schedule, and refuses the store" {
	local recipient
	blank_up rb-old=api.test
	kubeadm_init rb-old api.test:6443
	recipient=$(plugin keygen "$WORK/key")
	wait_for 120 "the mirror pods" k get -n kube-system pod/{etcd,kube-apiserver}-rb-old
	plugin schedule --archive --to s3://backups/prod --image "$PAUSE_IMAGE" \
		--encrypt-to "$recipient" --with-pki=false | k apply --server-side -f -
	k create job -n etcd-backup --from cronjob/etcd-backup now
	wait_for 120 "the pods of the job and the archive" has_both_pods
	plugin save --to "$WORK/store" --encrypt-to "$recipient" --nodes "$NODES"
	write_profile rb-old
	lose rb-old
	blank_up rb-new=api.test

	run -0 plugin rebuild latest --from "$WORK/store" --identity "$WORK/key" --nodes "$NODES" \
		--rehearsal --yes
	run -1 grep rb-new "$PROFILES"
	use_server "${NODES#*=}"
	run -0 jobs_of_schedule
	refute_output
	run -1 plugin save --to "$WORK/store" --encrypt-to "$recipient" --nodes "$NODES"
	assert_line --regexp '^error: .*only a rehearsal'

	# `make drill` makes its copy without that flag, and without a kubeconfig.
	lose rb-new
	blank_up rb-copy=api.test
	run -0 plugin rebuild latest --from "$WORK/store" --identity "$WORK/key" --nodes "$NODES" \
		--profile "$(k config current-context)" --kubeconfig /dev/null --yes
	run -1 grep rb-copy "$PROFILES"
}
