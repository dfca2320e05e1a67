/*
 * bolt_check: verifies every page of a database. Beyond the checks of bolt_walk, no page may be
 * used twice, and the freelist must be consistent if there is one (etcd writes none).
 */
#pragma once

#include "db/bolt_walk.h"

struct bolt_check {
	uint64_t pages;          /* total, including the meta pages */
	uint64_t used;           /* pages that are not free */
	uint64_t buckets;        /* also nested ones */
	uint64_t entries;        /* without the buckets */
	const char *meta_bad[2]; /* why each meta page is invalid; NULL: valid */
	unsigned meta;           /* the active meta page: 0 or 1 */
	bool freelist;           /* there is a list of free pages */
};

/*
 * Checks the whole map in one walk. The visitor `also` (may be NULL) receives each page and entry
 * after its check. Needs one bit of memory per page.
 * -1: CORRUPT, naming the bucket, page, element and byte; or the visitor's error.
 */
int bolt_check(const struct bolt_map *map, const struct bolt_visitor *also, struct bolt_check *out,
	       struct err *err);
