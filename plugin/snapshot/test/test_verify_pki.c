/*
 * test_verify_pki: the control plane's files read back from a directory: whole, damaged, cut off, without what a node must
 * have, with and without the key.
 */
#include "base/test/tool.h"
#include "plugin/snapshot/verify_pki.h"
#include "snapshot/seal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MAX = 1024 * 1024 };

#define NAME "prod.pki.tar.zst.age"

static char root[] = "/tmp/test_prove_files-XXXXXX";
static struct age_identities ours, others, none;
static struct buf no_phrase;
static struct store *store;

/* An archive as it is kept; what its recipe says of it. */
static struct recipe store_archive(const struct buf *archive)
{
	struct age_recipients to = { .count = 1 };
	struct seal_settings settings = { .compress = { COMPRESS_ZSTD, 3 }, .recipients = &to };
	struct err err = ERR_INIT;
	static struct seal seal;

	memcpy(to.items[0], ours.items[0].recipient, AGE_KEY);
	CHECK_INT(store_remove(store, NAME, &err), 0);
	scoped(store_put) struct store_put *put = store_put(store, NAME, &err);
	CHECK_INT(seal_init(&seal, &settings, store_put_sink(put), &err), 0);
	CHECK_INT(sink_write(seal.first, archive->data, archive->len, &err), 0);
	CHECK_INT(sink_end(seal.first, &err), 0);
	struct recipe recipe = { .control_plane_files = { .name = NAME,
							  .sha256 = seal.stored.sha256,
							  .size = seal.stored.size,
							  .compression = "zstd",
							  .encryption = "age" } };
	seal_release(&seal);
	recipe.cluster.count = 2;
	recipe.cluster.members[0].node = "cp-1";
	recipe.cluster.members[1].node = "cp-2";
	recipe.cluster.members[0].data_dir = recipe.cluster.members[1].data_dir = "/d";
	/* two whose nodes were not read: of one it is known which it is */
	recipe.cluster.count = 4;
	recipe.cluster.members[2].node = "cp-3";
	return recipe;
}

/* Its words are then in `said`, with "!" in front when the check does not hold. */
static int verify_archive(const struct recipe *recipe, const struct age_identities *with,
			  struct buf *said, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena, .shown = "prod" };
	const struct snapshot_keys keys = { with, &no_phrase };

	*err = ERR_INIT;
	int failed = verify_pki(&v, store, recipe, &keys, err);
	buf_clear(said);
	for (size_t i = 0; i < v.count; i++)
		buf_addf(said, "%s%s %s", v.checks[i].ok ? "" : "!", v.checks[i].name,
			 v.checks[i].words);
	return failed;
}

static void test_start(void)
{
	const struct store_settings settings = { .cancel_fd = -1 };
	struct err err = ERR_INIT;

	CHECK(mkdtemp(root) != NULL);
	scoped(mem) char *folder = mem_printf("%s/store", root);
	CHECK_INT(mkdir(folder, 0700), 0);
	store = store_open(folder, &settings, &err);
	CHECK(store != NULL);
	age_identity_new(&ours.items[0]);
	age_identity_new(&others.items[0]);
	ours.count = others.count = 1;
	CHECK_INT(shell(root,
			"cd $1; for n in cp-1 cp-2; do mkdir -p $n/etc/kubernetes/pki; echo key > "
			"$n/etc/kubernetes/pki/sa.key; echo conf > $n/etc/kubernetes/admin.conf; "
			"done; mkdir -p etcd-1/etc; echo env > etcd-1/etc/etcd.env",
			NULL, NULL),
		  0);
}

static void test_whole(void)
{
	scoped(buf) struct buf archive = BUF_INIT(MAX), said = BUF_INIT(MAX);
	struct recipe nothing = { .cluster.count = 1 };
	struct err err;

	CHECK_INT(shell(root, "tar -c --format=ustar -C $1 cp-1 cp-2", NULL, &archive), 0);
	struct recipe recipe = store_archive(&archive);
	CHECK_INT(verify_archive(&recipe, &ours, &said, &err), 0);
	CHECK_HAS(buf_str(&said), "control plane " NAME ": ");
	CHECK_HAS(buf_str(&said), " bytes, sha256 ok (recipe), 4 files from 2 nodes");
	CHECK_INT(verify_archive(&recipe, &none, &said, &err), 0);
	CHECK_HAS(buf_str(&said), "sha256 ok (recipe), not opened");
	CHECK_INT(verify_archive(&recipe, &others, &said, &err), -1);
	CHECK_INT(err.code, ERR_CONFIG);
	CHECK_INT(verify_archive(&nothing, &ours, &said, &err), 0);
	CHECK_STR(buf_str(&said), "");
}

