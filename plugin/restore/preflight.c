#include "plugin/restore/preflight.h"

#include "base/text.h"
#include "cluster/cluster_uid.h"
#include "cluster/discover.h"
#include "cluster/etcd_versions.h"
#include "cluster/fingerprints.h"
#include "cluster/signer_check.h"
#include "play/play.h"
#include "plugin/cli/output.h"
#include "plugin/restore/missing_members.h"
#include "plugin/restore/plan_document.h"
#include "plugin/restore/restart_kubelets.h"
#include "plugin/restore/with_files.h"

#include <string.h>

static const char *const result_names[] = {
	[PREFLIGHT_OK] = "ok", [PREFLIGHT_FAILED] = "failed", [PREFLIGHT_NOT_MADE] = "not-made"
};

/* For an error that came without a hint; NULL: there is nothing to say. */
static const char *hint_for(struct arena *arena, const char *check, const struct node *node,
			    const struct err *err)
{
	if (node && (strcmp(check, "ssh") == 0 || discover_is_unreachable(err)))
		return arena_printf(arena,
				    "try it by hand, with the same user, key and port: ssh %s true",
				    node->address);
	if (strcmp(check, "manifests") == 0)
		return "fix the manifest on that node; if a run has moved it: kubectl etcd-backup "
		       "resume";
	return NULL;
}

/* node NULL: the check is of the whole cluster. */
static struct preflight_row result_row(const struct preflight *p, const struct node *node,
				       const char *check, const struct err *err)
{
	struct preflight_row row = { .node = node ? node->name : NULL, .check = check };

	if (!err->code)
		return row;
	row.result = PREFLIGHT_FAILED;
	row.message = arena_strdup(p->arena, err->text);
	row.hint = err->hint[0] ? arena_strdup(p->arena, err->hint)
				: hint_for(p->arena, check, node, err);
	if (!row.hint)
		row.hint = "fix this, and try again";
	return row;
}

static struct preflight_row not_made_row(const struct node *node, const char *check,
					 const char *why)
{
	return (struct preflight_row){ .node = node ? node->name : NULL,
				       .check = check,
				       .result = PREFLIGHT_NOT_MADE,
				       .message = why };
}

static void note_first_failure(struct preflight *p, const struct node *node, const char *check,
			       const struct err *err)
{
	if (p->first.code || !err->code)
		return;
	p->first = *err;
	p->first_node = node ? node->name : NULL;
	p->first_check = check;
	const char *hint = err->hint[0] ? NULL : hint_for(p->arena, check, node, err);
	if (hint)
		err_hint(&p->first, "%s", hint);
	if (node)
		err_in(&p->first, "%s", node->name);
}

/* The rows of a node stay together, and those of the cluster come last. */
static void add_row(struct preflight *p, struct preflight_row row)
{
	size_t at = p->count;

	while (at > 0 && !text_same(p->rows[at - 1].node, row.node))
		at--;
	if (!at) /* the first of its node */
		for (at = p->count; row.node && at > 0 && !p->rows[at - 1].node;)
			at--;
	memmove(p->rows + at + 1, p->rows + at, (p->count - at) * sizeof(row));
	p->rows[at] = row;
	p->count++;
}

void preflight_add(struct preflight *p, const char *check, const struct err *err)
{
	add_row(p, result_row(p, NULL, check, err));
	note_first_failure(p, NULL, check, err);
}

static void skip_cluster_check(struct preflight *p, const char *check, const char *why)
{
	add_row(p, not_made_row(NULL, check, why));
}

static struct err other_ca_error(const struct host *found)
{
	struct err err = ERR_INIT;

	if (!found->ca_differs_from)
		return err;
	err_set(&err, ERR_UNSAFE,
		"this node belongs to another cluster: its etcd CA differs from that of %s",
		found->ca_differs_from);
	err_hint(&err, "leave it out of --nodes; or compare the file of --trusted-ca-file, in "
		       "etcd's manifest, on both");
	return err;
}

static bool all_nodes_were_read(const struct discovery *discovery)
{
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (discovery->hosts[i].read_error.code)
			return false;
	return true;
}

/* A node that was not read may have any of the listed members, unless the API knows which. */
static bool unread_node_has_any_member(const struct discovery *discovery)
{
	for (size_t i = 0; i < discovery->cluster.count; i++)
		if (discovery->hosts[i].read_error.code && !discovery->cluster.members[i].peer_url)
			return true;
	return false;
}

