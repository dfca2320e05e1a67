/*
 * made_run: made-up runs and drills, as if they had been played, for tests of the report and for
 * e2e/programs/report.
 */
#pragma once

#include "plugin/drill/drill.h"
#include "plugin/run/report/report.h"

#include <stdio.h>
#include <string.h>

enum made_kind {
	MADE_DONE,
	MADE_UNDONE,
	MADE_NEEDS_YOU,
	MADE_ROLLBACK,
	MADE_RESUMED,
	MADE_DRILL,
	MADE_DRILL_FAILED,
	MADE_DRILL_LEFT,
	MADE_KINDS
};

struct made_run {
	struct plan plan;
	struct discovery discovery;
	struct progress progress;
	struct err err;
	struct report report;
	struct play_drill play_drill;
	struct drill_report drill;
};

/* The error text of a hostile node. */
#define MADE_ERROR                                                                                \
	"etcd: </title></svg><script>document.title='owned'</script><img src=x onerror=alert(1)>" \
	" \"quoted\" & 'single' \x1b[31mred"

/* Adds a step that takes `ms` on every node but the last, which takes half as long. */
static inline void made_step(struct made_run *made, const char *step_name, uint64_t ms, bool undo)
{
	struct progress *p = &made->progress;
	struct progress_step *last = p->count ? &p->steps[p->count - 1] : NULL;
	struct progress_step *step = &p->steps[p->count++];
	size_t count = made->discovery.cluster.count;
	bool first = strcmp(step_name, "wait-controllers") == 0 || strstr(step_name, "drill-api");

	*step = (struct progress_step){ .type = step_type_find(step_name),
					.undo = undo,
					.start = last ? last->start + last->ms + 2 : 1,
					.ms = ms + 1 };
	for (size_t i = 1; i < count; i++)
		step->node_skipped[i] = first;
	for (size_t i = 0; i < (first ? 1 : count); i++) {
		step->node_ran[i] = true;
		step->node_ms[i] = i + 1 == count ? ms / 2 : ms - i * ms / 20;
		step->node_start[i] = step->start;
	}
	made->report.ended = step->start + step->ms + 3;
}

static inline void made_fail(struct made_run *made, size_t node, const char *text)
{
	struct progress_step *step = &made->progress.steps[made->progress.count - 1];

	step->failed = true;
	step->node_error[node] = text;
}

static inline void made_cluster(struct made_run *made, size_t count)
{
	struct plan *plan = &made->plan;
	struct cluster *c = &made->discovery.cluster;

	*c = (struct cluster){ .name = "kind-ha",
			       .kubernetes_version = "v1.31.2",
			       .id = 0x6f1c2d3e4a5b6978,
			       .count = count,
			       .ca_fingerprint = "b5bb9d8014a0f9b1d61e21e796d78dccdf1352f23cd32812f"
						 "4850b878ae4944c" };
	for (size_t i = 0; i < count; i++) {
		struct arena *a = plan->arena;
		c->members[i] = (struct member){
			.name = i ? arena_printf(a, "ha-control-plane%zu", i + 1)
				  : "ha-control-plane",
			.node = i ? arena_printf(a, "ha-control-plane%zu", i + 1)
				  : "ha-control-plane",
			.address = arena_printf(a, "172.29.0.%zu", i + 3),
			.peer_url = arena_printf(a, "https://172.29.0.%zu:2380", i + 3),
			.data_dir = "/var/lib/etcd",
			.version = "3.5.16",
		};
		plan->nodes[i] =
			(struct play_node){ .member = &c->members[i],
					    .api.version = "v1.31.2",
					    .has_api = true,
					    .expected_cluster = 0xcafe000000000001,
					    .expected_member = 0xbeef000000000000 + i,
					    .tool_source = "the running etcd's own etcdutl" };
	}
	plan->ctx.cluster = c;
	plan->ctx.nodes = plan->nodes;
	plan->ctx.initial_cluster =
		"ha-control-plane=https://172.29.0.3:2380,ha-control-plane2=https://"
		"172.29.0.4:2380,ha-control-plane3=https://172.29.0.5:2380";
}

static inline void made_snapshot(struct plan *plan)
{
	struct snapshot *snapshot = &plan->snapshot;

	snapshot->shown = "s3://backups/prod/prod-20261121T062512Z";
	snapshot->has_metadata = true;
	snapshot->metadata = (struct metadata){ .taken_at = 1795242312,
						.member = "ha-control-plane2",
						.etcd_version = "3.5.16",
						.cluster.name = "kind-ha",
						.hashkv = "5d2c11aa" };
	memset(snapshot->file.sha256, 'a', 64);
	memset(snapshot->stored_sha256, 'b', 64);
	snapshot->compression = "zstd";
	snapshot->encryption = "age";
	plan->ctx.snapshot_sha256 = snapshot->file.sha256;
	plan->ctx.snapshot_size = 2101280;
	plan->ctx.snapshot_revision = 972;
	plan->ctx.bump_revision = 1000038;
}

/*
 * Fills in what wait-etcd and wait-apiserver note.  The first API server stops at `stopped` and is
 * ready at `ready`.
 */
