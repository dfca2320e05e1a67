/*
 * test_plan_forecast: when the report of a drill tells how long a restore takes, when it does not, and that no report, however odd
 * it or its store is, is more than "not known".
 */
#include "base/test/check.h"
#include "plugin/restore/plan.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "f123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static char dir[64];

/* A cluster of three, and a snapshot of it in the folder. */
static void make_plan(struct plan *plan)
{
	static const char *const nodes[] = { "cp-1", "cp-2", "cp-3" };
	plan_begin(plan);
	struct cluster *c = arena_alloc(plan->arena, sizeof(*c));
	plan->ctx.cluster = c;
	plan->snapshot.location = dir;
	plan->snapshot.name = "prod-1";
	plan->snapshot.shown = "prod-1.db";
	memcpy(plan->snapshot.file.sha256, SHA, sizeof(SHA));
	for (c->count = 0; c->count < 3; c->count++)
		c->members[c->count] = (struct member){ .name = nodes[c->count],
							.node = nodes[c->count],
							.version = "3.5.16" };
}

static struct drill_report good_drill(void)
{
	return (struct drill_report){ .sha256 = SHA,
				      .at = 1795687200, /* 2026-11-26T10:00:00Z */
				      .way = "nodes",
				      .members = 3,
				      .nodes = { "cp-3", "cp-2", "cp-1" },
				      .node_count = 3,
				      .etcd = "3.5.16",
				      .forecast_ms = 17499 };
}

static void test_foreign(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct plan plan;

	make_plan(&plan);
	struct cluster *c = plan.ctx.cluster;
	const struct drill_report same = good_drill();
	CHECK_STR(plan_forecast_mismatch(&same, c, arena), NULL);
	struct drill_report drill = good_drill();
	drill.forecast_ms = 0;
	CHECK_HAS(plan_forecast_mismatch(&drill, c, arena), "no API server");
	drill = good_drill();
	drill.members = 1;
	CHECK_HAS(plan_forecast_mismatch(&drill, c, arena), "1 member...has 3");
	c->members[1].node = "10.0.0.2";
	CHECK_STR(plan_forecast_mismatch(&same, c, arena), NULL);
	c->members[1].node = "cp-2";
	drill = good_drill();
	drill.nodes[2] = "cp-10";
	CHECK_HAS(plan_forecast_mismatch(&drill, c, arena), "cp-1 ...not among");
	drill.node_count = 0;
	CHECK_HAS(plan_forecast_mismatch(&drill, c, arena), "cp-1 ...not among");
	c->count = 1;
	CHECK_HAS(plan_forecast_mismatch(&same, c, arena), "3 members...has 1");
	plan_release(&plan);
}

static void test_versions(void)
{
	static const struct {
		const char *then, *now, *words;
	} table[] = {
		{ "3.5.16", "3.5.9", NULL },
		{ "3.5.16", "3.5.16-0", NULL },
		{ "3.5.16", NULL, NULL },     /* nobody knows */
		{ "3.5.16", "latest", NULL }, /* nor here */
		{ "3.5.16", "3.50.1", "3.5,...cp-2...3.50" },
		{ "3.5.16", "3.6.0", "3.5,...cp-2...3.6" },
		{ NULL, "3.5.16", "unknown...cp-1...3.5" },
		{ "\x1b[31m", "3.5.16", "unknown...cp-1...3.5" },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct plan plan;

	make_plan(&plan);
	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		struct drill_report drill = good_drill();
		drill.etcd = table[i].then;
		for (size_t k = 0; k < 3; k++)
			plan.ctx.cluster->members[k].version = "";
		plan.ctx.cluster->members[table[i].then && table[i].then[0] == '3'].version =
			table[i].now;
		const char *why = plan_forecast_mismatch(&drill, plan.ctx.cluster, arena);
		if (table[i].words)
			CHECK_HAS(why, table[i].words);
		else
			CHECK_STR(why, NULL);
	}
	plan_release(&plan);
}

static void test_words(void)
{
	struct plan plan;

	make_plan(&plan);
	CHECK_STR(plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena), NULL);
	CHECK(!plan_forecast_document(&plan.forecast, plan.ctx.cluster, plan.arena));
	plan.forecast.hint = "drill it";
	CHECK_HAS(plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena),
		  "not known; to measure it: drill it");
	plan.forecast = (struct plan_forecast){ .drilled = true, .drill = good_drill() };
	CHECK_HAS(plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena),
		  " 17 s...2026-11-26T10:00:00Z");
	const struct tree *tree =
		plan_forecast_document(&plan.forecast, plan.ctx.cluster, plan.arena);
	CHECK_STR(tree_string(tree, "apiDownMilliseconds"), "17499");
	CHECK_STR(tree_string(tree, "drilledAt"), "2026-11-26T10:00:00Z");
	plan.forecast.drill.forecast_ms++;
	CHECK_HAS(plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena), "about 18 s ");
	plan.forecast.drill.members = 1;
	CHECK_HAS(plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena),
		  "2026-11-26T10:00:00Z...not apply...1 member");
	CHECK(!plan_forecast_document(&plan.forecast, plan.ctx.cluster, plan.arena));
	plan_release(&plan);
}

