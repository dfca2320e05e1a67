/* Prints what is being done, each line with a UTC timestamp, which suits the log of a job. */
#include "plugin/cli/progress.h"

#include "base/format.h"
#include "base/log.h"
#include "plugin/cli/output.h"

enum { SLOW_NODE_MS = 10 * 1000 };

void progress_begin(struct progress *progress, struct arena *arena, bool quiet)
{
	*progress = (struct progress){ .quiet = quiet, .arena = arena, .began = now_ms() };
}

void progress_line(const struct progress *progress, const char *fmt, ...)
{
	char line[1024];

	if (progress->quiet)
		return;
	FORMAT_ARGUMENTS(line, fmt);
	print_log(LOG_PROGRESS, line);
}

static bool was_told(const struct progress *p, size_t host)
{
	const struct progress_step *now = &p->steps[p->count - 1];

	for (const struct progress_step *before = p->steps; before < now; before++)
		if (before->type == now->type && before->undo == now->undo &&
		    !before->node_skipped[host])
			return true;
	return false;
}

/* Names the step that has just begun, and the hosts whose work in it is news to the user. */
static void tell_step(const struct progress *p)
{
	const struct progress_step *now = &p->steps[p->count - 1];
	const char *prefix = now->undo && !p->cleaning_up ? "undoing: " : "";
	scoped(buf) struct buf hosts = BUF_INIT(4096);

	if (!p->ctx || now->type->minor || (now->type->has_work && !now->type->has_work(p->ctx)))
		return;
	for (size_t i = 0; i < cluster_host_count(p->ctx->cluster); i++)
		if (!now->node_skipped[i] && !p->ctx->nodes[i].left_out && !was_told(p, i))
			buf_addf(&hosts, "%s%s", hosts.len ? ", " : "",
				 cluster_host(p->ctx->cluster, i).name);
	if (hosts.len)
		progress_line(p, "%s%s (%s)", prefix, now->type->about, buf_str(&hosts));
}

static void step_begins(void *arg, size_t number, size_t of, const struct playbook_step *step,
			bool undo)
{
	struct progress *p = arg;

	if (p->count < LENGTH(p->steps))
		p->steps[p->count++] = (struct progress_step){ .type = step->type,
							       .undo = undo,
							       .start = now_ms() - p->began };
	for (size_t i = 0; p->ctx && i < cluster_host_count(p->ctx->cluster); i++)
		p->steps[p->count - 1].node_skipped[i] = !step_runs_on(step, p->ctx, i);
	p->number = number;
	p->of = of;
	p->timeout_ms = step->timeout_ms;
	log_at(1, "%s %zu/%zu %s", undo ? "undo" : "step", number, of, step->type->name);
	if (!p->drawn_by)
		tell_step(p);
}

static void node_ended(void *arg, const struct playbook_step *step, const struct node *node,
		       uint64_t ms, const struct err *err)
{
	struct progress *p = arg;
	struct progress_step *now = &p->steps[p->count - 1];

	uint64_t ended = now_ms() - p->began;

	now->node_start[node->index] = ended - now->start > ms ? ended - ms : now->start;
	now->node_ms[node->index] = ms;
	now->node_ran[node->index] = true;
	if (err && p->arena)
		now->node_error[node->index] = arena_strdup(p->arena, err->text);
	if (err)
		print_notice("%s %s failed: %s", step->type->name, node->name, err->text);
	else if (!p->drawn_by && !p->quiet)
		log_at(ms >= SLOW_NODE_MS ? LOG_PROGRESS : 1, "%s: %s took %.1f s", node->name,
		       step->type->about, (double)ms / 1000);
}

static void step_ended(void *arg, const struct playbook_step *step, uint64_t ms, bool failed,
		       bool undo)
{
	struct progress *p = arg;

	(void)step;
	(void)undo;
	p->steps[p->count - 1].ms = ms;
	p->steps[p->count - 1].failed = failed;
}

