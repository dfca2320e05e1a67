# undelete against a real etcd and API server.  There are no controllers: undelete-cluster.bats has
# what needs them.  Each test works in a namespace of its own, $NS.
# shellcheck disable=SC2154 # `run` sets $stderr

load lib/test
load servers/node
load servers/apiserver
load lib/question

setup_file() {
	node_prepare
	etcd_start
	apiserver_start --etcd-compaction-interval=0 --disable-admission-plugins=ServiceAccount
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
	export LOCK=/etc/kubernetes/etcd-backup/lock
}

setup() {
	NS=test-$BATS_TEST_NUMBER
	k create namespace "$NS"
}

n() { k -n "$NS" "$@"; }
undelete() { on_node undelete -n "$NS" "$@"; }
# plan ARGUMENT...: sets $output to the plan as JSON.
plan() { run -0 --separate-stderr undelete --dry-run=client -o json "$@"; }
# assert_planned NAME ACTION [REGEX]: for the reason.
assert_planned() {
	assert_json "any(.objects[]; .name == \"$1\" and .action == \"$2\" and
		(.reason // \"\" | test(\"${3:-}\")))"
}
uids() { n get "$@" -o 'jsonpath={..metadata.uid}'; }
revision() { etcdctl endpoint status -w fields | sed -n 's/^"Revision" : //p'; }
# copy_key FROM TO SED-SCRIPT: keys below /registry.
copy_key() {
	etcdctl get "/registry/$1" --print-value-only | head -c -1 | LC_ALL=C sed "$3" |
		etcdctl put "/registry/$2"
}

# owned_by KIND NAME: prints an owner reference to that core object.
owned_by() { echo "[{apiVersion: v1, kind: $1, name: $2, uid: $(uids "$1/$2")}]"; }

# delete_namespace RESOURCES: as the namespace controller would.
delete_namespace() {
	k delete namespace "$NS" --wait=false
	n delete "$1" --all --wait=false
	k get namespace "$NS" -o json | jq '.spec.finalizers = []' |
		k replace --raw "/api/v1/namespaces/$NS/finalize" -f -
}

# lock RUN WHO
lock() { in_node sh -c "mkdir -p ${LOCK%/*}; echo 'run $1 since $(date -u +%FT%TZ) by $2' >$LOCK"; }

# tick: a new second begins, and a Lease says so; returns a second later.
tick() {
	sleep 1
	k apply -f - <<-Y
		{apiVersion: coordination.k8s.io/v1, kind: Lease, spec: {renewTime: $(date -u +%FT%T.%6NZ)},
		 metadata: {name: kube-scheduler, namespace: kube-system}}
	Y
	sleep 1
}

# put_volume POLICY: a PV that is named as the namespace, and is bound to the PVC "data".
put_volume() {
	local common='accessModes: [ReadWriteOnce], storageClassName: ""'
	n create -f - <<-Y
		{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
		 spec: {$common, volumeName: $NS, resources: {requests: {storage: 1Gi}}}}
	Y
	k create -f - <<-Y
		{apiVersion: v1, kind: PersistentVolume, metadata: {name: $NS},
		 spec: {$common, capacity: {storage: 1Gi}, hostPath: {path: /tmp/x},
		        claimRef: {namespace: $NS, name: data, uid: $(uids pvc/data)},
		        persistentVolumeReclaimPolicy: $1}}
	Y
	volume_is Bound
}
volume_is() { k patch pv "$NS" --subresource=status -p "{\"status\": {\"phase\": \"$1\"}}"; }
policy() { k get pv "$NS" -o 'jsonpath={.spec.persistentVolumeReclaimPolicy}'; }

# finish_deletion OBJECT...: as the controllers behind their finalizers would.
finish_deletion() {
	n delete "$@" --wait=false
	n patch "$@" --type merge -p '{"metadata": {"finalizers": null}}'
}

# put_release: the objects and Secrets that Helm has after an install and an upgrade.
put_release() {
	n create configmap settings
	k create clusterrole "$NS" --verb=list --resource=nodes
	n annotate configmap/settings "clusterrole/$NS" meta.helm.sh/release-{name=shop,namespace="$NS"}
	for version in 1 2; do n create secret generic "$RELEASE$version"; done
	n label secret "${RELEASE}1" owner=helm status=superseded
	n label secret "${RELEASE}2" owner=helm status=deployed
}
RELEASE=sh.helm.release.v1.shop.v
release_status() { n get secret "${RELEASE}2" -o 'jsonpath={.metadata.labels.status}'; }

# uninstall [--keep-history]: the writes of `helm uninstall`.
uninstall() {
	n label secret "${RELEASE}2" status=uninstalling --overwrite
	n delete configmap/settings "clusterrole/$NS"
	if [[ ${1:-} ]]; then
		n label secret "${RELEASE}2" status=uninstalled --overwrite
	else
		n delete secret "$RELEASE"{1,2}
	fi
}

put_widget() {
	k apply -f e2e/data/custom-resources.yaml
	wait_for 30 "the CRD" n apply -f e2e/data/custom-objects.yaml
}

@test "a namespace comes back as it was before its deletion began, and nothing is overwritten" {
	local before
	n create configmap settings --from-literal=a=before
	n create secret generic pay --from-literal=key=word
	n create serviceaccount revoked
	head -c 700000 /dev/zero | tr '\0' x >"$WORK/large"
	for i in 1 2 3; do n create configmap "large-$i" --from-file="$WORK/large"; done
	before=$(uids configmaps,secrets)
	k delete namespace "$NS" --wait=false
	n patch configmap settings -p '{"data": {"a": "while it was deleted"}}'
	delete_namespace configmaps,secrets,serviceaccounts

	run -1 undelete "namespace/$NS"
	assert_output --partial --yes
	run -0 undelete "namespace/$NS" --exclude sa/revoked --yes
	assert_line --regexp 'access .*secrets/pay'
	assert_equal "$(uids configmaps,secrets)" "$before"
	assert_equal "$(n get configmap settings -o 'jsonpath={.data.a}')" before
	assert_equal "$(n get secret pay -o 'jsonpath={.data.key}' | base64 -d)" word
	assert_equal "$(n get serviceaccounts -o name)" ''
	run ! in_node test -e "${LOCK%/*}"
	# a watch that resumes after a resourceVersion would miss the other objects that have it
	run -0 n get configmaps -o json
	assert_json '[.items[].metadata.resourceVersion] | unique | length == 4'
	run -0 k get events --field-selector "reason=Undeleted,involvedObject.name=$NS"
	assert_output --partial "$(id -un) at $(hostname)"

	run -0 undelete "namespace/$NS" --exclude sa/revoked --yes
	assert_line 'Nothing is left to do.'

	n delete secret pay
	n create secret generic pay --from-literal=key=new
	run -3 undelete "namespace/$NS" --exclude sa/revoked --yes
	refute_line 'Nothing is left to do.'
	assert_line --regexp '^warning: secrets/pay .*old passwords'
	assert_line --regexp "^hint: .* revert secrets/pay -n $NS --at [0-9]+$"
	assert_equal "$(n get secret pay -o 'jsonpath={.data.key}' | base64 -d)" new
}

@test "a PVC in use is kept, also without any history; first aid is taken back after a no" {
	local before
	put_volume Delete
	before=$(uids pvc/data)
	n delete pvc data --wait=false

	run -0 undelete pvc/data --dry-run=client
	assert_output --partial "kubectl patch pv $NS -p"
	assert_equal "$(policy)" Delete
	run -1 at_terminal no undelete --nodes cp-1=127.0.0.1 pvc/data -n "$NS"
	assert_output --regexp 'First aid.*Type the cluster.*Delete again'
	assert_equal "$(policy)" Delete

	etcdctl compact "$(revision)"
	run -0 undelete pvc/data --yes
	assert_equal "$(n get pvc data -o 'jsonpath={..deletionTimestamp}{.metadata.uid}')" "$before"
	assert_equal "$(policy)" Delete

	# by now the policy Delete would erase it at once
	finish_deletion pvc/data
	volume_is Released
	run -1 at_terminal no undelete --nodes cp-1=127.0.0.1 pvc/data -n "$NS"
	assert_equal "$(policy)" Retain
}

@test "a deleted volume comes back with its PVC if it was retained in the end" {
	local before
	put_volume Delete
	before=$(uids pvc/data "pv/$NS")
	finish_deletion pvc/data
	k patch pv "$NS" -p '{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}'
	finish_deletion "pv/$NS"

	run -0 undelete pvc/data --yes
	refute_output --partial 'data lost'
	assert_equal "$(uids pvc/data "pv/$NS")" "$before"
	assert_equal "$(policy)" Retain
}

@test "an encrypted Secret comes back with its owner, and from before its deletion began" {
	n create configmap owner
	n create -f - <<-Y
		{apiVersion: v1, kind: Secret,
		 metadata: {name: owned, ownerReferences: $(owned_by ConfigMap owner)}}
		---
		{apiVersion: v1, kind: Secret, metadata: {name: held, finalizers: [example.com/hold]}}
	Y
	n delete configmap/owner secret/owned
	finish_deletion secret/held

	run -0 undelete configmap/owner secret/held --yes
	run -0 n get secret owned held -o 'jsonpath={..deletionTimestamp}'
	assert_output ''
}

@test "an incident is listed, named in a plan, and taken as a whole; its release is deployed" {
	local incident
	put_release
	etcdctl compact "$(revision)"
	uninstall
	delete_namespace configmaps

	run -0 --separate-stderr undelete -o json
	assert_json '.items | length == 1 and (.[0].summary | startswith("release/shop, namespaces/"))'
	incident=$(jq '.items[0].incident' <<<"$output")
	run -0 undelete "namespace/$NS" --dry-run=client
	assert_line --regexp "^ +incident .*release/shop.*clusterroles/$NS.* --incident $incident$"
	refute_line --regexp '^ +restart '

	run -0 on_node undelete --incident "$incident" --yes
	assert_equal "$(release_status)" deployed
	n get configmap/settings "clusterrole/$NS" "secret/${RELEASE}1"
}

# bats test_tags=long
@test "an incident that ends with the namespace gives each object as it was before the incident" {
	local before incident
	put_volume Delete
	put_release
	n create secret generic key
	before=$(uids pvc/data secret/key)
	etcdctl compact "$(revision)"
	uninstall --keep-history
	n delete pvc/data secret/key --wait=false
	n create secret generic key
	k delete namespace "$NS" --wait=false
	n delete secret key "${RELEASE}2"

	run -0 undelete "namespace/$NS" --dry-run=client
	assert_line --regexp '^ +incident .*persistentvolumeclaims/data.* --incident [0-9]+$'
	incident=$(sed -n 's/.* --incident //p' <<<"$output")
	run -0 on_node undelete --incident "$incident" --yes
	assert_equal "$(uids pvc/data secret/key)" "$before"
	assert_equal "$(n get pvc data -o 'jsonpath={..deletionTimestamp}')" ''
	assert_equal "$(release_status)" deployed
}

@test "release/NAME undoes an uninstall, and --since undoes one that kept its history" {
	put_release
	uninstall
	NS=default run -1 undelete release/shop --yes
	assert_line --regexp '^error: release/shop in namespace default '
	assert_line "hint: one of that name was deleted in namespace $NS: add -n $NS"
	run -0 undelete release/shop --yes
	assert_equal "$(release_status)" deployed
	n get configmap/settings "clusterrole/$NS" "secret/${RELEASE}1"

	etcdctl compact "$(revision)"
	uninstall --keep-history
	run -0 undelete --since 10m --yes
	assert_equal "$(release_status)" deployed
	n get configmap/settings "clusterrole/$NS"
}

@test "a podCIDR that is taken is named, and so is a webhook that would block its own pods" {
	n create service clusterip hook --tcp=443
	n create deployment hook --image=x
	node() {
		echo "{apiVersion: v1, kind: Node, metadata: {name: $1}, spec: {podCIDR: 10.9.0.0/24}}"
	}
	webhook() {
		echo "{apiVersion: admissionregistration.k8s.io/v1, kind: $1WebhookConfiguration,
			metadata: {name: $NS}, webhooks: [{name: a.example.com, sideEffects: None,
			admissionReviewVersions: [v1], clientConfig: {service: {namespace: $NS, name: hook}},
			rules: [{operations: [CREATE], apiGroups: [''], apiVersions: [v1], resources: [pods]}],
			namespaceSelector: {matchExpressions:
				[{key: kubernetes.io/metadata.name, operator: $2, values: [$3]}]}}]}" | tr -d '\t'
	}
	k create -f <(node old) -f <(webhook Validating In "$NS") -f <(webhook Mutating In other)
	n delete {service,deployment}/hook node/old {validating,mutating}webhookconfiguration/"$NS"
	k create -f <(node new)

	plan {service,deployment}/hook node/old {validating,mutating}webhookconfiguration/"$NS"
	assert_planned old leave 'podCIDR 10.9.0.0/24 .*Node new'
	assert_json '[.objects[] | select(.resource | test("webhook")).action] == ["put", "leave"]'
}

