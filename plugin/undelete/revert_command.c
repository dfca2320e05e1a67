/* revert: undoes a change of objects while the cluster serves. */
#include "kube/object_diff.h"
#include "plugin/cli/options.h"
#include "plugin/history/history_diff.h"
#include "plugin/undelete/revert.h"
#include "plugin/undelete/undelete.h"

struct reverting {
	const struct options *opts;
	struct undelete *u;
	struct reversion list[TEXTS_MAX]; /* one for each argument */
};

/* NULL: one of the two versions is not decoded. */
static struct tree *differences_of(struct arena *arena, const struct reversion *r)
{
	return r->now.object && r->before.object
		       ? object_diff(arena, r->now.object, revert_merge(arena, r, r->now.object),
				     text_same(r->resource, "secrets"))
		       : NULL;
}

static int plan_one(struct undelete *u, const struct selector *selector, struct reversion *r,
		    struct err *err)
{
	if (revert_find(u, selector, r, err) || revert_decide(u->arena, r, err))
		return -1;
	/* one HTTP 500 is no reason to go past the API */
	if (r->method == REVERT_OVERWRITE && object_api_get(&r->api, 0, err))
		return err_set(err, ERR_KUBE,
			       "the API server can read it only at times: try again");
	if (r->method == REVERT_OVERWRITE && err->cause != CAUSE_UNREADABLE)
		return -1;
	/* the status may change at any time, and a conflict is no refusal */
	for (int tries = 1; r->method == REVERT_UPDATE; tries++) {
		const struct tree *now = object_api_get(&r->api, 0, err);
		if (!now)
			return -1;
		if (object_api_put(&r->api, revert_merge(u->arena, r, now), true, err))
			break;
		if (tries == 3 || err_is_final(err))
			return err_in(err, "the API server would refuse the old version");
	}
	return 0;
}

static size_t owner_count(const struct tree *object)
{
	return tree_count(tree_at(object, "metadata", "ownerReferences", NULL));
}

static void show_one(struct arena *arena, const struct reversion *r)
{
	print_notice("%s%s%s", r->name, *r->api.namespace_ ? " in " : "", r->api.namespace_);
	print_plan_line("from", "%s", r->source);
	if (r->method == REVERT_NOTHING)
		print_plan_line("unchanged", "it has that content already");
	if (r->recreated && r->method != REVERT_OVERWRITE)
		print_plan_line("recreated", "it gets the content of the object that was deleted, "
					     "and keeps its own uid, owners and finalizers");
	else if (r->method == REVERT_UPDATE &&
		 owner_count(r->before.object) > owner_count(revert_merge(arena, r, r->now.object)))
		print_plan_line("owners",
				"an owner that was taken off is not put back: it may be gone");
	if (r->method == REVERT_DECRYPT)
		print_plan_line("encrypted",
				"the difference can only be shown afterwards.  For the API server "
				"to decrypt that version, it is put into etcd for an instant, and "
				"clients that watch will see it twice");
	if (r->method == REVERT_OVERWRITE)
		print_plan_line(
			"unreadable",
			"the API server cannot read the object, so the old bytes are put into "
			"etcd, with their uid and status.  What is there now is overwritten: if "
			"only an encryption key is missing, add that instead");
	differences_print(differences_of(arena, r), print_notice);
}

static struct tree *describe_revert(struct operation_ctx *c)
{
	const struct reverting *all = c->own;
	static const char *const methods[] = { "none", "update", "decrypt", "overwrite" };
	struct arena *arena = all->u->arena;
	struct tree *top = tree_map(arena), *objects = tree_list(arena);

	for (const struct reversion *r = all->list; r < all->list + all->opts->arg_count; r++) {
		struct tree *one = tree_map(arena), *differences = differences_of(arena, r);
		tree_set_string(arena, one, "resource", r->resource);
		tree_set_string(arena, one, "namespace", r->api.namespace_);
		tree_set_string(arena, one, "name", r->api.name);
		tree_set_string(arena, one, "at", r->at);
		tree_set_string(arena, one, "source", r->source);
		tree_set_string(arena, one, "method", methods[r->method]);
		tree_set_bool(arena, one, "recreated", r->recreated);
		tree_set(arena, one, "differences",
			 differences ? differences : tree_new_string(arena, NULL));
		tree_add(objects, one);
	}
	tree_set_kind(arena, top, c->stage == STAGE_APPLYING ? "Revert" : "RevertPlan");
	tree_set(arena, top, "objects", objects);
	return top;
}

