/*
 * store_dir: a store that is a directory.  A new object is written under a temporary name, synced,
 * and renamed by a call that fails if the name exists.  So an object under its final name is
 * complete and never changes.  store_replace() does the same with a plain rename.
 */
#include "base/file.h"
#include "base/log.h"
#include "store/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CHUNK = 256 * 1024 };

struct dir_store {
	char *path;
	int cancel_fd;
	bool creates_quietly; /* see struct store_settings */
	bool cleaned;         /* unfinished files of dead runs were removed */
};

struct dir_put {
	struct dir_store *store;
	int directory, fd; /* -1: none */
	char *name, *part;
	bool replaces;
	bool renamed; /* it has its name, but may not be durable yet */
	bool done;
};

/* As err_errno, with "directory/name: " in front, and a hint when the disk is full. */
static int dir_failed(const struct dir_store *store, const char *name, const char *what,
		      struct err *err)
{
	int why = errno;

	err_errno(err, ERR_STORE, "%s/%s: %s", store->path, name, what);
	if (why == ENOSPC)
		return err_hint(err,
				"free up space on the file system of %s (df -h, df -i), or choose "
				"another store",
				store->path);
	if (why == EDQUOT)
		return err_hint(err,
				"the owner of %s has exceeded the disk quota: remove files or "
				"raise the quota",
				store->path);
	return -1;
}

static char *path_from_url(const char *url, struct err *err)
{
	const char *path = url;

	if (strncmp(url, "file://", 7) != 0)
		return mem_strdup(url);
	path += 7;
	if (strncmp(path, "localhost/", 10) == 0)
		path += 9;
	if (*path != '/') {
		err_set(err, ERR_USAGE, "%s is not a store: it names a host", url);
		err_hint(err, "use file:///DIRECTORY, with three slashes, or the path alone");
		return NULL;
	}
	return store_url_decode(path, strlen(path), err);
}

static void *dir_open(const char *url, const struct store_settings *settings, struct err *err)
{
	char *path = path_from_url(url, err);

	if (!path)
		return NULL;
	for (size_t len = strlen(path); len > 1 && path[len - 1] == '/'; len--)
		path[len - 1] = '\0';
	struct dir_store *store = mem_zalloc(sizeof(*store));
	*store = (struct dir_store){ path, settings->cancel_fd,
				     .creates_quietly = settings->creates_quietly };
	return store;
}

static void dir_close(void *impl)
{
	struct dir_store *store = impl;

	free(store->path);
	free(store);
}

/* Ignores EINVAL, because some file systems cannot sync a directory. */
static int sync_dir(int directory)
{
	return file_sync(directory) && errno != EINVAL ? -1 : 0;
}

