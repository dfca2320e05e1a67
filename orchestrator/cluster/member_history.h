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
	bool has_alarm;       /* in the database */
	uint64_t revision;    /* of the database */
	uint64_t written_at;  /* of the database; unix seconds */
	uint64_t applied;     /* the index of the last entry in the database */
	struct wal_mark applied_entry; /* that entry in the WAL; index 0: it was not found */
	uint64_t db_size;              /* bytes */
	uint64_t stored;               /* that of the last entry in the WAL, committed or not */
	uint64_t term;                 /* of the later of these two entries */
	/* the time of the WAL's last entries, by their Leases; unix seconds */
	uint64_t renewed_at;
};

enum history_relation {
	HISTORY_UNKNOWN,   /* a WAL cannot be read, or does not reach back far enough */
	HISTORY_CONTAINED, /* the other member has the same entry, and so all earlier ones */
	HISTORY_PARTED,    /* the other member has a different entry there, or none yet */
};

/*
 * Reads a few pages of the member's database, and its WAL from there on.  etcd need not run.
 * `prefix` is that of Kubernetes' keys.  With `only_end`, the start of the last WAL file is not
 * checked.  If the WAL is cut short, *err says why.
 */
struct history_end member_history_end(struct node *node, const struct member *member,
				      const char *prefix, bool only_end, struct err *err);

/*
 * Whether the member's WAL is the one whose entry `index` had been applied at a time (unix seconds)
 * when the term was `term`.  After a cluster was set back, that entry is written again, and later.
 */
enum history_relation member_history_passes(struct node *node, const struct member *member,
					    const char *prefix, uint64_t index, uint64_t term,
					    uint64_t time);

/* Looks for the last entry of `end` in the WAL of another member, which should be the leader. */
enum history_relation member_history_find(struct node *node, const struct member *member,
					  const struct history_end *end);
