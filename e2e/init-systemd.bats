# `init` with an SFTP store, whose units then run on a machine of their own.  Last, that machine
# becomes a rehearsal copy while the real cluster runs.  Each test builds on the one before.
# bats file_tags=long

load lib/test
load lib/kind
load lib/blank
load lib/on-node

export KIND_CLUSTER=units

setup_file() {
	export KUBECONFIG=$SHARED/kubeconfig
	kind/blank --down
	defer kind/blank --down
	blank_up real backup
	on_all 'echo $(hostname -I | cut -d " " -f 1) api.test >>/etc/hosts'
	kubeadm_init real api.test:6443
	wait_for 180 "the mirror pods" k get -n kube-system pod/{etcd,kube-apiserver}-real
}

setup() { export XDG_CONFIG_HOME=$SHARED/config; }

# give FILE NAME: for the units.
give() { docker exec -i backup install -m 600 /dev/stdin "/etc/etcd-backup/$2" <"$1"; }
stored() { on backup 'find ~ops/store -type f -printf "%p %s %T@\n" | sort'; }
is_archived() { plugin history configmap/later -n default | grep -i create; }

@test "the units of init save and archive to an SFTP server, if its advice is followed" {
	run -3 plugin init "sftp://ops@$(address_of backup)/~/store" --kit "$SHARED/kit" --yes
	install_on backup
	on backup 'mv /usr/local/bin/kubectl-etcd_backup /usr/bin/'
	tar -C "$XDG_CONFIG_HOME"/*/*-systemd -c etc | docker exec -i backup tar -x -C /opt
	on backup 'cp -ri /opt/etc /'
	give "$KUBECONFIG" kubeconfig
	give "$SSH_KEY" id_ed25519
	give "$KNOWN_HOSTS" known_hosts
	defer on backup 'journalctl -u "etcd-backup-*" -o cat'
	on backup "set -e; $(sed -n 's/^  sudo systemctl/systemctl/p' <<<"$output")"
	on backup 'systemctl is-active etcd-backup-save.timer'
	assert [ "$(plugin list -o name | wc -l)" -ge 2 ]
	put_configmap later 1
	wait_for 120 "the WAL in the store" is_archived
	plugin status
}

@test "a rehearsal and a drill on it neither write to the store nor reach the real node" {
	local copy before
	copy=backup=$(address_of backup)
	on backup 'systemctl stop "etcd-backup-*"'
	before=$(stored && cat "$XDG_CONFIG_HOME"/*/config.yaml)
	run -1 plugin rebuild latest --rehearsal --nodes "$copy" --yes
	assert_output --partial 'use hosts that cannot reach it'
	on backup "iptables -I OUTPUT -d $(address_of real) -j REJECT"
	on real 'iptables -t raw -A PREROUTING -i eth0 -p tcp --syn -j ACCEPT'

	plugin rebuild --at last --rehearsal --nodes "$copy" --yes
	plugin drill latest --nodes "$copy"
	on backup 'kubectl --kubeconfig /etc/kubernetes/admin.conf get configmap later'
	assert_equal "$(stored && cat "$XDG_CONFIG_HOME"/*/config.yaml)" "$before"
	run -0 on real 'iptables-save -t raw -c'
	assert_line --partial '[0:0] -A PREROUTING'
}
