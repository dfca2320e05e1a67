#include "store/catalog.h"

#include <stdlib.h>

enum {
	NAMES_GROW = 256,
	REFUSED_MS = 60 * 1000, /* total time we spend on refused reads before giving up */
};

/* All objects of the store, sorted by name. */
struct names {
	struct arena *arena;
	struct store_object *list;
	bool *claimed; /* per object: a metadata file refers to it, or might */
	size_t count, capacity;
};

static void names_scoped(struct names *names)
{
	free(names->list);
}

static int add_name(void *arg, const struct store_object *object, struct err *err)
{
	struct names *names = arg;

	(void)err;
	if (names->count == names->capacity) {
		names->capacity += NAMES_GROW + names->capacity / 2;
		names->list = mem_grow(names->list, names->capacity * sizeof(*names->list));
	}
	names->list[names->count] = *object;
	names->list[names->count++].name = arena_strdup(names->arena, object->name);
	return 0;
}

static int by_name(const void *a, const void *b)
{
	const struct store_object *one = a, *other = b;

	return strcmp(one->name, other->name);
}

static const struct store_object *find_name(const struct names *names, const char *name)
{
	const struct store_object wanted = { .name = name };

	return names->count ? bsearch(&wanted, names->list, names->count, sizeof(wanted), by_name)
			    : NULL;
}

static void claim_object(const struct names *names, const struct store_object *object)
{
	if (object)
		names->claimed[object - names->list] = true;
}

/*
 * An unreadable metadata NAME.json might refer to any "NAME.*", so none of those is a stray.  They
 * are adjacent in the sorted list.
 */
static void claim_neighbours(const struct names *names, size_t metadata)
{
	const char *name = names->list[metadata].name;
	size_t len = strlen(name) - strlen("json"), first = metadata;

	while (first && strncmp(names->list[first - 1].name, name, len) == 0)
		first--;
	for (size_t i = first; i < names->count && !strncmp(names->list[i].name, name, len); i++)
		names->claimed[i] = true;
}

/* Whether save or drill could have created an object with this name. */
static bool is_name_like_ours(struct arena *arena, const char *name)
{
	static const char *const compressed[] = { ".age", ".zst", ".gz" };
	char *stem = arena_strdup(arena, name);

	for (size_t i = 0; i < 3; i++)
		if (text_ends(stem, compressed[i]))
			stem[strlen(stem) - strlen(compressed[i])] = '\0';
	return text_ends(stem, ".db") || text_ends(stem, ".pki.tar") || drill_report_is_name(name);
}

static void find_strays(const struct names *names, struct catalog *catalog)
{
	catalog->strays =
		arena_alloc(catalog->arena, (names->count + 1) * sizeof(*catalog->strays));
	for (size_t i = 0; i < names->count; i++)
		if (!names->claimed[i] && is_name_like_ours(catalog->arena, names->list[i].name))
			catalog->strays[catalog->stray_count++] = names->list[i];
}

/*
 * NAME.json may only name NAME or NAME.SOMETHING, else prune would remove the object of another
 * snapshot.
 */
static int check_object_name(const char *name, const char *object, struct err *err)
{
	size_t len = strlen(name);

	if (!object || (strncmp(object, name, len) == 0 && (!object[len] || object[len] == '.')))
		return 0;
	return err_set(err, ERR_CONFIG, "the metadata describes another object, %s", object);
}

static const char *snapshot_name(struct arena *arena, const char *metadata)
{
	return arena_strndup(arena, metadata, strlen(metadata) - strlen(".json"));
}

