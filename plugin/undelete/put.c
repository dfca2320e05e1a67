/*
 * No journal is needed: a key is put only if nobody has recreated it, so the next run finds what is
 * left to do.
 */
#include "plugin/undelete/undelete.h"

#include "base/json.h"
#include "plugin/cli/progress.h"
#include "plugin/run/find_run.h"
#include "service/probe.h"

enum {
	SERVED_MS = 15 * 1000, /* for a CRD to be served */
	CATCH_UP_MS = 1000, /* for the watches of operators, and for requests that are under way */
	SETTLE_MS = 3000,   /* for the new garbage collector to look at the objects */
};

struct run {
	struct undelete *u;
	struct pause pause;
	struct progress progress;
};

/* --- the cluster's lock */

static int check_lock(struct node *node, void *view, struct err *err)
{
	bool ours;

	if (!((struct discovery *)view)->hosts[node->index].reached)
		return 0;
	return probe_lock(node, &(struct play_ctx){ .run = "" }, deadline_in(UNDELETE_ASK_MS),
			  &ours, err);
}

int undelete_is_unfinished(struct undelete *u, bool *left, struct err *err)
{
	if (fleet_run(u->found.fleet, check_lock, &u->found, NULL, err) ||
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

/* `items` have one rank.  The pause is renewed between batches. */
static int write_batch(struct run *run, struct item *const items[], size_t count, struct err *err)
{
	struct undelete *u = run->u;
	struct etcd_write writes[HTTP_STREAMS_MAX];

	for (size_t i = 0; i < count; i++)
		writes[i] = (struct etcd_write){ items[i]->before.key, items[i]->before.value,
						 items[i]->before.len,
						 .expected = items[i]->now ? items[i]->now->modified
									   : 0,
						 .unless_recreated = true };
	if (pause_renew(u, &run->pause, err))
		return -1;
	if (etcd_write(u->etcd, writes, count, false, err))
		return err_in(err, "%s", u->node->name);
	for (size_t i = 0; i < count; i++)
		items[i]->put_at = writes[i].revision;
	return 0;
}

/* An operator watches each resource by itself, and one watch may lag behind another. */
static bool needs_catching_up(const struct item *last, const struct item *next)
{
	const enum stage stage = item_stage(next);

	return item_stage(last) != stage && item_stage(last) != STAGE_CRDS &&
	       (stage == STAGE_CUSTOM || stage == STAGE_DEPLOYERS);
}

static int write_items(struct run *run, struct err *err)
{
	scoped(items) struct items order = { .list = NULL };

	items_order(&run->u->items, &order);
	progress_line(&run->progress, "putting %zu key%s", order.count,
		      order.count == 1 ? "" : "s");
	for (size_t first = 0, end = 0; first < order.count; first = end) {
		while (end < order.count && end - first < HTTP_STREAMS_MAX &&
		       item_rank(order.list[end]) == item_rank(order.list[first]))
			end++;
		if ((first && needs_catching_up(order.list[first - 1], order.list[first]) &&
		     probe_pause(run->u->node, CATCH_UP_MS, err)) ||
		    write_batch(run, order.list + first, end - first, err))
			return -1;
	}
	return 0;
}

/* --- the Event */

static const char *event_message(struct undelete *u, size_t count)
{
	const char *names = NULL;

	for (size_t i = 0, shown = 0; i < u->target_count && shown < 10; i++)
		if (u->targets[i].item && u->targets[i].item->chosen && ++shown)
			names = arena_join_list(u->arena, names, ", ",
						object_id_text(u->arena, &u->targets[i].item->id));
	return arena_printf(u->arena, "%s brought back %.600s%s (%zu objects), from %.250s",
			    run_operator(u->arena), names, u->target_count > 10 ? ", ..." : "",
			    count, u->sources->first->text);
}

/* An earlier run may have been stopped before its Event. */
static bool was_brought_back(const struct item *item)
{
	return item && !item->error && (item->put_at || item_is_back(item));
}

/* On the first object that was asked for and is back; else on any that is. */
static int add_event(struct undelete *u, struct err *err)
{
	struct arena *arena = u->arena;
	struct tree *event = tree_map(arena), *metadata = tree_map(arena), *about = tree_map(arena),
		    *source = tree_map(arena);
	scoped(buf) struct buf body = BUF_INIT(16 * 1024);
	const struct item *item = NULL;
	size_t count = 0;

	for (size_t i = 0; i < u->items.count; i++)
		if (was_brought_back(u->items.list[i]) && !count++)
			item = u->items.list[i];
	for (size_t i = u->target_count; i-- > 0;)
		if (was_brought_back(u->targets[i].item))
			item = u->targets[i].item;
	if (!item)
		return 0;
	const struct tree *stored = item_is_encrypted(item) ? NULL : item->object;
	const char *now = TIME_TEXT(now_unix());
	tree_set_string(arena, metadata, "generateName", "undelete-");
	tree_set_string(arena, about, "apiVersion", tree_string(stored, "apiVersion"));
	tree_set_string(arena, about, "kind", tree_string(stored, "kind"));
	tree_set_string(arena, about, "namespace", item->id.namespace_);
	tree_set_string(arena, about, "name", item->id.name);
	tree_set_string(arena, about, "uid", item->uid);
	tree_set_string(arena, source, "component", "etcd-backup");
	tree_set(arena, event, "metadata", metadata);
	tree_set(arena, event, "involvedObject", about);
	tree_set(arena, event, "source", source);
	tree_set_string(arena, event, "type", "Normal");
	tree_set_string(arena, event, "reason", "Undeleted");
	tree_set_string(arena, event, "message", event_message(u, count));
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
	scoped(items) struct items intact = { .list = NULL };
	const size_t left_out = items_count(&u->items, VERDICT_LEFT_OUT);

	for (size_t i = 0; i < u->items.count; i++)
		if (u->items.list[i]->verdict == VERDICT_THERE && !u->items.list[i]->put_at &&
		    object_id_holds_others(&u->items.list[i]->id))
			items_add(&intact, u->items.list[i]);
	if (undelete_classify(u, err))
		return -1;
	for (size_t i = 0; i < intact.count; i++)
		if (item_is_written(intact.list[i]))
			return err_set(err, ERR_UNSAFE, "%s was deleted since the plan was made",
				       object_id_text(u->arena, &intact.list[i]->id));
	if (items_count(&u->items, VERDICT_LEFT_OUT) > left_out) {
		print_warning("the cluster has changed since the plan was made; more is left out:");
		undelete_show(u);
	}
	return 0;
}

static int put_items(struct run *run, struct err *err)
{
	struct undelete *u = run->u;

	if (undelete_wait_for_crds(u, err) || classify_again(u, err))
		return -1;
	if (items_need_restart(&u->items)) {
		progress_line(&run->progress, "restarting the leading kube-controller-manager");
		if (pause_begin(u, &run->pause, err) ||
		    (items_count(&u->items, VERDICT_CANCEL) &&
		     probe_pause(u->node, CATCH_UP_MS, err)) ||
		    classify_again(u, err))
			return -1;
	}
	return write_items(run, err) || pause_end(u, &run->pause, err) ? -1 : 0;
}

/* All else is back by now, so the wait costs nothing. */
static int put_ending_pods(struct run *run, struct err *err)
{
	struct undelete *u = run->u;

	if (!items_have_ending_pod(&u->items))
		return 0;
	progress_line(&run->progress,
		      "waiting until kubelet has ended the pods that have no owner");
	return undelete_wait_for_pods(u, err) || classify_again(u, err) || write_items(run, err)
		       ? -1
		       : 0;
}

static int put_and_check(struct node *node, void *arg, struct err *err)
{
	struct run *run = arg;
	struct undelete *u = run->u;
	struct err why = ERR_INIT;

	if (put_items(run, err) || put_ending_pods(run, err))
		return -1;
	progress_line(&run->progress, "reading the objects through the API");
	if (undelete_check(u, SERVED_MS, err))
		return -1;
	if (add_event(u, &why))
		print_warning("no Event was recorded: %s", why.text);
	if (!run->pause.version)
		return 0;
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
			print_warning("%s: %s", object_id_place(u->arena, &item->id), item->error);
	}
	if (!missing)
		return 0;
	err_set(err, ERR_ALARM, "%zu of the objects %s missing", missing,
		missing == 1 ? "is" : "are");
	err_because(err, CAUSE_MISSING);
	return err_hint(err, "if a controller or a GitOps tool has deleted them again, stop that, "
			     "and run the same command once more");
}

int undelete_put(struct undelete *u, struct err *err)
{
	struct run run = { .u = u, .progress.quiet = u->settings->print->quiet };
	struct err why = ERR_INIT;
	const int failed = fleet_run_on(u->found.fleet, u->node->index, put_and_check, &run, err);

	fleet_forget_cancel(u->found.fleet);
	if (failed)
		undelete_take_back_unread(u);
	if (pause_end(u, &run.pause, &why))
		print_warning("controllers start in half a minute: %s", why.text);
	first_aid_end(u, failed ? FIRST_AID_FAILED : FIRST_AID_DONE);
	if (failed && !err->hint[0])
		err_hint(err, "the same command finishes the work");
	return failed ? -1 : report_missing(u, err);
}
