/*
 * test_last_drill: finds the time of a cluster's last drill in a directory.
 */
#include "base/test/check.h"
#include "store/last_drill.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define CA_1 "1111111111111111111111111111111111111111111111111111111111111111"
#define CA_2 "2222222222222222222222222222222222222222222222222222222222222222"

static char dir[64];

/* Writes an object with the time `at`, seconds since 1970. */
static void put_at(const char *name, const char *ending, const char *text, size_t len, time_t at)
{
	const struct timespec times[2] = { { .tv_sec = at }, { .tv_sec = at } };
	scoped(mem) char *path = mem_printf("%s/%s%s", dir, name, ending);
	FILE *file = fopen(path, "w");

	CHECK(file && fwrite(text, 1, len, file) == len && fclose(file) == 0);
	CHECK_INT(utimensat(AT_FDCWD, path, times, 0), 0);
}

static void put_result(const char *name, time_t at, const char *ok)
{
	char when[21];

	time_text((uint64_t)at, when);
	scoped(mem) char *text = mem_printf(
		"{\"kind\": \"DrillReport\", \"apiVersion\": \"etcd-backup/v1\", \"ok\": %s, "
		"\"members\": 3, \"at\": \"%s\", \"snapshot\": {\"sha256\": \"" SHA "\"}}",
		ok, when);
	put_at(name, ".drill.json", text, strlen(text), at);
}

static void put_report(const char *name, time_t at)
{
	put_result(name, at, "true");
}

static struct metadata metadata_of(const char *cluster, const char *ca)
{
	return (struct metadata){
		.cluster = { .name = cluster,
			     .ca_fingerprint = ca,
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
		.taken_at = 1000,
	};
}

static void put_metadata(const char *name, const char *cluster, const char *ca)
{
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	struct metadata metadata = metadata_of(cluster, ca);
	struct err err = ERR_INIT;

	CHECK_INT(metadata_write(&metadata, &text, &err), 0);
	CHECK_STR(err.text, "");
	put_at(name, ".json", text.data, text.len, 1000);
}

static uint64_t drilled_at(const struct metadata *metadata)
{
	struct store_settings settings = { .cancel_fd = -1 };
	struct err err = ERR_INIT;
	scoped(store) struct store *store = store_open(dir, &settings, &err);
	uint64_t at = 1;

	CHECK_INT(last_drill_find(store, metadata, &at, &err), 0);
	CHECK_STR(err.text, "");
	return at;
}

static void test_cluster(void)
{
	const struct metadata prod = metadata_of("prod", CA_1),
			      nameless = metadata_of("prod", NULL);

	CHECK_INT(drilled_at(&prod), 0);
	put_report("same", 300);
	put_metadata("same", "renamed", CA_1);
	CHECK_INT(drilled_at(&prod), 300);
	CHECK_INT(drilled_at(&nameless), 0);
	/* the newest of this cluster, not of another one with the same name */
	put_report("other", 400);
	put_metadata("other", "prod", CA_2);
	CHECK_INT(drilled_at(&prod), 300);
	CHECK_INT(drilled_at(&nameless), 400);
	put_report("no-metadata", 500);
	CHECK_INT(drilled_at(&prod), 300);
	put_report("older", 50);
	put_metadata("older", "prod", CA_1);
	CHECK_INT(drilled_at(&prod), 300);
}

/* Invalid reports and metadata files are skipped. */
static void test_odd(void)
{
	const struct metadata prod = metadata_of("prod", CA_1);
	scoped(mem) char *large = mem_zalloc(100 * 1024);

	put_at("odd", ".drill.json", "{", 1, 600);
	put_metadata("odd", "prod", CA_1);
	put_report("bad", 700);
	put_at("bad", ".json", "[]", 2, 700);
	memset(large, ' ', 100 * 1024);
	put_at("large", ".drill.json", large, 100 * 1024, 800);
	put_metadata("large", "prod", CA_1);
	CHECK_INT(drilled_at(&prod), 300);
	for (int i = 0; i < 40; i++) {
		char name[24];
		snprintf(name, sizeof(name), "many-%d", i);
		put_report(name, 1000 + i);
	}
	CHECK_INT(drilled_at(&prod), 0);
	put_metadata("many-20", "prod", CA_1);
	CHECK_INT(drilled_at(&prod), 1020);
}

static void test_failed(void)
{
	const struct metadata prod = metadata_of("prod", CA_1);

	put_result("failed", 2000, "false");
	put_metadata("failed", "prod", CA_1);
	CHECK_INT(drilled_at(&prod), 0);
}

static void test_no_store(void)
{
	struct store_settings settings = { .cancel_fd = -1 };
	struct err err = ERR_INIT;
	scoped(store) struct store *store = store_open("/nowhere/at/all", &settings, &err);
	const struct metadata prod = metadata_of("prod", CA_1);
	uint64_t at = 1;

	CHECK_INT(last_drill_find(store, &prod, &at, &err), -1);
	CHECK_INT(at, 0);
}

static void make_dir(void)
{
	snprintf(dir, sizeof(dir), "/tmp/last-drill-XXXXXX");
	CHECK(mkdtemp(dir) != NULL);
}

static void drop_dir(void)
{
	scoped(mem) char *cmd = mem_printf("rm -rf %s", dir);

	CHECK_INT(system(cmd), 0);
}

TESTS(FIXTURE(make_dir), TEST(test_cluster), TEST(test_odd), TEST(test_failed), TEST(test_no_store),
      FIXTURE(drop_dir))
