#include "plugin/run/find_run.h"

#include "cluster/earlier_nodes.h"

enum { ASK_MS = 30 * 1000 };

static int note_journal(void *arg, const struct journal_story *story, const struct err *bad)
{
	struct earlier_run *earlier = arg;

	if (!bad && strcmp(story->run, earlier->run) == 0) {
		earlier->journal = *story;
		return 0;
	}
	if (bad)
		print_warning("%s; ignored", bad->text);
	else
		print_warning("%s belongs to run %s; ignored", story->path, story->run);
	return 0;
}

/*
 * For --nodes: "node=address,..." of the members in the journal's header, without those of
 * --without; NULL: it has none.
 */
static const char *journal_nodes(const struct tree *header, const struct without_settings *without,
				 struct arena *arena)
{
	struct cluster members;
	const char *list = NULL;

	earlier_nodes_of_run(header, &members);
	for (size_t i = 0; i < members.count; i++) {
		const struct member *m = &members.members[i];
		if (!without_has(without, m->name ? m->name : m->node))
			list = arena_join_list(arena, list, ",",
					       arena_printf(arena, "%s=%s", m->node, m->address));
	}
	return list;
}

const char *find_run_readdress(const char *recorded, const char *newer, struct arena *arena)
{
	const char *list = NULL;

	for (char *rest = arena_strdup(arena, recorded), *host; (host = strsep(&rest, ","));) {
		const size_t name_length = strcspn(host, "=") + 1;
		for (char *others = arena_strdup(arena, newer), *other;
		     (other = strsep(&others, ","));)
			if (strncmp(other, host, name_length) == 0)
				host = other;
		list = arena_join_list(arena, list, ",", host);
	}
	return list;
}

/* By the profile, or else by the API; NULL: neither tells. */
static const char *present_hosts(const struct discover_settings *settings, struct arena *arena)
{
	scoped(discovery) struct discovery api = { .arena = NULL };

	if (settings->known && settings->known->nodes)
		return cluster_hosts_text(settings->known->nodes, 0, arena);
	return discover_api(settings, &api, NO_ERR) ? NULL
						    : cluster_hosts_text(&api.cluster, 0, arena);
}

static void expect_partial_run(struct discovery *discovery)
{
	discovery->needs = NEED_NOTHING;
	discovery->allow_other_ca = discovery->named_nodes_only = true;
}

static int find_on_nodes(const struct plan_settings *given, const char *run, struct plan *plan,
			 struct discovery *discovery, struct earlier_run *out, struct err *err)
{
	const bool named = discovery->named_nodes || given->discover->nodes;
	struct ssh_settings ssh = *given->discover->ssh;
	struct discover_settings access = *given->discover;
	struct plan_settings copy = *given, *settings = &copy;

	*out = (struct earlier_run){ .run = run };
	plan->left_out.flag = without_any(settings->without)
				      ? without_text(settings->without, plan->arena)
				      : NULL;
	if (!is_run_name(run))
		return err_set(err, ERR_USAGE, "\"%.40s\" is not a valid run name", run);
	journal_each(NULL, run, plan->arena, note_journal, out);
	if (tree_is_true(out->journal.header, "partial"))
		expect_partial_run(discovery);
	/* Until such a run has ended, the profile has the host keys of the lost machines. */
	ssh.hosts_are_new |=
		!out->journal.finished &&
		run_type_find(tree_string(out->journal.header, "playbook"))->on_blank_hosts;
	access.ssh = &ssh;
	copy.discover = &access;
	if (!named && out->journal.header)
		discovery->named_nodes =
			journal_nodes(out->journal.header, settings->without, plan->arena);
	discovery->named_nodes_only |= !named && tree_is_true(out->journal.header, "alone");
	int failed = plan_without_snapshot(settings, plan, discovery, err);
	if (failed && !named && discovery->named_nodes && discovery->missing_count &&
	    !discovery->named_nodes_only) {
		/* a node has become a member since the run was begun, and the API knows it */
		const struct err first = *err;
		discovery_release(discovery);
		plan->left_out.count = 0;
		discovery->named_nodes = NULL;
		*err = ERR_INIT;
		failed = plan_without_snapshot(settings, plan, discovery, err);
		if (failed && !discovery->api_answered) /* then that error helps nobody */
			*err = first;
	}
	if (failed || earlier_run_read(discovery, out, err))
		return -1;
	if (!out->undecided)
		return 0;
	err_set(err, ERR_UNSAFE,
		"%s: cannot tell whether run %s was finished or undone there: its files are gone, "
		"and etcd does not answer",
		out->undecided, run);
	return err_hint(err, "try again when etcd serves there; if those nodes will never return: "
			     "--without MEMBER,...");
}

