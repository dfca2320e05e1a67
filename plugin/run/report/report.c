#include "plugin/run/report/report.h"

#include "plugin/cli/version.h"

static const char *const outcome_words[] = { [PLAY_DONE] = "done",
					     [PLAY_UNTOUCHED] = "untouched",
					     [PLAY_UNDONE] = "undone",
					     [PLAY_NEEDS_YOU] = "needs-you" };

static const char *drill_outcome_text(const struct report *r, bool local)
{
	switch (r->outcome) {
	case PLAY_DONE:
		return local ? "The snapshot was restored on the local machine, verified and "
			       "removed."
			     : "The snapshot was restored beside the live cluster, verified and "
			       "removed.";
	case PLAY_UNTOUCHED:
		return "The drill failed before anything was changed.";
	case PLAY_UNDONE:
		return local ? "The drill failed, and everything it created was removed."
			     : "The drill failed, and everything it created was removed; the live "
			       "cluster was not touched.";
	case PLAY_NEEDS_YOU:
		break;
	}
	return local ? "The drill left files or processes on the local machine."
		     : "The drill left files or processes on the nodes; the live cluster was not "
		       "touched.";
}

static const char *outcome_text(struct arena *arena, const struct report *r)
{
	const struct play_ctx *ctx = r->ctx;

	if (r->outcome == PLAY_NEEDS_YOU && r->err && r->err->code == ERR_TAKEN)
		return "Another process has taken over the run.";
	if (r->drill)
		return drill_outcome_text(r, text_same(r->drill->way, "local"));
	if (ctx->quorum_lost && (r->outcome == PLAY_DONE || r->outcome == PLAY_UNDONE))
		return "The run ended on the remaining nodes, but they have no quorum: etcd is not "
		       "serving.";
	if (r->outcome == PLAY_DONE ? r->status || play_note_error(ctx)
				    : r->outcome == PLAY_UNDONE && play_note_error(ctx))
		return r->outcome == PLAY_DONE
			       ? "The data is in place, but the cluster needs your attention."
			       : "All changes were undone, but the cluster is not as it was.";
	switch (r->outcome) {
	case PLAY_DONE:
		if (r->done_text)
			return r->done_text;
		return ctx->target_run
			       ? arena_printf(arena,
					      "The cluster serves the data from before run %s.",
					      ctx->target_run)
			       : "The cluster serves the restored data.";
	case PLAY_UNTOUCHED:
		return "The run failed before anything was changed.";
	case PLAY_UNDONE:
		return r->undo ? "The run was undone as requested: the cluster is as it was before."
			       : "The run failed, and all changes were undone: the cluster is as "
				 "it was.";
	case PLAY_NEEDS_YOU:
		break;
	}
	return "The run stopped halfway and needs your attention.";
}

static struct tree *error_tree(struct arena *arena, const struct err *err)
{
	struct tree *map = tree_map(arena);

	if (!err || err->code == ERR_NONE)
		return tree_new_string(arena, NULL);
	tree_set_string(arena, map, "about", err_about(err->code));
	tree_set_string(arena, map, "text", err->text);
	tree_set_string(arena, map, "hint", err->hint[0] ? err->hint : NULL);
	return map;
}

static struct tree *cluster_tree(struct arena *arena, const struct report *r)
{
	const struct cluster *c = r->ctx->cluster;
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", c->name);
	tree_set_id(arena, map, "idBefore", c->id);
	tree_set_id(arena, map, "id", c->count ? r->ctx->nodes[0].expected_cluster : 0);
	tree_set_string(arena, map, "caFingerprint", c->ca_fingerprint);
	tree_set_string(arena, map, "kubernetesVersion", c->kubernetes_version);
	tree_set_string(arena, map, "initialCluster", r->ctx->initial_cluster);
	tree_set_string(arena, map, "initialClusterToken", r->ctx->token);
	tree_set_known(arena, map, "revisionBefore", r->revision_before);
	return map;
}

