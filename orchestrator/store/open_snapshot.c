#include "store/open_snapshot.h"

#include "base/format.h"
#include "base/suggest.h"
#include "snapshot/decode.h"
#include "snapshot/hash_stage.h"
#include "snapshot/meter_stage.h"
#include "store/catalog.h"
#include "store/data_directory.h"
#include "store/latest_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* Where the snapshot is stored.  store NULL: it is a local file. */
struct stored_at {
	struct store *store;
	const char *name;
};

static void stored_at_scoped(struct stored_at *at)
{
	store_close(at->store);
}

static int find_store(const struct snapshot_settings *settings, const char *name,
		      struct snapshot *out, struct stored_at *at, struct err *err)
{
	const char *slash = strrchr(name, '/'), *url = settings->store->from;

	if (strstr(name, "://")) {
		url = arena_printf(out->arena, "%.*s", (int)(slash - name), name);
		at->name = slash + 1;
	} else if (url && !(settings->store->by_default && access(name, F_OK) == 0)) {
		at->name = name;
	} else {
		return 0;
	}
	out->shown = arena_printf(out->arena, "%s/%s", url, at->name);
	out->location = arena_strdup(out->arena, url);
	out->name = arena_strdup(out->arena, at->name);
	if (store_options_open(settings->store, url, -1, &at->store, err))
		return -1;
	if (strcmp(at->name, "latest") != 0)
		return 0;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	const struct catalog_entry *latest =
		catalog_read(at->store, &catalog, err)
			? NULL
			: latest_snapshot_choose(&catalog, url, settings->store->cluster_name,
						 settings->ignores_signature, err);
	if (!latest)
		return err_in(err, "%s", url);
	at->name = out->name = arena_strdup(out->arena, latest->name);
	out->shown = arena_printf(out->arena, "%s/%s", url, at->name);
	return 0;
}

static int suggest_metadata(void *arg, const struct store_object *object, struct err *err)
{
	scoped(mem) char *name = mem_strdup(object->name);

	(void)err;
	if (!catalog_is_metadata(name))
		return 0;
	name[strlen(name) - strlen(".json")] = '\0';
	suggest(arg, name);
	return 0;
}

static int hint_name(const struct stored_at *at, const char *url, struct err *err)
{
	struct suggestion s = { .typed = at->name };

	suggest(&s, "latest");
	if (!store_list(at->store, "", suggest_metadata, &s, NO_ERR) && s.best[0])
		return err_hint(err, "did you mean %s?", s.best);
	return err_hint(err, "to see the available snapshots: kubectl etcd-backup list --from %s",
			url);
}

/*
 * An object without a metadata file is accepted.  An unreadable metadata is an error, because it
 * might show that the snapshot belongs to another cluster.
 */
static int find_stored_metadata(struct stored_at *at, struct snapshot *out, struct err *err)
{
	struct store_object object;
	struct catalog_entry entry;
	bool none, missing = false;

	if (!catalog_find(at->store, out->arena, at->name, &entry, &none, err)) {
		if (entry.state == CATALOG_UNREAD)
			return err_set(err, ERR_CONFIG, "its metadata: %s", entry.error);
		out->metadata = entry.metadata;
		out->has_metadata = true;
		at->name = entry.object;
		out->name = entry.name;
		return 0;
	}
	if (!none && err->code == ERR_STORE && !err->hint[0])
		return err_hint(err, "the metadata is needed to tell which cluster the snapshot "
				     "belongs to: check its permissions, or try again");
	if (!none)
		return -1;
	struct err no_metadata = *err;
	*err = ERR_INIT;
	if (!store_stat(at->store, at->name, &object, &missing, err))
		return 0;
	if (!missing)
		return -1;
	*err = no_metadata;
	return hint_name(at, out->location, err);
}

static int read_metadata(const char *path, struct snapshot *out, struct err *err)
{
	scoped(mem) char *text = mem_alloc(METADATA_MAX + 1);
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	size_t len = 0;
	ssize_t n;

	out->has_metadata = fd >= 0;
	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	while (len <= METADATA_MAX && (n = read(fd, text + len, METADATA_MAX + 1 - len)) > 0)
		len += (size_t)n;
	if (!metadata_read(out->arena, text, len, &out->metadata, err))
		return 0;
	if (!err->hint[0])
		err_hint(err, "the snapshot itself may be intact.  To use it without its metadata, "
			      "and so without a signature, move that file aside");
	return err_in(err, "%s", path);
}

