#include "snapshot/tar.h"

#include "base/text.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

enum { PATH_ROOM = 260, END_BLOCKS = 2 };

/* The block in front of every entry. */
struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], sum[8];
	char type; /* '0': file, '5': directory */
	char link[100], magic[6], version[2], uname[32], gname[32], major[8], minor[8];
	char prefix[155], rest[12];
};
_Static_assert(sizeof(struct header) == TAR_BLOCK, "a header is one block");

static const char zeros[END_BLOCKS * TAR_BLOCK];

/* ustar counts the checksum field itself as spaces. */
static unsigned compute_sum(const struct header *h)
{
	struct header copy = *h;
	const unsigned char *at = (const unsigned char *)&copy;
	unsigned sum = 0;

	memset(copy.sum, ' ', sizeof(copy.sum));
	for (size_t i = 0; i < sizeof(copy); i++)
		sum += at[i];
	return sum;
}

static void set_sum(struct header *h)
{
	snprintf(h->sum, sizeof(h->sum), "%06o", compute_sum(h));
	h->sum[7] = ' ';
}

/* Octal digits, then blanks or NULs.  -1 when there is anything else. */
static int read_octal(const char *text, size_t size, uint64_t *out)
{
	uint64_t value = 0;
	size_t i = 0;

	while (i < size && text[i] == ' ')
		i++;
	if (i == size || text[i] < '0' || text[i] > '7')
		return -1;
	for (; i < size && text[i] >= '0' && text[i] <= '7'; i++)
		value = value << 3 | (uint64_t)(text[i] - '0');
	for (; i < size; i++)
		if (text[i] != ' ' && text[i])
			return -1;
	*out = value;
	return 0;
}

/* Whether the path is relative, and no part of it is "..". */
static bool is_safe_path(const char *path)
{
	if (*path == '/' || !*path)
		return false;
	for (const char *at = path; *at;) {
		size_t len = strcspn(at, "/");
		if (len == 2 && at[0] == '.' && at[1] == '.')
			return false;
		at += len + (at[len] == '/');
	}
	return true;
}

/* Validates a header, and returns its entry's path and size. Errors get `code`. */
static int read_header(const struct header *h, enum err_code code, char path[PATH_ROOM],
		       uint64_t *size, struct err *err)
{
	uint64_t sum;

	if (memcmp(h->magic, "ustar", 6) != 0 || memcmp(h->version, "00", 2) != 0 ||
	    read_octal(h->sum, sizeof(h->sum), &sum) || sum != compute_sum(h) ||
	    read_octal(h->size, sizeof(h->size), size))
		return err_set(err, code, "the archive of control-plane files is damaged");
	snprintf(path, PATH_ROOM, "%.155s%s%.100s", h->prefix, h->prefix[0] ? "/" : "", h->name);
	if (h->type != '0' && h->type != '5')
		return err_set(err, code, "%s is neither a file nor a directory", path);
	/* tar ignores a directory's size, and would extract its contents as unchecked entries. */
	if ((h->type == '5' || text_ends(path, "/")) && *size)
		return err_set(err, code, "directory %s has a non-zero size", path);
	if (!is_safe_path(path))
		return err_set(err, code, "path \"%s\" points outside the archive", path);
	return 0;
}

