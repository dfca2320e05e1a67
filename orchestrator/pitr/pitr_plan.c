/*
 * A snapshot and the WAL come before a member's database: their checksums prove them, and that
 * database may be what is damaged.
 */
#include "base/log.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/member_state.h"
#include "kube/side_effects.h"
#include "pitr/member_database.h"
#include "pitr/pitr_parts.h"
#include "wal/request.h"

#include <stdio.h>
#include <stdlib.h>

enum { DAY_MS = 24 * 3600 * 1000 };

int base_read(const struct snapshot *snapshot, struct base *into, struct err *err)
{
	return bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &into->map, err) ||
			       etcd_db_read(&into->map, &into->db, &into->info, err)
		       ? err_in(err, "%s", snapshot->shown)
		       : 0;
}

void base_close(struct base *base)
{
	etcd_db_release(&base->db);
	bolt_map_release(&base->map);
}

static void base_release(struct base *base)
{
	base_close(base);
	wal_spool_scoped(&base->spool);
	snapshot_release(&base->snapshot);
	*base = (struct base){ .snapshot.file.fd = -1 };
}

struct pitr *pitr_new(const struct pitr_settings *settings, const char *name)
{
	struct pitr *p = mem_zalloc(sizeof(*p));

	p->settings = settings;
	p->sources.settings = settings->snapshot;
	p->name = name;
	p->deadline = deadline_in(settings->timeout_ms ? settings->timeout_ms : DAY_MS);
	p->saved.snapshot.file.fd = p->survived.snapshot.file.fd = -1;
	return p;
}

void pitr_scoped(struct pitr **pitr)
{
	sources_release(&(*pitr)->sources);
	base_release(&(*pitr)->saved);
	base_release(&(*pitr)->survived);
	free((*pitr)->point);
	free(*pitr);
}

bool pitr_is_named(const struct pitr *p)
{
	return p->name && strcmp(p->name, "latest") != 0;
}

/* Whether a member's database may serve. */
static bool wants_the_present(const struct pitr *p)
{
	return p->target.kind == TARGET_LAST && p->settings->discover && !p->settings->store_only;
}

static void release_saved(struct pitr *p)
{
	if (p->sources.wal) /* the archive's sources borrow its metadata */
		wal_joined_drop_stores(p->sources.wal);
	base_release(&p->saved);
}

static int open_saved(struct pitr *p, const char *name, struct err *err)
{
	release_saved(p);
	return snapshot_open(p->settings->snapshot, name, &p->saved.snapshot, err);
}

/*
 * A store that is away, empty or damaged must not keep anybody from a database that has survived.
 */
static int go_on_without_store(struct pitr *p, struct err *err)
{
	if (p->name || !wants_the_present(p) ||
	    (err->code != ERR_STORE && err->code != ERR_SSH && err->code != ERR_TIMEOUT &&
	     err->code != ERR_CORRUPT))
		return -1;
	log_warning("%s; looking for a member's database", err->text);
	p->no_snapshot = *err;
	*err = ERR_INIT;
	release_saved(p);
	return 0;
}

static int refuse_too_early(const struct pitr *p, struct err *err)
{
	const struct catalog_entry *oldest = base_snapshot_oldest(p->sources.candidates, 0);

	err_set(err, ERR_USAGE, "--at %s is before the oldest snapshot: revision %llu, taken at %s",
		p->settings->at, (unsigned long long)oldest->metadata.revision,
		TIME_TEXT(oldest->metadata.taken_at));
	return err_hint(err, "use that snapshot without --at: %s; or name an older one",
			oldest->name);
}

