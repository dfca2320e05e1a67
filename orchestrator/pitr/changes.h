/*
 * changes: turns changed keys into the lines that a person cares about.  A deletion is one line, at
 * the revision where it began: the put that set the deletionTimestamp, if there was one.  What went
 * with it (a namespace's content, a CRD's objects, an owner's dependents) is counted in that line.
 */
#pragma once

#include "wal/applier.h"

struct change {
	enum wal_effect effect;
	/*
	 * It happened between these two of the WAL's times (lease_clock.h); 0: that one is not
	 * known.
	 */
	uint64_t time_ms, latest_ms;
	uint64_t revision; /* 0: not known.  "Just before this" is one less */
	bool estimated;    /* the revision may be off by a few: no snapshot came before it */
	const char *key;   /* in etcd */
	/* As kubectl names them: "widgets.example.com".  "" for what it does not have. */
	const char *resource, *namespace_, *name;
	struct bolt_slice value,
		old_value; /* with filter.values; empty: there is none, or not known */
	/* Of a deletion: */
	uint64_t dependents;       /* objects that went with it */
	uint64_t written;          /* revision of its last change before; 0: not known */
	uint64_t ended_ms;         /* when it, or the last of its dependents, went */
	bool owned;                /* it had an owner */
	bool unfinished;           /* the object is still there, terminating */
	const struct change *with; /* the deletion that took it along, and began earlier; or NULL */
};

/* All zeros: every change but those of Leases, events and the like, or of a status. */
struct change_filter {
	uint64_t since_ms, until_ms; /* keeps what may have happened between them; 0: no limit */
	uint64_t start_ms; /* for history_read(): begin at the snapshot before this; 0: since_ms */
	/* A dependent gets a line of its own if it matches these three and its cause does not. */
	const char *resource; /* plural, singular or short, as for kubectl; also selects Leases */
	const char *namespace_, *name;
	bool deleted;    /* only deletions */
	bool dependents; /* every dependent gets a line of its own */
	bool all;        /* also what changes by itself, and changes of an object's status alone */
	bool values;     /* keep the values, which may be Secrets; only with `name` */
	size_t max;      /* lines that are kept, the newest; 0: CHANGES_MAX */
};

enum { CHANGES_MAX = 40000 };

struct changes;

/* `prefix`: of Kubernetes' keys.  The filter's texts are borrowed. */
struct changes *changes_new(const char *prefix, const struct change_filter *filter);
void changes_free(struct changes *changes); /* NULL is allowed */
void changes_scoped(struct changes **changes);

/*
 * For filter.values: notes those of a base snapshot, which the first changes replace.  -1: CORRUPT.
 */
int changes_add_base(struct changes *changes, const struct etcd_db *base, struct err *err);

/* Takes the next changed key, with the clock's time. */
void changes_add(struct changes *changes, const struct wal_change *change, uint64_t time_ms);

/*
 * The lines, oldest first; valid until the next changes_add().  `dropped`: older ones beyond max.
 */
size_t changes_count(const struct changes *changes);
const struct change *changes_at(const struct changes *changes, size_t i);
uint64_t changes_dropped(const struct changes *changes);

/*
 * The change that the user most likely wants to undo, or NULL if there are no lines.  That is the
 * first of the last burst of deletions, as the later ones follow from it, or else the last change.
 * Routine deletions count only if there are no others.  It is valid until the next changes_add().
 */
const struct change *changes_likely_accident(const struct changes *changes);

/* "namespaces/shop deleted, with 214 objects", "secrets/tls in shop changed".  Not escaped. */
const char *change_text(struct arena *arena, const struct change *change);
/* Its last part: "deleted, with 214 objects"; and only "created", "changed" or "deleted". */
const char *change_effect_text(struct arena *arena, const struct change *change);
const char *change_step(const struct change *change);
