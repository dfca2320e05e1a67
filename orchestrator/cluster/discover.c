/*
 * This file asks the members.  discover_nodes.c says where to look; discover_roles.c reads the
 * hosts; discover_checks.c compares the answers.
 */
#include "cluster/discover.h"

#include "base/format.h"
#include "cluster/cluster_uid.h"
#include "cluster/discover_parts.h"
#include "cluster/etcd_versions.h"
#include "cluster/fingerprints.h"
#include "cluster/member_state.h"
#include "etcd/etcd_names.h"
#include "kube/kube_api.h"
#include "node/node_local.h"

enum { MEMBER_MS = 5 * 1000, AGAIN_MS = 1000 };

/* Shared by the workers.  Each writes only to the array slots of its own node. */
struct survey {
	struct discovery *d;
	uint64_t end;                                    /* of --timeout */
	const char *prefix;                              /* see discover_known_prefix() */
	struct etcd_members *lists[CLUSTER_MEMBERS_MAX]; /* NULL: that member sent none */
};

void discover_set_no_answer(struct host *found, const struct err *err)
{
	snprintf(found->why_no_answer, sizeof(found->why_no_answer), "%.250s", err->text);
	found->answers = false;
	found->status = (struct etcd_status){ .leader = 0 };
	found->role = NULL;
	found->silent = discover_is_unreachable(err);
	found->not_asked = err->code != ERR_ETCD && !found->silent;
}

static void set_status(struct host *found, const struct etcd_status *status)
{
	const char *error = status->errors[0] ? status->errors : status->leader ? "" : "no leader";

	found->answers = true;
	found->status = *status;
	found->cluster_id = status->cluster_id;
	found->role = status->learner                       ? "learner"
		      : status->leader == status->member_id ? "leader"
							    : "follower";
	snprintf(found->reported_problem, sizeof(found->reported_problem), "%.120s", error);
}

/* Never fails: a member that does not answer may be the very reason for a restore. */
static int query_member(struct node *node, void *arg, struct err *err)
{
	struct survey *survey = arg;
	struct host *found = &survey->d->hosts[node->index];
	struct arena *arena = found->arena;
	const struct member *m = &survey->d->cluster.members[node->index];
	uint64_t deadline = deadline_sooner(survey->end, MEMBER_MS);
	struct etcd_status status;

	if (found->no_member || !m->name || found->why_no_answer[0])
		return 0;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(node, m, deadline, err);
	if (!client) {
		discover_set_no_answer(found, err);
		return 0;
	}
	const char *ca = etcd_client_ca_fingerprint(client);
	found->ca_fingerprint = *ca ? arena_printf(arena, "%.64s", ca) : NULL;
	found->ca_bundle = *ca ? arena_strdup(arena, ca) : NULL;
	if (!etcd_status(client, deadline, &status, err)) {
		set_status(found, &status);
	} else {
		log_at(2, "%s: %s", node->name, err->text);
		discover_set_no_answer(found, err);
		found->refused_by_auth = etcd_refused_by_auth(err);
		if (!found->refused_by_auth)
			return 0;
	}
	struct etcd_members *list = arena_alloc(arena, sizeof(*list));
	if (!etcd_members(client, deadline, list, err)) {
		survey->lists[node->index] = list;
		found->sent_member_list = true;
		found->cluster_id = list->cluster_id;
	}
	if (found->answers && m->by_kubeadm && survey->prefix &&
	    cluster_ask_emptied(client, survey->prefix, deadline_in(MEMBER_MS), &found->emptied,
				err))
		log_at(1, "%s: cannot look for kubeadm-config: %s", node->name, err->text);
	return 0;
}

/* Takes each cluster-wide fact from the first node that reports it. */
static void set_cluster_info(struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct host *found = &d->hosts[i];
		if (found->answers)
			d->cluster.members[i].version =
				arena_strdup(d->arena, found->status.version);
		if (found->answers && !d->cluster.id) /* see also prefer_serving_id() */
			d->cluster.id = found->cluster_id;
		if (found->has_api && !d->cluster.kubernetes_version)
			d->cluster.kubernetes_version = found->api.version;
		if (!d->cluster.ca_fingerprint)
			d->cluster.ca_fingerprint = arena_strdup(d->arena, found->ca_fingerprint);
	}
}

/* The first member that answers may have started empty, or be left over from before a restore. */
static void prefer_serving_id(struct discovery *d)
{
	size_t hosts[CLUSTER_MEMBERS_MAX];

	if (cluster_order_members(d, hosts) && d->hosts[hosts[0]].answers)
		d->cluster.id = d->hosts[hosts[0]].cluster_id;
}