/* Tries FILE.json, then NAME.json beside NAME.db.zst.age if that metadata refers to this file. */
static int find_local_metadata(const char *path, struct snapshot *out, struct err *err)
{
	static const char *const endings[] = { ".age", ".zst", ".gz", ".db" };
	char *stem = arena_strdup(out->arena, path);
	const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;

	/* "./", so that a relative path with a colon in it is not taken for a URL */
	out->location = slash ? arena_strndup(out->arena, path, (size_t)(slash - path) + 1) : "./";
	out->name = arena_strdup(out->arena, base);
	if (read_metadata(arena_printf(out->arena, "%s.json", path), out, err))
		return -1;
	if (out->has_metadata)
		return 0;
	for (size_t i = 0; i < 4; i++) {
		size_t len = strlen(stem), size = strlen(endings[i]);
		if (len > size && strcmp(stem + len - size, endings[i]) == 0)
			stem[len - size] = '\0';
	}
	out->has_metadata =
		!read_metadata(arena_printf(out->arena, "%s.json", stem), out, NO_ERR) &&
		out->has_metadata && out->metadata.stored.name &&
		strcmp(out->metadata.stored.name, base) == 0;
	if (out->has_metadata)
		out->name = strrchr(stem, '/') ? strrchr(stem, '/') + 1 : stem;
	return 0;
}

