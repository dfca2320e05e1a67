# The program alone in a root file system: no CA files, resolv.conf, /proc, HOME or terminal.
# `make test-release` names the released file, which gets no libraries either.
# needs: root

load lib/test

setup_file() {
	mkdir "$SHARED/root"
	if [[ $PLUGIN = "$BUILD"/asan/* ]]; then # the sanitizers need /proc
		need_built kubectl-etcd_backup
		PLUGIN=$BUILD/kubectl-etcd_backup
		ldd "$PLUGIN" | grep -o '/[^ ]*' | xargs cp -L --parents -t "$SHARED/root"
	fi
	cp "$PLUGIN" "$SHARED/root/kubectl-etcd_backup"
	take_snapshot "$SHARED/root/a.db"
}

setup() { cp -al "$SHARED/root" "$WORK/root"; }

take_snapshot() {
	local port
	need_etcd
	port=$(free_port 2)
	background "$WORK/etcd.log" "$ETCD/etcd" --data-dir "$WORK/etcd" \
		--{listen,advertise}-client-urls="http://127.0.0.1:$port" \
		--listen-peer-urls "http://127.0.0.1:$((port + 1))"
	wait_for 60 "a snapshot" "$ETCD/etcdctl" --endpoints "127.0.0.1:$port" snapshot save "$1"
	end_process "$PID"
}

alone() {
	timeout 400 env -i PATH=/usr/sbin:/usr/bin AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b \
		setsid -w chroot "$WORK/root" /kubectl-etcd_backup "$@" </dev/null 3>&-
}

@test "keygen needs no /dev/urandom" {
	run -0 --separate-stderr alone keygen /key.txt
	assert_output "$(age-keygen -y "$WORK/root/key.txt")"
}

@test "a snapshot is verified and inspected" {
	run -0 alone verify /a.db
	run -0 alone inspect /a.db
	assert_output --partial revision
}

@test "without CA files a server is not trusted, and the hint names SSL_CERT_FILE" {
	port=$(free_port)
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=127.0.0.1 \
		-keyout "$WORK/key" -out "$WORK/cert"
	background "$WORK/log" openssl s_server -www -accept "$port" -key "$WORK/key" -cert "$WORK/cert"
	wait_for 30 "the server" listens "$port"
	run -1 alone list --from s3://bucket --s3-region a --s3-endpoint "https://127.0.0.1:$port"
	assert_output --partial SSL_CERT_FILE
}

@test "without HOME, discover says that it has no kubeconfig" {
	run -1 alone discover
	assert_output --partial 'no kubeconfig'
}

@test "without a terminal, restore asks for --yes" {
	run -1 alone restore /a.db --nodes a=127.0.0.1
	assert_output --partial 'needs --yes'
}

@test "without resolv.conf, a node's name is an error that names it" {
	run -1 alone discover --nodes a=node.invalid
	assert_output --partial 'looking up node.invalid'
}
