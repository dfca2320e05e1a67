/*
 * plan: what comes back, in which order, and why.  These are functions of plain values: they ask
 * nobody and print nothing.  test/test_undelete_plan.c has their tables.
 *
 *   names.c     what a key says, and what a typed name matches
 *   incident.c  which deletions are one accident
 *   choose.c    which objects went with those that were asked for
 *   classify.c  what can be put into the cluster as it is now; webhook.c: what would block it
 *   order.c     the order of the writes, and whether the controllers must be restarted
 */
#pragma once

#include "etcd/cluster.h"
#include "etcd/etcd_records.h"
#include "kube/api_resources.h"
#include "kube/stored_object.h"

/* --- names.c */

/*
 * What a key says.  `group` is "" for most built-in resources, `namespace_` if it is cluster-wide.
 */
struct object_id {
	const char *resource, *group, *namespace_, *name;
};

/* RESOURCE[/NAME], as it was typed. */
struct selector {
	const char *typed, *word, *name;     /* name NULL: any */
	const struct api_resource *resource; /* NULL: the API does not know the word (any more) */
	const char *namespace_;              /* NULL: any */
	bool release; /* release/NAME: it matches the Secrets that Helm keeps */
};

static inline bool object_id_is(const struct object_id *id, const char *resource)
{
	return !id->group[0] && strcmp(id->resource, resource) == 0;
}

/* Whether it is a namespace or a CRD: other objects live in it, and change while it does not. */
bool object_id_holds_others(const struct object_id *id);

/* False: the key is not that of an object.  The texts are in the arena, here and below. */
bool object_id_of(struct arena *arena, const char *prefix, const char *key, struct object_id *out);
/* "widgets.example.com", "widgets.example.com/w1", and "widgets.example.com/w1 in shop". */
const char *object_id_resource(struct arena *arena, const struct object_id *id);
const char *object_id_text(struct arena *arena, const struct object_id *id);
const char *object_id_place(struct arena *arena, const struct object_id *id);
/* As a command line names it: "widgets.example.com/w1 -n shop". */
const char *object_id_arguments(struct arena *arena, const struct object_id *id);
/* The keys of its namespace and of its CRD; NULL: it can have none. */
const char *object_id_namespace_key(struct arena *arena, const char *prefix,
				    const struct object_id *id);
const char *object_id_crd_key(struct arena *arena, const char *prefix, const struct object_id *id);
/* Whether keys of that kind are those of the resource; and that resource, or NULL. */
bool object_id_is_of(const struct object_id *id, const struct api_resource *resource);
const struct api_resource *object_id_find_resource(const struct object_id *id,
						   const struct api_resources *resources);
/* "shop" for the Secret sh.helm.release.v1.shop.v2; NULL: it is no Secret of a Helm release. */
const char *object_id_release(struct arena *arena, const struct object_id *id);
bool selector_matches(const struct selector *selector, const struct object_id *id);

/* The annotations by which Helm knows the objects of a release. */
#define HELM_RELEASE "meta.helm.sh/release-name"
#define HELM_NAMESPACE "meta.helm.sh/release-namespace"

/* The value of a label; "" if the object lacks it, or is NULL. */
const char *object_label(const struct tree *object, const char *name);

/*
 * Whether its deletion has begun: it has a deletionTimestamp, or it is the Secret of a release that
 * Helm has begun to uninstall.  False for NULL.
 */
bool object_is_leaving(const struct object_id *id, const struct tree *object);

/* --- incident.c */

enum { INCIDENT_GAP_S = 30 };

/* The deletion of one key.  Its root is the deletion that took it along, or else itself. */
struct deletion {
	const char *key;
	struct object_id id;
	uint64_t revision;   /* at which it began */
	uint64_t dependents; /* objects that it took along */
	bool along;          /* it is not its own root */
	uint64_t incident;   /* the revision of the incident's first deletion; 0: it is in none */

