/*
 * wal_segment: one object of the WAL archive: consecutive, committed entries of etcd's WAL,
 * compressed, encrypted and signed.  docs/store-layout.md has the format.
 */
#pragma once

#include "base/digest.h"
#include "base/signature.h"
#include "snapshot/decode.h"
#include "snapshot/encode.h"
#include "store/store.h"
#include "wal/entry.h"

enum {
	WAL_SEGMENT_NAME = 128,               /* fits a name and its NUL */
	WAL_SEGMENT_MAX = 2 * WAL_RECORD_MAX, /* bytes, compressed or not */
};

/* What the name of a segment says.  Times are seconds since 1970, by the archive's clock. */
struct wal_segment {
	uint64_t cluster_id; /* etcd's */
	uint64_t chain;      /* just before its first base was taken; see wal_archive.h */
	uint64_t first,
		last; /* indexes of its entries.  `first` is the `last` of the segment before */
	uint64_t since, until; /* when these two were read; `since` of a first segment is `chain` */
	uint64_t size;         /* bytes in the store */
};

void wal_segment_name(const struct wal_segment *segment, char out[WAL_SEGMENT_NAME]);

/* False: it is not the name of a segment. */
bool wal_segment_parse_name(const char *name, struct wal_segment *out);

/* Appends an entry to the contents of a segment.  -1: `out` is full, and unchanged. */
int log_entry_add(struct buf *out, const struct wal_entry *entry);

/* Reads the entry at *offset of such contents, and moves on.  False: there is none, or damage. */
bool log_entry_next(const struct buf *entries, size_t *offset, struct wal_entry *out);

/* SHA-256 of index, term, type and request, in hex: the same on every member. */
void log_entry_hash(const struct wal_entry *entry, char out[SHA256_TEXT]);

/*
 * Stores `entries`, which are segment->first to segment->last, in `WAL` (see wal_archive_open).
 * Signs them unless `by` is NULL.  -1: CONFIG (the keys), or the store's error.
 */
int wal_segment_put(struct store *wal, const struct wal_segment *segment, const struct buf *entries,
		    const struct encoder_settings *encoder, const struct certificate *by,
		    struct err *err);

/*
 * Reads a segment and checks it: its name, its hash, and unless `ca` is NULL, that it is signed
 * under that CA (see signers.h).  Sets last_hash to log_entry_hash() of its last entry, which needs
 * no key.  Unless `keys` is NULL, also decompresses it into `entries` and checks their indexes;
 * keys->max is not used.  -1: CORRUPT, CONFIG (no key fits), or the store's error.
 */
int wal_segment_get(struct store *wal, const struct wal_segment *segment, const char *ca,
		    const struct decoder_settings *keys, struct buf *entries,
		    char last_hash[SHA256_TEXT], struct err *err);

/* As wal_segment_get(), for the bytes of the object. */
int wal_segment_open(const struct buf *object, const struct wal_segment *segment, const char *ca,
		     const struct decoder_settings *keys, struct buf *entries,
		     char last_hash[SHA256_TEXT], struct err *err);
