# drill, browse and extract on one node without systemd.  Its API server encrypts Secrets, and has
# a key prefix of its own.  No test may leave anything on the node, or call the snapshot's webhook.

load lib/test
load servers/node
load servers/apiserver

SECRET=only-the-cluster-knows-this

setup_file() {
	start_decoys
	PEER_HOST=localhost node_with_api --etcd-prefix=/k8s/prod
	ln -s /bin/true "$NODE/bin/systemctl" # kubelet seems to run
	ln -s /bin/false "$NODE/bin/systemd-run"
	k create secret generic s1 --from-literal=a=$SECRET
	k create configmap c1 --from-literal=a=b
	k create -f e2e/data/custom-resources.yaml
	wait_for 60 "the objects" k apply -f e2e/data/custom-objects.yaml
	k patch crd gadgets.example.com --type merge --patch-file e2e/data/conversion-webhook.yaml
	save_with_webhook
}

# Any pod could run these.  They are named like the node's processes, and older.
start_decoys() {
	for name in etcd kube-apiserver; do
		cp /bin/sh "$SHARED/$name"
		mkfifo "$SHARED/$name.never"
		# shellcheck disable=SC2016 # for the inner shell
		background /dev/null unshare --net "$SHARED/$name" -c 'read -r x <"$0"' \
			"$SHARED/$name.never" --name=cp-1
	done
}

# The snapshot has a webhook for every write.  Each call of it adds a line to $SHARED/calls.
save_with_webhook() {
	local port
	port=$(free_port)
	background "$SHARED/calls" python3 -uc "import socket
server = socket.create_server(('127.0.0.1', $port))
while True: server.accept()[0].close(); print('called')"
	sed "s/PORT/$port/" e2e/data/admission-webhook.yaml | k create -f -
	wait_for 60 "a call of the webhook" webhook_is_called
	etcdctl snapshot save "$SHARED/s.db"
	k delete validatingwebhookconfiguration everything
	wait_for 60 "the webhook to go" k create configmap probe --dry-run=server
	: >"$SHARED/calls"
}
webhook_is_called() { ! k create configmap probe --dry-run=server && [[ -s $SHARED/calls ]]; }

setup() {
	SNAPSHOT=$WORK/s.db
	cp "$SHARED/s.db" "$SNAPSHOT"
	FLAGS=(--nodes cp-1=127.0.0.1 --port-base "$(free_port 3)" --etcdutl "$ETCD/etcdutl")
	defer nothing_left
}

try() { plugin "$1" "$SNAPSHOT" "${FLAGS[@]}" "${@:2}"; }
start() {
	: >"$WORK/log"
	background "$WORK/log" env --default-signal=INT \
		"$PLUGIN" -v1 "$1" "$SNAPSHOT" "${FLAGS[@]}" "${@:2}"
}
processes() { pgrep -f -- "/tool/drill-.*$NODE" || true; }

# It also removes what it finds, so that the next test can pass.
nothing_left() {
	local left
	left=$(processes | xargs -rt kill -KILL 2>&1
		in_node find "$NODE/etcd-data" /etc/kubernetes -mindepth 1 -maxdepth 1 \
			! -name member ! -name manifests -print -exec rm -r {} +
		cat "$SHARED/calls")
	: >"$SHARED/calls"
	assert_equal "$left" ''
}

# replace FILE: with standard input, until the test ends.
replace() {
	cp "$1" "$WORK/replaced"
	defer cp "$WORK/replaced" "$1"
	cat >"$1"
}

# edit_snapshot COMMAND...: runs it with an etcd of the snapshot's data, and saves that.
edit_snapshot() (
	node_prepare
	# shellcheck disable=SC2046 # a flag a line
	"$ETCD/etcdutl" snapshot restore "$SHARED/s.db" \
		$(grep -E '^--(name|data-dir|initial)' "$NODE/etcd.flags")
	etcd_start
	"$@"
	etcdctl snapshot save "$SNAPSHOT"
	etcd_stop
)

# drill_is_killed: leaves its lock and its etcd on the node.
drill_is_killed() {
	start drill --api=false
	wait_for 60 "its etcd" grep -q ' wait-drill$' "$WORK/log"
	end_process "$PID"
	assert [ -n "$(processes)" ]
}

@test "a drill reads the objects, decrypts a Secret, and forecasts the downtime" {
	run -0 try drill -o wide
	assert_line --regexp '^secrets +.*decrypted.* k8s:enc:aescbc:v1:key1$'
	assert_line --regexp '^objects +[1-9][0-9]+ in '
	assert_line --regexp '^not counted +gadgets.example.com \(1\): .*webhook'
	assert_line --regexp '^warning: cp-1: .*without a cgroup'
	refute_output --regexp "$SECRET|$(printf %s $SECRET | base64)"
	assert_line --regexp '^forecast .* [0-9]+ s$'
}

@test "another encryption key fails the drill" {
	replace "$NODE/encryption.yaml" < <(encryption_config)
	run -1 try drill
	assert_line --regexp '^error: cp-1: start-drill-api: .*secrets/s1: HTTP 500'
	assert_line --regexp '^hint: .*k8s:enc:aescbc:v1:key1'
	assert_json '.ok == false' "$SNAPSHOT.drill.json"
}

@test "an API server that exits: its error is shown, and the snapshot is not blamed" {
	replace "$NODE/encryption.yaml" <<<'kind: Other'
	run -1 try drill
	assert_line --regexp '^error: cp-1: start-drill-api: .*has exited: .*encryption.yaml'
	assert [ ! -e "$SNAPSHOT.drill.json" ]
}