static int stream_file(const char *path, struct sink *to, struct err *err)
{
	enum { CHUNK = 256 * 1024 };
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	ssize_t n = 0;

	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	while ((n = read(fd, chunk, CHUNK)) > 0)
		if (sink_write(to, chunk, (size_t)n, err))
			return -1;
	if (n < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	return sink_end(to, err);
}

static int decompress_stream(struct store *store, const char *name,
			     const struct decoder_settings *keys, struct snapshot *out,
			     struct memory_file *memory, struct err *err)
{
	struct decoder *decoder = decoder_new(keys, &memory->sink);
	struct meter_stage meter;
	scoped(hash_stage) struct hash_stage tap;

	hash_stage_init(&tap, decoder_sink(decoder));
	struct sink *first =
		meter_stage_begin(&meter, out->has_metadata ? out->metadata.stored.size : 0,
				  !out->shows_progress, &tap.sink);
	int failed = store ? store_get(store, name, first, err) : stream_file(name, first, err);
	meter_stage_end(&meter);
	out->stored_size = tap.size;
	memcpy(out->stored_sha256, tap.sha256, sizeof(out->stored_sha256));
	out->compression = decoder_compression(decoder);
	out->encryption = decoder_encryption(decoder);
	decoder_free(decoder);
	return failed ? -1 : 0;
}

int snapshot_from_memory(struct memory_file *memory, struct snapshot *out, struct err *err)
{
	int fd = memory_file_take(memory, out->arena, &out->path, &out->directory);

	return snapshot_file_open(fd, out->shown, !out->hash_later, &out->file, err);
}

/* Without a store, `name` is the path of a local file. */
static int decompress_snapshot(struct store *store, const char *name,
			       const struct snapshot_keys *keys, struct snapshot *out,
			       struct err *err)
{
	const uint64_t size = out->has_metadata && !out->hash_skipped ? out->metadata.size : 0;
	struct decoder_settings settings = { &keys->identities, &keys->passphrase,
					     size ? size : MEMORY_MAX };
	scoped(memory_file) struct memory_file memory = { .fd = -1 };

	if (memory_file_open(&memory, settings.max, err) ||
	    memory_file_expect(&memory, size, err) ||
	    decompress_stream(store, name, &settings, out, &memory, err) ||
	    (out->hash_skipped && snapshot_file_append_hash(memory.fd, err)))
		return err_in(err, "%s", out->shown);
	return snapshot_from_memory(&memory, out, err);
}

/* *compressed: it is compressed or encrypted. */
static int check_compressed(const char *path, bool *compressed, struct err *err)
{
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char head[LAYER_HEAD];
	struct stat st;
	ssize_t len;

	*compressed = false;
	if (fd < 0 || fstat(fd, &st))
		return err_errno(err, ERR_FILE, "cannot open %s", path);
	if (!S_ISREG(st.st_mode) || (len = read(fd, head, sizeof(head))) < 0)
		return 0; /* opening it will say what is wrong */
	*compressed = layer_kind(head, (size_t)len) != LAYER_PLAIN;
	return 0;
}

static int open_plain(const char *path, struct snapshot *out, struct err *err)
{
	/* O_NONBLOCK: else a named pipe would block for ever */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (snapshot_file_open(fd, path, !out->hash_later, &out->file, err))
		return -1;
	out->path = arena_strdup(out->arena, path);
	out->stored_size = out->file.size;
	memcpy(out->stored_sha256, out->file.sha256, sizeof(out->stored_sha256));
	return 0;
}

static int compute_hash(struct snapshot *snapshot, struct err *err)
{
	if (snapshot->file.sha256[0])
		return 0;
	if (snapshot_file_check_hash(&snapshot->file, snapshot->shown, err))
		return -1;
	if (!snapshot->stored_sha256[0]) /* a plain file: both hashes are the same */
		memcpy(snapshot->stored_sha256, snapshot->file.sha256,
		       sizeof(snapshot->stored_sha256));
	return 0;
}

/* --skip-hash-check appended a new hash, so the metadata's hashes and sizes no longer apply. */
static int use_new_hash(struct snapshot *out, struct err *err)
{
	struct metadata *r = &out->metadata;

	if (!out->has_metadata)
		return 0;
	if (compute_hash(out, err))
		return -1;
	out->hash_differs = strcmp(r->sha256, out->file.sha256) != 0;
	r->sha256 = arena_strdup(out->arena, out->file.sha256);
	r->size = out->file.size;
	r->stored.sha256 = arena_strdup(out->arena, out->stored_sha256);
	r->stored.size = out->stored_size;
	return 0;
}

/* The error blames both, as we cannot tell whether the snapshot or its metadata is wrong. */
__attribute__((format(printf, 3, 4))) static int
err_metadata_mismatch(const struct snapshot *s, struct err *err, const char *fmt, ...)
{
	char message[300];

	FORMAT_ARGUMENTS(message, fmt);
	err_set(err, ERR_CORRUPT, "%s: %s: the snapshot or its metadata was replaced or damaged",
		s->shown, message);
	return err_hint(
		err, "replace the snapshot and %s.json with good copies, or use another snapshot",
		s->name);
}

static int check_metadata(const struct snapshot *s, struct err *err)
{
	const struct metadata *r = &s->metadata;

	if (!s->has_metadata)
		return 0;
	if (r->wrong_signature)
		return err_metadata_mismatch(s, err, METADATA_WRONG_SIGNATURE);
	if (s->file.sha256[0] && strcmp(r->sha256, s->file.sha256) != 0)
		return err_metadata_mismatch(s, err, "its SHA-256 does not match the metadata");
	if (r->revision != s->file.info.revision)
		return err_metadata_mismatch(
			s, err, "its revision is %llu, but its metadata says %llu",
			(unsigned long long)s->file.info.revision, (unsigned long long)r->revision);
	if (r->size != s->file.size)
		return err_metadata_mismatch(
			s, err, "its size is %llu bytes, but its metadata says %llu",
			(unsigned long long)s->file.size, (unsigned long long)r->size);
	if (!r->stored.name || s->plain_file)
		return 0;
	if (s->stored_sha256[0] && strcmp(r->stored.sha256, s->stored_sha256) != 0)
		return err_metadata_mismatch(
			s, err, "the SHA-256 of the stored object does not match the metadata");
	if (r->stored.size != s->stored_size)
		return err_metadata_mismatch(
			s, err, "the stored object has %llu bytes, but its metadata says %llu",
			(unsigned long long)s->stored_size, (unsigned long long)r->stored.size);
	return 0;
}

/* A member's database has no hash, so it gets one, as with --skip-hash-check. */
static int open_data_directory(const struct snapshot_settings *settings, const char *path,
			       const char *member, struct snapshot *out, struct err *err)
{
	scoped(mem) char *whole = realpath(path, NULL);
	struct err why = ERR_INIT;
	uint64_t writes;

	if (!whole)
		return err_errno(err, ERR_FILE, "cannot open %s", path);
	const char *name = strrchr(whole, '/') + 1;
	out->location = arena_strndup(out->arena, whole, (size_t)(name - whole));
	out->name = arena_strdup(out->arena, name);
	out->hash_skipped = true;
	if (decompress_snapshot(NULL, arena_printf(out->arena, "%s/snap/db", member),
				settings->keys, out, err))
		return -1;
	if (data_directory_read_wal(member, out->file.info.consistent_index, &writes, &why) &&
	    !writes)
		log_warning("only the database is used, and its WAL may have later writes: %s",
			    why.text);
	else if (writes)
		log_warning("only the database is used: %s/wal has %llu later write%s", member,
			    (unsigned long long)writes, writes == 1 ? "" : "s");
	return 0;
}

static int open_local(const struct snapshot_settings *settings, const char *path,
		      struct snapshot *out, struct err *err)
{
	struct err no_metadata = ERR_INIT;
	struct stat st;
	bool compressed;
	const char *member = data_directory_find(out->arena, path);

	if (member)
		return open_data_directory(settings, path, member, out, err);
	if (check_compressed(path, &compressed, err)) {
		if (!strchr(path, '/') && lstat(path, &st) && errno == ENOENT)
			err_hint(err, "to open a snapshot in a store, add --from URL; the newest "
				      "is called latest");
		return -1;
	}
	find_local_metadata(path, out, &no_metadata);
	out->plain_file = !compressed && !out->hash_skipped;
	if (out->plain_file && open_plain(path, out, err)) /* report damage before a bad metadata */
		return -1;
	if (no_metadata.code) {
		*err = no_metadata;
		return -1;
	}
	if (!out->plain_file && (snapshot_keys_read(settings->keys, err) ||
				 decompress_snapshot(NULL, path, settings->keys, out, err)))
		return -1;
	return 0;
}

static int open_named(const struct snapshot_settings *settings, const char *name,
		      struct snapshot *out, struct err *err)
{
	scoped(stored_at) struct stored_at at = { .store = NULL };

	out->hash_skipped = settings->skip_hash_check;
	out->shows_progress = !settings->quiet;
	if (find_store(settings, name, out, &at, err))
		return -1;
	if (at.store && find_stored_metadata(&at, out, err))
		return err_in(err, "%s", out->shown);
	if (at.store ? snapshot_keys_read(settings->keys, err) ||
			       decompress_snapshot(at.store, at.name, settings->keys, out, err)
		     : open_local(settings, name, out, err))
		return -1;
	return (out->hash_skipped && use_new_hash(out, err)) || check_metadata(out, err) ? -1 : 0;
}

static struct snapshot snapshot_new(const char *shown, bool hash_later)
{
	return (struct snapshot){ .arena = arena_new(),
				  .file.fd = -1,
				  .hash_later = hash_later,
				  .shown = shown,
				  .compression = "none",
				  .encryption = "none" };
}

int snapshot_hint_damaged(struct err *err)
{
	if (err->code == ERR_CORRUPT && !err->hint[0])
		err_hint(err, "fetch it again, or use another copy or another snapshot; verify "
			      "checks whether a snapshot is intact.  To salvage a data directory: "
			      "kubectl etcd-backup repair database --help");
	return -1;
}

static void *hash_in_thread(void *arg)
{
	struct snapshot_hashing *hashing = arg;

	hashing->failed = compute_hash(hashing->snapshot, &hashing->err);
	return NULL;
}

void snapshot_hash_begin(struct snapshot_hashing *hashing, struct snapshot *snapshot)
{
	*hashing = (struct snapshot_hashing){ .snapshot = snapshot };
	hashing->thread_runs = !snapshot->file.sha256[0] &&
			       !pthread_create(&hashing->thread, NULL, hash_in_thread, hashing);
}

int snapshot_hash_end(struct snapshot_hashing *hashing, struct err *err)
{
	if (hashing->thread_runs)
		pthread_join(hashing->thread, NULL);
	else
		hash_in_thread(hashing);
	if (!hashing->failed && !check_metadata(hashing->snapshot, &hashing->err))
		return 0;
	*err = hashing->err;
	return snapshot_hint_damaged(err);
}

int snapshot_open(const struct snapshot_settings *settings, const char *name, struct snapshot *out,
		  struct err *err)
{
	*out = snapshot_new(name, false);
	return open_named(settings, name, out, err) ? snapshot_hint_damaged(err) : 0;
}

int snapshot_open_unhashed(const struct snapshot_settings *settings, const char *name,
			   struct snapshot *out, struct err *err)
{
	*out = snapshot_new(name, true);
	return open_named(settings, name, out, err) ? snapshot_hint_damaged(err) : 0;
}

int snapshot_open_stored(struct store *store, const char *path, const struct metadata *metadata,
			 const struct snapshot_keys *keys, struct snapshot *out, struct err *err)
{
	*out = snapshot_new(path ? path : metadata->stored.name, true);
	out->metadata = *metadata;
	out->has_metadata = true;
	return path ? open_plain(path, out, err)
		    : decompress_snapshot(store, out->shown, keys, out, err);
}

void snapshot_release(struct snapshot *snapshot)
{
	snapshot_file_close(&snapshot->file);
	temp_dir_scoped(&snapshot->directory);
	arena_free(snapshot->arena);
	snapshot->arena = NULL;
}
