#include "snapshot/age/age_decrypt.h"

#include "base/mem.h"
#include "snapshot/age/age_armor.h"
#include "snapshot/age/age_chunk.h"
#include "snapshot/age/age_wrap.h"

#include <stdlib.h>

enum { SLICE = 32 * 1024 };

struct age_decrypt {
	struct sink sink; /* must be first: the callbacks cast it to this struct */
	struct sink *next;
	enum { HEADER, NONCE, PAYLOAD } state;
	struct age_armor armor;
	struct buf unarmored; /* a slice without its armor */
	struct age_identities identities;
	struct buf passphrase;
	struct buf header; /* collected until complete */
	uint8_t file_key[AGE_FILE_KEY];
	struct age_chunks chunks;
	size_t len; /* bytes in `encrypted`, which first collects the nonce */
	uint8_t encrypted[AGE_ENCRYPTED];
	uint8_t plain[AGE_ENCRYPTED];
};

static int hint_other_copy(struct err *err)
{
	return err_hint(err, "fetch the file again, or use another copy of the backup");
}

static int report_truncated(struct err *err, const char *where)
{
	err_set(err, ERR_CORRUPT, "the age file is truncated: it ends %s", where);
	return hint_other_copy(err);
}

/* Unwraps the file key from the complete header, and verifies the header's MAC with it. */
static int read_header(struct age_decrypt *open, struct err *err)
{
	struct age_header header;
	int bad = age_header_parse(buf_str(&open->header), open->header.len, &header, err) ||
		  age_unwrap(&header, &open->identities, &open->passphrase, open->file_key, err) ||
		  age_header_prove(&header, open->file_key, err);

	age_identities_release(&open->identities);
	buf_release(&open->passphrase);
	buf_release(&open->header);
	return bad ? -1 : 0;
}

/* Adds bytes to the header; *taken says how many belong to it. */
static int add_to_header(struct age_decrypt *open, const uint8_t *data, size_t len, size_t *taken,
			 struct err *err)
{
	size_t before = open->header.len, length;
	size_t room = AGE_HEADER_MAX + 1 - before, n = len < room ? len : room;

	buf_add(&open->header, data, n);
	if (age_header_length(buf_str(&open->header), open->header.len, &length, err))
		return -1;
	*taken = n;
	if (!length)
		return 0;
	*taken = length - before;
	open->header.len = length;
	open->state = NONCE;
	return read_header(open, err);
}

static size_t add_to_nonce(struct age_decrypt *open, const uint8_t *data, size_t len)
{
	size_t n = AGE_NONCE - open->len < len ? AGE_NONCE - open->len : len;

	memcpy(open->encrypted + open->len, data, n);
	open->len += n;
	if (open->len == AGE_NONCE) {
		age_chunks_begin(&open->chunks, open->file_key, open->encrypted);
		mem_wipe(open->file_key, sizeof(open->file_key));
		open->state = PAYLOAD;
		open->len = 0;
	}
	return n;
}

/*
 * Explains a failed decryption. If the chunk decrypts with the opposite `last` flag, the chunk is
 * intact, and the file is truncated or has trailing data.
 */
static int report_chunk(struct age_decrypt *open, bool last, struct err *err)
{
	const unsigned long long number = open->chunks.number + 1;
	bool intact =
		!age_chunk_decrypt(&open->chunks, open->encrypted, open->len, !last, open->plain);

	mem_wipe(open->plain, sizeof(open->plain));
	if (intact && last)
		err_set(err, ERR_CORRUPT,
			"the age file is truncated: it ends with chunk %llu, which is not the last",
			number);
	else if (intact)
		err_set(err, ERR_CORRUPT, "the age file has data after its last chunk (chunk %llu)",
			number);
	else
		err_set(err, ERR_CORRUPT,
			"chunk %llu of the age file is damaged (modified, truncated or out of "
			"order)",
			number);
	return hint_other_copy(err);
}