static inline void made_served(struct made_run *made, uint64_t stopped, uint64_t ready)
{
	for (size_t i = 0; i < made->discovery.cluster.count; i++) {
		struct play_node *node = &made->plan.nodes[i];
		node->api_stopped_at = made->progress.began + stopped + 7 * i;
		if (!ready)
			continue;
		node->tool_can_bump = true;
		node->found_member = node->expected_member;
		node->found_cluster = node->expected_cluster;
		node->hash = 0x5d2c11aa;
		node->controllers_work = true;
		node->revision = 1001010;
		node->hash_proved = true;
		node->api_ready_at = made->progress.began + ready + 400 * i;
	}
}

static inline void made_steps_before(struct made_run *made)
{
	made_step(made, "check-nodes", 900, false);
	made_step(made, "lock-nodes", 160, false);
	made_step(made, "put-snapshot", 2400, false);
	made_step(made, "build-member", 3100, false);
	made_step(made, "stop-apiserver", 2700, false);
	made_step(made, "stop-etcd", 1800, false);
	made_step(made, "swap-data", 220, false);
	made_step(made, "start-etcd", 2600, false);
	made_step(made, "wait-etcd", 1900, false);
}

static inline void made_steps_after(struct made_run *made)
{
	made->progress.committed = made->report.ended;
	made->progress.commit_text =
		"etcd serves the restored data. From here errors are retried, not undone.";
	made_step(made, "start-apiserver", 140, false);
	made_step(made, "wait-apiserver", 5200, false);
	made_step(made, "start-controllers", 310, false);
	made_step(made, "wait-controllers", 14400, false);
	made_step(made, "drop-snapshot", 120, false);
	made_step(made, "unlock-nodes", 90, false);
}

static inline void made_undos(struct made_run *made)
{
	made_step(made, "start-etcd", 2100, true);
	made_step(made, "start-apiserver", 6400, true);
	made_step(made, "drop-member", 120, true);
	made_step(made, "drop-snapshot", 110, true);
	made_step(made, "unlock-nodes", 80, true);
}

static inline void made_failed(struct made_run *made, enum made_kind kind)
{
	made->err = ERR_INIT;
	if (kind == MADE_UNDONE) {
		made_steps_before(made);
		made->progress.count = 6;
		made_step(made, "swap-data", 220, false);
		made_fail(made, 1, MADE_ERROR);
		made_undos(made);
		made_served(made, 6600, 0);
		err_set(&made->err, ERR_REMOTE, "ha-control-plane2: swap-data: %s", MADE_ERROR);
		err_hint(&made->err, "look at /var/lib/etcd there");
		made->report.outcome = PLAY_UNDONE;
		made->report.status = 4;
		return;
	}
	made_steps_before(made);
	made_steps_after(made);
	made->progress.count = 11;
	made_fail(made, 2, "the API server is not ready: /readyz: HTTP 500");
	made->report.ended = 24000;
	made_served(made, 6600, 0);
	err_set(&made->err, ERR_KUBE,
		"ha-control-plane3: wait-apiserver: the API server is not ready: /readyz: HTTP "
		"500");
	made->report.outcome = PLAY_NEEDS_YOU;
	made->report.status = 5;
}

static inline void made_drill_steps(struct made_run *made)
{
	made_step(made, "check-nodes", 900, false);
	made_step(made, "check-drill", 120, false);
	made_step(made, "lock-nodes", 160, false);
	made_step(made, "put-snapshot", 1000, false);
	made_step(made, "build-member", 1100, false);
	made_step(made, "start-drill", 2600, false);
	made_step(made, "wait-drill", 1900, false);
	made_step(made, "prove-drill", 300, false);
	made_step(made, "write-drill", 210, false);
	made_step(made, "read-drill", 260, false);
}

static inline void made_drill_undos(struct made_run *made)
{
	made_step(made, "stop-drill-api", 400, true);
	made_step(made, "stop-drill", 600, true);
	made_step(made, "drop-member", 120, true);
	made_step(made, "drop-snapshot", 110, true);
	made_step(made, "unlock-nodes", 80, true);
}

static inline void made_drill_nodes(struct made_run *made)
{
	for (size_t i = 0; i < made->discovery.cluster.count; i++) {
		struct play_node *node = &made->plan.nodes[i];
		node->found_member = node->expected_member;
		node->found_cluster = node->expected_cluster;
		node->hash = 0x5d2c11aa;
		node->tool_is_etcdutl = true;
		node->drill = (struct drill_node){ .leader = 0xbeef000000000001,
						   .revision = 972,
						   .written = 973 + i,
						   .started_ms = 2400 + 50 * i,
						   .version = "3.5.16" };
	}
	made->plan.nodes[0].drill.api_started_ms = 7300;
	made->plan.nodes[0].drill.api_objects = 953;
	made->plan.nodes[0].drill.api_resources = 26;
	snprintf(made->plan.nodes[0].drill.not_served, 200, "podsecuritypolicies (5)");
	made->plan.nodes[0].drill.unserved = 5;
}

