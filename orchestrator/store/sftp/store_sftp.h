/*
 * store_sftp: shared by the files of the SFTP driver: store_sftp.c reads, lists and removes,
 * store_sftp_put.c writes, store_sftp_url.c parses the URL.
 */
#pragma once

#include "node/ssh/ssh.h"
#include "node/ssh/ssh_sftp.h"
#include "store/store.h"

#include <stdbool.h>
#include <stdint.h>

/* sftp://[user@]host[:port]/absolute/directory; /~/directory is below the user's home. */
struct sftp_url {
	char *user;    /* NULL: not given */
	char *host;    /* an IPv6 address without its brackets */
	unsigned port; /* 0: not given */
	char *path;    /* without a '/' at the end, unless it is "/"; ".": the home */
};

/* -1: USAGE, also for a URL with a password.  Free the strings with sftp_url_release. */
int sftp_url_parse(const char *url, struct sftp_url *out, struct err *err);
void sftp_url_release(struct sftp_url *url);

/*
 * One SFTP session.  The store and the files that are open in it share it; the last user closes it.
 */
struct sftp_link {
	struct ssh *ssh;
	struct ssh_sftp *sftp;
	uint64_t used; /* last time, monotonic ms */
	unsigned users;
};

struct sftp_store {
	struct sftp_url url;
	struct ssh_settings settings; /* with the URL's user and port */
	char *label;                  /* the URL, for messages */
	int cancel_fd;
	uint64_t stall_ms;
	struct sftp_link *link; /* NULL: not connected */
	bool cleaned;           /* unfinished files of dead runs were removed */
	bool has_warned;        /* that the server does not sync */
};

/* Opens a new session with a reference count of 1.  `ms` is the timeout.  NULL: as ssh_open. */
struct sftp_link *sftp_connect(const struct sftp_store *store, int cancel_fd, uint64_t ms,
			       struct err *err);
void sftp_link_release(struct sftp_link *link); /* NULL is allowed */

/* The store's session; connects again if it has ended.  It belongs to store->link. */
struct ssh_sftp *sftp_session(struct sftp_store *store, struct err *err);

/* The path of an object on the server; the caller frees it. */
char *sftp_path_in(const struct sftp_store *store, const char *name);

/*
 * Puts the store and the object's name (NULL: none) in front of an error; turns REMOTE into STORE,
 * and SSH into the plain words for a lost connection.  Returns -1.
 */
int sftp_set_error(const struct sftp_store *store, const char *name, struct err *err);

/* Whether the last call failed because there is no such file. */
bool sftp_is_missing(struct ssh_sftp *sftp, const struct err *err);

/*
 * Syncs the names in the store's directory (".") or its parent ("..").  If the server cannot, it
 * warns once.  -1: as sftp_set_error(), if the connection fails.
 */
int sftp_sync_names(struct sftp_store *store, struct ssh_sftp *sftp, const char *directory,
		    struct err *err);

/* The put functions of struct store_driver. */
void *sftp_put_begin(void *impl, const char *name, bool replaces, struct err *err);
int sftp_put_write(void *put, const void *data, size_t len, struct err *err);
int sftp_put_end(void *put, struct err *err);
void sftp_put_free(void *put);
