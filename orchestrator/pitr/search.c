#include "pitr/search.h"

#include "cluster/database_files.h"
#include "kube/side_effects.h"
#include "pitr/base_snapshot.h"
#include "pitr/cluster_wal.h"
#include "wal/request.h"

#include <stdio.h>
#include <stdlib.h>

enum { DAY_MS = 24 * 3600 * 1000 };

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

struct search *search_new(const struct snapshot_settings *settings)
{
	struct search *s = mem_zalloc(sizeof(*s));
	const uint64_t timeout_ms = settings->discover ? settings->discover->timeout_ms : 0;

	s->settings = settings;
	s->deadline = deadline_in(timeout_ms ? timeout_ms : DAY_MS);
	s->saved.snapshot.file.fd = s->survived.snapshot.file.fd = -1;
	return s;
}

void search_scoped(struct search **search)
{
	struct search *s = *search;

	wal_joined_free(s->wal);
	wal_archive_release(&s->archive);
	store_close(s->store);
	discovery_release(&s->discovery);
	base_release(&s->saved);
	base_release(&s->survived);
	free(s);
}

/* Whether a member's database may serve. */
static bool wants_the_present(const struct search *s)
{
	return s->target.kind == TARGET_LAST && s->nodes && !s->settings->backups_only;
}

/* The store may be all that is left, so only Ctrl-C is an error. */
static int find_nodes(struct search *s, const struct metadata *inventory, struct err *err)
{
	s->discovery.allow_failed_nodes = s->discovery.use_earlier_nodes = true;
	if (s->settings->discover &&
	    !discover(s->settings->discover, inventory, &s->discovery, &s->no_nodes))
		s->nodes = &s->discovery;
	if (wants_the_present(s))
		base_snapshot_survey(s->nodes);
	if (s->no_nodes.code != ERR_CANCELLED)
		return 0;
	*err = s->no_nodes;
	return -1;
}

static int open_saved(struct search *s, const char *name, struct err *err)
{
	struct snapshot_settings plain = *s->settings;

	plain.at = NULL;
	return snapshot_open_known(&plain, name, &s->saved.snapshot, err);
}

/*
 * If the nodes have another timeline than `base`, `last` takes a base of theirs.  A time may lie in
 * either, so try_present_timeline() comes back to that one.
 */
static const struct catalog_entry *heed_timeline(struct search *s, const struct catalog *catalog,
						 const struct catalog_entry *base)
{
	const bool by_time = s->target.kind == TARGET_TIME && s->nodes;
	const uint64_t present =
		by_time || wants_the_present(s) ? base_snapshot_timeline(s->nodes) : 0;

	if (!present || present == base->metadata.cluster.id)
		return base;
	const struct catalog_entry *own = base_snapshot_older(catalog, base, s->target, present);
	snprintf(s->newest, sizeof(s->newest), "%s", base->name);
	if (by_time) {
		snprintf(s->present, sizeof(s->present), "%s", own ? own->name : "");
		return base;
	}
	s->newest_at = base->metadata.taken_at;
	s->newest_revision = base->metadata.revision;
	return own ? own : base;
}

/* The metadata may name the nodes, and they tell which timeline is the present one. */
static int open_from_store(struct search *s, struct err *err)
{
	const struct store_options *options = s->settings->store;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	scoped(store) struct store *store = NULL;

	if (store_options_open(options, options->from, -1, &store, err) ||
	    catalog_read(store, &catalog, err))
		return -1;
	const struct catalog_entry *base =
		base_snapshot_choose(s->settings, &catalog, s->target, err);
	if (!base || find_nodes(s, &base->metadata, err))
		return -1;
	base = heed_timeline(s, &catalog, base);
	if (!s->settings->quiet)
		log_progress("reading %s", base->name);
	return open_saved(s, base->name, err);
}

/* A store that is away, empty or damaged must not keep anybody from a database that has survived. */
static int go_on_without_store(struct search *s, struct err *err)
{
	if (err->code != ERR_STORE && err->code != ERR_SSH && err->code != ERR_TIMEOUT &&
	    err->code != ERR_CORRUPT)
		return -1;
	log_warning("%s; looking for a member's database", err->text);
	s->no_snapshot = *err;
	*err = ERR_INIT;
	base_release(&s->saved);
	return s->nodes || s->no_nodes.code ? 0 : find_nodes(s, NULL, err);
}

