/*
 * test_catalog: reads the metadata files in a directory, with missing, wrong and unreadable files.
 */
#include "base/test/check.h"
#include "store/catalog.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define OTHER "f123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static char dir[64];

static struct store *open_store(void)
{
	struct store_settings settings = { .cancel_fd = -1 };
	struct err err = ERR_INIT;
	struct store *store = store_open(dir, &settings, &err);

	CHECK_STR(err.text, "");
	return store;
}

static void write_object(struct store *store, const char *name, const void *data, size_t len)
{
	struct err err = ERR_INIT;
	scoped(store_put) struct store_put *put = store_put(store, name, &err);

	CHECK_INT(sink_write(store_put_sink(put), data, len, &err), 0);
	CHECK_INT(sink_end(store_put_sink(put), &err), 0);
	CHECK_STR(err.text, "");
}

/* The next metadata files name this object of 5 bytes as the control plane's files. */
static const char *files;

/* Writes a metadata file of an object of 7 bytes; object NULL: the metadata names none. */
static void write_metadata(struct store *store, const char *name, const char *object, uint64_t at,
			   const char *previous)
{
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	scoped(mem) char *file = mem_printf("%s.json", name);
	struct err err = ERR_INIT;
	struct metadata metadata = {
		.cluster = { .name = "prod",
			     .count = 1,
			     .members = { { .name = "a",
					    .node = "a",
					    .address = "10.0.0.1",
					    .peer_url = "https://a:2380",
					    .data_dir = "/d" } } },
		.member = "a",
		.sha256 = SHA,
		.size = 39,
		.db_size = 7,
		.taken_at = at,
		.stored = { .name = object,
			    .sha256 = SHA,
			    .size = 7,
			    .compression = "none",
			    .encryption = "none" },
		.control_plane_files = { .name = files,
					 .sha256 = SHA,
					 .size = 5,
					 .compression = "none",
					 .encryption = "age" },
		.previous = previous,
		.previous_sha256 = previous ? SHA : NULL,
	};

	CHECK_INT(metadata_write(&metadata, &text, &err), 0);
	write_object(store, file, text.data, text.len);
}

static const struct catalog_entry *entry_of(const struct catalog *catalog, const char *name)
{
	for (size_t i = 0; i < catalog->count; i++)
		if (strcmp(catalog->entries[i].name, name) == 0)
			return &catalog->entries[i];
	CHECK_STR("is missing", name);
	return &catalog->entries[0];
}

static int find_by_name(struct store *store, struct arena *arena, const char *name,
			struct catalog_entry *out, struct err *err)
{
	bool ignored;

	return catalog_find(store, arena, name, out, &ignored, err);
}

static void test_read(void)
{
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	write_object(store, "one.db", "1234567", 7);
	write_metadata(store, "one", "one.db", 1000, NULL);
	write_object(store, "two.db", "123456", 6);
	write_metadata(store, "two", "two.db", 2000, "one");
	write_metadata(store, "three", "three.db", 3000, "gone");
	write_object(store, "plain.db", "0123456789012345678901234567890123456789", 39);
	write_metadata(store, "plain.db", NULL, 1500, NULL);
	write_object(store, "bad.json", "{", 1);
	write_object(store, "stray", "x", 1);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(catalog.count, 5);
	CHECK_STR(catalog.entries[0].name, "three");
	CHECK_STR(catalog.entries[1].name, "two");
	CHECK_STR(catalog.entries[2].name, "plain.db");
	CHECK_STR(catalog.entries[3].name, "one");
	CHECK_STR(catalog.entries[4].name, "bad");
	CHECK_INT(entry_of(&catalog, "one")->state, CATALOG_OK);
	CHECK_INT(entry_of(&catalog, "plain.db")->state, CATALOG_OK);
	CHECK_STR(entry_of(&catalog, "plain.db")->object, "plain.db");
	CHECK_INT(entry_of(&catalog, "two")->state, CATALOG_SIZE);
	CHECK(!entry_of(&catalog, "two")->previous_missing &&
	      !entry_of(&catalog, "two")->previous_replaced);
	CHECK_INT(entry_of(&catalog, "three")->state, CATALOG_MISSING);
	CHECK(entry_of(&catalog, "three")->previous_missing);
	CHECK_INT(entry_of(&catalog, "bad")->state, CATALOG_UNREAD);
	CHECK(entry_of(&catalog, "bad")->error != NULL);
}

