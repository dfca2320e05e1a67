/*
 * test_s3_xml: answers of S3, and invalid ones.
 */
#include "base/test/check.h"
#include "store/s3/s3_xml.h"

#include "base/buf.h"

#define HEAD "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
#define NS " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\""

static void test_list(void)
{
	static const char text[] =
		HEAD "<ListBucketResult" NS "><Name>b</Name><Prefix>p/</Prefix>"
		     "<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated>"
		     "<NextContinuationToken>1ue&amp;=/</NextContinuationToken>"
		     "<Contents><Key>p/a%2Bb+c%26</Key><Size>17</Size>"
		     "<LastModified>2013-05-24T00:00:00.000Z</LastModified>"
		     "<Owner><ID>x</ID></Owner></Contents>"
		     "<Contents><Key>p/%C3%A4</Key><Size>9000000000</Size></Contents>"
		     "<CommonPrefixes><Prefix>p/q/</Prefix></CommonPrefixes></ListBucketResult>";
	scoped(arena) struct arena *arena = arena_new();
	struct s3_list list;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_list(arena, text, strlen(text), &list, &err), 0);
	CHECK_INT(list.count, 2);
	CHECK_STR(list.objects[0].key, "p/a+b c&");
	CHECK_INT(list.objects[0].size, 17);
	CHECK_INT(list.objects[0].at, 1369353600);
	CHECK_STR(list.objects[1].key, "p/\xc3\xa4");
	CHECK_INT(list.objects[1].size, 9000000000);
	CHECK(list.truncated);
	CHECK_STR(list.next, "1ue&=/");
}

/* Without EncodingType the key is not encoded. */
static void test_list_plain(void)
{
	static const char text[] =
		"<ListBucketResult><Contents><Key>a%2Bb+c</Key></Contents></ListBucketResult>";
	static const char other[] = "<Bucket><Contents><Key>a</Key></Contents></Bucket>";
	scoped(arena) struct arena *arena = arena_new();
	struct s3_list list;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_list(arena, text, strlen(text), &list, &err), 0);
	CHECK_STR(list.objects[0].key, "a%2Bb+c");
	CHECK(!list.truncated);
	CHECK_STR(list.next, NULL);
	CHECK_INT(s3_xml_list(arena, other, strlen(other), &list, &err), 0);
	CHECK_STR(list.objects[0].key, "a");
}

/* Azure begins with a byte order mark, which Azurite does not. */
static void test_blobs(void)
{
	static const char text[] =
		"\xef\xbb\xbf" HEAD
		"<EnumerationResults><Blobs><Blob><Name>p/a%2B&amp;</Name><Properties>"
		"<Last-Modified>Fri, 24 May 2013 00:00:00 GMT</Last-Modified>"
		"<Content-Length>9000000000</Content-Length></Properties></Blob>"
		"<BlobPrefix><Name>p/q/</Name></BlobPrefix></Blobs><NextMarker "
		"/></EnumerationResults>";
	static const char empty[] =
		"<EnumerationResults><Blobs /><NextMarker>2!8</NextMarker></EnumerationResults>";
	static const char *const bad[] = { "<html/>",
					   "<E><Blobs><Blob><Name>a</Name></Blob></Blobs></E>" };
	scoped(arena) struct arena *arena = arena_new();
	struct s3_list list;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_blobs(arena, text, strlen(text), &list, &err), 0);
	CHECK(list.count == 1 && !list.truncated);
	CHECK_STR(list.objects[0].key, "p/a%2B&");
	CHECK_INT(list.objects[0].size, 9000000000);
	CHECK_INT(list.objects[0].at, 1369353600);
	CHECK_INT(s3_xml_blobs(arena, empty, strlen(empty), &list, &err), 0);
	CHECK(list.count == 0 && list.truncated);
	CHECK_STR(list.next, "2!8");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CHECK_INT(s3_xml_blobs(arena, bad[i], strlen(bad[i]), &list, &err), -1);
}

static void test_list_uploads(void)
{
	static const char text[] =
		"<ListMultipartUploadsResult><UploadIdMarker/><Upload><Key>a</Key>"
		"<UploadId>7</UploadId><Initiated>2013-05-24T00:00:00.000Z</Initiated></Upload>"
		"<IsTruncated>false</IsTruncated></ListMultipartUploadsResult>";
	scoped(arena) struct arena *arena = arena_new();
	struct s3_list list;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_list(arena, text, strlen(text), &list, &err), 0);
	CHECK_INT(list.count, 1);
	CHECK_STR(list.objects[0].key, "a");
	CHECK_STR(list.objects[0].upload_id, "7");
	CHECK_INT(list.objects[0].at, 1369353600);
}

#define VERSION(element, key, id, time)                                \
	"<" element "><Key>" key "</Key><VersionId>" id "</VersionId>" \
	"<LastModified>2013-05-24T00:00:" time "Z</LastModified></" element ">"

