/*
 * step: what one step of a playbook does on one node.  Every step first looks whether its work is
 * done already, so that retry, resume and undo need no code of their own.  A step changes its own
 * node only.  It never asks which playbook it is in, nor which driver runs a service.
 */
#pragma once

#include "base/err.h"
#include "db/etcd_db.h"
#include "etcd/cluster.h"
#include "node/node.h"
#include "service/service.h"
#include "steps/drill.h"
#include "steps/relay.h"
#include "wal/entry.h"

#include <stdbool.h>
#include <stdint.h>

enum { RUN_ID_SIZE = 28, TOKEN_SIZE = 64, HOLDER_SIZE = 33 };

/* No real cluster reaches this.  A node that claims more must not make the revision overflow. */
#define REVISION_MAX ((uint64_t)1 << 53)

/* The result of one check of check-nodes. */
struct check {
	const char *name; /* "space" */
	struct err err;   /* code NONE: passed */
	bool of_start;    /* it is one of check-start */
};
enum { CHECKS_MAX = 16 };

enum role { ROLE_ANY, ROLE_ETCD, ROLE_APISERVER };

/* What a run knows of one host.  While a step runs, only that host's worker writes it. */
struct play_node {
	const struct member *member; /* of the target; NULL: it does not have the role etcd */
	struct apiserver api;
	bool has_api; /* it has the role apiserver */
	/* in the data from before the run, as cluster_has_quorum takes them; NULL: not known */
	const char *voters_before;
	/*
	 * If the snapshot lacks its Node: its name, and its labels and taints if known, as in a
	 * Node.
	 */
	const struct tree *joined_later;

	/* the ids that etcd must have after the run, as predicted from the token */
	uint64_t expected_member, expected_cluster;

	/* set by check-nodes, which stops at the first check that the node does not answer */
	struct check checks[CHECKS_MAX];
	size_t check_count;
	bool data_existed; /* the data dir was there before the run */
	uint64_t free_bytes, need_bytes;
	uint64_t certificate_end; /* set by check-start: the first to expire; 0: not known */
	bool can_hang_up;         /* set by check-start, if needed: see etcd_starts_one_by_one() */
	char tool_source[200];    /* where the restore tool was found, in words */

	/*
	 * set by measure-kept: disk usage of what clean will remove, and when the old data
	 * was put aside
	 */
	uint64_t old_data_bytes;
	uint64_t old_data_time; /* unix seconds; 0: there is no old data */

	/*
	 * the descriptor that put-snapshot is uploading, or 0.  Any thread may read its offset to
	 * show progress
	 */
	_Atomic int sending;
	struct relay relay; /* the other workers read it */
	/* set by put-snapshot */
	bool tool_is_etcdutl; /* else etcdctl */
	bool tool_can_bump;   /* knows --bump-revision and --mark-compacted */

	bool answered;             /* its member, when the cluster was discovered */
	uint64_t last_revision;    /* of its old member, set by note-revision; 0: not known */
	struct catch_up *catch_up; /* set by read-wal; see catch_up_release() */

	/* set by wait-etcd: what the running member reports; ids 0: this process has not seen it */
	uint64_t found_member, found_cluster;
	uint32_t hash;
	bool hash_proved; /* it is the snapshot's */
	uint64_t revision;

	/* set by clear-alarms */
	unsigned alarms_left;  /* ETCD_ALARM_ flags, of the whole cluster */
	char alarm_error[160]; /* why etcd refused to clear one; "": it did not refuse */

	/* set by wait-etcd: etcd's auth refuses to tell us the hash */
	bool hash_refused;

	bool leases_dropped;   /* set by drop-leases: no lease from before the run is left */
	bool controllers_work; /* set by wait-controllers: each was seen to hold its lease */

	/*
	 * set by check-cluster, wait-apiserver and compare-health: their step has ended, but the
	 * cluster is not well.  code NONE: it is
	 */
	struct err error;
	bool write_accepted;       /* set by check-cluster */
	uint64_t write_retried_at; /* when it last had to try again; monotonic ms; 0: never */

	bool was_ready; /* set by restart-in-turn: its API server, before its turn */

	bool holder_written; /* the run's `holder` file on the node names this process */

	/* failed in an undo or after the commit, so later steps skip it; written between steps */
	bool left_out;

	struct drill_node drill; /* of a drill */

	uint64_t api_stopped_at, api_ready_at; /* monotonic ms; 0: not yet */
	struct service_memory services;
};

/*
 * What a run is: the same for all nodes, and read-only while a step runs.  The table in run_state.c
 * names the fields that the nodes keep, from which another process resumes the run.
 */
