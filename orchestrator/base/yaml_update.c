/* yaml_update: changes a YAML text line by line, so that the user's comments and order survive. */
#include "base/buf.h"
#include "base/yaml.h"

struct update {
	const char *at; /* what is left of the old text */
	size_t line;    /* the number of that line, from 0 */
	struct arena *arena;
	struct buf *out; /* if it gets full, the result fails the final comparison */
};

static size_t line_length(const char *line)
{
	const size_t len = strcspn(line, "\n");

	return len + (line[len] == '\n');
}

/* Moves on to the line `end`.  With `only_comments`, it drops the lines that have content. */
static void copy_lines(struct update *u, size_t end, bool only_comments)
{
	for (; *u->at && u->line < end; u->line++, u->at += line_length(u->at))
		if (!only_comments || strchr("#\r\n", u->at[strspn(u->at, " \t")]))
			buf_addf(u->out, "%.*s\n", (int)strcspn(u->at, "\n"), u->at);
}

static void write_entry(struct update *u, const struct tree *entry, size_t column)
{
	scoped(buf) struct buf text = BUF_INIT(u->out->max);
	struct tree *map = tree_map(u->arena);

	tree_set_shared(u->arena, map, entry->key, entry);
	yaml_write(map, &text, NO_ERR);
	for (const char *line = buf_str(&text); *line; line += line_length(line))
		buf_addf(u->out, "%*s%.*s", (int)column, "", (int)line_length(line), line);
}

/* `end` is the first line that no longer belongs to the map `old`. */
static void update_map(struct update *u, const struct tree *old, const struct tree *target,
		       size_t end)
{
	for (const struct tree *at = old->first; at; at = at->next) {
		const struct tree *value = tree_get(target, at->key);
		const size_t next = at->next ? at->next->line : end;
		copy_lines(u, at->line, false);
		if (tree_same(at, value)) {
			copy_lines(u, next, false);
		} else if (value && value->kind == TREE_MAP && at->kind == TREE_MAP && at->first &&
			   at->first->line > at->line) {
			update_map(u, at, value, next);
		} else {
			if (value)
				write_entry(u, value, at->column);
			copy_lines(u, next, true);
		}
	}
	copy_lines(u, end, false);
	for (const struct tree *at = target->first; at; at = at->next)
		if (!tree_get(old, at->key))
			write_entry(u, at, old->first ? old->first->column : 0);
}

int yaml_update(const char *text, const struct tree *target, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct update u = { .at = text, .arena = arena, .out = out };
	const struct tree *old = yaml_parse(arena, text, strlen(text), out->max, err);

	if (!old)
		return -1;
	if (old->kind != TREE_LIST)
		update_map(&u, old, target, SIZE_MAX);
	if (tree_same(yaml_parse(arena, buf_str(out), out->len, out->max, NO_ERR), target))
		return 0;
	buf_clear(out);
	return yaml_write(target, out, err);
}
