/*
 * test_save_metadata: what a metadata file says, that only one we can read is stored, and how a
 * snapshot is read back.
 */
#include "backup/save_parts.h"
#include "base/mem.h"
#include "base/test/check.h"

#include <stdlib.h>
#include <unistd.h>

#define SHA "00000000000000000000000000000000000000000000000000000000000000aa"

static struct save save;
static struct save_settings given;
static struct discovery found;
static struct save_target target;

/*
 * Completes a snapshot of a member of that name, in an empty directory; *stored: its metadata is
 * there.
 */
static int complete_part(const char *member, const char *tag, bool *stored, struct err *err)
{
	struct store_settings settings = { .cancel_fd = -1 };
	char dir[] = "/tmp/test_save_metadata.XXXXXX";
	struct node node = { .index = 0 };
	struct save_part *part = &save.parts[0];

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *metadata = mem_printf("%s/s.json", dir);
	*err = ERR_INIT;
	given = (struct save_settings){ .compare = CHOICE_FALSE };
	target = (struct save_target){ .url = dir };
	save = (struct save){ .settings = &given, .found = &found, .target = &target };
	found.cluster = (struct cluster){ .name = "prod", .count = 1 };
	found.hosts[0].read = true;
	found.cluster.members[0] = (struct member){ .name = member,
						    .node = "cp-1",
						    .address = "10.0.0.1",
						    .peer_url = "https://10.0.0.1:2380",
						    .data_dir = "/var/lib/etcd",
						    .version = "3.6.4" };
	given.tags.items[0] = tag;
	given.tags.count = tag ? 1 : 0;
	strcpy(part->stream.status.storage_version, "3.6.0");
	part->stream.status.db_in_use = 60;
	strcpy(part->stream.snapshot.file_sha256, SHA);
	part->stream.snapshot.size = 100;
	part->object.store = store_open(dir, &settings, err);
	part->object.snapshot = "s.db";
	part->object.metadata = "s.json";
	part->object.shown = "s";
	save_fill_metadata(&save, 0);
	int failed = save_complete(&node, &save, err);
	*stored = access(metadata, F_OK) == 0;
	unlink(metadata);
	CHECK_INT(rmdir(dir), 0); /* and nothing else was left there */
	store_close(part->object.store);
	return failed;
}

static void test_read_again(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct metadata got = { 0 };
	struct err err;
	bool stored;

	CHECK_INT(complete_part("cp-1", "gold", &stored, &err), 0);
	CHECK(stored);
	const struct buf *text = &save.parts[0].metadata_text;
	CHECK_INT(metadata_read(arena, text->data, text->len, &got, &err), 0);
	CHECK_STR(got.tags[0], "gold");
	CHECK_STR(got.storage_version, "3.6.0");
	CHECK_STR(got.sha256, SHA);
	CHECK_STR(got.stored.sha256, SHA); /* nothing was done to the bytes */
	CHECK_INT(got.size, 132);
	CHECK_INT(got.db_in_use, 60);
	/* what is known before the stream is looked at before it */
	CHECK_INT(save_check_metadata(&save, 0, &err), 0);
	found.cluster.members[0].peer_url = "https://10.0.0.1:2380, https://10.0.1.1:2380";
	CHECK_INT(save_check_metadata(&save, 0, &err), -1);
	CHECK_INT(err.code, ERR_CONFIG);
	buf_release(&save.parts[0].metadata_text);
}