static int decrypt_chunk(struct age_decrypt *open, bool last, struct err *err)
{
	size_t len = open->len - CRYPTO_TAG;

	if (age_chunk_decrypt(&open->chunks, open->encrypted, open->len, last, open->plain))
		return report_chunk(open, last, err);
	open->len = 0;
	return len ? sink_write(open->next, open->plain, len, err) : 0;
}

/* A full chunk waits for the next byte, which shows that it is not the last chunk. */
static int add_to_payload(struct age_decrypt *open, const uint8_t *data, size_t len, size_t *taken,
			  struct err *err)
{
	if (open->len == AGE_ENCRYPTED && decrypt_chunk(open, false, err))
		return -1;
	*taken = AGE_ENCRYPTED - open->len < len ? AGE_ENCRYPTED - open->len : len;
	memcpy(open->encrypted + open->len, data, *taken);
	open->len += *taken;
	return 0;
}

/* Adds bytes of the binary form. */
static int add_bytes(struct age_decrypt *open, const uint8_t *data, size_t len, struct err *err)
{
	for (size_t n = 0; len; data += n, len -= n)
		if (open->state == NONCE)
			n = add_to_nonce(open, data, len);
		else if (open->state == HEADER ? add_to_header(open, data, len, &n, err)
					       : add_to_payload(open, data, len, &n, err))
			return -1;
	return 0;
}

static int open_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct age_decrypt *open = (struct age_decrypt *)sink;
	const uint8_t *in = data;

	while (len) {
		size_t n = len < SLICE ? len : SLICE;
		if (open->armor.state == AGE_ARMOR_NONE)
			return add_bytes(open, in, len, err);
		buf_clear(&open->unarmored);
		if (age_armor_add(&open->armor, in, n, &open->unarmored, err) ||
		    add_bytes(open, (const uint8_t *)buf_str(&open->unarmored), open->unarmored.len,
			      err))
			return -1;
		in += n;
		len -= n;
	}
	return 0;
}

static int open_end(struct sink *sink, struct err *err)
{
	struct age_decrypt *open = (struct age_decrypt *)sink;

	if (age_armor_end(&open->armor, err))
		return -1;
	if (open->state == HEADER)
		return report_truncated(err,
					open->header.len ? "in its header" : "before its header");
	if (open->state == NONCE)
		return report_truncated(err, "after its header");
	const unsigned long long number = open->chunks.number + 1;
	if (open->len < CRYPTO_TAG) {
		err_set(err, ERR_CORRUPT, "the age file is truncated: it ends in chunk %llu",
			number);
		return hint_other_copy(err);
	}
	bool empty = open->len == CRYPTO_TAG && open->chunks.number;
	if (decrypt_chunk(open, true, err))
		return -1;
	if (empty) {
		err_set(err, ERR_CORRUPT, "the last chunk of the age file (chunk %llu) is empty",
			number);
		return err_hint(err,
				"the program that wrote this file does not follow the age format");
	}
	return sink_end(open->next, err);
}

static void open_free(struct sink *sink)
{
	struct age_decrypt *open = (struct age_decrypt *)sink;

	buf_release(&open->unarmored);
	buf_release(&open->passphrase);
	buf_release(&open->header);
	mem_wipe(open, sizeof(*open));
	free(open);
}

struct sink *age_decrypt_new(const struct age_identities *identities, const struct buf *passphrase,
			     struct sink *next, struct err *err)
{
	if (crypto_ready(err))
		return NULL;

	struct age_decrypt *open = mem_zalloc(sizeof(*open));
	open->sink = (struct sink){ open_write, open_end, open_free };
	open->next = next;
	open->unarmored = (struct buf)BUF_INIT(SLICE + 64);
	open->header = (struct buf)BUF_INIT(AGE_HEADER_MAX + 1);
	open->passphrase = (struct buf)BUF_SECRET(SIZE_MAX / 2);
	if (identities)
		open->identities = *identities;
	if (passphrase)
		buf_add(&open->passphrase, passphrase->data, passphrase->len);
	return &open->sink;
}
