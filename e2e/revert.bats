# revert and `history --diff` against a real etcd and API server, which encrypts Secrets.  Each test
# works in a namespace of its own, $NS.  plugin/undelete/test/test_revert.c has the faults.
# shellcheck disable=SC2154 # `run` sets $stderr

load lib/test
load lib/question
load servers/node
load servers/apiserver

setup_file() {
	node_prepare
	etcd_start
	apiserver_start --etcd-compaction-interval=0
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
}

setup() {
	NS=test-$BATS_TEST_NUMBER
	k create namespace "$NS"
}

n() { k -n "$NS" "$@"; }
revert() { on_node revert -n "$NS" "$@"; }
revision() { etcdctl endpoint status -w fields | sed -n 's/^"Revision" : //p'; }
# field OBJECT JSONPATH
field() { n get "$1" -o "jsonpath={$2}"; }
password() { field secret/db .data.password | base64 -d; }
# put_secret PASSWORD [FLAG...]: kubectl apply keeps a copy of it in an annotation.
put_secret() {
	n create secret generic db "--from-literal=password=$1" "${@:2}" --dry-run=client -o yaml |
		n apply -f -
}
refute_passwords() { refute_output --regexp 'first-word|second-word|Zmlyc3Q|c2Vjb25k'; }

@test "an encrypted Secret gets its old data back, and no value is shown" {
	local uid
	put_secret first-word
	uid=$(field secret/db .metadata.uid)
	run -1 revert secret/db --yes
	assert_line --regexp '^hint: .*--from'
	sleep 1 # managedFields have whole seconds
	put_secret second-word --from-literal=stray=1

	run -0 on_node history secret/db -n "$NS" --diff -v 6
	assert_line --regexp "secrets/db in $NS changed by kubectl-client-side-apply$"
	assert_line '  data.password: changed'
	assert_line '  data.stray: added'
	assert_line --regexp "revert secrets/db -n $NS"
	refute_passwords

	run -1 revert secret/db
	assert_output --partial --yes
	run -0 revert secret/db --yes -v 6
	assert_line '  data.stray: removed'
	assert_line 'secrets/db reverted'
	refute_passwords
	assert_equal "$(password) $(field secret/db .data.stray)" 'first-word '
	assert_equal "$(field secret/db .metadata.uid)" "$uid"
}

@test "the generation goes up, the status stays, and a controller's writes are no change" {
	local first
	n create deployment web --image=good
	first=$(revision)
	n scale deployment web --replicas=3
	n set image deployment/web good=bad
	n patch deployment web --subresource=status -p '{"status": {"replicas": 7},
		"metadata": {"annotations": {"deployment.kubernetes.io/revision": "2"}}}'

	run -0 revert deploy/web --yes
	assert_output --partial $'containers[good].image: changed\n    - bad\n    + good'
	run -0 n get deployment web -o json
	assert_json '[.metadata.generation, .spec.replicas, .status.replicas] == [4, 3, 7]'
	assert_json '.spec.template.spec.containers[0].image == "good"'

	run -0 revert deploy/web --at "$first" --yes
	assert_equal "$(field deploy/web .spec.replicas)" 1
	run -0 revert deploy/web --at "$first" --yes
	assert_output --partial 'has that content already'
}

@test "a recreated object gets the old content and keeps its uid; a PVC is refused" {
	local uid address
	pvc() {
		n create -f - <<-Y
			{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
			 spec: {volumeName: $1, accessModes: [ReadWriteOnce],
			        resources: {requests: {storage: 1Gi}}}}
		Y
	}
	put_secret first-word
	n create service clusterip web --tcp=80
	pvc old
	n patch pvc data -p '{"metadata": {"finalizers": null}}'
	n delete secret/db service/web pvc/data
	put_secret second-word
	n create service clusterip web --tcp=81
	pvc new
	uid=$(field secret/db .metadata.uid) address=$(field service/web .spec.clusterIP)

	run -1 revert secret/db pvc/data --yes
	assert_line --regexp '^error: pvc/data: .*volume'
	assert_equal "$(password)" second-word
	run -0 --separate-stderr revert secret/db service/web --yes -o json
	assert_json '[.objects[].recreated] == [true, true]'
	assert_equal "$(password) $(field secret/db .metadata.uid)" "first-word $uid"
	assert_equal "$(field service/web ..port) $(field service/web ..clusterIP)" "80 $address"
}

