/* store_s3: the driver of s3://bucket/prefix (store.h).  store_s3_put.c writes objects. */
#include "store/s3/store_s3_put.h"

#include "base/log.h"
#include "base/tree.h"
#include "store/s3/sigv4.h"

#include <stdlib.h>

enum { PREFIX_MAX = 512, QUERY_MAX = 32 * 1024, PAGES_MAX = 4096, RESUMES_MAX = 3 };

/* Rejects empty, "." and ".." segments, which an HTTP library would normalise away. */
static bool is_clean_path(const char *path)
{
	scoped(mem) char *all = mem_printf("/%s/", path);

	return !*path || (!strstr(all, "//") && !strstr(all, "/./") && !strstr(all, "/../"));
}

char *store_s3_key(const struct store_s3 *store, const char *name)
{
	return mem_printf("%s%s", store->prefix, name);
}

static int check_settings(const struct store_s3_settings *s3, struct err *err)
{
	if (s3->sse && strcmp(s3->sse, "AES256") != 0 && strcmp(s3->sse, "aws:kms") != 0)
		return err_set(err, ERR_USAGE,
			       "invalid server-side encryption \"%.40s\": use AES256 or aws:kms",
			       s3->sse);
	if (s3->kms_key_id && !text_same(s3->sse, "aws:kms"))
		return err_set(err, ERR_USAGE, "a KMS key id requires aws:kms");
	if (s3->kms_key_id && (!text_is_printable(s3->kms_key_id) || strlen(s3->kms_key_id) > 2048))
		return err_set(err, ERR_USAGE, "invalid KMS key id");
	return 0;
}

struct store_s3 *store_s3_new(const char *place, const struct store_s3_dialect *dialect,
			      const struct store_settings *settings, struct err *err)
{
	struct store_s3 store = { .dialect = dialect, .prefix = "" };
	scoped(mem) char *bucket = mem_strdup(place);
	char *prefix = bucket + strcspn(bucket, "/");

	if (*prefix)
		*prefix++ = '\0';
	size_t len = strlen(prefix);
	while (len && prefix[len - 1] == '/')
		prefix[--len] = '\0';
	if (len > PREFIX_MAX || !is_clean_path(prefix) || !text_is_printable(prefix)) {
		err_set(err, ERR_USAGE, "\"%.200s\" has an invalid prefix", place);
		return NULL;
	}
	if (dialect->open(bucket, settings, &store.s3, err))
		return NULL;
	if (len)
		store.prefix = arena_printf(store.s3.env.arena, "%s/", prefix);
	store.part_size = settings->shares_memory ? S3_PART_LEAST : S3_PART_SIZE;
	store.in_flight = settings->shares_memory ? 1 : S3_PARTS_AT_ONCE;
	struct store_s3 *out = mem_alloc(sizeof(*out));
	*out = store;
	return out;
}

static int write_page_query(const char *prefix, const char *token, struct buf *out)
{
	if ((token && (buf_adds(out, "continuation-token=") || sigv4_encode(out, token, false) ||
		       buf_adds(out, "&"))) ||
	    buf_adds(out, "delimiter=%2F&encoding-type=url&list-type=2&max-keys=1000&prefix="))
		return -1;
	return sigv4_encode(out, prefix, false);
}

static const struct store_s3_dialect amazon = {
	.open = s3_open,
	.write_page_query = write_page_query,
	.read_page = s3_xml_list,
	.no_page_hint = "check that this is the address of an S3 service (--s3-endpoint, "
			"AWS_ENDPOINT_URL_S3), and that no proxy answers instead",
	.begin_upload = store_s3_begin_upload,
	.send_part = store_s3_send_part,
	.complete_upload = store_s3_complete_upload,
};

static void *store_s3_open(const char *url, const struct store_settings *settings, struct err *err)
{
	if (strncmp(url, "s3://", 5) != 0) {
		err_set(err, ERR_USAGE, "\"%.200s\" is not s3://bucket/prefix", url);
		return NULL;
	}
	struct store_s3 *store = check_settings(&settings->s3, err)
					 ? NULL
					 : store_s3_new(url + 5, &amazon, settings, err);
	if (!store)
		return NULL;
	store->sse = arena_strdup(store->s3.env.arena, settings->s3.sse);
	store->kms_key_id = arena_strdup(store->s3.env.arena, settings->s3.kms_key_id);
	store->version_at = settings->version_at;
	return store;
}

