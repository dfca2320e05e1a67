/*
 * moment_search: for pitr.c.  Gathers nodes, store and log, and finds the base that leads to the
 * moment.  A snapshot and the log come before a member's database: their checksums prove them, and
 * that database may be what is damaged.
 */
#pragma once

#include "pitr/pitr.h"
#include "pitr/wal_archive.h"

/* A snapshot that is open as a database, and how far the log leads from it. */
struct base {
	struct snapshot snapshot;
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_facts facts;
	struct moment moment;
	uint64_t timeline; /* the cluster id of the log that goes on from it; 0: there is none */
	bool must_ask;     /* moment.lacks is more than a doubt: there are signs of later changes */
};

struct search {
	const struct snapshot_settings *settings;
	struct moment_wanted wanted;
	uint64_t deadline;
	struct snapshot_keys keys;
	struct unseal_settings unseal;
	struct discovery discovery, *nodes; /* NULL: there are none */
	struct err no_nodes;                /* why */
	struct err no_snapshot;             /* why `last` has to do without the store */
	/* the store's newest snapshot, if the nodes have another timeline */
	char newest[STORE_NAME_MAX + 1];
	uint64_t newest_at, newest_revision;
	char present[STORE_NAME_MAX + 1]; /* for a time: the base in the nodes' timeline */
	struct store *store;
	struct log_archive archive;
	struct wal_joined *log;
	const struct base *followed; /* by the log, last */
	struct base saved, survived; /* a snapshot; a member's database */
};

/* The caller sets `wanted` and `keys`. */
struct search *search_new(const struct snapshot_settings *settings);
void search_scoped(struct search **search);

/* Returns `saved` or `survived`, with its moment.  NULL: as moment_open(). */
struct base *search_run(struct search *search, const char *name, struct err *err);

/* Makes the log go on from that base.  -1: as wal_joined_follow(). */
int search_follow(struct search *search, const struct base *base, struct err *err);

/* Opens a snapshot as `map`, `db` and `facts`, until base_close().  -1: CORRUPT, FILE. */
int base_read(const struct snapshot *snapshot, struct base *into, struct err *err);
void base_close(struct base *base);
