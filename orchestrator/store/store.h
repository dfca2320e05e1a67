/*
 * store: where snapshots are kept: a directory (a path or file:///dir), s3://bucket/prefix,
 * azure://container/prefix, or sftp://user@host[:port]/dir.  A store has no directories: one name
 * is one object.
 *
 * Use a store from one thread at a time, and free its puts before you close it.
 */
#pragma once

#include "base/err.h"
#include "node/node_ssh.h"
#include "snapshot/stream.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

enum {
	STORE_NAME_MAX = 255,
	STORE_OBJECTS_MAX = 100000,
	STORE_PART_OLD_S = 24 * 3600, /* an unfinished file of this age belongs to a dead run */
	STORE_DOCUMENT_MAX = 1024 * 1024,
	STORE_BATCH_MAX = 1000, /* names; the limit of S3's DeleteObjects */
};

/* NULL: from the environment and the profile, see aws_env.h. */
struct store_s3_settings {
	const char *endpoint;
	const char *region;
	const char *profile;
	const char *ca_file;
	const char *ca;         /* PEM; used if nothing names a file */
	const char *sse;        /* "AES256", "aws:kms"; NULL: do not ask for encryption */
	const char *kms_key_id; /* with aws:kms */
	int path_style;         /* 1, 0; -1: path style when an endpoint is given */
};

struct store_settings {
	struct store_s3_settings s3;
	struct ssh_settings ssh; /* for sftp:// */
	int cancel_fd;           /* readable: give up with CANCELLED; -1: none */
	uint64_t stall_ms;       /* give up after so long without a byte; 0: 60 s */
	uint64_t retry_ms;       /* a read outlasts an outage of this length; 0: it fails soon */
	uint64_t version_at;     /* s3://: read it as it was at the end of this second; 0: now */
	bool shares_memory;      /* several stores are written to at once: each uses less memory */
	bool creates_quietly;    /* a directory below an open store is made without a notice */
};

struct store_object {
	const char *name; /* valid for the call */
	uint64_t size;    /* bytes */
	uint64_t at;      /* last change, seconds since 1970 */
};

struct store;
struct arena;
struct tree;

/*
 * Parses the URL and reads the credentials.  Connects to nothing: the first call that needs the
 * server does.  Strings in the settings must live as long as the store.  NULL: USAGE (not the URL
 * of a store), CONFIG.
 */
struct store *store_open(const char *url, const struct store_settings *settings, struct err *err);
/* Opens the subdirectory `name` of a store, as a store of its own with the same settings. */
struct store *store_open_below(const struct store *store, const char *name, struct err *err);
void store_close(struct store *store); /* NULL is allowed */
void store_scoped(struct store **store);

/*
 * -1 (USAGE): the text has a URL with the signature of a SAS, which would be shown wherever the
 * text is.  The error does not quote it.
 */
int store_check_no_signature(const char *text, struct err *err);

/* True for the URL of any store but a directory. */
bool store_is_remote(const char *url);

/*
 * The environment variables that hold the credentials for such a store, NULL-terminated.  NULL: it
 * is not reached with variables alone, so a pod cannot use it.
 */
const char *const *store_credential_names(const char *url);

/*
 * A map of the environment variables with which another process reaches this store as we do.
 * Temporary credentials are left out, because that process could not renew them.  The values are
 * secrets: wipe the arena.
 */
struct tree *store_variables(const struct store *store, struct arena *arena);

/*
 * 0 when an object may have this name: 1 to STORE_NAME_MAX bytes of UTF-8 without control
 * characters, '/', "..", a dot in front, or ".part" at the end.  -1: USAGE.  All functions below
 * check their names with it; store_list skips objects with other names.
 */
int store_name_check(const char *name, struct err *err);

/*
 * Begins a new object.  Write its bytes to the sink, then call the sink's `end`: it makes the
 * object durable and gives it its name.  An existing object is never overwritten: STORE, "exists
 * already", from store_put() or from `end`.  Always call store_put_free() last.  If `end` did not
 * return 0, that removes what was written, on the server too (Azure does that itself, after a
 * week).
 *
 * The first put of a store also removes unfinished files of dead runs (store_part_is_stale).
 */
struct store_put;
struct store_put *store_put(struct store *store, const char *name, struct err *err);
struct sink *store_put_sink(struct store_put *put);
/* Aborts the put from any thread, so that a blocked writer returns soon.  NULL is allowed. */
void store_put_stop(struct store_put *put);
void store_put_free(struct store_put *put); /* NULL is allowed */
void store_put_scoped(struct store_put **put);
/* A whole put, of bytes that are in memory. */
int store_write(struct store *store, const char *name, const struct buf *bytes, struct err *err);

/*
 * Writes a small document (at most STORE_DOCUMENT_MAX bytes, else BUG) and replaces the one of that
 * name, if any.  Needs no right to delete.  Never use it for a snapshot.
 *
 * On -1 the old document is still there; only if the server's answer was lost, it may be the new
 * one.  On an SFTP server without posix-rename@openssh.com there is no document for a moment.
 */
int store_replace(struct store *store, const char *name, const void *data, size_t len,
		  struct err *err);