struct play_ctx {
	char run[RUN_ID_SIZE];  /* "20261121T104107-7f3a"; "": the nodes know nothing of it */
	char token[TOKEN_SIZE]; /* --initial-cluster-token of this run */
	/* random id of this process, see run_state_write_holder; "": not checked */
	char holder[HOLDER_SIZE];
	struct cluster *cluster;     /* the target: what shall run in the end */
	const struct cluster *found; /* what runs now, on the same hosts */
	struct play_node *nodes;     /* one for each host, by node->index */

	const char *snapshot_path; /* a local file; each worker opens it for itself */
	uint64_t snapshot_size;    /* of the whole file, with the hash at its end */
	uint64_t db_size;
	const char *snapshot_sha256; /* of the whole file, hex */
	uint64_t snapshot_revision;
	struct etcd_restored_hash snapshot_hash; /* not known in a drill, which has its own proof */
	uint64_t bump_revision;                  /* for --bump-revision */
	uint64_t snapshot_in_use;                /* bytes of its pages that are not free */
	unsigned snapshot_alarms; /* ETCD_ALARM_ flags that are set in the snapshot */
	bool snapshot_has_auth;   /* etcd's auth is on in the snapshot */
	bool keep_alarms;         /* clear-alarms clears none */
	/*
	 * The entry of the old WAL that the snapshot ends with, see catch_up.h.  Index 0: keep no
	 * more.
	 */
	struct wal_mark catch_up_after;
	uint64_t
		catch_up_timeline; /* the cluster id of that WAL; 0: no member had it in the plan */
	/* "a,b": nodes that joined after the snapshot was taken; NULL: none, or not known */
	const char *nodes_joined_later;
	const char *etcdutl;  /* local file to upload; NULL: look on the nodes */
	const char *operator; /* who runs this, and on which machine; for the lock */

	const char *initial_cluster; /* --initial-cluster, the same for all */
	const char *playbook, *playbook_sha256;
	const char *playbook_text; /* its YAML, for whoever resumes the run with another version */
	/* rollback, clean: the earlier run whose old data they work on; else NULL */
	const char *target_run;
	const struct play_drill *drill; /* for the steps of drill/; NULL: no drill */
	const struct play_rebuild
		*rebuild; /* for those of rebuild/; NULL: none, or it is resumed */
	/*
	 * The run brings files, or rolls back one that did.  `repair` has them, unless it is
	 * resumed.
	 */
	bool new_files;
	const struct play_repair *repair;
	const struct tree *join; /* whom the run's one member joins, see join.h; NULL: nobody */
	/*
	 * The run's one member starts from its own database, and not from a snapshot; NULL: no.  A
	 * map of `lastIndex` (of its WAL), `nodes` (all hosts of the cluster, as --nodes takes
	 * them) and `others` (the client URLs of the other members, by node).
	 */
	const struct tree *survivor;
	/*
 * The hosts have new addresses; NULL: no.  A map of `old`, `server` and `serverMoved`, as in
 * rebuild_notes_read(), and of `restoreOn`: all hosts, if the members cannot find each other.
 */
	const struct tree *moves;
	bool alone;   /* the run has one host, and the cluster's other hosts know nothing of it */
	bool partial; /* it is on only some hosts, which may lack manifests or have another CA */
	const struct tree *ignored_checks; /* a map with a key for each; NULL: none */
	/*
	 * Asks for /readyz at the kubeconfig's address, where users reach the API; NULL: not known.
	 */
	int (*endpoint_ready)(void *arg, uint64_t deadline, struct err *err);
	/*
	 * With `keeps_running`, present records go on top of the restored data.  choose_records()
	 * sets the next two.  It is called on the main thread, once the old data has been put
	 * aside.
	 */
	bool keeps_running;
	int (*choose_records)(void *arg, struct err *err);
	struct etcd_write *records;
	size_t record_count;
	void *plan; /* the argument of both functions */
	/* too many members are lost for a quorum: skip every step that waits for etcd */
	bool quorum_lost;
	/* A host has lost its address since the run began, so the same steps are skipped. */
	bool address_lost;
	bool cluster_down; /* etcd had no quorum when this process began: see discover_is_down() */
	uint64_t checked_at; /* when play_checks() last passed; monotonic ms; 0: never */
	bool undoing;        /* the step that runs is an undo */
};

typedef int step_fn(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err);

enum step_kind {
	STEP_READS,
	STEP_WRITES,  /* what it writes needs no undo, or goes with that of an earlier step */
	STEP_CHANGES, /* before the commit it needs an undo */
};

