/* status_api: what a cluster must show beyond /readyz before anybody says that it works. */
#include "kube/read_trial.h"
#include "plugin/status/status.h"

enum { ASK_MS = 10 * 1000, RENEWAL_MS = 3000 };

struct asking {
	struct status *status;
	struct kube *clients[CLUSTER_MEMBERS_MAX]; /* an administrator's; NULL: there is none */
};

/* A client with the certificates that the API server has for etcd. */
static struct etcd_client *open_as_apiserver(struct node *node, const struct apiserver *api,
					     const char *url, struct err *err)
{
	const struct member remote = { .client_url = url,
				       .ca_file = api->etcd_ca,
				       .cert_file = api->etcd_cert,
				       .key_file = api->etcd_key };

	return etcd_client_new(node, &remote, deadline_in(ASK_MS), err);
}

/* A host without a member asks one of the others, as its API server does. */
static struct etcd_client *open_etcd(struct node *node, const struct discovery *d, struct err *err)
{
	const struct host *host = &d->hosts[node->index];
	size_t order[CLUSTER_MEMBERS_MAX];

	if (member_serves(host))
		return etcd_client_new(node, &d->cluster.members[node->index], deadline_in(ASK_MS),
				       err);
	if (cluster_running_members(d, order))
		return open_as_apiserver(node, &host->api, d->cluster.members[order[0]].client_url,
					 err);
	err_set(err, ERR_ETCD, "no member answers");
	return NULL;
}

/* Returns an administrator's client, or NULL.  *err says what has failed, in either case. */
static struct kube *make_trials(struct node *node, struct status *s, struct err *err)
{
	const struct apiserver *api = &s->found->hosts[node->index].api;
	struct kube *kube = kube_through_node(node, api, node->address, deadline_in(ASK_MS), err);

	if (!kube || write_trial_with(kube, &s->nodes[node->index].trial, err)) {
		kube_free(kube);
		return NULL;
	}
	scoped(etcd_client) struct etcd_client *etcd = open_etcd(node, s->found, err);
	if (etcd)
		read_trial(kube, api, etcd, err);
	return kube;
}

/* An API server that cannot reach or decrypt its data says only that something has timed out. */
static void explain_unready(struct node *node, struct status *s, struct node_status *own)
{
	const struct apiserver *api = &s->found->hosts[node->index].api;
	struct err why = ERR_INIT;
	struct etcd_status status;

	if (own->api_err.cause == CAUSE_BEHIND)
		kube_free(make_trials(node, s, &why));
	if (why.code == ERR_ALARM && why.cause == CAUSE_UNREADABLE)
		own->trial_err = why;
	if (!api->etcd_cert || !api->etcd_servers || strchr(api->etcd_servers, ','))
		return;
	scoped(etcd_client) struct etcd_client *etcd =
		open_as_apiserver(node, api, api->etcd_servers, &why);
	if (!etcd || !etcd_status(etcd, deadline_in(ASK_MS), &status, &why))
		return;
	err_set(&own->trial_err, ERR_ALARM, "its flags do not lead to etcd: %s", why.text);
	err_hint(&own->trial_err, "on that node, check --etcd-servers and the three --etcd-*file "
				  "flags in " MANIFESTS "/kube-apiserver.yaml");
}

static int try_apiserver(struct node *node, void *arg, struct err *unused)
{
	struct asking *a = arg;
	const enum member_state state = member_state(&a->status->found->hosts[node->index]);
	struct node_status *own = &a->status->nodes[node->index];

	(void)unused;
	if (own->has_api_role && !own->api_err.code && state != MEMBER_EMPTIED)
		a->clients[node->index] = make_trials(node, a->status, &own->trial_err);
	else if (own->has_api_role && state == MEMBER_SERVES)
		explain_unready(node, a->status, own);
	return 0;
}

/* The holder's clock may be off, so a Lease that looks old is read a second time. */
static int read_lease(struct status *s, struct kube *kube, size_t controller, struct err *err)
{
	const char *path = arena_printf(
		s->arena, "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/%s",
		api_pods[controller + 1]);
	const char *earlier = NULL;

	for (;;) {
		const struct tree *lease = kube_get(kube, s->arena, path, deadline_in(ASK_MS), err);
		const struct tree *spec = tree_get(lease, "spec");
		const char *renewed = tree_string(spec, "renewTime");
		const uint64_t now =
			now_unix() + (uint64_t)s->nodes[kube->node->index].layers.clock_ahead;
		uint64_t time = 0;
		if (!lease && err->cause != CAUSE_MISSING)
			return -1;
		if (!renewed || parse_time(arena_printf(s->arena, "%.19sZ", renewed), &time)) {
			s->idle_leases[controller] = "nobody has taken its Lease";
			return 0;
		}
		if ((earlier && !text_same(earlier, renewed)) ||
		    (now > time ? now - time : time - now) <=
			    tree_number(spec, "leaseDurationSeconds")) {
			s->leases_renewed++;
			return 0;
		}
		if (earlier) {
			s->idle_leases[controller] = arena_printf(
				s->arena, "its Lease was last renewed at %s", TIME_TEXT(time));
			return 0;
		}
		earlier = renewed;
		if (probe_pause(kube->node, RENEWAL_MS, err))
			return -1;
	}
}

