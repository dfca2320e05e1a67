/*
 * repair quorum: the member with the newest log serves alone first, and then the others join it.
 * The diagnosis chooses that member.  Each join is a part of the run that is undone by itself, so
 * that a member that cannot join never takes the API down again.
 */
#include "etcd/membership.h"
#include "plugin/cli/options.h"
#include "plugin/restore/new_base.h"
#include "plugin/restore/plan_document.h"
#include "plugin/run/parts.h"
#include "plugin/status/status_print.h"

enum { ASK_MS = 10 * 1000 };

static const struct finding *last_finding(const struct status_look *look)
{
	return &look->status.diagnosis.findings[look->status.diagnosis.count - 1];
}

static int refuse(const struct status_look *look, struct err *err)
{
	if (look->status.diagnosis.has_quorum) {
		err_set(err, ERR_UNSAFE, "etcd has its quorum");
	} else {
		for (const char *const *line = last_finding(look)->evidence; *line; line++)
			print_plan_line("evidence", "%s", *line);
		err_set(err, ERR_UNSAFE, "no member can safely go on alone: %s",
			last_finding(look)->problem);
	}
	return err_hint(err,
			"to find the repair that loses the least: kubectl etcd-backup recover");
}

/* Leaves in the view the member of that name, and the API servers that use it. */
static int keep_survivor(struct discovery *view, const char *member, struct err *err)
{
	bool keep[CLUSTER_MEMBERS_MAX];

	if (!cluster_by_name(&view->cluster, member))
		return err_set(err, ERR_UNSAFE,
			       "the member %s is on none of the nodes that were read", member);
	for (size_t i = 0; i < cluster_host_count(&view->cluster); i++) {
		const struct host *host = &view->hosts[i];
		keep[i] = text_same(view->cluster.members[i].name, member);
		if (keep[i] || !host_uses_several_members(host))
			continue;
		keep[i] = true;
		discover_assume_host(view, i,
				     (struct host){ .reached = true,
						    .has_api = true,
						    .no_member = true,
						    .api = host->api });
	}
	discover_keep_nodes(view, keep);
	return 0;
}

/* As play_ctx.survivor describes it. */
static struct tree *describe_survivor(const struct discovery *view, const struct member *survivor,
				      struct arena *arena)
{
	const struct cluster *all = &view->cluster;
	struct tree *out = tree_map(arena), *others = tree_map(arena);

	for (const struct member *m = all->members; m < all->members + all->count; m++)
		if (m != survivor)
			tree_set_string(arena, others, m->node, m->client_url);
	tree_set_number(arena, out, "lastIndex",
			view->hosts[survivor - all->members].history.stored);
	tree_set_string(arena, out, "nodes", cluster_hosts_text(all, 0, arena));
	tree_set(arena, out, "others", others);
	return out;
}

/* Unless the survivor is proved to have every write, clients may have seen any revision. */
static void use_database(const struct host *survivor, bool is_proved, struct play_ctx *ctx)
{
	ctx->db_size = survivor->history.db_size;
	ctx->snapshot_in_use = member_runs(survivor) ? survivor->status.db_in_use : ctx->db_size;
	ctx->snapshot_revision = survivor->history.revision;
	ctx->catch_up_after = survivor->history.applied_entry;
	ctx->catch_up_timeline = survivor->cluster_id;
	ctx->bump_revision = is_proved ? BUMP_MARGIN : BUMP_UNKNOWN;
}

