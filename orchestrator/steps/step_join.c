/* step_join: see join.h.  etcd refuses a change for a few seconds after any other, so all retry. */
#include "steps/join.h"

#include "base/log.h"
#include "etcd/etcd_alarm.h"
#include "etcd/membership.h"
#include "steps/run_state.h"

#include <stdlib.h>

enum { ASK_MS = 3000, CHANGE_MS = 10 * 1000, CHECK_MS = 8 * 1000, POLL_MS = 200 };

/* Written before the change is asked for: an undo does nothing without it. */
#define MARK_ADDING "adding-learner"

/* One attempt of a step, and what the peers have said in it. */
struct attempt {
	struct node *node;
	const struct play_ctx *ctx;
	const struct member *member;
	uint64_t deadline;   /* of the step */
	uint64_t *next_look; /* for service_gave_up() */
	bool is_last;        /* another attempt would not help */

	/* set by ask_peers() */
	struct etcd_client *client; /* of the leader, or else of another peer that works */
	struct etcd_status status;  /* of that peer */
	const char *peer;           /* its name */
	struct etcd_members listed;
	uint64_t working[CLUSTER_MEMBERS_MAX]; /* ids */
	size_t working_count;
};

static void attempt_scoped(struct attempt *a)
{
	etcd_client_free(a->client);
}

static uint64_t soon(const struct attempt *a, uint64_t ms)
{
	return deadline_sooner(a->deadline, ms);
}

static uint64_t parse_id(const char *hex)
{
	return hex ? strtoull(hex, NULL, 16) : 0;
}

static bool is_old(const struct attempt *a, uint64_t id)
{
	for (const struct tree *at = tree_first(a->ctx->join, "old"); at; at = at->next)
		if (parse_id(tree_text(at)) == id)
			return true;
	return false;
}

static bool is_listed(const struct attempt *a, uint64_t id)
{
	for (size_t i = 0; i < a->listed.count; i++)
		if (a->listed.list[i].id == id)
			return true;
	return false;
}

static bool has_old_voter(const struct attempt *a)
{
	for (size_t i = 0; i < a->listed.count; i++)
		if (!a->listed.list[i].learner && is_old(a, a->listed.list[i].id))
			return true;
	return false;
}

/* The member that this run has added; NULL: it is not listed. */
static const struct etcd_member *find_new(const struct attempt *a)
{
	for (const struct etcd_member *m = a->listed.list; m < a->listed.list + a->listed.count;
	     m++)
		if (!is_old(a, m->id) && cluster_same_urls(m->peer_urls, a->member->peer_url))
			return m;
	return NULL;
}

static int check_status(const struct attempt *a, const struct etcd_status *status, struct err *err)
{
	const uint64_t cluster = parse_id(tree_string(a->ctx->join, "clusterID"));

	if (status->cluster_id != cluster)
		return err_set(err, ERR_ETCD, "it serves cluster %llx, not %llx",
			       (unsigned long long)status->cluster_id, (unsigned long long)cluster);
	if (!status->leader)
		return err_set(err, ERR_ETCD, "it has no leader");
	return status->error_flags & ETCD_CORRUPT ? err_set(err, ERR_ETCD, "it has a CORRUPT alarm")
						  : 0;
}

static int ask_peer(struct attempt *a, const struct tree *peer, struct err *err)
{
	struct member remote = *a->member;
	struct etcd_status status;

	remote.client_url = tree_string(peer, "url");
	remote.listen_client = NULL;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(a->node, &remote, soon(a, CHANGE_MS), err);
	if (!client || etcd_status(client, soon(a, ASK_MS), &status, err) ||
	    check_status(a, &status, err))
		return -1;
	if (status.revision < tree_number(a->ctx->join, "revision"))
		return err_set(err, ERR_ETCD, "it has gone back to revision %llu: it has lost data",
			       (unsigned long long)status.revision);
	a->working[a->working_count++] = status.member_id;
	if (!a->client || status.leader == status.member_id) {
		etcd_client_free(a->client);
		a->client = client;
		client = NULL;
		a->status = status;
		a->peer = tree_string(peer, "name") ? tree_string(peer, "name") : remote.client_url;
	}
	return 0;
}

