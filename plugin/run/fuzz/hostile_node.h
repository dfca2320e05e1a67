/*
 * hostile_node: a node whose answers come out of the fuzzer's input: of each command, of etcd and
 * of the API server.  A byte says whether the answer is what a node would say, or the text that
 * follows in the input.  Its time is ours (the Makefile puts these functions in the place of the
 * real ones).
 *
 * Whatever is sent to it is looked at: nobody asks for ever, and no command has a path that is not
 * plain, or changes something outside of the directories of a run.  What does not hold aborts.
 */
#pragma once

#include "base/certificate.h"
#include "base/crc32c.h"
#include "base/http.h"
#include "base/json.h"
#include "etcd/proto.h"
#include "node/fleet.h"
#include "node/scripts.h"
#include "steps/paths.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 3, ASK_MS = 50, LATE_MAX = 1000, TEXT_END = 0x1e };

#define RUN "20260101t000000-0001"
#define OTHER "20260102t000000-0002"
#define DATA "/var/lib/etcd"
#define WAL "/var/lib/wal"
#define SHA "00000000000000000000000000000000000000000000000000000000000000aa"

uint64_t __wrap_now_ms(void);
uint64_t __wrap_deadline_in(uint64_t ms);
int __wrap_ms_until(uint64_t deadline);
int __wrap_probe_pause(struct node *node, unsigned ms, struct err *err);
int __wrap_fleet_each(struct fleet *fleet, node_fn *fn, void *arg, const bool only[],
		      struct err errs[], fleet_ended *ended, void *ended_arg);
int __wrap_http_do(const struct http_request *request, struct http_answer *answer, struct err *err);
int __wrap_http_do_all(const struct http_request requests[], struct http_answer answers[],
		       size_t count, struct err *err);

/* What is left of the input, and the time, which passes only by asking and waiting. */
static struct {
	const uint8_t *at, *end;
	uint64_t now;
	unsigned late;  /* asked after the deadline, in a row */
	uint8_t member; /* the id of the one that is asked */
} the;

/* --- time */

uint64_t __wrap_now_ms(void)
{
	return the.now;
}

uint64_t __wrap_deadline_in(uint64_t ms)
{
	return the.now + ms;
}

int __wrap_ms_until(uint64_t deadline)
{
	return deadline <= the.now            ? 0
	       : deadline - the.now > INT_MAX ? INT_MAX
					      : (int)(deadline - the.now);
}

int __wrap_probe_pause(struct node *node, unsigned ms, struct err *err)
{
	(void)node;
	(void)err;
	the.now += ms;
	return 0;
}

int __wrap_fleet_each(struct fleet *fleet, node_fn *fn, void *arg, const bool only[],
		      struct err errs[], fleet_ended *ended, void *ended_arg)
{
	int failed = 0;

	(void)ended;
	(void)ended_arg;
	for (size_t i = 0; i < fleet_count(fleet); i++) {
		errs[i] = ERR_INIT;
		if ((!only || only[i]) && fn(fleet_node(fleet, i), arg, &errs[i]))
			failed = -1;
	}
	return failed;
}

/* --- what the input says */

static uint8_t take_byte(void)
{
	return the.at < the.end ? *the.at++ : 0;
}

static void take_text(struct buf *out)
{
	const uint8_t *start = the.at, *stop = memchr(start, TEXT_END, (size_t)(the.end - start));

	the.at = stop ? stop + 1 : the.end;
	buf_add(out, start, (size_t)((stop ? stop : the.end) - start));
}

/* Every question takes its time.  Whoever goes on asking when his time is over asks for ever. */
static int ask(uint64_t deadline, struct err *err)
{
	the.now += ASK_MS;
	if (the.now < deadline) {
		the.late = 0;
		return 0;
	}
	if (++the.late > LATE_MAX)
		abort();
	err_set(err, ERR_TIMEOUT, "no answer in time");
	return err_because(err, CAUSE_NO_ANSWER);
}

/* --- commands */

static bool is_script(const char *const args[], const char *script)
{
	return strcmp(args[0], "sh") == 0 && strcmp(args[2], script) == 0;
}

static bool is_below(const char *path, const char *directory)
{
	size_t len = strlen(directory);

	return strncmp(path, directory, len) == 0 && (path[len] == '/' || !path[len]);
}