@test "of two deletions the newest is taken, and the list has the --at for the other" {
	local first second
	n create configmap twice
	first=$(uids configmap/twice)
	n delete configmap twice
	n create configmap twice
	second=$(uids configmap/twice)
	n delete configmap twice

	plan cm/twice
	assert_json "[.objects[].uid] == [\"$second\"]"
	run -0 --separate-stderr undelete -o json
	output=$(jq "[.items[].deletions[] | select(.namespace == \"$NS\")]" <<<"$output")
	assert_json '[.[].name] == ["configmaps/twice", "configmaps/twice"]'
	plan cm/twice --at "$(jq '.[0].at' <<<"$output")"
	assert_json "[.objects[].uid] == [\"$first\"]"
}

@test "what never existed, was not deleted, or is misspelt in --exclude is refused" {
	n create configmap gone
	n delete configmap gone
	run -1 undelete configmap/never --yes
	assert_line --regexp '^error: configmap/never '
	run -1 undelete "namespace/$NS" --yes
	assert_line --regexp '^error: .* exists'
	run -2 undelete configmap/gone --exclude sekrets --yes
	run -2 undelete configmap/gone --exclude secret/misspelt --yes
	run -2 undelete gone --yes
}

@test "--since takes each object in its last state, but not what an owner that stays has lost" {
	n create configmap stays
	n create -f - <<-Y
		{apiVersion: v1, kind: ConfigMap,
		 metadata: {name: rolled, ownerReferences: $(owned_by ConfigMap stays)}}
		---
		{apiVersion: v1, kind: Secret,
		 metadata: {name: encrypted, ownerReferences: $(owned_by ConfigMap stays)}}
	Y
	for name in first second third; do n create configmap $name --from-literal=a=old; done
	k create configmap "elsewhere-$NS"
	n delete configmap/{first,rolled,second} secret/encrypted
	n patch configmap third -p '{"data": {"a": "new"}}'
	n delete configmap third
	k delete configmap "elsewhere-$NS"

	run -0 --separate-stderr undelete --since 10m --yes -o json
	assert_json '[.objects[] | select(.error == null).name] == ["first", "second", "third"]'
	assert_json '.sources | length == 2'
	assert_equal "$(n get configmap third -o 'jsonpath={.data.a}')" new
}