static void test_split_roles(void)
{
	scoped(buf) struct buf archive = BUF_INIT(MAX), said = BUF_INIT(MAX);
	struct err err;

	CHECK_INT(shell(root, "tar -c --format=ustar -C $1 etcd-1 cp-1", NULL, &archive), 0);
	struct recipe recipe = store_archive(&archive);
	recipe.cluster = (struct cluster){ .members = { { .node = "etcd-1", .data_dir = "/d" } },
					   .count = 1,
					   .others = { { .name = "cp-1" }, { .name = "cp-2" } },
					   .other_count = 1 };
	CHECK_INT(verify_archive(&recipe, &ours, &said, &err), 0);
	CHECK_HAS(buf_str(&said), "3 files from all 2 nodes");
	recipe.cluster.other_count = 2; /* it was not read */
	CHECK_INT(verify_archive(&recipe, &ours, &said, &err), 0);
	CHECK_HAS(buf_str(&said), "3 files from 2 nodes");
}

static void check_damaged(const struct recipe *recipe, const struct age_identities *with,
			  const char *words)
{
	scoped(buf) struct buf said = BUF_INIT(MAX);
	struct err err;

	CHECK_INT(verify_archive(recipe, with, &said, &err), -1);
	CHECK_ERR(err, ERR_CORRUPT, "the control plane's files, " NAME ": ");
	CHECK_HAS(err.text, words);
	CHECK_HAS(err.hint, "intact");
	CHECK_HAS(buf_str(&said), "!control plane " NAME ": ");
}

static void test_damaged(void)
{
	scoped(buf) struct buf archive = BUF_INIT(MAX);
	scoped(mem) char *path = mem_printf("%s/store/" NAME, root);
	struct err err = ERR_INIT;
	uint8_t byte;

	CHECK_INT(shell(root, "tar -c --format=ustar -C $1 cp-1 cp-2", NULL, &archive), 0);
	struct recipe recipe = store_archive(&archive);
	scoped(fd) int fd = open(path, O_RDWR | O_CLOEXEC);
	off_t size = lseek(fd, 0, SEEK_END);
	CHECK_INT(pread(fd, &byte, 1, size - 5), 1);
	byte ^= 1;
	CHECK_INT(pwrite(fd, &byte, 1, size - 5), 1);
	check_damaged(&recipe, &ours, "SHA-256...not match");
	check_damaged(&recipe, &none, "SHA-256...not match");
	CHECK_INT(ftruncate(fd, size - 1), 0);
	check_damaged(&recipe, &none, "bytes, but");
	CHECK_INT(store_remove(store, NAME, &err), 0);
	check_damaged(&recipe, &ours, "but missing");
}

/* What was stored as it is, and is not what it should be. */
static void test_contents(void)
{
	static const struct {
		const char *script, *words;
	} cases[] = {
		{ "tar -c --format=ustar -C $1 cp-1", "no files of cp-2" },
		{ "tar -c --format=ustar -C $1 cp-1 cp-2 | head -c 3000", "truncated" },
		{ "printf not-a-tar", "truncated" },
		{ "head -c 4096 /dev/zero | tr '\\0' x", "damaged" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(buf) struct buf archive = BUF_INIT(MAX);
		CHECK_INT(shell(root, cases[i].script, NULL, &archive), 0);
		struct recipe recipe = store_archive(&archive);
		check_damaged(&recipe, &ours, cases[i].words);
	}
}

static void test_end(void)
{
	store_close(store);
	CHECK_INT(shell(root, "rm -r $1", NULL, NULL), 0);
}

TESTS(TEST(test_start), TEST(test_whole), TEST(test_split_roles), TEST(test_damaged),
      TEST(test_contents), TEST(test_end))