static void check_path(const char *path, bool changes, bool removes)
{
	static const char *const ours[] = { RUNS, MANIFESTS, DATA, WAL, "/dev/null", "/proc" };
	bool below = false;

	for (const char *c = path; *c; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			abort();
	if (strlen(path) >= PATH_MAX || strstr(path, "/../") ||
	    (strlen(path) > 2 && strcmp(path + strlen(path) - 3, "/..") == 0))
		abort();
	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		below |= is_below(path, ours[i]);
	if (changes && !below)
		abort();
	/* what is removed is a run's, its lock, or a manifest that it has put there */
	if (removes && !strstr(path, RUN) && !strstr(path, OTHER) && strcmp(path, LOCK_FILE) != 0 &&
	    !is_below(path, MANIFESTS))
		abort();
}

/*
 * Looking may go wherever the node says that its data is; but a path is a plain one.  What changes
 * something stays in the run's directories; only the last word of `install` is changed.
 */
static void check_words(const char *const args[])
{
	static const char *const changing[] = { "rm",    "mv",    "install", "dd",
						"cp",    "ln",    "chown",   "chmod",
						"chcon", "rmdir", "find",    "touch" };
	bool shell = strcmp(args[0], "sh") == 0 && args[1] && args[2];
	bool copies = strcmp(args[0], "install") == 0 && strcmp(args[1], "-d") != 0;
	bool changes = is_script(args, script_decompress);

	for (size_t i = 0; i < sizeof(changing) / sizeof(changing[0]); i++)
		changes |= strcmp(args[0], changing[i]) == 0;
	for (size_t i = shell ? 3 : 0; args[i]; i++) {
		const char *value = strstr(args[i], "=/");
		const char *path = args[i][0] == '/' ? args[i] : value ? value + 1 : NULL;
		if (!path && strstr(args[i], "/.")) /* beside data that is nowhere */
			abort();
		if (path)
			check_path(path, changes && !(copies && args[i + 1]),
				   strcmp(args[0], "rm") == 0);
		if (strcmp(args[0], "kill") == 0 && i > 1 &&
		    (!args[i][0] || args[i][strspn(args[i], "0123456789")]))
			abort();
	}
}

/* state.json, with one field out of the input. */
static void say_state(uint8_t how, struct buf *out)
{
	static const char *const fields[][2] = {
		{ "dataDir", DATA },
		{ "walDir", WAL },
		{ "target", OTHER },
		{ "playbook", "rollback" },
		{ "member", "cp-1" },
		{ "initialClusterToken", "t" },
		{ "cluster", "c" },
		{ "votersBefore", "1,2" },
		{ "since", "now" },
		{ "operator", "me" },
		{ "apiVersion", "etcd-backup/v1" },
		{ "format", "2" },
		{ "otherHosts", "api-1=10.0.0.9" },
	};
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);
	struct tree *state = tree_map(arena);
	struct err ignored = ERR_INIT;

	take_text(&text);
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++)
		tree_set_string(arena, state, fields[i][0],
				i + 1 == how % 16 ? buf_str(&text) : fields[i][1]);
	json_write(state, false, out, &ignored);
}

/* The log of this member of cluster 2. */
static void say_wal(struct buf *out)
{
	const uint8_t ids[] = { 8, the.member, 16, 2 };
	scoped(buf) struct buf record = BUF_INIT(64);
	uint8_t head[8] = { 0 };

	proto_add_varint(&record, 1, 1);
	proto_add_varint(&record, 2, crc32c(0, ids, sizeof(ids)));
	proto_add_bytes(&record, 3, ids, sizeof(ids));
	head[0] = (uint8_t)record.len;
	buf_add(out, head, sizeof(head));
	buf_add(out, record.data, record.len);
}

static void say_places(const char *const paths[], uint8_t how, struct buf *out)
{
	unsigned bits = how | (unsigned)take_byte() << 7;

	for (size_t i = 0; paths[i]; i++)
		if (bits >> (i % 15) & 1)
			buf_addf(out, "%zu\n", i);
	buf_addf(out, "end\n");
}

/* Of every file that is read as a certificate. */
static const struct certificate *certificate(void)
{
	static struct certificate one;
	struct err err = ERR_INIT;

	if (!one.ca.len && certificate_make("etcd", "127.0.0.1", 24, &one, &err))
		abort();
	return &one;
}

/* Each file that is asked for is a certificate. */
static int say_texts(const char *const paths[], struct buf *out)
{
	for (size_t i = 0; paths[i]; i++)
		if (buf_adds(out, buf_str(&certificate()->ca)) || buf_add(out, "", 1))
			return 1;
	return 0;
}

