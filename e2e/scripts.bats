# The scripts that run on nodes, with dash, as the program embeds them: without comments and
# indentation.  Needs root.
#
# Unit tests run these for real: guard, read_texts and sha256 (test_node.c), decompress and
# decompressor (test_upload.c), relay_offer and relay_fetch (test_relay.c), compress_small
# (test_collect.c).
# save-slow-link.bats runs compressed_grpc and file_through.
# pitr.bats runs copy_etcd, and disks.bats hidden_data, mount_points and defrag_remains.
# etcd_units and unit_log need systemd: they are tested on the cluster.
# rebuild.bats runs listeners and copy_from_image, and rebuild-more.bats set_server.
# first-use.bats runs make_manifest, and schedule-cluster.bats load_image.
# needs: root iproute2
# shellcheck disable=SC2016 # for inner shells

load lib/test
load lib/scripts

POD=0123456789abcdef0123456789abcdef # the UID of a static pod

setup_file() { extract_scripts; }

setup() {
	cd "$WORK" || return
	mkdir bin
	PATH=$WORK/bin:$PATH
}

# on_node NAME ARGUMENT...; with $OVER, that directory has the contents of $WORK/over.
on_node() {
	local command=(dash -c "$(<"$SHARED/$1")" sh "${@:2}")
	[[ -z ${OVER:-} ]] || command=(unshare -m sh -c 'mount --bind "$0" "$1" && shift && exec "$@"'
		"$WORK/over" "$OVER" "${command[@]}")
	"${command[@]}" 3>&-
}

# stub PROGRAM SCRIPT
stub() { install /dev/stdin "bin/$1" <<<"#!/bin/sh"$'\n'"$2"; }

# put FILE [TEXT]
put() { install -D -m 644 /dev/stdin "$1" <<<"${2:-}"; }

# sleeper NAME FILE: a process of that name, $PID, which has the file open.
sleeper() {
	cp /bin/sleep "$1"
	background /dev/null sh -c 'exec "$0" 100 <"$1"' "$WORK/$1" "$2"
	wait_for 10 "$1" test "/proc/$PID/exe" -ef "$1"
}

