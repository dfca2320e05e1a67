# Three nodes of servers/node, which must be loaded, too.  Their members are one cluster, without
# TLS.  The node cp-N has the address 127.0.0.2N, and its files are in $MEMBERS/N.
# needs: nftables
# shellcheck disable=SC2154 # lib/test sets $ETCD

NODES=cp-1=127.0.0.21,cp-2=127.0.0.22,cp-3=127.0.0.23

on_members() { plugin "$1" --nodes $NODES "${@:2}"; }

client_url() { echo "http://127.0.0.2$1:$((SSH_PORT + $1))"; }
peer_url() { echo "http://127.0.0.2$1:$((SSH_PORT + 3 + $1))"; }

# member N ARGUMENT...: etcdctl for that member.
member() { "$ETCD/etcdctl" --endpoints "$(client_url "$1")" --command-timeout 30s "${@:2}"; }

# member_start N [FLAG...]
member_start() {
	local flags
	mapfile -t flags <"$MEMBERS/$1/etcd.flags"
	# member_cut_off tells the members apart by their groups
	background "$MEMBERS/$1/etcd.log" setpriv --regid $((SSH_PORT + $1)) --keep-groups \
		"$ETCD/etcd" "${flags[@]}" "${@:2}"
	echo "$PID" >"$MEMBERS/$1/etcd.pid"
}

# member_stop N...: in an orderly way, so that their databases have all that they have applied.
member_stop() {
	local i
	for i; do
		kill "$(<"$MEMBERS/$i/etcd.pid")" || continue
		wait "$(<"$MEMBERS/$i/etcd.pid")" || true
	done
}

members_serve() {
	local i
	for i; do wait_for 120 "etcd on cp-$i" member "$i" endpoint health --command-timeout 2s; done
}

members_start() {
	local i flags
	need_etcd "$ETCD"
	MEMBERS=$(mktemp -d /var/lib/etcd-backup-test.XXXXXX)
	defer rm -rf "$MEMBERS"
	SSH_PORT=$(free_port 8)
	export MEMBERS SSH_PORT
	for i in 1 2 3; do
		NODE=$MEMBERS/$i
		mkdir -p "$NODE"/{bin,etc/kubernetes/manifests,etc-work}
		flags=("--name=cp-$i" "--data-dir=$NODE/etcd-data"
			"--initial-cluster=cp-1=$(peer_url 1),cp-2=$(peer_url 2),cp-3=$(peer_url 3)"
			--{advertise,listen}-client-urls="$(client_url $i)"
			--{initial-advertise,listen}-peer-urls="$(peer_url $i)")
		printf '%s\n' "${flags[@]}" >"$NODE/etcd.flags"
		node_manifest etcd "${ETCD##*-}-0" "${flags[@]}"
		node_manifest kube-apiserver v1.37.2 "--advertise-address=127.0.0.2$i" \
			"--secure-port=$((SSH_PORT + 7))" "--etcd-servers=$(client_url $i)"
		ln -s /bin/true "$NODE/bin/systemctl" # a kubelet that runs
		ln -s "$ETCD/etcdutl" "$NODE/bin/"
		((i == 1)) || cp "$MEMBERS/$((i - 1))"/{user,user.pub,known_hosts} "$NODE"
		SSH_HOST=127.0.0.2$i sshd_start
		member_start $i
	done
	members_serve 1 2 3
	member 1 put /registry/configmaps/kube-system/kubeadm-config x
}

# member_cut_off N: its peer connections break, in both directions, until the test ends.
member_cut_off() {
	local table=etcd_backup_test_$SSH_PORT
	defer nft delete table inet "$table"
	nft -f - <<-N
		table inet $table {
			chain out {
				type filter hook output priority 0
				tcp dport $((SSH_PORT + 3 + $1)) reject with tcp reset
				meta skgid $((SSH_PORT + $1)) tcp dport $((SSH_PORT + 4))-$((SSH_PORT + 6)) reject
			}
		}
	N
	wait_for 60 "cp-$1 without a leader" has_no_leader "$1"
}
has_no_leader() { member "$1" endpoint status -w json | jq '.[0].Status.leader' | grep -x null; }
