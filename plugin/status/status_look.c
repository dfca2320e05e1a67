/* status_look: the order in which `status` and `recover` look at a cluster. */
#include "base/log.h"
#include "base/mem.h"
#include "base/tree.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/fingerprints.h"
#include "cluster/member_hashes.h"
#include "kube/kube_api.h"
#include "pitr/wal_archive.h"
#include "plugin/cli/output.h"
#include "plugin/status/status.h"
#include "store/clusters.h"
#include "store/signers.h"
#include "store/store_options.h"

enum { REQUEST_MS = 10 * 1000, GLANCE_MS = 500, ENDPOINT_MS = 5 * 1000, ELECTION_MS = 3 * 1000 };

/* Monitors run `status` every minute, so it reads no larger database than this as a whole. */
static const uint64_t SMALL_DATABASE = 256 << 20;

#define OUR_LABEL "?labelSelector=app.kubernetes.io%2Fname%3Detcd-backup"

static const struct tree *list_items(struct kube *kube, struct arena *arena, const char *path,
				     struct err *err)
{
	return tree_get(kube_get(kube, arena, path, deadline_in(REQUEST_MS), err), "items");
}

/* Sets s->cronjobs, s->job_pods and s->archives, unless the user may not list them. */
static void read_cronjobs(const struct kube_settings *settings, struct status *s)
{
	struct arena *arena = s->arena;
	struct tree *out = tree_list(arena);
	struct err err = ERR_INIT;
	scoped(kube) struct kube *kube = kube_new(settings, &err);
	const struct tree *items =
		kube ? list_items(kube, arena, "/api/v1/configmaps" OUR_LABEL, &err) : NULL;

	if (items && items->first)
		s->job_pods = list_items(kube, arena, "/api/v1/pods" OUR_LABEL, &err);
	if (items)
		s->archives = list_items(kube, arena,
					 "/apis/apps/v1/deployments" OUR_LABEL "-archive", &err);
	if (err.code)
		log_at(1, "cannot read the status of the CronJobs: %s", err.text);
	for (const struct tree *at = items ? items->first : NULL; at; at = at->next) {
		const struct tree *metadata = tree_get(at, "metadata");
		struct tree *job = tree_map(arena);
		tree_set_string(arena, job, "cronjob",
				arena_printf(arena, "%s/%s", tree_string(metadata, "namespace"),
					     tree_string(metadata, "name")));
		for (const struct tree *value = tree_first(at, "data"); value; value = value->next)
			tree_set_string(arena, job, value->key, tree_text(value));
		tree_add(out, job);
	}
	s->cronjobs = out;
}

static bool are_all_blank(const struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++)
		if (d->hosts[i].read_error.cause != CAUSE_BLANK)
			return false;
	return true;
}

/* The cluster as the metadata of a snapshot would describe it now. */
static struct metadata describe_cluster(struct discovery *d, const struct known_cluster *known,
					const struct catalog *catalog)
{
	struct metadata own = { .cluster = d->cluster,
				.cluster_uid = cluster_uid(d, cluster_is_emptied(d)) };

	for (size_t i = 0; i < own.cluster.count; i++)
		if (d->hosts[i].node.host_key && d->hosts[i].node.host_key[0])
			own.cluster.members[i].host_key = d->hosts[i].node.host_key;
	clusters_recognise(&own, catalog);
	if (!own.cluster_uid && are_all_blank(d))
		clusters_assume(&own, known ? known->etcd_ca : NULL, catalog);
	pki_fingerprints_now(d, own.fingerprints);
	return own;
}

static void survey_files(struct status *s, const struct catalog *catalog)
{
	pki_survey(s->found, catalog, s->files);
	for (size_t i = 0; i < cluster_host_count(&s->found->cluster) && !s->backup.lost_key; i++)
		s->backup.lost_key = catalog ? s->files[i].lost_key : NULL;
}

static bool has_failed_member(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].read && !d->hosts[i].status.leader)
			return true;
	return false;
}

/* The names of the segments tell that, so no key is needed. */
static int read_archive_end(struct store *store, struct status *s, struct err *err)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };

	if (wal_archive_list(store, &archive, err))
		return -1;
	for (size_t i = 0; i < s->found->cluster.count; i++)
		s->nodes[i].archived =
			wal_archive_range(&archive, s->found->hosts[i].cluster_id, 0, UINT64_MAX)
				.last;
	return 0;
}

