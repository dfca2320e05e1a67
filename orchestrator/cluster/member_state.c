#include "cluster/member_state.h"

enum rank { RANK_SERVES, RANK_ANSWERS, RANK_DOWN, RANK_REMOVED };

/* The words are those of etcd 3.5 to 3.7, its raft library, and bbolt. */
bool etcd_log_blames_data(const char *line)
{
	static const char *const of_machine[] = { "no space left",          "permission denied",
						  "read-only file system",  "too many open files",
						  "cannot allocate memory", "already locked",
						  "input/output error" };
	static const char *const of_data[] = { "crc mismatch",
					       "wal: ",
					       "walpb: ",
					       "read WAL",
					       "snap: ",
					       "invalid database",
					       "checksum error",
					       "failed to open database",
					       "failed to recover v3 backend",
					       "failed to find database snapshot",
					       "raft log corrupted",
					       "data inconsistency",
					       "already been bootstrapped",
					       "freepages: " };

	for (size_t i = 0; i < LENGTH(of_machine); i++)
		if (strstr(line, of_machine[i]))
			return false;
	for (size_t i = 0; i < LENGTH(of_data); i++)
		if (strstr(line, of_data[i]))
			return true;
	return false;
}

static enum member_state classify_silence(const struct host *host)
{
	if (!host->reached && host->silent)
		return MEMBER_UNREACHABLE;
	if (host->read_error.cause == CAUSE_BLANK)
		return MEMBER_BLANK;
	if (host->data_fault)
		return text_same(host->data_fault, "missing") ? MEMBER_EMPTIED : MEMBER_DAMAGED;
	if (host->has_empty_file)
		return MEMBER_EMPTIED;
	if (host->last_words)
		return etcd_log_blames_data(host->last_words) ? MEMBER_DAMAGED : MEMBER_STOPPED;
	return host->read && !host->not_asked && !host->refused_by_auth ? MEMBER_STOPPED
									: MEMBER_UNKNOWN;
}

enum member_state member_state(const struct host *host)
{
	if (host->no_member)
		return MEMBER_NONE;
	if (!host->answers)
		return classify_silence(host);
	if (host->status.learner && host->status.leader)
		return MEMBER_JOINING;
	if (host->emptied)
		return MEMBER_EMPTIED;
	if ((host->status.error_flags & ETCD_CORRUPT) || host->hash_verdict == HASH_OUTVOTED)
		return MEMBER_CORRUPT;
	return host->status.leader ? MEMBER_SERVES : MEMBER_LEADERLESS;
}

bool member_serves(const struct host *found)
{
	return found->answers && found->status.leader && !found->emptied;
}

/* Whether the member of `lister` has sent a list of voters that lacks the member of `host`. */
static bool omits(const struct discovery *d, size_t lister, size_t host)
{
	const char *voters = d->hosts[lister].listed_voters;

	return voters && !cluster_is_voter(voters, &d->cluster.members[host]);
}

bool cluster_omits_member(const struct discovery *d, size_t host)
{
	const struct host *own = &d->hosts[host];
	bool has_list = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!member_serves(&d->hosts[i]) || !d->hosts[i].listed_voters)
			continue;
		if (!omits(d, i, host) &&
		    (!own->answers || own->emptied || own->cluster_id == d->hosts[i].cluster_id))
			return false;
		has_list = true;
	}
	return has_list;
}

enum member_state cluster_member_state(const struct discovery *d, size_t host)
{
	const enum member_state state =
		host < d->cluster.count ? member_state(&d->hosts[host]) : MEMBER_NONE;
	const bool is_apart = state == MEMBER_STOPPED || state == MEMBER_LEADERLESS;

	return is_apart && cluster_omits_member(d, host) ? MEMBER_REMOVED : state;
}

const char *cluster_member_evidence(const struct discovery *d, size_t index)
{
	static const char *const texts[MEMBER_JOINING + 1] = {
		[MEMBER_LEADERLESS] = "etcd runs, but has no leader",
		[MEMBER_CORRUPT] = "etcd has raised the alarm CORRUPT",
		[MEMBER_EMPTIED] = "etcd has lost its data, and started empty",
		[MEMBER_REMOVED] = "the members that have the quorum do not list it",
		[MEMBER_BLANK] = "it has neither etcd nor the files of a control plane",
		[MEMBER_JOINING] = "it does not vote yet",
	};
	const struct host *host = &d->hosts[index];
	const char *text = texts[cluster_member_state(d, index)];

	if (host->data_fault)
		return arena_printf(d->arena, "etcd's data is %s%s%s", host->data_fault,
				    host->data_detail ? ": " : "",
				    host->data_detail ? host->data_detail : "");
	if (host->hash_verdict == HASH_OUTVOTED || host->hash_verdict == HASH_DISPUTED)
		return arena_printf(d->arena, "its HashKV at revision %llu is %08x%s",
				    (unsigned long long)host->hash.revision, host->hash.hash,
				    host->hash_verdict == HASH_OUTVOTED
					    ? ", and the majority has another"
					    : "");
	if (!text && host->last_words)
		return arena_printf(d->arena, "etcd has ended: %s", host->last_words);
	return text || !host->why_no_answer[0] ? text : host->why_no_answer;
}

size_t member_count_voters(const struct host *host)
{
	size_t count = 0;

	for (const char *at = host->listed_voters; at && *at; at = strchr(at + 1, ' '))
		count++;
	return count;
}

bool member_is_stray(const struct discovery *d, size_t host)
{
	return d->hosts[host].emptied && member_count_voters(&d->hosts[host]) == 1 &&
	       d->cluster.count > 1;
}

const char *cluster_find_stray(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (member_is_stray(d, i))
			return d->hosts[i].node.name;
	return NULL;
}

static enum rank rank_of(const struct discovery *d, size_t host)
{
	if (member_serves(&d->hosts[host]))
		return RANK_SERVES;
	if (cluster_member_state(d, host) == MEMBER_REMOVED)
		return RANK_REMOVED;
	return d->hosts[host].answers ? RANK_ANSWERS : RANK_DOWN;
}

static bool comes_before(const struct discovery *d, size_t one, size_t other)
{
	if (rank_of(d, one) != RANK_ANSWERS || rank_of(d, other) != RANK_ANSWERS)
		return rank_of(d, one) < rank_of(d, other);
	return d->hosts[one].status.revision > d->hosts[other].status.revision;
}

static size_t order_members(const struct discovery *d, bool with_silent, size_t hosts[])
{
	size_t count = 0, at;

	for (size_t i = 0; i < d->cluster.count; i++) {
		if (member_is_stray(d, i) || (!with_silent && !d->hosts[i].answers))
			continue;
		for (at = count++; at && comes_before(d, i, hosts[at - 1]); at--)
			hosts[at] = hosts[at - 1];
		hosts[at] = i;
	}
	return count;
}

size_t cluster_order_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX])
{
	return order_members(d, true, hosts);
}

size_t cluster_running_members(const struct discovery *d, size_t hosts[CLUSTER_MEMBERS_MAX])
{
	return order_members(d, false, hosts);
}

/* --force-new-cluster keeps the cluster's id, and two leaders alone may be an election. */
static bool are_split(const struct discovery *d, size_t one, size_t other)
{
	const struct host *a = &d->hosts[one], *b = &d->hosts[other];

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
				d->hosts[i].node.name, d->hosts[k].node.name);
			return err_hint(err, "kubectl etcd-backup status shows the revision of "
					     "each; name only the nodes of one of them in --nodes");
		}
	return 0;
}
