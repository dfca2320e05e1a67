/*
 * store_s3_abort: removes multipart uploads that were never completed.  They take space and cost
 * money, but do not show up in a listing of objects.
 */
#include "store/s3/store_s3.h"

#include "base/log.h"
#include "store/s3/sigv4.h"

#include <ctype.h>

void store_s3_abort(const struct s3 *s3, const char *key, const char *upload_id)
{
	scoped(buf) struct buf query = BUF_INIT(8192);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = { .method = "DELETE", .key = key };
	struct err err = ERR_INIT;

	if (buf_adds(&query, "uploadId=") || sigv4_encode(&query, upload_id, false))
		return;
	call.query = buf_str(&query);
	if (s3_do(s3, &call, &answer, &err) && answer.http.status != 404)
		log_at(0, "an unfinished upload is left on the server: %s", err.text);
}

/* Names that differ only in digits are snapshots of one cluster, taken at different times. */
static bool differs_only_in_digits(const char *key, const char *other)
{
	while (*key &&
	       (*key == *other || (isdigit((unsigned char)*key) && isdigit((unsigned char)*other))))
		key++, other++;
	return *key == *other;
}

void store_s3_abort_stale(const struct s3 *s3, const char *key, size_t prefix_len)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf query = BUF_INIT(8192);
	scoped(s3_answer) struct s3_answer answer = { .sent = 0 };
	struct s3_call call = { .method = "GET" };
	struct s3_list list = { .count = 0 };
	struct err ignored = ERR_INIT;
	uint64_t now = 0;

	prefix_len += strcspn(key + prefix_len, "0123456789");
	const char *prefix = arena_strndup(arena, key, prefix_len);
	if (buf_adds(&query, "prefix=") || sigv4_encode(&query, prefix, false) ||
	    buf_adds(&query, "&uploads="))
		return;
	call.query = buf_str(&query);
	if (s3_do(s3, &call, &answer, &ignored) ||
	    s3_time_http(s3_header(&answer, S3_DATE), &now) ||
	    s3_xml_list(arena, answer.http.body.data, answer.http.body.len, &list, &ignored))
		log_at(4, "s3: cannot list unfinished uploads: %s", ignored.text);
	for (size_t i = 0; i < list.count; i++) {
		const struct s3_object *upload = &list.objects[i];
		if (upload->upload_id && upload->at && upload->at + STORE_PART_OLD_S < now &&
		    differs_only_in_digits(upload->key, key))
			store_s3_abort(s3, upload->key, upload->upload_id);
	}
}
