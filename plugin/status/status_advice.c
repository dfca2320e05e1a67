/*
 * status_advice: problems that are not alarms yet: what a restore would refuse, upgrades,
 * quota, compaction, slow disks.
 */
#include "base/text.h"
#include "cluster/member_health.h"
#include "cluster/unlisted_members.h"
#include "plugin/catalog/growth.h"
#include "plugin/status/status.h"

#include <stdio.h>
#include <string.h>

enum {
	QUOTA_PERCENT = 80,
	QUOTA_DAYS = 60,
	COMPACTION_S = 3600, /* kube-apiserver does it every 5 minutes */
	/* etcd's own limits for the 99th percentile: etcd.io/docs, FAQ */
	FSYNC_MS = 10,
	COMMIT_MS = 25,
};

/* Ignores NULL and duplicates: members often get the same advice. */
static void add_advice(struct status *s, const char *text)
{
	for (size_t i = 0; text && i < s->advice_count; i++)
		if (strcmp(s->advice[i], text) == 0)
			return;
	if (text && s->advice_count < STATUS_ADVICE_MAX)
		s->advice[s->advice_count++] = text;
}

#define add_advicef(s, ...) add_advice(s, arena_printf((s)->arena, __VA_ARGS__))

/* What the next upgrade of etcd could bring back or break: see unlisted_members.h. */
static void advise_upgrade(struct status *s, size_t i)
{
	const struct catalog_entry *newest = s->backup.newest;
	const char *unlisted = newest ? newest->metadata.unlisted_members : NULL;
	const char *advice = unlisted_version_advice(s->arena, s->found->cluster.members[i].version,
						     member_runs(&s->found->hosts[i]));

	if (advice && unlisted) /* the snapshot even names the members */
		advice = unlisted_advice(s->arena, unlisted);
	add_advice(s, advice);
}

static void advise_space(struct status *s, size_t i)
{
	const struct etcd_status *status = &s->found->hosts[i].status;
	const char *node = s->found->hosts[i].node.name;
	const uint64_t quota = s->nodes[i].quota;
	const char *size = SIZE_TEXT(status->db_size);

	if (member_wastes_space(status)) {
		add_advicef(s,
			    "%s: %s of %s in its database is unused: reclaim the "
			    "space with kubectl etcd-backup defrag",
			    node, SIZE_TEXT(status->db_size - status->db_in_use), size);
	} else if (quota && status->db_size * 100 >= quota * QUOTA_PERCENT) {
		add_advicef(s,
			    "%s: its database is %s, and etcd rejects writes at %s: raise "
			    "--quota-backend-bytes, or run inspect to see what uses the space",
			    node, size, SIZE_TEXT(quota));
	}
}

static void advise_growth(struct status *s)
{
	const struct backup_status *b = &s->backup;
	char speed[GROWTH_TEXT];

	if (!b->before)
		return;
	const struct growth g = growth_between(&b->before->metadata, &b->newest->metadata);
	if (g.days_left < QUOTA_DAYS)
		add_advicef(s, "the database grows by %s, and reaches its quota in %llu days",
			    growth_text(g.per_day, speed), (unsigned long long)g.days_left);
}

/* All members compact together, but a restart resets a member's compaction timestamp. */
static void advise_compaction(struct status *s)
{
	uint64_t last = 0;

	for (size_t i = 0; i < s->found->cluster.count; i++) {
		const struct etcd_metrics *m = &s->nodes[i].metrics;
		const uint64_t own = m->compacted_at ? m->compacted_at : m->started_at;
		last = own > last ? own : last;
	}
	if (!last || last + COMPACTION_S > s->now)
		return;
	add_advicef(s,
		    "etcd's history has not been compacted for %s and keeps growing: "
		    "is an API server running with --etcd-compaction-interval above 0?",
		    TIME_AGO(s->now, last));
}

static void advise_disks(struct status *s)
{
	const char *slow = NULL;
	uint64_t fsync_ms = 0, commit_ms = 0;

	for (size_t i = 0; i < s->found->cluster.count; i++) {
		const struct etcd_metrics *m = &s->nodes[i].metrics;
		if (!member_runs(&s->found->hosts[i])) /* in an outage this advice only distracts */
			return;
		if (m->fsync_ms > FSYNC_MS || m->commit_ms > COMMIT_MS)
			slow = arena_join_list(s->arena, slow, ", ", s->found->hosts[i].node.name);
		fsync_ms = m->fsync_ms > fsync_ms ? m->fsync_ms : fsync_ms;
		commit_ms = m->commit_ms > commit_ms ? m->commit_ms : commit_ms;
	}
	if (slow)
		add_advicef(s,
			    "use a faster disk on %s: WAL syncs take %llu ms and "
			    "commits %llu ms (p99); etcd recommends at most %d and %d",
			    slow, (unsigned long long)fsync_ms, (unsigned long long)commit_ms,
			    FSYNC_MS, COMMIT_MS);
}