/* Whether a host that has answered says that the run is not on all.  Then it narrows the search. */
static bool narrow_search(struct discovery *discovery, const char *run, struct arena *arena)
{
	for (size_t i = 0; discovery->fleet && i < fleet_count(discovery->fleet); i++) {
		struct node *node = fleet_node(discovery->fleet, i);
		struct run_state state;
		if (!discovery->hosts[i].reached ||
		    run_state_read(node, run, arena, deadline_in(ASK_MS), &state, NO_ERR) ||
		    (!state.ctx.alone && !state.ctx.partial))
			continue;
		if (state.ctx.alone)
			discovery->named_nodes =
				arena_printf(arena, "%s=%s", node->name, node->address);
		else
			expect_partial_run(discovery);
		discovery->named_nodes_only = true;
		return true;
	}
	return false;
}

/* The journal has the addresses of the run's day.  If a node has moved since, it is asked there. */
static int find_at_any_address(const struct plan_settings *settings, const char *run,
			       struct plan *plan, struct discovery *discovery,
			       struct earlier_run *out, struct err *err)
{
	if (!find_on_nodes(settings, run, plan, discovery, out, err))
		return 0;
	const char *tried = arena_strdup(plan->arena, discovery->named_nodes);
	const bool may_have_moved = err->code == ERR_HOSTKEY || discover_is_unreachable(err);
	if (!tried || !may_have_moved || settings->discover->nodes)
		return -1;
	const char *moved = find_run_readdress(
		tried, present_hosts(settings->discover, plan->arena), plan->arena);
	if (text_same(moved, tried))
		return -1;

	print_warning("%s; trying %s", err->text, moved);
	discovery_release(discovery);
	discovery->named_nodes = moved;
	plan->left_out.count = 0;
	*err = ERR_INIT;
	return find_on_nodes(settings, run, plan, discovery, out, err);
}

/* For a run on some hosts it does not matter which other hosts are down, blank or unnamed. */
int find_run(const struct plan_settings *settings, const char *run, struct plan *plan,
	     struct discovery *discovery, struct earlier_run *out, struct err *err)
{
	int failed = find_at_any_address(settings, run, plan, discovery, out, err);
	const bool may_be_on_some =
		failed ? !out->all_nodes_asked && !err_is_final(err) : out->record->ctx.alone;

	if (may_be_on_some && !discovery->named_nodes_only &&
	    narrow_search(discovery, run, plan->arena)) {
		discovery_release(discovery);
		plan->left_out.count = 0;
		*err = ERR_INIT;
		failed = find_on_nodes(settings, run, plan, discovery, out, err);
	}
	if (!failed && out->record->ctx.alone)
		plan->ctx.alone = plan->without_api = true;
	plan->ctx.partial = !failed && out->record->ctx.partial;
	return failed;
}

/* Whether the journal vouches for the record, or else every node that its steps would run on. */
static bool is_vouched_for(const struct discovery *discovery, const struct earlier_run *earlier)
{
	bool everywhere = true;

	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++)
		everywhere &= earlier->states[i].found;
	return everywhere || earlier->journal.header;
}

