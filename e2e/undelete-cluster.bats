# undelete on the real cluster, whose controllers do the deleting, and could do it again.

load lib/test
load lib/cluster

KINDS=deployments,replicasets,statefulsets,controllerrevisions,jobs,services,persistentvolumeclaims
KINDS+=,serviceaccounts,rolebindings,widgets

m() { k -n mall "$@"; }
uids() { m get $KINDS -o 'jsonpath={range .items[*]}{.kind} {.metadata.uid}{"\n"}{end}'; }
pods_are_ready() { [[ $(m get pods -l app --no-headers | grep -c ' 1/1 .*Running') = 3 ]]; }
leader() {
	k -n kube-system get lease kube-controller-manager -o 'jsonpath={..holderIdentity}'
}

# put_widget NAME [OWNER]
put_widget() {
	local owners=
	[[ -z ${2:-} ]] || owners="{apiVersion: example.com/v1, kind: Widget, name: $2,
		uid: $(m get widget "$2" -o 'jsonpath={.metadata.uid}')}"
	put "{apiVersion: example.com/v1, kind: Widget,
		metadata: {name: $1, namespace: mall, ownerReferences: [$owners]}}"
}

remove_mall() {
	timeout 120 "$KUBECTL" delete namespace/mall pv/mall crd/{widgets,gadgets}.example.com \
		configmap/meanwhile --ignore-not-found 3>&-
}

setup_file() {
	local image
	need_cluster
	remove_mall
	defer remove_mall
	image=$(k -n kube-system get pod "etcd-$FIRST_NODE" -o 'jsonpath={.spec.containers[0].image}')
	put "$(<e2e/data/custom-resources.yaml)"
	put "$(sed "s|PAUSE_IMAGE|$PAUSE_IMAGE|; s|ETCD_IMAGE|$image|; s|FIRST_NODE|$FIRST_NODE|" \
		e2e/data/undelete.yaml)"
	change_on "$FIRST_NODE" 'mkdir -p /var/mall; echo orders >/var/mall/table' 'rm -r /var/mall'
	put_widget parent
	put_widget child parent
	put_widget grandchild child
	wait_for 120 "the Job" m wait --for condition=complete job/import --timeout=5s
}

setup() {
	wait_for 120 "the pods" pods_are_ready
	BEFORE=$(uids)
	LEADER=$(leader)
}

# data_in_pod: prints the file as a process sees it that has the volume mounted.
data_in_pod() {
	on "$FIRST_NODE" 'cat $(pgrep -x pause | sed "s|.*|/proc/&/root/data/table|") 2>&-; true'
}

assert_all_back() {
	wait_for 120 "the pods" pods_are_ready
	assert_equal "$(uids)" "$BEFORE"
	assert_not_equal "$(leader)" "$LEADER"
	assert_nothing_left
}

comes_back() {
	put_configmap meanwhile "$BATS_TEST_NUMBER"
	run -0 plugin undelete namespace/mall --yes
	echo "$output"
	assert_all_back
	assert_equal "$(m get pvc data-db-0 -o 'jsonpath={.status.phase}')" Bound
	assert_equal "$(data_in_pod)" orders
	assert_equal "$(m get pods -l job-name=import -o name)" ''
	assert_equal "$(configmap meanwhile)" "$BATS_TEST_NUMBER"
}

@test "a namespace comes back without any backup: pods run, and the data is there" {
	timeout 120 "$KUBECTL" delete namespace mall 3>&-
	comes_back
}

# No provisioner erases a hostPath volume: with the policy Delete it would become Failed.
@test "the deletion of a PVC in use is cancelled, and no controller-manager is restarted" {
	local policy='{"spec": {"persistentVolumeReclaimPolicy": "%s"}}'
	defer k patch pv mall -p "${policy/\%s/Retain}"
	k patch pv mall -p "${policy/\%s/Delete}"
	m delete pvc data-db-0 --wait=false
	run -0 plugin undelete pvc/data-db-0 -n mall --yes
	assert_line --regexp '^First aid'

	m delete pod db-0
	wait_for 120 "the pods" pods_are_ready
	assert_equal "$(uids)" "$BEFORE"
	assert_equal "$(data_in_pod)" orders
	run -0 k get pv mall -o 'jsonpath={.status.phase} {.spec.persistentVolumeReclaimPolicy}'
	assert_output 'Bound Delete'
	assert_equal "$(leader)" "$LEADER"
}

# The watcher does what an informer does after the API server has ended its watch: it resumes after
# the last resourceVersion that it has seen.  Here that happens after every 70 events.
@test "a watcher that is cut off again and again ends with all 250 objects" {
	local list=/api/v1/namespaces/mall/configmaps version events began
	began=$(date -u +%FT%TZ)
	sleep 3 # until a Lease has been renewed: that tells the time
	jq -n '{apiVersion: "v1", kind: "List", items: [range(250) |
		{apiVersion: "v1", kind: "ConfigMap", metadata: {name: "c\(.)", labels: {many: ""}}}]}' |
		m create --validate=false -f - >/dev/null
	defer k delete --raw "$list?labelSelector=many"
	# The API server deletes them one by one, which can outlast a request on a busy machine.
	wait_for 120 "the deletion" k delete --raw "$list?labelSelector=many"
	version=$(k get --raw "$list" | jq -r .metadata.resourceVersion)
	run -0 plugin undelete --since "$began" -n mall --yes

	: >"$WORK/seen"
	while events=$(k get --raw "$list?watch=1&timeoutSeconds=1&resourceVersion=$version" |
		jq -cs '.[:70][].object.metadata') && [[ $events ]]; do
		jq -r .name <<<"$events" >>"$WORK/seen"
		version=$(tail -n 1 <<<"$events" | jq -r .resourceVersion)
	done
	assert_equal "$(sort -u "$WORK/seen" | grep -c '^c[0-9]')" 250
}

# bats test_tags=long
@test "each restart gives the controller-manager a new pod, so kubelet does not back off" {
	local round pod before
	# pod_state: the hash of its manifest, and how often kubelet has restarted it.
	pod_state() {
		k -n kube-system get pod "$pod" -o json | jq -r '.metadata.annotations[
			"kubernetes.io/config.hash"], .status.containerStatuses[0].restartCount' | xargs
	}
	is_new_pod() { [[ $(pod_state) = *' 0' && $(pod_state) != "${before% *}"* ]]; }
	for ((round = 0; round < 3; round++)); do
		pod=kube-controller-manager-$(leader | cut -d _ -f 1)
		before=$(pod_state)
		m delete deployment web
		run -0 plugin undelete deployment/web -n mall --yes
		wait_for 120 "a new pod" is_new_pod
	done
	assert_equal "$(uids)" "$BEFORE"
}

# bats test_tags=long
@test "a deletion that has only begun is cancelled; after kill -9 the same command finishes" {
	k delete namespace mall --wait=false
	background "$WORK/log" "$PLUGIN" undelete namespace/mall --yes
	wait_for 120 "the writes" grep -q putting "$WORK/log" || fail "$(<"$WORK/log")"
	end_process "$PID"
	run -0 plugin resume "$(locking_run)" --yes
	comes_back
}

# The collector that has seen these owners go would delete their dependents again.
# bats test_tags=long
@test "a CRD and a Deployment come back, and nothing is collected within a minute" {
	k delete crd widgets.example.com
	m delete deployment web
	run -0 plugin undelete crd/widgets.example.com deployment/web -n mall --yes
	sleep 60
	assert_all_back
}
