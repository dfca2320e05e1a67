# The node layer against real sshds: host keys, the agent, sudo, jump hosts, a full disk, deadlines,
# tunnels.  The cases are in programs/sshd/test_ssh.c.

load lib/test
load servers/sshd

start_odd_sshds() {
	sshd_serve T_PORT_FORCED 'ForceCommand id -u'
	sshd_serve T_PORT_ENDLESS 'ForceCommand exec timeout 60 cat /dev/zero >&2'
	sshd_serve T_PORT_WATCH 'ClientAliveInterval 2' 'ClientAliveCountMax 1'
	sshd_serve T_PORT_REKEY 'RekeyLimit 1M 2s'
	sshd_serve T_PORT_MODERN 'KexAlgorithms sntrup761x25519-sha512@openssh.com' # not in libssh2
	# Noise from the user's shell and from sudo; and no forwarding, as CIS advises.
	cat >"$SSHD/chatty" <<-E
		echo welcome
		echo 'sudo: unable to resolve host cp-1: Name or service not known' >&2
		[ ! -e $T_DIR/no-programs ] || PATH=/nowhere
		exec sh -c "\$SSH_ORIGINAL_COMMAND"
	E
	chmod 644 "$SSHD/chatty"
	sshd_serve T_PORT_CHATTY 'AllowTcpForwarding no' "ForceCommand exec sh $SSHD/chatty"
}

start_certified_sshd() {
	new_key authority
	new_key certified
	ssh-keygen -q -s "$SSHD/authority" -I node -h -n 127.0.0.1 "$SSHD/host.pub"
	ssh-keygen -q -s "$SSHD/authority" -I user -n root "$SSHD/certified.pub"
	echo "@cert-authority [127.0.0.1]:* $(public_key authority)" >"$SSHD/known_authority"
	sshd_serve T_PORT_CERTIFIED "HostCertificate $SSHD/host-cert.pub" \
		"TrustedUserCAKeys $SSHD/authority.pub"
}

write_keys() {
	T_HOST_KEY=$(public_key host)
	export T_HOST_KEY T_KEY_OTHER=$SSHD/other T_KEY_OPEN=$SSHD/open
	export T_KNOWN_HASHED=$SSHD/known_hashed T_KNOWN_REVOKED=$SSHD/known_revoked
	install -m 644 "$T_KEY_OTHER" "$T_KEY_OPEN"
	cp "$T_KEY" "$SSHD/locked" # no .pub lies beside it
	ssh-keygen -q -p -P '' -N secret -f "$SSHD/locked"
	echo "twin $T_HOST_KEY" >>"$T_KNOWN"
	echo "[127.0.0.1]:$T_PORT $T_HOST_KEY" | tee "$T_KNOWN_HASHED" >"$T_KNOWN_REVOKED"
	echo "@revoked * $T_HOST_KEY" >>"$T_KNOWN_REVOKED"
	ssh-keygen -q -H -f "$T_KNOWN_HASHED"
}

setup() {
	sshd_for_programs
	start_odd_sshds
	start_certified_sshd
	write_keys
	agent_start
	ssh-add -q "$T_KEY"
	T_HTTP=$(free_port)
	export T_HTTP T_CONFIG=$SSHD/config
	perl -pe 's/\$(\w+)/$ENV{$1}/g' e2e/data/ssh_config >"$T_CONFIG"
	truncate -s 4M "$WORK/big"
	background "$WORK/http.log" python3 -m http.server -b 127.0.0.1 -d "$WORK" "$T_HTTP"
	wait_for 30 "the web server" listens "$T_HTTP"
}

# test_ssh FLAVOUR
test_ssh() {
	need_built "$1/test/e2e/programs/sshd/test_ssh"
	timeout 400 "$BUILD/$1/test/e2e/programs/sshd/test_ssh" </dev/null 3>&-
}

@test "commands, files and tunnels reach a node through libssh2" {
	test_ssh asan
}

@test "commands, files and tunnels reach a node through the program ssh" {
	T_COMMAND=ssh test_ssh asan
}

# bats test_tags=long
@test "the threads of the node layer have no data race" {
	test_ssh tsan
}
