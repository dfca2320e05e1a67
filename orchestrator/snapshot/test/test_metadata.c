/*
 * test_metadata: a metadata file written and read back is the same; what is not in order is
 * refused, never repaired.
 */
#include "base/test/check.h"
#include "snapshot/metadata.h"

#include <stdlib.h>

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static struct metadata example(void)
{
	return (struct metadata){
		.cluster = { .name = "prod",
			     .kubernetes_version = "v1.32.11",
			     .ca_fingerprint = SHA,
			     .id = 0x0e8f62e9af41c9c6,
			     .count = 3,
			     .other_count = 1,
			     .others = { { .name = "api-1", .address = "10.0.0.21" } },
			     .members = { { .name = "cp-1",
					    .node = "cp-1",
					    .address = "10.0.0.11",
					    .peer_url = "https://10.0.0.11:2380,https://x:2380",
					    .client_url = "https://10.0.0.11:2379",
					    .data_dir = "/var/lib/etcd",
					    .wal_dir = "/wal",
					    .data_mount = "/var/lib/etcd",
					    .wal_mount = "/wal",
					    .ca_file = "/pki/ca.crt",
					    .cert_file = "/pki/server.crt",
					    .key_file = "/pki/server.key",
					    .image = "registry.example/etcd:3.5.16-0",
					    .version = "3.5.16",
					    .image_id = "registry.example/etcd@sha256:" SHA,
					    .host_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ==",
					    .quota = 8589934592 },
					  { .name = "cp-2",
					    .node = "n\"2\"",
					    .address = "10.0.0.12",
					    .peer_url = "https://10.0.0.12:2380",
					    .unit = "etcd.service",
					    .data_dir = "/var/lib/etcd" },
					  /* its node was not read */
					  { .name = "cp-3",
					    .peer_url = "https://10.0.0.13:2380",
					    .client_url = "https://10.0.0.13:2379",
					    .id = 0x00112233445566ff,
					    .learner = true } } },
		.etcd_version = "3.5.16",
		.member = "cp-2",
		.sha256 = SHA,
		.size = 158000032,
		.db_size = 158000000,
		.db_in_use = 98000000,
		.revision = 8812093,
		.taken_at = 1787308867,
		.stored = { .name = "prod-1.db.zst.age",
			    .sha256 = SHA,
			    .size = 1234567,
			    .compression = "zstd",
			    .encryption = "age" },
		.cluster_uid = "0b83b2c2-83f1-4e61-b080-4dfd3ed4790e",
		.storage_version = "3.6.0",
		.term = 7,
		.compact_revision = 8800000,
		.hashkv = "9e0751b4",
		.set = "00112233445566ff",
		.degraded = "the member is a learner",
		.unlisted_members = "cp-9 (https://10.0.0.9:2380)",
		.missing_resources = "events, pods",
		.needed_keys = "k8s:enc:aescbc:v1:one k8s:enc:kms:v2:vault",
		.saved_keys = "",
		.lacking_keys = "ca.key",
		.tags = { "pre-upgrade", "v1.32" },
		.tag_count = 2,
		.previous = "prod-0",
		.previous_sha256 = SHA,
		.raft_applied = 8812100,
		.recipients = SHA,
		.took_ms = 4711,
		.fingerprints = { SHA, SHA, SHA, "none" },
		.control_plane_files = { .name = "prod-1.pki.tar.zst.age",
					 .sha256 = SHA,
					 .size = 4567,
					 .compression = "zstd",
					 .encryption = "age" },
	};
}

static void check_member(const struct member *got, const struct member *want)
{
	CHECK_STR(got->name, want->name);
	CHECK_STR(got->node, want->node);
	CHECK_STR(got->address, want->address);
	CHECK_STR(got->peer_url, want->peer_url);
	CHECK_STR(got->client_url, want->client_url);
	CHECK_STR(got->data_dir, want->data_dir);
	CHECK_STR(got->wal_dir, want->wal_dir);
	CHECK_STR(got->data_mount, want->data_mount);
	CHECK_STR(got->wal_mount, want->wal_mount);
	CHECK_STR(got->ca_file, want->ca_file);
	CHECK_STR(got->cert_file, want->cert_file);
	CHECK_STR(got->key_file, want->key_file);
	CHECK_STR(got->image, want->image);
	CHECK_STR(got->unit, want->unit);
	CHECK_STR(got->version, want->version);
	CHECK_STR(got->image_id, want->image_id);
	CHECK_STR(got->host_key, want->host_key);
	CHECK_INT(got->quota, want->quota);
	CHECK(got->id == want->id);
	CHECK_INT(got->learner, want->learner);
}

