/*
 * discover: finds the cluster.  The Kubernetes API, --nodes or a snapshot's metadata says on which
 * nodes to look; the manifests and units on these hosts, read over SSH, say what is there.  The
 * API servers' --etcd-servers name further hosts.
 */
#pragma once

#include "base/clock.h"
#include "base/err.h"
#include "base/log.h"
#include "base/text.h"
#include "cluster/known_cluster.h"
#include "cluster/member_history.h"
#include "cluster/without.h"
#include "etcd/cluster.h"
#include "etcd/etcd_api.h"
#include "kube/kube_client.h"
#include "kube/kube_settings.h"
#include "kube/static_pod.h"
#include "node/fleet.h"
#include "node/node_ssh.h"
#include "snapshot/metadata.h"

enum { WARNINGS_MAX = 32 };

struct discover_settings {
	const struct kube_settings *kube;
	const struct ssh_settings *ssh;
	const struct without_settings *without;
	const struct known_cluster *known; /* may be NULL */
	const struct store_options *store; /* this and `file` (or NULL): see earlier_nodes.h */
	const char *file;
	const char *nodes, *member, *endpoints, *cacert, *cert, *key;
	bool direct;
	uint64_t timeout_ms;   /* 0: none */
	bool warns_of_restore; /* if a node is down, the hint says that a restore may be wrong */
};

/* How a member's data compares with that of the others, see member_hashes.h. */
enum hash_verdict {
	HASH_UNKNOWN,
	HASH_AGREES,   /* with all that were compared, or with a majority of the voters */
	HASH_OUTVOTED, /* a majority of the voters has other data */
	HASH_DISPUTED, /* members differ, and no majority decides */
};

/*
 * One host: the connection to it, and what it and its member have said.  Only this directory writes
 * to it, and member_state.h says what that means.
 */
struct host {
	struct node node;
	struct arena *arena; /* for the host's own worker thread */

	bool reached;        /* the SSH login worked */
	bool has_api;        /* its kube-apiserver manifest was read into `api` */
	bool read;           /* the settings of its member were found and read */
	bool no_member;      /* it does not have the role etcd */
	bool lacks_api;      /* kubeadm has made it a control plane, but that manifest is missing */
	bool unfinished_run; /* an unfinished run has moved one of the manifests away */
	/* its member has the image that a run will give it, not the one that runs */
	bool gets_other_image;
	struct apiserver api;        /* from the manifest */
	struct err read_error;       /* why the manifests were not read; only with NEED_NOTHING */
	uint64_t cluster_id;         /* as the member says; 0: not known */
	const char *ca_fingerprint;  /* SHA-256 of its etcd CA, hex; NULL: not known */
	const char *ca_bundle;       /* the same of every CA in that file, with spaces */
	const char *ca_differs_from; /* the node with a different etcd CA, or NULL */

	bool answers;               /* its member answered a Status request */
	struct etcd_status status;  /* the answer; all 0 without one */
	const char *role;           /* "leader", "follower", "learner"; NULL: no answer */
	char reported_problem[128]; /* the problem that the answer reports; "": none */
	char why_no_answer[256];    /* why there is no answer; "": there is one */
	bool refused_by_auth;       /* no answer because etcd's auth does not allow the request */
	bool silent;                /* nothing listens at its address, or answers in time */
	bool not_asked;             /* we could not query the member, so it may be healthy */