learner_and_auth() {
	etcdctl member add learns --learner --peer-urls http://127.0.0.1:1
	for user in root etcd; do
		etcdctl user add $user --no-password
		etcdctl user grant-role $user root
	done
	etcdctl auth enable
}

@test "a snapshot with a learner and with authentication passes, if the certificate is root" {
	edit_snapshot learner_and_auth
	run -0 try drill --api=false -o wide
	assert_line --regexp '^voters +1,'
}

@test "a drill needs every node" {
	run -1 try drill --nodes cp-0=127.0.0.77,cp-1=127.0.0.1
	assert_line --regexp '^error: .*cp-0'
	refute_output --partial ' the snapshot into '
}

@test "a killed drill's lock holds for other machines, until no drill can be that old" {
	drill_is_killed
	export XDG_STATE_HOME=$WORK/elsewhere
	run -1 try drill --api=false
	assert_line --regexp '^hint: .* resume [-0-9a-z]+ --undo$'
	touch -d '-5 hours' "$NODE"/etc/kubernetes/etcd-backup/*/state.json
	run -0 try drill --api=false
}

@test "Ctrl-C does not stop the removal of a killed drill, and no new drill begins" {
	drill_is_killed
	defer rm -f "$NODE/bin/rm"
	install /dev/stdin "$NODE/bin/rm" <<-S
		#!/bin/sh
		touch $WORK/removing
		while [ -e $NODE/bin/rm ]; do sleep 0.1; done
		exec /bin/rm "\$@"
	S
	start drill --api=false
	wait_for 60 "the removal" test -e "$WORK/removing"
	kill -INT "$PID"
	rm "$NODE/bin/rm"
	await "$PID" "$WORK/log"
	assert_failure 130
	refute_output --partial ' the snapshot into '
}

much_history() {
	for _ in {1..10}; do openssl rand -hex 500000 | etcdctl put /fill; done
}

@test "browse sends a snapshot without its history, shows its objects, and refuses writes" {
	edit_snapshot much_history
	run -1 try browse --v=4 -- sh -c "$KUBECTL get widget/w1 secret/s1 -o name
		$KUBECTL create configmap no; $KUBECTL delete widget w1"
	assert_output --regexp 'trimmed from [12][0-9] MiB to [0-5] MiB'
	assert_line widget.example.com/w1
	assert_line secret/s1
	assert_count 2 '[Ff]orbidden'
}

@test "extract works although a node is down and the snapshot has a CORRUPT alarm" {
	edit_snapshot raise_alarm CORRUPT
	run -0 try extract cm/c1 --nodes cp-0=127.0.0.77,cp-1=127.0.0.1
	assert_line --regexp '^warning: cp-0 is left out'
	assert_line --regexp '^warning: .*alarm.*CORRUPT'
	assert_line '  name: c1'
}

# browse_sleeps [FLAG...]: starts a browse whose command writes its pid, and then sleeps.
browse_sleeps() {
	start browse --write-kubeconfig "$WORK/kubeconfig" "$@" -- \
		sh -c "echo \$\$ >$WORK/child; exec sleep 400"
	wait_for 150 "the command" test -s "$WORK/child" || fail "$(<"$WORK/log")"
}

@test "extract says what the snapshot lacks" {
	run -1 try extract secret/c1
	assert_output --regexp 'c1. not found.*hint: .*older snapshot'
	run -1 try extract gizmos/c1
	assert_output --partial 'has no resource'
}

@test "SIGTERM ends a browse and its command, and removes its kubeconfig" {
	browse_sleeps
	assert [ -s "$WORK/kubeconfig" ]
	kill -TERM "$PID"
	await "$PID" "$WORK/log"
	assert_failure 143
	refute kill -0 "$(<"$WORK/child")"
	assert [ ! -e "$WORK/kubeconfig" ]
}

# bats test_tags=long
@test "--timeout ends a browse and its command" {
	browse_sleeps --timeout 60s
	await "$PID" "$WORK/log"
	assert_failure 1
	assert_line --regexp '^error: .*--timeout'
	refute kill -0 "$(<"$WORK/child")"
}

# bats test_tags=long
@test "without a command, browse opens a shell that sees the snapshot" {
	HOME=$WORK run -0 at_terminal "$KUBECTL get cm c1 -o name; exit" \
		browse "$SNAPSHOT" "${FLAGS[@]}"
	assert_output --partial configmap/c1
}

# It is in this file because an API server is slow to start.
@test "save looks for etcd where the API server uses it, and not in a manifest beside it" {
	manifest=/etc/kubernetes/manifests/kube-apiserver.yaml
	defer k delete pod -n kube-system kube-apiserver --force
	mirror_pod kube-apiserver
	in_node cp $manifest "$WORK/manifest"
	defer in_node cp "$WORK/manifest" $manifest
	in_node sed -i 's#--etcd-servers=.*#--etcd-servers=https://etcd.invalid:2379#' $manifest
	run -1 plugin save "$WORK/no.db" --kubeconfig "$ADMIN"
	assert_output --partial etcd.invalid
	assert [ ! -e "$WORK/no.db" ]
}

@test "a drill on a rehearsal copy writes no report beside the real cluster's snapshot" {
	local etcd=/etc/kubernetes/manifests/etcd.yaml
	in_node cp $etcd "$WORK/etcd.yaml"
	defer in_node cp "$WORK/etcd.yaml" $etcd
	in_node sed -i '/^  name: etcd$/d
		s#^metadata:.*#metadata: {annotations: {etcd-backup/rehearsal: "true"}}#' $etcd
	run -0 try drill
	assert_equal "$(find "$WORK" -name '*drill*.json')" ''
}