int pitr_open(struct pitr *p, const struct metadata **inventory, struct err *err)
{
	const char *at = p->settings->at, *sign = strchr(at, '@');

	*inventory = NULL;
	if (sign && pitr_is_named(p) && strcmp(p->name, sign + 1) != 0)
		return err_set(err, ERR_USAGE, "--at %s names another snapshot than %s", at,
			       p->name);
	p->name = sign ? sign + 1 : p->name;
	p->point = mem_printf("%.*s", (int)strcspn(at, "@"), at);
	if (recovery_target_parse(p->point, now_unix() * 1000, &p->target, err) ||
	    snapshot_keys_read(p->settings->snapshot->keys, err))
		return -1;
	if (pitr_is_named(p)) {
		if (open_saved(p, p->name, err))
			return -1;
		*inventory = p->saved.snapshot.has_metadata ? &p->saved.snapshot.metadata : NULL;
		return 0;
	}
	if (!p->settings->snapshot->store->from && !p->name && wants_the_present(p))
		return 0;
	if (!p->settings->snapshot->store->from)
		return err_set(err, ERR_USAGE,
			       "--at needs a snapshot from before that point in time: name one, or "
			       "add --from URL");
	if (sources_list_snapshots(&p->sources, 0, err))
		return go_on_without_store(p, err);
	*inventory = &p->sources.candidates.first->metadata;
	return base_snapshot_choose(p->sources.candidates, p->target, 0) ? 0
									 : refuse_too_early(p, err);
}

int pitr_follow(struct pitr *p, const struct base *base, struct err *err)
{
	p->followed = base;
	wal_joined_prefer_store(p->sources.wal, base->store_first);
	return wal_joined_follow(p->sources.wal, &base->db, &base->info,
				 base->snapshot.metadata.cluster.id, err);
}

static void set_shortfall(struct base *base, enum shortfall shortfall, const char *why)
{
	base->shortfall = shortfall;
	base->recovery.lacks = arena_strdup(base->snapshot.arena, why);
}

/* What cannot be read is not lost, so such an error explains a shortfall before anything else. */
static void note_shortfall(const struct pitr *p, struct base *base, enum shortfall shortfall,
			   const char *why)
{
	const char *error = wal_joined_read_error(p->sources.wal);

	if (!error && p->no_archive.code)
		error = p->no_archive.text;
	if (!error && p->no_snapshot.code && p->no_snapshot.code != ERR_CORRUPT &&
	    p->no_snapshot.cause != CAUSE_MISSING &&
	    (!p->sources.catalog_is_read || p->sources.catalog.count))
		error = p->no_snapshot.text;
	for (size_t i = 0;
	     !error && p->cluster && !p->settings->store_only && i < p->cluster->cluster.count; i++)
		if (!p->cluster->hosts[i].read)
			error = arena_printf(base->snapshot.arena, "%s; %s was not read: %s", why,
					     p->cluster->hosts[i].node.name,
					     p->cluster->hosts[i].why_no_answer);
	set_shortfall(base, error ? SHORTFALL_UNREADABLE : shortfall, error ? error : why);
}

/*
 * Leases wait some minutes before they are archived, so a snapshot can be the store's last point.
 */
static bool is_ahead_of_archive(const struct pitr *p, const struct base *base)
{
	const struct metadata *metadata = &base->snapshot.metadata;
	const struct wal_archive *archive = &p->sources.archive;
	const struct wal_segment *last = NULL;

	for (size_t i = 0; i < archive->count; i++)
		if (archive->segments[i].cluster_id == metadata->cluster.id &&
		    (!last || last->chain != archive->segments[i].chain ||
		     last->last < archive->segments[i].last))
			last = &archive->segments[i];
	return last && last->last < base->info.consistent_index &&
	       last->until + PITR_MAX_AGE_MS / 1000 >= metadata->taken_at;
}

