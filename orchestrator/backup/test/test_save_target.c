/*
 * test_save_target: which snapshot a new one names as its predecessor, and what goes when it fails.
 */
#include "backup/save_parts.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/cli/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static struct metadata metadata_of(const char *cluster, const char *uid, uint64_t id)
{
	return (struct metadata){
		.cluster = { .name = cluster,
			     .id = id,
			     .ca_fingerprint = SHA,
			     .count = 1,
			     .members = { { .name = "a", .peer_url = "https://a:2380" } } },
		.cluster_uid = uid,
		.member = "a",
		.sha256 = SHA,
		.size = 39,
		.db_size = 7,
		.taken_at = 1767225600, /* 2026 */
	};
}

static void put_metadata(struct store *store, const char *name, struct metadata metadata)
{
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	scoped(mem) char *file = mem_printf("%s.json", name);
	struct err err = ERR_INIT;
	scoped(store_put) struct store_put *to = store_put(store, file, &err);

	CHECK_INT(metadata_write(&metadata, &text, &err), 0);
	CHECK_INT(sink_write(store_put_sink(to), text.data, text.len, &err), 0);
	CHECK_INT(sink_end(store_put_sink(to), &err), 0);
}

static const char *former; /* of the last check_previous(); only whether it is NULL counts */

/* The name of the predecessor of a snapshot of that cluster; "": none. */
static void check_previous(struct store *store, struct metadata own, const char *want)
{
	struct save_target target = { .arena = arena_new() };
	struct metadata out = { .taken_at = 0 };
	struct err err = ERR_INIT;

	former = NULL;
	CHECK_INT(save_target_previous(&target, store, &own, &out, &former, &err), 0);
	CHECK_STR(out.previous ? out.previous : "", want);
	CHECK_STR(out.previous ? out.previous_sha256 : SHA, SHA);
	arena_free(target.arena);
}

static void test_previous(void)
{
	struct store_settings settings = { .cancel_fd = -1 };
	char dir[] = "/tmp/test_save_target.XXXXXX";
	struct err err = ERR_INIT;
	struct metadata late = metadata_of("prod", "u1", 1);

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *remove = mem_printf("rm -r %s", dir);
	scoped(store) struct store *store = store_open(dir, &settings, &err);
	check_previous(store, metadata_of("prod", "u1", 1), "");
	put_metadata(store, "prod-20260101T000000Z", metadata_of("prod", "u1", 1));
	put_metadata(store, "prod-20260102T000000Z-cp-1", metadata_of("prod", "u1", 1));
	check_previous(store, metadata_of("prod", "u1", 1), "prod-20260102T000000Z-cp-1");
	/* names that begin as this one's do */
	put_metadata(store, "prod-2-20260103T000000Z", metadata_of("prod-2", "u2", 2));
	put_metadata(store, "prod-2eu", metadata_of("prod", "u1", 1));
	check_previous(store, metadata_of("prod", "u1", 1), "prod-20260102T000000Z-cp-1");
	check_previous(store, metadata_of("prod-2", "u2", 2), "prod-2-20260103T000000Z");
	CHECK(!former);
	/* the same name and CA; but anybody may have written a metadata file that is not signed */
	scoped(store_put) struct store_put *object =
		store_put(store, "prod-20260101T000000Z", &err);
	CHECK(!sink_write(store_put_sink(object), SHA, 39, &err) &&
	      !sink_end(store_put_sink(object), &err));
	check_previous(store, metadata_of("prod", "u3", 1), "");
	CHECK(!former);
	/* another cluster of the same name; after a restore etcd has another id */
	put_metadata(store, "prod-20260104T000000Z", metadata_of("prod", "u3", 3));
	check_previous(store, metadata_of("prod", "u1", 9), "prod-20260102T000000Z-cp-1");
	check_previous(store, metadata_of("prod", NULL, 3), "prod-20260104T000000Z");
	check_previous(store, metadata_of("prod", NULL, 4), "");
	/* a clock was wrong */
	late.taken_at = 4070908800; /* 2099 */
	put_metadata(store, "prod-20990101T000000Z", late);
	check_previous(store, metadata_of("prod", "u1", 1), "prod-20260102T000000Z-cp-1");
	CHECK_INT(system(remove), 0);
}