/* An unreadable store becomes an alarm. */
static int read_store(const struct status_settings *settings, struct discovery *d,
		      struct catalog *catalog, struct status *s, struct err *err)
{
	scoped(store) struct store *store = NULL;
	const int unopened = store_options_open(settings->store, s->backup.url, -1, &store, err);

	if (unopened && settings->needs_store)
		return -1;
	if (unopened || catalog_read(store, catalog, err) ||
	    (has_failed_member(d) && read_archive_end(store, s, err))) {
		s->backup.error = arena_strdup(s->arena, err->text);
		*err = ERR_INIT;
		return 0;
	}
	signers_distrust(catalog, pki_fingerprints_etcd_cas(d), false);
	struct err no_wal = ERR_INIT;
	const bool is_listed = !wal_archive_mark(store, catalog, &no_wal);
	struct metadata own = describe_cluster(d, settings->discover->known, catalog);
	status_find_backup(&own, cluster_is_emptied(d), catalog, &s->backup);
	const char *uid = own.cluster_uid;
	if (s->backup.newest && (!uid || s->backup.replaced))
		uid = s->backup.newest->metadata.cluster_uid;
	if (!is_listed || wal_state_read(store, uid, &s->backup.wal_state, &no_wal))
		s->backup.wal_error = arena_strdup(s->arena, no_wal.text);
	status_find_span(s, catalog);
	survey_files(s, catalog);
	status_find_rebuild(s->arena, &own, catalog, &s->backup);
	if (s->backup.unreadable)
		print_warning(
			"%zu metadata files in %s cannot be read; some may belong to this cluster",
			s->backup.unreadable, s->backup.url);
	if (s->backup.report_unreadable)
		print_warning("cannot tell whether %s was drilled: %s",
			      s->backup.report_unreadable->name,
			      s->backup.report_unreadable->report_error);
	return 0;
}

/*
 * Asks for what the discovery needs, with the user's kubeconfig.  One that cannot be read is no
 * fault.
 */
static int ask_endpoint(const struct kube_settings *settings, uint64_t patience_ms, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(kube) struct kube *kube = kube_new(settings, NO_ERR);

	return !kube || kube_pods(kube, arena, "component=etcd", deadline_in(patience_ms), err)
		       ? 0
		       : -1;
}

static int discover_on(const struct discover_settings *settings, const char *nodes,
		       struct discovery *d, struct err *err)
{
	*d = (struct discovery){ .needs = NEED_NOTHING,
				 .allow_other_ca = true,
				 .use_earlier_nodes = true,
				 .named_nodes = nodes };
	return discover(settings, NULL, d, err);
}

/*
 * An API server hangs without its member, and waiting for it would take longer than all the rest.
 * So if the API hesitates or fails, the profile's nodes are asked first: a load balancer may lead
 * the next request to a server that hangs.  False: they have not shown the cause.
 */
static bool find_cause_of_hang(const struct discover_settings *settings, struct arena *arena,
			       struct discovery *d)
{
	const struct known_cluster *known = settings->known;
	struct err err = ERR_INIT;

	if (!known || !known->nodes || !ask_endpoint(settings->kube, GLANCE_MS, &err) ||
	    err.cause == CAUSE_DENIED)
		return false;
	struct cluster nodes = *known->nodes;
	known_cluster_pin(known, &nodes);
	if (!discover_on(settings, cluster_hosts_text(&nodes, 0, arena), d, &err) &&
	    has_failed_member(d))
		return true;
	discovery_release(d);
	return false;
}

/* -1: we could look at no host.  Prints the errors of all but the last, which is *err. */
static int check_any_host(const struct discovery *d, struct err *err)
{
	const size_t count = cluster_host_count(&d->cluster);
	size_t unreachable = 0;

	for (const struct host *f = d->hosts; f < d->hosts + count; f++)
		if (!f->read_error.code || f->reached)
			return 0;
	for (size_t i = 0; i < count; i++) {
		if (i)
			print_error(err);
		*err = d->hosts[i].read_error;
		err_in(err, "%s", d->hosts[i].node.name);
		if (discover_is_unreachable(err)) {
			err->hint[0] = '\0'; /* it says to go on with the other nodes */
			unreachable++;
		}
	}
	if (unreachable < count)
		return -1;
	return err_hint(err, "no node answers: switch them on, or repair the network.  If all are "
			     "gone for good, name blank hosts: kubectl etcd-backup recover --nodes "
			     "NAME=ADDRESS,...");
}