static void test_versions(void)
{
	static const char *const entries[] = { VERSION("DeleteMarker", "b", "5", "01.000"),
					       VERSION("DeleteMarker", "a", "2", "02.100"),
					       VERSION("Version", "a", "1", "02.900"),
					       VERSION("Version", "a", "3", "01.000"),
					       VERSION("Version", "a", "4", "01.000") };
	scoped(arena) struct arena *arena = arena_new();
	const char *text = arena_printf(
		arena,
		"<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>true</"
		"IsTruncated>"
		"<NextKeyMarker>b%%2Fc</NextKeyMarker><NextVersionIdMarker>5</NextVersionIdMarker>"
		"%s%s%s%s%s</ListVersionsResult>",
		entries[0], entries[1], entries[2], entries[3], entries[4]);
	struct s3_list list = { .count = 0 };
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_versions(arena, text, strlen(text), &list, &err), 0);
	CHECK_INT(list.count, 5);
	for (size_t i = 0; i < list.count; i++) {
		CHECK_INT(list.objects[i].version[0], '1' + i);
		CHECK_INT(list.objects[i].is_deleted, i == 1 || i == 4);
	}
	CHECK_STR(list.next, "b/c");
	CHECK_STR(list.next_version, "5");
	text = "<ListBucketResult/>";
	CHECK_INT(s3_xml_versions(arena, text, strlen(text), &list, &err), -1);
	CHECK_ERR(err, ERR_STORE, "expected a listing of versions");
}

static const struct {
	const char *text, *message;
} bad[] = {
	{ "", "not XML" },
	{ "<ListBucketResult>", "not XML" },
	{ "<ListBucketResult></ListBucket>", "not XML" },
	{ "<Other/>", "expected a listing, got <Other>" },
	{ "<ListBucketResults/>", "expected a listing" },
	{ "<!DOCTYPE a [<!ENTITY b \"c\">]><ListBucketResult/>", "document type" },
	{ "<!DOCTYPE ListBucketResult SYSTEM \"file:///etc/passwd\"><ListBucketResult/>",
	  "document type" },
	{ "<ListBucketResult><Name>&b;</Name></ListBucketResult>", "not XML" },
	{ "<ListBucketResult><Contents/></ListBucketResult>", "no key" },
	{ "<ListBucketResult><Contents><Size>-1</Size></Contents></ListBucketResult>", "size" },
	{ "<ListBucketResult><EncodingType>url</EncodingType><Contents><Key>%2</Key></Contents>"
	  "</ListBucketResult>",
	  "badly encoded" },
	{ "<ListBucketResult><EncodingType>url</EncodingType><Contents><Key>a%00b</Key></Contents>"
	  "</ListBucketResult>",
	  "badly encoded" },
	{ "<a><a><a><a><a><a><a><a><a/></a></a></a></a></a></a></a></a>", "too deep" },
};

static void test_bad_lists(void)
{
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct s3_list list;
		struct err err = ERR_INIT;

		CHECK_INT(s3_xml_list(arena, bad[i].text, strlen(bad[i].text), &list, &err), -1);
		CHECK_ERR(err, ERR_STORE, bad[i].message);
	}
}

static void test_limits(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(2 * S3_XML_MAX);
	struct s3_list list;
	struct err err = ERR_INIT;

	buf_adds(&text, "<ListBucketResult>");
	for (int i = 0; i < 70000; i++)
		buf_adds(&text, "<A/>");
	buf_adds(&text, "</ListBucketResult>");
	CHECK_INT(s3_xml_list(arena, text.data, text.len, &list, &err), -1);
	CHECK_HAS(err.text, "too long");

	buf_clear(&text);
	buf_adds(&text, "<ListBucketResult><Name>");
	for (int i = 0; i < 9000; i++)
		buf_adds(&text, "a");
	buf_adds(&text, "</Name></ListBucketResult>");
	CHECK_INT(s3_xml_list(arena, text.data, text.len, &list, &err), -1);
	CHECK_HAS(err.text, "too long");
	while (text.len <= S3_XML_MAX)
		buf_adds(&text, "                                                               ");
	CHECK_INT(s3_xml_list(arena, text.data, text.len, &list, &err), -1);
	CHECK_HAS(err.text, "larger than");
}

static void test_upload_id(void)
{
	static const char good[] = HEAD "<InitiateMultipartUploadResult" NS "><Bucket>b</Bucket>"
					"<Key>k</Key><UploadId>2~abc</UploadId>"
					"</InitiateMultipartUploadResult>";
	static const char rclone[] =
		"<InitiateMultipartUpload><UploadId>7</UploadId></InitiateMultipartUpload>";
	static const char none[] = "<InitiateMultipartUploadResult/>";
	static const char refused[] = "<Error><UploadId>7</UploadId></Error>";
	scoped(arena) struct arena *arena = arena_new();
	const char *id = NULL;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_upload_id(arena, good, strlen(good), &id, &err), 0);
	CHECK_STR(id, "2~abc");
	CHECK_INT(s3_xml_upload_id(arena, rclone, strlen(rclone), &id, &err), 0);
	CHECK_STR(id, "7");
	CHECK_INT(s3_xml_upload_id(arena, refused, strlen(refused), &id, &err), -1);
	CHECK_INT(s3_xml_upload_id(arena, none, strlen(none), &id, &err), -1);
	CHECK_INT(err.code, ERR_STORE);
}

