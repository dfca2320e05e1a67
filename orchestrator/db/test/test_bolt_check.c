/*
 * test_bolt_check: finds every damage in small databases and says where it is.  Also tests bolt_map
 * and bolt_walk.
 */
#include "base/buf.h"
#include "base/test/check.h"
#include "db/bolt_check.h"
#include "db/test/make_bolt.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

static int check_of(const struct bolt_file *file, struct bolt_check *out, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	struct err same = ERR_INIT;
	struct bolt_check again;

	*err = ERR_INIT;
	*out = (struct bolt_check){ 0 };
	if (bolt_map_of(file->data, file->size, &map, err))
		return -1;
	int failed = bolt_check(&map, NULL, out, err);
	/* reading ahead sees the damage first, and must not change the result */
	map.too_large = true;
	CHECK_INT(bolt_check(&map, NULL, &again, &same), failed);
	CHECK_STR(same.text, err->text);
	return failed;
}

static struct bolt_file make_db_file(size_t page_size)
{
	struct bolt_want want = {
		.page_size = page_size, .revision = 5, .compacted = 4, .version = "3.6.0"
	};

	return make_bolt(&want);
}

static void test_good(void)
{
	static const size_t page_sizes[] = { 512, 1024, 4096, 16384, 65536 };
	struct bolt_check check;
	struct err err;

	for (size_t i = 0; i < 5; i++) {
		struct bolt_file file = make_db_file(page_sizes[i]);
		CHECK_INT(check_of(&file, &check, &err), 0);
		CHECK_STR(err.text, "");
		CHECK_INT(check.pages, BOLT_PAGES);
		CHECK_INT(check.used, BOLT_PAGES - 1); /* all but page 2 */
		CHECK_INT(check.buckets, 3);
		CHECK_INT(check.entries, 3 + 2);
		CHECK_INT(check.meta, 0);
		CHECK(!check.meta_bad[0] && !check.meta_bad[1] && !check.freelist);
		free(file.data);
	}
}

static void test_overflow(void)
{
	struct bolt_want want = { .revision = 77, .large = 1024 * 1024 };
	struct bolt_file file = make_bolt(&want);
	struct bolt_check check;
	struct err err;

	CHECK_INT(check_of(&file, &check, &err), 0);
	CHECK_INT(check.used, file.pages - 1);
	free(file.data);
}

static void test_metas(void)
{
	static const size_t page_sizes[] = { 512, 4096, 65536 };
	struct bolt_check check;
	struct err err;

	for (size_t i = 0; i < 3; i++) {
		struct bolt_file file = make_db_file(page_sizes[i]);
		bolt_meta(&file, 1, 11);
		CHECK_INT(check_of(&file, &check, &err), 0);
		CHECK_INT(check.meta, 1);
		file.data[16] ^= 1;
		CHECK_INT(check_of(&file, &check, &err), 0);
		CHECK_STR(check.meta_bad[0], "wrong magic number");
		CHECK(!check.meta_bad[1]);
		file.data[page_sizes[i] + 16 + 50] ^= 1;
		CHECK_INT(check_of(&file, &check, &err), -1);
		CHECK_ERR(err, ERR_CORRUPT, "no valid meta page");
		bolt_meta(&file, 0, 10);
		CHECK_INT(check_of(&file, &check, &err), 0);
		CHECK_INT(check.meta, 0);
		CHECK(!check.meta_bad[0] && check.meta_bad[1]);
		free(file.data);
	}
}

static void test_size(void)
{
	struct bolt_file file = make_db_file(4096);
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(fd) int fd = bolt_fd(&file);
	struct err err = ERR_INIT;

	CHECK_INT(bolt_map_of(file.data, file.size - 1, &map, &err), -1);
	CHECK_HAS(err.text, "7 pages...4096...28671");
	CHECK_INT(bolt_map_of(file.data, 79, &map, &err), -1);
	CHECK_INT(bolt_map_of(file.data, 0, &map, &err), -1);
	CHECK_INT(bolt_map_open(fd, file.size + 1, &map, &err), -1);
	CHECK_INT(err.code, ERR_CORRUPT);
	CHECK_INT(bolt_map_open(fd, 0, &map, &err), -1);
	CHECK_INT(bolt_map_open(-1, 4096, &map, &err), -1);
	CHECK_INT(err.code, ERR_FILE);
	CHECK_INT(bolt_map_open(fd, file.size, &map, &err), 0);
	CHECK_INT(map.size, file.size);
	free(file.data);
}

