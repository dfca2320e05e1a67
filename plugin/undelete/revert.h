/*
 * revert: gives objects that exist the content that they had earlier.
 *
 *   revert_command.c  flags, flow and screens
 *   revert_find.c     the object as it is, and the version to go back to
 *   revert_plan.c     whether and how that can be written: functions of plain values
 *   revert_write.c    the write, and its check
 */
#pragma once

#include "etcd/etcd_records.h"
#include "kube/object_api.h"

struct undelete;
struct selector;

struct object_version {
	struct etcd_record record; /* with the stored bytes */
	const struct tree *object; /* in its JSON form; NULL: the API server has not decoded it */
};

enum revert_method {
	REVERT_NOTHING, /* it has that content already */
	REVERT_UPDATE,  /* an update through the API */
	/*
	 * The same, but the old version is encrypted, and etcd has forgotten it.  Only an API
	 * server can decrypt it, and only under its own key.  So it is put there, and at once
	 * replaced again.
	 */
	REVERT_DECRYPT,
	REVERT_OVERWRITE, /* the API cannot read the object, so its old bytes go into etcd */
};

/* What is done to one object. */
struct reversion {
	const char *name;      /* "secrets/db" */
	const char *arguments; /* for a hint: "secrets/db -n shop" */
	const char *resource;  /* "secrets", "widgets.example.com" */
	struct object_api api;
	struct object_version now, before;
	bool recreated;   /* `before` is of an earlier object with that name */
	bool key_retired; /* an API server lacks the encryption key that `before` names */
	const char *at;   /* the --at that gives `before` */
	const char *source;
	enum revert_method method;
};

/* --- revert_find.c */

/*
 * Fills *out but for `method`: with the version of --at, or else the last one of another content.
 * -1: KUBE (CAUSE_MISSING: the object is gone, or no source has an earlier version), as
 * undelete_find().
 */
int revert_find(struct undelete *u, const struct selector *selector, struct reversion *out,
		struct err *err);

/* --- revert_plan.c */

/* Whether `before` is a PVC that had another volume than r->now, or none. */
bool revert_changes_volume(const struct reversion *r, const struct tree *before);

/* Sets r->method.  -1: UNSAFE, with the reason why it cannot be reverted, and a hint. */
int revert_decide(struct arena *arena, struct reversion *r, struct err *err);

/*
 * The body of the update: the content of r->before, with the identity and status of `now`.  An
 * owner is never put back, and a recreated object keeps what was assigned to it.
 */
struct tree *revert_merge(struct arena *arena, const struct reversion *r, const struct tree *now);

/* --- revert_write.c */

/* All that the write does to a cluster: the functions of object_api.h and etcd_records.h. */
struct revert_io {
	const struct tree *(*get)(const struct object_api *api, uint64_t revision, struct err *err);
	const struct tree *(*put)(const struct object_api *api, const struct tree *object,
				  bool dry_run, struct err *err);
	int (*fetch)(struct etcd_client *etcd, struct etcd_record *const records[], size_t count,
		     uint64_t revision, struct arena *arena, struct err *err);
	int (*write)(struct etcd_client *etcd, struct etcd_write writes[], size_t count, bool trial,
		     struct err *err);
	struct etcd_client *etcd;
};

/*
 * Carries out r->method, and checks that the API shows the result; a change of the status alone is
 * no hindrance.  REVERT_DECRYPT sets r->before.object.  -1: UNSAFE (the object has changed since
 * the plan), ALARM (it was written, but is not as it was), or the error of a request.
 */
int revert_write(const struct revert_io *io, struct reversion *r, struct err *err);
