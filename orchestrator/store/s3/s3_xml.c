/* The only file that includes expat. */
#include "store/s3/s3_xml.h"

#include "base/tree.h"
#include "store/store.h"

#include <expat.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { DEPTH_MAX = 8, ELEMENTS_MAX = 64 * 1024, TEXT_MAX = 8 * 1024 };
enum { OBJECTS_MAX = 10000, KEY_MAX = 4096 };

struct reader {
	XML_Parser parser;
	struct arena *arena;
	struct tree *open[DEPTH_MAX + 1]; /* the document, and the elements that have not ended */
	size_t depth, elements;
	struct buf text; /* since the last tag */
	struct err *err;
	bool stopped;
};

static void stop_parser(struct reader *r, const char *why)
{
	err_set(r->err, ERR_STORE, "%s", why);
	r->stopped = true;
	XML_StopParser(r->parser, XML_FALSE);
}

static void XMLCALL on_start(void *arg, const XML_Char *name, const XML_Char **attributes)
{
	struct reader *r = arg;

	(void)attributes;
	if (r->stopped)
		return;
	buf_clear(&r->text);
	if (r->depth == DEPTH_MAX || r->elements++ == ELEMENTS_MAX) {
		stop_parser(r, "the XML response is too deep or too long");
		return;
	}
	struct tree *element = tree_map(r->arena);
	tree_set(r->arena, r->open[r->depth], name, element);
	r->open[++r->depth] = element;
}

static void XMLCALL on_end(void *arg, const XML_Char *name)
{
	struct reader *r = arg;

	(void)name;
	if (r->stopped)
		return;
	struct tree *element = r->open[r->depth--];
	if (!element->first) {
		element->kind = TREE_STRING;
		element->text = arena_strdup(r->arena, buf_str(&r->text));
	}
	buf_clear(&r->text);
}

static void XMLCALL on_text(void *arg, const XML_Char *text, int len)
{
	struct reader *r = arg;

	if (!r->stopped && buf_add(&r->text, text, (size_t)len))
		stop_parser(r, "a value in the XML response is too long");
}

static void XMLCALL on_doctype(void *arg, const XML_Char *name, const XML_Char *system,
			       const XML_Char *public, int internal)
{
	(void)name, (void)system, (void)public, (void)internal;
	stop_parser(arg, "the XML response has a document type, which no store sends");
}

/*
 * Returns the root element, in the arena.  An element is a string, or a map of its children, whose
 * names may repeat.  NULL: STORE.
 */
static const struct tree *parse_xml(struct arena *arena, const char *text, size_t len,
				    struct err *err)
{
	struct tree *document = tree_map(arena);
	struct reader r = { .arena = arena,
			    .open = { document },
			    .text = BUF_SECRET(TEXT_MAX), /* STS sends keys */
			    .err = err };

	if (len > S3_XML_MAX) {
		err_set(err, ERR_STORE, "the XML response is larger than %d bytes", S3_XML_MAX);
		return NULL;
	}
	r.parser = XML_ParserCreate("UTF-8");
	if (!r.parser)
		abort();
	XML_SetUserData(r.parser, &r);
	XML_SetElementHandler(r.parser, on_start, on_end);
	XML_SetCharacterDataHandler(r.parser, on_text);
	XML_SetStartDoctypeDeclHandler(r.parser, on_doctype);
	bool failed = XML_Parse(r.parser, text, (int)len, 1) != XML_STATUS_OK;
	if (failed && !r.stopped)
		err_set(err, ERR_STORE, "the response is not XML: line %lu: %s",
			(unsigned long)XML_GetCurrentLineNumber(r.parser),
			XML_ErrorString(XML_GetErrorCode(r.parser)));
	XML_ParserFree(r.parser);
	buf_release(&r.text);
	return failed || r.stopped ? NULL : document->first;
}

/* `end`: where strptime stopped. */
static int set_seconds(struct tm *tm, const char *end, uint64_t *out)
{
	time_t offset = tm->tm_gmtoff; /* timegm ignores it, and clears it */
	time_t at = end && !*end ? timegm(tm) - offset : -1;

	if (at < 0)
		return -1;
	*out = (uint64_t)at;
	return 0;
}