static void ask_controller(struct status *s, struct kube *kube, size_t controller)
{
	const char *name = api_pods[controller + 1];
	bool has_manifest = false, has_lease = false;
	struct err err = ERR_INIT;

	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++) {
		has_manifest |= s->nodes[i].layers.controllers[controller].has_manifest;
		has_lease |= s->nodes[i].layers.controllers[controller].has_lease;
	}
	if (!has_manifest)
		status_note_unchecked(s, "%s, of which no manifest was found", name);
	else if (has_lease && read_lease(s, kube, controller, &err))
		status_note_unchecked(s, "the Lease of %s: %s", name, err.text);
}

/* --nodes may call a host by another name than its Node has, so each of its names counts. */
static bool is_row_of(const struct tree *name, const struct discovery *d, size_t host)
{
	const struct host *h = &d->hosts[host];

	for (const struct tree *cell = name; cell; cell = cell->next)
		if (cell->text && (text_same(cell->text, h->node.address) ||
				   text_same(cell->text, h->api.advertise_address)))
			return true;
	return text_same(name->text, h->node.name) ||
	       (host < d->cluster.count && text_same(name->text, d->cluster.members[host].name));
}

/* The cells of a row begin with the Node's name, its status and its roles. */
static void note_node(struct status *s, const struct tree *name)
{
	const struct tree *state = name ? name->next : NULL;
	const char *roles = state ? tree_text(state->next) : NULL;

	if (!roles || !state->text)
		return;
	const bool is_ready = strncmp(state->text, "Ready", strlen("Ready")) == 0;
	bool is_worker = !strstr(roles, "control-plane");
	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++) {
		if (!s->nodes[i].has_api_role || !is_row_of(name, s->found, i))
			continue;
		is_worker = false;
		if (text_same(s->nodes[i].node_state, "missing") || is_ready)
			s->nodes[i].node_state = is_ready ? "Ready" : "NotReady";
	}
	s->workers += is_worker;
	s->workers_ready += is_worker && is_ready;
}

/* Thousands of whole Nodes would be too large an answer, so this asks for kubectl's table. */
static void ask_nodes(struct status *s, struct kube *kube)
{
	static const struct kube_request as_table = {
		.accept = "application/json;as=Table;g=meta.k8s.io;v=v1"
	};
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	const struct tree *table = kube_send(kube, arena, "/api/v1/nodes?includeObject=None",
					     &as_table, deadline_in(ASK_MS), &err);

	if (!table)
		status_note_unchecked(s, "the Nodes: %s", err.text);
	for (size_t i = 0; table && i < cluster_host_count(&s->found->cluster); i++)
		if (s->nodes[i].has_api_role && s->nodes[i].layers.knows_kubelet)
			s->nodes[i].node_state = "missing";
	for (const struct tree *row = tree_first(table, "rows"); row; row = row->next)
		note_node(s, tree_first(row, "cells"));
}

static int ask_cluster(struct node *node, void *arg, struct err *err)
{
	const struct asking *a = arg;

	(void)err;
	for (size_t i = 0; i < CONTROLLERS; i++)
		ask_controller(a->status, a->clients[node->index], i);
	ask_nodes(a->status, a->clients[node->index]);
	return 0;
}

void status_ask_api(struct status *s)
{
	const struct discovery *d = s->found;
	struct asking a = { .status = s };
	bool has_asked = false;

	fleet_run(d->fleet, try_apiserver, &a, NULL, NO_ERR);
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct node_status *n = &s->nodes[i];
		const char *name = d->hosts[i].node.name;
		if (n->layers_err.code)
			status_note_unchecked(s, "the disk and the services of %s: %s", name,
					      n->layers_err.text);
		else if (d->hosts[i].has_api && !n->layers.knows_kubelet)
			status_note_unchecked(s, "kubelet on %s, for systemd does not answer",
					      name);
		if (n->trial_err.code && n->trial_err.code != ERR_ALARM)
			status_note_unchecked(s, "whether the API server on %s %s: %s", name,
					      a.clients[i] ? "agrees with etcd" : "takes writes",
					      n->trial_err.text);
		if (!a.clients[i])
			continue;
		if (!s->trial.refused.code)
			s->trial = n->trial;
		has_asked = has_asked || !fleet_run_on(d->fleet, i, ask_cluster, &a, NO_ERR);
		kube_free(a.clients[i]);
	}
}

const char *status_describe_checks(const struct status *s)
{
	const size_t members = s->found->cluster.count;
	bool all_accept = true;

	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++)
		all_accept &= !s->nodes[i].has_api_role || s->nodes[i].trial.accepted;
	return arena_printf(
		s->arena,
		"%s, each API server %s a trial write and agrees with etcd, the controllers %s, "
		"each control plane's kubelet runs and its Node is Ready, and %s",
		members > 1
			? arena_printf(s->arena, "etcd's %zu members have the same data", members)
			: "etcd's only member serves",
		all_accept ? "takes" : "applies your policy to",
		s->leases_renewed == CONTROLLERS ? "renew their Leases" : "run",
		s->workers ? arena_printf(s->arena, "%zu of %zu workers are Ready",
					  s->workers_ready, s->workers)
			   : "there are no workers");
}
