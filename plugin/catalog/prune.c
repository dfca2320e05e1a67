#include "plugin/catalog/prune.h"

#include "kube/key_names.h"
#include "pitr/prune_wal.h"
#include "store/clusters.h"
#include "store/signers.h"
#include "store/stored_keys.h"

static int read_rules(const struct prune_settings *settings, struct retention_rules *rules,
		      struct err *err)
{
	const struct {
		const char *name, *text;
		int *out;
	} counts[] = { { "last", settings->last, &rules->last },
		       { "hourly", settings->hourly, &rules->hourly },
		       { "daily", settings->daily, &rules->daily },
		       { "weekly", settings->weekly, &rules->weekly },
		       { "monthly", settings->monthly, &rules->monthly },
		       { "yearly", settings->yearly, &rules->yearly } };

	*rules = (struct retention_rules){ .tags = settings->tags.items,
					   .tag_count = settings->tags.count,
					   .force = settings->force };
	for (size_t i = 0; i < LENGTH(counts); i++)
		if (counts[i].text && retention_count_parse(counts[i].text, counts[i].out, err))
			return err_in(err, "--keep-%s", counts[i].name);
	if (settings->within && retention_span_parse(settings->within, &rules->within, err))
		return err_in(err, "--keep-within");
	return 0;
}

/* This snapshot decides which cluster is pruned.  Falls back to the newest without a UID. */
static size_t newest_with_uid(const struct catalog *catalog)
{
	const struct catalog_entry *entries = catalog->entries;
	size_t count = catalog->count, found = count;

	for (size_t i = 0; i < count; i++) {
		if (entries[i].dated_in_future)
			continue;
		if (entries[i].metadata.cluster_uid)
			return i;
		found = found == count ? i : found;
	}
	return found == count ? 0 : found;
}

static int err_several_clusters(const struct metadata *one, const struct metadata *other,
				struct err *err)
{
	char labels[2][CLUSTERS_ID];

	err_set(err, ERR_UNSAFE,
		"the store has snapshots of several clusters: \"%.100s\" (%.40s) and \"%.100s\" "
		"(%.40s)",
		one->cluster.name, clusters_label(one, labels[0]), other->cluster.name,
		clusters_label(other, labels[1]));
	return err_hint(err,
			"choose one with --cluster NAME or ID; if this is one cluster with a new "
			"etcd CA, add --force; to avoid this, give each cluster its own prefix");
}

/*
 * A copy restored elsewhere keeps the UID but has a different CA and etcd id.  A cluster that got a
 * new CA can look the same.
 */
static bool may_be_copy(const struct metadata *a, const struct metadata *b)
{
	const char *one = a->cluster.ca_fingerprint, *other = b->cluster.ca_fingerprint;

	return a->cluster.id != b->cluster.id && one && other && strcmp(one, other) != 0;
}

/* Reduces the catalog to one cluster.  A snapshot of an unknown cluster is never pruned. */
static int choose_cluster(const struct prune_settings *settings, struct catalog *catalog,
			  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const size_t *first = clusters_group(arena, catalog);
	struct catalog_entry *entries = catalog->entries;
	size_t count = catalog->count, own = count ? first[newest_with_uid(catalog)] : 0;

	for (size_t i = 0; i < count; i++)
		if ((first[i] != own &&
		     clusters_differ(&entries[own].metadata, &entries[i].metadata)) ||
		    (first[i] == own && !settings->force &&
		     may_be_copy(&entries[own].metadata, &entries[i].metadata)))
			return err_several_clusters(&entries[own].metadata, &entries[i].metadata,
						    err);
	catalog->count = 0;
	for (size_t i = 0; i < count; i++) {
		if (first[i] == own) {
			entries[catalog->count++] = entries[i];
			continue;
		}
		print_warning("%s is skipped: its cluster is unknown (the metadata has no UID, and "
			      "a different cluster name or etcd id)",
			      entries[i].name);
	}
	return 0;
}

