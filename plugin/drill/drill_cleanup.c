#include "plugin/drill/drill.h"

#include "plugin/run/find_run.h"
#include "plugin/run/run_playbook.h"

enum { ASK_MS = 30 * 1000, RUNS_MAX = 64, GRACE_MINUTES = 3 * 60 };

struct dead_runs {
	char names[RUNS_MAX][RUN_ID_SIZE];
	bool one_node[RUNS_MAX]; /* a browse: it is on one host of each role only */
	size_t count;
};

struct search {
	const struct discovery *view;
	struct dead_runs nodes[CLUSTER_MEMBERS_MAX];
};

/*
 * A drill from another machine counts as dead after its time limit plus GRACE_MINUTES for its steps
 * and undos, by the node's clock.  If that machine was only asleep, it wakes up to find the run
 * taken over, and changes nothing.
 */
static int is_dead(struct node *node, const char *run, const struct run_state *state,
		   uint64_t deadline, bool *dead, struct err *err)
{
	enum journal_use use = journal_use(NULL, run);
	const uint64_t minutes = state->drill_limit_s / 60 + GRACE_MINUTES;
	scoped(mem) char *path = mem_printf(RUNS "/%s/state.json", run);
	scoped(mem) char *age = mem_printf("+%llu", (unsigned long long)minutes);
	scoped(buf) struct buf found = BUF_INIT(NODE_OUTPUT_MAX);
	int gone; /* ignored: the run may be removing the file just now */

	*dead = use == JOURNAL_IDLE;
	if (use != JOURNAL_UNKNOWN)
		return 0;
	if (node_try(node, argv("find", path, "-mmin", age), deadline, &found, &gone, err))
		return -1;
	*dead = found.len > 0;
	return 0;
}

static int find_dead_runs(struct node *node, void *arg, struct err *err)
{
	struct search *search = arg;
	struct dead_runs *runs = &search->nodes[node->index];
	char names[RUNS_MAX][RUN_ID_SIZE];
	uint64_t deadline = deadline_in(ASK_MS);
	struct run_state state;
	size_t count, older;
	bool dead;

	if (run_state_list_runs(node, deadline, names, RUNS_MAX, &count, &older, err))
		return -1;
	for (size_t i = 0; i < count; i++) {
		if (run_state_read(node, names[i], search->view->hosts[node->index].arena, deadline,
				   &state, err))
			return -1;
		if (!state.found || !state.drill_port)
			continue;
		if (is_dead(node, names[i], &state, deadline, &dead, err))
			return -1;
		if (!dead)
			continue;
		runs->one_node[runs->count] = strcmp(state.ctx.playbook, "browse") == 0;
		memcpy(runs->names[runs->count++], names[i], RUN_ID_SIZE);
	}
	return 0;
}

/* A node's answer is untrusted: it must not trick us into undoing a restore. */
static int check_is_drill(const struct earlier_run *earlier, struct err *err)
{
	const char *playbook = earlier->record->ctx.playbook;

	if (earlier->record->drill_port && !earlier->committed &&
	    (strcmp(playbook, "drill") == 0 || strcmp(playbook, "browse") == 0))
		return 0;
	return err_set(err, ERR_UNSAFE, "a node reports run %s as a drill, but it is a %s",
		       earlier->run, playbook);
}

/*
 * A playbook that came from a node is only played by `resume RUN --undo`, with the user's review.
 */
static int check_own_steps(const struct plan *plan, const struct earlier_run *earlier,
			   struct err *err)
{
	if (plan->ctx.playbook_text != earlier->record->ctx.playbook_text)
		return 0;
	return err_set(err, ERR_UNSAFE, "it was started by another version of this program");
}

/* where: the run's only hosts, so that the others may be down; NULL: the run may be on all. */
static int remove_run(const struct drill_settings *settings, const char *run, const char *where,
		      struct err *err)
{
	scoped(discovery) struct discovery discovery = { .named_nodes = where };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct operation_ctx c = { .view = &discovery, .plan = &plan };
	struct earlier_run earlier;
	const struct run_settings undo = { .plan = settings->plan,
					   .print = settings->print,
					   .timeout_ms = settings->timeout_ms };

