#include "snapshot/snapshot_file.h"

#include "base/digest.h"
#include "base/file.h"
#include "base/mem.h"
#include "db/bolt_map.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HASH_SIZE = 32, CHUNK = 1024 * 1024 };

/* If the file is an archive, replaces `err` by the advice to unpack it. Always returns -1. */
static int report_if_archive(int fd, const char *path, struct err *err)
{
	static const struct {
		size_t at;
		const char *magic, *name, *unpack;
	} kinds[] = {
		{ 0, "PK\3\4", "a zip archive", "unzip" },
		{ 0, "BZh", "compressed with bzip2", "bunzip2" },
		{ 0,
		  "\xfd"
		  "7zXZ",
		  "compressed with xz", "unxz" },
		{ 257, "ustar", "a tar archive", "tar -xf" },
	};
	char head[512] = "";
	ssize_t len = pread(fd, head, sizeof(head), 0);

	for (size_t i = 0; len > 0 && i < LENGTH(kinds); i++) {
		if (memcmp(head + kinds[i].at, kinds[i].magic, strlen(kinds[i].magic)) != 0)
			continue;
		err_set(err, ERR_CONFIG, "%s is %s", path, kinds[i].name);
		return err_hint(err, "unpack it with `%s` and use the extracted snapshot",
				kinds[i].unpack);
	}
	return -1;
}

int snapshot_file_append_hash(int fd, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	uint8_t sum[SHA256_SIZE];
	struct stat st;

	if (fstat(fd, &st))
		return err_errno(err, ERR_FILE, "cannot compute the snapshot's hash");
	if (bolt_map_open(fd, (uint64_t)st.st_size, &map, err))
		return report_if_archive(fd, "it", err);
	madvise((void *)(uintptr_t)map.data, (size_t)map.size,
		MADV_SEQUENTIAL); /* only for speed */
	digest_sha256(map.data, map.size, sum);
	if (ftruncate(fd, (off_t)map.size) || lseek(fd, 0, SEEK_END) != (off_t)map.size ||
	    file_write(fd, sum, sizeof(sum)))
		return err_errno(err, ERR_FILE, "cannot append the hash to the snapshot");
	return 0;
}

/* Computes both hashes in one pass: the database is a prefix of the file. */
int snapshot_file_check_hash(struct snapshot_file *file, const char *path, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	struct digest *complete = digest_sha256_begin();
	uint8_t tail[HASH_SIZE], db_sum[SHA256_SIZE], sum[SHA256_SIZE];
	uint64_t at = 0;
	ssize_t n = 0;

	for (; at < file->db_size; at += (uint64_t)n) {
		uint64_t left = file->db_size - at;
		n = pread(file->fd, chunk, left < CHUNK ? (size_t)left : CHUNK, (off_t)at);
		if (n <= 0)
			break;
		digest_add(complete, chunk, (size_t)n);
	}
	mem_wipe(chunk, CHUNK);
	digest_end(digest_copy(complete), db_sum);
	if (at == file->db_size) {
		n = pread(file->fd, tail, HASH_SIZE, (off_t)at);
		if (n > 0)
			digest_add(complete, tail, (size_t)n);
	}
	digest_end(complete, sum);
	digest_hex(db_sum, sizeof(sum), file->db_sha256);
	digest_hex(sum, sizeof(sum), file->sha256);
	if (n < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	if (at != file->db_size || n != HASH_SIZE)
		return err_set(err, ERR_FILE, "%s changed while being read", path);
	if (memcmp(tail, db_sum, sizeof(db_sum)) == 0)
		return 0;
	err_set(err, ERR_CORRUPT, "%s is damaged: its SHA-256 does not match the hash at its end",
		path);
	return err_hint(err,
			"use another snapshot; or, if only `etcdutl hashkv` modified the file, add "
			"--skip-hash-check, which accepts it if its pages are intact");
}

/* The error for a file without a hash: part of a snapshot, or a copy of a member's database. */
static int report_no_hash(const char *path, const struct snapshot_file *file, struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };

	err_set(err, ERR_CORRUPT, "%s has no hash at its end (%llu bytes)", path,
		(unsigned long long)file->size);
	if (bolt_map_open(file->fd, file->size, &map, NO_ERR))
		return err_hint(err,
				"the file is truncated or not a snapshot: use another snapshot");
	return err_hint(err, "the file is a copy of a member's database (member/snap/db), which "
			     "has no hash: --skip-hash-check accepts it if its pages are intact");
}

static int check_file(const char *path, bool check_hash, struct snapshot_file *file,
		      struct err *err)
{
	struct err db_err = ERR_INIT;
	struct stat st;

	if (file->fd < 0 || fstat(file->fd, &st))
		return err_errno(err, ERR_FILE, "cannot open %s", path);
	if (S_ISDIR(st.st_mode)) {
		err_set(err, ERR_FILE, "%s is a directory, not a snapshot", path);
		return err_hint(err, "if it is a store, name its newest snapshot: latest --from %s",
				path);
	}
	if (!S_ISREG(st.st_mode))
		return err_set(err, ERR_FILE, "%s is not a regular file", path);
	file->size = (uint64_t)st.st_size;
	if (file->size < 1024 + HASH_SIZE || file->size % 512 != HASH_SIZE)
		return report_no_hash(path, file, err);
	file->db_size = file->size - HASH_SIZE;

	if (check_hash && snapshot_file_check_hash(file, path, err))
		return -1;
	if (!bolt_info(file->fd, file->db_size, &file->info, &db_err))
		return 0;
	/* A wrong hash explains an invalid database, so report that instead. */
	if (!check_hash && snapshot_file_check_hash(file, path, err))
		return -1;
	*err = db_err;
	return err_in(err, "%s", path);
}

int snapshot_file_open(int fd, const char *name, bool check_hash, struct snapshot_file *out,
		       struct err *err)
{
	struct snapshot_file file = { .fd = fd };

	if (check_file(name, check_hash, &file, err)) {
		if (err->code == ERR_CORRUPT)
			report_if_archive(fd, name, err);
		snapshot_file_close(&file);
		return -1;
	}
	*out = file;
	return 0;
}

void snapshot_file_close(struct snapshot_file *file)
{
	file_close(&file->fd);
}
