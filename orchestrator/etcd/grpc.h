/*
 * grpc: calls to an etcd member, gRPC over HTTP/2.  An answer is a sequence of frames: a flag byte,
 * four bytes of length (big endian), and a message.  Only the etcd_*.c files next to it use this.
 */
#pragma once

#include "base/buf.h"
#include "base/http.h"
#include "etcd/etcd_api.h"

enum { GRPC_MESSAGE_MAX = 4 * 1024 * 1024 };

struct etcd_client {
	struct node *node;
	struct certificate pems;  /* all empty: plain http */
	char url[300], host[256]; /* https://host:port */
	unsigned port;
	char fingerprints[FINGERPRINTS_SIZE];
};

/*
 * http_do_all() through the tunnel to the member: fills in url (from `path`), carrier, proxy, tls
 * and cancel_fd.  -1: ETCD, UNSAFE (the node is reached directly, without TLS), TIMEOUT, CANCELLED,
 * SSH.
 */
int etcd_client_do(struct etcd_client *client, const char *path, struct http_request requests[],
		   struct http_answer answers[], size_t count, struct err *err);

/* Cuts a byte stream into messages and calls on_message for each. */
struct grpc_frames {
	struct buf partial;    /* a frame that is still incomplete */
	decompress_fn *gunzip; /* for compressed messages; NULL: they are refused */
	size_t max;            /* bytes of a message; 0: GRPC_MESSAGE_MAX */
	int (*on_message)(void *arg, const void *data, size_t len, struct err *err);
	void *arg;
};
int grpc_frames_add(struct grpc_frames *frames, const void *data, size_t len, struct err *err);
void grpc_frames_release(struct grpc_frames *frames);

/* What etcd's error message means: DENIED, COMPACTED or NONE.  Its status codes do not tell. */
enum err_cause grpc_cause(const char *message);

struct grpc_call {
	const char *method; /* "/etcdserverpb.Maintenance/Status" */
	const struct buf *message;
	bool has_leader; /* "hasleader: true": a member without a leader refuses the call */
	uint64_t deadline, stall_ms;
	decompress_fn *gunzip; /* ask etcd for gzip, and decompress it with this; NULL: do not */
	size_t max;            /* as in struct grpc_frames */
	/* for each message of the answer */
	int (*on_message)(void *arg, const void *data, size_t len, struct err *err);
	void *arg;
};

/*
 * 0 only with HTTP 200 and grpc-status 0.  -1: ETCD, UNSAFE (the node is reached directly, without
 * TLS), TIMEOUT, CANCELLED, SSH.
 */
int grpc_do(struct etcd_client *client, const struct grpc_call *call, struct err *err);

/* The same for calls of one method, all at once: see http_do_all(). */
int grpc_do_all(struct etcd_client *client, const struct grpc_call calls[], size_t count,
		struct err *err);

/*
 * A call with exactly one message as its answer, which is appended to `answer`.  -1 also when it
 * does not fit.
 */
int grpc_unary(struct etcd_client *client, const char *method, const struct buf *message,
	       bool has_leader, uint64_t deadline, struct buf *answer, struct err *err);

/* For an answer that cannot be decoded.  Returns -1 (ETCD). */
#define grpc_malformed(call, err) err_set(err, ERR_ETCD, "%s: malformed response", call)
