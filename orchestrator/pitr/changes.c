#include "pitr/changes.h"

#include "wal/key_table.h"

#include <stdlib.h>

struct changes {
	const char *prefix;
	struct change_filter filter;
	struct arena
		*arena; /* has the deletions, which others point to; other lines are malloc'd */
	struct change **lines; /* a ring of filter.max */
	size_t first, count;
	uint64_t dropped;
	uint64_t time_ms; /* of the last change */
	/* All of struct change *.  The first three give the deletion that takes others along. */
	struct key_table by_uid, by_namespace, by_resource;
	struct key_table terminating; /* by key: the object's own line */
	struct key_table values; /* struct buf by wal_value_hash(), until a change replaces it */
};

struct changes *changes_new(const char *prefix, const struct change_filter *filter)
{
	struct changes *c = mem_zalloc(sizeof(*c));

	c->arena = arena_new();
	c->prefix = arena_strdup(c->arena, prefix);
	c->filter = *filter;
	c->filter.max = filter->max ? filter->max : CHANGES_MAX;
	c->lines = mem_zalloc(c->filter.max * sizeof(void *));
	c->by_uid.value_size = sizeof(uint64_t);
	c->by_namespace = c->by_resource = c->terminating = c->by_uid;
	c->values.value_size = sizeof(struct buf);
	return c;
}

static void drop_oldest(struct changes *c)
{
	if (c->lines[c->first]->effect != WAL_DELETED)
		free(c->lines[c->first]);
	c->first = (c->first + 1) % c->filter.max;
	c->count--;
}

void changes_free(struct changes *c)
{
	if (!c)
		return;
	while (c->count)
		drop_oldest(c);
	struct bolt_slice hash;
	for (size_t i = 0; i < c->values.size; i++)
		if (key_table_at(&c->values, i, &hash))
			buf_release(key_table_at(&c->values, i, &hash));
	key_table_release(&c->values);
	key_table_release(&c->by_uid);
	key_table_release(&c->by_namespace);
	key_table_release(&c->by_resource);
	key_table_release(&c->terminating);
	arena_wipe(c->arena);
	free(c->lines);
	free(c);
}

void changes_scoped(struct changes **c)
{
	changes_free(*c);
}

static bool is_namespace(const struct object_name *name)
{
	return bolt_is(name->resource, "namespaces") && !name->group.len;
}

static bool is_selected(const struct change_filter *f, const struct object_name *name)
{
	return (!f->resource ||
		object_resource_is_called(f->resource, name->resource, name->group)) &&
	       (!f->name || bolt_is(name->name, f->name)) &&
	       (!f->namespace_ ||
		bolt_is(is_namespace(name) ? name->name : name->namespace_, f->namespace_));
}

static bool is_until(const struct change_filter *f, uint64_t time_ms)
{
	return !f->until_ms || time_ms <= f->until_ms;
}

static bool is_since(const struct change_filter *f, const struct change *line)
{
	return line->time_ms >= f->since_ms || !line->latest_ms || line->latest_ms > f->since_ms;
}

static const char *copy_text(char **room, struct bolt_slice text)
{
	char *copy = *room;

	if (text.len)
		memcpy(copy, text.data, text.len);
	*room += text.len + 1;
	return copy;
}

static struct change *line_new(struct changes *c, const struct wal_change *change,
			       enum wal_effect effect, const struct object_name *name,
			       uint64_t time_ms)
{
	char resource[OBJECT_RESOURCE_TEXT];

	object_resource_text(name, resource);
	const size_t size = sizeof(struct change) + change->key.len + strlen(resource) +
			    name->namespace_.len + name->name.len + 4;
	struct change *line =
		effect == WAL_DELETED ? arena_alloc(c->arena, size) : mem_zalloc(size);
	char *room = (char *)(line + 1);
	*line = (struct change){ .effect = effect,
				 .time_ms = time_ms,
				 .revision = change->revision,
				 .estimated = change->estimated };
	line->key = copy_text(&room, change->key);
	line->resource = copy_text(&room, bolt_text(resource));
	line->namespace_ = copy_text(&room, name->namespace_);
	line->name = copy_text(&room, name->name);
	return line;
}

static void keep_line(struct changes *c, struct change *line)
{
	if (c->count == c->filter.max) {
		drop_oldest(c);
		c->dropped++;
	}
	c->lines[(c->first + c->count++) % c->filter.max] = line;
}

static struct change *lookup(const struct key_table *table, struct bolt_slice key)
{
	struct change **found = key_table_find(table, key);

	return found ? *found : NULL;
}

