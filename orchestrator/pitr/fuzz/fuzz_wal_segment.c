/*
 * fuzz_wal_segment: the input as a segment of the WAL, as its entries, and as its name.
 */
#include "pitr/wal_segment.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(buf) struct buf object = BUF_INIT(len), entries = BUF_INIT(1024 * 1024);
	struct wal_segment segment = { .cluster_id = 1, .first = 1, .last = 2 };
	const struct decoder_settings keys = { .max = 0 };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	char hash[SHA256_TEXT];

	if (len)
		buf_add(&object, data, len);
	wal_segment_open(&object, &segment, NULL, &keys, &entries, hash, &err);
	for (size_t offset = 0; log_entry_next(&object, &offset, &entry);)
		log_entry_hash(&entry, hash);
	if (wal_segment_parse_name(buf_str(&object), &segment) && segment.first > segment.last)
		abort();
	return 0;
}
