/*
 * A snapshot and the WAL come before a member's database: their checksums prove them, and that
 * database may be what is damaged.
 */
#include "base/log.h"
#include "cluster/database_files.h"
#include "kube/side_effects.h"
#include "pitr/member_database.h"
#include "pitr/pitr_parts.h"
#include "wal/request.h"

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
	free(*pitr);
}

bool pitr_is_named(const struct pitr *p)
{
	return p->name && strcmp(p->name, "latest") != 0;
}

/* Whether a member's database may serve. */
static bool wants_the_present(const struct pitr *p)
{
	return p->target.kind == TARGET_LAST && p->settings->discover && !p->settings->backups_only;
}

static int open_saved(struct pitr *p, const char *name, struct err *err)
{
	base_release(&p->saved);
	return snapshot_open(p->settings->snapshot, name, &p->saved.snapshot, err);
}

/* A store that is away, empty or damaged must not keep anybody from a database that has survived. */
static int go_on_without_store(struct pitr *p, struct err *err)
{
	if (p->name || !wants_the_present(p) ||
	    (err->code != ERR_STORE && err->code != ERR_SSH && err->code != ERR_TIMEOUT &&
	     err->code != ERR_CORRUPT))
		return -1;
	log_warning("%s; looking for a member's database", err->text);
	p->no_snapshot = *err;
	*err = ERR_INIT;
	base_release(&p->saved);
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
	*inventory = NULL;
	if (recovery_target_parse(p->settings->at, now_unix() * 1000, &p->target, err) ||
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
	return wal_joined_follow(p->sources.wal, &base->db, &base->info,
				 base->snapshot.metadata.cluster.id, err);
}

/* Fills base->recovery.  Without a WAL that goes on from it, that is the base itself. */
static int find_from(struct pitr *p, struct base *base, struct err *err)
{
	const struct snapshot *snapshot = &base->snapshot;
	const uint64_t taken_ms = snapshot->metadata.taken_at * 1000;
	struct recovery_point *found = &base->recovery.found;
	struct err why = ERR_INIT;

	if (snapshot->has_metadata && !base_snapshot_is_before(&snapshot->metadata, p->target))
		return err_set(err, ERR_USAGE, "that point in time is before the snapshot");
	if (base_read(snapshot, base, err))
		return -1;
	base->recovery.base_has_alarms = base->info.alarms;
	if (!p->settings->snapshot->quiet)
		log_progress("reading the WAL after %s", snapshot->shown);
	if (!pitr_follow(p, base, &why)) {
		base->timeline = wal_joined_cluster(p->sources.wal);
		if (recovery_point_find(p->sources.wal, &base->db, &base->info, taken_ms, p->target,
					snapshot->arena, found, err))
			return -1;
		base->recovery.entries = found->index - base->info.consistent_index;
		if (base->recovery.entries && found->time_ms == taken_ms) /* the WAL has no clock */
			found->time_ms = 0;
		base->recovery.lacks =
			found->falls_short ? arena_strdup(snapshot->arena, found->end.why) : NULL;
		base->must_ask = found->end.kind == WAL_BROKEN;
		return 0;
	}
	if (why.code != ERR_UNSAFE) {
		*err = why;
		return -1;
	}
	*found = (struct recovery_point){ .revision = base->info.revision, .time_ms = taken_ms };
	if (p->target.kind != TARGET_REVISION || p->target.value != found->revision)
		base->recovery.lacks = arena_strdup(snapshot->arena, why.text);
	return 0;
}

static int find_from_saved(struct pitr *p, struct err *err)
{
	sources_use_archive(&p->sources, &p->saved.snapshot.metadata);
	return find_from(p, &p->saved, err);
}

static int find_from_store(struct pitr *p, struct err *err)
{
	const uint64_t present =
		p->cluster && wants_the_present(p) ? member_database_timeline(p->cluster) : 0;
	const uint64_t timeline = sources_choose_timeline(&p->sources, p->target, present);
	const struct catalog_entry *own =
		base_snapshot_choose(p->sources.candidates, p->target, timeline);
	const struct catalog_entry *entry =
		own ? own : base_snapshot_choose(p->sources.candidates, p->target, 0);

	if (!p->settings->snapshot->quiet)
		log_progress("reading %s", entry->name);
	if (open_saved(p, entry->name, err))
		return go_on_without_store(p, err);
	if (find_from_saved(p, err))
		return -1;
	/* the WAL of a timeline that a restore has ended is complete, but does not lead there */
	if (!own) {
		p->saved.recovery.lacks = "a restore has begun another timeline, and the store has "
					  "no snapshot of it from before the target";
		p->saved.must_ask = true;
	}
	return 0;
}

/* Whether it is another cluster that runs on the nodes now, by the uid of kube-system. */
static bool is_other_cluster(const struct base *one, const struct base *other)
{
	scoped(arena) struct arena *arena = arena_new();
	struct side_effects a, b;
	struct err ignored = ERR_INIT;

	return !side_effects_read(&one->map, arena, &a, &ignored) &&
	       !side_effects_read(&other->map, arena, &b, &ignored) && a.uid[0] && b.uid[0] &&
	       strcmp(a.uid, b.uid) != 0;
}

/* The snapshot that ends a restore must be named and encrypted like those in the store. */
static void keep_store(const struct snapshot *saved, struct snapshot *out)
{
	if (!saved->has_metadata)
		return;
	out->location = arena_strdup(out->arena, saved->location);
	out->metadata.cluster.name = arena_strdup(out->arena, saved->metadata.cluster.name);
	out->metadata.stored.encryption =
		arena_strdup(out->arena, saved->metadata.stored.encryption);
}

/*
 * Takes the newest database of the members if the snapshot and the WAL do not reach it.  A snapshot
 * that was named stands for its own timeline.  A file that turns out damaged makes way for the next.
 */
static int find_survivor(struct pitr *p, struct err *err)
{
	struct base *saved = &p->saved, *survived = &p->survived;
	const uint64_t id = saved->snapshot.metadata.cluster.id;
	bool damaged[CLUSTER_MEMBERS_MAX] = { false };
	uint64_t revision;
	size_t member;

	while ((revision = member_database_newest(p->cluster, damaged, &member))) {
		const uint64_t its_id = p->cluster->found[member].cluster_id;
		struct err why = ERR_INIT;
		if (id && its_id && id != its_id ? pitr_is_named(p)
						 : revision <= saved->recovery.found.revision)
			return 0;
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
		log_warning("the database of %s is of no use: %s", p->cluster->nodes[member].name,
			    why.text);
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
	m->lacks = arena_printf(base->snapshot.arena,
				"snapshot %s is of another timeline than the nodes' data, and may "
				"be later; if so, name it",
				newest->name);
	base->must_ask = true;
	if (!m->found.time_ms)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the nodes' data ends before snapshot %s was taken, which is of another timeline",
		newest->name);
	return err_hint(err, "name the snapshot to go on from: %s --at last", newest->name);
}

int pitr_plan(struct pitr *p, const struct discovery *cluster, struct err *err)
{
	const struct snapshot *named = pitr_is_named(p) ? &p->saved.snapshot : NULL;
	const bool from_store = p->sources.candidates.first != NULL;
	struct err why = ERR_INIT;

	p->cluster = cluster;
	if ((named ? named->has_metadata : from_store) &&
	    sources_list_archive(&p->sources, named, &why))
		log_warning("%s", why.text);
	sources_open_nodes(&p->sources, cluster);
	if ((named && find_from_saved(p, err)) || (from_store && find_from_store(p, err)) ||
	    (cluster && wants_the_present(p) && find_survivor(p, err)))
		return -1;
	p->base = p->survived.snapshot.arena ? &p->survived : &p->saved;
	if (p->base->snapshot.arena)
		return check_newest(p, p->base, err);
	if (p->no_snapshot.code) {
		*err = p->no_snapshot;
		return -1;
	}
	err_set(err, ERR_UNSAFE, "no member has a database of this cluster left");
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
	struct err ignored = ERR_INIT;
	struct wal_span span;
	struct wal_entry entry;
	size_t member;

	if (member_database_newest(d, damaged, &member) > snapshot->file.info.revision &&
	    (!id || !d->found[member].cluster_id || id == d->found[member].cluster_id))
		return true;
	if (snapshot->has_metadata && !sources_list_archive(&p->sources, snapshot, &ignored) &&
	    wal_archive_span(&p->sources.archive, &snapshot->metadata, &span))
		return true;
	sources_open_nodes(&p->sources, d);
	if (base_read(snapshot, base, &ignored) ||
	    wal_joined_follow(p->sources.wal, &base->db, &base->info, id, &ignored))
		return false;
	while (wal_joined_next(p->sources.wal, &entry, &ignored) > 0)
		if (wal_entry_writes(&entry, is_any_write, NULL))
			return true;
	return false;
}
