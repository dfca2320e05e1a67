/*
 * Free pages keep their old headers, so they are recorded too. That is harmless: they cannot be
 * reached from the root.
 */
#include "db/bolt_stream.h"

#include <stdlib.h>
#include <sys/mman.h>

enum {
	HEAD = 2 * BOLT_PAGE_MAX, /* has both metas for any page size */
	PENDING_MAX = 256,
	DEPTH_MAX = 32,
	MEMBER_ID = 16,    /* hex digits in a member id */
	CHILDREN_MAX = 16, /* enough for a branch of the root, as there are few buckets */
	IMAGE_MAX = 1024,  /* pages copied to the image, including stale free pages */
};

/* Maps a page to another page or to a revision. */
struct link {
	uint64_t page, to;
};

/* Sorted by page. */
struct links {
	struct link *list;
	size_t count, room;
};

/* A leaf's last key that lies in an overflow page still to arrive. */
struct pending {
	uint64_t page, offset;
	size_t have;
	uint8_t bytes[BOLT_REVISION];
};

struct bolt_stream {
	uint64_t min_revision;
	uint64_t size; /* bytes so far */
	uint64_t page_size, root, pages;
	bool bad;               /* it has no valid meta page */
	uint8_t *head;          /* bytes that are not handled yet */
	size_t held;            /* bytes in head */
	uint64_t page;          /* number of the first page in head */
	struct links last;      /* branch -> its last child */
	struct links children;  /* small branch -> each child; also to bucket "meta" */
	struct links leaves;    /* leaf -> its last revision */
	struct links keys;      /* leaf of the root -> root of bucket "key" */
	struct links inlined;   /* leaf of the root -> last revision of an inline bucket "key" */
	struct links compacted; /* leaf of bucket "meta" -> revision of a compaction */
	struct links finished;  /* leaf of bucket "meta" -> revision of a finished compaction */
	struct pending pending[PENDING_MAX];
	size_t pending_count;
	uint8_t *image; /* sparse copy of the database, for the members; may be NULL */
	size_t image_pages;
};

static void add_link(struct links *links, uint64_t page, uint64_t to)
{
	if (links->count == links->room) {
		links->room = links->room ? links->room * 2 : 64;
		links->list = mem_grow(links->list, links->room * sizeof(*links->list));
	}
	size_t at = links->count++;

	/* A key from an overflow page comes late: later pages may already be in the list. */
	for (; at && links->list[at - 1].page > page; at--)
		links->list[at] = links->list[at - 1];
	links->list[at] = (struct link){ page, to };
}

static int compare_page(const void *a, const void *b)
{
	const struct link *one = a, *other = b;

	return one->page < other->page ? -1 : one->page > other->page;
}

static const struct link *find_link(const struct links *links, uint64_t page)
{
	const struct link wanted = { page, 0 };

	return links->count
		       ? bsearch(&wanted, links->list, links->count, sizeof(wanted), compare_page)
		       : NULL;
}

struct bolt_stream *bolt_stream_new(uint64_t min_revision)
{
	struct bolt_stream *s = mem_zalloc(sizeof(*s));

	s->min_revision = min_revision;
	s->head = mem_alloc(HEAD);
	return s;
}

void bolt_stream_free(struct bolt_stream *s)
{
	if (!s)
		return;
	mem_wipe(s->head, HEAD);
	free(s->head);
	mem_unmap(s->image, (size_t)(s->pages * s->page_size));
	free(s->finished.list);
	free(s->last.list);
	free(s->children.list);
	free(s->leaves.list);
	free(s->keys.list);
	free(s->inlined.list);
	free(s->compacted.list);
	free(s);
}

void bolt_stream_scoped(struct bolt_stream **s)
{
	bolt_stream_free(*s);
}

