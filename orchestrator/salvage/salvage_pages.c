/* salvage_pages: walks the trees past their damage, and then reads the pages that no tree has. */
#include "salvage/salvage.h"

#include "kube/stored_object.h"
#include "wal/object_marks.h"
#include "wal/request.h"

/* An API server begins by writing objects that never change, so a whole tree has one of these. */
enum { FIRST_REVISIONS = 64, DEPTH_MAX = 32, USUAL_PAGE = 4096 };

struct file {
	struct salvage *s;
	struct bolt_map map; /* of the whole file, whatever its meta pages say */
	struct bolt_meta whole;
	bool *is_read; /* by page */
	enum salvage_source source;
	bool only_compares, is_related, has_parted;

	/* Of the tree at hand. */
	uint64_t finished, scheduled, consistent_index; /* the first two are compact revisions */
	uint64_t pages_left;
	struct bolt_slice bucket; /* the header of the bucket "key" */
};

static uint64_t position_of(struct bolt_slice key)
{
	struct etcd_kv kv;

	return etcd_revision_read(key, &kv) || kv.main >> (62 - SUB_BITS) || kv.sub >> SUB_BITS
		       ? 0
		       : salvage_position(kv.main) + kv.sub;
}

/* bbolt has no checksums, so damage within a value shows only if it breaks the object's form. */
static bool is_well_formed(struct bolt_slice value)
{
	struct wal_fields envelope, object;

	if (value.len > 2 && !memcmp(value.data, "{\"", 2))
		return !memchr(value.data, 0, value.len) &&
		       memchr(value.data + value.len - 2, '}', 2);
	return value.len < 4 || memcmp(value.data, "k8s", 4) != 0 ||
	       (wal_fields_read((struct bolt_slice){ value.data + 4, value.len - 4 }, &envelope) &&
		wal_fields_read(envelope.bytes[2], &object));
}

/* Whether one of the pages into which a record reaches was never written. */
static bool has_blank_page(const struct bolt_map *map, struct bolt_slice record)
{
	const uint64_t size = map->page_size, start = (uint64_t)(record.data - map->data);

	for (uint64_t at = start - start % size + size; at + 1 < start + record.len; at += size)
		if (!map->data[at] && !memcmp(map->data + at, map->data + at + 1, size - 1))
			return true;
	return false;
}

/* A KeyValue is {1 key, 3 mod revision, 5 value, 6 lease}.  False: the record is damaged. */
static bool take_record(struct file *f, const struct bolt_element *e, enum salvage_source source)
{
	const uint64_t position = position_of(e->key), revision = position >> SUB_BITS;
	const bool is_put = e->key.len == BOLT_REVISION && e->value.len;
	struct salvage *s = f->s;
	struct wal_fields kv;

	if (!position || e->flags || !wal_fields_read(e->value, &kv) ||
	    (is_put && (kv.number[3] != revision || !is_well_formed(kv.bytes[5]))))
		return false;
	/* One bad value stops an API server.  Only a Secret or binaryData may have such zeros. */
	const bool has_blank = has_blank_page(&f->map, e->value);
	if (has_blank && !stored_field_at(kv.bytes[5], "binaryData").bytes.len &&
	    !stored_field_at(kv.bytes[5], "type").bytes.len)
		return false;
	if (f->only_compares) {
		const struct salvaged_key *other = key_table_find(&s->keys, kv.bytes[1]);
		const uint64_t uid = other ? object_marks_of(other->value).uid : 0;
		f->is_related |= uid && uid == object_marks_of(kv.bytes[5]).uid;
		f->has_parted |= is_put && position == salvage_position(revision) &&
				 spans_have(&s->known, position, position) &&
				 (!other || other->position < position);
		return true;
	}
	struct salvaged_key *key = key_table_add(&s->keys, kv.bytes[1]);
	source = has_blank ? SOURCE_OLD_PAGE : source;
	s->has_prefix = s->has_prefix || object_prefix_of(kv.bytes[1], s->prefix);
	s->revision = revision > s->revision ? revision : s->revision;
	spans_add(&s->known, position, salvage_position(revision + 1));
	/* An old page may reach into one that has been used again, so a tree's copy is better. */
	const bool is_copy = position == key->position, was_old = key->source == SOURCE_OLD_PAGE;
	if (is_copy && !has_blank && !key->is_suspect) {
		const bool differs = bolt_compare(key->stored, e->value),
			   is_old = source == SOURCE_OLD_PAGE;
		key->has_rival = is_old && was_old && (differs || key->has_rival);
		key->is_suspect = differs && !is_old;
		if (key->is_suspect && !was_old) {
			key->source = SOURCE_OLD_PAGE;
			return true;
		}
	}
	if (position < key->position + !key->is_suspect)
		return true;
	/* An earlier tree would have this record, had not a later write made it obsolete. */
	const bool is_obsolete =
		is_copy ? !key->is_live : spans_have(&s->compacted, position, position);
	if (!is_obsolete || source != SOURCE_SNAPSHOT || key->source != SOURCE_TREE ||
	    !key->position)
		*key = (struct salvaged_key){ kv.bytes[5],
					      source,
					      .stored_key = e->key,
					      .stored = e->value,
					      .position = position,
					      .newest_at = revision > f->finished ? revision
										  : f->finished,
					      .is_live = is_put && !is_obsolete,
					      .is_transient = kv.number[6],
					      .is_suspect = has_blank };
	return true;
}

