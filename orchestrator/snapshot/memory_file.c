#include "snapshot/memory_file.h"

#include "base/file.h"
#include "base/linux.h"
#include "base/log.h"
#include "base/memory_room.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { CHUNK = 256 * 1024, UNWRITTEN_MAX = 8 * 1024 * 1024 };

static int hint_tmpdir(struct err *err)
{
	return err_hint(err, "name a writable directory on a disk with room for the decompressed "
			     "snapshot: TMPDIR=DIR kubectl etcd-backup ...");
}

static int err_full(const char *dir, uint64_t room, uint64_t need, struct err *err)
{
	err_set(err, ERR_FILE, "%s has room for %llu MiB, but the snapshot needs at least %llu MiB",
		dir, (unsigned long long)(room >> 20), (need + (1ull << 20) - 1) >> 20);
	return hint_tmpdir(err);
}

static int append(struct memory_file *m, const void *data, size_t len, struct err *err)
{
	if (file_write(m->fd, data, len)) {
		err_errno(err, ERR_FILE, "cannot keep the snapshot in %s",
			  m->dir ? m->dir : "memory");
		return m->dir ? hint_tmpdir(err) : -1;
	}
	m->size += len;
	/*
	 * Pages count as our memory until the disk has them, and cgroup v1 does not slow us down.
	 */
	if (m->dir && m->size % UNWRITTEN_MAX < len)
		(void)sync_file_range(m->fd, 0, 0,
				      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);
	return 0;
}

/* Some file systems lack O_TMPFILE.  There the file loses its name while it is still empty. */
static int open_nameless(const char *dir)
{
	scoped(mem) char *path = mem_printf("%s/etcd-backup-XXXXXX", dir);
	int fd = open(dir, O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);

	if (fd < 0 && (fd = mkostemp(path, O_CLOEXEC)) >= 0 && unlink(path)) {
		close(fd);
		return -1;
	}
	return fd;
}

/* Gives `m` a new, empty file in `dir`.  The old descriptor is the caller's. */
static int open_on_disk(struct memory_file *m, const char *dir, uint64_t need, struct err *err)
{
	uint64_t room;
	bool in_memory;

	if (temp_dir_free_space(dir, &room, &in_memory, err))
		return -1;
	if (in_memory)
		return err_set(err, ERR_FILE, "%s is in memory, too", dir);
	room -= room / 10; /* others need that disk, perhaps etcd */
	if (need > room)
		return err_full(dir, room, need, err);
	int fd = open_nameless(dir);
	if (fd < 0)
		return err_errno(err, ERR_FILE, "cannot create a file in %s", dir);
	*m = (struct memory_file){
		.sink = m->sink, .fd = fd, .max = m->max, .room = room, .dir = dir
	};
	return 0;
}

static int copy_from(struct memory_file *m, int from, uint64_t size, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	int failed = 0;

	while (!failed && m->size < size) {
		ssize_t n = pread(from, chunk, CHUNK, (off_t)m->size);
		failed = n > 0 ? append(m, chunk, (size_t)n, err)
			       : err_errno(err, ERR_FILE, "cannot move the snapshot to %s", m->dir);
	}
	mem_wipe(chunk, CHUNK);
	return failed;
}

int memory_file_expect(struct memory_file *memory, uint64_t size, struct err *err)
{
	const struct memory_file before = *memory;
	const char *tmp = getenv("TMPDIR");
	const bool chosen = tmp && *tmp;
	struct err why = ERR_INIT;

	if (size <= memory->room)
		return 0;
	if (memory->dir)
		return err_full(memory->dir, memory->room, size, err);
	/* /tmp comes last, as it is often in memory */
	if (open_on_disk(memory, chosen ? tmp : "/var/tmp", size, &why) &&
	    (chosen || open_on_disk(memory, "/tmp", size, NO_ERR))) {
		err_set(err, ERR_FILE, "the decompressed snapshot does not fit into memory, and %s",
			why.text);
		return hint_tmpdir(err);
	}
	scoped(fd) int in_memory = before.fd;
	log_warning("memory is short: until this command ends, the snapshot is kept in plain text "
		    "in a private file without a name in %s",
		    memory->dir);
	return copy_from(memory, in_memory, before.size, err);
}

static int memory_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct memory_file *m = (struct memory_file *)sink;

	if (len > m->max - m->size)
		return err_set(err, ERR_CORRUPT,
			       "the snapshot has more than the %llu bytes expected",
			       (unsigned long long)m->max);
	return memory_file_expect(m, m->size + len, err) ? -1 : append(m, data, len, err);
}

static const char name[] = "snapshot.db";

/* Two paths, for diff.  A signal leaves their directories empty; the next command removes them. */
static char decompressed[2][1024];

static void remove_decompressed(int number)
{
	unlink(decompressed[0]);
	unlink(decompressed[1]);
	_exit(128 + number);
}

/* These handlers stay in place until a run installs its own. */
static void remove_when_interrupted(const char *directory)
{
	memcpy(decompressed[1], decompressed[0], sizeof(decompressed[0]));
	snprintf(decompressed[0], sizeof(decompressed[0]), "%s/%s", directory, name);
	signal(SIGINT, remove_decompressed);
	signal(SIGTERM, remove_decompressed);
}

/* The file needs a name: without /proc, readers could not each have their own offset. */
static int open_in_dir(struct memory_file *memory, struct err *err)
{
	const char *tmp = getenv("TMPDIR");
	bool in_memory;

	if (temp_dir_make(tmp && *tmp ? tmp : "/tmp", "snapshot", &memory->directory, err) ||
	    temp_dir_free_space(memory->directory.path, &memory->room, &in_memory, err))
		return -1;
	memory->fd =
		openat(memory->directory.fd, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (memory->fd < 0)
		return err_errno(err, ERR_FILE, "%s/%s", memory->directory.path, name);
	memory->dir = memory->directory.path;
	remove_when_interrupted(memory->directory.path);
	if (!in_memory)
		log_warning("this system has no in-memory files: the snapshot is kept in plain "
			    "text in %s until this command ends",
			    memory->directory.path);
	return 0;
}

int memory_file_open(struct memory_file *memory, uint64_t max, struct err *err)
{
	*memory = (struct memory_file){ .sink = { .write = memory_write },
					.max = max,
					.room = memory_room("") };
	memory->fd = memfd_create("snapshot", MFD_CLOEXEC);
	if (memory->fd >= 0)
		return 0;
	if (errno != ENOSYS)
		return err_errno(err, ERR_FILE, "cannot allocate memory for the snapshot");
	return open_in_dir(memory, err) ? hint_tmpdir(err) : 0;
}

int memory_file_open_on_disk(struct memory_file *memory, uint64_t max, struct err *err)
{
	const char *tmp = getenv("TMPDIR");

	*memory = (struct memory_file){ .sink = { .write = memory_write }, .fd = -1, .max = max };
	return open_on_disk(memory, tmp && *tmp ? tmp : "/var/tmp", 0, err);
}

int memory_file_take(struct memory_file *memory, struct arena *arena, const char **path,
		     struct temp_dir *directory)
{
	int fd = memory->fd;

	*path = memory->directory.path ? arena_printf(arena, "%s/%s", memory->directory.path, name)
				       : arena_printf(arena, "/proc/self/fd/%d", fd);
	*directory = memory->directory;
	*memory = (struct memory_file){ .fd = -1 };
	return fd;
}

void memory_file_release(struct memory_file *memory)
{
	file_close(&memory->fd);
	temp_dir_scoped(&memory->directory);
}
