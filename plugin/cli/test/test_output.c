/*
 * test_output: hostile text made harmless, sizes, tables as kubectl prints them.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "base/text.h"
#include "plugin/cli/output.h"
#include "plugin/cli/progress.h"
#include "plugin/cli/test/captured.h"
#include "snapshot/hash_stage.h"
#include "snapshot/meter_stage.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

static void test_escape(void)
{
	static const struct {
		const char *text;
		bool newlines;
		const char *want;
	} cases[] = {
		{ "plain", false, "plain" },
		{ "", false, "" },
		{ "\x1b[31mred\x1b[0m", false, "^[[31mred^[[0m" },
		{ "\x1b]0;title\x07", true, "^[]0;title?" },
		{ "a\rb", true, "a\\rb" },
		{ "a\r\nb", true, "a\\r\nb" },
		{ "a\nb", true, "a\nb" },
		{ "a\nb", false, "a?b" },
		{ "a\tb", false, "a\tb" },
		{ "\x01\x08\x0b\x0c\x7f", true, "?????" },
		{ "\xc2\x9b"
		  "31m",
		  true, "?31m" }, /* CSI as one character */
		{ "\xc2\x80\xc2\x9f\xc2\xa0", true, "??\xc2\xa0" },
		{ "\xc2", true, "\xc2" },
		{ "caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80", true,
		  "caf\xc3\xa9 \xe2\x82\xac \xf0\x9f\x98\x80" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char out[100];
		escape_text(cases[i].text, cases[i].newlines, out, sizeof(out));
		CHECK_STR(out, cases[i].want);
	}
}

static void test_escape_size(void)
{
	for (size_t size = 1; size < 20; size++) {
		char out[20];
		memset(out, 'x', sizeof(out));
		escape_text("\x1b\x1b\x1b\r\r\r\xc2\x9b"
			    "abcdef",
			    true, out, size);
		CHECK(strlen(out) < size);
		CHECK_INT(out[size], 'x');
	}
}

