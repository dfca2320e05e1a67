/*
 * status_advice: problems that are not alarms yet: upgrades, quota, compaction, slow disks.
 */
#include "plugin/cli/output.h"
#include "plugin/cluster/member_health.h"
#include "plugin/cluster/status.h"
#include "plugin/cluster/unlisted_members.h"
#include "plugin/store/growth.h"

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

/* What the next upgrade of etcd could bring back or break: see unlisted_members.h. */
static void advise_upgrade(struct status *s, size_t i)
{
	const struct catalog_entry *newest = s->backup.newest;
	const char *unlisted = newest ? newest->recipe.unlisted_members : NULL;
	const char *advice = unlisted_version_advice(s->arena, s->found->cluster.members[i].version,
						     s->found->found[i].answers);

	if (advice && unlisted) /* the snapshot even names the members */
		advice = unlisted_advice(s->arena, unlisted);
	add_advice(s, advice);
}

static void advise_space(struct status *s, size_t i)
{
	const struct etcd_status *status = &s->found->found[i].status;
	const char *node = s->found->nodes[i].name;
	const uint64_t quota = s->members[i].quota;
	char size[16], unused[16], quota_text[16];

	size_text(status->db_size, size);
	size_text(quota, quota_text);
	if (member_wastes_space(status)) {
		size_text(status->db_size - status->db_in_use, unused);
		add_advice(s, arena_printf(s->arena,
					   "%s: %s of %s in its database is unused: reclaim the "
					   "space with kubectl etcd-backup defrag",
					   node, unused, size));
	} else if (quota && status->db_size * 100 >= quota * QUOTA_PERCENT) {
		add_advice(
			s,
			arena_printf(
				s->arena,
				"%s: its database is %s, and etcd rejects writes at %s: raise "
				"--quota-backend-bytes, or run inspect to see what uses the space",
				node, size, quota_text));
	}
}

static void advise_growth(struct status *s)
{
	const struct backup_status *b = &s->backup;
	char speed[GROWTH_TEXT];

	if (!b->before)
		return;
	const struct growth g = growth_between(&b->before->recipe, &b->newest->recipe);
	growth_text(g.per_day, speed);
	if (g.days_left < QUOTA_DAYS)
		add_advice(
			s,
			arena_printf(s->arena,
				     "the database grows by %s, and reaches its quota in %llu days",
				     speed, (unsigned long long)g.days_left));
}

/* All members compact together, but a restart resets a member's compaction timestamp. */
static void advise_compaction(struct status *s)
{
	uint64_t last = 0;
	char age[16];

	for (size_t i = 0; i < s->found->cluster.count; i++) {
		const struct etcd_metrics *m = &s->metrics[i];
		const uint64_t own = m->compacted_at ? m->compacted_at : m->started_at;
		last = own > last ? own : last;
	}
	if (!last || last + COMPACTION_S > s->now)
		return;
	time_ago(s->now, last, age);
	add_advice(s,
		   arena_printf(s->arena,
				"etcd's history has not been compacted for %s and keeps growing: "
				"is an API server running with --etcd-compaction-interval above 0?",
				age));
}

static void advise_disks(struct status *s)
{
	const char *slow = NULL;
	uint64_t fsync_ms = 0, commit_ms = 0;

	for (size_t i = 0; i < s->found->cluster.count; i++) {
		const struct etcd_metrics *m = &s->metrics[i];
		if (!s->found->found[i].answers) /* in an outage this advice only distracts */
			return;
		if (m->fsync_ms > FSYNC_MS || m->commit_ms > COMMIT_MS)
			slow = arena_join_list(s->arena, slow, ", ", s->found->nodes[i].name);
		fsync_ms = m->fsync_ms > fsync_ms ? m->fsync_ms : fsync_ms;
		commit_ms = m->commit_ms > commit_ms ? m->commit_ms : commit_ms;
	}
	if (slow)
		add_advice(s,
			   arena_printf(s->arena,
					"use a faster disk on %s: WAL syncs take %llu ms and "
					"commits %llu ms (p99); etcd recommends at most %d and %d",
					slow, (unsigned long long)fsync_ms,
					(unsigned long long)commit_ms, FSYNC_MS, COMMIT_MS));
}

void status_advise(struct status *s)
{
	for (size_t i = 0; i < s->found->cluster.count; i++)
		advise_upgrade(s, i);
	for (size_t i = 0; i < s->found->cluster.count; i++)
		if (s->found->found[i].answers)
			advise_space(s, i);
	advise_disks(s);
	advise_compaction(s);
	advise_growth(s);
}

const char *status_next_step(const struct status *s)
{
	const struct discovery *d = s->found;
	bool has_quorum = false, unclear = false;
	size_t answering = 0;

	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct found_node *f = &d->found[i];
		const bool has_leader = f->answers && f->status.leader;
		/* an emptied member leads a cluster of its own, in which it is the only voter */
		has_quorum |= has_leader && f->listed_voters && strchr(f->listed_voters, ' ');
		unclear |= has_leader || f->refused_by_auth || f->not_asked;
		answering += f->answers;
	}
	if (answering == d->cluster.count)
		return NULL;
	if (has_quorum)
		return "etcd still has a quorum: do not restore.  Repair the node.  If the node or "
		       "its data is lost, see: kubectl etcd-backup help replace-node";
	if (unclear)
		return NULL;
	return "no member reports a leader.  Bring the missing members back if you can.  If their "
	       "data is lost, see: kubectl etcd-backup help disaster";
}
