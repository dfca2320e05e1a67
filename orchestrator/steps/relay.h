/*
 * relay: lets the snapshot cross a slow link once.  The first member gets it from us, and the
 * others fetch it from there while it arrives: with openssl, on the first member's peer port + 10 +
 * their index.  Each side accepts only the other's own peer certificate.
 */
#pragma once

#include "node/node.h"
#include "snapshot/compress.h"

enum relay_state {
	RELAY_ABSENT,  /* its worker has not come, and may never: the node may have the file */
	RELAY_WILLING, /* the first member: it is deciding */
	RELAY_ALONE,
	RELAY_OFFERS,
	RELAY_FETCHES,
};

/* What a node's worker tells the others.  It sets `state` last. */
struct relay {
	_Atomic enum relay_state state;
	enum compress_kind kind;
	unsigned offered; /* the first member: a bit for the index of each node that may fetch */
	char certificate[8192];
};

struct play_ctx;

/*
 * The workers of all members call this at about the same time, each with its own descriptor of the
 * snapshot.  *arrived: the node has a file at `path`, whose hash is still to be checked.  Else it
 * was not worth it or did not work, which costs a few seconds at most, and nothing is left.
 * -1: as node_run, but never REMOTE.
 */
int relay_snapshot(struct node *node, const struct play_ctx *ctx, int fd, const char *path,
		   uint64_t deadline, bool *arrived, struct err *err);