	/* Of its root. */
	uint64_t began;
	uint64_t written;  /* the revision of the last change before that; 0: not known */
	uint64_t time;     /* in seconds since 1970; 0: not known */
	const char *scope; /* the namespace that it is, or is in; "": none */
	bool routine;      /* a controller's daily work, as with the pods of a rollout */
};

struct deletion_list {
	struct deletion *list; /* oldest first */
	size_t count;
};

/*
 * Sets each `incident`.  An incident is a burst of deletions: it ends when nothing is deleted for
 * INCIDENT_GAP_S.  What is routine, or only taken along, neither begins nor prolongs one.
 * Nodes have incidents of their own: `repair node` and autoscalers delete them when the machine is
 * gone.
 */
void incidents_assign(const struct deletion_list *deletions);

/* The incident of the deletion that began at that revision; 0: there is none. */
uint64_t incident_at(const struct deletion_list *deletions, uint64_t revision);

/*
 * "release/shop, namespaces/shop, services/web and 4 more": at most `most` names, big things first.
 */
const char *incident_text(struct arena *arena, const struct deletion *const roots[], size_t count,
			  size_t most);

/* --- choose.c */

enum verdict {
	VERDICT_PUT,
	VERDICT_CANCEL, /* it is still being deleted, and is overwritten with its earlier state */
	VERDICT_THERE,  /* the very object exists: it was not deleted, or is back */
	VERDICT_RECREATED, /* another object has its name */
	VERDICT_LEFT_OUT,
};

/* An object as it was before. */
struct item {
	struct etcd_record before; /* of Events and the like without the value */
	struct object_id id;
	uint64_t revision;         /* of its source */
	const struct tree *object; /* NULL: it was not read, or nobody could decrypt it */
	const char *uid;           /* NULL: the same */
	bool chosen;               /* it is in the plan.  The others are only kept as owners */
	bool requested;            /* with what was deleted with it; else it is only needed */
	bool whole_release;        /* a Secret of Helm's that stands for all of its release */
	bool same_incident;        /* it was deleted in the incident of a requested object */
	bool in_doubt;             /* it is requested only because it may be of a release */
	bool before_incident;      /* with --incident: it is from before its key's first deletion */

	/* Set by items_link().  Other items; NULL: it has none, or that has not changed. */
	struct item *namespace_, *crd, *service, *volume, **owners;
	size_t owner_count;
	bool has_dependents;

	/* Set by items_classify(), until its next call. */
	const struct etcd_record *now; /* NULL: the key is absent */
	enum verdict verdict;
	const char *reason; /* why it is left out, or what a recreated object lacks */
	bool unwanted;      /* it is left out or recreated, and nobody will miss it */
	bool ending;        /* a pod that can come back only when its kubelet has ended it */
	bool data_at_risk;  /* a PVC whose volume is erased if its deletion goes on */
	bool data_lost;     /* a PVC whose volume is gone */
	const char
		*blocked_by; /* a Service: the live webhook that will refuse the pods behind it */
	const char *api;     /* where it is served: "/apis/apps/v1" */
	unsigned depth;      /* of owners above it */

	bool protected;      /* a PVC whose volume has had first aid */
	const char *refusal; /* etcd's, if the object is too large for it */
	uint64_t put_at;     /* revision; 0: we have not written it */
	const char *error;   /* why the API does not show it; NULL: it does */
	bool was_leaving;    /* it is opaque, and the API shows that its deletion had begun */
	bool was_read;       /* the API has shown it */
	bool removed;        /* we have removed it again */
};

struct items {
	struct item **list;
	size_t count, room;
};

static inline bool item_is(const struct item *item, const char *resource)
{
	return object_id_is(&item->id, resource);
}

static inline bool item_is_written(const struct item *item)
{
	return item && item->chosen &&
	       (item->verdict == VERDICT_PUT || item->verdict == VERDICT_CANCEL);
}

/* An earlier run has put it back. */
static inline bool item_is_back(const struct item *item)
{
	return item->chosen && item->verdict == VERDICT_THERE &&
	       item->now->created != item->before.created;
}

