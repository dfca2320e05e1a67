#include "play/playbook.h"

#include "base/yaml.h"

#include <stdio.h>

const struct playbook_text *playbook_text_find(const char *name)
{
	for (const struct playbook_text *text = playbook_texts; text->name; text++)
		if (strcmp(text->name, name) == 0)
			return text;
	return NULL;
}

static int only_keys(const struct tree *map, const char *const known[], struct err *err)
{
	for (const struct tree *at = map->first; at; at = at->next) {
		bool found = false;
		for (size_t i = 0; known[i]; i++)
			found |= strcmp(at->key, known[i]) == 0;
		if (!found)
			return err_set(err, ERR_CONFIG, "playbook line %zu: unknown key \"%s\"",
				       at->line + 1, at->key);
	}
	return 0;
}

/* "90s" or "3m" */
static int read_timeout(const struct tree *map, const struct step_type *type, uint64_t *out,
			struct err *err)
{
	const char *text = tree_string(map, "timeout");
	char digits[16];
	uint64_t n;

	*out = type->timeout_ms;
	if (!text)
		return 0;
	size_t len = strlen(text);
	uint64_t unit = len && text[len - 1] == 'm' ? 60000 : 1000;
	if (len < 2 || len >= sizeof(digits) || (text[len - 1] != 'm' && text[len - 1] != 's'))
		return err_set(err, ERR_CONFIG, "playbook line %zu: timeout \"%s\": want 90s or 3m",
			       map->line + 1, text);
	snprintf(digits, sizeof(digits), "%.*s", (int)len - 1, text);
	if (parse_uint(digits, type->timeout_max_ms / unit, &n) || n == 0)
		return err_set(err, ERR_CONFIG,
			       "playbook line %zu: timeout \"%s\": %s takes at most %llu s",
			       map->line + 1, text, type->name,
			       (unsigned long long)(type->timeout_max_ms / 1000));
	*out = n * unit;
	return 0;
}

bool step_runs_on(const struct playbook_step *step, const struct play_ctx *ctx, size_t host)
{
	return play_has_role(&ctx->nodes[host], step->role) &&
	       (!step->first_only || host == play_first(ctx, step->role));
}

static int read_on(const struct tree *map, struct playbook_step *step, struct err *err)
{
	const char *on = tree_string(map, "on"), *order = tree_string(map, "order");

	step->first_only = on && strncmp(on, "first ", 6) == 0;
	const char *role = !on ? "all" : step->first_only ? on + 6 : on;
	step->role = text_same(role, "etcd")        ? ROLE_ETCD
		     : text_same(role, "apiserver") ? ROLE_APISERVER
						    : ROLE_ANY;
	step->one_by_one = order != NULL;
	if (step->role == ROLE_ANY && (step->first_only || !text_same(role, "all")))
		return err_set(err, ERR_CONFIG,
			       "playbook line %zu: on: \"%s\": want all, [first] etcd or [first] "
			       "apiserver",
			       map->line + 1, on);
	if (order && !text_same(order, "one-by-one"))
		return err_set(err, ERR_CONFIG, "playbook line %zu: order: \"%s\": want one-by-one",
			       map->line + 1, order);
	return 0;
}

static int read_ahead(const struct tree *map, struct playbook_step *step, struct err *err)
{
	const char *name = tree_string(map, "ahead");

	step->ahead = name ? step_type_find(name) : NULL;
	if (!name || (step->ahead && step->ahead->kind == STEP_READS && !step->first_only &&
		      !step->one_by_one))
		return 0;
	return err_set(err, ERR_CONFIG,
		       "playbook line %zu: ahead: \"%s\": want a read-only step, in a step that "
		       "runs on all nodes",
		       map->line + 1, name);
}