static inline void made_drill(struct made_run *made, enum made_kind kind)
{
	struct drill_report *drill = &made->drill;

	*drill = (struct drill_report){ .snapshot = made->plan.snapshot.shown,
					.sha256 = made->plan.snapshot.file.sha256,
					.revision = 972,
					.taken_at = made->plan.snapshot.metadata.taken_at,
					.at = made->plan.snapshot.metadata.taken_at + 644,
					.host = "bastion",
					.way = "nodes",
					.program = "0.1.0" };
	made->play_drill = (struct play_drill){ .port = 12379, .api = true, .secret_count = 1 };
	made->play_drill.secrets[0].key = "k8s:enc:aescbc:v1:key1";
	made->plan.ctx.drill = &made->play_drill;
	made->plan.type.always_undone = true;
	made->plan.ctx.bump_revision = 0;
	made->report.drill = drill;
	made_drill_nodes(made);
	made_drill_steps(made);
	made->err = ERR_INIT;
	if (kind == MADE_DRILL_FAILED) {
		made_fail(made, 1, MADE_ERROR);
		err_set(&made->err, ERR_UNSAFE, "ha-control-plane2: read-drill: %s", MADE_ERROR);
		made->report.outcome = PLAY_UNDONE;
		made->report.status = 1;
		drill->error = made->err.text;
	} else {
		made_step(made, "start-drill-api", 7300, false);
		made_step(made, "read-drill-api", 1400, false);
		drill->forecast_ms = drill_results_forecast(&made->plan, &made->progress);
	}
	made_drill_undos(made);
	if (kind == MADE_DRILL_LEFT) {
		made->progress.count -= 3;
		made_fail(made, 2, "drill-etcd does not end: process 4711");
		err_set(&made->err, ERR_TIMEOUT,
			"ha-control-plane3: stop-drill: drill-etcd does not end: process 4711");
		made->report.outcome = PLAY_NEEDS_YOU;
		made->report.status = 5;
	}
	made->discovery.warnings[0] = "another minor version";
	made->discovery.warning_count = 1;
	drill_results_nodes(&made->plan, drill);
	drill_results_checks(&made->plan, &made->discovery, &made->progress, drill);
	drill_results_steps(&made->progress, drill);
}

/* Free it with made_free().  `made` is too large for the stack. */
static inline void made_run(struct made_run *made, enum made_kind kind, size_t members)
{
	*made = (struct made_run){ .progress.began = 1000, .plan.snapshot.file.fd = -1 };
	made->plan.arena = made->discovery.arena = arena_new();
	made_cluster(made, members);
	snprintf(made->plan.ctx.run, RUN_ID_SIZE, "20261121t062536-f346");
	snprintf(made->plan.ctx.token, TOKEN_SIZE, "etcd-backup-0123456789abcdef0123456789abcdef");
	made->plan.ctx.operator= "ops at bastion";
	made->plan.ctx.playbook = kind == MADE_ROLLBACK ? "rollback"
				  : kind >= MADE_DRILL  ? "drill"
							: "restore";
	made->plan.ctx.playbook_sha256 =
		"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
	made->report = (struct report){ .ctx = &made->plan.ctx,
					.snapshot = &made->plan.snapshot,
					.progress = &made->progress,
					.began_at = 1795242336,
					.err = &made->err,
					.earlier = kind == MADE_RESUMED,
					.journal = "/home/ops/.local/state/kubectl-etcd-backup/"
						   "kind-ha/20261121t062536-f346.jsonl" };
	if (kind == MADE_ROLLBACK)
		made->plan.ctx.target_run = "20261120t101112-0abc";
	made_snapshot(&made->plan);
	if (kind >= MADE_DRILL) {
		made_drill(made, kind);
		return;
	}
	if (kind == MADE_UNDONE || kind == MADE_NEEDS_YOU) {
		made_failed(made, kind);
		return;
	}
	if (kind != MADE_RESUMED)
		made_steps_before(made);
	made_steps_after(made);
	if (kind != MADE_RESUMED)
		made_served(made, 6600, 19900);
}

/* The document of it, as it is now. */
static inline struct tree *made_tree(struct made_run *made)
{
	const struct plan *plan = &made->plan;
	struct report *report = &made->report;
	const bool local = report->drill && strcmp(report->drill->way, "local") == 0;

	report->revision_before = 1010;
	report->next = report->err->code == ERR_TAKEN || local
			       ? NULL
			       : plan_next(plan, report->outcome, plan_can_roll_back(plan));
	return report_tree(plan->arena, report);
}

static inline void made_free(struct made_run *made)
{
	arena_free(made->plan.arena);
}

/* How often `part` is in `text`. */
static inline size_t count_of(const char *text, const char *part)
{
	size_t count = 0;

	for (const char *at = strstr(text, part); at; at = strstr(at + 1, part))
		count++;
	return count;
}

/* Whether the document says that this step proved something. */
static inline bool proves(const struct tree *top, const char *step)
{
	for (const struct tree *at = tree_get(top, "proved")->first; at; at = at->next)
		if (strcmp(tree_string(at, "step"), step) == 0)
			return true;
	return false;
}
