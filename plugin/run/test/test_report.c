/*
 * test_report: reports of made-up runs.  Page and document say the same, text from outside never
 * becomes markup, and no file is replaced.
 */
#include "base/json.h"
#include "base/test/check.h"
#include "plugin/run/report/report.h"
#include "plugin/run/test/made_run.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static struct made_run made;

static struct tree *make_report(enum made_kind kind)
{
	made_run(&made, kind, 3);
	return made_tree(&made);
}

static void test_done(void)
{
	const struct tree *top = make_report(MADE_DONE), *down = tree_get(top, "apiDown");

	CHECK_STR(tree_string(top, "outcome"), "done");
	CHECK_STR(tree_string(top, "exitStatus"), "0");
	CHECK_STR(tree_string(top, "beganAt"), "2026-11-21T06:25:36Z");
	CHECK_INT(tree_get(top, "error")->kind, TREE_NULL);
	CHECK_INT(tree_number(down, "fromMs"), 6600);
	CHECK_INT(tree_number(down, "untilMs"), 19900);
	CHECK_INT(tree_number(down, "ms"), 13300);
	CHECK_STR(tree_string(down, "until"), "ready");
	CHECK_INT(tree_number(down, "allReadyAfterMs"), tree_number(top, "ms") - 6600);
	CHECK(tree_number(top, "committedMs") > 6600);
	const struct tree *member = tree_get(top, "members")->first->next;
	CHECK_STR(tree_string(member, "expectedID"), "beef000000000001");
	CHECK_STR(tree_string(member, "foundID"), "beef000000000001");
	CHECK_STR(tree_string(member, "hashKV"), "5d2c11aa");
	CHECK_STR(tree_string(tree_get(top, "snapshot"), "takenAt"), "2026-11-21T06:25:12Z");
	CHECK_STR(tree_string(tree_get(top, "snapshot"), "revisionBumpedBy"), "1000038");
	CHECK_INT(tree_count(tree_get(top, "steps")), 15);
	const struct tree *step = tree_get(top, "steps")->first->next->next;
	CHECK_STR(tree_string(step, "name"), "put-snapshot");
	CHECK_STR(tree_string(step, "startMs"), "1067");
	CHECK_STR(tree_string(tree_get(step, "nodes")->first, "ms"), "2400");
	CHECK_INT(tree_get(tree_get(step, "nodes")->first, "error")->kind, TREE_NULL);
	CHECK(proves(top, "snapshot") && proves(top, "stop-etcd") && proves(top, "wait-etcd"));
	CHECK(!proves(top, "undo:start-etcd"));
	made_free(&made);
}

static struct progress_step *step_of(const char *step_name)
{
	for (size_t i = 0; i < made.progress.count; i++)
		if (strcmp(made.progress.steps[i].type->name, step_name) == 0)
			return &made.progress.steps[i];
	abort();
}

/* A step proves nothing when a node was left out of it. */
static void test_left_out(void)
{
	made_run(&made, MADE_DONE, 3);
	struct progress_step *step = step_of("wait-apiserver"), *again;
	CHECK(proves(made_tree(&made), "wait-apiserver"));
	step->node_ran[1] = false;
	CHECK(!proves(made_tree(&made), "wait-apiserver"));
	/* it is repeated on that node only */
	step->failed = step->node_ran[1] = true;
	step->node_error[1] = "no answer";
	again = &made.progress.steps[made.progress.count++];
	*again = (struct progress_step){ .type = step->type, .node_ran = { false, true } };
	CHECK(proves(made_tree(&made), "wait-apiserver"));
	step = step_of("wait-controllers");
	CHECK(proves(made_tree(&made), "wait-controllers"));
	step->node_ran[0] = false;
	CHECK(!proves(made_tree(&made), "wait-controllers"));
	made_free(&made);
}

/*
 * Too few nodes are left: the report does not say that the cluster serves, and suggests a restore
 * on them.
 */
static void test_no_quorum(void)
{
	for (int undone = 0; undone < 2; undone++) {
		made_run(&made, MADE_DONE, 3);
		made.report.outcome = undone ? PLAY_UNDONE : PLAY_DONE;
		made.plan.ctx.quorum_lost = true;
		const struct tree *top = made_tree(&made);
		CHECK_HAS(tree_string(top, "outcomeText"), "have no quorum");
		CHECK_HAS(tree_string(top, "next"),
			  "left: kubectl etcd-backup restore SNAPSHOT --nodes ha-control-plane=");
		CHECK_HAS(tree_string(top, "next"), " --without MEMBER,...");
		made_free(&made);
	}
}

