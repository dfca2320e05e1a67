/*
 * record: the records of etcd's WAL files (server/storage/wal in etcd 3.5 to 3.7:
 * encoder.go, decoder.go, walpb/record.proto).
 *
 * A frame is eight bytes, little-endian, then a record, then zeros up to a multiple of eight.  The
 * low 56 bits are the record's length; with padding the top byte is 0x80 plus its length.  A record
 * is {1 type, 2 crc, 3 data}.  The crc is CRC-32C over the data of all records so far, across
 * files.
 */
#pragma once

#include "wal/entry.h"

enum wal_record_type {
	WAL_METADATA = 1, /* {1 member id, 2 cluster id}; second in each file */
	WAL_ENTRY,        /* {1 type, 2 term, 3 index, 4 data} */
	WAL_STATE,        /* {1 term, 2 vote, 3 commit index} */
	WAL_CRC,          /* first in each file: its crc is the start value */
	WAL_SNAPSHOT,     /* {1 index, 2 term}: a raft snapshot, made or received */
};

struct wal_record {
	uint64_t type;
	uint64_t numbers[4]; /* of its data, by field number; 0: left out */
	const uint8_t *data; /* field 4 of its data */
	size_t len;
	uint32_t crc; /* as the record has it; set with `type`, also if it does not fit */
	size_t size;  /* of the frame in bytes; set with WAL_SHORT too */
};

enum wal_frame {
	WAL_INTACT,
	WAL_SHORT, /* more bytes are needed */
	WAL_END,   /* eight zero bytes: nothing is written here yet */
	WAL_BAD,   /* damaged, or only half written */
};

/*
 * Reads the frame at `data`.  *crc is the sum so far (0 at a file's start); only WAL_INTACT moves
 * it.
 */
enum wal_frame wal_record_read(const void *data, size_t len, uint32_t *crc, struct wal_record *out);

/* Reads the ids from the first 4096 bytes of any WAL file. -1 (CORRUPT): no valid ids found. */
int wal_read_ids(const void *data, size_t len, uint64_t *member_id, uint64_t *cluster_id,
		 struct err *err);
