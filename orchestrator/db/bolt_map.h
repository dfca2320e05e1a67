/*
 * bolt_map: etcd's database file as read-only memory: its pages and their elements (format:
 * bolt_meta.h).  The file comes from outside, so every offset, count and overflow is checked.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "db/bolt_meta.h"

#include <stdbool.h>
#include <stddef.h>

#define BOLT_NO_FREELIST UINT64_MAX

/* Bytes in the map, valid as long as the map. */
struct bolt_slice {
	const uint8_t *data;
	size_t len;
};

struct bolt_map {
	const uint8_t *data;
	uint64_t size;  /* bytes of the database */
	uint64_t given; /* bytes at `data`; at least `size` */
	bool mapped;    /* `data` is our file mapping, not the caller's memory */
	bool held;      /* kept resident, see bolt_map_hold() */
	bool too_large; /* for the free memory: pages are read one by one, see bolt_map_ask() */
	uint64_t page_size;
	struct bolt_meta metas[2];
	const struct bolt_meta *meta; /* the active element of `metas` */
};

struct bolt_page {
	const uint8_t *data;
	uint64_t len;    /* with its overflow pages */
	uint64_t offset; /* in the file */
	uint64_t id;     /* 0: inline, in the value of a bucket */
	uint64_t pages;  /* 1 + overflow; 0: inline */
	unsigned count;
	bool branch; /* false: a leaf */
};

struct bolt_element {
	uint64_t at;          /* its offset in the map, never 0 */
	uint64_t start, stop; /* offsets of its key and value in the page */
	unsigned flags;       /* of a leaf: 0 or BOLT_IS_BUCKET */
	struct bolt_slice key, value;
	uint64_t child; /* of a branch */
};

/*
 * Maps the first `size` bytes of a regular file.  -1: CORRUPT (the file is shorter, has no valid
 * meta, or fewer pages than the meta says), FILE.  Do not copy `out`, as its meta points into it.
 *
 * Nobody should change the file meanwhile.  Changed bytes do no harm, but if the file becomes
 * shorter, or its disk fails, the process ends (mapped_file.h).
 */
int bolt_map_open(int fd, uint64_t size, struct bolt_map *out, struct err *err);

/*
 * Like bolt_map_open(), but keeps the file resident unless it exceeds half of the local machine's
 * memory, or is too_large. Walks are much faster. The process appears to grow by the size of the
 * file, but the kernel can reclaim that memory.
 */
int bolt_map_hold(int fd, uint64_t size, struct bolt_map *out, struct err *err);

/* Like bolt_map_open(), for bytes in memory, which must outlive the map. */
int bolt_map_of(const void *data, uint64_t size, struct bolt_map *out, struct err *err);

/* Begins to read these pages from the disk, if the map is too_large.  Any numbers are allowed. */
void bolt_map_ask(const struct bolt_map *map, uint64_t id, uint64_t pages);

/*
 * Drops the map's resident pages to save memory; they are reloaded on the next access. Does nothing
 * for maps from bolt_map_of() and for held maps.
 */
void bolt_map_forget(const struct bolt_map *map);
void bolt_map_release(struct bolt_map *map);
#define bolt_map_scoped bolt_map_release

/* Finds a branch or leaf page.  -1 (CORRUPT): it does not exist, or its header is wrong. */
int bolt_page_get(const struct bolt_map *map, uint64_t id, struct bolt_page *out, struct err *err);

/* Finds the inline page in the `value` of a bucket whose root is 0. -1: CORRUPT. */
int bolt_page_inline(const struct bolt_map *map, struct bolt_slice value, struct bolt_page *out,
		     struct err *err);

/* Reads element i < page->count.  False: it lies outside its page. */
bool bolt_element_get(const struct bolt_map *map, const struct bolt_page *page, unsigned i,
		      struct bolt_element *out);

/* Rereads a leaf element by its bolt_element.at. False: the file has changed. */
bool bolt_element_at(const struct bolt_map *map, uint64_t at, struct bolt_element *out);

/* Compares bytes, as memcmp does. */
int bolt_compare(struct bolt_slice a, struct bolt_slice b);

static inline struct bolt_slice bolt_text(const char *text)
{
	return (struct bolt_slice){ (const uint8_t *)text, strlen(text) };
}

static inline char *bolt_strdup(struct arena *arena, struct bolt_slice slice)
{
	return arena_strndup(arena, slice.len ? (const char *)slice.data : "", slice.len);
}

static inline bool bolt_is(struct bolt_slice a, const char *text)
{
	return a.len == strlen(text) && !memcmp(a.data, text, a.len);
}
