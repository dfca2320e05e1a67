#include "plugin/undelete/deletions.h"

#include "cluster/node_clocks.h"
#include "kube/object_api.h"

enum { NAMES_SHOWN = 3 };

static const struct change_filter all_deletions = { .deleted = true,
						    .dependents = true,
						    .max = 5 * CHANGES_MAX };

const char *time_and_age(struct arena *arena, uint64_t time)
{
	return arena_printf(arena, "%s (%s ago)", recovery_time_text(arena, time * 1000),
			    TIME_AGO(now_unix(), time));
}

static void add_event(void *arg, const struct etcd_event *event)
{
	struct deletions *d = arg;
	const struct bolt_slice value = record_value(&event->now);
	const struct wal_change change = {
		.effect = event->deleted      ? WAL_DELETED
			  : event->before.key ? WAL_CHANGED
					      : WAL_CREATED,
		.key = bolt_text(event->now.key),
		.revision = event->now.modified,
		.written = event->before.modified,
		.before = object_marks_of(record_value(&event->before)),
		.after = object_marks_of(value),
	};

	if (lease_clock_read_put(&d->clock, change.key, value) && !d->first_time)
		d->first_time = d->clock.now_ms / 1000;
	lease_clock_mark(&d->clock, (struct wal_point){ .index = change.revision,
							.revision = change.revision });
	if (d->clock.target_ms)
		d->at_revision = d->clock.before_target.revision;
	changes_add(d->changes, &change, d->clock.now_ms);
}

/* What has an owner that stays was deleted by its controller, as the pods of a rollout are. */
static bool is_routine(const struct change *root)
{
	return root->owned || text_among(root->resource, " ipaddresses volumeattachments ");
}

/*
 * Sets u->deletions to `changes`, followed by `later`, which are those of the timelines after it.
 */
static void keep_deletions(const struct deletions *d, const struct changes *changes,
			   struct deletion_list later)
{
	struct undelete *u = d->u;
	struct deletion_list *all = &u->deletions;

	if (changes_dropped(changes))
		print_warning("only the last %zu deletions are seen", changes_count(changes));
	all->count = 0;
	all->list =
		arena_alloc(u->arena, (changes_count(changes) + later.count) * sizeof(*all->list));
	for (size_t i = 0; i < changes_count(changes); i++) {
		const struct change *change = changes_at(changes, i), *root = change;
		while (root->with)
			root = root->with;
		struct deletion one = {
			.key = arena_strdup(u->arena, change->key),
			.revision = change->revision,
			.dependents = change->dependents,
			.along = change->with,
			.began = root->revision,
			.written = root->written,
			/* one before the first Lease in etcd's history counts as of that time */
			.time = root->time_ms                ? root->time_ms / 1000
				: root->revision > d->oldest ? d->first_time
							     : 0,
			.routine = is_routine(root),
		};
		struct object_id of_root;
		object_id_of(u->arena, u->prefix, root->key, &of_root);
		one.scope =
			object_id_is(&of_root, "namespaces") ? of_root.name : of_root.namespace_;
		if (object_id_holds_others(&of_root))
			one.written = 0;
		if (object_id_of(u->arena, u->prefix, one.key, &one.id))
			all->list[all->count++] = one;
	}
	for (size_t i = 0; i < later.count; i++)
		if (later.list[i].revision) /* before its first snapshot, that may not be known */
			all->list[all->count++] = later.list[i];
	incidents_assign(all);
}

int deletions_read(struct deletions *d, struct err *err)
{
	struct undelete *u = d->u;
	scoped(changes) struct changes *changes = changes_new(u->prefix, &all_deletions);

	d->changes = changes;
	d->clock = (struct lease_clock){ .prefix = u->prefix,
					 .behind_ms = node_clocks_ask(&u->found).behind_ms,
					 .target_ms = d->at.kind == TARGET_TIME ? d->at.value : 0 };
	if (etcd_history(u->etcd, add_event, d, &d->oldest, err))
		return err_in(err, "%s: cannot read etcd's history", u->node->name);
	d->first_time = d->first_time ? d->first_time : now_unix();
	keep_deletions(d, changes, (struct deletion_list){ NULL, 0 });
	return 0;
}

