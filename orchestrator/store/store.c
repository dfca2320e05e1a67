/* Picks the driver by the URL and checks names, so that a driver only sees good ones. */
#include "store/store.h"

#include "base/digest.h"
#include "base/file.h"
#include "base/json.h"
#include "base/log.h"
#include "base/tree.h"
#include "snapshot/hash_stage.h"

#include <ctype.h>
#include <stdlib.h>
#include <unistd.h>

enum { PART_STEM_MAX = 200 }; /* bytes of NAME in a part's name: file systems take 255 in all */
enum { RETRY_PAUSE_MS = 2000 };

struct store {
	const struct store_driver *driver;
	void *impl;
	char *url;
	struct store_settings settings; /* for store_open_below */
};

struct store_put {
	struct sink sink; /* must be first: the sink is cast to the put */
	const struct store_driver *driver;
	void *impl;
	bool closed; /* it ended or failed: refuse more bytes */
};

static const struct store_driver *const drivers[] = { &store_dir_driver, &store_s3_driver,
						      &store_azure_driver, &store_sftp_driver };

/* NULL: the URL names no store. */
static const struct store_driver *driver_of(const char *url)
{
	const char *scheme_end = strstr(url, "://");

	for (size_t i = 0; scheme_end && i < LENGTH(drivers); i++) {
		size_t len = strlen(drivers[i]->scheme);
		if (len == (size_t)(scheme_end - url) && strncmp(url, drivers[i]->scheme, len) == 0)
			return drivers[i];
	}
	/* A mistyped URL or a HOST:DIRECTORY must not become a local directory. */
	bool has_host = url[strcspn(url, ":/")] == ':' && access(url, F_OK) != 0;
	return !*url || scheme_end || has_host ? NULL : &store_dir_driver;
}

int store_check_no_signature(const char *text, struct err *err)
{
	const char *url = strstr(text, "://");

	if (!url || (!strstr(url, "?sig=") && !strstr(url, "&sig=")))
		return 0;
	err_set(err, ERR_USAGE, "a SAS URL is a secret, so it cannot be the name of a store");
	return err_hint(err, "put it into the variable AZURE_STORAGE_SAS_URL, and name the store "
			     "azure://CONTAINER/PREFIX");
}

bool store_is_remote(const char *url)
{
	const struct store_driver *driver = driver_of(url);

	return driver && driver != &store_dir_driver;
}

const char *const *store_credential_names(const char *url)
{
	const struct store_driver *driver = driver_of(url);

	return driver ? driver->credential_names : NULL;
}

struct tree *store_variables(const struct store *store, struct arena *arena)
{
	struct tree *map = tree_map(arena);

	if (store->driver->add_variables)
		store->driver->add_variables(store->impl, arena, map);
	return map;
}

struct store *store_open(const char *url, const struct store_settings *settings, struct err *err)
{
	const struct store_driver *driver = driver_of(url);

	if (store_check_no_signature(url, err))
		return NULL;
	if (!driver) {
		err_set(err, ERR_USAGE, "%s%s is not a store", *url ? "" : "an empty string", url);
		err_hint(err, "a store is a directory, file:///DIRECTORY, s3://BUCKET/PREFIX, "
			      "azure://CONTAINER/PREFIX or sftp://USER@HOST/DIRECTORY");
		return NULL;
	}
	void *impl = driver->open(url, settings, err);
	if (!impl)
		return NULL;
	struct store *store = mem_zalloc(sizeof(*store));
	*store = (struct store){ driver, impl, mem_strdup(url), *settings };
	store->settings.creates_quietly = true;
	return store;
}

struct store *store_open_below(const struct store *store, const char *name, struct err *err)
{
	scoped(mem) char *url =
		mem_printf("%s%s%s", store->url, text_ends(store->url, "/") ? "" : "/", name);

	return store_open(url, &store->settings, err);
}

void store_close(struct store *store)
{
	if (!store)
		return;
	store->driver->close(store->impl);
	free(store->url);
	free(store);
}

void store_scoped(struct store **store)
{
	store_close(*store);
}

