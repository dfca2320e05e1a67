# For tests on the real cluster.  e2e/run-tests runs the files that load this one at a time.
# A long file that spoils its cluster exports KIND_CLUSTER=second, and deletes that at its end.  It
# can then run beside the others.
# A test leaves the cluster working, and defers the undoing of whatever it breaks.
# needs: docker
# shellcheck disable=SC2154 # kind_up sets $NODES

load lib/kind

# need_cluster: for setup_file.  A working cluster, without the traces of earlier runs, and
# without workers: lib/applications adds those.
need_cluster() {
	# On one network, a cluster could take the address of another's node while that reboots.
	[[ ${KIND_CLUSTER:-} != second ]] || export KIND_EXPERIMENTAL_DOCKER_NETWORK=kind-second
	WORKERS=0 kind_up
	forget_runs
	cluster_settles
}

forget_runs() {
	on_all 'rm -rf /etc/kubernetes/etcd-backup /etc/kubernetes/manifests/etcd-backup-* \
		/var/lib/etcd/.{before,stray,restoring,snapshot,removed}-*'
}

cluster_settles() {
	wait_for 300 "the API servers" api_ready
	wait_for 120 "etcd's pods in the API" etcd_pods_listed
}

# cluster_works: after an outage, kubelet restarts the controllers with a delay.
cluster_works() { wait_for 360 "a cluster without alarms" on_nodes status --profile none; }

# drop_broken_cluster: to be deferred by a test that cannot undo its harm if it fails half-way.
# The next need_cluster then makes a new cluster.
drop_broken_cluster() {
	[[ -z ${BATS_TEST_COMPLETED:-} ]] || return 0
	on_all 'hostname; find /var/lib/etcd /etc/kubernetes/{manifests,etcd-backup} -maxdepth 2; true'
	if [[ -n $(leftovers) ]] || ! wait_for 60 "the API servers" api_ready; then kind/down 3>&-; fi
}

# on_nodes COMMAND ARGUMENT...: the plugin, which need not ask the API where the nodes are.
on_nodes() { plugin "$1" --nodes "$NODES" "${@:2}"; }

# change_on NODE SCRIPT UNDO: runs SCRIPT there now, and UNDO when the test ends.
change_on() {
	defer on "$1" "$3"
	on "$1" "$2"
}

# change_file NODE FILE SCRIPT: runs SCRIPT there; the file is put back when the test ends.
change_file() {
	on "$1" "cp -a $2 /root/kept-${2##*/}"
	change_on "$1" "$3" "cp -a /root/kept-${2##*/} $2"
}

# expire_certificate NODE NAME: until the test ends.
expire_certificate() {
	change_file "$1" "/etc/kubernetes/pki/$2.crt" "cd /etc/kubernetes/pki
		openssl req -new -key $2.key -subj /CN=expired |
			openssl x509 -req -CA ca.crt -CAkey ca.key -days -1 -out $2.crt"
}

# mount_data NODE: until the test ends, etcd's data directory there is a file system of 900 MiB.
# The file `ballast` may fill it.
mount_data() {
	defer cluster_settles
	defer without_etcd "$1" 'rm -f /var/lib/etcd/ballast
		cp -a /var/lib/etcd /root/data && umount /var/lib/etcd &&
		rm -rf /var/lib/etcd && mv /root/data /var/lib/etcd'
	without_etcd "$1" 'mv /var/lib/etcd /root/data && mkdir /var/lib/etcd &&
		mount -t tmpfs -o size=900m,mode=0700 tmpfs /var/lib/etcd &&
		cp -a /root/data/. /var/lib/etcd/ && rm -r /root/data'
	wait_for 300 "three members" members_agree
	cluster_settles
}

# run_of: prints the run whose old data the plugin's last lines, in $output, offer to clean.
run_of() { sed -n 's/^To .*: kubectl etcd-backup runs clean //p' <<<"$output" | grep .; }

# reach STEP: the plugin that writes $WORK/log, with -v1, has begun that step.
reach() {
	wait_for 300 "step $1" grep -q " step [0-9/]* $1\$" "$WORK/log" || fail "$(<"$WORK/log")"
}

# locking_run: prints the run that holds the lock of a node.
locking_run() {
	on_all 'cut -d " " -f 2 /etc/kubernetes/etcd-backup/lock 2>/dev/null; true' | sort -u | grep .
}

assert_nothing_left() { assert_equal "$(leftovers)" ''; }

# assert_new_pods_run: schedulers, controllers and kubelets all work.
assert_new_pods_run() {
	local name=new-$SRANDOM
	put_deployment "$name"
	wait_for 300 "new pods" pods_run "$name" || fail "$(k get pods -A)"
	delete "deployment/$name"
}
