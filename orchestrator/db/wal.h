/*
 * wal: reads a member's ids from its write-ahead log (server/storage/wal in etcd 3.5 to 3.7:
 * wal.go, encoder.go, walpb/record.proto).
 */
#pragma once

#include "base/err.h"

#include <stddef.h>
#include <stdint.h>

/* Reads the ids from the first 4096 bytes of any WAL file. -1 (CORRUPT): no valid ids found. */
int wal_read_ids(const void *data, size_t len, uint64_t *member_id, uint64_t *cluster_id,
		 struct err *err);