static void remember(struct key_table *table, struct bolt_slice key, struct change *line)
{
	if (line || key_table_find(table, key))
		*(struct change **)key_table_add(table, key) = line;
}

/*
 * A namespace or CRD takes other objects along only while it is terminating.  If `line` is NULL,
 * that has ended.
 */
static void remember_holder(struct changes *c, const struct object_name *name, struct change *line)
{
	if (is_namespace(name))
		remember(&c->by_namespace, name->name, line);
	else if (bolt_is(name->resource, "customresourcedefinitions"))
		remember(&c->by_resource, name->name, line);
}

static struct change *find_cause(const struct changes *c, const struct object_name *name,
				 uint64_t owner)
{
	struct change *cause = lookup(&c->by_namespace, name->namespace_);
	char resource[OBJECT_RESOURCE_TEXT];

	if (!cause && owner)
		cause = lookup(&c->by_uid, key_of(owner));
	object_resource_text(name, resource);
	return cause ? cause : lookup(&c->by_resource, bolt_text(resource));
}

static bool is_shown(const struct changes *c, const struct change *line)
{
	struct object_name name;

	object_name_of(c->prefix, bolt_text(line->key), &name);
	return is_selected(&c->filter, &name) && is_since(&c->filter, line) &&
	       is_until(&c->filter, line->time_ms);
}

static void begin_deletion(struct changes *c, const struct wal_change *change,
			   const struct object_name *name, uint64_t time_ms)
{
	const bool goes_on = change->effect != WAL_DELETED;
	const struct object_marks marks = goes_on ? change->after : change->before;
	struct change *cause = find_cause(c, name, marks.owner), *line = NULL;
	const bool shown = is_selected(&c->filter, name) && is_until(&c->filter, time_ms) &&
			   (c->filter.dependents || !cause || !is_shown(c, cause));

	if (cause) {
		cause->dependents++;
		cause->ended_ms = time_ms;
	}
	if (shown || !cause) {
		line = line_new(c, change, WAL_DELETED, name, time_ms);
		line->with = cause;
		line->ended_ms = time_ms;
		line->written = change->estimated ? 0 : change->written;
		line->owned = marks.owner;
		line->unfinished = goes_on;
	}
	if (shown)
		keep_line(c, line);
	if (marks.uid)
		remember(&c->by_uid, key_of(marks.uid), cause ? cause : line);
	if (goes_on) {
		remember(&c->terminating, change->key, line);
		remember_holder(c, name, cause ? cause : line);
	}
}

static void end_deletion(struct changes *c, struct bolt_slice key, const struct object_name *name)
{
	struct change *line = lookup(&c->terminating, key);

	if (line) {
		line->unfinished = false;
		line->ended_ms = c->time_ms;
	}
	remember(&c->terminating, key, NULL);
	remember_holder(c, name, NULL);
}

static void keep_value(struct changes *c, struct bolt_slice value)
{
	const uint64_t hash = wal_value_hash(value);
	struct buf *kept = key_table_add(&c->values, key_of(hash));

	buf_release(kept);
	*kept = (struct buf)BUF_SECRET(value.len);
	buf_add(kept, value.len ? (const char *)value.data : "", value.len);
}

static int add_base_key(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct changes *c = arg;
	struct object_name name;
	struct bolt_slice value;

	(void)err;
	object_name_of(c->prefix, kv->key, &name);
	if (is_selected(&c->filter, &name) && etcd_kv_value(kv, &value))
		keep_value(c, value);
	return 0;
}

int changes_add_base(struct changes *c, const struct etcd_db *base, struct err *err)
{
	return c->filter.values ? etcd_keys_each(base->keys, add_base_key, c, err) : 0;
}

/* Gives both values to the line (NULL: the change gets none), and remembers the new one. */
static void note_values(struct changes *c, const struct wal_change *change, struct change *line)
{
	struct buf *old = key_table_add(&c->values, key_of(change->old_hash));

	if (line) {
		line->old_value = (struct bolt_slice){
			(uint8_t *)arena_strndup(c->arena, buf_str(old), old->len), old->len
		};
		line->value = (struct bolt_slice){ (uint8_t *)bolt_strdup(c->arena, change->value),
						   change->value.len };
	}
	buf_release(old);
	keep_value(c, change->value);
}

/* The clock has moved.  Only now is it known whether the last lines are from before --since. */
static void close_lines(struct changes *c, uint64_t time_ms)
{
	for (size_t i = c->count; i--;) {
		struct change *line = c->lines[(c->first + i) % c->filter.max];
		if (line->latest_ms)
			break;
		line->latest_ms = time_ms > line->time_ms ? time_ms : line->time_ms;
		if (is_since(&c->filter, line))
			continue;
		c->count--; /* these lines all have the same times */
		if (line->effect != WAL_DELETED)
			free(line);
	}
	c->time_ms = time_ms;
}

