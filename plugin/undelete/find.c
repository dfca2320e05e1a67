/*
 * The sources, best first: etcd's own history, which the API servers compact after five to ten
 * minutes; a snapshot with the WAL replayed up to the deletion; the newest snapshot that has it.
 * An object that is still being deleted is its own source, if there is no better one.
 */
#include "cluster/fingerprints.h"
#include "plugin/cli/open_at.h"
#include "plugin/undelete/deletions.h"
#include "store/search_snapshots.h"
#include "store/signers.h"

#include <stdlib.h>

enum { ACCIDENT_S = 60 }; /* deletions that are no further apart may share their recovery point */

struct finder {
	struct undelete *u;
	struct deletions deleted;

	/* for take_from_snapshot() */
	struct target *group;
	size_t group_count;
	bool replayed;
	struct snapshot_search search;
};

static bool has_store(const struct undelete *u)
{
	return u->settings->snapshot->store->from != NULL;
}

static void add_gap(struct undelete *u, const char *key, const char *why)
{
	struct object_id id;

	object_id_of(u->arena, u->prefix, key, &id);
	tree_addf(u->arena, u->gaps, "%s: %s", object_id_place(u->arena, &id), why);
}

static bool has_unfound(const struct target targets[], size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!targets[i].item)
			return true;
	return false;
}

static const char *snapshot_description(const struct finder *f, const struct snapshot *snapshot,
					uint64_t revision)
{
	struct arena *arena = f->u->arena;
	const char *unproved = snapshot->metadata.signer.ca ? "" : "; the snapshot is not signed";

	if (f->replayed)
		return arena_printf(arena, "snapshot and WAL: revision %llu, of %s%s",
				    (unsigned long long)revision,
				    time_and_age(arena, snapshot->metadata.taken_at), unproved);
	return arena_printf(arena, "snapshot %s: the objects are as old as that, %s%s",
			    snapshot->name, time_and_age(arena, snapshot->metadata.taken_at),
			    unproved);
}

/* A metadata file may be wrong about its cluster; the namespace kube-system is not. */
static bool is_ours(const struct finder *f, const struct snapshot *snapshot, struct etcd_db *db)
{
	const char *ours = f->search.like->cluster_uid;

	if (snapshot->metadata.signer.ca && !signers_trust(&snapshot->metadata, f->search.cas))
		return false;
	return !ours ||
	       text_same(ours,
			 stored_object_uid(stored_object_find(db, f->u->arena, KUBE_SYSTEM_KEY)));
}

static int take_from_snapshot(void *arg, const struct snapshot *snapshot, struct etcd_db *db,
			      struct err *err)
{
	struct finder *f = arg;
	const struct source source = { db, db->revision,
				       snapshot_description(f, snapshot, db->revision),
				       .by_deletion = f->replayed && !f->u->settings->pitr->at };

	if (!is_ours(f, snapshot, db)) {
		f->search.foreign++;
		return 0;
	}
	if (source_take(f->u, &source, f->group, f->group_count, err))
		return -1;
	return !has_unfound(f->group, f->group_count);
}

static int prepare_search(struct finder *f, struct err *err)
{
	struct undelete *u = f->u;
	struct metadata *like = arena_alloc(u->arena, sizeof(*like));
	struct etcd_record *system =
		etcd_records_find(&u->now, arena_printf(u->arena, "%s" KUBE_SYSTEM_KEY, u->prefix));

	if (system && etcd_records_fetch(u->etcd, &system, 1, u->now.revision, u->now_arena, err))
		return -1;
	like->cluster = u->found.cluster;
	if (system)
		like->cluster_uid = stored_object_meta(
			stored_object_read(u->arena, system->value, system->len), "uid");
	f->search = (struct snapshot_search){ .like = like,
					      .cas = pki_fingerprints_etcd_cas(&u->found),
					      .look = take_from_snapshot,
					      .arg = f };
	return 0;
}

/* A replay that fails is only a warning: a snapshot alone may still do. */
static int take_from_wal(struct finder *f, const char *at, struct err *err)
{
	struct pitr_settings settings = *f->u->settings->pitr;
	scoped(snapshot) struct snapshot snapshot = { .file.fd = -1 };
	struct err why = ERR_INIT;

	settings.at = at;
	if (snapshot_keys_read(f->u->settings->snapshot->keys, err))
		return -1;
	if (snapshot_open_at(&settings, NULL, &f->u->found, &snapshot, &why)) {
		if (err_is_final(&why)) {
			*err = why;
			return -1;
		}
		print_warning("snapshot and WAL do not give the recovery point %s: %s", at,
			      why.text);
		return 0;
	}
	f->replayed = true;
	int found = search_one_snapshot(&snapshot, &f->search, err);
	f->replayed = false;
	return found < 0 ? -1 : 0;
}

