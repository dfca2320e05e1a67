#include "db/bolt_walk.h"

enum {
	DEPTH_MAX = 32,
	NAME_SHOWN = 32,
	HELD_PAGES = 256, /* pages to read before giving memory back */
	AHEAD_PAGES = 32, /* of each child of a branch, at most */
};

struct walk {
	const struct bolt_map *map;
	const struct bolt_visitor *visitor;
	const char *only;
	struct bolt_slice bucket; /* stays set after an error, for its message */
	uint64_t pages_left;
	uint64_t held; /* pages read since memory was given back */
};

/* A position in the tree and its key range: min <= key < max. A bound with NULL data is open. */
struct position {
	unsigned depth, level;
	struct bolt_slice min, max;
};

static int walk_page(struct walk *w, const struct bolt_page *page, const struct position *position,
		     struct err *err);

static int set_damage_error(const struct walk *w, const struct bolt_page *page, unsigned i,
			    const char *what, struct err *err)
{
	uint64_t at = page->offset + BOLT_HEADER + (uint64_t)i * BOLT_ELEMENT;

	return err_set(err, ERR_CORRUPT, "page %llu, element %u (byte %llu): %s",
		       (unsigned long long)(page->id ? page->id : page->offset / w->map->page_size),
		       i, (unsigned long long)at, what);
}

/*
 * In a database that has been in use, a branch's children lie anywhere.  Asks for all of them at
 * once: first where they begin, neighbours together; then for the rest, as their headers tell.
 */
static void ask_for_children(const struct bolt_map *map, const struct bolt_page *branch)
{
	struct err ignored = ERR_INIT; /* the walk will find it again */
	struct bolt_element e;
	struct bolt_page child;
	uint64_t first = 0, last = 0;

	for (unsigned i = 0; i < branch->count && bolt_element_get(map, branch, i, &e); i++) {
		if (e.child - last > AHEAD_PAGES) {
			bolt_map_ask(map, first, last - first + 1);
			first = e.child;
		}
		last = e.child;
	}
	bolt_map_ask(map, first, last - first + 1);
	for (unsigned i = 0; i < branch->count && bolt_element_get(map, branch, i, &e); i++)
		if (!bolt_page_get(map, e.child, &child, &ignored) && child.pages <= AHEAD_PAGES)
			bolt_map_ask(map, child.id + 1, child.pages - 1);
}

static int walk_page_number(struct walk *w, uint64_t id, const struct position *position,
			    struct err *err)
{
	struct bolt_page page;

	if (bolt_page_get(w->map, id, &page, err) ||
	    (w->visitor->page && w->visitor->page(w->visitor->arg, &page, err)))
		return -1;
	if (page.pages > w->pages_left)
		return err_set(err, ERR_CORRUPT,
			       "page %llu (byte %llu) or an earlier page is used twice",
			       (unsigned long long)id, (unsigned long long)page.offset);
	w->pages_left -= page.pages;
	if (w->held > HELD_PAGES) {
		bolt_map_forget(w->map);
		w->held = 0;
	}
	w->held += page.pages;
	if (page.pages > AHEAD_PAGES)
		bolt_map_ask(w->map, id, page.pages);
	if (page.branch && w->map->too_large)
		ask_for_children(w->map, &page);
	return walk_page(w, &page, position, err);
}

static int walk_bucket(struct walk *w, const struct bolt_page *page, unsigned i,
		       const struct bolt_element *e, const struct position *parent, struct err *err)
{
	const struct position position = { .depth = parent->depth + 1, .level = parent->level + 1 };
	struct bolt_page inside;
	uint64_t root;

	if (e->value.len < BOLT_BUCKET)
		return set_damage_error(w, page, i, "a bucket's value is too short", err);
	root = bolt_u64(e->value.data);
	if (root)
		return walk_page_number(w, root, &position, err);
	if (bolt_page_inline(w->map, e->value, &inside, err))
		return -1;
	return walk_page(w, &inside, &position, err);
}

static int walk_entry(struct walk *w, const struct bolt_page *page, unsigned i,
		      const struct bolt_element *e, const struct position *position,
		      struct err *err)
{
	const struct bolt_entry entry = { .level = position->level,
					  .bucket = w->bucket,
					  .key = e->key,
					  .value = e->value,
					  .is_bucket = e->flags == BOLT_IS_BUCKET,
					  .at = e->at };