@test "what would do harm is left out, and the plan says why" {
	local before
	put_widget
	n create service nodeport port --tcp=80 --node-port=30080
	n create service clusterip address --tcp=80 --clusterip=10.96.7.7
	n create service clusterip free --tcp=80
	n create secret generic good
	n create configmap owner
	n create cronjob nightly --image=x --schedule='0 3 * * *'
	n create -f - <<-Y
		{apiVersion: v1, kind: Pod, spec: {containers: [{name: a, image: x}]},
		 metadata: {name: owned, ownerReferences: $(owned_by Secret good)}}
		---
		{apiVersion: v1, kind: Pod, spec: {containers: [{name: a, image: x}]},
		 metadata: {name: bare}}
		---
		{apiVersion: v1, kind: Secret,
		 metadata: {name: encrypted, ownerReferences: $(owned_by ConfigMap owner)}}
		---
		{apiVersion: v1, kind: ConfigMap,
		 metadata: {name: orphan, ownerReferences: $(owned_by ConfigMap owner)}}
		---
		{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: disk},
		 spec: {volumeName: gone, accessModes: [ReadWriteOnce],
		        resources: {requests: {storage: 1Gi}}}}
		---
		{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: doomed},
		 spec: {volumeName: doomed, accessModes: [ReadWriteOnce],
		        resources: {requests: {storage: 1Gi}}}}
		---
		{apiVersion: v1, kind: PersistentVolume, metadata: {name: doomed},
		 spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /tmp/x},
		        persistentVolumeReclaimPolicy: Delete}}
	Y
	copy_key "secrets/$NS/good" "secrets/$NS/retired" 1s/:key1:/:key0:/
	copy_key "cronjobs/$NS/nightly" "cronjobs/$NS/built-in" s,batch/v1,batch/v0,
	copy_key "example.com/widgets/$NS/w1" "example.com/widgets/$NS/custom" s,com/v1,com/v0,
	# the largest value that a plain put can store
	for ((size = 1572864; ; size -= 16)); do
		! head -c $size /dev/zero | etcdctl put "/registry/podtemplates/$NS/huge" 2>&- || break
	done
	before=$(revision)
	etcdctl get /registry/ --prefix --keys-only | grep "/$NS/" | sed 's/^/del /' | etcd_write
	k delete ipaddress 10.96.7.7 --ignore-not-found
	k create service clusterip thief --tcp=80 --clusterip=10.96.7.7
	k create service nodeport burglar --tcp=80 --node-port=30081
	etcdctl get /registry/services/specs/default/burglar -w json | jq -r '.kvs[0].value' |
		base64 -d | LC_ALL=C sed 's/\x28\x81\xeb\x01/\x28\x80\xeb\x01/' |
		etcdctl put /registry/services/specs/default/burglar # nodePort 30080
	n create configmap owner

	plan "namespace/$NS" --at "$before"
	assert_planned address leave 'clusterIP 10.96.7.7 .*default/thief'
	assert_planned port leave 'nodePort 30080 .*default/burglar'
	assert_planned retired leave 'encryption key'
	assert_planned built-in leave batch/v0
	assert_planned custom leave v0
	assert_planned huge leave 'too large'
	assert_planned orphan leave configmaps/owner
	assert_planned owned leave recreate
	assert_planned disk leave volume
	assert_json '[.objects[] | select(.action == "put").name] | sort ==
		["bare", "doomed", "encrypted", "free", "g1", "good", "nightly", "w1"]'
	assert_json '[.notes[].topic] | contains(["data lost", "data at risk", "cronjob", "access"])'
	assert_equal "$(etcdctl get "/registry/podtemplates/$NS/huge" --keys-only)" ''
}

