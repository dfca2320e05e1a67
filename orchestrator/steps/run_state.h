/*
 * run_state: what a run leaves on a node, in /etc/kubernetes/etcd-backup.  It is enough for another
 * operator on another machine to finish the run, to undo it, or to roll it back.  docs/resume.md
 * describes the files.
 */
#pragma once

#include "base/err.h"
#include "base/mem.h"
#include "db/etcd_db.h"
#include "node/node.h"
#include "steps/step.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * How far a run came on one host, by its marks and data directories.  In the order of the
 * playbooks.
 */
enum run_phase {
	PHASE_NOTHING,      /* no trace of it */
	PHASE_LOCKED,       /* its directory is there, nothing else */
	PHASE_STAGED,       /* a snapshot or a restored member lies beside the live data */
	PHASE_API_STOPPED,  /* the controllers are stopped, and maybe the API server */
	PHASE_ETCD_STOPPED, /* etcd is stopped */
	PHASE_SWAPPED,      /* the old data is put aside */
	PHASE_ETCD_STARTED, /* etcd is started over the new data */
	PHASE_API_STARTED,  /* the API server, too: the run has passed its commit */
};

/* Of state.json and the marks.  A run of another format is refused. */
enum { RUN_FORMAT = 2 };
const char *phase_text(enum run_phase phase); /* "etcd stopped" */

/* What a node knows of one run.  Strings are in the caller's arena; NULL: not in the file. */
struct run_state {
	bool found;     /* the run's directory is there, with a state.json */
	bool begun;     /* the directory is there; without a state.json the run did nothing else */
	bool locked;    /* the run, or a part of it, holds the node's lock */
	bool undoing;   /* an undo has begun */
	bool committed; /* the run has passed its commit */
	enum run_phase phase;
	const char *operator, * since, *cluster;
	const char *member, *data_dir, *wal_dir; /* NULL on a host without the role etcd */
	const char *other_hosts;   /* "name=address,...": those of the run that have no member */
	struct play_ctx ctx;       /* the run as it began: only the fields of its record are set */
	const char *voters_before; /* as in struct play_node */
	const struct tree *joined_later;    /* the same of all hosts, by run_state_host_key() */
	uint64_t drill_port, drill_limit_s; /* 0: the run is not a drill */
	bool data_existed;
};

/* Writes state.json into the run's directory, which must be there. */
step_fn run_state_write;

/*
 * Reads a run's state.json and probes its phase.  Returns 0 with out->found false if there is no
 * such run.  -1: SSH, REMOTE, TIMEOUT; CONFIG (the file is damaged or from another version).
 */
int run_state_read(struct node *node, const char *run, struct arena *arena, uint64_t deadline,
		   struct run_state *out, struct err *err);

/*
 * For a resume, which may have bumped ctx->bump_revision: writes that to state.json.  A member that
 * was built with the old value loses its mark first, so that it is built again.  -1: as
 * run_state_read.
 */
step_fn run_state_update_bump;

/* Sets phase, undoing and committed.  out->data_dir and wal_dir must be set. */
int run_state_probe(struct node *node, const char *run, uint64_t deadline, struct run_state *out,
		    struct err *err);

/*
 * A mark is an empty file in the run's directory ("undoing", "served-etcd").  These create one,
 * and test for one.
 */
int run_state_mark(struct node *node, const struct play_ctx *ctx, const char *mark,
		   uint64_t deadline, struct err *err);
int run_state_marked(struct node *node, const struct play_ctx *ctx, const char *mark,
		     uint64_t deadline, bool *marked, struct err *err);

/* Each is followed by the name of a service's first program. */
#define MARK_SERVED "served-"
#define MARK_STOPPED "stopped-"
#define MARK_STARTED "started-"
/* The mark of the commit.  Every node gets it before the first step after the commit begins. */
#define MARK_COMMITTED "committed"
/* Marks a complete staged member.  The WAL's ids cannot: they are written early in the restore. */
#define MARK_BUILT "built"

/*
 * Two processes must not play one run.  The file `holder` in the run's directory names the process
 * that plays it.  Every command to a node first checks that file (see play_each), so that a process
 * that lost the run notices.
 *
 * run_state_write_holder names this process; from then on the file must be there.
 * run_state_forget_holder ends that, before the run's directory is removed.
 */
step_fn run_state_write_holder;
void run_state_forget_holder(struct node *node, const struct play_ctx *ctx);

/*
 * For a process that resumes a run: names it as holder where the run holds the lock, or has ended
 * and left its directory.  On other nodes it does nothing.
 */
step_fn run_state_take_over;

/* Which run holds the node's lock.  -1: REMOTE, when the file is not a lock of ours. */
struct lock {
	char run[RUN_ID_SIZE]; /* "": the node is not locked */
	char message[256];     /* the first line of the file */
};
int run_state_read_lock(struct node *node, uint64_t deadline, struct lock *out, struct err *err);

/*
 * The names of the runs whose directories are there, oldest first: the newest `max` of them.
 * *count: how many; *older: how many did not fit.
 */
int run_state_list_runs(struct node *node, uint64_t deadline, char runs[][RUN_ID_SIZE], size_t max,
			size_t *count, size_t *older, struct err *err);

/*
 * *path: where a pod's manifest is: in kubelet's directory, or parked by the run that holds the
 * lock; NULL: nowhere.  A new string.
 */
int run_state_find_manifest(struct node *node, const char *pod, uint64_t deadline, char **path,
			    struct err *err);

/* Whether this can be the name of a run.  Check it before it becomes part of a path. */
bool is_run_name(const char *name);

/*
 * A run may play other playbooks as its parts, each with a plan of its own: repair quorum has one
 * for each member that joins.  A part is called WHOLE-SUFFIX, works under the lock of the whole,
 * and is listed, resumed and cleaned with it.
 */
bool run_is_part(const char *run);
/* Whether `run` is `whole`, or one of its parts. */
bool run_belongs_to(const char *run, const char *whole);
/* The name by which the user knows a run or a part.  It lives until the block ends. */
#define RUN_WHOLE(run) run_whole(run, (char[RUN_ID_SIZE]){ "" })
const char *run_whole(const char *run, char out[RUN_ID_SIZE]);

/* The name of a host in a record.  That of a member does not depend on what --nodes calls it. */
static inline const char *run_state_host_key(const struct cluster *cluster, size_t host)
{
	const struct host_ref ref = cluster_host(cluster, host);

	return ref.member && ref.member->name ? ref.member->name : ref.name;
}
