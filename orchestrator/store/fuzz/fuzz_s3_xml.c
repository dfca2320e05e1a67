/*
 * fuzz_s3_xml: the input as every answer of S3, STS and Azure Blob (s3_xml.c), and as keys in JSON
 * (aws_service.c).
 */
#include "store/s3/aws_service.h"
#include "store/s3/s3_xml.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *text = (const char *)data, *id = NULL;
	struct s3_list list;
	struct s3_refusal refusal;
	struct aws_keys keys;
	struct aws_keys given;
	struct err err = ERR_INIT;
	char why[200];
	uint64_t at;

	if (!s3_xml_list(arena, text, len, &list, &err)) {
		for (size_t i = 0; i < list.count; i++) {
			if (!list.objects[i].key)
				abort();
		}
	}
	if (!s3_xml_versions(arena, text, len, &list, &err) && list.count &&
	    !list.objects[0].version)
		abort();
	if (!s3_xml_blobs(arena, text, len, &list, &err) && list.count && !list.objects[0].key)
		abort();
	if (!s3_xml_upload_id(arena, text, len, &id, &err) && !*id)
		abort();
	if (!s3_xml_sts_keys(arena, text, len, &keys, &err) && (!*keys.id || !*keys.secret))
		abort();
	if (aws_keys_parse(arena, text, len, false, &given) && (!*given.id || !*given.secret))
		abort();
	s3_xml_sts_error(text, len, why, sizeof(why));
	s3_xml_complete(text, len, &refusal, &err);
	s3_xml_error(text, len, &refusal);
	const char *copy = arena_strndup(arena, text, len);
	if (!s3_time_iso(copy, &at) && strlen(copy) < 12)
		abort();
	s3_time_http(copy, &at);
	return 0;
}