static struct tree *snapshot_tree(struct arena *arena, const struct play_ctx *ctx,
				  const struct snapshot *snapshot)
{
	struct tree *map = tree_map(arena);

	if (!ctx->snapshot_sha256)
		return tree_new_string(arena, NULL);
	tree_set_string(arena, map, "name", snapshot->shown);
	tree_set_string(arena, map, "sha256", ctx->snapshot_sha256);
	tree_set_known(arena, map, "size", ctx->snapshot_size);
	tree_set_known(arena, map, "revision", ctx->snapshot_revision);
	if (build_bumps_revision(ctx))
		tree_set_number(arena, map, "revisionBumpedBy", ctx->bump_revision);
	if (snapshot->shown && snapshot->stored_sha256[0]) {
		tree_set_string(arena, map, "storedSHA256", snapshot->stored_sha256);
		tree_set_string(arena, map, "compression", snapshot->compression);
		tree_set_string(arena, map, "encryption", snapshot->encryption);
	}
	if (snapshot->has_metadata) {
		const struct metadata *metadata = &snapshot->metadata;
		tree_set_time(arena, map, "takenAt", metadata->taken_at);
		tree_set_string(arena, map, "cluster", metadata->cluster.name);
		tree_set_string(arena, map, "member", metadata->member);
		tree_set_string(arena, map, "etcdVersion", metadata->etcd_version);
		tree_set_string(arena, map, "hashKV", metadata->hashkv);
		tree_set_string(arena, map, "degraded", metadata->degraded);
	}
	return map;
}

static struct tree *member_tree(struct arena *arena, const struct play_ctx *ctx, size_t i)
{
	const struct member *m = &ctx->cluster->members[i];
	const struct play_node *node = &ctx->nodes[i];
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", m->name);
	tree_set_string(arena, map, "node", m->node);
	tree_set_string(arena, map, "address", m->address);
	tree_set_string(arena, map, "peerURLs", m->peer_url);
	tree_set_string(arena, map, "dataDir", m->data_dir);
	tree_set_string(arena, map, "etcdVersion",
			node->drill.version[0] ? node->drill.version : m->version);
	tree_set_string(arena, map, "apiServerVersion", node->api.version);
	if (node->drill.started_ms)
		tree_set_number(arena, map, "etcdServedAfterMs", node->drill.started_ms);
	if (node->drill.api_started_ms)
		tree_set_number(arena, map, "apiReadyAfterMs", node->drill.api_started_ms);
	tree_set_id(arena, map, "expectedID", node->expected_member);
	tree_set_id(arena, map, "foundID", node->found_member);
	tree_set_id(arena, map, "expectedClusterID", node->expected_cluster);
	tree_set_id(arena, map, "foundClusterID", node->found_cluster);
	tree_set_string(arena, map, "hashKV",
			node->hash ? arena_printf(arena, "%08x", node->hash) : NULL);
	tree_set_known(arena, map, "revision", node->revision);
	tree_set_string(arena, map, "tool", node->tool_source[0] ? node->tool_source : NULL);
	return map;
}

static struct tree *step_tree(struct arena *arena, const struct report *r, size_t number)
{
	const struct progress_step *step = &r->progress->steps[number];
	struct tree *map = tree_map(arena), *nodes = tree_list(arena);

	tree_set_number(arena, map, "number", number + 1);
	tree_set_string(arena, map, "name", step->type->name);
	tree_set_string(arena, map, "about", step->type->about);
	tree_set_bool(arena, map, "changes", step->type->kind == STEP_CHANGES);
	tree_set_bool(arena, map, "undo", step->undo);
	tree_set_bool(arena, map, "failed", step->failed);
	tree_set_number(arena, map, "startMs", step->start);
	tree_set_number(arena, map, "ms", step->ms);
	for (size_t i = 0; i < cluster_host_count(r->ctx->cluster); i++) {
		struct tree *one = tree_map(arena);
		if (!step->node_ran[i])
			continue;
		tree_set_string(arena, one, "node", cluster_host(r->ctx->cluster, i).name);
		tree_set_number(arena, one, "startMs", step->node_start[i]);
		tree_set_number(arena, one, "ms", step->node_ms[i]);
		tree_set_string(arena, one, "error", step->node_error[i]);
		tree_add(nodes, one);
	}
	tree_set(arena, map, "nodes", nodes);
	return map;
}

/* An undo does not wait for /readyz, so the API counts as back when its servers listen again. */
static uint64_t api_undone_at(const struct progress *progress)
{
	uint64_t at = 0;

	for (size_t i = 0; i < progress->count; i++) {
		const struct progress_step *step = &progress->steps[i];
		if (step->undo && !step->failed && strcmp(step->type->name, "start-apiserver") == 0)
			at = step->start + step->ms;
	}
	return at;
}

/* Returns null if this process stopped no API server. */
static struct tree *api_down_tree(struct arena *arena, const struct report *r)
{
	struct api_down down = progress_api_down(r->ctx);
	uint64_t began = r->progress->began, undone = api_undone_at(r->progress), from, until;
	struct tree *map = tree_map(arena);