/* As recovery_point_find(), but it stops before a write that the WAL lacks, as it does at a gap. */
static int find_point(struct pitr *p, struct base *base, struct err *err)
{
	const uint64_t taken_ms = base->snapshot.metadata.taken_at * 1000;
	struct recovery_point *found = &base->recovery.found;
	struct arena *arena = base->snapshot.arena;

	wal_spool_scoped(&base->spool);
	base->spool = wal_spool_new();
	if (recovery_point_find(p->sources.wal, &base->db, &base->info, taken_ms, p->target,
				base->spool, arena, found, err))
		return -1;
	const struct recovery_target safe = { TARGET_REVISION, found->confirmed };
	/* a time that lands on that revision may still lie after the missing write */
	const bool is_safe = p->target.kind == TARGET_REVISION ? p->target.value <= safe.value
							       : found->revision < safe.value;
	if (!found->lacks_write || is_safe)
		return 0;
	if (recovery_point_find(p->sources.wal, &base->db, &base->info, taken_ms, safe, NULL, arena,
				found, err))
		return -1;
	found->falls_short = true;
	found->end = (struct wal_end){ .kind = WAL_BROKEN, .index = found->index };
	snprintf(found->end.why, sizeof(found->end.why),
		 "after revision %llu the WAL lacks a write that etcd has applied, as after a "
		 "power cut; only a later snapshot leads further",
		 (unsigned long long)safe.value);
	return 0;
}

static bool has_live_member(const struct pitr *p, uint64_t timeline)
{
	for (size_t i = 0; p->cluster && i < p->cluster->cluster.count; i++)
		if (member_runs(&p->cluster->hosts[i]) &&
		    p->cluster->hosts[i].cluster_id == timeline)
			return true;
	return false;
}

/*
 * The members' WALs are read before the store's.  But a cluster that was set back under the same id
 * has other entries than the store, and only the store's lead to a target from before that.
 */
static int find_point_in_timeline(struct pitr *p, struct base *base, struct err *err)
{
	const struct recovery_point *found = &base->recovery.found;

	if (find_point(p, base, err))
		return -1;
	if (!wal_joined_store_differs(p->sources.wal) &&
	    (p->target.kind != TARGET_TIME || found->falls_short ||
	     found->index >= base->store_first.first))
		return 0;
	base->store_first = WAL_EVERYTHING;
	return pitr_follow(p, base, err) || find_point(p, base, err) ? -1 : 0;
}

/* Fills base->recovery.  Without a WAL that goes on from it, that is the base itself. */
static int find_from(struct pitr *p, struct base *base, struct err *err)
{
	const struct snapshot *snapshot = &base->snapshot;
	const uint64_t taken_ms = snapshot->metadata.taken_at * 1000,
		       id = snapshot->metadata.cluster.id;
	struct recovery_point *found = &base->recovery.found;
	struct err why = ERR_INIT;

	if (snapshot->has_metadata && !base_snapshot_is_before(&snapshot->metadata, p->target))
		return err_set(err, ERR_USAGE, "that point in time is before the snapshot");
	if (base_read(snapshot, base, err))
		return -1;
	base->recovery.base_has_alarms = base->info.alarms;
	if (!p->settings->snapshot->quiet)
		log_progress("reading the WAL after %s", snapshot->shown);
	base->store_first = sources_near_target(&p->sources.archive, id, &base->info, p->target,
						has_live_member(p, id));
	if (!pitr_follow(p, base, &why)) {
		base->timeline = wal_joined_cluster(p->sources.wal);
		if (find_point_in_timeline(p, base, err))
			return -1;
		base->recovery.goes_on_after = wal_joined_last(p->sources.wal);
		base->recovery.entries = found->index - base->info.consistent_index;
		if (base->recovery.entries && found->time_ms == taken_ms) /* the WAL has no clock */
			found->time_ms = 0;
		if (found->falls_short)
			note_shortfall(p, base,
				       found->end.kind == WAL_BROKEN ? SHORTFALL_LOST
								     : SHORTFALL_DOUBT,
				       found->end.why);
		return 0;
	}
	if (why.code != ERR_UNSAFE) {
		*err = why;
		return -1;
	}
	*found = (struct recovery_point){ .revision = base->info.revision, .time_ms = taken_ms };
	if (p->target.kind == TARGET_LAST && (!p->cluster || p->settings->store_only) &&
	    is_ahead_of_archive(p, base))
		return 0;
	/* a member's database is about as new as its WAL was; a snapshot is not */
	if (p->target.kind != TARGET_REVISION || p->target.value != found->revision)
		note_shortfall(p, base,
			       snapshot->from_member        ? SHORTFALL_DOUBT
			       : why.cause == CAUSE_MISSING ? SHORTFALL_PURGED
							    : SHORTFALL_LOST,
			       why.text);
	return 0;
}