/*
 * Writes an object to the sink, and ends the sink only if all bytes arrived.  -1: STORE (no such
 * object, refused), SSH, TIMEOUT, CANCELLED, or the sink's error.
 */
int store_get(struct store *store, const char *name, struct sink *to, struct err *err);

/* Whether store_get_aside() works in this store. */
bool store_can_get_aside(const struct store *store);

/*
 * One try of store_get, which any number of threads may make while another uses the store.  It
 * gives up soon after *stopped becomes true.  For read_ahead.h.
 */
int store_get_aside(const struct store *store, const char *name, struct sink *to,
		    const atomic_bool *stopped, struct err *err);

/* Appends a small object to the buffer.  -1: CONFIG when it does not fit, else as store_get. */
int store_read(struct store *store, const char *name, struct buf *out, struct err *err);

/* Called for each object; a non-zero result stops the listing.  It must not use the store. */
typedef int store_each_fn(void *arg, const struct store_object *object, struct err *err);

/*
 * Lists the complete objects whose names begin with prefix ("": all), in no order.  -1: STORE, also
 * for more than STORE_OBJECTS_MAX objects that count, and with CAUSE_MISSING if the store's
 * directory does not exist; or the error of `each`.
 */
int store_list(struct store *store, const char *prefix, store_each_fn *each, void *arg,
	       struct err *err);

/* Size and time of an object.  -1: STORE, with *missing true if there is no such object. */
int store_stat(struct store *store, const char *name, struct store_object *out, bool *missing,
	       struct err *err);

/* The same, but a missing object is no error: 0, with *found false. */
int store_find(struct store *store, const char *name, struct store_object *out, bool *found,
	       struct err *err);

/* Whether the store says that it has no such object.  False also if it cannot tell. */
bool store_lacks(struct store *store, const char *name);

/* Removes an object.  0 also when there was none. */
int store_remove(struct store *store, const char *name, struct err *err);

/*
 * Removes up to STORE_BATCH_MAX objects, with one request where the store can.  After -1 any of
 * them may be gone.
 */
int store_remove_all(struct store *store, const char *const names[], size_t count, struct err *err);

/*
 * One kind of store.  store.c checks names before it calls a driver, and filters what `list` gives.
 * `put_begin` with `replaces` is for store_replace().  The drivers: store_dir.c, store_s3.c,
 * store_azure.c, store_sftp.c.
 */
struct store_driver {
	const char *scheme; /* "file", "s3", "azure", "sftp" */
	void *(*open)(const char *url, const struct store_settings *settings, struct err *err);
	void (*close)(void *impl);
	void *(*put_begin)(void *impl, const char *name, bool replaces, struct err *err);
	int (*put_write)(void *put, const void *data, size_t len, struct err *err);
	int (*put_end)(void *put, struct err *err);
	void (*put_stop)(void *put); /* NULL: the driver never waits for long */
	void (*put_free)(void *put);
	int (*get)(void *impl, const char *name, struct sink *to, struct err *err);
	int (*list)(void *impl, const char *prefix, store_each_fn *each, void *arg,
		    struct err *err);
	int (*stat)(void *impl, const char *name, struct store_object *out, bool *missing,
		    struct err *err);
	int (*remove)(void *impl, const char *name, struct err *err);
	/* These two may be NULL.  After false the objects are removed one by one. */
	int (*get_aside)(const void *impl, const char *name, struct sink *to,
			 const atomic_bool *stopped, struct err *err);
	bool (*remove_batch)(void *impl, const char *const names[], size_t count);
	/* Both are NULL, or neither: see store_credential_names() and store_variables(). */
	const char *const *credential_names;
	void (*add_variables)(const void *impl, struct arena *arena, struct tree *map);
};

extern const struct store_driver store_dir_driver;
extern const struct store_driver store_s3_driver;
extern const struct store_driver store_azure_driver;
extern const struct store_driver store_sftp_driver;

/* --- for the drivers */

/* Whether it counts towards STORE_OBJECTS_MAX.  Segments of etcd's WAL have no limit. */
bool store_name_counts(const char *name);

/*
 * A new object is written under this name first: ".NAME.part-0123456789abcdef", with random digits,
 * and NAME cut to fit a file system.  The caller frees it.
 */
char *store_part_name(const char *name);

/*
 * True if `name` is such a name and was last written more than STORE_PART_OLD_S ago.  Take both
 * times from the server's clock, not from ours.
 */
bool store_part_is_stale(const char *name, uint64_t written, uint64_t now);

/* The error for a name that is in use; `store` is its URL or path.  Returns -1. */
int store_exists_already(const char *store, const char *name, struct err *err);

/*
 * Decodes %XX in place.  Returns the new length, which counts a NUL that came from "%00"; -1: a '%'
 * without two hex digits.
 */
ssize_t store_percent_decode(char *text);

/*
 * Decodes `len` bytes of a URL.  NULL (USAGE): bad digits, a control character.  The caller frees
 * it.
 */
char *store_url_decode(const char *text, size_t len, struct err *err);

/* Reads the whole object.  -1: CORRUPT (its SHA-256 differs), or the store's error. */
int store_check_hash(struct store *store, const char *object, const char *sha256, struct err *err);
