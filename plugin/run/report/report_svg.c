#include "plugin/run/report/report.h"

#include <stdio.h>

enum {
	HEAD = 46, /* above the first lane: room for two lines of text */
	LANE = 46, /* the node's name, then its bar */
	NAME = 14,
	BAR = 20,
	AXIS = 30,
	TICKS_MAX = 6,
	NARROW = 5, /* percent: on a small screen such a bar has no room for its number */
	HIDDEN = 2, /* percent: below this width the number is never shown */
};

struct picture {
	struct html *html;
	const struct tree *report;
	double total_ms;                        /* ms of the whole run, never 0 */
	const char *names[CLUSTER_MEMBERS_MAX]; /* of the lanes */
	size_t lanes, head;
};

static double percent_of_run(const struct picture *p, uint64_t ms)
{
	double at = (double)ms * 100 / p->total_ms;

	return at > 100 ? 100 : at;
}

static size_t floor_y(const struct picture *p)
{
	return p->head + p->lanes * LANE;
}

static const char *bar_class(const struct tree *step, bool failed)
{
	if (failed)
		return "bad";
	if (tree_is_true(step, "undo"))
		return "undo";
	return tree_is_true(step, "changes") ? "changes" : "looks";
}

static void draw_bar(const struct picture *p, size_t lane, const struct tree *step,
		     const struct tree *node)
{
	bool failed = tree_string(node, "error") != NULL;
	uint64_t ms = tree_number(node, "ms");
	double x = percent_of_run(p, tree_number(node, "startMs")), width = percent_of_run(p, ms);
	double min_width = failed ? 1.2 : 0.3; /* a narrower bar cannot be seen */
	size_t y = p->head + lane * LANE + NAME + 5;

	if (width > 100 - x)
		width = 100 - x;
	html_rawf(p->html, "<g><title>%s. ", tree_string(step, "number"));
	html_text(p->html, tree_string(step, "name"));
	html_rawf(p->html,
		  ": %.1f s</title><rect class=\"bar %s\" x=\"%.3f%%\" y=\"%zu\" width=\"%.3f%%\" "
		  "height=\"%d\" rx=\"2\"/>",
		  (double)ms / 1000, bar_class(step, failed), x, y,
		  width < min_width ? min_width : width, BAR);
	if (width >= HIDDEN)
		html_rawf(p->html,
			  "<text class=\"number%s\" x=\"%.3f%%\" y=\"%zu\" "
			  "text-anchor=\"middle\">%s</text>",
			  width < NARROW ? " wide-only" : "", x + width / 2, y + 14,
			  tree_string(step, "number"));
	html_raw(p->html, "</g>\n");
}

static void draw_lane(const struct picture *p, size_t lane)
{
	const char *name = p->names[lane];
	size_t y = p->head + lane * LANE;

	html_rawf(p->html, "<text class=\"name\" x=\"0\" y=\"%zu\">", y + NAME);
	html_text(p->html, name);
	html_rawf(p->html,
		  "</text><rect class=\"track\" x=\"0\" y=\"%zu\" width=\"100%%\" height=\"%d\" "
		  "rx=\"2\"/>\n",
		  y + NAME + 5, BAR);
}

/* Adds a lane for each host of the list.  Members on the same machine share one. */
static void add_lanes(struct picture *p, const struct tree *hosts)
{
	for (const struct tree *at = hosts; at && p->lanes < CLUSTER_MEMBERS_MAX; at = at->next) {
		const char *name = tree_string(at, "node");
		bool is_new = true;
		for (size_t i = 0; name && i < p->lanes; i++)
			is_new &= !text_same(p->names[i], name);
		if (is_new)
			p->names[p->lanes++] = name;
	}
}

static void draw_bars(const struct picture *p, size_t lane)
{
	const char *name = p->names[lane];

	for (const struct tree *step = tree_first(p->report, "steps"); step; step = step->next)
		for (const struct tree *node = tree_first(step, "nodes"); node; node = node->next)
			if (name && strcmp(tree_string(node, "node"), name) == 0)
				draw_bar(p, lane, step, node);
}