/*
 * Reads a mapped file after its end was cut off, in a child.  Returns its exit status or -signal.
 */
static int read_truncated(const char *path, bool by_us, struct buf *said)
{
	struct bolt_file file = make_db_file(4096);
	scoped(bolt_map) struct bolt_map map = { 0 };
	struct bolt_check check;
	struct err err = ERR_INIT;
	int out[2], status;
	char chunk[512];

	CHECK_INT(pipe(out), 0);
	pid_t child = fork();
	if (!child) {
		int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
		dup2(out[1], STDERR_FILENO);
		if (write(fd, file.data, file.size) != (ssize_t)file.size ||
		    bolt_map_open(fd, file.size, &map, &err) || ftruncate(fd, 8192))
			_exit(99);
		const uint8_t *other = mmap(NULL, file.size, PROT_READ, MAP_PRIVATE, fd, 0);
		_exit(by_us ? bolt_check(&map, NULL, &check, &err) : other[8192]);
	}
	close(out[1]);
	for (ssize_t n; (n = read(out[0], chunk, sizeof(chunk))) > 0;)
		buf_add(said, chunk, (size_t)n);
	close(out[0]);
	CHECK_INT(waitpid(child, &status, 0), child);
	unlink(path);
	free(file.data);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void test_truncated(void)
{
	scoped(buf) struct buf said = BUF_INIT(64 * 1024);

	CHECK_INT(read_truncated("/tmp/test_bolt_check\x1b.db", true, &said),
		  err_status(ERR_CORRUPT));
	CHECK_HAS(buf_str(&said), "error: /tmp/test_bolt_check?.db ...truncated");
	buf_clear(&said); /* a file that mapped_file.c did not map has no message */
	CHECK_INT(read_truncated("/tmp/test_bolt_check.db", false, &said), -SIGBUS);
	CHECK_STR(buf_str(&said), "");
}

static void test_damage(void)
{
	/* element 1 is at byte 32 */
	static const struct bolt_damage damages[] = {
		{ BOLT_ROOT, 0, 8, 4, "page 3 (byte 12288)...page 4" },
		{ BOLT_ROOT, 8, 2, 0x10, "page 3 (byte 12288)...neither branch" },
		{ BOLT_ROOT, 8, 2, 3, "neither branch nor leaf" },
		{ BOLT_ROOT, 10, 2, 65535, "too many elements: 65535" },
		{ BOLT_ROOT, 12, 4, 1000, "spans 1001 pages" },
		{ BOLT_ROOT, 12, 4, UINT32_MAX, "spans 4294967296 pages" },
		{ BOLT_ROOT, 12, 4, 1, "is used twice" },
		{ BOLT_ROOT, 16, 4, 2, "page 3, element 0 (byte 12304): unknown flags" },
		{ BOLT_ROOT, 32 + 4, 4, 60000, "element 1 (byte 12320)...outside" },
		{ BOLT_ROOT, 32 + 4, 4, 0, "the element...outside" }, /* in the elements */
		{ BOLT_ROOT, 32 + 4, 4, 32, "overlaps the previous element" },
		{ BOLT_ROOT, 32 + 8, 4, UINT32_MAX, "the element...outside" },
		{ BOLT_ROOT, 32 + 12, 4, 15, "value is too short" },
		{ BOLT_ROOT, 48 + 12, 4, 31, "inline bucket...31 bytes" },
		{ BOLT_ROOT, 64, 1, 'z', "element 1 (byte 12320)...out of order" },
		{ BOLT_BRANCH, 10, 2, 0, "no element" },
		{ BOLT_BRANCH, 24, 8, BOLT_BRANCH, "bucket \"key\": page 4 (byte 16384, part of" },
		{ BOLT_BRANCH, 24, 8, BOLT_ROOT, "page 3 (byte 12288, part of page 3) is used" },
		{ BOLT_BRANCH, 40, 8, BOLT_FIRST_LEAF, "page 5 (byte 20480, part of page 5) is" },
		{ BOLT_BRANCH, 40, 8, 1, "bucket \"key\": page 1 ...not exist" },
		{ BOLT_BRANCH, 40, 8, 7, "page 7 does not exist" },
		{ BOLT_BRANCH, 40, 8, 2, "page 2 (byte 8192) is neither" },
		{ BOLT_BRANCH, 48 + 7, 1, 9, "page 5, element 0 (byte 20496)...below" },
		{ BOLT_BRANCH, 48 + 7, 1, 0, "page 5, element 0 (byte 20496)...first key differs" },
		{ BOLT_BRANCH, 65 + 7, 1, 1, "page 5, element 0 (byte 20496)...above" },
		{ BOLT_BRANCH, 65 + 7, 1, 5, "page 6, element 0 (byte 24592)...below" },
		{ BOLT_ROOT, 16 + 8, 4, 0, "the key is empty" },
		{ BOLT_LAST_LEAF, 32 + 8, 4, 1, "page 6, element 1 (byte 24608)...out of order" },
	};

	for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
		const struct bolt_damage *d = &damages[i];
		struct bolt_file file = make_db_file(4096);
		struct bolt_check check;
		struct err err;
		bolt_do_damage(&file, d);
		CHECK_INT(check_of(&file, &check, &err), -1);
		CHECK_ERR(err, ERR_CORRUPT, d->message);
		CHECK_INT(check.pages, 0); /* untouched */
		free(file.data);
	}
}

