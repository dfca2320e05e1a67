# What the benchmarks on a real cluster share.  Sourced at the top of the repository, with $PLUGIN.
# shellcheck disable=SC2154

. e2e/lib/base.bash
. e2e/lib/kind.bash
CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/kubectl-etcd-backup
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
export XDG_STATE_HOME=$work/state

controllers_lead() {
	local renewed
	renewed=$(k -n kube-system get lease kube-controller-manager -o 'jsonpath={.spec.renewTime}')
	[[ $renewed > $(date -u -d '-5 sec' +%FT%T) ]]
}

settle() {
	wait_for 300 "the API" api_ready
	wait_for 300 "the controllers" controllers_lead
	sleep 15 # kubelet's housekeeping and a quiet processor
}

# measure NAME COMMAND...: prints how long the API was down, the whole time, and the peak memory
measure() {
	local name=$1 probe from whole
	shift
	e2e/bench/probe >"$work/down" &
	probe=$!
	sleep 3
	from=$EPOCHREALTIME
	python3 - "$work" "$@" >"$work/rss" <<'P' || { tail -n 5 "$work/err"; kill $probe; return 1; }
import resource, subprocess, sys
out, err = (open(f"{sys.argv[1]}/{name}", "w") for name in ("out", "err"))
status = subprocess.call(sys.argv[2:], stdin=subprocess.DEVNULL, stdout=out, stderr=err)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss // 1024)
sys.exit(status)
P
	whole=$(bc <<<"$EPOCHREALTIME - $from")
	sleep 2
	kill $probe
	wait $probe || true
	printf '%-16s API down %6s s   whole %6.1f s   peak memory %4s MiB\n' \
		"$name" "$(<"$work/down")" "$whole" "$(<"$work/rss")"
	grep -IhE '^ +[0-9.]+ |^restored' "$work/err" "$work/out" | sed 's/^/      /' || true
	cat "$work/down" >>"$work/down-$name"
	echo "$whole" >>"$work/whole-$name"
}

forget_runs() { on_all 'rm -rf /var/lib/etcd/.before-* /etc/kubernetes/etcd-backup'; }

# ours LABEL: a restore of $work/LABEL.db
ours() {
	measure "ours-$1" "$PLUGIN" restore "$work/$1.db" --yes
	forget_runs
}

ratio() { bc <<<"scale=2; $1 / $2"; }
# median KIND NAME: of the figures in $work/KIND-NAME
median() { sort -n "$work/$1-$2" | awk '{ v[NR] = $1 } END { print v[int((NR + 1) / 2)] }'; }

# compare KIND NAME OTHER: prints their medians, and the ratio
compare() {
	local one other
	one=$(median "$1" "$2") other=$(median "$1" "$3")
	printf '%s: %s %.1f, %s %.1f, ratio %s\n' "$1" "$2" "$one" "$3" "$other" \
		"$(ratio "$one" "$other")"
}

# build_of COMMIT: prints the path of its program, which is built once
build_of() {
	local directory
	directory=$CACHE/bench-$(git rev-parse --short "$1^{commit}") || return
	if [ ! -x "$directory/build/kubectl-etcd_backup" ]; then
		mkdir -p "$directory"
		git archive "$1" | tar -x -C "$directory"
		make -C "$directory" --no-print-directory -j2 all >"$work/build.log" 2>&1 ||
			{ tail -n 20 "$work/build.log" >&2; return 1; }
	fi
	echo "$directory/build/kubectl-etcd_backup"
}

# The laptop is a container on the nodes' network.  Only its network namespace is used.
start_laptop() {
	local peer tbf=(root tbf rate "$RATE" burst 64kb latency 50ms)
	docker run -d --name laptop --network kind --entrypoint sleep \
		"$(docker inspect -f '{{.Config.Image}}' "$FIRST_NODE")" infinity >/dev/null
	LAPTOP=$(docker inspect -f '{{.State.Pid}}' laptop)
	peer=$(ip -o link |
		sed -n "s/^$(docker exec laptop cat /sys/class/net/eth0/iflink): \([^@]*\).*/\1/p")
	tc qdisc add dev "$peer" "${tbf[@]}"
	nsenter -n -t "$LAPTOP" tc qdisc add dev eth0 "${tbf[@]}"
	sed "s|server: .*|server: https://$(address_of "$FIRST_NODE"):6443|" "$KUBECONFIG" \
		>"$work/kubeconfig"
}
line_bytes() { awk '$1 == "eth0:" { printf "%.0f\n", $2 + $10 }' "/proc/$LAPTOP/net/dev"; }
