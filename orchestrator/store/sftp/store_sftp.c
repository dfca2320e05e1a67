/*
 * store_sftp: a store that is a directory on an SFTP server.  Each store has one session.  If that
 * broke, or the server closed it while it was idle, the next call connects again; a call that has
 * begun never does.
 */
#include "store/sftp/store_sftp.h"

#include "base/log.h"

#include <stdlib.h>

enum {
	STALL_MS = 60 * 1000,
	IDLE_MS = 5 * 1000, /* after such a pause, test the session before use */
};

void sftp_link_release(struct sftp_link *link)
{
	if (!link || --link->users)
		return;
	ssh_sftp_close(link->sftp);
	ssh_close(link->ssh);
	free(link);
}

struct sftp_link *sftp_connect(const struct sftp_store *store, int cancel_fd, uint64_t ms,
			       struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	uint64_t deadline = deadline_in(ms);
	struct ssh_target target;
	struct ssh *ssh = NULL;

	if (!ssh_config_read(&store->settings, store->url.host, deadline, cancel_fd, arena, &target,
			     err))
		ssh = ssh_open(&target, deadline, err);
	struct ssh_sftp *sftp = ssh ? ssh_sftp_open(ssh, ms, err) : NULL;

	if (!sftp) {
		ssh_close(ssh);
		err_in(err, "store %s", store->label);
		return NULL;
	}
	struct sftp_link *link = mem_zalloc(sizeof(*link));
	*link = (struct sftp_link){ .ssh = ssh, .sftp = sftp, .used = now_ms(), .users = 1 };
	return link;
}

static bool is_session_alive(struct sftp_link *link)
{
	struct ssh_sftp_info info;

	if (!ssh_broken(link->ssh) && now_ms() - link->used > IDLE_MS)
		ssh_sftp_stat(link->sftp, ".", &info, NO_ERR);
	return !ssh_broken(link->ssh);
}

struct ssh_sftp *sftp_session(struct sftp_store *store, struct err *err)
{
	if (store->link && !is_session_alive(store->link)) {
		log_at(2, "%s: the session was closed; reconnecting", store->label);
		sftp_link_release(store->link);
		store->link = NULL;
	}
	if (!store->link)
		store->link = sftp_connect(store, store->cancel_fd, store->stall_ms, err);
	if (!store->link)
		return NULL;
	store->link->used = now_ms();
	err->code = ERR_NONE;
	return store->link->sftp;
}

char *sftp_path_in(const struct sftp_store *store, const char *name)
{
	const char *directory = store->url.path;

	return mem_printf("%s%s%s", directory, strcmp(directory, "/") == 0 ? "" : "/", name);
}

int sftp_set_error(const struct sftp_store *store, const char *name, struct err *err)
{
	if (err->code == ERR_SSH) {
		/* libssh2's messages mean nothing to a user, so they go to the log only. */
		scoped(mem) char *what =
			mem_printf("%.*s", (int)strcspn(err->text, ":"), err->text);
		log_at(2, "%s: %s", store->label, err->text);
		err_set(err, ERR_SSH, "%s: the connection was lost", what);
		err_because(err, CAUSE_NO_ANSWER);
		err_hint(err, "try again; the log of sshd on %s may say why", store->url.host);
	}
	if (err->code == ERR_REMOTE)
		err->code = ERR_STORE;
	return name ? err_in(err, "%s/%s", store->label, name)
		    : err_in(err, "store %s", store->label);
}

bool sftp_is_missing(struct ssh_sftp *sftp, const struct err *err)
{
	return err->code == ERR_REMOTE && ssh_sftp_answer(sftp) == SSH_SFTP_MISSING;
}

static void sftp_close(void *impl)
{
	struct sftp_store *store = impl;

	sftp_link_release(store->link);
	sftp_url_release(&store->url);
	free(store->label);
	free(store);
}

static void *sftp_open(const char *url, const struct store_settings *settings, struct err *err)
{
	struct sftp_url parsed;

	if (sftp_url_parse(url, &parsed, err))
		return NULL;
	struct sftp_store *store = mem_zalloc(sizeof(*store));
	store->settings = settings->ssh;
	if (parsed.user)
		store->settings.user = parsed.user;
	if (parsed.port)
		store->settings.port = parsed.port;
	store->url = parsed;
	store->label = mem_strdup(url);
	for (size_t len = strlen(store->label); len && store->label[len - 1] == '/'; len--)
		store->label[len - 1] = '\0';
	store->cancel_fd = settings->cancel_fd;
	store->stall_ms = settings->stall_ms ? settings->stall_ms : STALL_MS;
	return store;
}