@test "a change while the question is open is not overwritten" {
	n create configmap settings --from-literal=a=first
	n patch configmap settings -p '{"data": {"a": "second"}}'
	until_question revert cm/settings -n "$NS" --nodes cp-1=127.0.0.1
	n patch configmap settings -p '{"data": {"a": "third"}}'
	answer kubernetes
	assert_failure 1
	assert_output --partial 'changed since the plan'
	assert_equal "$(field cm/settings .data.a)" third
}

@test "revert writes nothing if another run has ended while the question was open" {
	put_secret first-word
	put_secret second-word
	until_question revert secret/db -n "$NS" --nodes cp-1=127.0.0.1
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN"
	assert_equal "$(password)" second-word
}

@test "undelete writes nothing if another run has ended while the question was open" {
	n create configmap gone
	n delete configmap gone
	until_question undelete configmap/gone -n "$NS" --nodes cp-1=127.0.0.1
	another_run_ends
	answer kubernetes
	assert_outdated "run $OTHER_RUN"
	run -1 n get configmap gone
}

@test "an object that the API cannot read is overwritten with the last version that it can" {
	put_secret first-word
	etcdctl put "/registry/secrets/$NS/db" "k8s:enc:aescbc:v1:lost:$(printf %048d 0)"
	etcdctl put "/registry/secrets/$NS/db" "k8s:enc:aescbc:v1:key1:$(printf %048d 0)"
	etcdctl put "/registry/secrets/$NS/db" damaged
	etcdctl put "/registry/secrets/$NS/db" "k8s:enc:aescbc:v1:lost:$(printf %048d 1)"
	run ! n get secret db
	run -0 revert secret/db --yes
	assert_line --regexp '^ +unreadable '
	assert_equal "$(password)" first-word
	wait_for 30 "a list of Secrets" n get secrets
}

@test "after a compaction the old versions come from snapshot and WAL" {
	local store=$WORK/store uid
	mkdir "$store"
	k apply -f e2e/data/custom-resources.yaml
	wait_for 30 "the CRD" n apply -f e2e/data/custom-objects.yaml
	put_secret first-word
	n create deployment web --image=good
	on_node save --to "$store"
	n delete secret db
	put_secret second-word
	uid=$(field secret/db .metadata.uid)
	n patch widget w1 --type=merge -p '{"metadata": {"finalizers": ["example.com/hold"]}}'
	n set image deployment/web good=bad
	n patch deployment web --subresource=status -p '{"status": {"replicas": 7}}'
	k create configmap "after-$NS"
	etcdctl compact "$(revision)"

	run -0 on_node history deploy/web -n "$NS" --diff --from "$store"
	assert_output --partial $'containers[good].image: changed\n    - good\n    + bad'
	assert_line --regexp 'changed by kubectl-set$'
	assert_regex "${lines[-2]}" "revert deployments/web -n $NS --at [0-9]+ --from $store\$"
	assert_regex "${lines[-1]}" "restore --at [0-9]+ --from $store\$"
	run -0 on_node history widget/w1 -n "$NS" --diff --from "$store"
	assert_line '  metadata.finalizers: added'

	run -0 revert secret/db deploy/web widget/w1 --from "$store" --etcd "$ETCD/etcd" --yes
	assert_line '  data.password: changed'
	refute_passwords
	assert_equal "$(password) $(field secret/db .metadata.uid)" "first-word $uid"
	assert_equal "$(field deploy/web '..image}{.status.replicas')" good7
	assert_equal "$(field widget/w1 .metadata.finalizers)" ''
}
