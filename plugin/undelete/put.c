/*
 * No journal is needed: each key is put only if it is absent, so the next run finds what is left to
 * do.
 */
#include "plugin/undelete/undelete.h"

#include "base/digest.h"
#include "base/json.h"
#include "plugin/cli/progress.h"
#include "plugin/restore/plan.h"
#include "plugin/run/find_run.h"

#include <stdlib.h>

enum {
	SERVED_MS = 15 * 1000, /* for a CRD to be served */
	SETTLE_MS = 3000,      /* for the new garbage collector to look at the objects */
};

struct run {
	struct undelete *u;
	struct pause pause;
	struct progress progress;
};

/* --- the cluster's lock */

static int run_on_reached(struct undelete *u, node_fn *fn, struct play_ctx *ctx, struct err *err)
{
	bool reached[FLEET_MAX] = { false };

	for (size_t i = 0; i < cluster_host_count(&u->found.cluster); i++)
		reached[i] = u->found.found[i].reached;
	return fleet_run(u->found.fleet, fn, ctx, reached, err);
}

static int check_lock(struct node *node, void *ctx, struct err *err)
{
	bool ours;

	return probe_lock(node, ctx, deadline_in(UNDELETE_ASK_MS), &ours, err);
}

static int lock_node(struct node *node, void *ctx, struct err *err)
{
	return lock_without_state(node, ctx, deadline_in(UNDELETE_ASK_MS), err);
}

static int unlock_node(struct node *node, void *ctx, struct err *err)
{
	return step_unlock_blank(node, ctx, deadline_in(UNDELETE_ASK_MS), err);
}

int undelete_locked(struct undelete *u, node_fn *fn, void *arg, struct err *err)
{
	struct fleet *fleet = u->found.fleet;
	struct play_ctx ctx = {
		.operator= plan_operator(u->arena),
		.nodes = arena_alloc(u->arena, FLEET_MAX * sizeof(struct play_node)),
		.undoing = true, /* so that nothing of the run stays */
	};
	struct err why = ERR_INIT;
	uint32_t random;

	random_bytes(&random, sizeof(random));
	snprintf(ctx.run, sizeof(ctx.run), UNDELETE_RUN "%08x", random);
	u->run = arena_strdup(u->arena, ctx.run);
	if (fleet_catch_signals(fleet, NULL, NULL, err))
		return -1;
	const int failed = run_on_reached(u, lock_node, &ctx, err) ||
			   fleet_run_on(fleet, u->node->index, fn, arg, err);
	fleet_forget_cancel(fleet);
	if (run_on_reached(u, unlock_node, &ctx, &why))
		print_warning("the lock stays: %s.  To remove it: kubectl etcd-backup resume %s",
			      why.text, ctx.run);
	return failed ? -1 : 0;
}

int undelete_is_unfinished(struct undelete *u, bool *left, struct err *err)
{
	if (run_on_reached(u, check_lock, &(struct play_ctx){ .run = "" }, err) ||
	    undelete_check(u, 0, err))
		return -1;
	*left = false;
	for (size_t i = 0; i < u->items.count; i++) {
		*left |= u->items.list[i]->error != NULL;
		u->items.list[i]->error = NULL;
	}
	return 0;
}

/* --- the writes */

/*
 * If the run is stopped, controllers find only a part.  So a CRD comes before its objects, an
 * owner before its dependents, and a namespace last: until then nobody can create anything in it.
 */
static int compare_order(const void *left, const void *right)
{
	const struct item *items[] = { *(struct item *const *)left, *(struct item *const *)right };
	int64_t rank[2];

	for (size_t i = 0; i < 2; i++)
		rank[i] = item_is(items[i], "namespaces")       ? INT32_MAX
			  : holds_others(items[i]->id.resource) ? -1
								: (int64_t)items[i]->depth;
	return rank[0] != rank[1] ? (int)(rank[0] > rank[1]) - (int)(rank[0] < rank[1])
				  : strcmp(items[0]->before.key, items[1]->before.key);
}

