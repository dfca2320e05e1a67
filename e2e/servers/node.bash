# A node without Kubernetes: a real etcd of one member, and an sshd on loopback.  That sshd sees an
# /etc of its own, which holds the manifest of that etcd.  Needs root.
#
# node_start in setup_file gives all tests one node; in a test, the test has its own, which it
# needs if it stops or damages etcd.  It exports:
#   $NODE                  the node's directory: etc/, pki/, etcd-data/, bin/ (first in its PATH),
#                         logs
#   $ETCD_PORT, $SSH_PORT
#   ETCD_BACKUP_SSH_*      the login
# needs: root openssh-server iproute2
# shellcheck disable=SC2154 # lib/test sets $WORK and $ETCD

# on_node COMMAND ARGUMENT...: the plugin, which is told where the node is.
on_node() { plugin "$1" --nodes cp-1=127.0.0.1 "${@:2}"; }

# in_node PROGRAM...: runs it with the node's /etc, in the directory /.
in_node() { nsenter -m -t "$(<"$NODE/sshd.pid")" "$@" 3>&-; }

etcdctl() {
	"$NODE_ETCD/etcdctl" --endpoints "https://127.0.0.1:$ETCD_PORT" --cacert "$NODE/pki/ca.crt" \
		--cert "$NODE/pki/server.crt" --key "$NODE/pki/server.key" "$@"
}

# etcd_write: one transaction.  Each line of the input is "put KEY VALUE" or "del KEY".
etcd_write() { { echo && cat && printf '\n\n'; } | etcdctl txn >/dev/null; }

# etcd_fill MB: values that do not compress.
etcd_fill() {
	local i
	for ((i = 0; i < $1; i++)); do
		head -c 1000000 /dev/urandom | etcdctl put "/registry/events/ns/fill-$i" >/dev/null
	done
}

# memory_probe LOW HIGH: prints a command that says "limited" if it can get LOW MiB, but not HIGH.
memory_probe() {
	echo "{ dd if=/dev/null bs=$1M && ! dd if=/dev/null bs=$2M && echo limited; } 2>/dev/null"
}

# node_issue NAME SUBJECT [EXTENSION...]: pki/NAME.crt and pki/NAME.key, signed by the node's CA.
node_issue() {
	local pki=$NODE/pki
	openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "$2" \
		-keyout "$pki/$1.key" 2>/dev/null |
		openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -days 99 -out "$pki/$1.crt" \
			-extfile <(printf '%s\n' "${@:3}") 2>/dev/null
}

# node_manifest NAME VERSION FLAG...: the static pod of that program.  After node_start, only for a
# NAME that the node has not looked for yet: its overlay remembers what it has seen.
node_manifest() {
	cat >"$NODE/etc/kubernetes/manifests/$1.yaml" <<-Y
		apiVersion: v1
		kind: Pod
		metadata: {name: $1, namespace: kube-system}
		spec:
		  hostNetwork: true
		  containers:
		  - name: $1
		    image: registry.example/$1:$2
		    command:
		$(printf -- '    - %s\n' "$1" "${@:3}")
		    volumeMounts: [{name: all, mountPath: $NODE}]
		  volumes: [{name: all, hostPath: {path: $NODE}}]
	Y
}

etcd_start() {
	local flags
	mapfile -t flags <"$NODE/etcd.flags"
	background "$NODE/etcd.log" "$NODE_ETCD/etcd" "${flags[@]}"
	echo "$PID" >"$NODE/etcd.pid"
	wait_for 30 etcd etcdctl endpoint health || fail "$(tail -n 5 "$NODE/etcd.log")"
}
etcd_stop() { end_process "$(<"$NODE/etcd.pid")"; }

# raise_alarm NOSPACE|CORRUPT: by etcd's own API; etcdctl has no command for it.
raise_alarm() {
	curl -fsS --cacert "$NODE/pki/ca.crt" --cert "$NODE/pki/server.crt" \
		--key "$NODE/pki/server.key" "https://127.0.0.1:$ETCD_PORT/v3/maintenance/alarm" \
		-d "{\"action\": \"ACTIVATE\", \"memberID\": \"7\", \"alarm\": \"$1\"}"
}

# node_known PORT: the node's host key is accepted at that port of loopback, too.
node_known() {
	echo "[${SSH_HOST:-127.0.0.1}]:$1 $(cut -d ' ' -f 1,2 "$NODE/host.pub")" >>"$NODE/known_hosts"
}