static int find_from_saved(struct pitr *p, struct err *err)
{
	sources_use_archive(&p->sources, &p->saved.snapshot.metadata);
	return find_from(p, &p->saved, err);
}

/*
 * If that snapshot is damaged, or not proved to be before the target, the one before it and more of
 * the WAL lead to the same state.
 */
static int find_from_entry(struct pitr *p, const struct catalog_entry *entry, struct err *err)
{
	struct base_candidates older = p->sources.candidates;

	for (;;) {
		if (!p->settings->snapshot->quiet)
			log_progress("reading %s", entry->name);
		if (!open_saved(p, entry->name, err) && !find_from_saved(p, err))
			return 0;
		/* A snapshot's time may be by a node's clock that is behind. */
		const uint64_t latest_ms = entry->metadata.taken_at * 1000 +
					   wal_joined_clocks(p->sources.wal)->behind_ms;
		const bool may_be_later =
			p->target.kind == TARGET_TIME && latest_ms > p->target.value;
		const bool makes_way = (err->code == ERR_USAGE && may_be_later) ||
				       (err->code == ERR_CORRUPT && !p->settings->store_only);
		older.first = entry + 1;
		entry = base_snapshot_choose(older, p->target, entry->metadata.cluster.id);
		if (!entry || !makes_way)
			return -1;
		log_warning("%s; going on with the snapshot before it", err->text);
		*err = ERR_INIT;
	}
}

static int refuse_ambiguous(const struct pitr *p, const struct catalog_entry *one,
			    const struct catalog_entry *other, struct err *err)
{
	err_set(err, ERR_UNSAFE,
		"revision %s names two states, because older data was put back in between: one "
		"after %s, and one after %s",
		p->point, TIME_TEXT(one->metadata.taken_at), TIME_TEXT(other->metadata.taken_at));
	return err_hint(err,
			"say which timeline you mean: --at %s@%s, or --at %s@%s; or name a time",
			p->point, one->name, p->point, other->name);
}

static int refuse_unknown_timeline(const struct pitr *p, const struct catalog_entry *newest,
				   struct err *err)
{
	err_set(err, ERR_UNSAFE, "cannot tell which timeline has revision %s: %s", p->point,
		p->saved.recovery.lacks);
	return err_hint(err,
			"fix that error, and try again; or name the timeline by a snapshot, such "
			"as --at %s@%s",
			p->point, newest->name);
}

/* Reads the WAL of each timeline that may have had the revision.  Exactly one must. */
static int find_revision(struct pitr *p, struct err *err)
{
	struct revision_base bases[REVISION_BASES_MAX];
	const size_t count =
		base_snapshots_for_revision(p->sources.candidates, p->target.value, bases);
	const uint64_t present =
		p->cluster && p->settings->prefers_present ? p->cluster->cluster.id : 0;
	const struct catalog_entry *reaches = NULL, *nearest = bases[0].entry, *opened = NULL;

	for (size_t i = 0; i < count; i++)
		if (present && bases[i].entry->metadata.cluster.id == present)
			return find_from_entry(p, bases[i].entry, err);
	for (size_t i = count; i--;) { /* the newest last: most likely it can stay open */
		const struct catalog_entry *entry = bases[i].entry;
		if (entry->metadata.revision > nearest->metadata.revision)
			nearest = entry;
		if (!bases[i].had_it) {
			if (!p->no_archive.code &&
			    !sources_may_continue(&p->sources, &entry->metadata))
				continue;
			if (find_from_entry(p, opened = entry, err))
				return -1;
			if (p->saved.recovery.lacks && count > 1 &&
			    (p->no_archive.code || wal_joined_read_error(p->sources.wal)))
				return refuse_unknown_timeline(p, bases[0].entry, err);
			if (p->saved.recovery.lacks)
				continue;
		}
		if (reaches)
			return refuse_ambiguous(p, reaches, entry, err);
		reaches = entry;
	}
	reaches = reaches ? reaches : nearest;
	return reaches == opened ? 0 : find_from_entry(p, reaches, err);
}