static int plan_quorum(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	const struct status_settings settings = { &opts->discover, .store = &opts->store };
	struct status_look *look = c->own;
	struct plan *plan = c->plan;

	plan_begin(plan);
	if (!look->status.arena && status_look(&settings, look, err))
		return -1;
	if (!look->status.diagnosis.survivor)
		return refuse(look, err);
	const struct catalog_entry *saved = look->status.backup.newest;
	const struct member *survivor =
		cluster_by_node(&c->view->cluster, look->status.diagnosis.survivor);
	struct preflight hosts = c->checks = (struct preflight){ .arena = plan->arena };
	preflight_hosts(&hosts, c->view);
	run_name_new(&plan->ctx);
	plan->ctx.partial = true;
	plan->ctx.survivor = describe_survivor(c->view, survivor, plan->arena);
	if (preflight_end(&hosts, err) ||
	    missing_members_check(&opts->without, c->view, saved ? &saved->metadata : NULL,
				  &plan->left_out, err) ||
	    missing_members_unseen(&opts->without, c->view, &plan->left_out, err) ||
	    keep_survivor(c->view, survivor->name, err) ||
	    run_playbook_read(plan, "repair-quorum", &c->book, err) ||
	    plan_members(plan, c->view, err))
		return -1;
	use_database(&c->view->hosts[0], !last_finding(look)->risk, &plan->ctx);
	plan_bump_past_old_data(plan, c->view);
	plan_use_settings(&opts->plan, plan, c->view);
	plan->ctx.endpoint_ready = NULL; /* it may lead to a node that has yet to join */
	plan_keep(plan, "newBase", new_base_plan(&opts->save, &opts->discover, plan));
	return 0;
}

static int check_quorum(struct operation_ctx *c, struct err *err)
{
	(void)err;
	preflight_nodes(&c->plan->ctx, c->view, &c->book, &c->checks);
	return 0;
}

/* "cp-2, cp-3"; NULL: no member is left to join. */
static const char *list_others(const struct plan *plan)
{
	const char *names = NULL;

	for (const struct tree *at = tree_first(plan->ctx.survivor, "others"); at; at = at->next)
		names = arena_join_list(plan->arena, names, ", ", at->key);
	return names;
}

static void show_quorum(struct operation_ctx *c)
{
	const struct history_end *end = &c->view->hosts[0].history;
	const struct member *survivor = &c->view->cluster.members[0];
	const unsigned long long later = end->stored - end->applied;

	print_notice("This restarts cluster \"%s\" from the data on %s.", c->view->cluster.name,
		     survivor->node);
	print_plan_line("data",
			"its database (%s, revision %llu), and %llu later entr%s of its WAL",
			SIZE_TEXT(end->db_size), (unsigned long long)end->revision, later,
			later == 1 ? "y" : "ies");
	if (last_finding(c->own)->risk)
		print_plan_line("RISK", "%s", last_finding(c->own)->risk);
	print_plan_line(
		"first",
		"%s serves alone, under a new cluster id.  The API servers that use it restart",
		survivor->node);
	if (list_others(c->plan))
		print_plan_line("then",
				"new members on %s copy its data in turn, while the API works",
				list_others(c->plan));
	if (c->plan->left_out.count > 1)
		print_plan_line("WARNING",
				"if the nodes of --without return, switch on and repair one at a "
				"time: together they may serve as a second cluster");
	print_plan_line("old data", "is kept in %s", survivor->data_dir);
	print_plan_line("on failure", "if etcd does not start on %s, that node is put back",
			survivor->node);
}

static struct tree *describe_quorum(struct operation_ctx *c)
{
	struct arena *arena = c->plan->arena;
	struct tree *document = tree_map(arena);

	tree_set_kind(arena, document, "QuorumPlan");
	tree_set_number(arena, document, "revision", c->plan->ctx.snapshot_revision);
	tree_set_string(arena, document, "risk", last_finding(c->own)->risk);
	tree_set_shared(arena, document, "joining", tree_get(c->plan->ctx.survivor, "others"));
	for (const struct tree *at = plan_document(c->plan, &c->book, &c->checks)->first; at;
	     at = at->next)
		if (!text_among(at->key, " kind apiVersion snapshot "))
			tree_set_shared(arena, document, at->key, at);
	return document;
}

/* The hosts move, so their states are read again. */
static int reopen_quorum(struct plan *plan, struct discovery *view, struct earlier_run *earlier,
			 struct err *err)
{
	struct cluster alone;