int s3_time_iso(const char *text, uint64_t *out)
{
	struct tm tm = { 0 };
	const char *end = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);

	if (end && *end == '.')
		end += 1 + strspn(end + 1, "0123456789");
	return set_seconds(&tm, end ? strptime(end, "%z", &tm) : NULL, out);
}

int s3_time_http(const char *text, uint64_t *out)
{
	struct tm tm = { 0 };

	return set_seconds(&tm, strptime(text, "%a, %d %b %Y %H:%M:%S GMT", &tm), out);
}

static bool is_error(const struct tree *root)
{
	return strcmp(root->key, "Error") == 0;
}

static int decode_key(char *key, struct err *err)
{
	for (char *plus = key; (plus = strchr(plus, '+'));)
		*plus = ' ';
	return store_percent_decode(key) == (ssize_t)strlen(key) /* also rejects a NUL */
		       ? 0
		       : err_set(err, ERR_STORE, "a key in the listing is badly encoded");
}

/* Contents, Upload, Version or DeleteMarker of a listing. */
static int read_object(struct arena *arena, const struct tree *from, bool encoded,
		       struct s3_object *out, struct err *err)
{
	const char *size = tree_string(from, "Size"), *at = tree_string(from, "LastModified");
	char *key = arena_strdup(arena, tree_string(from, "Key"));

	at = at ? at : tree_string(from, "Initiated");
	if (size && parse_uint(size, UINT64_MAX / 2, &out->size))
		return err_set(err, ERR_STORE, "the listing has an invalid size \"%.40s\"", size);
	if (!key)
		return err_set(err, ERR_STORE, "an object in the listing has no key");
	if (strlen(key) > KEY_MAX)
		return err_set(err, ERR_STORE, "a key in the listing is too long");
	if (!at || s3_time_iso(at, &out->at))
		out->at = 0;
	out->upload_id = tree_string(from, "UploadId");
	out->key = key;
	return encoded ? decode_key(key, err) : 0;
}

/* Servers differ in the name of the root element. */
int s3_xml_list(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		struct err *err)
{
	const struct tree *root = parse_xml(arena, text, len, err);
	const char *next = tree_string(root, "NextContinuationToken");
	const bool encoded = text_same(tree_string(root, "EncodingType"), "url");
	struct s3_list list = { .truncated = tree_is_true(root, "IsTruncated"),
				.next = next && *next ? next : NULL };

	if (!root)
		return -1;
	list.objects = arena_alloc(arena, (tree_count(root) + 1) * sizeof(*list.objects));
	for (const struct tree *at = root->first; at; at = at->next) {
		if (strcmp(at->key, "Contents") != 0 && strcmp(at->key, "Upload") != 0)
			continue;
		if (list.count == OBJECTS_MAX)
			return err_set(err, ERR_STORE,
				       "a page of the listing has more than %d objects",
				       OBJECTS_MAX);
		if (read_object(arena, at, encoded, &list.objects[list.count++], err))
			return -1;
	}
	if (is_error(root) || (!list.count && !tree_get(root, "IsTruncated") &&
			       strcmp(root->key, "ListBucketResult") != 0))
		return err_set(err, ERR_STORE, "expected a listing, got <%.40s>", root->key);
	*out = list;
	return 0;
}

static int read_blob(const struct tree *from, struct s3_object *out, struct err *err)
{
	const struct tree *properties = tree_get(from, "Properties");
	const char *size = tree_string(properties, "Content-Length");
	const char *at = tree_string(properties, "Last-Modified");

	out->key = tree_string(from, "Name");
	if (!out->key || strlen(out->key) > KEY_MAX || !size ||
	    parse_uint(size, UINT64_MAX / 2, &out->size))
		return err_set(err, ERR_STORE, "a blob in the listing has no valid name or size");
	if (!at || s3_time_http(at, &out->at))
		out->at = 0;
	return 0;
}

