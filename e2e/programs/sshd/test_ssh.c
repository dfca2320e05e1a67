/*
 * test_ssh: the node layer against real sshd on loopback.  Started by e2e/ssh.bats, which says
 * where things are in the environment.
 */
#include "base/digest.h"
#include "base/file.h"
#include "base/http.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/fleet.h"
#include "node/node_ssh.h"
#include "node/ssh/ssh.h"
#include "node/test/stream_checks.h"
#include "snapshot/upload.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { MUCH = 16 * 1024 * 1024, STRETCH = 64 * 1024 };

static bool decompressed;   /* a node was sent something compressed */
static atomic_int warnings; /* how often it was told that the program ssh logs in */

static const char *env(const char *name)
{
	const char *value = getenv(name);

	if (!value)
		abort();
	return value;
}

/*
 * Whether all tests go through the program ssh.  How that picks and refuses keys is its own affair.
 */
static bool by_ssh(void)
{
	return getenv("T_COMMAND") != NULL;
}

static struct ssh_settings settings(const char *port, const char *known_hosts)
{
	uint64_t number = 0;

	parse_uint(env(port), 65535, &number);
	return (struct ssh_settings){ .user = env("T_USER"),
				      .key = env("T_KEY"),
				      .port = (unsigned)number,
				      .known_hosts = env(known_hosts),
				      .command = getenv("T_COMMAND") };
}

static int open_node(struct node *node, const struct ssh_settings *s, struct err *err)
{
	node_ssh_init(node, "here", "127.0.0.1", s);
	return node_open(node, deadline_in(30000), err);
}

static void test_runs(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;
	scoped(buf) struct buf out = BUF_INIT(NODE_OUTPUT_MAX);
	int status;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(node_run(&node, argv("printf", "%s|", "a b", "it's", "$HOME", "\\", ""),
			   deadline_in(30000), &out, &err),
		  0);
	CHECK_STR(buf_str(&out), "a b|it's|$HOME|\\||");
	CHECK_INT(node_try(&node, argv("sh", "-c", "exit 7"), deadline_in(30000), NULL, &status,
			   &err),
		  0);
	CHECK_INT(status, 7);
	CHECK_INT(node_run(&node, argv("ls", "/no/such"), deadline_in(30000), NULL, &err), -1);
	CHECK_HAS(err.text, "No such file");
	buf_clear(&out);
	out.max = 100;
	CHECK_INT(node_run(&node, argv("seq", "1000"), deadline_in(30000), &out, &err), -1);
	CHECK_HAS(err.text, "more than 100 bytes");
	/* the session was given up: the next call opens another */
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	node_ssh_release(&node);
}

/*
 * Without an exit status of our own command nothing has succeeded: here sshd ran another one, which
 * ended with 0.
 */
static void test_no_exit_status(void)
{
	struct ssh_settings s = settings("T_PORT_FORCED", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_ERR(err, ERR_SSH, "ended before...exit status");
	CHECK_HAS(err.hint, "ForceCommand");
	node_ssh_release(&node);
}

/* Every exit status comes as it is. */
static void test_statuses(void)
{
	static const struct {
		const char *script;
		int status;
	} cases[] = {
		{ "exit 0", 0 },
		{ "exit 1", 1 },
		{ "exit 76", 76 },
		{ "exit 77", 77 },
		{ "exit 78", 78 },
		{ "exit 255", 255 },
		{ "no-such-program", 127 },
		{ "kill -9 $$", 137 },
		{ "echo \"it's\" >&2; exit 3", 3 },
	};
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;
	int status = -1;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(node_try(&node, argv("sh", "-c", cases[i].script), deadline_in(30000),
				   NULL, &status, &err),
			  0);
		CHECK_INT(status, cases[i].status);
	}
	node_ssh_release(&node);
}

/*
 * What ends a command's outputs is no part of them, whatever they are; and what is too much of its
 * errors is not kept.
 */
static void test_outputs(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (size_t len = 0; len < 80; len++) {
		scoped(buf) struct buf out = BUF_INIT(len);
		scoped(mem) char *count = mem_printf("%zu", len);
		CHECK_INT(node_run(&node, argv("head", "-c", count, "/dev/zero"),
				   deadline_in(30000), &out, &err),
			  0);
		CHECK_INT(out.len, len);
	}
	CHECK_INT(node_run(&node, argv("sh", "-c", "seq 100000 >&2; exit 3"), deadline_in(30000),
			   NULL, &err),
		  -1);
	CHECK_STR(err.text, "sh: exit 3: 1");
	CHECK_INT(node_run(&node, argv("cat"), deadline_in(30000), NULL, &err), 0);
	node_ssh_release(&node);
}

