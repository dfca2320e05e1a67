/*
 * scratch: a private directory with an etcd and a tool to restore with, on a node or on the local machine.
 * All functions but the first and the last run on the worker of `node`: see fleet_run_on().  Names
 * are relative to the directory.  Errors are those of node_run, or FILE.
 */
#pragma once

#include "base/temp_dir.h"
#include "cluster/discover.h"
#include "db/bolt_info.h"
#include "snapshot/memory_file.h"

struct scratch_settings {
	const char *etcd, *etcdutl; /* files on the local machine, or NULL */
	const char *directory;      /* on the local machine: where to work; NULL: TMPDIR */
	uint64_t disk;              /* the bytes that it needs */
	uint64_t deadline;
};

struct scratch {
	const struct scratch_settings *settings;
	struct arena *arena;
	struct fleet *fleet;
	struct node *node;           /* NULL: not open */
	const struct member *member; /* of that node; NULL: it is the local machine */
	const char *directory, *etcd, *etcdutl;
	uint64_t memory; /* the bytes that are free there */
	char run[16];    /* on a node: the directory's name */
	struct node here;
	struct temp_dir local;
};

/*
 * Opens it on the local machine if settings->etcd is given.  Else on a node of `d` (may be NULL), with the
 * programs of that member's image or unit, whether it runs or not; failing that here, with those on
 * the PATH.  From now on signals cancel.  *out must not move; close it even on failure.
 */
int scratch_open(const struct scratch_settings *settings, const struct discovery *d,
		 struct scratch *out, struct err *err);

/* -1 (CAUSE_NO_SPACE): that many more bytes do not fit. */
int scratch_check_room(struct scratch *scratch, uint64_t bytes, struct err *err);

/* Runs a program in the directory.  -1: also REMOTE, with its last line, unless it exits with 0. */
int scratch_run(struct scratch *scratch, const char *const args[], struct err *err);

/* Writes the first `size` bytes of fd. */
int scratch_put(struct scratch *scratch, int fd, uint64_t size, const char *name, struct err *err);

/* Appends the first out->max bytes of a file. */
int scratch_head(struct scratch *scratch, const char *name, struct buf *out, struct err *err);

/* Of a database: its facts; a copy, as a snapshot with its hash.  -1: also CORRUPT. */
int scratch_info(struct scratch *scratch, const char *name, struct bolt_info *out, struct err *err);
int scratch_get(struct scratch *scratch, const char *name, struct memory_file *to, struct err *err);

/* Removes a file or a directory. */
int scratch_remove(struct scratch *scratch, const char *name, struct err *err);

/* Removes all of it, also after Ctrl-C, or warns of what is left. */
void scratch_close(struct scratch *scratch);