static int stat_object(struct sftp_store *store, struct ssh_sftp *sftp, const char *name,
		       struct ssh_sftp_info *info, bool *missing, struct err *err)
{
	scoped(mem) char *path = sftp_path_in(store, name);

	*missing = false;
	if (ssh_sftp_stat(sftp, path, info, err)) {
		*missing = sftp_is_missing(sftp, err);
		return *missing ? err_set(err, ERR_STORE, "%s has no object %s", store->label, name)
				: sftp_set_error(store, name, err);
	}
	if (info->regular)
		return 0;
	return err_set(err, ERR_STORE, "%s/%s is not a regular file", store->label, name);
}

static int sftp_stat(void *impl, const char *name, struct store_object *out, bool *missing,
		     struct err *err)
{
	struct sftp_store *store = impl;
	struct ssh_sftp *sftp = sftp_session(store, err);
	struct ssh_sftp_info info;

	if (!sftp || stat_object(store, sftp, name, &info, missing, err))
		return -1;
	*out = (struct store_object){ name, info.size, info.at };
	return 0;
}

static int send_object(struct sftp_store *store, struct ssh_sftp_file *file, const char *name,
		       uint64_t size, struct sink *to, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(SSH_SFTP_CHUNK);
	uint64_t total = 0;
	size_t got;

	do {
		if (ssh_sftp_read(file, size, chunk, &got, err))
			return sftp_set_error(store, name, err);
		if (got && sink_write(to, chunk, got, err))
			return -1;
		total += got;
	} while (got);
	if (total != size)
		return err_set(err, ERR_STORE, "%s/%s: received %llu of %llu bytes", store->label,
			       name, (unsigned long long)total, (unsigned long long)size);
	return sink_end(to, err);
}

static int sftp_get(void *impl, const char *name, struct sink *to, struct err *err)
{
	struct sftp_store *store = impl;
	struct ssh_sftp *sftp = sftp_session(store, err);
	struct ssh_sftp_info info;
	bool ignored;

	/* Stat first, because opening a FIFO would block the server. */
	if (!sftp || stat_object(store, sftp, name, &info, &ignored, err))
		return -1;
	scoped(mem) char *path = sftp_path_in(store, name);
	struct ssh_sftp_file *file = ssh_sftp_read_open(sftp, path, err);
	if (!file)
		return sftp_set_error(store, name, err);
	struct sftp_link *link = store->link; /* the sink may make the store reconnect */
	link->users++;
	int rc = send_object(store, file, name, info.size, to, err);
	ssh_sftp_file_close(file);
	sftp_link_release(link);
	return rc;
}

/* The state of sftp_list. */
struct listing {
	store_each_fn *each;
	void *arg;
	bool stopped;
};

static int list_entry(void *arg, const char *name, const struct ssh_sftp_info *info,
		      struct err *err)
{
	struct listing *l = arg;
	struct store_object object = { name, info->size, info->at };

	l->stopped = info->regular && l->each(l->arg, &object, err);
	return l->stopped ? -1 : 0;
}

static int sftp_list(void *impl, const char *prefix, store_each_fn *each, void *arg,
		     struct err *err)
{
	struct sftp_store *store = impl;
	struct listing l = { each, arg, false };
	struct ssh_sftp *sftp = sftp_session(store, err);

	(void)prefix; /* SFTP cannot filter, so store.c does */
	if (!sftp)
		return -1;
	if (!ssh_sftp_list(sftp, store->url.path, list_entry, &l, err))
		return 0;
	if (!l.stopped && sftp_is_missing(sftp, err))
		err_because(err, CAUSE_MISSING);
	return l.stopped ? -1 : sftp_set_error(store, NULL, err);
}

static int sftp_remove(void *impl, const char *name, struct err *err)
{
	struct sftp_store *store = impl;
	struct ssh_sftp *sftp = sftp_session(store, err);
	scoped(mem) char *path = sftp_path_in(store, name);

	if (!sftp)
		return -1;
	if (!ssh_sftp_unlink(sftp, path, err))
		return sftp_sync_names(store, sftp, ".", err);
	if (!sftp_is_missing(sftp, err))
		return sftp_set_error(store, name, err);
	*err = ERR_INIT;
	return 0;
}

const struct store_driver store_sftp_driver = {
	.scheme = "sftp",
	.open = sftp_open,
	.close = sftp_close,
	.put_begin = sftp_put_begin,
	.put_write = sftp_put_write,
	.put_end = sftp_put_end,
	.put_free = sftp_put_free,
	.get = sftp_get,
	.list = sftp_list,
	.stat = sftp_stat,
	.remove = sftp_remove,
};