/* The steps that the run was begun with.  After an upgrade they come from the nodes. */
static int read_playbook_of_run(struct plan *plan, const struct discovery *discovery,
				const struct earlier_run *earlier, struct playbook *book,
				struct err *err)
{
	const struct run_state *record = earlier->record;
	const char *text = is_vouched_for(discovery, earlier) ? record->ctx.playbook_text : NULL;

	if (run_playbook_read(plan, record->ctx.playbook, book, err))
		return -1;
	if (text_same(record->ctx.playbook_sha256, book->sha256))
		return 0;
	if (text && !playbook_read(plan->arena, text, strlen(text), book, err) &&
	    text_same(record->ctx.playbook_sha256, book->sha256)) {
		plan->ctx.playbook_text = text;
		plan->ctx.playbook_sha256 = record->ctx.playbook_sha256;
		return 0;
	}
	err_set(err, ERR_CONFIG, "run %s was started with another version of playbook \"%s\"",
		earlier->run, record->ctx.playbook);
	return err_hint(err, "use the version of this program that started the run");
}

int find_run_context(const struct run_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct earlier_run *earlier,
		     struct playbook *book, struct err *err)
{
	struct play_ctx *ctx = &plan->ctx;

	if (earlier_run_check(discovery, earlier, err))
		return -1;
	earlier_run_load(earlier, ctx);
	plan_use_settings(settings->plan, plan, discovery);
	if (read_playbook_of_run(plan, discovery, earlier, book, err))
		return -1;
	plan->own = tree_get(earlier->journal.header, "own");
	discovery->cluster.name = arena_strdup(plan->arena, earlier->record->cluster);
	if (plan->operation->reopen && plan->operation->reopen(plan, discovery, earlier, err))
		return -1;
	if (ctx->cluster) /* the run is about hosts and not members, and has planned them itself */
		return find_run_check_other_hosts(settings->plan->without, discovery, earlier, err);
	if (plan_members(plan, discovery, err) ||
	    find_run_check_members(settings, ctx, discovery, earlier, err))
		return -1;
	find_run_note_without(settings->plan->without, discovery, earlier, &plan->left_out);
	earlier_run_load_hosts(earlier, ctx);
	return 0;
}

void find_run_keep_hosts(struct discovery *discovery, struct earlier_run *earlier,
			 const bool keep[])
{
	struct run_state *record = arena_alloc(discovery->arena, sizeof(*record));

	*record = *earlier->record; /* the states move */
	earlier->record = record;
	for (size_t i = 0, count = 0; i < cluster_host_count(&discovery->cluster); i++)
		if (keep[i])
			earlier->states[count++] = earlier->states[i];
	discover_keep_nodes(discovery, keep);
}

void find_run_show(const struct discovery *discovery, const struct earlier_run *earlier)
{
	const struct run_state *record = earlier->record;
	const char *who = record->operator;

	print_notice("%s %s: %s of cluster \"%s\", started %s by %s%s.",
		     run_is_part(earlier->run) ? "Part" : "Run", earlier->run, record->ctx.playbook,
		     record->cluster ? record->cluster : "?", record->since ? record->since : "?",
		     who ? who : "?", earlier->undoing ? "; its undo has started" : "");
	for (size_t i = 0; i < cluster_host_count(&discovery->cluster); i++) {
		const struct run_state *state = &earlier->states[i];
		print_notice("  %-20s %s%s%s", discovery->hosts[i].node.name,
			     phase_text(state->phase),
			     state->committed ? ", past the point of no return" : "",
			     state->locked ? "" : ", not locked");
	}
}

const char *old_data_text(struct arena *arena, const struct play_node *node, uint64_t now)
{
	const char *size = SIZE_TEXT(node->old_data_bytes);

	if (!node->old_data_time)
		return arena_printf(arena, "%s, no old data", size);
	return arena_printf(arena, "%s, replaced %s ago", size, TIME_AGO(now, node->old_data_time));
}
