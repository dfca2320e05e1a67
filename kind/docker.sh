# shellcheck shell=bash
# Finds a running docker daemon, or starts a private one.  The private daemon has its own data, socket
# and bridge, so stopping and deleting it does not affect the host.

DOCKER_DIR=$CACHE/docker                # data (the images: this is a cache too), exec, socket, pid, log
OWN_SOCKET=unix://$DOCKER_DIR/docker.sock
BRIDGE=etcd-backup0                     # 12 characters; the kernel allows 15
OWN_RANGE=172.29.0.0/16                 # the addresses of all its networks

# `docker info` succeeds without a server in some versions; this does not.
daemon_answers() { timeout 60 docker version --format '{{.Server.Version}}' >/dev/null 2>&1; }
own_daemon_answers() { [[ -S ${OWN_SOCKET#unix://} ]] && DOCKER_HOST=$OWN_SOCKET daemon_answers; }

# Some sandboxes and small virtual machines withhold CAP_SYS_RESOURCE (bit 24) even from root.
may_have_sys_resource() {
  local set
  set=$(awk '$1 == "CapBnd:" { print $2 }' /proc/self/status)
  (((16#$set >> 24) & 1))
}

# Prints the process id of our own daemon.  After a reboot, the pid file may name an unrelated process.
own_daemon_pid() {
  local pid
  pid=$(cat "$DOCKER_DIR/pid" 2>/dev/null) || return 1
  tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" | grep -qxF "$DOCKER_DIR/pid" && printf '%s\n' "$pid"
}

# Sets DOCKER_HOST to a daemon that answers, if there is one.  Prefers ours, which has the images.
find_docker() {
  if own_daemon_answers; then
    export DOCKER_HOST=$OWN_SOCKET
  elif daemon_answers; then
    DOCKER_HOST=${DOCKER_HOST:-$(docker context inspect --format '{{.Endpoints.docker.Host}}')}
    export DOCKER_HOST
  else
    return 1
  fi
}

# Once a network is deleted, packets for its hosts would leave this machine by the default route.  These two rules
# let any other route serve our range, and refuse the rest.  An unreachable route would be simpler, but docker
# makes no network that overlaps a route.
fence_own_range() {
  [[ $(ip rule list to "$OWN_RANGE") != *unreachable* ]] || return 0
  unfence_own_range
  ip rule add priority 32700 to "$OWN_RANGE" lookup main suppress_prefixlength 0
  ip rule add priority 32701 to "$OWN_RANGE" unreachable
}

unfence_own_range() {
  local priority
  for priority in 32701 32700; do ip rule delete priority $priority to "$OWN_RANGE" 2>/dev/null || true; done
}

# Use a private bridge, because `--bridge none` would delete another daemon's docker0.
make_bridge() {
  ip link show "$BRIDGE" >/dev/null 2>&1 || ip link add name "$BRIDGE" type bridge
  ip address replace 172.29.255.1/24 dev "$BRIDGE"
  ip link set "$BRIDGE" up
}

start_own_dockerd() {
  local runtime=() packages=(iproute2 iptables)
  need_root "start a docker daemon (none is responding)"
  command -v apt-get >/dev/null || die "no docker daemon answers: start one first"
  command -v dockerd >/dev/null || packages+=(docker.io)
  install_packages "${packages[@]}"
  say "starting a docker daemon of our own in $DOCKER_DIR"
  mkdir -p "$DOCKER_DIR"
  make_bridge
  if ! may_have_sys_resource; then
    # A copy: the daemon may outlive this work tree.
    install -m 0755 "$KIND_DIR/files/runc-fewer-caps" "$DOCKER_DIR/runc-fewer-caps"
    runtime=(--add-runtime "fewer-caps=$DOCKER_DIR/runc-fewer-caps" --default-runtime fewer-caps)
  fi
  own_daemon_pid >/dev/null || rm -f "$DOCKER_DIR/pid"
  # --config-file: ignore the host's daemon.json, which may conflict with these flags.
  echo '{}' >"$DOCKER_DIR/daemon.json"
  detach "$DOCKER_DIR/log" dockerd --host "$OWN_SOCKET" --data-root "$DOCKER_DIR/data" --exec-root "$DOCKER_DIR/exec" \
    --pidfile "$DOCKER_DIR/pid" --config-file "$DOCKER_DIR/daemon.json" --bridge "$BRIDGE" \
    --default-address-pool "base=$OWN_RANGE,size=24" "${runtime[@]}"
  export DOCKER_HOST=$OWN_SOCKET
  wait_for 180 daemon_answers && return
  tail -n 20 "$DOCKER_DIR/log" >&2
  die "our dockerd does not answer (full log: $DOCKER_DIR/log)"
}

# Sets DOCKER_HOST to a daemon that answers, and starts our own if there is none.
need_docker() {
  find_docker || start_own_dockerd
  [[ $DOCKER_HOST != "$OWN_SOCKET" ]] || fence_own_range
}

# start_machine NAME DOCKER-FLAG...: a container of $NODE_IMAGE, with the settings that kind gives its nodes.
start_machine() {
  docker run -d --name "$1" --hostname "$1" --label "$LABEL" "${@:2}" \
    --privileged --tty --cgroupns=private --security-opt seccomp=unconfined --security-opt apparmor=unconfined \
    --tmpfs /tmp --tmpfs /run --volume /var --volume /lib/modules:/lib/modules:ro "$NODE_IMAGE" >/dev/null
}

wait_for_machine() {
  wait_for 300 docker exec "$1" sh -c 'systemctl is-active ssh && ctr version' ||
    die "sshd or containerd is not running on $1"
}

# storage_of CLUSTER: prints the name of the volume that its workers share.
storage_of() { echo "etcd-backup-$1-storage"; }
remove_storage() { docker volume rm --force "$(storage_of "$1")" >/dev/null; }

# Stops our own daemon, if it is running, and removes its bridges and routing rules.
stop_own_dockerd() {
  local pid
  if pid=$(own_daemon_pid); then
    say "stopping our docker daemon, process $pid"
    DOCKER_HOST=$OWN_SOCKET docker network rm kind kind-second >/dev/null 2>&1 || true
    kill "$pid"
    wait_for 60 test ! -d "/proc/$pid" || die "process $pid did not exit"
  fi
  ip link delete "$BRIDGE" 2>/dev/null || true
  unfence_own_range
}
