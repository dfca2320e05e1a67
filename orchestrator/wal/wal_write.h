/*
 * wal_write: writes the WAL that makes a scratch etcd apply the requests of another cluster, and
 * then stop.  It continues the WAL that `etcdutl snapshot restore` has made for one of two members.
 * The other member never runs.  So there is no leader: no lease expires, and nothing is added.
 */
#pragma once

#include "base/buf.h"
#include "base/sink.h"
#include "wal/entry.h"

enum { WAL_WRITE_HEAD = 4096 }; /* more than etcdutl writes */

struct wal_writer {
	struct sink *to;
	struct buf pending;
	uint32_t crc;
	uint64_t member_id;
	uint64_t index; /* of the last entry */
};

/*
 * Begins with the records of `head`, the start of etcdutl's file.  Release the writer even on
 * failure.  -1: CORRUPT, it is no such WAL.
 */
int wal_writer_begin(struct wal_writer *writer, const void *head, size_t len, struct sink *to,
		     struct err *err);

/*
 * The same for a member that is to serve, of a cluster of any size: the sink gets only what belongs
 * at *offset of the file, where etcdutl's records end.  The caller sets writer->to.
 */
int wal_writer_begin_after(struct wal_writer *writer, const void *head, size_t len,
			   uint64_t *offset, struct err *err);

/*
 * Commits all entries so far, and hands them to the sink.  More may follow.  -1: the sink's error.
 */
int wal_writer_commit(struct wal_writer *writer, struct err *err);

/*
 * Adds the request of an entry, if it is about the data (request.h).  -1: the sink's error.
 */
int wal_writer_add(struct wal_writer *writer, const struct wal_entry *entry, struct err *err);

/*
 * Adds a last entry, which removes the member, and commits all.  An etcd that has applied it exits,
 * with writer->index as its consistent index.  Does not end the sink.  -1: the sink's error.
 */
int wal_writer_end(struct wal_writer *writer, struct err *err);

void wal_writer_release(struct wal_writer *writer);
