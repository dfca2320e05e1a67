/*
 * plan: what a run will do: with which snapshot, to which members, without whom.  What was found on
 * the nodes is a value of its own, struct discovery; the plan's context points into it, so it must
 * live as long.  What happened then is in struct progress and struct report.
 */
#pragma once

#include "base/err.h"
#include "cluster/discover.h"
#include "cluster/premises.h"
#include "pitr/pitr.h"
#include "play/play.h"
#include "plugin/cli/output.h"
#include "plugin/restore/after_restore.h"
#include "plugin/restore/going_back.h"
#include "plugin/restore/missing_members.h"
#include "run/preflight.h"
#include "run/run.h"

/* Room for what is written between a member's answer and the stop of everything. */
enum { BUMP_MARGIN = 1000000 };
/* More than anybody can have written since the snapshot: a week at 1,500 writes a second. */
enum { BUMP_UNKNOWN = 1000000000 };

struct plan_settings {
	const struct discover_settings *discover;
	const struct without_settings *without;
	const struct snapshot_settings *snapshot;
	const struct pitr_settings *pitr;
	const char *etcdutl, *etcd, *restart_kubelets;
	const char *file;    /* --plan */
	const char *part_of; /* the run of which this one is a part; NULL: none */
	enum choice bump_revision;
	bool ignores_origin, ignores_unlisted_members, ignores_version, ignores_encryption,
		ignores_alarms, ignores_volumes, ignores_writers, keep_alarms;
	bool keeps_running; /* see workloads/keep.h */
	bool with_files;    /* see with_files.h */
	/* without --ignore-check alarms; false: a CORRUPT alarm is only a warning */
	bool refuses_corrupt;
};

struct plan {
	struct arena *arena;      /* of all texts here */
	struct snapshot snapshot; /* empty for a run without a snapshot */
	struct cluster target;    /* what shall run; the discovery has what was found */
	struct run_type type;
	const struct operation *operation; /* of its playbook, see run/operation.h */
	bool without_api;                  /* no step needs a host with an API server */
	struct play_ctx ctx;
	struct play_node nodes[CLUSTER_MEMBERS_MAX];
	struct left_out left_out;
	uint64_t lost_changes;     /* written since the snapshot */
	bool wal_goes_on;          /* see plan_look_further() */
	const char *old_manifests; /* which ones --with-files brings, in words; NULL: none */
	struct err unjoined;       /* repair quorum: who could not be added; code NONE: nobody */
	struct after_restore after;
	struct going_back back;
	struct kube *front; /* the API at the kubeconfig's address; NULL if unknown or not needed */
	const struct kube_settings *endpoint; /* of a kubeconfig for this cluster; NULL: none */
	struct fleet *fleet; /* the discovery's, whose signals end the wait for `front` */
	/*
	 * What this type of run needs again if it is resumed, and must not take from a node.  It is
	 * kept in the journal.  NULL: nothing, or the local machine has no journal of the run.
	 */
	const struct tree *own;
	/* Hosts that the plan relies on, although the run leaves them alone; may be NULL. */
	const struct discovery *peers;
	const struct premises *premises, *peer_premises; /* set by operation_run() */
};

/* An empty plan with an arena; plan_release frees it. */
void plan_begin(struct plan *plan);
/* Adds a key to plan->own, unless the value is NULL.  The value must live as long as the plan. */
void plan_keep(struct plan *plan, const char *key, const struct tree *value);
/* Gives the context what is of this process: the operator, its etcdutl, its way to the API. */
void plan_use_settings(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery);
/* A plan without an arena holds nothing. */
void plan_release(struct plan *plan);
#define plan_scoped plan_release

/*
 * Begins a plan with the snapshot that the user named, and proves it: see snapshot_open_at(), which
 * takes `discovery`, and after_restore_read().  Without --at it asks no node.
 */