/* Without --at the same command would undo a write that has succeeded unseen. */
static int write_all(struct node *node, void *arg, struct err *err)
{
	struct reverting *all = arg;
	const struct revert_io io = { object_api_get, object_api_put, etcd_records_fetch,
				      etcd_write, all->u->etcd };

	(void)node;
	for (struct reversion *r = all->list; r < all->list + all->opts->arg_count; r++) {
		const enum revert_method planned = r->method;
		if (planned == REVERT_NOTHING)
			continue;
		if (revert_write(&io, r, err)) {
			if (!err->hint[0])
				err_hint(err,
					 "it may have been written.  To finish, repeat the command "
					 "for %s with --at %s",
					 r->name, r->at);
			return err_in(err, "%s", r->name);
		}
		if (r->method == REVERT_NOTHING && !all->opts->pitr.at) {
			err_set(err, ERR_ALARM,
				"%s: once decrypted, that version has the same content", r->name);
			return err_hint(err, "give an --at before revision %llu",
					(unsigned long long)r->before.record.modified);
		}
		(output_is_document(all->opts->print.output) ? print_notice : print_line)(
			"%s %s", r->name, r->method == REVERT_NOTHING ? "unchanged" : "reverted");
		if (planned == REVERT_DECRYPT)
			differences_print(differences_of(all->u->arena, r), print_notice);
	}
	return 0;
}

static int plan_revert(struct operation_ctx *c, struct err *err)
{
	struct reverting *all = c->own;

	if (undelete_connect(all->u->settings, all->u, err))
		return -1;
	const struct target *named = all->u->targets; /* a search in the store replaces them */
	c->is_needless = true;
	for (size_t i = 0; i < c->opts->arg_count; i++) {
		if (plan_one(all->u, named[i].selector, &all->list[i], err))
			return err_in(err, "%s", c->opts->args[i]);
		c->is_needless &= all->list[i].method == REVERT_NOTHING;
	}
	return 0;
}

static void show_revert(struct operation_ctx *c)
{
	const struct reverting *all = c->own;

	for (size_t i = 0; i < c->opts->arg_count; i++)
		show_one(all->u->arena, &all->list[i]);
}

static int apply_revert(struct operation_ctx *c, struct err *err)
{
	struct reverting *all = c->own;

	if (fleet_run_on(c->view->fleet, all->u->node->index, write_all, all, err))
		return -1;
	/* The exit status is about the cluster, and not about stdout. */
	if (output_is_document(c->opts->print.output))
		print_tree(describe_revert(c), c->opts->print.output, NO_ERR);
	return 0;
}

static const struct operation revert_operation = { plan_revert, NULL, show_revert, describe_revert,
						   .apply = apply_revert };

static int cmd_revert(const struct options *opts, struct err *err)
{
	const struct undelete_settings settings = {
		.discover = &opts->discover,
		.snapshot = &opts->snapshot,
		.pitr = &opts->pitr,
		.print = &opts->print,
		.names = opts->args,
		.name_count = opts->arg_count,
		.namespace_ = opts->namespace_,
		.exclude = &opts->exclude,
	};
	scoped(undelete) struct undelete u = { .settings = &settings };
	struct reverting all = { .opts = opts, .u = &u };

	return operation_run(&revert_operation,
			     &(struct operation_ctx){ opts, &u.found, .own = &all }, err);
}

static const struct flag revert_flags[] = {
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "NAMESPACE",
	  "Of the named objects (default: default)" },
	{ GROUP_ACTION, "at", 0, FLAG_TEXT, OPTION(at), "POINT",
	  "Go back to this time or revision (default: to just before each object's last change)" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show the difference" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ 0 },
};

const struct command revert_command = {
	.name = "revert",
	.usage = "RESOURCE/NAME...",
	.args_min = 1,
	.args_max = TEXTS_MAX,
	.about = "Undo the last change of objects, while the cluster serves",
	.details =
		"Gives the named objects the content that they had before.  Their uid and status\n"
		"stay.  For five minutes etcd's own history has the old version; after that it\n"
		"needs --from.  Shows the difference, but never a Secret's values, and asks.",
	.examples = "  # When was it changed, by whom, and how?\n"
		    "  kubectl etcd-backup history secret/db -n shop --diff --ssh-user root\n"
		    "\n"
		    "  # Undo the last change\n"
		    "  kubectl etcd-backup revert secret/db -n shop --ssh-user root\n"
		    "\n"
		    "  # Go back two hours\n"
		    "  kubectl etcd-backup revert deploy/web -n shop --at 2h --from "
		    "s3://backups/prod\n",
	.flags = { revert_flags, replay_flags, snapshot_flags, document_flags, cluster_flags,
		   ssh_flags, s3_flags },
	.run = cmd_revert,
};
