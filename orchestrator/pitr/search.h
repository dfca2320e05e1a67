/*
 * search: for pitr.c.  Gathers nodes, store and WAL, and finds the base that leads to the
 * recovery point.  A snapshot and the WAL come before a member's database: their checksums prove them, and
 * that database may be what is damaged.
 */
#pragma once

#include "pitr/pitr.h"
#include "pitr/wal_archive.h"

/* A snapshot that is open as a database, and how far the WAL leads from it. */
struct base {
	struct snapshot snapshot;
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_info info;
	struct recovery recovery;
	uint64_t timeline; /* the cluster id of the WAL that goes on from it; 0: there is none */
	bool must_ask; /* recovery point.lacks is more than a doubt: there are signs of later changes */
};

struct search {
	const struct snapshot_settings *settings;
	struct recovery_target target;
	uint64_t deadline;
	struct decoder_settings decoder;
	struct discovery discovery, *nodes; /* NULL: there are none */
	struct err no_nodes;                /* why */
	struct err no_snapshot;             /* why `last` has to do without the store */
	/* the store's newest snapshot, if the nodes have another timeline */
	char newest[STORE_NAME_MAX + 1];
	uint64_t newest_at, newest_revision;
	char present[STORE_NAME_MAX + 1]; /* for a time: the base in the nodes' timeline */
	struct store *store;
	struct wal_archive archive;
	struct wal_joined *wal;
	const struct base *followed; /* by the WAL, last */
	struct base saved, survived; /* a snapshot; a member's database */
};

/* The caller sets `target`. */
struct search *search_new(const struct snapshot_settings *settings);
void search_scoped(struct search **search);

/* Returns `saved` or `survived`, with its recovery point.  NULL: as pitr_open(). */
struct base *search_run(struct search *search, const char *name, struct err *err);

/* Makes the WAL go on from that base.  -1: as wal_joined_follow(). */
int search_follow(struct search *search, const struct base *base, struct err *err);

/* Opens a snapshot as `map`, `db` and `facts`, until base_close().  -1: CORRUPT, FILE. */
int base_read(const struct snapshot *snapshot, struct base *into, struct err *err);
void base_close(struct base *base);
