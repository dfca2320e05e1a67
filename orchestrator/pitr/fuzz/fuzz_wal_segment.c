/*
 * fuzz_log_piece: the input as a piece of the log, as its entries, and as its name.
 */
#include "pitr/wal_segment.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(buf) struct buf object = BUF_INIT(len), entries = BUF_INIT(1024 * 1024);
	struct log_piece piece = { .cluster_id = 1, .first = 1, .last = 2 };
	const struct unseal_settings keys = { .max = 0 };
	struct err err = ERR_INIT;
	struct wal_entry entry;
	char hash[SHA256_TEXT];

	if (len)
		buf_add(&object, data, len);
	log_piece_open(&object, &piece, NULL, &keys, &entries, hash, &err);
	for (size_t offset = 0; log_entry_next(&object, &offset, &entry);)
		log_entry_hash(&entry, hash);
	if (log_piece_parse_name(buf_str(&object), &piece) && piece.first > piece.last)
		abort();
	return 0;
}
