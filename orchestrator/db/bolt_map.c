#include "db/bolt_map.h"

#include "base/linux.h"
#include "base/mapped_file.h"
#include "base/memory_room.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ALWAYS_FITS = 16 * 1024 * 1024, ASK_MAX = 128 * 1024 /* Linux reads no more at a call */ };

static int read_metas(struct bolt_map *map, struct err *err)
{
	const struct bolt_meta *meta = bolt_metas_read(map->data, map->given, map->metas);

	if (!meta)
		return err_set(err, ERR_CORRUPT,
			       "not an etcd database: it has no valid meta page (page 0: %s; page "
			       "1: %s)",
			       map->metas[0].bad, map->metas[1].bad);
	map->meta = meta;
	map->page_size = meta->page_size;
	if (meta->pages > map->given / meta->page_size)
		return err_set(err, ERR_CORRUPT,
			       "the database should have %llu pages of %llu bytes, but has only "
			       "%llu bytes",
			       (unsigned long long)meta->pages, (unsigned long long)meta->page_size,
			       (unsigned long long)map->given);
	map->size = meta->pages * meta->page_size;
	return 0;
}

int bolt_map_of(const void *data, uint64_t size, struct bolt_map *out, struct err *err)
{
	*out = (struct bolt_map){ .data = data, .given = size };
	if (!read_metas(out, err))
		return 0;
	*out = (struct bolt_map){ 0 };
	return -1;
}

int bolt_map_open(int fd, uint64_t size, struct bolt_map *out, struct err *err)
{
	struct stat st;
	const void *data;

	*out = (struct bolt_map){ 0 };
	if (fstat(fd, &st))
		return err_errno(err, ERR_FILE, "cannot read the database");
	if (!size)
		return err_set(err, ERR_CORRUPT, "the database is empty");
	if (st.st_size < 0 || (uint64_t)st.st_size < size || size > SIZE_MAX)
		return err_set(err, ERR_CORRUPT, "the database has %lld bytes, expected %llu",
			       (long long)st.st_size, (unsigned long long)size);
	data = mapped_file_open(fd, (size_t)size);
	if (!data)
		return err_errno(err, ERR_FILE, "cannot map the database");
	*out = (struct bolt_map){ .data = data, .given = size, .mapped = true };
	out->too_large = size > ALWAYS_FITS && size > memory_room("");
	/* Only for speed.  What the kernel reads around a page would be dropped before its turn. */
	madvise((void *)(uintptr_t)data, (size_t)size,
		out->too_large ? MADV_RANDOM : MADV_WILLNEED);
	if (read_metas(out, err)) {
		bolt_map_release(out);
		return -1;
	}
	return 0;
}

int bolt_map_hold(int fd, uint64_t size, struct bolt_map *out, struct err *err)
{
	long pages = sysconf(_SC_PHYS_PAGES), page = sysconf(_SC_PAGESIZE);

	if (bolt_map_open(fd, size, out, err))
		return -1;
	if (pages <= 0 || size / (uint64_t)page > (uint64_t)pages / 2 || out->too_large)
		return 0;
	out->held = true;
	/* kernels before 5.14 refuse this, and map each page when it is read */
	madvise((void *)(uintptr_t)out->data, (size_t)size, MADV_POPULATE_READ);
	return 0;
}

void bolt_map_ask(const struct bolt_map *map, uint64_t id, uint64_t pages)
{
	if (!map->too_large || id >= map->meta->pages || pages > map->meta->pages - id)
		return;
	uint64_t at = id * map->page_size, end = at + pages * map->page_size;
	for (at -= at % (uint64_t)sysconf(_SC_PAGESIZE); at < end; at += ASK_MAX)
		madvise((void *)(uintptr_t)(map->data + at),
			(size_t)(end - at < ASK_MAX ? end - at : ASK_MAX), MADV_WILLNEED);
}

void bolt_map_forget(const struct bolt_map *map)
{
	if (map->mapped && !map->held)
		madvise((void *)(uintptr_t)map->data, (size_t)map->given, MADV_DONTNEED);
}

void bolt_map_release(struct bolt_map *map)
{
	if (map->mapped)
		mapped_file_close(map->data, (size_t)map->given);
	*map = (struct bolt_map){ 0 };
}

/* Copies the page to *out, if its elements fit into it. */
static int accept_page(const struct bolt_page *page, struct bolt_page *out, struct err *err)
{
	if ((uint64_t)page->count * BOLT_ELEMENT > page->len - BOLT_HEADER)
		return err_set(err, ERR_CORRUPT, "page %llu (byte %llu) has too many elements: %u",
			       (unsigned long long)page->id, (unsigned long long)page->offset,
			       page->count);
	*out = *page;
	return 0;
}

