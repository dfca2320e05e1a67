# Nothing leaves the nodes of a kind cluster, for e2e/kind-drill.  Needs lib/base and lib/kind.
#
# A node may send packets to the containers of its own cluster, and answer connections that this
# machine has opened.  Nothing else gets out, of the node or of its pods, IPv4 or IPv6.  Nor do
# docker's name servers answer, for they would ask others.  The rules are in the nodes' table
# mangle: no ACCEPT that kube-proxy or a CNI puts into another table lets a packet past them.
# shellcheck disable=SC2154

egress_port=$(free_port)

# block_egress: on every node, now and whenever it boots, before anything of Kubernetes runs there
block_egress() {
	local form='{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}} {{slice .Name 1}}'
	local hosts machine node
	hosts=$(docker ps -q --filter "label=io.x-k8s.kind.cluster=$CLUSTER" |
		xargs docker inspect --format "$form") # the load balancer, too
	machine=$(docker inspect --format '{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}' \
		"$FIRST_NODE")
	for node in $(node_names); do
		docker exec -i "$node" sh -es <<-E || return 1
			cat >/usr/local/sbin/wall <<'W'
			#!/bin/sh -e
			echo '$hosts' >>/etc/hosts
			iptables-restore --noflush <<'R'
			*mangle
			:WALL - [0:0]
			$(awk '{ print "-A WALL -d " $1 " -j RETURN" }' <<<"$hosts")
			-A WALL -d $machine -m conntrack --ctdir REPLY -j RETURN
			-A WALL -j DROP
			-I POSTROUTING -o eth0 -j WALL
			-I INPUT -d 127.0.0.11 -j DROP
			COMMIT
			R
			ip6tables-restore --noflush <<'R'
			*mangle
			-I POSTROUTING -o eth0 -j DROP
			COMMIT
			R
			W
			chmod 755 /usr/local/sbin/wall
			cat >/etc/systemd/system/wall.service <<'U'
			[Unit]
			Before=containerd.service kubelet.service
			[Service]
			Type=oneshot
			RemainAfterExit=yes
			ExecStart=/usr/local/sbin/wall
			[Install]
			RequiredBy=containerd.service kubelet.service
			U
			systemctl enable -q --now wall.service
		E
	done
}

# outside_up: this machine listens at all of its addresses, in a container of the node's image,
# which has socat.  outside_down: no more
outside_up() {
	outside_down # of a drill that was killed
	docker run -d --rm --name "$CLUSTER-outside" --network host --entrypoint sh \
		"$(docker inspect --format '{{.Config.Image}}' "$FIRST_NODE")" \
		-c "socat TCP6-LISTEN:$egress_port,ipv6only=1,fork /dev/null &
			exec socat TCP4-LISTEN:$egress_port,fork /dev/null" >/dev/null
	wait_for 20 "a listener on this machine" outside_answers
}
outside_answers() { timeout 2 bash -c ": </dev/tcp/127.0.0.1/$egress_port" 2>/dev/null; }
outside_down() { docker rm -f "$CLUSTER-outside" >/dev/null 2>&1 || true; }

# ways_out: a line for each node, and for each pod that has a network of its own: "NODE node|pod
# reaches ...": this machine's addresses and docker's name server, or nothing.
ways_out() {
	local node there
	there="$(hostname -I | xargs -n 1 printf "%s/$egress_port ") 127.0.0.11/53"
	for node in $(node_names); do
		docker exec -i "$node" bash -s "$node" "$there" <<'E' || return 1
there=$2
from() { # WHO COMMAND...
	local who=$1 to found
	shift
	found=$(for to in $there; do
		"$@" timeout 2 bash -c ": </dev/tcp/$to" 2>/dev/null && echo "$to" &
	done; wait)
	echo "$who reaches" ${found:-nothing}
}
for pid in $(lsns -nt net -o PID); do # one process of each network
	if [ "$pid" = 1 ]; then from "$1 node" &
	elif nsenter -t "$pid" -n true; then from "$1 pod" nsenter -t "$pid" -n & fi
done
wait
E
	done
}

# ways open|closed node|pod: so it is for every node and every pod; and one of that kind has
# tried, and there was somebody to connect to
ways() {
	local seen
	outside_answers || { echo "the listener on this machine does not answer" >&2; return 1; }
	seen=$(ways_out) || return 1
	echo "$seen" >&2
	awk -v want="$1" -v kind="$2" '{ tried[$2] = 1 }
		{ if (($4 == "nothing" ? "closed" : "open") != want) other = 1 }
		END { exit other || !tried[kind] }' <<<"$seen"
}