struct step_type {
	const char *name;
	const char *inverse; /* NULL: none needed */
	const char *about;   /* what is being done: "stopping etcd" */
	enum step_kind kind;
	uint64_t timeout_ms, timeout_max_ms;
	step_fn *run;
	/*
	 * Called on the main thread when all nodes have ended: do they agree?  NULL: nothing to
	 * compare.
	 */
	int (*evaluate)(const struct play_ctx *ctx, struct err *err);
	/* For `on: one-by-one`: whether this cluster needs it.  NULL: always. */
	bool (*needs_turns)(const struct play_ctx *ctx);
	/* needs a serving cluster: skipped when ctx->quorum_lost, or play.no_waiting */
	bool serves;
	bool needs_sound_hosts; /* it is skipped if a host has an `error` */
	/* Its work is on hosts outside the run, or needs a new plan: see play.delegate. */
	bool is_delegated;
	/*
	 * The undo of an `on: first` step runs on all nodes: an earlier process may have had
	 * another first node.
	 */
	bool everywhere;
	bool minor; /* bookkeeping: progress omits it, and a dry run lists it only with -o wide */
	/* Progress and a dry run also omit a step that has nothing to do.  NULL: it always has. */
	bool (*has_work)(const struct play_ctx *ctx);
};

/* The table; ends with a NULL name. */
extern const struct step_type step_types[];
const struct step_type *step_type_find(const char *name); /* NULL: unknown step */
/* The name of the step's check number `index` on that host, from 0; NULL: there are no more. */
const char *step_check_name(const struct step_type *type, const struct play_node *host,
			    size_t index);

/* What this run knows of the node. */
static inline struct play_node *play_node(const struct play_ctx *ctx, const struct node *node)
{
	return &ctx->nodes[node->index];
}

/* --- hosts.c */

bool play_has_role(const struct play_node *host, enum role role);

/* The index of the first host that has the role; 0 if none has. */
size_t play_first(const struct play_ctx *ctx, enum role role);

/* The node's services, as this run handles them.  The node must have the role. */
struct service play_etcd(struct node *node, const struct play_ctx *ctx);
struct service play_apiserver(struct node *node, const struct play_ctx *ctx);
struct service play_controllers(struct node *node, const struct play_ctx *ctx);

/* Those of etcd and the API server that the node has, in this order.  Returns how many. */
size_t play_services(struct node *node, const struct play_ctx *ctx, struct service out[2]);

/* Whether a node has failed in an undo or after the commit. */
bool play_any_left_out(const struct play_ctx *ctx);

/* The first node's `error`; NULL: no node has any. */
const struct err *play_note_error(const struct play_ctx *ctx);

/* step_check.c */
step_fn step_check_nodes, step_check_start, step_check_build, step_check_blank, step_check_join;
int evaluate_check_nodes(const struct play_ctx *, struct err *);

/* step_health.c */
step_fn step_note_health, step_compare_health;

/* step_lock.c */
step_fn step_lock_nodes, step_check_holder, step_unlock_nodes, step_unlock_blank, step_drop_run;
/*
 * *ours: this run holds the node's lock; else nobody does, or the run of which it is a part.
 * -1: UNSAFE, when another run holds it; the text says who, since when, and how far that run is.
 */
int probe_lock(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *ours,
	       struct err *err);
/*
 * Takes the lock for a run that plays no playbook; step_unlock_blank() with ctx->undoing removes
 * all of it again.  ctx needs only run, operator and nodes.  -1: as probe_lock().
 */
int lock_without_state(struct node *, const struct play_ctx *, uint64_t, struct err *);
/*
 * Removes lock and directory of a run that died before it wrote its state.json on any node.
 * ctx->undoing is set.  -1: UNSAFE, when the run did more than that, or has gone on meanwhile.
 */
step_fn unlock_unstarted_run;

/* step_snapshot.c */
step_fn step_put_snapshot, step_drop_snapshot;
/* *missing: put-snapshot would have to send the snapshot. */
int snapshot_missing(struct node *, const struct play_ctx *, uint64_t, bool *missing, struct err *);

/* swap_data.c */
step_fn step_swap_data, step_swap_data_back;

/* step_old_data.c */
step_fn step_check_old_data, step_measure_old_data, step_drop_old_data;
int evaluate_check_old_data(const struct play_ctx *, struct err *);

/* step_member.c */
step_fn step_build_member, step_sync_member, step_drop_member;
step_fn step_stage_empty, step_drop_empty;
/*
 * Whether revisions are bumped: only if every node's tool can do it, since members must not differ.
 */
