/*
 * undelete: puts deleted objects back into the etcd of a cluster that serves, byte for byte.
 *
 *   connect.c    finds etcd and an API server
 *   deletions.c  what was deleted, and when; the list of incidents
 *   find.c       which source still has the state before; source.c: reads that
 *   live.c       the cluster as it is now
 *   plan.h       what comes back, in which order, and why; show.c: the plan for people
 *   first_aid.c  keeps volumes from being erased meanwhile
 *   put.c        the writes, the Event; pause.c: the controller-manager meanwhile
 *   check.c      before: would etcd take it?  After: does the API show it?
 */
#pragma once

#include "cluster/discover.h"
#include "db/etcd_db.h"
#include "pitr/pitr.h"
#include "plugin/cli/output.h"
#include "plugin/undelete/plan.h"

#define UNDELETE_LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"

enum { UNDELETE_ASK_MS = 30 * 1000 };

/* All is borrowed; NULL: not given. */
struct undelete_settings {
	const struct discover_settings *discover;
	const struct snapshot_settings *snapshot; /* with the store */
	const struct pitr_settings *pitr;         /* with --at */
	const struct print_settings *print;
	const char *const *names; /* RESOURCE/NAME */
	size_t name_count;
	const char *namespace_, *since;
	const char *incident; /* a revision, or RESOURCE/NAME */
	const struct texts *exclude;
};

/* An object that is asked for: by name, by --since or --incident, or for the sake of another. */
struct target {
	const struct selector *selector; /* NULL: not by name */
	const char *key;                 /* NULL: not known yet */
	bool optional;                   /* it is no loss if no source has it */
	bool leaving;                    /* it exists, and its deletion has begun */
	bool along;                      /* another deletion took it along */

	/* Revisions; 0: not known. */
	uint64_t deleted; /* of its deletion, or of that which took it along */
	uint64_t began; /* the same, or an earlier sign of it: the one before is to be read next */
	uint64_t earlier; /* a source has shown that the deletion had begun by then */
	uint64_t tried;   /* what `began` was: later snapshots are of no use */
	uint64_t written; /* of its last change before `began` */

	uint64_t time;     /* of `deleted`, in seconds since 1970; 0: not known */
	struct item *item; /* NULL: no source had it yet */
};

struct undelete {
	const struct undelete_settings *settings;
	struct arena *arena; /* holds Secrets */
	uint64_t deadline;   /* of --timeout: it ends the waits */
	struct discovery found;
	bool is_unfinished; /* see undelete_is_unfinished() */
	const char *prefix;
	struct node *node; /* of the member that is asked */
	struct etcd_client *etcd;
	struct kube *api; /* as the administrator of a node */
	struct api_resources resources;
	const struct selector *incident_of; /* --incident RESOURCE/NAME; else NULL */
	struct selector *excluded;
	size_t excluded_count;
	const char *run; /* its name in the cluster's lock; NULL: we have only looked so far */

	struct target *targets;
	size_t target_count;
	struct tree *sources; /* list of texts: where the items come from */
	struct items items;
	struct deletion_list deletions; /* all that are known */
	struct tree *gaps;              /* list of texts: what was asked for, and no source has */

	/* etcd as it is; only some values are read.  See undelete_list_now(). */
	struct arena *now_arena;
	struct etcd_records now;
	const struct tree **now_objects; /* by index in `now` */
	/* The API servers' configurations for encryption at rest, by host; NULL: none. */
	const struct tree *encryption[CLUSTER_MEMBERS_MAX];
};

/* --- connect.c */

/*
 * Checks what was typed, finds the cluster, and logs in to one member and one API server; other
 * nodes may be down.  Always release *u.  -1: USAGE, as discover(), ETCD, KUBE, CONFIG.
 */
int undelete_connect(const struct undelete_settings *settings, struct undelete *u, struct err *err);
void undelete_release(struct undelete *u);
#define undelete_scoped undelete_release

/* Reads u->now again, without values.  What was in u->now_arena is gone. */
int undelete_list_now(struct undelete *u, struct err *err);

/* --- deletions.c */

/* Prints the incidents in etcd's history. */
int undelete_list(struct undelete *u, struct err *err);

/* --- find.c */

/* Fills u->items and u->sources.  -1: KUBE, with CAUSE_MISSING: no source has what was named. */
int undelete_find(struct undelete *u, struct err *err);

/* --- source.c */

/* The keys as they were at a revision: in a database, or with `db` NULL in etcd's own history. */
struct source {
	struct etcd_db *db;
	uint64_t revision;
	const char *description; /* for the plan */
	bool by_deletion;        /* the revision was derived from the deletion of a target */
	bool live;               /* it is the present, with the marks of each deletion taken off */
};

/*
 * Adds to u->items each of the targets that has no item yet and is whole in that source, with
 * all that belongs to it, and sets its `item`.  -1: as etcd_records_list(), CORRUPT.
 */
int source_take(struct undelete *u, const struct source *source, struct target targets[],
		size_t count, struct err *err);

/* --- live.c */

/* A list request to the API server.  `each` gets the objects, which stay in `arena`. */
struct object_list {
	const char *api, *namespace_, *resource; /* "/apis/apps/v1"; "": all namespaces */
	uint64_t revision;                       /* 0: the newest */
	bool whole;                              /* else only their metadata */
	struct arena *arena;
	void (*each)(void *arg, const struct tree *object);
	void *arg;
};
int undelete_list_objects(struct undelete *u, const struct object_list *list, struct err *err);

