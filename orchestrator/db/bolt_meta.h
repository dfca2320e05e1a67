/*
 * bolt_meta: the two meta pages of etcd's database file, and the numbers of its format that all
 * readers share.
 *
 * The file is one of bbolt (go.etcd.io/bbolt internal/common/page.go and meta.go), little endian:
 * page header     16 bytes: id u64, flags u16, count u16, overflow u32
 * meta            after the header: magic, version, page size, flags u32; root {page, sequence},
 *                 freelist, pages, txid, checksum u64 (FNV-1a of all before it)
 * branch element  pos, key size u32, child page u64
 * leaf element    flags, pos, key size, value size u32
 * `pos` counts from the element itself; `overflow` pages follow and belong to this one.
 */
#pragma once

#include <stdint.h>
#include <string.h>

enum {
	BOLT_HEADER = 16,                 /* bytes of a page header */
	BOLT_META_END = BOLT_HEADER + 64, /* used bytes of a meta page */
	BOLT_PAGE_MIN = 512,
	BOLT_PAGE_MAX = 65536,                     /* sizes of pages are powers of two */
	BOLT_HEAD = BOLT_PAGE_MAX + BOLT_META_END, /* prefix that holds both metas */
	BOLT_FLAG_BRANCH = 1,
	BOLT_FLAG_LEAF = 2,
	BOLT_FLAG_META = 4,
	BOLT_FLAG_FREELIST = 16,
	BOLT_ELEMENT = 16,  /* bytes of an element */
	BOLT_BUCKET = 16,   /* header of a bucket's value: root, sequence u64 */
	BOLT_IS_BUCKET = 1, /* flags of a leaf element */
	BOLT_REVISION = 17, /* bytes of etcd's revisions: main i64, '_', sub i64, big endian */
};

struct bolt_meta {
	const char *bad; /* NULL: valid. Otherwise the reason, and only `offset` is set */
	uint64_t offset; /* in the file */
	uint64_t page_size, root, freelist, pages, txid;
};

/* Writes the first BOLT_META_END bytes of meta page 0 or 1.  Ignores `bad` and `offset`. */
void bolt_meta_write(const struct bolt_meta *meta, uint64_t id, uint8_t page[BOLT_META_END]);

/*
 * Reads both meta pages from the first `len` bytes of a database (BOLT_HEAD is enough). Returns the
 * valid one with the higher txid, or NULL.
 * If the first is invalid, the page size is unknown, so each size is tried in ascending order. The
 * search stops at the first match, because user data can look like a meta page.
 */
const struct bolt_meta *bolt_metas_read(const uint8_t *head, uint64_t len,
					struct bolt_meta metas[2]);

/*
 * The revision that etcd reports when started on this file: that of the last key, or of the last
 * compaction if higher (compaction removes deleted keys). An empty database has revision 1.
 */
static inline uint64_t bolt_newest(uint64_t last_key, uint64_t compacted)
{
	uint64_t newest = last_key > compacted ? last_key : compacted;

	return newest ? newest : 1;
}

/* Little-endian accessors. Compilers reduce each to a single load or store. */
static inline uint16_t bolt_u16(const uint8_t *at)
{
	return (uint16_t)(at[0] | at[1] << 8);
}

static inline uint32_t bolt_u32(const uint8_t *at)
{
	return bolt_u16(at) | (uint32_t)bolt_u16(at + 2) << 16;
}

static inline uint64_t bolt_u64(const uint8_t *at)
{
	return bolt_u32(at) | (uint64_t)bolt_u32(at + 4) << 32;
}

static inline void bolt_set_u16(uint8_t *at, uint16_t value)
{
	at[0] = (uint8_t)value;
	at[1] = (uint8_t)(value >> 8);
}

static inline void bolt_set_u32(uint8_t *at, uint32_t value)
{
	bolt_set_u16(at, (uint16_t)value);
	bolt_set_u16(at + 2, (uint16_t)(value >> 16));
}

static inline void bolt_set_u64(uint8_t *at, uint64_t value)
{
	bolt_set_u32(at, (uint32_t)value);
	bolt_set_u32(at + 4, (uint32_t)(value >> 32));
}

/* etcd's own numbers in keys and values are big endian. */
static inline uint64_t bolt_big_u64(const uint8_t *at)
{
	return __builtin_bswap64(bolt_u64(at));
}
