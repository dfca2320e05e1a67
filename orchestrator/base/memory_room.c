#include "base/memory_room.h"

#include "base/file.h"
#include "base/mem.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* Returns the number after `key` (NULL: at the start of the file), or `none` if there is none. */
static uint64_t read_number(const char *root, const char *path, const char *key, uint64_t none)
{
	scoped(mem) char *name = mem_printf("%s%s", root, path);
	scoped(fd) int fd = open(name, O_RDONLY | O_CLOEXEC);
	char text[4096] = "", *end;
	const char *at = text;

	if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0)
		return none;
	if (key && !(at = strstr(text, key)))
		return none;
	at += key ? strlen(key) : 0;
	uint64_t number = strtoull(at, &end, 10); /* a cgroup may say "max" */
	return end == at ? none : number;
}

/* The memory accounting files of cgroup v2 and v1. */
struct cgroup_files {
	const char *line; /* what precedes our own group in /proc/self/cgroup */
	const char *top, *limit, *used, *inactive, *active;
};

static const struct cgroup_files cgroups[] = {
	{ "0::", "/sys/fs/cgroup", "/memory.max", "/memory.current", "\ninactive_file ",
	  "\nactive_file " },
	{ ":memory:", "/sys/fs/cgroup/memory", "/memory.limit_in_bytes", "/memory.usage_in_bytes",
	  "\ntotal_inactive_file ", "\ntotal_active_file " },
};

/* UINT64_MAX: the control group has no limit. */
static uint64_t cgroup_room(const char *dir, const struct cgroup_files *group)
{
	static const uint64_t HUGE_LIMIT = 1ull << 62; /* v1 reports "no limit" as almost 2^63 */
	uint64_t limit = read_number(dir, group->limit, NULL, UINT64_MAX);
	uint64_t used = read_number(dir, group->used, NULL, 0);
	/* the kernel takes cached files back before it kills */
	uint64_t cache = read_number(dir, "/memory.stat", group->inactive, 0) +
			 read_number(dir, "/memory.stat", group->active, 0);

	if (limit >= HUGE_LIMIT)
		return UINT64_MAX;
	used = used > cache ? used - cache : 0;
	return limit > used ? limit - used : 0;
}

/* A container sees its own group at the top.  A systemd unit has it further down. */
static uint64_t limit_by_cgroups(uint64_t room, const char *root, const struct cgroup_files *group)
{
	scoped(mem) char *list = mem_printf("%s/proc/self/cgroup", root);
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);
	const char *line =
		file_read_path(list, 0, &text) ? NULL : strstr(buf_str(&text), group->line);
	const char *own = line ? line + strlen(group->line) : "";
	scoped(mem) char *dir =
		mem_printf("%s%s%.*s/", root, group->top, (int)strcspn(own, "\n"), own);

	for (char *slash; (slash = strrchr(dir + strlen(root) + strlen(group->top), '/'));) {
		*slash = '\0';
		uint64_t here = cgroup_room(dir, group);
		room = here < room ? here : room;
	}
	return room;
}

uint64_t memory_room(const char *root)
{
	enum { KEEP = 128 * 1024 * 1024 }; /* for other needs of this process and of the machine */
	uint64_t kib = read_number(root, "/proc/meminfo", "MemAvailable:", UINT64_MAX);
	uint64_t room = kib < UINT64_MAX / 1024 ? kib * 1024 : UINT64_MAX;

	for (size_t i = 0; i < LENGTH(cgroups); i++)
		room = limit_by_cgroups(room, root, &cgroups[i]);
	if (room == UINT64_MAX)
		return room;
	return room > KEEP ? room - KEEP : 0;
}