/* Fills one transaction with up to `most` of the items; returns how many. */
static size_t fill_writes(struct item *const items[], size_t most, struct etcd_write writes[])
{
	size_t count = 0;

	for (size_t bytes = 0; count < most; count++) {
		const struct item *item = items[count];
		bytes += item->before.len + 2 * strlen(item->before.key);
		if (count && bytes > ETCD_WRITE_BYTES)
			break;
		writes[count] =
			(struct etcd_write){ item->before.key, item->before.value, item->before.len,
					     .expected = item->now ? item->now->modified : 0 };
	}
	return count;
}

static int write_items(struct run *run, struct err *err)
{
	struct undelete *u = run->u;
	scoped(items) struct items order = { .list = NULL };
	struct etcd_write writes[ETCD_WRITES_MAX];

	for (size_t i = 0; i < u->items.count; i++)
		if (item_is_written(u->items.list[i]))
			items_add(&order, u->items.list[i]);
	if (order.count)
		qsort(order.list, order.count, sizeof(struct item *), compare_order);
	progress_line(&run->progress, "putting %zu key%s", order.count,
		      order.count == 1 ? "" : "s");
	for (size_t at = 0, most = ETCD_WRITES_MAX; at < order.count;) {
		const size_t count = fill_writes(
			order.list + at, order.count - at < most ? order.count - at : most, writes);
		if (pause_renew(u, &run->pause, err))
			return -1;
		if (!etcd_write(u->etcd, writes, count, false, err)) {
			for (size_t i = 0; i < count; i++)
				order.list[at++]->put_at = writes[i].revision;
		} else if (err->code == ERR_ETCD && !err->cause && count > 1) {
			most = count / 2; /* this etcd may have lower limits than the default */
		} else {
			return err_in(err, "%s", u->node->name);
		}
	}
	*err = ERR_INIT;
	return 0;
}

/* --- the Event */

static const char *event_message(const struct run *run, size_t count)
{
	struct undelete *u = run->u;
	const char *names = NULL;

	for (size_t i = 0, shown = 0; i < u->target_count && shown < 10; i++)
		if (u->targets[i].item && ++shown)
			names = arena_join_list(u->arena, names, ", ",
						object_id_text(u->arena, &u->targets[i].item->id));
	return arena_printf(u->arena, "%s brought back %.600s%s (%zu objects), from %.250s",
			    plan_operator(u->arena), names, u->target_count > 10 ? ", ..." : "",
			    count, u->sources->first->text);
}

/* An earlier run may have been stopped before its Event. */
static bool was_brought_back(const struct item *item)
{
	return item && !item->error && (item->put_at || item_is_back(item));
}

/* On the first object that was asked for and is back; else on any that is. */
static int add_event(const struct run *run, struct err *err)
{
	struct undelete *u = run->u;
	struct arena *arena = u->arena;
	struct tree *event = tree_map(arena), *metadata = tree_map(arena), *about = tree_map(arena),
		    *source = tree_map(arena);
	scoped(buf) struct buf body = BUF_INIT(16 * 1024);
	const struct item *item = NULL;
	size_t count = 0;
	char now[21];

	for (size_t i = 0; i < u->items.count; i++)
		if (was_brought_back(u->items.list[i]) && !count++)
			item = u->items.list[i];
	for (size_t i = u->target_count; i-- > 0;)
		if (was_brought_back(u->targets[i].item))
			item = u->targets[i].item;
	if (!item)
		return 0;
	time_text(now_unix(), now);
	tree_set_string(arena, metadata, "generateName", UNDELETE_RUN);
	tree_set_string(arena, about, "apiVersion", tree_string(item->object, "apiVersion"));
	tree_set_string(arena, about, "kind", tree_string(item->object, "kind"));
	tree_set_string(arena, about, "namespace", item->id.namespace_);
	tree_set_string(arena, about, "name", item->id.name);
	tree_set_string(arena, about, "uid", item->uid);
	tree_set_string(arena, source, "component", "etcd-backup");
	tree_set(arena, event, "metadata", metadata);
	tree_set(arena, event, "involvedObject", about);
	tree_set(arena, event, "source", source);
	tree_set_string(arena, event, "type", "Normal");
	tree_set_string(arena, event, "reason", "Undeleted");
	tree_set_string(arena, event, "message", event_message(run, count));
	tree_set_string(arena, event, "firstTimestamp", now);
	tree_set_string(arena, event, "lastTimestamp", now);
	if (json_write(event, true, &body, err))
		return -1;
	const struct kube_request request = { "POST", "application/json", .body = buf_str(&body) };
	const char *path = arena_printf(arena, "/api/v1/namespaces/%s/events",
					item->id.namespace_[0] ? item->id.namespace_ : "default");
	return kube_send(u->api, arena, path, &request, deadline_in(UNDELETE_ASK_MS), err) ? 0 : -1;
}

