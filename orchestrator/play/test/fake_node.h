/*
 * fake_node: directories that look like kubeadm nodes, with a kubelet, an etcd, an API server and
 * an etcdutl that are a few flags; and a fault that can be put into any command.
 */
#pragma once

#include "etcd/cluster.h"
#include "etcd/etcd_api.h"
#include "node/fleet.h"
#include "node/scripts.h"
#include "node/test/node_dir.h"
#include "play/play.h"

#include <string.h>

enum { FAKE_PODS = 4, FAKE_NODES_MAX = 5, FAKE_KILLED = 99 };

#define FAKE_RUN "20261121t104107-7f3a"
#define FAKE_TOKEN "etcd-backup-test"
#define FAKE_OLD_TOKEN "etcd-cluster-old"

#define FAKE_UNIT "etcd.service"

/* Without FAKE_SPLIT every host has both roles; without FAKE_UNITS etcd is a static pod. */
enum fake_layout {
	FAKE_STACKED = 0,
	FAKE_UNITS = 1 << 0,
	FAKE_SPLIT = 1 << 1,
	FAKE_BLANK = 1 << 2 /* no manifests and no data yet */
};

/* name, does it act (0 no, 1 yes, 2 by half), words */
#define FAULT_LIST(X)                                   \
	X(NONE, 1, "none")                              \
	X(BEFORE, 0, "fails before acting")             \
	X(HALF, 2, "fails half-way")                    \
	X(AFTER, 1, "fails after acting")               \
	X(HANG_BEFORE, 0, "hangs, has not acted")       \
	X(HANG_AFTER, 1, "hangs, has acted")            \
	X(LOST_BEFORE, 0, "node lost before acting")    \
	X(LOST_AFTER, 1, "node lost after acting")      \
	X(KILLED_BEFORE, 0, "we are killed before it")  \
	X(KILLED_HALF, 2, "we are killed half-way")     \
	X(KILLED_AFTER, 1, "we are killed after it")    \
	X(STUCK, 0, "fails every time")                 \
	X(REFUSED, 0, "refuses, so that all is undone") \
	X(CANCELLED, 0, "is interrupted")

enum fault {
#define X(name, acts, message) FAULT_##name,
	FAULT_LIST(X) FAULTS
#undef X
};
const char *fault_message(enum fault fault);
static inline bool fault_kills(enum fault fault)
{
	return fault >= FAULT_KILLED_BEFORE && fault <= FAULT_KILLED_AFTER;
}

/* What the node is doing; it goes on when a process of ours dies: shared memory. */
struct fake_machine {
	bool manifests_known, manifests[FAKE_PODS]; /* which are there: etcd's, and api_pods' */
	int etcd_pid, api_pid;                      /* 0: not running */
	int drill_etcd, drill_api;                  /* those of a drill */
	int tool_pid;       /* of a restore that goes on after we were killed in it; 0: none */
	char tool_dir[128]; /* that it writes to */
	int next_pid;
	int controllers[2];               /* controller-manager and scheduler */
	char etcd_data[64], api_data[64]; /* the token of the data over which they run */
	char controllers_data[2][64];
	char broken[160]; /* what must never happen has happened */
	bool disarmed;    /* since the restored data came */
	bool fault_hit;
	/* of an etcd on a node that could not be brought back with the others; 0: none */
	int stray_pid;
	/*
	 * A kubelet that has never seen the API keeps removed pods, which block their successors.
	 */
	bool kubelet_offline, pod_seen[FAKE_PODS], pod_blocked[FAKE_PODS];
	int kubelet_restarts;
	bool unit_stopped;            /* by systemctl: else it is restarted whenever it ends */
	char unit_conditions[3][128]; /* each ConditionPathExists= that systemd has loaded, or "" */
	bool unit_joins; /* systemd has loaded the flags with which it joins the peers */
	/* what the peers of fake_peers.c know of this node */
	enum { FAKE_NOT_LISTED, FAKE_LEARNER, FAKE_VOTER } joined;
	bool old_removed, disarmed_old;
	bool has_old_url;     /* etcd lists the member at the address that it has lost */
	unsigned delegated;   /* a bit for each delegated step that was done; of the first node */
	bool needs_attention; /* likewise: the run has ended with an error among its notes */
};

/* What a command is answered instead of being done: the first one whose words stand in it. */
struct fake_answer {
	const char *has; /* NULL ends a list */
	int status;      /* exit status; -1: it is not run, with err */
	const char *out; /* NULL: nothing */
	struct err err;
};

