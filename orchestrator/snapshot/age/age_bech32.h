/*
 * age_bech32: Bech32 (BIP 173, without its limit on the length), the text form of age's keys.
 */
#pragma once

#include "base/buf.h"

#include <stdint.h>

/* Adds the text form, in the prefix's case.  -1 when out is full; it is then unchanged. */
int age_bech32_encode(const char *prefix, const void *data, size_t len, struct buf *out);

/*
 * Decodes exactly `len` bytes (at most 64). -1 for a wrong prefix, letter case, length or checksum,
 * and for non-zero padding bits.
 */
int age_bech32_decode(const char *text, const char *prefix, void *out, size_t len);