static int read_step(const struct tree *map, struct playbook_step *step, struct err *err)
{
	static const char *const known[] = { "do",    "undo", "on",      "order",
					     "ahead", "when", "timeout", NULL };
	const char *name = tree_string(map, "do"), *undo = tree_string(map, "undo");

	if (map->kind != TREE_MAP || !name)
		return err_set(err, ERR_CONFIG, "playbook line %zu: a step needs do: STEP",
			       map->line + 1);
	if (only_keys(map, known, err))
		return -1;
	for (const struct tree *at = map->first; at; at = at->next)
		if (!tree_text(at))
			return err_set(err, ERR_CONFIG, "playbook line %zu: %s: want one word",
				       at->line + 1, at->key);
	step->type = step_type_find(name);
	if (!step->type)
		return err_set(err, ERR_CONFIG, "playbook line %zu: unknown step \"%s\"",
			       map->line + 1, name);
	if (undo && !text_same(undo, step->type->inverse))
		return err_set(err, ERR_CONFIG,
			       "playbook line %zu: %s is undone by %s, not by \"%s\"",
			       map->line + 1, name,
			       step->type->inverse ? step->type->inverse : "nothing", undo);
	step->undo = undo ? step_type_find(undo) : NULL;
	if (read_on(map, step, err) || read_ahead(map, step, err))
		return -1;
	return read_timeout(map, step->type, &step->timeout_ms, err);
}

static int read_steps(const struct tree *list, bool down, struct playbook *out, struct err *err)
{
	static const char *const commit_only[] = { "commit", NULL };
	bool committed = false;

	for (const struct tree *at = list->first; at; at = at->next) {
		const char *commit = at->kind == TREE_MAP ? tree_string(at, "commit") : NULL;
		if (commit) {
			if (only_keys(at, commit_only, err))
				return -1;
			if (committed)
				return err_set(err, ERR_CONFIG,
					       "playbook line %zu: a second commit", at->line + 1);
			committed = true;
			out->commit = out->count;
			out->commit_text = commit;
			continue;
		}
		if (out->count == PLAYBOOK_STEPS_MAX)
			return err_set(err, ERR_CONFIG, "playbook: more than %d steps",
				       PLAYBOOK_STEPS_MAX);
		struct playbook_step *step = &out->steps[out->count++];
		if (read_step(at, step, err))
			return -1;
		if (committed && step->undo)
			return err_set(err, ERR_CONFIG,
				       "playbook line %zu: nothing is undone after the commit",
				       at->line + 1);
		if (!committed && step->type->kind == STEP_CHANGES && !step->undo)
			return err_set(err, ERR_CONFIG,
				       "playbook line %zu: %s changes nodes: it needs an undo",
				       at->line + 1, step->type->name);
		const char *when = tree_string(at, "when");
		if (when && !text_same(when, "down"))
			return err_set(err, ERR_CONFIG,
				       "playbook line %zu: when: \"%s\": want down", at->line + 1,
				       when);
		if (when && !down)
			out->steps[--out->count] = (struct playbook_step){ .type = NULL };
	}
	if (!committed)
		out->commit = out->count;
	return 0;
}

static int read_playbook(struct arena *arena, const char *text, size_t len, bool down,
			 struct playbook *out, struct err *err)
{
	static const char *const known[] = { "apiVersion", "kind", "name", "steps", NULL };
	const struct tree *tree = yaml_parse(arena, text, len, PLAYBOOK_MAX, err);

	*out = (struct playbook){ 0 };
	if (!tree)
		return err_in(err, "playbook");
	const struct tree *steps = tree_get(tree, "steps");
	out->name = tree_string(tree, "name");
	if (tree->kind != TREE_MAP || !out->name || !steps || steps->kind != TREE_LIST)
		return err_set(err, ERR_CONFIG, "playbook: want name and a list of steps");
	if (only_keys(tree, known, err) || read_steps(steps, down, out, err))
		return -1;
	if (!out->count)
		return err_set(err, ERR_CONFIG, "playbook: no steps");
	digest_sha256_hex(text, len, out->sha256);
	return 0;
}

int playbook_read(struct arena *arena, const char *text, size_t len, struct playbook *out,
		  struct err *err)
{
	return read_playbook(arena, text, len, false, out, err);
}

int playbook_read_down(struct arena *arena, const char *text, size_t len, struct playbook *out,
		       struct err *err)
{
	return read_playbook(arena, text, len, true, out, err);
}
