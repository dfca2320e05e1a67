/* replace_decide: whom a new member joins, who makes way for it, and whether that is safe. */
#include "plugin/replace/replace.h"

#include "cluster/member_state.h"
#include "etcd/membership.h"

#define HINT_RECOVER "to find the repair that loses the least: kubectl etcd-backup recover"

/* The id does not tell: --force-new-cluster keeps it. */
static bool are_together(const struct host *a, const struct host *b)
{
	return member_serves(a) && member_serves(b) &&
	       a->status.cluster_id == b->status.cluster_id && a->status.leader == b->status.leader;
}

static bool works(const struct host *host)
{
	return member_state(host) == MEMBER_SERVES;
}

static const char *why_unfit(struct arena *arena, const struct host *host)
{
	static const char *const texts[] = {
		[MEMBER_SERVES] = "leads a cluster of its own",
		[MEMBER_LEADERLESS] = "has no leader",
		[MEMBER_CORRUPT] = "has a CORRUPT alarm",
		[MEMBER_EMPTIED] = "has lost its data, and has started empty",
		[MEMBER_JOINING] = "is still a learner",
	};

	if (host->hash_verdict == HASH_OUTVOTED)
		return "has other data than the majority";
	if (member_runs(host))
		return texts[member_state(host)];
	return arena_printf(arena, "does not answer%s%.150s", host->why_no_answer[0] ? ": " : "",
			    host->why_no_answer);
}

/* "; cp-2 has no leader; ..." */
static const char *describe_unfit(const struct replace_facts *f, const struct replace_choice *c)
{
	const struct discovery *d = f->others;
	const char *text = "";

	for (size_t i = 0; i < d->cluster.count; i++)
		if (!c->is_peer[i])
			text = arena_printf(d->arena, "%s; %s %s", text, d->hosts[i].node.name,
					    why_unfit(d->arena, &d->hosts[i]));
	return text;
}

static int refuse_split(const struct replace_facts *f, size_t first, const char *name,
			const struct host *rival, struct err *err)
{
	const struct etcd_status *one = &f->others->hosts[first].status;

	err_set(err, ERR_UNSAFE,
		"%s and %s each claim to be the cluster, and both have data: cluster %llx at "
		"revision %llu, and cluster %llx at revision %llu",
		f->others->hosts[first].node.name, name, (unsigned long long)one->cluster_id,
		(unsigned long long)one->revision, (unsigned long long)rival->status.cluster_id,
		(unsigned long long)rival->status.revision);
	return err_hint(err,
			"save both (kubectl etcd-backup save FILE --member NAME), and compare them "
			"with diff.  Then replace a node that has the wrong data, with "
			"--ignore-check history");
}

int replace_choose_peers(const struct replace_facts *f, bool ignores_history,
			 struct replace_choice *c, struct err *err)
{
	const struct discovery *d = f->others;
	const size_t none = d->cluster.count;
	size_t first = none;

	*c = (struct replace_choice){ .first_peer = 0 };
	/* if there are two clusters, it is one of those that the node is not a part of */
	for (size_t i = none; i-- > 0;)
		if (works(&d->hosts[i]) &&
		    (first == none || !are_together(&d->hosts[i], &f->found)))
			first = i;
	if (first == none) {
		err_set(err, ERR_UNSAFE,
			"no other member works, so %s may have the only copy of the data%s",
			f->node, describe_unfit(f, c));
		return err_hint(err,
				"repair node needs a quorum of the other members; " HINT_RECOVER);
	}
	if (member_serves(&f->found) && !are_together(&f->found, &d->hosts[first]) &&
	    !ignores_history)
		return refuse_split(f, first, f->node, &f->found, err);
	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct host *found = &d->hosts[i];
		const bool together = are_together(found, &d->hosts[first]);
		if (member_serves(found) && !together && !are_together(found, &f->found))
			return refuse_split(f, first, d->hosts[i].node.name, found, err);
		c->is_peer[i] = together && works(found);
	}
	c->first_peer = first;
	return 0;
}

static bool is_at(const struct etcd_member *m, const char *name, const char *address)
{
	scoped(mem) char *host = url_host(m->peer_urls);

	return text_same(m->name, name) || text_same(host, address);
}

/* A host may have several members, so its address counts only if it has no settings to go by. */
static bool is_of_node(const struct replace_facts *f, const struct etcd_member *m)
{
	if (!f->member.name)
		return is_at(m, f->node, f->address);
	return text_same(m->name, f->member.name) ||
	       cluster_same_urls(m->peer_urls, f->member.peer_url);
}

static bool is_peer(const struct replace_facts *f, const struct replace_choice *c, uint64_t id)
{
	for (size_t i = 0; i < f->others->cluster.count; i++)
		if (c->is_peer[i] && f->others->hosts[i].status.member_id == id)
			return true;
	return false;
}

static bool is_listed(const struct replace_facts *f, uint64_t id)
{
	for (size_t i = 0; i < f->listed.count; i++)
		if (f->listed.list[i].id == id)
			return true;
	return false;
}

/*
 * The node's own member makes way; and a learner that an earlier attempt has left at the new
 * address.
 */
