#include "plugin/drill/drill.h"

#include "kube/apiserver_flags.h"
#include "plugin/run/run_playbook.h"

enum { LIMIT_S = 3600, CERTIFICATE_HOURS = 25, LOWEST_PORT = 1024, HIGHEST_PORT = 65535 };

int drill_nodes_check_flags(const struct drill_settings *settings, struct err *err)
{
	const struct pitr_settings *pitr = settings->plan->pitr;
	unsigned members = settings->members ? settings->members : CLUSTER_MEMBERS_MAX;

	if (!settings->local && (settings->members || settings->scratch))
		return err_set(err, ERR_USAGE,
			       "--%s requires --local: a drill on the nodes uses the cluster's "
			       "members and their disks",
			       settings->members ? "members" : "scratch");
	if (settings->local ? settings->plan->etcd != NULL : pitr->etcd && !pitr->at)
		return err_set(err, ERR_USAGE,
			       "--etcd is for the local machine (--local, --at), and --upload-etcd "
			       "for the nodes");
	if (settings->members > CLUSTER_MEMBERS_MAX)
		return err_set(err, ERR_USAGE, "--members=%u: at most %d", settings->members,
			       CLUSTER_MEMBERS_MAX);
	if (settings->port_base < LOWEST_PORT || settings->port_base > HIGHEST_PORT ||
	    settings->port_base + 2 * members - 1 > HIGHEST_PORT)
		return err_set(
			err, ERR_USAGE,
			"--port-base=%u: all ports (two per member) must be between %d and %d",
			settings->port_base, LOWEST_PORT, HIGHEST_PORT);
	return 0;
}

int drill_nodes_settle(const struct drill_settings *settings, struct plan *plan,
		       const struct discovery *discovery, struct play_drill *drill,
		       uint64_t limit_s, struct err *err)
{
	drill->port = settings->port_base;
	drill->limit_s = settings->timeout_ms ? settings->timeout_ms / 1000 + 60 : limit_s;
	drill->etcd = settings->plan->etcd;
	plan->ctx.drill = drill;
	plan->ctx.bump_revision = 0;
	plan->ctx.endpoint_ready = NULL;
	drill->remote_api = drill->api;
	for (size_t i = 0; i < discovery->cluster.count; i++)
		drill->remote_api &= !discovery->hosts[i].has_api;
	return plan_members(plan, discovery, err);
}

static int configure_drill(struct drill *d, struct certificate *certificate, struct err *err)
{
	struct play_drill *drill = arena_alloc(d->plan.arena, sizeof(*drill));

	drill_snapshot_expect(d, &d->plan.ctx, drill);
	drill->api = d->settings->api != CHOICE_FALSE;
	drill->certificate = certificate;
	if (drill->api &&
	    certificate_make(APISERVER_USER, "127.0.0.1", CERTIFICATE_HOURS, certificate, err))
		return -1;
	return drill_nodes_settle(d->settings, &d->plan, &d->discovery, drill, LIMIT_S, err);
}

int drill_nodes(struct drill *d, struct err *err)
{
	struct plan *plan = &d->plan;
	struct discovery *discovery = &d->discovery;
	struct playbook book;
	struct preflight checks;
	scoped(certificate) struct certificate certificate = { .ca = BUF_INIT(1) };

	drill_results_host(plan, "nodes", &d->report);
	plan->ctx.snapshot_path = plan->snapshot.path;
	plan->after.carried = d->snapshot.side_effects;
	if (run_playbook_read(plan, "drill", &book, err) ||
	    preflight_cluster(d->settings->plan, plan, discovery, &checks, err) ||
	    preflight_end(&checks, err) || drill_cleanup(d->settings, discovery, err) ||
	    configure_drill(d, &certificate, err) ||
	    run_playbook_checks(&plan->ctx, discovery, &book, err))
		return -1;
	discover_log_warnings(discovery);
	return drill_play(d, &book, err);
}
