/*
 * test_tar: archives of the real tar are read, and it reads ours; and what is not in order.
 */
#include "base/test/tool.h"
#include "snapshot/tar.h"
#include "snapshot/test/collect.h"

#include <stdlib.h>

enum { MAX = 4 * 1024 * 1024, BLOCK = 512 };

#define argv(...) ((const char *const[]){ __VA_ARGS__, NULL })

static char root[] = "/tmp/test_tar-XXXXXX";

static void archive(const char *what, struct buf *out)
{
	CHECK_INT(run_tool(argv("tar", "-c", "-C", root, "--format=ustar", "--numeric-owner",
				"--hard-dereference", "--", what),
			   NULL, out),
		  0);
}

static void set_up(void)
{
	CHECK(mkdtemp(root) != NULL);
	CHECK_INT(shell(root,
			"cd $1; umask 077; mkdir -p etc/kubernetes/pki/etcd; echo ca > "
			"etc/kubernetes/pki/ca.crt;"
			"head -c 100000 /dev/urandom > etc/kubernetes/pki/etcd/big; : > "
			"etc/kubernetes/empty;"
			"ln etc/kubernetes/pki/ca.crt etc/kubernetes/hard; ln -s pki/ca.crt "
			"etc/kubernetes/soft;"
			"long=$(printf %090d 7); mkdir -p etc/$long; echo x > etc/$long/$long",
			NULL, NULL),
		  0);
}

static int copy_entry(void *to, const struct tar_entry *entry, struct err *err)
{
	return tar_add(to, entry, err);
}

static int copy(const char *data, size_t len, struct err *err)
{
	return tar_read(data, len, copy_entry, &(struct sink){ .write = NULL }, err);
}

static void test_copy_is_the_same(void)
{
	scoped(buf) struct buf one = BUF_INIT(MAX);
	scoped(collect) struct collect all = collect_new(MAX);
	struct err err = ERR_INIT;

	archive("etc", &one);
	CHECK_INT(tar_read(one.data, one.len, copy_entry, &all.sink, &err), 0);
	CHECK_INT(tar_add_end(&all.sink, &err), 0);
	CHECK_INT(shell(root,
			"cd $1; mkdir out; tar -xp -C out; diff -r --no-dereference etc out/etc;"
			"list() { find etc -printf '%p %m %U %Ts\\n' | sort; };"
			"[ \"$(list)\" = \"$(cd out; list)\" ]",
			&all.got, NULL),
		  0);
}

struct change {
	size_t at; /* in the first header */
	const char *bytes;
	size_t len;
	const char *message;
};

static void repair(char *header)
{
	unsigned sum = 8 * ' ';

	for (size_t i = 0; i < BLOCK; i++)
		sum += i >= 148 && i < 156 ? 0 : (unsigned char)header[i];
	snprintf(header + 148, 7, "%06o", sum);
	header[154] = '\0';
	header[155] = ' ';
}

static void test_refused(void)
{
	static const struct change changes[] = {
		{ 0, "../x", 5, "points outside the archive" },
		{ 0, "/x", 3, "points outside the archive" },
		{ 0, "a/../b", 7, "points outside the archive" },
		{ 0, "", 1, "points outside the archive" },
		{ 345, "..", 3, "points outside the archive" },
		{ 156, "2", 1, "non-zero size" },
		{ 156, "1", 1, "neither a file" },
		{ 156, "x", 1, "neither a file" },
		{ 156, "3", 1, "neither a file" },
		{ 156, "5", 1, "non-zero size" },
		{ 0, "x/", 3, "non-zero size" },
		{ 257, "ustar ", 6, "damaged" },
		{ 124, "99999999999", 11, "damaged" },
		{ 124, "\x80\0\0\0\0\0\0\0\0\0\0\1", 12, "damaged" },
		{ 124, "77777777777", 11, "truncated" },
	};
	scoped(buf) struct buf one = BUF_INIT(MAX);

	archive("etc/kubernetes/pki/ca.crt", &one);
	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		scoped(buf) struct buf bad = BUF_INIT(MAX);
		struct err err = ERR_INIT;
		buf_add(&bad, one.data, one.len);
		memcpy(bad.data + changes[i].at, changes[i].bytes, changes[i].len);
		repair(bad.data);
		CHECK_INT(copy(bad.data, bad.len, &err), -1);
		CHECK_ERR(err, ERR_CORRUPT, changes[i].message);
	}
	struct err err = ERR_INIT;
	one.data[one.len - 1] = 1;
	CHECK_INT(copy(one.data, one.len, &err), -1);
	CHECK_HAS(err.text, "data after its end");
	one.data[0] ^= 1; /* a sum that is not right */
	CHECK_INT(copy(one.data, one.len, &err), -1);
	CHECK_HAS(err.text, "damaged");
}

/* Every place where it may have been cut, but after its end. */
static void test_cut(void)
{
	scoped(buf) struct buf one = BUF_INIT(MAX);

	archive("etc/kubernetes/pki/ca.crt", &one);
	for (size_t len = 0; len < 4 * BLOCK; len += 128) {
		scoped(mem) char *part = mem_alloc(len);
		struct err err = ERR_INIT;
		memcpy(part, one.data, len);
		CHECK_INT(copy(part, len, &err), -1);
		CHECK_HAS(err.text, "truncated");
	}
}

static void test_paths_that_do_not_fit(void)
{
	scoped(mem) char *name = mem_printf("a/%0101d", 7), *prefix = mem_printf("%0156d/a", 7);
	const struct tar_entry bad[] = { { .path = name },
					 { .path = prefix },
					 { .path = "../a" },
					 { .path = "a", .kind = TAR_LINK, .link = name } };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		CHECK_INT(tar_add(&(struct sink){ .write = NULL }, &bad[i], &err), -1);
}

static void tear_down(void)
{
	CHECK_INT(run_tool(argv("rm", "-r", root), NULL, NULL), 0);
}

TESTS(FIXTURE(set_up), TEST(test_copy_is_the_same), TEST(test_refused), TEST(test_cut),
      TEST(test_paths_that_do_not_fit), FIXTURE(tear_down))
