/* Runs are compared as documents, because only the document of the older drill exists. */
#include "plugin/report/report.h"

#include <string.h>

struct comparison {
	struct arena *arena;
	struct tree *rows;
	const struct tree *then, *now;
};

static bool times_differ(const char *then, const char *now, const char *unit)
{
	uint64_t a = 0, b = 0, second = strcmp(unit, "ms") == 0 ? 1000 : 1;

	if (parse_uint(then, UINT32_MAX, &a) || parse_uint(now, UINT32_MAX, &b))
		return true;
	uint64_t less = a < b ? a : b, more = a < b ? b : a;
	return more - less >= second && 2 * more >= 3 * less;
}

static struct tree *row_value(struct arena *arena, const char *text, const char *unit)
{
	uint64_t number;

	return *unit && text && !parse_uint(text, UINT64_MAX, &number)
		       ? tree_new_number(arena, number)
		       : tree_new_string(arena, text);
}

/* Adds no row if both values are NULL. */
static void add_row(struct comparison *c, const char *what, const char *unit, const char *then,
		    const char *now)
{
	struct tree *row = tree_map(c->arena);

	if (!then && !now)
		return;
	tree_set_string(c->arena, row, "what", what);
	tree_set_string(c->arena, row, "unit", unit);
	tree_set(c->arena, row, "then", row_value(c->arena, then, unit));
	tree_set(c->arena, row, "now", row_value(c->arena, now, unit));
	tree_set_bool(c->arena, row, "differs",
		      !then || !now ||
			      (*unit ? times_differ(then, now, unit) : strcmp(then, now) != 0));
	tree_add(c->rows, row);
}

static void add_key_row(struct comparison *c, const char *what, const char *unit, const char *key)
{
	add_row(c, what, unit, tree_string(c->then, key), tree_string(c->now, key));
}

/* Finds the map called `name` in the list top[list], and returns its `key`. */
static const char *text_in_list(const struct tree *top, const char *list, const char *name,
				const char *key)
{
	const struct tree *all = tree_get(top, list);

	for (const struct tree *one = all && all->kind == TREE_LIST ? all->first : NULL; one;
	     one = one->next)
		if (text_same(tree_string(one, "name"), name))
			return tree_string(one, key);
	return NULL;
}

static void add_proof_row(struct comparison *c, const char *name)
{
	add_row(c, name, "", text_in_list(c->then, "proved", name, "words"),
		text_in_list(c->now, "proved", name, "words"));
}

static struct tree *finish_comparison(const struct comparison *c, const char *snapshot, bool same)
{
	struct tree *map = tree_map(c->arena);

	tree_set_string(c->arena, map, "snapshot", snapshot);
	tree_set_string(c->arena, map, "at", tree_string(c->then, "at"));
	tree_set_bool(c->arena, map, "sameSnapshot", same);
	tree_set(c->arena, map, "rows", c->rows);
	return map;
}

/* Returns NULL if the members' versions differ, or one is unknown. */
static const char *common_etcd_version(const struct tree *members)
{
	const char *all = NULL;

	for (const struct tree *one = members->first; one; one = one->next) {
		const char *version = tree_string(one, "etcdVersion");
		if (!version || (all && strcmp(all, version) != 0))
			return NULL;
		all = version;
	}
	return all;
}

struct tree *report_compare_restore(struct arena *arena, const struct drill_report *drill,
				    const struct tree *now)
{
	struct comparison c = { .arena = arena,
				.rows = tree_list(arena),
				.then = drill_report_tree(arena, drill),
				.now = now };
	const struct tree *members = tree_get(now, "members"), *down = tree_get(now, "apiDown");
	const bool ready = text_same(tree_string(down, "until"), "ready");

	add_row(&c, "members", "", tree_string(c.then, "members"),
		arena_printf(arena, "%zu", tree_count(members)));
	add_row(&c, "etcd", "", tree_string(c.then, "etcdVersion"), common_etcd_version(members));
	add_row(&c, "kubectl etcd-backup", "", tree_string(c.then, "version"),
		tree_string(now, "programVersion"));
	add_row(&c, "API down", "ms", tree_string(c.then, "forecastApiDownMilliseconds"),
		ready ? tree_string(down, "ms") : NULL);
	for (size_t i = 0; i < drill->step_count; i++) {
		const char *name = drill->steps[i].name;
		const char *ms = text_in_list(now, "steps", name, "ms");
		if (ms) /* the restore has this step, too */
			add_row(&c, arena_printf(arena, "step %s", name), "ms",
				text_in_list(c.then, "steps", name, "milliseconds"), ms);
	}
	return finish_comparison(&c, tree_string(tree_get(now, "snapshot"), "name"), true);
}

static const char *drill_result(const struct tree *drill)
{
	const char *trouble = tree_string(drill, "trouble");

	return tree_is_true(drill, "ok") ? "went well" : trouble ? trouble : "failed";
}

static const char *snapshot_text(const struct tree *drill, const char *key)
{
	return tree_string(tree_get(drill, "snapshot"), key);
}

struct tree *report_compare(struct arena *arena, const struct last_drill *last,
			    const struct drill_report *drill)
{
	struct comparison c = { .arena = arena,
				.rows = tree_list(arena),
				.then = last->report,
				.now = drill_report_tree(arena, drill) };
	const char *then = snapshot_text(c.then, "sha256"), *now = snapshot_text(c.now, "sha256");

	add_row(&c, "result", "", drill_result(c.then), drill_result(c.now));
	add_key_row(&c, "way", "", "way");
	add_row(&c, "revision", "", snapshot_text(c.then, "revision"),
		snapshot_text(c.now, "revision"));
	add_row(&c, "age of the snapshot", "s", snapshot_text(c.then, "ageSeconds"),
		snapshot_text(c.now, "ageSeconds"));
	add_key_row(&c, "members", "", "members");
	add_key_row(&c, "etcd", "", "etcdVersion");
	add_key_row(&c, "restored by", "", "restoredBy");
	add_key_row(&c, "kubectl etcd-backup", "", "version");
	add_proof_row(&c, "HashKV");
	add_proof_row(&c, "objects");
	add_proof_row(&c, "secrets");
	add_key_row(&c, "forecast of API down", "ms", "forecastApiDownMilliseconds");
	add_key_row(&c, "whole drill", "ms", "milliseconds");
	/* steps that only the last drill had are left out */
	for (const struct tree *step = tree_get(c.now, "steps")->first; step; step = step->next) {
		const char *name = tree_string(step, "name");
		add_row(&c, arena_printf(arena, "step %s", name), "ms",
			text_in_list(c.then, "steps", name, "milliseconds"),
			tree_string(step, "milliseconds"));
	}
	return finish_comparison(&c, snapshot_text(c.then, "name"),
				 then && now && strcmp(then, now) == 0);
}
