#include "db/bolt_meta.h"

#include <stddef.h>

enum { CHECKED = 56, VERSION = 2 }; /* CHECKED: bytes before the checksum */

#define MAGIC 0xED0CDAEDu

static uint64_t fnv1a(const uint8_t *data, size_t len)
{
	uint64_t hash = 14695981039346656037ull;

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ data[i]) * 1099511628211ull;
	return hash;
}

static const char *find_fault(const uint8_t *page, uint64_t offset)
{
	const uint8_t *m = page + BOLT_HEADER;
	uint64_t page_size = bolt_u32(m + 8);

	if (bolt_u32(m) != MAGIC)
		return "wrong magic number";
	if (bolt_u32(m + 4) != VERSION)
		return "unknown version";
	if (bolt_u64(m + CHECKED) != fnv1a(m, CHECKED))
		return "wrong checksum";
	if (!(bolt_u16(page + 8) & BOLT_FLAG_META))
		return "not marked as a meta page";
	if (page_size < BOLT_PAGE_MIN || page_size > BOLT_PAGE_MAX ||
	    (page_size & (page_size - 1)) != 0)
		return "invalid page size";
	return offset && offset != page_size ? "not one page after the first" : NULL;
}

void bolt_meta_write(const struct bolt_meta *meta, uint64_t id, uint8_t page[BOLT_META_END])
{
	uint8_t *m = page + BOLT_HEADER;

	memset(page, 0, BOLT_META_END);
	bolt_set_u64(page, id);
	bolt_set_u16(page + 8, BOLT_FLAG_META);
	bolt_set_u32(m, MAGIC);
	bolt_set_u32(m + 4, VERSION);
	bolt_set_u32(m + 8, (uint32_t)meta->page_size);
	bolt_set_u64(m + 16, meta->root);
	bolt_set_u64(m + 32, meta->freelist);
	bolt_set_u64(m + 40, meta->pages);
	bolt_set_u64(m + 48, meta->txid);
	bolt_set_u64(m + CHECKED, fnv1a(m, CHECKED));
}

static void read_meta_at(const uint8_t *head, uint64_t len, uint64_t offset, struct bolt_meta *out)
{
	if (offset > len || len - offset < BOLT_META_END) {
		*out = (struct bolt_meta){ .bad = "outside the file", .offset = offset };
		return;
	}
	const uint8_t *page = head + offset;
	const uint8_t *m = page + BOLT_HEADER;

	*out = (struct bolt_meta){ .bad = find_fault(page, offset), .offset = offset };
	if (out->bad)
		return;
	out->page_size = bolt_u32(m + 8);
	out->root = bolt_u64(m + 16);
	out->freelist = bolt_u64(m + 32);
	out->pages = bolt_u64(m + 40);
	out->txid = bolt_u64(m + 48);
}

const struct bolt_meta *bolt_metas_read(const uint8_t *head, uint64_t len,
					struct bolt_meta metas[2])
{
	struct bolt_meta *first = &metas[0], *second = &metas[1];

	read_meta_at(head, len, 0, first);
	if (!first->bad) {
		read_meta_at(head, len, first->page_size, second);
		return !second->bad && second->txid > first->txid ? second : first;
	}
	for (uint64_t size = BOLT_PAGE_MIN; size <= BOLT_PAGE_MAX; size *= 2) {
		read_meta_at(head, len, size, second);
		if (!second->bad)
			return second;
	}
	read_meta_at(head, len, 4096, second); /* report the fault at the usual page size */
	return NULL;
}