static void read_metas(struct bolt_stream *s)
{
	struct bolt_meta metas[2];
	const struct bolt_meta *meta = bolt_metas_read(s->head, s->held, metas);

	if (!meta) {
		s->bad = true;
		return;
	}
	s->page_size = meta->page_size;
	s->root = meta->root;
	s->pages = meta->pages;
	if (s->pages > SIZE_MAX / s->page_size)
		return;
	s->image = mmap(NULL, (size_t)(s->pages * s->page_size), PROT_READ | PROT_WRITE,
			MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
	if (s->image == MAP_FAILED)
		s->image = NULL;
}

/*
 * Walking the members needs the metas, the root, leaves with buckets, and leaves whose first entry
 * looks like a member: a key of at most 16 bytes and a JSON value.
 */
static bool is_page_for_members(const struct bolt_stream *s, const uint8_t *page)
{
	const uint8_t *e = page + BOLT_HEADER;
	uint64_t value = BOLT_HEADER + (uint64_t)bolt_u32(e + 4) + bolt_u32(e + 8);

	if (s->page < 2 || s->page == s->root)
		return true;
	return bolt_u64(page) == s->page && bolt_u16(page + 8) == BOLT_FLAG_LEAF &&
	       (bolt_u32(e) == BOLT_IS_BUCKET ||
		(bolt_u32(e + 8) <= MEMBER_ID && value < s->page_size && page[value] == '{'));
}

/* Remembers the last key of a leaf, which may be in one of the next pages. */
static void read_last_key(struct bolt_stream *s, const uint8_t *page, unsigned count,
			  uint64_t overflow)
{
	uint64_t at = BOLT_HEADER + (uint64_t)(count - 1) * BOLT_ELEMENT;

	if (at + BOLT_ELEMENT > s->page_size)
		return;
	const uint8_t *e = page + at;
	uint64_t key = at + bolt_u32(e + 4), size = bolt_u32(e + 8);
	if (bolt_u32(e) || (size != BOLT_REVISION && size != BOLT_REVISION + 1) ||
	    key + BOLT_REVISION > (overflow + 1) * s->page_size)
		return;
	if (key + BOLT_REVISION <= s->page_size) {
		uint64_t revision = bolt_big_u64(page + key);

		if (revision >= s->min_revision)
			add_link(&s->leaves, s->page, revision);
	} else {
		if (s->pending_count == PENDING_MAX) /* the oldest must be from a free page */
			memmove(s->pending, s->pending + 1,
				--s->pending_count * sizeof(s->pending[0]));
		struct pending *p = &s->pending[s->pending_count++];
		*p = (struct pending){ .page = s->page, .offset = s->page * s->page_size + key };
		if (key < s->page_size) {
			p->have = s->page_size - key;
			memcpy(p->bytes, page + key, p->have);
		}
	}
}

/* Completes last keys that are in this page. */
static void read_pending_keys(struct bolt_stream *s, const uint8_t *page)
{
	uint64_t start = s->page * s->page_size;
	size_t kept = 0;

	for (size_t i = 0; i < s->pending_count; i++) {
		struct pending *p = &s->pending[i];
		while (p->have < BOLT_REVISION && p->offset + p->have >= start &&
		       p->offset + p->have < start + s->page_size) {
			p->bytes[p->have] = page[p->offset + p->have - start];
			p->have++;
		}
		if (p->have < BOLT_REVISION)
			s->pending[kept++] = *p;
		else if (bolt_big_u64(p->bytes) >= s->min_revision)
			add_link(&s->leaves, p->page, bolt_big_u64(p->bytes));
	}
	s->pending_count = kept;
}

/* Remembers the compactions in a leaf of bucket "meta". */
static void read_compactions(struct bolt_stream *s, const uint8_t *leaf, uint64_t len)
{
	static const char *const names[] = { "finishedCompactRev", "scheduledCompactRev" };
	uint64_t count = bolt_u16(leaf + 10), found[2] = { 0 };

	for (uint64_t i = 0; i < count && BOLT_HEADER + (i + 1) * BOLT_ELEMENT <= len; i++) {
		uint64_t at = BOLT_HEADER + i * BOLT_ELEMENT;
		uint64_t key = at + bolt_u32(leaf + at + 4), size = bolt_u32(leaf + at + 8);
		for (size_t k = 0; k < 2; k++)
			if (size == strlen(names[k]) && key + size + BOLT_REVISION <= len &&
			    !memcmp(leaf + key, names[k], size))
				found[k] = bolt_big_u64(leaf + key + size);
	}
	if (found[0])
		add_link(&s->finished, s->page, found[0]);
	if (found[0] || found[1])
		add_link(&s->compacted, s->page, found[0] > found[1] ? found[0] : found[1]);
}

/* Bucket "key" is inline while it has few keys, as in a new cluster. */
static void read_inline_keys(struct bolt_stream *s, const uint8_t *in, uint64_t len)
{
	uint64_t n = bolt_u16(in + 10), last = BOLT_HEADER + (n ? n - 1 : 0) * BOLT_ELEMENT;

	if (!n)
		add_link(&s->inlined, s->page, 0);
	else if (last + BOLT_ELEMENT <= len &&
		 last + bolt_u32(in + last + 4) + BOLT_REVISION <= len)
		add_link(&s->inlined, s->page, bolt_big_u64(in + last + bolt_u32(in + last + 4)));
}

/* Finds the buckets "key" and "meta" in a leaf of the root. */
static void read_buckets(struct bolt_stream *s, const uint8_t *page, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		uint64_t at = BOLT_HEADER + (uint64_t)i * BOLT_ELEMENT;
		if (at + BOLT_ELEMENT > s->page_size)
			return;
		const uint8_t *e = page + at;
		uint64_t key = at + bolt_u32(e + 4), size = bolt_u32(e + 8), value = key + size;
		uint64_t len = bolt_u32(e + 12);
		if (bolt_u32(e) != BOLT_IS_BUCKET || value + BOLT_BUCKET > s->page_size)
			continue;
		bool keys = size == 3 && !memcmp(page + key, "key", 3);
		uint64_t root = bolt_u64(page + value);
		if (!keys && (size != 4 || memcmp(page + key, "meta", 4) != 0))
			continue;
		if (root)
			add_link(keys ? &s->keys : &s->children, s->page, root);
		else if (len >= BOLT_BUCKET + BOLT_HEADER && value + len <= s->page_size)
			(keys ? read_inline_keys : read_compactions)(s, page + value + BOLT_BUCKET,
								     len - BOLT_BUCKET);
	}
}