/* From etcd if it still has that revision (0: not known), and else from snapshot and WAL. */
static int take_recovery_point(struct finder *f, uint64_t revision, struct target group[],
			       size_t count, struct err *err)
{
	struct undelete *u = f->u;
	const char *at = u->settings->pitr->at;
	const char *digits = arena_printf(u->arena, "%llu", (unsigned long long)revision);
	const struct source source = {
		.revision = revision,
		.description = arena_printf(u->arena, "etcd's own history: revision %s%s%s", digits,
					    group->time ? ", just before the deletion at " : "",
					    group->time ? time_and_age(u->arena, group->time) : ""),
		.by_deletion = !at,
	};

	if (revision && revision >= f->deleted.oldest) {
		if (!source_take(u, &source, group, count, err))
			return 0;
		if (err->cause != CAUSE_COMPACTED)
			return err_in(err, "%s", u->node->name);
		*err = ERR_INIT;
	}
	f->group = group;
	f->group_count = count;
	return has_store(u) ? take_from_wal(f, at ? at : digits, err) : 0;
}

static int compare_began(const void *left, const void *right)
{
	const struct target *a = left, *b = right;

	return (a->began > b->began) - (a->began < b->began);
}

/*
 * A prune of 200 objects should not need 200 replays.  An object that has not changed since the
 * first of them went shares that point in time.
 */
static bool shares_revision(const struct target *first, const struct target *next)
{
	return next->began == first->began || (next->written && next->written < first->began &&
					       next->time <= first->time + ACCIDENT_S);
}

/* Tries each deletion that is known once.  *again: a source has shown that one began earlier. */
static int take_round(struct finder *f, bool *again, struct err *err)
{
	struct target *targets = f->u->targets;
	const size_t count = f->u->target_count;

	qsort(targets, count, sizeof(*targets), compare_began);
	for (size_t first = 0, end; first < count; first = end) {
		end = first + 1;
		if (!targets[first].began)
			continue;
		while (end < count && shares_revision(&targets[first], &targets[end]))
			end++;
		if (take_recovery_point(f, targets[first].began - 1, targets + first, end - first,
					err))
			return -1;
	}
	*again = false;
	for (struct target *target = targets; target < targets + count; target++) {
		target->tried = target->began ? target->began : target->tried;
		target->began = target->item ? 0 : target->earlier;
		target->earlier = target->written = 0;
		*again |= target->began != 0;
	}
	return 0;
}

/*
 * The history does not show when Helm marked a release, nor when an encrypted object got its
 * deletionTimestamp.  So this goes back write by write, until the object is intact.
 */
static int take_deletions(struct finder *f, struct err *err)
{
	enum { ROUNDS_MAX = 32 };
	bool again = true;

	for (int round = 0; again && round < ROUNDS_MAX; round++)
		if (take_round(f, &again, err))
			return -1;
	return 0;
}

/* --- deletions that are under way */

/* Of several matches, the one that was written last. */
static struct etcd_record *find_now(struct undelete *u, const struct target *target)
{
	const struct selector *selector = target->selector;
	struct etcd_record *found = selector ? NULL : etcd_records_find(&u->now, target->key);
	struct object_id id;

	for (struct etcd_record *at = u->now.list; selector && at < u->now.list + u->now.count;
	     at++)
		if (strstr(at->key, selector->name) &&
		    object_id_of(u->now_arena, u->prefix, at->key, &id) &&
		    selector_matches(selector, &id) && (!found || at->modified > found->modified))
			found = at;
	return found;
}

/*
 * Sets target->leaving.  If the history does not have that deletion, the object's last write must
 * do.
 */
static int look_if_leaving(struct undelete *u, struct target *target, struct err *err)
{
	struct etcd_record *now = find_now(u, target);
	struct object_id id;

	if (!now || undelete_read_now(u, &now, 1, err))
		return now ? -1 : 0;
	object_id_of(u->now_arena, u->prefix, now->key, &id);
	if (!object_is_leaving(&id, u->now_objects[now - u->now.list]))
		return 0;
	if (target->began < now->created || !text_same(target->key, now->key))
		*target = (struct target){ .selector = target->selector,
					   .key = arena_strdup(u->arena, now->key),
					   .began = now->modified };
	target->leaving = true;
	return 0;
}

