/*
 * test_report_drill: reports of made-up drills: what was proved and by which step, and what failed.
 */
#include "base/test/check.h"
#include "plugin/run/report/report.h"
#include "plugin/run/test/made_run.h"

static struct made_run made;

static struct tree *make_report(enum made_kind kind)
{
	made_run(&made, kind, 3);
	return made_tree(&made);
}

static const char *how_proved(const struct tree *top, const char *what)
{
	for (const struct tree *at = tree_get(top, "proved")->first; at; at = at->next)
		if (strstr(tree_string(at, "what"), what))
			return tree_string(at, "how");
	return "not proved";
}

static void test_drill(void)
{
	const struct tree *top = make_report(MADE_DRILL), *drill = tree_get(top, "drill");

	CHECK_STR(tree_string(top, "outcome"), "done");
	CHECK_HAS(tree_string(top, "outcomeText"), "beside the live cluster");
	CHECK(!tree_string(top, "next"));
	CHECK_INT(tree_get(top, "apiDown")->kind, TREE_NULL);
	CHECK_STR(tree_string(drill, "way"), "nodes");
	CHECK_STR(tree_string(drill, "forecastApiDownMs"), "20201");
	CHECK_STR(tree_string(drill, "snapshotAgeSeconds"), "644");
	CHECK_HAS(tree_text(tree_get(drill, "remarks")->first),
		  "not served: podsecuritypolicies (5)");
	CHECK_STR(tree_text(tree_get(drill, "remarks")->first->next),
		  "warning: another minor version");
	CHECK(proves(top, "snapshot") && proves(top, "put-snapshot") &&
	      proves(top, "build-member"));
	CHECK_HAS(how_proved(top, "snapshot's data"), "5d2c11aa at revision 972");
	CHECK_HAS(how_proved(top, "accept writes"), "up to revision 975");
	CHECK_HAS(how_proved(top, "served, except 5 "), "953 in 26 resources");
	CHECK_HAS(how_proved(top, "Secrets"), "k8s:enc:aescbc:v1:key1");
	CHECK(proves(top, "undo:stop-drill") && proves(top, "undo:stop-drill-api") &&
	      proves(top, "undo:drop-member"));
	const struct tree *member = tree_get(top, "members")->first;
	CHECK_STR(tree_string(member, "etcdServedAfterMs"), "2400");
	CHECK_STR(tree_string(member, "apiReadyAfterMs"), "7300");
	CHECK(!tree_string(member->next, "apiReadyAfterMs"));
	made_free(&made);

	made_run(&made, MADE_DRILL, 3);
	made.drill.unserved = 0;
	top = made_tree(&made);
	CHECK_HAS(how_proved(top, "is served."), "953 in 26 resources");
	made_free(&made);

	/* a restore has none of this */
	top = make_report(MADE_DONE);
	CHECK(!tree_get(top, "drill") &&
	      !tree_get(tree_get(top, "members")->first, "etcdServedAfterMs"));
	made_free(&made);
}

static void test_drill_failed(void)
{
	const struct tree *top = make_report(MADE_DRILL_FAILED);

	CHECK_STR(tree_string(top, "outcome"), "undone");
	CHECK_HAS(tree_string(top, "outcomeText"), "created was removed");
	CHECK_INT(tree_get(tree_get(top, "drill"), "forecastApiDownMs")->kind, TREE_NULL);
	CHECK(proves(top, "wait-drill") && proves(top, "prove-drill") &&
	      !proves(top, "read-drill"));
	CHECK(!proves(top, "start-drill-api") && proves(top, "undo:stop-drill"));
	made_free(&made);

	top = make_report(MADE_DRILL_LEFT);
	CHECK_STR(tree_string(top, "outcome"), "needs-you");
	CHECK_HAS(tree_string(top, "outcomeText"), "left...on the nodes");
	CHECK_HAS(tree_string(top, "next"),
		  "kubectl etcd-backup resume 20261121t062536-f346 --undo");
	CHECK(proves(top, "read-drill-api") && !proves(top, "undo:stop-drill"));
	made.report.err = &(struct err){ .code = ERR_TAKEN };
	top = made_tree(&made);
	CHECK(!tree_string(top, "next"));
	made_free(&made);
}

static void test_drill_page(void)
{
	scoped(buf) struct buf done = BUF_INIT(1 << 20), failed = BUF_INIT(1 << 20),
			       left = BUF_INIT(1 << 20);
	struct err err = ERR_INIT;

	report_html(make_report(MADE_DRILL), &done, &err);
	CHECK_HAS(buf_str(&done), "<title>Drill of kind-ha: done</title>");
	CHECK_HAS(buf_str(&done),
		  "<b>20.2 s</b><span class=\"faint\">forecast: API down in a restore</span>");
	CHECK(!strstr(buf_str(&done), "class=\"down\"") &&
	      !strstr(buf_str(&done), "class=\"commit\""));
	made_free(&made);
	report_html(make_report(MADE_DRILL_FAILED), &failed, &err);
	CHECK_HAS(buf_str(&failed), "<span class=\"pill failed\">failed</span>");
	CHECK_HAS(buf_str(&failed), "In step 10, read-drill, on ha-control-plane2.");
	CHECK_HAS(buf_str(&failed), "created was removed");
	made_free(&made);
	report_html(make_report(MADE_DRILL_LEFT), &left, &err);
	CHECK_HAS(buf_str(&left), "<span class=\"pill failed\">cleanup needed</span>");
	CHECK_HAS(buf_str(&left), "In step 14, the undo stop-drill, on ha-control-plane3.");
	CHECK_HAS(buf_str(&left), "resume 20261121t062536-f346 --undo");
	made_free(&made);
}

/* Members on this machine share one lane, and the page shows their own names. */
static void test_drill_local(void)
{
	scoped(buf) struct buf page = BUF_INIT(1 << 20);
	struct err err = ERR_INIT;

	made_run(&made, MADE_DRILL, 3);
	made.drill.way = "local";
	made.plan.ctx.run[0] = '\0';
	for (size_t i = 0; i < 3; i++)
		made.discovery.cluster.members[i].node = "bastion";
	const struct tree *top = made_tree(&made);
	CHECK_INT(tree_get(top, "run")->kind, TREE_NULL);
	CHECK_HAS(tree_string(top, "outcomeText"), "on the local machine");
	report_html(top, &page, &err);
	CHECK_INT(count_of(buf_str(&page), "class=\"track\""), 1);
	CHECK_HAS(buf_str(&page), "<h3>ha-control-plane2</h3><dl><dt>on</dt><dd>bastion</dd>");
	CHECK(!strstr(buf_str(&page), ", run ") && !strstr(buf_str(&page), "the live cluster"));
	made_free(&made);
}

TESTS(TEST(test_drill), TEST(test_drill_failed), TEST(test_drill_page), TEST(test_drill_local))
