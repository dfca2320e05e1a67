#include "cluster/pick_member.h"

#include "cluster/cluster_uid.h"
#include "cluster/member_health.h"

static bool has_name(const struct discovery *d, size_t i, const char *name)
{
	return !name || text_same(d->cluster.members[i].name, name) ||
	       text_same(d->hosts[i].node.name, name);
}

/* A member that does not answer may still have its database file. */
static unsigned health_of(const struct host *found)
{
	return found->answers ? member_health(&found->status) : HEALTH_DOWN;
}

/* If it is not usable, err says why. */
static bool is_usable(const struct discovery *d, size_t i, bool degraded, struct err *err)
{
	const struct host *f = &d->hosts[i];
	unsigned health = health_of(f);
	bool other_error = health & HEALTH_OTHER_ERROR;
	char message[HEALTH_WORDS];

	if (f->emptied || f->file_fault) {
		err_set(err, ERR_UNSAFE, "%s: %s%s", d->hosts[i].node.name,
			f->emptied ? "it has lost its data and started empty: etcd has no "
				     "kubeadm-config"
				   : "its database file: ",
			f->emptied ? "" : f->file_fault);
		return false;
	}
	if (!health || (degraded && (f->answers || f->read)))
		return true;
	member_health_text(health, message);
	err_set(err, ERR_UNSAFE, "%s: %s%s%s", d->hosts[i].node.name,
		f->answers     ? message
		: f->not_asked ? f->why_no_answer
			       : "does not answer",
		other_error ? ": " : "", other_error ? f->reported_problem : "");
	return false;
}

static uint64_t revision_of(const struct host *found)
{
	return found->answers ? found->status.revision : found->file_revision;
}

static bool is_better(const struct host *one, const struct host *best)
{
	unsigned health = health_of(one), best_health = health_of(best);
	bool leads = text_same(one->role, "leader"), best_leads = text_same(best->role, "leader");

	/* without a healthy member the newest data counts, unless etcd has found it corrupt */
	if (health && best_health && !((health ^ best_health) & HEALTH_CORRUPT) &&
	    revision_of(one) != revision_of(best))
		return revision_of(one) > revision_of(best);
	if (health != best_health)
		return health < best_health;
	if (leads != best_leads)
		return best_leads;
	return one->status.raft_applied > best->status.raft_applied;
}

static bool is_other_cluster(const struct host *one, const struct host *other)
{
	return one->cluster_id && other->cluster_id && one->cluster_id != other->cluster_id;
}

static int refuse_two_clusters(const struct discovery *d, size_t one, size_t other, struct err *err)
{
	err_set(err, ERR_UNSAFE, "%s and %s are members of two clusters", d->hosts[one].node.name,
		d->hosts[other].node.name);
	return err_hint(err, "kubectl etcd-backup status shows the revision of each; "
			     "save --member NAME chooses one");
}

/*
 * When kubeadm's first control plane loses its data, it starts an empty cluster of one member and
 * reports that it is healthy.  Its snapshot would become `latest`.
 */
static int check_not_started_empty(const struct discovery *d, size_t picked, struct err *err)
{
	if (!d->hosts[picked].answers) /* then the list is not its own */
		return 0;
	for (size_t i = 0; d->listed_count == 1 && i < d->cluster.count; i++) {
		if (i == picked || !d->hosts[i].read)
			continue;
		err_set(err, ERR_UNSAFE,
			"etcd on %s lists no other member, although %s has an etcd manifest: it "
			"may have lost its data and started empty",
			d->hosts[picked].node.name, d->hosts[i].node.name);
		return err_hint(err,
				"save a member that has the data: save FILE --allow-degraded "
				"--member %s.  Use --member %s only if you have made it the only "
				"member yourself",
				d->hosts[i].node.name, d->hosts[picked].node.name);
	}
	return 0;
}

static int refuse_all(const struct discovery *d, const char *name, bool degraded, struct err *err)
{
	scoped(buf) struct buf reasons = BUF_INIT(400);
	bool one_is_there = false;

	for (size_t i = 0; i < d->cluster.count; i++) {
		struct err why = ERR_INIT;
		if (!has_name(d, i, name))
			continue;
		if (!is_usable(d, i, degraded, &why))
			buf_addf(&reasons, "%s%s", reasons.len ? "; " : "", why.text);
		one_is_there |= !degraded && is_usable(d, i, true, &why);
	}
	err_set(err, ERR_UNSAFE, "no healthy member to take a snapshot from: %s",
		buf_str(&reasons));
	if (one_is_there)
		return err_hint(err, "kubectl etcd-backup discover shows the health of each "
				     "member; save --allow-degraded takes a snapshot anyway, and "
				     "notes the problem in its metadata");
	if (!cluster_is_emptied(d))
		return err_hint(err,
				"kubectl etcd-backup discover shows the health of each member");
	err->lasts = true;
	return err_hint(err, "restore a snapshot: kubectl etcd-backup help disaster.  If the "
			     "cluster is meant to be like this: save --allow-empty");
}

int pick_member(const struct discovery *d, const char *name, bool degraded, size_t *chosen,
		struct err *err)
{
	size_t count = d->cluster.count, best = count;
	bool name_known = false;

	for (size_t i = 0; i < count; i++) {
		if (!has_name(d, i, name))
			continue;
		name_known = true;
		if (!is_usable(d, i, degraded, NO_ERR))
			continue;
		if (best < count && is_other_cluster(&d->hosts[i], &d->hosts[best]))
			return refuse_two_clusters(d, best, i, err);
		if (best == count || is_better(&d->hosts[i], &d->hosts[best]))
			best = i;
	}
	if (!name_known)
		return err_set(err, ERR_USAGE, "no member is called %s", name ? name : "");
	if (best == count)
		return refuse_all(d, name, degraded, err);
	if (!name && check_not_started_empty(d, best, err))
		return -1;
	*chosen = best;
	return 0;
}

int pick_members(const struct discovery *d, bool degraded, bool wanted[], struct err why[],
		 struct err *err)
{
	size_t count = d->cluster.count, first = count;

	for (size_t i = 0; i < count; i++) {
		why[i] = ERR_INIT;
		wanted[i] = is_usable(d, i, degraded, &why[i]);
		if (!wanted[i])
			continue;
		if (first == count)
			first = i;
		else if (is_other_cluster(&d->hosts[i], &d->hosts[first]))
			return refuse_two_clusters(d, first, i, err);
	}
	if (first == count)
		return refuse_all(d, NULL, degraded, err);
	for (size_t i = 0; i < count; i++)
		if (d->hosts[i].answers && check_not_started_empty(d, i, err))
			return -1;
	return 0;
}
