/*
 * key_table: a hash table from bytes to values of one size.  It only grows, and values never move.
 */
#pragma once

#include "base/mem.h"
#include "db/bolt_map.h"

struct key_table {
	size_t value_size; /* set by the caller, a multiple of 8; the rest starts as zeros */
	struct arena *arena;
	struct key_slot **slots;
	size_t size, count;
	uint64_t seed;
};

/* NULL: the key is not there. */
void *key_table_find(const struct key_table *table, struct bolt_slice key);

/* Finds the key's value, or adds one that is all zeros. */
void *key_table_add(struct key_table *table, struct bolt_slice key);

/* The value in slot i < table->size, and its key; NULL: the slot is empty. */
void *key_table_at(const struct key_table *table, size_t i, struct bolt_slice *key);

void key_table_release(struct key_table *table);

/* Not a cryptographic hash. */
uint64_t key_hash(uint64_t seed, struct bolt_slice key);

/* A variable's bytes as a key. */
#define key_of(variable) ((struct bolt_slice){ (const uint8_t *)&(variable), sizeof(variable) })