/* -1: no peer works, or they have no quorum. */
static int ask_peers(struct attempt *a, struct err *err)
{
	err_set(err, ERR_CONFIG, "the run names no member to join");
	for (const struct tree *at = tree_first(a->ctx->join, "peers");
	     at && a->working_count < CLUSTER_MEMBERS_MAX; at = at->next) {
		if (!ask_peer(a, at, err))
			continue;
		if (err_is_final(err) || err->code == ERR_UNSAFE)
			return -1;
		err_in(err, "%s", tree_string(at, "url") ? tree_string(at, "url") : "a peer");
		log_at(2, "%s: %s", a->node->name, err->text);
	}
	if (!a->client)
		return -1;
	*err = ERR_INIT;
	return membership_list(a->client, soon(a, ASK_MS), &a->listed, err);
}

/* After ask_peers(). */
static int check_room(const struct attempt *a, struct err *err)
{
	size_t working = 0, others = 0;

	for (const struct etcd_member *m = a->listed.list; m < a->listed.list + a->listed.count;
	     m++) {
		if (m->learner || is_old(a, m->id) || m == find_new(a))
			continue;
		others++;
		for (size_t i = 0; i < a->working_count; i++)
			working += a->working[i] == m->id;
	}
	if (membership_has_room(working, others, has_old_voter(a)))
		return 0;
	err_set(err, ERR_ETCD,
		"only %zu of the %zu other voters answer this host: the quorum would be at risk",
		working, others);
	return err_hint(err, "kubectl etcd-backup status shows what is wrong with them");
}

typedef int attempt_fn(struct attempt *a, struct err *err);

/* -1: ETCD, if it is etcd that has failed and not the host. */
static int keep_trying(struct node *node, const struct play_ctx *ctx, attempt_fn *attempt,
		       uint64_t deadline, struct err *err)
{
	struct err before = ERR_INIT;
	uint64_t next_look = 0;

	for (;;) {
		scoped(attempt) struct attempt a = { .node = node,
						     .ctx = ctx,
						     .member = play_node(ctx, node)->member,
						     .deadline = deadline,
						     .next_look = &next_look };
		*err = ERR_INIT;
		if (!attempt(&a, err))
			return 0;
		if (a.is_last || err_is_final(err) || err->code == ERR_UNSAFE)
			return -1;
		log_at(4, "%s: %s", node->name, err->text);
		if (now_ms() >= deadline)
			break;
		if (err->code != ERR_TIMEOUT)
			before = *err;
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	/* the deadline has cut the last attempt short */
	const struct err why = err->code == ERR_TIMEOUT && before.code ? before : *err;
	if (node_run(node, argv("true"), deadline_in(ASK_MS), NULL, err))
		return -1;
	*err = why;
	err->code = ERR_ETCD;
	return -1;
}

static int check_peers(struct attempt *a, struct err *err)
{
	return ask_peers(a, err) ? -1 : check_room(a, err);
}

int join_check_peers(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	if (!keep_trying(node, ctx, check_peers, deadline_sooner(deadline, CHECK_MS), err))
		return 0;
	if (err->code != ERR_ETCD)
		return -1;
	err->code = ERR_UNSAFE;
	err_in(err, "cannot join the other members");
	return err_hint(err, "the host must reach their client and peer ports, with a certificate "
			     "that they accept: check the network, and kubectl etcd-backup status");
}

/* An alarm outlives its member, and under CORRUPT the whole cluster refuses every request. */
static int clear_corrupt(const struct attempt *a, struct err *err)
{
	struct etcd_alarm_list alarms;

	if (!(a->status.error_flags & ETCD_CORRUPT_ELSEWHERE))
		return 0;
	if (etcd_alarm_list(a->client, soon(a, CHANGE_MS), &alarms, err))
		return -1;
	for (const struct etcd_alarm *at = alarms.list; at < alarms.list + alarms.count; at++)
		if (etcd_alarm_kind(at->kind) == ETCD_ALARM_CORRUPT && at->member &&
		    (is_old(a, at->member) || !is_listed(a, at->member)) &&
		    (node_check_guard(a->node, soon(a, CHANGE_MS), err) ||
		     etcd_alarm_disarm(a->client, at, soon(a, CHANGE_MS), err)))
			return -1;
	return 0;
}

static int remove_member(struct attempt *a, struct err *err)
{
	if (check_peers(a, err))
		return -1;
	for (const struct etcd_member *m = a->listed.list; m < a->listed.list + a->listed.count;
	     m++)
		if (is_old(a, m->id) &&
		    (run_state_mark(a->node, a->ctx, MARK_REMOVING, a->deadline, err) ||
		     membership_remove(a->client, m->id, soon(a, CHANGE_MS), err)))
			return -1;
	return clear_corrupt(a, err);
}

int step_remove_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return keep_trying(node, ctx, remove_member, deadline, err);
}

