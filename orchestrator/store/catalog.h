/*
 * catalog: the snapshots of a store, found by their metadata files.  NAME.json is the metadata of
 * the snapshot NAME.  It names the object with the database (`stored.name`), and one with the
 * control plane's files (`controlPlane.name`), if any.  NAME.drill.json is the report of its last
 * drill.  An object without a metadata file is no snapshot.
 */
#pragma once

#include "snapshot/drill_report.h"
#include "snapshot/metadata.h"
#include "store/store.h"

enum {
	CATALOG_MAX = 20000,     /* metadata files */
	CLOCK_SKEW_MAX = 5 * 60, /* seconds that a snapshot may be dated in the future */
};

enum catalog_state {
	CATALOG_OK,        /* its objects are there, with the sizes in the metadata */
	CATALOG_MISSING,   /* an object is missing */
	CATALOG_SIZE,      /* an object has another size */
	CATALOG_UNTRUSTED, /* its signature is wrong; or see signers_distrust */
	CATALOG_UNREAD,    /* the metadata cannot be read: only name and error are set */
};

struct catalog_entry {
	const char *name;    /* of the snapshot */
	const char *object;  /* with the database */
	uint64_t written_at; /* time of the metadata in the store; 0: not known */
	enum catalog_state state;
	const char *error;         /* the problem; NULL when CATALOG_OK */
	bool dated_in_future;      /* a clock was wrong, so it does not count as newest */
	bool previous_missing;     /* the snapshot before it is missing: pruned, or lost */
	bool previous_replaced;    /* the previous snapshot has a different hash than recorded */
	bool has_report;           /* NAME.drill.json exists */
	bool drilled;              /* the report shows a successful drill of this file */
	const char *report_error;  /* why the report cannot be read; NULL: it was read */
	struct drill_report drill; /* counts only if `drilled` */
	struct metadata metadata;
	/*
	 * Set by wal_archive_mark(): any point in time between these times can be restored, from
	 * this snapshot or its neighbours, and the WAL.  0: no WAL goes on from it.
	 */
	uint64_t wal_since, wal_until;
	bool wal_broken; /* a segment is missing at wal_until */
};

struct catalog {
	struct arena *arena;
	struct catalog_entry *entries; /* newest first; those that cannot be read last */
	size_t count;
	/*
	 * Objects named like ours (NAME.db, NAME.pki.tar, compressed or not; NAME.drill.json) that
	 * no metadata refers to.  They come from a save or prune that was killed or is still
	 * running.  Excludes objects that an unreadable metadata might refer to.
	 */
	struct store_object *strays;
	size_t stray_count;
};

/*
 * Parses a name from `save --to`, "prod-20260821T104107Z...".  Returns the length of "prod" and
 * sets *taken_at (seconds since 1970).  Returns 0 for any other name.
 */
size_t catalog_name_cluster(const char *name, uint64_t *taken_at);

/*
 * Reads all metadata files and drill reports of a store; the caller releases *out.  An unreadable
 * metadata gives a CATALOG_UNREAD entry.  A report that the store refuses sets report_error; a
 * report that is invalid or about another file is ignored.  -1: the store does not answer, refuses
 * every metadata file, or has more than CATALOG_MAX.
 */
int catalog_read(struct store *store, struct catalog *out, struct err *err);
void catalog_release(struct catalog *catalog);
#define catalog_scoped catalog_release

/*
 * Finds one snapshot by its name or its object's name; does not read its report.  -1: the store's
 * error, with *none true when there is no such metadata.
 */
int catalog_find(struct store *store, struct arena *arena, const char *name,
		 struct catalog_entry *out, bool *none, struct err *err);

/* Whether an object of this name is a metadata file. */
bool catalog_is_metadata(const char *name);
