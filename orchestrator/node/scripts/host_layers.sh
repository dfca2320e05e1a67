#!/bin/sh
# host_layers NODE DATA-DIR: what lies below the static pods.  Each line has a topic, two words and
# a quotation.  The journal is read only for what does not run.
#
#   clock SECONDS -                     disk DIRECTORY full|read-only LINE
#   name HOST-NAME NODE-NAME LINE       runtime UNIT STATE LINE
#   kubelet kubelet STATE LINE          pod NAME runs|ended LINE
#   lease NAME -                        (that controller holds the Lease of its name)
log() { journalctl --quiet --no-pager --output cat "$@" 2>/dev/null; }

# unit TOPIC UNIT: a unit that keeps failing is active for a moment after each restart.
unit() {
	state=$(systemctl is-active "$2" 2>/dev/null) fatal='command failed|level=fatal|^(F[0-9]{4} |Error: |containerd: )'
	if [ "$state" = active ] && [ "$(systemctl show --value -p NRestarts "$2")" != 0 ]; then
		log --since -10s "UNIT=$2.service" | grep -q 'Scheduled restart' && state=restarting
	fi
	case $state in
	'') ;;
	active) echo "$1 $2 active" ;;
	inactive) echo "$1 $2 $state $(log -n 5 "UNIT=$2.service" | grep -v Consumed | tail -n 1)" ;;
	*) echo "$1 $2 $state $({ log -n 1 -u "$2" && log -n 300 -u "$2" | grep -aE "$fatal"; } | tail -n 1)" ;;
	esac
}

echo "clock $(date +%s) -"
for d in "$2" /var/lib/kubelet /var/lib/containerd; do
	[ -d "$d" ] || continue
	[ -w "$d" ] || echo "disk $d read-only $(log -k -n 500 | grep -aiE 'read-only|I/O error' | tail -n 1)"
	# etcd needs 64 MB for each file of its WAL, and as root it may use the reserved blocks
	stat -f -c '%f %S %c %d' "$d" | while read -r blocks size inodes free; do
		[ $((blocks * size)) -ge 64000000 ] && { [ "$inodes" = 0 ] || [ "$free" -gt 0 ]; } && continue
		echo "disk $d full $(log -n 2000 | grep -ai 'no space left' | tail -n 1)"
	done
done

pods=
for p in etcd kube-apiserver kube-controller-manager kube-scheduler; do
	[ ! -e "/etc/kubernetes/manifests/$p.yaml" ] || pods="$pods $p"
done
[ "$pods" ] || exit 0

read -r name </proc/sys/kernel/hostname
[ "$name" = "$1" ] || log -u kubelet --since -1min | grep -a 'same name as the requesting node' | tail -n 1 |
	sed -n "s/.*system:node:\([-.a-z0-9]*\).*/name $name \1 &/p"
for runtime in crio cri-docker containerd; do
	grep -qs "/$runtime.*\.sock" /var/lib/kubelet/kubeadm-flags.env /var/lib/kubelet/*config.yaml && break
done
[ "$(systemctl show --value -p LoadState "$runtime" 2>/dev/null)" = not-found ] || unit runtime "$runtime"
unit kubelet kubelet

running=$(pgrep -lx 'etcd|kube-apiserver|kube-controller|kube-scheduler')
for p in $pods; do
	case $running in
	*" ${p%-manager}"*) echo "pod $p runs" ;;
	*) echo "pod $p ended $(log -u kubelet --since -6min -n 3000 |
		grep -aE "Error syncing pod.*pod=\"kube-system/$p-($1|$name)\"" | tail -n 1)" ;;
	esac
	case $p in
	*-manager | *-scheduler)
		grep -qE 'leader-elect=false|leader-elect-resource-name|--config' "/etc/kubernetes/manifests/$p.yaml" ||
			echo "lease $p -"
		;;
	esac
done
