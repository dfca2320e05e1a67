#include "base/mem.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

enum { ARENA_BLOCK = 16 * 1024 };

struct block {
	struct block *next;
	size_t used;
	size_t size;
	_Alignas(max_align_t) unsigned char data[];
};

struct arena {
	struct block *first;
};

void fd_scoped(int *fd)
{
	int saved_errno = errno;

	if (*fd >= 0)
		close(*fd);
	errno = saved_errno;
}

void mem_scoped(char **string)
{
	free(*string);
}

static void *or_abort(void *memory)
{
	if (!memory) {
		static const char message[] = "error: out of memory\n";
		(void)!write(STDERR_FILENO, message, sizeof(message) - 1);
		abort();
	}
	return memory;
}

void *mem_alloc(size_t size)
{
	enum { LARGE = 64 * 1024, CACHE_LINE = 64 };
	void *start = NULL;

	/*
	 * malloc() may place a large block 16 bytes after a page boundary. On AMD processors,
	 * reading a file into such a block takes five times as long.
	 */
	if (size >= LARGE)
		return or_abort(posix_memalign(&start, CACHE_LINE, size) ? NULL : start);
	return or_abort(malloc(size ? size : 1));
}

void *mem_zalloc(size_t size)
{
	return or_abort(calloc(1, size ? size : 1));
}

void *mem_grow(void *old, size_t size)
{
	return or_abort(realloc(old, size ? size : 1));
}

void *mem_map(size_t size)
{
	void *start = mmap(NULL, size, PROT_READ | PROT_WRITE,
			   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

	if (start == MAP_FAILED)
		abort();
	return start;
}

void mem_unmap(void *start, size_t size)
{
	if (start)
		munmap(start, size);
}

char *mem_strdup(const char *text)
{
	return or_abort(strdup(text));
}

char *mem_printf(const char *fmt, ...)
{
	va_list ap;
	char *text = NULL;

	va_start(ap, fmt);
	int len = vasprintf(&text, fmt, ap);
	va_end(ap);
	return or_abort(len < 0 ? NULL : text);
}

void mem_wipe(void *start, size_t size)
{
	memset(start, 0, size);
	__asm__ volatile("" : : "r"(start) : "memory"); /* keeps the memset from being removed */
}

uint64_t mem_big_endian(const void *data, size_t bytes)
{
	uint64_t number = 0;

	for (const uint8_t *at = data; bytes; bytes--)
		number = number << 8 | *at++;
	return number;
}

struct arena *arena_new(void)
{
	return mem_zalloc(sizeof(struct arena));
}

void arena_free(struct arena *arena)
{
	if (!arena)
		return;
	for (struct block *block = arena->first, *next; block; block = next) {
		next = block->next;
		free(block);
	}
	free(arena);
}

void arena_wipe(struct arena *arena)
{
	for (struct block *block = arena ? arena->first : NULL; block; block = block->next)
		mem_wipe(block->data, block->used);
	arena_free(arena);
}

void arena_scoped(struct arena **arena)
{
	arena_free(*arena);
}

void *arena_alloc(struct arena *arena, size_t size)
{
	struct block *block = arena->first;
	size_t align = _Alignof(max_align_t);

	if (size > SIZE_MAX / 2)
		abort();
	size = (size + align - 1) / align * align;
	if (!block || block->size - block->used < size) {
		size_t room = size > ARENA_BLOCK ? size : ARENA_BLOCK;
		block = mem_zalloc(sizeof(*block) + room);
		block->size = room;
		block->next = arena->first;
		arena->first = block;
	}
	void *memory = block->data + block->used;
	block->used += size;
	return memory;
}

char *arena_strndup(struct arena *arena, const char *text, size_t len)
{
	char *copy = arena_alloc(arena, len + 1);

	memcpy(copy, text, len);
	return copy;
}

char *arena_strdup(struct arena *arena, const char *text)
{
	return text ? arena_strndup(arena, text, strlen(text)) : NULL;
}

char *arena_printf(struct arena *arena, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	int len = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	char *text = arena_alloc(arena, (size_t)len + 1);
	va_start(ap, fmt);
	vsnprintf(text, (size_t)len + 1, fmt, ap);
	va_end(ap);
	return text;
}

const char *arena_join_list(struct arena *arena, const char *list, const char *separator,
			    const char *name)
{
	if (!list || !*list)
		return arena_strdup(arena, name);
	return arena_printf(arena, "%s%s%s", list, separator, name);
}