static void keep_complete(const char *cluster, struct catalog *catalog)
{
	size_t kept = 0;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (!clusters_selects(cluster, entry))
			continue;
		if (entry->state != CATALOG_OK)
			print_warning("%s is skipped: %s", entry->name, entry->error);
		else
			catalog->entries[kept++] = *entry;
	}
	catalog->count = kept;
}

/*
 * Only a save knows which CA is the cluster's.  Otherwise the newest snapshot may be forged, and
 * then it must push out none but those of its own CA.
 */
static void distrust_other_signers(struct catalog *catalog, const char *saved)
{
	const char *newest = NULL, *own = NULL;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (!newest && !entry->dated_in_future)
			newest = entry->metadata.signer.ca;
		if (text_same(entry->name, saved))
			own = entry->metadata.signer.ca;
	}
	signers_distrust(catalog, own ? own : newest, own != NULL);
}

/* Whether `object` (may be NULL) is one of the entry's own. */
static bool has_object(const struct catalog_entry *entry, const char *object)
{
	const size_t len = strlen(entry->name);

	return object && strncmp(object, entry->name, len) == 0 &&
	       (text_same(object, entry->object) || text_same(object + len, ".json") ||
		text_same(object, entry->metadata.control_plane_files.name));
}

/* NAME.db.json may name the objects of NAME.json: removing the one would destroy the other. */
static void distrust_shared_objects(struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->count; i++) {
		struct catalog_entry *entry = &catalog->entries[i];
		for (size_t k = 0; k < catalog->count && entry->state == CATALOG_OK; k++) {
			const struct catalog_entry *other = &catalog->entries[k];
			if (k == i ||
			    (!has_object(other, entry->object) &&
			     !has_object(other, entry->metadata.control_plane_files.name)))
				continue;
			entry->state = CATALOG_UNTRUSTED;
			entry->error = "another snapshot has the same object";
		}
	}
}

int prune_choose(const struct prune_settings *settings, struct catalog *catalog,
		 const char *cluster, const char *saved, struct err *err)
{
	distrust_shared_objects(catalog);
	keep_complete(cluster, catalog);
	if (choose_cluster(settings, catalog, err))
		return -1;
	distrust_other_signers(catalog, saved);
	keep_complete(cluster, catalog);
	return 0;
}

/* Sets *out to `room`, or to NULL if the WAL goes back to the oldest snapshot that is kept. */
static int read_wal_span(const struct prune_settings *settings, struct retention_span *room,
			 const struct retention_span **out, struct err *err)
{
	*out = text_same(settings->wal, "-1") ? NULL : room;
	if (*out &&
	    retention_span_parse(settings->wal ? settings->wal : KEEP_WAL_DEFAULT, room, err))
		return err_in(err, "--keep-wal");
	return 0;
}

bool prune_has_rules(const struct prune_settings *keep)
{
	return keep->last || keep->hourly || keep->daily || keep->weekly || keep->monthly ||
	       keep->yearly || keep->within || keep->wal || keep->tags.count;
}

int prune_check(const struct prune_settings *settings, struct err *err)
{
	const struct catalog nothing = { .count = 0 };
	struct retention_verdict none;
	struct retention_span span;
	const struct retention_span *keep_wal;

	if (read_wal_span(settings, &span, &keep_wal, err))
		return -1;
	return prune_decide(settings, &nothing, &none, err);
}

/* `keys` may be NULL.  Returns whether it would have been removed. */
static bool keep_for(const struct catalog *catalog, const struct catalog_entry *keys,
		     const char *what, const char *name, struct retention_verdict *verdicts)
{
	struct retention_verdict *verdict = keys ? &verdicts[keys - catalog->entries] : NULL;

	if (!verdict || verdict->keep)
		return false;
	snprintf(verdict->reasons, sizeof(verdict->reasons), "has %s for %s", what, name);
	verdict->keep = true;
	return true;
}

