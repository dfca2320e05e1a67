# Faults above and below etcd on the real cluster: `recover` names each, and its advice ends it.
# bats file_tags=long

load lib/test
load lib/cluster

MANIFESTS=/etc/kubernetes/manifests

setup() {
	need_cluster
	says '^The cluster works'
}

look() { on_nodes recover --dry-run=client &>"$WORK/said" || true; grep -E "$1" "$WORK/said"; }

# says REGEX: waits until `recover` prints such a line; $output has all that it has printed.
says() {
	wait_for 180 "\"$1\"" look "$1" || fail "$(<"$WORK/said")"
	run cat "$WORK/said"
	echo "$output" >&2
}

follow_advice() {
	on "$1" "$(sed -n 's/^hint: .*[Oo]n \(that node\|each control plane\): //p' "$WORK/said")"
}

# edit_on NODE FILE SED-SCRIPT: until the test ends.
edit_on() {
	change_on "$1" "cp $2 /root/unedited && sed '$3' /root/unedited >$2" "cp /root/unedited $2"
}

@test "a stopped runtime is named before the kubelet that needs it" {
	change_on "$THIRD_NODE" 'systemctl stop containerd kubelet' 'systemctl start containerd kubelet'
	says "on $THIRD_NODE, containerd is stopped"
	follow_advice "$THIRD_NODE"
	says "on $THIRD_NODE, kubelet is stopped"
	follow_advice "$THIRD_NODE"
	says '^The cluster works'
}

@test "a kubelet that keeps failing is quoted" {
	edit_on "$THIRD_NODE" /var/lib/kubelet/config.yaml '$a maxPods: -1'
	on "$THIRD_NODE" 'systemctl restart kubelet'
	says "evidence +$THIRD_NODE: .*maxPods"
}

@test "a full disk is named" {
	change_on "$THIRD_NODE" 'mount -t tmpfs -o size=1M none /var/lib/containerd' \
		'umount /var/lib/containerd'
	says 'the file system of /var/lib/containerd is full'
}

@test "a missing image is named" {
	edit_on "$THIRD_NODE" $MANIFESTS/kube-scheduler.yaml \
		's/image: .*/&-none/; s/IfNotPresent/Never/'
	says 'the image of kube-scheduler is missing'
}

@test "a new host name is named" {
	change_on "$THIRD_NODE" 'hostname renamed; systemctl restart kubelet' \
		"hostname $THIRD_NODE; systemctl restart kubelet"
	says "the host name is renamed, but kubelet's certificate is for $THIRD_NODE"
}

@test "schedulers that do not renew their Lease, or keep ending, are named" {
	defer on_all 'pkill -CONT -x kube-scheduler; true'
	on_all 'pkill -STOP -x kube-scheduler; true'
	says 'no kube-scheduler leads'
	on_all 'pkill -CONT -x kube-scheduler; true'
	for node in $(node_names); do
		edit_on "$node" $MANIFESTS/kube-scheduler.yaml 's/--leader-elect=true/--no-such-flag/'
	done
	says 'evidence .*it has ended: .*no-such-flag'
}

@test "a leader with other data is replaced from the majority" {
	local db=/var/lib/etcd/member/snap/db leader
	defer drop_broken_cluster
	defer delete configmap/price
	put_configmap price 100-euros
	leader=$(on_nodes status -o json | jq -r '.members[] | select(.role == "leader").node')
	sleep 8 # etcd no longer writes that page
	on "$leader" "for at in \$(grep -abo 100-euros $db | cut -d : -f 1); do
		printf 9 | dd of=$db bs=1 seek=\$at conv=notrunc status=none; done"
	run -0 on_nodes recover --yes
	assert_line --regexp "^ +repair .* repair node $leader "
	wait_for 60 "members that agree" members_agree
	assert_equal "$(configmap price)" 100-euros
}