static int read_with_quorum(struct node *node, void *arg, struct err *err)
{
	const struct discovery *d = arg;
	const uint64_t deadline = deadline_in(ELECTION_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &d->cluster.members[node->index], deadline, err);
	uint64_t revision;

	return client ? etcd_linearizable_revision(client, deadline, &revision, err) : -1;
}

/*
 * A member still names its leader for a second or two after the quorum is lost.  So a minority must
 * prove the quorum by a read.
 */
static void confirm_leader(struct discovery *d)
{
	size_t count = 0, last = 0;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].status.leader && !d->hosts[i].status.learner) {
			count++;
			last = i;
		}
	if (count && 2 * count <= d->cluster.count + d->left_out.count &&
	    fleet_run_on(d->fleet, last, read_with_quorum, d, NO_ERR))
		discover_refresh(d);
}

bool status_has_ready_apiserver(const struct status *s)
{
	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++)
		if (s->nodes[i].has_api_role && !s->nodes[i].api_err.code)
			return true;
	return false;
}

/*
 * A user who is denied may never have had more rights.  It is an administrator if it is in
 * kubeadm's group, or may not even ask that: every user may, as long as the default bindings exist.
 */
static bool may_be_administrator(const struct kube_settings *settings)
{
	static const struct kube_request review = {
		.method = "POST",
		.type = "application/json",
		.body = "{\"apiVersion\":\"authentication.k8s.io/"
			"v1\",\"kind\":\"SelfSubjectReview\"}"
	};
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	scoped(kube) struct kube *kube = kube_new(settings, &err);
	const struct tree *self =
		kube ? kube_send(kube, arena, "/apis/authentication.k8s.io/v1/selfsubjectreviews",
				 &review, deadline_in(ENDPOINT_MS), &err)
		     : NULL;

	const struct tree *groups = tree_at(self, "status", "userInfo", "groups", NULL);
	return tree_find(groups, NULL, "kubeadm:cluster-admins") || err.cause == CAUSE_DENIED;
}

/*
 * With --nodes the endpoint may be out of the user's reach on purpose.  Then only a denial counts.
 */
static void look_at_endpoint(const struct discover_settings *settings, struct status_look *look)
{
	struct status *s = &look->status;

	if (look->found.api_answered || !status_has_ready_apiserver(s) ||
	    !discover_fits_kubeconfig(settings->kube, &look->found))
		return;
	ask_endpoint(settings->kube, settings->nodes ? 2 * GLANCE_MS : ENDPOINT_MS,
		     &s->endpoint_err);
	const bool is_denied = s->endpoint_err.cause == CAUSE_DENIED;
	s->is_denied = is_denied && may_be_administrator(settings->kube);
	if (settings->nodes && s->endpoint_err.code && !is_denied)
		s->endpoint_note = arena_printf(
			s->arena,
			"your kubeconfig did not reach the API, which is no alarm with --nodes: %s",
			s->endpoint_err.text);
	if (settings->nodes || is_denied)
		s->endpoint_err = ERR_INIT;
}

static bool is_too_costly(const struct status_settings *settings, const struct discovery *d)
{
	for (size_t i = 0; settings->spares_cluster && i < d->cluster.count; i++)
		if (d->hosts[i].status.db_size > SMALL_DATABASE)
			return true;
	return false;
}

static void look_at_data(const struct status_settings *settings, struct status_look *look)
{
	struct status *s = &look->status;
	struct discovery *d = &look->found;
	bool has_data = false;

	cluster_examine_silent(d, settings->spares_cluster ? SMALL_DATABASE : UINT64_MAX);
	if (!is_too_costly(settings, d))
		cluster_compare_members(d, NULL);
	else if (d->cluster.count > 1)
		status_note_unchecked(s, "whether the members have the same data, which takes long "
					 "at this size; recover compares them");
	s->dispute = cluster_describe_dispute(d);
	for (const struct host *h = d->hosts; h < d->hosts + d->cluster.count; h++) {
		const enum member_state state = member_state(h);
		has_data |= state == MEMBER_SERVES || state == MEMBER_LEADERLESS ||
			    state == MEMBER_STOPPED;
		if (h->hash_fault)
			status_note_unchecked(s, "whether %s has the same data as the others: %s",
					      h->node.name, h->hash_fault);
	}
	if (!has_data)
		database_files_find_aside(d, s->aside, s->aside_errs);
}