/* Returns whether that has kept one more snapshot. */
static bool keep_keys_of(const struct catalog *catalog, const struct catalog_entry *entry,
			 struct retention_verdict *verdicts)
{
	const struct metadata *r = &entry->metadata;
	const char *needed = r->needed_keys;
	bool more = !r->control_plane_files.name &&
		    keep_for(catalog, stored_keys_find(catalog, r, NULL), "the keys", entry->name,
			     verdicts);

	for (char key[KEY_NAME_SIZE]; key_names_next(&needed, key);)
		if (!key_names_has(r->saved_keys, key))
			more |= keep_for(catalog, stored_keys_find_named(catalog, r, key), key,
					 entry->name, verdicts);
	return more;
}

/*
 * A snapshot stays for as long as its control plane's files count for one that is kept, or are the
 * last with an encryption key that a kept one needs.  It may be newer than that one, and need keys
 * itself.
 */
static void keep_keys(const struct catalog *catalog, struct retention_verdict *verdicts)
{
	for (bool more = true; more;) {
		more = false;
		for (size_t i = 0; i < catalog->count; i++)
			if (verdicts[i].keep)
				more |= keep_keys_of(catalog, &catalog->entries[i], verdicts);
	}
}

int prune_decide(const struct prune_settings *settings, const struct catalog *catalog,
		 struct retention_verdict *verdicts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct retention_entry *entries = arena_alloc(arena, catalog->count * sizeof(*entries));
	struct retention_rules rules;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		const struct metadata *r = &entry->metadata;
		entries[i] = (struct retention_entry){ .name = entry->name,
						       .taken_at = r->taken_at,
						       .etcd_id = r->cluster.id,
						       .revision = r->revision,
						       .size = r->db_size,
						       .in_use = r->db_in_use,
						       .verified = !r->degraded,
						       .dated_in_future = entry->dated_in_future,
						       .drilled = entry->drilled,
						       .maybe_drilled = entry->report_error,
						       .group = r->set,
						       .tags = r->tags };
	}
	if (read_rules(settings, &rules, err) ||
	    retention_decide(&rules, entries, catalog->count, verdicts, err))
		return -1;
	keep_keys(catalog, verdicts);
	return 0;
}

/* The newest that is neither degraded nor dated in the future; else the newest degraded one. */
static const struct catalog_entry *newest_good(const struct catalog *catalog)
{
	const struct catalog_entry *newest = NULL;

	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (!entry->dated_in_future && !entry->metadata.degraded)
			return entry;
		newest = newest || entry->dated_in_future ? newest : entry;
	}
	return newest;
}

/* If the newest is damaged, the older ones are all there is: then nothing may be removed. */
static int check_newest(struct store *store, const struct catalog_entry *newest,
			const char *const proved[], struct err *err)
{
	const struct metadata *r = &newest->metadata;

	for (size_t i = 0; proved && proved[i]; i++)
		if (strcmp(proved[i], newest->name) == 0)
			return 0;
	const char *object = newest->object;
	int failed =
		store_check_hash(store, object, r->stored.name ? r->stored.sha256 : r->sha256, err);
	if (!failed && r->control_plane_files.name) {
		object = r->control_plane_files.name;
		failed = store_check_hash(store, object, r->control_plane_files.sha256, err);
	}
	if (!failed)
		return 0;
	err_in(err, "%s", object);
	if (err->code != ERR_CORRUPT)
		return err_in(err, "cannot check the newest snapshot, so nothing was removed");
	err_in(err, "the newest snapshot, %s, is damaged", newest->name);
	return err_hint(err, "nothing was removed; take a new snapshot first");
}

static int print_verdicts(const struct prune_settings *settings, const struct catalog *catalog,
			  const struct retention_verdict *verdicts, struct err *err)
{
	static const struct column columns[] = { { "NAME", .key = "name" },
						 { "TIME", .key = "takenAt" },
						 { "ACTION", .key = "action", .keep = true },
						 { "REASONS", .key = "reasons" },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < catalog->count; i++) {
		struct tree *row = tree_map(arena);
		if (settings->print->output == OUTPUT_NAME && verdicts[i].keep)
			continue;
		tree_set_string(arena, row, "name", catalog->entries[i].name);
		tree_set_string(arena, row, "takenAt",
				TIME_TEXT(catalog->entries[i].metadata.taken_at));
		tree_set_string(arena, row, "action", verdicts[i].keep ? "keep" : "remove");
		tree_set_string(arena, row, "reasons", verdicts[i].reasons);
		tree_add(list, row);
	}
	return print_items("PruneList", list, columns, settings->print, err);
}

