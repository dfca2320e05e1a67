/* The plan for people is made from the document, so that the two cannot disagree. */
#include "plugin/undelete/undelete.h"

enum { NAMES_SHOWN = 5, SOURCES_SHOWN = 5 };

static const struct {
	const char *action, *heading;
} verdicts[] = {
	[VERDICT_PUT] = { "put", "comes back" },
	[VERDICT_CANCEL] = { "cancel", "is kept" },
	[VERDICT_THERE] = { "there", "is there" },
	[VERDICT_RECREATED] = { "recreated", "recreated" },
	[VERDICT_LEFT_OUT] = { "leave", "left out" },
};

/* A namespace that is only needed, and is there, is not worth a word. */
static bool is_shown(const struct item *item)
{
	return item->chosen && (item->requested || (item->verdict != VERDICT_THERE &&
						    item->verdict != VERDICT_RECREATED));
}

static const char *from_flag(const struct undelete *u)
{
	const char *from = u->settings->snapshot->store->from;

	return from ? arena_printf(u->arena, " --from %s", from) : "";
}

const char *undelete_arguments(const struct undelete *u, const struct item *item, uint64_t revision)
{
	return arena_printf(u->arena, "%s --at %llu%s", object_id_arguments(u->arena, &item->id),
			    (unsigned long long)revision, from_flag(u));
}

/* --- what else the user must know */

static void add_note(struct arena *arena, struct tree *notes, const char *topic, const char *text)
{
	struct tree *note = tree_map(arena);

	tree_set_string(arena, note, "topic", topic);
	tree_set_string(arena, note, "text", text);
	tree_add(notes, note);
}

#define add_notef(arena, notes, topic, ...) \
	add_note(arena, notes, topic, arena_printf(arena, __VA_ARGS__))

static void note_cron_job(struct arena *arena, const struct item *item, struct tree *notes)
{
	const struct tree *spec = tree_get(item->object, "spec");
	const char *last = tree_text(tree_at(item->object, "status", "lastScheduleTime", NULL));

	if (item_is(item, "cronjobs") && tree_string(spec, "schedule") &&
	    !tree_is_true(spec, "suspend"))
		add_notef(arena, notes, "cronjob", "%s runs at once if \"%s\" was due since %s",
			  object_id_place(arena, &item->id), tree_string(spec, "schedule"),
			  last ? last : "it was created");
}

static void note_data(struct arena *arena, const struct item *item, struct tree *notes)
{
	const char *place = object_id_place(arena, &item->id);

	if (item->verdict == VERDICT_LEFT_OUT && item->data_lost)
		add_notef(arena, notes, "data lost",
			  "%s: volume %s was deleted; a StatefulSet gets an empty one", place,
			  item_volume_name(item));
	if (item->protected)
		add_notef(arena, notes, "first aid",
			  "%s: its volume has the reclaim policy Retain until the PVC is "
			  "back, or you say no",
			  place);
	else if (item->data_at_risk)
		add_notef(arena, notes, "data at risk",
			  "%s: its volume is erased as soon as the PVC is gone.  To "
			  "prevent that now: %s",
			  place, first_aid_command(arena, item, "Retain"));
}

static void note_item(const struct undelete *u, struct arena *arena, const struct item *item,
		      struct tree *notes)
{
	const char *place = object_id_place(arena, &item->id);

	note_data(arena, item, notes);
	if (!item_is_written(item))
		return;
	if (!item->requested && object_id_holds_others(&item->id))
		add_notef(arena, notes, "needed",
			  "%s comes with it, but not all that it held; for that: "
			  "kubectl etcd-backup undelete %s%s",
			  place, place, from_flag(u));
	if (item->blocked_by)
		add_notef(arena, notes, "webhook", "%s: %s", place, item->blocked_by);
	note_cron_job(arena, item, notes);
}

static bool is_cancelled(const struct item *item)
{
	return item->chosen && item->verdict == VERDICT_CANCEL;
}

static bool is_written_unseen(const struct item *item)
{
	return item_is_written(item) && item_is_opaque(item);
}

static bool gives_access(const struct item *item)
{
	return item_is_written(item) && !item->id.group[0] &&
	       text_among(item->id.resource, " serviceaccounts secrets roles rolebindings "
					     "clusterroles clusterrolebindings ");
}

static bool has_node_port(const struct item *item)
{
	return item_is_written(item) && item_is(item, "services") &&
	       tree_get(tree_first(tree_get(item->object, "spec"), "ports"), "nodePort");
}

/* It may have belonged to something that comes back. */
static bool has_hidden_owner(const struct item *item)
{
	return !item->chosen && !item->now && item_is_opaque(item);
}