/* -1: the store's error.  An invalid metadata is not an error: the entry is CATALOG_UNREAD. */
static int read_metadata(struct store *store, struct arena *arena, const char *metadata_name,
			 struct catalog_entry *out, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct catalog_entry entry = { .name = snapshot_name(arena, metadata_name) };
	int failed = store_read(store, metadata_name, &text, err) ||
		     metadata_read(arena, buf_str(&text), text.len, &entry.metadata, err) ||
		     check_object_name(entry.name, entry.metadata.stored.name, err) ||
		     check_object_name(entry.name, entry.metadata.control_plane_files.name, err);
	if (failed && err->code != ERR_CONFIG)
		return -1;
	if (failed) {
		entry.state = CATALOG_UNREAD;
		entry.error = arena_strdup(arena, err->text);
		entry.metadata = (struct metadata){ .taken_at = 0 };
		*err = ERR_INIT;
	} else if (entry.metadata.wrong_signature) {
		entry.state = CATALOG_UNTRUSTED;
		entry.error = METADATA_WRONG_SIGNATURE;
	}
	entry.dated_in_future = entry.metadata.taken_at > now_unix() + CLOCK_SKEW_MAX;
	entry.object = entry.metadata.stored.name ? entry.metadata.stored.name : entry.name;
	*out = entry;
	return 0;
}

/* `object` is NULL if it is missing.  An entry keeps only its first problem. */
static void check_stored_object(struct arena *arena, struct catalog_entry *entry, const char *name,
				uint64_t size, const struct store_object *object)
{
	if (entry->state != CATALOG_OK)
		return;
	if (!object) {
		entry->state = CATALOG_MISSING;
		entry->error = arena_printf(arena, "%s is missing", name);
	} else if (object->size != size) {
		entry->state = CATALOG_SIZE;
		entry->error =
			arena_printf(arena, "%s has %llu bytes, its metadata says %llu", name,
				     (unsigned long long)object->size, (unsigned long long)size);
	}
}

static void check_stored_objects(struct arena *arena, struct catalog_entry *entry,
				 const struct store_object *object,
				 const struct store_object *files)
{
	const struct metadata *r = &entry->metadata;

	check_stored_object(arena, entry, entry->object, r->stored.name ? r->stored.size : r->size,
			    object);
	if (r->control_plane_files.name)
		check_stored_object(arena, entry, r->control_plane_files.name,
				    r->control_plane_files.size, files);
}

/* Newest first, unreadable ones last. */
static int by_time(const void *a, const void *b)
{
	const struct catalog_entry *one = a, *other = b;
	bool unread = one->state == CATALOG_UNREAD, other_unread = other->state == CATALOG_UNREAD;

	if (unread != other_unread)
		return unread ? 1 : -1;
	if (one->metadata.taken_at != other->metadata.taken_at)
		return one->metadata.taken_at > other->metadata.taken_at ? -1 : 1;
	return strcmp(other->name, one->name);
}

static void find_gaps(struct catalog *catalog)
{
	for (size_t i = 0; i < catalog->count; i++) {
		struct catalog_entry *entry = &catalog->entries[i];
		entry->previous_missing = entry->metadata.previous != NULL;
		for (size_t k = 0; k < catalog->count && entry->previous_missing; k++) {
			const struct catalog_entry *other = &catalog->entries[k];
			if (strcmp(other->name, entry->metadata.previous) != 0)
				continue;
			entry->previous_missing = false;
			entry->previous_replaced = other->state != CATALOG_UNREAD &&
						   strcmp(other->metadata.sha256,
							  entry->metadata.previous_sha256) != 0;
		}
	}
}

/* "20260821T104107Z" */
static bool read_name_time(const char *text, uint64_t *out)
{
	static const char digits[] = "0123456789";

	if (strspn(text, digits) != 8 || text[8] != 'T' || strspn(text + 9, digits) != 6 ||
	    text[15] != 'Z')
		return false;
	scoped(mem) char *when = mem_printf("%.4s-%.2s-%.2sT%.2s:%.2s:%.2sZ", text, text + 4,
					    text + 6, text + 9, text + 11, text + 13);
	return !parse_time(when, out);
}

size_t catalog_name_cluster(const char *name, uint64_t *taken_at)
{
	for (const char *at = strchr(name, '-'); at; at = strchr(at + 1, '-'))
		if (read_name_time(at + 1, taken_at))
			return (size_t)(at - name);
	return 0;
}