/* For nodes that could not be read, falls back to their etcd pods in the API. */
static void use_etcd_pods(struct discovery *d, const struct cluster *pods)
{
	for (size_t i = 0; i < d->cluster.count; i++) {
		struct member *m = &d->cluster.members[i];
		if (m->name)
			continue;
		if (pods->members[i].pod)
			*m = pods->members[i];
		m->node = d->hosts[i].node.name;
		m->address = d->hosts[i].node.address;
	}
}

static void compare_answers(struct discovery *d, const struct survey *survey,
			    const struct cluster *pods)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		struct host *found = &d->hosts[i];
		if (found->read && pods->members[i].pod && !found->why_no_answer[0])
			discover_compare_pod(d, &d->cluster.members[i], &pods->members[i]);
		if (found->unfinished_run)
			discover_warn(d,
				      "%s: an unfinished run has stopped its API server or etcd; "
				      "see: kubectl etcd-backup resume",
				      d->hosts[i].node.name);
		if (found->sent_member_list) {
			discover_match_list(d, survey->lists[i]);
			found->listed_voters = discover_voters(d->arena, survey->lists[i]);
			discover_compare_list(d, survey->lists[i], d->hosts[i].node.name);
		}
	}
	discover_compare_ca(d);
	discover_compare_count(d);
}

static void close_nodes(struct discovery *d)
{
	fleet_free(d->fleet);
	d->fleet = NULL;
	for (size_t i = 0; i < d->node_count; i++)
		node_ssh_release(&d->hosts[i].node);
	d->node_count = 0;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		arena_free(d->hosts[i].arena);
		d->hosts[i].arena = NULL;
	}
}

void discover_open_fleet(struct discovery *d, size_t count)
{
	d->fleet = fleet_new(NULL, 0);
	for (size_t i = 0; i < count; i++)
		fleet_add(d->fleet, &d->hosts[i].node);
}

void discover_assume_host(struct discovery *d, size_t host, struct host expected)
{
	expected.node = d->hosts[host].node;
	expected.arena = d->hosts[host].arena;
	d->hosts[host] = expected;
}

/* Sets up the nodes in `where`, discarding the results of any previous pass. */
static void reset_nodes(struct discovery *d, const struct cluster *where)
{
	close_nodes(d);
	memset(d->hosts, 0, sizeof(d->hosts));
	d->cluster = (struct cluster){ .arena = d->arena,
				       .name = d->cluster.name,
				       .count = where->count };
	d->node_with_other_ca = d->unlisted_member = NULL;
	d->missing_count = 0;
	d->listed_count = 0;
	d->warning_count = d->warnings_before_login;
	for (size_t i = 0; i < where->count; i++) {
		d->hosts[i].arena = arena_new();
		if (d->no_ssh)
			node_local_init(&d->hosts[i].node, where->members[i].node);
		else
			node_ssh_init(&d->hosts[i].node, where->members[i].node,
				      where->members[i].address, &d->ssh);
		d->hosts[i].node.address = where->members[i].address;
		d->hosts[i].node.direct |= d->direct;
		d->cluster.members[i].pod = where->members[i].pod;
		d->cluster.members[i].image_id = where->members[i].image_id;
	}
	d->node_count = where->count;
	discover_open_fleet(d, where->count);
}

/* Reads the hosts; and again with those that the API servers name, if any were not among them. */
static int read_hosts(const struct discover_settings *settings, const struct metadata *inventory,
		      struct discovery *d, struct cluster *where, struct cluster *pods,
		      uint64_t end, struct err *err)
{
	const struct cluster *before = inventory ? &inventory->cluster : NULL;

	do {
		*pods = *where;
		for (size_t i = 0; i < where->other_count; i++)
			pods->members[pods->count++] =
				(struct member){ .node = where->others[i].name,
						 .address = where->others[i].address };
		reset_nodes(d, pods);
		if (d->no_ssh)
			return discover_direct_read(settings, d, where, err);
		if (discover_roles(d, before, where->count, pods, end, err))
			return -1;
	} while (discover_add_etcd_hosts(settings->without, before, d, where));
	return 0;
}

static int survey_nodes(const struct discover_settings *settings, const struct metadata *inventory,
			struct discovery *d, struct cluster *where, uint64_t end, struct err *err)
{
	struct survey survey = { .d = d, .end = end };

	struct cluster pods;

	if (read_hosts(settings, inventory, d, where, &pods, end, err))
		return -1;
	survey.prefix = discover_known_prefix(d);
	fleet_run(d->fleet, query_member, &survey, NULL, NO_ERR);
	set_cluster_info(d);
	if (etcd_versions_check_supported(d, err))
		return -1;
	use_etcd_pods(d, &pods);
	compare_answers(d, &survey, &pods);
	prefer_serving_id(d);
	/* without SSH nothing is stopped, and the members are what etcd itself lists */
	return d->no_ssh ? 0 : discover_check_servers(settings->without, d, err);
}