/* The directory's descriptor; -1 and ERR_STORE, with errno from open(2). */
static int open_dir(const struct dir_store *store, struct err *err)
{
	int fd = open(store->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int why = errno;

	if (fd >= 0)
		return fd;
	err_errno(err, ERR_STORE, "store %s", store->path);
	if (why == ENOENT) {
		err_because(err, CAUSE_MISSING);
		err_hint(err, "check the path and that the disk is mounted; the first save creates "
			      "the directory");
	}
	errno = why;
	return -1;
}

/* Does not create parents: a typo or a missing mount must not become a store. */
static int open_or_create_dir(const struct dir_store *store, struct err *err)
{
	int fd = open_dir(store, err);

	if (fd >= 0 || errno != ENOENT)
		return fd;
	if (mkdir(store->path, 0700) && errno != EEXIST) {
		int why = errno;
		err_errno(err, ERR_STORE, "cannot create the directory %s", store->path);
		if (why == ENOENT)
			err_hint(err, "its parent directory does not exist either: check the path "
				      "and what is mounted, or mkdir -p it");
		return -1;
	}
	if (file_sync_dir(store->path))
		return err_errno(err, ERR_STORE, "cannot sync the parent directory of %s",
				 store->path);
	log_at(store->creates_quietly ? 1 : 0,
	       "created %s; if it should already exist, check that the disk is mounted",
	       store->path);
	return open_dir(store, err);
}

/* Removes unfinished files of dead runs, as far as it can. */
static void remove_stale_parts(struct dir_put *put)
{
	int directory = openat(put->directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *entries = directory < 0 ? NULL : fdopendir(directory);
	const struct dirent *entry;
	struct stat ours, st;

	put->store->cleaned = true;
	if (!entries) {
		file_close(&directory);
		return;
	}
	/* Our new file gives the file system's current time, which may differ from ours. */
	while (!fstat(put->fd, &ours) && (entry = readdir(entries))) {
		if (entry->d_name[0] != '.' ||
		    fstatat(directory, entry->d_name, &st, AT_SYMLINK_NOFOLLOW) ||
		    !S_ISREG(st.st_mode) ||
		    !store_part_is_stale(entry->d_name, (uint64_t)st.st_mtime,
					 (uint64_t)ours.st_mtime))
			continue;
		bool gone = !unlinkat(directory, entry->d_name, 0);
		log_at(1, "%s: %s, left by a run that was killed, %s", put->store->path,
		       entry->d_name, gone ? "was removed" : "cannot be removed");
	}
	closedir(entries);
}

static int open_part(struct dir_put *put, struct err *err)
{
	struct stat st;

	put->directory = open_or_create_dir(put->store, err);
	if (put->directory < 0)
		return -1;
	if (!put->replaces) {
		if (!fstatat(put->directory, put->name, &st, AT_SYMLINK_NOFOLLOW))
			return store_exists_already(put->store->path, put->name, err);
		if (errno != ENOENT)
			return dir_failed(put->store, put->name, "cannot stat", err);
	}
	put->fd = openat(put->directory, put->part,
			 O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (put->fd < 0)
		return dir_failed(put->store, put->part, "cannot create", err);
	if (!put->store->cleaned)
		remove_stale_parts(put);
	return 0;
}

static void dir_put_free(void *arg)
{
	struct dir_put *put = arg;

	if (put->fd >= 0 && !put->done)
		unlinkat(put->directory, put->renamed ? put->name : put->part, 0);
	file_close(&put->fd);
	file_close(&put->directory);
	free(put->name);
	free(put->part);
	free(put);
}

static void *dir_put_begin(void *impl, const char *name, bool replaces, struct err *err)
{
	struct dir_put *put = mem_zalloc(sizeof(*put));

	put->store = impl;
	put->directory = put->fd = -1;
	put->name = mem_strdup(name);
	put->part = store_part_name(name);
	put->replaces = replaces;
	if (!open_part(put, err))
		return put;
	dir_put_free(put);
	return NULL;
}

static int dir_put_write(void *arg, const void *data, size_t len, struct err *err)
{
	struct dir_put *put = arg;

	if (file_wait_cancel(put->store->cancel_fd, 0, err))
		return -1;
	return file_write(put->fd, data, len)
		       ? dir_failed(put->store, put->name, "cannot write", err)
		       : 0;
}

static int give_final_name(struct dir_put *put)
{
	if (put->replaces) /* `renamed` stays false, so that we never remove the only object */
		return renameat(put->directory, put->part, put->directory, put->name);
	put->renamed = !file_rename_new(put->directory, put->part, put->name);
	return put->renamed ? 0 : -1;
}

static int dir_put_end(void *arg, struct err *err)
{
	struct dir_put *put = arg;

	if (file_wait_cancel(put->store->cancel_fd, 0, err))
		return -1;
	if (file_sync(put->fd))
		return dir_failed(put->store, put->name, "cannot sync to disk", err);
	if (give_final_name(put))
		return errno == EEXIST ? store_exists_already(put->store->path, put->name, err)
				       : dir_failed(put->store, put->name, "cannot create", err);
	if (sync_dir(put->directory))
		return dir_failed(put->store, put->name, "cannot sync to disk", err);
	put->done = true;
	return 0;
}

/* -1, with *missing true when there is no such object or no directory. */
static int open_object(const struct dir_store *store, const char *name, struct stat *st,
		       bool *missing, struct err *err)
{
	scoped(fd) int directory = open_dir(store, err);

	if (directory < 0) {
		*missing = errno == ENOENT;
		return err_in(err, "no object %s", name);
	}
	/* NONBLOCK: do not wait for a fifo of that name, it is refused below */
	int fd = openat(directory, name, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0) {
		*missing = errno == ENOENT;
		return *missing ? err_set(err, ERR_STORE, "%s has no object %s", store->path, name)
				: dir_failed(store, name, "cannot read", err);
	}
	if (!fstat(fd, st) && S_ISREG(st->st_mode))
		return fd;
	close(fd);
	return err_set(err, ERR_STORE, "%s/%s is not a regular file", store->path, name);
}

static int dir_get(void *impl, const char *name, struct sink *to, struct err *err)
{
	const struct dir_store *store = impl;
	struct stat st;
	bool ignored;
	scoped(fd) int fd = open_object(store, name, &st, &ignored, err);
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	uint64_t got = 0;

	if (fd < 0)
		return -1;
	for (ssize_t n; (n = read(fd, chunk, CHUNK)) != 0;) {
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return dir_failed(store, name, "cannot read", err);
		got += (uint64_t)n;
		if (file_wait_cancel(store->cancel_fd, 0, err) ||
		    sink_write(to, chunk, (size_t)n, err))
			return -1;
	}
	if (got != (uint64_t)st.st_size)
		return err_set(err, ERR_STORE, "%s/%s changed while it was being read", store->path,
			       name);
	return sink_end(to, err);
}

static int list_entry(const struct dir_store *store, int directory, const char *name,
		      store_each_fn *each, void *arg, struct err *err)
{
	struct stat st;

	if (fstatat(directory, name, &st, 0)) /* ENOENT: removed meanwhile, or a link to nothing */
		return errno == ENOENT ? 0 : dir_failed(store, name, "cannot stat", err);
	if (!S_ISREG(st.st_mode))
		return 0;
	struct store_object object = { name, (uint64_t)st.st_size, (uint64_t)st.st_mtime };
	return file_wait_cancel(store->cancel_fd, 0, err) || each(arg, &object, err) ? -1 : 0;
}

static int dir_list(void *impl, const char *prefix, store_each_fn *each, void *arg, struct err *err)
{
	struct dir_store *store = impl;
	const int directory = open_dir(store, err);
	const struct dirent *entry;
	int rc = 0;

	if (directory < 0)
		return -1;
	DIR *entries = fdopendir(directory);
	if (!entries) {
		err_errno(err, ERR_STORE, "store %s", store->path);
		close(directory);
		return -1;
	}
	while (!rc && (errno = 0, entry = readdir(entries)))
		if (entry->d_name[0] != '.' && strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
			rc = list_entry(store, directory, entry->d_name, each, arg, err);
	if (!rc && errno)
		rc = err_errno(err, ERR_STORE, "store %s", store->path);
	closedir(entries);
	return rc;
}

static int dir_stat(void *impl, const char *name, struct store_object *out, bool *missing,
		    struct err *err)
{
	struct stat st;
	scoped(fd) int fd = open_object(impl, name, &st, missing, err);

	if (fd < 0)
		return -1;
	*out = (struct store_object){ name, (uint64_t)st.st_size, (uint64_t)st.st_mtime };
	return 0;
}

static int dir_remove(void *impl, const char *name, struct err *err)
{
	const struct dir_store *store = impl;
	scoped(fd) int directory = open_dir(store, err);

	if (directory < 0)
		return -1;
	if (unlinkat(directory, name, 0))
		return errno == ENOENT ? 0 : dir_failed(store, name, "cannot remove", err);
	return sync_dir(directory) ? dir_failed(store, name, "cannot sync the removal to disk", err)
				   : 0;
}

const struct store_driver store_dir_driver = {
	.scheme = "file",
	.open = dir_open,
	.close = dir_close,
	.put_begin = dir_put_begin,
	.put_write = dir_put_write,
	.put_end = dir_put_end,
	.put_free = dir_put_free,
	.get = dir_get,
	.list = dir_list,
	.stat = dir_stat,
	.remove = dir_remove,
};