/* A script of several lines arrives as it is, with an input or without. */
static void test_lines(void)
{
	static const char script[] = "# it's a comment\n\nprintf '%s|' 'a\n}\n' \\\n\t\"$1\"\n"
				     "cat - /dev/fd/3 3<<E\nend\nE\nexit 255\n";
	const struct node_input input = { .fd = -1, .data = "\nin\n", .len = 4 };
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (int i = 0; i < 3; i++) {
		scoped(buf) struct buf out = BUF_INIT(100), errs = BUF_INIT(100);
		int status = -1;
		CHECK_INT(node.ops->run(&node, argv("sh", "-c", script, "sh", "\n"),
					i == 1 ? &input : NULL, deadline_in(30000), &out, &errs,
					&status, &err),
			  0);
		CHECK_STR(buf_str(&out), i == 1 ? "a\n}\n|\n|\nin\nend\n" : "a\n}\n|\n|end\n");
		CHECK_STR(buf_str(&errs), "");
		CHECK_INT(status, 255);
	}
	node_ssh_release(&node);
}

/* An input comes the same way as the commands.  What a command leaves of it must not be run. */
static void test_input_is_no_command(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/never", env("T_DIR"));
	scoped(mem) char *text = mem_printf("\ntouch %s\n", path);
	const struct node_input input = { .fd = -1, .data = text, .len = strlen(text) };
	scoped(buf) struct buf errs = BUF_INIT(100);
	struct node node;
	struct err err = ERR_INIT;
	int status = -1;
	bool found = true;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node.ops->run(&node, argv("true"), &input, deadline_in(30000), NULL, &errs,
				&status, &err),
		  0);
	CHECK_INT(node_exists(&node, path, deadline_in(30000), &found, &err), 0);
	CHECK(!found);
	node_ssh_release(&node);
}

/*
 * The shell that runs the commands is ended: the next command has another one, whether it only
 * looks or not.
 */
static void test_shell_ends(void)
{
	static const char *const next[2][3] = { { "echo", "on" }, { "ls", "/dev/null" } };
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (size_t i = 0; i < 2; i++) {
		scoped(buf) struct buf out = BUF_INIT(100);
		/* timeout's parent is the shell */
		CHECK_INT(node_run(&node,
				   argv("sh", "-c",
					"p=$(ps -o ppid= -p $PPID); (sleep 0.5; kill -9 $p) "
					">/dev/null 2>&1 &"),
				   deadline_in(30000), NULL, &err),
			  0);
		poll(NULL, 0, 1500);
		CHECK_INT(node_run(&node, next[i], deadline_in(30000), &out, &err), 0);
		CHECK_STR(err.text, "");
		CHECK(strncmp(buf_str(&out), next[i][1], strlen(next[i][1])) == 0);
	}
	node_ssh_release(&node);
}

/*
 * A node that sleeps when it is to do something must not do it when it wakes: we have gone on
 * without it.
 */
static void test_node_sleeps(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/late", env("T_DIR"));
	scoped(mem) char *sleeps = mem_printf("pkill -STOP -P %s", env("T_SSHD"));
	scoped(mem) char *wakes = mem_printf("pkill -CONT -P %s", env("T_SSHD"));
	struct node node;
	struct err err = ERR_INIT;
	bool found = true;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	CHECK_INT(system(sleeps), 0);
	CHECK_INT(node_run(&node, argv("touch", path), deadline_in(1000), NULL, &err), -1);
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK_INT(system(wakes), 0);
	poll(NULL, 0, 1500);
	CHECK_INT(node_exists(&node, path, deadline_in(30000), &found, &err), 0);
	CHECK(!found);
	node_ssh_release(&node);
}

/*
 * sshd may give one session at a time: the shell makes room for a command that has an input, and
 * comes back.
 */