static int find_from_store(struct pitr *p, struct err *err)
{
	if (p->target.kind == TARGET_REVISION)
		return find_revision(p, err);
	const uint64_t present =
		p->cluster && wants_the_present(p) ? member_database_timeline(p->cluster) : 0;
	const uint64_t timeline = sources_choose_timeline(&p->sources, p->target, present);
	const struct catalog_entry *own =
		base_snapshot_choose(p->sources.candidates, p->target, timeline);

	if (find_from_entry(
		    p, own ? own : base_snapshot_choose(p->sources.candidates, p->target, 0), err))
		return go_on_without_store(p, err);
	/* the WAL of a timeline that a restore has ended is complete, but does not lead there */
	if (!own)
		set_shortfall(&p->saved, SHORTFALL_LOST,
			      "a restore has begun another timeline, and the store has no snapshot "
			      "of it from before the target");
	return 0;
}

/* Whether it is another cluster that runs on the nodes now, by the uid of kube-system. */
static bool is_other_cluster(const struct base *one, const struct base *other)
{
	scoped(arena) struct arena *arena = arena_new();
	struct side_effects a, b;

	return !side_effects_read(&one->map, arena, &a, NO_ERR) &&
	       !side_effects_read(&other->map, arena, &b, NO_ERR) && a.uid[0] && b.uid[0] &&
	       strcmp(a.uid, b.uid) != 0;
}

/* The snapshot that ends a restore must be named and encrypted like those in the store. */
static void keep_store(const struct snapshot *saved, struct snapshot *out)
{
	if (!saved->has_metadata)
		return;
	out->location = arena_strdup(out->arena, saved->location);
	out->metadata.cluster.name = arena_strdup(out->arena, saved->metadata.cluster.name);
	out->store_signer = arena_strdup(out->arena, saved->metadata.signer.ca);
	out->metadata.stored.encryption =
		arena_strdup(out->arena, saved->metadata.stored.encryption);
}

/* A cluster that works is never behind its own store, unless it was set back under the same id. */
static void note_reverted(struct pitr *p, size_t member)
{
	const struct etcd_status *live = &p->cluster->hosts[member].status;
	struct base *saved = &p->saved;

	if (live->leader && live->revision < saved->recovery.found.revision &&
	    saved->recovery.lacks && saved->shortfall != SHORTFALL_UNREADABLE && !pitr_is_named(p))
		set_shortfall(saved, SHORTFALL_LOST,
			      "the store is ahead of the running cluster, so that was set back and "
			      "is another timeline; what it has written since is not in the store");
}

/*
 * Takes the newest database of the members if the snapshot and the WAL do not reach it.  A snapshot
 * that was named stands for its own timeline.  A file that turns out damaged makes way for the
 * next.
 */
