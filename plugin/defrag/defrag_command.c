/*
 * defrag: reclaims unused space in the members' databases, one at a time, the leader last.  A
 * full etcd is compacted first, because it refuses the write by which API servers agree to do that.
 */
#include "cluster/etcd_versions.h"
#include "cluster/member_health.h"
#include "cluster/space_usage.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_metrics.h"
#include "etcd/etcd_records.h"
#include "plugin/cli/options.h"
#include "service/disks.h"
#include "service/probe.h"

enum {
	REQUEST_MS = 60 * 1000,
	DEFRAG_MS = 30 * 60 * 1000,
	WAL_FILE_BYTES = 64 * 1000 * 1000,
};

struct defrag {
	const struct options *opts;
	struct discovery *found;
	struct etcd_status now[CLUSTER_MEMBERS_MAX], before[CLUSTER_MEMBERS_MAX];
	uint64_t took_ms[CLUSTER_MEMBERS_MAX]; /* 0: not defragmented */
	uint64_t compact_to;                   /* a revision; 0: etcd is not full */
	struct defrag_remains remains[CLUSTER_MEMBERS_MAX];
	bool has_locks;
};

static int check_lock(struct node *node, struct err *err)
{
	struct lock lock;

	if (run_state_read_lock(node, deadline_in(REQUEST_MS), &lock, err) || !lock.run[0])
		return err->code ? -1 : 0;
	err_set(err, ERR_UNSAFE, "another run holds the lock: %s", lock.message);
	return err_hint(err,
			"wait for that run to finish; kubectl etcd-backup runs shows its progress");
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
	    etcd_metrics(client, deadline, &metrics, err) ||
	    (!defrag->has_locks && check_lock(node, err)))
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
	return defrag->opts->always || defrag->compact_to ||
	       member_wastes_space(&defrag->before[i]);
}

static bool has_no_space_alarm(const struct defrag *defrag)
{
	for (size_t i = 0; i < defrag->found->cluster.count; i++)
		if (defrag->now[i].error_flags & ETCD_NO_SPACE)
			return true;
	return false;
}

static bool all_have_room(const struct defrag *defrag)
{
	for (size_t i = 0; i < defrag->found->cluster.count; i++) {
		struct member member = defrag->found->cluster.members[i];
		if (defrag->now[i].quota) /* the manifest may be newer than the process */
			member.quota = defrag->now[i].quota;
		if (!quota_has_room(&member, defrag->now[i].db_size))
			return false;
	}
	return true;
}

static uint64_t newest_revision(const struct defrag *defrag)
{
	uint64_t newest = 0;

	for (size_t i = 0; i < defrag->found->cluster.count; i++)
		if (defrag->now[i].revision > newest)
			newest = defrag->now[i].revision;
	return newest;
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

/*
 * etcd copies the live data into a new file before it gives up the old one, and it ends if it then
 * has no room for the next file of its WAL.
 */
static int check_disk(struct node *node, const struct member *member, uint64_t in_use,
		      uint64_t to_be_freed, struct err *err)
{
	const uint64_t needed = in_use + WAL_FILE_BYTES;
	uint64_t available;

	if (needed <= to_be_freed || !probe_space(node, member->data_dir, needed - to_be_freed,
						  deadline_in(REQUEST_MS), &available, err))
		return 0;
	return err_in(err, "for a copy of the live data");
}

static int find_remains(struct node *node, void *arg, struct err *err)
{
	struct defrag *defrag = arg;
	const struct discovery *d = defrag->found;
	const size_t i = node->index;

	if (i >= d->cluster.count)
		return 0;
	return disks_find_remains(node, &d->cluster.members[i], d->hosts[i].arena,
				  deadline_in(REQUEST_MS), &defrag->remains[i], err);
}

/* etcd leaves its copy behind if it runs out of room, or ends while it defragments. */
static int remove_remains(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;

	if (find_remains(node, arg, err))
		return -1;
	const struct tree *paths = defrag->remains[node->index].paths;
	for (const struct tree *at = paths ? paths->first : NULL; at; at = at->next) {
		if (node_run(node, argv("rm", "-f", "--", at->text), deadline_in(REQUEST_MS), NULL,
			     err))
			return -1;
		log_notice("Removed %s on %s, which a failed defragmentation had left.", at->text,
			   node->name);
	}
	return 0;
}

static int check_planned_disk(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	const size_t i = node->index;

	return check_disk(node, &defrag->found->cluster.members[i], defrag->now[i].db_in_use,
			  defrag->remains[i].bytes, err);
}

static int check_planned_disks(struct defrag *defrag, struct err *err)
{
	bool only[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t i = 0; i < defrag->found->cluster.count; i++)
		only[i] = needs_defrag(defrag, i);
	return fleet_run(defrag->found->fleet, check_planned_disk, defrag, only, err);
}

static int defragment(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	const uint64_t timeout_ms = defrag->opts->timeout_ms ? defrag->opts->timeout_ms : DEFRAG_MS;
	const struct member *member = &defrag->found->cluster.members[node->index];
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline_in(REQUEST_MS), err);
	struct etcd_status status;

	/* Each member compacts at its own pace, so each is asked, and waited for. */
	if (!client || (defrag->compact_to && !defrag->now[node->index].learner &&
			etcd_compact(client, defrag->compact_to, deadline_in(timeout_ms), err)))
		return -1;
	if (etcd_status(client, deadline_in(REQUEST_MS), &status, err) ||
	    check_disk(node, member, status.db_in_use, 0, err))
		return -1;
	if (!etcd_defragment(client, deadline_in(timeout_ms), err))
		return 0;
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
	progress_line(&progress, "defragmenting %s", defrag->found->hosts[i].node.name);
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
	const uint64_t deadline = deadline_in(REQUEST_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &defrag->found->cluster.members[node->index], deadline, err);
	struct etcd_alarm_list alarms;

	if (!client || etcd_alarm_list(client, deadline, &alarms, err))
		return -1;
	for (size_t i = 0; i < alarms.count; i++)
		if (etcd_alarm_kind(alarms.list[i].kind) == ETCD_ALARM_NOSPACE &&
		    etcd_alarm_disarm(client, &alarms.list[i], deadline, err))
			return -1;
	return 0;
}

