#include "plugin/restore/plan_document.h"

#include "base/file.h"
#include "base/format.h"
#include "base/yaml.h"

#include <errno.h>

enum { PLAN_MAX = 64 * 1024 * 1024 };

#define KIND "RestorePlan"

static const char *recovery_revision(const struct plan *plan)
{
	return arena_printf(plan->arena, "%llu",
			    (unsigned long long)plan->snapshot.file.info.revision);
}

/* The keys of a member in the document; member_value has their values. */
static const char *const member_keys[] = { "name",    "node",   "address", "peerURLs",
					   "dataDir", "walDir", "unit" };
enum { MEMBER_KEYS = 7 };

static const char *member_value(const struct member *m, size_t key)
{
	const char *const values[MEMBER_KEYS] = { m->name,     m->node,    m->address, m->peer_url,
						  m->data_dir, m->wal_dir, m->unit };

	return values[key];
}

static struct tree *steps_list(struct arena *arena, const struct playbook *book)
{
	struct tree *steps = tree_list(arena);

	for (size_t i = 0; i < book->count; i++) {
		struct tree *one = tree_map(arena);
		tree_set_string(arena, one, "do", book->steps[i].type->name);
		tree_set_string(arena, one, "about", book->steps[i].type->about);
		tree_set_bool(arena, one, "changes", book->steps[i].type->kind != STEP_READS);
		tree_set_bool(arena, one, "undoable", i < book->commit);
		tree_add(steps, one);
	}
	return steps;
}

struct tree *plan_document(const struct plan *plan, const struct playbook *book,
			   const struct preflight *checks)
{
	struct arena *arena = plan->arena;
	struct tree *doc = tree_map(arena), *snapshot = tree_map(arena),
		    *members = tree_list(arena);

	tree_set_kind(arena, doc, KIND);
	tree_set_string(arena, doc, "cluster", plan->ctx.cluster->name);
	tree_set_string(arena, snapshot, "name", plan->snapshot.shown);
	tree_set_string(arena, snapshot, "sha256", snapshot_origin(&plan->snapshot));
	tree_set_number(arena, snapshot, "revision", plan->snapshot.file.info.revision);
	if (plan->snapshot.recovery) {
		tree_set_string(arena, snapshot, "at", recovery_revision(plan));
		tree_set_string(arena, snapshot, "verified", plan->snapshot.recovery->verified);
	}
	if (plan->ctx.snapshot_alarms)
		tree_set_string(arena, snapshot, "alarms", plan->after.carried.alarm_names);
	tree_set_bool(arena, snapshot, "auth", plan->ctx.snapshot_has_auth);
	tree_set(arena, doc, "snapshot", snapshot);
	for (size_t i = 0; i < plan->ctx.cluster->count; i++) {
		struct tree *one = tree_map(arena);
		for (size_t k = 0; k < MEMBER_KEYS; k++)
			tree_set_string(arena, one, member_keys[k],
					member_value(&plan->ctx.cluster->members[i], k));
		tree_add(members, one);
	}
	tree_set(arena, doc, "members", members);
	tree_set_string(arena, doc, "otherHosts",
			cluster_hosts_text(plan->ctx.cluster, plan->ctx.cluster->count, arena));
	if (plan->old_manifests)
		tree_set_string(arena, doc, "manifests", plan->old_manifests);
	const char *left_out = NULL;
	for (size_t i = 0; i < plan->left_out.count; i++)
		left_out = arena_join_list(arena, left_out, " ", plan->left_out.list[i].message);
	if (left_out)
		tree_set_string(arena, doc, "leftOut", left_out);
	if (plan->ctx.keeps_running)
		tree_set_bool(arena, doc, "keepRunning", true);
	if (plan->back.is_compared)
		tree_set(arena, doc, "effects", effects_document(&plan->back.effects, arena));
	if (plan->back.why_not)
		tree_set_string(arena, doc, "effectsUnknown", plan->back.why_not);
	tree_set_string(arena, doc, "playbook", book->name);
	tree_set_string(arena, doc, "playbookSHA256", book->sha256);
	tree_set(arena, doc, "steps", steps_list(arena, book));
	if (checks && checks->count)
		tree_set(arena, doc, "checks", preflight_document(checks));
	return doc;
}

/* Adds one difference to the error, as far as there is room. */
__attribute__((format(printf, 3, 4))) static void add_difference(struct err *err, const char *where,
								 const char *fmt, ...)
{
	char was[sizeof(err->text)], message[sizeof(err->text)];
	bool first = !err->code;

	FORMAT_ARGUMENTS(message, fmt);
	memcpy(was, err->text, sizeof(was));
	err_set(err, ERR_UNSAFE, "%s%s%s%s%s", first ? "" : was, first ? "" : "; ",
		where ? where : "", where ? ": " : "", message);
	err_hint(err, "make a new plan: restore --dry-run=server -o yaml");
}

static void compare_value(const char *where, const char *what, const char *before, const char *now,
			  struct err *err)
{
	if (!text_same(before, now))
		add_difference(err, where, "%s differs from the plan: now %s, planned %s", what,
			       now ? now : "nothing", before ? before : "nothing");
}

static void compare_members(struct cluster *now, const struct tree *members, struct err *err)
{
	if (tree_count(members) != now->count)
		add_difference(err, NULL, "the plan has %zu members, and the cluster has %zu",
			       tree_count(members), now->count);
	for (const struct tree *at = members ? members->first : NULL; at; at = at->next) {
		const char *node = tree_string(at, "node");
		const struct member *m = node ? cluster_by_node(now, node) : NULL;
		if (!m)
			add_difference(err, NULL, "node %s of the plan is not in the cluster",
				       node ? node : "?");
		for (size_t k = 0; m && k < MEMBER_KEYS; k++)
			compare_value(node, member_keys[k], tree_string(at, member_keys[k]),
				      member_value(m, k), err);
	}
}

