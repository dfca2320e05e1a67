#include "store/verify.h"

#include "base/format.h"
#include "snapshot/decode.h"
#include "snapshot/hash_stage.h"

enum { WORDS_SIZE = 1024 };

void verify_add(struct verification *v, bool ok, const char *name, const char *fmt, ...)
{
	char message[WORDS_SIZE];

	if (v->count == VERIFY_CHECKS_MAX)
		return;
	FORMAT_ARGUMENTS(message, fmt);
	v->checks[v->count++] = (struct verify_check){ name, ok, arena_strdup(v->arena, message) };
}

static const char *no_value_text(const struct verification *v)
{
	return v->has_metadata ? "not in the metadata" : "no metadata";
}

/* Compares with the metadata, where expected is NULL if it has no such value. */
static void compare_text(struct verification *v, const char *name, const char *found,
			 const char *expected)
{
	if (!expected)
		verify_add(v, true, name, "%s (%s)", found, no_value_text(v));
	else if (strcmp(found, expected) == 0)
		verify_add(v, true, name, "%s ok (metadata)", found);
	else
		verify_add(v, false, name, "%s, but the metadata says %s", found, expected);
}

static void compare_number(struct verification *v, const char *name, uint64_t found,
			   const uint64_t *expected)
{
	compare_text(v, name, arena_printf(v->arena, "%llu", (unsigned long long)found),
		     expected ? arena_printf(v->arena, "%llu", (unsigned long long)*expected)
			      : NULL);
}

static void compare_bytes(struct verification *v, const char *name, uint64_t size,
			  const char *sha256, const char *compression, const char *expected)
{
	bool ok = !expected || strcmp(sha256, expected) == 0;
	const char *message = arena_printf(v->arena, "%s%llu bytes, sha256", compression,
					   (unsigned long long)size);

	if (expected && ok)
		verify_add(v, true, name, "%s ok (metadata)", message);
	else if (ok)
		verify_add(v, true, name, "%s %s (%s)", message, sha256, no_value_text(v));
	else
		verify_add(v, false, name, "%s %s, but the metadata says %s", message, sha256,
			   expected);
}

static bool is_plain(const struct snapshot *s)
{
	return !strcmp(s->compression, "none") && !strcmp(s->encryption, "none");
}

void verify_add_file(struct verification *v, const struct snapshot *s)
{
	const struct metadata *r = s->has_metadata ? &s->metadata : NULL;
	/* the metadata of a compressed snapshot may also have its decompressed file beside it */
	const char *expected = !r ? NULL : is_plain(s) ? r->sha256 : r->stored.sha256;
	const char *compression =
		is_plain(s) ? ""
			    : arena_printf(v->arena, "compression %s, encryption %s, ",
					   s->compression, s->encryption);

	v->has_metadata = s->has_metadata;
	if (s->hash_skipped) {
		verify_add(v, true, "hash at the end",
			   "not checked: a damaged value goes unnoticed");
		return;
	}
	compare_bytes(v, "stored object", s->stored_size, s->stored_sha256, compression, expected);
	if (!is_plain(s))
		compare_bytes(v, "file in it", s->file.size, s->file.sha256, "",
			      r ? r->sha256 : NULL);
	verify_add(v, true, "hash at the end", "ok");
	compare_number(v, "size", s->file.size, r ? &r->size : NULL);
}

static void add_bbolt(struct verification *v, const struct bolt_check *c)
{
	const char *bad = c->meta_bad[!c->meta];

	verify_add(v, true, "bbolt", "%llu pages, %llu used, %s%s%s", (unsigned long long)c->pages,
		   (unsigned long long)c->used,
		   bad ? (c->meta ? "meta 0 is bad: " : "meta 1 is bad: ") : "both metas ok",
		   bad ? bad : "", bad ? "; the other one is used" : "");
}

/*
 * The metadata may validly hold the file's finished compaction, its scheduled one, or a later one
 * if the member compacted again before we asked.  0 means unknown.
 */
static void compare_compact(struct verification *v, const struct snapshot *s,
			    const struct etcd_db_info *info)
{
	uint64_t expected = s->has_metadata ? s->metadata.compact_revision : 0;

	if (expected && expected == s->file.info.compact_revision)
		compare_number(v, "compact revision", expected, &expected);
	else if (expected > info->compact_revision && expected <= info->revision)
		verify_add(v, true, "compact revision",
			   "%llu ok (metadata: the member later compacted to %llu)",
			   (unsigned long long)info->compact_revision,
			   (unsigned long long)expected);
	else
		compare_number(v, "compact revision", info->compact_revision,
			       expected ? &expected : NULL);
}

void verify_add_db(struct verification *v, const struct snapshot *s,
		   const struct etcd_db_info *info, const struct etcd_hash *hashkv)
{
	const struct metadata *r = s->has_metadata ? &s->metadata : NULL;
	const char *hash = arena_printf(v->arena, "%08x", (unsigned)hashkv->hash);

	add_bbolt(v, &info->check);
	compare_number(v, "revision", info->revision, r ? &r->revision : NULL);
	compare_compact(v, s, info);
	compare_text(v, "HashKV", hash, r ? r->hashkv : NULL);
	/* Not compared: just after it starts, a member reports another version than its file. */
	verify_add(v, true, "storage version", "%s",
		   *info->storage_version ? info->storage_version : "before 3.6");
	if (*info->salvaged_at)
		verify_add(v, true, "salvaged", "at %s, so it may lack objects", info->salvaged_at);
}