	bool sent_member_list;       /* its member sent the list of members */
	const char *listed_peer_url; /* etcd lists it with this URL, not the manifest's; or NULL */
	bool emptied; /* it has lost its data and started empty: see cluster_ask_emptied() */
	/* of a member that does not answer, see database_files_survey() */
	uint64_t file_revision;    /* 0: not known */
	bool has_empty_file;       /* its database is that of an etcd that has started empty */
	const char *file_fault;    /* why its database file is of no use; NULL: none is known */
	const char *listed_voters; /* for cluster_has_quorum(); NULL: no list */
	/* of a member that does not answer, see cluster_examine_silent() */
	const char *data_fault;     /* "damaged" or "missing"; NULL: no fault was found */
	const char *database_fault; /* the damage in its database, if that was read; or NULL */
	bool has_database;          /* it was read, and only the WAL is damaged or missing */
	const char *last_words;     /* the fatal line of an etcd that has ended; NULL: none */
	const char *data_detail; /* where the damage is, or why the data was not checked; or NULL */
	/* all pages of its database, and its WAL from there on, were read by us or by etcd */
	bool data_is_sound;
	struct history_end history; /* also of a member without a leader */
	/* of a member that serves, see cluster_compare_members() */
	enum hash_verdict hash_verdict;
	struct etcd_hash hash;  /* its `revision` is the one that was hashed */
	const char *hash_fault; /* why it was not compared; NULL: it was, or nobody has tried */
};

/* What a caller of discover() needs.  A host that may fail has a state, and not an error. */
enum cluster_need {
	NEED_ALL_HOSTS,
	NEED_REACHABLE_HOSTS, /* all that answer, and at least one */
	NEED_HOST_KEYS,       /* one host, and none whose host key is wrong or unknown */
	NEED_ONE_HOST,
	NEED_NOTHING, /* the caller reports each read_error, and a node with another CA */
};

struct discovery {
	/* Set by the caller. */
	enum cluster_need needs;
	bool allow_other_ca;     /* see pki_fingerprints_were_recreated() */
	bool use_earlier_nodes;  /* if the API is down, see earlier_nodes.h */
	bool named_nodes_only;   /* ignore members on nodes outside --nodes */
	bool direct;             /* see struct node */
	const char *named_nodes; /* replaces --nodes; if NULL, it is set to that */

	bool blank;  /* see discover_blank() */
	bool no_ssh; /* see discover_is_direct(): only the local node can be `read` */

	struct arena *arena;
	struct ssh_settings ssh;
	bool api_answered;  /* the Kubernetes API named the nodes */
	bool earlier_nodes; /* the nodes come from a metadata file, the profile or a journal */

	/*
	 * By host, see cluster_host().  The member of an unread host may have only node and
	 * address.
	 */
	struct cluster cluster;
	struct host hosts[CLUSTER_MEMBERS_MAX];
	size_t node_count; /* with those that discover_keep_nodes() dropped */
	struct fleet *fleet;
	/* As noted before the long work of a plan began, see premises.h; NULL: there was none. */
	const struct premises *premises;

	/* Started members, from the lists that members sent, each once: name, URLs, id, learner. */
	struct member listed[CLUSTER_MEMBERS_MAX];
	size_t listed_count;
	/* Members in these lists that are on none of the nodes, each once: name and peer URLs. */
	struct member missing[CLUSTER_MEMBERS_MAX];
	size_t missing_count;
	/* A message about a member that is missing from another member's list, or NULL. */
	const char *unlisted_member;
	/* A node whose etcd CA differs from the others', or NULL. */
	const char *node_with_other_ca;
	/* Members that --without names, where the API or the metadata has them. */
	struct cluster left_out;

	const char *etcd_hosts; /* that only --etcd-servers has named: "a, b"; NULL: none */
	const char *aliases;    /* those of them that are another host's second name: " a b " */
	const char *warnings[WARNINGS_MAX];
	size_t warning_count;
	size_t warnings_before_login; /* these survive another pass over the nodes */
};

/*
 * Finds the nodes, logs in to each, reads its manifests, and queries each member's status.  A
 * member that does not answer is not an error.  If the Kubernetes API is down, the nodes come from
 * `inventory` (may be NULL) or the profile, and must have the kubeconfig's CA (else UNSAFE).  Nodes
 * of another cluster than the profile's, and an API server that uses another etcd, are errors
 * (UNSAFE).  docs/discover.md lists the warnings.
 *
 * -1: *err is the error of the last failed node; the others have been printed.  Always call
 * discovery_release(), which closes the SSH sessions.
 */