bool catalog_is_metadata(const char *name)
{
	return text_ends(name, ".json") && !drill_report_is_name(name);
}

/* Only a valid report of a successful drill of this very file counts.  -1: the store's error. */
static int read_drill(struct store *store, struct arena *arena, const char *object,
		      struct catalog_entry *entry, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(DRILL_REPORT_MAX);

	if (!store_read(store, object, &text, err) &&
	    !drill_report_read(arena, buf_str(&text), text.len, &entry->drill, err))
		entry->drilled = !entry->drill.error &&
				 strcmp(entry->drill.sha256, entry->metadata.sha256) == 0;
	else if (err->code != ERR_CONFIG)
		return err_in(err, "%s", object);
	*err = ERR_INIT;
	return 0;
}

/* Whether a read failed because somebody has removed the object since we listed the store. */
static bool is_gone(struct store *store, const char *name, struct err *err)
{
	if (err->code != ERR_STORE || !store_lacks(store, name))
		return false;
	*err = ERR_INIT;
	return true;
}

/* Objects that the store lists but does not let us read. */
struct refused {
	size_t metadata_files;
	uint64_t ms; /* spent in these calls */
	struct err first;
};

/* A refused object is skipped, unless refusals have already cost too much time. */
static bool may_skip(struct refused *refused, uint64_t begun, const struct err *err)
{
	refused->ms += now_ms() - begun;
	return err->code == ERR_STORE && refused->ms <= REFUSED_MS;
}

/* The snapshot stays good when the store refuses its report. */
static int read_report(struct store *store, struct arena *arena, const struct names *names,
		       struct catalog_entry *entry, struct refused *refused, struct err *err)
{
	const char *name = arena_printf(arena, "%s" DRILL_REPORT_ENDING, entry->name);
	const struct store_object *report = find_name(names, name);
	const uint64_t begun = now_ms();

	entry->has_report = report != NULL;
	claim_object(names, report);
	if (!entry->has_report || entry->state == CATALOG_UNREAD ||
	    !read_drill(store, arena, name, entry, err))
		return 0;
	entry->has_report = !is_gone(store, name, err);
	if (!entry->has_report)
		return 0;
	if (!may_skip(refused, begun, err))
		return -1;
	entry->report_error = arena_strdup(arena, err->text);
	*err = ERR_INIT;
	return 0;
}

/* A refused metadata gives a CATALOG_UNREAD entry, which prune leaves alone. */
static int add_entry(struct store *store, const struct names *names, size_t metadata,
		     struct catalog *catalog, struct refused *refused, struct err *err)
{
	struct catalog_entry *entry = &catalog->entries[catalog->count];
	const char *name = names->list[metadata].name;
	const uint64_t begun = now_ms();

	if (!read_metadata(store, catalog->arena, name, entry, err)) {
		const char *pki_name = entry->metadata.control_plane_files.name;
		const struct store_object *object = find_name(names, entry->object),
					  *files = pki_name ? find_name(names, pki_name) : NULL;
		check_stored_objects(catalog->arena, entry, object, files);
		claim_object(names, object);
		claim_object(names, files);
		if (entry->state == CATALOG_UNREAD)
			claim_neighbours(names, metadata);
		entry->written_at = names->list[metadata].at;
		catalog->count++;
		return read_report(store, catalog->arena, names, entry, refused, err);
	}
	claim_neighbours(names, metadata);
	if (is_gone(store, name, err))
		return 0;
	if (!may_skip(refused, begun, err))
		return -1;
	if (!refused->metadata_files++)
		refused->first = *err;
	name = snapshot_name(catalog->arena, name);
	*entry = (struct catalog_entry){ .name = name,
					 .object = name,
					 .written_at = names->list[metadata].at,
					 .state = CATALOG_UNREAD,
					 .error = arena_strdup(catalog->arena, err->text) };
	catalog->count++;
	*err = ERR_INIT;
	return 0;
}

