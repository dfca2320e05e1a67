/*
 * json: JSON text to a tree and back (jansson).
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/tree.h"

#include <stdbool.h>

/*
 * Parses one document into a tree in the arena.  NULL: CONFIG, for bad JSON (with the line),
 * duplicate keys, and more than max bytes or 64 levels.
 */
const struct tree *json_parse(struct arena *arena, const char *text, size_t len, size_t max,
			      struct err *err);

/* Whether the text is valid UTF-8, as JSON requires. */
bool json_is_text(const char *text, size_t len);

/*
 * Adds the tree and a newline, on one line or indented by two spaces; keys stay in their order.
 * -1: BUG, `out` is too small.
 */
int json_write(const struct tree *tree, bool one_line, struct buf *out, struct err *err);