	plan->ctx.endpoint_ready = NULL;
	if (cluster_read_initial(plan->ctx.initial_cluster ? plan->ctx.initial_cluster : "",
				 plan->arena, &alone, err) ||
	    keep_survivor(view, alone.members[0].name, err))
		return -1;
	*earlier = (struct earlier_run){ .run = earlier->run, .journal = earlier->journal };
	return earlier_run_read(view, earlier, err);
}

static void end_quorum(const struct plan_settings *settings, struct plan *plan,
		       const struct discovery *view)
{
	const uint64_t revision = plan->nodes[0].revision;

	(void)settings;
	(void)view;
	if (revision && revision < plan->ctx.snapshot_revision + plan->ctx.bump_revision)
		print_warning("the restore tool of this etcd could not bump the revisions");
	if (play_note_error(&plan->ctx) && plan->unjoined.code) /* finish_quorum() is not called */
		print_warning("%s; %s", plan->unjoined.text, plan->unjoined.hint);
}

static int check_survivor_serves(struct node *node, void *member, struct err *err)
{
	const uint64_t deadline = deadline_in(ASK_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline, err);
	struct etcd_status status;

	if (!client || etcd_status(client, deadline, &status, err))
		return -1;
	return status.leader ? 0 : err_set(err, ERR_ETCD, "it has no leader");
}

/* A learner that has never started has no name, so it is known by its host. */
static bool is_left_out(const struct operation_ctx *c, const struct etcd_member *member)
{
	scoped(mem) char *host = url_host(member->peer_urls);

	for (const struct tree *at = tree_first(c->plan->ctx.survivor, "others"); at;
	     at = at->next) {
		scoped(mem) char *other = url_host(at->text ? at->text : "");
		const bool is_its = text_same(at->key, member->name) || text_same(host, other);
		if (is_its && without_has(&c->opts->without, at->key))
			return true;
	}
	return false;
}

/* A node that was lost in its join cannot undo that, and etcd takes one learner at a time. */
static int remove_lost_learners(struct node *node, void *arg, struct err *err)
{
	const struct operation_ctx *c = arg;
	const uint64_t deadline = deadline_in(ASK_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, c->view->cluster.members, deadline, err);
	struct etcd_members all;

	if (!client || membership_list(client, deadline, &all, err))
		return -1;
	for (const struct etcd_member *m = all.list; m < all.list + all.count; m++)
		if (m->learner && is_left_out(c, m) &&
		    membership_remove(client, m->id, deadline, err))
			return err_in(err, "cannot remove the learner at %s", m->peer_urls);
	return 0;
}

enum join_end { JOINED, JOIN_REFUSED, JOIN_CUT_OFF };

/* A failure is printed, for the next member may join all the same. */
static enum join_end join_member(const struct operation_ctx *c, const char *node)
{
	struct options opts;
	struct err err = ERR_INIT;

	if (fleet_was_interrupted())
		return JOIN_CUT_OFF;
	operation_part_options(c, &c->plan->ctx,
			       (struct part_command){ "repair node", .argument = node }, &opts);
	print_notice("\nAdding %s, unless it votes already.", node);
	const int status = replace_rejoin(&opts, &err);
	if (!status)
		return JOINED;
	print_error(&err);
	if (parts_was_cut_off(status, err.code))
		return JOIN_CUT_OFF;
	/* A join is also refused while the survivor reboots. */
	if (fleet_run_on(c->view->fleet, 0, check_survivor_serves, c->view->cluster.members,
			 NO_ERR))
		return JOIN_CUT_OFF;
	return JOIN_REFUSED;
}