/* One note for all items of a kind, with up to 20 names. */
static void note_all(const struct undelete *u, struct arena *arena, struct tree *notes,
		     bool (*is)(const struct item *), const char *topic, const char *text)
{
	const char *names = NULL;
	size_t count = 0;

	for (size_t i = 0; i < u->items.count; i++)
		if (is(u->items.list[i]) && count++ < 4 * NAMES_SHOWN)
			names = arena_join_list(arena, names, ", ",
						object_id_text(arena, &u->items.list[i]->id));
	if (count > 4 * NAMES_SHOWN)
		names = arena_printf(arena, "%s and %zu more", names, count - 4 * NAMES_SHOWN);
	if (count)
		add_notef(arena, notes, topic, "%s: %s", text, names);
}

/* Names the deletions of the incident that are neither undone nor in the plan. */
static void note_incident(const struct undelete *u, struct arena *arena, uint64_t incident,
			  struct tree *notes)
{
	const struct deletion **rest =
		arena_alloc(arena, u->deletions.count * sizeof(struct deletion *));
	size_t count = 0;

	for (size_t i = 0; i < u->deletions.count; i++) {
		const struct deletion *one = &u->deletions.list[i];
		const struct item *item = items_find(&u->items, one->key);
		const struct etcd_record *now = etcd_records_find(&u->now, one->key);
		const bool planned =
			item && item->chosen && !stored_object_is_deleting(item->object);
		if (one->incident == incident && !one->along && !planned &&
		    !(now && now->created > one->revision))
			rest[count++] = one;
	}
	if (count)
		add_notef(arena, notes, "incident",
			  "also deleted then, and not in this plan: %s.  To take it all: "
			  "kubectl etcd-backup undelete --incident %llu%s",
			  incident_text(arena, rest, count, 4 * NAMES_SHOWN),
			  (unsigned long long)incident, from_flag(u));
}

static void note_incidents(const struct undelete *u, struct arena *arena, struct tree *notes)
{
	for (uint64_t last = 0, next;; last = next) {
		next = UINT64_MAX;
		for (size_t i = 0; i < u->target_count; i++) {
			const uint64_t incident = incident_at(&u->deletions, u->targets[i].deleted);
			next = incident > last && incident < next ? incident : next;
		}
		if (next == UINT64_MAX)
			return;
		note_incident(u, arena, next, notes);
	}
}

static struct tree *make_notes(const struct undelete *u, struct arena *arena)
{
	struct tree *notes = tree_list(arena);
	const char *elsewhere = NULL;

	for (size_t i = 0; i < u->items.count; i++)
		if (u->items.list[i]->chosen)
			note_item(u, arena, u->items.list[i], notes);
	for (const struct tree *at = u->gaps->first; at; at = at->next)
		add_note(arena, notes, "not found", at->text);
	note_incidents(u, arena, notes);
	note_all(u, arena, notes, is_cancelled, "terminating",
		 "this cancels the deletion that is under way");
	note_all(u, arena, notes, is_written_unseen, "encrypted",
		 "the plan cannot see the owners, addresses or volumes of these, nor whether their "
		 "deletion had begun");
	note_all(u, arena, notes, gives_access, "access",
		 "old tokens and rights work again, unless you --exclude them");
	note_all(u, arena, notes, has_node_port, "node ports",
		 "for up to 3 minutes a new Service could get the same port as");
	note_all(u, arena, notes, has_hidden_owner, "encrypted",
		 "also gone, but their owners cannot be read; name those that you want");
	for (size_t i = 0; i < cluster_host_count(&u->found.cluster) && !elsewhere; i++)
		elsewhere = u->found.hosts[i].api.etcd_overrides;
	if (elsewhere)
		add_notef(arena, notes, "other etcd", "nothing comes back of: %s", elsewhere);
	return notes;
}

struct tree *undelete_document(const struct undelete *u, bool done, struct arena *arena)
{
	struct tree *top = tree_map(arena), *objects = tree_list(arena);

	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *item = u->items.list[i];
		if (!is_shown(item))
			continue;
		struct tree *row = tree_map(arena);
		tree_set_string(arena, row, "resource", object_id_resource(arena, &item->id));
		tree_set_string(arena, row, "namespace",
				item->id.namespace_[0] ? item->id.namespace_ : NULL);
		tree_set_string(arena, row, "name", item->id.name);
		tree_set_string(arena, row, "uid", item->uid);
		tree_set_string(arena, row, "action", verdicts[item->verdict].action);
		tree_set_string(arena, row, "reason", item->reason);
		if (done)
			tree_set_string(arena, row, "error", item->error);
		tree_add(objects, row);
	}
	tree_set_kind(arena, top, done ? "UndeleteResult" : "UndeletePlan");
	tree_set_string(arena, top, "cluster", u->found.cluster.name);
	tree_set_shared(arena, top, "sources", u->sources);
	tree_set(arena, top, "objects", objects);
	tree_set(arena, top, "notes", make_notes(u, arena));
	return top;
}

