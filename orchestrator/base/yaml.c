/* The only file that knows libyaml.  We copy its numbered nodes into the tree. */
#include "base/yaml.h"

#include "base/buf.h"

#include <stdlib.h>
#include <yaml.h>

enum { DEPTH_MAX = 64, NODES_MAX = 100 * 1000, EXPANSION_MAX = 4, ANCHORS_MAX = 1000 };

struct reader {
	struct arena *arena;
	yaml_document_t *doc;
	size_t nodes;
	size_t bytes, bytes_max; /* of keys and scalars, copies for aliases included */
	struct err *err;
};

/* A number as in JSON.  YAML 1.1 has more (0x1f, 1_000, 12:30); Kubernetes reads them as text. */
static bool is_number(const char *text)
{
	const char *at = text + (*text == '-');
	size_t digits = strspn(at, "0123456789");

	if (!digits || (digits > 1 && *at == '0'))
		return false;
	at += digits;
	if (*at == '.') {
		digits = strspn(at + 1, "0123456789");
		at += 1 + digits;
	}
	if (digits && (*at == 'e' || *at == 'E')) {
		at += at[1] == '+' || at[1] == '-' ? 2 : 1;
		digits = strspn(at, "0123456789");
		at += digits;
	}
	return digits && *at == '\0';
}

static enum tree_kind plain_kind(const char *text)
{
	if (!text || !*text || strcmp(text, "~") == 0 || strcmp(text, "null") == 0)
		return TREE_NULL;
	if (strcmp(text, "true") == 0 || strcmp(text, "false") == 0)
		return TREE_BOOL;
	return is_number(text) ? TREE_NUMBER : TREE_STRING;
}

static struct tree *read_node(struct reader *r, int id, int depth);

static int refuse_size(struct err *err)
{
	return err_set(err, ERR_CONFIG, "YAML document has more than %d levels or %d nodes",
		       DEPTH_MAX, NODES_MAX);
}

/* By name, then by position. */
static int compare_keys(const void *a, const void *b)
{
	const yaml_node_t *one = *(const yaml_node_t *const *)a,
			  *other = *(const yaml_node_t *const *)b;
	int order = strcmp((const char *)one->data.scalar.value,
			   (const char *)other->data.scalar.value);

	if (order)
		return order;
	return one->start_mark.index < other->start_mark.index ? -1 : 1;
}

/* Refuses duplicate keys.  They are sorted first: a map from outside may have very many. */
static int check_keys(struct reader *r, const yaml_node_t *map)
{
	const yaml_node_pair_t *pairs = map->data.mapping.pairs.start;
	size_t count = (size_t)(map->data.mapping.pairs.top - pairs);
	const yaml_node_t **keys = mem_alloc(count * sizeof(const yaml_node_t *));
	int failed = 0;

	for (size_t i = 0; i < count && !failed; i++) {
		keys[i] = yaml_document_get_node(r->doc, pairs[i].key);
		if (!keys[i] || keys[i]->type != YAML_SCALAR_NODE)
			failed = err_set(r->err, ERR_CONFIG, "YAML line %zu: a key is not a string",
					 map->start_mark.line + 1);
	}
	if (!failed)
		qsort(keys, count, sizeof(const yaml_node_t *), compare_keys);
	for (size_t i = 1; i < count && !failed; i++) {
		const char *name = (const char *)keys[i]->data.scalar.value;
		if (strcmp((const char *)keys[i - 1]->data.scalar.value, name) == 0)
			failed = err_set(r->err, ERR_CONFIG, "YAML line %zu: duplicate key \"%s\"",
					 keys[i]->start_mark.line + 1, name);
	}
	free(keys);
	return failed;
}

/* Copies a scalar's text. Returns NULL when expanded aliases exceed the size limit. */
static char *copy_scalar(struct reader *r, const yaml_node_t *scalar)
{
	r->bytes += scalar->data.scalar.length;
	if (r->bytes > r->bytes_max) {
		err_set(r->err, ERR_CONFIG, "YAML line %zu: aliases make the document too large",
			scalar->start_mark.line + 1);
		return NULL;
	}
	return arena_strndup(r->arena, (const char *)scalar->data.scalar.value,
			     scalar->data.scalar.length);
}