/* A walk ends even if pages refer to each other. */
static void test_walk_ends(void)
{
	struct bolt_file file = make_db_file(4096);
	struct bolt_map map;
	struct err err = ERR_INIT;

	CHECK_INT(bolt_map_of(file.data, file.size, &map, &err), 0);
	CHECK_INT(bolt_walk(&map, NULL, &(struct bolt_visitor){ 0 }, &err), 0);
	bolt_put(file.data + BOLT_BRANCH * 4096 + 24, 8, BOLT_BRANCH);
	CHECK_INT(bolt_walk(&map, NULL, &(struct bolt_visitor){ 0 }, &err), -1);
	CHECK_HAS(err.text, "used twice");
	free(file.data);
}

static int count_entry(void *arg, const struct bolt_entry *entry, struct err *err)
{
	char *text = arg;
	size_t len = strlen(text);

	(void)err;
	snprintf(text + len, 200 - len, "%u%.*s:%.*s ", entry->level, (int)entry->bucket.len,
		 (const char *)entry->bucket.data, (int)(entry->key.len < 18 ? 3 : entry->key.len),
		 entry->key.len == 17 ? "rev" : (const char *)entry->key.data);
	return 0;
}

/* Bytes of files in the memory of this process (proc(5), statm: shared). */
static uint64_t mapped_in_memory(void)
{
	unsigned long long size, resident, shared = 0;
	FILE *f = fopen("/proc/self/statm", "r");

	CHECK(f && fscanf(f, "%llu %llu %llu", &size, &resident, &shared) == 3);
	if (f)
		fclose(f);
	return shared * (uint64_t)sysconf(_SC_PAGESIZE);
}

static int read_value(void *arg, const struct bolt_entry *entry, struct err *err)
{
	uint64_t *sum = arg;

	(void)err;
	for (size_t i = 0; i < entry->value.len; i++)
		*sum += entry->value.data[i];
	return 0;
}

/* A walk gives memory back, and the bytes can still be read. */
static void test_walk_forgets(void)
{
	enum { LARGE = 24 * 1024 * 1024 };
	struct bolt_want want = { .revision = 77, .large = LARGE };
	struct bolt_file file = make_bolt(&want);
	uint64_t sums[2] = { 0 }, before;
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(fd) int fd = bolt_fd(&file);
	struct err err = ERR_INIT;

	CHECK_INT(bolt_map_open(fd, file.size, &map, &err), 0);
	before = mapped_in_memory();
	for (int i = 0; i < 2; i++) {
		struct bolt_visitor visitor = { .arg = &sums[i], .entry = read_value };
		CHECK_INT(bolt_walk(&map, NULL, &visitor, &err), 0);
		CHECK(mapped_in_memory() < before + LARGE / 2);
	}
	CHECK(sums[0] && sums[0] == sums[1]);
	free(file.data);
}

static int stop_walk(void *arg, const struct bolt_entry *entry, struct err *err)
{
	(void)arg;
	return entry->level ? err_set(err, ERR_CANCELLED, "enough") : 0;
}