/* What a namespace or CRD has lost already is not there, so for those a snapshot is better. */
static int take_live(struct finder *f, bool holders, struct err *err)
{
	struct undelete *u = f->u;
	const struct source live = { .revision = u->now.revision,
				     .description = "the objects themselves, as they are now",
				     .live = true };
	struct object_id id;

	for (struct target *target = u->targets; target < u->targets + u->target_count; target++) {
		if (target->item || !target->leaving ||
		    !object_id_of(u->arena, u->prefix, target->key, &id) ||
		    object_id_holds_others(&id) != holders)
			continue;
		if (source_take(u, &live, target, 1, err))
			return err_in(err, "%s", u->node->name);
		if (target->item && holders)
			add_gap(u, target->key,
				"what its deletion has taken so far needs --from STORE");
	}
	return 0;
}

/* --- the targets */

/* 1: u->deletions is now that of the WAL, which begins at *from. */
static int read_wal(struct finder *f, deletions_enough_fn *is_enough, uint64_t *from,
		    struct err *err)
{
	if (!has_store(f->u))
		return 0;
	if (snapshot_keys_read(f->u->settings->snapshot->keys, err))
		return -1;
	return deletions_read_wal(&f->deleted, is_enough, from);
}

static int pick_named(struct finder *f, struct err *err)
{
	struct undelete *u = f->u;

	for (struct target *target = u->targets; target < u->targets + u->target_count; target++) {
		if (target->item)
			continue;
		deletions_pick_newest(u, target);
		if (look_if_leaving(u, target, err))
			return -1;
	}
	return take_deletions(f, err);
}

static bool has_all_named(struct undelete *u, uint64_t from)
{
	(void)from;
	for (size_t i = 0; i < u->target_count; i++) {
		struct target copy = u->targets[i];
		if (!copy.item && !deletions_pick_newest(u, &copy))
			return false;
	}
	return true;
}

static int find_named(struct finder *f, struct err *err)
{
	uint64_t from;

	if (pick_named(f, err))
		return -1;
	const int read = has_unfound(f->u->targets, f->u->target_count)
				 ? read_wal(f, has_all_named, &from, err)
				 : 0;
	return read < 0 || (read && pick_named(f, err)) ? -1 : 0;
}

static int find_since(struct finder *f, struct err *err)
{
	uint64_t from = f->deleted.oldest ? f->deleted.first_time : 0;

	if (from > f->deleted.since && read_wal(f, NULL, &from, err) < 0)
		return -1;
	if (from > f->deleted.since)
		print_warning("only deletions since %s can be seen%s",
			      time_and_age(f->u->arena, from),
			      has_store(f->u) ? "" : "; earlier ones need --from STORE");
	deletions_pick_since(&f->deleted);
	return take_deletions(f, err);
}

/* Sets u->targets.  False: the incident is not known, or may have begun before `from`. */
static bool pick_incident(struct undelete *u, uint64_t from)
{
	struct target named = { .selector = u->incident_of };

	if (u->incident_of)
		deletions_pick_newest(u, &named);
	else
		parse_uint(u->settings->incident, INT64_MAX, &named.began);
	deletions_pick_incident(u, named.began);
	return u->target_count && u->targets->time > from + INCIDENT_GAP_S;
}

static int find_incident(struct finder *f, struct err *err)
{
	struct undelete *u = f->u;
	uint64_t revision = 0, from = f->deleted.oldest ? f->deleted.first_time : 0;

	if (!u->incident_of && parse_uint(u->settings->incident, INT64_MAX, &revision))
		return err_set(
			err, ERR_USAGE,
			"--incident takes a revision, as undelete lists it, or RESOURCE/NAME");
	if (!pick_incident(u, from)) {
		if (read_wal(f, pick_incident, &from, err) < 0)
			return -1;
		pick_incident(u, from);
	}
	if (!u->target_count && u->incident_of) {
		/* A snapshot may still have the object, but not what else was deleted with it. */
		u->targets = arena_alloc(u->arena, sizeof(*u->targets));
		u->targets[u->target_count++].selector = u->incident_of;
		tree_addf(u->arena, u->gaps,
			  "what was deleted together with %s: no history "
			  "or WAL has that deletion; diff --live shows it",
			  u->incident_of->typed);
		return 0;
	}
	if (!u->target_count) {
		err_set(err, ERR_KUBE, "no incident is known at revision %llu",
			(unsigned long long)revision);
		return err_hint(err,
				"kubectl etcd-backup undelete, without arguments, lists them%s",
				has_store(u) ? "" : ".  An earlier one needs --from STORE");
	}
	if (u->targets->time <= from + INCIDENT_GAP_S)
		print_warning("the incident may have begun before %s, which cannot be seen%s",
			      time_and_age(u->arena, from),
			      has_store(u) ? "" : " without --from STORE");
	return take_deletions(f, err);
}

