#include "wal/key_table.h"

#include "base/digest.h"

#include <stdlib.h>

struct key_slot {
	uint64_t hash, len;
	uint8_t bytes[]; /* the value, then the key */
};

uint64_t key_hash(uint64_t seed, struct bolt_slice key)
{
	uint64_t hash = seed ^ key.len;

	for (size_t i = 0; i < key.len; i += sizeof(uint64_t)) {
		uint64_t word = 0;
		memcpy(&word, key.data + i,
		       key.len - i < sizeof(word) ? key.len - i : sizeof(word));
		hash = (hash ^ word) * 0x9e3779b97f4a7c15ull;
		hash = (hash ^ hash >> 32) * 0xd6e8feb86659fd93ull;
		hash ^= hash >> 29;
	}
	return hash;
}

static struct bolt_slice slot_key(const struct key_table *table, const struct key_slot *slot)
{
	return (struct bolt_slice){ slot->bytes + table->value_size, slot->len };
}

/* The key's place, or the empty one where it belongs. */
static struct key_slot **place_of(const struct key_table *table, struct bolt_slice key,
				  uint64_t hash)
{
	for (size_t i = hash;; i++) {
		struct key_slot **place = &table->slots[i & (table->size - 1)];
		if (!*place ||
		    ((*place)->hash == hash && !bolt_compare(slot_key(table, *place), key)))
			return place;
	}
}

void *key_table_find(const struct key_table *table, struct bolt_slice key)
{
	struct key_slot *slot =
		table->size ? *place_of(table, key, key_hash(table->seed, key)) : NULL;

	return slot ? slot->bytes : NULL;
}

static void grow(struct key_table *table)
{
	struct key_slot **old = table->slots;
	const size_t old_size = table->size;

	if (!old) {
		table->arena = arena_new();
		random_bytes(&table->seed, sizeof(table->seed)); /* others choose the names */
	}
	table->size = old ? 2 * old_size : 64;
	table->slots = mem_zalloc(table->size * sizeof(void *));
	for (size_t i = 0; old && i < old_size; i++)
		if (old[i])
			*place_of(table, slot_key(table, old[i]), old[i]->hash) = old[i];
	free(old);
}

void *key_table_add(struct key_table *table, struct bolt_slice key)
{
	if (2 * table->count >= table->size)
		grow(table);
	const uint64_t hash = key_hash(table->seed, key);
	struct key_slot **place = place_of(table, key, hash);
	if (!*place) {
		*place = arena_alloc(table->arena, sizeof(**place) + table->value_size + key.len);
		(*place)->hash = hash;
		(*place)->len = key.len;
		if (key.len)
			memcpy((*place)->bytes + table->value_size, key.data, key.len);
		table->count++;
	}
	return (*place)->bytes;
}

void *key_table_at(const struct key_table *table, size_t i, struct bolt_slice *key)
{
	if (!table->slots[i])
		return NULL;
	*key = slot_key(table, table->slots[i]);
	return table->slots[i]->bytes;
}

void key_table_release(struct key_table *table)
{
	arena_free(table->arena);
	free(table->slots);
	*table = (struct key_table){ .value_size = table->value_size };
}
