/*
 * request: what an entry asks for (etcd's api/etcdserverpb: raft_internal.proto, rpc.proto).  A
 * request holds no result: whether it changed anything only an applier knows (applier.h).
 */
#pragma once

#include "base/buf.h"
#include "db/bolt_map.h"
#include "wal/entry.h"

/* The field numbers of InternalRaftRequest. */
enum wal_request_kind {
	WAL_NOTHING = 0, /* an empty entry, a change of members, or no valid request */
	WAL_RANGE = 3,
	WAL_PUT,
	WAL_DELETE,
	WAL_TXN,
	WAL_COMPACTION,
	WAL_GRANT,
	WAL_REVOKE,
	WAL_ALARM,
	WAL_CHECKPOINT,
	WAL_AUTH_FIRST = 1000, /* enables auth */
	WAL_AUTH_LAST = 1299,
};

struct wal_request {
	unsigned kind; /* may be a number that has no name above */
	struct bolt_slice body;
};

struct wal_request wal_request_of(const struct wal_entry *entry);

/* Whether the request is about the data.  A replay leaves out those about members and versions. */
static inline bool wal_request_is_data(struct wal_request request)
{
	return (request.kind >= WAL_PUT && request.kind <= WAL_CHECKPOINT) ||
	       (request.kind >= WAL_AUTH_FIRST && request.kind <= WAL_AUTH_LAST);
}

/* A put, or a delete of the range from `key` to `end`. */
struct wal_write {
	bool is_delete;
	struct bolt_slice key, end, value;
	uint64_t lease;
	bool ignore_value, ignore_lease;
};

/* Parses the body of a WAL_PUT or WAL_DELETE. */
struct wal_write wal_write_of(struct wal_request request);

/*
 * Calls `each` for every put and delete that the entry may make, in both branches of a transaction,
 * until it returns true.  Returns whether it did.
 */
bool wal_entry_writes(const struct wal_entry *entry,
		      bool (*each)(void *arg, const struct wal_write *write), void *arg);

/*
 * Copies the data of an entry for an etcd whose revisions above `after` are higher by `by`, so that
 * each comparison has the same result there.  `out` must take twice the data's size.
 */
void wal_request_bump(struct bolt_slice data, uint64_t after, uint64_t by, struct buf *out);

/* The fields of a TxnRequest, and how deep transactions may be nested. */
enum { WAL_TXN_COMPARE = 1, WAL_TXN_SUCCESS, WAL_TXN_FAILURE, WAL_TXN_DEPTH_MAX = 128 };

/* One RequestOp of a transaction's branch, as a request. */
struct wal_request wal_request_of_op(struct bolt_slice op);

/*
 * The low fields of a message, by number; what is left out is 0 or empty.  False: it is malformed.
 */
enum { WAL_FIELDS = 9 };
struct wal_fields {
	uint64_t number[WAL_FIELDS];
	struct bolt_slice bytes[WAL_FIELDS];
};
bool wal_fields_read(struct bolt_slice message, struct wal_fields *out);

/*
 * Finds the next field of bytes with that number, and moves *message past it.  False: there is
 * none.
 */
bool wal_field_next(struct bolt_slice *message, unsigned number, struct bolt_slice *out);