/* The mark precedes the request, which may never have been sent, or have been refused. */
static int confirm_removal(struct attempt *a, struct err *err)
{
	if (ask_peers(a, err))
		return -1;
	if (has_old_voter(a))
		return node_run(a->node, argv("rm", "-f", RUN_PATH(a->ctx->run, MARK_REMOVING)),
				a->deadline, NULL, err);
	log_warning("%s: etcd cannot take a member back, so the old one stays removed",
		    a->node->name);
	return 0;
}

/* It did not work before, so the others tolerate as many failures without it. */
int step_leave_removed(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	bool asked;

	if (run_state_marked(node, ctx, MARK_REMOVING, deadline, &asked, err))
		return -1;
	if (!asked ||
	    !keep_trying(node, ctx, confirm_removal, deadline_sooner(deadline, CHECK_MS), err))
		return 0;
	if (err->code != ERR_ETCD)
		return -1;
	log_warning("%s: the old member may have been removed, but the others cannot tell: %s",
		    node->name, err->text);
	*err = ERR_INIT;
	return 0;
}

/* A member that has never started has no name yet, and any will do for it. */
static int write_members(const struct attempt *a, struct buf *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct cluster all = { .count = a->listed.count };

	for (size_t i = 0; i < all.count; i++) {
		const struct etcd_member *m = &a->listed.list[i];
		all.members[i].peer_url = m->peer_urls;
		all.members[i].name =
			m == find_new(a) ? a->member->name
			: *m->name       ? m->name
					 : arena_printf(arena, "%llx", (unsigned long long)m->id);
	}
	return cluster_write_initial(&all, out, err);
}

static int add_learner(struct attempt *a, struct err *err)
{
	scoped(buf) struct buf members = BUF_INIT(64 * 1024);
	const struct service etcd = play_etcd(a->node, a->ctx);

	if (check_peers(a, err) ||
	    (!find_new(a) && run_state_mark(a->node, a->ctx, MARK_ADDING, a->deadline, err)))
		return -1;
	if (!find_new(a) &&
	    membership_add_learner(a->client, a->member->peer_url, soon(a, CHANGE_MS), err))
		return err_hint(err, "if another member is down, replace that one first: an older "
				     "etcd adds no member until all its voters answer");
	if (membership_list(a->client, soon(a, ASK_MS), &a->listed, err))
		return -1;
	if (!find_new(a))
		return err_set(err, ERR_ETCD, "etcd does not list the learner that it has added");
	if (write_members(a, &members, err))
		return -1;
	return etcd.driver->join(&etcd, buf_str(&members), a->deadline, err);
}

int step_add_learner(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	return keep_trying(node, ctx, add_learner, deadline, err);
}

static int remove_learner(struct attempt *a, struct err *err)
{
	if (ask_peers(a, err))
		return -1;
	const struct etcd_member *added = find_new(a);
	if (!added || !added->learner)
		return 0;
	return node_check_guard(a->node, soon(a, CHANGE_MS), err)
		       ? -1
		       : membership_remove(a->client, added->id, soon(a, CHANGE_MS), err);
}

/*
 * If the others have lost their quorum meanwhile, this host's lock must not hold up their repair.
 */
