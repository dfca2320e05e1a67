/*
 * test_node: a file's SHA-256 by the node itself, with openssl, without it, and with one that is of
 * no use; what has the lowest priority there; several files at once.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "node/node.h"
#include "node/node_local.h"
#include "node/test/stream_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char directory[] = "/tmp/test_node.XXXXXX";
static const char abc[] = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

static char *make(const char *name, const char *text, mode_t mode)
{
	char *path = mem_printf("%s/%s", directory, name);
	FILE *file = fopen(path, "w");

	if (!file || fputs(text, file) < 0 || fclose(file) || chmod(path, mode))
		abort();
	return path;
}

static int sum(const char *path, char out[65], struct err *err)
{
	struct node node;

	node_local_init(&node, "here");
	*err = ERR_INIT;
	int failed = node_sha256(&node, path, deadline_in(10000), out, err);
	node_close(&node);
	return failed;
}

/* A PATH with sha256sum and, when openssl is given, that script for it. */
static void only(const char *openssl)
{
	static const char *const links[] = { "sh", "sha256sum" };
	scoped(mem) char *bin = mem_printf("%s/bin", directory);

	mkdir(bin, 0700);
	for (size_t i = 0; i < 2; i++) {
		scoped(mem) char *from = mem_printf("/usr/bin/%s", links[i]);
		scoped(mem) char *to = mem_printf("%s/%s", bin, links[i]);
		CHECK(symlink(from, to) == 0 || access(to, X_OK) == 0);
	}
	if (openssl)
		free(make("bin/openssl", openssl, 0700));
	setenv("PATH", bin, 1);
}

static void set_up(void)
{
	CHECK(mkdtemp(directory) != NULL);
}

static void test_sum(void)
{
	scoped(mem) char *path = make("a b\\c", "abc", 0600);
	scoped(mem) char *missing = mem_printf("%s/none", directory);
	char out[65];
	struct err err;

	CHECK_INT(sum(path, out, &err), 0); /* with what this machine has */
	CHECK_STR(out, abc);
	only(NULL);
	CHECK_INT(sum(path, out, &err), 0);
	CHECK_STR(out, abc);
	CHECK_INT(sum(missing, out, &err), -1);
	CHECK_INT(err.code, ERR_REMOTE);
	CHECK(strstr(err.text, "No such file") != NULL);
	only("#!/bin/sh\necho Unknown digest >&2\nexit 1\n");
	CHECK_INT(sum(path, out, &err), 0);
	CHECK_STR(out, abc);
}

static void test_openssl_comes_first(void)
{
	scoped(mem) char *path = make("x", "abc", 0600);
	scoped(mem) char *script = mem_printf("#!/bin/sh\necho \"%064d *$4\"\n", 7);
	char out[65];
	struct err err;

	only(script);
	CHECK_INT(sum(path, out, &err), 0);
	CHECK_STR(out + 60, "0007");
	only("#!/bin/sh\necho 'SHA256(x)= 00'\n");
	CHECK_INT(sum(path, out, &err), -1);
	CHECK(strstr(err.text, "did not print its SHA-256") != NULL);
	only("#!/bin/sh\nexit 0\n");
	CHECK_INT(sum(path, out, &err), -1);
}

static void tear_down(void)
{
	scoped(mem) char *command = mem_printf("/usr/bin/rm -rf %s", directory);

	CHECK_INT(system(command), 0);
}

static unsigned commands, low_priority;

static int count(struct node *node, const char *const args[], const struct node_input *input,
		 uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	(void)args, (void)input, (void)deadline, (void)out, (void)errs, (void)err;
	commands++;
	low_priority += node->low_priority;
	*status = 0;
	return 0;
}

/* What may be large, while etcd serves beside it; what a step waits for is not held up. */
static void test_low_priority(void)
{
	static const struct node_ops ops = { .run = count };
	struct node node = { .name = "n", .ops = &ops, .cancel_fd = -1 };
	struct err err = ERR_INIT;
	char out[65];

	CHECK_INT(node_upload(&node, 0, 0, "/a", 0600, deadline_in(1000), &err), 0);
	CHECK(node_sha256(&node, "/a", deadline_in(1000), out, &err)); /* it says nothing */
	CHECK(commands == 4 && low_priority == 4);
	CHECK_INT(node_write(&node, "x", 1, "/a", 0600, deadline_in(1000), &err), 0);
	CHECK_INT(node_run(&node, argv("true"), deadline_in(1000), NULL, &err), 0);
	CHECK(commands == 8 && low_priority == 4);
}

