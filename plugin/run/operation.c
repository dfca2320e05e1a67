#include "plugin/run/operation.h"

#include "cluster/etcd_versions.h"
#include "cluster/job_image.h"
#include "cluster/member_state.h"
#include "plugin/archive/archive.h"
#include "plugin/cli/profile.h"
#include "plugin/cli/prompt.h"
#include "plugin/restore/plan_document.h"
#include "plugin/run/parts.h"
#include "plugin/run/report/report.h"

#include <unistd.h>

enum { LOCK_MS = 30 * 1000 };

extern const struct operation restore_operation, rollback_operation, rebuild_operation,
	replace_operation, quorum_operation, files_operation, address_operation, salvage_operation,
	clean_operation, drill_operation;

void operation_part_options(const struct operation_ctx *c, const struct play_ctx *whole,
			    struct part_command command, struct options *out)
{
	const struct options *opts = c->opts;
	struct arena *arena = c->plan->arena;
	const char *reached = cluster_hosts_text(&c->view->cluster, 0, arena);

	*out = *opts;
	out->command = command.name;
	out->args[0] = command.argument;
	out->arg_count = command.argument ? 1 : 0;
	out->at = command.at;
	out->report = NULL;
	out->run.defers_archive = true;
	out->plan.part_of = whole->run;
	out->discover.nodes =
		parts_hosts(whole, opts->discover.nodes ? opts->discover.nodes : reached, arena);
	options_link(out);
	out->snapshot.keys = out->save.keys =
		opts->snapshot.keys; /* a pipe can be read only once */
}

const struct operation *operation_find(const char *playbook)
{
	static const struct {
		const char *playbook;
		const struct operation *operation;
	} all[] = { { "rollback", &rollback_operation },
		    { "rebuild", &rebuild_operation },
		    { "repair-node", &replace_operation },
		    { "repair-blank", &replace_operation },
		    { "repair-files", &files_operation },
		    { "repair-certs", &files_operation },
		    { "drill", &drill_operation },
		    { "browse", &drill_operation },
		    { "clean", &clean_operation },
		    { "repair-quorum", &quorum_operation },
		    { "repair-address", &address_operation },
		    { "repair-database", &salvage_operation } };

	for (size_t i = 0; i < LENGTH(all); i++)
		if (text_same(all[i].playbook, playbook))
			return all[i].operation;
	return &restore_operation;
}

int operation_check_flags(const struct operation *operation, const struct options *opts,
			  struct err *err)
{
	if (options_is_dry_run(opts) && !operation->apply && opts->print.output == OUTPUT_NAME)
		return err_set(err, ERR_USAGE, "a dry run has no name: omit -o name");
	if (options_is_dry_run(opts))
		return 0;
	if (report_file_check(opts->report, err))
		return -1;
	if (!operation->apply && output_is_document(opts->print.output)) {
		err_set(err, ERR_USAGE, "%s prints no document while it changes the cluster",
			opts->command);
		return err_hint(err, "%s",
				options_takes(opts, "report")
					? "replace -o with --report FILE.json"
					: "to print the plan, add --dry-run=server");
	}
	if (opts->run.yes || operation->is_routine || prompt_possible())
		return 0;
	return err_set(err, ERR_UNSAFE, "%s needs --yes when standard input is not a terminal",
		       opts->command);
}

int operation_ask(const struct operation_ctx *c, struct err *err)
{
	char name[128];

	if (c->opts->run.yes || c->needs_no_question)
		return 0;
	escape_text(c->view->cluster.name, false, name, sizeof(name));
	scoped(mem) char *question = mem_printf("Type the cluster's name (%s) to continue", name);
	return prompt_typed(question, c->view->cluster.name, err);
}

/* Every run that replaces the cluster's data writes etcd's files. */
static void check_etcd_version(struct operation_ctx *c)
{
	struct err err = ERR_INIT;

	if (etcd_versions_check_writable(c->view, c->plan->snapshot.file.info.storage_version,
					 &err))
		preflight_add(&c->checks, "etcd-version", &err);
}

static void note_ignored_checks(struct operation_ctx *c)
{
	struct tree *ignored = tree_map(c->plan->arena);

	for (size_t i = 0; i < c->opts->ignored.count; i++)
		tree_set_bool(c->plan->arena, ignored, c->opts->ignored.items[i], true);
	for (struct preflight_row *row = c->checks.rows; row < c->checks.rows + c->checks.count;
	     row++)
		if (row->result != PREFLIGHT_FAILED && tree_get(ignored, row->check))
			row->result = PREFLIGHT_IGNORED;
	c->plan->ctx.ignored_checks = ignored;
}

