/*
 * proto: reads and writes protocol buffers, field by field
 * (protobuf.dev/programming-guides/encoding).  Messages come from outside, so every length is
 * checked.
 */
#pragma once

#include "base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct proto_field {
	unsigned number;
	unsigned type;       /* 0 varint, 1 64-bit, 2 bytes, 5 32-bit */
	uint64_t value;      /* of types 0, 1 and 5 */
	const uint8_t *data; /* of type 2; points into the message */
	size_t len;
};

struct proto {
	const uint8_t *at, *end;
	bool bad; /* a field did not parse; the reader stopped there */
};

static inline struct proto proto_of(const void *data, size_t len)
{
	const uint8_t *at = data;

	return (struct proto){ at, len ? at + len : at, false };
}

/* Reads the next field.  False at the end, or when it does not parse (`bad`). */
bool proto_next(struct proto *proto, struct proto_field *field);

/*
 * Reads a message whose fields do not repeat: out[N] is field N, for N < count, and all zero if the
 * message lacks it.  False if the message does not parse.
 */
bool proto_read(const void *data, size_t len, struct proto_field out[], size_t count);

/*
 * The last field of that number in a message; all 0 if there is none, or the message is malformed.
 */
struct proto_field proto_get(const void *data, size_t len, unsigned number);

static inline struct proto_field proto_in(struct proto_field message, unsigned number)
{
	return proto_get(message.data, message.len, number);
}

/* Append one field to a message, also when it is 0 or empty. */
void proto_add_varint(struct buf *out, unsigned number, uint64_t value);
void proto_add_bytes(struct buf *out, unsigned number, const void *data, size_t len);

/* Copies a field of type 2 as a string, cut to size - 1 bytes.  It may have any characters. */
void proto_text(const struct proto_field *field, char *out, size_t size);