/* --- the run.  These functions use all nodes, one after the other, on the worker of one. */

/* The question may have been open for long, and a cascade may have gone on. */
static int classify_again(struct undelete *u, struct err *err)
{
	const bool ends_deletion = undelete_count(u, VERDICT_REPLACE);
	const size_t left_out = undelete_count(u, VERDICT_LEFT_OUT);

	if (undelete_classify(u, err))
		return -1;
	if (undelete_count(u, VERDICT_REPLACE) && !ends_deletion)
		return err_set(err, ERR_UNSAFE, "a namespace was deleted since the plan was made");
	if (undelete_count(u, VERDICT_LEFT_OUT) > left_out) {
		print_warning("the cluster has changed since the plan was made; more is left out:");
		undelete_show(u);
	}
	return 0;
}

static int put_and_check(struct node *node, void *arg, struct err *err)
{
	struct run *run = arg;
	struct undelete *u = run->u;
	struct err why = ERR_INIT;

	progress_line(&run->progress, "ending the leading kube-controller-manager");
	if (pause_begin(u, &run->pause, err) || classify_again(u, err) || write_items(run, err) ||
	    pause_end(u, &run->pause, err))
		return -1;
	progress_line(&run->progress, "reading the objects through the API");
	if (undelete_check(u, SERVED_MS, err))
		return -1;
	if (add_event(run, &why))
		print_warning("no Event was recorded: %s", why.text);
	progress_line(&run->progress, "waiting for the controllers, to read the objects again");
	if (pause_wait_leader(u, &run->pause, err) || probe_pause(node, SETTLE_MS, err))
		return -1;
	return undelete_check(u, 0, err);
}

static int report_missing(const struct undelete *u, struct err *err)
{
	size_t missing = 0;

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *item = u->items.list[i];
		if (item->error && missing++ < 20)
			print_warning("%s%s%s: %s", object_id_text(u->arena, &item->id),
				      item->id.namespace_[0] ? " in " : "", item->id.namespace_,
				      item->error);
	}
	if (!missing)
		return 0;
	err_set(err, ERR_ALARM, "%zu of the objects %s missing", missing,
		missing == 1 ? "is" : "are");
	return err_hint(err,
			"if a controller or a GitOps tool has deleted them again, stop that, and "
			"run the same command once more");
}

int undelete_put(struct undelete *u, struct err *err)
{
	struct run run = { .u = u, .progress.quiet = u->settings->print->quiet };
	struct err why = ERR_INIT;
	const int failed = undelete_locked(u, put_and_check, &run, err);

	if (pause_end(u, &run.pause, &why))
		print_warning("controllers start in half a minute: %s", why.text);
	if (failed && !err->hint[0])
		err_hint(err, "the same command finishes the work");
	return failed ? -1 : report_missing(u, err);
}