/* A dry run prints its checks also when one has failed.  -1: that failure, or one of stdout. */
static int show_plan(const struct operation *operation, struct operation_ctx *c, struct err *err)
{
	const struct print_settings *print = &c->opts->print;
	const bool dry_run = options_is_dry_run(c->opts),
		   is_document = output_is_document(print->output);
	const int refused = preflight_end(&c->checks, err);

	if (refused && !c->checks.count)
		return -1;
	if (!refused && c->plan && !c->plan->ctx.alone && !c->plan->ctx.partial)
		discover_log_warnings(c->view);
	if (is_document && operation->document && (dry_run || c->is_needless))
		return print_tree(operation->document(c), print->output, refused ? NO_ERR : err)
			       ? -1
			       : refused;
	if (!refused && operation->show)
		operation->show(c);
	if (dry_run && c->checks.count)
		plan_print_checks(&c->checks, print);
	if (refused || !dry_run || c->is_needless || is_document)
		return refused ? -1 : print_flush(err);
	if (c->plan)
		plan_print_steps(&c->plan->ctx, &c->book, print);
	print_notice("Dry run: nothing was changed.");
	return print_flush(err);
}

static int lock_node(struct node *node, void *ctx, struct err *err)
{
	return lock_without_state(node, ctx, deadline_in(LOCK_MS), err);
}

static int unlock_node(struct node *node, void *ctx, struct err *err)
{
	return step_unlock_blank(node, ctx, deadline_in(LOCK_MS), err);
}

/*
 * While this process has the journal open, `resume` and `recover` know that its lock is alive.
 * NULL: it cannot be written, as in a job without a home, and they will ask the user.
 */
static struct journal *open_journal(const struct operation_ctx *c)
{
	struct arena *arena = c->view->arena;
	const char *cluster = c->view->cluster.name ? c->view->cluster.name : "";
	struct tree *header = tree_map(arena);

	tree_set_kind(arena, header, "RunJournal");
	tree_set_string(arena, header, "run", c->run);
	tree_set_string(arena, header, "cluster", cluster);
	return journal_new(NULL, cluster, c->run, header, NO_ERR);
}

/* Holds the lock of every node that answers.  A signal cancels `apply`, but not the unlocking. */
static int apply_locked(const struct operation *operation, struct operation_ctx *c,
			const struct premises *premises, struct err *err)
{
	struct fleet *fleet = c->view->fleet;
	struct play_node *nodes = arena_alloc(c->view->arena, FLEET_MAX * sizeof(*nodes));
	struct play_ctx ctx = { .nodes = nodes, .undoing = true }; /* so nothing of the run stays */
	bool locks[FLEET_MAX] = { false };
	struct err why = ERR_INIT;
	uint32_t random;
	int status = -1;

	ctx.operator= run_operator(c->view->arena);
	random_bytes(&random, sizeof(random));
	snprintf(ctx.run, RUN_ID_SIZE, "%s-%08x", c->opts->command, random);
	memcpy(c->run, ctx.run, RUN_ID_SIZE);
	for (size_t i = 0; i < fleet_count(fleet); i++)
		locks[i] = c->view->hosts[i].reached;
	struct journal *journal = open_journal(c);
	if (!fleet_catch_signals(fleet, NULL, NULL, err) &&
	    !fleet_run(fleet, lock_node, &ctx, locks, err) &&
	    !premises_check(premises, c->run, err)) {
		c->stage = STAGE_APPLYING;
		status = operation->apply(c, err);
	}
	fleet_forget_cancel(fleet);
	if (fleet_run(fleet, unlock_node, &ctx, locks, &why))
		print_warning("the lock stays: %s.  To remove it: kubectl etcd-backup resume %s",
			      why.text, c->run);
	else if (journal)
		unlink(journal_path(journal));
	journal_free(journal);
	return status;
}

void operation_plan_profile(struct operation_ctx *c, const struct tree *nodes)
{
	plan_keep(c->plan, "profile",
		  tree_new_string(c->plan->arena, c->opts->profile.known.profile));
	plan_keep(c->plan, "nodes", nodes);
}

int operation_await_archive(const struct options *opts, const char *url, const char *nodes,
			    struct err *err)
{
	const struct without_settings none = { .assume_down = false };
	struct store_options store = opts->store;
	struct save_settings given = opts->save;
	const struct discover_settings access = { &opts->kube, &opts->ssh, &none, .store = &store,
						  .nodes = nodes };

	store.from = url;
	store.version_at = NULL;
	store.retry_ms = 0;
	given.store = &store;
	return archive_await(&given, &access, err) ? err_status(ERR_ALARM) : 0;
}