	plan_begin(&plan);
	discovery.named_nodes_only = where != NULL;
	print_notice("Drill %s is dead: removing what it left.", run);
	int failed = find_run(settings->plan, run, &plan, &discovery, &earlier, err) ||
		     check_is_drill(&earlier, err) ||
		     find_run_context(&undo, &plan, &discovery, &earlier, &c.book, err) ||
		     check_own_steps(&plan, &earlier, err) ||
		     run_playbook(&undo, &c, RUN_UNDO, err);
	/* Ctrl-C does not stop an undo, but nothing may start after it */
	if (!failed && fleet_cancelled(discovery.fleet))
		return err_set(err, ERR_CANCELLED, "interrupted after cleaning up drill %s", run);
	if (!failed)
		return 0;
	err_in(err, "drill %s is dead, but cannot be cleaned up", run);
	return err_hint(err,
			"kubectl etcd-backup resume %s --undo; if a node will never return, add "
			"--without MEMBER",
			run);
}

/* Merges one node's dead runs into `all`, without duplicates.  on: the hosts of each browse. */
static void add_runs(const struct dead_runs *from, const struct node *node, struct arena *arena,
		     struct dead_runs *all, const char *on[])
{
	for (size_t k = 0; k < from->count; k++) {
		size_t n = 0;
		while (n < all->count && strcmp(all->names[n], from->names[k]) != 0)
			n++;
		if (n == RUNS_MAX)
			continue;
		if (n == all->count)
			memcpy(all->names[all->count++], from->names[k], RUN_ID_SIZE);
		if (from->one_node[k])
			on[n] = arena_join_list(
				arena, on[n], ",",
				arena_printf(arena, "%s=%s", node->name, node->address));
	}
}

int drill_cleanup(const struct drill_settings *settings, const struct discovery *discovery,
		  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct search *search = arena_alloc(arena, sizeof(*search));
	struct fleet *fleet = discovery->fleet;
	struct dead_runs all = { .count = 0 };
	const char *on[RUNS_MAX] = { NULL };

	search->view = discovery;
	if (fleet_run(fleet, find_dead_runs, search, NULL, err))
		return -1;
	for (size_t i = 0; i < fleet_count(fleet); i++)
		add_runs(&search->nodes[i], fleet_node(fleet, i), arena, &all, on);
	for (size_t i = 0; i < all.count; i++) {
		if (!remove_run(settings, all.names[i], on[i], err))
			continue;
		if (err->code == ERR_CANCELLED && i + 1 < all.count)
			err_hint(err,
				 "dead drills left: %zu; the next drill removes them, or run "
				 "kubectl etcd-backup resume %s --undo",
				 all.count - i - 1, all.names[i + 1]);
		return -1;
	}
	return 0;
}

/* A drill's members have ports of their own, and a browse has only one host of each role. */
static int reopen_drill(struct plan *plan, struct discovery *view, struct earlier_run *earlier,
			struct err *err)
{
	struct play_drill *drill = arena_alloc(plan->arena, sizeof(*drill));
	bool keep[CLUSTER_MEMBERS_MAX] = { false };
	struct cluster before = { .count = 0 };

	(void)err;
	drill->port = (unsigned)earlier->record->drill_port;
	drill->alone = text_same(plan->ctx.playbook, "browse");
	drill->limit_s = earlier->record->drill_limit_s;
	plan->ctx.drill = drill;
	plan->without_api = true;
	if (!drill->alone || !plan->ctx.initial_cluster ||
	    cluster_read_initial(plan->ctx.initial_cluster, plan->arena, &before, NO_ERR) ||
	    !cluster_by_name(&view->cluster, before.members[0].name))
		return 0;
	for (size_t i = 0; i < cluster_host_count(&view->cluster); i++)
		keep[i] = i < view->cluster.count
				  ? text_same(view->cluster.members[i].name, before.members[0].name)
				  : earlier->states[i].found;
	find_run_keep_hosts(view, earlier, keep);
	return 0;
}

const struct operation drill_operation = { .reopen = reopen_drill };