static inline bool item_is_encrypted(const struct item *item)
{
	return stored_object_is_encrypted(item->before.value, item->before.len);
}

/* It is encrypted, and no API server could decrypt it for us: only its name is known. */
static inline bool item_is_opaque(const struct item *item)
{
	return !item->object && item_is_encrypted(item);
}

/* The name and the key of the volume, if it is a PVC that had one; else NULL. */
const char *item_volume_name(const struct item *item);
const char *item_volume_key(struct arena *arena, const char *prefix, const struct item *pvc);

void items_add(struct items *items, struct item *item); /* the item is borrowed */
void items_release(struct items *items);
#define items_scoped items_release

/* Sorts the items by key, and points them at each other.  Of two versions only one stays chosen. */
void items_link(struct items *items, const char *prefix, struct arena *arena);

/* After items_link(): the first item with that key, which is the chosen one if any is; or NULL. */
struct item *items_find(const struct items *items, const char *key);

/*
 * After items_link(): requests all that went with the requested items, and chooses them.  Their
 * namespaces, CRDs and volumes are chosen, too, but without their other content.
 */
void items_choose(const struct items *items);

/* --- classify.c */

/* The cluster as it is. */
struct cluster_state {
	const char *prefix;
	const struct etcd_records *keys;   /* all of them */
	const struct tree *const *objects; /* by index in `keys`; see items_mark_needed() */
	const struct api_resources *resources;
	const struct tree *served; /* a map: whether each item_version_path() is served */
	struct {
		const char *node;
		const struct tree *encryption; /* its EncryptionConfiguration; NULL: none */
	} apiservers[CLUSTER_MEMBERS_MAX];
	size_t apiserver_count;
	const struct selector *excluded;
	size_t excluded_count;
	struct arena *arena; /* for the texts that the items get */
};

/* NULL: the key is absent or NULL, or its value was not read. */
const struct tree *state_object(const struct cluster_state *state, const char *key);

/* Sets needed[i] if the verdicts depend on the value of state->keys->list[i]. */
void items_mark_needed(const struct items *items, const struct cluster_state *state, bool needed[]);

/*
 * The path of its resource in the version that it is stored in, if that may not be served; or NULL.
 */
const char *item_version_path(const struct item *item, const struct cluster_state *state);

/* Gives each item its verdict.  One that we have written keeps it. */
void items_classify(const struct items *items, const struct cluster_state *state);

/* How many chosen items have that verdict. */
size_t items_count(const struct items *items, enum verdict verdict);

/* Whether any is `ending`. */
bool items_have_ending_pod(const struct items *items);

/* Why a requested item will not be as it was when the plan is carried out; NULL: it will. */
const char *item_shortfall(const struct item *item);

/* --- webhook.c */

/*
 * The Service of a webhook of this configuration that would refuse the very pods that serve it,
 * while those have yet to be created.  NULL: there is none.
 */
struct item *webhook_blocked_service(const struct tree *configuration, const struct items *items,
				     const struct cluster_state *state);

/* --- order.c */

enum stage {
	STAGE_CRDS,
	STAGE_VOLUMES,
	STAGE_FOUNDATION, /* Secrets, ConfigMaps, ServiceAccounts, RBAC, PVCs, Services ... */
	STAGE_CANCELLED_VOLUMES,
	STAGE_WORKLOADS,
	STAGE_CUSTOM,
	STAGE_NAMESPACES,
	STAGE_DEPLOYERS, /* of Flux and Argo CD */
	STAGE_ADMISSION,
};

enum stage item_stage(const struct item *item);

/* An item is written only when all of a lower rank are.  Those of one rank may go in any order. */
unsigned item_rank(const struct item *item);

/* Appends to *out the items that are still to be written, by rank. */
void items_order(const struct items *items, struct items *out);

/* The item for whose sake the controller-manager must be restarted first; NULL: it need not be. */
const struct item *items_need_restart(const struct items *items);