/* Each begins with a letter or a digit: a name with '-' in front would be taken for a flag. */
static void test_name(void)
{
	static const char *const names[][2] = {
		{ "prod", "prod-20" },  { "生产", "cluster-20" }, { "生产-eu", "eu-20" },
		{ "-.", "cluster-20" }, { "a b/c", "a-b-c-20" },  { "a..b", "a-.b-20" },
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		struct save_target target = { .arena = arena_new() };
		save_target_name(&target, names[i][0]);
		CHECK(strncmp(target.stem, names[i][1], strlen(names[i][1])) == 0);
		arena_free(target.arena);
	}
}

static char said[1000];

static void keep_words(int level, const char *text)
{
	(void)level;
	snprintf(said, sizeof(said), "%s", text);
}

/* A predecessor that cannot be read is not left out in silence. */
static void test_unread(void)
{
	struct store_settings settings = { .cancel_fd = -1 };
	char dir[] = "/tmp/test_save_target.XXXXXX";
	struct err err = ERR_INIT;

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *remove = mem_printf("rm -r %s", dir);
	scoped(mem) char *shut = mem_printf("%s/prod-20260103T000000Z.json", dir);
	scoped(store) struct store *store = store_open(dir, &settings, &err);
	log_to(keep_words, 0);
	put_metadata(store, "prod-20260101T000000Z", metadata_of("prod", "u1", 1));
	check_previous(store, metadata_of("prod", "u1", 1), "prod-20260101T000000Z");
	CHECK_STR(said, "");
	/* it is no metadata */
	scoped(mem) char *spoil = mem_printf("echo x > %s/prod-20260102T000000Z.json", dir);
	CHECK_INT(system(spoil), 0);
	check_previous(store, metadata_of("prod", "u1", 1), "prod-20260101T000000Z");
	CHECK_HAS(said, "link to prod-20260102T000000Z");
	/* the store does not give it, to nobody */
	CHECK_INT(symlink("/proc/self/mem", shut), 0);
	check_previous(store, metadata_of("prod", "u1", 1), "");
	CHECK_HAS(said, "link to prod-20260103T000000Z");
	CHECK_HAS(said, "cannot read");
	log_to(NULL, 0);
	CHECK_INT(system(remove), 0);
}

/* What was stored for nothing goes; what does not go is named. */
static void test_clear(void)
{
	struct store_settings settings = { .cancel_fd = -1 };
	char dir[] = "/tmp/test_save_target.XXXXXX";
	struct err err = ERR_INIT;

	if (!mkdtemp(dir))
		abort();
	scoped(mem) char *remove = mem_printf("rm -r %s", dir);
	scoped(mem) char *shut = mem_printf("%s/one.db", dir);
	scoped(store) struct store *store = store_open(dir, &settings, &err);
	struct save_object object = { .store = store,
				      .snapshot = "one.db",
				      .pki = "one.pki.tar.json" };
	said[0] = '\0';
	log_to(keep_words, 0);
	put_metadata(store, "one.pki.tar", metadata_of("prod", "u1", 1));
	save_object_remove(&object);
	save_object_remove(&object); /* when there is nothing */
	CHECK_STR(said, "");
	CHECK_INT(mkdir(shut, 0700), 0); /* no file: it cannot be removed */
	save_object_remove(&object);
	CHECK_HAS(said, "one.db ...not be removed");
	log_to(NULL, 0);
	CHECK_INT(system(remove), 0);
}

/* A second try would write behind what the first one has written. */
static void test_stdout_once(void)
{
	struct options opts = { .args = { "-" }, .arg_count = 1, .save.retry_ms = 1000 };
	struct save_target target = { .arena = NULL };
	struct err err = ERR_INIT;

	CHECK_INT(save_target_init(&target, &options_link(&opts)->save, &err), -1);
	CHECK_HAS(err.text, "save - ...--retry");
	save_target_release(&target);
}

TESTS(TEST(test_stdout_once), TEST(test_previous), TEST(test_name), TEST(test_unread),
      TEST(test_clear))
