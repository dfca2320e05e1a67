/*
 * An object's last change is the newest write after which its content differs: controllers write
 * its status all the time.  So this goes back from version to version, in the sources of undelete.
 */
#include "kube/object_diff.h"
#include "plugin/history/history.h"
#include "plugin/undelete/revert.h"
#include "plugin/undelete/undelete.h"

enum { REPLAYS_MAX = 5 };

/* A version that etcd's own history still has. */
struct earlier {
	struct etcd_record record;
	uint64_t until; /* the last revision that has it */
	/* its deletion had not begun, and the next write changed more than a status */
	bool matters;
	struct earlier *older;
};

struct search {
	struct undelete *u;
	const struct selector *selector;
	struct reversion *r;
	struct earlier *newest;
	uint64_t compacted; /* the first revision that etcd still has */
};

static void add_event(void *arg, const struct etcd_event *event)
{
	struct search *s = arg;
	const struct etcd_record *now = &s->r->now.record;

	if (!text_same(event->before.key, now->key) || event->now.modified > now->modified)
		return;
	const struct object_marks before = object_marks_of(record_value(&event->before));
	struct earlier *one = arena_alloc(s->u->arena, sizeof(*one));
	*one = (struct earlier){ event->before, event->now.modified - 1, .older = s->newest };
	one->record.key = now->key;
	one->record.value = arena_strndup(s->u->arena, event->before.value, event->before.len);
	one->matters = !before.deleting &&
		       (!before.intent ||
			before.intent != object_marks_of(record_value(&event->now)).intent);
	s->newest = one;
}

/* --- the object as it is */

static int refuse_absent(const struct reversion *r, struct err *err)
{
	err_set(err, ERR_KUBE, "it does not exist");
	err_because(err, CAUSE_MISSING);
	return err_hint(
		err, "check the name and -n.  If it was deleted: kubectl etcd-backup undelete %s",
		r->arguments);
}

static int read_now(struct search *s, struct err *err)
{
	struct undelete *u = s->u;
	struct reversion *r = s->r;
	struct etcd_record *record = &r->now.record;
	struct object_id id;

	if (undelete_list_now(u, err))
		return -1;
	for (const struct etcd_record *at = u->now.list; !record->key; at++) {
		if (at == u->now.list + u->now.count)
			return refuse_absent(r, err);
		if (text_ends(at->key, s->selector->name) &&
		    object_id_of(u->arena, u->prefix, at->key, &id) &&
		    selector_matches(s->selector, &id))
			record->key = at->key;
	}
	r->resource = object_id_resource(u->arena, &id);
	r->name = object_id_text(u->arena, &id);
	r->api = (struct object_api){ u->api,        u->arena, s->selector->resource,
				      id.namespace_, id.name,  NULL };
	if (etcd_records_fetch(u->etcd, &record, 1, 0, u->arena, err))
		return -1;
	r->now.object = object_api_get(&r->api, 0, err);
	return r->now.object || err->cause == CAUSE_UNREADABLE ? 0 : -1;
}

/* --- an earlier version */

static bool is_key_retired(const struct search *s, const struct etcd_record *record)
{
	const struct api_resource *resource = s->selector->resource;

	for (size_t i = 0; i < cluster_host_count(&s->u->found.cluster); i++)
		if (s->u->found.hosts[i].has_api &&
		    !stored_object_has_provider(s->u->encryption[i], resource->name,
						resource->group, record->value, record->len))
			return true;
	return false;
}

/* Asks for it at a revision, if etcd has one with that very version.  1: it has none. */
static int decode_in_etcd(struct search *s, struct err *err)
{
	struct object_version *before = &s->r->before;
	uint64_t revision =
		before->record.modified == s->r->now.record.modified ? s->u->now.revision : 0;

	for (const struct earlier *at = s->newest; at; at = at->older)
		if (at->record.modified == before->record.modified &&
		    !bolt_compare(record_value(&at->record), record_value(&before->record)))
			revision = at->until;
	if (!revision || revision < s->compacted)
		return 1;
	before->object = object_api_get(&s->r->api, revision, err);
	return before->object ? 0 : -1;
}

/*
 * The old version sets the API version of the update.  One that is not served leaves it undecoded.
 */
static int decode_stored(struct reversion *r, struct err *err)
{
	r->before.object = object_api_decode(&r->api, record_value(&r->before.record), err);
	const struct tree *now = r->before.object ? object_api_get(&r->api, 0, err) : NULL;
	if (now) {
		r->now.object = now;
		return 0;
	}
	r->before.object = NULL;
	r->api.version = NULL;
	return err->cause == CAUSE_MISSING
		       ? 0
		       : err_in(err, "the API server does not take the old version");
}

/* Makes the record r->before. */
static int take_version(struct search *s, const struct etcd_record *record, struct err *err)
{
	struct reversion *r = s->r;
	const struct tree *stored = stored_object_read(s->u->arena, record->value, record->len);

	r->before = (struct object_version){ *record, NULL };
	r->key_retired = is_key_retired(s, record);
	const int absent = r->key_retired ? 0 : decode_in_etcd(s, err);
	if (absent < 0)
		return -1;
	const char *uid = stored_object_uid(stored ? stored : r->before.object);
	r->recreated = uid && r->now.object ? !text_same(uid, stored_object_uid(r->now.object))
					    : record->created != r->now.record.created;
	if (!absent || !stored || !r->now.object)
		return 0;
	/* the API server would only say that the PVC's spec is immutable */
	return revert_changes_volume(r, stored) ? 0 : decode_stored(r, err);
}

