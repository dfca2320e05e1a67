# Turns the cluster of kind/up into one whose etcd is no static pod of the control planes.
# Needs lib/base and lib/kind, and not bats.
# shellcheck disable=SC2154 # kind_up sets the variables

MANIFESTS=/etc/kubernetes/manifests

# install_unit HOST: etcd.service, as /root/etcd.yaml there has it.  As with kubespray, the
# settings are in /etc/etcd.env.  It runs as the user etcd.
install_unit() {
	docker cp "$ETCD_BIN" "$1:/opt/etcd" >/dev/null
	docker exec -i "$1" bash -e <<-'SCRIPT'
		id etcd &>/dev/null || useradd --system --no-create-home etcd
		mkdir -p /etc/ssl/etcd
		cp /etc/kubernetes/pki/etcd/{ca.crt,server.*,peer.*} /etc/ssl/etcd/
		sed -n 's|/etc/kubernetes/pki|/etc/ssl|; s/^    - --\([a-z-]*\)=/\1 /p' /root/etcd.yaml |
			while read -r flag value; do
				flag=${flag//-/_}
				echo "ETCD_${flag^^}=$value"
			done >/etc/etcd.env
		printf '%s\n' '[Service]' Type=notify User=etcd EnvironmentFile=/etc/etcd.env \
			ExecStart=/opt/etcd/etcd Restart=always RestartSec=1 \
			'[Install]' WantedBy=multi-user.target >/etc/systemd/system/etcd.service
		chmod 755 /opt/etcd
		chown -R etcd: /etc/ssl/etcd /var/lib/etcd
		systemctl enable --quiet etcd
		systemctl start --no-block etcd
	SCRIPT
}

end_etcd_pods() {
	on_all "cp $MANIFESTS/kube-apiserver.yaml /root/ && mv $MANIFESTS/etcd.yaml /root/"
	on_all 'while pkill -KILL -x etcd; do sleep 0.5; done'
}

# use_etcd_at ADDRESS...: the API servers get these for their --etcd-servers.
use_etcd_at() {
	local servers
	servers=$(printf 'https://%s:2379,' "$@")
	on_all "sed 's|--etcd-servers=.*|--etcd-servers=${servers%,}|' /root/kube-apiserver.yaml \
		>/root/new.yaml && mv /root/new.yaml $MANIFESTS/kube-apiserver.yaml
		pkill -KILL -x kube-apiserver; true"
	wait_for 300 "the API servers" api_ready
	wait_for 60 "etcd's pods to go" k -n kube-system delete pod -l component=etcd --force
	wait_for 120 "the API servers' pods" apiserver_pods_use "${servers%,}"
}

apiserver_pods_use() {
	[[ $(k -n kube-system get pods -l component=kube-apiserver -o yaml |
		grep -cF -- "--etcd-servers=$1") = $(node_names | wc -l) ]]
}

# etcd_to_units: on the control planes.  etcd_to_pods undoes it.
etcd_to_units() {
	local node addresses=()
	end_etcd_pods
	for node in $(node_names); do
		install_unit "$node"
		addresses+=("$(address_of "$node")")
	done
	use_etcd_at "${addresses[@]}"
}

etcd_to_pods() {
	on_all "systemctl disable --quiet etcd; systemctl stop --no-block etcd; pkill -KILL -x etcd
		rm -rf /opt/etcd /etc/etcd.env /etc/ssl/etcd /etc/systemd/system/etcd.service*
		systemctl daemon-reload; chown -R root: /var/lib/etcd
		mv /root/{etcd,kube-apiserver}.yaml $MANIFESTS/; pkill -KILL -x kube-apiserver; true"
	# A kubelet that could not create a mirror pod would not try again for over a minute.
	wait_for 300 "the API servers" api_ready
	on_all 'systemctl restart kubelet'
}

# --- hosts of their own.  There is no way back: the cluster is deleted afterwards.

ETCD_HOSTS=(etcd-{1,2,3})
host_address() {
	docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"
}
remove_etcd_hosts() { docker rm -fv "${ETCD_HOSTS[@]}" >/dev/null 2>&1; }

# start_host NAME: a machine like the nodes, whose host key the plugin knows.
start_host() {
	docker run -dt --name "$1" --hostname "$1" --privileged --cgroupns private \
		--network "${KIND_EXPERIMENTAL_DOCKER_NETWORK:-kind}" \
		--tmpfs /tmp --tmpfs /run --volume /var \
		"$(docker inspect -f '{{.Config.Image}}' "$FIRST_NODE")" >/dev/null
	wait_for 60 "sshd on $1" on "$1" 'systemctl is-active ssh'
	on "$1" 'cat /etc/ssh/ssh_host_*_key.pub' | sed "s/^/$(host_address "$1") /" >>"$KNOWN_HOSTS"
}

# make_member HOST INITIAL-CLUSTER: its certificates, /root/etcd.yaml, and its data.
make_member() {
	local address
	address=$(host_address "$1")
	on "$FIRST_NODE" 'tar -cP /etc/kubernetes/pki/etcd /root/etcd.yaml /root/moved.db' |
		docker exec -i "$1" tar -xP
	docker cp "$ETCD_BIN/etcdutl" "$1:/root/" >/dev/null
	on "$1" "set -e; cd /etc/kubernetes/pki/etcd
		for name in server peer; do
			openssl req -x509 -key \$name.key -CA ca.crt -CAkey ca.key -subj /CN=$1 \
				-addext subjectAltName=IP:$address,IP:127.0.0.1 \
				-addext basicConstraints=CA:FALSE -out \$name.crt
		done
		sed -i 's/\b$(address_of "$FIRST_NODE")\b/$address/g; s/--name=.*/--name=$1/
			s|--initial-cluster=.*|--initial-cluster=$2|' /root/etcd.yaml
		/root/etcdutl snapshot restore /root/moved.db --name $1 --data-dir /var/lib/etcd \
			--initial-cluster $2 --initial-advertise-peer-urls https://$address:2380 2>/dev/null"
}

# install_pod HOST: a kubelet without an API runs it, as in kubeadm's guide to external etcd.
install_pod() {
	on "$1" "mkdir -p /var/lib/kubelet /etc/systemd/system/kubelet.service.d
		printf '%s\n' '[Service]' ExecStart= \
			'ExecStart=/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml' \
			>/etc/systemd/system/kubelet.service.d/20-etcd-service-manager.conf
		echo '{apiVersion: kubelet.config.k8s.io/v1beta1, kind: KubeletConfiguration,
			authentication: {anonymous: {enabled: false}, webhook: {enabled: false}},
			authorization: {mode: AlwaysAllow}, cgroupRoot: /kubelet, failSwapOn: false,
			failCgroupV1: false, imageGCHighThresholdPercent: 100, staticPodPath: $MANIFESTS,
			evictionHard: {nodefs.available: 0%, imagefs.available: 0%}}' |
			tr -d '\t' | sed '1s/^/# YAML\n/' >/var/lib/kubelet/config.yaml
		mv /root/etcd.yaml $MANIFESTS/; systemctl daemon-reload; systemctl restart kubelet"
}

# etcd_to_hosts install_unit|install_pod: three members there, and two control planes.
etcd_to_hosts() {
	local host initial='' addresses=()
	for host in "${ETCD_HOSTS[@]}"; do
		start_host "$host"
		addresses+=("$(host_address "$host")")
		initial+=,$host=https://${addresses[-1]}:2380
	done
	k delete node "$THIRD_NODE"
	k -n kube-system delete pod --field-selector "spec.nodeName=$THIRD_NODE" --force
	on "$THIRD_NODE" 'systemctl stop kubelet'
	etcdctl_on "$FIRST_NODE" snapshot save /var/lib/etcd/moved.db
	docker kill "$THIRD_NODE"
	export NODES=${NODES%,*}
	end_etcd_pods
	on "$FIRST_NODE" 'mv /var/lib/etcd/moved.db /root/'
	for host in "${ETCD_HOSTS[@]}"; do make_member "$host" "${initial#,}"; done
	for host in "${ETCD_HOSTS[@]}"; do "$1" "$host"; done
	use_etcd_at "${addresses[@]}"
}