/* The store in which this run must see new WAL; NULL: none. */
static const char *store_to_await(const struct operation_ctx *c)
{
	const struct plan *plan = c->plan;
	const char *location = plan->snapshot.location;

	if (plan->operation == &clean_operation || plan->operation == &drill_operation ||
	    plan->ctx.quorum_lost || c->opts->rebuild.is_rehearsal || c->opts->run.defers_archive)
		return NULL;
	/* Without these checks, the store may be that of another cluster. */
	if (tree_get(plan->ctx.ignored_checks, "origin") ||
	    tree_get(plan->ctx.ignored_checks, "signature"))
		return NULL;
	if (c->opts->store.from)
		return c->opts->store.from;
	return location && strstr(location, "://") ? location : NULL;
}

/* The peers of a new member have the older WAL, so they are asked in its place. */
static const char *hosts_to_ask(const struct operation_ctx *c)
{
	const struct discovery *view = c->plan->peers ? c->plan->peers : c->view;
	struct arena *arena = c->plan->arena;
	const char *list = NULL;

	for (size_t i = 0; i < cluster_host_count(&view->cluster); i++) {
		const struct host_ref host = cluster_host(&view->cluster, i);
		if (!c->plan->peers || member_serves(&view->hosts[i]))
			list = arena_join_list(
				arena, list, ",",
				arena_printf(arena, "%s=%s", host.name, host.address));
	}
	return list;
}

int operation_finish(struct operation_ctx *c, int status, struct err *err)
{
	const struct plan *plan = c->plan;
	const char *url = store_to_await(c), *nodes = url ? hosts_to_ask(c) : NULL;
	struct journal *journal = journal_reopen(NULL, plan->ctx.cluster->name, plan->ctx.run,
						 plan_header(plan), NO_ERR);

	if (tree_string(plan->own, "profile") && tree_get(plan->own, "nodes"))
		profile_update_nodes(tree_string(plan->own, "profile"),
				     tree_get(plan->own, "nodes"));
	if (c->view->fleet) /* Ctrl-C ends the program again */
		fleet_release_signals(c->view->fleet);
	if (!status && !plan->ctx.quorum_lost && plan->operation->finish)
		status = plan->operation->finish(c, err);
	if (!status && plan->peers && plan->type.on_blank_hosts &&
	    job_image_pass_on(plan->peers, c->view, err)) {
		err_hint(err, "the node has joined.  To load the image, run init again");
		status = err_status(ERR_ALARM);
	}
	if (status && plan->operation->must_finish) {
		err_because(err, CAUSE_UNFINISHED);
		print_notice("The repair is not complete.  When the error is solved: kubectl "
			     "etcd-backup resume %s --nodes %s",
			     plan->ctx.run, hosts_to_ask(c));
	}
	/* Without this line, a resume only does the same again. */
	if (journal && !(status && plan->operation->must_finish))
		journal_add(journal, "finish", NULL, NULL, NULL, NO_ERR);
	journal_free(journal);
	if (!status)
		status = operation_await_archive(c->opts, url, nodes, err);
	if (!status && !plan->ctx.quorum_lost && plan->operation->wait &&
	    !run_is_part(plan->ctx.run))
		status = plan->operation->wait(plan, c->view, err);
	return status;
}

int operation_run(const struct operation *operation, struct operation_ctx *c, struct err *err)
{
	struct plan *plan = c->plan;

	if (operation_check_flags(operation, c->opts, err) ||
	    (operation->plan && operation->plan(c, err)) ||
	    (operation->check && !text_same(c->opts->dry_run, "client") &&
	     operation->check(c, err)))
		return -1;
	if (plan && !plan->type.spares_cluster && c->checks.count)
		check_etcd_version(c);
	if (plan)
		note_ignored_checks(c);
	if (show_plan(operation, c, err))
		return -1;
	if (options_is_dry_run(c->opts) || c->is_needless)
		return 0;

	const struct premises *premises =
		c->view->premises ? c->view->premises : premises_note(c->view, err);
	if (!premises ||
	    (plan && plan->peers && !(plan->peer_premises = premises_note(plan->peers, err))))
		return -1;
	c->needs_no_question |= operation->is_routine && !prompt_possible();
	c->stage = STAGE_ASKING;
	if (operation_ask(c, err))
		return -1;

	c->stage = STAGE_LOCKING;
	if (operation->locks_itself)
		return premises_check(premises, NULL, err) ? -1 : operation->apply(c, err);
	if (!plan)
		return apply_locked(operation, c, premises, err);
	plan->premises = premises; /* the playbook checks them when its first steps have locked */
	return run_playbook(&c->opts->run, c, RUN_PLAYBOOK, err);
}

int operation_resume(struct operation_ctx *c, const struct earlier_run *earlier, enum run_kind how,
		     struct err *err)
{
	run_playbook_say_quorum(c->plan, c->view);
	if (operation_ask(c, err) || earlier_run_check_unchanged(c->view, earlier, err))
		return -1;
	return run_playbook(&c->opts->run, c, how, err);
}