/* Whether it is UTF-8 without control characters, which include U+0080 to U+009F. */
static bool is_plain_text(const char *text)
{
	for (const char *at = text; (at = strchr(at, 0xc2)); at++)
		if ((unsigned char)at[1] < 0xa0)
			return false;
	return text_is_printable(text) && json_is_text(text, strlen(text));
}

/* What is wrong with a name; NULL: nothing. */
static const char *name_fault(const char *name)
{
	size_t len = strlen(name);

	if (len == 0)
		return "it is empty";
	if (len > STORE_NAME_MAX)
		return "it has more than 255 bytes";
	if (!is_plain_text(name))
		return "it has a control character or a byte that is not UTF-8";
	if (strchr(name, '/'))
		return "it has a '/'";
	if (name[0] == '.')
		return "it begins with a dot";
	if (strstr(name, ".."))
		return "it has two dots in a row";
	if (text_ends(name, ".part"))
		return "it ends in .part, which marks unfinished files";
	return NULL;
}

int store_name_check(const char *name, struct err *err)
{
	const char *fault = name_fault(name);

	if (!fault)
		return 0;
	return err_set(err, ERR_USAGE, "'%.60s%s' is not a valid name in a store: %s", name,
		       strlen(name) > 60 ? "..." : "", fault);
}

static int put_sink_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct store_put *put = (struct store_put *)sink;

	if (put->closed)
		return err_set(err, ERR_BUG,
			       "cannot write to an object that is complete or aborted");
	if (len == 0 || !put->driver->put_write(put->impl, data, len, err))
		return 0;
	put->closed = true;
	return -1;
}

static int put_sink_end(struct sink *sink, struct err *err)
{
	struct store_put *put = (struct store_put *)sink;

	if (put->closed)
		return err_set(err, ERR_BUG, "cannot finish an object that is complete or aborted");
	put->closed = true;
	return put->driver->put_end(put->impl, err);
}

static struct store_put *begin_put(struct store *store, const char *name, bool replaces,
				   struct err *err)
{
	if (store_name_check(name, err))
		return NULL;
	void *impl = store->driver->put_begin(store->impl, name, replaces, err);
	if (!impl)
		return NULL;
	struct store_put *put = mem_zalloc(sizeof(*put));
	put->sink = (struct sink){ .write = put_sink_write, .end = put_sink_end };
	put->driver = store->driver;
	put->impl = impl;
	return put;
}

struct store_put *store_put(struct store *store, const char *name, struct err *err)
{
	return begin_put(store, name, false, err);
}

int store_write(struct store *store, const char *name, const struct buf *bytes, struct err *err)
{
	scoped(store_put) struct store_put *put = store_put(store, name, err);

	if (!put || sink_write(&put->sink, bytes->data, bytes->len, err))
		return -1;
	return sink_end(&put->sink, err);
}

int store_replace(struct store *store, const char *name, const void *data, size_t len,
		  struct err *err)
{
	if (len > STORE_DOCUMENT_MAX)
		return err_set(err, ERR_BUG, "%s is too large to replace an existing object", name);
	scoped(store_put) struct store_put *put = begin_put(store, name, true, err);
	if (!put || sink_write(store_put_sink(put), data, len, err))
		return -1;
	return sink_end(store_put_sink(put), err);
}

struct sink *store_put_sink(struct store_put *put)
{
	return &put->sink;
}

void store_put_stop(struct store_put *put)
{
	if (put && put->driver->put_stop)
		put->driver->put_stop(put->impl);
}

void store_put_free(struct store_put *put)
{
	if (!put)
		return;
	put->driver->put_free(put->impl);
	free(put);
}

void store_put_scoped(struct store_put **put)
{
	store_put_free(*put);
}

/*
 * After a failed read: if the store may come back, waits a little, clears *err and returns true.
 * *end starts as 0.  A store that has been given up is not waited for again.
 */
