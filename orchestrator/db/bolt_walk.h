/*
 * bolt_walk: visits the buckets of a database and their entries in the order of the keys.  It
 * checks what it reads: pages exist and have the right kind, elements lie inside their page and do
 * not overlap, keys ascend and fit the branches above them, no tree is deeper than 32 levels.  It
 * never reads more pages than the file has, so it ends for any input.
 */
#pragma once

#include "db/bolt_map.h"

struct bolt_entry {
	unsigned level; /* 0: a top bucket; 1: in a top bucket; from 2: in nested buckets */
	struct bolt_slice bucket; /* the top bucket's name; empty on level 0 */
	struct bolt_slice key;
	struct bolt_slice value; /* for a bucket: its header */
	bool is_bucket;          /* its entries come next */
	uint64_t at;             /* for bolt_element_at */
};

/* Either callback may be NULL. A non-zero result stops the walk. */
struct bolt_visitor {
	void *arg;
	/* for each page, before its entries */
	int (*page)(void *arg, const struct bolt_page *page, struct err *err);
	int (*entry)(void *arg, const struct bolt_entry *entry, struct err *err);
};

/*
 * Visits the whole map, or only the top bucket `only` with its entries.  Gives memory back as it
 * goes (bolt_map_forget).  -1: CORRUPT, with the bucket, page, element and byte, or the visitor's
 * error.
 */
int bolt_walk(const struct bolt_map *map, const char *only, const struct bolt_visitor *visitor,
	      struct err *err);