@test "an object whose namespace and CRD are gone is offered with them" {
	put_widget
	n create configmap other
	delete_namespace widgets,gadgets,configmaps
	k delete crd widgets.example.com

	run -0 undelete widget/w1 --yes
	assert_count 2 '^ +needed '
	assert_equal "$(n get widgets,configmaps -o name)" widget.example.com/w1
}

@test "a namespace that is stuck in its deletion becomes active, with the object that holds it" {
	n create configmap gone
	n create configmap held
	n patch configmap held -p '{"metadata": {"finalizers": ["example.com/hold"]}}'
	k delete namespace "$NS" --wait=false
	n delete configmaps --all --wait=false

	run -0 undelete "namespace/$NS" --yes
	assert_equal "$(k get namespace "$NS" -o 'jsonpath={.status.phase}')" Active
	run -0 n get configmap gone held -o 'jsonpath={..deletionTimestamp}'
	assert_output ''

	# without any history only what is left can be kept
	k delete namespace "$NS" --wait=false
	n delete configmaps --all --wait=false
	etcdctl compact "$(revision)"
	run -3 undelete "namespace/$NS" --yes
	assert_line --regexp '^warning: .*--from'
	assert_equal "$(k get namespace "$NS" -o 'jsonpath={.status.phase}')" Active
	assert_equal "$(n get configmaps -o 'jsonpath={..deletionTimestamp}{..metadata.name}')" held
}