static void run_committed(void *arg, const char *text)
{
	struct progress *p = arg;

	p->committed = now_ms() > p->began ? now_ms() - p->began : 1; /* 0 would mean "not yet" */
	p->commit_text = text;
	if (p->endpoint)
		ready_watch_begin(&p->watch, p->endpoint);
	/* people read the term as "no rollback"; logs keep it as a mark to search for */
	progress_line(p, "%s%s", p->drawn_by ? "" : "point of no return: ", text);
}

struct play_events progress_events(struct progress *progress)
{
	return (struct play_events){ .arg = progress,
				     .step_begins = step_begins,
				     .node_ended = node_ended,
				     .step_ended = step_ended,
				     .committed = run_committed };
}

static void set_seconds(struct arena *arena, struct tree *row, const char *key, uint64_t ms)
{
	tree_set_string(arena, row, key, arena_printf(arena, "%.1f", (double)ms / 1000));
}

void progress_table(const struct progress *p, const struct cluster *cluster)
{
	static const struct print_settings wide = { .output = OUTPUT_WIDE };
	struct column columns[CLUSTER_MEMBERS_MAX + 3] = { { "STEP", .key = "STEP" } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *rows = tree_list(arena);

	for (size_t i = 0; i < cluster_host_count(cluster); i++)
		columns[i + 1] = (struct column){ cluster_host(cluster, i).name,
						  .key = cluster_host(cluster, i).name };
	columns[cluster_host_count(cluster) + 1] = (struct column){ "SECONDS", .key = "SECONDS" };
	for (size_t s = 0; s < p->count; s++) {
		const struct progress_step *step = &p->steps[s];
		struct tree *row = tree_map(arena);
		tree_set_string(
			arena, row, "STEP",
			arena_printf(arena, "%s%s", step->undo ? "undo " : "", step->type->name));
		for (size_t i = 0; i < cluster_host_count(cluster); i++)
			if (step->node_ran[i])
				set_seconds(arena, row, cluster_host(cluster, i).name,
					    step->node_ms[i]);
		set_seconds(arena, row, "SECONDS", step->ms);
		tree_add(rows, row);
	}
	print_list(rows, columns, &wide);
}

/* All nodes take part in the first steps. */
static size_t node_count(const struct progress *progress)
{
	size_t count = 0;

	for (size_t i = 0; i < progress->count; i++)
		for (size_t n = count; n < CLUSTER_MEMBERS_MAX; n++)
			if (progress->steps[i].node_ran[n])
				count = n + 1;
	return count;
}

bool progress_ended_well(const struct progress *progress, const char *step_name, bool undo)
{
	bool succeeded[CLUSTER_MEMBERS_MAX] = { false }, all = false;
	size_t count = node_count(progress);

	for (size_t i = 0; i < progress->count; i++) {
		const struct progress_step *step = &progress->steps[i];
		if (step->undo != undo || strcmp(step->type->name, step_name) != 0)
			continue;
		all = !step->failed; /* only the last attempt counts */
		for (size_t n = 0; n < count; n++) {
			succeeded[n] |= step->node_ran[n] && !step->node_error[n];
			all &= succeeded[n] || step->node_skipped[n];
		}
	}
	return all;
}

struct api_down progress_api_down(const struct play_ctx *ctx)
{
	struct api_down down = { 0 };

	for (size_t i = 0; i < cluster_host_count(ctx->cluster); i++) {
		const struct play_node *node = &ctx->nodes[i];
		if (node->api_stopped_at && (!down.from || node->api_stopped_at < down.from))
			down.from = node->api_stopped_at;
		if (node->api_ready_at && (!down.until || node->api_ready_at < down.until))
			down.until = node->api_ready_at;
	}
	return down;
}

uint64_t progress_first_write(const struct play_ctx *ctx, const struct ready_watch *watch)
{
	const struct play_node *tried = &ctx->nodes[play_first(ctx, ROLE_APISERVER)];
	const uint64_t ready = progress_api_down(ctx).until,
		       reached = watch->ready_at > ready ? watch->ready_at : ready;

	if (!ready || !tried->write_accepted)
		return 0;
	return tried->write_retried_at > reached ? tried->write_retried_at : reached;
}