static int read_map(struct reader *r, const yaml_node_t *node, struct tree *tree, int depth)
{
	struct tree **end = &tree->first;

	tree->kind = TREE_MAP;
	if (check_keys(r, node))
		return -1;
	for (yaml_node_pair_t *p = node->data.mapping.pairs.start; p < node->data.mapping.pairs.top;
	     p++) {
		const yaml_node_t *key = yaml_document_get_node(r->doc, p->key);
		char *name = copy_scalar(r, key);
		if (!name || !(*end = read_node(r, p->value, depth + 1)))
			return -1;
		(*end)->key = name;
		(*end)->value_line = (*end)->line;
		(*end)->line = key->start_mark.line;
		(*end)->column = key->start_mark.column;
		end = &(*end)->next;
	}
	return 0;
}

static int read_list(struct reader *r, const yaml_node_t *node, struct tree *tree, int depth)
{
	struct tree **end = &tree->first;

	tree->kind = TREE_LIST;
	for (yaml_node_item_t *item = node->data.sequence.items.start;
	     item < node->data.sequence.items.top; item++) {
		if (!(*end = read_node(r, *item, depth + 1)))
			return -1;
		end = &(*end)->next;
	}
	return 0;
}

static struct tree *read_node(struct reader *r, int id, int depth)
{
	const yaml_node_t *node = yaml_document_get_node(r->doc, id);
	struct tree *tree = arena_alloc(r->arena, sizeof(*tree));

	if (depth > DEPTH_MAX || ++r->nodes > NODES_MAX) {
		refuse_size(r->err);
		return NULL;
	}
	if (!node)
		return tree;
	tree->line = tree->value_line = node->start_mark.line;
	tree->column = node->start_mark.column;
	if (node->type == YAML_MAPPING_NODE)
		return read_map(r, node, tree, depth) ? NULL : tree;
	if (node->type == YAML_SEQUENCE_NODE)
		return read_list(r, node, tree, depth) ? NULL : tree;
	const char *text = copy_scalar(r, node);

	if (!text)
		return NULL;
	tree->kind =
		node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? plain_kind(text) : TREE_STRING;
	if (tree->kind != TREE_NULL) {
		tree->text = text;
		tree->len = node->data.scalar.length;
	}
	return tree;
}

/*
 * Rejects input that would keep libyaml busy for minutes: its time is quadratic in open brackets,
 * anchors and %TAG lines. Syntax errors are left to load_document().
 */
static int check_size(const char *text, size_t len, struct err *err)
{
	yaml_parser_t parser;
	yaml_token_t token;
	int levels = 0, anchors = 0;
	bool more = true;

	if (!yaml_parser_initialize(&parser))
		abort();
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	/* DEPTH_MAX + 1, because the deepest level may hold an empty list. */
	while (more && levels <= DEPTH_MAX + 1 && anchors <= ANCHORS_MAX &&
	       yaml_parser_scan(&parser, &token)) {
		const yaml_token_type_t type = token.type;
		levels += type == YAML_BLOCK_SEQUENCE_START_TOKEN ||
			  type == YAML_BLOCK_MAPPING_START_TOKEN ||
			  type == YAML_FLOW_SEQUENCE_START_TOKEN ||
			  type == YAML_FLOW_MAPPING_START_TOKEN;
		levels -= type == YAML_BLOCK_END_TOKEN || type == YAML_FLOW_SEQUENCE_END_TOKEN ||
			  type == YAML_FLOW_MAPPING_END_TOKEN;
		anchors += type == YAML_ANCHOR_TOKEN || type == YAML_TAG_DIRECTIVE_TOKEN;
		more = type != YAML_STREAM_END_TOKEN;
		yaml_token_delete(&token);
	}
	yaml_parser_delete(&parser);
	if (anchors > ANCHORS_MAX)
		return err_set(err, ERR_CONFIG,
			       "YAML document has more than %d anchors and %%TAG lines",
			       ANCHORS_MAX);
	return levels > DEPTH_MAX + 1 ? refuse_size(err) : 0;
}

static int load_document(yaml_parser_t *parser, yaml_document_t *doc, struct err *err)
{
	if (yaml_parser_load(parser, doc))
		return 0;
	return err_set(err, ERR_CONFIG, "YAML line %zu: %s", parser->problem_mark.line + 1,
		       parser->problem ? parser->problem : "syntax error");
}

const struct tree *yaml_parse(struct arena *arena, const char *text, size_t len, size_t max,
			      struct err *err)
{
	yaml_parser_t parser;
	yaml_document_t doc;
	const struct tree *tree = NULL;