/* The name of an object means that object, whatever metadata somebody adds. */
static void test_find_by_object(void)
{
	scoped(store) struct store *store = open_store();
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entry;
	struct err err = ERR_INIT;

	write_object(store, "real.db", "1234567", 7);
	write_metadata(store, "real", "real.db", 1000, NULL);
	write_metadata(store, "real.db", "real.db.x", 1000, NULL);
	CHECK_INT(find_by_name(store, arena, "real.db", &entry, &err), 0);
	CHECK_STR(entry.object, "real.db");
}

/* A clock may be a little ahead. */
static void test_future(void)
{
	scoped(store) struct store *store = open_store();
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entry;
	struct err err = ERR_INIT;

	write_metadata(store, "ahead", "ahead.db", now_unix() + 200, NULL);
	write_metadata(store, "wrong", "wrong.db", now_unix() + 400, NULL);
	CHECK_INT(find_by_name(store, arena, "ahead", &entry, &err), 0);
	CHECK(!entry.dated_in_future);
	CHECK_INT(find_by_name(store, arena, "wrong", &entry, &err), 0);
	CHECK(entry.dated_in_future);
	CHECK_INT(store_remove(store, "ahead.json", &err), 0);
	CHECK_INT(store_remove(store, "wrong.json", &err), 0);
}

static void test_find(void)
{
	scoped(store) struct store *store = open_store();
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entry;
	struct err err = ERR_INIT;

	CHECK_INT(find_by_name(store, arena, "one", &entry, &err), 0);
	CHECK_STR(entry.object, "one.db");
	CHECK_INT(entry.state, CATALOG_OK);
	CHECK_INT(find_by_name(store, arena, "one.db", &entry, &err), 0);
	CHECK_STR(entry.name, "one");
	CHECK_INT(find_by_name(store, arena, "plain.db", &entry, &err), 0);
	CHECK_STR(entry.name, "plain.db");
	CHECK_INT(find_by_name(store, arena, "three", &entry, &err), 0);
	CHECK_INT(entry.state, CATALOG_MISSING);
	CHECK_INT(find_by_name(store, arena, "nosuch", &entry, &err), -1);
	CHECK_ERR(err, ERR_STORE, "snapshot nosuch not found");
}

/* A metadata file that the store refuses is not a missing one. */
static void test_none(void)
{
	scoped(store) struct store *store = open_store();
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *metadata = mem_printf("%s/shut.json", dir);
	struct catalog_entry entry;
	struct err err = ERR_INIT;
	bool none;

	CHECK_INT(catalog_find(store, arena, "shut.db", &entry, &none, &err), -1);
	CHECK(none);
	CHECK_INT(mkdir(metadata, 0700), 0);
	CHECK_INT(catalog_find(store, arena, "shut.db", &entry, &none, &err), -1);
	CHECK(!none);
	CHECK_HAS(err.text, "shut.json");
	CHECK_INT(rmdir(metadata), 0);
}

static void test_replaced(void)
{
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	write_metadata(store, "four", "four.db", 4000, "five");
	write_metadata(store, "five", "five.db", 3500, NULL);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK(!entry_of(&catalog, "four")->previous_replaced);
	catalog_release(&catalog);
	scoped(mem) char *cmd = mem_printf("sed -i '0,/" SHA "/s//" OTHER "/' %s/five.json", dir);
	CHECK_INT(system(cmd), 0);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK(entry_of(&catalog, "four")->previous_replaced);
	CHECK(!entry_of(&catalog, "four")->previous_missing);
}

/*
 * Objects with names like ours that no metadata names, but not if an unreadable metadata may name
 * them.
 */
static void test_strays(void)
{
	static const char *const ours[] = { "a.db",          "b.db.zst.age",      "c.drill.json",
					    "d.db.gz",       "e.pki.tar.zst.age", "fine.db.age",
					    "broken2.db.age" };
	static const char *const others[] = { "fine.db",
					      "fine.pki.tar.age",
					      "fine.drill.json",
					      "broken.db.zst.age",
					      "broken.pki.tar.zst.age",
					      "notes.txt",
					      "x.zst",
					      "db" };
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		write_object(store, ours[i], "1234567", 7);
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		write_object(store, others[i], "12345", 5);
	write_object(store, "broken.json", "{", 1);
	files = "fine.pki.tar.age";
	write_metadata(store, "fine", "fine.db", 1000, NULL);
	files = NULL;
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_INT(catalog.stray_count, 7);
	for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++) {
		bool found = false;
		for (size_t k = 0; k < catalog.stray_count; k++)
			found |= strcmp(catalog.strays[k].name, ours[i]) == 0 &&
				 catalog.strays[k].size == 7;
		CHECK_STR(found ? "" : ours[i], "");
		CHECK_INT(store_remove(store, ours[i], &err), 0);
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		CHECK_INT(store_remove(store, others[i], &err), 0);
	CHECK_INT(store_remove(store, "broken.json", &err), 0);
	CHECK_INT(store_remove(store, "fine.json", &err), 0);
}

