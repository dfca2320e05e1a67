/*
 * probe: what steps ask a node: does that process run, who listens on that port, is the database in
 * use, which ids has the data.  Nothing here changes the node.  Errors are those of node_run,
 * unless said otherwise.
 */
#pragma once

#include "base/err.h"
#include "etcd/cluster.h"
#include "node/node.h"

#include <stdbool.h>
#include <stddef.h>

enum { PIDS_MAX = 16 };

/* Process ids as text, for argv. */
struct pids {
	char list[PIDS_MAX][12];
	size_t count;
};

/*
 * Finds processes by name (the first 15 bytes count) that have --flag=value or --flag value among
 * their arguments; flag NULL: whatever their arguments.
 */
int probe_processes(struct node *node, const char *program, const char *flag, const char *value,
		    uint64_t deadline, struct pids *out, struct err *err);

/*
 * Finds the processes in these containers (ends with NULL) of the node's static pods.  They are
 * called `program`; NULL: as their container.  Other pods and containers may run programs of the
 * same names and arguments: theirs are left out.
 */
int probe_static_pod(struct node *node, const char *program, const char *const containers[],
		     uint64_t deadline, struct pids *out, struct err *err);
/*
 * Finds the etcd that runs as this member: it has the member's database open.  One in the member's
 * own container or unit counts, too: it is about to open the database, or somebody has deleted
 * that.  A --name proves nothing.
 */
int probe_etcd(struct node *node, const struct member *member, uint64_t deadline, struct pids *out,
	       struct err *err);

/* Parses the output of `pgrep -a`, for probe_processes. */
void probe_parse_pids(const char *text, const char *flag, const char *value, struct pids *out);

/* there[i]: paths[i] exists.  One command for all; at most PROBE_PATHS_MAX. */
enum { PROBE_PATHS_MAX = 32 };
int probe_exist(struct node *node, const char *const paths[], size_t count, uint64_t deadline,
		bool there[], struct err *err);

/*
 * *runs: etcd, an API server or kubelet is running on the node.  Fails, rather than report false,
 * when pgrep or systemctl is missing.
 */
int probe_control_plane(struct node *node, uint64_t deadline, bool *runs, struct err *err);

/*
 * *port: one of the wanted ports (0 ends the list) on which a process listens; 0: none.  With an IP
 * `address`, those that listen on another one only do not count; NULL: all count.
 */
int probe_listening(struct node *node, const char *address, const unsigned wanted[],
		    uint64_t deadline, unsigned *port, struct err *err);

/*
 * The two halves of probe_listening: the first appends the listening sockets of /proc/net/tcp and
 * tcp6 to out, the second searches that text.
 */
enum { SOCKETS_MAX = 4 * 1024 * 1024 };
int probe_sockets(struct node *node, uint64_t deadline, struct buf *out, struct err *err);
unsigned probe_parse_listening(const char *text, const unsigned wanted[]);
/* The inodes of the sockets that listen on the port; returns how many, at most max. */
size_t probe_parse_inodes(const char *text, unsigned port, uint64_t out[], size_t max);

/*
 * *avail: free bytes on the file system of that directory, which need not exist yet.  -1: REMOTE,
 * also when there is less than `need` (CAUSE_NO_SPACE).
 */
int probe_space(struct node *node, const char *directory, uint64_t need, uint64_t deadline,
		uint64_t *avail, struct err *err);

/* -1: REMOTE, CAUSE_NO_SPACE: less than a tenth of that file system stays free after `need`. */
int probe_margin(struct node *node, const char *directory, uint64_t avail, uint64_t need,
		 uint64_t deadline, struct err *err);

/* *held: a process has the member's database open (bbolt locks it). */
int probe_db_held(struct node *node, const struct member *member, uint64_t deadline, bool *held,
		  struct err *err);

/*
 * Reads the ids from a WAL directory.  -1: CORRUPT; REMOTE, with CAUSE_MISSING if there is
 * none; SSH, TIMEOUT.
 */
int probe_wal_ids(struct node *node, const char *wal_directory, uint64_t deadline,
		  uint64_t *member_id, uint64_t *cluster_id, struct err *err);

/*
 * Root will work in the member's directories: nobody else may be able to replace a part of their
 * paths meanwhile.  -1: UNSAFE, for a directory that others may write to, or a symbolic link or a
 * directory above the data dir that is not root's.  Directories that do not exist yet are no error.
 * member NULL: the host has none.
 */
int probe_safe_member(struct node *node, const struct member *member, uint64_t deadline,
		      struct err *err);

enum dir_role {
	DIR_OF_ROOT,
	DIR_OF_ETCD, /* the data dir or WAL dir itself: it may belong to etcd's user */
	/*
	 * On the way to the manifests: any owner and group will do, as kubespray's user "kube".
	 * Who can write a manifest is root already.
	 */
	DIR_OF_KUBELET,
};

/* Checks one line of `stat -c '%a %u %g %F|%n'` for probe_safe_member. */
int probe_parse_safe(const char *line, enum dir_role role, bool *is_link, struct err *err);

/* Waits for ms.  -1: CANCELLED. */
int probe_pause(struct node *node, unsigned ms, struct err *err);

/*
 * The host's own name and IP address, in the arena.  That is `expected` if it has it, or else
 * node->address, or else that of its default route.  -1: also REMOTE, it has no address.
 */
int probe_identity(struct node *node, const char *expected, struct arena *arena, uint64_t deadline,
		   struct host_ref *out, struct err *err);