	if (!down.from || down.from < began)
		return tree_new_string(arena, NULL);
	from = down.from - began;
	until = down.until > down.from ? down.until - began : undone > from ? undone : 0;
	tree_set_number(arena, map, "fromMs", from);
	tree_set_string(arena, map, "until", !until ? NULL : down.until ? "ready" : "listening");
	tree_set_number(arena, map, "untilMs", until ? until : r->ended);
	tree_set_number(arena, map, "ms", (until ? until : r->ended) - from);
	if (r->outcome == PLAY_DONE && !play_note_error(r->ctx))
		tree_set_number(arena, map, "allReadyAfterMs", r->ended - from);
	return map;
}

static void add_run(struct arena *arena, struct tree *top, const struct report *r)
{
	const struct play_ctx *ctx = r->ctx;

	tree_set_kind(arena, top, "RunReport");
	tree_set_string(arena, top, "programVersion", VERSION);
	tree_set_string(arena, top, "run", ctx->run[0] ? ctx->run : NULL);
	tree_set_string(arena, top, "playbook", ctx->playbook);
	tree_set_string(arena, top, "playbookSHA256", ctx->playbook_sha256);
	tree_set_string(arena, top, "target", ctx->target_run);
	tree_set_string(arena, top, "operator", ctx->operator);
	tree_set_bool(arena, top, "begunEarlier", r->earlier);
	tree_set_time(arena, top, "beganAt", r->began_at);
	tree_set_number(arena, top, "ms", r->ended);
	tree_set_string(arena, top, "outcome", outcome_words[r->outcome]);
	tree_set_string(arena, top, "outcomeText", outcome_text(arena, r));
	tree_set_number(arena, top, "exitStatus", (uint64_t)r->status);
	/* an error that a retry overcame is shown only with its step */
	tree_set(arena, top, "error", error_tree(arena, r->status ? r->err : NULL));
	tree_set_string(arena, top, "next", r->next);
	tree_set_string(arena, top, "journal", r->journal);
}

static void add_drill(struct arena *arena, struct tree *top, const struct report *r)
{
	const struct drill_report *d = r->drill;
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "way", d->way);
	tree_set_string(arena, map, "host", d->host);
	tree_set_string(arena, map, "etcdVersion", d->etcd && d->etcd[0] ? d->etcd : NULL);
	tree_set_string(arena, map, "restoredBy", d->restored_by);
	tree_set_known(arena, map, "forecastApiDownMs", d->forecast_ms);
	if (d->taken_at && d->at >= d->taken_at)
		tree_set_number(arena, map, "snapshotAgeSeconds", d->at - d->taken_at);
	else
		tree_set_string(arena, map, "snapshotAgeSeconds", NULL);
	tree_set(arena, map, "remarks", report_drill_remarks(arena, d));
	tree_set(arena, top, "drill", map);
}

struct tree *report_tree(struct arena *arena, const struct report *r)
{
	struct tree *top = tree_map(arena), *members = tree_list(arena), *steps = tree_list(arena);

	add_run(arena, top, r);
	tree_set(arena, top, "apiDown", api_down_tree(arena, r));
	if (r->progress->committed) {
		tree_set_number(arena, top, "committedMs", r->progress->committed);
		tree_set_string(arena, top, "committed", r->progress->commit_text);
	}
	tree_set(arena, top, "cluster", cluster_tree(arena, r));
	tree_set(arena, top, "snapshot", snapshot_tree(arena, r->ctx, r->snapshot));
	for (size_t i = 0; i < r->ctx->cluster->count; i++)
		tree_add(members, member_tree(arena, r->ctx, i));
	tree_set(arena, top, "members", members);
	struct tree *others = tree_list(arena);
	for (size_t i = 0; i < r->ctx->cluster->other_count; i++) {
		struct tree *host = tree_map(arena);
		tree_set_string(arena, host, "node", r->ctx->cluster->others[i].name);
		tree_add(others, host);
	}
	if (others->first)
		tree_set(arena, top, "apiServerHosts", others);
	if (r->drill)
		add_drill(arena, top, r);
	tree_set(arena, top, "proved", report_checks(arena, r));
	for (size_t i = 0; i < r->progress->count; i++)
		tree_add(steps, step_tree(arena, r, i));
	tree_set(arena, top, "steps", steps);
	return top;
}