static void warn_of_gaps(const struct history *wal)
{
	if (wal->gaps)
		print_warning("the WAL has gaps: %s", wal->gaps);
	if (wal->end.kind == WAL_BROKEN)
		print_warning("the WAL ends early: %s", wal->end.why);
}

bool deletions_read_wal(const struct deletions *d, deletions_enough_fn *is_enough, uint64_t *from)
{
	scoped(history) struct history wal = { .arena = NULL };
	struct change_filter filter = all_deletions;
	struct deletion_list later = { NULL, 0 };
	uint64_t end = (now_unix() + 1) * 1000;
	struct err err = ERR_INIT;

	filter.since_ms = d->since * 1000;
	filter.start_ms = is_enough ? end : 0;
	if (!d->u->settings->print->quiet)
		print_notice("etcd's own history does not reach that far.  Reading its WAL.");
	for (bool has_read = false;; has_read = true) {
		if (history_read(&d->u->found, d->u->settings->snapshot, NULL, &filter, &wal,
				 &err)) {
			print_warning("the WAL cannot be read: %s", err.text);
			return has_read;
		}
		*from = wal.from_ms / 1000;
		keep_deletions(d, wal.changes, later);
		if (is_enough ? is_enough(d->u, *from) : *from <= d->since)
			break;
		if (is_enough && wal.start_ms) {
			/* twice as far back each time, so that little is read again */
			const uint64_t age = end - wal.start_ms + 1;
			filter.start_ms = wal.start_ms > age ? wal.start_ms - age : 0;
		} else if (wal.before_ms > filter.since_ms && wal.before_ms < end) {
			/* a restore to the last point has kept the deletions that came before it */
			warn_of_gaps(&wal);
			later = d->u->deletions;
			filter.until_ms = end = wal.before_ms;
			filter.start_ms = is_enough ? end : 0;
		} else {
			break;
		}
		history_release(&wal);
	}
	warn_of_gaps(&wal);
	return true;
}

static struct target target_of(const struct deletion *deletion)
{
	return (struct target){ .key = deletion->key,
				.along = deletion->along,
				.deleted = deletion->began,
				.began = deletion->began,
				.written = deletion->written,
				.time = deletion->time };
}

bool deletions_pick_newest(const struct undelete *u, struct target *target)
{
	const struct selector *selector = target->selector;

	for (size_t i = u->deletions.count; i-- > 0;) {
		const struct deletion *one = &u->deletions.list[i];
		if (selector ? !selector_matches(selector, &one->id)
			     : strcmp(target->key, one->key) != 0)
			continue;
		*target = target_of(one);
		target->selector = selector;
		return true;
	}
	return false;
}

/*
 * Whether it is a root in that namespace (NULL: anywhere), or went with a root that is elsewhere.
 */
static bool stands_for_itself(const struct deletion *one, const char *namespace_)
{
	if (!namespace_)
		return !one->routine && !one->along;
	return !one->routine &&
	       (text_same(one->scope, namespace_) ? !one->along
						  : text_same(one->id.namespace_, namespace_));
}

void deletions_pick_since(const struct deletions *d)
{
	struct undelete *u = d->u;

	u->targets = arena_alloc(u->arena, u->deletions.count * sizeof(*u->targets));
	for (size_t i = 0; i < u->deletions.count; i++) {
		const struct deletion *one = &u->deletions.list[i];
		if (stands_for_itself(one, u->settings->namespace_) && one->time >= d->since)
			u->targets[u->target_count++] = target_of(one);
	}
}

