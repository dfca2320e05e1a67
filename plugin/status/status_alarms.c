#include "plugin/status/status.h"

#include "cluster/cluster_uid.h"
#include "cluster/other_etcd.h"

#include <stdio.h>

enum { DAY = 24 * 3600 };

static const uint64_t WAL_LAG_MS = 15 * 60 * 1000; /* an idle cluster ships every 5 minutes */

/* Ignores duplicates, because every member reports the alarms of the whole cluster. */
__attribute__((format(printf, 2, 3))) static void alarm_add(struct status *s, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (size_t i = 0; i < s->alarm_count && i < STATUS_ALARMS_MAX; i++)
		if (strcmp(s->alarms[i], text) == 0)
			return;
	if (s->alarm_count < STATUS_ALARMS_MAX)
		s->alarms[s->alarm_count] = arena_strdup(s->arena, text);
	s->alarm_count++;
}

static void health_add(struct node_status *m, const char *word)
{
	size_t len = strlen(m->health);

	if (!strstr(m->health, word))
		snprintf(m->health + len, sizeof(m->health) - len, "%s%s", len ? "," : "", word);
}

/* What the next start of etcd or the API server will meet. */
static void evaluate_start(struct status *s, size_t i)
{
	const struct play_node *checked = &s->nodes[i].checked;
	struct node_status *m = &s->nodes[i];
	const uint64_t end = checked->certificate_end;
	bool cannot_start = false;
	const char *node = s->found->hosts[i].node.name;

	for (size_t k = 0; k < checked->check_count; k++) {
		const struct err *why = &checked->checks[k].err;
		cannot_start |= checked->checks[k].of_start && why->code == ERR_UNSAFE;
		if (checked->checks[k].of_start && why->code)
			alarm_add(s, "%s: %s%s%s", node, why->text, why->hint[0] ? "; " : "",
				  why->hint);
	}
	m->certificate_days = end > s->now ? (int64_t)((end - s->now) / DAY) : -1;
	if (!end || cannot_start)
		return;
	if (m->certificate_days < 0)
		alarm_add(s, "%s: by the local machine's clock, a certificate has expired", node);
	else if (m->certificate_days < CERTIFICATE_DAYS)
		alarm_add(s,
			  "%s: a certificate expires in less than %lld days; see: kubeadm certs "
			  "check-expiration",
			  node, (long long)m->certificate_days + 1);
}

static void evaluate_apiservers(struct status *s)
{
	const struct discovery *d = s->found;
	const bool any_ready = status_has_ready_apiserver(s);

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		if (!s->nodes[i].has_api_role || !s->nodes[i].api_err.code)
			continue;
		alarm_add(s,
			  any_ready ? "%s: the API server is not ready: %s"
				    : "no API server is ready: %s: %s",
			  d->hosts[i].node.name, s->nodes[i].api_err.text);
		if (!any_ready)
			break;
	}
	if (s->trial.refused.code)
		alarm_add(s, "%s; %s", s->trial.refused.text, s->trial.refused.hint);
}

static bool has_lost_data(const struct status *s)
{
	return s->backup.replaced || cluster_is_emptied(s->found);
}

static void evaluate_lost_data(struct status *s)
{
	const struct catalog_entry *last = s->backup.newest;
	const char *sign = cluster_is_emptied(s->found)
				   ? "etcd has none of kubeadm's objects"
				   : "it has the CA of its snapshots, but another kube-system";

	if (!has_lost_data(s))
		return;
	if (last && last->state == CATALOG_OK)
		alarm_add(s, "this cluster has lost its data: %s.  The last good snapshot is %s",
			  sign, last->name);
	else
		alarm_add(s, "this cluster has lost its data: %s.  %s", sign,
			  s->backup.url ? "The store has no good snapshot of it"
					: "With --from STORE this names the last good snapshot");
}