static void test_one_session(void)
{
	struct ssh_settings s = settings("T_PORT_ONE", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/one", env("T_DIR"));
	scoped(buf) struct buf out = BUF_INIT(100);
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (int i = 0; i < 3; i++) {
		buf_clear(&out);
		CHECK_INT(node_write(&node, "text", 4, path, 0600, deadline_in(30000), &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(node_read(&node, path, deadline_in(30000), &out, &err), 0);
		CHECK_STR(buf_str(&out), "text");
	}
	node_ssh_release(&node);
}

/*
 * The key as ssh-keygen wrote it; known before anything ran, and again after the session was lost.
 */
static void test_host_key(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;
	scoped(buf) struct buf out = BUF_INIT(100);

	node_ssh_init(&node, "here", "127.0.0.1", &s);
	CHECK(node.host_key == NULL);
	CHECK_INT(node_open(&node, deadline_in(30000), &err), 0);
	CHECK_STR(node.host_key, by_ssh() ? "" : env("T_HOST_KEY"));
	CHECK_INT(node_run(&node, argv("seq", "1000"), deadline_in(30000), &out, &err), -1);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	CHECK_STR(node.host_key, by_ssh() ? "" : env("T_HOST_KEY"));
	node_close(&node);
	CHECK_STR(node.host_key, by_ssh() ? "" : env("T_HOST_KEY"));
	node_ssh_release(&node);
	CHECK(node.host_key == NULL);
}

static void test_deadline(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;
	uint64_t start = now_ms();
	scoped(mem) char *seconds = mem_printf("61.%d", (int)getpid()); /* nobody else's */
	scoped(mem) char *sleeps = mem_printf("sleep %s", seconds);
	int status;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_run(&node, argv("sleep", seconds), deadline_in(1000), NULL, &err), -1);
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK(now_ms() - start < 10000);
	/* it does not outlive its channel for long: timeout(1) ends it there */
	poll(NULL, 0, 3000);
	CHECK_INT(node_try(&node, argv("pgrep", "-x", "-f", sleeps), deadline_in(30000), NULL,
			   &status, &err),
		  0);
	CHECK_INT(status, 1);
	node_ssh_release(&node);
}

static void test_stream(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	check_streams(&node);
	node_ssh_release(&node);
}

static void *cancel_later(void *arg)
{
	const int *fd = arg;

	poll(NULL, 0, 2000);
	CHECK_INT(write(*fd, "x", 1), 1);
	return NULL;
}

/*
 * A node that prints without end, whatever it is asked: the deadline ends it, and so does a cancel.
 */
static void test_endless(void)
{
	struct ssh_settings s = settings("T_PORT_ENDLESS", "T_KNOWN");
	uint64_t start = now_ms();
	struct node node;
	struct err err = ERR_INIT;
	int pipes[2];

	node_ssh_init(&node, "here", "127.0.0.1", &s);
	CHECK_INT(node_open(&node, deadline_in(2000), &err), -1);
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK(now_ms() - start < 10000);
	node_ssh_release(&node);

	CHECK_INT(pipe(pipes), 0);
	node_ssh_init(&node, "here", "127.0.0.1", &s);
	node.cancel_fd = pipes[0];
	err = ERR_INIT;
	pthread_t canceller;
	CHECK_INT(pthread_create(&canceller, NULL, cancel_later, &pipes[1]), 0);
	CHECK_INT(node_open(&node, deadline_in(60000), &err), -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	CHECK(now_ms() - start < 20000);
	pthread_join(canceller, NULL);
	node_ssh_release(&node);
	close(pipes[0]);
	close(pipes[1]);
}

static void test_files(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/put", env("T_DIR"));
	scoped(mem) char *moved = mem_printf("%s/moved", env("T_DIR"));
	scoped(mem) char *data = mem_alloc(3 * 1024 * 1024);
	scoped(buf) struct buf out = BUF_INIT(4 * 1024 * 1024);
	struct node node;
	struct err err = ERR_INIT;
	bool found;

	for (size_t i = 0; i < 3 * 1024 * 1024; i++)
		data[i] = (char)(i * 7 + i / 999);
	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_write(&node, data, 3 * 1024 * 1024, path, 0600, deadline_in(20000), &err),
		  0);
	CHECK_STR(err.text, "");
	CHECK_INT(node_read(&node, path, deadline_in(20000), &out, &err), 0);
	CHECK_INT(out.len, 3 * 1024 * 1024);
	CHECK(out.len == 3 * 1024 * 1024 && memcmp(out.data, data, out.len) == 0);
	buf_clear(&out);
	CHECK_INT(node_run(&node, argv("stat", "-c", "%a", path), deadline_in(30000), &out, &err),
		  0);
	CHECK_STR(buf_str(&out), "600\n");
	CHECK_INT(node_move(&node, path, moved, deadline_in(30000), &err), 0);
	CHECK_INT(node_exists(&node, path, deadline_in(30000), &found, &err), 0);
	CHECK(!found);
	CHECK_INT(node_write(&node, "x", 1, path, 0600, deadline_in(30000), &err), 0);
	CHECK_INT(node_move(&node, path, moved, deadline_in(30000), &err), -1);
	CHECK_HAS(err.text, "already exists");
	CHECK_INT(node_write(&node, "x", 1, "/no/such/directory/x", 0600, deadline_in(30000), &err),
		  -1);
	CHECK_HAS(err.text, "/no/such/directory/x");
	node_ssh_release(&node);
}

/*
 * A file in memory that gets smaller by half: compressed it is still more than all pipes on its way
 * hold.
 */
static int make_file(char *data)
{
	int fd = memfd_create("test_ssh", MFD_CLOEXEC);
	uint32_t state = 1;

	for (size_t i = 0; i < MUCH; i++) {
		state = state * 1664525 + 1013904223;
		data[i] = i / STRETCH % 2 ? (char)(state >> 24) : '\0';
	}
	CHECK_INT(file_write(fd, data, MUCH), 0);
	CHECK_INT(lseek(fd, 0, SEEK_SET), 0);
	return fd;
}

/* What gets much smaller goes compressed. */
static void test_compressed(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/compressed", env("T_DIR"));
	scoped(mem) char *data = mem_alloc(MUCH);
	scoped(fd) int fd = make_file(data);
	struct node node;
	struct err err = ERR_INIT;
	uint8_t sum[32];
	char want[65], got[65];

	digest_sha256(data, MUCH, sum);
	digest_hex(sum, 32, want);
	CHECK_INT(open_node(&node, &s, &err), 0);
	decompressed = false;
	CHECK_INT(upload_file(&node, fd, MUCH, path, 0600, deadline_in(120000), &err), 0);
	CHECK_STR(err.text, "");
	CHECK(decompressed);
	CHECK_INT(node_sha256(&node, path, deadline_in(30000), got, &err), 0);
	CHECK_STR(got, want);
	node_ssh_release(&node);
}

/*
 * While much goes both ways libssh2 has to say more than what we send.  sshd changes its keys all
 * the time (RekeyLimit), so that now and then nothing can be sent.
 */
static void test_both_ways(void)
{
	struct ssh_settings s = settings("T_PORT_REKEY", "T_KNOWN");
	scoped(mem) char *data = mem_alloc(MUCH);
	close(make_file(data));
	const struct node_input input = { .fd = -1, .data = data, .len = MUCH };
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	for (int i = 0; i < 4; i++) {
		scoped(buf) struct buf out = BUF_INIT(MUCH), errs = BUF_INIT(1000);
		int status = -1;
		CHECK_INT(node.ops->run(&node, argv("cat"), &input, deadline_in(20000), &out, &errs,
					&status, &err),
			  0);
		CHECK_STR(err.text, "");
		CHECK_INT(status, 0);
		CHECK(out.len == MUCH && memcmp(out.data, data, MUCH) == 0);
	}
	node_ssh_release(&node);
}

/* A disk that is full: the command ends in the middle of what is sent to it. */
static void fill_disk(const char *port)
{
	struct ssh_settings s = settings(port, "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/file", env("T_SMALL"));
	scoped(mem) char *data = mem_alloc(MUCH);
	scoped(fd) int fd = make_file(data);
	scoped(buf) struct buf out = BUF_INIT(1000);
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_upload(&node, fd, MUCH, path, 0600, deadline_in(30000), &err), -1);
	CHECK_HAS(err.text, "No space left");
	err = ERR_INIT;
	decompressed = false;
	CHECK_INT(lseek(fd, 0, SEEK_SET), 0);
	CHECK_INT(upload_file(&node, fd, MUCH, path, 0600, deadline_in(120000), &err), -1);
	CHECK_HAS(err.text, "No space left");
	CHECK(decompressed);
	CHECK_INT(node_run(&node, argv("ls", "-A", env("T_SMALL")), deadline_in(30000), &out, &err),
		  0);
	CHECK_STR(buf_str(&out), "");
	node_ssh_release(&node);
}

static void test_disk_full(void)
{
	fill_disk("T_PORT");
}

/* What a shell and sudo say before a command is no part of its outputs, and never its error. */
static void test_chatty(void)
{
	struct ssh_settings s = settings("T_PORT_CHATTY", "T_KNOWN");
	scoped(buf) struct buf out = BUF_INIT(100);
	struct node node;
	struct err err = ERR_INIT;
	bool found;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_exists(&node, "/dev/null", deadline_in(30000), &found, &err), 0);
	CHECK(found);
	CHECK_INT(node_run(&node, argv("echo", "on"), deadline_in(30000), &out, &err), 0);
	CHECK_STR(buf_str(&out), "on\n");
	CHECK_INT(node_run(&node, argv("ls", "/no/such"), deadline_in(30000), NULL, &err), -1);
	CHECK_HAS(err.text, "No such file");
	node_ssh_release(&node);
	fill_disk("T_PORT_CHATTY");

	s.user = env("T_USER_PLAIN");
	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_HAS(err.text, "sudo -n...exit 1...sudo: a password is required");
	node_ssh_release(&node);
}