/* A metadata file must not name another snapshot's object: prune would remove that. */
static void test_foreign(void)
{
	static const char *const objects[] = { "one.db", "nineteen.db", "ni", "nine-2.db" };
	scoped(store) struct store *store = open_store();
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry entry;
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(objects) / sizeof(objects[0]); i++) {
		write_metadata(store, "nine", objects[i], 5000, NULL);
		CHECK_INT(find_by_name(store, arena, "nine", &entry, &err), 0);
		CHECK_INT(entry.state, CATALOG_UNREAD);
		CHECK_HAS(entry.error, "another object");
		CHECK_STR(entry.object, "nine");
		CHECK(!entry.metadata.stored.name && !entry.metadata.previous);
		CHECK_INT(store_remove(store, "nine.json", &err), 0);
	}
	write_metadata(store, "nine", "nine.db.zst.age", 5000, NULL);
	CHECK_INT(find_by_name(store, arena, "nine", &entry, &err), 0);
	CHECK_INT(entry.state, CATALOG_MISSING);
}

/* The control plane's files are no entry of their own, but the snapshot needs them. */
static void test_files(void)
{
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct catalog_entry entry;
	struct err err = ERR_INIT;

	files = "six.pki.tar.age";
	write_object(store, "six.db", "1234567", 7);
	write_metadata(store, "six", "six.db", 6000, NULL);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	size_t count = catalog.count;
	CHECK_INT(entry_of(&catalog, "six")->state, CATALOG_MISSING);
	CHECK_HAS(entry_of(&catalog, "six")->error, "six.pki.tar.age is missing");
	CHECK_INT(find_by_name(store, catalog.arena, "six", &entry, &err), 0);
	CHECK_INT(entry.state, CATALOG_MISSING);
	catalog_release(&catalog);
	write_object(store, files, "12345", 5);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_INT(catalog.count, count);
	CHECK_INT(entry_of(&catalog, "six")->state, CATALOG_OK);
	CHECK_INT(find_by_name(store, catalog.arena, "six", &entry, &err), 0);
	CHECK_INT(entry.state, CATALOG_OK);
	catalog_release(&catalog);
	CHECK_INT(store_remove(store, files, &err), 0);
	write_object(store, files, "1234", 4);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_INT(entry_of(&catalog, "six")->state, CATALOG_SIZE);
	CHECK_HAS(entry_of(&catalog, "six")->error, "six.pki.tar.age has 4 bytes");
	CHECK_INT(find_by_name(store, catalog.arena, files, &entry, &err), -1);
	files = NULL;
	CHECK_INT(store_remove(store, "six.json", &err), 0); /* the next test needs another one */
	CHECK_INT(store_remove(store, "six.db", &err), 0);
}

static const char report[] =
	"{\"kind\": \"DrillReport\", \"apiVersion\": \"etcd-backup/v1\", \"ok\": %s, "
	"\"members\": 3, \"at\": \"2026-11-21T10:00:00Z\", \"snapshot\": {\"sha256\": \"%s\"}}";