/* Rounds up to whole blocks. */
static uint64_t padded_size(uint64_t size)
{
	return (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
}

/* Puts the folder in front of the path, in the header's `prefix`. */
static int prepend_folder(struct header *h, const char *folder, const char *path, struct err *err)
{
	char prefix[sizeof(h->prefix) + 1] = "";
	int len = snprintf(prefix, sizeof(prefix), "%s%s%.155s", folder, h->prefix[0] ? "/" : "",
			   h->prefix);

	if (len < 0 || (size_t)len > sizeof(h->prefix))
		return err_set(err, ERR_REMOTE, "path %s/%s is too long for a tar archive", folder,
			       path);
	memcpy(h->prefix, prefix, sizeof(h->prefix));
	set_sum(h);
	return 0;
}

static bool is_plain_name(const char *name)
{
	if (!*name || *name == '.' || strlen(name) > 155)
		return false;
	for (const char *at = name; *at; at++)
		if ((unsigned char)*at <= ' ' || *at == '/' || *at == 0x7f)
			return false;
	return true;
}

static int write_unless_empty(struct sink *to, const void *data, uint64_t len, struct err *err)
{
	return len ? sink_write(to, data, len, err) : 0;
}

int tar_add_archive(struct sink *to, const char *folder, const void *archive, size_t len,
		    struct err *err)
{
	const char *at = archive, *end = len ? at + len : at;
	char path[PATH_ROOM];

	if (!is_plain_name(folder))
		return err_set(err, ERR_CONFIG, "invalid directory name \"%s\"", folder);
	while (end - at >= TAR_BLOCK) {
		struct header h;
		uint64_t size;
		if (memcmp(at, zeros, TAR_BLOCK) == 0)
			return 0;
		memcpy(&h, at, TAR_BLOCK);
		at += TAR_BLOCK;
		if (read_header(&h, ERR_REMOTE, path, &size, err) ||
		    prepend_folder(&h, folder, path, err))
			return -1;
		if (size > (uint64_t)(end - at) || padded_size(size) > (uint64_t)(end - at))
			break;
		if (sink_write(to, &h, TAR_BLOCK, err) ||
		    write_unless_empty(to, at, padded_size(size), err))
			return -1;
		at += padded_size(size);
	}
	return err_set(err, ERR_REMOTE, "the archive of control-plane files is truncated");
}

int tar_add_file(struct sink *to, const char *name, const void *data, size_t len, uint64_t at,
		 struct err *err)
{
	struct header h = { .mode = "0000600",
			    .uid = "0000000",
			    .gid = "0000000",
			    .type = '0',
			    .magic = "ustar",
			    .version = { '0', '0' } };

	if (!is_plain_name(name) || strlen(name) >= sizeof(h.name))
		return err_set(err, ERR_CONFIG, "invalid file name \"%s\"", name);
	memcpy(h.name, name, strlen(name));
	snprintf(h.size, sizeof(h.size), "%011llo", (unsigned long long)len);
	snprintf(h.mtime, sizeof(h.mtime), "%011llo", (unsigned long long)at);
	set_sum(&h);
	if (sink_write(to, &h, TAR_BLOCK, err) || write_unless_empty(to, data, len, err))
		return -1;
	return write_unless_empty(to, zeros, padded_size(len) - len, err);
}

int tar_add_end(struct sink *to, struct err *err)
{
	return sink_write(to, zeros, sizeof(zeros), err);
}

static int check_header(struct tar_check *check, struct err *err)
{
	char path[PATH_ROOM];
	struct header h;
	uint64_t size;

	if (memcmp(check->header, zeros, TAR_BLOCK) == 0) {
		check->zeros += check->zeros < END_BLOCKS;
		return 0;
	}
	if (check->zeros)
		return err_set(err, ERR_CORRUPT,
			       "the archive of control-plane files has data after its end");
	memcpy(&h, check->header, TAR_BLOCK);
	if (read_header(&h, ERR_CORRUPT, path, &size, err))
		return -1;
	check->left = padded_size(size);
	if (h.type == '0')
		check->each(check->arg, path);
	return 0;
}

static int check_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct tar_check *check = (struct tar_check *)sink;
	const char *at = data;

	while (len) {
		uint64_t want = check->left ? check->left : TAR_BLOCK - check->held;
		size_t now = want < len ? (size_t)want : len;
		if (check->left) {
			check->left -= now;
		} else {
			memcpy(check->header + check->held, at, now);
			check->held = (check->held + now) % TAR_BLOCK;
			if (!check->held && check_header(check, err))
				return -1;
		}
		at += now;
		len -= now;
	}
	return 0;
}

static int check_end(struct sink *sink, struct err *err)
{
	const struct tar_check *check = (const struct tar_check *)sink;

	return check->zeros == END_BLOCKS && !check->held
		       ? 0
		       : err_set(err, ERR_CORRUPT,
				 "the archive of control-plane files is truncated");
}

void tar_check_init(struct tar_check *check, tar_each *each, void *arg)
{
	*check = (struct tar_check){ .sink = { .write = check_write, .end = check_end },
				     .each = each,
				     .arg = arg };
}