int discover(const struct discover_settings *settings, const struct metadata *inventory,
	     struct discovery *out, struct err *err);

/* As discover(), unless the command has done that with *out already. */
static inline int discover_once(const struct discover_settings *settings,
				const struct metadata *inventory, struct discovery *out,
				struct err *err)
{
	return out->arena ? 0 : discover(settings, inventory, out, err);
}

/* Whether the kubeconfig can be read, and is known to have the CA of the nodes. */
bool discover_fits_kubeconfig(const struct kube_settings *settings, struct discovery *d);

/* Asks the members that have answered for their status again, over the same sessions. */
void discover_refresh(struct discovery *d);

/*
 * The pods of kube-system with that label ("component=etcd") that are on control planes, as a list
 * in the arena.  Any kubelet may create such a pod, so its node must be in the profile, in --nodes,
 * or among the members of `proved` (may be NULL), or have the role's label, which no kubelet may
 * set.  Of other pods it warns.  NULL: as kube_pods(), also if a Node cannot be read.
 */
const struct tree *discover_pods(const struct discover_settings *settings, struct kube *kube,
				 struct arena *arena, const char *label,
				 const struct cluster *proved, struct err *err);

/* Fills only cluster.members, from the etcd pods in the Kubernetes API, without SSH. */
int discover_api(const struct discover_settings *settings, struct discovery *out, struct err *err);

/*
 * For hosts that have nothing to read yet: sets up the nodes of --nodes, and members with only a
 * node and an address.  Logs in to none.  -1: USAGE.
 */
int discover_blank(const struct discover_settings *settings, struct discovery *out,
		   struct err *err);

/* Makes the fleet of the first `count` hosts, whose nodes are set up. */
void discover_open_fleet(struct discovery *d, size_t count);

/*
 * For a plan that gives a host other files: from now on the view has `expected` in place of what
 * was observed, so that all checks are of what will run.  The host keeps its node and its arena.
 */
void discover_assume_host(struct discovery *d, size_t host, struct host expected);

void discovery_release(struct discovery *discovery);
#define discovery_scoped discovery_release

/*
 * Drops the nodes whose keep[] is false, and closes their sessions.  At least one member must stay.
 */
void discover_keep_nodes(struct discovery *discovery, const bool keep[]);

/* Records a warning, ignoring duplicates. */
void discover_warn(struct discovery *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Prints the recorded warnings to stderr. */
void discover_log_warnings(const struct discovery *d);

/* The API servers' --etcd-prefix as keys begin with it, "/registry" if not known; in d's arena. */
const char *discover_key_prefix(const struct discovery *d);

/* The same prefix; but NULL if no API server's manifest was read, so that it would be a guess. */
const char *discover_known_prefix(const struct discovery *d);

/*
 * Whether the cluster is known to have no quorum: each member is silent, or knows of no leader.
 * discover_is_still_down() then asks all members again, for a second at most.
 */
bool discover_is_down(const struct discovery *d);
bool discover_is_still_down(const struct discovery *d);

/* The highest revision of the members that answered; 0: none did. */
uint64_t discover_newest_revision(const struct discovery *d);

/*
 * When kubeadm's first control-plane node loses its data, its etcd starts a new one-member cluster.
 * Detects this by comparing with `then`, the members in the snapshot's metadata, and discards the
 * live member lists.  Call it when the live revision is behind the snapshot's, or the cluster is
 * emptied.
 */
void discover_distrust_lists(struct discovery *d, struct cluster *before);

/* Whether the lists that members sent have a started member of that name. */
bool discover_is_listed(const struct discovery *d, const char *name);
/* Whether any member sent its list of members. */
bool discover_has_member_list(const struct discovery *d);

/* The names of listed members that run on none of the nodes: "cp-2, cp-3"; NULL: there are none. */
const char *discover_missing_names(const struct discovery *d);

/* Whether this error means that a node is down or unreachable, not that it refused us. */
bool discover_is_unreachable(const struct err *err);