static int find_survivor(struct pitr *p, struct err *err)
{
	struct base *saved = &p->saved, *survived = &p->survived;
	const uint64_t id = saved->snapshot.metadata.cluster.id;
	bool damaged[CLUSTER_MEMBERS_MAX] = { false };
	uint64_t revision;
	size_t member;

	while ((revision = member_database_newest(p->cluster, damaged, &member))) {
		const uint64_t its_id = p->cluster->hosts[member].cluster_id;
		struct err why = ERR_INIT;
		/* it is of use at the same revision, too, if that shows that nothing is missing */
		const uint64_t needed =
			saved->recovery.found.revision + (saved->shortfall == SHORTFALL_DOUBT);
		if (id && its_id && id != its_id ? pitr_is_named(p) : revision < needed) {
			note_reverted(p, member);
			return 0;
		}
		if (!member_database_copy(p->cluster, member, p->deadline,
					  p->settings->snapshot->quiet, &survived->snapshot,
					  &why) &&
		    !find_from(p, survived, &why)) {
			survived->recovery.from_member = true;
			keep_store(&saved->snapshot, &survived->snapshot);
			if (saved->snapshot.arena && is_other_cluster(saved, survived))
				base_release(survived);
			return 0;
		}
		if (why.code == ERR_CANCELLED) {
			*err = why;
			return -1;
		}
		log_warning("the database of %s is of no use: %s",
			    p->cluster->hosts[member].node.name, why.text);
		if (revision > p->unread_revision && why.code != ERR_CORRUPT) {
			p->unread_revision = revision;
			p->no_database = why;
		}
		damaged[member] = true;
		base_release(survived);
	}
	if (!saved->snapshot.arena || saved->recovery.lacks) /* somebody may have left a copy */
		database_files_print(p->cluster, p->settings->discover->nodes);
	return 0;
}

/*
 * The nodes have lower revisions than the newest snapshot after a rollback.  So has a node that a
 * restore has left out, and only the time tells the two apart.
 */
static int check_newest(const struct pitr *p, struct base *base, struct err *err)
{
	const struct catalog_entry *newest = p->sources.candidates.first;
	struct recovery *m = &base->recovery;

	if (p->no_snapshot.code && !m->lacks)
		m->lacks = "no snapshot was read, and the store may have a later one";
	if (!newest || p->target.kind != TARGET_LAST ||
	    newest->metadata.cluster.id == base->snapshot.metadata.cluster.id ||
	    m->found.revision >= newest->metadata.revision ||
	    m->found.time_ms / 1000 >= newest->metadata.taken_at)
		return 0;
	set_shortfall(base, SHORTFALL_LOST,
		      arena_printf(base->snapshot.arena,
				   "snapshot %s is of another timeline than the nodes' data, and "
				   "may be later; if so, name it",
				   newest->name));
	if (!m->found.time_ms)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the nodes' data ends before snapshot %s was taken, which is of another timeline",
		newest->name);
	return err_hint(err, "name the snapshot to go on from: --at last@%s", newest->name);
}

/* A database or a newer snapshot that could not serve still shows how far its timeline has come. */
static void check_passed_over(const struct pitr *p, struct base *base)
{
	const struct catalog *catalog = &p->sources.catalog;
	const struct catalog_entry *latest = p->sources.candidates.first;
	const struct metadata *own = &base->snapshot.metadata;
	const bool from_member = base->snapshot.from_member;
	const char *ca = from_member && latest ? latest->metadata.signer.ca : own->signer.ca;

	if (base->recovery.lacks && p->unread_revision > base->recovery.found.revision)
		set_shortfall(base, SHORTFALL_UNREADABLE,
			      arena_printf(base->snapshot.arena,
					   "a member's database has revision %llu, but: %s",
					   (unsigned long long)p->unread_revision,
					   p->no_database.text));
	if (p->target.kind != TARGET_LAST || base->shortfall != SHORTFALL_DOUBT)
		return;
	for (size_t i = 0; i < catalog->count; i++) {
		const struct metadata *newer = &catalog->entries[i].metadata;
		if (newer->cluster.id == own->cluster.id &&
		    (from_member || newer->taken_at > own->taken_at) &&
		    newer->revision > base->recovery.found.revision &&
		    text_same(newer->signer.ca ? newer->signer.ca : "", ca ? ca : ""))
			note_shortfall(
				p, base, SHORTFALL_LOST,
				arena_printf(base->snapshot.arena,
					     "snapshot %s has later changes, but it is damaged or "
					     "degraded, and the WAL ends before it",
					     catalog->entries[i].name));
	}
}

