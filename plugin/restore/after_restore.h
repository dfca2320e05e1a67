/*
 * after_restore: what a restore changes beside the data, and what is left to do after it: alarms
 * and auth that come with the snapshot, leases, revisions, nodes and rights that the snapshot does
 * not know.  The plan says it before, and the end of the run again.
 */
#pragma once

#include "etcd/cluster.h"
#include "kube/kube_hazards.h"
#include "kube/side_effects.h"

struct discovery;
struct plan;
struct plan_settings;

struct after_restore {
	bool read;                   /* this process has read the snapshot: `carried` is set */
	struct side_effects carried; /* alarms, auth, leases and nodes in the snapshot */
	struct kube_hazards hazards; /* in the snapshot */
	struct name_set stale_apis;  /* API servers in the snapshot that are on none of the nodes */

	bool nodes_known;          /* a live member named the current nodes; the next two are set */
	struct name_set new_nodes; /* joined after the snapshot was taken */
	struct name_set returning_nodes; /* removed since: they come back */

	struct other_prefixes others; /* in the live etcd */

	struct name_set bindings; /* kubeadm's current ClusterRoleBindings, named as in `carried` */
};

/* Reads what the snapshot brings along into the plan and its context.  -1: CORRUPT. */
int after_restore_read(const struct plan_settings *settings, struct plan *plan, struct err *err);

/*
 * Whether the snapshot may be used in spite of the alarms that come with it.  -1: UNSAFE (an alarm
 * other than NOSPACE, without --ignore-check alarms; browse and extract only warn); USAGE.
 */
int after_restore_check(const struct plan_settings *settings, const struct plan *plan,
			struct err *err);

/*
 * Compares the snapshot with the cluster that was found: asks a live member for the names of its
 * nodes.
 */
void after_restore_ask(struct plan *plan, const struct discovery *discovery);

/*
 * Adds the names of the keys `below` ("/minions/"), as that member has them now; they live in the
 * discovery's arena.  -1: it cannot be asked.
 */
int after_restore_names(const struct discovery *discovery, size_t member, const char *below,
			uint64_t deadline, struct name_set *out, struct err *err);

/*
 * Others that keep keys in this etcd go back in time with it.  _ask asks a live member for their
 * prefixes.  _show prints the plan's warning, with those of the snapshot if it was read.
 */
void after_restore_others_ask(struct after_restore *after, const struct discovery *discovery);
void after_restore_others_show(const struct after_restore *after,
			       const struct discovery *discovery);

/*
 * A control plane that joined after the snapshot would come back as a worker.  _name gives the name
 * of a host's Node if the snapshot lacks it, or NULL.  _node makes play_node.joined_later of that
 * Node as it is now (NULL: not known).  _ask does both for all hosts, and takes them out of
 * `new_nodes`.
 */
const char *after_restore_joined_name(const struct after_restore *after, struct host_ref host);
const struct tree *after_restore_joined_node(const char *name, const struct tree *live,
					     struct arena *arena);
void after_restore_joined_ask(struct plan *plan, const struct discovery *discovery);
void after_restore_joined_show(const struct plan *plan);

/* Prints its lines of the plan to stderr.  wide: see plan_show(). */
void after_restore_show(const struct plan *plan, const struct discovery *discovery, bool wide);

/*
 * "of etcd to 3.5 was in progress ...": a downgrade that comes with the snapshot, in the arena;
 * NULL: there is none.
 */
const char *after_restore_downgrade(const struct after_restore *after,
				    const struct cluster *cluster, struct arena *arena);

/*
 * What to do when the snapshot's kubeadm-config is of another minor version than the API servers,
 * as a sentence in the arena; NULL: it is not.
 */
const char *after_restore_kubeadm(const struct after_restore *after, const struct cluster *cluster,
				  struct arena *arena);

/*
 * kubeadm's ClusterRoleBindings that an older snapshot lacks: _show says in the plan, and _end
 * after the run, what does not work without them and how to make them again.
 */
void after_restore_rights_show(const struct after_restore *after);
void after_restore_rights_end(const struct after_restore *after);

/*
 * After a restore that succeeded: says what could not be compared and what is left to do.  It first
 * waits, half a minute at most, until API servers that are gone are no longer announced, and
 * restarts the kubelets of --restart-kubelets.
 */
void after_restore_end(const struct plan_settings *settings, struct plan *plan,
		       const struct discovery *discovery);