/* Commands run only where the file says so, or is not there and need not be. */
static void test_guard(void)
{
	static const struct {
		const char *says; /* NULL: it is not there */
		bool may_lack, runs;
	} cases[] = {
		{ "this one", false, true },
		{ "this one\n", true, true },
		{ "another", false, false },
		{ "another", true, false },
		{ "this one too", true, false },
		{ "", true, false },
		{ NULL, true, true },
		{ NULL, false, false },
	};
	scoped(mem) char *path = mem_printf("%s/holder", directory);
	scoped(mem) char *made = mem_printf("%s/made", directory);
	struct node_guard guard = { .path = path, .text = "this one", .message = "taken" };
	struct node node;

	setenv("PATH", "/usr/bin:/bin", 1);
	node_local_init(&node, "here");
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct err err = ERR_INIT;
		int status = -1;
		unlink(path);
		unlink(made);
		if (cases[i].says)
			free(make("holder", cases[i].says, 0600));
		guard.may_be_missing = cases[i].may_lack;
		node.guard = &guard;
		CHECK_INT(node_check_guard(&node, deadline_in(10000), &err),
			  cases[i].runs ? 0 : -1);
		CHECK_INT(err.code, cases[i].runs ? ERR_NONE : ERR_TAKEN);
		node_write(&node, "it's", 4, made, 0600, deadline_in(10000), &err);
		CHECK_INT(err.code, cases[i].runs ? ERR_NONE : ERR_TAKEN);
		CHECK_INT(access(made, R_OK), cases[i].runs ? 0 : -1);
		if (cases[i].runs) /* its own status and output are as without */
			CHECK(!node_try(&node, argv("sh", "-c", "exit 7"), deadline_in(10000), NULL,
					&status, &err) &&
			      status == 7);
		node.guard = NULL;
		CHECK_INT(node_check_guard(&node, deadline_in(10000), &err), 0);
	}

	/* Nobody has taken over just because the file cannot be read. */
	struct err unreadable = ERR_INIT;
	node.guard =
		&(struct node_guard){ .path = directory, .text = "this one", .message = "taken" };
	CHECK_INT(node_try(&node, argv("true"), deadline_in(10000), NULL, NULL, &unreadable), -1);
	CHECK_INT(unreadable.code, ERR_REMOTE);

	const char *many[200];
	for (size_t i = 0; i < 199; i++)
		many[i] = "true";
	many[199] = NULL;
	struct err err = ERR_INIT;
	node.guard = &guard;
	CHECK_INT(node_run(&node, many, deadline_in(10000), NULL, &err), -1);
	CHECK_INT(err.code, ERR_BUG);
	node.guard = NULL;
	node_close(&node);
}

/* Each gets its own; the first that cannot be had is named. */
static void test_texts(void)
{
	scoped(mem) char *one = make("one", "first\nlines\n", 0600);
	scoped(mem) char *none = make("none", "", 0600);
	scoped(mem) char *more = make("more", "x", 0600);
	scoped(mem) char *missing = mem_printf("%s/missing", directory);
	struct node node;

	node_local_init(&node, "here");
	struct node_ops by_commands = *node.ops;
	by_commands.read = NULL;
	node.ops = &by_commands;
	for (int i = 0; i < 4; i++) {
		scoped(buf) struct buf a = BUF_INIT(64), b = BUF_INIT(64), c = BUF_INIT(64);
		/* all are there; the last is not; the first is too large; the last has a NUL */
		struct node_text texts[] = { { one, &a },
					     { none, &b },
					     { i == 1 ? missing : more, &c } };
		struct err err = ERR_INIT;
		if (i == 2)
			a.max = 8;
		if (i == 3 && truncate(more, 2))
			abort();
		CHECK_INT(node_read_texts(&node, texts, 3, deadline_in(10000), &err), i ? -1 : 0);
		CHECK_STR(buf_str(&a), i == 1 || i == 2 ? "" : "first\nlines\n");
		CHECK_STR(buf_str(&b), "");
		CHECK_STR(buf_str(&c), i == 0 || i == 3 ? "x" : "");
		CHECK_HAS(err.text, i == 1   ? "missing: No such file"
				    : i == 2 ? "/one: ...than 8 bytes"
				    : i == 3 ? "contains a NUL"
					     : "");
		if (i == 1)
			CHECK_HAS(err.text, missing);
	}
	node_close(&node);
}

static void test_stream(void)
{
	struct node node;

	node_local_init(&node, "here");
	check_streams(&node);
}

TESTS(FIXTURE(set_up), TEST(test_stream), TEST(test_sum), TEST(test_openssl_comes_first),
      TEST(test_low_priority), TEST(test_guard), TEST(test_texts), FIXTURE(tear_down))
