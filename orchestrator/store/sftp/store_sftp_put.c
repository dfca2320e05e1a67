/*
 * store_sftp_put: writes an object to an SFTP server, as store_dir does: under a temporary name,
 * synced if the server supports that, then renamed.  A failed put is cleaned up, over a new session
 * if its own is broken.
 */
#include "base/log.h"
#include "base/mem.h"
#include "store/sftp/store_sftp.h"

#include <stdlib.h>

enum {
	CLEANUP_MS = 10 * 1000, /* for cleaning up after a failed put, also when cancelled */
	FULL_BELOW = 64 * 1024, /* a disk with less free than this counts as full */
	STALE_MAX = 100,        /* unfinished files that one put removes */
};

struct sftp_put {
	struct sftp_store *store;
	struct sftp_link *link;
	struct ssh_sftp_file *file; /* NULL: closed */
	char *name;
	char *path, *part; /* on the server: the object, and the file that is written first */
	char *old;         /* rename_in_steps: where the replaced object may be; NULL: not moved */
	uint64_t sent;
	bool replaces;
	bool created;  /* there may be a part on the server */
	bool renaming; /* a rename was sent, and its answer may be lost */
	bool done;
};

static int check_name_is_free(const struct sftp_put *put, struct err *err)
{
	struct ssh_sftp *sftp = put->link->sftp;
	struct ssh_sftp_info info;

	if (!ssh_sftp_stat(sftp, put->path, &info, err))
		return store_exists_already(put->store->label, put->name, err);
	return sftp_is_missing(sftp, err) ? 0 : sftp_set_error(put->store, put->name, err);
}

/* Some servers store objects, and need no sync.  We cannot tell them from those that do. */
static void warn_unsynced(struct sftp_store *store)
{
	if (!store->has_warned)
		log_warning("%s: the server does not confirm that files are on its disk, so a "
			    "power cut there may take the newest",
			    store->label);
	store->has_warned = true;
}

int sftp_sync_names(struct sftp_store *store, struct ssh_sftp *sftp, const char *directory,
		    struct err *err)
{
	scoped(mem) char *path = sftp_path_in(store, directory);
	bool is_durable;

	if (ssh_sftp_sync_directory(sftp, path, &is_durable, err))
		return sftp_set_error(store, NULL, err);
	if (!is_durable)
		warn_unsynced(store);
	return 0;
}

/* Creates the store's directory, but not its parent. */
static int create_dir(struct sftp_store *store, struct ssh_sftp *sftp, struct err *err)
{
	struct ssh_sftp_info info;

	if (!ssh_sftp_stat(sftp, store->url.path, &info, err)) {
		if (info.regular)
			return err_set(err, ERR_STORE, "store %s is not a directory", store->label);
		return 0;
	}
	if (!sftp_is_missing(sftp, err))
		return sftp_set_error(store, NULL, err);
	if (!ssh_sftp_mkdir(sftp, store->url.path, 0700, err)) {
		log_at(0, "created %s; if it should already exist, check the path", store->label);
		return sftp_sync_names(store, sftp, "..", err);
	}
	bool no_parent = sftp_is_missing(sftp, err);
	sftp_set_error(store, NULL, err);
	return no_parent ? err_hint(err, "its parent directory does not exist either: check the "
					 "path, or create it on the server; a path relative to the "
					 "home directory begins with /~/")
			 : -1;
}

struct stale_parts {
	uint64_t now; /* by the server's clock */
	char *names[STALE_MAX];
	size_t count;
};

static int collect_stale_part(void *arg, const char *name, const struct ssh_sftp_info *info,
			      struct err *err)
{
	struct stale_parts *stale = arg;

	(void)err;
	if (info->regular && stale->count < STALE_MAX &&
	    store_part_is_stale(name, info->at, stale->now))
		stale->names[stale->count++] = mem_strdup(name);
	return 0;
}

