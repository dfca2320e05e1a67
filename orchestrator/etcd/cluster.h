/*
 * cluster: the members of an etcd cluster: where their data and certificates are, and the ids that
 * a restore will give them.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/mem.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { CLUSTER_MEMBERS_MAX = 15 };

/*
 * One member, from the settings of its service.  Strings live in the cluster's arena; NULL: not
 * given.  In a metadata file there may be members whose node was not read: they have only what
 * etcd's list of members says (metadata.h).
 */
struct member {
	const char *name;           /* --name */
	const char *node;           /* name of its host */
	const char *address;        /* of the node, for SSH */
	const char *pod;            /* name of the mirror pod; NULL without the API */
	const char *peer_url;       /* --initial-advertise-peer-urls: may be several, with commas */
	const char *client_url;     /* the first of --advertise-client-urls */
	const char *listen_client;  /* the first of --listen-client-urls */
	const char *listen_peer;    /* the first of --listen-peer-urls */
	const char *metrics_url;    /* the first of --listen-metrics-urls */
	const char *ca_file;        /* --trusted-ca-file, as a path on the node */
	const char *cert_file;      /* --cert-file, as a path on the node */
	const char *key_file;       /* --key-file, as a path on the node */
	const char *peer_ca_file;   /* --peer-trusted-ca-file, as a path on the node */
	const char *peer_cert_file; /* --peer-cert-file, as a path on the node */
	const char *peer_key_file;  /* --peer-key-file, as a path on the node */
	const char *data_flag;      /* --data-dir, as etcd sees it */
	const char *data_dir; /* the same as a path on the node, through volumeMount and hostPath */
	const char *wal_dir;  /* --wal-dir as a path on the node */
	/* Only in metadata: the mount points of the file systems that these two were on. */
	const char *data_mount, *wal_mount;
	const char *unit;    /* the systemd unit that runs it; NULL: a static pod does */
	const char *program; /* that the unit starts */
	const char *user;    /* as which the unit runs; NULL: root */
	const char *image;
	const char *image_id; /* of the running container; NULL without the API */
	const char *host_key; /* of the node's sshd, after it was checked: "ssh-ed25519 AAAA..." */
	const char *version;  /* from the image's tag or the member's status: "3.5.16" */
	const char *initial_cluster; /* often outdated: never use it for a restore */
	const char *token;           /* --initial-cluster-token */
	uint64_t quota;              /* --quota-backend-bytes; 0: not given, which means 2 GiB */
	uint64_t id;                 /* from etcd's list of members; 0: not known */
	bool learner;                /* from etcd's list of members */
	bool by_kubeadm;             /* kubeadm made it, or the API servers that use it */
	bool corrupt_check;          /* InitialCorruptCheck is on, by flag or feature gate */
	bool is_rehearsal;           /* its manifest says that `rebuild --rehearsal` has made it */
};

/* A host that we log in to. */
struct host_ref {
	const char *name, *address;
	const struct member *member; /* NULL: it does not have the role etcd */
};

/* Its hosts are numbered: first those of the members, in their order, then the others. */
struct cluster {
	struct arena *arena;
	const char *name;               /* the user's name for it */
	const char *kubernetes_version; /* "v1.37.2"; NULL: not known */
	const char *ca_fingerprint; /* sha256 of the etcd CA certificate, hex; NULL: not known */
	uint64_t id;                /* from the running members; 0: not known */
	struct member members[CLUSTER_MEMBERS_MAX];
	size_t count;
	/* hosts with an API server and no member; with the members at most CLUSTER_MEMBERS_MAX */
	struct host_ref others[CLUSTER_MEMBERS_MAX];
	size_t other_count;
};

static inline size_t cluster_host_count(const struct cluster *cluster)
{
	return cluster->count + cluster->other_count;
}

static inline struct host_ref cluster_host(const struct cluster *cluster, size_t index)
{
	if (index >= cluster->count)
		return cluster->others[index - cluster->count];
	const struct member *member = &cluster->members[index];
	return (struct host_ref){ member->node, member->address, member };
}

/* Whether etcd is not the static pods on the control planes, so that kubeadm does not manage it. */
static inline bool cluster_is_external(const struct cluster *cluster)
{
	return cluster->other_count || cluster->members[0].unit;
}

/* Whether a member serves clients on that port, as far as its URLs tell. */
static inline bool member_serves_on(const struct member *member, unsigned port)
{
	return url_port(member->client_url) == port || url_port(member->listen_client) == port;
}

/*
 * Validates the members.  -1 (CONFIG): there are none, or a name or peer URL is missing, invalid or
 * used twice.
 */
int cluster_members_check(const struct cluster *cluster, struct err *err);

/*
 * Writes the value of --initial-cluster, the same for all members: "name=url,name=url".  A member
 * with several peer URLs comes once for each.  -1: as cluster_members_check.
 */
int cluster_write_initial(const struct cluster *cluster, struct buf *out, struct err *err);

/*
 * Reads such a value: sets only name and peer_url of each member, in the arena.  -1 (CONFIG): a
 * part is not name=url, or there are no members or more than CLUSTER_MEMBERS_MAX; ignore *out then.
 */
int cluster_read_initial(const char *text, struct arena *arena, struct cluster *out,
			 struct err *err);

/*
 * The id that a member gets at bootstrap or restore: the first 8 bytes, big endian, of the SHA-1 of
 * its sorted peer URLs and the token (server/etcdserver/api/membership/member.go in etcd 3.5 to
 * 3.7).
 */
uint64_t member_id(const struct member *member, const char *token);

/* The cluster's id: the same hash over the sorted member ids, 8 bytes each (cluster.go). */
uint64_t cluster_id(const struct cluster *cluster, const char *token);

/* The hosts from number `first` on, as --nodes takes them: "name=address,..."; NULL: none. */
const char *cluster_hosts_text(const struct cluster *cluster, size_t first, struct arena *arena);

/* The member on a node, or with an etcd name; NULL: none. */
struct member *cluster_by_node(struct cluster *cluster, const char *node);
struct member *cluster_by_name(struct cluster *cluster, const char *name);

/* Whether two comma separated lists have the same URLs, whatever the order. */
bool cluster_same_urls(const char *a, const char *b);

/*
 * 0 if two lists of members have the same names and peer URLs, in any order.  -1 (UNSAFE) says what
 * differs.
 */
int cluster_same_members(const struct cluster *a, const struct cluster *b, struct err *err);

/*
 * Whether the members in `here` have a quorum without the others.  voters[i] lists the voting
 * members in the data of member i: the peer URLs of each, joined by commas, and a space between two
 * members; NULL: not known.  True if more than half of the voters of any list are here.  If no list
 * is known: if more than half of all `count` members are here.
 */
bool cluster_has_quorum(const struct cluster *here, const char *const voters[], size_t count);

/* Whether a member, by its peer URLs, is in such a list of voters. */
bool cluster_is_voter(const char *voters, const struct member *m);

/* Whether all voters of all known lists are here. */
bool cluster_has_all_voters(const struct cluster *here, const char *const voters[]);

/* Whether `rebuild --rehearsal` has made any of its members. */
bool cluster_is_rehearsal(const struct cluster *cluster);
