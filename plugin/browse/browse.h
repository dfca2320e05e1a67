/*
 * browse: restores a snapshot on one node, beside the real cluster, with an API server of its own,
 * lets a command work with it, and removes everything.
 */
#pragma once

#include "base/certificate.h"
#include "base/err.h"
#include "base/temp_dir.h"
#include "base/tree.h"
#include "db/bolt_map.h"
#include "node/node_ssh.h"
#include "plugin/drill/drill.h"

#include <poll.h>
#include <stdbool.h>
#include <sys/types.h>

struct browse_settings {
	const struct drill_settings *drill;
	const char *node, *write_kubeconfig;
};

/* The snapshot while its API server runs. */
struct browse {
	const struct browse_settings *settings;
	int (*work)(struct browse *browse, struct err *err); /* this and `arg`: of browse_run() */
	const void *arg;
	struct plan *plan;
	/* has one node; signals do not cancel its fleet, see fleet_take_signal() */
	struct discovery *discovery;
	/* used by both the API server and its client */
	const struct certificate *certificate;
	unsigned port;     /* of the API server, on the node's 127.0.0.1 */
	const char *name;  /* of the snapshot */
	uint64_t deadline; /* of --timeout, or a minute before the node ends the API server */
};

/* The host of its API server: the last of its one or two. */
static inline struct node *browse_node(const struct browse *browse)
{
	return &browse->discovery->hosts[browse->discovery->cluster.other_count].node;
}

/* Returns as a command's run(): see options.h. */
typedef int browse_fn(struct browse *browse, struct err *err);

/*
 * Restores the snapshot of that name, calls `work`, and cleans up the node, also after an error,
 * Ctrl-C or --timeout.  Returns the result of `work`, or 5 if the cleanup failed.
 * `look` (may be NULL) is called once the snapshot is open, before any node is contacted; it can
 * return -1 to stop there.
 */
int browse_run(const struct browse_settings *settings, const char *name, browse_fn *look,
	       browse_fn *work, const void *arg, struct err *err);

/* The error for a passed deadline.  Returns -1 (TIMEOUT). */
int browse_timed_out(const struct browse *browse, struct err *err);

/* --- browse_trim.c: shrinks a large snapshot to what a browse can show, before the upload. */

/*
 * An API server only shows the latest values of its own keys; the rest is old revisions, free
 * pages, and keys of other programs.  If that rest is more than half of a large snapshot, the
 * plan's snapshot is replaced by a copy in memory without it: see db_trim.h.  On any error the plan
 * stays as it is.
 */
void browse_trim(struct plan *plan);

/* --- browse_kubeconfig.c: the kubeconfig that points kubectl at the snapshot. */

struct browse_kubeconfig {
	char *path;
	struct temp_dir scratch; /* its directory; scratch.path is NULL with --write-kubeconfig */
};

/*
 * Writes the kubeconfig with mode 0600: to --write-kubeconfig, which must not exist yet, or into a
 * temporary directory.  Also removes the temporary directories of killed browses.  `port` is the
 * proxy's local port.  -1: FILE.
 */
int browse_kubeconfig_write(const struct browse *browse, unsigned port,
			    struct browse_kubeconfig *out, struct err *err);
void browse_kubeconfig_remove(struct browse_kubeconfig *config);

/* --- browse_shell.c: the command or shell that works with the snapshot, at our terminal. */

/*
 * argv[0] is searched in the PATH.  `changes`: see child_environment().  -1 (REMOTE): it cannot be
 * started.
 */
int browse_command_start(const char *const argv[], const char *const changes[], struct child *out,
			 struct err *err);

/*
 * Starts bash, or else sh, with `shown` in the prompt.  It reads no startup files: they often set
 * another KUBECONFIG, and nobody should mistake the live cluster for the snapshot.  -1: as above.
 */
int browse_shell_start(const struct browse_kubeconfig *config, const char *shown, struct child *out,
		       struct err *err);

/* --- browse_proxy.c: forwards a local loopback port to a node's loopback port, through SSH. */

struct browse_proxy;

enum { BROWSE_PROXY_FDS = 96 };

/*
 * Listens on a free port.  Each connection gets its own SSH session to the node.  The strings must
 * outlive the proxy.  NULL: BUG.
 */
struct browse_proxy *browse_proxy_open(const char *name, const char *address,
				       const struct ssh_settings *settings, unsigned port,
				       struct err *err);
void browse_proxy_close(struct browse_proxy *proxy); /* NULL is allowed */

/* The port on the local machine. */
unsigned browse_proxy_port(const struct browse_proxy *proxy);

/* The caller polls these, then calls browse_proxy_step().  Returns how many. */
size_t browse_proxy_fds(const struct browse_proxy *proxy, struct pollfd fds[BROWSE_PROXY_FDS]);

/* Forwards without waiting.  A connection that fails is closed, with a warning. */
void browse_proxy_step(struct browse_proxy *proxy);

/*
 * --- extract.c: an object of the snapshot, without what must not be applied to another cluster.
 */

/*
 * Removes `status`, and from `metadata` all that belongs to this one object in its cluster: uid,
 * resourceVersion, managedFields and so on.  Also ownerReferences: they name the owner by uid, and
 * the garbage collector deletes an object whose owner does not exist.
 */
void extract_strip(struct tree *object);

/*
 * Splits "configmaps/settings".  False: a part is missing, too long for `size`, or cannot be part
 * of a URL's path.
 */
bool extract_parse(const char *text, char *resource, char *name, size_t size);

/*
 * Whether an etcd key may belong to an object of this name, in the namespace or cluster-scoped.
 * Only an API server can tell its resource.
 */
bool extract_may_be(const char *prefix, struct bolt_slice key, const char *namespace_,
		    const char *name);
