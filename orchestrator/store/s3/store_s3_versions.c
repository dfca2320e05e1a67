/*
 * store_s3_versions: reads a versioned bucket as it was at an earlier time.  There a DELETE only
 * adds a marker and a PUT only adds a version, so under Object Lock nobody can take away that view.
 */
#include "store/s3/store_s3.h"

#include "store/s3/sigv4.h"

#include <stdlib.h>

enum { QUERY_MAX = 32 * 1024, PAGES_MAX = 100000 };

struct walk {
	const struct store_s3 *store;
	const char *prefix;  /* of the keys */
	store_each_fn *each; /* NULL: it looks for the key `prefix`, and sets *found and *query */
	void *arg;
	struct store_object *found;
	struct buf *query;
	char *key_marker, *version_marker; /* where the next page begins; NULL: at the start */
	char *decided; /* the last key whose version was found; it may span pages */
};

static void walk_scoped(struct walk *walk)
{
	free(walk->key_marker);
	free(walk->version_marker);
	free(walk->decided);
}

static void replace_text(char **text, const char *with)
{
	free(*text);
	*text = with ? mem_strdup(with) : NULL;
}

static int add_parameter(struct buf *query, const char *name, const char *value)
{
	return value && (buf_addf(query, "&%s=", name) || sigv4_encode(query, value, false));
}

/* Called for each object that existed at that time, in the order of the keys. */
static int take_version(const struct walk *w, const struct s3_object *v, struct err *err)
{
	const struct store_object object = { v->key + strlen(w->store->prefix), v->size, v->at };

	if (w->each)
		return w->each(w->arg, &object, err);
	if (!text_same(v->key, w->prefix))
		return 0;
	w->found->size = v->size;
	w->found->at = v->at;
	if (buf_adds(w->query, "versionId=") || sigv4_encode(w->query, v->version, false))
		return err_set(err, ERR_STORE, "the id of a version is too long");
	return 0;
}

/* 1: there is another page. */
static int walk_page(struct walk *w, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf query = BUF_INIT(QUERY_MAX);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = { .method = "GET" };
	struct s3_list page;

	if (buf_adds(&query, "delimiter=%2F&encoding-type=url") ||
	    add_parameter(&query, "key-marker", w->key_marker) ||
	    add_parameter(&query, "max-keys", "1000") ||
	    add_parameter(&query, "prefix", w->prefix) ||
	    add_parameter(&query, "version-id-marker", w->version_marker) ||
	    add_parameter(&query, "versions", ""))
		return err_set(err, ERR_STORE, "the listing's marker is too long");
	call.query = buf_str(&query);
	if (s3_do(&w->store->s3, &call, &answer, err))
		return answer.http.status == 403 && text_same(answer.refusal.code, "AccessDenied")
			       ? err_hint(err, "--s3-version-at needs the permissions "
					       "s3:ListBucketVersions and s3:GetObjectVersion")
			       : -1;
	if (s3_xml_versions(arena, answer.http.body.data, answer.http.body.len, &page, err))
		return store_s3_hint_not_s3(err);
	for (const struct s3_object *v = page.objects; v < page.objects + page.count; v++) {
		if (v->at > w->store->version_at || text_same(v->key, w->decided) ||
		    strncmp(v->key, w->prefix, strlen(w->prefix)) != 0)
			continue;
		replace_text(&w->decided, v->key);
		if (!v->is_deleted && take_version(w, v, err))
			return -1;
	}
	if (!page.truncated)
		return 0;
	if (!page.next || (text_same(page.next, w->key_marker) &&
			   (!page.next_version || text_same(page.next_version, w->version_marker))))
		return err_set(err, ERR_STORE, "the listing of versions does not go on");
	replace_text(&w->key_marker, page.next);
	replace_text(&w->version_marker, page.next_version);
	return 1;
}

static int walk_versions(struct walk *walk, struct err *err)
{
	for (size_t pages = 0; pages < PAGES_MAX; pages++) {
		const int more = walk_page(walk, err);
		if (more <= 0)
			return more;
	}
	return err_set(err, ERR_STORE, "the listing of versions has too many pages");
}

int store_s3_list_versions(const struct store_s3 *store, const char *prefix, store_each_fn *each,
			   void *arg, struct err *err)
{
	scoped(mem) char *keys = store_s3_key(store, prefix);
	scoped(walk) struct walk walk = { store, keys, each, .arg = arg };

	return walk_versions(&walk, err);
}

int store_s3_find_version(const struct store_s3 *store, const char *key, struct store_object *out,
			  char **query, bool *missing, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(QUERY_MAX);
	scoped(walk) struct walk walk = { store, key, .found = out, .query = &text };

	*missing = false;
	if (walk_versions(&walk, err))
		return -1;
	*missing = !text.len;
	if (*missing)
		return err_set(err, ERR_STORE, "s3://%s/%s did not exist at %s", store->s3.bucket,
			       key, TIME_TEXT(store->version_at));
	if (query)
		*query = mem_strdup(buf_str(&text));
	return 0;
}

int store_s3_check_writable(const struct store_s3 *store, struct err *err)
{
	if (!store->version_at)
		return 0;
	return err_set(err, ERR_USAGE, "with --s3-version-at, s3://%s/%s can only be read",
		       store->s3.bucket, store->prefix);
}