/* The page ends early if the file does, or if a later write has put another page into it. */
static bool get_page(const struct file *f, uint64_t id, struct bolt_page *out)
{
	const uint64_t pages = f->map.size / f->map.page_size;
	uint64_t own = 1;

	if (id >= pages || bolt_u64(f->map.data + id * f->map.page_size) != id ||
	    bolt_page_get(&f->map, id, out, NO_ERR))
		return false;
	while (own < out->pages && id + own < pages &&
	       bolt_u64(out->data + own * f->map.page_size) != id + own)
		own++;
	out->len = own * f->map.page_size;
	return BOLT_HEADER + (uint64_t)out->count * BOLT_ELEMENT <= out->len;
}

static void cover(struct file *f, uint64_t from, uint64_t to)
{
	const uint64_t end = salvage_position(f->scheduled + 1);

	spans_add(&f->s->compacted, from, to < end ? to : end);
}

/* The position of an element's key; 0: it cannot be read. */
static uint64_t get_element(const struct file *f, const struct bolt_page *page, unsigned i,
			    struct bolt_element *out)
{
	return i < page->count && bolt_element_get(&f->map, page, i, out) ? position_of(out->key)
									  : 0;
}

/* `end`: the position of the first record after this page; 0: it is not known. */
static void walk(struct file *f, const struct bolt_page *page, uint64_t end, unsigned depth)
{
	struct bolt_element e, other;
	struct bolt_page child;

	f->is_read[page->id] = !page->branch;
	for (unsigned i = 0; i < page->count; i++) {
		const uint64_t from = get_element(f, page, i, &e);
		const uint64_t to = i + 1 < page->count ? get_element(f, page, i + 1, &other) : end;
		if (!from)
			continue;
		if (!page->branch &&
		    take_record(f, &e, end && from >= end ? SOURCE_OLD_PAGE : f->source))
			cover(f, from, end && to > end ? end : to);
		/* A child whose first key is not this one is from another time. */
		if (!page->branch || depth >= DEPTH_MAX || !f->pages_left)
			continue;
		if (!get_page(f, e.child, &child) || get_element(f, &child, 0, &other) != from)
			f->s->has_stale_page |= e.child < f->map.size / f->map.page_size &&
						bolt_u64(f->map.data + e.child * f->map.page_size);
		else if (!f->is_read[child.id] && f->pages_left--)
			walk(f, &child, to, depth + 1);
	}
}

static int read_setting(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct file *f = arg;

	if (entry->level && entry->is_bucket)
		return err_set(err, ERR_CORRUPT, "etcd has no nested buckets");
	if (bolt_is(entry->key, "finishedCompactRev"))
		f->finished = position_of(entry->value) >> SUB_BITS;
	if (bolt_is(entry->key, "scheduledCompactRev"))
		f->scheduled = position_of(entry->value) >> SUB_BITS;
	if (bolt_is(entry->key, "consistent_index") && entry->value.len == sizeof(uint64_t))
		f->consistent_index = bolt_big_u64(entry->value.data);
	f->s->has_alarm |=
		f->source == SOURCE_TREE && entry->level && bolt_is(entry->bucket, "alarm");
	return 0;
}