void store_s3_close(void *impl)
{
	struct store_s3 *store = impl;

	s3_release(&store->s3);
	free(store);
}

static const char *const key_names[] = { "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", NULL };

static void store_s3_add_variables(const void *impl, struct arena *arena, struct tree *map)
{
	const struct aws_env *env = &((const struct store_s3 *)impl)->s3.env;

	if (!env->keys.token && !env->keys.until) {
		tree_set_string(arena, map, key_names[0], env->keys.id);
		tree_set_string(arena, map, key_names[1], env->keys.secret);
	}
	tree_set_string(arena, map, "AWS_REGION", env->region);
	if (env->endpoint)
		tree_set_string(arena, map, "AWS_ENDPOINT_URL_S3", env->endpoint);
}

int store_s3_hint_not_s3(struct err *err)
{
	return err_hint(err, "%s", amazon.no_page_hint);
}

/* --- HEAD */

static int drop_body(void *arg, const struct http_requested_header *headers, const void *data,
		     size_t len, struct err *err)
{
	(void)arg, (void)headers, (void)data, (void)len, (void)err;
	return 0;
}

/*
 * A HEAD response has no body to explain a refusal, so this repeats the request as a GET.  That
 * also tells a missing object from a missing bucket.
 */
static void explain_refused_head(const struct s3 *s3, const char *key, long status, bool *missing,
				 struct err *err)
{
	static const char *const headers[] = { "Range: bytes=0-0", NULL };
	struct s3_call call = {
		.method = "GET", .key = key, .headers = headers, .on_body = drop_body
	};
	scoped(s3_answer) struct s3_answer answer;
	struct err reason = ERR_INIT;

	if (!s3_do(s3, &call, &answer, &reason) || answer.http.status != status)
		return;
	*err = reason;
	*missing = status == 404 && strcmp(answer.refusal.code, s3->dialect->no_bucket) != 0;
}

int store_s3_head(const struct s3 *s3, const char *key, struct s3_answer *answer, uint64_t *size,
		  bool *missing, struct err *err)
{
	struct s3_call call = { .method = "HEAD", .key = key };

	*missing = false;
	if (!s3_do(s3, &call, answer, err))
		return parse_uint(s3_header(answer, S3_LENGTH), UINT64_MAX / 2, size)
			       ? err_set(err, ERR_STORE,
					 "%s/%s: the server sent no valid Content-Length", s3->name,
					 key)
			       : 0;
	long status = answer->http.status;
	const char *code = answer->refusal.code;
	*missing = status == 404 && (!*code || text_same(code, s3->dialect->no_key));
	if (status >= 300 && status < 500 && !*code)
		explain_refused_head(s3, key, status, missing, err);
	return -1;
}

int store_s3_stat(void *impl, const char *name, struct store_object *out, bool *missing,
		  struct err *err)
{
	struct store_s3 *store = impl;
	struct store_object object = { .name = name };
	scoped(mem) char *key = store_s3_key(store, name);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };

	if (store->version_at)
		return store_s3_find_version(store, key, out, NULL, missing, err);
	if (store_s3_head(&store->s3, key, &answer, &object.size, missing, err))
		return -1;
	s3_time_http(s3_header(&answer, S3_MODIFIED), &object.at); /* stays 0 if invalid */
	*out = object;
	return 0;
}

/* --- GET */

struct download {
	struct sink *to;
	const char *query; /* selects a version; NULL: the present one */
	uint64_t got, size;
	bool size_known;
	bool started;     /* the body of the current response */
	bool sink_failed; /* pass its error on as it is */
	char etag[256];
};

/* The first response gives the size.  Later ones must resume where the previous one stopped. */
static int check_first_piece(struct download *d, const struct http_requested_header *headers,
			     struct err *err)
{
	scoped(mem) char *range = mem_printf("bytes %llu-", (unsigned long long)d->got);