	if (e->flags & ~(unsigned)BOLT_IS_BUCKET)
		return set_damage_error(w, page, i, "unknown flags", err);
	if (!e->key.len)
		return set_damage_error(w, page, i, "the key is empty", err);
	if (!position->level && w->only && !bolt_is(e->key, w->only))
		return 0;
	if (w->visitor->entry && w->visitor->entry(w->visitor->arg, &entry, err))
		return err_in(err, "page %llu, element %u (byte %llu)",
			      (unsigned long long)(page->id ? page->id : e->at / w->map->page_size),
			      i, (unsigned long long)e->at);
	if (!entry.is_bucket)
		return 0;
	if (!position->level)
		w->bucket = e->key;
	if (walk_bucket(w, page, i, e, position, err))
		return -1;
	if (!position->level)
		w->bucket = (struct bolt_slice){ 0 };
	return 0;
}

/* A child's keys are at or after its own key in the branch, and before the next one. */
static int walk_child(struct walk *w, const struct bolt_page *page, unsigned i,
		      const struct bolt_element *e, const struct position *parent, struct err *err)
{
	struct position position = { .depth = parent->depth + 1,
				     .level = parent->level,
				     .min = e->key,
				     .max = parent->max };
	struct bolt_element next;

	if (i + 1 < page->count) {
		if (!bolt_element_get(w->map, page, i + 1, &next))
			return set_damage_error(w, page, i + 1, "the element lies outside its page",
						err);
		position.max = next.key;
	}
	return walk_page_number(w, e->child, &position, err);
}

static const char *find_key_fault(struct bolt_slice key, const struct bolt_slice *before,
				  const struct position *position)
{
	if (before && bolt_compare(*before, key) >= 0)
		return "the key is out of order";
	if (position->min.data && bolt_compare(key, position->min) < 0)
		return "the key is below the range of its parent branch";
	if (position->max.data && bolt_compare(key, position->max) >= 0)
		return "the key is above the range of its parent branch";
	/* bbolt writes a page's first key into its parent, so this page is from another time. */
	if (!before && position->min.data && bolt_compare(key, position->min) != 0)
		return "the first key differs from the entry in its parent branch";
	return NULL;
}

static int walk_page(struct walk *w, const struct bolt_page *page, const struct position *position,
		     struct err *err)
{
	struct bolt_element e = { 0 };
	uint64_t end = BOLT_HEADER + (uint64_t)page->count * BOLT_ELEMENT;
	const char *problem;

	if (position->depth >= DEPTH_MAX)
		return set_damage_error(w, page, 0, "the tree of pages is too deep", err);
	if (page->branch && !page->count)
		return set_damage_error(w, page, 0, "a branch has no element", err);
	for (unsigned i = 0; i < page->count; i++) {
		struct bolt_slice before = e.key;
		if (!bolt_element_get(w->map, page, i, &e))
			return set_damage_error(w, page, i, "the element lies outside its page",
						err);
		if (e.start < end)
			return set_damage_error(w, page, i,
						"the element overlaps the previous element", err);
		problem = find_key_fault(e.key, i ? &before : NULL, position);
		if (problem)
			return set_damage_error(w, page, i, problem, err);
		end = e.stop;
		if (page->branch ? walk_child(w, page, i, &e, position, err)
				 : walk_entry(w, page, i, &e, position, err))
			return -1;
	}
	return 0;
}

int bolt_walk(const struct bolt_map *map, const char *only, const struct bolt_visitor *visitor,
	      struct err *err)
{
	struct walk w = {
		.map = map, .visitor = visitor, .only = only, .pages_left = map->meta->pages
	};
	int failed = walk_page_number(&w, map->meta->root, &(struct position){ 0 }, err);

	if (failed && w.bucket.data)
		err_in(err, "bucket \"%.*s\"",
		       w.bucket.len < NAME_SHOWN ? (int)w.bucket.len : NAME_SHOWN,
		       (const char *)w.bucket.data);
	bolt_map_forget(map);
	return failed;
}
