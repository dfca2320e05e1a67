/*
 * static_pod_edit: adds one annotation to a manifest's text and keeps all other bytes, also
 * comments.  The parsed tree says where to write.  The new text is then parsed again: it must
 * differ only by the annotation.  For a member that joins, it rewrites the lines of two flags.
 */
#include "base/text.h"
#include "base/yaml.h"
#include "kube/static_pod.h"

/* The offset of a line (from 0), or of the end if there are fewer lines. */
static size_t line_start(const char *text, size_t len, size_t line)
{
	size_t at = 0;

	while (line-- && at < len) {
		const char *newline = memchr(text + at, '\n', len - at);
		at = newline ? (size_t)(newline - text) + 1 : len;
	}
	return at;
}

/* "\r\n" or "\n", as in the text. */
static const char *find_line_ending(const char *text, size_t len)
{
	const char *newline = memchr(text, '\n', len);

	return newline && newline > text && newline[-1] == '\r' ? "\r\n" : "\n";
}

struct edit {
	size_t from, to; /* replace these bytes */
	size_t indent;   /* of the annotation's key */
	bool with_map;   /* write "annotations:" too, two columns to the left */
	bool value_only; /* the key exists: write only the new value */
};

/* In block style the first key is on a later line than the map's own key, and further right. */
static bool is_block(const struct tree *map)
{
	return map && map->kind == TREE_MAP && map->first && map->first->line > map->line &&
	       map->first->column > map->column;
}

/* The length of a scalar at `at`, with its quotes; 0: it does not end on this line. */
static size_t scalar_len(const char *at, const char *end, const struct tree *old)
{
	if (at < end && (*at == '"' || *at == '\'')) {
		for (const char *p = at + 1; p < end; p++) {
			if (*at == '"' && *p == '\\')
				p++;
			else if (*p == *at && *at == '\'' && p + 1 < end && p[1] == *at)
				p++;
			else if (*p == *at)
				return (size_t)(p - at) + 1;
		}
		return 0;
	}
	if (!old->text || old->len > (size_t)(end - at) || memcmp(at, old->text, old->len) != 0)
		return 0;
	return old->len;
}

/* Replaces the old value, which must be on the line of its key. */
static int set_edit_of_value(const struct tree *old, const char *text, size_t len,
			     struct edit *edit, struct err *err)
{
	size_t start = line_start(text, len, old->line);
	const char *newline = memchr(text + start, '\n', len - start);
	const char *end = newline ? newline : text + len;
	const char *at = text + start, *colon = NULL;

	if (old->value_line == old->line && old->column < (size_t)(end - at))
		colon = memmem(at + old->column, (size_t)(end - at) - old->column, ": ", 2);
	if (colon) {
		at = colon + 2;
		while (at < end && *at == ' ')
			at++;
		size_t written = scalar_len(at, end, old);
		if (written) {
			edit->from = (size_t)(at - text);
			edit->to = edit->from + written;
			edit->value_only = true;
			return 0;
		}
	}
	return err_set(err, ERR_CONFIG, "annotation %s is not written on one line", old->key);
}

static int set_edit(const struct tree *pod, const char *text, size_t len, const char *key,
		    struct edit *edit, struct err *err)
{
	const struct tree *metadata = tree_get(pod, "metadata");
	const struct tree *annotations = tree_get(metadata, "annotations");
	const struct tree *old = tree_get(annotations, key);

	*edit = (struct edit){ 0 };
	if (!is_block(metadata))
		return err_set(err, ERR_CONFIG, "metadata is not written in block style");
	if (annotations && !is_block(annotations))
		return err_set(err, ERR_CONFIG,
			       "metadata.annotations is not written in block style");
	if (old)
		return set_edit_of_value(old, text, len, edit, err);
	const struct tree *before = annotations ? annotations->first : metadata->first;
	edit->from = edit->to = line_start(text, len, before->line);
	edit->indent = before->column + (annotations ? 0 : 2);
	edit->with_map = !annotations;
	return 0;
}

/* Only printable ASCII: then just two characters need a backslash. */
static int write_quoted(const char *value, struct buf *out, struct err *err)
{
	buf_adds(out, "\"");
	for (const char *at = value; *at; at++) {
		if (*at < ' ' || *at > '~')
			return err_set(err, ERR_CONFIG,
				       "an annotation's value is not printable ASCII");
		if (strchr("\"\\", *at))
			buf_adds(out, "\\");
		buf_add(out, at, 1);
	}
	return buf_adds(out, "\"") ? err_set(err, ERR_CONFIG, "an annotation is too long") : 0;
}

