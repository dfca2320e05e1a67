#include "snapshot/age/age_encrypt.h"

#include "base/digest.h"
#include "base/mem.h"
#include "snapshot/age/age_chunk.h"
#include "snapshot/age/age_wrap.h"

#include <stdlib.h>

struct age_encrypt {
	struct sink sink; /* must be first: the callbacks cast it to this struct */
	struct sink *next;
	struct age_chunks chunks;
	struct buf head; /* header and nonce, until they are sent */
	size_t len;      /* bytes in `plain` */
	uint8_t plain[AGE_CHUNK];
	uint8_t encrypted[AGE_ENCRYPTED];
};

static int send_head(struct age_encrypt *encrypt, struct err *err)
{
	if (encrypt->head.len &&
	    sink_write(encrypt->next, encrypt->head.data, encrypt->head.len, err))
		return -1;
	buf_release(&encrypt->head);
	return 0;
}

static int send_chunk(struct age_encrypt *encrypt, bool last, struct err *err)
{
	age_chunk_encrypt(&encrypt->chunks, encrypt->plain, encrypt->len, last, encrypt->encrypted);
	size_t len = encrypt->len + CRYPTO_TAG;
	encrypt->len = 0;
	return sink_write(encrypt->next, encrypt->encrypted, len, err);
}

/* A full chunk waits for the next byte, which shows that it is not the last chunk. */
static int encrypt_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct age_encrypt *encrypt = (struct age_encrypt *)sink;
	const uint8_t *in = data;

	if (send_head(encrypt, err))
		return -1;
	while (len) {
		if (encrypt->len == AGE_CHUNK && send_chunk(encrypt, false, err))
			return -1;
		size_t n = AGE_CHUNK - encrypt->len < len ? AGE_CHUNK - encrypt->len : len;
		memcpy(encrypt->plain + encrypt->len, in, n);
		encrypt->len += n;
		in += n;
		len -= n;
	}
	return 0;
}

static int encrypt_end(struct sink *sink, struct err *err)
{
	struct age_encrypt *encrypt = (struct age_encrypt *)sink;

	if (send_head(encrypt, err) || send_chunk(encrypt, true, err))
		return -1;
	return sink_end(encrypt->next, err);
}

static int add_stanzas(const struct age_recipients *recipients, const struct buf *passphrase,
		       const uint8_t file_key[AGE_FILE_KEY], struct buf *head, struct err *err)
{
	if (passphrase)
		return age_wrap_scrypt(passphrase, AGE_WORK, file_key, head, err);
	for (size_t i = 0; i < recipients->count; i++)
		if (age_wrap_x25519(recipients->items[i], file_key, head, err))
			return err_in(err, "recipient %zu", i + 1);
	return 0;
}

static void encrypt_free(struct sink *sink)
{
	struct age_encrypt *encrypt = (struct age_encrypt *)sink;

	buf_release(&encrypt->head);
	mem_wipe(encrypt, sizeof(*encrypt));
	free(encrypt);
}

static struct sink *encrypt_new(const struct age_recipients *recipients,
				const struct buf *passphrase, struct sink *next, struct err *err)
{
	uint8_t file_key[AGE_FILE_KEY], nonce[AGE_NONCE];

	if (crypto_ready(err))
		return NULL;
	struct age_encrypt *encrypt = mem_zalloc(sizeof(*encrypt));
	struct buf *head = &encrypt->head;
	encrypt->sink = (struct sink){ encrypt_write, encrypt_end, encrypt_free };
	encrypt->next = next;
	*head = (struct buf)BUF_INIT(AGE_HEADER_MAX + AGE_NONCE);
	random_bytes(file_key, sizeof(file_key));
	random_bytes(nonce, sizeof(nonce));
	age_chunks_begin(&encrypt->chunks, file_key, nonce);
	int failed =
		age_header_begin(head) || add_stanzas(recipients, passphrase, file_key, head, err);
	if (!failed && (age_header_end(head, file_key) || buf_add(head, nonce, sizeof(nonce))))
		failed = err_set(err, ERR_CONFIG, "too many recipients for an age file");
	mem_wipe(file_key, sizeof(file_key));
	if (!failed)
		return &encrypt->sink;
	encrypt_free(&encrypt->sink);
	return NULL;
}

struct sink *age_encrypt_new(const struct age_recipients *recipients, struct sink *next,
			     struct err *err)
{
	if (!recipients->count) {
		err_set(err, ERR_CONFIG, "no recipient to encrypt for");
		err_hint(err, "specify at least one age1... key; age-keygen creates one");
		return NULL;
	}
	return encrypt_new(recipients, NULL, next, err);
}

struct sink *age_encrypt_new_passphrase(const struct buf *passphrase, struct sink *next,
					struct err *err)
{
	if (!passphrase->len) {
		err_set(err, ERR_CONFIG, "the passphrase is empty");
		return NULL;
	}
	return encrypt_new(NULL, passphrase, next, err);
}
