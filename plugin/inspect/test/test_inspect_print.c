/*
 * test_inspect_print: what `inspect` prints of facts that are made up here: hostile names, too many
 * of them, no metadata.
 */
#include "base/json.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/cli/test/captured.h"
#include "plugin/inspect/inspect_print.h"

enum { MANY = 1000 };

struct made {
	struct snapshot snapshot;
	struct etcd_db_info info;
	struct inspect_hashes hashes;
	struct object_counts objects;
	struct object_count resources[2], places[MANY];
	struct object_large largest[2];
	struct inspection inspection;
};

static void make_inspection(struct made *m)
{
	memset(m, 0, sizeof(*m));
	m->snapshot.shown = "prod.db";
	m->snapshot.compression = "zstd";
	m->snapshot.encryption = "age";
	m->snapshot.stored_size = 1000;
	strcpy(m->snapshot.file.sha256, "abcd");
	m->info = (struct etcd_db_info){ .revision = 8812093,
					 .compact_revision = 8800000,
					 .keys = 3,
					 .history = 17,
					 .size = 1048576,
					 .size_in_use = 4096,
					 .auth = true,
					 .members.count = 1,
					 .members_all = 1 };
	strcpy(m->info.members.list[0].name, "cp-1");
	strcpy(m->info.members.list[0].peer_urls, "https://10.0.0.1:2380");
	m->info.members.list[0].id = 0x1a2b;
	m->hashes = (struct inspect_hashes){ { .hash = 0x1a2b3c, .revision = 8812093 }, 0xabc };
	m->resources[0] = (struct object_count){ "pods", "", 2, 300 };
	m->resources[1] = (struct object_count){ "", "", 1, 20 };
	for (size_t i = 0; i < MANY; i++)
		m->places[i] = (struct object_count){ "pods", "ns1", 1, 150 };
	m->largest[0] = (struct object_large){ "/registry/pods/ns1/a", 200 };
	m->largest[1] = (struct object_large){ "/registry/pods/ns1/b", 100 };
	m->objects = (struct object_counts){ .resources = m->resources,
					     .resource_count = 2,
					     .places = m->places,
					     .place_count = 2,
					     .largest = m->largest,
					     .largest_count = 2,
					     .all = { .count = 3, .bytes = 320 } };
	m->inspection =
		(struct inspection){ &m->snapshot, &m->info, &m->objects, &m->hashes, NULL };
}

static void make_metadata(struct metadata *r)
{
	*r = (struct metadata){ .cluster = { .name = "prod", .id = 0xfeed },
				.etcd_version = "3.5.16",
				.member = "cp-1",
				.revision = 8812093,
				.taken_at = 1700000000,
				.tags = { "a", "before upgrade" },
				.tag_count = 2 };
}

/* What inspect_print wrote; valid until the next call. */
static const char *printed(const struct inspection *inspection, const struct print_settings *print)
{
	struct err err = ERR_INIT;

	take_begin(stdout);
	CHECK_INT(inspect_print(inspection, print, &err), 0);
	return take_end(stdout);
}

static const struct tree *printed_json(struct arena *arena, const struct inspection *inspection)
{
	const struct print_settings print = { .output = OUTPUT_JSON };
	struct err err = ERR_INIT;
	const char *text = printed(inspection, &print);

	return json_parse(arena, text, strlen(text), 1024 * 1024, &err);
}

static void test_lines(void)
{
	static struct made m;
	const struct print_settings print = { 0 };

	make_inspection(&m);
	const char *text = printed(&m.inspection, &print);
	CHECK_HAS(text, "snapshot          prod.db\n"
			"stored as         compression zstd, encryption age, 1000 bytes\n"
			"sha256            abcd\n"
			"metadata          none\n"
			"revision          8812093\n"
			"compact revision  8800000\n"
			"keys              3\n"
			"keys in history   17\n"
			"size              1Mi (1048576 bytes)\n"
			"size in use       4Ki (4096 bytes)\n"
			"HashKV            001a2b3c\n"
			"hash of etcdutl   abc\n");
	CHECK_HAS(text, "auth              on\nalarms            none\n");
	CHECK_HAS(text,
		  "\nMEMBER   ID                 PEER-URLS               CLIENT-URLS   LEARNER\n"
		  "cp-1     0000000000001a2b   https://10.0.0.1:2380   <none>        false\n");
	CHECK_HAS(text,
		  "\nRESOURCE   COUNT   BYTES\npods       2       300\n<none>     1       20\n");
	CHECK_HAS(text, "\nLARGEST                BYTES\n/registry/pods/ns1/a   200\n");
	CHECK(!strstr(text, "NAMESPACE"));
}