static bool goes_back(void)
{
	const char *next = tree_string(made_tree(&made), "next");

	CHECK_HAS(next, "kubectl etcd-backup runs clean ");
	return strstr(next, "rollback") != NULL;
}

/* No rollback is suggested when members of the old data are missing. */
static void test_no_way_back(void)
{
	made_run(&made, MADE_DONE, 1);
	const char *own = made.discovery.cluster.members[0].peer_url;
	CHECK(goes_back());
	made.plan.nodes[0].voters_before = own;
	CHECK(goes_back());
	made.plan.nodes[0].voters_before =
		arena_printf(made.plan.arena, "%s https://10.9.9.9:2380", own);
	CHECK(!goes_back());
	/* the voters are not known, and of four members one is left */
	made.plan.nodes[0].voters_before = NULL;
	made.plan.left_out.count = 3;
	made.plan.left_out.list[0].name = "cp-2";
	made.plan.left_out.list[1].name = "https://10.9.9.9:2380"; /* never started */
	made.plan.left_out.list[2].name = "cp-3";
	CHECK(!goes_back());
	/* and are told how those that were left out come back */
	const char *next = tree_string(made_tree(&made), "next");
	CHECK_HAS(next, "kubectl etcd-backup repair node cp-2\n");
	CHECK_HAS(next, "Then the same with cp-3...one node at a time");
	made_free(&made);
}

static const char *how_proved(const char *step)
{
	const struct tree *top = made_tree(&made);

	for (const struct tree *at = tree_get(top, "proved")->first; at; at = at->next)
		if (strcmp(tree_string(at, "step"), step) == 0)
			return tree_string(at, "how");
	return "";
}

/* When etcd's auth refuses HashKV, the report says so and does not claim that it was compared. */
static void test_hash_refused(void)
{
	made_run(&made, MADE_DONE, 3);
	CHECK_HAS(how_proved("wait-etcd"), "same on all");
	made.plan.nodes[2].hash_refused = true;
	CHECK_HAS(how_proved("wait-etcd"), "etcd's auth denied HashKV");
	CHECK(!strstr(how_proved("wait-etcd"), "same on all"));
	made_free(&made);
}

static void test_undone(void)
{
	const struct tree *top = make_report(MADE_UNDONE), *down = tree_get(top, "apiDown");
	const struct tree *step = tree_get(top, "steps")->first;

	CHECK_STR(tree_string(top, "outcome"), "undone");
	CHECK_STR(tree_string(top, "exitStatus"), "4");
	CHECK_STR(tree_string(tree_get(top, "error"), "hint"), "look at /var/lib/etcd there");
	CHECK_STR(tree_string(down, "until"), "listening");
	for (size_t i = 1; i < 7; i++)
		step = step->next;
	CHECK_STR(tree_string(step, "name"), "swap-data");
	CHECK_STR(tree_string(step, "failed"), "true");
	CHECK_STR(tree_string(tree_get(step, "nodes")->first->next, "error"), MADE_ERROR);
	CHECK_STR(tree_string(step->next, "undo"), "true");
	CHECK(!tree_get(top, "committedMs"));
	CHECK(!tree_get(down, "allReadyAfterMs"));
	CHECK(proves(top, "undo:start-apiserver") && !proves(top, "wait-etcd"));
	CHECK(!tree_string(tree_get(top, "members")->first, "foundID"));
	made_free(&made);
}

static void test_others(void)
{
	const struct tree *top = make_report(MADE_NEEDS_YOU);
	CHECK_STR(tree_string(top, "outcome"), "needs-you");
	CHECK_HAS(tree_string(top, "next"), "resume 20261121t062536-f346");
	CHECK_INT(tree_get(tree_get(top, "apiDown"), "until")->kind, TREE_NULL);
	CHECK_INT(tree_number(tree_get(top, "apiDown"), "untilMs"), 24000);
	CHECK(proves(top, "wait-etcd") && !proves(top, "wait-apiserver"));
	made_free(&made);

	top = make_report(MADE_ROLLBACK);
	CHECK_HAS(tree_string(top, "outcomeText"), "before run 20261120t101112-0abc");
	CHECK(proves(top, "wait-etcd") && proves(top, "snapshot"));
	made_free(&made);

	/* the report does not claim what an earlier process may have done */
	top = make_report(MADE_RESUMED);
	CHECK_STR(tree_string(top, "begunEarlier"), "true");
	CHECK_INT(tree_get(top, "apiDown")->kind, TREE_NULL);
	CHECK(!proves(top, "stop-etcd") && proves(top, "wait-apiserver"));
	made_free(&made);

	made_run(&made, MADE_DONE, 3);
	made.report.earlier = true;
	CHECK(!proves(made_tree(&made), "put-snapshot"));
	CHECK(proves(made_tree(&made), "wait-etcd"));
	made_free(&made);
}