static void refused(const char *port, const char *known, enum err_code code, const char *words,
		    const char *hint)
{
	struct ssh_settings s = settings(port, known);
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_ERR(err, code, s.command ? "" : words);
	CHECK_HAS(err.hint, s.command ? "" : hint);
	CHECK_INT(err.cause == CAUSE_UNREACHABLE, code != ERR_HOSTKEY);
	CHECK(err.cause != CAUSE_NO_ANSWER);
	node_ssh_release(&node);
}

static void test_host_keys(void)
{
	refused("T_PORT", "T_KNOWN_NONE", ERR_HOSTKEY, "is not known: ", "ssh-keyscan -p");
	refused("T_PORT", "T_KNOWN_OTHER", ERR_HOSTKEY, "has CHANGED", "-R '[127.0.0.1]:");
	refused("T_PORT", "T_KNOWN_REVOKED", ERR_HOSTKEY, "is revoked", "");
	refused("T_PORT_CLOSED", "T_KNOWN", ERR_SSH, "Connection refused", "");
}

/*
 * known_hosts has the ed25519 key only, and sshd would offer ECDSA first: it must be asked for what
 * is known.
 */
static void test_key_type(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN_HASHED");
	struct node node;
	struct err err = ERR_INIT;

	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_STR(err.text, "");
	node_ssh_release(&node);
}