/* A page may be empty, and yet be followed by another. */
int s3_xml_blobs(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		 struct err *err)
{
	const struct tree *root = parse_xml(arena, text, len, err),
			  *blobs = tree_get(root, "Blobs");
	const char *next = tree_string(root, "NextMarker");
	struct s3_list list = { .truncated = next && *next, .next = next && *next ? next : NULL };

	if (!root)
		return -1;
	if (!blobs)
		return err_set(err, ERR_STORE, "expected a listing of blobs, got <%.40s>",
			       root->key);
	list.objects = arena_alloc(arena, (tree_count(blobs) + 1) * sizeof(*list.objects));
	for (const struct tree *at = blobs->first; at; at = at->next)
		if (strcmp(at->key, "Blob") == 0 && read_blob(at, &list.objects[list.count++], err))
			return -1;
	*out = list;
	return 0;
}

static int by_key_and_age(const void *a, const void *b)
{
	const struct s3_object *one = a, *other = b;
	const int order = strcmp(one->key, other->key);

	if (order || one->at != other->at)
		return order ? order : one->at > other->at ? -1 : 1;
	return (one->rank > other->rank) - (one->rank < other->rank);
}

/* Some servers list the delete markers apart from the versions, so their order counts last. */
static int read_version(struct arena *arena, const struct tree *from, bool encoded, size_t position,
			struct s3_object *out, struct err *err)
{
	const char *at = tree_string(from, "LastModified");

	if (read_object(arena, from, encoded, out, err))
		return -1;
	out->version = tree_string(from, "VersionId");
	out->is_deleted = strcmp(from->key, "DeleteMarker") == 0;
	if (!out->version || !at || !out->at)
		return err_set(err, ERR_STORE, "a version in the listing has no id or no time");
	const char *fraction = strchr(at, '.');
	const uint64_t ms = fraction ? strtoull(fraction + 1, NULL, 10) : 0;
	out->rank = (ms < 1000 ? 1000 - ms : 0) * ELEMENTS_MAX + position;
	return 0;
}

int s3_xml_versions(struct arena *arena, const char *text, size_t len, struct s3_list *out,
		    struct err *err)
{
	const struct tree *root = parse_xml(arena, text, len, err);
	const bool encoded = text_same(tree_string(root, "EncodingType"), "url");
	const char *version = tree_string(root, "NextVersionIdMarker");
	char *next = arena_strdup(arena, tree_string(root, "NextKeyMarker"));
	struct s3_list list = { .truncated = tree_is_true(root, "IsTruncated"),
				.next = next && *next ? next : NULL,
				.next_version = version && *version ? version : NULL };

	if (!root || (next && encoded && decode_key(next, err)))
		return -1;
	/* a server without versioning may answer with the present objects */
	if (strcmp(root->key, "ListVersionsResult") != 0)
		return err_set(err, ERR_STORE, "expected a listing of versions, got <%.40s>",
			       root->key);
	list.objects = arena_alloc(arena, (tree_count(root) + 1) * sizeof(*list.objects));
	for (const struct tree *at = root->first; at; at = at->next) {
		if (strcmp(at->key, "Version") != 0 && strcmp(at->key, "DeleteMarker") != 0)
			continue;
		if (read_version(arena, at, encoded, list.count, &list.objects[list.count], err))
			return -1;
		list.count++;
	}
	qsort(list.objects, list.count, sizeof(*list.objects), by_key_and_age);
	*out = list;
	return 0;
}

int s3_xml_upload_id(struct arena *arena, const char *text, size_t len, const char **out,
		     struct err *err)
{
	const struct tree *root = parse_xml(arena, text, len, err);
	const char *id = tree_string(root, "UploadId");

	if (!root)
		return -1;
	if (is_error(root) || !id || !*id || strlen(id) > 1024)
		return err_set(err, ERR_STORE, "the response has no upload id");
	*out = id;
	return 0;
}

static void copy_text(char *to, size_t room, const struct tree *map, const char *key)
{
	const char *text = tree_string(map, key);

	snprintf(to, room, "%s", text ? text : "");
}

static void read_refusal(const struct tree *root, struct s3_refusal *out)
{
	copy_text(out->code, sizeof(out->code), root, "Code");
	copy_text(out->message, sizeof(out->message), root, "Message");
	copy_text(out->region, sizeof(out->region), root, "Region");
	copy_text(out->request_id, sizeof(out->request_id), root, "RequestId");
}

