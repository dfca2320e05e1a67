/*
 * make_wal: writes WAL files, requests and Kubernetes objects as etcd and the API server would.
 * What the functions return lives until made_end().
 */
#pragma once

#include "base/crc32c.h"
#include "base/file.h"
#include "base/test/check.h"
#include "db/test/make_db.h"
#include "wal/directory.h"
#include "wal/joined.h"
#include "wal/record.h"
#include "wal/request.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CLUSTER = 0xc1 };

static struct arena *made_arena;
static const char *made_root;

static inline struct arena *made(void)
{
	return made_arena ? made_arena : (made_arena = arena_new());
}

__attribute__((destructor)) static void made_end(void)
{
	if (made_root)
		file_remove_tree(made_root);
	arena_free(made_arena);
}

static inline struct bolt_slice text(const char *string)
{
	return (struct bolt_slice){ (const uint8_t *)string, strlen(string) };
}

static inline struct bolt_slice join(const struct bolt_slice parts[], size_t count)
{
	size_t len = 0;

	for (size_t i = 0; i < count; i++)
		len += parts[i].len;
	uint8_t *all = arena_alloc(made(), len + 1), *at = all;
	for (size_t i = 0; i < count; at += parts[i++].len)
		if (parts[i].len)
			memcpy(at, parts[i].data, parts[i].len);
	return (struct bolt_slice){ all, len };
}

#define JOIN(...)                                  \
	join((struct bolt_slice[]){ __VA_ARGS__ }, \
	     sizeof((struct bolt_slice[]){ __VA_ARGS__ }) / sizeof(struct bolt_slice))

static inline struct bolt_slice bytes(unsigned field, struct bolt_slice value)
{
	scoped(buf) struct buf out = BUF_INIT(WAL_RECORD_MAX);

	proto_add_bytes(&out, field, value.data, value.len);
	return JOIN({ (uint8_t *)out.data, out.len });
}

static inline struct bolt_slice number(unsigned field, uint64_t value)
{
	scoped(buf) struct buf out = BUF_INIT(32);

	proto_add_varint(&out, field, value);
	return JOIN({ (uint8_t *)out.data, out.len });
}

static inline struct bolt_slice put(const char *key, struct bolt_slice value)
{
	return bytes(WAL_PUT, JOIN(bytes(1, text(key)), bytes(2, value)));
}

static inline struct bolt_slice del(const char *key)
{
	return bytes(WAL_DELETE, bytes(1, text(key)));
}

/* A put or delete as Kubernetes sends it: only if the key has that revision. */
static inline struct bolt_slice if_at(const char *key, uint64_t revision, struct bolt_slice request)
{
	const struct wal_request r =
		wal_request_of(&(struct wal_entry){ .data = request.data, .len = request.len });

	return bytes(WAL_TXN,
		     JOIN(bytes(1, JOIN(number(2, 2), bytes(3, text(key)), number(6, revision))),
			  bytes(2, bytes(r.kind - 2, r.body))));
}

static inline struct bolt_slice envelope(struct bolt_slice object)
{
	return JOIN({ (const uint8_t *)"k8s", 4 }, bytes(2, object));
}

static inline struct bolt_slice renewal(const char *key, uint64_t seconds)
{
	return put(key, envelope(bytes(2, bytes(4, number(1, seconds)))));
}

struct made_wal {
	const char *directory, *path; /* path: of the newest file */
	uint64_t member, cluster, seq, last;
	uint32_t crc;
	size_t size;
};

