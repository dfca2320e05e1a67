#include "plugin/schedule/template.h"

void template_add(struct template_value *value, const char *item)
{
	if (item && value->count < TEMPLATE_ITEMS_MAX)
		value->items[value->count++] = item;
}

void template_add_all(struct template_value *value, const struct template_value *more)
{
	for (size_t i = 0; i < more->count; i++)
		template_add(value, more->items[i]);
}

/* If a known @name@ starts at `at`, returns its value and sets *end past it.  Otherwise NULL. */
static const struct template_value *value_at(const char *at, const struct template_value values[],
					     const char **end)
{
	size_t len = *at == '@' ? strcspn(at + 1, "@\n") : 0;

	for (; len && at[1 + len] == '@' && values->name; values++)
		if (strlen(values->name) == len && strncmp(at + 1, values->name, len) == 0) {
			*end = at + len + 2;
			return values;
		}
	return NULL;
}

static void add_escaped(const char *text, struct buf *out)
{
	for (; *text; text++)
		buf_addf(out,
			 strchr("\"\\", *text)        ? "\\%c"
			 : (unsigned char)*text < ' ' ? "\\x%02x"
						      : "%c",
			 *text);
}

static void add_line(const char *line, size_t len, const struct template_value values[],
		     size_t item, struct buf *out)
{
	for (const char *at = line, *end; at < line + len; at = end) {
		const struct template_value *value = value_at(at, values, &end);
		if (value) {
			add_escaped(value->items[value->count == 1 ? 0 : item], out);
		} else {
			buf_add(out, at, 1);
			end = at + 1;
		}
	}
}

/* Returns how many times the line is repeated in the output. */
static size_t count_lines(const char *line, size_t len, const struct template_value values[])
{
	size_t most = 1;

	for (const char *at = line, *end; at < line + len; at = end) {
		const struct template_value *value = value_at(at, values, &end);
		if (!value)
			end = at + 1;
		else if (!value->count)
			return 0;
		else if (value->count > most)
			most = value->count;
	}
	return most;
}

int template_fill(const char *text, const struct template_value values[], struct buf *out,
		  struct err *err)
{
	while (*text) {
		size_t len = strcspn(text, "\n"), count;
		len += text[len] == '\n';
		count = count_lines(text, len, values);
		for (size_t i = 0; i < count; i++)
			add_line(text, len, values, i, out);
		text += len;
	}
	return out->len < out->max / 2 ? 0 : err_set(err, ERR_BUG, "the manifest is too long");
}
