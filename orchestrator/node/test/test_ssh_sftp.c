/*
 * test_ssh_sftp: answers that OpenSSH's server never gives.  A driver of channels plays the server;
 * e2e/store-sftp-driver.bats has real ones.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "node/ssh/ssh_channel.h"
#include "node/ssh/ssh_sftp.h"

enum { SIZE = 100000, ALL = 1024 * 1024 };
enum { INIT = 1, OPEN = 3, READ = 5, OPENDIR = 11, READDIR = 12, STAT = 17 };

#define BYTES(text) text, sizeof(text) - 1
/* all kinds of attributes: 7 bytes, an owner, a regular file, changed at 9, one extension */
#define INFO                 \
	"\x80\0\0\x0f"       \
	"\0\0\0\0\0\0\0\7"   \
	"uid.gid."           \
	"\0\0\x81\x80"       \
	"\0\0\0\1\0\0\0\x09" \
	"\0\0\0\1\0\0\0\1k\0\0\0\1v"

static struct {
	struct buf out;
	size_t read_max; /* bytes that it gives at a time */
	size_t cut;      /* bytes that the answers to STAT and READDIR lack */
	bool listed;
} server;
static char content[SIZE];

static size_t number_at(const uint8_t *at)
{
	return (size_t)at[0] << 24 | (size_t)at[1] << 16 | (size_t)at[2] << 8 | at[3];
}

static void add_number(struct buf *to, size_t n)
{
	buf_add(to, (uint8_t[]){ n >> 24, n >> 16, n >> 8, n }, 4);
}

/* The newest answer comes first. */
static void answer(const uint8_t *request, uint8_t type, const char *body, size_t len)
{
	struct buf all = BUF_INIT(4 * ALL);

	add_number(&all, 5 + len);
	buf_add(&all, &type, 1);
	buf_add(&all, request + 5, 4);
	buf_add(&all, body, len);
	buf_add(&all, server.out.data, server.out.len);
	buf_release(&server.out);
	server.out = all;
}

static void answer_read(const uint8_t *request, size_t offset, size_t len)
{
	scoped(buf) struct buf body = BUF_INIT(ALL);

	if (offset >= SIZE) {
		answer(request, 101, BYTES("\0\0\0\1"));
		return;
	}
	len = len < server.read_max ? len : server.read_max;
	len = len < SIZE - offset ? len : SIZE - offset;
	add_number(&body, len);
	buf_add(&body, content + offset, len);
	answer(request, 103, body.data, body.len);
}

static ssize_t fake_write(struct ssh_channel *channel, const void *data, size_t len)
{
	const uint8_t *request = data, type = request[4];

	(void)channel;
	if (type == INIT)
		answer(request, 2, BYTES(""));
	else if (type == OPEN || type == OPENDIR)
		answer(request, 102, BYTES("\0\0\0\1h"));
	else if (type == READ)
		answer_read(request, number_at(request + len - 8), number_at(request + len - 4));
	else if (type == STAT)
		answer(request, 105, BYTES(INFO) - server.cut);
	else if (type == READDIR && !server.listed)
		answer(request, 104,
		       BYTES("\0\0\0\1"
			     "\0\0\0\1n"
			     "\0\0\0\2ls" INFO) -
			       server.cut);
	else
		answer(request, 101, type == READDIR ? "\0\0\0\1" : "\0\0\0\0", 4);
	server.listed = type == READDIR;
	return (ssize_t)len;
}

/* One whole packet at a time, so that a newer one can go before the rest. */
static ssize_t fake_read(struct ssh_channel *channel, int stream, void *out, size_t size,
			 struct err *err)
{
	(void)channel, (void)size, (void)err;
	if (stream || !server.out.len)
		return 0;
	size_t len = 4 + number_at((const uint8_t *)server.out.data);
	memcpy(out, server.out.data, len);
	buf_drop(&server.out, len);
	return (ssize_t)len;
}

static enum ssh_opened fake_open(struct ssh_channel *channel, enum ssh_kind kind, const char *what,
				 unsigned port, struct err *err)
{
	(void)channel, (void)kind, (void)what, (void)port, (void)err;
	return SSH_OPENED;
}

static struct pollfd fake_events(struct ssh_channel *channel, bool reading, bool writing)
{
	(void)channel, (void)reading, (void)writing;
	return (struct pollfd){ -1, POLLIN, POLLIN };
}

static void fake_close(struct ssh_channel *channel)
{
	(void)channel;
	buf_release(&server.out);
}

static struct ssh_sftp *start(void)
{
	static const struct ssh_driver driver = { fake_open, fake_read,   fake_write,
						  NULL,      fake_events, fake_close };
	static struct ssh ssh = { .driver = &driver,
				  .cancel_fd = -1,
				  .in_use = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP };
	struct err err = ERR_INIT;

	ssh.broken = false;
	return ssh_sftp_open(&ssh, 10000, &err);
}

static void read_all(uint64_t size, struct buf *all)
{
	struct err err = ERR_INIT;
	struct ssh_sftp *sftp = start();
	struct ssh_sftp_file *file = ssh_sftp_read_open(sftp, "f", &err);
	char chunk[SSH_SFTP_CHUNK];
	size_t got;

	while (!ssh_sftp_read(file, size, chunk, &got, &err) && got)
		buf_add(all, chunk, got);
	CHECK_STR(err.text, "");
	ssh_sftp_file_close(file);
	ssh_sftp_close(sftp);
}

/* Answers in the wrong order, and with fewer bytes than were asked for. */
static void test_short_reads(void)
{
	static const size_t most[] = { ALL, SSH_SFTP_CHUNK - 1, 1000 };

	for (size_t i = 0; i < SIZE; i++)
		content[i] = (char)(i + i / 251);
	for (size_t i = 0; i < 3; i++) {
		scoped(buf) struct buf all = BUF_INIT(ALL);
		server.read_max = most[i];
		read_all(SIZE, &all);
		CHECK(all.len == SIZE && memcmp(all.data, content, SIZE) == 0);
	}
}

/* A file that has another size by now must not look whole. */
static void test_other_size(void)
{
	static const size_t sizes[] = { 0, 2 * SSH_SFTP_CHUNK, SIZE - 1, SIZE + 1, ALL };

	server.read_max = ALL;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		scoped(buf) struct buf all = BUF_INIT(ALL);
		read_all(sizes[i], &all);
		CHECK(all.len != sizes[i]);
	}
}

static int see_entry(void *arg, const char *name, const struct ssh_sftp_info *info, struct err *err)
{
	(void)err;
	CHECK_STR(name, "n");
	*(struct ssh_sftp_info *)arg = *info;
	return 0;
}

/* An answer that ends early, wherever, is an error. */
static void test_cut_answers(void)
{
	for (int lists = 0; lists < 2; lists++)
		for (server.cut = 0; server.cut < sizeof(INFO) + (lists ? 15 : 0); server.cut++) {
			struct ssh_sftp *sftp = start();
			struct ssh_sftp_info info = { .size = 0 };
			struct err err = ERR_INIT;
			CHECK_INT(lists ? ssh_sftp_list(sftp, "d", see_entry, &info, &err)
					: ssh_sftp_stat(sftp, "f", &info, &err),
				  server.cut ? -1 : 0);
			CHECK(server.cut ? err.code == ERR_SSH
					 : info.regular && info.size == 7 && info.at == 9);
			ssh_sftp_close(sftp);
		}
}

TESTS(TEST(test_short_reads), TEST(test_other_size), TEST(test_cut_answers))
