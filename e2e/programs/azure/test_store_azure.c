/*
 * test_store_azure: the driver of azure:// against Azurite.  e2e/store-azure.bats gives SAS URLs in
 * the variables T_...  What the driver shares with that of S3 is tested there, under more faults.
 */
#include "store/test/store_checks.h"

#include "base/http.h"
#include "base/log.h"
#include "store/read_ahead.h"
#include "store/s3/store_s3.h"

#include <signal.h>

enum { PIECE = 300 * 1000, TWO_BLOCKS = S3_PART_LEAST + 1, THREE_BLOCKS = 2 * S3_PART_LEAST + 7 };

/* Blocks are small here, to save time. */
static struct store *open_with(const char *variable, const char *url)
{
	const struct store_settings settings = { .cancel_fd = -1, .shares_memory = true };
	const char *sas = getenv(variable);
	struct err err = ERR_INIT;

	if (!sas)
		abort();
	setenv("AZURE_STORAGE_SAS_URL", sas, 1);
	struct store *store = store_open(url, &settings, &err);
	if (!store) {
		fprintf(stderr, "%s\n", err.text);
		abort();
	}
	return store;
}

static void set_up(void)
{
	signal(SIGPIPE, SIG_IGN);
	http_init();
}

static void test_round_trip(void)
{
	static const struct {
		const char *name;
		uint64_t size;
	} objects[] = { { "empty", 0 },
			{ "odd +%&=?#~()'\"<\xc3\xa4>.json", 1000 },
			{ "one-block", S3_PART_LEAST },
			{ "three-blocks", THREE_BLOCKS } };
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/a b/prod");
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(objects) / sizeof(objects[0]); i++) {
		const char *name = objects[i].name;
		scoped(mem) char *listed =
			mem_printf("%s:%llu ", name, (unsigned long long)objects[i].size);
		check_missing(store, name);
		CHECK_INT(put_object(store, name, objects[i].size, PIECE, &err), 0);
		check_object(store, name, objects[i].size);
		check_list(store, name, listed);
		CHECK_INT(store_remove(store, name, &err), 0);
		CHECK_INT(store_remove(store, name, &err), 0);
		CHECK_STR(err.text, "");
		check_missing(store, name);
	}
}

static void test_list_below(void)
{
	scoped(store) struct store *store = open_with("T_ACCOUNT", "azure://backups");
	struct err err = ERR_INIT;
	scoped(store) struct store *below = store_open_below(store, "eu", &err);

	CHECK_INT(put_object(store, "a", 5, 5, &err), 0);
	CHECK_INT(put_object(below, "b", 6, 6, &err), 0);
	check_list(store, "", "a:5 ");
	check_list(below, "", "b:6 ");
	check_list(store, "x", "");
}

static int count_object(void *arg, const struct store_object *object, struct err *err)
{
	(void)object, (void)err;
	++*(size_t *)arg;
	return 0;
}

static void test_pages(void)
{
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/pages");
	struct err err = ERR_INIT;
	size_t count = 0;

	for (int i = 0; i < 1001; i++) {
		scoped(mem) char *name = mem_printf("a+b &%d", i);
		CHECK_INT(store_replace(store, name, "", 0, &err), 0);
	}
	CHECK_INT(store_list(store, "", count_object, &count, &err), 0);
	CHECK_INT(count, 1001);
}

static void test_replaced(void)
{
	scoped(store) struct store *store = open_with("T_NO_DELETE", "azure://backups/replaced");
	scoped(buf) struct buf text = BUF_INIT(64);
	struct err err = ERR_INIT;

	CHECK_INT(put_doc(store, "the older one", &err), 0);
	CHECK_INT(put_doc(store, "newer", &err), 0);
	CHECK(!store_put(store, "doc", &err));
	CHECK_ERR(err, ERR_STORE, "azure://backups/replaced/doc already exists");
	CHECK_INT(store_remove(store, "doc", &err), -1);
	CHECK_HAS(err.hint, "has the permissions \"rcwl\"");
	CHECK_INT(store_read(store, "doc", &text, &err), 0);
	CHECK_STR(buf_str(&text), "newer");
}

/* The loser sends its first block after the winner's, and with other bytes. */
static void test_two_writers(void)
{
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/race");
	struct err err = ERR_INIT;
	scoped(store_put) struct store_put *winner = store_put(store, "a", &err);
	scoped(store_put) struct store_put *loser = store_put(store, "a", &err);

	CHECK_INT(put_bytes(store_put_sink(winner), 0, THREE_BLOCKS, PIECE, &err), 0);
	CHECK_INT(put_bytes(store_put_sink(loser), 1, THREE_BLOCKS, PIECE, &err), 0);
	check_missing(store, "a");
	check_list(store, "", "");
	CHECK_INT(sink_end(store_put_sink(winner), &err), 0);
	CHECK_INT(sink_end(store_put_sink(loser), &err), -1);
	CHECK_ERR(err, ERR_STORE, "already exists");
	check_object(store, "a", THREE_BLOCKS);
}