@test "a run that was stopped is finished by the same command; no lock is ever taken over" {
	local before
	n create configmap owner
	n create -f - <<-Y
		{apiVersion: v1, kind: ConfigMap,
		 metadata: {name: dependent, ownerReferences: $(owned_by ConfigMap owner)}}
	Y
	before=$(revision)
	n delete configmap owner dependent
	etcdctl get "/registry/configmaps/$NS/owner" --rev "$before" --print-value-only | head -c -1 |
		etcdctl put "/registry/configmaps/$NS/owner"
	defer in_node rm -rf "${LOCK%/*}"

	lock undelete-1 "$(id -un) at $(hostname)"
	run -1 undelete configmap/owner --yes
	assert_line --regexp '^hint: .*resume undelete-1'
	run -0 on_node resume undelete-1 --yes
	assert_output --partial 'the same command finishes that'
	run ! in_node test -e "$LOCK"
	run -0 undelete configmap/owner --yes
	n get configmap dependent
	run ! in_node test -e "$LOCK"
}

@test "after a compaction it comes from snapshot and WAL, or else from a snapshot that has it" {
	local store=$WORK/store
	mkdir "$store" "$WORK/foreign"
	n create configmap settings --from-literal=a=saved
	on_node save --to "$store"
	n patch configmap settings -p '{"data": {"a": "later"}}'
	n delete configmap settings
	sleep 1 # snapshots are named by the second
	on_node save --to "$store"
	etcdctl compact "$(revision)"

	run -1 undelete configmap/settings --yes
	assert_line --regexp '^hint: .*--from'
	run -1 on_node extract latest configmap/settings -n "$NS" --from "$store"
	assert_line --regexp "^hint: .*$(basename "$(printf '%s\n' "$store"/*.json | head -n 1)" .json)"
	cp e2e/recorded/etcd-3.7/prod-20261226T093020Z.* "$WORK/foreign"
	run -1 undelete namespace/kube-public --at 2 --from "$WORK/foreign" --yes
	assert_line --regexp '^error: .*another cluster'
	plan configmap/settings --from "$store" --etcd /bin/false
	assert_json '.sources[0] | test("^snapshot .* as old as")'
	run -0 undelete configmap/settings --from "$store" --etcd "$ETCD/etcd" --yes
	assert_equal "$(n get configmap settings -o 'jsonpath={.data.a}')" later
}

@test "a release from a backup has the encrypted Secrets that went with it, or exits with 3" {
	local store=$WORK/store saved
	mkdir "$store"
	put_release
	n create secret generic password
	n create secret generic token
	on_node save --to "$store"
	saved=$(jq .snapshot.revision "$store"/*.json)
	n label secret "${RELEASE}2" status=uninstalling --overwrite
	tick
	n delete secret/{password,token} configmap/settings
	for _ in 1 2 3; do sleep 9 && tick; done # a hook takes longer than an incident may pause
	n delete "secret/$RELEASE"{1,2}
	n create secret generic token
	etcdctl compact "$(revision)"
	plan release/shop --from "$store" --etcd "$ETCD/etcd"
	assert_planned password put
	assert_planned token recreated 'old passwords'

	# with --at, no deletion is looked for
	run -3 undelete release/shop --from "$store" --etcd "$ETCD/etcd" --at "$saved" --yes
	assert_line --regexp "^hint: .* undelete secrets/password -n $NS --at $saved --from $store$"
	run -0 undelete secrets/password --at "$saved" --from "$store" --etcd "$ETCD/etcd" --yes
	n get secret password
}

@test "--at with a time, and --since, reach into etcd's history and into the WAL" {
	local store=$WORK/store began at first
	mkdir "$store"
	plugin keygen "$WORK/key"
	save() { on_node save --to "$store" --encrypt-to "$(grep -o 'age1.*' "$WORK/key")"; }
	stored() { plan --from "$store" --identity <(cat "$WORK/key") --etcd "$ETCD/etcd" "$@"; }
	n create configmap earlier
	n create configmap twice
	first=$(uids configmap/twice)
	save
	n delete configmap earlier
	tick
	began=$(date -u +%FT%TZ)
	tick
	at=$(date -u +%FT%TZ)
	tick
	n delete configmap twice
	n create configmap twice
	tick
	plan configmap/twice --at "$at"
	assert_json "[.objects[].uid] == [\"$first\"]"

	save
	etcdctl compact "$(revision)"
	stored configmap/twice --at "$at"
	assert_json "[.objects[].uid] == [\"$first\"] and (.sources[0] | test(\"and WAL\"))"
	stored --since "$began"
	assert_json "[.objects[].uid] == [\"$first\"] and (.sources[0] | test(\"and WAL\"))"
	# without a replay: not the newer snapshot, which has another object of that name
	stored configmap/twice --etcd /bin/false
	assert_json "[.objects[].uid] == [\"$first\"] and (.sources[0] | test(\"as old as\"))"
}

@test "a full database is refused before any key is written" {
	n create configmap gone
	n delete configmap gone
	defer etcdctl alarm disarm
	raise_alarm NOSPACE
	run -1 undelete configmap/gone --yes
	assert_line --regexp '^hint: .*defrag'
}

@test "etcd's own auth is named if it refuses us, and no hindrance if it does not" {
	n create configmap gone
	n delete configmap gone
	etcdctl user add root:word
	etcdctl user grant-role root root
	defer etcdctl --user root:word auth disable
	etcdctl auth enable
	run -1 undelete configmap/gone --yes
	assert_line --regexp '^hint: .*authentication'
	defer etcdctl --user root:word user delete etcd
	etcdctl --user root:word user add etcd --no-password
	etcdctl --user root:word user grant-role etcd root
	plan configmap/gone
	assert_planned gone put
}

@test "a Secret under another key of the same name is removed again, and that exits with status 3" {
	n create secret generic good
	n delete secret good
	etcdctl put "/registry/secrets/$NS/bad" "k8s:enc:aescbc:v1:key1:$(printf %048d 0)"
	etcdctl del "/registry/secrets/$NS/bad"
	run -3 undelete secret/bad secret/good --yes
	assert_line --regexp '^warning: secrets/bad .*did not read it back'
	assert_count 1 '^warning: '
	assert_equal "$(etcdctl get "/registry/secrets/$NS/bad" --keys-only)" ''

	# as after Ctrl-C: it is written, and the lock is gone
	etcdctl put "/registry/secrets/$NS/bad" "k8s:enc:aescbc:v1:key1:$(printf %048d 0)"
	plan secret/bad
	assert_planned bad there
	run -3 undelete secret/bad --yes
	assert_equal "$(etcdctl get "/registry/secrets/$NS/bad" --keys-only)" ''
	wait_for 30 "a list of Secrets" n get secrets
	n get secret good
}

@test "a Secret that is not read back is removed again, whatever the API server's error is" {
	etcdctl put "/registry/secrets/$NS/odd" k8s:enc:aescbc:v1:key1:short
	etcdctl del "/registry/secrets/$NS/odd"
	defer etcdctl del "/registry/secrets/$NS/odd"
	run -3 undelete secret/odd --yes
	assert_line --regexp '^warning: secrets/odd .*removed again'
	assert_equal "$(etcdctl get "/registry/secrets/$NS/odd" -w json | jq '.count // 0')" 0
	wait_for 30 "a list of Secrets" n get secrets
}

has_key() { etcdctl get "$1" --keys-only | grep .; }

@test "so is one that Ctrl-C keeps from being read back" {
	local key=/registry/secrets/$NS/odd server
	server=$(pgrep -f "kube-apiserver.*$NODE")
	etcdctl put "$key" k8s:enc:aescbc:v1:key1:short
	etcdctl del "$key"
	defer etcdctl del "$key"
	until_question undelete secret/odd -n "$NS" --nodes cp-1=127.0.0.1
	defer kill -CONT "$server"
	kill -STOP "$server"
	echo kubernetes >&5
	wait_for 60 "the write" has_key "$key"
	printf '\003' >&5
	sleep 1
	kill -CONT "$server"
	await "$ASKING" "$WORK/asking"
	assert_output --regexp 'removed again.*interrupted'
	run ! has_key "$key"
	wait_for 30 "a list of Secrets" n get secrets
}

# fault_matrix POINTS: the connection to the node is cut at so many points of the writing, or hangs
# there until the process is killed.  All requests to etcd and to the API server go through it.
fault_matrix() {
	local before from to point fault lock door_pid
	put_volume Delete
	n create secret generic key
	n create configmap owner
	n create -f - <<-Y
		{apiVersion: v1, kind: ConfigMap,
		 metadata: {name: dependent, ownerReferences: $(owned_by ConfigMap owner)}}
	Y
	before=$(uids pvc,secrets,configmaps)
	defer in_node rm -rf "${LOCK%/*}"
	accident() {
		etcdctl compact "$(revision)"
		finish_deletion pvc/data
		n delete secret/key configmap/{owner,dependent}
	}
	open_door() {
		[[ -z ${door_pid:-} ]] || end_process "$door_pid"
		rm -f "$WORK/door.log"
		node_door "$@"
		door_pid=$PID
	}
	# bytes_of FLAG: sets $BYTES to what a whole run needs.
	bytes_of() {
		open_door 999999999 cut
		undelete --since 10m --ssh-port "$DOOR" "$1"
		wait_for 10 "the door" grep -q passed "$WORK/door.log"
		BYTES=$(sed -n 's/^passed //p' "$WORK/door.log")
	}
	accident
	bytes_of --dry-run=client
	from=$BYTES
	bytes_of --yes
	to=$BYTES

	for ((point = 0; point < $1; point++)); do
		accident
		fault=$( ((point % 2)) && echo hang || echo cut)
		open_door $((from + (to - from) * (2 * point + 1) / (2 * $1))) "$fault"
		background "$WORK/log" "$PLUGIN" undelete --nodes cp-1=127.0.0.1 --since 10m -n "$NS" \
			--ssh-port "$DOOR" --yes
		wait_for 60 "fault $point" grep -q 'reached\|passed' "$WORK/door.log"
		if [[ $fault = hang ]]; then end_process "$PID"; else await "$PID" "$WORK/log"; fi
		echo "point $point, $fault: $(<"$WORK/log")"
		[[ $fault = hang || $status != 0 ]] ||
			assert_equal "$(uids pvc,secrets,configmaps)" "$before"
		# once the volume is protected, it stays so until its PVC is back
		! grep -q 'First aid' "$WORK/log" || n get pvc data || assert_equal "$(policy)" Retain

		for lock in $(in_node ls "${LOCK%/*}" | grep undelete-); do
			on_node resume "$lock" --yes
		done
		run -0 undelete --since 10m --yes
		assert_equal "$(uids pvc,secrets,configmaps)" "$before"
		run ! in_node test -e "$LOCK"
		k patch pv "$NS" -p '{"spec": {"persistentVolumeReclaimPolicy": "Delete"}}'
	done
}

@test "wherever the writing fails or is killed, the volume is safe and the same command finishes" {
	fault_matrix 2
}

# bats test_tags=long
@test "the same holds at about every request" {
	fault_matrix 60
}
