#include "plugin/undelete/deletions.h"

void deletions_release(struct deletions *d)
{
	for (size_t i = 0; i < d->count; i++)
		changes_free(d->changes[i]);
}

const char *time_and_age(struct arena *arena, uint64_t time)
{
	char text[21], ago[16];

	time_text(time, text);
	time_ago(now_unix(), time, ago);
	return arena_printf(arena, "%s (%s ago)", text, ago);
}

static struct change_filter filter_for(const struct undelete *u, const struct selector *s)
{
	if (!s)
		return (struct change_filter){ .deleted = true,
					       .namespace_ = u->settings->namespace_ };
	return (struct change_filter){
		.deleted = true,
		.resource = s->resource ? s->resource->name : s->word,
		.namespace_ = s->resource && s->resource->namespaced ? s->namespace_ : NULL,
		.name = s->name,
	};
}

static struct bolt_slice slice_of(const char *data, size_t len)
{
	return (struct bolt_slice){ (const uint8_t *)data, len };
}

static void add_event(void *arg, const struct etcd_event *event)
{
	struct deletions *d = arg;
	const struct bolt_slice value = slice_of(event->now.value, event->now.len);
	const struct wal_change change = {
		.effect = event->deleted      ? WAL_DELETED
			  : event->before.key ? WAL_CHANGED
					      : WAL_CREATED,
		.key = slice_of(event->now.key, strlen(event->now.key)),
		.revision = event->now.modified,
		.written = event->before.modified,
		.before = object_marks_of(slice_of(event->before.value, event->before.len)),
		.after = object_marks_of(value),
	};

	if (lease_clock_read_put(&d->clock, change.key, value)) {
		d->first_time = d->first_time ? d->first_time : d->clock.now_ms / 1000;
		if (d->at.kind == TARGET_TIME && d->clock.now_ms / 1000 < d->at.value / 1000)
			d->at_revision = change.revision;
	}
	for (size_t i = 0; i < d->count; i++)
		changes_add(d->changes[i], &change, d->clock.now_ms);
}

int deletions_read(struct deletions *d, struct err *err)
{
	struct undelete *u = d->u;

	do {
		const struct change_filter filter =
			filter_for(u, u->target_count ? u->targets[d->count].selector : NULL);
		d->changes[d->count++] = changes_new(u->prefix, &filter);
	} while (d->count < u->target_count);
	d->clock.prefix = u->prefix;
	if (etcd_history(u->etcd, add_event, d, &d->oldest, err))
		return err_in(err, "%s: cannot read etcd's history", u->node->name);
	d->first_time = d->first_time ? d->first_time : now_unix();
	return 0;
}

bool deletions_read_wal(const struct deletions *d, const struct selector *selector,
			struct history *out)
{
	struct change_filter filter = filter_for(d->u, selector);
	struct err err = ERR_INIT;

	filter.since_ms = d->since * 1000;
	if (!d->u->settings->print->quiet)
		print_notice("etcd's own history does not reach that far.  Reading its WAL.");
	if (history_read(&d->u->found, d->u->settings->snapshot, NULL, &filter, out, &err)) {
		print_warning("the WAL cannot be read: %s", err.text);
		return false;
	}
	if (out->gaps)
		print_warning("the WAL has gaps: %s", out->gaps);
	if (out->end.kind == WAL_BROKEN)
		print_warning("the WAL ends early: %s", out->end.why);
	return true;
}

/* A deletion before the first Lease in etcd's history counts as of that time. */
static struct target target_of(const struct deletions *d, const struct change *change)
{
	const struct change *cause = change;

	while (cause->with)
		cause = cause->with;
	return (struct target){ .key = arena_strdup(d->u->arena, change->key),
				.began = cause->revision,
				.written = holds_others(cause->resource) ? 0 : cause->written,
				.time = cause->time_ms                ? cause->time_ms / 1000
					: cause->revision > d->oldest ? d->first_time
								      : 0 };
}

void deletions_pick_newest(const struct deletions *d, const struct changes *changes,
			   struct target *target)
{
	const struct selector *selector = target->selector;
	struct object_id id;

	for (size_t i = changes_count(changes); i-- > 0;) {
		const struct change *change = changes_at(changes, i);
		if (!object_id_of(d->u->arena, d->u->prefix, change->key, &id) ||
		    !selector_matches(selector, &id))
			continue;
		*target = target_of(d, change);
		target->selector = selector;
		return;
	}
}

/* What has an owner that stays was deleted by its controller, as the pods of a rollout are. */
static bool is_accident(const struct change *change)
{
	return change->resource[0] && (change->with || !change->owned);
}

void deletions_pick_since(const struct deletions *d, const struct changes *changes)
{
	struct undelete *u = d->u;

	if (changes_dropped(changes))
		print_warning("only the last %zu deletions are seen", changes_count(changes));
	u->targets = arena_alloc(u->arena, changes_count(changes) * sizeof(*u->targets));
	for (size_t i = 0; i < changes_count(changes); i++) {
		const struct target one = target_of(d, changes_at(changes, i));
		if (is_accident(changes_at(changes, i)) && one.time >= d->since)
			u->targets[u->target_count++] = one;
	}
}

int undelete_list(struct undelete *u, struct err *err)
{
	static const struct column columns[] = {
		{ "NAME", .key = "name" },           { "NAMESPACE", .key = "namespace" },
		{ "DELETED", .key = "deleted" },     { "DEPENDENTS", .key = "dependents" },
		{ "AT", .key = "at", .keep = true }, { 0 }
	};
	scoped(deletions) struct deletions d = { .u = u };
	struct tree *rows = tree_list(u->arena);

	if (deletions_read(&d, err))
		return -1;
	for (size_t i = 0; i < changes_count(d.changes[0]); i++) {
		const struct change *change = changes_at(d.changes[0], i);
		if (!is_accident(change))
			continue;
		const struct target one = target_of(&d, change);
		struct tree *row = tree_map(u->arena);
		tree_set_string(u->arena, row, "name",
				arena_printf(u->arena, "%s/%s", change->resource, change->name));
		tree_set_string(u->arena, row, "namespace", change->namespace_);
		tree_set_time(u->arena, row, "deleted", one.time);
		tree_set_number(u->arena, row, "dependents", change->dependents);
		tree_set_number(u->arena, row, "at", one.began - 1);
		tree_add(rows, row);
	}
	if (print_items("DeletionList", rows, columns, u->settings->print, err))
		return -1;
	if (!u->settings->print->quiet)
		print_notice(
			"%s since %s.  For earlier ones: kubectl etcd-backup history --deleted",
			rows->first ? "These are the deletions" : "No deletions",
			time_and_age(u->arena, d.first_time));
	return 0;
}