	if (len > max) {
		err_set(err, ERR_CONFIG, "YAML document has more than %zu bytes", max);
		return NULL;
	}
	if (check_size(text, len, err))
		return NULL;
	if (!yaml_parser_initialize(&parser))
		abort();
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	if (!load_document(&parser, &doc, err)) {
		struct reader reader = { .arena = arena,
					 .doc = &doc,
					 .bytes_max = EXPANSION_MAX * (len + 1),
					 .err = err };
		tree = read_node(&reader, 1, 0); /* the root; an empty document gives null */
		yaml_document_delete(&doc);
	}
	if (!tree || load_document(&parser, &doc, err)) {
		tree = NULL;
	} else {
		if (yaml_document_get_root_node(&doc)) {
			err_set(err, ERR_CONFIG, "YAML: more than one document");
			tree = NULL;
		}
		yaml_document_delete(&doc);
	}
	yaml_parser_delete(&parser);
	return tree;
}

/* Whether a parser could read the text as another type: yes, 0x1f, 1_000, 12:30, 2001-12-14. */
static bool needs_quotes(const char *text)
{
	static const char *const words[] = { "null", "true", "false", "yes", "no", "on",
					     "off",  "y",    "n",     "=",   "<<", NULL };
	const char *digits = text + (*text == '-' || *text == '+'), *dot = strchr(text, '.');

	for (size_t i = 0; words[i]; i++)
		if (strcasecmp(text, words[i]) == 0)
			return true;
	if (strcasecmp(digits, ".inf") == 0 || strcasecmp(digits, ".nan") == 0)
		return true;
	if (plain_kind(text) != TREE_STRING)
		return true;
	return strspn(digits + (*digits == '.'), "0123456789") &&
	       !text[strspn(text, "0123456789abcdefABCDEFoxOXtTzZ_:.+- ")] &&
	       (!dot || !strchr(dot + 1, '.'));
}

static int add_text(yaml_document_t *doc, const char *text, size_t len)
{
	int id = yaml_document_add_scalar(doc, NULL, (const yaml_char_t *)text, (int)len,
					  needs_quotes(text) ? YAML_DOUBLE_QUOTED_SCALAR_STYLE
							     : YAML_PLAIN_SCALAR_STYLE);
	/* text that is not UTF-8 cannot be written in YAML */
	return id ? id
		  : yaml_document_add_scalar(doc, NULL, (const yaml_char_t *)"<not UTF-8>", -1,
					     YAML_PLAIN_SCALAR_STYLE);
}

static int add_node(yaml_document_t *doc, const struct tree *tree)
{
	int id;

	switch (tree->kind) {
	case TREE_MAP:
		id = yaml_document_add_mapping(doc, NULL, YAML_BLOCK_MAPPING_STYLE);
		for (const struct tree *at = tree->first; at; at = at->next) {
			int key = add_text(doc, at->key, strlen(at->key));
			yaml_document_append_mapping_pair(doc, id, key, add_node(doc, at));
		}
		return id;
	case TREE_LIST:
		id = yaml_document_add_sequence(doc, NULL, YAML_BLOCK_SEQUENCE_STYLE);
		for (const struct tree *at = tree->first; at; at = at->next)
			yaml_document_append_sequence_item(doc, id, add_node(doc, at));
		return id;
	case TREE_STRING:
		return add_text(doc, tree->text, tree->len);
	case TREE_NULL:
		return yaml_document_add_scalar(doc, NULL, (const yaml_char_t *)"null", -1,
						YAML_PLAIN_SCALAR_STYLE);
	default:
		return yaml_document_add_scalar(doc, NULL, (const yaml_char_t *)tree->text, -1,
						YAML_PLAIN_SCALAR_STYLE);
	}
}

static int write_to_buf(void *arg, unsigned char *data, size_t len)
{
	return buf_add(arg, data, len) == 0;
}

int yaml_write(const struct tree *tree, struct buf *out, struct err *err)
{
	yaml_emitter_t emitter;
	yaml_document_t doc;

	if (!yaml_emitter_initialize(&emitter) ||
	    !yaml_document_initialize(&doc, NULL, NULL, NULL, 1, 1))
		abort();
	yaml_emitter_set_output(&emitter, write_to_buf, out);
	yaml_emitter_set_unicode(&emitter, 1);
	yaml_emitter_set_width(&emitter, -1);
	add_node(&doc, tree);
	int ok = yaml_emitter_open(&emitter) && yaml_emitter_dump(&emitter, &doc) &&
		 yaml_emitter_close(&emitter);
	yaml_emitter_delete(&emitter);
	return ok ? 0 : err_set(err, ERR_BUG, "cannot write the document as YAML");
}