static void test_login_refused(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	setenv("SSH_AUTH_SOCK", "/nowhere", 1); /* the agent's key would be accepted */
	s.key = env("T_KEY_OTHER");
	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_ERR(err, ERR_SSH, by_ssh() ? "Permission denied" : "no key was accepted");
	CHECK(err.cause != CAUSE_UNREACHABLE && err.cause != CAUSE_NO_ANSWER);
	node_ssh_release(&node);
	if (by_ssh())
		return;
	s.key = env("T_KEY_OPEN");
	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_HAS(err.text, "read by others");
	CHECK_HAS(err.hint, "chmod 600");
	node_ssh_release(&node);
}

static void test_agent(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	s.key = NULL;
	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_STR(err.text, "");
	node_ssh_release(&node);
}

/* An agent that is connected and never answers: its user is asked something, or it has stopped. */
static void test_silent_agent(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(fd) int agent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	scoped(mem) char *real = mem_strdup(env("SSH_AUTH_SOCK"));
	struct node node;
	struct err err = ERR_INIT;

	if (by_ssh())
		SKIP("the program ssh does this by itself");
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/agent", env("T_DIR"));
	CHECK_INT(bind(agent, (struct sockaddr *)&address, sizeof(address)), 0);
	CHECK_INT(listen(agent, 5), 0);
	setenv("SSH_AUTH_SOCK", address.sun_path, 1);
	s.key = NULL;
	node_ssh_init(&node, "here", "127.0.0.1", &s);
	CHECK_INT(node_open(&node, deadline_in(1000), &err), -1);
	CHECK_ERR(err, ERR_TIMEOUT, "the SSH agent");
	node_ssh_release(&node);
	setenv("SSH_AUTH_SOCK", real, 1);
}

/* Hosts that ~/.ssh/config alone knows how to reach: see e2e/data/ssh_config. */
static int open_by_config(struct node *node, const char *host, struct ssh_settings *s,
			  struct err *err)
{
	*s = (struct ssh_settings){ .config = env("T_CONFIG"), .command = getenv("T_COMMAND") };
	*err = ERR_INIT;
	node_ssh_init(node, host, host, s);
	return node_open(node, deadline_in(30000), err);
}

