/* replace_history: whether the peers have all that the node's old data has. */
#include "plugin/replace/replace.h"

#include "cluster/database_files.h"
#include "cluster/member_state.h"

static int read_own_end(struct node *node, void *arg, struct err *err)
{
	struct replace *r = arg;

	r->own_end = member_history_end(node, &r->own.cluster.members[0],
					discover_key_prefix(&r->others), false, err);
	return 0;
}

static int find_on_peer(struct node *node, void *arg, struct err *err)
{
	struct replace *r = arg;

	(void)err;
	r->history =
		member_history_find(node, &r->others.cluster.members[node->index], &r->own_end);
	return 0;
}

/* A follower may not have the last entries yet. */
static size_t newest_peer(const struct replace *r)
{
	const struct host *found = r->others.hosts;
	size_t newest = r->choice.first_peer;

	for (size_t i = 0; i < r->others.cluster.count; i++)
		if (r->choice.is_peer[i] &&
		    found[i].status.raft_index > found[newest].status.raft_index)
			newest = i;
	return newest;
}

/* While the peers count the member as theirs, Raft sees to it that they have what it committed. */
static bool is_still_listed(const struct replace *r)
{
	for (size_t i = 0; i < r->facts.listed.count; i++) {
		const struct etcd_member *m = &r->facts.listed.list[i];
		if (r->choice.is_old[i] &&
		    (r->data_cluster ? m->id == r->data_member : m->name[0] != '\0'))
			return true;
	}
	return false;
}

/* A member that has started empty may have been stopped since. */
static bool is_emptied(struct replace *r)
{
	database_files_survey(&r->own, false);
	return member_state(&r->own.hosts[0]) == MEMBER_EMPTIED;
}

const char *replace_describe_histories(const struct replace *r)
{
	const struct history_end *own = &r->own_end;
	const char *own_text =
		own->revision ? arena_printf(r->plan.arena, "has revision %llu, written %s",
					     (unsigned long long)own->revision,
					     TIME_TEXT(own->written_at))
			      : "cannot be read";

	return arena_printf(r->plan.arena,
			    "the database of %s %s; the cluster of %s has revision %llu at %s",
			    r->facts.node, own_text, r->peers,
			    (unsigned long long)r->others.hosts[newest_peer(r)].status.revision,
			    TIME_TEXT(now_unix()));
}

static int refuse_parted(const struct replace *r, struct err *err)
{
	const char *node = r->facts.node;

	err_set(err, ERR_UNSAFE,
		"%s has committed entries that the cluster lacks, as after --force-new-cluster: %s",
		node, replace_describe_histories(r));
	return err_hint(err,
			"to keep the cluster's data, add --ignore-check history.  To keep that of "
			"%s%s: kubectl etcd-backup save old.db --member %s --allow-degraded, and "
			"then: kubectl etcd-backup restore old.db --ignore-check unlisted-members",
			node, r->others.named_nodes ? " (add your --nodes to both)" : "", node);
}

int replace_check_history(const struct replace_settings *settings, struct replace *r,
			  struct err *err)
{
	const uint64_t cluster = r->others.hosts[r->choice.first_peer].cluster_id;

	r->history = HISTORY_CONTAINED;
	if (r->data_cluster && r->data_cluster != cluster) /* replace_show() warns of that */
		return 0;
	const struct host *own = &r->facts.found;
	const bool has_own_leader =
		member_serves(own) &&
		own->status.leader != r->others.hosts[r->choice.first_peer].status.leader;
	const bool is_theirs = is_still_listed(r) && !has_own_leader;
	/* One that is down is compared all the same: a restore by hand can keep all ids. */
	if ((is_theirs && (member_runs(own) || !r->data_cluster)) || is_emptied(r))
		return 0;
	if (fleet_run_on(r->own.fleet, 0, read_own_end, r, err))
		return -1;
	if (!r->data_cluster && !r->own_end.written_at) /* the node has no data at all */
		return 0;
	r->history = HISTORY_UNKNOWN;
	if (r->data_cluster && fleet_run_on(r->others.fleet, newest_peer(r), find_on_peer, r, err))
		return -1;
	if (r->history == HISTORY_UNKNOWN && is_theirs)
		r->history = HISTORY_CONTAINED;
	if (r->history == HISTORY_UNKNOWN &&
	    r->own_end.revision > r->others.hosts[newest_peer(r)].status.revision)
		r->history = HISTORY_PARTED;
	return r->history == HISTORY_PARTED && !settings->ignores_history ? refuse_parted(r, err)
									  : 0;
}