/* If the error is that a node is down: adds the flags that leave this node out.  Returns -1. */
static int hint_if_down(const struct discover_settings *settings, const struct discovery *d,
			struct err *err)
{
	const bool without = settings->without->offered;

	if (!discover_is_unreachable(err) || (d->named_nodes && !without))
		return -1;
	if (settings->warns_of_restore)
		return err_hint(
			err, "a restore needs every node.  If most nodes work, do not "
			     "restore.  If most are gone for good, leave them out of --nodes and "
			     "add --without MEMBER.  See: kubectl etcd-backup help disaster");
	if (d->named_nodes)
		return err_hint(err, "bring the node back; if it will never return, leave it out "
				     "of --nodes and add --without MEMBER");
	return err_hint(err, "if the node is down, name the others: --nodes name=address,...%s",
			without ? "; if it will never return, add --without MEMBER" : "");
}

/* Whether the nodes have the kubeconfig's CA.  CHOICE_DEFAULT if either CA is unknown. */
static enum choice has_ca_of(const struct kube *kube, struct discovery *d, const char **found,
			     char wanted[FINGERPRINTS_SIZE])
{
	const struct buf *ca = kube ? &kube->config.ca : NULL;

	if (!ca || certificate_fingerprints(buf_str(ca), ca->len, wanted))
		return CHOICE_DEFAULT;
	*found = pki_fingerprints_cluster_ca(d);
	if (!*found)
		return CHOICE_DEFAULT;
	return certificate_fingerprints_share(*found, wanted) ? CHOICE_TRUE : CHOICE_FALSE;
}

/*
 * Nodes taken from a metadata file or journal may belong to a different cluster with the same name.
 */
static int check_earlier_nodes(const struct discover_settings *settings, struct discovery *d,
			       struct err *err)
{
	char wanted[FINGERPRINTS_SIZE];
	const char *found;
	scoped(kube) struct kube *kube = kube_new(settings->kube, NO_ERR);

	if (has_ca_of(kube, d, &found, wanted) != CHOICE_FALSE)
		return 0;
	if (pki_fingerprints_were_recreated(d, wanted))
		return d->allow_other_ca ? 0 : pki_fingerprints_refuse_recreated(err);
	err_set(err, ERR_UNSAFE,
		"these nodes do not belong to the kubeconfig's cluster \"%s\": their CA is "
		"%.16s..., but the kubeconfig has %.16s...",
		kube->config.cluster, found, wanted);
	return err_hint(err, "check --context; to use these nodes anyway: --nodes %s",
			cluster_hosts_text(&d->cluster, 0, d->arena));
}

/*
 * With --nodes, uses the kubeconfig's cluster name if the CA matches, so that a cluster has the
 * same name with and without --nodes.
 */
static void use_kubeconfig_name(const struct discover_settings *settings, struct discovery *d)
{
	char theirs[FINGERPRINTS_SIZE];
	const char *ours;
	scoped(kube) struct kube *kube = kube_new(settings->kube, NO_ERR);

	if (kube && (node_ssh_is_local(d->hosts[0].node.address, &d->ssh) ||
		     has_ca_of(kube, d, &ours, theirs) == CHOICE_TRUE))
		d->cluster.name = arena_strdup(d->arena, kube->config.cluster);
}

bool discover_fits_kubeconfig(const struct kube_settings *settings, struct discovery *d)
{
	char theirs[FINGERPRINTS_SIZE];
	const char *ours;
	scoped(kube) struct kube *kube = kube_new(settings, NO_ERR);

	return has_ca_of(kube, d, &ours, theirs) == CHOICE_TRUE;
}

int discover(const struct discover_settings *settings, const struct metadata *inventory,
	     struct discovery *d, struct err *err)
{
	uint64_t end = settings->timeout_ms ? deadline_in(settings->timeout_ms) : UINT64_MAX;
	struct cluster where = { 0 };

