#include "plugin/history/history.h"

#include "pitr/cluster_wal.h"
#include "pitr/wal_archive.h"
#include "store/clusters.h"
#include "store/latest_snapshot.h"
#include "wal/lease_clock.h"

#include <stdlib.h>

struct reading {
	const struct snapshot_settings *settings;
	const struct change_filter *filter;
	struct history *out;
	struct decoder_settings keys;
	struct store *store;
	struct catalog catalog;
	struct wal_archive archive;
	struct wal_joined *wal;
	struct lease_clock clock;

	struct wal_applier *from_base; /* NULL: there is no base */
	uint64_t base_index;
};

static void reading_scoped(struct reading **reading)
{
	struct reading *r = *reading;

	wal_applier_free(r->from_base);
	wal_joined_free(r->wal);
	wal_archive_release(&r->archive);
	catalog_release(&r->catalog);
	store_close(r->store);
	free(r);
}

/* The newest snapshot of a timeline that was taken by then, or else its oldest; NULL: it has none. */
static const struct catalog_entry *snapshot_at(const struct catalog *catalog, uint64_t cluster_id,
					       uint64_t ms)
{
	const struct catalog_entry *best = NULL;

	for (const struct catalog_entry *e = catalog->entries;
	     e < catalog->entries + catalog->count; e++)
		if (e->state == CATALOG_OK && e->metadata.cluster.id == cluster_id &&
		    (!best || best->metadata.taken_at * 1000 > ms))
			best = e;
	return best;
}

/* The nodes' timeline; without nodes that of `latest`; an earlier one if --until lies in it. */
static int choose_timeline(struct reading *r, uint64_t *id, struct err *err)
{
	const struct store_options *store = r->settings->store;
	const struct catalog_entry *own = snapshot_at(&r->catalog, *id, UINT64_MAX);
	const struct catalog_entry *end = r->catalog.entries + r->catalog.count;

	if (!*id) {
		const char *latest = latest_snapshot_name(
			r->store, store->from, store->cluster_name, false, r->out->arena, err);
		if (!latest)
			return err_in(err, "%s", store->from);
		for (const struct catalog_entry *e = r->catalog.entries; e < end; e++)
			own = text_same(e->name, latest) ? e : own;
		*id = own ? own->metadata.cluster.id : 0;
	}
	for (const struct catalog_entry *e = r->catalog.entries; own && e < end; e++)
		if (e->state == CATALOG_OK && e->metadata.taken_at * 1000 <= r->filter->until_ms &&
		    clusters_same(&e->metadata, &own->metadata)) {
			*id = e->metadata.cluster.id;
			break;
		}
	return 0;
}

/* Its keys go into r->from_base, so the snapshot is open only meanwhile. */
static int start_from(struct reading *r, const char *name, struct err *err)
{
	scoped(snapshot) struct snapshot snapshot = { .file.fd = -1 };
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info;

	if (snapshot_open(r->settings, name, &snapshot, err))
		return -1;
	if (bolt_map_open(snapshot.file.fd, snapshot.file.db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) ||
	    wal_joined_follow(r->wal, &db, &info, snapshot.metadata.cluster.id, err) ||
	    !(r->from_base = wal_applier_new(&db, &info, err)))
		return err_in(err, "%s", snapshot.shown);
	r->base_index = info.consistent_index;
	r->clock.prefix = arena_strdup(r->out->arena, db.prefix);
	r->out->base = arena_strdup(r->out->arena, snapshot.shown);
	if (!snapshot.metadata.taken_at || snapshot.metadata.taken_at * 1000 > r->filter->since_ms)
		wal_joined_seek(r->wal, 0);
	return 0;
}

/* The series of this snapshot, and those that began after gaps in its timeline. */
static void add_archive(struct reading *r, const struct catalog_entry *base)
{
	const struct wal_segment *series, *added = NULL;

	for (const struct catalog_entry *e = r->catalog.entries; e <= base; e++)
		if (e->state == CATALOG_OK && e->metadata.cluster.id == base->metadata.cluster.id &&
		    wal_archive_chain(&r->archive, &e->metadata, &series) && series != added) {
			wal_joined_add(r->wal,
				       wal_archive_source(&r->archive, &e->metadata, &r->keys),
				       e->metadata.cluster.id);
			added = series;
		}
}

