#include "plugin/history/history.h"

#include "pitr/sources.h"
#include "wal/lease_clock.h"

struct reading {
	const struct change_filter *filter;
	struct history *out;
	uint64_t start_ms;
	struct sources sources;
	struct snapshot base;                     /* only its metadata, which the sources borrow */
	const struct catalog_entry *oldest_tried; /* the archive is read from there on */
	struct lease_clock clock;

	struct wal_applier *from_base; /* NULL: there is no base */
	uint64_t base_index;
};

static void reading_scoped(struct reading *r)
{
	wal_applier_free(r->from_base);
	sources_release(&r->sources);
	snapshot_release(&r->base);
}

/* Puts the keys of r->base into r->from_base. */
static int follow_base(struct reading *r, struct err *err)
{
	const struct snapshot *base = &r->base;
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info;

	if (bolt_map_open(base->file.fd, base->file.db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) ||
	    wal_joined_follow(r->sources.wal, &db, &info, base->metadata.cluster.id, err) ||
	    !(r->from_base = wal_applier_new(&db, &info, err)))
		return err_in(err, "%s", base->shown);
	r->out->suffix = sources_revision_suffix(&r->sources, base, r->out->arena);
	r->base_index = info.consistent_index;
	r->clock.prefix = arena_strdup(r->out->arena, db.prefix);
	r->out->changes = changes_new(db.prefix, r->filter);
	r->out->base = arena_strdup(r->out->arena, base->shown);
	if (!base->metadata.taken_at || base->metadata.taken_at * 1000 > r->start_ms)
		wal_joined_seek(r->sources.wal, 0);
	else
		r->out->start_ms = base->metadata.taken_at * 1000;
	return changes_add_base(r->out->changes, &db, err);
}

static int start_from(struct reading *r, const char *name, struct err *err)
{
	snapshot_release(&r->base);
	if (snapshot_open(r->sources.settings, name, &r->base, err))
		return -1;
	if (!r->sources.candidates.first) /* the user has named it */
		sources_use_archive(&r->sources, &r->base.metadata);
	if (follow_base(r, err))
		return -1;
	snapshot_file_close(&r->base.file);
	return 0;
}

/* If that snapshot is damaged, the one before it and more of the WAL give the same revisions. */
static void start_from_entry(struct reading *r, const struct catalog_entry *entry)
{
	struct base_candidates older = r->sources.candidates;

	while (entry) {
		struct err why = ERR_INIT;
		if (!r->oldest_tried || entry > r->oldest_tried) {
			r->oldest_tried = entry;
			sources_use_archive(&r->sources, &entry->metadata);
		}
		if (!start_from(r, entry->name, &why))
			return;
		print_warning("%s", why.text);
		if (why.code != ERR_CORRUPT)
			return;
		older.first = entry + 1;
		entry = base_snapshot_choose(older, (struct recovery_target){ TARGET_LAST, 0 },
					     entry->metadata.cluster.id);
	}
}