	if (d->size_known)
		return strncmp(headers[S3_RANGE].value, range, strlen(range)) == 0
			       ? 0
			       : err_set(err, ERR_STORE, "the server did not resume at byte %llu",
					 (unsigned long long)d->got);
	if (parse_uint(headers[S3_LENGTH].value, UINT64_MAX / 2, &d->size))
		return err_set(err, ERR_STORE, "the server sent no valid Content-Length");
	memcpy(d->etag, headers[S3_ETAG].value, sizeof(d->etag));
	d->size_known = true;
	return 0;
}

static int receive_piece(void *arg, const struct http_requested_header *headers, const void *data,
			 size_t len, struct err *err)
{
	struct download *d = arg;

	if (!d->started && check_first_piece(d, headers, err))
		return -1;
	d->started = true;
	if (len > d->size - d->got)
		return err_set(err, ERR_STORE, "the server sent more bytes than it had announced");
	d->got += len;
	d->sink_failed = sink_write(d->to, data, len, err) != 0;
	return d->sink_failed ? -1 : 0;
}

/* Sends one request.  1: the connection broke, and the download can be resumed. */
static int get_rest(const struct store_s3 *store, const char *key, struct download *d,
		    struct err *err)
{
	scoped(mem) char *range = mem_printf("Range: bytes=%llu-", (unsigned long long)d->got);
	scoped(mem) char *match = mem_printf("If-Match: %s", d->etag);
	const char *const headers[] = { range, match, NULL };
	struct s3_call call = { .method = "GET",
				.key = key,
				.query = d->query,
				.headers = d->size_known ? headers : NULL,
				.on_body = receive_piece,
				.arg = d };
	scoped(s3_answer) struct s3_answer answer;

	d->started = false;
	if (!s3_do(&store->s3, &call, &answer, err)) {
		if (!d->started && check_first_piece(d, answer.headers, err))
			return err_in(err, "%s/%s", store->s3.name, key);
		return 0;
	}
	if (d->sink_failed)
		return -1;
	if (d->size_known && answer.http.status == 412)
		return err_set(err, ERR_STORE, "%s/%s changed while it was being read",
			       store->s3.name, key);
	return d->size_known && answer.http.broken && d->etag[0] == '"' ? 1 : -1;
}

int store_s3_get(void *impl, const char *name, struct sink *to, struct err *err)
{
	struct store_s3 *store = impl;
	scoped(mem) char *key = store_s3_key(store, name);
	scoped(mem) char *query = NULL;
	struct store_object version;
	bool missing;

	if (store->version_at && store_s3_find_version(store, key, &version, &query, &missing, err))
		return -1;
	struct download d = { .to = to, .query = query };
	unsigned resumed = 0;
	for (int result; (result = get_rest(store, key, &d, err)) != 0;) {
		if (result < 0 || resumed++ == RESUMES_MAX)
			return -1;
		log_at(4, "%s/%s: download interrupted at byte %llu: %s", store->s3.name, key,
		       (unsigned long long)d.got, err->text);
		if (s3_wait_before_retry(&store->s3, resumed, err))
			return -1;
	}
	if (d.got != d.size)
		return err_set(err, ERR_STORE, "%s/%s: received %llu of %llu bytes", store->s3.name,
			       key, (unsigned long long)d.got, (unsigned long long)d.size);
	*err = ERR_INIT;
	return sink_end(to, err);
}

int store_s3_get_aside(const void *impl, const char *name, struct sink *to,
		       const atomic_bool *stopped, struct err *err)
{
	struct store_s3 own = *(const struct store_s3 *)impl;

	own.s3.stopped = stopped;
	own.s3.attempts = 1;
	return store_s3_get(&own, name, to, err);
}

/* --- list */

struct listing {
	const struct store_s3 *store;
	const char *prefix; /* of the keys */
	store_each_fn *each;
	void *arg;
	size_t count, pages; /* those with segments of the WAL do not count */
	char *token;         /* of the next page; NULL: the first */
};

