/*
 * test_ssh_open: hosts that do not speak SSH.  The program that is to lead to a host (ProxyCommand)
 * plays the host.
 */
#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/ssh/ssh_session.h"

#include <errno.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { SKIPPED = 7 };

static const char *const no_files[] = { NULL };

static void open_host(const char *script, uint64_t ms, int cancel_fd, struct err *err)
{
	const char *const proxy[] = { "/bin/sh", "-c", script, NULL };
	const struct ssh_target target = { .host = "cp-1",
					   .port = 22,
					   .user = "root",
					   .known_hosts = no_files,
					   .proxy = proxy,
					   .cancel_fd = cancel_fd };

	*err = ERR_INIT;
	CHECK(!ssh_open(&target, deadline_in(ms), err));
}

static void set_up(void)
{
	signal(SIGPIPE, SIG_IGN);
	ssh_init();
}

/* While data flows, libssh2 must come back to us, or nobody would look at the deadline. */
static void test_comes_back(void)
{
	enum { LINES = 33 }; /* it reads them byte by byte: just over READS of ssh.c */
	struct ssh ssh = { .unsent = BUF_INIT(SSH_CHUNK) };
	int ends[2];
	char unread;

	CHECK_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
	for (int i = 0; i < LINES; i++)
		CHECK_INT(write(ends[1], "x\n", 2), 2);
	ssh.fd = ends[0];
	ssh_start_session(&ssh);
	CHECK_INT(libssh2_session_handshake(ssh.session, ssh.fd), LIBSSH2_ERROR_EAGAIN);
	CHECK_INT(read(ssh.fd, &unread, 1), 1);
	libssh2_session_free(ssh.session);
	buf_release(&ssh.unsent);
	close(ends[0]);
	close(ends[1]);
}

/* A host that never says its version: the deadline ends it, and so does a cancel. */
static void test_silent(void)
{
	struct err err;
	int ends[2];

	alarm(60); /* a host that cannot be given up keeps us here */
	CHECK_INT(pipe(ends), 0);
	open_host("exec sleep 61", 300, ends[0], &err);
	CHECK_ERR(err, ERR_TIMEOUT, "cp-1 port 22");
	CHECK_INT(err.cause, CAUSE_UNREACHABLE);
	CHECK_INT(write(ends[1], "x", 1), 1);
	open_host("exec sleep 61", 30000, ends[0], &err);
	CHECK_INT(err.code, ERR_CANCELLED);
	close(ends[0]);
	close(ends[1]);
	alarm(0);
}

/* A proxy that ends says nothing about the host.  One that is refused is not even that. */
static void test_proxy_fails(void)
{
	struct err err;

	open_host("echo 'channel 0: open failed: connect failed: No route to host' >&2", 30000, -1,
		  &err);
	CHECK_INT(err.cause, CAUSE_NO_ANSWER);
	open_host("echo 'ops@jump: Permission denied (publickey).' >&2", 30000, -1, &err);
	CHECK_INT(err.cause, CAUSE_DENIED);
	open_host("echo 'Host key verification failed.' >&2", 30000, -1, &err);
	CHECK_INT(err.cause, CAUSE_DENIED);
}

