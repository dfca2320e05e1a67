/*
 * fuzz_wal: the input as a WAL file, as one request, and as a stored object.  No fuzzer finds a
 * checksum, so it is also cut into records (a byte of type, a byte of length), which get theirs.
 */
#include "base/crc32c.h"
#include "etcd/proto.h"
#include "wal/applier.h"
#include "wal/joined.h"
#include "wal/lease_clock.h"
#include "wal/record.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* A node with one file, and its `ls` and `dd`. */
static int run(struct node *node, const char *const args[], const struct node_input *input,
	       uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	const struct buf *file = node->impl;

	(void)input, (void)deadline, (void)errs, (void)err;
	*status = 0;
	if (!strcmp(args[0], "ls"))
		return buf_adds(out, "0000000000000000-0000000000000000.wal\n");
	if (!strcmp(args[0], "sh")) /* wal_rest */
		return buf_adds(out, "0\n");
	const size_t skip = strtoull(args[4] + strlen("skip="), NULL, 10);
	const size_t count = strtoull(args[5] + strlen("count="), NULL, 10);
	return buf_add(out, buf_str(file) + skip,
		       count < file->len - skip ? count : file->len - skip);
}

static void add_record(struct buf *file, uint32_t *crc, unsigned type, const void *data, size_t len)
{
	scoped(buf) struct buf record = BUF_INIT(512);

	proto_add_varint(&record, 1, type);
	proto_add_varint(&record, 2, *crc = crc32c(*crc, data, len));
	proto_add_bytes(&record, 3, data, len);
	const uint8_t pad = -record.len % 8;
	buf_add(file,
		(uint8_t[8]){ (uint8_t)record.len,
			      (uint8_t)(record.len >> 8), [7] = pad ? 0x80 | pad : 0 },
		8);
	buf_add(file, record.data, record.len);
	buf_add(file, (uint8_t[8]){ 0 }, pad);
}

static void read_file(struct buf *file, struct wal_applier *applier, struct lease_clock *clock)
{
	static const struct node_ops ops = { .run = run };
	struct node node = { .name = "node", .ops = &ops, .impl = file };
	scoped(wal_joined) struct wal_joined *wal = wal_joined_new(1);
	struct err err = ERR_INIT;
	struct wal_reader *reader = wal_reader_open(&node, "/wal", &err);
	struct wal_entry entry;

	if (reader)
		wal_joined_add_member(wal, reader, 0, 0);
	wal_joined_choose(wal, 0);
	for (uint64_t last = 0; wal_joined_next(wal, &entry, &err) == 1; last = entry.index) {
		if (last && entry.index != last + 1)
			abort();
		lease_clock_read(clock, &entry);
		wal_applier_apply(applier, &entry, NULL, NULL);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(wal_applier) struct wal_applier *applier = wal_applier_estimating();
	scoped(buf) struct buf file = BUF_INIT(INT32_MAX);
	const struct wal_entry request = { .data = data, .len = len };
	struct lease_clock clock = { .prefix = "/registry" };
	uint32_t crc = 0;

	object_marks_of((struct bolt_slice){ data, len });
	lease_clock_read(&clock, &request);
	wal_applier_apply(applier, &request, NULL, NULL);
	buf_add(&file, data, len);
	read_file(&file, applier, &clock);

	buf_clear(&file);
	add_record(&file, &crc, WAL_CRC, "", 0);
	add_record(&file, &crc, WAL_METADATA, "\x08\x01\x10\x01", 4);
	for (size_t at = 0; at + 2 <= len && data[at + 1] <= len - at - 2; at += 2 + data[at + 1])
		add_record(&file, &crc, data[at], data + at + 2, data[at + 1]);
	read_file(&file, applier, &clock);
	return 0;
}
