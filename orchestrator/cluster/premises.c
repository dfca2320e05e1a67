#include "cluster/premises.h"

#include "cluster/cluster_uid.h"
#include "cluster/member_state.h"
#include "steps/paths.h"
#include "steps/run_state.h"

/* A member that hung before is likely to hang again, and the user is waiting for the API. */
enum { NODE_MS = 30 * 1000, MEMBER_MS = 5 * 1000, SILENT_MEMBER_MS = 2 * 1000 };

struct observation {
	struct premises *out;
	bool asks_members;  /* else the answers in the view are taken */
	const char *prefix; /* see discover_known_prefix() */
};

/* The run that holds the lock has not ended. */
static int read_ended_runs(struct node *node, struct host_premises *out, struct err *err)
{
	const uint64_t deadline = deadline_in(NODE_MS);
	struct lock lock;
	size_t count, older;

	if (run_state_list_runs(node, deadline, out->runs, PREMISE_RUNS_MAX, &count, &older, err))
		return -1;
	if (!count)
		return 0;
	if (run_state_read_lock(node, deadline, &lock, err))
		return -1;
	memcpy(out->locked_by, lock.run, RUN_ID_SIZE);
	for (size_t i = 0; i < count; i++)
		if (!run_belongs_to(lock.run, out->runs[i]))
			memmove(out->runs[out->run_count++], out->runs[i], RUN_ID_SIZE);
	return 0;
}

/* Updates `answers`, `status` and `emptied`.  Silence is an answer here, and no error. */
static void ask_member(struct node *node, const struct member *member, const char *prefix,
		       struct host *found)
{
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, member, deadline_in(NODE_MS), NO_ERR);
	const uint64_t deadline = deadline_in(found->answers ? MEMBER_MS : SILENT_MEMBER_MS);

	found->answers = client && !etcd_status(client, deadline, &found->status, NO_ERR);
	if (found->answers && member->by_kubeadm && prefix)
		cluster_ask_emptied(client, prefix, deadline_in(MEMBER_MS), &found->emptied,
				    NO_ERR);
}

/* A WAL that is missing or damaged has no ids, and may be the very reason for the plan. */
static void read_wal_ids(struct node *node, const struct member *member, struct host_premises *out)
{
	scoped(mem) char *wal = path_wal(member->data_dir, member->wal_dir);

	if (probe_wal_ids(node, wal, deadline_in(NODE_MS), &out->member_id, &out->cluster_id,
			  NO_ERR))
		out->member_id = out->cluster_id = 0;
}

static int observe_host(struct node *node, void *arg, struct err *err)
{
	const struct observation *observation = arg;
	const struct discovery *view = observation->out->view;
	const struct member *member = &view->cluster.members[node->index];
	struct host_premises *out = &observation->out->hosts[node->index];
	struct host found = view->hosts[node->index];

	if ((!found.reached && !view->blank) || found.read_error.code)
		return 0;
	out->name = node->name;
	if (found.read && observation->asks_members)
		ask_member(node, member, observation->prefix, &found);
	if (found.answers) {
		out->cluster_id = found.status.cluster_id;
		out->member_id = found.status.member_id;
		out->serves = member_serves(&found);
	} else if (found.read) {
		read_wal_ids(node, member, out);
	}
	return read_ended_runs(node, out, err);
}

static struct premises *observe(const struct discovery *view, bool asks_members, struct err *err)
{
	struct premises *out = arena_alloc(view->arena, sizeof(*out));
	struct observation observation = { out, asks_members, discover_known_prefix(view) };

	out->view = view;
	return fleet_run(view->fleet, observe_host, &observation, NULL, err) ? NULL : out;
}

struct premises *premises_note(const struct discovery *view, struct err *err)
{
	return observe(view, false, err);
}

int premises_check(const struct premises *noted, const char *own_run, struct err *err)
{
	struct premises *now = observe(noted->view, true, err);

	if (!now)
		return -1;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		if (text_same(now->hosts[i].locked_by, own_run))
			now->hosts[i].locked_by[0] = '\0';
	return premises_compare(noted->hosts, now->hosts, CLUSTER_MEMBERS_MAX, err);
}

static bool has_run(const struct host_premises *host, const char *run)
{
	for (size_t i = 0; i < host->run_count; i++)
		if (text_same(host->runs[i], run))
			return true;
	return false;
}

static int compare_host(const struct host_premises *before, const struct host_premises *now,
			bool any_served, struct err *err)
{
	if (now->locked_by[0] && !text_same(now->locked_by, before->locked_by))
		return err_set(err, ERR_UNSAFE, "run %s has locked %s", now->locked_by, now->name);
	for (size_t i = now->run_count; i-- > 0;)
		if (!has_run(before, now->runs[i]))
			return err_set(err, ERR_UNSAFE, "run %s has worked on %s", now->runs[i],
				       now->name);
	if (before->cluster_id && now->cluster_id &&
	    (before->cluster_id != now->cluster_id || before->member_id != now->member_id))
		return err_set(err, ERR_UNSAFE,
			       "%s was member %llx of etcd cluster %llx, and is now member %llx of "
			       "cluster %llx",
			       now->name, (unsigned long long)before->member_id,
			       (unsigned long long)before->cluster_id,
			       (unsigned long long)now->member_id,
			       (unsigned long long)now->cluster_id);
	if (now->serves && !any_served)
		return err_set(err, ERR_UNSAFE, "etcd on %s did not serve then, and does now",
			       now->name);
	return 0;
}

int premises_compare(const struct host_premises before[], const struct host_premises now[],
		     size_t count, struct err *err)
{
	bool any_served = false;

	for (size_t i = 0; i < count; i++)
		any_served |= before[i].serves;
	for (size_t i = 0; i < count; i++)
		if (compare_host(&before[i], &now[i], any_served, err))
			return premises_refuse(err);
	return 0;
}

int premises_refuse(struct err *err)
{
	err_in(err, "the cluster has changed since the plan was made");
	err_because(err, CAUSE_OUTDATED);
	return err_hint(err, "kubectl etcd-backup status shows how it is now.  If you still need "
			     "this command, run it again for a new plan");
}