/*
 * Whether what the nodes write from now on belongs to the target, and follows the recovery point.
 */
static bool may_go_on(const struct pitr *p, const struct base *base)
{
	/* If a node was not read, the last entries of a busy cluster are always in doubt. */
	const bool has_no_gap = base->shortfall == SHORTFALL_DOUBT ||
				(base->shortfall == SHORTFALL_UNREADABLE && !p->unread_revision &&
				 base->recovery.found.end.kind == WAL_UNCERTAIN);

	if (!p->cluster || !wants_the_present(p) || !has_no_gap || cluster_is_emptied(p->cluster))
		return false;
	const uint64_t present = member_database_timeline(p->cluster);
	return base->recovery.goes_on_after.index == base->recovery.found.index &&
	       (!present || present == base->timeline);
}

int pitr_plan(struct pitr *p, const struct discovery *cluster, struct err *err)
{
	const struct snapshot *named = pitr_is_named(p) ? &p->saved.snapshot : NULL;
	const bool from_store = p->sources.candidates.first != NULL;

	p->cluster = cluster;
	if ((named ? named->has_metadata : from_store) &&
	    sources_list_archive(&p->sources, named, &p->no_archive))
		log_warning("%s", p->no_archive.text);
	sources_open_nodes(&p->sources, p->settings->store_only ? NULL : cluster);
	if ((named && find_from_saved(p, err)) || (from_store && find_from_store(p, err)) ||
	    (cluster && wants_the_present(p) && find_survivor(p, err)))
		return -1;
	p->base = p->survived.snapshot.arena ? &p->survived : &p->saved;
	if (p->base->snapshot.arena) {
		struct snapshot *base = &p->base->snapshot;
		p->base->recovery.suffix =
			strchr(p->settings->at, '@') ? strchr(p->settings->at, '@')
			: base->from_member
				? ""
				: sources_revision_suffix(&p->sources, base, base->arena);
		check_passed_over(p, p->base);
		if (check_newest(p, p->base, err))
			return -1;
		if (!may_go_on(p, p->base))
			p->base->recovery.goes_on_after = (struct wal_mark){ 0 };
		else
			p->base->recovery.members_timeline = member_database_timeline(cluster);
		return 0;
	}
	if (p->no_snapshot.code) {
		*err = p->no_snapshot;
		return -1;
	}
	err_set(err, ERR_UNSAFE, "no database of this cluster can be read on any member");
	return err_hint(err,
			"name a snapshot, or add --from URL: the members' WALs may go on from it");
}

static bool is_any_write(void *arg, const struct wal_write *write)
{
	(void)arg;
	(void)write;
	return true;
}

bool pitr_has_later_changes(const struct pitr_settings *settings, const struct snapshot *snapshot,
			    const struct discovery *d)
{
	scoped(pitr) struct pitr *p = pitr_new(settings, NULL);
	const uint64_t id = snapshot->metadata.cluster.id;
	const bool damaged[CLUSTER_MEMBERS_MAX] = { false };
	struct base *base = &p->saved;
	struct wal_span span;
	struct wal_entry entry;
	size_t member;

	if (member_database_newest(d, damaged, &member) > snapshot->file.info.revision &&
	    (!id || !d->hosts[member].cluster_id || id == d->hosts[member].cluster_id))
		return true;
	if (snapshot->has_metadata && !sources_list_archive(&p->sources, snapshot, NO_ERR) &&
	    wal_archive_span(&p->sources.archive, &snapshot->metadata, &span))
		return true;
	sources_open_nodes(&p->sources, d);
	if (base_read(snapshot, base, NO_ERR) ||
	    wal_joined_follow(p->sources.wal, &base->db, &base->info, id, NO_ERR))
		return false;
	while (wal_joined_next(p->sources.wal, &entry, NO_ERR) > 0)
		if (wal_entry_writes(&entry, is_any_write, NULL))
			return true;
	return false;
}