void changes_add(struct changes *c, const struct wal_change *change, uint64_t time_ms)
{
	const struct change_filter *f = &c->filter;
	const bool deleting = change->effect == WAL_DELETED || change->after.deleting;
	struct object_name name;

	if (time_ms != c->time_ms)
		close_lines(c, time_ms);
	object_name_of(c->prefix, change->key, &name);
	if (!f->all && object_changes_by_itself(&name) &&
	    !(f->resource && object_resource_is_called(f->resource, name.resource, name.group)))
		return;

	if (change->before.deleting && !change->after.deleting)
		end_deletion(c, change->key, &name);
	if (deleting && !change->before.deleting) {
		begin_deletion(c, change, &name, time_ms);
		return;
	}
	if (change->effect == WAL_DELETED)
		return;
	if (change->effect == WAL_CREATED || change->before.deleting != change->after.deleting)
		remember(&c->by_uid, key_of(change->after.uid), NULL); /* it was brought back */
	const bool minor = deleting || (change->before.intent && !change->before.deleting &&
					change->before.intent == change->after.intent);
	if (!is_selected(f, &name))
		return;
	struct change *line = !f->deleted && (f->all || !minor) && is_until(f, time_ms)
				      ? line_new(c, change, change->effect, &name, time_ms)
				      : NULL;
	if (f->values)
		note_values(c, change, line);
	if (line)
		keep_line(c, line);
}

size_t changes_count(const struct changes *c)
{
	return c->count;
}

const struct change *changes_at(const struct changes *c, size_t i)
{
	return c->lines[(c->first + i) % c->filter.max];
}

uint64_t changes_dropped(const struct changes *c)
{
	return c->dropped;
}

/* What controllers delete all day.  An owned Secret or claim may well have been deleted by hand. */
static bool is_routine(const struct change *deletion)
{
	return text_among(deletion->resource, " ipaddresses volumeattachments ") ||
	       (deletion->owned && text_among(deletion->resource, " pods jobs replicasets "));
}

/*
 * Whether a deletion may have led to a later one at that time.  The pause counts from its end, as a
 * namespace waits for its pods.  But one that was stuck for long has caused nothing meanwhile.
 */
static bool may_lead_to(const struct change *deletion, uint64_t time_ms)
{
	enum { PAUSE_MS = 10 * 1000, STUCK_MS = 60 * 1000 };

	return deletion->ended_ms && time_ms <= deletion->ended_ms + PAUSE_MS &&
	       (time_ms <= deletion->time_ms + STUCK_MS ||
		deletion->ended_ms <= time_ms + STUCK_MS);
}

static const struct change *first_of_last_burst(const struct changes *c, bool with_routine)
{
	const struct change *first = NULL;

	for (size_t i = c->count; i--;) {
		const struct change *line = changes_at(c, i);
		if (line->effect != WAL_DELETED ||
		    (!with_routine && is_routine(line->with ? line->with : line)))
			continue;
		if (!first || may_lead_to(line, first->time_ms))
			first = line;
	}
	return first;
}

const struct change *changes_likely_accident(const struct changes *c)
{
	if (!c->count)
		return NULL;
	const struct change *last = changes_at(c, c->count - 1);
	const struct change *first = first_of_last_burst(c, false);

	first = first ? first : first_of_last_burst(c, true);
	/* an object that was changed after its deletion is back */
	if (!first || (last->effect == WAL_CHANGED && text_same(last->key, first->key)))
		return last;
	return first->with ? first->with : first;
}

const char *change_step(const struct change *change)
{
	static const char *const names[] = { "created", "changed", "deleted" };

	return names[change->effect];
}

const char *change_effect_text(struct arena *arena, const struct change *change)
{
	const char *text = change->unfinished ? "being deleted" : change_step(change);

	if (change->with)
		return arena_printf(arena, "%s, with %s/%s", text, change->with->resource,
				    change->with->name);
	if (!change->dependents)
		return text;
	return arena_printf(arena, "%s, with %llu object%s", text,
			    (unsigned long long)change->dependents,
			    change->dependents > 1 ? "s" : "");
}

const char *change_text(struct arena *arena, const struct change *change)
{
	return arena_printf(arena, "%s%s%s%s%s %s", change->resource, *change->resource ? "/" : "",
			    change->name, *change->namespace_ ? " in " : "", change->namespace_,
			    change_effect_text(arena, change));
}
