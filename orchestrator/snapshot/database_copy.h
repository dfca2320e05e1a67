/*
 * database_copy: reads a database file on a node, or makes a snapshot of it, without its etcd.
 */
#pragma once

#include "db/bolt_info.h"
#include "etcd/etcd_snapshot.h"
#include "snapshot/compress.h"

struct database_file {
	struct node *node;
	const char *path;
	uint64_t size, written_at, revision; /* bytes; unix seconds; for the caller */
};

/* Reads a few of its pages, and sets its size and written_at.  -1: CORRUPT, or as node_run. */
int database_file_info(struct database_file *file, struct bolt_info *out, struct err *err);

struct database_copy {
	const char *path;
	uint64_t size, txid; /* of the database, by its meta pages; the file may be longer */
	bool changed;        /* etcd has written to it since: no further copy can succeed */
};

/* Reads the meta pages of copy->path.  -1: CORRUPT (it is no database), or the node's error. */
int database_copy_begin(struct node *node, struct database_copy *copy, uint64_t deadline,
			struct err *err);

/*
 * Passes the database and its hash to call->on_data, as etcd_snapshot_gzip() does.  The node's zstd
 * or gzip compresses it for the link, as `compressor` says.  -1: CORRUPT (the file is too short,
 * etcd has changed it, or the compressor has), the node's error, or that of on_data.
 */
int database_copy_stream(struct node *node, struct database_copy *copy,
			 enum compress_kind compressor, const struct snapshot_call *call,
			 struct etcd_snapshot *out, struct err *err);