int verify_verdict(const struct verification *v, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(2 * WORDS_SIZE);

	if (verify_is_intact(v))
		return 0;
	for (const struct verify_check *c = v->checks; c < v->checks + v->count; c++)
		if (!c->ok)
			buf_addf(&text, "%s%s is %s", text.len ? "; " : "", c->name, c->message);
	err_set(err, ERR_CORRUPT, "%s does not match its metadata: %s", v->shown, buf_str(&text));
	return err_hint(err, "the snapshot or its metadata was changed, or they do not belong "
			     "together: use another snapshot");
}

struct db_walk {
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_info info;
	struct etcd_hash hashkv;
	const char *check; /* name of the check in progress */
};

static void db_walk_scoped(struct db_walk *walk)
{
	etcd_db_release(&walk->db);
	bolt_map_release(&walk->map);
}

static int walk_db(struct db_walk *w, const struct snapshot *snapshot, verify_look *look, void *arg,
		   struct err *err)
{
	uint64_t compacted = snapshot->has_metadata ? snapshot->metadata.compact_revision : 0;

	w->check = "bbolt";
	if (bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &w->map, err) ||
	    etcd_db_read(&w->map, &w->db, &w->info, err))
		return -1;
	w->check = "objects";
	if (look && look(arg, &w->db, err))
		return -1;
	w->check = "HashKV";
	/* The member may have compacted further before it computed the metadata's HashKV. */
	if (compacted > w->db.compact_revision && compacted <= w->db.revision)
		w->db.compact_revision = compacted;
	return etcd_db_hashkv(&w->db, 0, &w->hashkv, err);
}

static int add_failure(struct verification *v, const char *name, struct err *err)
{
	verify_add(v, false, name, "%s", err->text);
	return snapshot_hint_damaged(err);
}

int verify_snapshot(struct verification *v, struct snapshot *snapshot, verify_look *look, void *arg,
		    struct err *err)
{
	scoped(db_walk) struct db_walk walk = { .check = NULL };
	struct snapshot_hashing hashing;

	snapshot_hash_begin(&hashing, snapshot);
	int walk_failed = walk_db(&walk, snapshot, look, arg, err);
	if (snapshot_hash_end(&hashing, err))
		return add_failure(v, "stored object", err);
	verify_add_file(v, snapshot);
	if (walk_failed) {
		err_in(err, "%s", snapshot->shown);
		return add_failure(v, walk.check, err);
	}
	verify_add_db(v, snapshot, &walk.info, &walk.hashkv);
	return verify_verdict(v, err);
}

int verify_pages(const struct snapshot *snapshot, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	struct etcd_db_info info;

	if (!snapshot->hash_skipped)
		return 0;
	if (bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err)) {
		err_in(err, "%s", snapshot->shown);
		return snapshot_hint_damaged(err);
	}
	log_warning(
		"%s: its hash is not checked: pages and keys are intact, but values may be damaged",
		snapshot->shown);
	return 0;
}

int verify_stored(struct store *store, const char *path, const struct metadata *metadata,
		  const struct snapshot_keys *keys, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(snapshot) struct snapshot opened = { .file.fd = -1 };
	struct verification v = { .arena = arena, .shown = metadata->stored.name };

	if (snapshot_open_stored(store, path, metadata, keys, &opened, err))
		return -1;
	return verify_snapshot(&v, &opened, NULL, NULL, err);
}

int verify_stored_stream(struct store *store, const struct metadata *metadata,
			 const struct snapshot_keys *keys, struct err *err)
{
	const struct decoder_settings settings = { &keys->identities, &keys->passphrase,
						   metadata->size };
	struct sink nothing = { .write = NULL };
	scoped(hash_stage) struct hash_stage stored, file;

	hash_stage_init(&file, &nothing);
	struct decoder *decoder = decoder_new(&settings, &file.sink);
	hash_stage_init(&stored, decoder_sink(decoder));
	int failed = store_get(store, metadata->stored.name, &stored.sink, err);
	decoder_free(decoder);
	if (failed)
		return -1;
	if (!text_same(stored.sha256, metadata->stored.sha256) ||
	    !text_same(file.sha256, metadata->sha256))
		return err_set(err, ERR_CORRUPT, "its SHA-256 does not match the metadata");
	return 0;
}

bool verify_is_intact(const struct verification *v)
{
	for (size_t i = 0; i < v->count; i++)
		if (!v->checks[i].ok)
			return false;
	return true;
}

struct tree *verify_document(struct arena *arena, const struct verification *v)
{
	struct tree *top = tree_map(arena), *checks = tree_list(arena);

	for (size_t i = 0; i < v->count; i++) {
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "name", v->checks[i].name);
		tree_set_bool(arena, map, "ok", v->checks[i].ok);
		tree_set_string(arena, map, "message", v->checks[i].message);
		tree_add(checks, map);
	}
	tree_set_kind(arena, top, "SnapshotVerification");
	tree_set_string(arena, top, "name", v->shown);
	tree_set_bool(arena, top, "ok", verify_is_intact(v));
	tree_set(arena, top, "checks", checks);
	return top;
}