/* Tries the snapshot before --since, then the newest: the nodes keep only some hours of WAL. */
static int start_from_store(struct reading *r, const char *name, struct err *err)
{
	const struct store_options *store = r->settings->store;
	const uint64_t times[] = { r->filter->since_ms,
				   r->filter->until_ms ? r->filter->until_ms : UINT64_MAX };
	const struct catalog_entry *tried = NULL;
	uint64_t id = wal_joined_cluster(r->wal);

	if (store_options_open(store, store->from, -1, &r->store, err) ||
	    catalog_read(r->store, &r->catalog, err) ||
	    wal_archive_list(r->store, &r->archive, err))
		return -1;
	for (size_t i = 0; name && i < r->catalog.count; i++)
		if (r->catalog.entries[i].state == CATALOG_OK &&
		    text_same(r->catalog.entries[i].name, name))
			add_archive(r, &r->catalog.entries[i]);
	if (name)
		return start_from(r, name, err);
	if (choose_timeline(r, &id, err))
		return -1;
	for (size_t i = 0; i < 2 && !r->from_base; i++) {
		const struct catalog_entry *base = snapshot_at(&r->catalog, id, times[i]);
		struct err why = ERR_INIT;
		if (!base || base == tried)
			continue;
		if (!tried)
			add_archive(r, base);
		tried = base;
		if (start_from(r, base->name, &why))
			print_warning("%s", why.text);
	}
	if (!r->from_base)
		wal_joined_choose(r->wal, id);
	return 0;
}

static void add_change(void *arg, const struct wal_change *change)
{
	struct reading *r = arg;

	changes_add(r->out->changes, change, r->clock.now_ms);
}

/* Reads up to a gap, or the end.  1: it has stopped after --until. */
static int read_stretch(struct reading *r, struct err *err)
{
	scoped(wal_applier) struct wal_applier *applier = wal_applier_estimating();
	struct history *out = r->out;
	struct wal_entry entry;
	uint64_t last_stamp = r->clock.count;
	int got;

	while ((got = wal_joined_next(r->wal, &entry, err)) == 1) {
		if (r->from_base && entry.index == r->base_index + 1) {
			wal_applier_free(applier);
			applier = r->from_base;
			r->from_base = NULL;
		}
		if (lease_clock_read(&r->clock, &entry)) {
			out->to_ms = r->clock.now_ms;
			if (!out->from_ms || out->to_ms < out->from_ms)
				out->from_ms = out->to_ms;
		}
		wal_applier_apply(applier, &entry, add_change, r);
		out->entries++;
		/* a little further: a cascade takes time, and one clock may be ahead */
		if (!r->filter->until_ms || r->clock.now_ms <= r->filter->until_ms)
			last_stamp = r->clock.count;
		if (r->clock.count > last_stamp + LEASE_CLOCK_STAMPS && !r->clock.skew_ms)
			break;
	}
	out->doubt = out->doubt ? out->doubt : wal_applier_doubt(applier);
	out->skew_ms = r->clock.skew_ms;
	return got;
}

int history_read(struct discovery *d, const struct snapshot_settings *settings, const char *name,
		 const struct change_filter *filter, struct history *out, struct err *err)
{
	scoped(reading) struct reading *r = mem_zalloc(sizeof(*r));
	int got;

	*out = (struct history){ .arena = arena_new() };
	r->settings = settings;
	r->filter = filter;
	r->out = out;
	r->keys = (struct decoder_settings){ &settings->keys->identities,
					     &settings->keys->passphrase, MEMORY_MAX };
	r->clock.prefix = d ? discover_key_prefix(d) : OBJECT_PREFIX_DEFAULT;
	if (snapshot_keys_read(settings->keys, err))
		return -1;
	r->wal = cluster_wal_open(d, NULL, 0);
	wal_joined_choose(r->wal, 0);
	if (settings->store->from ? start_from_store(r, name, err)
				  : name && start_from(r, name, err))
		return -1;

	out->changes = changes_new(r->clock.prefix, filter);
	while (!(got = read_stretch(r, err))) {
		out->end = *wal_joined_end(r->wal);
		if (!out->end.resumes)
			break;
		out->gaps = arena_join_list(out->arena, out->gaps, "; ", out->end.why);
		wal_joined_seek(r->wal, out->end.resumes);
		out->end = (struct wal_end){ .kind = WAL_COMPLETE };
	}
	if (got < 0)
		return -1;
	if (out->entries || out->base)
		return 0;
	err_set(err, ERR_FILE, "no WAL of etcd can be read%s%s",
		out->end.kind == WAL_BROKEN ? ": " : "",
		out->end.kind == WAL_BROKEN ? out->end.why : "");
	if (filter->until_ms)
		err_hint(err,
			 "the WAL before a restore goes with the old data: try without --until");
	return err_because(err, CAUSE_MISSING);
}

void history_release(struct history *history)
{
	changes_free(history->changes);
	arena_free(history->arena);
	*history = (struct history){ 0 };
}
