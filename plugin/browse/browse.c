#include "plugin/browse/browse.h"

#include "kube/apiserver_flags.h"
#include "plugin/run/run_playbook.h"

/* The node kills the browse's processes after LIMIT_S, even if this program is gone. */
enum { LIMIT_S = 12 * 3600, MARGIN_S = 60, HOUR_S = 3600 };

/*
 * One host of each role: --node for the roles that it has, else the first; the same one if
 * possible.
 */
static int pick_hosts(const char *node, const struct discovery *d, bool keep[], struct err *err)
{
	const size_t count = cluster_host_count(&d->cluster);
	size_t first = 0, api = 0;

	while (first < count &&
	       !(node ? text_same(d->hosts[first].node.name, node) : d->hosts[first].has_api))
		first++;
	while (api < count && !d->hosts[api].has_api)
		api++;
	if (api == count)
		return err_set(err, ERR_UNSAFE, "no node has a kube-apiserver manifest");
	if (first == count)
		return err_set(err, ERR_USAGE, "--node=%s: no control-plane node has that name",
			       node);
	if (!d->hosts[first].has_api && !d->hosts[api].no_member)
		return err_set(err, ERR_USAGE, "--node=%s has no API server: take %s", node,
			       d->hosts[api].node.name);
	if (d->hosts[first].no_member && d->hosts[0].has_api)
		return err_set(err, ERR_USAGE, "--node=%s has no member of etcd: take %s", node,
			       d->hosts[0].node.name);
	keep[first] = true;
	keep[api] |= !d->hosts[first].has_api;
	keep[0] |= d->hosts[first].no_member;
	return 0;
}

/* Plans a one-member cluster on one node, and runs the checks there. */
static int prepare_plan(const struct browse *browse, struct certificate *certificate,
			struct playbook *book, struct err *err)
{
	const struct browse_settings *settings = browse->settings;
	struct plan *plan = browse->plan;
	struct discovery *discovery = browse->discovery;
	struct play_drill *drill = arena_alloc(plan->arena, sizeof(*drill));
	unsigned hours = (unsigned)((settings->drill->timeout_ms / 1000 + LIMIT_S) / HOUR_S) + 1;
	bool keep[CLUSTER_MEMBERS_MAX] = { false };

	if (run_playbook_read(plan, "browse", book, err) ||
	    plan_for_browse(settings->drill->plan, settings->node, plan, discovery, err) ||
	    drill_cleanup(settings->drill, discovery, err) ||
	    certificate_make(APISERVER_USER, "127.0.0.1", hours, certificate, err) ||
	    pick_hosts(settings->node, discovery, keep, err))
		return -1;
	discover_keep_nodes(discovery, keep);
	drill->alone = drill->api = true;
	drill->certificate = certificate;
	if (drill_nodes_settle(settings->drill, plan, discovery, drill, LIMIT_S, err))
		return -1;
	browse_trim(plan);
	if (run_playbook_checks(&plan->ctx, discovery, book, err))
		return -1;
	discover_log_warnings(discovery);
	return 0;
}

/* The API server runs now.  From here on `work` decides what a signal means. */
static int call_work(void *arg, struct err *err)
{
	struct browse *browse = arg;
	struct plan *plan = browse->plan;
	struct err died = ERR_INIT;

	browse->port = plan->ctx.drill->port + DRILL_API;
	browse->name = plan->snapshot.name;
	int status = fleet_catch_signals(browse->discovery->fleet, NULL, NULL, err)
			     ? -1
			     : browse->work(browse, err);
	/* if its etcd or API server has crashed, the user only saw that nothing answers */
	if (drill_why_ended(browse_node(browse), &plan->ctx, true, &died) ||
	    (plan->target.other_count &&
	     drill_why_ended(&browse->discovery->hosts[0].node, &plan->ctx, false, &died))) {
		print_warning("%s", died.text);
		if (died.hint[0])
			print_notice("hint: %s", died.hint);
	}
	return status;
}

int browse_run(const struct browse_settings *settings, const char *name, browse_fn *look,
	       browse_fn *work, const void *arg, struct err *err)
{
	scoped(certificate) struct certificate certificate = { .ca = BUF_INIT(1) };
	scoped(discovery) struct discovery discovery = { .needs = NEED_ONE_HOST };
	scoped(plan) struct plan plan = { .arena = NULL };
	struct playbook book;
	struct progress progress;
	struct report unused;
	struct browse browse = { .settings = settings,
				 .work = work,
				 .arg = arg,
				 .plan = &plan,
				 .discovery = &discovery,
				 .certificate = &certificate,
				 .deadline = settings->drill->timeout_ms
						     ? deadline_in(settings->drill->timeout_ms)
						     : 0 };

	if (drill_nodes_check_flags(settings->drill, err) ||
	    plan_open(settings->drill->plan, name, &plan, &discovery, err) ||
	    (look && look(&browse, err)) || prepare_plan(&browse, &certificate, &book, err))
		return -1;
	struct play play = { .playbook = &book,
			     .fleet = discovery.fleet,
			     .deadline = browse.deadline };
	if (!browse.deadline)
		browse.deadline = deadline_in((LIMIT_S - MARGIN_S) * 1000ULL);
	progress_begin(&progress, plan.arena, settings->drill->print->quiet);
	return drill_play_and_undo(&plan, &play, &progress, call_work, &browse, &unused, err);
}

int browse_timed_out(const struct browse *browse, struct err *err)
{
	if (browse->settings->drill->timeout_ms)
		return err_set(err, ERR_TIMEOUT,
			       "the run's --timeout expired: removing everything");
	err_set(err, ERR_TIMEOUT, "a browse ends after %d hours", LIMIT_S / HOUR_S);
	return err_hint(err, "run browse again; --timeout sets a longer limit");
}