/*
 * Sets objects[i] from the value of records[i]; the records are sorted by key.  For encrypted
 * values it asks the API server for that revision (0: it cannot have it), and leaves NULL if that
 * fails.  -1: CANCELLED.
 */
int undelete_decode(struct undelete *u, struct etcd_record *const records[], size_t count,
		    uint64_t revision, struct arena *arena, const struct tree *objects[],
		    struct err *err);

/* Reads the values of some records of u->now, sorted by key, and sets their u->now_objects. */
int undelete_read_now(struct undelete *u, struct etcd_record *const records[], size_t count,
		      struct err *err);

/* Looks at the cluster as it is, and gives each item its verdict.  Changes no key. */
int undelete_classify(struct undelete *u, struct err *err);

/*
 * Nothing stops the API server while it deletes the objects of a CRD, nor a kubelet while it ends a
 * pod.  These wait for the items that are in that state, for five minutes or until --timeout.
 */
int undelete_wait_for_crds(struct undelete *u, struct err *err);
int undelete_wait_for_pods(struct undelete *u, struct err *err);

/* --- first_aid.c.  Failures are printed as warnings. */

/* Gives the reclaim policy Retain to the volume of each PVC whose data is at risk, and says so. */
void first_aid_give(struct undelete *u);

/*
 * Gives those volumes the policy Delete again, but never one that is not bound: that would erase
 * it.  Sets the `error` of a PVC whose volume is gone.
 */
enum first_aid_end { FIRST_AID_DONE, FIRST_AID_DECLINED, FIRST_AID_FAILED };
void first_aid_end(struct undelete *u, enum first_aid_end how);

/* The kubectl command that sets the policy of the PVC's volume. */
const char *first_aid_command(struct arena *arena, const struct item *pvc, const char *policy);

/* --- show.c */

/* For a hint: "secrets/db -n shop --at 1417 --from STORE", in u->arena. */
const char *undelete_arguments(const struct undelete *u, const struct item *item,
			       uint64_t revision);

void undelete_show(const struct undelete *u); /* the plan, to stderr */
/* The plan as a document; if `done`, with what the API showed at the end. */
struct tree *undelete_document(const struct undelete *u, bool done, struct arena *arena);

/*
 * The verdict on the whole: prints what is not as it was, also after the plan is carried out.
 * -1: ALARM, there is something.
 */
int undelete_report_shortfalls(const struct undelete *u, struct err *err);

/* --- put.c */

/*
 * Whether a run that was stopped has left objects that the API does not show.  Changes nothing.
 * -1: UNSAFE, another run holds the lock.
 */
int undelete_is_unfinished(struct undelete *u, bool *left, struct err *err);

/*
 * Carries out the plan, and checks the result.  It needs the locks.  -1: ALARM (an object is
 * missing at the end, or no controller-manager leads), or what has stopped it; it may be called
 * again.
 */
int undelete_put(struct undelete *u, struct err *err);

/* --- pause.c */

struct pause {
	const char *holder;  /* our name in their Lease; NULL: we do not hold it */
	const char *version; /* of the Lease, as we have last seen it; NULL: there is none */
	uint64_t renewed;    /* now_ms() */
};

/*
 * Restarts the controller-manager that leads, and keeps the others from leading.  -1: KUBE, REMOTE.
 */
int pause_begin(struct undelete *u, struct pause *pause, struct err *err);
/* Call it every few seconds: without that the pause ends by itself after half a minute. */
int pause_renew(struct undelete *u, struct pause *pause, struct err *err);
int pause_end(struct undelete *u, struct pause *pause, struct err *err);
/* After pause_end().  -1: ALARM, no controller-manager has taken the Lease. */
int pause_wait_leader(struct undelete *u, const struct pause *pause, struct err *err);

/* --- check.c */

/*
 * Whether the API server's answer proves that its keys do not fit a value.  HTTP 500 alone does
 * not.
 */
bool api_cannot_decrypt(long status, const char *body);

/*
 * Whether an encrypted value is taken out of etcd again, by the API server's answer to a GET;
 * status 0: there was none.  is_ours: this command has put it, and nobody has read it back.  Such a
 * value goes whatever the error is, though a resource that is not served yet has until the last
 * try.  Any other value may have been in use for long, and goes only on proof.
 */
bool unread_value_must_go(bool is_ours, long status, const char *body, bool is_last_try);

/*
 * After undelete_classify(); leaves out what is too large for etcd.  -1: UNSAFE (the database would
 * pass its quota), ETCD (etcd would refuse all writes).
 */
int undelete_check_etcd(struct undelete *u, struct err *err);

/*
 * Reads what was written, or is back, through the API, and sets each `error`.  Waits up to
 * `patience_ms` for what is missing.  With u->run, an object that we or an earlier run wrote is
 * removed again if the API server cannot decrypt it, or shows that its deletion had begun.
 * -1: only if the run must end (CANCELLED), or that removal fails.
 */
int undelete_check(struct undelete *u, uint64_t patience_ms, struct err *err);

/*
 * For a run that ends before that check: removes each encrypted value that it has put, unless the
 * API server reads it now.  It warns of those, and if it cannot remove one.
 */
void undelete_take_back_unread(struct undelete *u);