static int find_old(const struct replace_facts *f, struct replace_choice *c, struct err *err)
{
	size_t voters = 0;

	for (size_t i = 0; i < f->listed.count; i++) {
		const struct etcd_member *m = &f->listed.list[i];
		const bool own = is_of_node(f, m);
		c->is_old[i] = own || (f->blank.name && is_at(m, f->blank.name, f->blank.address));
		voters += c->is_old[i] && !m->learner;
		if (!c->is_old[i] || m->learner || (own && voters == 1 && !is_peer(f, c, m->id)))
			continue;
		err_set(err, ERR_UNSAFE,
			"%s has the name or the address of another member: %s, at %s",
			own ? f->node : f->blank.name, m->name, m->peer_urls);
		return err_hint(err, "check the names and addresses: kubectl etcd-backup discover");
	}
	return 0;
}

/* etcd takes one learner at a time.  And while any member is corrupt, no API server gets ready. */
static int check_nobody_comes_first(const struct replace_facts *f, const struct replace_choice *c,
				    struct err *err)
{
	const struct discovery *d = f->others;

	for (size_t i = 0; i < f->listed.count; i++) {
		const struct etcd_member *m = &f->listed.list[i];
		if (!m->learner || c->is_old[i])
			continue;
		err_set(err, ERR_UNSAFE, "another member is joining: the learner at %s",
			m->peer_urls);
		return err_hint(err,
				"wait until it votes, or replace its node first.  If nobody needs "
				"it: etcdctl member remove %llx",
				(unsigned long long)m->id);
	}
	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!(d->hosts[i].status.error_flags & ~f->found.status.error_flags & ETCD_CORRUPT))
			continue;
		err_set(err, ERR_UNSAFE, "%s has a CORRUPT alarm, so etcd refuses every request",
			d->hosts[i].node.name);
		return err_hint(err, "begin with that one: kubectl etcd-backup repair node %s",
				d->hosts[i].node.name);
	}
	return 0;
}

static int check_quorum(const struct replace_facts *f, const struct replace_choice *c,
			struct err *err)
{
	size_t working = 0, others = 0;
	const char *down = NULL;
	bool old_votes = false;

	for (size_t i = 0; i < f->listed.count; i++) {
		const struct etcd_member *m = &f->listed.list[i];
		old_votes |= c->is_old[i] && !m->learner;
		if (c->is_old[i] || m->learner)
			continue;
		others++;
		if (is_peer(f, c, m->id))
			working++;
		else
			down = m->name;
	}
	if (membership_has_room(working, others, old_votes))
		return 0;
	err_set(err, ERR_UNSAFE,
		"%zu of the %zu other voters are known to work, which is too few to replace %s "
		"without a risk to the quorum%s",
		working, others, f->node, describe_unfit(f, c));
	if (down && *down && !old_votes && 2 * working > others)
		return err_hint(
			err, "begin with the one that is down: kubectl etcd-backup repair node %s",
			down);
	return err_hint(err, "if more of them work, name all in --nodes.  Else, " HINT_RECOVER);
}

/* The new member gets the leader's data, so a wrong copy must not be there to spread. */
static int check_peers_agree(const struct replace_facts *f, struct err *err)
{
	const struct discovery *d = f->others;

	for (const struct host *h = d->hosts; h < d->hosts + d->cluster.count; h++) {
		if (h->hash_verdict == HASH_DISPUTED) {
			err_set(err, ERR_UNSAFE,
				"the members have different data, and no majority shows which is "
				"right");
			return err_hint(err,
					"to see the keys that differ: kubectl etcd-backup recover");
		}
		if (h->hash_verdict == HASH_OUTVOTED && (f->found.hash_verdict != HASH_OUTVOTED ||
							 h->status.leader == h->status.member_id)) {
			err_set(err, ERR_UNSAFE,
				"%s has other data than the majority, and could pass it on",
				h->node.name);
			return err_hint(err,
					"begin with that one: kubectl etcd-backup repair node %s",
					h->node.name);
		}
	}
	return 0;
}

int replace_choose_old(const struct replace_facts *f, struct replace_choice *c, struct err *err)
{
	if (check_peers_agree(f, err))
		return -1;
	c->is_healthy = works(&f->found) &&
			are_together(&f->found, &f->others->hosts[c->first_peer]) &&
			is_listed(f, f->found.status.member_id);
	if (c->is_healthy) {
		err_set(err, ERR_UNSAFE,
			f->found.hash_fault
				? "the member on %s votes and has a leader, and its data could not "
				  "be compared"
				: "the member on %s is healthy: it votes, and has the others' data",
			f->node);
		return err_hint(err, "kubectl etcd-backup status shows what else may be wrong");
	}
	return find_old(f, c, err) || check_quorum(f, c, err) || check_nobody_comes_first(f, c, err)
		       ? -1
		       : 0;
}

int replace_check_known(const struct replace_facts *f, bool assume_down, struct err *err)
{
	if (f->address || assume_down)
		return 0;
	for (size_t i = 0; i < f->listed.count; i++)
		if (text_same(f->listed.list[i].name, f->node))
			return 0;
	err_set(err, ERR_USAGE, "there is no node or member \"%s\"", f->node);
	return err_hint(err, "check the name.  If it is right, and that machine is off for good, "
			     "add --assume-down");
}

const char *replace_fault(const struct replace_facts *f, const struct replace_choice *c)
{
	for (size_t i = 0; i < f->listed.count; i++)
		if (c->is_old[i])
			return why_unfit(f->others->arena, &f->found);
	return "is not in etcd's list of members";
}