/* Nodes are often alike: what several say is said once. */
static void advise_check(struct status *s, size_t k)
{
	const struct discovery *d = s->found;

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct check *check = &s->nodes[i].checked.checks[k];
		const char *nodes = NULL;
		for (size_t n = 0;
		     check->err.code && !check->of_start && n < cluster_host_count(&d->cluster);
		     n++)
			for (size_t c = 0; c < CHECKS_MAX; c++)
				if (text_same(s->nodes[n].checked.checks[c].err.text,
					      check->err.text)) {
					nodes = arena_join_list(s->arena, nodes, ", ",
								d->hosts[n].node.name);
					break;
				}
		if (nodes)
			add_advicef(s, "a restore would be refused: %s: %s%s%s", nodes,
				    check->err.text, check->err.hint[0] ? "; " : "",
				    check->err.hint);
	}
}

static void advise_restore(struct status *s)
{
	const struct discovery *d = s->found;
	const struct catalog_entry *newest = s->backup.newest;
	const char *ca = newest ? newest->metadata.cluster.ca_fingerprint : NULL;

	for (size_t k = 0; k < CHECKS_MAX; k++)
		advise_check(s, k);
	if (ca && d->cluster.ca_fingerprint && !text_same(ca, d->cluster.ca_fingerprint))
		add_advicef(s,
			    "a restore would be refused: etcd's CA has changed "
			    "since %s; take a new snapshot",
			    newest->name);
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].listed_peer_url)
			add_advicef(s,
				    "%s: etcd has the peer URL %s for it, so no other "
				    "member can join.  A restore fixes that, and so "
				    "does: etcdctl member update %llx --peer-urls=%s",
				    d->hosts[i].node.name, d->hosts[i].listed_peer_url,
				    (unsigned long long)d->hosts[i].status.member_id,
				    d->cluster.members[i].peer_url);
	if (s->trial.dead_services[0])
		add_advice(s, s->trial.dead_services);
}

/* Snapshots alone are a choice that one may make, so this is no alarm.  An archive has its own. */
static void advise_span(struct status *s)
{
	const struct backup_status *b = &s->backup;

	if (b->out_of_reach && !b->wal)
		add_advicef(s,
			    "--at cannot restore anything after %s.  Take a snapshot now, and "
			    "keep this running, with your usual keys: kubectl etcd-backup "
			    "archive --to %s.  Or save more often, or raise etcd's --max-wals",
			    b->newest->name, b->url);
}

/* The cluster works as long as one copy of a controller leads. */
static void advise_standbys(struct status *s)
{
	for (size_t i = 0; i < cluster_host_count(&s->found->cluster); i++)
		for (size_t k = 0; k < CONTROLLERS; k++)
			if (s->nodes[i].controller_ends[k])
				add_advicef(s, "%s: %s has ended: %s", s->found->hosts[i].node.name,
					    api_pods[k + 1], s->nodes[i].controller_ends[k]);
}

static void advise_remains(struct status *s, size_t i)
{
	const struct defrag_remains *remains = &s->nodes[i].remains;
	const char *paths = NULL;

	for (const struct tree *at = remains->paths ? remains->paths->first : NULL; at;
	     at = at->next)
		paths = arena_join_list(s->arena, paths, ", ", at->text);
	if (paths)
		add_advicef(s,
			    "on %s, a failed defragmentation has left %s that is safe to delete, "
			    "as defrag does: %s",
			    s->found->hosts[i].node.name, SIZE_TEXT(remains->bytes), paths);
}

void status_note_unchecked(struct status *s, const char *fmt, ...)
{
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (s->unchecked.count < TEXTS_MAX)
		s->unchecked.items[s->unchecked.count++] = arena_strdup(s->arena, text);
}

void status_advise(struct status *s)
{
	add_advice(s, s->endpoint_note);
	for (size_t i = 0; i < s->found->cluster.count; i++)
		advise_remains(s, i);
	advise_standbys(s);
	advise_restore(s);
	advise_span(s);
	for (size_t i = 0; i < s->found->cluster.count; i++)
		advise_upgrade(s, i);
	for (size_t i = 0; i < s->found->cluster.count; i++)
		if (member_runs(&s->found->hosts[i]))
			advise_space(s, i);
	advise_disks(s);
	advise_compaction(s);
	advise_growth(s);
}