/* A file beside the snapshot, with the report's name. */
static void write_report(const char *text)
{
	scoped(mem) char *path = mem_printf("%s/prod-1.drill.json", dir);
	FILE *file = fopen(path, "w");

	CHECK(file && fputs(text, file) >= 0);
	if (file)
		fclose(file);
}

/* What is known by it, in words. */
static const char *forecast_text(const struct options *opts)
{
	static char words[200];
	struct plan plan;

	make_plan(&plan);
	plan.forecast.drilled = true; /* of an earlier look, which does not count */
	plan_forecast_find(opts, &plan.snapshot, plan.arena, &plan.forecast);
	const char *now = plan_forecast_words(&plan.forecast, plan.ctx.cluster, plan.arena);
	snprintf(words, sizeof(words), "%s", now ? now : "nothing");
	plan_release(&plan);
	return words;
}

#define REPORT(ok, sha)                                                                      \
	"{\"kind\": \"DrillReport\", \"apiVersion\": \"etcd-backup/v1\", \"ok\": " ok        \
	", \"members\": 3, \"etcdVersion\": \"3.5.1\", \"at\": \"2026-11-26T10:00:00Z\", "   \
	"\"nodes\": [\"cp-1\", \"cp-2\", \"cp-3\"], \"forecastApiDownMilliseconds\": 16000," \
	" \"snapshot\": {\"sha256\": \"" sha "\"}}"

static void test_find(void)
{
	static const char *const none[] = { "", "{", REPORT("false", SHA), REPORT("true", OTHER),
					    "{\"kind\": \"DrillReport\"}" };
	const struct options opts = { .command = "restore" };
	scoped(mem) char *long_one = mem_alloc(2 * DRILL_REPORT_MAX);

	CHECK_STR(forecast_text(&opts), "nothing");
	write_report(REPORT("true", SHA));
	CHECK_HAS(forecast_text(&opts), " 16 s...2026-11-26T10:00:00Z");
	for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++) {
		write_report(none[i]);
		CHECK_STR(forecast_text(&opts), "nothing");
	}
	memset(long_one, ' ', 2 * DRILL_REPORT_MAX);
	memcpy(long_one, REPORT("true", SHA), sizeof(REPORT("true", SHA)) - 1);
	long_one[2 * DRILL_REPORT_MAX - 1] = '\0';
	write_report(long_one);
	CHECK_STR(forecast_text(&opts), "nothing");
}

/* A folder or a fifo of that name, and a store that is none. */
static void test_odd(void)
{
	scoped(mem) char *path = mem_printf("%s/prod-1.drill.json", dir);
	const struct options opts = { .command = "restore" };

	CHECK_INT(unlink(path), 0);
	CHECK_INT(mkdir(path, 0700), 0);
	CHECK_STR(forecast_text(&opts), "nothing");
	CHECK_INT(rmdir(path), 0);
	CHECK_INT(mkfifo(path, 0600), 0);
	CHECK_STR(forecast_text(&opts), "nothing");
	CHECK_INT(unlink(path), 0);
	const struct options wrong = { .command = "restore", .s3_path_style = "maybe" };
	CHECK_STR(forecast_text(&wrong), "nothing");
}

/* With time for a drill, and only then, it is said how to make one. */
static void test_hint(void)
{
	struct options opts = { .command = "restore", .dry_run = "none", .from = dir };

	CHECK_STR(forecast_text(&opts), "nothing");
	opts.dry_run = "server";
	scoped(mem) char *named = mem_printf("kubectl etcd-backup drill prod-1 --from %s", dir);
	CHECK_STR(strstr(forecast_text(&opts), "kubectl"), named);
	opts.from = "/elsewhere";
	CHECK_STR(strstr(forecast_text(&opts), "kubectl"), "kubectl etcd-backup drill prod-1.db");
}

/* A store that takes the connection and says nothing. */
static void test_silent_store(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t size = sizeof(at);
	scoped(fd) int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct plan plan;

	CHECK_INT(bind(fd, (struct sockaddr *)&at, size), 0);
	CHECK_INT(listen(fd, 5), 0);
	CHECK_INT(getsockname(fd, (struct sockaddr *)&at, &size), 0);
	scoped(mem) char *endpoint = mem_printf("http://127.0.0.1:%u", ntohs(at.sin_port));
	const struct options opts = { .command = "restore",
				      .s3_endpoint = endpoint,
				      .s3_region = "r" };
	setenv("AWS_ACCESS_KEY_ID", "a", 1);
	setenv("AWS_SECRET_ACCESS_KEY", "b", 1);
	make_plan(&plan);
	plan.snapshot.location = "s3://bucket/prefix";
	uint64_t began = now_ms();
	plan_forecast_find(&opts, &plan.snapshot, plan.arena, &plan.forecast);
	uint64_t took = now_ms() - began;
	CHECK(took >= 4000 && took < 15000);
	CHECK(!plan.forecast.drilled);
	plan_release(&plan);
}

static void make_dir(void)
{
	snprintf(dir, sizeof(dir), "/tmp/forecast-XXXXXX");
	CHECK(mkdtemp(dir) != NULL);
}

static void drop_dir(void)
{
	scoped(mem) char *cmd = mem_printf("rm -rf %s", dir);

	CHECK_INT(system(cmd), 0);
}

TESTS(TEST(make_dir), TEST(test_foreign), TEST(test_versions), TEST(test_words), TEST(test_find),
      TEST(test_odd), TEST(test_hint), TEST(test_silent_store), TEST(drop_dir))