int plan_open(const struct plan_settings *settings, const char *name, struct plan *plan,
	      struct discovery *discovery, struct err *err);

/*
 * For a restore, after plan_open: checks every page of the snapshot, and reads the hash that the
 * members must have, and the objects that may hurt afterwards.  -1: CORRUPT, FILE.
 */
int plan_read_keys(struct plan *plan, struct err *err);

/*
 * For a rollback, after plan_members: as the two above, with the data that ctx.target_run has kept.
 * -1 also as plan_check_old_data() and kept_data_snapshot().
 */
int plan_open_kept(const struct plan_settings *settings, struct plan *plan,
		   struct discovery *discovery, struct err *err);

/* The same for a plan->snapshot that the caller has made. */
int plan_open_made(const struct plan_settings *settings, struct plan *plan, struct err *err);

/* The snapshot's metadata; NULL: there is none. */
static inline const struct metadata *plan_metadata(const struct plan *plan)
{
	return plan->snapshot.has_metadata ? &plan->snapshot.metadata : NULL;
}

/*
 * As discover_once(), but refuses (UNSAFE) a node of another cluster, unless
 * NEED_NOTHING leaves that to the caller.
 */
int plan_find_cluster(const struct discover_settings *settings, const struct metadata *inventory,
		      struct discovery *out, struct err *err);

/*
 * -1 (UNSAFE): the metadata is of a cluster with another etcd CA, and --ignore-check origin is not
 * given.  metadata NULL: 0.
 */
int plan_check_metadata(const struct plan_settings *settings, const struct metadata *metadata,
			const struct cluster *now, struct err *err);

/*
 * For a snapshot without a metadata file.  -1 (UNSAFE): its own objects are of another cluster than
 * this one, by the CA, the uid of kube-system and the names of the nodes, and --ignore-check origin
 * is not given.  ca: see certificate_fingerprints(); ca and uid may be NULL: not known.
 */
int plan_check_objects(const struct plan_settings *settings, const struct side_effects *snapshot,
		       const struct cluster *now, const char *ca, const char *uid, struct err *err);

/*
 * After plan_read_keys: whether the API servers of `d` can serve the data, see data_needs.h.
 * `encryption` is the text of their EncryptionConfiguration; NULL: it is read from each node.
 * Adds the checks "version" and "encryption", whose hints have the last --at that can fit.
 */
void plan_check_data(const struct plan_settings *settings, const struct plan *plan,
		     const struct discovery *d, const char *encryption, struct preflight *checks);

/*
 * For a run without a snapshot: finds the cluster, and refuses one whose members are not all named,
 * unless discovery->named_nodes_only is set.  plan_members comes next.
 */
int plan_without_snapshot(const struct plan_settings *settings, struct plan *plan,
			  struct discovery *discovery, struct err *err);

/*
 * For a browse, which needs one node: finds the nodes that answer and have both manifests, warns of
 * the others, and completes the context.  -1 also when `node` (may be NULL) is left out, or all
 * are.
 */
int plan_for_browse(const struct plan_settings *settings, const char *node, struct plan *plan,
		    struct discovery *discovery, struct err *err);

/*
 * For a dry run that asks only the Kubernetes API: what that knows of the cluster.  -1: as
 * discover_api().
 */
int plan_from_api(const struct discover_settings *settings, struct plan *plan,
		  struct discovery *discovery, struct err *err);

/*
 * A restore that the cluster has seen: the revision of its snapshot, and by how much it bumped
 * that.
 */
struct earlier_bump {
	uint64_t revision, by;
};

/*
 * How many changes lie between two revisions, without those by which restores (newest first) have
 * bumped the numbers.
 */
uint64_t plan_count_changes(uint64_t before, uint64_t now, const struct earlier_bump bumps[],
			    size_t count);

/*
 * Sets plan->lost_changes to those between the snapshot and that revision.  It may ask the nodes.
 */
void plan_count_lost_changes(struct plan *plan, const struct discovery *discovery, uint64_t now);