/* Only the last attempt of a step counts. */
static void test_again(void)
{
	made_run(&made, MADE_DONE, 3);
	made_step(&made, "wait-apiserver", 100, false);
	made_fail(&made, 0, "no");
	CHECK(!proves(made_tree(&made), "wait-apiserver"));
	made_step(&made, "wait-apiserver", 100, false);
	err_set(&made.err, ERR_KUBE, "no");
	CHECK_INT(tree_get(made_tree(&made), "error")->kind, TREE_NULL);
	CHECK(proves(made_tree(&made), "wait-apiserver"));
	made_free(&made);
}

static void test_page(void)
{
	for (enum made_kind kind = MADE_DONE; kind < MADE_KINDS; kind++) {
		scoped(buf) struct buf page = BUF_INIT(1 << 20);
		struct err err = ERR_INIT;
		CHECK_INT(report_html(make_report(kind), &page, &err), 0);
		const char *text = buf_str(&page);
		CHECK(!strstr(text, "<script") && !strstr(text, "<img") && !strstr(text, "\x1b"));
		CHECK(!strstr(text, "src=") || kind == MADE_UNDONE || kind == MADE_DRILL_FAILED);
		CHECK(!strstr(text, "href=") && !strstr(text, "url(") && !strstr(text, "@import"));
		CHECK_INT(count_of(text, "<div"), count_of(text, "</div>"));
		CHECK_INT(count_of(text, "<span"), count_of(text, "</span>"));
		CHECK_INT(count_of(text, "<section"), count_of(text, "</section>"));
		CHECK_INT(count_of(text, "<g>"), count_of(text, "</g>"));
		CHECK_INT(count_of(text, "</title></svg>"), 0);
		made_free(&made);
	}
}

static void test_page_says(void)
{
	scoped(buf) struct buf done = BUF_INIT(1 << 20), undone = BUF_INIT(1 << 20);
	struct err err = ERR_INIT;

	report_html(make_report(MADE_DONE), &done, &err);
	CHECK_HAS(buf_str(&done), "<b>13.3 s</b><span class=\"faint\">API down</span>");
	CHECK_HAS(buf_str(&done), "<title>Restore of kind-ha: done</title>");
	CHECK_HAS(buf_str(&done), ">beef000000000002, as expected<");
	CHECK_HAS(buf_str(&done), "class=\"commit\"");
	made_free(&made);
	report_html(make_report(MADE_UNDONE), &undone, &err);
	CHECK_HAS(buf_str(&undone), "&lt;script&gt;document.title=&#39;owned&#39;&lt;/script&gt;");
	CHECK_HAS(buf_str(&undone), "&quot;quoted&quot; &amp; &#39;single&#39; ^[[31mred");
	CHECK_HAS(buf_str(&undone), "<span class=\"tag\">undo</span>start-etcd");
	CHECK_HAS(buf_str(&undone), "class=\"bar bad\"");
	CHECK(!strstr(buf_str(&undone), "class=\"commit\""));
	made_free(&made);

	struct buf small = BUF_INIT(1000);
	CHECK_INT(report_html(make_report(MADE_DONE), &small, &err), -1);
	CHECK_INT(err.code, ERR_BUG);
	buf_release(&small);
	made_free(&made);
}

/* Bars stand where the document says. */
static void test_picture(void)
{
	scoped(buf) struct buf out = BUF_INIT(1 << 20);
	struct html html = { .out = &out };
	char want[100];
	const struct tree *top = make_report(MADE_DONE);
	double complete = (double)tree_number(top, "ms");

	report_svg(&html, top);
	CHECK(!html.failed);
	CHECK_INT(count_of(buf_str(&out), "class=\"track\""), 3);
	CHECK_INT(count_of(buf_str(&out), "class=\"bar "), 14 * 3 + 1);
	snprintf(want, sizeof(want), "<rect class=\"down\" x=\"%.3f%%\" y=\"18\" width=\"%.3f%%\"",
		 660000 / complete, 1330000 / complete);
	CHECK_HAS(buf_str(&out), want);
	snprintf(want, sizeof(want),
		 "put-snapshot: 2.4 s</title><rect class=\"bar changes\" x=\"%.3f%%\"",
		 106700 / complete);
	CHECK_HAS(buf_str(&out), want);
	CHECK_HAS(buf_str(&out), ">API down 13.3 s</text>");
	made_free(&made);

	/* a run that took no time and had no nodes */
	buf_clear(&out);
	made_run(&made, MADE_RESUMED, 0);
	made.progress.count = 0;
	made.report.ended = 0;
	report_svg(&html, made_tree(&made));
	CHECK(!html.failed && !strstr(buf_str(&out), "nan") && !strstr(buf_str(&out), "inf"));
	made_free(&made);
}

