/*
 * age_armor: removes the ASCII armor (strict PEM) of an age file; a binary one passes unchanged.
 */
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

/* Starts as {0}; nothing to release. */
struct age_armor {
	enum {
		AGE_ARMOR_UNKNOWN,
		AGE_ARMOR_NONE,
		AGE_ARMOR_BEGIN,
		AGE_ARMOR_BODY,
		AGE_ARMOR_AFTER
	} state;
	char line[72]; /* the current line so far */
	size_t len;
	size_t blanks;   /* white space around the armor so far */
	bool last;       /* the final (short or padded) base64 line was seen */
	uint64_t number; /* lines so far */
};

/* Appends the decoded input to out, which needs space for len + 64 bytes. -1: CORRUPT. */
int age_armor_add(struct age_armor *armor, const void *data, size_t len, struct buf *out,
		  struct err *err);

/* Call after the last byte. -1 (CORRUPT): the END line is missing. */
int age_armor_end(struct age_armor *armor, struct err *err);
