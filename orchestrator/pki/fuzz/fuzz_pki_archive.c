/*
 * fuzz_pki_archive: bytes as the control plane's files; what is written of those that were taken is
 * taken again.
 */
#include "pki/pki_archive.h"
#include "snapshot/test/collect.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

/* Headers with a right sum, or nearly no input would get past it. */
static void repair(uint8_t *data, size_t len)
{
	for (size_t at = 0; at + 512 <= len; at += 512) {
		unsigned sum = 8 * ' ';
		for (size_t i = 0; i < 512; i++)
			sum += i >= 148 && i < 156 ? 0 : data[at + i];
		if (memcmp(data + at + 257, "ustar", 6) == 0)
			snprintf((char *)data + at + 148, 8, "%06o", sum);
		data[at + 155] = memcmp(data + at + 257, "ustar", 6) == 0 ? ' ' : data[at + 155];
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(mem) char *copy = mem_alloc(len + 1);
	scoped(pki_archive) struct pki_archive one = { .count = 0 }, two = { .count = 0 };
	scoped(collect) struct collect written = collect_new(2 * len + 2048);
	struct err err = ERR_INIT;

	memcpy(copy, data, len);
	repair((uint8_t *)copy, len);
	if (pki_archive_parse(copy, len, &one, &err))
		return 0;
	pki_archive_check(&one, NULL, &err);
	if (!pki_archive_write(&one, &written.sink, &err) &&
	    (pki_archive_parse(written.got.data, written.got.len, &two, &err) ||
	     two.count != one.count))
		abort();
	return 0;
}