/* Tries the snapshot before --since, then the newest: the nodes keep only some hours of WAL. */
static int start_from_store(struct reading *r, struct err *err)
{
	const struct recovery_target since = { TARGET_TIME, r->start_ms },
				     until = { r->filter->until_ms ? TARGET_TIME : TARGET_LAST,
					       r->filter->until_ms };
	const uint64_t present = wal_joined_cluster(r->sources.wal);
	struct sources *s = &r->sources;
	struct err why = ERR_INIT;

	/* the nodes' WAL is of use even if a store that was read has no snapshot for it */
	if (sources_list_snapshots(s, present, &why) && (!present || !s->catalog_is_read)) {
		*err = why;
		return err_in(err, "%s", s->settings->store->from);
	}
	const uint64_t timeline = sources_choose_timeline(s, until, present);
	const struct catalog_entry *before = base_snapshot_choose(s->candidates, since, timeline);
	const struct catalog_entry *bases[] = {
		before ? before : base_snapshot_oldest(s->candidates, timeline),
		base_snapshot_choose(s->candidates, until, timeline)
	};
	for (size_t i = 0; i < 2 && !r->from_base; i++)
		if (!i || bases[1] != bases[0])
			start_from_entry(r, bases[i]);
	if (!r->from_base)
		wal_joined_choose(r->sources.wal, timeline);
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

	while ((got = wal_joined_next(r->sources.wal, &entry, err)) == 1) {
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
	if (wal_applier_lacks_write(applier))
		out->doubt = "the WAL lacks a write that etcd has applied";
	out->skew_ms = r->clock.skew_ms;
	return got;
}

static void find_earlier_timeline(const struct reading *r)
{
	const uint64_t timeline = r->base.metadata.cluster.id;
	const struct base_candidates all = r->sources.candidates;
	const struct catalog_entry *first = timeline ? base_snapshot_oldest(all, timeline) : NULL;
	uint64_t begins = first ? first->metadata.taken_at * 1000 : now_unix() * 1000;

	if (r->out->from_ms && r->out->from_ms < begins)
		begins = r->out->from_ms;
	if (begins > 1000 &&
	    base_snapshot_choose(all, (struct recovery_target){ TARGET_TIME, begins - 1000 }, 0))
		r->out->before_ms = begins - 1000;
}

static int read_all(struct reading *r, const struct discovery *d, const char *name,
		    struct wal_range store_first, struct err *err)
{
	const struct snapshot_settings *settings = r->sources.settings;
	const struct change_filter *filter = r->filter;
	struct history *out = r->out;
	int got;

	*out = (struct history){ .arena = arena_new(), .suffix = "" };
	if (snapshot_keys_read(settings->keys, err) ||
	    (settings->store->from && sources_list_archive(&r->sources, NULL, err)))
		return -1;
	sources_open_nodes(&r->sources, d);
	wal_joined_prefer_store(r->sources.wal, store_first);
	r->clock.prefix = r->sources.key_prefix;
	wal_joined_choose(r->sources.wal, 0);
	if (name ? start_from(r, name, err) : settings->store->from && start_from_store(r, err))
		return -1;

	r->clock.behind_ms = wal_joined_clocks(r->sources.wal)->behind_ms;
	if (!out->changes)
		out->changes = changes_new(r->clock.prefix, filter);
	while (!(got = read_stretch(r, err))) {
		out->end = *wal_joined_end(r->sources.wal);
		if (!out->end.resumes)
			break;
		out->gaps = arena_join_list(out->arena, out->gaps, "; ", out->end.why);
		wal_joined_seek(r->sources.wal, out->end.resumes);
		out->end = (struct wal_end){ .kind = WAL_COMPLETE };
	}
	if (got < 0)
		return -1;
	find_earlier_timeline(r);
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

int history_read(const struct discovery *d, const struct snapshot_settings *settings,
		 const char *name, const struct change_filter *filter, struct history *out,
		 struct err *err)
{
	const struct reading fresh = { filter, out,
				       filter->start_ms ? filter->start_ms : filter->since_ms,
				       .sources.settings = settings, .base.file.fd = -1 };
	scoped(reading) struct reading reading = fresh;

	if (read_all(&reading, d, name, (struct wal_range){ 0 }, err))
		return -1;
	/*
	 * Without Leases only the store tells the time, and only it has a timeline that was undone.
	 */
	if (!d || !reading.sources.archive.count ||
	    (reading.clock.count && !wal_joined_store_differs(reading.sources.wal)))
		return 0;
	reading_scoped(&reading);
	history_release(out);
	reading = fresh;
	return read_all(&reading, d, name, WAL_EVERYTHING, err);
}

void history_release(struct history *history)
{
	changes_free(history->changes);
	arena_free(history->arena);
	*history = (struct history){ 0 };
}