/* Finds the nodes, and opens the snapshot if there is any. */
static int open_start(struct search *s, const char *name, struct err *err)
{
	const struct snapshot *saved = &s->saved.snapshot;

	if (name && strcmp(name, "latest") != 0)
		return open_saved(s, name, err)
			       ? -1
			       : find_nodes(s, saved->has_metadata ? &saved->metadata : NULL, err);
	const bool database_will_do = s->target.kind == TARGET_LAST && !name &&
				      s->settings->discover && !s->settings->backups_only;
	if (s->settings->store->from && !open_from_store(s, err))
		return 0;
	if (s->settings->store->from)
		return database_will_do ? go_on_without_store(s, err) : -1;
	if (database_will_do)
		return find_nodes(s, NULL, err);
	return err_set(err, ERR_USAGE,
		       "--at needs a snapshot from before that point in time: name one, or add "
		       "--from URL");
}

static int list_archive(const struct snapshot_settings *settings, const struct snapshot *snapshot,
			struct store **store, struct wal_archive *out, struct err *err)
{
	const bool has_url = strstr(snapshot->location, "://") || !settings->store->from;
	const char *url = has_url ? snapshot->location : settings->store->from;

	return store_options_open(settings->store, url, -1, store, err) ||
			       wal_archive_list(*store, out, err)
		       ? err_in(err, "the log in %s", url)
		       : 0;
}

static int open_log(struct search *s, struct err *err)
{
	const struct snapshot *saved = &s->saved.snapshot;
	struct err why = ERR_INIT;

	s->decoder = (struct decoder_settings){ &s->settings->keys->identities,
						&s->settings->keys->passphrase, MEMORY_MAX };
	if (saved->has_metadata && list_archive(s->settings, saved, &s->store, &s->archive, &why))
		log_warning("%s", why.text);
	if (s->no_nodes.code && !s->archive.count && s->target.kind != TARGET_LAST) {
		*err = s->no_nodes;
		return err_in(err, "the WAL is only on the nodes");
	}
	if (s->no_nodes.code)
		log_warning("no node's WAL is read: %s", s->no_nodes.text);
	s->wal = cluster_wal_open(
		s->nodes,
		s->archive.count ? wal_archive_source(&s->archive, &saved->metadata, &s->decoder)
				 : NULL,
		saved->metadata.cluster.id);
	return 0;
}

int search_follow(struct search *s, const struct base *base, struct err *err)
{
	s->followed = base;
	return wal_joined_follow(s->wal, &base->db, &base->info, base->snapshot.metadata.cluster.id,
				 err);
}

int base_read(const struct snapshot *snapshot, struct base *into, struct err *err)
{
	return bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &into->map, err) ||
			       etcd_db_read(&into->map, &into->db, &into->info, err)
		       ? err_in(err, "%s", snapshot->shown)
		       : 0;
}

