/*
 * template: replaces @name@ placeholders in a text.  A line is repeated for each item of its value,
 * and dropped if the value has no items.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"

enum { TEMPLATE_ITEMS_MAX = 96 };

struct template_value {
	const char *name; /* without the @; NULL ends an array of these */
	const char *items[TEMPLATE_ITEMS_MAX];
	size_t count;
};

/* Adds an item without copying it.  Ignores NULL and items beyond TEMPLATE_ITEMS_MAX. */
void template_add(struct template_value *value, const char *item);

void template_add_all(struct template_value *value, const struct template_value *more);

/*
 * Appends the filled text to `out`, with items escaped for a double-quoted YAML string.  Lists on
 * the same line must have equal lengths.  Unknown placeholders are left as they are.  -1 (BUG): the
 * result fills half of `out` or more.
 */
int template_fill(const char *text, const struct template_value values[], struct buf *out,
		  struct err *err);