static void test_not_readable(void)
{
	static const struct {
		const char *member, *tag, *message;
	} cases[] = {
		{ "cp-1", "a\x1b[2J", "tags...control character" },
		{ "cp\n1", NULL, "control character" },
		{ "", NULL, "empty name" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct err err;
		bool stored;
		CHECK_INT(complete_part(cases[i].member, cases[i].tag, &stored, &err), -1);
		CHECK_ERR(err, ERR_CONFIG, cases[i].message);
		CHECK_HAS(err.text, "not kept");
		CHECK(!stored);
		CHECK_INT(save_check_metadata(&save, 0, &err), -1);
		CHECK_HAS(err.text, cases[i].message);
		buf_release(&save.parts[0].metadata_text);
	}
}

/* Of what was compressed the sum is another one than of what was in it. */
static void test_compressed(void)
{
	struct save_part *part = &save.parts[0];

	target = (struct save_target){ .encoder.compress.kind = COMPRESS_ZSTD };
	save = (struct save){ .settings = &given, .found = &found, .target = &target };
	strcpy(part->stream.snapshot.file_sha256, SHA);
	part->stream.snapshot.size = 100;
	strcpy(part->encoder.stored.sha256, "5e");
	part->encoder.stored.size = 77;
	save_fill_metadata(&save, 0);
	CHECK_STR(part->metadata.sha256, SHA);
	CHECK_INT(part->metadata.size, 132);
	CHECK_STR(part->metadata.stored.sha256, "5e");
	CHECK_INT(part->metadata.stored.size, 77);
}

/* What another member says may be of another part of the history. */
static void test_hash(void)
{
	struct save_part *part = &save.parts[0];

	target = (struct save_target){ .url = "/" };
	save = (struct save){ .settings = &given, .found = &found, .target = &target };
	found.cluster.count = 2;
	part->compared[1] = true;
	part->hashes[1] = (struct etcd_hash){ .hash = 0xbad, .compact_revision = 6 };
	save_fill_metadata(&save, 0);
	CHECK_STR(part->metadata.hashkv, NULL);
	CHECK_INT(part->metadata.compact_revision, 0);
	part->compared[0] = true;
	part->hashes[0] = (struct etcd_hash){ .hash = 0xbeef, .compact_revision = 5 };
	save_fill_metadata(&save, 0);
	CHECK_STR(part->metadata.hashkv, "0000beef");
	CHECK_INT(part->metadata.compact_revision, 5);
	part->stream.age.finished = 6;
	part->stream.age.compacted =
		7; /* the member remembered that hash: the file is compacted further */
	save_fill_metadata(&save, 0);
	CHECK_STR(part->metadata.hashkv, NULL);
	CHECK_INT(part->metadata.compact_revision, 6);
	found.cluster.count = 1;
}

static struct member listed_member(const char *name, const char *peer)
{
	return (struct member){
		.name = name, .peer_url = peer, .client_url = "https://c", .id = 3
	};
}

/*
 * The list's members are all in it: cp-1 was read; of m2 and m3 the nodes did not answer; nobody
 * named that of m4.
 */
static void test_members(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena, .cluster = { .name = "prod", .count = 3 } };
	static const char *const nodes[] = { "cp-1", "n2", "m3" };
	static struct cluster out;

	for (size_t i = 0; i < 3; i++)
		d.hosts[i].node.name = nodes[i];
	d.hosts[0].node.host_key = "ssh-ed25519 AAAA";
	d.hosts[1].node.address = "10.0.0.2";
	d.hosts[2].node.address = "192.168.0.3";
	d.hosts[0].read = true;
	d.cluster.members[0] = (struct member){ .name = "cp-1",
						.node = "cp-1",
						.peer_url = "https://10.0.0.1:2380",
						.data_dir = "/d" };
	d.listed_count = 4;
	d.listed[0] = listed_member("m4", "https://10.0.0.4:2380");
	d.listed[1] = listed_member("m3", "https://10.0.0.3:2380");
	d.listed[2] = listed_member("m2", "https://10.0.0.2:2380");
	d.listed[2].learner = true;
	d.listed[3] = listed_member("cp-1", "https://10.0.0.1:2380");
	save_metadata_members(&d, &out);
	CHECK_INT(out.count, 4);
	CHECK_STR(out.members[0].name, "cp-1");
	CHECK_STR(out.members[0].data_dir, "/d");
	CHECK_STR(out.members[0].host_key, "ssh-ed25519 AAAA");
	CHECK_INT(out.members[0].id, 3);
	CHECK_STR(out.members[1].name, "m4");
	CHECK(!out.members[1].node && !out.members[1].address && !out.members[1].data_dir);
	CHECK_STR(out.members[1].client_url, "https://c");
	CHECK_STR(out.members[2].node, "m3"); /* as kubeadm calls them */
	CHECK_STR(out.members[2].address, "192.168.0.3");
	CHECK_STR(out.members[3].node, "n2"); /* by its address */
	CHECK(out.members[3].learner);

	/* what the API says of paths is not what the node's manifest says */
	d.cluster.members[1] = (struct member){ .name = "m2",
						.peer_url = "https://10.0.0.2:2380",
						.data_dir = "/d" };
	d.listed_count = 0;
	save_metadata_members(&d, &out);
	CHECK_INT(out.count, 2);
	CHECK_STR(out.members[1].name, "m2");
	CHECK_STR(out.members[1].node, "n2");
	CHECK(!out.members[1].data_dir);
}