static const char *why_not_read(const struct host *found)
{
	return found->reached ? "its manifests were not read" : "the login failed";
}

/* Whether it lets us in, and is of the same cluster as the others. */
static void check_node(struct preflight *p, const struct node *node, const struct host *found)
{
	static const struct err none = { .code = ERR_NONE };
	const struct err other_ca = other_ca_error(found);

	add_row(p, result_row(p, node, "ssh", found->reached ? &none : &found->read_error));
	if (found->no_member)
		return;
	if (found->ca_fingerprint)
		add_row(p, result_row(p, node, "ca", &other_ca));
	else
		add_row(p, not_made_row(node, "ca",
					found->read_error.code    ? why_not_read(found)
					: found->why_no_answer[0] ? found->why_no_answer
								  : "its member has no CA"));
}

static void check_all_nodes(struct preflight *p, const struct discovery *discovery)
{
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		check_node(p, &discovery->hosts[i].node, &discovery->hosts[i]);
		note_first_failure(p, &discovery->hosts[i].node,
				   discovery->hosts[i].reached ? "manifests" : "ssh",
				   &discovery->hosts[i].read_error);
	}
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const struct err other_ca = other_ca_error(&discovery->hosts[i]);
		note_first_failure(p, &discovery->hosts[i].node, "ca", &other_ca);
	}
}

static void check_signature(const struct plan_settings *settings, const struct plan *plan,
			    const struct discovery *discovery, struct preflight *p)
{
	const char *doubt = signer_doubt(&plan->snapshot, discovery);
	struct err err = ERR_INIT;

	if (!signer_check(settings->snapshot, &plan->snapshot, discovery, &err) && doubt)
		skip_cluster_check(p, "signature", doubt);
	else
		preflight_add(p, "signature", &err);
}

/* Each member has a name and URLs of its own, and none is missing but for those of --without. */
static void check_members(const struct plan_settings *settings, struct plan *plan,
			  struct discovery *discovery, struct preflight *p)
{
	const struct metadata *metadata = plan_metadata(plan);
	const bool listed = discover_has_member_list(discovery);
	struct err err = ERR_INIT;

	/* a member without a name is an error of its own, not one that is missing */
	if (!plan_members_read(plan, discovery, &err)) {
		if (!all_nodes_were_read(discovery) &&
		    (!listed || unread_node_has_any_member(discovery))) {
			skip_cluster_check(p, "members", "not every node was read");
			return;
		}
		if (!missing_members_check(settings->without, discovery, metadata, &plan->left_out,
					   &err) &&
		    !missing_members_named(settings->without, discovery, metadata, &plan->left_out,
					   &err) &&
		    all_nodes_were_read(discovery))
			plan_members(plan, discovery, &err);
	}
	if (!err.code && !listed && !metadata)
		skip_cluster_check(p, "members",
				   "no member sent the member list, and there is no metadata");
	else
		preflight_add(p, "members", &err);
}

/* Whether the snapshot is of this cluster: by its metadata, or else by its objects. */
static void check_origin(const struct plan_settings *settings, const struct plan *plan,
			 struct discovery *discovery, struct preflight *p)
{
	const struct metadata *metadata = plan_metadata(plan);
	const struct cluster *now = &discovery->cluster;
	struct err err = ERR_INIT;

	if (!metadata && !plan->after.carried.cluster_ca[0] && !plan->after.carried.nodes.count) {
		skip_cluster_check(p, "snapshot",
				   "nothing shows which cluster the snapshot is from");
	} else if (!metadata || !metadata->cluster.ca_fingerprint) {
		plan_check_objects(settings, &plan->after.carried, now,
				   pki_fingerprints_cluster_ca(discovery),
				   cluster_uid(discovery, false), &err);
		preflight_add(p, "snapshot", &err);
	} else if (!now->ca_fingerprint) {
		skip_cluster_check(p, "snapshot", "the etcd CA of no node was read");
	} else {
		/* clusters whose etcd is external may share its CA */
		const char *ca =
			cluster_is_external(now) ? pki_fingerprints_cluster_ca(discovery) : NULL;
		if (!plan_check_metadata(settings, metadata, now, &err) && ca &&
		    plan->after.carried.cluster_ca[0])
			plan_check_objects(settings, &plan->after.carried, now, ca, NULL, &err);
		preflight_add(p, "snapshot", &err);
	}
}