/* Of two deletions of a key the first counts: the second object was made during the incident. */
void deletions_pick_incident(struct undelete *u, uint64_t revision)
{
	const uint64_t incident = incident_at(&u->deletions, revision);

	u->target_count = 0;
	u->targets = arena_alloc(u->arena, u->deletions.count * sizeof(*u->targets));
	for (size_t i = 0; i < u->deletions.count; i++) {
		const struct deletion *one = &u->deletions.list[i];
		bool wanted = incident && one->incident == incident && !one->along;
		for (size_t k = 0; k < u->target_count && wanted; k++)
			wanted = strcmp(u->targets[k].key, one->key) != 0;
		if (wanted)
			u->targets[u->target_count++] = target_of(one);
	}
}

/* --- the list of incidents */

static struct tree *deletion_row(struct arena *arena, const struct deletion *one)
{
	struct tree *row = tree_map(arena);

	tree_set_string(arena, row, "name", object_id_text(arena, &one->id));
	tree_set_string(arena, row, "namespace", one->id.namespace_);
	tree_set_time(arena, row, "deleted", one->time);
	tree_set_number(arena, row, "dependents", one->dependents);
	tree_set_number(arena, row, "at", one->began - 1);
	return row;
}

/* NULL: nothing of the incident is in the namespace of -n.  `roots` is room for all deletions. */
static struct tree *incident_row(struct undelete *u, uint64_t incident,
				 const struct deletion *roots[])
{
	struct arena *arena = u->arena;
	struct tree *row = tree_map(arena), *deletions = tree_list(arena),
		    *namespaces = tree_list(arena);
	size_t count = 0, objects = 0;
	bool shown = false;

	for (size_t i = 0; i < u->deletions.count; i++) {
		const struct deletion *one = &u->deletions.list[i];
		if (one->incident != incident)
			continue;
		objects++;
		shown |= stands_for_itself(one, u->settings->namespace_);
		if (one->along)
			continue;
		roots[count++] = one;
		tree_add(deletions, deletion_row(arena, one));
		if (one->scope[0] && !tree_find(namespaces, NULL, one->scope))
			tree_add(namespaces, tree_new_string(arena, one->scope));
	}
	if (!shown || !count)
		return NULL;
	tree_set_number(arena, row, "incident", incident);
	tree_set_time(arena, row, "deleted", roots[0]->time);
	tree_set_string(arena, row, "summary", incident_text(arena, roots, count, NAMES_SHOWN));
	tree_set(arena, row, "namespaces", namespaces);
	tree_set_number(arena, row, "objects", objects);
	tree_set_string(arena, row, "command",
			arena_printf(arena, "kubectl etcd-backup undelete --incident %llu",
				     (unsigned long long)incident));
	tree_set(arena, row, "deletions", deletions);
	return row;
}

int undelete_list(struct undelete *u, struct err *err)
{
	static const struct column columns[] = { { "WHAT", .key = "summary" },
						 { "DELETED", .key = "deleted" },
						 { "NAMESPACES", .key = "namespaces" },
						 { "OBJECTS", .key = "objects" },
						 { "TO BRING IT BACK", .key = "command",
						   .keep = true },
						 { 0 } };
	struct deletions d = { .u = u };
	struct tree *rows = tree_list(u->arena);
	uint64_t last = 0;

	if (deletions_read(&d, err))
		return -1;
	const struct deletion **roots =
		arena_alloc(u->arena, u->deletions.count * sizeof(struct deletion *));
	for (size_t i = 0; i < u->deletions.count; i++) {
		if (u->deletions.list[i].incident <= last)
			continue;
		last = u->deletions.list[i].incident;
		struct tree *row = incident_row(u, last, roots);
		if (row)
			tree_add(rows, row);
	}
	if (print_items("IncidentList", rows, columns, u->settings->print, err))
		return -1;
	if (!u->settings->print->quiet)
		print_notice(
			"%s since %s.  For earlier ones: kubectl etcd-backup history --deleted",
			rows->first ? "These are the incidents" : "No deletions",
			time_and_age(u->arena, d.first_time));
	return 0;
}