/* Removes unfinished files of dead runs, as far as it can. */
static void remove_stale_parts(struct sftp_put *put, struct ssh_sftp *sftp)
{
	const struct sftp_store *store = put->store;
	struct stale_parts stale = { .count = 0 };
	struct ssh_sftp_info ours;

	put->store->cleaned = true;
	/* Our new file gives the server's current time. */
	if (ssh_sftp_stat(sftp, put->part, &ours, NO_ERR))
		return;
	stale.now = ours.at;
	int failed = ssh_sftp_list(sftp, store->url.path, collect_stale_part, &stale, NO_ERR);
	for (size_t i = 0; i < stale.count; i++) {
		scoped(mem) char *path = sftp_path_in(store, stale.names[i]);
		failed = failed || ssh_sftp_unlink(sftp, path, NO_ERR);
		log_at(1, "%s: %s, left by a run that was killed, %s", store->label, stale.names[i],
		       failed ? "cannot be removed" : "was removed");
		free(stale.names[i]);
	}
}

static int open_part(struct sftp_put *put, struct err *err)
{
	struct sftp_store *store = put->store;
	struct ssh_sftp *sftp = sftp_session(store, err);

	if (!sftp || create_dir(store, sftp, err))
		return -1;
	put->link = store->link;
	put->link->users++;
	if (!put->replaces && check_name_is_free(put, err))
		return -1;
	put->file = ssh_sftp_create(sftp, put->part, 0600, err);
	put->created = put->file || err->code != ERR_REMOTE;
	if (!put->file)
		return sftp_set_error(store, put->name, err);
	if (!store->cleaned)
		remove_stale_parts(put, sftp);
	*err = ERR_INIT;
	return 0;
}

/*
 * Removes what a failed put wrote.  If our part is gone and the rename had no answer, then the
 * rename was done: the object of that name is ours, as the name was free before.
 */
static void undo_put(struct sftp_put *put, struct ssh_sftp *sftp)
{
	struct err err = ERR_INIT;

	/* The server refuses this if our rename succeeded, or the old object was never moved. */
	if (put->old && ssh_sftp_rename(sftp, put->old, put->path, &err) && err.code != ERR_REMOTE)
		return;
	if (ssh_sftp_unlink(sftp, put->part, &err) && put->renaming && sftp_is_missing(sftp, &err))
		ssh_sftp_unlink(sftp, put->path, &err);
	if (err.code != ERR_NONE)
		log_at(2, "%s: cleanup after a failed upload: %s", put->store->label, err.text);
}

void sftp_put_free(void *arg)
{
	struct sftp_put *put = arg;

	ssh_sftp_file_close(put->file);
	if (put->created && !put->done) {
		if (!ssh_broken(put->link->ssh))
			undo_put(put, put->link->sftp);
		if (ssh_broken(put->link->ssh)) { /* the cleanup is short, so it ignores Ctrl-C */
			struct sftp_link *link = sftp_connect(put->store, -1, CLEANUP_MS, NO_ERR);
			if (link)
				undo_put(put, link->sftp);
			sftp_link_release(link);
		}
	}
	sftp_link_release(put->link);
	free(put->name);
	free(put->path);
	free(put->part);
	free(put->old);
	free(put);
}

void *sftp_put_begin(void *impl, const char *name, bool replaces, struct err *err)
{
	struct sftp_put *put = mem_zalloc(sizeof(*put));
	scoped(mem) char *part = store_part_name(name);

	put->store = impl;
	put->name = mem_strdup(name);
	put->path = sftp_path_in(put->store, name);
	put->part = sftp_path_in(put->store, part);
	put->replaces = replaces;
	if (!open_part(put, err))
		return put;
	sftp_put_free(put);
	return NULL;
}

/* OpenSSH only says "failure" when the disk is full: ask for the free space. */
static int write_failed(struct sftp_put *put, struct err *err)
{
	struct ssh_sftp *sftp = put->link->sftp;
	uint64_t free_bytes = UINT64_MAX;

	if (err->code != ERR_REMOTE)
		return sftp_set_error(put->store, put->name, err);
	bool full = ssh_sftp_answer(sftp) == SSH_SFTP_FULL;
	if (!full && ssh_sftp_answer(sftp) == SSH_SFTP_REFUSED &&
	    !ssh_sftp_room(sftp, put->store->url.path, &free_bytes, NO_ERR))
		full = free_bytes < FULL_BELOW;
	if (full)
		err_set(err, ERR_STORE,
			"cannot write: no space left on the server, or quota exceeded");
	sftp_set_error(put->store, put->name, err);
	return err_hint(err, "%s: free up space in %s on %s, or choose another store",
			full ? "the disk is full" : "the disk may be full or a quota exceeded",
			put->store->url.path, put->store->url.host);
}

