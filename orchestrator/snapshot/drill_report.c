/* The format is documented in docs/json.md. */
#include "snapshot/drill_report.h"

#include "base/json.h"

static struct tree *snapshot_tree(struct arena *arena, const struct drill_report *r)
{
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", r->snapshot);
	tree_set_string(arena, map, "sha256", r->sha256);
	tree_set_number(arena, map, "revision", r->revision);
	tree_set_time(arena, map, "takenAt", r->taken_at);
	if (r->taken_at && r->at >= r->taken_at)
		tree_set_number(arena, map, "ageSeconds", r->at - r->taken_at);
	return map;
}

struct tree *drill_report_tree(struct arena *arena, const struct drill_report *r)
{
	struct tree *top = tree_map(arena), *proved = tree_list(arena), *steps = tree_list(arena),
		    *nodes = tree_list(arena);
	uint64_t all = 0;

	for (size_t i = 0; i < r->proof_count; i++) {
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "name", r->proofs[i].name);
		tree_set_string(arena, map, "message", r->proofs[i].message);
		tree_add(proved, map);
	}
	for (size_t i = 0; i < r->step_count; i++) {
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "name", r->steps[i].name);
		tree_set_number(arena, map, "milliseconds", r->steps[i].ms);
		tree_add(steps, map);
		all += r->steps[i].ms;
	}
	tree_set_kind(arena, top, "DrillReport");
	tree_set_bool(arena, top, "ok", !r->error);
	if (r->error)
		tree_set_string(arena, top, "error", r->error);
	tree_set_time(arena, top, "at", r->at);
	tree_set_string(arena, top, "host", r->host);
	tree_set_string(arena, top, "way", r->way);
	tree_set_number(arena, top, "members", r->members);
	for (size_t i = 0; i < r->node_count; i++)
		tree_add(nodes, tree_new_string(arena, r->nodes[i]));
	if (r->node_count)
		tree_set(arena, top, "nodes", nodes);
	tree_set_string(arena, top, "version", r->program);
	tree_set_string(arena, top, "etcdVersion", r->etcd);
	tree_set_string(arena, top, "restoredBy", r->restored_by);
	tree_set(arena, top, "snapshot", snapshot_tree(arena, r));
	tree_set(arena, top, "proved", proved);
	tree_set(arena, top, "steps", steps);
	tree_set_number(arena, top, "milliseconds", all);
	if (r->forecast_ms)
		tree_set_number(arena, top, "forecastApiDownMilliseconds", r->forecast_ms);
	return top;
}

int drill_report_read(struct arena *arena, const char *text, size_t len, struct drill_report *out,
		      struct err *err)
{
	const struct tree *top = json_parse(arena, text, len, DRILL_REPORT_MAX, err);
	const char *kind = tree_string(top, "kind"), *version = tree_string(top, "apiVersion"),
		   *members = tree_string(top, "members");
	struct drill_report r = { .sha256 = tree_string(tree_get(top, "snapshot"), "sha256"),
				  .error = tree_string(top, "error") };

	if (!top)
		return err_in(err, "drill report");
	if (!text_same(kind, "DrillReport"))
		return err_set(err, ERR_CONFIG, "drill report: its kind is not DrillReport");
	if (!text_same(version, API_VERSION))
		return err_set(err, ERR_CONFIG,
			       "drill report: its apiVersion is not etcd-backup/v1");
	if (!r.sha256 || !members || parse_uint(members, UINT32_MAX, &r.members))
		return err_set(err, ERR_CONFIG, "drill report: sha256 or members is missing");
	const char *at = tree_string(top, "at");
	if (!at || parse_time(at, &r.at) || !r.at)
		return err_set(err, ERR_CONFIG, "drill report: invalid time \"%.40s\"",
			       at ? at : "");
	if (!r.error && !tree_is_true(top, "ok"))
		r.error = "the report does not say that the drill succeeded";
	*out = r;
	return 0;
}

bool drill_report_is_name(const char *name)
{
	return text_ends(name, DRILL_REPORT_ENDING) && strcmp(name, DRILL_REPORT_ENDING) != 0;
}
