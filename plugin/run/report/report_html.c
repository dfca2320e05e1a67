#include "plugin/run/report/report.h"

#include <ctype.h>
#include <stdio.h>

extern const char text_report_css[]; /* generated from report.css by the Makefile */

/* Even if something got past the escaping, the browser would run and load nothing. */
static const char head[] =
	"<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
	"<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
	"'unsafe-inline'\">\n"
	"<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
	"<meta name=\"color-scheme\" content=\"light dark\">\n";

/* A row of a <dl>; nothing when there is no value. */
static void write_row(struct html *html, const char *name, const char *value, bool mono)
{
	if (value)
		html_print(html,
			   mono ? "<dt>%s</dt><dd class=\"mono\">%s</dd>"
				: "<dt>%s</dt><dd>%s</dd>",
			   name, value);
}

static void write_key_row(struct html *html, const struct tree *map, const char *name,
			  const char *key)
{
	write_row(html, name, tree_string(map, key), false);
}

static void write_mono_row(struct html *html, const struct tree *map, const char *name,
			   const char *key)
{
	write_row(html, name, tree_string(map, key), true);
}

static void write_ms_row(struct html *html, const struct tree *map, const char *name,
			 const char *key)
{
	scoped(mem) char *text = mem_printf("%.1f s", (double)tree_number(map, key) / 1000);

	write_row(html, name, tree_string(map, key) ? text : NULL, false);
}

static const char figure[] =
	"<div class=\"figure\"><b>%s</b><span class=\"faint\">%s</span></div>\n";

static void write_ms_figure(struct html *html, const struct tree *map, const char *key,
			    const char *name)
{
	scoped(mem) char *text = mem_printf("%.1f s", (double)tree_number(map, key) / 1000);

	if (tree_string(map, key))
		html_print(html, figure, text, name);
}

static bool is_drill(const struct tree *report)
{
	return tree_count(tree_get(report, "drill")) > 0;
}

/* Whether the report is from a drill on the local machine. */
static bool is_local(const struct tree *report)
{
	return text_same(tree_string(tree_get(report, "drill"), "way"), "local");
}

static const char *outcome_message(const struct tree *report)
{
	const char *outcome = tree_string(report, "outcome");
	bool needs_you = strcmp(outcome, "needs-you") == 0;

	if (is_drill(report))
		return needs_you                      ? "cleanup needed"
		       : strcmp(outcome, "done") == 0 ? "done"
						      : "failed";
	return needs_you                           ? "needs attention"
	       : strcmp(outcome, "untouched") == 0 ? "nothing was changed"
						   : outcome;
}

/* "Restore of prod" */
static void write_title(struct html *html, const struct tree *report)
{
	const char *playbook = tree_string(report, "playbook");
	char name[64];

	snprintf(name, sizeof(name), "%s", playbook ? playbook : "run");
	name[0] = (char)toupper((unsigned char)name[0]);
	html_print(html, "%s of %s", name, tree_string(tree_get(report, "cluster"), "name"));
}

static void write_head(struct html *html, const struct tree *report)
{
	const char *outcome = tree_string(report, "outcome"), *run = tree_string(report, "run");
	bool failed = is_drill(report) && strcmp(outcome, "done") != 0;

	html_raw(html, head);
	html_raw(html, "<title>");
	write_title(html, report);
	html_print(html, ": %s</title>\n<style>", outcome_message(report));
	html_raw(html, text_report_css);
	html_raw(html, "</style>\n</head>\n<body>\n<main>\n<header><h1>");
	write_title(html, report);
	html_print(html, "</h1><span class=\"pill %s\">%s</span>\n<p class=\"lead\">%s</p>",
		   failed ? "failed" : outcome, outcome_message(report),
		   tree_string(report, "outcomeText"));
	html_print(html, "<p class=\"faint\">%s by %s%s%s, exit status %s</p></header>\n",
		   tree_string(report, "beganAt"), tree_string(report, "operator"),
		   run ? ", run " : "", run, tree_string(report, "exitStatus"));
}

