/*
 * test_member_snapshot: which way is taken when compressors misbehave.  http_do() below is etcd,
 * behind a line that pauses after the first messages.  e2e/save-slow-link.bats has the real
 * programs.
 */
#include "base/test/check.h"
#include "cluster/member_snapshot.h"
#include "db/test/make_db.h"
#include "snapshot/compress.h"

#include <poll.h>

enum { PART = 4096, SAID_SIZE = 9 << 20, TOO_MUCH = 40 << 20 };

enum fault { WORKS, FAILS, LIES, TOO_LARGE, ENDLESS };

static enum fault zstd_fault, gzip_fault;
static size_t pauses = 2;
static struct bolt_file db;
static struct buf tried = BUF_INIT(64), got = BUF_INIT(2 * TOO_MUCH);

struct to_buf {
	struct sink sink;
	struct buf *out;
};

static int add_to_buf(struct sink *sink, const void *data, size_t len, struct err *err)
{
	(void)err;
	return buf_add(((struct to_buf *)sink)->out, data, len);
}

static struct to_buf to_got = { { .write = add_to_buf }, &got };

static int send_frame(struct sink *to, const struct buf *message, bool gzip, struct err *err)
{
	scoped(buf) struct buf compressed = BUF_INIT(TOO_MUCH);
	struct to_buf to_compressed = { { .write = add_to_buf }, &compressed };

	if (gzip) {
		struct sink *compress = gzip_compress(1, &to_compressed.sink);
		CHECK(!sink_write(compress, message->data, message->len, err) &&
		      !sink_end(compress, err));
		sink_free(compress);
		message = &compressed;
	}
	const size_t len = message->len;
	const uint8_t head[] = { gzip, 0, (uint8_t)(len >> 16), (uint8_t)(len >> 8), (uint8_t)len };
	return sink_write(to, head, sizeof(head), err) || sink_write(to, message->data, len, err)
		       ? -1
		       : 0;
}

static int send_blob(struct sink *to, uint64_t remaining, const void *data, size_t len, bool gzip,
		     struct err *err)
{
	scoped(buf) struct buf message = BUF_INIT(TOO_MUCH);

	proto_add_varint(&message, 2, remaining);
	proto_add_bytes(&message, 3, data, len);
	return send_frame(to, &message, gzip, err);
}

static int send_snapshot(struct sink *to, enum fault fault, bool gzip, struct err *err)
{
	static const char zeros[1 << 20];
	uint8_t sum[SHA256_SIZE];

	for (size_t left = TOO_MUCH; fault == TOO_LARGE && left; left -= sizeof(zeros))
		if (send_blob(to, left - sizeof(zeros), zeros, sizeof(zeros), gzip, err))
			return -1;
	for (size_t at = 0; at < db.size; at += PART) {
		if (send_blob(to, db.size - at - PART, db.data + at, PART, gzip, err))
			return -1;
		if (at < pauses * PART && tried.len == 1)
			poll(NULL, 0, 300);
	}
	digest_sha256(db.data, db.size, sum);
	sum[0] ^= fault == LIES;
	return send_blob(to, 0, sum, sizeof(sum), gzip, err);
}

struct to_body {
	struct sink sink;
	const struct http_request *request;
};

static int add_to_body(struct sink *sink, const void *data, size_t len, struct err *err)
{
	const struct http_request *request = ((struct to_body *)sink)->request;

	return request->on_body(request->arg, data, len, err);
}

int http_do(const struct http_request *request, struct http_answer *answer, struct err *err)
{
	scoped(buf) struct buf header = BUF_INIT(64), message = BUF_INIT(64);
	struct to_body to = { { .write = add_to_body }, request };
	bool gzip = false;

	*answer = (struct http_answer){ .status = 200 };
	for (size_t i = 0; request->headers[i]; i++)
		gzip |= strcmp(request->headers[i], "grpc-encoding: gzip") == 0;
	if (!strstr(request->url, "/Snapshot")) { /* a status, which does for a range, too */
		proto_add_varint(&header, 3, 2);
		proto_add_bytes(&message, 1, header.data, header.len);
		proto_add_varint(&message, 3, SAID_SIZE);
		proto_add_varint(&message, 4, 1);
		return send_frame(&to.sink, &message, false, err);
	}
	buf_adds(&tried, gzip ? "g" : "-");
	answer->grpc_status = gzip && gzip_fault == FAILS ? 12 : 0;
	return answer->grpc_status ? 0
				   : send_snapshot(&to.sink, gzip ? gzip_fault : WORKS, gzip, err);
}