# sshd_start: at $SSH_HOST (127.0.0.1).
sshd_start() {
	ssh-keygen -q -t ed25519 -N '' -f "$NODE/host"
	[[ -e $NODE/user ]] || ssh-keygen -q -t ed25519 -N '' -f "$NODE/user"
	node_known "$SSH_PORT"
	cat >"$NODE/sshd_config" <<-C
		Subsystem sftp internal-sftp
		ListenAddress ${SSH_HOST:-127.0.0.1}:$SSH_PORT
		HostKey $NODE/host
		AuthorizedKeysFile $NODE/user.pub
		StrictModes no
		PasswordAuthentication no
		KbdInteractiveAuthentication no
		PermitRootLogin prohibit-password
		MaxStartups 100
		PidFile none
		UsePAM no
		SetEnv PATH=$NODE/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=$NODE
	C
	mkdir -p /run/sshd
	background "$NODE/sshd.log" unshare -m sh -ec '
		mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/etc-work" overlay /etc
		exec /usr/sbin/sshd -D -e -f "$0/sshd_config"' "$NODE"
	echo "$PID" >"$NODE/sshd.pid"
	wait_for 10 sshd grep -q 'Server listening' "$NODE/sshd.log"
	export ETCD_BACKUP_SSH_USER=root ETCD_BACKUP_SSH_KEY=$NODE/user ETCD_BACKUP_SSH_PORT=$SSH_PORT
	export ETCD_BACKUP_SSH_KNOWN_HOSTS=$NODE/known_hosts
}

# node_prepare [ETCD-FLAG...]: the node's files, and no process yet.  $NODE_ETCD is the directory of
# etcd's programs ($ETCD), and $PEER_HOST the host of its peer URL (127.0.0.1).
node_prepare() {
	local port peer flags
	port=$(free_port 3)
	NODE=$(mktemp -d /var/lib/etcd-backup-test.XXXXXX) # a restore refuses what lies below /tmp
	defer rm -rf "$NODE"
	export NODE NODE_ETCD=${NODE_ETCD:-$ETCD} ETCD_PORT=$port SSH_PORT=$((port + 1))
	peer=http://${PEER_HOST:-127.0.0.1}:$((port + 2))
	need_etcd "$NODE_ETCD"
	mkdir -p "$NODE"/{pki,bin,etc/kubernetes/manifests,etc-work}
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 99 \
		-subj /CN=etcd-ca -keyout "$NODE/pki/ca.key" -out "$NODE/pki/ca.crt" 2>/dev/null
	node_issue server /CN=etcd subjectAltName=IP:127.0.0.1 extendedKeyUsage=serverAuth,clientAuth
	flags=(--name=cp-1 "--data-dir=$NODE/etcd-data" --client-cert-auth=true
		--{advertise,listen}-client-urls="https://127.0.0.1:$ETCD_PORT"
		"--listen-peer-urls=http://127.0.0.1:$((port + 2))" "--initial-advertise-peer-urls=$peer"
		"--initial-cluster=cp-1=$peer" "--cert-file=$NODE/pki/server.crt"
		"--key-file=$NODE/pki/server.key" "--trusted-ca-file=$NODE/pki/ca.crt" "$@")
	printf '%s\n' "${flags[@]}" >"$NODE/etcd.flags"
	node_manifest etcd "${NODE_ETCD##*-}-0" "${flags[@]}"
}

# node_by_kubeadm: after node_prepare; etcd's manifest is marked as kubeadm marks it.
node_by_kubeadm() {
	sed -i 's#^metadata: {#&annotations: {kubeadm.kubernetes.io/etcd.advertise-client-urls: x}, #' \
		"$NODE/etc/kubernetes/manifests/etcd.yaml"
}

# node_start [ETCD-FLAG...]
node_start() {
	node_prepare "$@"
	etcd_start
	sshd_start
}

# node_restorable [API-SERVER-FLAG...]: after node_start; what else a restore's checks ask for.
node_restorable() {
	ln -s /bin/true "$NODE/bin/systemctl" # a kubelet that runs
	ln -s "$NODE_ETCD/etcdutl" "$NODE/bin/"
	node_manifest kube-apiserver v1.37.2 --advertise-address=10.0.0.1 \
		"--etcd-servers=https://127.0.0.1:$ETCD_PORT" "$@"
}

# node_with_keys: after node_start; what else the control plane's files must have.
node_with_keys() {
	echo planted-key | tee "$NODE"/pki/sa.{key,pub} >/dev/null
	node_manifest kube-apiserver v1.37.2 "--etcd-servers=https://127.0.0.1:$ETCD_PORT" \
		"--client-ca-file=$NODE/pki/ca.crt" "--service-account-key-file=$NODE/pki/sa.pub" \
		"--service-account-signing-key-file=$NODE/pki/sa.key"
}

# node_door BYTES cut|hang [RATE]: sets $DOOR, a port that leads to the node's sshd until so many
# bytes have passed.  $WORK/door.log then says "reached".  RATE: bytes a second.
node_door() {
	DOOR=$(free_port)
	node_known "$DOOR"
	background "$WORK/door.log" e2e/servers/door.py "$DOOR" "$SSH_PORT" "$@"
	wait_for 30 "the door" grep -q listening "$WORK/door.log"
}