/* What a node would say.  Many commands answer by their status alone. */
static int say_honestly(const char *const args[], uint8_t how, struct buf *out)
{
	const struct {
		const char *has, *says;
	} answers[] = {
		{ "cat /proc/net/tcp", "  0: 0100007F:094B 00000000:0000 0A\n" },
		{ "cat /proc/meminfo", "MemAvailable:   99999999 kB\n" },
		{ "cat -- " MANIFESTS, "apiVersion: v1\nkind: Pod\nmetadata:\n  name: x\nspec:\n" },
		{ "cat -- ", buf_str(&certificate()->ca) },
		{ "stat -f", "cgroup2fs\n" },
		{ "stat -c %Y", "1767225600\n" },
		{ "stat -c", "755 0 0 directory|/etc\n" },
		{ "df ", "Avail\n9999999999999\n" },
		{ "du ", "17\t/x\n" },
		{ "ls -1", "lock\n" RUN "\n" OTHER "\n" },
		{ "--version", "etcd Version: 3.5.16\n" },
		{ "restore --help", "--initial-cluster-token --bump-revision --mark-compacted\n" },
		{ "pgrep -a -x etcd",
		  "17 etcd --name cp-1 --data-dir " DATA "/.restoring-" RUN "\n" },
		{ "pgrep -a", "18 kube-apiserver " RUNS "/" RUN "/x\n" },
	};
	scoped(buf) struct buf words = BUF_INIT(64 * 1024);

	for (size_t i = 0; strcmp(args[0], "sh") != 0 && args[i]; i++)
		buf_addf(&words, "%s ", args[i]);
	if (is_script(args, script_missing_programs))
		return 0;
	if (is_script(args, script_sha256))
		return buf_adds(out, SHA " *x\n");
	if (is_script(args, script_list_tools))
		return buf_adds(out, "/usr/bin/etcdutl\n");
	if (is_script(args, script_find_processes))
		return buf_adds(out, how & 1 ? "17 etcd\n" : "");
	if (is_script(args, script_read_texts))
		return say_texts(args + 4, out);
	if (is_script(args, script_exist))
		say_places(args + 4, how, out);
	else if (strstr(buf_str(&words), "/state.json") && strcmp(args[0], "cat") == 0)
		say_state(how, out);
	else if (strstr(buf_str(&words), "cat -- " LOCK_FILE))
		buf_addf(out, "run %s since then by me\n", how & 1 ? OTHER : RUN);
	else if (is_script(args, script_wal_head))
		say_wal(out);
	else
		for (size_t i = 0; i < sizeof(answers) / sizeof(answers[0]); i++)
			if (strstr(buf_str(&words), answers[i].has)) {
				if (!(how & 1) && strcmp(args[0], "pgrep") == 0)
					return 1;
				buf_adds(out, answers[i].says);
				return 0;
			}
	/* as a rule nothing is there, and what is done goes well */
	return strcmp(args[0], "test") == 0 || strcmp(args[0], "mountpoint") == 0 ? !(how & 1)
										  : how & 1;
}

static int node_runs(struct node *node, const char *const args[], const struct node_input *input,
		     uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		     struct err *err)
{
	static const int statuses[] = { 0, 1, 2, 124 };
	scoped(buf) struct buf text = BUF_INIT(NODE_OUTPUT_MAX);

	the.member = (uint8_t)(node->index + 1);
	(void)input;
	check_words(args);
	if (ask(deadline, err))
		return -1;
	uint8_t how = take_byte();
	if (how == 0xff) {
		err_set(err, ERR_SSH, "the connection is gone");
		return err_because(err, CAUSE_NO_ANSWER);
	}
	if (how & 0x80) {
		take_text(&text);
		*status = statuses[how & 3];
	} else {
		*status = say_honestly(args, how, &text);
	}
	struct buf *to = how & 0x80 && how & 4 ? errs : out;
	return to && buf_add(to, buf_str(&text), text.len)
		       ? err_set(err, ERR_REMOTE, "%s printed more than %zu bytes", args[0],
				 to->max)
		       : 0;
}

/* --- etcd and the API server */

static void say_member(uint64_t id, uint8_t how, struct buf *out)
{
	scoped(buf) struct buf member = BUF_INIT(1024);
	scoped(mem) char *url = mem_printf("https://10.0.0.%u:2380", (unsigned)id);

	proto_add_varint(&member, 1, id);
	proto_add_bytes(&member, 2, "cp", 2);
	proto_add_bytes(&member, 3, url, strlen(url));
	proto_add_varint(&member, 5, id == 1 && how & 1);
	proto_add_bytes(out, 2, member.data, member.len);
}