static void test_size(void)
{
	static const struct {
		uint64_t bytes;
		const char *want;
	} cases[] = {
		{ 0, "0" },
		{ 1, "1" },
		{ 1023, "1023" },
		{ 1024, "1Ki" },
		{ 10 * 1024, "10Ki" },
		{ 151 * 1024 * 1024ull, "151Mi" },
		{ 1288490189, "1.2Gi" },
		{ 20 * 1024 * 1024 * 1024ull, "20Gi" },
		{ 3 * 1024ull * 1024 * 1024 * 1024, "3.0Ti" },
		{ UINT64_MAX, "16384Pi" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char out[16];
		size_text(cases[i].bytes, out);
		CHECK_STR(out, cases[i].want);
	}
}

static void test_lines(void)
{
	struct err err = ERR_INIT;

	take_begin(stdout);
	print_line("%s", "a\x1b[2J");
	CHECK_STR(take_end(stdout), "a^[[2J\n");
	take_begin(stdout);
	print_raw("a\x1b\n", 3);
	CHECK_STR(take_end(stdout), "a\x1b\n");

	err_set(&err, ERR_ETCD, "cp-1: \x1b[2J");
	take_begin(stderr);
	print_error(&err);
	CHECK_STR(take_end(stderr), "error: cp-1: ^[[2J\n");
	err_hint(&err, "look");
	take_begin(stderr);
	print_error(&err);
	CHECK_STR(take_end(stderr), "error: cp-1: ^[[2J\nhint: look\n");
	take_begin(stderr);
	print_warning("%s", "50%s");
	CHECK_STR(take_end(stderr), "warning: 50%s\n");
}

static void test_tree(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *map = tree_map(arena);
	struct err err = ERR_INIT;

	tree_set_string(arena, map, "a", "\x1b[2J");
	tree_set_string(arena, map, "b", "17");
	take_begin(stdout);
	CHECK_INT(print_tree(map, OUTPUT_JSON, &err), 0);
	CHECK_STR(take_end(stdout), "{\n  \"a\": \"\\u001B[2J\",\n  \"b\": \"17\"\n}\n");
	take_begin(stdout);
	CHECK_INT(print_tree(map, OUTPUT_YAML, &err), 0);
	CHECK_STR(take_end(stdout), "a: \"\\e[2J\"\nb: \"17\"\n");
}

static void test_columns(void)
{
	static const struct column columns[] = { { "NAME", .key = "name", .none = "nobody" },
						 { "SIZE", .key = "size", .size = true },
						 { "TAGS", .key = "tags", .none = "none" },
						 { "ID", .key = "id", .wide = true },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *list = tree_list(arena), *tags = tree_list(arena), *one = tree_map(arena);
	struct print_settings print = { .output = OUTPUT_TABLE };

	tree_set_string(arena, one, "id", "a1");
	tree_set_string(arena, one, "name", "\x1b[2J x");
	tree_set_number(arena, one, "size", 2048);
	tree_add(tags, tree_new_string(arena, "a"));
	tree_add(tags, tree_new_string(arena, "b"));
	tree_set(arena, one, "tags", tags);
	tree_add(list, one);
	tree_add(list, tree_map(arena));
	take_begin(stdout);
	print_list(list, columns, &print);
	CHECK_STR(take_end(stdout), "NAME      SIZE     TAGS\n"
				    "^[[2J x   2Ki      a,b\n"
				    "<none>    <none>   <none>\n");
	print = (struct print_settings){ .output = OUTPUT_WIDE, .no_headers = true };
	take_begin(stdout);
	print_list(list, columns, &print);
	CHECK_HAS(take_end(stdout), "^[[2J x   2Ki      a,b      a1\n");
	take_begin(stdout);
	print_map(one, columns);
	CHECK_STR(take_end(stdout), "NAME              ^[[2J x\n"
				    "SIZE              2Ki (2048 bytes)\n"
				    "TAGS              a, b\n"
				    "ID                a1\n");
	take_begin(stdout);
	print_map(list->last, columns);
	CHECK_STR(take_end(stdout), "NAME              nobody\n"
				    "TAGS              none\n");
}

/* A result that was cut off is a failure; a reader that has gone away is none. */
static void test_flush(void)
{
	struct err err = ERR_INIT;
	int pipes[2], old = dup(STDOUT_FILENO);

	CHECK(signal(SIGPIPE, SIG_IGN) != SIG_ERR); /* as the program does */
	CHECK_INT(print_flush(&err), 0);
	fflush(stdout);
	int full = open("/dev/full", O_WRONLY | O_CLOEXEC);
	dup2(full, STDOUT_FILENO);
	close(full);
	print_raw("x", 1);
	CHECK_INT(print_flush(&err), -1);
	CHECK_INT(err.code, ERR_FILE);
	CHECK_HAS(err.text, "standard output");

	CHECK_INT(pipe2(pipes, O_CLOEXEC), 0);
	close(pipes[0]);
	dup2(pipes[1], STDOUT_FILENO);
	close(pipes[1]);
	CHECK_INT(print_flush(&err), 0);

	/* drop what is still buffered */
	int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	dup2(null, STDOUT_FILENO);
	close(null);
	fflush(stdout);
	clearerr(stdout);
	dup2(old, STDOUT_FILENO);
	close(old);
}

/* Puts a terminal of that width behind `stream`, until terminal_end.  Returns its other side. */
static int terminal_begin(FILE *stream, unsigned short width)
{
	const struct winsize size = { .ws_col = width };
	int ours = posix_openpt(O_RDWR | O_NOCTTY);

	CHECK(!grantpt(ours) && !unlockpt(ours) && !ioctl(ours, TIOCSWINSZ, &size));
	int theirs = open(ptsname(ours), O_RDWR | O_NOCTTY);
	fflush(stream);
	old_fd = dup(fileno(stream));
	dup2(theirs, fileno(stream));
	close(theirs);
	return ours;
}

/* Returns what the terminal has shown. */
static const char *terminal_end(FILE *stream, int ours)
{
	size_t len = 0;

	dup2(old_fd, fileno(stream));
	close(old_fd);
	for (ssize_t n; (n = read(ours, taken + len, sizeof(taken) - 1 - len)) > 0;)
		len += (size_t)n;
	taken[len] = '\0';
	close(ours);
	return taken;
}

/* What the list prints on a terminal of that width. */
static const char *on_terminal(const struct tree *list, const struct column columns[],
			       unsigned short width)
{
	const struct print_settings print = { .output = OUTPUT_TABLE };
	int terminal = terminal_begin(stdout, width);

	print_list(list, columns, &print);
	return terminal_end(stdout, terminal);
}

static void test_meter(void)
{
	static const char data[2048];
	struct err err = ERR_INIT;

	setenv("TERM", "xterm", 1);
	meter_stage_display(progress_meter);
	for (int quiet = 0; quiet < 2; quiet++) {
		struct meter_stage meter;
		struct hash_stage next;
		int terminal = terminal_begin(stderr, 80);
		hash_stage_init_counting(&next, &(struct sink){ 0 });
		struct sink *first = meter_stage_begin(&meter, 400 * 1024, quiet, &next.sink);
		meter.due = 0; /* a second has passed */
		int failed = sink_write(first, data, sizeof(data), &err) || sink_end(first, &err);
		meter_stage_end(&meter);
		const char *shown = terminal_end(stderr, terminal);
		CHECK(!failed && next.size == sizeof(data));
		if (quiet)
			CHECK_STR(shown, "");
		else
			CHECK(check_contains(shown, "2Ki of 400Ki... s left") &&
			      text_ends(shown, "\033[1A\033[J"));
	}
}

/* Only a terminal has a width and colours. */
static void test_terminal(void)
{
	static const struct column columns[] = { { "NAME", .key = "name" },
						 { "STATE", .key = "state", .good = " ok " },
						 { "AGE", .key = "name" },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *list = tree_list(arena);

	for (int i = 0; i < 2; i++) {
		tree_add(list, tree_map(arena));
		tree_set_string(arena, list->last, "name", "cp-1");
		tree_set_string(arena, list->last, "state", i ? "no leader" : "ok");
	}
	setenv("TERM", "xterm", 1);
	unsetenv("NO_COLOR");
	CHECK_STR(on_terminal(list, columns, 23), "NAME   STATE       AGE\r\n"
						  "cp-1   ok          cp-1\r\n"
						  "cp-1   \033[31mno leader\033[0m   cp-1\r\n");
	CHECK_STR(on_terminal(list, columns, 22), "NAME   STATE\r\n"
						  "cp-1   ok\r\n"
						  "cp-1   \033[31mno leader\033[0m\r\n");
	setenv("NO_COLOR", "1", 1);
	CHECK(!strchr(on_terminal(list, columns, 80), '\033'));
	unsetenv("NO_COLOR");
	setenv("TERM", "dumb", 1);
	CHECK(!strchr(on_terminal(list, columns, 80), '\033'));
}

/* As kubectl shows them. */
static void test_ages(void)
{
	static const struct {
		uint64_t seconds;
		const char *text;
	} cases[] = { { 0, "0s" },
		      { 119, "119s" },
		      { 120, "2m" },
		      { 192, "3m12s" },
		      { 600, "10m" },
		      { 10799, "179m" },
		      { 10800, "3h" },
		      { 12600, "3h30m" },
		      { 5 * 3600, "5h" },
		      { 86400, "24h" },
		      { 52 * 3600, "2d4h" },
		      { 12 * 86400, "12d" },
		      { UINT64_MAX, "365000d" } };
	char out[16];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		time_ago(cases[i].seconds, 0, out);
		CHECK_STR(out, cases[i].text);
	}
	time_ago(5, 10, out);
	CHECK_STR(out, "0s");
}

static void test_wrap(void)
{
	CHECK_INT(wrap_length("one two three", 0), 13);
	CHECK_INT(wrap_length("one two three", 13), 13);
	CHECK_INT(wrap_length("one two three", 7), 7);
	CHECK_INT(wrap_length("one two three", 6), 3);
	CHECK_INT(wrap_length("/a/long/path here", 5), 12);
	CHECK_INT(wrap_length("run kubectl get pods", 15), 3);
	CHECK_INT(wrap_length("kubectl get pods", 5), 16);
}

static void test_soft_wrap(void)
{
	static const char *const cases[][2] = {
		{ "one two three", "one two   three" },
		{ "three four x", "three     four x" },
		{ "one two\nthree four", "one two\nthree four" },
		{ "rm /a/very/long/path", "rm /a/very/long/path" },
		{ "--cron='1 22 33'", "--cron='1 22 33'" },
		{ "it's so etcd's", "it's so   etcd's" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(buf) struct buf out = BUF_INIT(100);
		soft_wrap(cases[i][0], 10, &out);
		CHECK_STR(buf_str(&out), cases[i][1]);
	}
}

static void test_node_lines(void)
{
	const struct playbook_step step = { .type = step_type_find("stop-etcd") };
	const struct node quick = { .name = "cp-1" }, slow = { .name = "cp-2", .index = 1 },
			  failed = { .name = "cp-3", .index = 2 };
	const struct err err = { .code = ERR_SSH, .text = "gone" };
	struct progress progress;

	progress_begin(&progress, NULL, false);
	static struct cluster two = { .count = 2, .members = { { .node = "a" }, { .node = "b" } } };
	static struct play_node hosts[2];
	progress.ctx = &(struct play_ctx){ .cluster = &two, .nodes = hosts };
	const struct play_events events = progress_events(&progress);
	take_begin(stderr);
	events.step_begins(events.arg, 3, 16, &step, false);
	events.node_ended(events.arg, &step, &quick, 9999, NULL);
	events.node_ended(events.arg, &step, &slow, 10000, NULL);
	events.node_ended(events.arg, &step, &failed, 1, &err);
	const char *said = take_end(stderr);
	CHECK_HAS(said, " stopping etcd (a, b)\n... cp-2: "
			"stopping etcd took 10.0 s\nstop-etcd cp-3 failed");
	CHECK(!strstr(said, "cp-1"));

	/* Nothing is said of a step that is repeated, is bookkeeping, or has nothing to do. */
	static const char *const silent[] = { "stop-etcd", "lock-nodes", "read-wal",
					      "clear-alarms" };
	progress.ctx = &(struct play_ctx){ .cluster = &(struct cluster){ .count = 1 },
					   .nodes = &(struct play_node){ .has_api = true } };
	take_begin(stderr);
	for (size_t i = 0; i < sizeof(silent) / sizeof(silent[0]); i++)
		events.step_begins(events.arg, 4, 16,
				   &(struct playbook_step){ .type = step_type_find(silent[i]) },
				   false);
	CHECK_STR(take_end(stderr), "");
}

static void test_first_write(void)
{
	static const struct {
		uint64_t ready, endpoint, retried, want;
		bool accepted;
	} cases[] = {
		{ 10, 0, 0, 10, true },   /* no endpoint is known */
		{ 10, 14, 0, 14, true },  /* the load balancer is slow */
		{ 10, 8, 0, 10, true },   /* it has answered with 403 */
		{ 10, 14, 30, 30, true }, /* a webhook has refused writes */
		{ 10, 14, 0, 0, false },  { 0, 14, 0, 0, true },
	};
	static struct cluster cluster = { .count = 1 };
	static struct play_node node = { .has_api = true };
	const struct play_ctx ctx = { .cluster = &cluster, .nodes = &node };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct ready_watch watch = { .ready_at = cases[i].endpoint };
		node.api_ready_at = cases[i].ready;
		node.write_retried_at = cases[i].retried;
		node.write_accepted = cases[i].accepted;
		CHECK_INT(progress_first_write(&ctx, &watch), cases[i].want);
	}
}

TESTS(TEST(test_wrap), TEST(test_soft_wrap), TEST(test_ages), TEST(test_escape),
      TEST(test_escape_size), TEST(test_size), TEST(test_lines), TEST(test_tree),
      TEST(test_columns), TEST(test_flush), TEST(test_terminal), TEST(test_meter),
      TEST(test_node_lines), TEST(test_first_write))