/*
 * Whether each member's etcd reads the snapshot's storage version; one that comes with --upload-etcd does.
 */
static void check_storage(const struct plan_settings *settings, struct discovery *discovery,
			  const char *version, struct preflight *p)
{
	struct err err = ERR_INIT;
	bool known = false;

	for (size_t i = 0; i < discovery->cluster.count; i++)
		known |= discovery->cluster.members[i].version != NULL;
	if (!known) {
		skip_cluster_check(p, "storage", "no member's version is known");
		return;
	}
	if (!settings->etcd)
		etcd_versions_check_storage(discovery, version, &err);
	preflight_add(p, "storage", &err);
}

void preflight_found(const struct plan_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct preflight *out)
{
	const struct metadata *metadata = plan_metadata(plan);
	const uint64_t now = discover_newest_revision(discovery);

	if (metadata &&
	    (now < plan->snapshot.file.info.revision || cluster_is_emptied(discovery)) &&
	    text_same(metadata->cluster.ca_fingerprint, discovery->cluster.ca_fingerprint))
		discover_distrust_lists(discovery, &plan->snapshot.metadata.cluster);
	*out = (struct preflight){ .arena = plan->arena };
	plan_name_run(&plan->ctx);
	check_all_nodes(out, discovery);
	check_signature(settings, plan, discovery, out); /* before all that believes the metadata */
	check_members(settings, plan, discovery, out);
	check_origin(settings, plan, discovery, out);
	check_storage(settings, discovery, plan->snapshot.file.info.storage_version, out);
	plan_use_snapshot(settings, plan, discovery);
}

int preflight_cluster(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, struct preflight *out, struct err *err)
{
	*out = (struct preflight){ .arena = plan->arena };
	if (plan_find_cluster(settings->discover, plan_metadata(plan), discovery, err) ||
	    (settings->with_files &&
	     with_files_use(settings->snapshot, &plan->snapshot, plan, discovery, err)))
		return -1;
	preflight_found(settings, plan, discovery, out);
	return 0;
}

static const struct check *find_check(const struct play_node *node, const char *name)
{
	for (size_t i = 0; i < node->check_count; i++)
		if (text_same(node->checks[i].name, name))
			return &node->checks[i];
	return NULL;
}

static struct preflight_row step_row(const struct preflight *p, const struct node *node,
				     const struct host *found, const struct play_node *played,
				     const char *name)
{
	const struct check *check = find_check(played, name);

	if (check)
		return result_row(p, node, name, &check->err);
	if (found->read_error.code && found->reached && strcmp(name, "manifests") == 0)
		return result_row(p, node, name, &found->read_error);
	return not_made_row(node, name,
			    found->read_error.code ? why_not_read(found)
			    : played->check_count  ? "an earlier check failed"
						   : "it did not answer");
}

void preflight_nodes(struct play_ctx *ctx, const struct discovery *discovery,
		     const struct playbook *book, struct preflight *out)
{
	struct play look = { .playbook = book, .fleet = discovery->fleet, .ctx = ctx };
	bool left_out[FLEET_MAX] = { false };
	struct err err = ERR_INIT;
	const char *name;

	for (size_t n = 0; n < cluster_host_count(&discovery->cluster); n++)
		left_out[n] = discovery->hosts[n].read_error.code != ERR_NONE;
	bool find_row = !out->first.code;
	if (play_checks(&look, left_out, &err))
		note_first_failure(out, NULL, "check-nodes", &err);
	if (err.code == ERR_CANCELLED) {
		out->first = err;
		out->count = 0;
		return;
	}
	/* in the order in which they were played, so the first that has failed made the error */
	for (size_t i = 0; i < book->count && book->steps[i].type->kind == STEP_READS; i++)
		for (size_t n = 0; n < cluster_host_count(&discovery->cluster); n++)
			for (size_t k = 0;
			     (name = step_check_name(book->steps[i].type, &ctx->nodes[n], k));
			     k++) {
				const struct check *check = find_check(&ctx->nodes[n], name);
				add_row(out, step_row(out, &discovery->hosts[n].node,
						      &discovery->hosts[n], &ctx->nodes[n], name));
				if (!find_row || !check || !check->err.code)
					continue;
				find_row = false;
				if (check->err.code == err.code) {
					out->first_node = discovery->hosts[n].node.name;
					out->first_check = name;
				}
			}
}