struct fake_node {
	struct node_dir dir;
	struct fake_machine *machine;
	struct fake_world *world;
	const struct member *member; /* NULL: it has none */
	bool has_api;
	char *root;
	bool full;     /* dd says that the disk is full */
	bool no_tool;  /* etcd's image has none */
	bool stubborn; /* the API server does not die */
	bool hash_differs;
	bool api_never_ready;
	const char
		*never_ready_over; /* the same, but only over the data of that token; NULL: none */
	bool no_hash, compacted;   /* etcd refuses */
	bool no_status, no_read;   /* its auth refuses */
	bool leaderless;           /* its etcd knows no leader */
	int deaf_pid;              /* that etcd has lost its certificates, so it cannot be asked */
	bool peers_leaderless;     /* nor do those of fake_peers.c */
	bool peers_refuse_removal;
	unsigned answers_left;      /* and then its etcd says nothing in time; 0: it always does */
	unsigned behind;            /* entries that its etcd has not applied yet */
	unsigned revisions_less;    /* than the others have */
	enum err_code disarm_error; /* NONE: it does not */
	bool no_client;             /* certificates cannot be read */
	int api_status;             /* of its answers, in a drill of those about Secrets; 0: 200 */
	int write_status;           /* of its answers to a POST; 0: 201 */
	bool no_leader_election;    /* nobody takes a lease */
	bool no_renewals;           /* leases stay as they are */
	unsigned renewals;
	const struct fake_answer *answers; /* NULL: none */
	bool no_systemd;                   /* systemd-run fails */
	bool port_taken;                   /* something listens on the drill's first port */
	bool little_memory;
	bool writes_lost;   /* what was written to others is not there */
	bool no_key;        /* the drill's API server cannot decrypt */
	bool no_converter;  /* nobody answers the drill's API server that would convert its pods */
	bool api_unready;   /* the drill's API server answers, and says that it is not ready */
	bool api_ends;      /* it ends when it is asked */
	bool no_secret;     /* what it has in the place of a Secret is none */
	bool real_commands; /* on this machine's own programs where they can do it */
	/* the command after fault_at others has this fault */
	enum fault fault;
	unsigned fault_at;
	/*
	 * called once, before the command after sleeps_after others: our process sleeps, and the
	 * world goes on; NULL: it does not
	 */
	void (*sleeps)(struct fake_world *world);
	unsigned sleeps_after;
	bool lost;         /* it answers nothing */
	bool stuck;        /* a step has failed on it again and again */
	unsigned commands; /* so far */
	/* set for each of `commands`, from halves_from on: it can be cut off half-way */
	bool *halves;
	unsigned halves_from, halves_room;
};

struct fake_world {
	char *directory, *nodes_dir;
	size_t count; /* of hosts */
	struct fake_machine *machines;
	struct fake_node nodes[FAKE_NODES_MAX];
	struct node fleet_nodes[FAKE_NODES_MAX];
	struct fleet *fleet;
	struct cluster cluster;
	struct play_node play_nodes[FAKE_NODES_MAX];
	struct play_ctx ctx;
	struct play_rebuild *rebuild; /* NULL unless the layout is FAKE_BLANK */
	const struct tree *join;      /* NULL unless fake_peers_make() was called */
	struct play_repair *repair;   /* NULL unless fake_repair_make() was called */
	char *snapshot;
	char snapshot_sha256[65];
	char initial[512];
	/*
	 * The cluster has gone on: its WAL after fake_data_mark() is kept, and its Nodes are newer.
	 */
	bool catches_up;
	const struct tree *joined_later;
	bool is_part;      /* FAKE_RUN holds the locks, and runs are its parts */
	bool down;         /* runs take the cluster to be without a quorum */
	bool alarm;        /* the snapshot brings an alarm along */
	int alarm_kind;    /* as etcd numbers them; 0: NOSPACE */
	bool alarm_unsaid; /* a member's status does not mention it */
	unsigned holders;  /* processes that have played a run so far */
};

/*
 * A cluster of that many members, with data of FAKE_OLD_TOKEN; with a WAL directory of its own if
 * so wanted.
 */
void fake_world_open(struct fake_world *world, size_t count, bool wal_dir);

/* The same with `count` hosts in that layout.  Of split ones, the smaller half are API servers. */
void fake_world_open_as(struct fake_world *world, unsigned layout, size_t count, bool wal_dir);

/* What a new run knows of that host. */
struct play_node fake_play_node(const struct fake_world *world, size_t index);
/*
 * Its one node is what is left of three: etcd has no leader there, and the API server is not ready.
 */
void fake_world_survivor(struct fake_world *world);
void fake_world_close(struct fake_world *world);

