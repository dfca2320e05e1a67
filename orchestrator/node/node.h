/*
 * node: one control-plane node: commands that run there as root, its files, and connections made
 * from it.  Three kinds: over SSH (node_ssh), the local machine (node_local), and a directory that
 * looks like a node, for tests (node_dir).  A command is an argv and never a shell line: node_ssh
 * alone quotes and adds sudo.  A node is used by one thread at a time.  An idle session is kept
 * alive (ssh.c).  Deadlines are monotonic milliseconds, see clock.h.
 *
 * On a host of the cluster, what a command has changed is on the disk when it returns: see
 * changes.h.  The one exception is the contents of an upload.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/http.h"
#include "base/sink.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

enum { NODE_OUTPUT_MAX = 1024 * 1024 };

struct node;

/*
 * A command's standard input: exactly len bytes, from fd if that is not negative, else from data.
 * With len UINT64_MAX, fd is read to its end.
 */
struct node_input {
	int fd;
	const void *data;
	uint64_t len;
};

/* Where a command's standard output goes while it runs; see node_stream(). */
struct node_output {
	struct sink *to; /* NULL: it is not streamed */
	uint64_t stall_ms;
};

/*
 * What each kind of node implements; see the functions of the same names.  `run` adds to out (NULL:
 * thrown away) and errs, and any exit status is a success; input may be NULL.  If node->output.to
 * is set, it should write there instead of to out; only a fake may ignore that.
 */
struct node_ops {
	int (*open)(struct node *node, uint64_t deadline, struct err *err);
	int (*run)(struct node *node, const char *const argv[], const struct node_input *input,
		   uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		   struct err *err);
	int (*tunnel)(struct node *node, const char *host, unsigned port, uint64_t deadline,
		      struct http_carrier *carrier, struct err *err);
	void (*tunnel_close)(struct node *node);
	void (*close)(struct node *node);
	/* Reads a file without a command, as file_read_path() does; NULL: `cat` reads it. */
	int (*read)(struct node *node, const char *path, struct buf *out, struct err *err);
};

/*
 * Keeps us from changing a node that another process has taken over, while we were stopped for
 * example.  While a node has a guard, every command there runs only if the first line of the file
 * at `path` is `text`.
 */
struct node_guard {
	const char *path, *text;
	bool may_be_missing; /* a missing file is fine, too */
	const char *message; /* the error's text; its code is TAKEN */
};

struct node {
	const char *name;    /* in Kubernetes; for messages */
	const char *address; /* what we connect to */
	size_t index;        /* in its fleet */
	const struct node_ops *ops;
	void *impl;        /* belongs to ops */
	int cancel_fd;     /* becomes readable on cancel; -1: none.  Set by the fleet */
	bool direct;       /* connect to its ports without a tunnel.  The caller may set it */
	bool is_durable;   /* changes are synced: it is a host, and not for scratch files */
	bool ionice;       /* `ionice -c3` works there.  Set by the caller */
	bool low_priority; /* the running command is niced.  Set by node.c */
	bool read_only;    /* the running command changes nothing.  Set by node.c */
	struct node_output output; /* of the running command.  Set by node.c */
	struct node_guard *guard;  /* NULL: none.  Set by the caller */
	const char *host_key; /* verified at the last login, "ssh-ed25519 AAAA..."; NULL: none */
};

/* argv("mv", a, b): a NULL-terminated argv that lives as long as the block. */
#define argv(...) ((const char *const[]){ __VA_ARGS__, NULL })

/*
 * Logs in, unless that is done, and finds out once whether commands need sudo.  -1: SSH, HOSTKEY,
 * TIMEOUT, CANCELLED, REMOTE (sudo wants a password; the hint says what to add to sudoers).
 * Here and in all other calls a driver sets CAUSE_UNREACHABLE and CAUSE_NO_ANSWER as err.h says;
 * a refused login, a bad host key and a bad setting have neither.
 */
int node_open(struct node *node, uint64_t deadline, struct err *err);

/*
 * Runs a command as root and adds its standard output to out (NULL: thrown away), at most out->max
 * bytes.  0 when its exit status is 0.  -1: REMOTE (another exit status, with the first line of its
 * standard error), TIMEOUT, CANCELLED, SSH, TAKEN (see node_guard).  At the deadline the command is
 * ended on the node, too.
 */
int node_run(struct node *node, const char *const argv[], uint64_t deadline, struct buf *out,
	     struct err *err);

/* As node_run, but every exit status is a success: 0 with *status, unless that is NULL. */
int node_try(struct node *node, const char *const argv[], uint64_t deadline, struct buf *out,
	     int *status, struct err *err);

