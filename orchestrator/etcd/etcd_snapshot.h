/*
 * etcd_snapshot: decodes a snapshot stream (Maintenance/Snapshot) and checks that it is complete.
 */
#pragma once

#include "base/digest.h"
#include "base/err.h"
#include "etcd/etcd_api.h"

#include <stdbool.h>

struct snapshot_stream {
	int (*on_data)(void *arg, const void *data, size_t len, struct err *err);
	void *arg;
	struct digest *digest;     /* of the database so far; NULL until the first message */
	uint64_t size;             /* bytes of the database so far */
	uint64_t total;            /* size of the database, from the first message */
	bool ended;                /* the message with the hash has arrived */
	uint8_t sent[SHA256_SIZE]; /* the hash from etcd */
};

/*
 * Reads one SnapshotResponse and passes its bytes to on_data.  `stream` is a struct
 * snapshot_stream.
 */
int snapshot_stream_message(void *stream, const void *data, size_t len, struct err *err);

/* Call after the last message.  0: the stream is complete and its hash matches.  -1: CORRUPT. */
int snapshot_stream_check(struct snapshot_stream *stream, struct etcd_snapshot *out,
			  struct err *err);

void snapshot_stream_release(struct snapshot_stream *stream);

struct snapshot_call {
	bool has_leader;
	uint64_t deadline, stall_ms;
	int (*on_data)(void *arg, const void *data, size_t len, struct err *err);
	void *arg;
};

/*
 * Maintenance/Snapshot.  Passes the database and then the 32 bytes of its SHA-256 to on_data:
 * together the file that etcdctl writes.  With has_leader a member without a leader refuses.
 *
 * 0 only if the stream was complete and the hash is right.  After an error throw away what on_data
 * got.  -1: as all calls of etcd_api.h; CORRUPT; TIMEOUT also after stall_ms without a byte; or the
 * error of on_data.
 * With `gunzip` (gzip_decompress; may be NULL) etcd compresses each message; -1 (ETCD) if it
 * cannot.
 */
int etcd_snapshot_gzip(struct etcd_client *client, const struct snapshot_call *call,
		       decompress_fn *gunzip, struct etcd_snapshot *out, struct err *err);

/*
 * As etcd_snapshot_gzip(), but the node's curl makes the call with the member's certificate, and
 * its zstd compresses the answer; `unzstd` is zstd_decompress.  -1 also with REMOTE (a program is
 * missing or failed), and CORRUPT after `max` bytes, compressed or not.  If etcd refuses, the
 * reason is lost.
 */
int etcd_snapshot_zstd(struct etcd_client *client, const struct member *member,
		       const struct snapshot_call *call, decompress_fn *unzstd, uint64_t max,
		       struct etcd_snapshot *out, struct err *err);