# bash prints a function as it has parsed it, without comments, and with its own indentation.
@test "each embedded script parses to the same commands as its file" {
	local file
	parsed() { bash -c "f() { $(<"$1")"$'\n}; declare -f f' | sed -E '/fatal = |last/s/^\s+//'; }
	for file in "$ROOT"/orchestrator/node/scripts/*.sh; do
		dash -n "$SHARED/$(basename "$file" .sh)"
		assert_equal "$(parsed "$SHARED/$(basename "$file" .sh)")" "$(parsed "$file")"
	done
}

@test "addresses lists them, unless a program may listen on any" {
	put over/ipv4/ip_nonlocal_bind 0
	OVER=/proc/sys/net run -0 on_node addresses
	assert_output --partial ' 127.0.0.1/'
	put over/ipv6/ip_nonlocal_bind 1
	OVER=/proc/sys/net run -1 on_node addresses
}

@test "control_plane names what runs, and fails if it cannot tell" {
	stub pgrep 'exit 1'
	stub systemctl 'exit 3'
	run -0 on_node control_plane
	assert_output ''
	stub pgrep '[ "$2" = kube-apiserver ] && echo 7'
	stub systemctl true
	run -0 on_node control_plane
	assert_output $'7\nkubelet'
	stub systemctl '[ "$*" = "is-active etcd.service" ] && echo activating; exit 3'
	run -0 on_node control_plane
	assert_line etcd.service
	stub systemctl 'exit 127'
	run -1 on_node control_plane
	stub pgrep 'exit 3'
	run -2 on_node control_plane
}

@test "databases finds them in and beside the data dir" {
	local file files=(d/member/snap/{db,1.snap.db} {d/.before-1,'d old'}/member/snap/db)
	for file in "${files[@]}" other/member/snap/db; do put "$file"; done
	run -0 on_node databases d
	assert_equal "$(grep -v ^/etc/ <<<"$output")" "$(printf '%s\n' "${files[@]}")"
}

@test "detach returns while its command runs, in a session of its own" {
	run -0 on_node detach sh -c 'echo $$ >pid; exec sleep 100'
	wait_for 10 "the command" test -s pid
	defer end_process "$(<pid)"
	assert [ "$(ps -o sid= -p "$(<pid)")" -eq "$(<pid)" ]
}

@test "exist numbers the paths that are there" {
	put 'a b'
	run -0 on_node exist no 'a b' '' bin
	assert_output $'1\n3\nend'
}

@test "exist and wal_head do not take an error for absence" {
	ln -s loop loop
	run -1 on_node exist no loop/file
	refute_line end
	run -1 on_node wal_head loop
}

@test "durably syncs what exists, and fails if the command or the sync does" {
	printf '#!/bin/sh\necho "$*" >synced; [ ! -e broken ]' >bin/sync
	chmod +x bin/sync
	run -7 on_node durably files 2 'a b' missing sh -c 'touch "a b"; exit 7'
	assert_equal "$(<synced)" 'a b'
	run -94 on_node durably file-systems 1 bin touch broken
	assert_equal "$(<synced)" '-f bin'
}

@test "find_processes takes a process by its database, and not by its name alone" {
	put db
	sleeper "e$$" /dev/null
	sleeper "f$$" db
	run -0 on_node find_processes "$WORK/db" '' '' "e$$" "f$$"
	assert_output "$PID f$$"
}

@test "find_processes takes a static pod's container, or a unit's process" {
	stub pgrep '[ "$2" = kube-controller ] && seq 3'
	put over/1/cgroup "0::/kubepods/pod$POD/a"
	put over/2/cgroup 0::/kubepods/pod01234567-89ab-cdef-0123-456789abcdef/a
	put over/3/cgroup 0::/system.slice/etcd.service
	put over/self/ns/net
	put over/self/ns/user
	for pid in 1 2 3; do
		put over/$pid/mountinfo "/pods/$POD/containers/kube-controller-manager/1"
		ln -s ../self/ns over/$pid/
	done
	OVER=/proc run -0 on_node find_processes '' '' '' kube-controller-manager
	assert_output '1 kube-controller-manager'
	OVER=/proc run -0 on_node find_processes '' kube-controller etcd.service etcd
	assert_output '3 etcd'
	stub pgrep 'exit 3'
	run -2 on_node find_processes '' '' '' etcd
}

@test "find_program finds a process by its executable" {
	sleeper program /dev/null
	run -0 on_node find_program "$WORK/prog*"
	assert_output "$PID"
	run -0 on_node find_program "$WORK/other"
	assert_output ''
}

@test "has_open wants the file, and our network" {
	put db
	sleeper program db
	on_node has_open "/proc/$PID/ns/net" -L "/proc/$PID/fd" -maxdepth 1 -samefile db
	run -1 on_node has_open "/proc/$PID/ns/net" -L "/proc/$PID/fd" -maxdepth 1 -samefile bin
	run -1 on_node has_open /dev/null -L "/proc/$PID/fd" -maxdepth 1 -samefile db
}

@test "list_tools has the best first, and no etcdctl of the PATH" {
	put r/usr/local/bin/etcdctl
	put r/bin/etcdctl-3.5.21
	put r/etcdutl
	run -0 on_node list_tools r
	assert_output $'r/etcdutl\nr/bin/etcdctl-3.5.21\nr/usr/local/bin/etcdctl'
	stub etcdutl true
	stub etcdctl true
	run -0 on_node list_tools
	assert_output "$WORK/bin/etcdutl"
}

# The output is that of containerd 2.4.2.  recover.bats has the real one.
@test "link_image takes each program from the topmost layer, and fails without a container" {
	put top/usr/local/bin/etcdutl new
	put bottom/usr/local/bin/etcdutl old
	put bottom/usr/local/bin/etcd
	put changed/usr/local/bin/etcdutl changed
	stub ctr 'case $* in
		*"image==\"etcd:3\"") echo gone kept ;;
		*kept) echo mount -t overlay overlay / -o \
			"upperdir=$PWD/changed,lowerdir=$PWD/top:$PWD/bottom,index=off" ;;
		*) exit 1 ;;
		esac'
	run -0 on_node link_image etcd:3 links
	assert_equal "$(<links/etcdutl)" new
	run -1 on_node link_image etcd:4 links
}

@test "scratch_run keeps both outputs private, sets the limit, and passes the status on" {
	stub program 'cat /proc/self/oom_score_adj; ulimit -d; echo "$GOMEMLIMIT$HOME" >&2; exit 7'
	run -7 on_node scratch_run "$WORK" 40000 "$WORK/bin/program"
	assert_equal "$(stat -c %a bin/program.log) $(xargs <bin/program.log)" '600 1000 40000 30000KiB'
}

@test "last_words prefers Go's fatal error to the end of the log" {
	seq 5000 >log
	run -0 on_node last_words log
	assert_equal "${lines[-1]}" 5000
	sed -i '7i fatal error: runtime: out of memory' log
	run -0 on_node last_words log
	assert_output 'fatal error: runtime: out of memory'
}

@test "hang_up closes the connections to its URLs, and no other; and none once the port is open" {
	[[ $(on_node can_hang_up) = yes ]] || skip "this kernel cannot close sockets"
	run -0 unshare -n python3 - "$(<"$SHARED/hang_up")" <<-'P'
		import select, socket, subprocess, sys
		subprocess.check_call("ip link set lo up".split())
		servers = [socket.create_server(("", port)) for port in (1, 2, 3)]
		clients = [socket.create_connection(("127.0.0.1", port)) for port in (1, 2, 3)]
		urls = ["http://127.0.0.1,https://127.0.0.1:1/", "https://localhost:3", "http://", ""]
		subprocess.check_call(["dash", "-c", sys.argv[1], "sh", "4", *urls])
		subprocess.check_call(["dash", "-c", sys.argv[1], "sh", "3", "https://127.0.0.1:2"])
		print([client in select.select(clients, [], [], 0)[0] for client in clients])
	P
	assert_output '[True, False, True]'
}

@test "missing_programs names those that are missing" {
	run -0 on_node missing_programs sh no-such-1 cat no-such-2
	assert_output $'no-such-1\nno-such-2'
}

@test "oom_kill prints the last kill in that unit" {
	stub dmesg 'printf "%s\n" "task_memcg=/s/u,pid=1" "Task in /s/u killed as" task_memcg=/s/u2,'
	run -0 on_node oom_kill u
	assert_output 'Task in /s/u killed as'
}

@test "other_manifests lists copies, and not the two manifests themselves" {
	put m/etcd.yaml etcd
	put m/kube-apiserver.yaml kube-apiserver
	put m/other.yaml x
	put 'm/a copy' 'etcd kube-apiserver'
	run -0 on_node other_manifests m
	assert_output 'a copy'
	run ! on_node other_manifests nowhere
}

@test "pod_log prints the fatal line, also a long one, of a log that is new enough" {
	local log=over/pods/kube-system_etcd-cp_$POD/etcd/2.log
	put since
	put "$log" $'t stderr F "command failed" err=<\nt stderr F \twhy\nt stderr F bye'
	touch -d tomorrow "$log"
	OVER=/var/log run -0 on_node pod_log etcd "$WORK/since" "$WORK/since"
	assert_output $'2.log\nt stderr F "command failed" err=why'
	touch -d yesterday "$log"
	OVER=/var/log run -0 on_node pod_log etcd "$WORK/since" "$WORK/since"
	assert_output ''
}

@test "pod_signs tells a static pod's directory from its cgroup, and ignores other pods" {
	mkdir -p over/kubelet/pods/{$POD/containers/a$$,$POD-api/containers/b$$}
	OVER=/var/lib run -0 on_node pod_signs "a$$" "b$$"
	assert_output "a$$ f"
	stub find 'echo a-cgroup'
	OVER=/var/lib run -0 on_node pod_signs "a$$"
	assert_output "a$$ c"
}

@test "wals_before prints the logs that restores have set aside" {
	run -0 on_node wals_before data wal
	refute_output
	mkdir -p data/.before-1/member/wal data/.before-2/member/snap wal/.before-2
	run -0 on_node wals_before data wal
	assert_output $'data/.before-1/member/wal\nwal/.before-2'
}

@test "wal_head prints the start of the oldest file" {
	run -3 on_node wal_head bin
	put wal/0.wal "$(printf %05000d 0)"
	put wal/1.wal newer
	run -0 on_node wal_head wal
	assert_output "$(printf %04096d 0)"
}

@test "wal_rest tells zeros from data, also without cmp" {
	printf 'ab\0\0' >file
	for _ in with without; do
		run -0 on_node wal_rest file 2
		assert_output 0
		run -0 on_node wal_rest file 1
		assert_output 1
		run ! on_node wal_rest missing 0
		ln -sf /bin/false bin/cmp
	done
}

@test "put_file and drop_files leave the machine as it was, also when each runs twice" {
	mkdir run machine machine/pki
	put machine/flags own
	for _ in 1 2; do
		on_node put_file "$WORK/run" "$WORK/machine/flags" file 0640 0:7 <<<old
		on_node put_file "$WORK/run" "$WORK/machine/ssl/etcd" directory 0700 0:0
		on_node put_file "$WORK/run" "$WORK/machine/ssl/etcd/ca.key" file 0600 0:0 <<<key
		on_node put_file "$WORK/run" "$WORK/machine/pki" link 0777 0:0 <<<"$WORK/machine/ssl"
	done
	assert_equal "$(cat machine/flags machine/pki/etcd/ca.key | xargs)" 'old key'
	assert_equal "$(stat -c %a:%g machine/flags machine/ssl/etcd{,/ca.key} | xargs)" \
		'640:7 700:0 600:0'
	on_node drop_files "$WORK/run"
	on_node drop_files "$WORK/run"
	assert_equal "$(find machine -mindepth 1 -printf '%p %m ')$(<machine/flags)" \
		'machine/flags 644 own'
}

@test "drop_files puts back a link that was replaced, wherever it leads" {
	mkdir run machine
	put machine/own
	ln -s own machine/near
	ln -s missing machine/dangling
	for name in near dangling; do
		on_node put_file "$WORK/run" "$WORK/machine/$name" file 0644 0:0 <<<old
	done
	on_node drop_files "$WORK/run"
	assert_equal "$(readlink machine/near machine/dangling | xargs)" 'own missing'
}

@test "drop_files also undoes what another program has written after put_file keep and none" {
	mkdir run machine
	put machine/renewed old
	put machine/recreated old
	on_node put_file "$WORK/run" "$WORK/machine/renewed" keep
	on_node put_file "$WORK/run" "$WORK/machine/recreated" none
	on_node put_file "$WORK/run" "$WORK/machine/added" none
	assert_equal "$(ls machine)" renewed
	echo new | tee machine/{renewed,recreated,added}
	on_node drop_files "$WORK/run"
	assert_equal "$(cat machine/* | xargs)" 'old old'
}

@test "link_kubelet takes the certificate out of the kubeconfig, unless kubelet has one" {
	local link=$WORK/kubelet-client-current.pem name
	for name in first second; do
		printf '    client-%s-data: %s\n' certificate "$(base64 <<<$name)" key a2V5Cg== >conf
		on_node link_kubelet conf "$link"
		on_node link_kubelet conf "$link"
		assert_equal "$(xargs <"$link") $(stat -Lc %a "$link")" 'first key 600'
		assert_equal "$(xargs <conf)" "client-certificate: $link client-key: $link"
	done
}

@test "copy_directory keeps a directory's files and brings them back, also through a link" {
	put disk/.login secret
	ln -s disk kubelet
	on_node copy_directory missing before
	on_node copy_directory kubelet before
	rm disk/.login
	on_node copy_directory before kubelet
	assert_equal "$(<disk/.login)" secret
}

@test "in_use finds a file or a process, but no empty directory" {
	mkdir -p data/lost+found
	put manifests/.kubelet-keep
	stub pgrep 'exit 1'
	run -0 on_node in_use data manifests missing
	assert_output ''
	put data/.before-1/member/db
	run -0 on_node in_use data manifests missing
	assert_output data/.before-1/member/db
	stub pgrep 'exit 3'
	run -2 on_node in_use
}

@test "missing_images pulls only what is missing, and names what cannot be pulled" {
	stub crictl 'echo "$*" >>asked; [ "$2" = there ] || [ "$*" = "pull far" ]'
	run -0 on_node missing_images there far nowhere
	assert_output nowhere
	assert_equal "$(grep pull asked | xargs)" 'pull far pull nowhere'
}

@test "kubeadm's error is shown, and not its warnings" {
	stub kubeadm 'echo "W1226 odd"; echo "error: no key" >&2; echo "To see the stack"; exit 1'
	run -1 on_node kubeadm init
	assert_output 'error: no key'
}

@test "scratch_make: a directory that nobody uses goes, now or later; one in use stays" {
	mkdir -p runs/replay{-old,-busy} manifests
	touch -d '2 hours ago' runs/replay-old manifests/etcd-backup-replay-old.yaml
	on_node scratch_make "$WORK/runs/replay-new" "$WORK/manifests/new.yaml"
	touch manifests/new.yaml
	assert_equal "$(echo runs/* manifests/*)" 'runs/replay-busy runs/replay-new manifests/new.yaml'
	touch -d '2 hours ago' runs/replay-new{,/tool}
	wait_for 30 "the watcher" test ! -e manifests/new.yaml -a ! -e runs/replay-new
}

@test "bring_data keeps both members, and finishes its work after it was cut off" {
	put old/member/db real
	put live/member/db empty
	stub mv 'case $2 in *restoring*) exit 1 ;; esac; exec /bin/mv "$@"'
	run -1 on_node bring_data old live run
	rm bin/mv
	on_node bring_data old live run
	echo later >>live/member/db
	on_node bring_data old live run
	assert_equal "$(cat old/member/db live/{,.stray-run/}member/db | xargs)" 'real real later empty'
}

@test "identity prefers an address that it is given to that of the default route" {
	stub ip 'case "$*" in *route*) echo "default via 10.0.0.1 dev eth1 metric 9" && exit ;;
		*eth1*) ;; *) echo "2: eth0    inet 10.1.0.55/24 scope global" ;; esac
		echo "3: eth1    inet 10.0.0.7/24 scope global"'
	run -0 on_node identity 10.1.0.5 10.1.0.55
	assert_line --index 1 10.1.0.55
	run -0 on_node identity 10.1.0.5
	assert_line --index 1 10.0.0.7
}