	*d = (struct discovery){ .arena = arena_new(),
				 .needs = d->needs,
				 .allow_other_ca = d->allow_other_ca,
				 .use_earlier_nodes = d->use_earlier_nodes,
				 .named_nodes_only = d->named_nodes_only,
				 .direct = d->direct,
				 .named_nodes = d->named_nodes ? d->named_nodes : settings->nodes,
				 .ssh = *settings->ssh,
				 .no_ssh = discover_is_direct(settings) };
	d->cluster.arena = d->arena;
	d->ssh.includes_local = !d->no_ssh && discover_means_local(settings);
	int failed = d->no_ssh ? discover_direct(settings, d, &where, err)
			       : discover_nodes(settings, inventory, d, &where, err);
	const bool unnamed = d->named_nodes && !d->cluster.name && !inventory;
	if (!d->cluster.name)
		d->cluster.name =
			arena_strdup(d->arena, inventory ? inventory->cluster.name : "kubernetes");
	d->warnings_before_login = d->warning_count;
	if (failed)
		return -1;
	/* etcd may list a member that has no pod in the API: add its node and repeat. */
	do {
		if (!survey_nodes(settings, inventory, d, &where, end, err))
			continue;
		if (d->etcd_hosts && (err->code == ERR_SSH || err->code == ERR_HOSTKEY ||
				      discover_is_unreachable(err)))
			log_notice("The API servers' --etcd-servers name %s.  To log in there by "
				   "other addresses, name all hosts in --nodes.  Without SSH "
				   "there, only this works: save --direct --endpoints URL "
				   "--cacert FILE --cert FILE --key FILE",
				   d->etcd_hosts);
		return hint_if_down(settings, d, err);
	} while (discover_nodes_missing(settings, d, &where));
	if ((d->earlier_nodes && check_earlier_nodes(settings, d, err)) ||
	    known_cluster_check(settings->known, d, err))
		return -1;
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		hint_if_down(settings, d, &d->hosts[i].read_error);
	if (unnamed)
		use_kubeconfig_name(settings, d);
	return 0;
}

void discover_refresh(struct discovery *d)
{
	struct survey survey = { .d = d, .end = UINT64_MAX, .prefix = discover_known_prefix(d) };

	fleet_run(d->fleet, query_member, &survey, NULL, NO_ERR);
}

int discover_blank(const struct discover_settings *settings, struct discovery *d, struct err *err)
{
	struct cluster where = { .count = 0 };

	*d = (struct discovery){ .arena = arena_new(),
				 .named_nodes = settings->nodes,
				 .blank = true,
				 .ssh = *settings->ssh };
	if (discover_parse_nodes(settings->nodes, d->arena, &where, err))
		return -1;
	reset_nodes(d, &where);
	memcpy(d->cluster.members, where.members, sizeof(where.members));
	return 0;
}

void discovery_release(struct discovery *d)
{
	if (!d->arena)
		return;
	close_nodes(d);
	arena_free(d->arena);
	d->arena = NULL;
}

const char *discover_key_prefix(const struct discovery *d)
{
	const char *given = NULL;

	for (size_t i = 0; i < cluster_host_count(&d->cluster) && !given; i++)
		given = d->hosts[i].api.etcd_prefix;
	return kube_key_prefix(d->arena, given);
}

const char *discover_known_prefix(const struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (d->hosts[i].has_api)
			return discover_key_prefix(d);
	return NULL;
}

bool discover_is_down(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct host *found = &d->hosts[i];
		if (!found->read || (found->answers ? found->status.leader != 0 : !found->silent))
			return false;
	}
	return d->cluster.count > 0;
}

static int expect_no_leader(struct node *node, void *arg, struct err *err)
{
	const struct member *member = cluster_host(arg, node->index).member;
	const uint64_t deadline = deadline_in(AGAIN_MS);
	struct etcd_status status;
	scoped(etcd_client) struct etcd_client *client =
		member ? etcd_client_new(node, member, deadline, NO_ERR) : NULL;

	if (client && !etcd_status(client, deadline, &status, NO_ERR) && status.leader)
		return err_set(err, ERR_ETCD, "it has a leader again");
	return 0;
}

bool discover_is_still_down(const struct discovery *d)
{
	struct cluster cluster = d->cluster;

	return discover_is_down(d) &&
	       !fleet_run(d->fleet, expect_no_leader, &cluster, NULL, NO_ERR);
}

uint64_t discover_newest_revision(const struct discovery *d)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].answers && d->hosts[i].status.revision > newest)
			newest = d->hosts[i].status.revision;
	return newest;
}

void discover_warn(struct discovery *d, const char *fmt, ...)
{
	char text[1024];

	FORMAT_ARGUMENTS(text, fmt);
	for (size_t i = 0; i < d->warning_count; i++)
		if (strcmp(d->warnings[i], text) == 0)
			return;
	if (d->warning_count < WARNINGS_MAX)
		d->warnings[d->warning_count++] = arena_strdup(d->arena, text);
}

void discover_log_warnings(const struct discovery *d)
{
	for (size_t i = 0; i < d->warning_count; i++)
		log_warning("%s", d->warnings[i]);
}

bool discover_has_member_list(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].sent_member_list)
			return true;
	return false;
}

const char *discover_missing_names(const struct discovery *d)
{
	const char *names = NULL;

	for (size_t i = 0; i < d->missing_count; i++)
		names = arena_join_list(d->arena, names, ", ", d->missing[i].name);
	return names;
}

bool discover_is_unreachable(const struct err *err)
{
	return err->cause == CAUSE_UNREACHABLE || err->cause == CAUSE_NO_ANSWER;
}