/* Every process of every node ends, and what the files call for starts again. */
void fake_world_reboot(struct fake_world *world);

/* Faults are over: every node answers again. */
void fake_world_repair(struct fake_world *world);

/*
 * Everything that stands on the nodes but what the kernel shows: names, modes, contents.  A new
 * string.
 */
char *fake_world_tree(struct fake_world *world);

/* What must never happen on any node and has happened; NULL: nothing. */
const char *fake_world_broken(struct fake_world *world);

/* Whether etcd and the API server run everywhere, over the data of that token; NULL: nowhere. */
bool fake_world_serves(struct fake_world *world, const char *token);

/* Whether the alarm that came with the snapshot still stands. */
bool fake_world_alarmed(const struct fake_world *world);

/* Files and processes as they are, put aside in `slot` and back. */
struct fake_saved {
	char *directory;
	struct fake_machine machines[FAKE_NODES_MAX];
};
void fake_world_save(struct fake_world *world, struct fake_saved *slot);
void fake_world_load(struct fake_world *world, const struct fake_saved *slot);
void fake_world_take(struct fake_world *world,
		     struct fake_saved *slot); /* the slot is empty then */
void fake_saved_scoped(struct fake_saved *slot);

/* What a drill has besides a restore: the context's drill, as it is for the fakes. */
extern const struct play_drill fake_drill;
extern const struct apiserver fake_api; /* what every node's manifest says */

/*
 * fake_drill.c: what a drill asks of a node, and what it must not do to one.  1: answered; 0:
 * something else was asked.
 */
int fake_drill_answer(struct fake_node *fake, const char *const args[], struct buf *out,
		      int *status);
void fake_drill_sockets(const struct fake_node *fake, struct buf *out);

/* fake_unit.c: systemd's answers about etcd's unit, as fake_drill_answer's. */
int fake_unit_answer(struct fake_node *fake, const char *const args[], struct buf *out);
/* Whether no reboot would start the unit. */
bool fake_unit_is_held(const struct fake_node *fake);

/*
 * fake_blank.c: a blank machine that will get these manifests; its answers, as fake_drill_answer's.
 */
void fake_blank_make(struct fake_world *world, size_t index, const char *etcd, const char *other);
int fake_blank_answer(struct fake_node *fake, const char *const args[],
		      const struct node_input *input, struct buf *out);

/*
 * fake_repair.c: runs bring a scheduler's manifest with this name.  Unless `only_manifests`, the
 * first node has lost its own, and all have keys to repair.  Its answers are as
 * fake_drill_answer's.
 */
#define FAKE_INCOMING "brought"
void fake_repair_make(struct fake_world *world, bool only_manifests);
/* After that: the first member is to use the data of FAKE_TOKEN, which lies elsewhere. */
void fake_repair_bring_data(struct fake_world *world);
int fake_repair_answer(struct fake_node *fake, const char *const args[],
		       const struct node_input *input);

struct etcd_client {
	struct node *node;
	const struct member *member;
	const char *peer; /* its URL, if it is one of fake_peers.c */
};

/*
 * fake_peers.c: a cluster that serves, and has the world's one node as a member with a CORRUPT
 * alarm.  fake_peers_start_empty() is what an etcd without data does there.  fake_peers_wrong()
 * says what is wrong with the membership after a run that is done, or undone; NULL: nothing.
 */
#define FAKE_PEER "https://peer"
enum { FAKE_OLD_MEMBER = 9 };
void fake_peers_make(struct fake_world *world);
int fake_peers_ask(struct node *node, uint64_t deadline, struct err *err);
struct etcd_status fake_peers_status(const struct fake_node *fake, const char *url);
void fake_peers_start_empty(struct fake_node *fake);
const char *fake_peers_wrong(const struct fake_world *world, bool done);

/* Whether the command runs that script. */
static inline bool fake_is_script(const char *const args[], const char *script)
{
	return strcmp(args[0], "sh") == 0 && strcmp(args[2], script) == 0;
}

/* Whether it is a command of kubeadm_keep() or kubeadm_rewind(): the fake kubeadm needs neither. */
static inline bool fake_is_for_kubeadm(const char *const args[])
{
	return (fake_is_script(args, script_put_file) || fake_is_script(args, script_drop_files)) &&
	       strstr(args[4], "/before-kubeadm");
}

/* The nodes' hook. */
int fake_hook(struct node *node, const char *const args[], const struct node_input *input,
	      uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err);

/* What kubelet and the kernel do meanwhile. */
void fake_tick(struct fake_node *fake);

struct fake_node *fake_of(const struct node *node);
bool fake_never_ready(const struct fake_node *fake);