static void read_file(const char *path, struct buf *out)
{
	char piece[4096];
	FILE *file = fopen(path, "r");

	CHECK(file);
	for (size_t n; file && (n = fread(piece, 1, sizeof(piece), file)) > 0;)
		buf_add(out, piece, n);
	if (file)
		fclose(file);
}

static void test_file(void)
{
	char directory[] = "/tmp/report.XXXXXX", path[100], part[110];
	scoped(buf) struct buf text = BUF_INIT(1 << 20);
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct stat st;

	CHECK(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/r.json", directory);
	snprintf(part, sizeof(part), "%s.part", path);
	CHECK_INT(report_file_check(NULL, &err), 0);
	CHECK_INT(report_file_check(path, &err), 0);
	const struct tree *top = make_report(MADE_DONE);
	CHECK_INT(report_file_write(path, top, &err), 0);
	CHECK(!stat(path, &st) && (st.st_mode & 0777) == 0600 && access(part, F_OK));
	read_file(path, &text);
	const struct tree *read = json_parse(arena, buf_str(&text), text.len, 1 << 20, &err);
	CHECK_STR(tree_string(read, "kind"), "RunReport");
	CHECK_STR(tree_string(tree_get(read, "apiDown"), "ms"), "13300");
	CHECK_INT(tree_count(tree_get(read, "steps")), 15);

	/* no file is replaced, neither before the run nor after it */
	CHECK_INT(report_file_check(path, &err), -1);
	CHECK_HAS(err.text, "already exists");
	CHECK_INT(report_file_write(path, top, &err), -1);
	CHECK(access(part, F_OK));
	made_free(&made);
	unlink(path);
	rmdir(directory);
	CHECK_INT(report_file_check(path, &err), -1);
	CHECK_INT(err.code, ERR_FILE);
	CHECK_INT(report_file_check("r.txt", &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	CHECK_INT(report_file_check(".html", &err), -1);
}

/* The record that the report is made of. */
static void test_progress(void)
{
	static struct progress progress;
	scoped(arena) struct arena *arena = arena_new();
	struct playbook_step step = { .type = step_type_find("stop-etcd") };
	struct node node = { .name = "cp-2", .index = 1 };
	struct err err = ERR_INIT;

	progress_begin(&progress, arena, true);
	progress.began -= 5000;
	struct play_events events = progress_events(&progress);
	events.step_begins(&progress, 1, 2, &step, false);
	progress.began -= 3000;
	events.node_ended(&progress, &step, &node, 1000, NULL);
	events.step_ended(&progress, &step, 3000, false, false);
	events.committed(&progress, "served");
	CHECK_INT(progress.count, 1);
	CHECK(progress.steps[0].start >= 5000 && progress.steps[0].start < 6000);
	/* it began before the other nodes' turn was over */
	CHECK(progress.steps[0].node_start[1] >= 7000 && progress.steps[0].node_start[1] < 8000);
	CHECK(!progress.steps[0].node_error[1] && !progress.steps[0].node_ran[0]);
	CHECK(progress.committed >= 8000);

	err_set(&err, ERR_REMOTE, "still runs");
	events.step_begins(&progress, 2, 2, &step, true);
	events.node_ended(&progress, &step, &node, 100000, &err);
	events.step_ended(&progress, &step, 100000, true, true);
	err_set(&err, ERR_REMOTE, "another");
	CHECK_INT(progress.steps[1].node_start[1], progress.steps[1].start);
	CHECK_STR(progress.steps[1].node_error[1], "still runs");
	CHECK(progress.steps[1].undo && progress.steps[1].failed);
}

TESTS(TEST(test_done), TEST(test_left_out), TEST(test_no_quorum), TEST(test_no_way_back),
      TEST(test_hash_refused), TEST(test_undone), TEST(test_others), TEST(test_again),
      TEST(test_page), TEST(test_page_says), TEST(test_picture), TEST(test_file),
      TEST(test_progress))
