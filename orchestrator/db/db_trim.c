#include "db/db_trim.h"

#include "db/bolt_write.h"

static const char *const marks[] = { "finishedCompactRev", "scheduledCompactRev" };

struct trim {
	struct bolt_write *write;
	const struct etcd_keys *keys;
	uint64_t revision;        /* of the compaction */
	const char *prefix;       /* NULL: all keys stay, as in etcd's own compaction */
	struct bolt_slice bucket; /* the bucket being written; empty: none */
	struct bolt_entry last;   /* the last entry of bucket "key" */
	bool last_written;
	uint8_t compacted[BOLT_REVISION]; /* the value of both compaction marks */
	size_t marks;                     /* compaction marks written so far */
};

/* etcd keeps a deletion at the compact revision, because a watch may begin there. */
static bool stays(const struct trim *t, const struct etcd_kv *kv)
{
	if (!t->prefix && (kv->main > t->revision || (kv->main == t->revision && kv->tombstone)))
		return true;
	return !kv->tombstone && (!t->prefix || etcd_key_below(kv->key, t->prefix)) &&
	       etcd_keys_newest(t->keys, kv, etcd_keys_hash(t->keys, kv));
}

static int copy_key(struct trim *t, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;
	const char *problem = etcd_kv_read(entry, &kv);

	if (problem)
		return err_set(err, ERR_CORRUPT, "%s", problem);
	t->last = *entry;
	t->last_written = stays(t, &kv);
	return t->last_written ? bolt_write_entry(t->write, entry->key, entry->value, err) : 0;
}

/*
 * Keys must be written in order, so this writes the compaction marks that sort at or before `key`
 * (NULL: all that remain).
 */
static int write_marks(struct trim *t, const struct bolt_slice *key, struct err *err)
{
	while (t->revision && t->marks < LENGTH(marks)) {
		struct bolt_slice name = bolt_text(marks[t->marks]);
		if (key && bolt_compare(name, *key) > 0)
			return 0;
		t->marks++;
		if (bolt_write_entry(t->write, name,
				     (struct bolt_slice){ t->compacted, BOLT_REVISION }, err))
			return -1;
	}
	return 0;
}

static int end_bucket(struct trim *t, struct err *err)
{
	/*
	 * The last entry carries the newest revision and counts towards HashKV. Keep it even if it
	 * is a tombstone, as etcd does since 3.5.
	 */
	if (bolt_is(t->bucket, "key") && t->last.key.len && !t->last_written)
		return bolt_write_entry(t->write, t->last.key, t->last.value, err);
	return bolt_is(t->bucket, "meta") ? write_marks(t, NULL, err) : 0;
}

static int copy_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct trim *t = arg;

	if (!entry->level) {
		if (end_bucket(t, err))
			return -1;
		t->bucket = entry->key;
		return bolt_write_bucket(t->write, entry->key, err);
	}
	if (entry->is_bucket)
		return err_set(err, ERR_CORRUPT, "found a bucket where only keys are allowed");
	if (bolt_is(entry->bucket, "key"))
		return copy_key(t, entry, err);
	if (bolt_is(entry->bucket, "meta")) {
		if (write_marks(t, &entry->key, err))
			return -1;
		if (bolt_is(entry->key, marks[0]) || bolt_is(entry->key, marks[1]))
			return 0;
	}
	return bolt_write_entry(t->write, entry->key, entry->value, err);
}

static int write_copy(struct etcd_db *db, uint64_t revision, const char *prefix, int fd,
		      uint64_t *size, struct err *err)
{
	scoped(bolt_write) struct bolt_write *write = bolt_write_new(fd, db->map->page_size);
	struct trim t = {
		.write = write, .keys = db->keys, .revision = revision, .prefix = prefix
	};
	const struct bolt_visitor visitor = { .arg = &t, .entry = copy_entry };

	/* A revision is: main (big endian), '_', sub (here 0). */
	bolt_set_u64(t.compacted, __builtin_bswap64(revision));
	t.compacted[sizeof(revision)] = '_';
	if (etcd_db_keys_at(db, revision, err) || bolt_walk(db->map, NULL, &visitor, err) ||
	    end_bucket(&t, err))
		return -1;
	return bolt_write_end(write, size, err);
}

int db_trim_write(struct etcd_db *db, const char *prefix, int fd, uint64_t *size, struct err *err)
{
	return write_copy(db, db->revision, prefix, fd, size, err);
}

int db_compact_write(struct etcd_db *db, int fd, uint64_t *size, struct err *err)
{
	return write_copy(db, db->compact_revision, NULL, fd, size, err);
}

struct size_sum {
	const char *prefix;
	uint64_t size;
};

static int add_size(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct size_sum *sum = arg;

	(void)err;
	if (etcd_key_below(kv->key, sum->prefix))
		sum->size += kv->stored_key.len + kv->stored.len;
	return 0;
}

int db_trim_size(struct etcd_db *db, const char *prefix, uint64_t *size, struct err *err)
{
	struct size_sum sum = { .prefix = prefix };

	if (etcd_db_keys_at(db, db->revision, err) || etcd_keys_each(db->keys, add_size, &sum, err))
		return -1;
	*size = sum.size;
	return 0;
}
