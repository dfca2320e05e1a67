/*
 * log_piece: one object of the log archive: consecutive, committed entries of etcd's log,
 * compressed, encrypted and signed.  docs/archive.md has the format.
 */
#pragma once

#include "base/digest.h"
#include "base/signature.h"
#include "snapshot/decode.h"
#include "snapshot/encode.h"
#include "store/store.h"
#include "wal/entry.h"

enum {
	LOG_PIECE_NAME = 128,               /* fits a name and its NUL */
	LOG_PIECE_MAX = 2 * WAL_RECORD_MAX, /* bytes, packed or not */
};

/* What the name of a piece says.  Times are seconds since 1970, by the archive's clock. */
struct log_piece {
	uint64_t cluster_id; /* etcd's */
	uint64_t series;     /* just before its first base was taken; see wal_archive.h */
	uint64_t first,
		last; /* indexes of its entries.  `first` is the `last` of the piece before */
	uint64_t since, until; /* when these two were read; `since` of a first piece is `series` */
	uint64_t size;         /* bytes in the store */
};

void log_piece_name(const struct log_piece *piece, char out[LOG_PIECE_NAME]);

/* False: it is not the name of a piece. */
bool log_piece_parse_name(const char *name, struct log_piece *out);

/* Appends an entry to the contents of a piece.  -1: `out` is full, and unchanged. */
int log_entry_add(struct buf *out, const struct wal_entry *entry);

/* Reads the entry at *offset of such contents, and moves on.  False: there is none, or damage. */
bool log_entry_next(const struct buf *entries, size_t *offset, struct wal_entry *out);

/* SHA-256 of index, term, type and request, in hex: the same on every member. */
void log_entry_hash(const struct wal_entry *entry, char out[SHA256_TEXT]);

/*
 * Stores `entries`, which are piece->first to piece->last, in `log` (see log_archive_open).  Signs
 * them unless `by` is NULL.  -1: CONFIG (the keys), or the store's error.
 */
int log_piece_put(struct store *log, const struct log_piece *piece, const struct buf *entries,
		  const struct seal_settings *seal, const struct certificate *by, struct err *err);

/*
 * Reads a piece and checks it: its name, its hash, and unless `ca` is NULL, that it is signed under
 * that CA (see signers.h).  Sets last_hash to log_entry_hash() of its last entry, which needs no key.
 * Unless `keys` is NULL, also unpacks it into `entries` and checks their indexes; keys->max is not
 * used.  -1: CORRUPT, CONFIG (no key fits), or the store's error.
 */
int log_piece_get(struct store *log, const struct log_piece *piece, const char *ca,
		  const struct unseal_settings *keys, struct buf *entries,
		  char last_hash[SHA256_TEXT], struct err *err);

/* The same for the bytes of the object. */
int log_piece_open(const struct buf *object, const struct log_piece *piece, const char *ca,
		   const struct unseal_settings *keys, struct buf *entries,
		   char last_hash[SHA256_TEXT], struct err *err);