static const struct tree *skip_key(const struct tree *at, const char *key)
{
	return key && at && text_same(at->key, key) ? at->next : at;
}

/* Whether both are equal, apart from their children called `except` (may be NULL). */
static bool same_tree(const struct tree *a, const struct tree *b, const char *except)
{
	if (a->kind != b->kind || !text_same(a->key, b->key) || !text_same(a->text, b->text))
		return false; /* never reached: we know no text for which the edit changes more */
	for (a = skip_key(a->first, except), b = skip_key(b->first, except); a && b;
	     a = skip_key(a->next, except), b = skip_key(b->next, except))
		if (!same_tree(a, b, NULL))
			return false; /* never reached, as above */
	return a == b;                /* both ended */
}

/* Whether the two pods are equal except for one annotation. */
static bool differs_only_in(const struct tree *old, const struct tree *now, const char *key)
{
	const struct tree *was = tree_at(old, "metadata", "annotations", NULL);
	const struct tree *is = tree_at(now, "metadata", "annotations", NULL);

	return (was ? same_tree(was, is, key) : tree_count(is) == 1) &&
	       same_tree(tree_get(old, "metadata"), tree_get(now, "metadata"), "annotations") &&
	       same_tree(old, now, "metadata");
}

static int check_edited(struct arena *arena, const struct tree *old, const struct buf *out,
			const char *key, const char *value, struct err *err)
{
	const struct tree *pod = yaml_parse(arena, buf_str(out), out->len, 2 * MANIFEST_MAX, err);

	if (!pod)
		return err_in(err, "after adding an annotation");
	if (!text_same(tree_text(tree_at(pod, "metadata", "annotations", key, NULL)), value) ||
	    !differs_only_in(old, pod, key))
		return err_set(err, ERR_CONFIG,
			       "cannot add an annotation: the manifest's layout is not supported");
	return 0;
}

int static_pod_annotate(const char *text, size_t len, const char *key, const char *value,
			struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf quoted = BUF_INIT(1024), edited = BUF_INIT(2 * MANIFEST_MAX);
	const struct tree *pod = yaml_parse(arena, text, len, MANIFEST_MAX, err);
	const char *newline = find_line_ending(text, len);
	struct edit edit;
	int failed;

	if (!pod || set_edit(pod, text, len, key, &edit, err) || write_quoted(value, &quoted, err))
		return -1;
	failed = buf_add(&edited, text, edit.from);
	if (edit.with_map)
		failed |= buf_addf(&edited, "%*sannotations:%s", (int)edit.indent - 2, "", newline);
	if (edit.value_only)
		failed |= buf_adds(&edited, buf_str(&quoted));
	else
		failed |= buf_addf(&edited, "%*s%s: %s%s", (int)edit.indent, "", key,
				   buf_str(&quoted), newline);
	failed |= buf_add(&edited, text + edit.to, len - edit.to);
	if (!failed && check_edited(arena, pod, &edited, key, value, err))
		return -1;
	if (!failed)
		failed = buf_add(out, edited.data, edited.len);
	return failed ? err_set(err, ERR_CONFIG, "the manifest is too long") : 0;
}

/* Whether the line is a list item with that flag, quoted or not.  *indent: where its dash is. */
static bool is_flag_line(const char *line, const char *flag, int *indent)
{
	*indent = (int)strspn(line, " ");
	const char *item = line + *indent;

	return strncmp(item, "- ", 2) == 0 &&
	       strncmp(item + 2 + strspn(item + 2, " \"'"), flag, strlen(flag)) == 0;
}

int static_pod_join(const char *text, const char *members, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *newline = find_line_ending(text, strlen(text));
	int failed = 0, indent;

	for (size_t len; *text; text += len) {
		len = line_start(text, strlen(text), 1);
		if (is_flag_line(text, "--initial-cluster=", &indent))
			failed |= buf_addf(out,
					   "%*s- --initial-cluster=%s%s%*s- "
					   "--initial-cluster-state=existing%s",
					   indent, "", members, newline, indent, "", newline);
		else if (!is_flag_line(text, "--initial-cluster-state=", &indent))
			failed |= buf_add(out, text, len);
	}
	const struct tree *pod =
		failed ? NULL : yaml_parse(arena, buf_str(out), out->len, MANIFEST_MAX, err);
	const struct settings etcd = static_pod_settings(arena, pod, "etcd", NULL);
	if (text_same(settings_get(&etcd, "initial-cluster"), members) &&
	    text_same(settings_get(&etcd, "initial-cluster-state"), "existing"))
		return 0;
	return err_set(err, ERR_CONFIG, "cannot rewrite etcd's --initial-cluster");
}
