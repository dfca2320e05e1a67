# Real sshds on loopback, each with settings of its own.  Needs root.
#
# sshd_prepare exports $SSHD, a directory that all users can enter.  It holds:
#   host         the host key, ed25519
#   known        a known_hosts with that key for each sshd
#   user         a key that all users may log in with
#   authorized   the authorized_keys of all users
#   PORT.log     what the sshd at that port has logged
# needs: root openssh-server sudo

# new_key NAME [SSH-KEYGEN-FLAG...]: $SSHD/NAME and $SSHD/NAME.pub; ed25519 without a passphrase.
new_key() { ssh-keygen -q -t ed25519 -N '' -C '' -f "$SSHD/$1" "${@:2}"; }

# public_key NAME: prints its type and the key.
public_key() { cut -d ' ' -f 1,2 "$SSHD/$1.pub"; }

sshd_prepare() {
	SSHD=$(mktemp -d)
	export SSHD
	defer rm -rf "$SSHD"
	chmod 755 "$SSHD"
	mkdir -p /run/sshd
	new_key host
	new_key user
	install -m 644 "$SSHD/user.pub" "$SSHD/authorized"
}

# sshd_serve VARIABLE [LINE...]: starts an sshd with these lines in its sshd_config.  It exports the
# port as VARIABLE, and sets $PID.  $SFTP is its SFTP server (internal-sftp); if empty, it has none.
sshd_serve() {
	local port sftp=${SFTP-internal-sftp}
	port=$(free_port)
	# HOME: bash would read the .bashrc of the local machine's root before every command.
	printf '%s\n' "${@:2}" "${sftp:+Subsystem sftp $sftp}" "ListenAddress 127.0.0.1:$port" \
		"HostKey $SSHD/host" "AuthorizedKeysFile $SSHD/authorized" 'StrictModes no' \
		'AuthenticationMethods publickey' 'PermitRootLogin prohibit-password' 'MaxStartups 100' \
		'PidFile none' 'UsePAM no' "SetEnv HOME=$SSHD" >"$SSHD/$port.config"
	echo "[127.0.0.1]:$port $(public_key host)" >>"$SSHD/known"
	background "$SSHD/$port.log" /usr/sbin/sshd -D -e -f "$SSHD/$port.config"
	wait_for 30 sshd grep -q 'Server listening' "$SSHD/$port.log" || fail "$(<"$SSHD/$port.log")"
	export "$1=$port"
}

# agent_start: an SSH agent without keys.
agent_start() {
	export SSH_AUTH_SOCK=$SSHD/agent
	background "$SSHD/agent.log" ssh-agent -D -a "$SSH_AUTH_SOCK"
	wait_for 30 ssh-agent test -S "$SSH_AUTH_SOCK"
}

# sshd_for_programs: what both programs of programs/sshd expect in their environment.
sshd_for_programs() {
	sshd_prepare
	export T_USER=root T_USER_PLAIN=etcd-backup-$$ T_KEY=$SSHD/user T_PORT_CLOSED=1
	export T_DIR=$SSHD/files T_SMALL=$SSHD/small
	export T_KNOWN=$SSHD/known T_KNOWN_NONE=$SSHD/known_none T_KNOWN_OTHER=$SSHD/known_other
	mkdir "$T_DIR" "$T_SMALL"
	mount -t tmpfs -o size=1m tmpfs "$T_SMALL" # a disk that is full at once
	defer umount -l "$T_SMALL"
	useradd -m -d "$SSHD/home" -s /bin/sh -p '*' "$T_USER_PLAIN" # no password, and not locked
	defer userdel -f "$T_USER_PLAIN"

	new_key host_ecdsa -t ecdsa
	new_key other
	sshd_serve T_PORT "HostKey $SSHD/host_ecdsa"
	export T_SSHD=$PID
	sshd_serve T_PORT_ONE 'MaxSessions 1' 'AllowTcpForwarding no'
	echo "[127.0.0.1]:$T_PORT $(public_key host_ecdsa)" >>"$T_KNOWN"
	echo "elsewhere $(public_key host)" >"$T_KNOWN_NONE"
	echo "[127.0.0.1]:$T_PORT $(public_key other)" >"$T_KNOWN_OTHER"
}
