#include "cluster/serving.h"

enum rank { RANK_SERVES, RANK_ANSWERS, RANK_DOWN, RANK_STRAY };

bool member_serves(const struct found_node *found)
{
	return found->answers && found->status.leader && !found->emptied;
}

/* Whether the member of `lister` has sent a list of voters that lacks the member of `host`. */
static bool omits(const struct discovery *d, size_t lister, size_t host)
{
	const char *voters = d->found[lister].listed_voters;

	return voters && !cluster_is_voter(voters, &d->cluster.members[host]);
}

static bool is_only_voter(const struct found_node *found)
{
	return found->listed_voters && !strchr(found->listed_voters, ' ');
}

bool member_is_stray(const struct discovery *d, size_t host)
{
	return d->found[host].emptied && is_only_voter(&d->found[host]) && d->cluster.count > 1;
}

const char *cluster_find_stray(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (member_is_stray(d, i))
			return d->nodes[i].name;
	return NULL;
}

static enum rank rank_of(const struct discovery *d, size_t host)
{
	if (member_is_stray(d, host))
		return RANK_STRAY;
	if (member_serves(&d->found[host]))
		return RANK_SERVES;
	return d->found[host].answers ? RANK_ANSWERS : RANK_DOWN;
}

size_t cluster_order_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX])
{
	size_t count = 0;

	for (enum rank rank = RANK_SERVES; rank < RANK_STRAY; rank++)
		for (size_t i = 0; i < d->cluster.count; i++)
			if (rank_of(d, i) == rank)
				hosts[count++] = i;
	return count;
}

/* --force-new-cluster keeps the cluster's id, and two leaders alone may be an election. */
static bool are_split(const struct discovery *d, size_t one, size_t other)
{
	const struct found_node *a = &d->found[one], *b = &d->found[other];

	if (!member_serves(a) || !member_serves(b) || a->status.learner || b->status.learner)
		return false;
	return a->cluster_id != b->cluster_id || (a->status.leader != b->status.leader &&
						  (omits(d, one, other) || omits(d, other, one)));
}

int cluster_check_not_split(const struct discovery *d, struct err *err)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		for (size_t k = i + 1; k < d->cluster.count; k++) {
			if (!are_split(d, i, k))
				continue;
			err_set(err, ERR_UNSAFE,
				"%s and %s are members of two clusters, and both have data",
				d->nodes[i].name, d->nodes[k].name);
			return err_hint(err,
					"kubectl etcd-backup status shows the revision of each; "
					"name only the nodes of one of them in --nodes");
		}
	return 0;
}
