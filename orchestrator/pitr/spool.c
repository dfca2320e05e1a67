/* The file is a row of blocks: a size_t, and so many bytes of encrypted entries, with their tag. */
#include "pitr/spool.h"

#include "base/crypto.h"
#include "base/digest.h"
#include "base/log.h"
#include "snapshot/memory_file.h"

#include <stdlib.h>
#include <unistd.h>

enum { BLOCK = 4 * 1024 * 1024, BLOCK_MAX = 2 * BLOCK + WAL_RECORD_MAX };

struct wal_spool {
	struct buf block; /* each entry is a struct wal_entry and its data */
	struct memory_file file;
	uint8_t key[CRYPTO_KEY];
	/* Room for an encrypted block.  Resizing it for each one would fragment the heap. */
	uint8_t *sealed;
	bool gave_up;
	uint64_t file_at; /* of the next block to read */
	size_t block_at;
};

struct wal_spool *wal_spool_new(void)
{
	struct wal_spool *s = mem_alloc(sizeof(*s));

	*s = (struct wal_spool){ .block = BUF_SECRET(BLOCK_MAX), .file.fd = -1 };
	random_bytes(s->key, sizeof(s->key));
	return s;
}

void wal_spool_scoped(struct wal_spool **spool)
{
	struct wal_spool *s = *spool;

	if (!s)
		return;
	*spool = NULL;
	buf_release(&s->block);
	memory_file_release(&s->file);
	mem_wipe(s->key, sizeof(s->key));
	free(s->sealed);
	free(s);
}

static void write_block(struct wal_spool *s)
{
	const size_t len = s->block.len;
	uint8_t nonce[CRYPTO_NONCE] = { 0 };
	struct err err = ERR_INIT;

	s->gave_up = s->file.fd < 0 &&
		     (crypto_ready(&err) || memory_file_open_on_disk(&s->file, UINT64_MAX, &err));
	if (!s->gave_up) {
		memcpy(nonce, &s->file.size, sizeof(s->file.size));
		s->sealed = mem_grow(s->sealed, s->block.room + CRYPTO_TAG);
		crypto_encrypt(s->key, nonce, (struct crypto_aad){ 0 }, s->block.data, len,
			       s->sealed);
		s->gave_up = sink_write(&s->file.sink, &len, sizeof(len), &err) ||
			     sink_write(&s->file.sink, s->sealed, len + CRYPTO_TAG, &err);
	}
	s->block.len = 0;
	if (!s->gave_up)
		return;
	log_at(1, "the WAL will be read a second time: %s", err.text);
	memory_file_release(&s->file); /* a full disk gets its room back */
}

void wal_spool_add(struct wal_spool *s, const struct wal_entry *entry)
{
	if (s->gave_up)
		return;
	s->gave_up = buf_add(&s->block, entry, sizeof(*entry)) ||
		     buf_add(&s->block, entry->data, entry->len);
	if (!s->gave_up && s->block.len >= BLOCK)
		write_block(s);
}

bool wal_spool_end(struct wal_spool *s)
{
	if (!s->gave_up && s->file.fd >= 0 && s->block.len)
		write_block(s);
	return !s->gave_up;
}

/* Both buffers have held each block before, so they have room. */
static int read_block(struct wal_spool *s, struct err *err)
{
	uint8_t nonce[CRYPTO_NONCE] = { 0 };
	size_t len = 0;

	memcpy(nonce, &s->file_at, sizeof(s->file_at));
	if (pread(s->file.fd, &len, sizeof(len), (off_t)s->file_at) == sizeof(len) &&
	    len < s->block.room) {
		const size_t size = len + CRYPTO_TAG;
		if (pread(s->file.fd, s->sealed, size, (off_t)(s->file_at + sizeof(len))) ==
			    (ssize_t)size &&
		    !crypto_decrypt(s->key, nonce, (struct crypto_aad){ 0 }, s->sealed, size,
				    (uint8_t *)s->block.data)) {
			s->file_at += sizeof(len) + size;
			s->block.len = len;
			s->block_at = 0;
			return 0;
		}
	}
	err_set(err, ERR_FILE, "cannot read the WAL back from a temporary file in %s", s->file.dir);
	return err_hint(err, "set TMPDIR to another disk, and try again");
}

int wal_spool_next(struct wal_spool *s, struct wal_entry *out, struct err *err)
{
	if (s->block_at == s->block.len && s->file_at == s->file.size)
		return 0;
	if (s->block_at == s->block.len && read_block(s, err))
		return -1;
	memcpy(out, s->block.data + s->block_at, sizeof(*out));
	out->data = (const uint8_t *)s->block.data + s->block_at + sizeof(*out);
	s->block_at += sizeof(*out) + out->len;
	return 1;
}