/* A plan whose dry run failed may lack members: refuse it. */
static int check_dry_run_passed(const struct tree *checks, struct err *err)
{
	const struct tree *failed = tree_find(checks, "result", "failed");
	const char *node = tree_string(failed, "node"), *check = tree_string(failed, "check");

	if (!failed)
		return 0;
	err_set(err, ERR_UNSAFE, "the plan is from a dry run that failed: %s%s%s", node ? node : "",
		node ? ": " : "", check ? check : "?");
	return err_hint(err, "fix that, and make a new plan: restore --dry-run=server -o yaml");
}

int plan_compare(const struct plan *plan, const char *path, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(PLAN_MAX);

	if (file_read_path(path, 0, &text))
		return errno == EFBIG ? err_set(err, ERR_CONFIG, "%s is too long for a plan", path)
				      : err_errno(err, ERR_FILE, "%s", path);
	const struct tree *doc = yaml_parse(plan->arena, buf_str(&text), text.len, PLAN_MAX, err);
	if (!doc)
		return err_in(err, "%s", path);
	if (!text_same(tree_string(doc, "kind"), KIND) ||
	    !text_same(tree_string(doc, "apiVersion"), API_VERSION))
		return err_set(err, ERR_CONFIG, "%s is not a " KIND " of " API_VERSION, path);
	if (check_dry_run_passed(tree_get(doc, "checks"), err))
		return err_in(err, "%s", path);
	const struct tree *snapshot = tree_get(doc, "snapshot");
	compare_value(NULL, "the cluster", tree_string(doc, "cluster"), plan->ctx.cluster->name,
		      err);
	compare_value(NULL, "the snapshot's SHA-256", tree_string(snapshot, "sha256"),
		      snapshot_origin(&plan->snapshot), err);
	if (plan->snapshot.recovery || tree_get(snapshot, "at"))
		compare_value(NULL, "the recovery point", tree_string(snapshot, "at"),
			      recovery_revision(plan), err);
	compare_value(NULL, "--with-files", tree_string(doc, "manifests"), plan->old_manifests,
		      err);
	compare_value(NULL, "--keep-running", tree_string(doc, "keepRunning"),
		      plan->ctx.keeps_running ? "true" : NULL, err);
	compare_value(NULL, "the playbook", tree_string(doc, "playbookSHA256"),
		      plan->ctx.playbook_sha256, err);
	compare_value(NULL, "the list of other hosts", tree_string(doc, "otherHosts"),
		      cluster_hosts_text(plan->ctx.cluster, plan->ctx.cluster->count, plan->arena),
		      err);
	compare_members(plan->ctx.cluster, tree_get(doc, "members"), err);
	return err->code ? -1 : 0;
}

static void add_step_row(struct arena *arena, struct tree *steps, const char *name,
			 const char *nodes, const char *about)
{
	struct tree *row = tree_map(arena);

	tree_set_string(arena, row, "do", name);
	tree_set_string(arena, row, "nodes", nodes);
	tree_set_string(arena, row, "about", about);
	tree_add(steps, row);
}

void plan_print_steps(const struct play_ctx *ctx, const struct playbook *book,
		      const struct print_settings *print)
{
	static const struct column columns[] = { { "STEP", .key = "do" },
						 { "NODES", .key = "nodes", .wide = true },
						 { "WHAT", .key = "about", .keep = true },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	static const char *const roles[] = {
		[ROLE_ANY] = "all", [ROLE_ETCD] = "etcd", [ROLE_APISERVER] = "apiserver"
	};
	struct tree *steps = tree_list(arena);

	for (size_t i = 0; i < book->count; i++) {
		const struct playbook_step *step = &book->steps[i];
		const bool major = step->type->kind != STEP_READS && !step->type->minor &&
				   !step->first_only &&
				   (!step->type->has_work || step->type->has_work(ctx));
		if (i == book->commit)
			add_step_row(arena, steps, "commit", "all",
				     "an error above undoes everything; one below is retried");
		if (major || print->output == OUTPUT_WIDE)
			add_step_row(arena, steps, step->type->name,
				     arena_printf(arena, "%s%s", step->first_only ? "first " : "",
						  roles[step->role]),
				     step->type->about);
	}
	print_list(steps, columns, print);
}

void plan_print_checks(const struct preflight *p, const struct print_settings *print)
{
	static const struct column columns[] = { { "NODE", .key = "node" },
						 { "CHECK", .key = "check", .keep = true },
						 { "RESULT", .key = "result", .good = " ok " },
						 { "WHY", .key = "message", .wide = true },
						 { 0 } };
	struct tree *failed = tree_list(p->arena);
	size_t passed = 0;

	if (print->output == OUTPUT_WIDE) {
		print_list(preflight_document(p), columns, print);
		return;
	}
	for (const struct tree *row = preflight_document(p)->first; row; row = row->next) {
		passed += text_same(tree_string(row, "result"), "ok");
		if (text_same(tree_string(row, "result"), "failed"))
			tree_set_shared(p->arena, failed, NULL, row);
	}
	print_list(failed, columns, print);
	print_line("checks: %zu passed, %zu failed, %zu skipped (-o wide shows them)", passed,
		   tree_count(failed), p->count - passed - tree_count(failed));
}