/* A drill report only counts if it is good and about this very file. */
static void test_drilled(void)
{
	static const struct {
		const char *ok, *sha256;
		bool drilled;
	} cases[] = { { "true", SHA, true },
		      { "true", OTHER, false },
		      { "false", SHA, false },
		      { "}", SHA, false } };
	scoped(store) struct store *store = open_store();
	struct err err = ERR_INIT;

	write_object(store, "seven.db", "1234567", 7);
	write_metadata(store, "seven", "seven.db", 7000, NULL);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(catalog) struct catalog catalog = { .arena = NULL };
		scoped(catalog) struct catalog before = { .arena = NULL };
		scoped(mem) char *text = mem_zalloc(1000);
		snprintf(text, 1000, report, cases[i].ok, cases[i].sha256);
		CHECK_INT(catalog_read(store, &before, &err), 0);
		CHECK(!entry_of(&before, "seven")->drilled);
		CHECK(!entry_of(&before, "seven")->has_report);
		write_object(store, "seven.drill.json", text, strlen(text));
		CHECK_INT(catalog_read(store, &catalog, &err), 0);
		CHECK_INT(catalog.count, before.count);
		CHECK_INT(entry_of(&catalog, "seven")->state, CATALOG_OK);
		CHECK(entry_of(&catalog, "seven")->has_report);
		CHECK_INT(entry_of(&catalog, "seven")->drilled, cases[i].drilled);
		if (cases[i].drilled)
			CHECK_INT(entry_of(&catalog, "seven")->drill.members, 3);
		CHECK_INT(store_remove(store, "seven.drill.json", &err), 0);
	}
	CHECK_INT(store_remove(store, "seven.json", &err), 0);
}

/* A file that not even root can read. */
static void make_unreadable(const char *name, bool is_shut)
{
	scoped(mem) char *path = mem_printf("%s/%s", dir, name);

	CHECK_INT(is_shut ? symlink("/proc/self/mem", path) : unlink(path), 0);
}

/* A refused metadata spoils only its own entry. */
static void test_shut(void)
{
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	write_object(store, "nine.db", "1234567", 7);
	make_unreadable("nine.json", true);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(entry_of(&catalog, "one")->state, CATALOG_OK);
	const struct catalog_entry *entry = entry_of(&catalog, "nine");
	CHECK_INT(entry->state, CATALOG_UNREAD);
	CHECK_HAS(entry->error, "nine.json");
	CHECK(entry->metadata.cluster.name == NULL);
	CHECK(entry->written_at != 0);
	for (size_t k = 0; k < catalog.stray_count; k++)
		CHECK(strcmp(catalog.strays[k].name, "nine.db") != 0);
	make_unreadable("nine.json", false);
	CHECK_INT(store_remove(store, "nine.db", &err), 0);
}

/* If all metadata files are refused, the store has a problem, not the snapshots. */
static void test_all_shut(void)
{
	scoped(store) struct store *store = open_store();
	struct catalog catalog;
	struct err err = ERR_INIT;

	make_unreadable("a.json", true);
	make_unreadable("b.json", true);
	CHECK_INT(catalog_read(store, &catalog, &err), -1);
	CHECK_ERR(err, ERR_STORE, "a.json");
	make_unreadable("a.json", false);
	make_unreadable("b.json", false);
}

/* A refused report does not spoil its snapshot, even if it is the only one. */
static void test_report_shut(void)
{
	scoped(store) struct store *store = open_store();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	write_object(store, "ten.db", "1234567", 7);
	write_metadata(store, "ten", "ten.db", 7000, NULL);
	make_unreadable("ten.drill.json", true);
	CHECK_INT(catalog_read(store, &catalog, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(catalog.count, 1);
	const struct catalog_entry *entry = &catalog.entries[0];
	CHECK_INT(entry->state, CATALOG_OK);
	CHECK_STR(entry->error, NULL);
	CHECK_INT(entry->metadata.taken_at, 7000);
	CHECK(entry->has_report && !entry->drilled);
	CHECK_HAS(entry->report_error, "ten.drill.json");
	CHECK_INT(catalog.stray_count, 0);
	make_unreadable("ten.drill.json", false);
	CHECK_INT(store_remove(store, "ten.json", &err), 0);
	CHECK_INT(store_remove(store, "ten.db", &err), 0);
}

static void make_dir(void)
{
	snprintf(dir, sizeof(dir), "/tmp/catalog-XXXXXX");
	CHECK(mkdtemp(dir) != NULL);
}

static void drop_dir(void)
{
	scoped(mem) char *cmd = mem_printf("rm -rf %s", dir);

	CHECK_INT(system(cmd), 0);
}

TESTS(FIXTURE(make_dir), TEST(test_all_shut), TEST(test_report_shut), TEST(test_strays),
      TEST(test_read), TEST(test_find), TEST(test_none), TEST(test_future), TEST(test_replaced),
      TEST(test_files), TEST(test_drilled), TEST(test_shut), TEST(test_foreign),
      TEST(test_find_by_object), FIXTURE(drop_dir))