static int read_entries(struct store *store, const struct names *names, struct catalog *catalog,
			struct err *err)
{
	struct refused refused = { .metadata_files = 0 };
	size_t metadata_files = 0;

	for (size_t i = 0; i < names->count; i++)
		metadata_files += catalog_is_metadata(names->list[i].name);
	if (metadata_files > CATALOG_MAX)
		return err_set(err, ERR_STORE, "more than %d metadata files", CATALOG_MAX);
	catalog->entries =
		arena_alloc(catalog->arena, (metadata_files + 1) * sizeof(*catalog->entries));
	for (size_t i = 0; i < names->count; i++)
		if (catalog_is_metadata(names->list[i].name) &&
		    add_entry(store, names, i, catalog, &refused, err))
			return -1;
	if (!refused.metadata_files || refused.metadata_files < catalog->count)
		return 0;
	*err = refused.first; /* all were refused: the store itself has a problem */
	return -1;
}

int catalog_read(struct store *store, struct catalog *out, struct err *err)
{
	scoped(catalog) struct catalog catalog = { .arena = arena_new() };
	scoped(names) struct names names = { .arena = catalog.arena };

	if (store_list(store, "", add_name, &names, err))
		return -1;
	if (names.count)
		qsort(names.list, names.count, sizeof(*names.list), by_name);
	names.claimed = arena_alloc(catalog.arena, names.count);
	if (read_entries(store, &names, &catalog, err))
		return -1;
	qsort(catalog.entries, catalog.count, sizeof(*catalog.entries), by_time);
	find_gaps(&catalog);
	find_strays(&names, &catalog);
	*out = catalog;
	catalog.arena = NULL;
	return 0;
}

void catalog_release(struct catalog *catalog)
{
	arena_free(catalog->arena);
	*catalog = (struct catalog){ .arena = NULL };
}

/*
 * Accepts "x" as well as "x.db.zst.age".  Extensions are stripped one at a time, because a snapshot
 * may itself be called "x.db".  The name of an object finds only a metadata file of that object.
 */
static int find_metadata(struct store *store, struct arena *arena, const char *name,
			 struct catalog_entry *out, bool *none, struct err *err)
{
	static const char *const endings[] = { "", ".age", ".zst", ".gz", ".db" };
	char *stem = arena_strdup(arena, name);

	*none = false;
	for (size_t i = 0; i < 5; i++) {
		size_t len = strlen(stem), size = strlen(endings[i]);
		struct store_object object;
		bool found, is_another = false;
		if (len <= size || strcmp(stem + len - size, endings[i]) != 0)
			continue;
		stem[len - size] = '\0';
		char *metadata = arena_printf(arena, "%s.json", stem);
		if (store_find(store, metadata, &object, &found, err) ||
		    (found && read_metadata(store, arena, metadata, out, err)) ||
		    (found && out->state != CATALOG_UNREAD && strchr(name, '.') &&
		     !text_same(out->object, name) &&
		     store_find(store, name, &object, &is_another, err)))
			return -1;
		if (found && !is_another)
			return 0;
	}
	*none = true;
	err_set(err, ERR_STORE, "snapshot %s not found", name);
	return err_hint(err, "to see the available snapshots: kubectl etcd-backup list");
}

int catalog_find(struct store *store, struct arena *arena, const char *name,
		 struct catalog_entry *out, bool *none, struct err *err)
{
	struct catalog_entry entry;

	if (find_metadata(store, arena, name, &entry, none, err))
		return -1;
	if (entry.state != CATALOG_UNREAD) {
		const char *pki_name = entry.metadata.control_plane_files.name;
		struct store_object object, files;
		bool has_object, has_files = false;
		if (store_find(store, entry.object, &object, &has_object, err) ||
		    (pki_name && store_find(store, pki_name, &files, &has_files, err)))
			return -1;
		check_stored_objects(arena, &entry, has_object ? &object : NULL,
				     has_files ? &files : NULL);
	}
	*out = entry;
	return 0;
}
