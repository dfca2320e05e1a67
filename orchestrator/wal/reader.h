/*
 * reader: reads one member's WAL files, and gives only entries that are known to be committed.  The
 * files may be in use: after next() has returned 0, a later call goes on with what etcd has written
 * since.  It takes no lock and changes nothing.
 *
 * Memory: a chunk of a file (4 MiB from a node, 256 KiB locally), and the entries that are not yet
 * known to be committed.
 */
#pragma once

#include "node/node.h"
#include "wal/entry.h"

struct wal_reader {
	/*
	 * Its next() fails with CORRUPT at a damaged record, and the call after that goes on in the
	 * next file.  Zeros or a half-written record are the end only if nothing follows them.  It
	 * fails with UNSAFE when the directory holds another WAL by now (a restore, a new member):
	 * open a new reader.
	 */
	struct wal_source source;
	uint64_t member_id, cluster_id;
};

/*
 * Opens the directory with the *.wal files, on a node that must outlive the reader; with `node`
 * NULL on the local machine, without any command.  It is at the oldest entry.  Free it with
 * source.free().  NULL: FILE or the node's error; CAUSE_MISSING if it has no WAL; CORRUPT.
 */
struct wal_reader *wal_reader_open(struct node *node, const char *directory, struct err *err);

static inline void wal_reader_scoped(struct wal_reader **reader)
{
	if (*reader)
		(*reader)->source.free(&(*reader)->source);
}

/*
 * Before the first next(): skips most of what lies before that entry, unread and so unchecked.
 * This pays for one of the last entries, as a file has 64 MB.  -1: FILE or the node's error.
 */
int wal_reader_skip_to(struct wal_reader *reader, uint64_t index, struct err *err);

/*
 * After next() has returned 0: the entry of that index among the last ones, which this member has
 * stored but not marked as committed.  It may never have happened.  The mark lags: in a quiet
 * cluster the last acknowledged write is here.  False: there is none.  Valid until the next next().
 */
bool wal_reader_pending(const struct wal_reader *reader, uint64_t index, struct wal_entry *out);

/* The index of the last such entry; 0: there is none. */
uint64_t wal_reader_last_pending(const struct wal_reader *reader);

/*
 * Says that the entry (index, term) is known to be committed, for example from the member's status.
 * If it is among the pending ones, next() gives it and those before it: true.
 */
bool wal_reader_commit(struct wal_reader *reader, uint64_t index, uint64_t term);