/* Writes a label between two positions in percent, and never over an edge. */
static void draw_label(const struct picture *p, const char *class, double from, double to, size_t y,
		       const char *message)
{
	double middle = (from + to) / 2;
	const char *anchor = middle < 25 ? "start" : middle > 75 ? "end" : "middle";
	double x = middle < 25 ? from : middle > 75 ? to : middle;

	html_rawf(p->html, "<text class=\"%s\" x=\"%.3f%%\" y=\"%zu\" text-anchor=\"%s\">", class,
		  x, y, anchor);
	html_text(p->html, message);
	html_raw(p->html, "</text>\n");
}

static void draw_api_down(const struct picture *p)
{
	const struct tree *down = tree_get(p->report, "apiDown");
	char message[40];

	if (!tree_count(down))
		return;
	double from = percent_of_run(p, tree_number(down, "fromMs"));
	double to = percent_of_run(p, tree_number(down, "untilMs"));
	html_rawf(p->html,
		  "<rect class=\"down\" x=\"%.3f%%\" y=\"18\" width=\"%.3f%%\" height=\"%zu\"/>\n",
		  from, to - from, floor_y(p) - 18);
	snprintf(message, sizeof(message), "API down %.1f s",
		 (double)tree_number(down, "ms") / 1000);
	draw_label(p, "down-words", from, to, 12, message);
}

static void draw_commit(const struct picture *p)
{
	double x = percent_of_run(p, tree_number(p->report, "committedMs"));

	if (!tree_get(p->report, "committedMs"))
		return;
	html_rawf(p->html,
		  "<line class=\"commit\" x1=\"%.3f%%\" x2=\"%.3f%%\" y1=\"36\" y2=\"%zu\"/>\n", x,
		  x, floor_y(p));
	draw_label(p, "commit-words", x, x, 32, "commit");
}

/* Ticks at 1, 2 or 5 times a power of ten. */
static uint64_t tick_ms(double total_ms)
{
	static const unsigned parts[] = { 1, 2, 5 };

	for (uint64_t power = 100;; power *= 10)
		for (size_t i = 0; i < 3; i++)
			if (total_ms / (double)(power * parts[i]) <= TICKS_MAX)
				return power * parts[i];
}

static void draw_axis(const struct picture *p)
{
	uint64_t step = tick_ms(p->total_ms);
	size_t y = floor_y(p) + 4;

	html_rawf(p->html, "<line class=\"axis\" x1=\"0\" x2=\"100%%\" y1=\"%zu\" y2=\"%zu\"/>\n",
		  y, y);
	for (uint64_t at = 0; (double)at <= p->total_ms; at += step) {
		double x = percent_of_run(p, at);
		html_rawf(p->html,
			  "<line class=\"axis\" x1=\"%.3f%%\" x2=\"%.3f%%\" y1=\"%zu\" "
			  "y2=\"%zu\"/><text class=\"tick\" x=\"%.3f%%\" y=\"%zu\" "
			  "text-anchor=\"%s\">%.*f s</text>\n",
			  x, x, y, y + 4, x, y + 18,
			  at == 0  ? "start"
			  : x > 95 ? "end"
				   : "middle",
			  step < 1000 ? 1 : 0, (double)at / 1000);
	}
}

void report_svg(struct html *html, const struct tree *report)
{
	uint64_t ms = tree_number(report, "ms");
	struct picture p = { .html = html, .report = report, .total_ms = ms ? (double)ms : 1 };

	add_lanes(&p, tree_first(report, "members"));
	add_lanes(&p, tree_first(report, "apiServerHosts"));
	if (tree_count(tree_get(report, "apiDown")) || tree_get(report, "committedMs"))
		p.head = HEAD;
	html_rawf(html,
		  "<svg role=\"img\" aria-label=\"When each node did which step\" "
		  "xmlns=\"http://www.w3.org/2000/svg\" width=\"100%%\" height=\"%zu\">\n",
		  floor_y(&p) + AXIS);
	for (size_t lane = 0; lane < p.lanes; lane++)
		draw_lane(&p, lane);
	draw_api_down(&p); /* over the lanes, but under the bars, whose colours must stay */
	for (size_t lane = 0; lane < p.lanes; lane++)
		draw_bars(&p, lane);
	draw_commit(&p);
	draw_axis(&p);
	html_raw(html, "</svg>\n");
}