/* Whether the nodes found are one cluster already: a restore would make them one. */
static void check_unlisted_members(const struct plan_settings *settings,
				   const struct discovery *discovery, struct preflight *p)
{
	struct err err = ERR_INIT;

	if (!discovery->listed_count) {
		skip_cluster_check(p, "unlisted-members", "no member sent the member list");
		return;
	}
	if (discovery->unlisted_member && !settings->force_unlisted_member) {
		err_set(&err, ERR_UNSAFE, "%s; a restore would add it to the cluster",
			discovery->unlisted_member);
		err_hint(&err, "leave its node out of --nodes; or, to make it a member again: "
			       "--force-unlisted-member");
	}
	preflight_add(p, "unlisted-members", &err);
}

int preflight_restore(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, const struct playbook *book,
		      struct preflight *out, struct err *err)
{
	if (preflight_cluster(settings, plan, discovery, out, err))
		return -1;
	plan_bump_past_old_data(plan, discovery);
	if (plan->snapshot.recovery) {
		plan->ctx.catch_up_after = plan->snapshot.recovery->goes_on_after;
		plan->ctx.catch_up_timeline = plan->snapshot.recovery->members_timeline;
	}
	check_unlisted_members(settings, discovery, out);
	if (all_nodes_were_read(discovery)) {
		struct err misfit = ERR_INIT;
		plan_check_data(settings, plan, discovery, NULL, &misfit);
		preflight_add(out, "data", &misfit);
	}
	if (settings->with_files && all_nodes_were_read(discovery)) {
		struct err images = ERR_INIT;
		with_files_check(plan, discovery, &images);
		preflight_add(out, "images", &images);
	}
	if (settings->restart_kubelets) {
		struct err kubelets = ERR_INIT;
		restart_kubelets_check(settings->restart_kubelets, discovery, &kubelets);
		preflight_add(out, "kubelets", &kubelets);
	}
	if (settings->file && !all_nodes_were_read(discovery)) {
		skip_cluster_check(out, "plan", "not every node was read");
	} else if (settings->file) {
		struct err differs = ERR_INIT;
		plan_compare(plan, settings->file, &differs);
		preflight_add(out, "plan", &differs);
	}
	preflight_nodes(&plan->ctx, discovery, book, out);
	return preflight_end(out, err);
}

int preflight_end(const struct preflight *p, struct err *err)
{
	if (!p->first.code)
		return 0;
	*err = p->first;
	for (size_t i = 0; i < p->count; i++) {
		const struct preflight_row *row = &p->rows[i];
		if (row->result != PREFLIGHT_FAILED)
			continue;
		if (text_same(row->node, p->first_node) && text_same(row->check, p->first_check))
			continue; /* the caller prints it, as the error */
		print_notice("%s%s%s: %s", row->node ? row->node : "", row->node ? ": " : "",
			     row->check, row->message);
		print_notice("hint: %s", row->hint);
	}
	return -1;
}

static struct tree *row_tree(const struct preflight *p, const struct preflight_row *row)
{
	struct tree *one = tree_map(p->arena);

	if (row->node)
		tree_set_string(p->arena, one, "node", row->node);
	tree_set_string(p->arena, one, "check", row->check);
	tree_set_string(p->arena, one, "result", result_names[row->result]);
	if (row->message)
		tree_set_string(p->arena, one, "message", row->message);
	if (row->hint)
		tree_set_string(p->arena, one, "hint", row->hint);
	return one;
}

struct tree *preflight_document(const struct preflight *p)
{
	struct tree *list = tree_list(p->arena);

	for (size_t i = 0; i < p->count; i++)
		tree_add(list, row_tree(p, &p->rows[i]));
	return list;
}

void preflight_print(const struct preflight *p, const struct print_settings *print)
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
	for (size_t i = 0; i < p->count; i++) {
		passed += p->rows[i].result == PREFLIGHT_OK;
		if (p->rows[i].result == PREFLIGHT_FAILED)
			tree_add(failed, row_tree(p, &p->rows[i]));
	}
	print_list(failed, columns, print);
	print_line("checks: %zu passed, %zu failed, %zu skipped (-o wide shows them)", passed,
		   tree_count(failed), p->count - passed - tree_count(failed));
}