static void alarm_no_answer(struct status *s, size_t i)
{
	const struct host *f = &s->found->hosts[i];
	const char *node = s->found->hosts[i].node.name;
	const struct service etcd = service_etcd(NULL, &s->found->cluster.members[i]);
	scoped(mem) char *log = etcd.driver->log_place(&etcd);

	if (f->not_asked)
		alarm_add(s, "%s could not be queried: %s", node, f->why_no_answer);
	else if (f->data_fault)
		alarm_add(s, "%s does not answer: the node is up, but etcd's data is %s", node,
			  f->data_fault);
	else if (f->last_words)
		alarm_add(s, "%s does not answer: etcd has ended: %s", node, f->last_words);
	else if (f->read)
		alarm_add(s, "%s does not answer: %s.  The node is up; etcd's log: %s", node,
			  f->why_no_answer, log);
	else
		alarm_add(s, "%s does not answer: %s", node, f->why_no_answer);
}

static void evaluate_member(struct status *s, size_t i, const struct host *leader)
{
	const struct host *f = &s->found->hosts[i];
	const struct member *manifest = &s->found->cluster.members[i];
	struct node_status *m = &s->nodes[i];
	const char *node = s->found->hosts[i].node.name;

	evaluate_start(s, i);
	m->role = "";
	if (manifest->name)
		m->quota = etcd_quota(manifest);
	if (f->refused_by_auth) {
		health_add(m, "refused");
		alarm_add(s, "%s refuses its own certificate: %s", node, f->why_no_answer);
		return;
	}
	if (!member_runs(f)) {
		health_add(m, f->not_asked ? "unknown" : "down");
		alarm_no_answer(s, i);
		return;
	}
	m->role = f->role;
	if (member_state(f) == MEMBER_EMPTIED || s->backup.replaced)
		health_add(m, "empty");
	if (member_state(f) == MEMBER_EMPTIED && !has_lost_data(s))
		alarm_add(s, "%s has lost its data and started empty", node);
	if (f->hash_verdict == HASH_OUTVOTED || f->hash_verdict == HASH_DISPUTED) {
		health_add(m, "differs");
		alarm_add(s, "the members have different data: %s: %s", node,
			  cluster_member_evidence(s->found, i));
	}
	if (f->status.quota)
		m->quota = f->status.quota;
	if (leader) {
		uint64_t first = leader->status.raft_applied, own = f->status.raft_applied;
		m->lag_known = true;
		m->lag = first > own ? first - own : 0; /* the leader may have answered earlier */
	}
	if (!f->status.leader) {
		health_add(m, "no-leader");
		alarm_add(s, "%s has no leader: no quorum", node);
	}
}

/* Reads an alarm among the errors of a Status: "memberID:10501334649042878790 alarm:NOSPACE ". */
static bool parse_alarm(const char *text, size_t len, uint64_t *member_id, char kind[32])
{
	scoped(mem) char *one = mem_printf("%.*s", (int)len, text);
	char *member = strstr(one, "memberID:"), *alarm = strstr(one, "alarm:");

	if (!member || !alarm)
		return false;
	snprintf(kind, 32, "%.*s", (int)strspn(alarm + 6, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"), alarm + 6);
	member += 9;
	member[strspn(member, "0123456789")] = '\0';
	return *kind && !parse_uint(member, UINT64_MAX, member_id);
}

/* An alarm belongs to the member that it names, whoever reports it. */
static void evaluate_alarm(struct status *s, uint64_t member_id, const char *kind)
{
	const struct discovery *d = s->found;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!member_runs(&d->hosts[i]) || d->hosts[i].status.member_id != member_id)
			continue;
		health_add(&s->nodes[i], kind);
		alarm_add(s, "%s: alarm %s", d->hosts[i].node.name, kind);
		return;
	}
	alarm_add(s, "member %llx: alarm %s", (unsigned long long)member_id, kind);
}

/* The errors that one member reports, separated by "; ". */
static void evaluate_errors(struct status *s, size_t i)
{
	const struct etcd_status *status = &s->found->hosts[i].status;

	for (const char *at = status->errors; *at;) {
		const char *end = strstr(at, "; ");
		size_t len = end ? (size_t)(end - at) : strlen(at);
		char kind[32];
		uint64_t member_id;
		if (parse_alarm(at, len, &member_id, kind)) {
			evaluate_alarm(s, member_id, kind);
		} else if (status->leader) { /* otherwise the error just repeats "no leader" */
			health_add(&s->nodes[i], "error");
			alarm_add(s, "%s reports: %.*s", s->found->hosts[i].node.name, (int)len,
				  at);
		}
		at += len + (end ? 2 : 0);
	}
}