static void test_not_ended(void)
{
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/left");
	struct err err = ERR_INIT;
	struct store_put *put = store_put(store, "a", &err);

	CHECK_INT(put_bytes(store_put_sink(put), 1, THREE_BLOCKS, PIECE, &err), 0);
	store_put_free(put);
	check_missing(store, "a");
	check_list(store, "", "");
	CHECK_INT(put_object(store, "a", TWO_BLOCKS, PIECE, &err), 0);
	check_object(store, "a", TWO_BLOCKS);
}

/* The second attempt is told that the blob exists, and it is our own. */
static void test_lost_answers(void)
{
	scoped(store) struct store *store = open_with("T_LOSSY", "azure://backups/lossy");
	struct err err = ERR_INIT;

	CHECK_INT(put_object(store, "small", 10, PIECE, &err), 0);
	CHECK_INT(put_object(store, "large", TWO_BLOCKS, PIECE, &err), 0);
	CHECK_STR(err.text, "");
	check_object(store, "small", 10);
	check_object(store, "large", TWO_BLOCKS);
}

static void test_download_resumes(void)
{
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/cut");
	scoped(store) struct store *cut = open_with("T_CUT", "azure://backups/cut");
	struct err err = ERR_INIT;

	CHECK_INT(put_object(store, "a", 1500 * 1000, PIECE, &err), 0);
	check_object(cut, "a", 1500 * 1000);
}

static int fetched_count;

static void count_fetches(int level, const char *line)
{
	(void)level;
	if (strstr(line, "GET ") && strstr(line, "/ahead/"))
		__atomic_add_fetch(&fetched_count, 1, __ATOMIC_SEQ_CST);
}

static void test_read_ahead(void)
{
	static const char *const names[] = { "a", "b", "c" };
	scoped(store) struct store *store = open_with("T_ALL", "azure://backups/ahead");
	scoped(buf) struct buf text = BUF_INIT(64);
	struct read_ahead *ahead = read_ahead_new(store);
	struct err err = ERR_INIT;

	for (size_t i = 0; i < 3; i++)
		CHECK_INT(store_replace(store, names[i], names[i], 1, &err), 0);
	log_to(count_fetches, 6);
	for (size_t i = 0; i < 3; i++)
		CHECK(read_ahead_add(ahead, names[i], 1));
	for (size_t i = 0; i < 3; i++) {
		CHECK_INT(read_ahead_get(ahead, names[i], &text, &err), 0);
		CHECK_STR(buf_str(&text), names[i]);
	}
	read_ahead_free(ahead);
	CHECK_INT(fetched_count, 3); /* none had to be fetched again */
	CHECK_INT(store_remove_all(store, names, 3, &err), 0);
	check_list(store, "", "");
}

/* None of these may pass for "there is no such object". */
static void test_refused(void)
{
	static const struct {
		const char *variable, *url, *text, *hint;
		enum err_cause cause;
	} table[] = {
		{ "T_EXPIRED", "azure://backups", "403", "the SAS expired at 2020-01-01T",
		  CAUSE_DENIED },
		{ "T_FORGED", "azure://backups", "403", "is complete", CAUSE_DENIED },
		{ "T_ACCOUNT", "azure://other", "404 ContainerNotFound", "create it first",
		  CAUSE_NONE },
	};

	for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
		scoped(store) struct store *store = open_with(table[i].variable, table[i].url);
		struct store_object object;
		struct err err = ERR_INIT;
		size_t count = 0;
		bool found;
		CHECK_INT(store_find(store, "a", &object, &found, &err), -1);
		CHECK_ERR(err, ERR_STORE, table[i].text);
		CHECK_HAS(err.hint, table[i].hint);
		CHECK(err.lasts && err.cause == table[i].cause);
		CHECK(!store_put(store, "a", &err));
		CHECK_INT(store_remove(store, "a", &err), -1);
		CHECK_INT(store_list(store, "", count_object, &count, &err), -1);
		CHECK_ERR(err, ERR_STORE, table[i].text);
	}
}

TESTS(FIXTURE(set_up), TEST(test_round_trip), TEST(test_list_below), TEST(test_replaced),
      TEST(test_two_writers), TEST(test_not_ended), TEST(test_lost_answers),
      TEST(test_download_resumes), TEST(test_read_ahead), TEST(test_refused), TEST(test_pages))