int step_remove_learner(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);
	bool added;

	if ((etcd.driver->undo_join && etcd.driver->undo_join(&etcd, deadline, err)) ||
	    run_state_marked(node, ctx, MARK_ADDING, deadline, &added, err))
		return -1;
	if (!added || !keep_trying(node, ctx, remove_learner, deadline, err))
		return 0;
	if (err->code != ERR_ETCD)
		return -1;
	log_warning("%s: its learner may still be listed.  It has no vote, and the next repair "
		    "removes it: %s",
		    node->name, err->text);
	*err = ERR_INIT;
	return 0;
}

static int ask_own(const struct attempt *a, struct etcd_status *out, struct err *err)
{
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(a->node, a->member, soon(a, CHANGE_MS), err);

	if (!client || etcd_status(client, soon(a, ASK_MS), out, err) || check_status(a, out, err))
		return err_in(err, "the new member");
	return 0;
}

/* It asks the peers, too.  *own: the new member's status, which is the later one. */
static int check_caught_up(struct attempt *a, struct etcd_status *own, struct err *err)
{
	if (ask_peers(a, err) || ask_own(a, own, err))
		return -1;
	if (!find_new(a) || find_new(a)->id != own->member_id)
		return err_set(err, ERR_ETCD, "etcd runs as member %llx, which is not the new one",
			       (unsigned long long)own->member_id);
	if (own->raft_applied >= a->status.raft_applied)
		return 0;
	return err_set(err, ERR_ETCD, "the new member has applied only %llu of %llu entries",
		       (unsigned long long)own->raft_applied,
		       (unsigned long long)a->status.raft_applied);
}

static int wait_learner(struct attempt *a, struct err *err)
{
	const struct service etcd = play_etcd(a->node, a->ctx);
	struct etcd_status own;

	if (!ask_own(a, &own, err))
		return check_caught_up(a, &own, err);
	if (err_is_final(err) || err->code == ERR_UNSAFE)
		return -1;
	a->is_last = service_gave_up(&etcd, ERR_ETCD, a->next_look, err);
	return service_hint_log(&etcd, "", err);
}

int step_wait_learner(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	return keep_trying(node, ctx, wait_learner, deadline, err);
}

/* etcd promotes a learner that has died since it caught up, and may lose its quorum by that. */
static int promote_learner(struct attempt *a, struct err *err)
{
	struct etcd_status own;

	if (check_caught_up(a, &own, err))
		return -1;
	if (!find_new(a)->learner)
		return 0;
	if (check_room(a, err) || node_check_guard(a->node, soon(a, CHANGE_MS), err))
		return -1;
	return membership_promote(a->client, own.member_id, soon(a, CHANGE_MS), err);
}

int step_promote_learner(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	return keep_trying(node, ctx, promote_learner, deadline, err);
}

/* Hashes can be compared only at the same revision, and after the same compaction. */
static int compare_hashes(const struct attempt *a, uint64_t revision, struct err *err)
{
	struct play_node *self = play_node(a->ctx, a->node);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(a->node, a->member, a->deadline, err);
	struct etcd_hash own, other;

	if (!client || etcd_hashkv(client, revision, a->deadline, &own, err) ||
	    etcd_hashkv(a->client, revision, a->deadline, &other, err))
		return -1;
	if (own.compact_revision != other.compact_revision)
		return err_set(err, ERR_ETCD, "the new member and %s are being compacted", a->peer);
	self->hash = own.hash;
	if (own.hash == other.hash)
		return 0;
	err_set(&self->error, ERR_ALARM, "%s and %s have different data (HashKV %08x and %08x)",
		a->node->name, a->peer, own.hash, other.hash);
	err_hint(&self->error, "check the disks and the memory of both, and their logs");
	return 0;
}

/* A learner answers no HashKV.  Where etcd's auth refuses it, too, the applied entries must do. */
static int compare_member(struct attempt *a, struct err *err)
{
	struct etcd_status own;

	if (check_caught_up(a, &own, err))
		return -1;
	if (own.learner || find_new(a)->learner)
		return err_set(err, ERR_ETCD, "the new member does not vote yet");
	if (!compare_hashes(a, a->status.revision, err))
		return 0;
	if (!etcd_refused_by_auth(err))
		return -1;
	play_node(a->ctx, a->node)->hash_refused = true;
	*err = ERR_INIT;
	return 0;
}

int step_compare_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	return keep_trying(node, ctx, compare_member, deadline, err);
}