static void evaluate_cluster(struct status *s)
{
	const struct discovery *d = s->found;
	size_t first = d->cluster.count;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!member_runs(&d->hosts[i]))
			continue;
		if (first == d->cluster.count)
			first = i;
		else if (d->hosts[i].cluster_id != d->hosts[first].cluster_id)
			alarm_add(s, "%s and %s belong to different etcd clusters",
				  d->hosts[first].node.name, d->hosts[i].node.name);
	}
	/* This happens when a node has taken over the address of a removed node. */
	for (size_t i = 0; i < d->cluster.count; i++)
		for (size_t k = 0; member_runs(&d->hosts[i]) && k < i; k++)
			if (member_runs(&d->hosts[k]) &&
			    d->hosts[k].status.member_id == d->hosts[i].status.member_id)
				alarm_add(s, "%s and %s reach the same member: an address is wrong",
					  d->hosts[k].node.name, d->hosts[i].node.name);
	for (size_t i = 0; i < d->missing_count; i++)
		alarm_add(s,
			  "member %s is on none of the nodes: bring its node back, or remove it "
			  "(etcdctl member remove)",
			  d->missing[i].name);
	if (d->unlisted_member)
		alarm_add(s, "%s", d->unlisted_member);
	if (d->node_with_other_ca)
		alarm_add(s, "%s: its etcd CA differs from that of the other nodes",
			  d->node_with_other_ca);
}

static void evaluate_other_etcd(struct status *s)
{
	const char *missing = other_etcd_resources(s->found, NULL);

	if (other_etcd_matters(missing))
		alarm_add(s,
			  "no snapshot has %s: kube-apiserver keeps them in another etcd "
			  "(--etcd-servers-overrides)",
			  missing);
}

/* `what`: "the newest snapshot", "the last drill".  limit_ms 0: any age will do. */
static void evaluate_age(struct status *s, const char *what, uint64_t before, uint64_t limit_ms)
{
	uint64_t limit = limit_ms / 1000;

	if (before > s->now + CLOCK_SKEW_MAX) {
		alarm_add(s, "%s is dated in the future: a clock is wrong", what);
	} else if (limit && before + limit < s->now) {
		alarm_add(s, "%s is %s old; the limit is %s", what, TIME_AGO(s->now, before),
			  TIME_AGO(limit, 0));
	}
}

static void evaluate_backup(struct status *s)
{
	const struct backup_status *b = &s->backup;
	const uint64_t newest_revision = discover_newest_revision(s->found);

	if (!b->url)
		return;
	if (b->error) {
		alarm_add(s, "the store could not be read: %s", b->error);
		return;
	}
	if (!b->newest)
		alarm_add(s, "%s has no snapshot of this cluster", b->url);
	else if (b->newest->state != CATALOG_OK)
		alarm_add(s, "no snapshot of this cluster is intact: %s: %s", b->newest->name,
			  b->newest->error);
	else
		evaluate_age(s, "the newest snapshot", b->newest->metadata.taken_at, s->max_age_ms);
	if (b->newest && b->newest->state == CATALOG_OK && newest_revision && !has_lost_data(s) &&
	    newest_revision < b->newest->metadata.revision)
		alarm_add(s,
			  "etcd is at revision %llu, but the newest snapshot is at %llu: etcd lost "
			  "data, or older data was restored (if so, take a new snapshot)",
			  (unsigned long long)newest_revision,
			  (unsigned long long)b->newest->metadata.revision);
	else if (b->furthest && newest_revision && !has_lost_data(s) &&
		 newest_revision < b->furthest->metadata.revision)
		/* a new snapshot, which `archive` takes by itself, must not end this alarm */
		alarm_add(s,
			  "etcd is at revision %llu, but snapshot %s is at %llu: the cluster was "
			  "set back.  If that was meant, move the snapshots of the old timeline "
			  "out of the store",
			  (unsigned long long)newest_revision, b->furthest->name,
			  (unsigned long long)b->furthest->metadata.revision);
	if (b->degraded)
		alarm_add(s, "the newest snapshot is degraded: %s: %s", b->degraded->name,
			  b->degraded->metadata.degraded);
	if (s->max_drill_age_ms && b->drilled)
		evaluate_age(s, arena_printf(s->arena, "the last drill, of %s,", b->drilled->name),
			     b->drilled->drill.at, s->max_drill_age_ms);
	else if (s->max_drill_age_ms)
		alarm_add(s, "no snapshot of this cluster in the store was drilled");
	if (b->newer_damaged)
		alarm_add(s, "a newer snapshot is damaged: %s: %s", b->newer_damaged->name,
			  b->newer_damaged->error);
}

