#include "snapshot/hash_stage.h"

static int hash_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct hash_stage *stage = (struct hash_stage *)sink;

	if (stage->digest)
		digest_add(stage->digest, data, len);
	stage->size += len;
	return sink_write(stage->next, data, len, err);
}

static int hash_end(struct sink *sink, struct err *err)
{
	struct hash_stage *stage = (struct hash_stage *)sink;
	uint8_t sum[SHA256_SIZE];

	if (stage->digest) {
		digest_end(stage->digest, sum);
		stage->digest = NULL;
		digest_hex(sum, sizeof(sum), stage->sha256);
	}
	return sink_end(stage->next, err);
}

void hash_stage_init_counting(struct hash_stage *stage, struct sink *next)
{
	*stage = (struct hash_stage){ .sink = { .write = hash_write, .end = hash_end },
				      .next = next };
}

void hash_stage_init(struct hash_stage *stage, struct sink *next)
{
	hash_stage_init_counting(stage, next);
	stage->digest = digest_sha256_begin();
}

void hash_stage_release(struct hash_stage *stage)
{
	digest_free(stage->digest);
	stage->digest = NULL;
}
