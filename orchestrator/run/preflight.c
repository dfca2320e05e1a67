#include "run/preflight.h"

#include "play/play.h"

static const char *const result_names[] = { [PREFLIGHT_OK] = "ok",
					    [PREFLIGHT_FAILED] = "failed",
					    [PREFLIGHT_NOT_MADE] = "not-made",
					    [PREFLIGHT_IGNORED] = "ignored" };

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

void preflight_skip(struct preflight *p, const char *check, const char *why)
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

static const char *why_not_read(const struct host *found)
{
	return found->reached ? "its manifests were not read" : "the login failed";
}

/* Whether it lets us in, and is of the same cluster as the others. */
static void check_node(struct preflight *p, const struct node *node, const struct host *found)
{
	const struct err other_ca = other_ca_error(found);

	add_row(p, result_row(p, node, "ssh", found->reached ? &ERR_INIT : &found->read_error));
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

void preflight_hosts(struct preflight *p, const struct discovery *discovery)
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

	out->arena = out->arena ? out->arena : discovery->arena;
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
	for (size_t i = 0; i < book->count && book->steps[i].type->kind != STEP_CHANGES; i++)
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
		log_notice("%s%s%s: %s", row->node ? row->node : "", row->node ? ": " : "",
			   row->check, row->message);
		log_notice("hint: %s", row->hint);
	}
	return -1;
}

struct tree *preflight_document(const struct preflight *p)
{
	struct tree *list = tree_list(p->arena);

	for (const struct preflight_row *row = p->rows; row < p->rows + p->count; row++) {
		struct tree *one = tree_map(p->arena);

		if (row->node)
			tree_set_string(p->arena, one, "node", row->node);
		tree_set_string(p->arena, one, "check", row->check);
		tree_set_string(p->arena, one, "result", result_names[row->result]);
		if (row->message)
			tree_set_string(p->arena, one, "message", row->message);
		if (row->hint)
			tree_set_string(p->arena, one, "hint", row->hint);
		tree_add(list, one);
	}
	return list;
}