static int list_page_objects(struct listing *l, const struct s3_list *page, struct err *err)
{
	size_t skip = strlen(l->store->prefix);

	for (size_t i = 0; i < page->count; i++) {
		const struct s3_object *from = &page->objects[i];
		if (strncmp(from->key, l->prefix, strlen(l->prefix)) != 0)
			return err_set(err, ERR_STORE,
				       "the listing contains \"%.100s\", which is outside the "
				       "requested prefix",
				       from->key);
		struct store_object object = { from->key + skip, from->size, from->at };
		if (!store_name_counts(object.name))
			l->pages = 0;
		else if (l->count++ == STORE_OBJECTS_MAX)
			return err_set(err, ERR_STORE, "the listing has more than %d objects",
				       STORE_OBJECTS_MAX);
		if (l->each(l->arg, &object, err))
			return -1;
	}
	return 0;
}

/* 1: there is another page.  *each_failed: the caller must pass the error on unchanged. */
static int list_page(struct listing *l, bool *each_failed, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf query = BUF_INIT(QUERY_MAX);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = { .method = "GET" };
	struct s3_list page;

	if (l->store->dialect->write_page_query(l->prefix, l->token, &query))
		return err_set(err, ERR_STORE, "the listing's continuation token is too long");
	call.query = buf_str(&query);
	if (s3_do(&l->store->s3, &call, &answer, err))
		return -1;
	if (l->store->dialect->read_page(arena, answer.http.body.data, answer.http.body.len, &page,
					 err))
		return err_hint(err, "%s", l->store->dialect->no_page_hint);
	*each_failed = list_page_objects(l, &page, err);
	if (*each_failed)
		return -1;
	if (!page.truncated)
		return 0;
	if (!page.next || text_same(page.next, l->token) || ++l->pages == PAGES_MAX)
		return err_set(err, ERR_STORE, "the listing does not end: %s",
			       !page.next              ? "no token for the next page"
			       : l->pages == PAGES_MAX ? "too many pages"
						       : "the same token again");
	free(l->token);
	l->token = mem_strdup(page.next);
	return 1;
}

int store_s3_list(void *impl, const char *prefix, store_each_fn *each, void *arg, struct err *err)
{
	struct store_s3 *store = impl;
	scoped(mem) char *complete = store_s3_key(store, prefix);
	struct listing l = { .store = store, .prefix = complete, .each = each, .arg = arg };
	bool each_failed = false;
	int more;

	if (store->version_at)
		return store_s3_list_versions(store, prefix, each, arg, err);
	do {
		more = list_page(&l, &each_failed, err);
	} while (more > 0);
	free(l.token);
	return more && !each_failed ? err_in(err, "%s/%s", store->s3.name, store->prefix) : more;
}

/* --- remove */

int store_s3_remove(void *impl, const char *name, struct err *err)
{
	struct store_s3 *store = impl;
	scoped(mem) char *key = store_s3_key(store, name);
	struct s3_call call = { .method = "DELETE", .key = key };
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };

	if (store_s3_check_writable(store, err))
		return -1;
	if (!s3_do(&store->s3, &call, &answer, err))
		return 0;
	if (answer.http.status == 404 &&
	    text_same(answer.refusal.code, store->s3.dialect->no_key)) {
		*err = ERR_INIT;
		return 0;
	}
	return -1;
}

static bool store_s3_remove_batch(void *impl, const char *const names[], size_t count)
{
	struct store_s3 *store = impl;
	scoped(buf) struct buf body = BUF_INIT(S3_XML_MAX);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };

	if (store->version_at || s3_xml_write_delete(store->prefix, names, count, &body))
		return false;
	const struct s3_call call = {
		.method = "POST", .query = S3_DELETE_QUERY, .body = body.data, .body_len = body.len
	};
	return !s3_do(&store->s3, &call, &answer, NO_ERR) &&
	       s3_xml_all_deleted(answer.http.body.data, answer.http.body.len);
}

const struct store_driver store_s3_driver = {
	.scheme = "s3",
	.open = store_s3_open,
	.close = store_s3_close,
	.put_begin = store_s3_put_begin,
	.put_write = store_s3_put_write,
	.put_end = store_s3_put_end,
	.put_stop = store_s3_put_stop,
	.put_free = store_s3_put_free,
	.get = store_s3_get,
	.get_aside = store_s3_get_aside,
	.list = store_s3_list,
	.stat = store_s3_stat,
	.remove = store_s3_remove,
	.remove_batch = store_s3_remove_batch,
	.credential_names = key_names,
	.add_variables = store_s3_add_variables,
};
