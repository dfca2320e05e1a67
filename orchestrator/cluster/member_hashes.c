#include "cluster/member_hashes.h"

#include "cluster/live_snapshot.h"
#include "cluster/member_state.h"
#include "db/db_diff.h"
#include "service/probe.h"

enum { HASH_MS = 60 * 1000, COPY_MS = 30 * 60 * 1000, ROUNDS = 3, PAUSE_MS = 500, KEYS_SHOWN = 10 };

struct comparison {
	struct discovery *views[2], *asked;
	struct host *hosts[2 * CLUSTER_MEMBERS_MAX];
	size_t count, voters;
	bool only[2][FLEET_MAX];
	uint64_t revision;
};

enum hash_verdict hashes_judge(const uint32_t hashes[], size_t count, size_t voters, size_t own)
{
	if (count < 2)
		return HASH_UNKNOWN;
	for (size_t i = 0; i < count; i++) {
		size_t same = 0;
		for (size_t k = 0; k < count; k++)
			same += hashes[k] == hashes[i];
		if (same == count || 2 * same > voters)
			return hashes[i] == hashes[own] ? HASH_AGREES : HASH_OUTVOTED;
	}
	return HASH_DISPUTED;
}

static void choose_members(struct comparison *c, size_t view)
{
	struct discovery *d = c->views[view];

	for (struct host *h = d->hosts; h < d->hosts + d->cluster.count; h++) {
		h->hash_verdict = HASH_UNKNOWN;
		h->hash_fault = NULL;
		if (member_state(h) != MEMBER_SERVES)
			continue;
		if (c->count && (h->cluster_id != c->hosts[0]->cluster_id ||
				 h->status.leader != c->hosts[0]->status.leader)) {
			h->hash_fault = "it follows another leader";
			continue;
		}
		c->only[view][h - d->hosts] = true;
		c->hosts[c->count++] = h;
		if (h->status.revision < c->revision)
			c->revision = h->status.revision;
		if (member_count_voters(h) > c->voters)
			c->voters = member_count_voters(h);
	}
}

static int ask_hash(struct node *node, void *arg, struct err *err)
{
	const struct comparison *c = arg;
	struct host *host = &c->asked->hosts[node->index];
	const uint64_t deadline = deadline_in(HASH_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &c->asked->cluster.members[node->index], deadline, err);

	if (!client || etcd_hashkv(client, c->revision, deadline, &host->hash, err))
		host->hash_fault = arena_strdup(host->arena, err->text);
	host->hash.revision = c->revision;
	return 0;
}

/* Only hashes from after the same compaction can be compared.  True: all members agree. */
static bool judge_members(const struct comparison *c)
{
	uint32_t hashes[2 * CLUSTER_MEMBERS_MAX] = { 0 };
	uint64_t compacted = 0;
	size_t count = 0, agreeing = 0;

	for (size_t i = 0; i < c->count; i++)
		if (!c->hosts[i]->hash_fault && c->hosts[i]->hash.compact_revision > compacted)
			compacted = c->hosts[i]->hash.compact_revision;
	for (size_t i = 0; i < c->count; i++) {
		struct host *h = c->hosts[i];
		if (!h->hash_fault && h->hash.compact_revision < compacted)
			h->hash_fault = "it has not compacted as far as the others";
		if (!h->hash_fault)
			hashes[count++] = h->hash.hash;
	}
	for (size_t i = 0, own = 0; i < c->count; i++) {
		struct host *h = c->hosts[i];
		if (!h->hash_fault)
			h->hash_verdict = hashes_judge(hashes, count,
						       c->voters ? c->voters : SIZE_MAX, own++);
		agreeing += h->hash_verdict == HASH_AGREES;
	}
	return agreeing == c->count;
}

/* A compaction may come between the requests, so a difference counts only if it lasts. */
void cluster_compare_members(struct discovery *d, struct discovery *more)
{
	const size_t views = more ? 2 : 1;

	for (int round = 1;; round++) {
		struct comparison c = { { d, more }, .revision = UINT64_MAX };
		for (size_t i = 0; i < views; i++)
			choose_members(&c, i);
		if (c.count < 2)
			return;
		for (size_t i = 0; i < views; i++) {
			c.asked = c.views[i];
			fleet_run(c.asked->fleet, ask_hash, &c, c.only[i], NO_ERR);
		}
		if (judge_members(&c) || round == ROUNDS ||
		    probe_pause(&d->hosts[0].node, PAUSE_MS, NO_ERR))
			return;
		for (size_t i = 0; i < views; i++)
			discover_refresh(c.views[i]);
	}
}

static const char *list_keys(const struct discovery *d, size_t one, size_t other, struct err *err)
{
	static const struct diff_options options = { KEYS_SHOWN, .also_self_changing = true };
	struct member_snapshot stream = { .deadline = deadline_in(COPY_MS) };
	scoped(live_database) struct live_database a = LIVE_DATABASE_INIT, b = LIVE_DATABASE_INIT;
	scoped(db_diff) struct db_diff diff = { .arena = NULL };
	const char *keys = NULL;

	if (live_database_of(d, one, &stream, &a, err) ||
	    live_database_of(d, other, &stream, &b, err))
		return NULL;
	/* What was written between the two snapshots is no difference. */
	a.db.revision = b.db.revision =
		a.db.revision < b.db.revision ? a.db.revision : b.db.revision;
	if (db_diff_read(&a.db, &b.db, &options, &diff, err))
		return NULL;
	for (const struct diff_name *n = diff.names; n < diff.names + diff.name_count; n++) {
		const char *resource = n->place ? n->place->resource : "";
		const char *space = n->place ? n->place->namespace_ : "";
		keys = arena_join_list(d->arena, keys, ", ",
				       arena_printf(d->arena, "%s%s%s%s%s", resource,
						    *resource ? "/" : "", space, *space ? "/" : "",
						    n->name));
	}
	if (diff.names_left_out)
		return arena_printf(d->arena, "%s and %llu more keys", keys,
				    (unsigned long long)diff.names_left_out);
	return keys ? keys : "their history, but in no present value";
}

const char *cluster_describe_dispute(const struct discovery *d)
{
	const struct host *first = NULL;
	struct err err = ERR_INIT;

	for (const struct host *h = d->hosts; h < d->hosts + d->cluster.count; h++) {
		if (h->hash_verdict != HASH_DISPUTED)
			continue;
		first = first ? first : h;
		if (h->hash.hash == first->hash.hash)
			continue;
		const char *keys = list_keys(d, first->node.index, h->node.index, &err);
		return keys ? arena_printf(d->arena, "%s and %s differ in %s", first->node.name,
					   h->node.name, keys)
			    : arena_printf(d->arena, "the keys could not be compared: %s",
					   err.text);
	}
	return NULL;
}
