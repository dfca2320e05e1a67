/*
 * diagnosis: from facts about a cluster to findings, each with its evidence and its remedy.
 * `status` shows them, and `recover` carries them out.  It is a function of plain values, and does
 * no I/O.
 */
#pragma once

#include "cluster/member_state.h"
#include "etcd/cluster.h"
#include "pki/survey.h"
#include "service/host_layers.h"
#include "snapshot/database_copy.h"

/* What is known of a member's data.  0 and NULL mean "not known". */
struct data_facts {
	const char *directory;
	bool is_sound;         /* it is stopped, and its database and its WAL were checked */
	const char *unchecked; /* why they were not */
	const char *damage;    /* of its database */
	bool has_database;     /* that is sound, though its WAL is not */
	bool is_unit;          /* systemd runs its etcd, so kubeadm's files do not name it */
	const char *not_alone; /* why `repair quorum` cannot start from this member */
	enum hash_verdict hash;
	/* Of its last entry, in the WAL or in the database; the time is in unix seconds. */
	uint64_t term, index, revision, written_at;
	uint64_t archived; /* the last index that the store has of its timeline */
	/* If no member has the data: the newest database elsewhere on the host. */
	struct database_file aside;
	const struct tree *all_aside; /* a list of sentences on that and the others */
	const char *unsearched;       /* why none could be looked for */
};

/* All texts are sentences without the host's name; NULL: there is no such fault. */
struct host_facts {
	const char *name, *address;
	enum member_state member;
	const char *why;     /* the evidence for `member`, unless it serves */
	uint64_t cluster_id; /* of its data; 0: not known */
	/* Of a member that serves: the cluster as it sees it. */
	uint64_t leader, revision;
	const char *voters;
	bool was_control_plane; /* etcd, the API, the profile or a snapshot knows it as one */
	const char *successor;  /* of a node that is gone: NAME=ADDRESS of a blank host */
	struct host_files files;
	struct data_facts data;
	bool has_api;
	bool is_unlisted; /* the members that have the quorum do not count its member */
	struct fault layers[LAYERS];
	struct fault read_fault; /* why its API server does not serve the data */
	const char *node_state;  /* "Ready", "NotReady" or "missing"; NULL: not known */
	const char *api_fault;   /* why its API server is not ready */
	const char *unread;      /* why its files or its lock could not be read */
};

/* The run that holds the lock of a node. */
struct run_facts {
	const char *name;   /* NULL: no node is locked */
	const char *lock;   /* "cp-1 is locked by run NAME since TIME by USER" */
	bool is_alive;      /* a process on the local machine plays it */
	bool is_dead;       /* it was begun on the local machine, and that process has ended */
	bool replaces_data; /* it is a restore or a rollback that can still be undone */
	bool loses_writes;  /* and it goes back to an older state */
	bool is_own_quorum; /* every member that serves has the run's new data */
};

/* An object that the cluster needs, and that was deleted. */
struct lost_object {
	const char *name;       /* "configmap/kubeadm-config"; NULL: there is none */
	const char *namespace_; /* NULL: it has none */
	const char *all; /* all such objects: "configmap/kubeadm-config, daemonset/kube-proxy" */
	bool locks_out;  /* it is the binding that gives the administrator's rights */
};

/* Strings are borrowed. */
struct facts {
	struct host_facts hosts[CLUSTER_MEMBERS_MAX];
	size_t count;
	bool needs_nodes;       /* commands cannot rely on the API to name the hosts */
	uint64_t now;           /* unix seconds */
	const char *dispute;    /* in what members differ among which there is no majority */
	const char *uncompared; /* a member that serves, and whose hash was asked for in vain */
	struct fault controllers[CONTROLLERS];
	struct run_facts run;
	struct lost_object lost;
	const char *full,
		*full_advice; /* what fills etcd; and what to do if defrag is not enough */
	const char *write_fault,
		*write_fault_advice; /* why an API server that is ready refuses writes */
	const char *endpoint_fault;  /* why the kubeconfig's address does not answer */
	bool has_lost_workers;       /* there are some, and none of them is Ready */

	const char *file;                /* a snapshot that the user has named instead of a store */
	const char *store, *store_fault; /* its URL; why it cannot be read */
	const char *snapshot; /* the name of the newest one of this cluster that is intact */
	/* the store's last time, and its highest revision */
	uint64_t stored_until, stored_revision;
	const char *abandoned; /* a snapshot with writes that the cluster has gone back from */
	bool is_recreated; /* the cluster has the CA of its snapshots, but another kube-system */
};

enum finding_kind {
	FINDING_RUN,
	FINDING_SPLIT,
	FINDING_FILES,
	FINDING_CERTIFICATES,
	FINDING_START,
	FINDING_QUORUM,
	FINDING_DATA,
	FINDING_BLANK,
	FINDING_MEMBER,
	FINDING_NODE,
	FINDING_DELETED,
	FINDING_FULL,
	FINDING_API,
	FINDING_ENDPOINT,
	FINDING_HOST,
	FINDING_CONTROLLER,
	FINDING_TIMELINE,
	FINDING_DATABASE,
};

enum { REMEDY_WORDS = 12, FINDINGS_MAX = 2 * CLUSTER_MEMBERS_MAX + 8 };

enum { EVIDENCE_MAX = 2 * CLUSTER_MEMBERS_MAX };

struct finding {
	enum finding_kind kind;
	const char *node;                       /* NULL: it is about the whole cluster */
	const char *problem;                    /* one sentence, without a full stop */
	const char *evidence[EVIDENCE_MAX + 1]; /* ends with NULL */

	/* The arguments of one of our commands; none: no command is safe, and `advice` is set. */
	const char *remedy[REMEDY_WORDS];
	const char *cost;        /* of the remedy, in sentences */
	const char *risk;        /* why a person must agree to it; NULL: it is proved safe */
	const char *nodes_after; /* the value of --nodes once it has worked; NULL: as before */
	const char *command;     /* the remedy as it is typed; the commands set it */

	const char *advice; /* what the user can do instead of a remedy */
	bool may_pass;      /* it is normal while a node or a pod starts */
};

struct diagnosis {
	struct finding findings[FINDINGS_MAX]; /* in the order in which to repair them */
	size_t count;                          /* 0: no fault was found */
	bool has_quorum;                       /* a quorum serves the cluster's data */
	const char *survivor; /* the node that `repair quorum` starts from, if that is a remedy */
	const char *nodes;    /* all hosts, as the value of --nodes */
};

/*
 * Finds what is wrong, and the least destructive repair for it.  What is only the effect of another
 * finding is left out.  When in doubt it gives advice and no remedy, and it never offers to restore
 * a cluster whose quorum serves its data.  Strings of *out are in the arena, or those of *facts.
 */
void diagnose(const struct facts *facts, struct arena *arena, struct diagnosis *out);

/* For documents: "quorum", "member" etc. */
const char *finding_kind_name(enum finding_kind kind);
