/*
 * crc32c: the checksum of etcd's hashes, CRC-32C (RFC 3720).  Finds accidents, not forgeries.
 */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* Returns `crc` (0 to start) updated with these bytes. Uses CPU instructions where possible. */
uint32_t crc32c(uint32_t crc, const void *data, size_t len);

/* The portable implementation, exposed for tests. */
uint32_t crc32c_table(uint32_t crc, const void *data, size_t len);