bool build_bumps_revision(const struct play_ctx *);
/* -1 (UNSAFE): the ids of a WAL directory differ from those that this run expects on the node. */
int probe_compare_ids(const struct play_node *self, const char *wal_directory, uint64_t member_id,
		      uint64_t cluster_id, struct err *err);
/* probe_wal_ids, then probe_compare_ids. */
int probe_check_ids(struct node *node, const struct play_ctx *ctx, const char *wal_directory,
		    uint64_t deadline, struct err *err);

/* step_catch_up.c */
step_fn step_read_wal, step_read_wal_end, step_append_wal, step_note_revision, step_check_survivor;
int evaluate_read_wal(const struct play_ctx *, struct err *);

/* step_stop_start.c */
step_fn step_stop_controllers, step_prepare_stop, step_check_stopped, step_stop_apiserver,
	step_start_apiserver, step_start_controllers, step_stop_etcd, step_start_etcd;
step_fn step_prepare_services, step_start_learner;
bool etcd_starts_one_by_one(const struct play_ctx *);
/*
 * Call just before data is moved: etcd must not have it open, and an API server that lived on would
 * remember the old data.  A kubelet that is slow to see that a manifest is gone may start a stopped
 * pod once more: it is stopped again, a few times.  -1: UNSAFE, when it keeps coming back or
 * somebody has released it; TIMEOUT, when it does not end.
 */
step_fn services_ensure_stopped;

/* step_etcd.c */
step_fn step_wait_etcd, step_wait_survivor, step_put_records;
/*
 * The loop of these: waits until the member has the expected ids, voters and a leader, and passes
 * `check`.  It fails early if `etcd` (NULL: the drill's) has ended for good.
 */
struct etcd_client;
struct etcd_status;
typedef int member_check(struct etcd_client *, struct play_node *, const struct play_ctx *,
			 const struct etcd_status *, uint64_t deadline, struct err *);
int wait_member(struct node *node, const struct play_ctx *ctx, member_check *check,
		const struct service *etcd, uint64_t deadline, struct err *err);
member_check member_has_snapshot; /* its data and its alarms are the snapshot's */
int evaluate_wait_etcd(const struct play_ctx *, struct err *);

/* step_alarms.c */
step_fn step_clear_alarms, step_list_alarms;
uint64_t etcd_quota(const struct member *member); /* --quota-backend-bytes, or etcd's default */
/* Whether a database of so many bytes leaves a sixteenth of the quota free. */
bool quota_has_room(const struct member *member, uint64_t bytes);
/* Free pages count against the quota: whether build-member defragments. */
bool build_defragments(const struct play_ctx *ctx, const struct member *member);
unsigned play_alarms_left(const struct play_ctx *ctx); /* after clear-alarms, as flags */

/* step_wait_apiserver.c */
int step_wait_apiserver(struct node *, const struct play_ctx *, uint64_t, struct err *);
int evaluate_wait_apiserver(const struct play_ctx *, struct err *);
/* Asks once for /readyz, for 3 s at most.  -1: KUBE (it is not ready), or as kube_do. */
int apiserver_ask_ready(struct node *node, const struct play_node *self, uint64_t deadline,
			struct err *err);

/* step_controllers.c */
step_fn step_drop_backup_jobs;
step_fn step_drop_leases, step_drop_old_leases, step_wait_controllers, step_check_cluster;

/* step_drill.c */
step_fn step_check_drill, step_start_drill, step_wait_drill, step_stop_drill, step_prove_drill,
	step_write_drill, step_read_drill, step_start_drill_api, step_stop_drill_api,
	step_read_drill_api;
int evaluate_prove_drill(const struct play_ctx *, struct err *);
/* step_drill_api.c */

/* rebuild/step_rebuild_blank.c: parts of check-blank */
step_fn blank_check_unused, blank_check_kubeadm, blank_check_address, blank_check_needs,
	blank_check_images, blank_check_pods, blank_check_old_are_gone;
/* rebuild/step_rebuild_set_up.c */
step_fn step_lock_blank, step_put_files, step_drop_files, step_set_up_node, step_reset_node,
	step_mark_stopped, step_start_other_pods, step_finish_kubelet;
/* step_repair.c; the first is in step_check.c */
step_fn step_check_repair, step_put_repair, step_make_certs, step_restart_down,
	step_restart_in_turn, step_check_repaired, step_update_peer_url;
/* step_adopt.c */
step_fn step_update_server, step_publish_moves, step_adopt_node, step_register_node,
	step_drop_old_nodes, step_check_endpoint;
