#include "snapshot/encode.h"

#include "base/mem.h"

#include "snapshot/age/age_encrypt.h"
#include "snapshot/thread_stage.h"

static const struct {
	const char *name, *suffix, *suffix_age;
	int default_level;
	unsigned max_level;
} compressions[] = {
	[COMPRESS_NONE] = { "none", ".db", ".db.age", 0, 0 },
	[COMPRESS_ZSTD] = { "zstd", ".db.zst", ".db.zst.age", 3, 19 },
	[COMPRESS_GZIP] = { "gzip", ".db.gz", ".db.gz.age", 6, 9 },
};

int compress_parse(const char *text, struct compress_choice *out, struct err *err)
{
	size_t len = strcspn(text, ":");

	for (size_t i = 0; i < LENGTH(compressions); i++) {
		uint64_t level = 0;
		if (strlen(compressions[i].name) != len ||
		    strncmp(compressions[i].name, text, len) != 0)
			continue;
		if (text[len] && !compressions[i].max_level)
			return err_set(err, ERR_USAGE, "--compress=%s takes no level",
				       compressions[i].name);
		if (text[len] &&
		    (parse_uint(text + len + 1, compressions[i].max_level, &level) || !level))
			return err_set(err, ERR_USAGE,
				       "--compress=%s: expected a level from 1 to %u", text,
				       compressions[i].max_level);
		*out = (struct compress_choice){ (enum compress_kind)i,
						 level ? (int)level
						       : compressions[i].default_level };
		return 0;
	}
	return err_set(err, ERR_USAGE, "--compress=%s: expected none, zstd[:1-19] or gzip[:1-9]",
		       text);
}

static bool has_passphrase(const struct encoder_settings *s)
{
	return s->passphrase && s->passphrase->len;
}

static bool is_encrypted(const struct encoder_settings *s)
{
	return has_passphrase(s) || (s->recipients && s->recipients->count);
}

bool encoder_is_plain(const struct encoder_settings *s)
{
	return s->compress.kind == COMPRESS_NONE && !is_encrypted(s);
}

/* Builds the stages from last to first, with a thread in front of each slow stage. */
int encoder_init(struct encoder *encoder, const struct encoder_settings *s, struct sink *to,
		 struct err *err)
{
	*encoder = (struct encoder){ .first = NULL };
	if (encoder_is_plain(s))
		hash_stage_init_counting(&encoder->stored, to);
	else
		hash_stage_init(&encoder->stored, to);
	struct sink *next = &encoder->stored.sink;
	if (is_encrypted(s)) {
		next = encoder->age = has_passphrase(s)
					      ? age_encrypt_new_passphrase(s->passphrase, next, err)
					      : age_encrypt_new(s->recipients, next, err);
		if (!next)
			return -1;
	}
	if (s->compress.kind != COMPRESS_NONE) {
		next = encoder->relay = thread_stage_new(next, err);
		if (!next)
			return -1;
		next = encoder->compressor = s->compress.kind == COMPRESS_ZSTD
						     ? zstd_compress(s->compress.level, next)
						     : gzip_compress(s->compress.level, next);
	}
	encoder->first = thread_stage_new(next, err);
	return encoder->first ? 0 : -1;
}

/* The threads are stopped first, because they use the other stages. */
void encoder_release(struct encoder *encoder)
{
	sink_free(encoder->first);
	sink_free(encoder->relay);
	sink_free(encoder->compressor);
	sink_free(encoder->age);
	hash_stage_release(&encoder->stored);
	encoder->first = encoder->compressor = encoder->relay = encoder->age = NULL;
}

const char *encoder_suffix(const struct encoder_settings *s)
{
	return is_encrypted(s) ? compressions[s->compress.kind].suffix_age
			       : compressions[s->compress.kind].suffix;
}

const char *encoder_compression(const struct encoder_settings *s)
{
	return compressions[s->compress.kind].name;
}

const char *encoder_encryption(const struct encoder_settings *s)
{
	return is_encrypted(s) ? "age" : "none";
}