int sftp_put_write(void *arg, const void *data, size_t len, struct err *err)
{
	struct sftp_put *put = arg;

	put->link->used = now_ms();
	put->sent += len;
	return ssh_sftp_write(put->file, data, len, err) ? write_failed(put, err) : 0;
}

static int check_size(struct sftp_put *put, struct err *err)
{
	struct ssh_sftp_info info;

	if (ssh_sftp_stat(put->link->sftp, put->part, &info, err))
		return sftp_set_error(put->store, put->name, err);
	if (info.size == put->sent)
		return 0;
	return err_set(err, ERR_STORE, "%s/%s: the server has %llu bytes, but %llu were sent",
		       put->store->label, put->name, (unsigned long long)info.size,
		       (unsigned long long)put->sent);
}

static int rename_to_new(struct sftp_put *put, struct err *err)
{
	struct ssh_sftp *sftp = put->link->sftp;
	struct ssh_sftp_info info;

	/* Some servers violate the protocol and rename over an existing file. */
	if (check_name_is_free(put, err))
		return -1;
	put->renaming = true;
	if (!ssh_sftp_rename(sftp, put->part, put->path, err))
		return 0;
	if (err->code != ERR_REMOTE)
		return sftp_set_error(put->store, put->name, err);
	put->renaming = false; /* refused, so it was not done */
	if (!ssh_sftp_stat(sftp, put->path, &info, NO_ERR))
		return store_exists_already(put->store->label, put->name, err);
	return sftp_set_error(put->store, put->name, err);
}

/*
 * For servers that cannot replace a file: moves the old one away first.  undo_put() moves it
 * back on failure.
 */
static int rename_in_steps(struct sftp_put *put, struct err *err)
{
	struct ssh_sftp *sftp = put->link->sftp;
	scoped(mem) char *name = store_part_name(put->name);
	struct ssh_sftp_info info;
	struct err ignored = ERR_INIT;

	if (ssh_sftp_stat(sftp, put->path, &info, err))
		return -1;
	if (!info.regular)
		return err_set(err, ERR_STORE, "it exists and is not a regular file");
	put->old = sftp_path_in(put->store, name);
	if (ssh_sftp_rename(sftp, put->path, put->old, err) ||
	    ssh_sftp_rename(sftp, put->part, put->path, err))
		return -1;
	if (ssh_sftp_unlink(sftp, put->old, &ignored))
		log_at(1, "%s: cannot remove %s: %s", put->store->label, name, ignored.text);
	mem_scoped(&put->old);
	put->old = NULL; /* nothing is moved back from now on */
	return 0;
}

/* Plain rename first: if the name is free, every server can do that. */
static int rename_over(struct sftp_put *put, struct err *err)
{
	struct ssh_sftp *sftp = put->link->sftp;

	if (!ssh_sftp_rename(sftp, put->part, put->path, err) ||
	    (err->code == ERR_REMOTE && !ssh_sftp_replace(sftp, put->part, put->path, err)) ||
	    (err->code == ERR_REMOTE && !rename_in_steps(put, err)))
		return 0;
	return sftp_set_error(put->store, put->name, err);
}

int sftp_put_end(void *arg, struct err *err)
{
	struct sftp_put *put = arg;
	bool durable;

	put->link->used = now_ms();
	if (ssh_sftp_sync(put->file, &durable, err))
		return write_failed(put, err);
	if (!durable)
		warn_unsynced(put->store);
	ssh_sftp_file_close(put->file);
	put->file = NULL;
	if (check_size(put, err) ||
	    (put->replaces ? rename_over(put, err) : rename_to_new(put, err)))
		return -1;
	*err = ERR_INIT;
	if (durable && sftp_sync_names(put->store, put->link->sftp, ".", err))
		return -1;
	put->done = true;
	return 0;
}
