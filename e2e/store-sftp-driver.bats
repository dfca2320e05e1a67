# The driver of sftp:// against real sshds, some of which fail.  The cases are in
# programs/sshd/test_store_sftp.c.

load lib/test
load servers/sshd

PROGRAM=asan/test/e2e/programs/sshd/test_store_sftp

setup_file() { need_built $PROGRAM; }

setup() {
	sshd_for_programs
	SFTP='' sshd_serve T_PORT_NOSFTP
	SFTP=/bin/true sshd_serve T_PORT_BADSFTP
	SFTP='internal-sftp -P posix-rename' sshd_serve T_PORT_PLAIN
	SFTP="/usr/bin/python3 $ROOT/e2e/servers/sftp_ends.py" sshd_serve T_PORT_THIRD
	SFTP=/usr/lib/openssh/sftp-server sshd_serve T_PORT_SERVER # a process that a test can stop
	export T_SSHD_SERVER=$PID
}

@test "an SFTP store keeps whole objects or none, through libssh2" {
	timeout 400 "$BUILD/$PROGRAM" </dev/null 3>&-
}

# bats test_tags=long
@test "an SFTP store keeps whole objects or none, through the program ssh" {
	T_COMMAND=ssh timeout 400 "$BUILD/$PROGRAM" </dev/null 3>&-
}