int s3_xml_complete(const char *text, size_t len, struct s3_refusal *refusal, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *root = parse_xml(arena, text, len, err);

	if (!root)
		return -1;
	read_refusal(is_error(root) ? root : NULL, refusal);
	if (is_error(root))
		return 1;
	return tree_get(root, "ETag") || strcmp(root->key, "CompleteMultipartUploadResult") == 0
		       ? 0
		       : err_set(err, ERR_STORE, "the response reports neither success nor error");
}

void s3_xml_error(const char *text, size_t len, struct s3_refusal *out)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *root = len ? parse_xml(arena, text, len, NO_ERR) : NULL;

	read_refusal(root && is_error(root) ? root : NULL, out);
}

/* --- STS: AssumeRoleWithWebIdentity */

int s3_xml_sts_keys(struct arena *arena, const char *text, size_t len, struct aws_keys *out,
		    struct err *err)
{
	const struct tree *root = parse_xml(arena, text, len, err);
	const struct tree *from =
		tree_at(root, "AssumeRoleWithWebIdentityResult", "Credentials", NULL);
	const char *until = tree_string(from, "Expiration");
	struct aws_keys keys = { .id = tree_string(from, "AccessKeyId"),
				 .secret = tree_string(from, "SecretAccessKey"),
				 .token = tree_string(from, "SessionToken") };

	if (!root)
		return -1;
	if (!keys.id || !*keys.id || !keys.secret || !*keys.secret || !keys.token)
		return err_set(err, ERR_STORE, "the response has no credentials");
	if (!until || s3_time_iso(until, &keys.until))
		keys.until = 0;
	*out = keys;
	return 0;
}

void s3_xml_sts_error(const char *text, size_t len, char *out, size_t size)
{
	struct arena *arena = arena_new();
	const struct tree *root = len ? parse_xml(arena, text, len, NO_ERR) : NULL;
	const struct tree *error = tree_get(root, "Error");
	const char *code = tree_string(error, "Code"), *message = tree_string(error, "Message");

	snprintf(out, size, "%s%s%s", code ? code : "", message ? ": " : "",
		 message ? message : "");
	arena_wipe(arena);
}

/* --- what we send */

static int add_escaped(struct buf *out, const char *text)
{
	for (; *text; text++) {
		const char *name = *text == '<'   ? "&lt;"
				   : *text == '>' ? "&gt;"
				   : *text == '&' ? "&amp;"
				   : *text == '"' ? "&quot;"
						  : NULL;
		if (name ? buf_adds(out, name) : buf_add(out, text, 1))
			return -1;
	}
	return 0;
}

int s3_xml_write_complete(char (*etags)[S3_ETAG_SIZE], unsigned parts, struct buf *out)
{
	int failed = buf_adds(out, "<CompleteMultipartUpload "
				   "xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">");

	for (unsigned i = 0; i < parts && !failed; i++)
		failed = buf_addf(out, "<Part><PartNumber>%u</PartNumber><ETag>", i + 1) ||
			 add_escaped(out, etags[i]) || buf_adds(out, "</ETag></Part>");
	return failed || buf_adds(out, "</CompleteMultipartUpload>") ? -1 : 0;
}

int s3_xml_write_delete(const char *prefix, const char *const names[], size_t count,
			struct buf *out)
{
	int failed = buf_adds(out, "<Delete xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
				   "<Quiet>true</Quiet>");

	for (size_t i = 0; i < count && !failed; i++)
		failed = buf_adds(out, "<Object><Key>") || add_escaped(out, prefix) ||
			 add_escaped(out, names[i]) || buf_adds(out, "</Key></Object>");
	return failed || buf_adds(out, "</Delete>") ? -1 : 0;
}

bool s3_xml_all_deleted(const char *text, size_t len)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *root = len ? parse_xml(arena, text, len, NO_ERR) : NULL;

	return root && text_same(root->key, "DeleteResult") && !tree_get(root, "Error");
}