static int join_members(struct operation_ctx *c, const struct step_type *step, struct err *err)
{
	struct plan *plan = c->plan;
	const struct host *survivor = &c->view->hosts[0];
	const char *refused = NULL, *cut_off = NULL;
	size_t voters = 1;

	(void)step;
	if (without_any(&c->opts->without) &&
	    fleet_run_on(c->view->fleet, 0, remove_lost_learners, c, err))
		return -1;
	if (!c->own) /* it is resumed, and some may have joined */
		print_notice("The quorum is back on %s.", survivor->node.name);
	else
		print_notice("The quorum is back.  The cluster has NO REDUNDANCY until other "
			     "members vote: only %s has its data.",
			     survivor->node.name);
	for (const struct tree *at = tree_first(plan->ctx.survivor, "others"); at; at = at->next) {
		if (without_has(&c->opts->without, at->key))
			continue;
		const enum join_end end = join_member(c, at->key);
		if (end == JOIN_CUT_OFF)
			cut_off = arena_join_list(plan->arena, cut_off, ",", at->key);
		else if (end == JOIN_REFUSED)
			refused = arena_join_list(plan->arena, refused, ", ", at->key);
		else if (++voters < 3)
			print_notice("Until three members vote, the cluster has no redundancy.");
	}
	if (cut_off) {
		err_set(err, ERR_REMOTE, "the join of %s was cut off", cut_off);
		return err_hint(err,
				"resume the run when the nodes are back, with --nodes if one has "
				"another address.  To end it without a node: kubectl etcd-backup "
				"resume %s --without NODE",
				plan->ctx.run);
	}
	if (!refused)
		return 0;
	err_set(&plan->unjoined, ERR_ALARM, "the quorum is back, but %s could not be added%s",
		refused, voters < 3 ? ", so the cluster has no redundancy" : "");
	err_hint(&plan->unjoined,
		 "solve what is said above; then: kubectl etcd-backup repair node %.*s --nodes %s",
		 (int)strcspn(refused, ","), refused,
		 parts_hosts(&plan->ctx, c->opts->discover.nodes, plan->arena));
	return 0;
}

static int finish_quorum(struct operation_ctx *c, struct err *err)
{
	struct discover_settings access = c->opts->discover;

	access.nodes = parts_hosts(&c->plan->ctx, access.nodes, c->plan->arena);
	if (!fleet_was_interrupted())
		new_base_save(&c->opts->save, &access, c->plan);
	if (!c->plan->unjoined.code)
		return 0;
	*err = c->plan->unjoined;
	return err_status(ERR_ALARM);
}

const struct operation quorum_operation = { plan_quorum,
					    check_quorum,
					    show_quorum,
					    describe_quorum,
					    .reopen = reopen_quorum,
					    .delegate = join_members,
					    .end = end_quorum,
					    .finish = finish_quorum };

static int cmd_quorum(const struct options *opts, struct err *err)
{
	scoped(status_look) struct status_look own = { .status.allow_no_files = true };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct status_look *look = opts->look ? opts->look : &own;

	return operation_run(&quorum_operation,
			     &(struct operation_ctx){ opts, &look->found, &plan, .own = look },
			     err);
}

static const struct flag quorum_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Show the plan, and change nothing; server also makes the checks of the survivor's run" },
	{ GROUP_ACTION, "etcdutl", 0, FLAG_TEXT, OPTION(plan.etcdutl), "FILE",
	  "Copy this etcdutl to the survivor (default: take it from etcd's image, or from the "
	  "PATH)" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "A store, which is checked for later writes, and gets a new snapshot at the end" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide|json|yaml|name",
	  "wide: more detail; json, yaml: the plan of --dry-run; name: only the run's name" },
	{ 0 },
};

const struct command repair_quorum_command = {
	.name = "repair quorum",
	.about = "Bring a lost quorum back from a member that has survived",
	.details =
		"The member with the newest log serves alone first, from its own disk, with a new\n"
		"cluster id and bumped revisions.  The others then join it as learners while the\n"
		"API works.  No snapshot, store or key is needed, and the old data is kept.\n"
		"\n"
		"It refuses if the quorum can return by itself, or if another disk or the store\n"
		"has later writes.  If a member cannot join, the exit status is 3.",
	.examples = "  # The data of two of three members is damaged\n"
		    "  kubectl etcd-backup repair quorum\n"
		    "\n"
		    "  # Their machines are gone\n"
		    "  kubectl etcd-backup repair quorum --without cp-2,cp-3\n",
	.flags = { change_flags, quorum_flags, new_base_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_quorum,
};
