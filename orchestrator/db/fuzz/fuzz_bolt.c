/*
 * fuzz_bolt: the input as the pages after two good metas (bolt_info.c).
 */
#include "db/bolt_info.h"
#include "db/test/make_bolt.h"

enum { PAGE = 1024, METAS = 2 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct bolt_file file = { .page_size = PAGE, .pages = METAS + (len + PAGE - 1) / PAGE };
	struct bolt_info info;
	struct err err = ERR_INIT;

	file.size = file.pages * PAGE;
	file.data = mem_zalloc(file.size);
	bolt_meta(&file, 0, 10);
	bolt_meta(&file, 1, 9);
	if (len)
		memcpy(file.data + METAS * PAGE, data, len);
	scoped(fd) int fd = bolt_fd(&file);
	if (!bolt_info(fd, file.size, &info, &err) != !err.code)
		abort();
	free(file.data);
	return 0;
}