/*
 * Puts the members that were read into the context, with their --initial-cluster.  -1 (CONFIG):
 * they cannot be one cluster.
 */
int plan_members_read(struct plan *plan, const struct discovery *discovery, struct err *err);
/*
 * All members, with the ids that the context's token gives them.  -1 also (UNSAFE) if a control
 * plane lacks its kube-apiserver manifest, or no host has one.
 */
int plan_members(struct plan *plan, const struct discovery *discovery, struct err *err);
/*
 * What the context has of the snapshot, and what follows from it for this cluster; adds warnings to
 * the discovery.
 */
void plan_use_snapshot(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery);

/*
 * For a restore, after plan_use_snapshot: bumps the revisions above those of all data that is left
 * on the nodes, too.  Else a timeline that was rolled back would share its revisions with the new
 * one.
 */
void plan_bump_past_old_data(struct plan *plan, const struct discovery *discovery);

/*
 * Prints to stderr what a restore will replace, what is lost, what stops, and how to go back.
 * `wide` adds what needs no decision: peer URLs, leases, bumped revisions.
 */
void plan_show(const struct plan *plan, const struct discovery *discovery, bool wide);
/* Call it before: if etcd does not work, finds out whether --at last would keep more. */
void plan_look_further(const struct plan_settings *settings, struct plan *plan,
		       struct discovery *discovery);
/* The lines of it that say what is written since the snapshot, and will be lost. */
void plan_show_loss(const struct plan *plan, const struct discovery *discovery);

/*
 * For a restore that is resumed before it has swapped any data: counts again what will be lost, and
 * bumps the revisions further if the cluster has used up the margin.
 */
void plan_measure_again(struct plan *plan, const struct discovery *discovery);

#define PLAN_ON_FAILURE "if etcd does not start, every node is put back automatically"
/* The line of it that says what stops. */
void plan_show_downtime(const struct play_ctx *ctx);
/*
 * The end of "no member ...", when no status is known: "answers", or that etcd's auth refuses it.
 */
const char *plan_no_answer(const struct discovery *discovery);

/*
 * Checks that every node has the data that `run` has replaced.  That may be the plan's own run.
 * -1: UNSAFE, it is missing or damaged; other codes: a node could not be asked.
 */
int plan_check_old_data(const struct plan *plan, const char *run, struct fleet *fleet,
			struct err *err);

/* The first line of the run's journal, in the plan's arena. */
struct tree *plan_header(const struct plan *plan);

/* The command that restores a snapshot on the plan's nodes only, in the plan's arena. */
const char *plan_restore_command(const struct plan *plan);
/* The command that resumes the run, in the plan's arena. */
const char *plan_resume_command(const struct plan *plan);
/*
 * Whether a later rollback can work: all voters of the old data, as far as they are known, are
 * among the nodes.
 */
bool plan_can_roll_back(const struct plan *plan);

/* The next steps after this outcome, as sentences for the report; NULL: there are none. */
const char *plan_next(const struct plan *plan, enum play_outcome outcome, bool can_roll_back);

/*
 * Finds the cluster, which must have NEED_NOTHING, and checks whether they are one cluster, which
 * can take the snapshot; then the plan's context is complete.  What fails is noted in *out.  -1:
 * nothing could be checked (as discover()).
 */
int preflight_cluster(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, struct preflight *out, struct err *err);

/* The same for a cluster that was found already, with NEED_NOTHING. */
void preflight_found(const struct plan_settings *settings, struct plan *plan,
		     struct discovery *discovery, struct preflight *out);

/*
 * All checks of a restore: the functions above, and what its flags ask for.  What fails is
 * noted in *out.  -1: nothing could be checked.
 */
int preflight_restore(const struct plan_settings *settings, struct plan *plan,
		      struct discovery *discovery, const struct playbook *book,
		      struct preflight *out, struct err *err);
