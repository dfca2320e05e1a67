/*
 * defrag: reclaims unused space in the members' databases, one at a time, the leader last.
 */
#include "base/mem.h"
#include "cluster/discover.h"
#include "cluster/etcd_versions.h"
#include "cluster/member_health.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_api.h"
#include "etcd/etcd_metrics.h"
#include "plugin/cli/options.h"
#include "plugin/cli/progress.h"
#include "steps/run_state.h"

#include <string.h>

enum {
	REQUEST_MS = 60 * 1000,
	DEFRAG_MS = 30 * 60 * 1000,
};

struct defrag {
	const struct options *opts;
	const struct discovery *found;
	struct etcd_status now[CLUSTER_MEMBERS_MAX], before[CLUSTER_MEMBERS_MAX];
	uint64_t took_ms[CLUSTER_MEMBERS_MAX]; /* 0: not defragmented */
};

static int check_lock(struct node *node, struct err *err)
{
	struct lock lock;

	if (run_state_read_lock(node, deadline_in(REQUEST_MS), &lock, err) || !lock.run[0])
		return err->code ? -1 : 0;
	err_set(err, ERR_UNSAFE, "another run holds the lock: %s", lock.message);
	return err_hint(err, "wait for that run to finish; kubectl etcd-backup resume, without "
			     "arguments, shows its progress");
}

/* Refreshes the member's status, and checks that it is safe to defragment. */
static int check_member(struct node *node, void *arg, struct err *err)
{
	struct defrag *defrag = arg;
	const struct member *member = &defrag->found->cluster.members[node->index];
	struct etcd_status *status = &defrag->now[node->index];
	uint64_t deadline = deadline_in(REQUEST_MS), ignored;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline, err);
	struct etcd_metrics metrics;
	char message[HEALTH_WORDS];

	if (!client || etcd_status(client, deadline, status, err) ||
	    etcd_versions_check_defrag(status->version, err))
		return -1;
	const unsigned health = member_health(status) & ~(unsigned)HEALTH_LEARNER;
	member_health_text(health, message);
	if (health)
		return err_set(err, ERR_UNSAFE, "the member %s", message);
	if ((!status->learner && etcd_linearizable_revision(client, deadline, &ignored, err)) ||
	    etcd_metrics(client, deadline, &metrics, err) || check_lock(node, err))
		return -1;
	if (!metrics.snapshots)
		return 0;
	err_set(err, ERR_UNSAFE, "a snapshot is being taken from this member");
	return err_hint(
		err, "defragmenting now would block writes; try again when the snapshot is done");
}

static int check_members(struct defrag *defrag, struct err *err)
{
	const struct discovery *d = defrag->found;

	if (d->missing_count)
		return err_set(err, ERR_UNSAFE, "member %s is on none of the nodes",
			       d->missing[0].name);
	bool members[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		members[i] = i < d->cluster.count;
	return fleet_run(d->fleet, check_member, defrag, members, err);
}

static bool needs_defrag(const struct defrag *defrag, size_t i)
{
	return defrag->opts->always || member_wastes_space(&defrag->before[i]);
}

static bool is_leader(const struct etcd_status *status)
{
	return status->leader == status->member_id;
}

/* A busy leader blocks all writes, so leadership moves to the most up-to-date follower. */
static int transfer_leadership(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	const struct etcd_status *next = NULL;
	const uint64_t deadline = deadline_in(REQUEST_MS);

	for (size_t i = 0; i < defrag->found->cluster.count; i++) {
		const struct etcd_status *s = &defrag->now[i];
		if (i != node->index && !s->learner &&
		    (!next || s->raft_applied > next->raft_applied))
			next = s;
	}
	if (!next)
		return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &defrag->found->cluster.members[node->index], deadline, err);
	return client ? etcd_move_leader(client, next->member_id, deadline, err) : -1;
}

static int defragment(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	const uint64_t timeout_ms = defrag->opts->timeout_ms ? defrag->opts->timeout_ms : DEFRAG_MS;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(
		node, &defrag->found->cluster.members[node->index], deadline_in(REQUEST_MS), err);

	if (!client || !etcd_defragment(client, deadline_in(timeout_ms), err))
		return client ? 0 : -1;
	return err->code != ERR_TIMEOUT
		       ? -1
		       : err_hint(err, "etcd keeps defragmenting: kubectl etcd-backup status shows "
				       "when the database has shrunk");
}

static int defragment_member(struct defrag *defrag, size_t i, struct err *err)
{
	const struct progress progress = { .quiet = defrag->opts->print.quiet };
	struct fleet *fleet = defrag->found->fleet;
	bool only[CLUSTER_MEMBERS_MAX] = { false };
	const uint64_t begun = now_ms();

	only[i] = true;
	if (is_leader(&defrag->now[i]) && fleet_run(fleet, transfer_leadership, defrag, only, err))
		return -1;
	progress_line(&progress, "defragmenting %s", defrag->found->nodes[i].name);
	if (fleet_run(fleet, defragment, defrag, only, err))
		return -1;
	defrag->took_ms[i] = now_ms() - begun + 1;
	return check_members(defrag, err);
}