static void test_proof(void)
{
	enum { FILE_PLAIN, FILE_ZSTD, DIR_ZSTD, DIR_AGE, DIR_AGE_KEY, S3, S3_AGE };
	static const struct {
		int where;
		enum choice compare;
		bool prune;
		uint64_t mib;
		enum save_proof want;
	} cases[] = {
		{ FILE_PLAIN, CHOICE_DEFAULT, false, 2047, SAVE_PROVE_ALL },
		{ FILE_PLAIN, CHOICE_DEFAULT, false, 2048, SAVE_PROVE_NOT },
		{ FILE_PLAIN, CHOICE_FALSE, false, 1, SAVE_PROVE_NOT },
		{ FILE_PLAIN, CHOICE_TRUE, false, 4096, SAVE_PROVE_ALL },
		{ FILE_ZSTD, CHOICE_DEFAULT, false, 256, SAVE_PROVE_ALL },
		{ FILE_ZSTD, CHOICE_DEFAULT, false, 257, SAVE_PROVE_BYTES },
		{ DIR_ZSTD, CHOICE_DEFAULT, false, 256, SAVE_PROVE_ALL },
		{ DIR_ZSTD, CHOICE_TRUE, false, 257, SAVE_PROVE_ALL },
		{ DIR_AGE, CHOICE_DEFAULT, false, 1, SAVE_PROVE_BYTES },
		{ DIR_AGE, CHOICE_TRUE, true, 1, SAVE_PROVE_BYTES },
		{ DIR_AGE_KEY, CHOICE_DEFAULT, false, 1, SAVE_PROVE_ALL },
		{ S3, CHOICE_DEFAULT, false, 1, SAVE_PROVE_NOT },
		{ S3, CHOICE_DEFAULT, true, 1, SAVE_PROVE_ALL },
		{ S3, CHOICE_FALSE, true, 4096, SAVE_PROVE_ALL },
		{ S3, CHOICE_TRUE, false, 1, SAVE_PROVE_ALL },
		{ S3_AGE, CHOICE_DEFAULT, false, 1, SAVE_PROVE_NOT },
		{ S3_AGE, CHOICE_DEFAULT, true, 1, SAVE_PROVE_BYTES },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		int p = cases[i].where;
		const struct save_settings flags = { .compare = cases[i].compare,
						     .prune = cases[i].prune };
		const struct save_target to = {
			.url = p >= S3 ? "s3://b/p" : "/dir",
			.file = p <= FILE_ZSTD ? "f" : NULL,
			.encoder.compress.kind = p == FILE_PLAIN ? COMPRESS_NONE : COMPRESS_ZSTD,
			.recipients.count = p == DIR_AGE || p == DIR_AGE_KEY || p == S3_AGE,
			.keys = &(struct snapshot_keys){ .identities.count = p == DIR_AGE_KEY },
		};
		const uint64_t size = cases[i].mib << 20;
		const bool decompresses = cases[i].want == SAVE_PROVE_ALL && p != FILE_PLAIN;
		CHECK_INT(save_proof(&flags, &to, size, 2 * size), cases[i].want);
		CHECK_INT(save_proof(&flags, &to, size, size),
			  decompresses ? SAVE_PROVE_STREAM : cases[i].want);
	}
}

TESTS(TEST(test_read_again), TEST(test_not_readable), TEST(test_compressed), TEST(test_hash),
      TEST(test_members), TEST(test_proof))
