#include "base/temp_dir.h"

#include "base/file.h"
#include "base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

enum { TRIES = 5 };

static const uint64_t TMPFS = 0x01021994, RAMFS = 0x858458f6; /* linux/magic.h */

/* The kernel releases the lock of a process that was killed. */
static void remove_unlocked_dirs(const char *parent, const char *prefix)
{
	DIR *dir = opendir(parent);
	const struct dirent *entry;
	struct stat st;

	while (dir && (entry = readdir(dir))) {
		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		scoped(fd) int fd =
			openat(dirfd(dir), entry->d_name,
			       O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK);
		if (fd < 0 || fstat(fd, &st) || st.st_uid != geteuid() || (st.st_mode & 077) ||
		    flock(fd, LOCK_EX | LOCK_NB))
			continue;
		scoped(mem) char *path = mem_printf("%s/%s", parent, entry->d_name);
		file_remove_tree(path);
	}
	if (dir)
		closedir(dir);
}

int temp_dir_make(const char *parent, const char *kind, struct temp_dir *out, struct err *err)
{
	scoped(mem) char *real = realpath(parent, NULL);
	scoped(mem) char *prefix = mem_printf("etcd-backup-%s-", kind);
	struct stat st;

	if (!real)
		return err_errno(err, ERR_FILE, "temporary directory %s", parent);
	remove_unlocked_dirs(real, prefix);
	for (int i = 0; i < TRIES; i++) {
		scoped(mem) char *path = mem_printf("%s/%sXXXXXX", real, prefix);
		if (!mkdtemp(path))
			return err_errno(err, ERR_FILE, "cannot create a temporary directory in %s",
					 real);
		int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (fd >= 0 && !flock(fd, LOCK_EX) && !fstat(fd, &st) && st.st_nlink) {
			*out = (struct temp_dir){ .path = mem_strdup(path), .fd = fd };
			return 0;
		}
		file_close(&fd); /* another process removed it as stale before we locked it */
	}
	return err_set(err, ERR_FILE,
		       "cannot create a temporary directory in %s: another process keeps "
		       "removing it",
		       real);
}

int temp_dir_free_space(const char *path, uint64_t *free_bytes, bool *memory, struct err *err)
{
	uv_fs_t request;

	errno = -uv_fs_statfs(NULL, &request, path, NULL);
	if (errno)
		return err_errno(err, ERR_FILE, "cannot use %s", path);
	const uv_statfs_t *st = request.ptr;
	*free_bytes = st->f_bavail * st->f_bsize;
	*memory = st->f_type == TMPFS || st->f_type == RAMFS;
	uv_fs_req_cleanup(&request);
	return 0;
}

int temp_dir_write(const struct temp_dir *dir, const char *name, const void *data, size_t len,
		   struct err *err)
{
	scoped(fd) int fd =
		openat(dir->fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

	return fd < 0 || file_write(fd, data, len)
		       ? err_errno(err, ERR_FILE, "%s/%s", dir->path, name)
		       : 0;
}

int temp_dir_remove(struct temp_dir *dir, struct err *err)
{
	int failed = 0;

	if (!dir->path)
		return 0;
	if (file_remove_tree(dir->path)) {
		failed = err_errno(err, ERR_FILE, "cannot remove %s", dir->path);
		err_hint(err,
			 "the directory contains unencrypted cluster data: remove it manually");
	}
	close(dir->fd);
	free(dir->path);
	*dir = (struct temp_dir){ .fd = -1 };
	return failed;
}

void temp_dir_scoped(struct temp_dir *dir)
{
	temp_dir_remove(dir, NO_ERR);
}
