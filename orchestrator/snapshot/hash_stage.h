/*
 * hash_stage: a stage that passes bytes on unchanged, counts them, and computes their SHA-256.
 */
#pragma once

#include "base/digest.h"
#include "snapshot/stream.h"

#include <stdint.h>

struct hash_stage {
	struct sink sink;
	struct sink *next;        /* borrowed */
	struct digest *digest;    /* NULL: it only counts */
	uint64_t size;            /* bytes so far */
	char sha256[SHA256_TEXT]; /* hex; "" until the end */
};

void hash_stage_init(struct hash_stage *stage, struct sink *next);
void hash_stage_init_counting(struct hash_stage *stage, struct sink *next); /* without a SHA-256 */
void hash_stage_release(struct hash_stage *stage);
#define hash_stage_scoped hash_stage_release
