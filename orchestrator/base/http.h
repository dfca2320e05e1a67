/*
 * http: one HTTP request and its answer, also over TLS, HTTP/2 and SSH tunnels, with gRPC's
 * trailers (libcurl).  Several threads may do requests at the same time.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/local_socket.h"

#include <poll.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/*
 * A transport, such as an SSH tunnel, that must be polled while the request runs. curl connects to
 * the socket `local`, because before version 8 it cannot use a connected socket.
 */
struct http_carrier {
	struct local_socket *local; /* borrowed */
	void *arg;
	int (*step)(void *arg,
		    struct err *err); /* moves bytes without waiting; -1 ends the request */
	int (*fds)(void *arg,
		   struct pollfd fds[4]); /* fills in what to wait for; returns how many */
};

/* PEM texts; NULL: not used. */
struct http_tls {
	const char *ca;   /* trust only these CAs; NULL: those of the system, or $SSL_CERT_FILE */
	const char *cert; /* client certificate */
	const char *key;
	const char *server_name; /* verified instead of the URL's host */
	bool skip_verify;
};

/* A response header to capture. If it is repeated, the last value wins. */
struct http_requested_header {
	const char *name; /* lower case */
	char value[256];  /* "" when missing; cut when longer */
};

/*
 * Keeps the connections of finished requests for later ones with the same TLS settings.  Several
 * threads may use it.  If a kept connection turns out to be dead, the request is sent again without
 * a word, so use it only for requests that may be repeated.
 */
struct http_pool;
struct http_pool *http_pool_new(void);
void http_pool_free(struct http_pool *pool); /* NULL is allowed */

struct http_request {
	const char *method; /* "GET", "POST", "HEAD", "PUT", "DELETE" */
	const char *url;
	const char *const *headers; /* "name: value", NULL-terminated; NULL: none */
	const void *body;
	size_t body_len;
	bool http2; /* insist on HTTP/2 */
	struct http_tls tls;
	const char *proxy; /* URL; NULL: as the environment says; ignored with a carrier */
	const struct http_carrier *carrier; /* NULL: connect to the URL's host */
	struct http_pool *pool;             /* NULL: a connection of its own.  Not with a carrier */
	uint64_t deadline;                  /* see clock.h */
	uint64_t stall_ms;                  /* fail after this long without traffic; 0: never */
	/*
	 * While the TCP and TLS handshakes hang, opens another connection after this long, twice at
	 * most.  The request is sent only on the first that gets ready.  0: never.  Not with a
	 * carrier.
	 */
	uint64_t reconnect_ms;
	int cancel_fd;              /* cancels the request when readable; -1: none */
	const atomic_bool *stopped; /* cancels within 100 ms when true; NULL: none */
	uint64_t cancel_ms; /* grace period after a cancel, to learn what the request created */
	size_t body_max;    /* size limit of http_answer.body */
	bool secret;        /* wipe http_answer.body when it is released */
	/* Streams the body instead of filling http_answer.body. Return -1 with err to abort. */
	int (*on_body)(void *arg, const void *data, size_t len, struct err *err);
	void *arg;
	/* With a status of 300 or higher, bypass on_body and fill http_answer.body. */
	bool keep_refusals;
	/* Filled in before the body arrives. A NULL name ends the array. May be NULL. */
	struct http_requested_header *headers_to_keep;
};

struct http_answer {
	long status;
	struct buf body;        /* released by http_answer_release */
	int grpc_status;        /* from headers or trailers; -1: there was none */
	char grpc_message[256]; /* decoded; "" when missing */
	/* After -1: the connection failed or was lost, so a retry may help. */
	bool broken;
	bool refused; /* after -1: nothing listens on that port */
};

/* Call once, before any thread starts. */
void http_init(void);

/*
 * Sends a request and waits for the answer.  0 when an answer came, whatever its status.  -1: KUBE
 * (the connection or TLS failed), CONFIG (a certificate or name cannot be used), TIMEOUT (with
 * CAUSE_NO_ANSWER), CANCELLED, the carrier's error, or on_body's.  Initialises the answer, which
 * has to be released in either case.
 */
int http_do(const struct http_request *request, struct http_answer *answer, struct err *err);

/*
 * The same for up to HTTP_STREAMS_MAX requests to one HTTP/2 server, with the same carrier and TLS
 * settings.  They share one connection, and the server may handle them in any order.  After -1 any
 * of them may have been handled.
 */
enum { HTTP_STREAMS_MAX = 100 };
int http_do_all(const struct http_request requests[], struct http_answer answers[], size_t count,
		struct err *err);

void http_answer_release(struct http_answer *answer);
#define http_answer_scoped http_answer_release
