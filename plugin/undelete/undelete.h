/*
 * undelete: puts deleted objects back into the etcd of a cluster that serves, byte for byte.
 *
 *   connect.c   finds etcd and an API server; the names that were typed
 *   deletions.c what was deleted, and when
 *   find.c      which source still has the recovery point before
 *   source.c    the keys as they were then; which of them went with the object
 *   classify.c     what can be put back into the cluster as it is now
 *   show.c      the plan
 *   put.c       the lock, the writes, the Event; pause.c: the controller-manager meanwhile
 *   check.c     before: would etcd take it?  After: does the API show it?
 */
#pragma once

#include "cluster/discover.h"
#include "db/etcd_db.h"
#include "etcd/etcd_records.h"
#include "kube/api_resources.h"
#include "kube/stored_object.h"
#include "pitr/pitr.h"
#include "plugin/cli/output.h"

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
	const struct texts *exclude;
};

/* What a key says.  `group` is "" for most built-in resources, `namespace_` for cluster-wide objects. */
struct object_id {
	const char *resource, *group, *namespace_, *name;
};

/* RESOURCE[/NAME], as it was typed. */
struct selector {
	const char *typed, *word, *name;     /* name NULL: any */
	const struct api_resource *resource; /* NULL: the API does not know the word (any more) */
	const char *namespace_;              /* NULL: any */
};

/* An object that is asked for: by name, or by --since. */
struct target {
	const struct selector *selector; /* NULL: by --since */
	const char *key;                 /* NULL: not known yet */
	uint64_t began; /* revision of its deletion, or of that which took it along; 0: not known */
	uint64_t tried; /* what `began` was: later snapshots are of no use */
	uint64_t written;  /* revision of its last change before that; 0: not known */
	uint64_t time;     /* of `began`, in seconds since 1970; 0: not known */
	struct item *item; /* NULL: no source had it yet */
};

enum verdict {
	VERDICT_PUT,
	VERDICT_REPLACE,   /* a terminating namespace, or an object that is held in it */
	VERDICT_THERE,     /* the very object exists: it was not deleted, or is back */
	VERDICT_RECREATED, /* another object has its name */
	VERDICT_LEFT_OUT,
};

/* An object as it was before. */
struct item {
	struct etcd_record before; /* of events and the like without the value */
	struct object_id id;
	const struct tree *object; /* NULL: it is encrypted, or was not read */
	const char *uid;           /* NULL: the same */
	bool chosen;               /* it is in the plan.  The others are only kept as owners */
	bool complete;             /* with what was deleted with it; else it is only needed */
	/* Other items; NULL: it has none, or that has not changed. */
	struct item *namespace_, *crd, *service, **owners;
	size_t owner_count;

	/* Set by undelete_classify(), until its next call. */
	const struct etcd_record *now; /* NULL: the key is absent */
	enum verdict verdict;
	const char *reason; /* why it is left out */
	bool data_at_risk;  /* a PVC whose volume goes with it, and is not gone yet */
	bool data_lost;     /* a PVC whose volume is gone */
	const char *api;    /* where it is served: "/apis/apps/v1" */
	unsigned depth;     /* of owners above it */

	const char *refusal; /* etcd's, if the object is too large for it */
	uint64_t put_at;     /* revision; 0: we have not written it */
	const char *error;   /* why the API does not show it; NULL: it does */
	bool undecryptable;  /* we have removed it again */
};

struct items {
	struct item **list;
	size_t count, room;
};

struct undelete {
	const struct undelete_settings *settings;
	struct arena *arena; /* holds Secrets */
	uint64_t deadline;   /* of --timeout: it ends the waits */
	struct discovery found;
	const char *prefix;
	struct node *node; /* of the member that is asked */
	struct etcd_client *etcd;
	struct kube *api; /* as the administrator of a node */
	struct api_resources resources;
	struct selector *excluded;
	size_t excluded_count;
	const char *run; /* its name in the cluster's lock; NULL: we have only looked so far */

	struct target *targets;
	size_t target_count;
	struct tree *sources; /* list of texts: where the items come from */
	struct items items;

	/* etcd as it is; only some values are read.  See undelete_list_now(). */
	struct arena *now_arena;
	struct etcd_records now;
	const struct tree **now_objects; /* by index in `now` */
	/* The API servers' configurations for encryption at rest, by host; NULL: none. */
	const struct tree *encryption[CLUSTER_MEMBERS_MAX];
};

/* Whether other objects live in one of that resource, and change while it does not. */
static inline bool holds_others(const char *resource)
{
	return text_among(resource, " namespaces customresourcedefinitions "
				    "customresourcedefinitions.apiextensions.k8s.io ");
}

static inline bool item_is(const struct item *item, const char *resource)
{
	return !item->id.group[0] && strcmp(item->id.resource, resource) == 0;
}

