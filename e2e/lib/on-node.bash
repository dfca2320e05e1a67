# The program on a control plane itself, and the harm that needs a restart of its pods.
# shellcheck disable=SC2154 # lib/test and lib/cluster set the variables

# install_on NODE: $RELEASE if that names a self-contained binary, or else this machine's build.
install_on() {
	local program=$BUILD/kubectl-etcd_backup target=/usr/local/bin/kubectl-etcd_backup
	[[ -z ${RELEASE:-} ]] || { docker exec -i "$1" install /dev/stdin $target <"$RELEASE"; return; }
	need_built kubectl-etcd_backup
	{ echo "$program" && ldd "$program" | grep -o '/[^ ]*'; } |
		tar -chPT - --transform 's|.*/||' | docker exec -i "$1" tar -x --one-top-level=/opt/p
	printf '#!/bin/sh\nexec /opt/p/ld-* --library-path /opt/p /opt/p/kubectl-* "$@"\n' |
		docker exec -i "$1" install /dev/stdin $target
}

# there ARGUMENT...: the program as root on the first node.
there() { docker exec "$FIRST_NODE" timeout 600 kubectl-etcd_backup "$@" 3>&-; }

# there_agreeing ARGUMENT...: the same on a terminal, at which each plan is confirmed.
there_agreeing() {
	local name
	name=$(on "$FIRST_NODE" "sed -n 's/^ *cluster: //p' /etc/kubernetes/admin.conf")
	printf '%s\n' "$name"{,,} | docker exec -i -e TERM=dumb "$FIRST_NODE" \
		timeout 600 script -qec "kubectl-etcd_backup $*" /dev/null 3>&- | tr -d '\r'
	return "${PIPESTATUS[1]}"
}

# while_down NODE SCRIPT: runs it while kubelet and the control plane's pods are stopped.
while_down() {
	on "$1" "systemctl stop kubelet
		while pkill -KILL -x 'etcd|kube-[asc].*' 2>/dev/null; do sleep 0.2; done
		cd /etc/kubernetes && { $2; } && systemctl start kubelet"
}

# change_address NODE ADDRESS: it must be in the same network.  Updates $NODES.
change_address() {
	local old
	old=$(address_of "$1")
	while_down "$1" "route=\$(ip route show default)
		mask=\$(ip -4 -o address show eth0 | grep -o '/[0-9]*')
		ip -4 address flush eth0 && ip address add $2\$mask dev eth0 && ip route replace \$route"
	NODES=${NODES/$1=$old/$1=$2}
}