static void test_complete(void)
{
	static const char good[] = HEAD "<CompleteMultipartUploadResult" NS "><ETag>\"a-2\"</ETag>"
					"</CompleteMultipartUploadResult>";
	static const char refused[] = HEAD "<Error><Code>InternalError</Code>"
					   "<Message>We failed</Message></Error>";
	struct s3_refusal refusal;
	struct err err = ERR_INIT;

	CHECK_INT(s3_xml_complete(good, strlen(good), &refusal, &err), 0);
	CHECK_INT(s3_xml_complete("<Done><ETag>a</ETag></Done>", 27, &refusal, &err), 0);
	CHECK_INT(s3_xml_complete(refused, strlen(refused), &refusal, &err), 1);
	CHECK_STR(refusal.code, "InternalError");
	CHECK_STR(refusal.message, "We failed");
	CHECK_INT(s3_xml_complete("<a/>", 4, &refusal, &err), -1);
	CHECK_INT(s3_xml_complete("", 0, &refusal, &err), -1);
}

static void test_error(void)
{
	static const char text[] =
		"<Error><Code>AuthorizationHeaderMalformed</Code><Message>the region 'us-east-1' "
		"is wrong</Message><Region>eu-west-1</Region><RequestId>R1</RequestId></Error>";
	struct s3_refusal refusal;

	s3_xml_error(text, strlen(text), &refusal);
	CHECK_STR(refusal.code, "AuthorizationHeaderMalformed");
	CHECK_STR(refusal.region, "eu-west-1");
	CHECK_STR(refusal.request_id, "R1");
	s3_xml_error("<html>no", 8, &refusal);
	CHECK_STR(refusal.code, "");
	s3_xml_error(NULL, 0, &refusal);
	CHECK_STR(refusal.code, "");
}

static void test_times(void)
{
	uint64_t at = 0;

	CHECK_INT(s3_time_iso("2013-05-24T00:00:00.000Z", &at), 0);
	CHECK_INT(at, 1369353600);
	CHECK_INT(s3_time_iso("2013-05-24T00:00:01Z", &at), 0);
	CHECK_INT(at, 1369353601);
	CHECK_INT(s3_time_iso("2030-01-01T00:00:00+00:00", &at), 0); /* as the aws CLI writes it */
	CHECK_INT(at, 1893456000);
	CHECK_INT(s3_time_iso("2030-01-01T01:30:00.5+01:30", &at), 0);
	CHECK_INT(at, 1893456000);
	CHECK_INT(s3_time_iso("2029-12-31T22:00:00-02:00", &at), 0);
	CHECK_INT(at, 1893456000);
	CHECK_INT(s3_time_iso("2030-01-01T00:00:00*00:00", &at), -1);
	CHECK_INT(s3_time_iso("1970-01-01T00:00:00+01:00", &at), -1);
	CHECK_INT(s3_time_iso("2013-13-24T00:00:01Z", &at), -1);
	CHECK_INT(s3_time_iso("2013-05-24", &at), -1);
	CHECK_INT(s3_time_http("Fri, 24 May 2013 00:00:02 GMT", &at), 0);
	CHECK_INT(at, 1369353602);
	CHECK_INT(s3_time_http("Fri, 24 ayJ 2013 00:00:02 GMT", &at), -1);
	CHECK_INT(s3_time_http("Fri, 24 May 2013 00:00:02", &at), -1);
	CHECK_INT(s3_time_http("", &at), -1);
}

/* An ETag comes from the server: it must not add elements to our document. */
static void test_write_complete(void)
{
	static char etags[][S3_ETAG_SIZE] = { "\"a\"", "</ETag>&" };
	scoped(buf) struct buf out = BUF_INIT(4096), small = BUF_INIT(100);

	CHECK_INT(s3_xml_write_complete(etags, 2, &out), 0);
	CHECK_STR(buf_str(&out),
		  "<CompleteMultipartUpload xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">"
		  "<Part><PartNumber>1</PartNumber><ETag>&quot;a&quot;</ETag></Part>"
		  "<Part><PartNumber>2</PartNumber><ETag>&lt;/ETag&gt;&amp;</ETag></Part>"
		  "</CompleteMultipartUpload>");
	CHECK_INT(s3_xml_write_complete(etags, 2, &small), -1);
}

TESTS(TEST(test_list), TEST(test_list_plain), TEST(test_blobs), TEST(test_list_uploads),
      TEST(test_versions), TEST(test_bad_lists), TEST(test_limits), TEST(test_upload_id),
      TEST(test_complete), TEST(test_error), TEST(test_times), TEST(test_write_complete))