static void test_metadata(void)
{
	static struct made m;
	const struct print_settings print = { 0 };

	make_inspection(&m);
	m.snapshot.has_metadata = true;
	make_metadata(&m.snapshot.metadata);
	const char *text = printed(&m.inspection, &print);
	CHECK_HAS(text, "cluster           prod (000000000000feed)\n"
			"taken at          2023-11-14T22:13:20Z\n"
			"taken from        cp-1\n"
			"degraded          no\n"
			"set               none\n"
			"term              unknown\n"
			"Kubernetes        unknown\n"
			"etcd              3.5.16\n"
			"tags              a, before upgrade\n");
	m.snapshot.metadata.degraded = "the member is a learner";
	m.snapshot.metadata.set = "00000000000000a1";
	m.snapshot.metadata.term = 7;
	CHECK_HAS(printed(&m.inspection, &print), "degraded          the member is a learner\n"
						  "set               00000000000000a1\n"
						  "term              7\n");
}

static void test_wide(void)
{
	static struct made m;
	const struct print_settings print = { .output = OUTPUT_WIDE, .no_headers = true };

	make_inspection(&m);
	m.objects.place_count = MANY;
	m.objects.left_out = (struct object_count){ "", "", 5, 600 };
	m.objects.largest_count = 0;
	const char *text = printed(&m.inspection, &print);
	CHECK_HAS(text, "\npods   ns1   1   150\n");
	CHECK_HAS(text, "\n5 objects (600 bytes)");
	CHECK(!strstr(text, "RESOURCE"));
	CHECK(!strstr(text, "LARGEST"));
}

/* No name makes a line of its own or reaches the terminal. */
static void test_hostile(void)
{
	static struct made m;
	const struct print_settings print = { 0 };

	make_inspection(&m);
	m.snapshot.shown = "x\nauth              off";
	m.largest[0].key = "/registry/\x1b[2J\n/registry/forged";
	m.resources[0].resource = "\x1b]0;title\x07\r";
	strcpy(m.info.members.list[0].name, "cp\n\x1b[1m");
	m.info.alarms = 1;
	strcpy(m.info.alarm_names, "\xc2\x9b"
				   "31m");
	m.info.check.meta_bad[1] = "checksum";
	const char *text = printed(&m.inspection, &print);
	CHECK_HAS(text, "snapshot          x?auth              off\n");
	CHECK_HAS(text, "/registry/^[[2J?/registry/forged");
	CHECK_HAS(text, "cp?^[[1m");
	CHECK_HAS(text, "alarms            ?31m\n");
	CHECK_HAS(text, "meta page 1: checksum");
	CHECK(!strchr(text, '\x1b'));
	CHECK(!strchr(text, '\r'));
}

static void test_document(void)
{
	static struct made m;
	scoped(arena) struct arena *arena = arena_new();

	make_inspection(&m);
	m.objects.place_count = MANY;
	m.largest[1].key = "/registry/\xff";
	const struct tree *top = printed_json(arena, &m.inspection);
	CHECK(top != NULL);
	CHECK_STR(tree_string(top, "kind"), "SnapshotInspection");
	CHECK_STR(tree_string(top, "apiVersion"), "etcd-backup/v1");
	CHECK_INT(tree_get(top, "metadata")->kind, TREE_NULL);
	CHECK_STR(tree_text(tree_at(top, "snapshot", "stored", "compression", NULL)), "zstd");
	CHECK_STR(tree_text(tree_at(top, "database", "hashKV", NULL)), "001a2b3c");
	CHECK_STR(tree_text(tree_at(top, "database", "hash", NULL)), "2748");
	CHECK_STR(tree_text(tree_at(top, "database", "auth", NULL)), "true");
	CHECK_INT(tree_count(tree_at(top, "objects", "namespaces", NULL)), MANY);
	CHECK_INT(tree_count(tree_at(top, "objects", "resources", NULL)), 2);
	CHECK_STR(tree_text(tree_at(top, "objects", "all", "bytes", NULL)), "320");
	CHECK_STR(tree_string(tree_get(top, "members")->first, "id"), "0000000000001a2b");

	m.snapshot.has_metadata = true;
	make_metadata(&m.snapshot.metadata);
	top = printed_json(arena, &m.inspection);
	CHECK_STR(tree_text(tree_at(top, "metadata", "cluster", "id", NULL)), "000000000000feed");
	CHECK_INT(tree_count(tree_at(top, "metadata", "tags", NULL)), 2);
	CHECK_INT(tree_at(top, "metadata", "term", NULL)->kind, TREE_NULL);
	CHECK_INT(tree_at(top, "metadata", "degraded", NULL)->kind, TREE_NULL);
	m.snapshot.metadata.degraded = "the member is a learner";
	m.snapshot.metadata.set = "00000000000000a1";
	m.snapshot.metadata.term = 7;
	m.snapshot.metadata.compact_revision = 8800000;
	top = printed_json(arena, &m.inspection);
	CHECK_STR(tree_text(tree_at(top, "metadata", "degraded", NULL)), "the member is a learner");
	CHECK_STR(tree_text(tree_at(top, "metadata", "set", NULL)), "00000000000000a1");
	CHECK_STR(tree_text(tree_at(top, "metadata", "term", NULL)), "7");
	CHECK_STR(tree_text(tree_at(top, "metadata", "compactRevision", NULL)), "8800000");
}

TESTS(TEST(test_lines), TEST(test_metadata), TEST(test_wide), TEST(test_hostile),
      TEST(test_document))
