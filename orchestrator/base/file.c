#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

int file_read(int fd, struct buf *out)
{
	char chunk[16 * 1024];
	int failed = 0;
	ssize_t n;

	while (!failed && (n = read(fd, chunk, sizeof(chunk))) != 0) {
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			failed = errno;
		else if (buf_add(out, chunk, (size_t)n))
			failed = EFBIG;
	}
	mem_wipe(chunk, sizeof(chunk));
	errno = failed;
	return failed ? -1 : 0;
}

int file_read_path(const char *path, int flags, struct buf *out)
{
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC | flags);

	return fd < 0 ? -1 : file_read(fd, out);
}

bool file_is_missing(const char *path)
{
	struct stat st;

	return stat(path, &st) && (errno == ENOENT || errno == ENOTDIR || errno == EACCES);
}

void file_close(int *fd)
{
	fd_scoped(fd);
	*fd = -1;
}

int file_wait_cancel(int cancel_fd, int ms, struct err *err)
{
	struct pollfd cancel = { cancel_fd, POLLIN, 0 };

	return poll(&cancel, 1, ms) > 0 ? err_set(err, ERR_CANCELLED, "interrupted") : 0;
}

int file_write(int fd, const void *data, size_t len)
{
	const char *at = data;

	while (len) {
		ssize_t n = write(fd, at, len);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -1;
		at += n;
		len -= (size_t)n;
	}
	return 0;
}

int file_sync(int fd)
{
	uv_fs_t request;

	errno = -uv_fs_fsync(NULL, &request, fd, NULL);
	return errno ? -1 : 0;
}

int file_sync_dir(const char *path)
{
	scoped(mem) char *copy = mem_strdup(path);
	scoped(fd) int directory = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return directory < 0 || (file_sync(directory) && errno != EINVAL) ? -1 : 0;
}

int file_write_durably(int fd, const char *path, const void *data, size_t len)
{
	return file_write(fd, data, len) || file_sync(fd) || file_sync_dir(path) ? -1 : 0;
}

int file_make_parents(const char *path, struct err *err)
{
	scoped(mem) char *copy = mem_strdup(path);

	for (char *at = copy; *at && (at = strchr(at + 1, '/'));) {
		*at = '\0';
		if (mkdir(copy, 0700) ? errno != EEXIST : file_sync_dir(copy) != 0)
			return err_errno(err, ERR_FILE, "cannot create %s", copy);
		*at = '/';
	}
	return 0;
}

int file_replace(const char *path, const struct buf *text)
{
	scoped(mem) char *real = realpath(path, NULL);
	const char *target = real ? real : path;
	scoped(mem) char *next = mem_printf("%s.XXXXXX", target);
	struct stat old;

	if (real && (access(real, W_OK) || stat(real, &old)))
		return -1;
	scoped(fd) int fd = mkostemp(next, O_CLOEXEC);
	if (fd < 0)
		return -1;
	/* under sudo, the file must remain the user's */
	if ((real && (fchmod(fd, old.st_mode & 0777) ||
		      (!geteuid() && fchown(fd, old.st_uid, old.st_gid)))) ||
	    file_write(fd, text->data, text->len) || file_sync(fd) || rename(next, target)) {
		const int why = errno;
		unlink(next);
		errno = why;
		return -1;
	}
	return file_sync_dir(target);
}

/* link() on NFS can succeed and still report EEXIST, when a lost reply causes a retry. */
static bool is_same_file(int directory, const char *a, const char *b)
{
	struct stat first, second;

	return !fstatat(directory, a, &first, AT_SYMLINK_NOFOLLOW) &&
	       !fstatat(directory, b, &second, AT_SYMLINK_NOFOLLOW) &&
	       first.st_ino == second.st_ino && first.st_dev == second.st_dev;
}

/* For file systems without hard links: reserves the name with an empty file, then replaces it. */
static int rename_over_empty(int directory, const char *from, const char *to)
{
	scoped(fd) int fd = openat(directory, to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return -1;
	if (!renameat(directory, from, directory, to))
		return 0;
	int saved_errno = errno;
	unlinkat(directory, to, 0);
	errno = saved_errno;
	return -1;
}

int file_rename_new(int directory, const char *from, const char *to)
{
	if (linkat(directory, from, directory, to, 0) && !is_same_file(directory, from, to))
		return rename_over_empty(directory, from, to);
	unlinkat(directory, from, 0);
	return 0;
}

static int remove_entry(const char *path, const struct stat *st, int kind, struct FTW *ftw)
{
	(void)st;
	(void)kind;
	(void)ftw;
	return remove(path);
}

int file_remove_tree(const char *path)
{
	enum { OPEN_FDS = 16 };

	return nftw(path, remove_entry, OPEN_FDS, FTW_DEPTH | FTW_PHYS | FTW_MOUNT);
}

int file_pipe(int ends[2])
{
	return uv_pipe(ends, 0, 0) ? -1 : 0;
}

int file_socket(int domain)
{
#ifdef SOCK_CLOEXEC /* atomic, so a fork in another thread cannot inherit the socket */
	return socket(domain, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
#else
	return file_nonblocking(socket(domain, SOCK_STREAM, 0));
#endif
}

int file_nonblocking(int fd)
{
	if (fd >= 0) {
		fcntl(fd, F_SETFD, FD_CLOEXEC);
		fcntl(fd, F_SETFL, O_NONBLOCK);
	}
	return fd;
}

const char *file_absolute(struct arena *arena, const char *path)
{
	char directory[PATH_MAX];

	if (!path || *path == '/' || path[strcspn(path, ":/")] == ':' ||
	    !getcwd(directory, sizeof(directory)))
		return path;
	path += strncmp(path, "./", 2) == 0 ? 2 : strcmp(path, ".") == 0;
	return arena_printf(arena, "%s%s%s", directory, *path ? "/" : "", path);
}

const char *file_lasting(struct arena *arena, const char *path)
{
	const bool is_open_file =
		path && (strncmp(path, "/dev/fd/", 8) == 0 || strncmp(path, "/proc/", 6) == 0 ||
			 strcmp(path, "/dev/stdin") == 0);

	return is_open_file ? NULL : file_absolute(arena, path);
}