static int compare_timeline(struct node *node, void *arg, struct err *err)
{
	struct status *s = arg;
	const struct metadata *m = &s->backup.furthest->metadata;

	(void)err;
	if (member_history_passes(node, &s->found->cluster.members[node->index],
				  discover_key_prefix(s->found), m->raft_applied, m->term,
				  m->taken_at + CLOCK_SKEW_MAX) == HISTORY_PARTED)
		s->backup.abandoned = s->backup.furthest;
	return 0;
}

/* A cluster that was set back soon passes its snapshot's revision again, with other writes. */
static void look_at_timeline(const struct status_settings *settings, struct status *s)
{
	const struct metadata *m = s->backup.furthest ? &s->backup.furthest->metadata : NULL;
	size_t order[CLUSTER_MEMBERS_MAX];

	if (!m || !m->raft_applied || !m->term || s->backup.abandoned ||
	    !cluster_running_members(s->found, order) || !member_serves(&s->found->hosts[order[0]]))
		return;
	if (is_too_costly(settings, s->found))
		status_note_unchecked(
			s, "whether the WAL goes on from the newest snapshot; recover reads it");
	else
		fleet_run_on(s->found->fleet, order[0], compare_timeline, s, NO_ERR);
}

static int compare_mounts(struct node *node, void *arg, struct err *err)
{
	enum { ASK_MS = 30 * 1000 };
	struct status *s = arg;
	const struct host *host = &s->found->hosts[node->index];
	struct fault *fault = &s->nodes[node->index].layers.faults[LAYER_MOUNT];

	if (!host->read || member_serves(host) || fault->problem)
		return 0;
	return disks_compare(node, &s->found->cluster.members[node->index],
			     &s->backup.with_mounts->metadata.cluster, host->arena,
			     deadline_in(ASK_MS), fault, err);
}

static void look_at_mounts(struct status *s)
{
	struct err why = ERR_INIT;

	if (s->backup.with_mounts && fleet_run(s->found->fleet, compare_mounts, s, NULL, &why))
		status_note_unchecked(s, "whether a disk is missing: %s", why.text);
}

int status_look(const struct status_settings *settings, struct status_look *look, struct err *err)
{
	const struct discover_settings *access = settings->discover;
	struct status *s = &look->status;
	struct discovery *d = &look->found;
	struct facts facts;

	s->arena = arena_new();
	s->found = d;
	s->backup.url = settings->store->from;
	if ((settings->nodes || access->nodes || !find_cause_of_hang(access, s->arena, d)) &&
	    discover_on(access, settings->nodes, d, err))
		return -1;
	if (check_any_host(d, err))
		return -1;
	confirm_leader(d);
	look_at_data(settings, look);
	status_ask(s);
	status_ask_api(s);
	if (s->backup.url && read_store(settings, d, &look->catalog, s, err))
		return -1;
	if (!s->backup.url || s->backup.error)
		survey_files(s, NULL);
	look_at_mounts(s);
	look_at_timeline(settings, s);
	look_at_endpoint(access, look);
	status_ask_objects(s);
	if (d->api_answered)
		read_cronjobs(access->kube, s);
	s->now = now_unix();
	status_find_alarms(s);
	status_facts(s, settings, &facts);
	diagnose(&facts, s->arena, &s->diagnosis);
	status_alarm_findings(s);
	for (size_t i = cluster_host_count(&d->cluster); i < facts.count; i++)
		s->has_unseen_members |=
			facts.hosts[i].address && facts.hosts[i].member != MEMBER_GONE;
	return 0;
}

void status_look_release(struct status_look *look)
{
	catalog_scoped(&look->catalog);
	discovery_release(&look->found);
	arena_free(look->status.arena);
	memset(look, 0, sizeof(*look));
}