static bool wait_to_retry(struct store *store, uint64_t *end, struct err *err)
{
	if (!store->settings.retry_ms ||
	    (err->cause != CAUSE_NO_ANSWER && err->cause != CAUSE_UNREACHABLE))
		return false;
	if (!*end) {
		*end = deadline_in(store->settings.retry_ms);
		log_warning("%s; trying again for up to %llu s", err->text,
			    (unsigned long long)store->settings.retry_ms / 1000);
	}
	if (now_ms() >= *end ||
	    file_wait_cancel(store->settings.cancel_fd, RETRY_PAUSE_MS, NO_ERR)) {
		store->settings.retry_ms = 0;
		return false;
	}
	*err = ERR_INIT;
	return true;
}

/* Passes on only what an earlier attempt has not.  Readers check the whole against a hash. */
struct resuming_sink {
	struct sink sink, *to;
	uint64_t received, passed_on;
};

static int resuming_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct resuming_sink *r = (struct resuming_sink *)sink;

	r->received += len;
	if (r->received <= r->passed_on)
		return 0;
	const size_t fresh = (size_t)(r->received - r->passed_on);
	r->passed_on = r->received;
	return sink_write(r->to, (const char *)data + len - fresh, fresh, err);
}

static int resuming_end(struct sink *sink, struct err *err)
{
	return sink_end(((struct resuming_sink *)sink)->to, err);
}

int store_get(struct store *store, const char *name, struct sink *to, struct err *err)
{
	struct resuming_sink r = { { .write = resuming_write, .end = resuming_end }, .to = to };
	uint64_t end = 0;

	if (store_name_check(name, err))
		return -1;
	for (; store->driver->get(store->impl, name, &r.sink, err); r.received = 0)
		if (!wait_to_retry(store, &end, err))
			return -1;
	return 0;
}

bool store_can_get_aside(const struct store *store)
{
	return store->driver->get_aside != NULL;
}

int store_get_aside(const struct store *store, const char *name, struct sink *to,
		    const atomic_bool *stopped, struct err *err)
{
	if (store_name_check(name, err))
		return -1;
	return store->driver->get_aside(store->impl, name, to, stopped, err);
}

int store_read(struct store *store, const char *name, struct buf *out, struct err *err)
{
	struct buf_sink to = buf_sink_to(out, ERR_CONFIG);

	return store_get(store, name, &to.sink, err);
}

/* The arguments of store_list. */
struct listing {
	const char *prefix;
	store_each_fn *each;
	void *arg;
	size_t count;
	size_t received, passed_on; /* as in struct resuming_sink */
};

bool store_name_counts(const char *name)
{
	return !text_ends(name, ".log");
}

static int list_good_name(void *arg, const struct store_object *object, struct err *err)
{
	struct listing *listing = arg;

	if (name_fault(object->name) ||
	    strncmp(object->name, listing->prefix, strlen(listing->prefix)) != 0 ||
	    ++listing->received <= listing->passed_on)
		return 0;
	listing->passed_on++;
	if (store_name_counts(object->name) && ++listing->count > STORE_OBJECTS_MAX)
		return err_set(err, ERR_STORE, "the store has more than %d objects",
			       STORE_OBJECTS_MAX);
	return listing->each(listing->arg, object, err);
}

int store_list(struct store *store, const char *prefix, store_each_fn *each, void *arg,
	       struct err *err)
{
	struct listing listing = { prefix, each, arg, .count = 0 };
	uint64_t end = 0;

	while (store->driver->list(store->impl, prefix, list_good_name, &listing, err)) {
		if (!wait_to_retry(store, &end, err))
			return -1;
		listing.received = 0;
	}
	return 0;
}

int store_stat(struct store *store, const char *name, struct store_object *out, bool *missing,
	       struct err *err)
{
	uint64_t end = 0;

	*missing = false;
	if (store_name_check(name, err))
		return -1;
	while (store->driver->stat(store->impl, name, out, missing, err))
		if (!wait_to_retry(store, &end, err))
			return -1;
	out->name = name;
	return 0;
}

int store_find(struct store *store, const char *name, struct store_object *out, bool *found,
	       struct err *err)
{
	struct err why = ERR_INIT;
	bool missing;

	*found = !store_stat(store, name, out, &missing, &why);
	if (*found || missing)
		return 0;
	*err = why;
	return -1;
}

