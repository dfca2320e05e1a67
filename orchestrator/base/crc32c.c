/* Polynomial 0x1EDC6F41, reflected 0x82F63B78. */
#include "base/crc32c.h"

#include <pthread.h>
#include <stdbool.h>
#include <string.h>
#if defined __x86_64__
#include <cpuid.h>
#elif defined __ARM_FEATURE_CRC32
#include <arm_acle.h>
#endif

static uint32_t table[256];

static void fill_table(void)
{
	for (uint32_t byte = 0; byte < 256; byte++) {
		uint32_t crc = byte;
		for (int bit = 0; bit < 8; bit++)
			crc = crc >> 1 ^ (crc & 1 ? 0x82f63b78 : 0);
		table[byte] = crc;
	}
}

uint32_t crc32c_table(uint32_t crc, const void *data, size_t len)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const uint8_t *at = data;

	pthread_once(&once, fill_table);
	crc = ~crc;
	for (size_t i = 0; i < len; i++)
		crc = crc >> 8 ^ table[(crc ^ at[i]) & 0xff];
	return ~crc;
}

#if defined __x86_64__

/*
 * The result is cached, because CPUID is slow in a virtual machine. __builtin_cpu_supports() does
 * not work in programs linked with musl.
 */
static bool has_instruction(void)
{
	static _Atomic int known; /* 0: not asked yet, 1: no, 2: yes */
	unsigned a, b, c, d;

	if (!known)
		known = __get_cpuid(1, &a, &b, &c, &d) && c & bit_SSE4_2 ? 2 : 1;
	return known == 2;
}

#define WITH_INSTRUCTION __attribute__((target("sse4.2,crc32")))
#define ADD_WORD(sum, word) (uint32_t) __builtin_ia32_crc32di(sum, word)
#define ADD_BYTE(sum, byte) __builtin_ia32_crc32qi(sum, byte)

#elif defined __ARM_FEATURE_CRC32

static bool has_instruction(void)
{
	return true;
}

#define WITH_INSTRUCTION
#define ADD_WORD(sum, word) __crc32cd(sum, word)
#define ADD_BYTE(sum, byte) __crc32cb(sum, byte)

#endif

#ifdef WITH_INSTRUCTION

WITH_INSTRUCTION static uint32_t crc32c_instruction(uint32_t crc, const void *data, size_t len)
{
	const uint8_t *at = data;
	uint64_t word;

	crc = ~crc;
	for (; len >= sizeof(word); len -= sizeof(word), at += sizeof(word)) {
		memcpy(&word, at, sizeof(word));
		crc = ADD_WORD(crc, word);
	}
	for (size_t i = 0; i < len; i++)
		crc = ADD_BYTE(crc, at[i]);
	return ~crc;
}

#endif

uint32_t crc32c(uint32_t crc, const void *data, size_t len)
{
#ifdef WITH_INSTRUCTION
	if (has_instruction())
		return crc32c_instruction(crc, data, len);
#endif
	return crc32c_table(crc, data, len);
}