/* Fills base->recovery point.  Without a WAL that goes on from it, that is the base itself. */
static int find_from(struct search *s, struct base *base, struct err *err)
{
	const struct snapshot *snapshot = &base->snapshot;
	const uint64_t taken_ms = snapshot->metadata.taken_at * 1000;
	struct recovery_point *found = &base->recovery.found;
	struct err why = ERR_INIT;

	if (snapshot->has_metadata && !base_snapshot_is_before(&snapshot->metadata, s->target))
		return err_set(err, ERR_USAGE, "that point in time is before the snapshot");
	if (base_read(snapshot, base, err))
		return -1;
	base->recovery.base_has_alarms = base->info.alarms;
	if (!s->settings->quiet)
		log_progress("reading the WAL after %s", snapshot->shown);
	if (!search_follow(s, base, &why)) {
		base->timeline = wal_joined_cluster(s->wal);
		if (recovery_point_find(s->wal, &base->db, &base->info, taken_ms, s->target,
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
	if (s->target.kind != TARGET_REVISION || s->target.value != found->revision)
		base->recovery.lacks = arena_strdup(snapshot->arena, why.text);
	return 0;
}

static int start_over(struct search *s, const char *name, struct err *err)
{
	wal_joined_free(s->wal);
	wal_archive_release(&s->archive);
	store_close(s->store);
	base_release(&s->saved);
	s->wal = NULL;
	s->store = NULL;
	return open_saved(s, name, err) || open_log(s, err) ? -1 : find_from(s, &s->saved, err);
}

/*
 * After a rollback the newest snapshot is of a timeline that has ended.  The present one serves if
 * its recovery point is later.  If it is earlier, the present timeline was set aside at the wanted time.
 */
static int try_present_timeline(struct search *s, struct err *err)
{
	const uint64_t reached = s->saved.recovery.found.time_ms;

	if (!s->present[0] || !s->saved.recovery.lacks)
		return 0;
	if (start_over(s, s->present, err))
		return -1;
	return s->saved.recovery.found.time_ms > reached ? 0 : start_over(s, s->newest, err);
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
static int find_survivor(struct search *s, bool named, struct err *err)
{
	struct base *saved = &s->saved, *survived = &s->survived;
	const uint64_t id = saved->snapshot.metadata.cluster.id;
	uint64_t revision;
	size_t member;

	while ((revision = base_snapshot_member(s->nodes, &member))) {
		const uint64_t its_id = s->nodes->found[member].cluster_id;
		struct err why = ERR_INIT;
		if (id && its_id && id != its_id ? named
						 : revision <= saved->recovery.found.revision)
			return 0;
		if (!base_snapshot_copy(s->nodes, member, s->deadline, s->settings->quiet,
					&survived->snapshot, &why) &&
		    !find_from(s, survived, &why)) {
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
		log_warning("the database of %s is of no use: %s", s->nodes->nodes[member].name,
			    why.text);
		s->nodes->found[member].file_fault = "it is damaged";
		s->nodes->found[member].file_revision = 0;
		base_release(survived);
	}
	if (saved->recovery.lacks) /* somebody may have left a later copy */
		database_files_print(s->nodes, s->settings->discover->nodes);
	/* the WAL of a timeline that a restore has ended is complete, but not the last */
	const uint64_t present = base_snapshot_timeline(s->nodes);
	if (!named && id && present && present != id) {
		saved->recovery.lacks = "the nodes have the WAL of a later timeline, but neither a "
					"snapshot nor a database of it";
		saved->must_ask = true;
	}
	return 0;
}

/*
 * The nodes have lower revisions than the newest snapshot after a rollback.  So has a node that a
 * restore has left out, and only the time tells the two apart.
 */
static int check_newest(const struct search *s, struct base *base, struct err *err)
{
	struct recovery *m = &base->recovery;

	if (s->no_snapshot.code && !m->lacks)
		m->lacks = "no snapshot was read, and the store may have a later one";
	if (m->found.revision >= s->newest_revision || m->found.time_ms / 1000 >= s->newest_at)
		return 0;
	m->lacks = arena_printf(base->snapshot.arena,
				"snapshot %s is of another timeline than the nodes' data, and may "
				"be later; if so, name it",
				s->newest);
	base->must_ask = true;
	if (!m->found.time_ms)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the nodes' data ends before snapshot %s was taken, which is of another timeline",
		s->newest);
	return err_hint(err, "name the snapshot to go on from: %s --at last", s->newest);
}

struct base *search_run(struct search *s, const char *name, struct err *err)
{
	if (open_start(s, name, err) || open_log(s, err) ||
	    (s->saved.snapshot.arena && find_from(s, &s->saved, err)) ||
	    try_present_timeline(s, err) ||
	    (wants_the_present(s) && find_survivor(s, name && strcmp(name, "latest") != 0, err)))
		return NULL;
	struct base *base = s->survived.snapshot.arena ? &s->survived : &s->saved;
	if (base->snapshot.arena)
		return check_newest(s, base, err) ? NULL : base;
	if (s->nodes)
		database_files_print(s->nodes, s->settings->discover->nodes);
	if (s->no_snapshot.code || !s->nodes) {
		*err = s->no_snapshot.code ? s->no_snapshot : s->no_nodes;
		return NULL;
	}
	err_set(err, ERR_UNSAFE, "no member has a database of this cluster left");
	err_hint(err, "name a snapshot, or add --from URL: the members' WALs may go on from it");
	return NULL;
}

static bool is_any_write(void *arg, const struct wal_write *write)
{
	(void)arg;
	(void)write;
	return true;
}

bool pitr_has_later_changes(const struct snapshot_settings *settings,
			    const struct snapshot *snapshot, struct discovery *d)
{
	scoped(search) struct search *s = search_new(settings);
	const uint64_t id = snapshot->metadata.cluster.id;
	struct base *base = &s->saved;
	struct err ignored = ERR_INIT;
	struct wal_span span;
	struct wal_entry entry;
	size_t member;

	base_snapshot_survey(d);
	if (base_snapshot_member(d, &member) > snapshot->file.info.revision &&
	    (!id || !d->found[member].cluster_id || id == d->found[member].cluster_id))
		return true;
	if (snapshot->has_metadata &&
	    !list_archive(settings, snapshot, &s->store, &s->archive, &ignored) &&
	    wal_archive_span(&s->archive, &snapshot->metadata, &span))
		return true;
	s->wal = cluster_wal_open(d, NULL, 0);
	if (base_read(snapshot, base, &ignored) ||
	    wal_joined_follow(s->wal, &base->db, &base->info, id, &ignored))
		return false;
	while (wal_joined_next(s->wal, &entry, &ignored) > 0)
		if (wal_entry_writes(&entry, is_any_write, NULL))
			return true;
	return false;
}
