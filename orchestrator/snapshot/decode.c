/*
 * Each layer buffers its first bytes to detect the format, then creates a decoder that writes to
 * the next layer.
 */
#include "snapshot/decode.h"

#include "base/mem.h"
#include "snapshot/age/age_decrypt.h"
#include "snapshot/compress.h"

#include <stdlib.h>

enum { LAYERS_MAX = 4 };

#define AGE_BINARY "age-encryption.org/"
#define AGE_ARMOR "-----BEGIN AGE ENCRYPTED FILE-----"

struct layer {
	struct sink sink;
	struct decoder *owner;
	char head[LAYER_HEAD];
	size_t held;
	struct sink *to; /* this layer's decoder; NULL until the format is detected */
	bool plain;      /* nothing to decode: `to` is the caller's sink, so do not free it */
};

struct decoder {
	struct decoder_settings settings;
	struct sink *next;
	struct layer layers[LAYERS_MAX + 1];
	const char *compression, *encryption;
};

static bool has_prefix(const char *head, size_t len, const char *with)
{
	return len >= strlen(with) && memcmp(head, with, strlen(with)) == 0;
}

/* pzstd starts with a skippable frame: magic 0x184D2A50 to 5F (RFC 8878, 3.1.2). */
static bool is_zstd(const char *head, size_t len)
{
	return has_prefix(head, len, "\x28\xb5\x2f\xfd") ||
	       (len >= 4 && (head[0] & 0xf0) == 0x50 && has_prefix(head + 1, 3, "\x2a\x4d\x18"));
}

enum layer_kind layer_kind(const char *head, size_t len)
{
	size_t blank = 0;

	while (blank < len && memchr(" \t\r\n", head[blank], 4))
		blank++;
	if (has_prefix(head, len, AGE_BINARY) || has_prefix(head + blank, len - blank, AGE_ARMOR))
		return LAYER_AGE;
	if (is_zstd(head, len))
		return LAYER_ZSTD;
	return has_prefix(head, len, "\x1f\x8b\x08") ? LAYER_GZIP : LAYER_PLAIN;
}

/* Returns this layer's decoder, or the caller's sink if there is nothing to decode. */
static struct sink *make_stage(struct layer *layer, struct err *err)
{
	struct decoder *owner = layer->owner;
	const struct decoder_settings *s = &owner->settings;
	struct layer *after = layer + 1;
	enum layer_kind kind = layer_kind(layer->head, layer->held);
	bool zstd = kind == LAYER_ZSTD;

	layer->plain = kind == LAYER_PLAIN;
	if (layer->plain)
		return owner->next;
	if (after == owner->layers + LAYERS_MAX) {
		err_set(err, ERR_CORRUPT, "the file is compressed or encrypted more than %d times",
			LAYERS_MAX - 1);
		return NULL;
	}
	if (kind != LAYER_AGE) {
		owner->compression = zstd ? "zstd" : "gzip";
		return (zstd ? zstd_decompress : gzip_decompress)(s->max, &after->sink);
	}
	if ((!s->identities || !s->identities->count) && (!s->passphrase || !s->passphrase->len)) {
		err_set(err, ERR_CONFIG, "the file is encrypted with age, and no key was given");
		err_hint(err, "specify the key with --identity FILE or --passphrase-file FILE");
		return NULL;
	}
	owner->encryption = "age";
	return age_decrypt_new(s->identities, s->passphrase, &after->sink, err);
}

/* Called when `head` is full or the input has ended. */
static int begin_layer(struct layer *layer, struct err *err)
{
	layer->to = make_stage(layer, err);
	if (!layer->to)
		return -1;
	return layer->held ? sink_write(layer->to, layer->head, layer->held, err) : 0;
}

static int layer_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct layer *layer = (struct layer *)sink;

	if (!layer->to) {
		size_t room = LAYER_HEAD - layer->held, now = len < room ? len : room;
		memcpy(layer->head + layer->held, data, now);
		layer->held += now;
		data = (const char *)data + now;
		len -= now;
		if (layer->held < LAYER_HEAD)
			return 0;
		if (begin_layer(layer, err))
			return -1;
	}
	return len ? sink_write(layer->to, data, len, err) : 0;
}

static int layer_end(struct sink *sink, struct err *err)
{
	struct layer *layer = (struct layer *)sink;

	if (!layer->to && begin_layer(layer, err))
		return -1;
	return sink_end(layer->to, err);
}

struct decoder *decoder_new(const struct decoder_settings *settings, struct sink *next)
{
	struct decoder *u = mem_zalloc(sizeof(*u));

	u->settings = *settings;
	u->next = next;
	u->compression = u->encryption = "none";
	for (size_t i = 0; i <= LAYERS_MAX; i++) {
		u->layers[i].sink = (struct sink){ .write = layer_write, .end = layer_end };
		u->layers[i].owner = u;
	}
	return u;
}

struct sink *decoder_sink(struct decoder *u)
{
	return &u->layers[0].sink;
}

void decoder_free(struct decoder *u)
{
	if (!u)
		return;
	for (size_t i = 0; i <= LAYERS_MAX; i++)
		if (!u->layers[i].plain)
			sink_free(u->layers[i].to);
	mem_wipe(u, sizeof(*u));
	free(u);
}

const char *decoder_compression(const struct decoder *u)
{
	return u->compression;
}

const char *decoder_encryption(const struct decoder *u)
{
	return u->encryption;
}