/* The metadata goes first, so that a half-removed snapshot is not listed. */
static int remove_snapshots(struct store *store, const struct catalog *catalog,
			    const struct retention_verdict *verdicts, struct err *err)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		scoped(mem) char *metadata = mem_printf("%s.json", entry->name);
		scoped(mem) char *report = mem_printf("%s" DRILL_REPORT_ENDING, entry->name);
		const char *files = entry->metadata.control_plane_files.name;
		if (!verdicts[i].keep && (store_remove(store, metadata, err) ||
					  store_remove(store, entry->object, err) ||
					  (files && store_remove(store, files, err)) ||
					  (entry->has_report && store_remove(store, report, err))))
			return err_in(err, "%s", entry->name);
	}
	return 0;
}

/*
 * When the snapshots were taken whose metadata cannot be read, by their names.  A 0 ends the list.
 */
static const uint64_t *unread_times(const struct catalog *catalog)
{
	uint64_t *times = arena_alloc(catalog->arena, (catalog->count + 1) * sizeof(*times));
	uint64_t taken_at;

	for (size_t i = 0, count = 0; i < catalog->count; i++)
		if (catalog->entries[i].state == CATALOG_UNREAD &&
		    catalog_name_cluster(catalog->entries[i].name, &taken_at))
			times[count++] = taken_at;
	return times;
}

int prune_store(const struct prune_settings *settings, struct store *store, const char *cluster,
		const char *const proved[], struct err *err)
{
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	scoped(wal_archive) struct wal_archive wal = { .count = 0 };
	struct retention_span span = { 0 };
	const struct retention_span *keep_wal;

	if (read_wal_span(settings, &span, &keep_wal, err) || catalog_read(store, &catalog, err) ||
	    wal_archive_list(store, &wal, err))
		return -1;
	const uint64_t *unread = unread_times(&catalog);
	if (prune_choose(settings, &catalog, cluster, proved ? proved[0] : NULL, err))
		return -1;
	struct retention_verdict *verdicts =
		arena_alloc(catalog.arena, (catalog.count + 1) * sizeof(*verdicts));
	if (prune_decide(settings, &catalog, verdicts, err))
		return -1;
	if (keep_wal) {
		prune_wal_keep_bases(&wal, &catalog, keep_wal, verdicts);
		keep_keys(&catalog, verdicts);
	}
	bool *goes = arena_alloc(catalog.arena, wal.count + 1);
	size_t segments = prune_wal_decide(&wal, &catalog, keep_wal, verdicts, goes);
	for (; *unread; unread++)
		segments -= prune_wal_keep_unread(&wal, &catalog, keep_wal, *unread, goes);
	segments += prune_wal_find_all_merged(&wal, &catalog, goes);
	bool removes = segments > 0;
	for (size_t i = 0; i < catalog.count; i++)
		removes |= !verdicts[i].keep;
	/* `save --prune -o json` has printed its own document */
	if ((!proved || settings->print->output == OUTPUT_TABLE ||
	     settings->print->output == OUTPUT_WIDE) &&
	    print_verdicts(settings, &catalog, verdicts, err))
		return -1;
	if (wal.count && !settings->print->quiet)
		print_notice("Of etcd's WAL, %zu segments stay and %zu go.", wal.count - segments,
			     segments);
	if (!removes || settings->dry_run)
		return 0;
	if (check_newest(store, newest_good(&catalog), proved, err) ||
	    prune_wal_remove(&wal, goes, SIZE_MAX, err) < 0)
		return -1;
	return remove_snapshots(store, &catalog, verdicts, err);
}