static void write_figures(struct html *html, const struct tree *report)
{
	const struct tree *down = tree_get(report, "apiDown");
	const struct tree *members = tree_get(report, "members");
	const char *until = tree_string(down, "until");
	char count[24];

	html_raw(html, "<div class=\"figures\">\n");
	write_ms_figure(html, down, "ms",
			!until                        ? "API down, not seen ready again"
			: strcmp(until, "ready") == 0 ? "API down"
						      : "API down, until it listened again");
	write_ms_figure(html, down, "allReadyAfterMs", "all ready after");
	write_ms_figure(html, tree_get(report, "drill"), "forecastApiDownMs",
			"forecast: API down in a restore");
	write_ms_figure(html, report, "ms",
			tree_is_true(report, "begunEarlier") ? "this part of the run"
			: is_drill(report)                   ? "whole drill"
							     : "whole run");
	snprintf(count, sizeof(count), "%zu", tree_count(members));
	html_print(html, figure, count, tree_count(members) == 1 ? "member" : "members");
	html_raw(html, "</div>\n");
}

/* Names the first failed step and the nodes on which it failed. */
static void write_failed_step(struct html *html, const struct tree *report)
{
	const struct tree *step = tree_first(report, "steps");
	size_t count = 0;

	while (step && !tree_is_true(step, "failed"))
		step = step->next;
	if (!step)
		return;
	html_print(html, "<p class=\"faint\">In step %s, %s%s", tree_string(step, "number"),
		   tree_is_true(step, "undo") ? "the undo " : "", tree_string(step, "name"));
	for (const struct tree *n = tree_get(step, "nodes")->first; n; n = n->next)
		if (tree_string(n, "error"))
			html_print(html, count++ ? ", %s" : ", on %s", tree_string(n, "node"));
	html_raw(html, ".</p>");
}

static void write_error(struct html *html, const struct tree *report)
{
	const struct tree *error = tree_get(report, "error");
	const char *hint = tree_string(error, "hint");

	if (tree_is_true(report, "begunEarlier"))
		html_raw(html,
			 "<section><p>An earlier process started this run: the steps and times "
			 "shown cover only the process that finished it.</p></section>\n");
	if (!tree_count(error))
		return;
	html_print(html, "<section class=\"error\"><h2>What failed</h2><p>%s</p>",
		   tree_string(error, "text"));
	if (hint)
		html_print(html, "<p class=\"faint\">Hint: %s</p>", hint);
	if (is_drill(report))
		write_failed_step(html, report);
	html_raw(html, "</section>\n");
}

/* The legend lists only the colours that appear in the picture. */
static void write_timeline(struct html *html, const struct tree *report)
{
	bool undo = false, failed = false;

	for (const struct tree *step = tree_first(report, "steps"); step; step = step->next) {
		undo |= tree_is_true(step, "undo");
		failed |= tree_is_true(step, "failed");
	}
	html_raw(html, "<section><h2>Timeline</h2>\n");
	report_svg(html, report);
	html_raw(html, "<div class=\"legend\"><span><i class=\"looks\"></i>checks or "
		       "waits</span><span><i class=\"changes\"></i>changes</span>");
	if (undo)
		html_raw(html, "<span><i class=\"undo\"></i>undo</span>");
	if (failed)
		html_raw(html, "<span><i class=\"bad\"></i>failed</span>");
	if (tree_count(tree_get(report, "apiDown")))
		html_raw(html, "<span><i class=\"down\"></i>API down</span>");
	html_raw(html, "<span>numbers refer to the steps below</span></div>\n</section>\n");
}

static void write_proved(struct html *html, const struct tree *report)
{
	html_raw(html, "<section><h2>What was verified, and how</h2>\n");
	if (!tree_first(report, "proved"))
		html_raw(html, "<p>Nothing.</p>");
	html_raw(html, "<ul class=\"proved\">\n");
	for (const struct tree *one = tree_first(report, "proved"); one; one = one->next)
		html_print(html, "<li>%s<span>%s</span></li>\n", tree_string(one, "what"),
			   tree_string(one, "how"));
	html_raw(html, "</ul></section>\n");
}