static void test_entries(void)
{
	struct bolt_file file = make_db_file(4096);
	struct bolt_map map;
	char text[200] = "";
	struct bolt_visitor visitor = { .arg = text, .entry = count_entry };
	struct err err = ERR_INIT;

	CHECK_INT(bolt_map_of(file.data, file.size, &map, &err), 0);
	CHECK_INT(bolt_walk(&map, "key", &visitor, &err), 0);
	CHECK_STR(text, "0:key 1key:rev 1key:rev 1key:rev ");
	text[0] = '\0';
	CHECK_INT(bolt_walk(&map, "meta", &visitor, &err), 0);
	CHECK_STR(text, "0:met 1meta:finishedCompactRev 1meta:sto ");
	text[0] = '\0';
	CHECK_INT(bolt_walk(&map, "none", &visitor, &err), 0);
	CHECK_STR(text, "");
	visitor.entry = stop_walk;
	CHECK_INT(bolt_walk(&map, NULL, &visitor, &err), -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	CHECK_STR(err.text, "bucket \"key\": page 5, element 0 (byte 20496): enough");
	free(file.data);
}

/* Makes page 2 the list of free pages. */
static void set_freelist(struct bolt_file *file, const uint64_t *ids, size_t count_ids)
{
	uint8_t *page = file->data + 2 * file->page_size;

	for (int i = 0; i < 2; i++) {
		uint8_t *m = file->data + (size_t)i * file->page_size + 16;
		uint64_t hash = 14695981039346656037ull;
		bolt_put(m + 32, 8, 2);
		for (int k = 0; k < 56; k++)
			hash = (hash ^ m[k]) * 1099511628211ull;
		bolt_put(m + 56, 8, hash);
	}
	bolt_header(page, 2, 0x10, count_ids, 0);
	for (size_t i = 0; i < count_ids; i++)
		bolt_put(page + 16 + 8 * i, 8, ids[i]);
}

static void test_freelist(void)
{
	static const struct {
		uint64_t ids[3];
		size_t count;
		const char *message;
	} lists[] = {
		{ { 7 }, 1, NULL },
		{ { 0 }, 0, "page 7 ...neither used" },
		{ { 5 }, 1, "page 5 ...both free" },
		{ { 7, 7 }, 2, "page 7 ...freelist twice" },
		{ { 1 }, 1, "contains page 1," },
		{ { 8 }, 1, "contains page 8," },
		{ { 1, 7 }, 0xffff, NULL }, /* the first number is the count */
		{ { 0 }, 1000, "1000 free pages" },
		{ { UINT64_MAX, 7 }, 0xffff, "too small to list" },
	};

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		struct bolt_file file = make_db_file(4096);
		struct bolt_check check;
		struct err err;
		file.data = mem_grow(file.data, file.size + 4096); /* a free page 7 */
		file.pages++;
		file.size += 4096;
		bolt_meta(&file, 0, 10);
		bolt_meta(&file, 1, 9);
		set_freelist(&file, lists[i].ids, lists[i].count > 3 ? 2 : lists[i].count);
		bolt_put(file.data + 2 * 4096 + 10, 2, lists[i].count);
		CHECK_INT(check_of(&file, &check, &err), lists[i].message ? -1 : 0);
		if (lists[i].message)
			CHECK_HAS(err.text, lists[i].message);
		else
			CHECK(check.freelist && check.used == 7);
		free(file.data);
	}
}

/* Any changed byte gives a result: no crash, no read outside the file. */
static void test_every_byte(void)
{
	struct bolt_file file = make_db_file(512);
	size_t refused = 0;
	struct bolt_check check;
	struct err err;

	for (size_t i = 0; i < file.size; i++) {
		file.data[i] = (uint8_t)~file.data[i];
		int failed = check_of(&file, &check, &err);
		CHECK(!failed == !err.code);
		refused += failed != 0;
		file.data[i] = (uint8_t)~file.data[i];
	}
	CHECK(refused > 100);
	free(file.data);
}

TESTS(TEST(test_good), TEST(test_overflow), TEST(test_metas), TEST(test_size), TEST(test_truncated),
      TEST(test_damage), TEST(test_walk_ends), TEST(test_walk_forgets), TEST(test_entries),
      TEST(test_freelist), TEST(test_every_byte))