/* For e2e/metadata-schema.bats, which holds the schema against it. */
static void write_example(const struct buf *text)
{
	const char *path = getenv("METADATA_EXAMPLE");
	FILE *file = path ? fopen(path, "we") : NULL;

	if (!file)
		return;
	CHECK_INT(fwrite(text->data, 1, text->len, file), text->len);
	CHECK_INT(fclose(file), 0);
}

static void test_round(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct metadata want = example(), got;
	struct err err = ERR_INIT;

	CHECK_INT(metadata_write(&want, &text, &err), 0);
	CHECK_HAS(buf_str(&text), "\"kind\": \"SnapshotMetadata\"");
	CHECK_HAS(buf_str(&text), "\"apiVersion\": \"etcd-backup/v1\"");
	CHECK_HAS(buf_str(&text), "\"takenAt\": \"2026-08-21T10:41:07Z\"");
	CHECK_HAS(buf_str(&text), "\"id\": \"0e8f62e9af41c9c6\"");
	CHECK_INT(metadata_read(arena, buf_str(&text), text.len, &got, &err), 0);
	CHECK_STR(got.cluster.name, want.cluster.name);
	CHECK_STR(got.cluster.kubernetes_version, want.cluster.kubernetes_version);
	CHECK_STR(got.cluster.ca_fingerprint, want.cluster.ca_fingerprint);
	CHECK(got.cluster.id == want.cluster.id);
	CHECK_INT(got.cluster.count, 3);
	for (size_t i = 0; i < 3; i++)
		check_member(&got.cluster.members[i], &want.cluster.members[i]);
	CHECK_INT(got.cluster.other_count, 1);
	CHECK_STR(got.cluster.others[0].name, "api-1");
	CHECK_STR(got.cluster.others[0].address, "10.0.0.21");
	CHECK_STR(got.etcd_version, want.etcd_version);
	CHECK_STR(got.member, want.member);
	CHECK_STR(got.sha256, want.sha256);
	CHECK_INT(got.size, want.size);
	CHECK_INT(got.db_size, want.db_size);
	CHECK_INT(got.db_in_use, want.db_in_use);
	CHECK_INT(got.revision, want.revision);
	CHECK_INT(got.taken_at, want.taken_at);
	CHECK_STR(got.stored.name, want.stored.name);
	CHECK_STR(got.stored.sha256, want.stored.sha256);
	CHECK_INT(got.stored.size, want.stored.size);
	CHECK_STR(got.stored.compression, "zstd");
	CHECK_STR(got.stored.encryption, "age");
	CHECK_STR(got.cluster_uid, want.cluster_uid);
	CHECK_STR(got.storage_version, "3.6.0");
	CHECK_STR(got.missing_resources, want.missing_resources);
	CHECK_STR(got.needed_keys, want.needed_keys);
	CHECK_STR(got.saved_keys, "");
	CHECK_INT(got.term, 7);
	CHECK_INT(got.compact_revision, 8800000);
	CHECK_STR(got.hashkv, "9e0751b4");
	CHECK_STR(got.set, want.set);
	CHECK_STR(got.degraded, want.degraded);
	CHECK_STR(got.unlisted_members, want.unlisted_members);
	CHECK_INT(got.tag_count, 2);
	CHECK_STR(got.tags[1], "v1.32");
	CHECK_STR(got.previous, "prod-0");
	CHECK_STR(got.previous_sha256, SHA);
	CHECK_INT(got.took_ms, 4711);
	CHECK_STR(got.fingerprints[METADATA_CLUSTER_CA], SHA);
	CHECK_STR(got.fingerprints[METADATA_FRONT_PROXY_CA], SHA);
	CHECK_STR(got.fingerprints[METADATA_TOKEN_KEY], SHA);
	CHECK_STR(got.fingerprints[METADATA_ENCRYPTION], "none");
	CHECK_STR(got.control_plane_files.name, "prod-1.pki.tar.zst.age");
	CHECK_STR(got.control_plane_files.sha256, SHA);
	CHECK_INT(got.control_plane_files.size, 4567);
	CHECK_STR(got.control_plane_files.encryption, "age");
}

/*
 * As they were written before those fields were there; and as they may be written after others have
 * come.
 */
