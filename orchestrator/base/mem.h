/*
 * mem: allocation and ownership. A function frees what it allocates, with `scoped`; a parsed
 * document lives in an arena and is freed as a whole; a pointer parameter is borrowed for the call.
 * When out of memory the program aborts: the journal makes that no worse than a power cut.
 */
#pragma once

#include "base/clock.h" /* nearly all who include this need both */
#include "base/text.h"

#include <stddef.h>
#include <stdint.h>

/* scoped(buf) struct buf out = BUF_INIT(4096);  calls buf_scoped(&out) when the block ends. */
#define scoped(T) __attribute__((cleanup(T##_scoped)))

/* The number of elements of an array. */
#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))

void fd_scoped(int *fd); /* closes *fd unless it is negative; preserves errno */
void mem_scoped(char **string);

/* As malloc(), calloc(), realloc(), strdup(), asprintf(), but never NULL.  Size 0 is allowed. */
void *mem_alloc(size_t size);
void *mem_zalloc(size_t size);
void *mem_grow(void *old, size_t size);
char *mem_strdup(const char *text);
char *mem_printf(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Returns a large zeroed region. Its pages use memory only after they are written to. */
void *mem_map(size_t size);
void mem_unmap(void *start, size_t size); /* NULL is allowed */

/* Zeroes a secret in a way that the compiler cannot optimize away. */
void mem_wipe(void *start, size_t size);

/* Reads a big-endian number of at most 8 bytes. */
uint64_t mem_big_endian(const void *data, size_t bytes);

/* An arena: memory that is freed together.  arena_wipe() overwrites it first, for secrets. */
struct arena;
struct arena *arena_new(void);
void arena_free(struct arena *arena); /* NULL is allowed */
void arena_wipe(struct arena *arena); /* NULL is allowed */
void arena_scoped(struct arena **arena);

/* Zeroed memory, aligned for any type. */
void *arena_alloc(struct arena *arena, size_t size);
char *arena_strdup(struct arena *arena, const char *text); /* NULL gives NULL */
char *arena_strndup(struct arena *arena, const char *text, size_t len);
char *arena_printf(struct arena *arena, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Returns list + separator + name in the arena, or only `name` if the list is NULL or empty. */
const char *arena_join_list(struct arena *arena, const char *list, const char *separator,
			    const char *name);