/* Has undelete find the object as of `at`. */
static int take_at(struct search *s, const char *at, struct err *err)
{
	struct undelete *u = s->u;
	const struct undelete_settings *settings = u->settings;
	struct undelete_settings changed = *settings;
	struct pitr_settings pitr = *settings->pitr;
	struct target *target = arena_alloc(u->arena, sizeof(*target));

	pitr.at = s->r->at = at;
	changed.pitr = &pitr;
	target->selector = s->selector;
	items_release(&u->items);
	u->settings = &changed;
	u->targets = target;
	u->target_count = 1;
	const int failed = undelete_find(u, err);
	u->settings = settings;
	if (failed && err->cause == CAUSE_MISSING && settings->snapshot->store->from)
		return err_hint(
			err,
			"to list its changes: kubectl etcd-backup history %s --since 7d --from %s",
			s->r->arguments, settings->snapshot->store->from);
	if (failed)
		return err->cause == CAUSE_MISSING
			       ? err_hint(err,
					  "an earlier version needs a backup: add --from STORE")
			       : -1;
	s->r->source = u->sources->last->text;
	return take_version(s, &target->item->before, err);
}

/* --- the last change */

/* A version that is not decoded counts as another one. */
static bool is_other_content(const struct search *s)
{
	const struct reversion *r = s->r;
	struct arena *arena = s->u->arena;

	if (!r->now.object || !r->before.object)
		return true;
	return !stored_object_is_deleting(r->before.object) &&
	       !object_same_content(arena, r->now.object,
				    r->recreated ? revert_merge(arena, r, r->now.object)
						 : r->before.object);
}

/* 1: r->before is the version that was looked for. */
static int search_etcd(struct search *s, struct err *err)
{
	struct reversion *r = s->r;

	for (const struct earlier *at = s->newest; at; at = at->older) {
		const struct etcd_record *old = &at->record;
		if (!at->matters || (!stored_object_is_encrypted(old->value, old->len) &&
				     !stored_object_read(s->u->arena, old->value, old->len)))
			continue;
		r->at = arena_printf(s->u->arena, "%llu", (unsigned long long)at->until);
		r->source = arena_printf(s->u->arena, "etcd's own history: revision %s", r->at);
		const int failed = take_version(s, old, err);
		if (failed && (r->now.object || err->cause != CAUSE_UNREADABLE))
			return -1;
		/* of an object that cannot be read, the last version that can is wanted */
		if (!failed && is_other_content(s) && (r->now.object || !r->key_retired))
			return 1;
	}
	return 0;
}

/*
 * The revision to try after `version`.  The WAL, if it is whole, tells which writes were of a
 * status.
 */
static uint64_t revision_before(const struct history *wal, const struct etcd_record *version)
{
	uint64_t revision = version->modified;

	if (!wal->changes || wal->gaps || wal->end.kind != WAL_COMPLETE)
		return revision - 1;
	for (size_t i = changes_count(wal->changes); i--;) {
		const struct change *change = changes_at(wal->changes, i);
		if (change->estimated || change->revision > revision ||
		    !text_same(change->key, version->key))
			continue;
		revision = change->revision;
		if (change->effect != WAL_CREATED)
			break;
	}
	return revision - 1;
}

static int search_store(struct search *s, struct etcd_record version, struct err *err)
{
	struct undelete *u = s->u;
	const struct change_filter filter = { .resource = s->r->resource,
					      .name = s->selector->name };
	scoped(history) struct history wal = { .arena = NULL };
	struct err why = ERR_INIT;

	if (history_read(&u->found, u->settings->snapshot, NULL, &filter, &wal, &why)) {
		print_warning("the WAL cannot be read: %s", why.text);
		history_release(&wal);
	}
	for (int replays = 0; replays < REPLAYS_MAX; replays++, version = s->r->before.record) {
		const uint64_t revision = revision_before(&wal, &version);
		if (take_at(s, arena_printf(u->arena, "%llu", (unsigned long long)revision), err))
			return -1;
		if (is_other_content(s))
			return 0;
	}
	err_set(err, ERR_KUBE, "it had the same content as far back as revision %s", s->r->at);
	return err_hint(err, "name the time before the change with --at");
}

static int take_before_last_change(struct search *s, struct err *err)
{
	const struct etcd_record *oldest = &s->r->now.record;
	const int found = search_etcd(s, err);

	if (found)
		return found < 0 ? -1 : 0;
	for (const struct earlier *at = s->newest; at; at = at->older)
		oldest = &at->record;
	if (s->u->settings->snapshot->store->from)
		return search_store(s, *oldest, err);
	err_set(err, ERR_KUBE,
		"etcd's own history, which covers five minutes or more, has no change of it");
	err_because(err, CAUSE_MISSING);
	return err_hint(err, "an earlier change needs a backup: add --from STORE");
}

int revert_find(struct undelete *u, const struct selector *selector, struct reversion *out,
		struct err *err)
{
	struct search s = { u, selector, out, NULL, 0 };
	const char *at = u->settings->pitr->at;

	if (!selector->resource)
		return err_set(err, ERR_KUBE, "the server doesn't have a resource type \"%s\"",
			       selector->word);
	out->arguments =
		selector->resource->namespaced
			? arena_printf(u->arena, "%s -n %s", selector->typed, selector->namespace_)
			: selector->typed;
	if (read_now(&s, err) || etcd_history(u->etcd, add_event, &s, &s.compacted, err))
		return -1;
	if (stored_object_is_deleting(out->now.object))
		return revert_decide(u->arena, out,
				     err); /* it refuses, whatever the old version is */
	return at ? take_at(&s, at, err) : take_before_last_change(&s, err);
}