static inline bool item_is_written(const struct item *item)
{
	return item->chosen && (item->verdict == VERDICT_PUT || item->verdict == VERDICT_REPLACE);
}

/* An earlier run has put it back. */
static inline bool item_is_back(const struct item *item)
{
	return item->chosen && item->verdict == VERDICT_THERE &&
	       item->now->created != item->before.created;
}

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

/* False: the key is not that of an object. */
bool object_id_of(struct arena *arena, const char *prefix, const char *key, struct object_id *out);
/* "widgets.example.com", and "widgets.example.com/w1". */
const char *object_id_resource(struct arena *arena, const struct object_id *id);
const char *object_id_text(struct arena *arena, const struct object_id *id);
/* The keys of its namespace and of its CustomResourceDefinition; NULL: it can have none. */
const char *object_id_namespace_key(struct arena *arena, const char *prefix,
				    const struct object_id *id);
const char *object_id_crd_key(struct arena *arena, const char *prefix, const struct object_id *id);
/* Whether keys of that kind are those of the resource. */
bool object_id_is_of(const struct object_id *id, const struct api_resource *resource);
bool selector_matches(const struct selector *selector, const struct object_id *id);

/* --- deletions.c */

/* Prints what was deleted lately. */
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
};

/*
 * Adds to u->items each of the targets that has no item yet and is whole in that source, with
 * all that belongs to it, and sets its `item`.  -1: as etcd_records_list(), CORRUPT.
 */
int source_take(struct undelete *u, const struct source *source, struct target targets[],
		size_t count, struct err *err);

/* Points the items at each other, preferring chosen ones.  Sorts them by key. */
void items_link(struct items *items, const char *prefix, struct arena *arena);
void items_add(struct items *items, struct item *item);
void items_release(struct items *items);
#define items_scoped items_release

/* --- classify.c */

/* Looks at the cluster as it is, and gives each chosen item its verdict.  Changes no key. */
int undelete_classify(struct undelete *u, struct err *err);

/* As undelete_classify(), but first waits until the deletion has ended or is stuck.  -1: also TIMEOUT. */
int undelete_classify_at_rest(struct undelete *u, struct err *err);

/* How many chosen items have that verdict. */
size_t undelete_count(const struct undelete *u, enum verdict verdict);

/* --- show.c */

void undelete_show(const struct undelete *u); /* the plan, to stderr */
/* The plan as a document; if `done`, with what the API showed at the end. */
struct tree *undelete_document(const struct undelete *u, bool done, struct arena *arena);

/* --- put.c */

/*
 * Whether a run that was stopped has left objects that the API does not show.  Changes nothing.
 * -1: UNSAFE, another run holds the lock.
 */
int undelete_is_unfinished(struct undelete *u, bool *left, struct err *err);

/*
 * Calls fn on the worker of u->node, with the lock of every node that answers.  Signals cancel it.
 * -1: UNSAFE (another run holds the lock), or fn's error.
 */
int undelete_locked(struct undelete *u, node_fn *fn, void *arg, struct err *err);

/*
 * Carries out the plan, and checks the result.  Catches signals.  -1: ALARM (an object is missing at
 * the end, or no controller-manager leads), or what has stopped it; it may be called again.
 */
int undelete_put(struct undelete *u, struct err *err);

/* --- pause.c */

struct pause {
	const char *holder;  /* our name in their Lease; NULL: we do not hold it */
	const char *version; /* of the Lease, as we have last seen it; NULL: there is none */
	uint64_t renewed;    /* now_ms() */
};

/* Ends the controller-manager that leads, and keeps the others from leading.  -1: KUBE, REMOTE. */
int pause_begin(struct undelete *u, struct pause *pause, struct err *err);
/* Call it every few seconds: without that the pause ends by itself after half a minute. */
int pause_renew(struct undelete *u, struct pause *pause, struct err *err);
int pause_end(struct undelete *u, struct pause *pause, struct err *err);
/* After pause_end().  -1: ALARM, no controller-manager has taken the Lease. */
int pause_wait_leader(struct undelete *u, const struct pause *pause, struct err *err);

/* --- check.c */

/*
 * After undelete_classify(); leaves out what is too large for etcd.  -1: UNSAFE (the database would pass
 * its quota), ETCD (etcd would refuse all writes).
 */
int undelete_check_etcd(struct undelete *u, struct err *err);

/*
 * Reads what was written, or is back, through the API, and sets each `trouble`.  Waits up to
 * `patience_ms` for what is missing.  With u->run, an object that we or an earlier run wrote and
 * the API server cannot decrypt is removed again.
 * -1: only if the run must end (CANCELLED), or that removal fails.
 */
int undelete_check(struct undelete *u, uint64_t patience_ms, struct err *err);