int bolt_page_get(const struct bolt_map *map, uint64_t id, struct bolt_page *out, struct err *err)
{
	struct bolt_page page = { .id = id };
	uint64_t pages = map->meta->pages;

	if (id < 2 || id >= pages)
		return err_set(err, ERR_CORRUPT, "page %llu does not exist",
			       (unsigned long long)id);
	page.offset = id * map->page_size;
	page.data = map->data + page.offset;
	const uint64_t stored_id = bolt_u64(page.data);
	const unsigned flags = bolt_u16(page.data + 8);
	page.count = bolt_u16(page.data + 10);
	page.pages = 1 + (uint64_t)bolt_u32(page.data + 12);
	if (stored_id != id)
		return err_set(err, ERR_CORRUPT, "page %llu (byte %llu) says it is page %llu",
			       (unsigned long long)id, (unsigned long long)page.offset,
			       (unsigned long long)stored_id);
	if (flags != BOLT_FLAG_BRANCH && flags != BOLT_FLAG_LEAF)
		return err_set(err, ERR_CORRUPT,
			       "page %llu (byte %llu) is neither branch nor leaf: flags 0x%x",
			       (unsigned long long)id, (unsigned long long)page.offset, flags);
	if (page.pages > pages - id)
		return err_set(
			err, ERR_CORRUPT,
			"page %llu (byte %llu) spans %llu pages, past the end of the database",
			(unsigned long long)id, (unsigned long long)page.offset,
			(unsigned long long)page.pages);
	page.branch = flags == BOLT_FLAG_BRANCH;
	page.len = page.pages * map->page_size;
	return accept_page(&page, out, err);
}

int bolt_page_inline(const struct bolt_map *map, struct bolt_slice value, struct bolt_page *out,
		     struct err *err)
{
	struct bolt_page page = { 0 };

	if (value.len < BOLT_BUCKET + BOLT_HEADER)
		return err_set(err, ERR_CORRUPT, "an inline bucket of %zu bytes is too short",
			       value.len);
	page.data = value.data + BOLT_BUCKET;
	page.len = value.len - BOLT_BUCKET;
	page.offset = (uint64_t)(page.data - map->data);
	page.count = bolt_u16(page.data + 10);
	if (bolt_u16(page.data + 8) != BOLT_FLAG_LEAF)
		return err_set(err, ERR_CORRUPT,
			       "an inline bucket (byte %llu) is not a leaf: flags 0x%x",
			       (unsigned long long)page.offset, bolt_u16(page.data + 8));
	return accept_page(&page, out, err);
}

/* `room`: the bytes from the element to the end of its page. */
static bool read_element(const uint8_t *e, bool branch, uint64_t room, struct bolt_element *out)
{
	const uint8_t *sizes = branch ? e : e + 4;
	uint64_t pos = bolt_u32(sizes), ksize = bolt_u32(sizes + 4);
	uint64_t vsize = branch ? 0 : bolt_u32(sizes + 8);

	/* each is less than 2^32: the sum cannot wrap */
	if (pos + ksize + vsize > room)
		return false;
	if (branch) {
		out->child = bolt_u64(e + 8);
	} else {
		out->flags = bolt_u32(e);
		out->value = (struct bolt_slice){ e + pos + ksize, (size_t)vsize };
	}
	out->key = (struct bolt_slice){ e + pos, (size_t)ksize };
	out->start = pos;
	out->stop = pos + ksize + vsize;
	return true;
}

bool bolt_element_get(const struct bolt_map *map, const struct bolt_page *page, unsigned i,
		      struct bolt_element *out)
{
	uint64_t base = BOLT_HEADER + (uint64_t)i * BOLT_ELEMENT;
	const uint8_t *e = page->data + base;

	*out = (struct bolt_element){ .at = (uint64_t)(e - map->data) };
	if (!read_element(e, page->branch, page->len - base, out))
		return false;
	out->start += base;
	out->stop += base;
	return out->start >= BOLT_HEADER + (uint64_t)page->count * BOLT_ELEMENT;
}

bool bolt_element_at(const struct bolt_map *map, uint64_t at, struct bolt_element *out)
{
	*out = (struct bolt_element){ .at = at };
	return at < map->size && map->size - at >= BOLT_ELEMENT &&
	       read_element(map->data + at, false, map->size - at, out);
}

int bolt_compare(struct bolt_slice a, struct bolt_slice b)
{
	size_t n = a.len < b.len ? a.len : b.len;
	int order = n ? memcmp(a.data, b.data, n) : 0;

	return order ? order : (a.len > b.len) - (a.len < b.len);
}