static void read_branch(struct bolt_stream *s, const uint8_t *page, unsigned count)
{
	uint64_t at = BOLT_HEADER + (uint64_t)(count - 1) * BOLT_ELEMENT;

	if (at + BOLT_ELEMENT > s->page_size)
		return;
	add_link(&s->last, s->page, bolt_u64(page + at + 8));
	for (unsigned i = 0; count <= CHILDREN_MAX && i < count; i++)
		add_link(&s->children, s->page,
			 bolt_u64(page + BOLT_HEADER + (size_t)i * BOLT_ELEMENT + 8));
}

static void read_page(struct bolt_stream *s, const uint8_t *page)
{
	unsigned flags = bolt_u16(page + 8), count = bolt_u16(page + 10);

	if (s->image && s->page < s->pages && s->image_pages < IMAGE_MAX &&
	    is_page_for_members(s, page)) {
		memcpy(s->image + s->page * s->page_size, page, s->page_size);
		s->image_pages++;
	}
	read_pending_keys(s, page);
	if (s->page < 2 || bolt_u64(page) != s->page || !count)
		return;
	if (flags == BOLT_FLAG_BRANCH) {
		read_branch(s, page, count);
	} else if (flags == BOLT_FLAG_LEAF && bolt_u32(page + BOLT_HEADER) == BOLT_IS_BUCKET) {
		read_buckets(s, page, count);
	} else if (flags == BOLT_FLAG_LEAF) {
		read_last_key(s, page, count, bolt_u32(page + 12));
		read_compactions(s, page, s->page_size);
	}
}

/* Reads the complete pages in head, and moves the rest to its front. */
static void read_held_pages(struct bolt_stream *s)
{
	size_t at = 0;

	for (; s->held - at >= s->page_size; at += s->page_size, s->page++)
		read_page(s, s->head + at);
	memmove(s->head, s->head + at, s->held - at);
	s->held -= at;
}

void bolt_stream_add(struct bolt_stream *s, const void *data, size_t len)
{
	const uint8_t *from = data;

	s->size += len;
	while (len && !s->bad) {
		size_t room = HEAD - s->held, now = len < room ? len : room;
		memcpy(s->head + s->held, from, now);
		s->held += now;
		from += now;
		len -= now;
		if (!s->page_size && s->held == HEAD)
			read_metas(s);
		if (s->page_size)
			read_held_pages(s);
	}
}

