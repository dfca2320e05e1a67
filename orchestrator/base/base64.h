/*
 * base64: RFC 4648, standard alphabet.
 */
#pragma once

#include "base/buf.h"

#include <stddef.h>

/* Appends `data` as base64, with trailing `=` if `padded`. -1 when out is full. */
int base64_encode(const void *data, size_t len, bool padded, struct buf *out);

/*
 * Appends the decoded bytes to out. Padding is optional. -1 for white space and other characters
 * outside the alphabet, for an invalid length, and when out is full.
 */
int base64_decode(const char *text, size_t len, struct buf *out);
