# shellcheck shell=bash
# The workers of kind/up, and the DNS that applications need.  Workers join the running cluster and leave it again, so
# a test that needs them does not pay for new control planes.  They all mount one docker volume at /var/storage,
# as real workers share network storage.

CONTROL_PLANE_ROLE=node-role.kubernetes.io/control-plane

worker_names() {
  docker ps -a --filter "label=$LABEL" --filter label=io.x-k8s.kind.role=worker --format '{{.Names}}' | sort
}

# Prints the names that kind would give to $WORKERS workers.
wanted_workers() { seq -f "$CLUSTER-worker%g" "$WORKERS" | sed 's/worker1$/worker/'; }

is_ready() { kubectl get node "$1" --no-headers | grep -qw Ready; }
is_running() { [[ $(docker inspect --format '{{.State.Running}}' "$1") = true ]]; }

# join_worker NAME: kind's own token lasts for only a day, so this makes another.
join_worker() {
  local endpoint token hash
  read -r _ _ endpoint _ token _ hash < <(docker exec "${NODE_NAMES[0]}" kubeadm token create --print-join-command) &&
    docker exec -i "$1" kubeadm join --config /dev/stdin <<CONFIG
apiVersion: kubeadm.k8s.io/v1beta4
kind: JoinConfiguration
discovery: {bootstrapToken: {apiServerEndpoint: "$endpoint", token: "$token", caCertHashes: ["$hash"]}}
skipPhases: [preflight]
timeouts: $KUBEADM_TIMEOUTS
CONFIG
}

add_worker() {
  say "adding the worker $1"
  start_machine "$1" --label io.x-k8s.kind.role=worker --network "${KIND_EXPERIMENTAL_DOCKER_NETWORK:-kind}" \
    --volume "$(storage_of "$CLUSTER"):/var/storage"
  wait_for_machine "$1"
  [[ -n $PULLED_IMAGE ]] || import_images "$1" "$DNS_IMAGE" >/dev/null
  logged "join-$1" join_worker "$1"
  wait_for 360 is_ready "$1" || die "the worker $1 did not become ready"
}

remove_worker() {
  say "removing the worker $1"
  docker rm -fv "$1" >/dev/null
  change delete node "$1" --ignore-not-found
  change delete pods --all-namespaces --field-selector "spec.nodeName=$1" --force --wait=false
}

# change ARGUMENT...: a write by kubectl.  Right after a member has joined, one may fail: "leader changed".
change() { wait_for 120 kubectl "$@" || kubectl "$@" >&2; }

has_no_tainted_node() {
  local taints
  kubectl taint nodes --all "$CONTROL_PLANE_ROLE-" || true # it fails if a node has none
  taints=$(kubectl get nodes -o 'jsonpath={.items[*].spec.taints[*].key}') && [[ $taints != *"$CONTROL_PLANE_ROLE"* ]]
}

# Without workers, ordinary pods run on the control planes.  Those that are built here have no image of CoreDNS.
run_pods_on_control_planes() {
  [[ -n $PULLED_IMAGE ]] || change -n kube-system scale deployment coredns --replicas=0
  wait_for 120 has_no_tainted_node || die "the control planes keep their taint"
}

# CoreDNS forwards nothing, so no question for an unknown name leaves the cluster.
run_pods_on_workers() {
  change taint nodes -l "$CONTROL_PLANE_ROLE" "$CONTROL_PLANE_ROLE:NoSchedule" --overwrite
  change -n kube-system patch configmap coredns \
    -p '{"data": {"Corefile": ".:53 {\n errors\n health\n ready\n kubernetes cluster.local\n}\n"}}'
  [[ -n $PULLED_IMAGE ]] || change -n kube-system set image deployment/coredns "coredns=$DNS_IMAGE"
  change -n kube-system patch deployment coredns \
    -p '{"spec": {"replicas": 2, "template": {"spec": {"tolerations": []}}}}'
  wait_for 360 kubectl -n kube-system rollout status deployment/coredns || die "CoreDNS did not become ready"
}

# Gives the cluster $WORKERS workers that are ready.  If that is not set, the cluster keeps those that it has.
set_workers() {
  local name job jobs=()
  [[ -n ${WORKERS-} ]] || return 0
  [[ $WORKERS != 0 || -n $(worker_names) ]] || return 0
  ((WORKERS > 0)) || run_pods_on_control_planes
  for name in $(worker_names); do
    if ! { grep -qxF "$name" <<<"$(wanted_workers)" && is_running "$name" && wait_for 120 is_ready "$name"; }; then
      remove_worker "$name"
    fi
  done
  ((WORKERS > 0)) || { remove_storage "$CLUSTER"; return; }
  [[ -n $PULLED_IMAGE ]] || make_dns_image
  for name in $(comm -23 <(wanted_workers) <(worker_names)); do
    add_worker "$name" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job"; done
  run_pods_on_workers
}