/* By the last part of the method; each answer begins with its header. */
static void say_etcd(const char *method, uint8_t how, struct buf *out)
{
	scoped(buf) struct buf part = BUF_INIT(1024);

	proto_add_varint(&part, 1, 2); /* cluster */
	proto_add_varint(&part, 2, the.member);
	proto_add_varint(&part, 3, 7 + (how >> 1 & 3)); /* revision */
	proto_add_bytes(out, 1, part.data, part.len);
	buf_clear(&part);
	if (strcmp(method, "Status") == 0) {
		proto_add_bytes(out, 2, "3.5.16", 6);
		for (unsigned i = 3; i <= 7; i++)
			proto_add_varint(out, i, how & 1 ? 0 : 1);
	} else if (strcmp(method, "HashKV") == 0) {
		proto_add_varint(out, 2, 3);
		proto_add_varint(out, 3, how & 1);
	} else if (strcmp(method, "Alarm") == 0 && how & 1) {
		proto_add_varint(&part, 1, 1);
		proto_add_varint(&part, 2, how >> 1 & 3);
		proto_add_bytes(out, 2, part.data, part.len);
	} else if (strcmp(method, "Range") == 0) {
		proto_add_bytes(&part, 1, "k", 1);
		proto_add_bytes(&part, 5, "token", 5);
		proto_add_bytes(out, 2, part.data, part.len);
		proto_add_varint(out, 4, 1);
	} else if (strncmp(method, "Member", 6) == 0) {
		for (uint64_t id = 1; id <= (strcmp(method, "MemberAdd") == 0 ? 1 : NODES); id++)
			say_member(id, how, out);
	}
}

static int give(const struct http_request *request, const struct buf *text,
		struct http_answer *answer, struct err *err)
{
	if (request->on_body)
		return request->on_body(request->arg, buf_str(text), text->len, err);
	return buf_add(&answer->body, buf_str(text), text->len)
		       ? err_set(err, ERR_KUBE, "the answer is too long")
		       : 0;
}

int __wrap_http_do(const struct http_request *request, struct http_answer *answer, struct err *err)
{
	static const long statuses[] = { 200, 200, 403, 404 };
	scoped(buf) struct buf text = BUF_INIT(1024 * 1024), frame = BUF_INIT(2 * 1024 * 1024);

	*answer = (struct http_answer){ .status = 200, .body = BUF_INIT(request->body_max) };
	if (ask(request->deadline, err))
		return -1;
	uint8_t how = take_byte();
	if (how == 0xff)
		return err_set(err, ERR_KUBE, "connection refused");
	if (how & 0x80) {
		take_text(&text);
		answer->status = statuses[how & 3];
		answer->grpc_status = (how >> 2 & 7) % 5 - 1;
	} else if (request->on_body) {
		say_etcd(strrchr(request->url, '/') + 1, how, &text);
	} else {
		buf_addf(&text, "{\"spec\":{\"holderIdentity\":\"me\",\"renewTime\":\"%u\"}}", how);
	}
	if (!request->on_body || how & 0x40)
		return give(request, &text, answer, err);
	const uint8_t head[] = { 0, 0, (uint8_t)(text.len >> 16), (uint8_t)(text.len >> 8),
				 (uint8_t)text.len };
	buf_add(&frame, head, sizeof(head));
	buf_add(&frame, buf_str(&text), text.len);
	return give(request, &frame, answer, err);
}

/* --- a node */

static int node_opens(struct node *node, uint64_t deadline, struct err *err)
{
	(void)node;
	return ask(deadline, err);
}

static int node_tunnels(struct node *node, const char *host, unsigned port, uint64_t deadline,
			struct http_carrier *carrier, struct err *err)
{
	the.member = (uint8_t)(node->index + 1);
	(void)host;
	(void)port;
	*carrier = (struct http_carrier){ .local = NULL };
	return ask(deadline, err);
}

static void node_does_nothing(struct node *node)
{
	(void)node;
}

static const struct node_ops ops = { .open = node_opens,
				     .run = node_runs,
				     .tunnel = node_tunnels,
				     .tunnel_close = node_does_nothing,
				     .close = node_does_nothing };

int __wrap_http_do_all(const struct http_request requests[], struct http_answer answers[],
		       size_t count, struct err *err)
{
	int failed = 0;

	for (size_t i = 0; i < count; i++)
		failed |= __wrap_http_do(&requests[i], &answers[i], err);
	return failed;
}
