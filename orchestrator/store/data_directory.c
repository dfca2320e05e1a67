#include "store/data_directory.h"

#include "wal/reader.h"
#include "wal/request.h"

#include <errno.h>
#include <sys/stat.h>

const char *data_directory_find(struct arena *arena, const char *path)
{
	static const char *const below[] = { "", "/member", "/etcd/member" };
	struct stat st;

	if (stat(path, &st) || !S_ISDIR(st.st_mode))
		return NULL;
	for (size_t i = 0; i < LENGTH(below); i++) {
		const char *member = arena_printf(arena, "%s%s", path, below[i]);
		/* Only root may look into it.  Opening the database will say so. */
		if (!stat(arena_printf(arena, "%s/snap/db", member), &st) || errno == EACCES)
			return member;
	}
	return NULL;
}

static bool any_write(void *arg, const struct wal_write *write)
{
	(void)arg, (void)write;
	return true;
}

int data_directory_read_wal(const char *member, uint64_t after, uint64_t *writes, struct err *err)
{
	scoped(mem) char *directory = mem_printf("%s/wal", member);
	scoped(wal_reader) struct wal_reader *reader = wal_reader_open(NULL, directory, err);
	struct wal_entry entry;
	int got = -1;

	*writes = 0;
	if (reader) {
		reader->source.seek(&reader->source, after + 1);
		while ((got = reader->source.next(&reader->source, &entry, err)) > 0)
			*writes += wal_entry_writes(&entry, any_write, NULL);
	}
	return got && err->cause == CAUSE_MISSING ? (*err = ERR_INIT, 0) : got;
}