/* Followers first. */
static int defragment_all(struct defrag *defrag, struct err *err)
{
	for (int leader = 0; leader < 2; leader++)
		for (size_t i = 0; i < defrag->found->cluster.count; i++)
			if (is_leader(&defrag->before[i]) == leader && needs_defrag(defrag, i) &&
			    defragment_member(defrag, i, err))
				return -1;
	return 0;
}

/* NOSPACE blocks all writes, and etcd never clears the alarm by itself. */
static int clear_no_space(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	const struct cluster *cluster = &defrag->found->cluster;
	const uint64_t deadline = deadline_in(REQUEST_MS);
	struct etcd_alarm_list alarms;

	for (size_t i = 0; i < cluster->count; i++)
		if (!quota_has_room(&cluster->members[i], defrag->now[i].db_size))
			return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &cluster->members[node->index], deadline, err);
	if (!client || etcd_alarm_list(client, deadline, &alarms, err))
		return -1;
	for (size_t i = 0; i < alarms.count; i++) {
		if (etcd_alarm_kind(alarms.list[i].kind) != ETCD_ALARM_NOSPACE)
			continue;
		if (etcd_alarm_disarm(client, &alarms.list[i], deadline, err))
			return -1;
		print_notice("Enough space is free again: cleared the NOSPACE alarm.");
	}
	return 0;
}

static int print_members(const struct defrag *defrag, bool dry_run, struct err *err)
{
	static const struct column columns[] = { { "NAME", .key = "name" },
						 { "ROLE", .key = "role" },
						 { "DB", .key = "before", .size = true },
						 { "USED", .key = "used", .size = true },
						 { "ACTION", .key = "action" },
						 { "AFTER", .key = "after", .size = true },
						 { "TOOK", .key = "took" },
						 { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < defrag->found->cluster.count; i++) {
		const struct etcd_status *before = &defrag->before[i];
		struct tree *row = tree_map(arena);
		const bool done = defrag->took_ms[i] != 0;
		tree_set_string(arena, row, "name", defrag->found->nodes[i].name);
		tree_set_string(arena, row, "role", is_leader(before) ? "leader" : "follower");
		tree_set_number(arena, row, "before", before->db_size);
		tree_set_number(arena, row, "used", before->db_in_use);
		if (done || (dry_run && needs_defrag(defrag, i)))
			tree_set_string(arena, row, "action", "defragment");
		if (done) {
			tree_set_number(arena, row, "after", defrag->now[i].db_size);
			tree_set_string(
				arena, row, "took",
				arena_printf(arena, "%.1fs", (double)defrag->took_ms[i] / 1000));
		}
		tree_add(list, row);
	}
	return print_items("DefragList", list, columns, &defrag->opts->print, err);
}

static int cmd_defrag(const struct options *opts, struct err *err)
{
	scoped(discovery) struct discovery d = { .arena = NULL };
	struct defrag defrag = { .opts = opts, .found = &d };
	const bool dry_run = options_is_dry_run(opts), first[CLUSTER_MEMBERS_MAX] = { true };

	if (discover(&opts->discover, NULL, &d, err))
		return -1;
	if (check_members(&defrag, err))
		return -1;
	memcpy(defrag.before, defrag.now, sizeof(defrag.now));
	if (dry_run)
		return print_members(&defrag, true, err);
	int failed = defragment_all(&defrag, err);
	struct err ignored = ERR_INIT; /* the exit status is about etcd, not about stdout */
	print_members(&defrag, false, &ignored);
	if (failed)
		return -1;
	return fleet_run(d.fleet, clear_no_space, &defrag, first, err);
}

static const struct flag defrag_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client",
	  "client: only show which members would be defragmented" },
	{ GROUP_ACTION, "always", 0, FLAG_BOOL, OPTION(always), NULL,
	  "Defragment even if there is little space to reclaim" },
	{ 0 },
};

const struct command defrag_command = {
	.name = "defrag",
	.about = "Reclaim unused space in etcd's databases",
	.details = "Defragments one member at a time.  The leader goes last, after handing over\n"
		   "leadership.  Skips members with less than 100Mi or 45% unused space.  Refuses\n"
		   "to run while a member is unhealthy or a snapshot is being taken.",
	.examples = "  # How much space can be reclaimed?\n"
		    "  kubectl etcd-backup defrag --ssh-user root --dry-run=client\n"
		    "\n"
		    "  # Every night, after the backup\n"
		    "  kubectl etcd-backup defrag --ssh-user root\n",
	.flags = { defrag_flags, output_flags, cluster_flags, ssh_flags },
	.run = cmd_defrag,
};