static void write_snapshot(struct html *html, const struct tree *report)
{
	const struct tree *s = tree_get(report, "snapshot");

	if (!tree_count(s))
		return;
	html_raw(html, "<section><h2>Snapshot</h2><dl>\n");
	write_key_row(html, s, "name", "name");
	write_key_row(html, s, "taken", "takenAt");
	write_key_row(html, s, "from cluster", "cluster");
	write_key_row(html, s, "from member", "member");
	write_key_row(html, s, "etcd", "etcdVersion");
	write_key_row(html, s, "degraded", "degraded");
	write_key_row(html, s, "revision", "revision");
	write_key_row(html, s, "bumped by", "revisionBumpedBy");
	write_key_row(html, s, "bytes", "size");
	write_mono_row(html, s, "SHA-256", "sha256");
	write_mono_row(html, s, "HashKV", "hashKV");
	write_mono_row(html, s, "SHA-256 as stored", "storedSHA256");
	write_key_row(html, s, "compression", "compression");
	write_key_row(html, s, "encryption", "encryption");
	html_raw(html, "</dl></section>\n");
}

/* "0123456789abcdef, as expected" */
static void write_id_row(struct html *html, const char *name, const char *expected,
			 const char *found)
{
	char text[100];

	if (!expected)
		return;
	snprintf(text, sizeof(text), "%s%s%s", found ? found : expected,
		 !found                         ? ", not seen serving"
		 : strcmp(found, expected) == 0 ? ", as expected"
						: ", expected ",
		 found && strcmp(found, expected) != 0 ? expected : "");
	write_row(html, name, text, true);
}

/* In a local drill all members share one node, so the heading is the member's name. */
static void write_member(struct html *html, const struct tree *m, bool local)
{
	html_print(html, "<div class=\"member\"><h3>%s</h3><dl>",
		   tree_string(m, local ? "name" : "node"));
	write_key_row(html, m, local ? "on" : "member", local ? "node" : "name");
	write_key_row(html, m, "address", "address");
	write_key_row(html, m, "peer URLs", "peerURLs");
	write_key_row(html, m, "etcd", "etcdVersion");
	write_key_row(html, m, "API server", "apiServerVersion");
	write_ms_row(html, m, "etcd served after", "etcdServedAfterMs");
	write_ms_row(html, m, "API ready after", "apiReadyAfterMs");
	write_id_row(html, "member id", tree_string(m, "expectedID"), tree_string(m, "foundID"));
	write_id_row(html, "cluster id", tree_string(m, "expectedClusterID"),
		     tree_string(m, "foundClusterID"));
	write_mono_row(html, m, "HashKV", "hashKV");
	write_key_row(html, m, "revision", "revision");
	write_key_row(html, m, "data dir", "dataDir");
	write_key_row(html, m, "tool", "tool");
	html_raw(html, "</dl></div>\n");
}

static void write_members(struct html *html, const struct tree *report)
{
	html_raw(html, "<section><h2>Members</h2><div class=\"cards\">\n");
	for (const struct tree *m = tree_first(report, "members"); m; m = m->next)
		write_member(html, m, is_local(report));
	html_raw(html, "</div></section>\n");
}