/*
 * The marked Secret may have gone with its namespace since.  An uninstall before `item` went is no
 * accident.
 */
static void pick_marked_secret(const struct undelete *u, const struct item *item,
			       struct target *out)
{
	for (size_t i = 0; i < u->items.count; i++) {
		const struct item *secret = u->items.list[i];
		if (secret->requested && secret->before.modified > item->revision &&
		    selector_matches(out->selector, &secret->id) &&
		    object_is_leaving(&secret->id, secret->object)) {
			out->key = secret->before.key;
			out->began = secret->before.modified;
		}
	}
}

/* The volume of a PVC, or the release of an object, if that has a deletion of its own. */
static int find_related_to(struct undelete *u, const struct item *item, struct tree *seen,
			   struct target *out, struct err *err)
{
	const struct tree *annotations = tree_at(item->object, "metadata", "annotations", NULL);
	const struct selector release = { .typed = "its release",
					  .release = true,
					  .name = tree_string(annotations, HELM_RELEASE),
					  .namespace_ = tree_string(annotations, HELM_NAMESPACE) };

	if (item_volume_name(item)) {
		out->key = item_volume_key(u->arena, u->prefix, item);
		if (!etcd_records_find(&u->now, out->key))
			deletions_pick_newest(u, out);
		return look_if_leaving(u, out, err);
	}
	if (u->settings->name_count || !release.name || !release.namespace_)
		return 0;
	/* `helm uninstall --keep-history` only marks the release's Secret */
	const char *name = arena_printf(u->arena, "%s/%s", release.namespace_, release.name);
	if (tree_get(seen, name))
		return 0;
	tree_set_bool(u->arena, seen, name, true);
	out->selector = memcpy(arena_alloc(u->arena, sizeof(release)), &release, sizeof(release));
	pick_marked_secret(u, item, out);
	return look_if_leaving(u, out, err);
}

static int find_related(struct finder *f, struct err *err)
{
	struct undelete *u = f->u;
	struct target *targets =
		arena_alloc(u->arena, (u->target_count + u->items.count) * sizeof(*targets));
	struct tree *seen = tree_map(u->arena);

	for (size_t i = 0; i < u->target_count; i++)
		targets[i] = u->targets[i];
	u->targets = targets;
	for (size_t i = 0; i < u->items.count; i++) {
		struct target related = { .key = NULL };
		if (u->items.list[i]->requested &&
		    find_related_to(u, u->items.list[i], seen, &related, err))
			return -1;
		related.optional = true;
		if (related.began)
			u->targets[u->target_count++] = related;
	}
	return take_deletions(f, err) ? -1 : take_live(f, false, err);
}

static int find_in_snapshots(struct finder *f, struct err *err)
{
	struct undelete *u = f->u;

	f->group = u->targets;
	f->group_count = u->target_count;
	f->search.until = f->deleted.at.kind == TARGET_TIME ? f->deleted.at.value / 1000 : 0;
	f->search.until_revision = f->deleted.at.kind == TARGET_REVISION ? f->deleted.at.value : 0;
	if (!has_store(u) || !has_unfound(u->targets, u->target_count))
		return 0;
	return search_snapshots(u->settings->snapshot, &f->search, err) < 0 ? -1 : 0;
}

/* --- what was not found */

/* A snapshot has nearly every object: that does not show that this one was ever deleted. */
static int check_deleted(struct undelete *u, const struct target *target, struct err *err)
{
	const struct etcd_record *now = find_now(u, target);

	if (!now || (target->item && target->item->before.created != now->created))
		return 0;
	err_set(err, ERR_KUBE, "%s exists, and no deletion of it is known",
		target->selector->typed);
	return err_hint(err, "to bring back all that was deleted in a namespace: kubectl "
			     "etcd-backup undelete --since 10m -n NAMESPACE");
}