/* Through one jump host, through two, by a command; by a key that is known by another name. */
static void test_ways(void)
{
	static const char *const hosts[] = { "behind", "far", "by-command", "twin" };
	scoped(mem) char *path = mem_printf("%s/way", env("T_DIR"));
	scoped(mem) char *data = mem_alloc(MUCH);
	scoped(fd) int fd = make_file(data);
	struct ssh_settings s;
	struct node node;
	struct err err;

	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		CHECK_INT(open_by_config(&node, hosts[i], &s, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(lseek(fd, 0, SEEK_SET), 0);
		CHECK_INT(node_upload(&node, fd, MUCH, path, 0600, deadline_in(60000), &err), 0);
		CHECK_STR(err.text, "");
		node_ssh_release(&node);
	}
}

/* What libssh2 does not know is left to the program ssh, and that is told once. */
static void test_beyond(void)
{
	static const char *const hosts[] = { "by-authority", "by-certificate", "by-both",
					     "modern" };
	struct ssh_settings s;
	struct node node;
	struct err err;

	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		CHECK_INT(open_by_config(&node, hosts[i], &s, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
		node_ssh_release(&node);
	}
	CHECK_INT(warnings, by_ssh() ? 0 : 1);
}

/*
 * The jump host's session ends in the middle: that of the node is lost, and the next call has a new
 * one.
 */
static void test_way_cut(void)
{
	/* with the port: the tests of somebody else may run on the local machine */
	scoped(mem) char *way = mem_printf("ssh.* -W \\[127.0.0.1\\]:%s", env("T_PORT"));
	struct ssh_settings s;
	struct node node;
	struct err err;

	CHECK_INT(open_by_config(&node, "behind", &s, &err), 0);
	CHECK_INT(node_run(&node, argv("pkill", "-f", way), deadline_in(30000), NULL, &err), -1);
	CHECK_INT(err.code, ERR_SSH);
	CHECK_HAS(err.text, "the connection was lost");
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	node_ssh_release(&node);
}

static void test_no_way(void)
{
	struct ssh_settings s;
	struct node node;
	struct err err;

	static const char *const hosts[] = { "lost",
					     "down" }; /* the jump host, the node behind two */

	for (size_t i = 0; i < 2; i++) {
		CHECK_INT(open_by_config(&node, hosts[i], &s, &err), -1);
		CHECK_ERR(err, ERR_SSH,
			  "Connection refused"); /* as the program said that was to lead there */
		node_ssh_release(&node);
	}
}

/* The agent has the right key; IdentitiesOnly forbids all that no IdentityFile names. */
static void test_only_named_keys(void)
{
	struct ssh_settings s;
	struct node node;
	struct err err;

	if (by_ssh())
		SKIP("the program ssh does this by itself");
	for (size_t i = 0; i < 2; i++) {
		CHECK_INT(open_by_config(&node, i ? "locked-key" : "one-key", &s, &err), 0);
		CHECK_STR(err.text, "");
		node_ssh_release(&node);
	}
	CHECK_INT(open_by_config(&node, "only-other", &s, &err), -1);
	CHECK_HAS(err.text, "no key...tried ");
	node_ssh_release(&node);
}

/*
 * StrictHostKeyChecking accept-new: believed once, and then known, to OpenSSH too; with its name in
 * a hash or without.
 */
static void test_new_host(void)
{
	static const char *const hosts[] = { "new", "hidden" };
	struct ssh_settings s;
	struct node node;
	struct err err;

	if (by_ssh())
		SKIP("the program ssh does this by itself");
	for (size_t i = 0; i < 2; i++) {
		scoped(mem) char *path = mem_printf("%s/%s/known", env("T_DIR"), hosts[i]);
		scoped(mem) char *find =
			mem_printf("ssh-keygen -F '[127.0.0.1]:%s' -f %s | grep -q '^[^#]'",
				   env("T_PORT"), path);
		scoped(buf) struct buf first = BUF_INIT(4096), second = BUF_INIT(4096);
		for (struct buf *text = &first; text; text = text == &first ? &second : NULL) {
			CHECK_INT(open_by_config(&node, hosts[i], &s, &err), 0);
			CHECK_STR(err.text, "");
			node_ssh_release(&node);
			CHECK_INT(file_read_path(path, 0, text), 0);
		}
		CHECK_STR(buf_str(&second), buf_str(&first));
		CHECK(!strstr(buf_str(&first), "127.0.0.1") == (i == 1));
		CHECK_INT(system(find), 0);
	}
	CHECK_INT(open_by_config(&node, "changed", &s, &err), -1);
	CHECK_ERR(err, ERR_HOSTKEY, "has CHANGED");
	node_ssh_release(&node);
}

static void test_sudo_refused(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node node;
	struct err err = ERR_INIT;

	s.user = env("T_USER_PLAIN");
	CHECK_INT(open_node(&node, &s, &err), -1);
	CHECK_HAS(err.text, "sudo -n does not work");
	CHECK_HAS(err.hint, "NOPASSWD");
	node_ssh_release(&node);
}

static int sleep_long(struct node *node, void *arg, struct err *err)
{
	(void)arg;
	return node_run(node, argv("sleep", "60"), deadline_in(60000), NULL, err);
}

static int run_true(struct node *node, void *arg, struct err *err)
{
	(void)arg;
	return node_run(node, argv("true"), deadline_in(30000), NULL, err);
}

static void cancel_soon(void *arg, const struct node *node, uint64_t ms, const struct err *err)
{
	(void)node;
	(void)ms;
	(void)err;
	fleet_cancel(arg);
}

/* Three nodes; one ends at once and cancels the others; after that they can be used again. */
static int one_ends(struct node *node, void *arg, struct err *err)
{
	return node->index == 0 ? run_true(node, arg, err) : sleep_long(node, arg, err);
}

static void test_fleet(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	struct node nodes[3];
	struct err errs[3];
	uint64_t start = now_ms();

	for (int i = 0; i < 3; i++)
		node_ssh_init(&nodes[i], "n", "127.0.0.1", &s);
	struct fleet *fleet = fleet_new(nodes, 3);
	CHECK_INT(fleet_each(fleet, run_true, NULL, NULL, errs, NULL, NULL), 0);
	CHECK_INT(fleet_each(fleet, one_ends, NULL, NULL, errs, cancel_soon, fleet), -1);
	CHECK_INT(errs[0].code, ERR_NONE);
	CHECK_INT(errs[1].code, ERR_CANCELLED);
	CHECK_INT(errs[2].code, ERR_CANCELLED);
	CHECK(fleet_cancelled(fleet));
	CHECK(now_ms() - start < 20000);
	fleet_forget_cancel(fleet);
	CHECK_INT(fleet_each(fleet, run_true, NULL, NULL, errs, NULL, NULL), 0);
	fleet_free(fleet);
	for (int i = 0; i < 3; i++)
		node_ssh_release(&nodes[i]);
}

/* Bytes through a tunnel: the web server behind it answers, then a port where nobody listens. */
static void use_tunnel(const char *ssh_port)
{
	struct ssh_settings s = settings(ssh_port, "T_KNOWN");
	uint64_t port = 0;
	struct node node;
	struct err err = ERR_INIT;
	struct http_carrier carrier;
	struct http_answer answer;

	parse_uint(env("T_HTTP"), 65535, &port);
	CHECK_INT(open_node(&node, &s, &err), 0);
	for (int i = 0; i < 2; i++) {
		if (node_tunnel(&node, "127.0.0.1", (unsigned)port, deadline_in(30000), &carrier,
				&err)) {
			CHECK_STR(err.text, "");
			break;
		}
		struct http_request request = { .method = "GET",
						.url = "http://127.0.0.1/big",
						.carrier = &carrier,
						.deadline = deadline_in(30000),
						.cancel_fd = -1,
						.body_max = 8 * 1024 * 1024 };
		CHECK_INT(http_do(&request, &answer, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(answer.status, 200);
		CHECK_INT(answer.body.len, 4 * 1024 * 1024);
		http_answer_release(&answer);
		node_tunnel_close(&node);
	}
	CHECK_INT(node_tunnel(&node, "127.0.0.1", 1, deadline_in(30000), &carrier, &err), -1);
	CHECK_HAS(err.text, "cannot connect to 127.0.0.1 port 1");
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	node_ssh_release(&node);
}

static void test_tunnel(void)
{
	use_tunnel("T_PORT");
}

/* sshd may forbid them: then a program on the node connects. */
static void test_no_forwarding(void)
{
	struct ssh_settings s = settings("T_PORT_CHATTY", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/no-programs", env("T_DIR"));
	struct http_carrier carrier;
	struct node node;
	struct err err = ERR_INIT;

	use_tunnel("T_PORT_ONE");
	use_tunnel("T_PORT_CHATTY");
	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_write(&node, "", 0, path, 0600, deadline_in(30000), &err), 0);
	CHECK_INT(node_tunnel(&node, "127.0.0.1", 1, deadline_in(30000), &carrier, &err), -1);
	CHECK_ERR(err, ERR_CONFIG, "AllowTcpForwarding local");
	CHECK_INT(unlink(path), 0);
	node_ssh_release(&node);
}

/* How many logins the usual sshd has seen. */
static int logins(void)
{
	scoped(mem) char *path = mem_printf("%s/%s.log", env("SSHD"), env("T_PORT"));
	scoped(buf) struct buf log = BUF_INIT(MUCH);
	int count = 0;

	CHECK_INT(file_read_path(path, 0, &log), 0);
	for (const char *at = buf_str(&log); (at = strstr(at, "Accepted publickey")); at++)
		count++;
	return count;
}

/* Each login may want a touch of the user's key. */
static void test_one_login(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *path = mem_printf("%s/once", env("T_DIR"));
	const int before = logins();
	struct node node;
	struct err err = ERR_INIT;

	use_tunnel("T_PORT");
	CHECK_INT(logins(), before + 1);
	CHECK_INT(open_node(&node, &s, &err), 0);
	for (int i = 0; i < 3; i++)
		CHECK_INT(node_write(&node, "x", 1, path, 0600, deadline_in(30000), &err), 0);
	node_ssh_release(&node);
	CHECK_INT(logins(), before + 2);
}

/* The ssh that holds the connection is killed or stopped. */
static void test_program_ends(void)
{
	struct ssh_settings s = settings("T_PORT", "T_KNOWN");
	scoped(mem) char *kills = mem_printf("pkill -KILL -P %d -f '[-]MNT'", (int)getpid());
	scoped(mem) char *stops = mem_printf("pkill -STOP -P %d -f '[-]MNT'", (int)getpid());
	struct http_carrier carrier;
	struct node node;
	struct err err = ERR_INIT;

	if (!by_ssh())
		SKIP("libssh2 starts no program");
	CHECK_INT(open_node(&node, &s, &err), 0);
	CHECK_INT(node_run(&node, argv("sh", "-c", kills), deadline_in(30000), NULL, &err), -1);
	CHECK_INT(err.code, ERR_SSH);
	CHECK_INT(err.cause, CAUSE_NO_ANSWER);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);

	/* between two commands that is no error */
	CHECK_INT(system(kills), 0);
	poll(NULL, 0, 1000);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);

	CHECK_INT(system(stops), 0);
	CHECK_INT(node_tunnel(&node, "127.0.0.1", 1, deadline_in(500), &carrier, &err), -1);
	CHECK_INT(err.code, ERR_TIMEOUT);
	CHECK_INT(err.cause, CAUSE_NO_ANSWER);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(30000), NULL, &err), 0);
	node_ssh_release(&node);
}

