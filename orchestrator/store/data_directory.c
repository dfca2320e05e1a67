#include "store/data_directory.h"

#include "base/log.h"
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

void data_directory_warn_of_wal(const char *member, uint64_t consistent_index)
{
	scoped(mem) char *directory = mem_printf("%s/wal", member);
	struct err err = ERR_INIT;
	struct wal_reader *reader = wal_reader_open(NULL, directory, &err);
	struct wal_entry entry;
	unsigned long long writes = 0;

	if (reader) {
		reader->source.seek(&reader->source, consistent_index + 1);
		while (reader->source.next(&reader->source, &entry, &err) > 0)
			writes += wal_entry_writes(&entry, any_write, NULL);
		reader->source.free(&reader->source);
	}
	if (writes)
		log_warning("only the database is used: %s has %llu later write%s", directory,
			    writes, writes == 1 ? "" : "s");
	else if (err.code && err.cause != CAUSE_MISSING)
		log_warning("only the database is used, and its WAL may have later writes: %s",
			    err.text);
}
