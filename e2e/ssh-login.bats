# What depends on the libssh2 and the OpenSSL that the program is linked with: keys, key exchanges
# and ciphers.  It uses nothing but $PLUGIN, so it can test a released program, too.

load lib/test
load lib/made-store
load servers/sshd

setup() {
	sshd_prepare
	made_snapshot small 2026-01-01T10:00:00Z 100
	export ETCD_BACKUP_SSH_CONFIG=none ETCD_BACKUP_SSH_KNOWN_HOSTS=$SSHD/known
	export ETCD_BACKUP_SSH_KEY=$SSHD/user
	# libssh2 leaks a little with elliptic curves, too deep in OpenSSL for lsan.supp to match.
	export ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0
}

# need_libssh2 VERSION WHAT
need_libssh2() {
	local linked
	linked=$(plugin version -o json | jq -er '.. | .libssh2? // empty')
	printf '%s\n' "$1" "$linked" | sort -CV || skip "libssh2 $linked has no $2; $1 has"
}

# serve [LINE...]: an sshd with these lines in its sshd_config.  $URL is $STORE through it.
serve() {
	sshd_serve PORT 'LogLevel DEBUG1' "$@"
	URL=sftp://root@127.0.0.1:$PORT$STORE LOG=$SSHD/$PORT.log
}

# Where libssh2 fails, the program ssh takes over.  That must not make a test pass.
assert_only_libssh2() {
	run -0 grep 'remote software version' "$LOG"
	assert_count ${#lines[@]} 'version libssh2'
}

# assert_login [FLAG...]
assert_login() {
	run -0 plugin list --from "$URL" -o name "$@"
	assert_output small
	assert_only_libssh2
}

# assert_user_key SSH-KEYGEN-FLAG...: such a key logs in, from its file and from an agent.
assert_user_key() {
	new_key tried "$@"
	cp "$SSHD/tried.pub" "$SSHD/authorized"
	serve
	assert_login --ssh-key "$SSHD/tried"
	agent_start
	ssh-add -q "$SSHD/tried"
	rm "$SSHD/tried"
	unset ETCD_BACKUP_SSH_KEY
	assert_login
}

# assert_host_key TYPE: a host is recognised by such a key alone.
assert_host_key() {
	rm "$SSHD"/host{,.pub}
	new_key host -t "$1"
	serve
	assert_login
}

# assert_transfer LINE...: 4 MiB and a bit go to such an sshd, and come back the same.
assert_transfer() {
	OBJECT_SIZE=4200001 made_snapshot big 2026-01-02T10:00:00Z 200
	serve "$@"
	run -0 plugin copy "$STORE/big" --to "$URL/there"
	run -0 plugin copy "$URL/there/big" --to "$WORK/back"
	cmp "$STORE/big.db.zst.age" "$STORE/there/big.db.zst.age"
	cmp "$STORE/big.db.zst.age" "$WORK/back/big.db.zst.age"
	assert_only_libssh2
}

@test "an ed25519 key logs in, from a file and from an agent" {
	assert_user_key -t ed25519
}

@test "an ECDSA key logs in, from a file and from an agent" {
	assert_user_key -t ecdsa
}

@test "an RSA key logs in, from a file and from an agent" {
	need_libssh2 1.11.0 'RSA with SHA-2'
	assert_user_key -t rsa -b 2048
}

@test "a key with a passphrase logs in through the agent, and not without it" {
	agent_start
	ssh-add -q "$SSHD/user"
	ssh-keygen -q -p -a 1 -P '' -N secret -f "$SSHD/user"
	serve
	assert_login
	SSH_AUTH_SOCK=/nowhere run -1 plugin list --from "$URL"
	assert_output --partial 'no key was accepted'
}

@test "a host is recognised by its ECDSA key" {
	assert_host_key ecdsa
}

@test "a host is recognised by its RSA key" {
	need_libssh2 1.11.0 'RSA with SHA-2'
	assert_host_key rsa
}

@test "a host whose key has changed is refused before the login" {
	serve
	new_key other
	echo "[127.0.0.1]:$PORT $(public_key other)" >"$SSHD/known"
	run -1 plugin list --from "$URL"
	assert_output --partial 'has CHANGED'
	refute grep userauth-request "$LOG"
}

@test "each family of key exchanges works" {
	for exchange in curve25519-sha256 ecdh-sha2-nistp256 diffie-hellman-group14-sha256; do
		serve "KexAlgorithms $exchange"
		assert_login
	done
}

@test "aes-ctr carries a snapshot both ways" {
	assert_transfer 'Ciphers aes128-ctr' 'MACs hmac-sha2-256'
}

@test "aes-ctr with encrypt-then-MAC carries a snapshot both ways" {
	need_libssh2 1.11.0 encrypt-then-MAC
	assert_transfer 'Ciphers aes256-ctr' 'MACs hmac-sha2-512-etm@openssh.com'
}

@test "aes-gcm carries a snapshot both ways" {
	need_libssh2 1.11.0 aes-gcm
	assert_transfer 'Ciphers aes256-gcm@openssh.com'
}

@test "chacha20 carries a snapshot both ways" {
	need_libssh2 1.11.1 chacha20
	assert_transfer 'Ciphers chacha20-poly1305@openssh.com'
}