/*
 * As node_run, for a program such as kubeadm, whose arguments do not tell which files it writes.
 * The file systems of `places`, a list of paths that ends with NULL, are synced as a whole before
 * it returns.  A place need not exist.  `input` may be NULL, and the output is thrown away.
 */
int node_run_writing(struct node *node, const char *const argv[], const struct node_input *input,
		     const char *const places[], uint64_t deadline, struct err *err);

/* Syncs the contents of an upload.  -1: as node_run. */
int node_sync_file(struct node *node, const char *path, uint64_t deadline, struct err *err);

/* As node_run, with a standard input.  The output is thrown away. */
int node_feed(struct node *node, const char *const argv[], const struct node_input *input,
	      uint64_t deadline, struct err *err);

/*
 * As node_run, for a command that changes nothing: its standard output, of any size, is written to
 * `to` as it comes.  The caller ends that sink.  -1 also with the sink's error, and TIMEOUT after
 * stall_ms without output; time in the sink does not count.  After any error, and when the
 * connection is closed, the command is ended on the node with all that it has started.
 */
int node_stream(struct node *node, const char *const argv[], uint64_t deadline, uint64_t stall_ms,
		struct sink *to, struct err *err);

/*
 * As node_stream, for a command that prints a compressed stream.  `to` gets the contents, and is
 * ended.  -1 also with CORRUPT: the stream is damaged, or has more than `max` bytes, compressed or
 * not.
 */
int node_stream_compressed(struct node *node, const char *const argv[], uint64_t deadline,
			   uint64_t stall_ms, decompress_fn *decompress, uint64_t max,
			   struct sink *to, struct err *err);

/* Checks only the guard; call it before a change that is not a command.  -1: as node_run. */
int node_check_guard(struct node *node, uint64_t deadline, struct err *err);

/*
 * Writes `size` bytes, from fd's current offset, to a file on the node with that mode, owned by
 * root.  The file appears whole or not at all.  Runs at low priority, because etcd serves
 * meanwhile.  Its contents are not synced: see node_sync_file().
 */
int node_upload(struct node *node, int fd, uint64_t size, const char *path, unsigned mode,
		uint64_t deadline, struct err *err);

/*
 * As node_upload, but a command writes the file.  It gets the input (NULL: none), and the name of
 * an empty file as a further argument.
 */
int node_upload_by(struct node *node, const char *const command[], const struct node_input *input,
		   const char *path, unsigned mode, uint64_t deadline, struct err *err);

/* As node_upload, but from memory, synced, and at normal priority. */
int node_write(struct node *node, const void *data, size_t len, const char *path, unsigned mode,
	       uint64_t deadline, struct err *err);

/* Adds the contents of a file, at most out->max bytes. */
int node_read(struct node *node, const char *path, uint64_t deadline, struct buf *out,
	      struct err *err);

struct node_text {
	const char *path;
	struct buf *out;
};

/*
 * As node_read, for up to NODE_TEXTS_MAX text files in one round trip.  -1: REMOTE, also when a
 * file contains a NUL; some buffers may be filled even then.
 */
enum { NODE_TEXTS_MAX = 4 };
int node_read_texts(struct node *node, const struct node_text texts[], size_t count,
		    uint64_t deadline, struct err *err);

/*
 * The SHA-256 of a file, in hex, computed on the node: by openssl where it has one, which is five
 * times as fast as Debian 12's sha256sum.
 */
int node_sha256(struct node *node, const char *path, uint64_t deadline, char out[65],
		struct err *err);

/* The node's time of day, in seconds since 1970. */
int node_read_clock(struct node *node, uint64_t deadline, uint64_t *now, struct err *err);

/* *found: whether path exists.  A dangling link does not.  -1 also if that cannot be read. */
int node_exists(struct node *node, const char *path, uint64_t deadline, bool *found,
		struct err *err);

/* Renames a file or directory.  -1 when `to` exists. */
int node_move(struct node *node, const char *from, const char *to, uint64_t deadline,
	      struct err *err);

/*
 * A connection from the node to host:port, for http_do; one at a time.  When carrier->local is NULL
 * the caller can connect directly, without a carrier.  After success node_tunnel_close() must be
 * called before anything else is done with this node.
 */
int node_tunnel(struct node *node, const char *host, unsigned port, uint64_t deadline,
		struct http_carrier *carrier, struct err *err);
void node_tunnel_close(struct node *node);

/* Ends the session.  The node can be opened again. */
void node_close(struct node *node);