/* Neither a host that refuses the connection nor one that takes it and is silent is off. */
static void test_host_is_on(void)
{
	scoped(fd) int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(address);
	struct err err = ERR_INIT;

	CHECK_INT(bind(fd, (struct sockaddr *)&address, len), 0);
	CHECK_INT(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	const struct ssh_target target = { .host = "127.0.0.1",
					   .port = ntohs(address.sin_port),
					   .known_hosts = no_files,
					   .cancel_fd = -1 };
	CHECK(!ssh_open(&target, deadline_in(10000), &err));
	CHECK_INT(err.code, ERR_SSH);
	CHECK_INT(err.cause, CAUSE_UNREACHABLE);
	CHECK_INT(listen(fd, 1), 0);
	CHECK(!ssh_open(&target, deadline_in(300), &err));
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK_INT(err.cause, CAUSE_NO_ANSWER);
}

static void open_by_command(const char *program, uint64_t ms, int cancel_fd, struct err *err)
{
	char note[] = "/tmp/test_ssh_open-XXXXXX";
	scoped(fd) int fd = mkstemp(note);
	scoped(mem) char *master = mem_printf("printf %%s \"${0%%/*}\" >>%s; %s", note, program);
	scoped(buf) struct buf directory = BUF_INIT(200);
	const struct ssh_target target = { .host = "cp-1",
					   .port = 22,
					   .program = "ssh",
					   .master = master,
					   .unsupported = "",
					   .ssh_command = "ssh cp-1",
					   .cancel_fd = cancel_fd };

	*err = ERR_INIT;
	CHECK(!ssh_open(&target, deadline_in(ms), err));
	CHECK(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD);
	CHECK_INT(file_read(fd, &directory) | unlink(note), 0);
	CHECK_INT(access(buf_str(&directory), F_OK), -1); /* where the control socket was to be */
}

/* The user's ssh logs in and never ends: it goes with us. */
static void test_endless_program(void)
{
	struct err err;
	int ends[2];

	CHECK_INT(pipe(ends), 0);
	open_by_command("exec sleep 61", 300, ends[0], &err);
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK_INT(write(ends[1], "x", 1), 1);
	open_by_command("exec sleep 61", 30000, ends[0], &err);
	CHECK_INT(err.code, ERR_CANCELLED);
	close(ends[0]);
	close(ends[1]);
}

/* Only a node that does not answer itself may count as down. */
static void test_program_fails(void)
{
	static const struct {
		const char *program;
		enum err_code code;
		const char *hint; /* NULL: none */
	} cases[] = {
		{ "echo 'ssh: connect to host cp-1 port 22: No route to host'", ERR_TIMEOUT, NULL },
		{ "echo 'ssh: connect to host cp-1 port 22: Connection refused'", ERR_SSH, NULL },
		{ "echo 'ssh: connect to host jump port 22: No route to host'", ERR_SSH,
		  "check with" },
		{ "echo 'Host key verification failed.'", ERR_HOSTKEY, "check with" },
		{ "echo 'ops@cp-1: Permission denied (publickey).'", ERR_SSH, "check with" },
		{ "echo 'Connection closed by 10.0.0.1 port 22'", ERR_SSH, "PerSourcePenalties" },
		{ "echo 'Connection reset by 10.0.0.1 port 22'", ERR_SSH, "PerSourcePenalties" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(mem) char *program = mem_printf("%s >&2; exit 255", cases[i].program);
		struct err err;
		open_by_command(program, 30000, -1, &err);
		CHECK_INT(err.code, cases[i].code);
		CHECK_INT(err.cause == CAUSE_UNREACHABLE, !cases[i].hint);
		CHECK_HAS(err.hint, cases[i].hint ? cases[i].hint : "");
	}
}

/* Takes one connection, sends the text and closes it, as an sshd that shuts out our address. */
struct refuser {
	int fd;
	const char *text;
};

static void *refuse(void *arg)
{
	const struct refuser *refuser = arg;
	scoped(fd) int fd = accept(refuser->fd, NULL, NULL);

	CHECK_INT(write(fd, refuser->text, strlen(refuser->text)), (long)strlen(refuser->text));
	return NULL;
}

static void test_shut_out(void)
{
	static const char *const texts[] = { "", "Not allowed at this time\r\n" };

	for (size_t i = 0; i < 2; i++) {
		scoped(fd) int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
		struct sockaddr_in address = { .sin_family = AF_INET,
					       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
		socklen_t len = sizeof(address);
		struct refuser refuser = { fd, texts[i] };
		struct err err = ERR_INIT;
		pthread_t thread;
		CHECK_INT(bind(fd, (struct sockaddr *)&address, len), 0);
		CHECK_INT(listen(fd, 1), 0);
		CHECK_INT(getsockname(fd, (struct sockaddr *)&address, &len), 0);
		CHECK_INT(pthread_create(&thread, NULL, refuse, &refuser), 0);
		const struct ssh_target target = { .host = "127.0.0.1",
						   .port = ntohs(address.sin_port),
						   .user = "root",
						   .known_hosts = no_files,
						   .cancel_fd = -1 };
		CHECK(!ssh_open(&target, deadline_in(10000), &err));
		pthread_join(thread, NULL);
		CHECK_ERR(err, ERR_SSH, "before the SSH handshake");
		CHECK_HAS(err.text, i ? ": Not allowed at this time" : "");
		CHECK_HAS(err.hint, "PerSourcePenalties");
		CHECK_INT(err.cause, CAUSE_NONE);
	}
}

/* In a child, which has an /etc/resolv.conf of its own. */
static int look_up_in_vain(int name_server)
{
	static const char path[] = "/tmp/test_ssh_open.resolv";
	const struct ssh_target target = {
		.host = "cp-1.example", .port = 22, .known_hosts = no_files, .cancel_fd = -1
	};
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_port = htons(53),
				       .sin_addr.s_addr = htonl(0x7f4d0001) };
	struct err err = ERR_INIT;
	FILE *file = fopen(path, "w");

	bool ready =
		file && fputs("nameserver 127.77.0.1\noptions timeout:30\n", file) >= 0 &&
		!fclose(file) && !bind(name_server, (struct sockaddr *)&address, sizeof(address)) &&
		!unshare(CLONE_NEWNS) && !mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) &&
		!mount(path, "/etc/resolv.conf", NULL, MS_BIND, NULL);

	unlink(path);
	if (!ready)
		return SKIPPED;
	alarm(20);
	ssh_open(&target, deadline_in(300), &err);
	return err.code == ERR_TIMEOUT && err.cause == CAUSE_NO_ANSWER ? 0 : 1;
}

/* A name server that does not answer. */
static void test_silent_name_server(void)
{
	scoped(fd) int name_server = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int status = 0;
	pid_t pid = fork();

	if (pid == 0)
		_exit(look_up_in_vain(name_server));
	CHECK_INT(waitpid(pid, &status, 0), pid);
	CHECK(WIFEXITED(status));
	if (WEXITSTATUS(status) == SKIPPED)
		SKIP("no name server can be set up");
	CHECK_INT(WEXITSTATUS(status), 0); /* only root can try */
}

TESTS(TEST(test_silent_name_server), FIXTURE(set_up), TEST(test_comes_back), TEST(test_silent),
      TEST(test_proxy_fails), TEST(test_host_is_on), TEST(test_endless_program),
      TEST(test_program_fails), TEST(test_shut_out))
