/*
 * test_decode: what a stored object is, by its first bytes, and the way back through its layers.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "snapshot/compress.h"
#include "snapshot/decode.h"
#include "snapshot/test/collect.h"

#include <string.h>

enum { MAX = 64 * 1024 };

static void test_kind(void)
{
	static const struct {
		const char *head;
		size_t len;
		enum layer_kind want;
	} cases[] = {
		{ "", 0, LAYER_PLAIN },
		{ "\x28\xb5\x2f\xfd", 4, LAYER_ZSTD },
		{ "\x28\xb5\x2f", 3, LAYER_PLAIN },
		{ "\x50\x2a\x4d\x18", 4, LAYER_ZSTD },
		{ "\x57\x2a\x4d\x18", 4, LAYER_ZSTD },
		{ "\x5f\x2a\x4d\x18", 4, LAYER_ZSTD },
		{ "\x4f\x2a\x4d\x18", 4, LAYER_PLAIN },
		{ "\x60\x2a\x4d\x18", 4, LAYER_PLAIN },
		{ "\x50\x2a\x4d\x19", 4, LAYER_PLAIN },
		{ "\x50\x2a\x4d", 3, LAYER_PLAIN },
		{ "\x1f\x8b\x08", 3, LAYER_GZIP },
		{ "age-encryption.org/v1", 21, LAYER_AGE },
		{ "-----BEGIN AGE ENCRYPTED FILE-----", 34, LAYER_AGE },
		{ "-----BEGIN AGE ENCRYPTED FILE----", 33, LAYER_PLAIN },
		{ "\r\n \t-----BEGIN AGE ENCRYPTED FILE-----", 38, LAYER_AGE },
		{ " \n", 2, LAYER_PLAIN },
		{ " age-encryption.org/v1", 22, LAYER_PLAIN },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(mem) char *copy = mem_alloc(cases[i].len + 1); /* no byte more */
		memcpy(copy, cases[i].head, cases[i].len);
		CHECK_INT(layer_kind(copy, cases[i].len), cases[i].want);
	}
}

/* As pzstd writes it: a frame to be skipped in front of each. */
static void test_skipped(void)
{
	static const char skipped[] = { 0x50, 0x2a, 0x4d, 0x18, 4, 0, 0, 0, 9, 0, 0, 0 };
	scoped(collect) struct collect compressed = collect_new(MAX), out = collect_new(MAX);
	const struct decoder_settings settings = { .max = 12 };
	struct decoder *decoder = decoder_new(&settings, &out.sink);
	struct err err = ERR_INIT;

	for (int i = 0; i < 2; i++) {
		struct sink *compress = zstd_compress(3, &compressed.sink);
		buf_add(&compressed.got, skipped, sizeof(skipped));
		CHECK_INT(sink_write(compress, "etcd's", 6, &err), 0);
		CHECK_INT(sink_end(compress, &err), 0);
		sink_free(compress);
	}
	CHECK_INT(sink_write(decoder_sink(decoder), compressed.got.data, compressed.got.len, &err),
		  0);
	CHECK_INT(sink_end(decoder_sink(decoder), &err), 0);
	CHECK_STR(buf_str(&out.got), "etcd'setcd's");
	CHECK_STR(decoder_compression(decoder), "zstd");
	CHECK_STR(decoder_encryption(decoder), "none");
	decoder_free(decoder);
}

TESTS(TEST(test_kind), TEST(test_skipped))
