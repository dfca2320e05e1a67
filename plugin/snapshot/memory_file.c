#include "plugin/snapshot/memory_file.h"

#include "base/file.h"
#include "base/linux.h"
#include "plugin/cli/output.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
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
	const char *top, *limit, *used, *cache;
};

static const struct cgroup_files cgroups[] = {
	{ "0::", "/sys/fs/cgroup", "/memory.max", "/memory.current", "\ninactive_file " },
	{ ":memory:", "/sys/fs/cgroup/memory", "/memory.limit_in_bytes", "/memory.usage_in_bytes",
	  "\ntotal_inactive_file " },
};

/* UINT64_MAX: the control group has no limit. */
static uint64_t cgroup_room(const char *dir, const struct cgroup_files *group)
{
	static const uint64_t HUGE_LIMIT = 1ull << 62; /* v1 reports "no limit" as almost 2^63 */
	uint64_t limit = read_number(dir, group->limit, NULL, UINT64_MAX);
	uint64_t used = read_number(dir, group->used, NULL, 0);
	uint64_t cache = read_number(dir, "/memory.stat", group->cache, 0); /* reclaimable */

	if (limit >= HUGE_LIMIT)
		return UINT64_MAX;
	used = used > cache ? used - cache : 0;
	return limit > used ? limit - used : 0;
}

/* A container sees its own group at the top.  A systemd unit has it further down. */
static uint64_t own_cgroups_room(const char *root, const struct cgroup_files *group)
{
	scoped(mem) char *list = mem_printf("%s/proc/self/cgroup", root);
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);
	const char *line =
		file_read_path(list, 0, &text) ? NULL : strstr(buf_str(&text), group->line);
	const char *own = line ? line + strlen(group->line) : "";
	scoped(mem) char *dir =
		mem_printf("%s%s%.*s/", root, group->top, (int)strcspn(own, "\n"), own);
	uint64_t room = UINT64_MAX;

	for (char *slash; (slash = strrchr(dir + strlen(root) + strlen(group->top), '/'));) {
		*slash = '\0';
		uint64_t here = cgroup_room(dir, group);
		room = here < room ? here : room;
	}
	return room;
}

uint64_t memory_file_room(const char *root)
{
	enum { KEEP = 128 * 1024 * 1024 }; /* for other needs of this process and of the machine */
	uint64_t kib = read_number(root, "/proc/meminfo", "MemAvailable:", UINT64_MAX);
	uint64_t room = kib < UINT64_MAX / 1024 ? kib * 1024 : UINT64_MAX;

	for (size_t i = 0; i < sizeof(cgroups) / sizeof(cgroups[0]); i++) {
		uint64_t in_cgroup = own_cgroups_room(root, &cgroups[i]);
		if (in_cgroup < room)
			room = in_cgroup;
	}
	if (room == UINT64_MAX)
		return room;
	return room > KEEP ? room - KEEP : 0;
}

static int memory_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct memory_file *m = (struct memory_file *)sink;

	if (len > m->max - m->size)
		return err_set(err, ERR_CORRUPT,
			       "the snapshot has more than the %llu bytes expected",
			       (unsigned long long)m->max);
	if (len > m->room - m->size) { /* else the kernel would kill this process */
		err_set(err, ERR_FILE,
			"the unpacked snapshot needs more than the %llu MiB%s available",
			(unsigned long long)(m->room >> 20), m->folder.path ? "" : " of memory");
		return err_hint(err, "unpack it to a disk with enough space and use that file: "
				     "age -d -i KEY SNAPSHOT | zstd -d > FILE");
	}
	m->size += len;
	return file_write(m->fd, data, len) ? err_errno(err, ERR_FILE, "no space for the snapshot")
					    : 0;
}

static const char name[] = "snapshot.db";

/* Two paths, for diff.  A signal leaves their directories empty; the next command removes them. */
static char unpacked[2][1024];

static void remove_unpacked(int number)
{
	unlink(unpacked[0]);
	unlink(unpacked[1]);
	_exit(128 + number);
}

/* These handlers stay in place until a run installs its own. */
static void remove_when_interrupted(const char *folder)
{
	memcpy(unpacked[1], unpacked[0], sizeof(unpacked[0]));
	snprintf(unpacked[0], sizeof(unpacked[0]), "%s/%s", folder, name);
	signal(SIGINT, remove_unpacked);
	signal(SIGTERM, remove_unpacked);
}

static int open_in_folder(struct memory_file *memory, struct err *err)
{
	const char *tmp = getenv("TMPDIR");
	bool in_memory;

	if (temp_dir_make(tmp && *tmp ? tmp : "/tmp", "snapshot", &memory->folder, err) ||
	    temp_dir_free_space(&memory->folder, &memory->room, &in_memory, err))
		return -1;
	memory->fd = openat(memory->folder.fd, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (memory->fd < 0)
		return err_errno(err, ERR_FILE, "%s/%s", memory->folder.path, name);
	remove_when_interrupted(memory->folder.path);
	if (!in_memory)
		print_warning("this system has no in-memory files: the snapshot is kept in plain "
			      "text in %s until this command ends",
			      memory->folder.path);
	return 0;
}

int memory_file_open(struct memory_file *memory, uint64_t max, struct err *err)
{
	*memory = (struct memory_file){ .sink = { .write = memory_write },
					.max = max,
					.room = memory_file_room("") };
	memory->fd = memfd_create("snapshot", MFD_CLOEXEC);
	if (memory->fd >= 0)
		return 0;
	if (errno != ENOSYS)
		return err_errno(err, ERR_FILE, "cannot allocate memory for the snapshot");
	if (!open_in_folder(memory, err))
		return 0;
	return err_hint(err, "set TMPDIR to a writable directory with enough free space");
}

int memory_file_take(struct memory_file *memory, struct arena *arena, const char **path,
		     struct temp_dir *folder)
{
	int fd = memory->fd;

	*path = memory->folder.path ? arena_printf(arena, "%s/%s", memory->folder.path, name)
				    : arena_printf(arena, "/proc/self/fd/%d", fd);
	*folder = memory->folder;
	*memory = (struct memory_file){ .fd = -1 };
	return fd;
}

void memory_file_release(struct memory_file *memory)
{
	if (memory->fd >= 0)
		close(memory->fd);
	memory->fd = -1;
	temp_dir_scoped(&memory->folder);
}