/* Like etcd, it leaves zeros after the last record. */
static inline void made_record(struct made_wal *wal, unsigned type, struct bolt_slice data)
{
	static const uint8_t zeros[256];
	scoped(fd) int fd = open(wal->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	uint8_t head[8];

	wal->crc = crc32c(wal->crc, data.data, data.len);
	const struct bolt_slice record = JOIN(number(1, type), number(2, wal->crc), bytes(3, data));
	const uint64_t pad = -record.len % 8;
	bolt_put(head, 8, record.len | (pad ? (0x80 | pad) << 56 : 0));
	const struct bolt_slice frame = JOIN({ head, 8 }, record, { zeros, sizeof(zeros) });
	CHECK_INT(pwrite(fd, frame.data, frame.len, (off_t)wal->size), frame.len);
	wal->size += 8 + record.len + pad;
}

static inline void made_next_file(struct made_wal *wal)
{
	char name[WAL_FILE_NAME];

	if (wal->path)
		CHECK_INT(truncate(wal->path, (off_t)wal->size), 0);
	wal_file_name((struct wal_file){ wal->seq, wal->seq ? wal->last + 1 : 0 }, name);
	wal->seq++;
	wal->path = arena_printf(made(), "%s/%s", wal->directory, name);
	wal->size = 0;
	made_record(wal, WAL_CRC, text(""));
	made_record(wal, WAL_METADATA, JOIN(number(1, wal->member), number(2, wal->cluster)));
}

static inline struct made_wal made_new(uint64_t member, uint64_t cluster)
{
	if (!made_root)
		made_root = mkdtemp(arena_strdup(made(), "/tmp/test_wal.XXXXXX"));
	struct made_wal wal = { .directory = mkdtemp(arena_printf(made(), "%s/XXXXXX", made_root)),
				.member = member,
				.cluster = cluster };

	made_next_file(&wal);
	return wal;
}

static inline void made_entry(struct made_wal *wal, uint64_t term, struct bolt_slice request)
{
	made_record(wal, WAL_ENTRY,
		    JOIN(number(2, term), number(3, ++wal->last), bytes(4, request)));
}

/* Each puts the key "kINDEX". */
static inline void made_entries(struct made_wal *wal, uint64_t term, uint64_t first, uint64_t last)
{
	for (wal->last = first - 1; wal->last < last;)
		made_entry(wal, term,
			   put(arena_printf(made(), "k%d", (int)wal->last + 1), text("v")));
}

static inline void made_commit(struct made_wal *wal, uint64_t index)
{
	made_record(wal, WAL_STATE, JOIN(number(1, 1), number(2, UINT64_MAX), number(3, index)));
}

static inline void made_committed(struct made_wal *wal, uint64_t term, uint64_t first,
				  uint64_t last)
{
	made_entries(wal, term, first, last);
	made_commit(wal, last);
}

static inline void made_snapshot(struct made_wal *wal, uint64_t index, uint64_t term)
{
	made_record(wal, WAL_SNAPSHOT, JOIN(number(1, index), number(2, term)));
}

static inline void flip_bit(const char *path, size_t offset, int bit)
{
	scoped(fd) int fd = open(path, O_RDWR | O_CLOEXEC);
	uint8_t byte = 0;

	CHECK_INT(pread(fd, &byte, 1, (off_t)offset), 1);
	byte ^= (uint8_t)(1 << bit);
	CHECK_INT(pwrite(fd, &byte, 1, (off_t)offset), 1);
}

static inline struct wal_reader *made_open(const struct made_wal *wal)
{
	struct err err = ERR_INIT;
	struct wal_reader *reader = wal_reader_open(NULL, wal->directory, &err);

	if (!reader)
		abort();
	return reader;
}

/* A snapshot at entry `index` of that term, whose only key was put at revision 10. */
struct made_base {
	struct bolt_map map;
	struct etcd_db db;
	struct etcd_db_info info;
};

static inline void base_make(struct made_base *out, uint64_t index, uint64_t term, const char *key)
{
	uint8_t numbers[2][8] = { { [6] = (uint8_t)(index >> 8), (uint8_t)index },
				  { [7] = (uint8_t)term } };
	const struct db_bucket meta = { "meta",
					{ { "consistent_index", 16, numbers[0], 8, 0 },
					  { "term", 4, numbers[1], 8, 0 } },
					2 };
	struct bolt_file file =
		make_db(&(struct db_want){ .changes = &(struct db_change){ 10, 0, key, "v" },
					   .change_count = 1,
					   .buckets = &meta,
					   .bucket_count = 1 });
	struct err err = ERR_INIT;

	*out = (struct made_base){ 0 };
	CHECK(!bolt_map_of(JOIN({ file.data, file.size }).data, file.size, &out->map, &err) &&
	      !etcd_db_read(&out->map, &out->db, &out->info, &err));
	free(file.data);
}

static inline void made_base_scoped(struct made_base *base)
{
	etcd_db_release(&base->db);
}
