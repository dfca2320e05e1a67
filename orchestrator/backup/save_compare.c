#include "backup/save_parts.h"

#include "base/file.h"
#include "cluster/member_state.h"

#include <stdio.h>

enum { HASH_MS = 60 * 1000, ROUNDS = 3, ROUND_PAUSE_MS = 1000 };

/* HashKV blocks a member's writes for 0.3 s per GiB. */
static const uint64_t COMPARE_MAX = 2ull << 30;

bool save_compares(enum choice compare, uint64_t db_size)
{
	return compare == CHOICE_TRUE || (compare == CHOICE_DEFAULT && db_size < COMPARE_MAX);
}

/* Parts often have the same revision: then the member is asked once. */
static bool copy_earlier_hash(struct save *save, size_t at, size_t member)
{
	struct save_part *part = &save->parts[at];

	for (size_t i = 0; i < at; i++)
		if (save->parts[i].compared[member] &&
		    save->parts[i].stream.age.revision == part->stream.age.revision) {
			part->hashes[member] = save->parts[i].hashes[member];
			return true;
		}
	return false;
}

int save_ask_hash(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;
	size_t member = node->index;
	bool begun[CLUSTER_MEMBERS_MAX];
	uint64_t deadline = deadline_in(HASH_MS);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &save->found->cluster.members[member], deadline, err);

	save_at(save, SAVE_BEGUN, begun);
	for (size_t i = 0; i < save->found->cluster.count; i++) {
		struct save_part *part = &save->parts[i];
		uint64_t revision = part->stream.age.revision;
		if (!begun[i] || !part->ask_hash[member])
			continue;
		if (client &&
		    (copy_earlier_hash(save, i, member) ||
		     !etcd_hashkv(client, revision, deadline, &part->hashes[member], err))) {
			part->compared[member] = true;
			continue;
		}
		if (err->code == ERR_CANCELLED)
			return -1;
		if (part->compared[member]) /* the hash of an earlier round stays */
			continue;
		snprintf(save->not_compared[member], sizeof(save->not_compared[member]), "%.190s",
			 err->text);
		log_at(1, "%s: no HashKV at revision %llu: %s", node->name,
		       (unsigned long long)revision, err->text);
	}
	*err = ERR_INIT;
	return 0;
}

size_t save_lagging(const struct save_part *part, size_t count, bool lagging[], size_t *furthest)
{
	size_t lag_count = 0, far = count;

	for (size_t i = 0; i < count; i++)
		if (part->compared[i] &&
		    (far == count ||
		     part->hashes[i].compact_revision > part->hashes[far].compact_revision))
			far = i;
	for (size_t i = 0; i < count; i++) {
		lagging[i] = part->compared[i] &&
			     part->hashes[i].compact_revision < part->hashes[far].compact_revision;
		lag_count += lagging[i];
	}
	*furthest = far;
	return lag_count;
}

struct hash_round {
	struct save *save;
	node_fn *ask;
	bool pause;
};

/* etcd does not say when it has compacted, so the only way is to wait a little and ask again. */
static int ask_in_round(struct node *node, void *arg, struct err *err)
{
	const struct hash_round *round = arg;

	if (round->pause && file_wait_cancel(node->cancel_fd, ROUND_PAUSE_MS, err))
		return -1;
	return round->ask(node, round->save, err);
}

/* Marks whom to ask again, in members[] and each part's ask_hash.  False: no member lags. */
static bool choose_lagging(struct save *save, bool members[])
{
	size_t count = save->found->cluster.count, furthest;
	bool begun[CLUSTER_MEMBERS_MAX], any = false;

	save_at(save, SAVE_BEGUN, begun);
	memset(members, 0, CLUSTER_MEMBERS_MAX * sizeof(*members));
	for (size_t i = 0; i < count; i++) {
		struct save_part *part = &save->parts[i];
		if (!begun[i] || !save_lagging(part, count, part->ask_hash, &furthest))
			continue;
		any = true;
		for (size_t k = 0; k < count; k++)
			members[k] |= part->ask_hash[k];
	}
	return any;
}

/* With an explicit --compare the user expects every member to be compared. */
static void warn_not_compared(const struct save *save)
{
	for (size_t i = 0; i < save->found->cluster.count; i++) {
		bool answers = member_runs(&save->found->hosts[i]);
		if (save->settings->compare == CHOICE_TRUE &&
		    (save->not_compared[i][0] || !answers))
			log_warning("%s was not compared: %s", save->found->hosts[i].node.name,
				    answers ? save->not_compared[i] : "it does not answer");
	}
}

/* Warns once per member, however many parts there are. */
static void warn_lagging(const struct save *save)
{
	size_t count = save->found->cluster.count, furthest;
	bool begun[CLUSTER_MEMBERS_MAX], warned[CLUSTER_MEMBERS_MAX] = { false };

	save_at(save, SAVE_BEGUN, begun);
	for (size_t i = 0; i < count; i++) {
		const struct save_part *part = &save->parts[i];
		bool lagging[CLUSTER_MEMBERS_MAX] = { false };
		if (!begun[i] || !save_lagging(part, count, lagging, &furthest))
			continue;
		for (size_t k = 0; k < count; k++) {
			if (!lagging[k] || warned[k])
				continue;
			warned[k] = true;
			log_warning("%s was not compared with %s: it has compacted up to revision "
				    "%llu, and %s up to %llu; the next save compares them again",
				    save->found->hosts[k].node.name,
				    save->found->hosts[furthest].node.name,
				    (unsigned long long)part->hashes[k].compact_revision,
				    save->found->hosts[furthest].node.name,
				    (unsigned long long)part->hashes[furthest].compact_revision);
		}
	}
}

int save_ask_hashes(struct save *save, node_fn *ask, struct err *err)
{
	struct discovery *d = save->found;
	struct hash_round round = { .save = save, .ask = ask };
	bool members[CLUSTER_MEMBERS_MAX] = { false };

	for (size_t i = 0; i < d->cluster.count; i++) {
		members[i] = member_runs(&d->hosts[i]);
		for (size_t k = 0; k < d->cluster.count; k++)
			save->parts[i].ask_hash[k] = true;
	}
	for (size_t i = 0; i < ROUNDS; i++) {
		round.pause = i != 0;
		if (fleet_run(d->fleet, ask_in_round, &round, members, err))
			return -1;
		if (!choose_lagging(save, members))
			break;
	}
	warn_not_compared(save);
	warn_lagging(save);
	return 0;
}

int save_check_hashes(const struct save *save, const struct save_part *part, struct err *err)
{
	const struct cluster *cluster = &save->found->cluster;

	for (size_t i = 0; i < cluster->count; i++)
		for (size_t k = i + 1; k < cluster->count; k++) {
			const struct etcd_hash *a = &part->hashes[i], *b = &part->hashes[k];
			if (!part->compared[i] || !part->compared[k] || a->hash == b->hash ||
			    a->compact_revision != b->compact_revision)
				continue;
			err_set(err, ERR_CORRUPT,
				"%s and %s differ at revision %llu: HashKV %08x and %08x",
				cluster->members[i].node, cluster->members[k].node,
				(unsigned long long)part->stream.age.revision, a->hash, b->hash);
			return err_hint(err,
					"one of these members has corrupt data: find out which "
					"(etcdctl endpoint hashkv) before you trust any snapshot; "
					"--all-members --compare=false saves what each member has");
		}
	return 0;
}
