# The profile and the recovery kit, with a real node and API server.  Both are written by hand here.

load lib/test
load servers/node
load servers/apiserver

OTHER_CA=$(printf %064d 1 | tr 0 a)

setup_file() {
	export STORE=$SHARED/store RECIPIENT CA
	node_prepare
	etcd_start
	apiserver_start
	k config view --raw --flatten >"$NODE/etc/kubernetes/admin.conf"
	sshd_start
	ln -s /bin/true "$NODE/bin/systemctl" # a kubelet that runs
	ln -s "$NODE_ETCD/etcdutl" "$NODE/bin/"
	mirror_pod etcd
	RECIPIENT=$(plugin keygen "$SHARED/key")
	CA=$(openssl x509 -in "$NODE/pki/ca.crt" -outform DER | sha256sum | cut -c 1-64)
	on_node save --to "$STORE" --encrypt-to "$RECIPIENT" --with-pki=false
	unset "${!ETCD_BACKUP_@}"
}

# Nothing but the profile says how to log in.
setup() {
	CONFIG=$XDG_CONFIG_HOME/kubectl-etcd-backup/config.yaml
	HOST_KEY=$(cut -d ' ' -f 1,2 "$NODE/host.pub")
	mkdir -p "${CONFIG%/*}"
	cp "$NODE/known_hosts" "$WORK/known_hosts"
	cat >"$CONFIG" <<-Y
		profiles:
		  prod: # a comment
		    store: $STORE
		    identity: $SHARED/key
		    encrypt-to: $RECIPIENT
		    ssh-user: root
		    ssh-key: $NODE/user
		    ssh-port: $SSH_PORT
		    ssh-config: none
		    ssh-known-hosts: $WORK/known_hosts
		    cluster-ca: $CA
		    etcd-ca: $CA
		    nodes:
		    - {name: cp-1, address: 127.0.0.1, host-key: $HOST_KEY}
	Y
}

# make_kit: $WORK/kit, and nothing else is left.
make_kit() {
	{ sed -e 1d -e /identity:/d -e 's/^/#|/' "$CONFIG" && cat "$SHARED/key"; } >"$WORK/kit"
	chmod 600 "$WORK/kit"
	rm "$CONFIG" "$WORK/known_hosts"
}

@test "commands need no flags, and a plan names the profile" {
	export KUBECONFIG=$ADMIN
	cp -r "$STORE" "$WORK/store"
	sed -i "s|$STORE|$WORK/store|" "$CONFIG"
	run -0 plugin save
	assert_output --partial encrypted
	run -0 plugin verify latest
	run -0 plugin list
	refute_output --partial profile
	k create configmap gone
	k delete configmap gone
	run -0 plugin history
	assert_line --regexp 'deleted.*gone'
	run -0 plugin undelete configmap/gone --yes
	assert_line "Using profile \"prod\" of $CONFIG."
	k get configmap gone
}

@test "commands keep the nodes and their host keys current, and leave the rest" {
	export KUBECONFIG=$ADMIN
	sed -i 's/- {name.*/- {name: old, address: 127.0.0.77}/' "$CONFIG"
	run -0 plugin discover
	run -0 cat "$CONFIG"
	assert_line '  prod: # a comment'
	assert_line '    - name: cp-1'
	assert_line "      host-key: $HOST_KEY"
	refute_output --partial 127.0.0.77

	: >"$WORK/known_hosts"
	sed "s/:$API_PORT/:1/" "$ADMIN" >"$WORK/dead"
	KUBECONFIG=$WORK/dead run -0 plugin discover
	assert_output --partial 'node addresses from profile "prod"'
}

@test "a profile whose nodes cannot be updated gets a warning" {
	export KUBECONFIG=$ADMIN
	sed -i 's/- {name.*/- {name: old, address: 127.0.0.77}/' "$CONFIG"
	mount --bind -o ro "$CONFIG" "$CONFIG"
	defer umount "$CONFIG"
	run -0 plugin discover
	assert_line --regexp '^warning: the profile still has the old nodes.*Read-only'
}

@test "when no node answers, status gives one hint, which leads to recover" {
	sed -i 's/- {name.*/- {name: a, address: 127.0.0.77}\n    - {name: b, address: 127.0.0.78}/' \
		"$CONFIG"
	sed "s/:$API_PORT/:1/" "$ADMIN" >"$WORK/dead"
	KUBECONFIG=$WORK/dead run -1 plugin status
	assert_count 2 '^error: [ab]: '
	assert_count 1 '^hint: '
	assert_line --regexp '^hint: no node answers.*recover --nodes'
}

@test "a node that refuses the login is not taken for one that is gone" {
	run -1 plugin status --profile prod --ssh-user nobody --nodes cp-1=127.0.0.1,b=127.0.0.78
	assert_line --regexp '^error: cp-1: '
	refute_output --partial 'blank hosts'
}

@test "a pinned address wins over the API's" {
	export KUBECONFIG=$ADMIN
	sed -i 's/address: 127.0.0.1/address: localhost, pinned: true/' "$CONFIG"
	run -0 plugin discover -o json
	assert_output --partial '"localhost"'
	grep -q 'address: localhost' "$CONFIG"
}

@test "the systemd units get the profile's name of the cluster, and not the pods' role" {
	printf '    %s\n' 'cluster: named' 's3-role: arn:aws:iam::1:role/pods' >>"$CONFIG"
	run -0 plugin schedule --systemd --profile prod --to s3://b/p
	assert_line ETCD_BACKUP_CLUSTER=named
}

@test "a host key that is not the profile's is refused, unless known_hosts has it" {
	sed -i "s|$HOST_KEY|$(cut -d ' ' -f 1,2 "$NODE/user.pub")|" "$CONFIG"
	run -0 plugin discover --profile prod
	: >"$WORK/known_hosts"
	run -1 plugin discover --profile prod
	assert_line --regexp '^error: .*CHANGED.*the profile has a different key'
}

@test "the kit alone is enough to plan a restore, also from a pipe, and age reads it" {
	make_kit
	HOME=$WORK/blank run -0 plugin restore --kit <(cat "$WORK/kit") --at last --dry-run=server \
		--etcd "$ETCD/etcd"
	assert_line --regexp '^Using the kit /dev/fd/'
	assert_output --partial cp-1
	HOME=$WORK/blank run plugin recover --kit <(cat "$WORK/kit") --dry-run=server
	assert_line --partial 'looking at the cluster'
	age -d -i "$WORK/kit" "$STORE"/*.db.zst.age | zstd -t
}

@test "a kit of another cluster than the nodes' is refused" {
	sed -i "s/$CA/$OTHER_CA/" "$CONFIG"
	make_kit
	ETCD_BACKUP_KIT=$WORK/kit run -1 plugin restore latest --yes
	assert_line --regexp '^error: the kit .* is of another cluster than the nodes cp-1='
}