/* After all that, no ssh is left: no child of ours, and no orphan, for they would come to us. */
static void test_nothing_left(void)
{
	scoped(mem) char *finds = mem_printf("! pgrep -a -P %d -r D,R,S,T -x ssh", (int)getpid());

	CHECK_INT(system(finds), 0);
}

enum { QUIET_MS = 8000 };

static void *write_late(void *arg)
{
	scoped(fd) int fd = *(const int *)arg;

	poll(NULL, 0, QUIET_MS);
	CHECK_INT(write(fd, "late", 4), 4);
	return NULL;
}

/*
 * sshd ends sessions that say nothing (ClientAliveInterval).  Ours wait: for the user, for other
 * nodes, for an input, or with an open tunnel for a slow store.
 */
static void test_waiting(void)
{
	struct ssh_settings s = settings("T_PORT_WATCH", "T_KNOWN");
	const char *const who[] = { "sh", "-c", "echo $SSH_CONNECTION", NULL };
	scoped(buf) struct buf before = BUF_INIT(200), after = BUF_INIT(200);
	scoped(mem) char *path = mem_printf("%s/late", env("T_DIR"));
	uint64_t port = 0;
	struct node idle, tunnel, upload;
	struct err err = ERR_INIT;
	struct http_carrier carrier;
	struct http_answer answer;
	pthread_t writer;
	int ends[2];

	parse_uint(env("T_HTTP"), 65535, &port);
	CHECK_INT(open_node(&idle, &s, &err), 0);
	CHECK_INT(node_run(&idle, who, deadline_in(30000), &before, &err), 0);
	CHECK_INT(open_node(&tunnel, &s, &err), 0);
	int failed = node_tunnel(&tunnel, "127.0.0.1", (unsigned)port, deadline_in(30000), &carrier,
				 &err);
	CHECK_STR(err.text, "");
	if (failed)
		return;

	CHECK_INT(open_node(&upload, &s, &err), 0);
	CHECK_INT(pipe(ends), 0);
	CHECK_INT(pthread_create(&writer, NULL, write_late, &ends[1]), 0);
	CHECK_INT(node_upload(&upload, ends[0], 4, path, 0600, deadline_in(30000), &err), 0);
	CHECK_STR(err.text, "");
	pthread_join(writer, NULL);
	close(ends[0]);
	node_ssh_release(&upload);

	struct http_request request = { .method = "GET",
					.url = "http://127.0.0.1/big",
					.carrier = &carrier,
					.deadline = deadline_in(30000),
					.cancel_fd = -1,
					.body_max = 8 * 1024 * 1024 };
	CHECK_INT(http_do(&request, &answer, &err), 0);
	CHECK_STR(err.text, "");
	http_answer_release(&answer);
	node_tunnel_close(&tunnel);
	node_ssh_release(&tunnel);

	CHECK_INT(node_run(&idle, who, deadline_in(30000), &after, &err), 0);
	CHECK_STR(buf_str(&after), buf_str(&before)); /* still the same session */
	node_ssh_release(&idle);
}

