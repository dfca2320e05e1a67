/*
 * pitr_parts: what pitr_plan.c, which finds the recovery point, hands to pitr.c, which builds it.
 */
#pragma once

#include "pitr/pitr.h"
#include "pitr/sources.h"

/* A snapshot that is open as a database, and how far the WAL leads from it. */
struct base {
	struct snapshot snapshot;
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_info info;
	struct recovery recovery;
	struct wal_spool *spool; /* the entries that go on from it, or NULL */
	uint64_t timeline; /* the cluster id of the WAL that goes on from it; 0: there is none */
	struct wal_range store_first; /* see wal_joined_prefer_store() */
	/* What recovery.lacks amounts to.  Only a doubt lets "last" go on unasked. */
	enum shortfall {
		SHORTFALL_DOUBT,  /* all that is left was read, and nothing shows a later change */
		SHORTFALL_LOST,   /* later changes are missing or damaged */
		SHORTFALL_PURGED, /* no WAL reaches back to the snapshot */
		/* something could not be read, so another try may get further */
		SHORTFALL_UNREADABLE,
	} shortfall;
};

struct pitr {
	const struct pitr_settings *settings;
	const char *name;
	char *point; /* --at without its @SNAPSHOT */
	struct recovery_target target;
	uint64_t deadline;
	const struct discovery *cluster; /* NULL: there are no nodes */
	struct sources sources;
	struct err no_snapshot;      /* why "last" has to do without the store */
	struct err no_archive;       /* why the WAL archive was not listed */
	struct err no_database;      /* why a member's database could not be read */
	uint64_t unread_revision;    /* of that database */
	struct base saved, survived; /* a snapshot; a member's database */
	struct base *base;           /* the one of these that serves; NULL: not planned */
	const struct base *followed; /* by the WAL, last */
};

/* Whether the user has chosen the base snapshot. */
bool pitr_is_named(const struct pitr *pitr);

/* Makes the WAL go on from that base.  -1: as wal_joined_follow(). */
int pitr_follow(struct pitr *pitr, const struct base *base, struct err *err);

/* Opens a snapshot as `map`, `db` and `info`, until base_close().  -1: CORRUPT, FILE. */
int base_read(const struct snapshot *snapshot, struct base *into, struct err *err);
void base_close(struct base *base);