static void test_other_fields(void)
{
	static const char *const few[] = {
		"\"imageID\"",     "\"hostKey\"",      "\"tookMs\"",
		"\"dbSizeInUse\"", "\"fingerprints\"", "\"controlPlane\""
	};
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	scoped(arena) struct arena *arena = arena_new();
	struct metadata metadata = example(), got = { 0 };
	struct err err = ERR_INIT;

	CHECK_INT(metadata_write(&metadata, &text, &err), 0);
	for (size_t i = 0; i < sizeof(few) / sizeof(few[0]); i++) {
		char *at = strstr(text.data, few[i]);
		CHECK(at != NULL);
		if (at)
			at[1] = 'X';
	}
	CHECK_INT(metadata_read(arena, buf_str(&text), text.len, &got, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(!got.cluster.members[0].image_id && !got.cluster.members[0].host_key);
	CHECK(!got.took_ms && !got.db_in_use && !got.control_plane_files.name);
	for (size_t i = 0; i < METADATA_FINGERPRINTS; i++)
		CHECK(got.fingerprints[i] == NULL);
}

/* The example with one piece of its text replaced. */
static int read_changed(const char *from, const char *to, struct metadata *got, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX), changed = BUF_INIT(METADATA_MAX);
	struct metadata metadata = example();

	*err = ERR_INIT;
	CHECK_INT(metadata_write(&metadata, &text, err), 0);
	const char *at = strstr(buf_str(&text), from);
	CHECK(at != NULL);
	if (!at)
		return 0;
	buf_add(&changed, text.data, (size_t)(at - text.data));
	buf_adds(&changed, to);
	buf_adds(&changed, at + strlen(from));
	return metadata_read(arena, buf_str(&changed), changed.len, got, err);
}

static void test_refused(void)
{
	static const struct {
		const char *from, *to, *message;
	} cases[] = {
		{ "SnapshotMetadata", "Snapshot", "kind" },
		{ "etcd-backup/v1", "etcd-backup/v2", "apiVersion" },
		{ "\"size\": 158000032", "\"size\": -1", "size" },
		{ "\"size\": 158000032", "\"size\": 1.5", "size" },
		{ "\"size\": 158000032", "\"size\": \"158000032\"", "size" },
		{ "\"size\": 158000032", "\"size\": 158000000", "32 bytes" },
		{ "\"size\": 158000032", "\"size\": 99999999999999999999", "metadata" },
		{ "\"revision\": 8812093", "\"revision\": null", "revision" },
		{ "\"dbSize\": 158000000,", "", "dbSize" },
		{ "2026-08-21T10:41:07Z", "2026-08-21 10:41:07", "takenAt" },
		{ "2026-08-21T10:41:07Z", "2026-13-21T10:41:07Z", "takenAt" },
		{ "2026-08-21T10:41:07Z", "2026-08-21T10:41:07Zx", "takenAt" },
		{ "2026-08-21T10:41:07Z", "1900-08-21T10:41:07Z", "takenAt" },
		{ "\"sha256\": \"0", "\"sha256\": \"", "sha256" },
		{ "\"sha256\": \"0", "\"sha256\": \"g", "sha256" },
		{ "\"id\": \"0e8f", "\"id\": \"e8f", "id" },
		{ "\"id\": \"0e8f", "\"id\": \"0E8f", "id" },
		{ "\"caFingerprint\": \"0", "\"caFingerprint\": \"", "caFingerprint" },
		{ "\"name\": \"prod\"", "\"name\": \"pr\\u001bod\"", "control character" },
		{ "\"name\": \"prod\"", "\"name\": \"pr\\u007fod\"", "control character" },
		{ "\"name\": \"prod\"", "\"name\": 17", "name" },
		{ "\"name\": \"prod\"", "\"name\": \"a\", \"name\": \"b\"", "metadata" },
		{ "\"name\": \"cp-1\"", "\"name\": \"\"", "empty name" },
		{ "\"name\": \"cp-1\",", "", "name" },
		{ "\"address\": \"10.0.0.11\"", "\"address\": null", "address" },
		{ "\"dataDir\": \"/var/lib/etcd\"", "\"dataDir\": [1]", "dataDir" },
		{ "\"dataDir\": \"/var/lib/etcd\",", "", "dataDir is missing" },
		{ "\"node\": \"cp-1\",", "", "node is missing" },
		{ "\"address\": \"10.0.0.11\"", "\"address\": \"\"", "address" },
		{ "\"name\": \"cp-3\",", "", "name" },
		{ "\"name\": \"cp-3\"", "\"name\": \"cp-3\", \"image\": \"x\"", "is missing" },
		{ "\"name\": \"cp-3\"", "\"name\": \"cp-3\", \"address\": \"\"", "address" },
		{ "\"id\": \"00112233445566ff\"", "\"id\": \"112233445566ff\"", "id" },
		{ "\"id\": \"00112233445566ff\"", "\"id\": 7", "id" },
		{ "\"learner\": true", "\"learner\": \"true\"", "learner" },
		{ "\"https://x:2380\"", "\"\"", "peer URL" },
		{ "\"https://x:2380\"", "\"https://x:2380,b=c\"", "peer URL" },
		{ "\"https://x:2380\"", "\"https://x\\n:2380\"", "peer URL" },
		{ "\"https://x:2380\"", "{}", "peer URL" },
		{ "\"peerURLs\"", "\"peers\"", "peerURLs" },
		{ "\"quota\": 8589934592", "\"quota\": -1", "quota" },
		{ "\"members\": [", "\"members\": [ 1, ", "member" },
		{ "\"members\"", "\"people\"", "members" },
		{ "\"prod-1.db.zst.age\"", "\"../x\"", "plain file name" },
		{ "\"prod-1.db.zst.age\"", "\"a/x\"", "plain file name" },
		{ "\"prod-1.db.zst.age\"", "\"\"", "plain file name" },
		{ "\"prod-1.db.zst.age\"", "\".x\"", "plain file name" },
		{ "\"prod-0\"", "\"/etc/passwd\"", "plain file name" },
		{ "\"size\": 1234567", "\"size\": -1", "size" },
		{ "\"9e0751b4\"", "\"9e0751b\"", "hashKV" },
		{ "\"set\": \"00112233445566ff\"", "\"set\": \"00112233445566f\"", "set" },
		{ "\"set\": \"00112233445566ff\"", "\"set\": 7", "set" },
		{ "is a learner", "is\\u001b[2J", "control character" },
		{ "\"pre-upgrade\"", "17", "tags" },
		{ "\"v1.32\"", "\"a\\u001bb\"", "tags...control character" },
		{ "\"v1.32\"", "\"a\\u0000b\"", "metadata" },
		{ "\"tags\": [\n", "\"tags\": {}, \"x\": [\n", "tags" },
		{ "\"tookMs\": 4711", "\"tookMs\": -1", "tookMs" },
		{ "\"clusterCA\": \"0", "\"clusterCA\": \"", "clusterCA" },
		{ "\"clusterCA\": \"0", "\"clusterCA\": \"none\", \"x\": \"", "clusterCA" },
		{ "\"serviceAccountKey\": \"0", "\"serviceAccountKey\": \"g", "serviceAccountKey" },
		{ "\"encryptionConfig\": \"none", "\"encryptionConfig\": \"some",
		  "encryptionConfig" },
		{ "\"prod-1.pki.tar.zst.age\"", "\"../x\"", "plain file name" },
		{ "\"size\": 4567", "\"size\": null", "size" },
		{ "AAAAIJ==\"", "AAAAIJ==\\n@revoked\"", "control character" },
		{ "{", "[", "metadata" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct metadata got = { .revision = 7 };
		struct err err;
		int before = check_failures;
		CHECK_INT(read_changed(cases[i].from, cases[i].to, &got, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, cases[i].message);
		CHECK_INT(got.revision, 7); /* untouched */
		if (check_failures != before)
			fprintf(stderr, "with %s\n", cases[i].to);
	}
}

/* What is not known of a node that was not read is not there, not even as null. */
static void test_unread(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct metadata want = example(), got;
	struct err err = ERR_INIT;

	want.cluster.members[0] = want.cluster.members[2];
	want.cluster.members[0].node = "n3";
	want.cluster.members[0].address = "10.0.0.13";
	want.cluster.count = 1;
	CHECK_INT(metadata_write(&want, &text, &err), 0);
	CHECK(!strstr(buf_str(&text), "dataDir") && !strstr(buf_str(&text), "image"));
	CHECK_INT(metadata_read(arena, buf_str(&text), text.len, &got, &err), 0);
	check_member(&got.cluster.members[0], &want.cluster.members[0]);
}

static void test_sizes(void)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *many = mem_alloc(METADATA_MAX + 2);
	struct metadata got = { 0 };
	struct err err = ERR_INIT;

	memset(many, ' ', METADATA_MAX + 1);
	CHECK_INT(metadata_read(arena, many, METADATA_MAX + 1, &got, &err), -1);
	CHECK_INT(err.code, ERR_CONFIG);
	CHECK_INT(metadata_read(arena, "", 0, &got, &err), -1);

	scoped(mem) char *name = mem_printf("\"name\": \"%2100s\"", "x");
	CHECK_INT(read_changed("\"name\": \"prod\"", name, &got, &err), -1);
	struct metadata large = example();
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	large.cluster.count = CLUSTER_MEMBERS_MAX;
	large.cluster.other_count = 0;
	for (size_t i = 2; i < CLUSTER_MEMBERS_MAX; i++)
		large.cluster.members[i] = large.cluster.members[1];
	CHECK_INT(metadata_write(&large, &text, &err), 0);
	CHECK_INT(metadata_read(arena, buf_str(&text), text.len, &got, &err), 0);
	CHECK_INT(got.cluster.count, CLUSTER_MEMBERS_MAX);
}

/* Reads the text with `from` replaced by `to`.  Returns who has signed it, "wrong" or "none". */
static const char *signer_after(struct arena *arena, const char *text, const char *from,
				const char *to)
{
	const char *at = strstr(text, from);
	struct err err = ERR_INIT;
	struct metadata got;

	if (!at)
		return "no such text";
	text = arena_printf(arena, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
	if (metadata_read(arena, text, strlen(text), &got, &err))
		return "unreadable";
	CHECK(!got.wrong_signature || !got.signer.ca);
	return got.wrong_signature ? "wrong" : got.signer.ca ? got.signer.name : "none";
}

static void test_signed(void)
{
	static const char *const cases[][3] = {
		{ "{", "{", "/CN=cp-1" },
		{ "\"prod\"", "\n \"\\u0070rod\"", "/CN=cp-1" }, /* the same, spelled otherwise */
		{ "2026-08-21", "2026-08-22", "wrong" },
		{ "10.0.0.11", "10.0.0.66", "wrong" },
		{ "{", "{\"unknown\": 1,", "wrong" },
		{ "\"term\"", "\"unknown\": 1, \"term\"", "wrong" },
		{ "\"certificates\"", "\"other\"", "wrong" },
		{ "BEGIN CERTIFICATE", "BEGIN NOTHING", "wrong" },
		{ "\"signature\": \"", "\"signature\": \"AAAA", "wrong" },
		{ "\"signature\":", "\"signature\": null, \"other\":", "wrong" },
		{ "\"signature\"", "\"other\"", "none" },
	};
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	scoped(certificate) struct certificate by = { .ca.len = 0 }, other = by;
	const struct metadata metadata = example();
	struct err err = ERR_INIT;

	CHECK_INT(certificate_make("cp-1", "10.0.0.11", 1, &by, &err), 0);
	CHECK_INT(certificate_make("cp-1", "10.0.0.11", 1, &other, &err), 0);
	CHECK_INT(metadata_write_signed(&metadata, &by, &text, &err), 0);
	write_example(&text);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(signer_after(arena, buf_str(&text), cases[i][0], cases[i][1]),
			  cases[i][2]);
	/* no signature is made that would be refused later */
	CHECK_INT(metadata_write_signed(&metadata,
					&(struct certificate){ by.ca, by.cert, other.key }, &text,
					&err),
		  -1);
	CHECK_INT(metadata_write_signed(&metadata,
					&(struct certificate){ other.ca, by.cert, by.key }, &text,
					&err),
		  -1);
}

static void test_apiserver_hosts(void)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct {
		size_t count;
		const char *address;
		int result;
	} cases[] = { { 0, "a", 0 },
		      { CLUSTER_MEMBERS_MAX - 3, "a", 0 },
		      { CLUSTER_MEMBERS_MAX - 2, "a", -1 },
		      { 1, "", -1 },
		      { 1, "a\nb", -1 } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
		struct metadata metadata = example(), got;
		struct err err = ERR_INIT;
		metadata.cluster.other_count = cases[i].count;
		for (size_t k = 0; k < cases[i].count; k++)
			metadata.cluster.others[k] =
				(struct host_ref){ .name = "api", .address = cases[i].address };
		CHECK_INT(metadata_write(&metadata, &text, &err), 0);
		CHECK_INT(strstr(buf_str(&text), "apiServerHosts") != NULL, cases[i].count != 0);
		CHECK_INT(metadata_read(arena, buf_str(&text), text.len, &got, &err),
			  cases[i].result);
	}
}

TESTS(TEST(test_round), TEST(test_apiserver_hosts), TEST(test_signed), TEST(test_other_fields),
      TEST(test_refused), TEST(test_unread), TEST(test_sizes))
