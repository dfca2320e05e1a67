/*
 * test_browse_trim: what becomes of a large snapshot, by the prefix that the API server has.
 */
#include "plugin/browse/browse.h"

#include "base/digest.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "db/bolt_write.h"
#include "db/etcd_db.h"
#include "etcd/proto.h"

#include <sys/mman.h>
#include <unistd.h>

enum { LARGE = 9 * 1024 * 1024, KEYS = 4 };

static const char *const names[KEYS] = { "/other/large", "/registry2/pods/a/b",
					 "/registry/pods/a/c", "/registry/pods/a/d" };

static struct bolt_slice slice(const void *data, size_t len)
{
	return (struct bolt_slice){ data, len };
}

/*
 * Keys at revisions 2 to 5, the first of them 9 MiB, with the hash that a snapshot has at its end.
 */
static void make_snapshot(struct snapshot_file *out)
{
	struct buf values[KEYS];
	uint8_t revisions[KEYS][BOLT_REVISION] = { { 0 } };
	int fd = memfd_create("db", MFD_CLOEXEC);
	scoped(bolt_write) struct bolt_write *write = bolt_write_new(fd, 4096);
	scoped(mem) char *large = mem_zalloc(LARGE);
	struct err err = ERR_INIT;
	uint8_t sum[SHA256_SIZE];
	uint64_t size = 0;

	CHECK_INT(bolt_write_bucket(write, slice("key", 3), &err), 0);
	for (size_t i = 0; i < KEYS; i++) {
		values[i] = (struct buf)BUF_INIT(2 * LARGE);
		revisions[i][7] = (uint8_t)(i + 2);
		revisions[i][8] = '_';
		proto_add_bytes(&values[i], 1, names[i], strlen(names[i]));
		proto_add_bytes(&values[i], 5, large, i ? 1 : LARGE);
		CHECK_INT(bolt_write_entry(write, slice(revisions[i], BOLT_REVISION),
					   slice(values[i].data, values[i].len), &err),
			  0);
	}
	CHECK_INT(bolt_write_bucket(write, slice("meta", 4), &err), 0);
	CHECK_INT(bolt_write_end(write, &size, &err), 0);
	void *all = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
	digest_sha256(all, size, sum);
	munmap(all, size);
	CHECK(lseek(fd, 0, SEEK_END) == (off_t)size && !file_write(fd, sum, sizeof(sum)));
	CHECK_INT(snapshot_file_open(fd, "x", true, out, &err), 0);
	CHECK_STR(err.text, "");
	for (size_t i = 0; i < KEYS; i++)
		buf_release(&values[i]);
}

/* How many keys are left of a snapshot, for that --etcd-prefix. */
static void leaves(const char *prefix, bool smaller, uint64_t keys)
{
	struct plan plan;
	struct err err = ERR_INIT;
	struct etcd_db_info info = { 0 };

	plan_begin(&plan);
	make_snapshot(&plan.snapshot.file);
	const struct snapshot_file *file = &plan.snapshot.file;
	uint64_t complete = file->size;
	plan.ctx.snapshot_path = "as it was";
	plan.target = (struct cluster){ .count = 1, .other_count = 1 };
	plan.ctx.cluster = &plan.target;
	plan.ctx.nodes = plan.nodes;
	plan.nodes[1] = (struct play_node){ .has_api = true, .api.etcd_prefix = prefix };
	browse_trim(&plan);
	CHECK(smaller == (file->size < complete / 2));
	CHECK(smaller == (strncmp(plan.ctx.snapshot_path, "/proc/self/fd/", 14) == 0));
	CHECK_INT(plan.ctx.snapshot_size, smaller ? file->size : 0);
	CHECK_INT(file->info.revision, 5);
	{
		scoped(bolt_map) struct bolt_map map = { 0 };
		scoped(etcd_db) struct etcd_db db = { 0 };
		CHECK_INT(bolt_map_open(file->fd, file->db_size, &map, &err), 0);
		CHECK_INT(etcd_db_read(&map, &db, &info, &err), 0);
	}
	CHECK_INT(info.keys, keys);
	plan_release(&plan);
}

static void test_prefix(void)
{
	static const char *const as_registry[] = { NULL, "/registry", "registry", "//registry/" };

	for (size_t i = 0; i < 4; i++)
		leaves(as_registry[i], true, 2);
	leaves("/registry2", true, 2); /* and the last of all keys */
	leaves("/other", false, KEYS);
	leaves("", false, KEYS);
}

TESTS(TEST(test_prefix))