bool store_lacks(struct store *store, const char *name)
{
	struct store_object object;
	bool missing;

	return store_stat(store, name, &object, &missing, NO_ERR) && missing;
}

int store_remove(struct store *store, const char *name, struct err *err)
{
	if (store_name_check(name, err))
		return -1;
	return store->driver->remove(store->impl, name, err);
}

int store_remove_all(struct store *store, const char *const names[], size_t count, struct err *err)
{
	for (size_t i = 0; i < count; i++)
		if (store_name_check(names[i], err))
			return -1;
	if (count > 1 && store->driver->remove_batch &&
	    store->driver->remove_batch(store->impl, names, count))
		return 0;
	/* Not every server knows batches, and a single request has the better error. */
	for (size_t i = 0; i < count; i++)
		if (store->driver->remove(store->impl, names[i], err))
			return -1;
	return 0;
}

char *store_part_name(const char *name)
{
	size_t stem = strlen(name);
	uint8_t random[8];
	char digits[2 * sizeof(random) + 1];

	if (stem > PART_STEM_MAX) /* do not cut a character in two: some file systems refuse that */
		for (stem = PART_STEM_MAX; stem > 0 && ((unsigned char)name[stem] & 0xc0) == 0x80;)
			stem--;
	random_bytes(random, sizeof(random));
	digest_hex(random, sizeof(random), digits);
	return mem_printf(".%.*s.part-%s", (int)stem, name, digits);
}

bool store_part_is_stale(const char *name, uint64_t written, uint64_t now)
{
	static const char mark[] = ".part-";
	enum { MARK = sizeof(mark) - 1, DIGITS = 16 };
	size_t len = strlen(name);

	if (name[0] != '.' || len < 1 + 1 + MARK + DIGITS || len > STORE_NAME_MAX)
		return false;
	size_t stem = len - MARK - DIGITS - 1; /* bytes of NAME */
	const char *end = name + 1 + stem;
	if (memcmp(end, mark, MARK) != 0 || strspn(end + MARK, "0123456789abcdef") != DIGITS)
		return false;
	scoped(mem) char *object = mem_printf("%.*s", (int)stem, name + 1);
	return !name_fault(object) && now > written && now - written > STORE_PART_OLD_S;
}

int store_exists_already(const char *store, const char *name, struct err *err)
{
	err_set(err, ERR_STORE, "%s/%s already exists", store, name);
	return err_hint(err, "an object is never overwritten: choose another name");
}

ssize_t store_percent_decode(char *text)
{
	char *to = text;

	for (const char *from = text; *from; from++, to++) {
		*to = *from;
		if (*from != '%')
			continue;
		const char digits[3] = { from[1], from[1] ? from[2] : '\0' };
		if (!isxdigit((unsigned char)digits[0]) || !isxdigit((unsigned char)digits[1]))
			return -1;
		*to = (char)strtoul(digits, NULL, 16);
		from += 2;
	}
	*to = '\0';
	return to - text;
}

char *store_url_decode(const char *text, size_t len, struct err *err)
{
	char *out = mem_printf("%.*s", (int)len, text);
	ssize_t decoded = store_percent_decode(out);
	const char *fault = decoded < 0 ? "a % without two hex digits" : NULL;

	for (ssize_t i = 0; i < decoded; i++)
		if ((unsigned char)out[i] < 0x20 || out[i] == 0x7f)
			fault = "a control character";
	if (!fault)
		return out;
	err_set(err, ERR_USAGE, "'%.*s' has %s", (int)len, text, fault);
	free(out);
	return NULL;
}

int store_check_hash(struct store *store, const char *object, const char *sha256, struct err *err)
{
	struct sink nothing = { .write = NULL };
	scoped(hash_stage) struct hash_stage tap;

	hash_stage_init(&tap, &nothing);
	if (store_get(store, object, &tap.sink, err))
		return -1;
	return strcmp(tap.sha256, sha256) == 0
		       ? 0
		       : err_set(err, ERR_CORRUPT, "its SHA-256 does not match the metadata");
}