/* One line for each resource and reason.  The objects of a resource follow each other. */
static void show_verdict(struct arena *arena, const struct tree *objects, enum verdict verdict)
{
	bool *shown = arena_alloc(arena, tree_count(objects) * sizeof(bool));
	const char *heading = verdicts[verdict].heading;
	size_t i = 0;

	for (const struct tree *first = objects->first; first; first = first->next, i++) {
		const char *resource = tree_string(first, "resource"), *names = NULL;
		const char *reason = tree_string(first, "reason");
		size_t count = 0, k = i;
		if (shown[i] || !text_same(tree_string(first, "action"), verdicts[verdict].action))
			continue;
		for (const struct tree *at = first;
		     at && text_same(tree_string(at, "resource"), resource); at = at->next, k++) {
			if (!text_same(tree_string(at, "action"), verdicts[verdict].action) ||
			    !text_same(tree_string(at, "reason"), reason))
				continue;
			shown[k] = true;
			if (count++ < NAMES_SHOWN && !text_same(resource, "events"))
				names = arena_join_list(arena, names, ", ",
							tree_string(at, "name"));
		}
		print_plan_line(heading, "%zu %s%s%s%s%s%s", count, resource, names ? ": " : "",
				names ? names : "", names && count > NAMES_SHOWN ? ", ..." : "",
				reason ? " -- " : "", reason ? reason : "");
		heading = "";
	}
}

void undelete_show(const struct undelete *u)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *plan = undelete_document(u, false, arena);
	const size_t count =
		items_count(&u->items, VERDICT_PUT) + items_count(&u->items, VERDICT_CANCEL);
	size_t sources = 0;

	print_notice("This puts %zu object%s back into cluster \"%s\".", count,
		     count == 1 ? "" : "s", u->found.cluster.name);
	for (const struct tree *at = u->sources->first; at; at = at->next)
		if (sources++ < SOURCES_SHOWN)
			print_plan_line(sources == 1 ? "from" : "", "%s", at->text);
	if (sources > SOURCES_SHOWN)
		print_plan_line("", "and %zu more points in time: -o json",
				sources - SOURCES_SHOWN);
	for (enum verdict verdict = VERDICT_PUT; verdict <= VERDICT_LEFT_OUT; verdict++)
		show_verdict(arena, tree_get(plan, "objects"), verdict);
	for (const struct tree *at = tree_first(plan, "notes"); at; at = at->next)
		print_plan_line(tree_string(at, "topic"), "%s", tree_string(at, "text"));
	const struct item *cause = items_need_restart(&u->items);
	if (count)
		print_plan_line("how",
				"straight into etcd: admission and the audit log do not see it");
	if (cause)
		print_plan_line("restart",
				"the leading kube-controller-manager, which would delete what "
				"belongs to %s again; the API stays up",
				object_id_text(arena, &cause->id));
}

int undelete_report_shortfalls(const struct undelete *u, struct err *err)
{
	const struct item *revertible = NULL, *pvc = NULL, *in_doubt = NULL;
	size_t count = tree_count(u->gaps);
	bool is_absent = count;

	for (const struct tree *at = u->gaps->first; at; at = at->next)
		print_warning("%s", at->text);
	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *item = u->items.list[i];
		if (!item_shortfall(item))
			continue;
		if (count++ < 4 * NAMES_SHOWN)
			print_warning("%s: %s", object_id_place(u->arena, &item->id),
				      item_shortfall(item));
		is_absent |= !item->now && item->verdict == VERDICT_LEFT_OUT;
		if (item->in_doubt)
			in_doubt = item;
		else if (item->verdict == VERDICT_RECREATED && item_volume_name(item))
			pvc = item;
		else if (item->verdict == VERDICT_RECREATED &&
			 (!revertible ||
			  (item_is(item, "secrets") && !item_is(revertible, "secrets"))))
			revertible = item;
	}
	if (!count)
		return 0;
	err_set(err, ERR_ALARM, "%zu of the objects %s not as %s", count, count == 1 ? "is" : "are",
		count == 1 ? "it was" : "they were");
	if (is_absent)
		err_because(err, CAUSE_MISSING);
	if (in_doubt)
		return err_hint(err,
				"name each encrypted object that you want: kubectl etcd-backup "
				"undelete %s",
				undelete_arguments(u, in_doubt, in_doubt->revision));
	if (revertible)
		return err_hint(
			err,
			"to give a recreated object its old content: kubectl etcd-backup revert %s",
			undelete_arguments(u, revertible, revertible->revision));
	return pvc ? err_hint(err, "revert cannot give a PVC its old volume: see "
				   "\"A recreated PVC\" in docs/revert.md")
		   : -1;
}
