/*
 * scratch: a private directory in which etcd, its restore tool or an API server run on a copy of
 * the data, each under a memory limit.  Drill, browse and replay use it.  It has two drivers:
 * scratch_node.c and scratch_local.c.
 *
 * All functions run on the worker of `node`, see fleet_run_on().  A `file` is relative to the
 * directory, sizes are bytes, and errors are those of node_run or FILE, unless said otherwise.
 */
#pragma once

#include "base/child.h"
#include "base/temp_dir.h"
#include "node/node.h"

struct bolt_info;
struct memory_file;

/* Where a directory has etcd's programs, unless its user renames them. */
#define SCRATCH_ETCD "tool/etcd"
#define SCRATCH_ETCDUTL "tool/etcdutl"

struct scratch {
	const struct scratch_driver *driver;
	struct node *node;
	const char *run;    /* on a node: the directory is that of this run */
	const char *local;  /* on the local machine: the directory's absolute path */
	int no_cgroup;      /* on a node: the exit status of systemd-run, if that has failed */
	struct child child; /* on the local machine: the one program that runs */
};

struct scratch_program {
	const char *file;
	const char *title;       /* for messages: "the drill's etcd" */
	const char *const *args; /* at most SCRATCH_ARGS_MAX; ends with NULL */
	/*
	 * Of its heap: Linux refuses it more (RLIMIT_DATA), and Go collects its garbage before
	 * that.  On a node, what `start` starts also gets a cgroup with this limit.
	 */
	uint64_t memory_max;
	int input_fd; /* local only: its standard input; 0: none */
	/* For `start` on a node: */
	uint64_t limit_s; /* seconds until it is killed, even if we are gone */
	bool loopback;    /* allow only loopback traffic (needs cgroup v2) */
	const char *peer; /* and with this IP address; may be NULL */
};

enum { SCRATCH_ARGS_MAX = 40, SCRATCH_VERSION_SIZE = 32 };

/*
 * Why a program has ended: by itself, at its own memory limit, or because the host had no memory.
 */
enum scratch_end { SCRATCH_EXITED, SCRATCH_OVER_LIMIT, SCRATCH_NO_MEMORY };

typedef int scratch_program_fn(struct scratch *s, const struct scratch_program *program,
			       uint64_t deadline, struct err *err);

struct scratch_driver {
	/* -1 (CAUSE_NO_SPACE): so many more bytes do not fit.  The directory need not exist. */
	int (*check_disk)(struct scratch *s, uint64_t bytes, uint64_t deadline, struct err *err);
	int (*free_memory)(struct scratch *s, uint64_t deadline, uint64_t *bytes, struct err *err);
	/* *port: one of `ports` (0 ends the list) that is in use; 0: none. */
	int (*find_port)(struct scratch *s, const unsigned ports[], uint64_t deadline,
			 unsigned *port, struct err *err);

	/* Runs it to its end, or until we are gone.  -1: REMOTE, also unless it exits with 0. */
	scratch_program_fn *run;
	scratch_program_fn *start; /* does not wait */
	scratch_program_fn *stop;  /* kills it if it runs, and waits until it is gone */
	int (*is_running)(struct scratch *s, const struct scratch_program *program,
			  uint64_t deadline, bool *running, struct err *err);
	/*
	 * Appends its log: at least Go's fatal error, or else the last line.  Nothing on an error.
	 */
	void (*read_log)(struct scratch *s, const struct scratch_program *program, struct buf *out);
	/* What the kernel's log says of its end; NULL: that log cannot be read. */
	enum scratch_end (*why_killed)(struct scratch *s, const struct scratch_program *program);

	/* Writes the first `size` bytes of fd to a file of that mode. */
	int (*put)(struct scratch *s, int fd, uint64_t size, const char *file, unsigned mode,
		   uint64_t deadline, struct err *err);
	/* Appends the first out->max bytes of a file. */
	int (*head)(struct scratch *s, const char *file, uint64_t deadline, struct buf *out,
		    struct err *err);
	/* Of a database: its revision and index; a copy, as a snapshot.  -1: also CORRUPT. */
	int (*info)(struct scratch *s, const char *file, struct bolt_info *out, struct err *err);
	int (*get)(struct scratch *s, const char *file, uint64_t deadline, struct memory_file *to,
		   struct err *err);
	/* Removes a file or a directory. */
	int (*remove)(struct scratch *s, const char *file, uint64_t deadline, struct err *err);
};

extern const struct scratch_driver scratch_node_driver, scratch_local_driver;

struct scratch_settings {
	const char *etcd, *etcdutl; /* local files, or NULL */
	const char *directory;      /* where to work on the local machine; NULL: TMPDIR */
	uint64_t deadline;
};

/*
 * Makes *directory on the local machine, with `kind` in its name and with SCRATCH_ETCD and
 * SCRATCH_ETCDUTL in it.  These are the programs of the settings; else etcdutl is sought beside
 * etcd, and both on the PATH.  The caller sets out->node, and removes *directory even on failure.
 * -1: FILE, with CAUSE_MISSING if a program is not found.
 */
int scratch_local_open(const struct scratch_settings *settings, const char *kind,
		       struct temp_dir *directory, struct scratch *out, struct err *err);

/* The absolute path of a file, or with NULL of the directory, as a new string. */
char *scratch_path(const struct scratch *s, const char *file);

/* The memory that an etcd needs for a database of that size. */
uint64_t scratch_etcd_memory(uint64_t db_size);

/* Runs the program with one argument, and reads "3.5.16" from what it prints.  -1: also REMOTE. */
int scratch_version(struct scratch *s, const char *file, const char *arg, uint64_t deadline,
		    char out[SCRATCH_VERSION_SIZE], struct err *err);

/* As the driver's `run`; the error of a program that has failed is that of scratch_explain(). */
scratch_program_fn scratch_run;

/*
 * Waits until a program that was started listens on the port.  -1: also REMOTE (it has ended, see
 * scratch_explain), TIMEOUT (with its last log line).
 */
int scratch_wait_port(struct scratch *s, const struct scratch_program *program, unsigned port,
		      uint64_t deadline, struct err *err);

/* For a program that has ended: sets err (REMOTE) to why, or else to its last log line. */
enum scratch_end scratch_explain(struct scratch *s, const struct scratch_program *program,
				 struct err *err);

/* Appends the program's last log line to the text of err.  Returns -1. */
int scratch_add_log(struct scratch *s, const struct scratch_program *program, struct err *err);