static void write_step(struct html *html, const struct tree *step)
{
	html_print(html, "<div class=\"step\"><span class=\"faint\">%s</span><span>",
		   tree_string(step, "number"));
	if (tree_is_true(step, "undo"))
		html_raw(html, "<span class=\"tag\">undo</span>");
	if (tree_is_true(step, "failed"))
		html_raw(html, "<span class=\"tag bad\">failed</span>");
	html_print(html, "%s</span>", tree_string(step, "name"));
	html_rawf(html,
		  "<span class=\"second faint\">%.1f</span><span class=\"second\">%.1f</span>",
		  (double)tree_number(step, "startMs") / 1000,
		  (double)tree_number(step, "ms") / 1000);
	html_raw(html, "<div class=\"chips\">");
	for (const struct tree *node = tree_first(step, "nodes"); node; node = node->next) {
		html_print(html, "<span>%s", tree_string(node, "node"));
		html_rawf(html, " <b>%.1f</b></span>", (double)tree_number(node, "ms") / 1000);
	}
	html_raw(html, "</div>");
	for (const struct tree *node = tree_first(step, "nodes"); node; node = node->next)
		if (tree_string(node, "error"))
			html_print(html, "<div class=\"why\">%s: %s</div>",
				   tree_string(node, "node"), tree_string(node, "error"));
	html_raw(html, "</div>\n");
}

static void write_steps(struct html *html, const struct tree *report)
{
	html_raw(html, "<section><h2>Steps</h2>\n<div class=\"steps\"><div class=\"step head\">"
		       "<span>#</span><span>step, and seconds on each node</span>"
		       "<span class=\"second\">begins</span>"
		       "<span class=\"second\">seconds</span></div>\n");
	for (const struct tree *step = tree_first(report, "steps"); step; step = step->next)
		write_step(html, step);
	html_raw(html, "</div></section>\n");
}

static void write_drill_rows(struct html *html, const struct tree *report)
{
	const struct tree *drill = tree_get(report, "drill");

	write_row(html, "where",
		  is_local(report) ? "on the local machine"
				   : "on the nodes, beside the live cluster",
		  false);
	write_key_row(html, drill, "started on", "host");
	write_key_row(html, drill, "etcd", "etcdVersion");
	write_key_row(html, drill, "restored by", "restoredBy");
	if (tree_string(drill, "snapshotAgeSeconds"))
		write_row(html, "age of the snapshot",
			  TIME_AGO(tree_number(drill, "snapshotAgeSeconds"), 0), false);
	for (const struct tree *one = tree_get(drill, "remarks")->first; one; one = one->next)
		write_row(html, "remark", tree_text(one), false);
}

static void write_run(struct html *html, const struct tree *report)
{
	const struct tree *c = tree_get(report, "cluster");
	bool drill = is_drill(report);

	html_raw(html, drill ? "<section><h2>Drill and cluster</h2><dl>\n"
			     : "<section><h2>Run and cluster</h2><dl>\n");
	if (drill)
		write_drill_rows(html, report);
	write_key_row(html, report, "run", "run");
	write_key_row(html, report, "rolls back run", "target");
	write_key_row(html, report, "commit", "committed");
	write_key_row(html, report, "what next", "next");
	write_key_row(html, report, "journal", "journal");
	write_key_row(html, report, "playbook", "playbook");
	write_mono_row(html, report, "playbook SHA-256", "playbookSHA256");
	write_key_row(html, c, "Kubernetes", "kubernetesVersion");
	write_key_row(html, c, drill ? "live revision" : "revision before", "revisionBefore");
	write_mono_row(html, c, drill ? "live cluster id" : "cluster id before", "idBefore");
	write_mono_row(html, c, "expected cluster id", "id");
	write_mono_row(html, c, "etcd CA", "caFingerprint");
	write_mono_row(html, c, "initial cluster", "initialCluster");
	write_mono_row(html, c, "token", "initialClusterToken");
	html_print(html,
		   "</dl></section>\n<footer>kubectl etcd-backup %s</footer>\n</main>\n</body>\n"
		   "</html>\n",
		   tree_string(report, "programVersion"));
}

int report_html(const struct tree *report, struct buf *out, struct err *err)
{
	struct html html = { .out = out };

	write_head(&html, report);
	write_figures(&html, report);
	write_error(&html, report);
	write_timeline(&html, report);
	write_proved(&html, report);
	write_snapshot(&html, report);
	write_members(&html, report);
	write_steps(&html, report);
	write_run(&html, report);
	return html.failed ? err_set(err, ERR_BUG, "the HTML report is too large") : 0;
}
