/*
 * catch_up: keeps what a cluster writes between the plan of `restore --at last` and the stop of
 * etcd.
 *
 * These entries of the old WAL are appended, as committed ones, to the WAL of each staged member,
 * and the new etcd applies them when it starts.  So nothing is replayed or built again during the
 * outage.  The old WAL stays where it is until the swap, so a resume reads it again and needs
 * nothing from the process before it.
 */
#pragma once

#include "steps/step.h"

/* How far one member's old WAL leads from the recovery point. */
struct wal_reach {
	enum {
		REACH_NONE,   /* it does not lead to that point: it is behind, say, or damaged */
		REACH_OTHER,  /* it is of another timeline than the members had in the plan */
		REACH_PURGED, /* it begins after that point */
		REACH_UNREADABLE, /* it may have anything */
		REACH_CONTINUES,
	} kind;
	/*
	 * The last entry that is known to be committed, and the last of all.  Only term and index.
	 */
	struct wal_mark committed, last;
};

struct catch_up_choice {
	size_t member;     /* whose WAL is taken; the count of members: nobody's */
	bool with_pending; /* also its entries that are not known to be committed */
};

/*
 * Chooses the WAL that has every acknowledged write.  -1 (UNSAFE): some may be in a WAL that was
 * not read, or that is gone.
 */
int catch_up_choose(const struct wal_reach reach[], size_t count, struct catch_up_choice *out,
		    struct err *err);

/*
 * The highest revision that at least `members` members had when the API servers had stopped; or 0.
 */
uint64_t catch_up_last_revision(const struct play_ctx *ctx, size_t members);

/* Sets play_node.last_revision to what note-revision has left on the node, if anything. */
step_fn catch_up_read_revision;

/*
 * Whether data that starts at a revision may follow data of which clients have seen `seen` (0: not
 * known).  An API server accepts a watch from a future revision, and stays silent.  -1: UNSAFE.
 */
int catch_up_check_start(uint64_t start, bool is_bumped, uint64_t seen, struct err *err);
#define HINT_CANNOT_BUMP                                                                          \
	"pass an etcdutl of 3.5.10 or later with --etcdutl FILE.  Or add --bump-revision=false, " \
	"and afterwards restart every kubelet, kube-proxy, CoreDNS and operator"

/*
 * Whether a new member at that revision may serve.  If the run catches up, it must have all that
 * most old members had.  Otherwise catch_up_check_start() decides, unless the user wants no bump.
 * -1: UNSAFE.
 */
int catch_up_check(const struct play_ctx *ctx, uint64_t revision, struct err *err);

/* Frees what the steps have kept of the host's WAL, and wipes it. */
void catch_up_release(struct play_node *host);
