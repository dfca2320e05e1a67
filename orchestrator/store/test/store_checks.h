/*
 * store_checks: helpers for the tests of all stores: put an object, read it back, list.
 */
#pragma once

#include "base/buf.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "store/store.h"

#include <dirent.h>
#include <stdlib.h>
#include <unistd.h>

/* Byte number i of each test object. */
static inline unsigned char byte_at(uint64_t i)
{
	return (unsigned char)(i * 7 + i / 4099 + i / 1000003);
}

/* Writes `size` bytes in pieces of `piece`. */
static inline int put_bytes(struct sink *sink, uint64_t from, uint64_t size, size_t piece,
			    struct err *err)
{
	scoped(mem) char *data = mem_alloc(piece);

	for (uint64_t at = from; at < from + size;) {
		size_t n = from + size - at < piece ? (size_t)(from + size - at) : piece;
		for (size_t i = 0; i < n; i++)
			data[i] = (char)byte_at(at + i);
		if (sink_write(sink, data, n, err))
			return -1;
		at += n;
	}
	return 0;
}

static inline int put_object(struct store *store, const char *name, uint64_t size, size_t piece,
			     struct err *err)
{
	scoped(store_put) struct store_put *put = store_put(store, name, err);

	if (!put || put_bytes(store_put_sink(put), 0, size, piece, err))
		return -1;
	return sink_end(store_put_sink(put), err);
}

/* A sink that compares the bytes. */
struct checker {
	struct sink sink;
	uint64_t got, stop_at; /* 0: never */
	bool ended, wrong;
};

static inline int checker_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct checker *checker = (struct checker *)sink;

	for (size_t i = 0; i < len; i++)
		checker->wrong |= ((const unsigned char *)data)[i] != byte_at(checker->got + i);
	checker->got += len;
	if (checker->stop_at && checker->got >= checker->stop_at)
		return err_set(err, ERR_FILE, "the sink has had enough");
	return 0;
}

static inline int checker_end(struct sink *sink, struct err *err)
{
	struct checker *checker = (struct checker *)sink;

	(void)err;
	checker->ended = true;
	return 0;
}

static inline struct checker checker_new(void)
{
	return (struct checker){ .sink = { .write = checker_write, .end = checker_end } };
}

/* The object exists, with the right bytes. */
static inline void check_object(struct store *store, const char *name, uint64_t size)
{
	struct checker checker = checker_new();
	struct store_object object = { NULL, 0, 0 };
	struct err err = ERR_INIT;
	bool missing = true;

	CHECK_INT(store_get(store, name, &checker.sink, &err), 0);
	CHECK_STR(err.text, "");
	CHECK(checker.ended && !checker.wrong);
	CHECK_INT(checker.got, size);
	CHECK_INT(store_stat(store, name, &object, &missing, &err), 0);
	CHECK_STR(object.name, name);
	CHECK_INT(object.size, size);
	CHECK(!missing);
	CHECK(object.at + 600 > now_unix() && object.at < now_unix() + 600);
}

static inline void check_missing(struct store *store, const char *name)
{
	struct checker checker = checker_new();
	struct store_object object = { NULL, 0, 0 };
	struct err err = ERR_INIT;
	bool missing = false;

	CHECK_INT(store_stat(store, name, &object, &missing, &err), -1);
	CHECK_INT(err.code, ERR_STORE);
	CHECK(missing);
	CHECK_INT(store_get(store, name, &checker.sink, &err), -1);
	CHECK_ERR(err, ERR_STORE, name);
	CHECK(!checker.ended);
}

static inline int add_name(void *arg, const struct store_object *object, struct err *err)
{
	(void)err;
	buf_addf(arg, "%s:%llu ", object->name, (unsigned long long)object->size);
	return 0;
}

/* Compares "NAME:SIZE " of all objects with that prefix. */
static inline void check_list(struct store *store, const char *prefix, const char *want)
{
	scoped(buf) struct buf names = BUF_INIT(4096);
	struct err err = ERR_INIT;

	CHECK_INT(store_list(store, prefix, add_name, &names, &err), 0);
	CHECK_STR(buf_str(&names), want);
	CHECK_STR(err.text, "");
}

/* `path` is the store's directory here, and empty: what lies in subdirectories is not listed. */
static inline void check_list_below(struct store *store, const char *path)
{
	scoped(mem) char *command =
		mem_printf("cd '%s' && mkdir -p eu/prod .old && echo 1234 | tee "
			   "a eu/prod/b eu/.c .old/d >/dev/null && ln -s .. eu/up",
			   path);

	CHECK_INT(system(command), 0);
	check_list(store, "", "a:5 ");
}

/* Replaces the document "doc". */
static inline int put_doc(struct store *store, const char *text, struct err *err)
{
	return store_replace(store, "doc", text, strlen(text), err);
}

/* The open file has exactly this text. */
static inline void check_reads(int fd, const char *text)
{
	char came[64] = "";

	CHECK(pread(fd, came, sizeof(came) - 1, 0) >= 0);
	CHECK_STR(came, text);
}

/* Number of files in a directory, also hidden ones; 0 if there is no directory. */
static inline size_t files_in(const char *path)
{
	DIR *entries = opendir(path);
	size_t count = 0;

	while (entries && readdir(entries))
		count++;
	if (!entries)
		return 0;
	closedir(entries);
	return count - 2;
}