int http_do_all(const struct http_request requests[], struct http_answer answers[], size_t count,
		struct err *err)
{
	CHECK_INT(count, 1);
	return http_do(requests, answers, err);
}

void http_answer_release(struct http_answer *answer)
{
	(void)answer;
}

static int run_zstd(struct node *node, const char *const args[], const struct node_input *input,
		    uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		    struct err *err)
{
	static const char skipped[8 + 65536] = "P*M\x18\0\0\1"; /* a frame without contents */
	int failed = 0;

	(void)args, (void)input, (void)deadline, (void)out, (void)errs;
	buf_adds(&tried, "z");
	*status = zstd_fault == FAILS;
	for (size_t sent = 0; zstd_fault == ENDLESS && !failed && sent < TOO_MUCH;
	     sent += sizeof(skipped))
		failed = sink_write(node->output.to, skipped, sizeof(skipped), err);
	if (failed || *status)
		return failed;
	struct sink *compress = zstd_compress(1, node->output.to);
	failed = send_snapshot(compress, zstd_fault, false, err) || sink_end(compress, err);
	sink_free(compress);
	return failed ? -1 : 0;
}

static int open_node(struct node *node, uint64_t deadline, struct err *err)
{
	(void)node, (void)deadline, (void)err;
	return 0;
}

static int open_tunnel(struct node *node, const char *host, unsigned port, uint64_t deadline,
		       struct http_carrier *carrier, struct err *err)
{
	(void)host, (void)port;
	carrier->local = NULL;
	return open_node(node, deadline, err);
}

static void close_tunnel(struct node *node)
{
	(void)node;
}

static struct sink *begin_again(void *arg, struct err *err)
{
	(void)arg, (void)err;
	CHECK(got.len < TOO_MUCH);
	buf_clear(&got);
	return &to_got.sink;
}

/* Returns the ways that were tried: z(std), g(zip), and - for none.  The last must have worked. */
static const char *ways(enum fault zstd, enum fault gzip, bool direct)
{
	static const struct node_ops ops = { .open = open_node,
					     .run = run_zstd,
					     .tunnel = open_tunnel,
					     .tunnel_close = close_tunnel };
	static const struct db_change change = { 2, 0, "key", "value" };
	static const struct member member = { .client_url = "http://127.0.0.1:2379" };
	struct node node = { .name = "cp-1", .ops = &ops, .cancel_fd = -1, .direct = direct };
	struct member_snapshot job = { .member = &member,
				       .to = &to_got.sink,
				       .begin_again = begin_again,
				       .deadline = deadline_in(600000) };
	struct err err = ERR_INIT;

	zstd_fault = zstd;
	gzip_fault = gzip;
	db = make_db(&(struct db_want){ .changes = &change, .change_count = 1 });
	buf_clear(&tried);
	CHECK_INT(member_snapshot_stream(&node, &job, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(got.len == db.size + SHA256_SIZE && memcmp(got.data, db.data, db.size) == 0);
	buf_release(&got);
	free(db.data);
	return buf_str(&tried);
}

static void test_direct_runs_no_command(void)
{
	CHECK_STR(ways(WORKS, WORKS, true), "-g");
}

static void test_etcd_refuses_gzip(void)
{
	CHECK_STR(ways(FAILS, FAILS, false), "-zg-");
}

static void test_compressors_lie(void)
{
	CHECK_STR(ways(LIES, LIES, false), "-zg-");
}

static void test_too_large(void)
{
	CHECK_STR(ways(TOO_LARGE, TOO_LARGE, false), "-zg-");
}

static void test_compressor_never_ends(void)
{
	CHECK_STR(ways(ENDLESS, WORKS, false), "-zg");
}

static void test_one_pause_is_no_slow_link(void)
{
	pauses = 1;
	CHECK_STR(ways(WORKS, WORKS, true), "-");
	pauses = 2;
}

TESTS(TEST(test_one_pause_is_no_slow_link), TEST(test_direct_runs_no_command),
      TEST(test_etcd_refuses_gzip), TEST(test_compressors_lie), TEST(test_too_large),
      TEST(test_compressor_never_ends))
