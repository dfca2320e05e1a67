#include "wal/record.h"

#include "base/crc32c.h"
#include "wal/request.h"

enum { HEAD = 8, RECORDS_BEFORE_IDS = 8 };

enum wal_frame wal_record_read(const void *data, size_t len, uint32_t *crc, struct wal_record *out)
{
	const uint8_t *at = data;
	struct wal_fields record, body;

	*out = (struct wal_record){ .size = HEAD };
	if (len < HEAD)
		return WAL_SHORT;
	const uint64_t head = bolt_u64(at), size = head & (UINT64_MAX >> 8), pad = -size % 8;
	if (!head)
		return WAL_END;
	if (!size || size > WAL_RECORD_MAX || head >> 56 != (pad ? 0x80 | pad : 0))
		return WAL_BAD;
	out->size += size + pad;
	if (len < out->size)
		return WAL_SHORT;
	if (!wal_fields_read((struct bolt_slice){ at + HEAD, size }, &record))
		return WAL_BAD;

	const struct bolt_slice bytes = record.bytes[3];
	out->type = record.number[1];
	out->crc = (uint32_t)record.number[2];
	const uint32_t sum = out->type == WAL_CRC && !*crc ? (uint32_t)record.number[2]
							   : crc32c(*crc, bytes.data, bytes.len);
	if (sum != record.number[2] || out->type < WAL_METADATA || out->type > WAL_SNAPSHOT ||
	    (out->type == WAL_CRC && bytes.len) || !wal_fields_read(bytes, &body))
		return WAL_BAD;
	memcpy(out->numbers, body.number, sizeof(out->numbers));
	out->data = body.bytes[4].data;
	out->len = body.bytes[4].len;
	*crc = sum;
	return WAL_INTACT;
}

int wal_read_ids(const void *data, size_t len, uint64_t *member_id, uint64_t *cluster_id,
		 struct err *err)
{
	const uint8_t *at = data;
	struct wal_record record;
	uint32_t crc = 0;

	for (int i = 0;
	     i < RECORDS_BEFORE_IDS && wal_record_read(at, len, &crc, &record) == WAL_INTACT; i++) {
		if (record.type == WAL_METADATA && record.numbers[1] && record.numbers[2]) {
			*member_id = record.numbers[1];
			*cluster_id = record.numbers[2];
			return 0;
		}
		at += record.size;
		len -= record.size;
	}
	return err_set(err, ERR_CORRUPT, "not an etcd WAL: no member and cluster ids at its start");
}