/* The namespace of the newest deletion that has this name; NULL: there is none in another one. */
static const char *find_other_namespace(const struct undelete *u, const struct selector *s)
{
	struct selector there = *s;

	for (size_t i = u->deletions.count; i-- > 0;) {
		const struct object_id *id = &u->deletions.list[i].id;
		there.namespace_ = id->namespace_;
		if (id->namespace_[0] && !text_same(id->namespace_, s->namespace_) &&
		    selector_matches(&there, id))
			return id->namespace_;
	}
	return NULL;
}

static int refuse_unfound(const struct finder *f, const struct selector *s, struct err *err)
{
	struct arena *arena = f->u->arena;
	const char *other = find_other_namespace(f->u, s);
	const char *where = s->resource && s->resource->namespaced
				    ? arena_printf(arena, " in namespace %s", s->namespace_)
				    : "";
	const char *store =
		!has_store(f->u)
			? ""
			: arena_printf(arena, ", nor in the %zu snapshots that were searched%s",
				       f->search.opened,
				       f->search.foreign ? "; some are of another cluster or signer"
							 : "");

	err_set(err, ERR_KUBE, "%s%s is not in etcd's history, which begins at %s%s", s->typed,
		where, time_and_age(arena, f->deleted.first_time), store);
	err_because(err, CAUSE_MISSING);
	if (other)
		return err_hint(err, "one of that name was deleted in namespace %s: add -n %s",
				other, other);
	return err_hint(err,
			"check the name and -n: kubectl etcd-backup undelete, without arguments, "
			"lists the incidents.  %s",
			has_store(f->u) ? "For older snapshots add --at TIME"
					: "An earlier one needs a backup: add --from STORE");
}

static int parse_bounds(struct finder *f, struct err *err)
{
	const struct undelete_settings *s = f->u->settings;
	const uint64_t now = (now_unix() + 1) * 1000;
	struct recovery_target since = { .kind = TARGET_TIME };

	if ((s->pitr->at && recovery_target_parse(s->pitr->at, now, &f->deleted.at, err)) ||
	    (s->since && recovery_target_parse(s->since, now, &since, err)))
		return -1;
	if (s->pitr->at && f->deleted.at.kind == TARGET_LAST)
		return err_set(err, ERR_USAGE, "--at takes a time or revision before the deletion");
	if (since.kind != TARGET_TIME)
		return err_set(err, ERR_USAGE, "--since takes a time, or a duration such as 10m");
	f->deleted.since = since.value / 1000;
	f->deleted.at_revision = f->deleted.at.kind == TARGET_REVISION ? f->deleted.at.value : 0;
	return 0;
}

static int check_found(const struct finder *f, bool at, struct err *err)
{
	struct undelete *u = f->u;

	for (size_t i = 0; i < u->target_count; i++) {
		const struct target *target = &u->targets[i];
		if (!at && !target->key && check_deleted(u, target, err))
			return -1;
		if (target->item || target->optional)
			continue;
		if (target->selector)
			return refuse_unfound(f, target->selector, err);
		add_gap(u, target->key, "no source has it as it was before its deletion");
	}
	return 0;
}

static int find_deleted(struct finder *f, struct err *err)
{
	const struct undelete_settings *s = f->u->settings;

	if (s->incident ? find_incident(f, err)
	    : s->since  ? find_since(f, err)
			: find_named(f, err))
		return -1;
	if (take_live(f, false, err) || find_in_snapshots(f, err) || take_live(f, true, err))
		return -1;
	return find_related(f, err);
}

int undelete_find(struct undelete *u, struct err *err)
{
	struct finder f = { .u = u, .deleted.u = u };
	const bool at = u->settings->pitr->at;

	if (parse_bounds(&f, err) || deletions_read(&f.deleted, err) || undelete_list_now(u, err) ||
	    (has_store(u) && prepare_search(&f, err)))
		return -1;
	if (at ? take_recovery_point(&f, f.deleted.at_revision, u->targets, u->target_count, err) ||
			    find_in_snapshots(&f, err)
	       : find_deleted(&f, err))
		return -1;
	if (check_found(&f, at, err))
		return -1;
	items_link(&u->items, u->prefix, u->arena);
	for (size_t i = 0; i < u->excluded_count; i++) {
		bool known = u->excluded[i].resource && !u->excluded[i].name;
		for (size_t k = 0; k < u->items.count && !known; k++)
			known = selector_matches(&u->excluded[i], &u->items.list[k]->id);
		if (!known)
			return err_set(err, ERR_USAGE, "--exclude %s: nothing has that name",
				       u->excluded[i].typed);
	}
	return 0;
}
