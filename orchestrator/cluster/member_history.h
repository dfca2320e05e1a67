/*
 * member_history: whether one member has all that another one has committed.  The cluster id does
 * not tell, because --force-new-cluster keeps it.  Nor do index and term: after that flag, both
 * sides elect leaders in the same terms.  So the entries themselves are compared.
 */
#pragma once

#include "etcd/cluster.h"
#include "node/node.h"
#include "wal/entry.h"

/* Where a member's files end.  A field is 0 if the file that has it cannot be read. */
struct history_end {
	struct wal_mark last; /* the last entry with data that is known to be committed */
	bool is_cut_short;    /* the WAL cannot be read to its end, so there may be later entries */
	uint64_t revision;    /* of the database */
	uint64_t written_at;  /* of the database; unix seconds */
};

enum history_relation {
	HISTORY_UNKNOWN,   /* a WAL cannot be read, or does not reach back far enough */
	HISTORY_CONTAINED, /* the other member has the same entry, and so all earlier ones */
	HISTORY_PARTED,    /* the other member has a different entry there, or none yet */
};

/* Reads a few pages of the member's database, and its WAL from there on.  etcd need not run. */
struct history_end member_history_end(struct node *node, const struct member *member);

/* Looks for the last entry of `end` in the WAL of another member, which should be the leader. */
enum history_relation member_history_find(struct node *node, const struct member *member,
					  const struct history_end *end);
