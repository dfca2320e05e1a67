/*
 * yaml: YAML text to a tree, with lines and columns, and back (libyaml).
 */
#pragma once

#include "base/err.h"
#include "base/tree.h"

/*
 * Parses a text with one document into a tree in the arena.  Plain scalars become null, bool (only
 * true and false), number or string, as Kubernetes reads them; quoted ones are strings.  An empty
 * document is TREE_NULL.  An alias becomes a copy of what it names. NULL: CONFIG, with the line,
 * for bad YAML, duplicate keys and a second document; for more than max bytes, 64 levels, 100,000
 * nodes or 1,000 anchors; and when aliases make the content four times as long as the text.
 */
const struct tree *yaml_parse(struct arena *arena, const char *text, size_t len, size_t max,
			      struct err *err);

/*
 * Adds the tree in block style.  Strings that a reader could take for something else are quoted.
 * -1: BUG, `out` is too small.
 */
struct buf;
int yaml_write(const struct tree *tree, struct buf *out, struct err *err);

/*
 * Writes the map `target` into the empty `out`, as a change of the document `text`: comments stay,
 * and so do the lines of entries that are the same.  If the text is not in block style, it is all
 * written anew.  -1: as yaml_parse and yaml_write.
 */
int yaml_update(const char *text, const struct tree *target, struct buf *out, struct err *err);