static const struct link *first_child(const struct bolt_stream *s, uint64_t page, int depth)
{
	const struct link *link = depth < 4 ? find_link(&s->children, page) : NULL;

	while (link && link > s->children.list && link[-1].page == page)
		link--;
	return link;
}

static const struct link *next_child(const struct bolt_stream *s, const struct link *link)
{
	return link + 1 < s->children.list + s->children.count && link[1].page == link->page
		       ? link + 1
		       : NULL;
}

/* Finds bucket "key" below a page: its root, or its last revision if it is inline. */
static bool find_key_bucket(const struct bolt_stream *s, uint64_t page, int depth, uint64_t *root,
			    uint64_t *revision)
{
	const struct link *link = find_link(&s->keys, page);

	if (link) {
		*root = link->to;
		return true;
	}
	link = find_link(&s->inlined, page);
	if (link) {
		*revision = link->to;
		return true;
	}
	for (link = first_child(s, page, depth); link; link = next_child(s, link))
		if (find_key_bucket(s, link->to, depth + 1, root, revision))
			return true;
	return false;
}

static uint64_t find_compaction(const struct bolt_stream *s, const struct links *in, uint64_t page,
				int depth)
{
	const struct link *link = find_link(in, page);
	uint64_t found = link ? link->to : 0;

	for (link = first_child(s, page, depth); link && !found; link = next_child(s, link))
		found = find_compaction(s, in, link->to, depth + 1);
	return found;
}

/* Finds the revision of the last key. False: it is below min_revision, or a link is missing. */
static bool find_last_revision(const struct bolt_stream *s, uint64_t page, uint64_t *revision)
{
	for (int depth = 0; depth < DEPTH_MAX; depth++) {
		const struct link *link = find_link(&s->leaves, page);
		if (link) {
			*revision = link->to;
			return true;
		}
		link = find_link(&s->last, page);
		if (!link)
			break;
		page = link->to;
	}
	return false;
}

static int find_age(const struct bolt_stream *s, struct bolt_age *out, struct err *err)
{
	uint64_t root = 0, revision = 0, compacted = find_compaction(s, &s->compacted, s->root, 0);

	if (!find_key_bucket(s, s->root, 0, &root, &revision))
		return err_set(err, ERR_CORRUPT, "the database has no bucket \"key\"");
	if (root && !find_last_revision(s, root, &revision) && compacted < s->min_revision)
		return err_set(err, ERR_CORRUPT,
			       "the database is older than revision %llu, or damaged",
			       (unsigned long long)s->min_revision);
	revision = bolt_newest(revision, compacted);
	if (revision < s->min_revision)
		return err_set(err, ERR_CORRUPT,
			       "the database is at revision %llu, older than %llu",
			       (unsigned long long)revision, (unsigned long long)s->min_revision);
	*out = (struct bolt_age){ revision, compacted,
				  find_compaction(s, &s->finished, s->root, 0) };
	return 0;
}

int bolt_stream_age(struct bolt_stream *s, uint64_t db_size, struct bolt_age *out, struct err *err)
{
	if (!s->page_size && !s->bad) {
		read_metas(s);
		if (s->page_size)
			read_held_pages(s);
	}
	if (s->bad)
		return err_set(err, ERR_CORRUPT, "not an etcd database: it has no valid meta page");
	if (s->pages > UINT64_MAX / s->page_size || s->pages * s->page_size != db_size ||
	    s->size < db_size)
		return err_set(
			err, ERR_CORRUPT,
			"the database has %llu bytes, but should have %llu pages of %llu bytes",
			(unsigned long long)db_size, (unsigned long long)s->pages,
			(unsigned long long)s->page_size);
	return find_age(s, out, err);
}

int bolt_stream_members(const struct bolt_stream *s, struct bolt_map *out, struct err *err)
{
	return s->image ? bolt_map_of(s->image, s->pages * s->page_size, out, err)
			: err_set(err, ERR_CORRUPT,
				  "no database pages were kept to read the members from");
}