/* Reads the small buckets of that root page.  False: it is none. */
static bool read_root(struct file *f, uint64_t id)
{
	struct bolt_element e;
	struct bolt_page page;
	bool is_sound = true;

	f->finished = f->scheduled = f->consistent_index = f->bucket.len = 0;
	if (!get_page(f, id, &page) || page.branch || page.count > DEPTH_MAX ||
	    get_element(f, &page, 0, &e))
		return false;
	struct bolt_map *map = arena_alloc(f->s->arena, sizeof(*map));
	*map = f->map;
	map->metas[0] = (struct bolt_meta){ .root = id, .pages = map->size / map->page_size };
	map->meta = map->metas;
	for (unsigned i = 0; i < page.count && bolt_element_get(map, &page, i, &e) && e.flags; i++)
		if (bolt_is(e.key, "key"))
			f->bucket = e.value;
		else if (!bolt_is(e.key, "lease"))
			is_sound &= !bolt_walk(map, bolt_strdup(f->s->arena, e.key),
					       &(struct bolt_visitor){ f, .entry = read_setting },
					       NO_ERR);
	if (is_sound && !f->only_compares && f->consistent_index > f->s->consistent_index &&
	    (f->source == SOURCE_TREE || !f->s->has_tree)) {
		f->s->consistent_index = f->consistent_index;
		f->s->settings = map;
		f->s->has_tree = f->source == SOURCE_TREE;
	}
	return f->bucket.len >= BOLT_BUCKET;
}

static void read_tree(struct file *f, const struct bolt_meta *meta)
{
	struct bolt_element e;
	struct bolt_page root;

	if (meta->bad || !read_root(f, meta->root) || !get_page(f, bolt_u64(f->bucket.data), &root))
		return;
	/* No parent vouches for the root, and a stale page there may look like a small tree. */
	const uint64_t first = get_element(f, &root, 0, &e);
	if (!root.branch || !first)
		return;
	if (first <= salvage_position(FIRST_REVISIONS))
		cover(f, 0, first);
	else
		f->finished = 0;
	f->pages_left = f->map.size / f->map.page_size;
	walk(f, &root, 0, 0);
	spans_sort(&f->s->compacted);
}

/* The older meta page has the tree from before the last transaction. */
static void read_trees(struct file *f)
{
	const struct bolt_meta *metas = f->map.metas;

	read_tree(f, &metas[metas[1].txid > metas[0].txid]);
	read_tree(f, &metas[metas[1].txid <= metas[0].txid]);
}

static void read_other_pages(struct file *f)
{
	struct bolt_element e;
	struct bolt_page page;

	f->source = SOURCE_OLD_PAGE;
	for (uint64_t id = 2; id < f->map.size / f->map.page_size; id++) {
		if (f->is_read[id] || !get_page(f, id, &page) || page.branch || read_root(f, id))
			continue;
		for (unsigned i = 0; i < page.count; i++)
			if (get_element(f, &page, i, &e))
				take_record(f, &e, SOURCE_OLD_PAGE);
	}
}

static void open_file(struct salvage *s, struct bolt_slice bytes, struct file *f)
{
	const struct bolt_meta *meta = bolt_metas_read(bytes.data, bytes.len, f->map.metas);

	f->s = s;
	f->whole.pages = UINT32_MAX; /* get_page() knows where the file ends. */
	f->map.meta = &f->whole;
	f->map.data = bytes.data;
	f->map.page_size = meta ? meta->page_size : USUAL_PAGE;
	f->map.size = f->map.given = bytes.len;
	f->is_read = arena_alloc(s->arena, bytes.len / f->map.page_size + 1);
}

/* Whether it has the same history as the files before it, as far as that can be told. */
static bool is_related(struct file *f)
{
	spans_sort(&f->s->known);
	f->only_compares = true;
	if (f->s->keys.count)
		read_other_pages(f);
	f->only_compares = false;
	return (f->is_related && !f->has_parted) || !f->s->keys.count;
}

unsigned salvage_read_files(struct salvage *s, const struct bolt_slice files[], size_t members,
			    size_t count)
{
	struct file *all = arena_alloc(s->arena, (count + 1) * sizeof(*all));
	unsigned left_out = 0;

	for (size_t i = 0; i <= count; i++) {
		for (size_t k = 0; i == members && k < members; k++)
			if (!(left_out >> k & 1))
				read_other_pages(&all[k]);
		if (i == count)
			break;
		open_file(s, files[i], &all[i]);
		left_out |= (unsigned)!is_related(&all[i]) << i;
		all[i].source = i < members ? SOURCE_TREE : SOURCE_SNAPSHOT;
		if (!(left_out >> i & 1))
			read_trees(&all[i]);
	}
	return left_out;
}