static bool is_wal_disabled(const struct status *s)
{
	return s->backup.wal_state.exists && !s->backup.wal_state.is_expected;
}

static void evaluate_expected_wal(struct status *s)
{
	const struct backup_status *b = &s->backup;

	if (!b->wal)
		alarm_add(s,
			  "the store should have etcd's WAL, but has none after any snapshot: "
			  "start archive again.  If you have stopped it for good: kubectl "
			  "etcd-backup archive --to %s --disable",
			  b->url);
	if (b->newest && b->wal_state.recipients[0] &&
	    metadata_has_other_recipients(&b->newest->metadata, b->wal_state.recipients))
		alarm_add(s,
			  "snapshot %s and etcd's WAL are encrypted for different recipients, so "
			  "--at needs the keys of both: give save and archive the same recipients",
			  b->newest->name);
}

/* What no save can change, such as an external etcd or CA, is no alarm: it would never end. */
static void evaluate_rebuild(struct status *s)
{
	const struct backup_status *b = &s->backup;

	if (b->lost_key)
		alarm_add(s, "%s; %s", b->no_rebuild, b->for_rebuild);
	else if (b->outdated && b->wal_state.is_expected)
		alarm_add(s,
			  "%s, so the WAL is ahead of what a rebuild could start from; run: "
			  "kubectl etcd-backup save --to %s --with-pki --encrypt-to age1...",
			  b->outdated, b->url);
	else if (b->lacks_files && b->could_save_files && !s->allow_no_files)
		alarm_add(s,
			  "the store could not rebuild this cluster: %s; %s  If you keep these "
			  "files elsewhere: status --with-pki=false",
			  b->no_rebuild, b->for_rebuild);
}

/* A gap cannot be fixed, so it is an alarm only until the next snapshot. */
static void evaluate_wal(struct status *s)
{
	const struct catalog_entry *wal = s->backup.wal, *earlier = s->backup.earlier_wal;

	if (s->backup.wal_error)
		alarm_add(s, "%s", s->backup.wal_error);
	if (s->backup.wal_state.is_expected)
		evaluate_expected_wal(s);
	if (!wal || is_wal_disabled(s))
		return;
	if (wal->wal_broken)
		alarm_add(s, "a segment of etcd's WAL is missing after %s: take a new snapshot",
			  TIME_TEXT(wal->wal_until));
	else
		evaluate_age(s, "etcd's WAL in the store", wal->wal_until, WAL_LAG_MS);
	if (!earlier || earlier->metadata.cluster.id != wal->metadata.cluster.id ||
	    wal->wal_since != s->backup.newest->metadata.taken_at || s->backup.wal_state.overlaps)
		return;
	alarm_add(s, "etcd's WAL has a gap from %s to %s; this alarm ends with the next snapshot",
		  TIME_TEXT(earlier->wal_until), TIME_TEXT(wal->wal_since));
}

/* A job whose pod never starts cannot report its own failure. */
static void evaluate_job_pod(struct status *s, const struct tree *pod)
{
	enum { PENDING_MAX_S = 10 * 60 };
	const struct tree *metadata = tree_get(pod, "metadata"), *status = tree_get(pod, "status");
	const char *reason = tree_text(tree_at(tree_first(status, "containerStatuses"), "state",
					       "waiting", "reason", NULL));
	const char *created = tree_string(metadata, "creationTimestamp");
	uint64_t since;

	if (!text_same(tree_string(status, "phase"), "Pending"))
		return;
	const bool starting = !reason || text_same(reason, "ContainerCreating") ||
			      text_same(reason, "PodInitializing");
	if (starting && (!created || parse_time(created, &since) || s->now < since + PENDING_MAX_S))
		return;
	alarm_add(s,
		  "a CronJob's pod cannot start (%s); fix the cause, then delete its Job.  See: "
		  "kubectl describe pod -n %s %s",
		  reason ? reason : "Pending", tree_string(metadata, "namespace"),
		  tree_string(metadata, "name"));
}