/* The commands that ran, from any thread. */
static void see_line(int level, const char *line)
{
	if (strstr(line, "ulimit -f"))
		decompressed = true;
	if (!level && strstr(line, "with the ssh program"))
		warnings++;
}

static void init_once(void)
{
	signal(SIGPIPE, SIG_IGN); /* as the program does */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	log_to(see_line, 6);
	ssh_init();
	http_init();
}

TESTS(FIXTURE(init_once), TEST(test_runs), TEST(test_no_exit_status), TEST(test_statuses),
      TEST(test_outputs), TEST(test_lines), TEST(test_input_is_no_command), TEST(test_shell_ends),
      TEST(test_node_sleeps), TEST(test_one_session), TEST(test_host_key), TEST(test_deadline),
      TEST(test_stream), TEST(test_endless), TEST(test_files), TEST(test_compressed),
      TEST(test_both_ways), TEST(test_disk_full), TEST(test_chatty), TEST(test_host_keys),
      TEST(test_key_type), TEST(test_ways), TEST(test_beyond), TEST(test_way_cut),
      TEST(test_no_way), TEST(test_only_named_keys), TEST(test_new_host), TEST(test_agent),
      TEST(test_silent_agent), TEST(test_login_refused), TEST(test_sudo_refused), TEST(test_fleet),
      TEST(test_tunnel), TEST(test_no_forwarding), TEST(test_one_login), TEST(test_program_ends),
      TEST(test_waiting), TEST(test_nothing_left))