/* Each member compares a write with its own quota.  The trial changes no key. */
static int check_writes(struct node *node, void *arg, struct err *err)
{
	const struct defrag *defrag = arg;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(
		node, &defrag->found->cluster.members[node->index], deadline_in(REQUEST_MS), err);
	struct etcd_write trial = { .key = "etcd-backup-trial", .value = "" };

	if (client && !etcd_write(client, &trial, 1, true, err))
		return 0;
	err_in(err, "etcd does not accept a write");
	return err_hint(err, "kubectl etcd-backup status shows its alarms");
}

static int accept_writes(struct defrag *defrag, struct err *err)
{
	const bool first[CLUSTER_MEMBERS_MAX] = { true };
	bool members[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t i = 0; i < defrag->found->cluster.count; i++)
		members[i] = !defrag->now[i].learner;
	if (fleet_run(defrag->found->fleet, clear_no_space, defrag, first, err) ||
	    fleet_run(defrag->found->fleet, check_writes, defrag, members, err))
		return -1;
	print_notice("%s", has_no_space_alarm(defrag)
				   ? "Cleared the NOSPACE alarm: etcd accepts writes again."
				   : "etcd has room again, and accepts writes.");
	return 0;
}

/* Nothing but live data is left.  That is an error only if etcd refuses writes. */
static int report_still_full(const struct defrag *defrag, struct err *err)
{
	struct discovery *d = defrag->found;
	struct space_usage usage;
	struct err unread = ERR_INIT;
	const char *advice = "raise etcd's --quota-backend-bytes", *text;

	discover_refresh(d);
	if (space_usage_read(d, deadline_in(5 * (uint64_t)REQUEST_MS), &usage, &unread)) {
		text = arena_printf(d->arena, "it could not be listed: %s", unread.text);
	} else {
		text = space_usage_text(d->arena, &usage);
		advice = space_usage_advice(d->arena, &usage);
	}
	if (!has_no_space_alarm(defrag)) {
		print_warning("live data nearly fills etcd: %s.  To make room, %s", text, advice);
		return 0;
	}
	err_set(err, ERR_ETCD, "etcd still refuses writes, because live data fills it: %s", text);
	return err_hint(err, "%s; then run this command again", advice);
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
		tree_set_string(arena, row, "name", defrag->found->hosts[i].node.name);
		tree_set_string(arena, row, "role", is_leader(before) ? "leader" : "follower");
		tree_set_number(arena, row, "before", before->db_size);
		tree_set_number(arena, row, "used", before->db_in_use);
		if (done || (dry_run && needs_defrag(defrag, i)))
			tree_set_string(arena, row, "action",
					defrag->compact_to ? "compact,defragment" : "defragment");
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

static int plan_defrag(struct operation_ctx *c, struct err *err)
{
	struct defrag *defrag = c->own;

	if (discover(&c->opts->discover, NULL, c->view, err) || check_members(defrag, err) ||
	    fleet_run(c->view->fleet, find_remains, defrag, NULL, err))
		return -1;
	memcpy(defrag->before, defrag->now, sizeof(defrag->now));
	if (has_no_space_alarm(defrag) || !all_have_room(defrag))
		defrag->compact_to = newest_revision(defrag);
	c->needs_no_question = !defrag->compact_to;
	c->is_needless = true;
	for (size_t i = 0; i < c->view->cluster.count; i++)
		c->is_needless &= !needs_defrag(defrag, i) && !defrag->remains[i].paths->first;
	/* How much a compaction leaves is known only afterwards. */
	return defrag->compact_to ? 0 : check_planned_disks(defrag, err);
}

static void show_defrag(struct operation_ctx *c)
{
	const struct defrag *defrag = c->own;

	if (defrag->compact_to)
		print_notice("etcd is %s.  Its history is compacted up to revision %llu, and each "
			     "member is then defragmented, during which it serves no requests.  No "
			     "object changes, but undelete then needs a snapshot and the WAL to "
			     "find what was deleted before.",
			     has_no_space_alarm(defrag) ? "full" : "nearly full",
			     (unsigned long long)defrag->compact_to);
	for (size_t i = 0; i < c->view->cluster.count; i++)
		if (defrag->remains[i].paths->first)
			print_notice(
				"On %s, %s that failed defragmentations have left will be removed.",
				c->view->hosts[i].node.name, SIZE_TEXT(defrag->remains[i].bytes));
	if (options_is_dry_run(c->opts) || c->is_needless)
		print_members(defrag, true, NO_ERR);
}

static int apply_defrag(struct operation_ctx *c, struct err *err)
{
	struct defrag *defrag = c->own;

	defrag->has_locks = true;
	if (check_members(defrag, err) ||
	    fleet_run(c->view->fleet, remove_remains, defrag, NULL, err))
		return -1;
	const int failed = defragment_all(defrag, err);
	if (failed) /* if this fails, too, status names what is left */
		fleet_run(c->view->fleet, remove_remains, defrag, NULL, NO_ERR);
	print_members(defrag, false, NO_ERR); /* the exit status is about etcd, not stdout */
	if (failed || (!defrag->compact_to && !has_no_space_alarm(defrag)))
		return failed;
	return all_have_room(defrag) ? accept_writes(defrag, err) : report_still_full(defrag, err);
}

/*
 * Kubernetes compacts every five minutes without asking anybody, so neither does a job that runs at
 * night.  A user at a terminal may want to undelete something first.
 */
static int cmd_defrag(const struct options *opts, struct err *err)
{
	static const struct operation operation = { plan_defrag, NULL, show_defrag,
						    .apply = apply_defrag, .is_routine = true };
	scoped(discovery) struct discovery view = { .arena = NULL };
	struct defrag defrag = { .opts = opts, .found = &view };

	return operation_run(&operation, &(struct operation_ctx){ opts, &view, .own = &defrag },
			     err);
}

static const struct flag defrag_flags[] = {
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show which members would be defragmented" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask before compacting a full etcd" },
	{ GROUP_ACTION, "always", 0, FLAG_BOOL, OPTION(always), NULL,
	  "Defragment even if there is little space to reclaim" },
	{ 0 },
};

const struct command defrag_command = {
	.name = "defrag",
	.about = "Reclaim unused space in etcd's databases",
	.details = "Defragments one member at a time.  The leader goes last, after handing over\n"
		   "leadership.  Skips members with less than 100Mi or 45% unused space.  Refuses\n"
		   "to run while a member is unhealthy or a snapshot is being taken.\n"
		   "\n"
		   "If etcd is full or nearly so, it compacts first, skips no member, clears the\n"
		   "NOSPACE alarm, and checks that etcd accepts writes.  If live data fills the\n"
		   "quota, it names that data and exits with status 1.",
	.examples = "  # How much space can be reclaimed?\n"
		    "  kubectl etcd-backup defrag --ssh-user root --dry-run=client\n"
		    "\n"
		    "  # After \"database space exceeded\"\n"
		    "  kubectl etcd-backup defrag --ssh-user root\n"
		    "\n"
		    "  # Every night, after the backup\n"
		    "  kubectl etcd-backup defrag --ssh-user root --yes\n",
	.flags = { defrag_flags, output_flags, cluster_flags, ssh_flags },
	.run = cmd_defrag,
};