static void evaluate_deployment(struct status *s, const struct tree *deployment)
{
	enum { START_MAX_S = 5 * 60 };
	const struct tree *metadata = tree_get(deployment, "metadata");
	const char *namespace = tree_string(metadata, "namespace");
	const char *name = tree_string(metadata, "name");
	const char *created = tree_string(metadata, "creationTimestamp");
	const bool is_scaled_down = !tree_number(tree_get(deployment, "spec"), "replicas");
	uint64_t since;

	if (tree_number(tree_get(deployment, "status"), "availableReplicas") || is_wal_disabled(s))
		return;
	if (!is_scaled_down && created && !parse_time(created, &since) &&
	    s->now < since + START_MAX_S)
		return;
	alarm_add(s,
		  "the Deployment that ships etcd's WAL %s.  See: kubectl describe deployment -n "
		  "%s %s",
		  is_scaled_down ? "is scaled to 0" : "has no running pod", namespace, name);
}

static void evaluate_cronjobs(struct status *s)
{
	for (const struct tree *at = s->archives ? s->archives->first : NULL; at; at = at->next)
		evaluate_deployment(s, at);
	for (const struct tree *at = s->job_pods ? s->job_pods->first : NULL; at; at = at->next)
		evaluate_job_pod(s, at);
	for (const struct tree *at = s->cronjobs ? s->cronjobs->first : NULL; at; at = at->next) {
		const char *name = tree_string(at, "cronjob"), *error = tree_string(at, "error");
		if (error)
			alarm_add(s, "the last run of the CronJob %s failed: %s", name, error);
	}
}

void status_find_alarms(struct status *s)
{
	const struct discovery *d = s->found;
	const struct host *leader = NULL;
	size_t order[CLUSTER_MEMBERS_MAX];

	for (size_t k = cluster_running_members(d, order); k-- > 0;)
		if (text_same(d->hosts[order[k]].role, "leader"))
			leader = &d->hosts[order[k]];
	evaluate_lost_data(s);
	for (size_t i = 0; i < d->cluster.count; i++)
		evaluate_member(s, i, leader);
	for (size_t i = 0; i < d->cluster.count; i++)
		if (member_runs(&d->hosts[i]))
			evaluate_errors(s, i);
	for (size_t i = 0; i < d->cluster.count; i++)
		if (!s->nodes[i].health[0])
			health_add(&s->nodes[i], "ok");
	for (size_t i = d->cluster.count; i < cluster_host_count(&d->cluster); i++)
		evaluate_start(s, i);
	evaluate_cluster(s);
	evaluate_apiservers(s);
	s->member_alarms = s->alarm_count;
	evaluate_other_etcd(s);
	evaluate_backup(s);
	evaluate_wal(s);
	evaluate_rebuild(s);
	evaluate_cronjobs(s);
	s->own_alarms = s->alarm_count;
	status_advise(s);
}

void status_alarm_findings(struct status *s)
{
	const struct diagnosis *found = &s->diagnosis;

	for (const struct finding *f = found->findings; f < found->findings + found->count; f++)
		/*
		 * a run that is going on, such as a nightly drill, is nothing to wake anybody for
		 */
		if (f->kind == FINDING_DELETED || f->kind == FINDING_FILES ||
		    f->kind == FINDING_ENDPOINT || f->kind == FINDING_HOST ||
		    f->kind == FINDING_CONTROLLER || f->kind == FINDING_TIMELINE ||
		    (f->kind != FINDING_RUN && !s->alarm_count))
			alarm_add(s, "%s%s%s", f->problem, f->evidence[0] ? ": " : "",
				  f->evidence[0] ? f->evidence[0] : "");
}
