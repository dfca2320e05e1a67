#include "snapshot/tar.h"

#include "base/mem.h"

#include <stdio.h>

enum { PATH_ROOM = 260, END_BLOCKS = 2, ID_MAX = 07777777 };

/* The block in front of every entry. */
struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], sum[8];
	char type; /* see `types` */
	char link[100], magic[6], version[2], uname[32], gname[32], major[8], minor[8];
	char prefix[155], rest[12];
};
_Static_assert(sizeof(struct header) == TAR_BLOCK, "a header is one block");

static const char zeros[END_BLOCKS * TAR_BLOCK];
static const char types[] = { [TAR_FILE] = '0', [TAR_DIR] = '5', [TAR_LINK] = '2' };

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
	scoped(mem) char *all = mem_printf("/%s/", path);

	return *path && *path != '/' && !strstr(all, "/../");
}

/* Rounds up to whole blocks. */
static uint64_t padded_size(uint64_t size)
{
	return (size + TAR_BLOCK - 1) / TAR_BLOCK * TAR_BLOCK;
}

/* A long path is split at a slash.  -1: it does not fit. */
static int set_path(struct header *h, const char *path)
{
	const size_t len = strlen(path);
	const char *name = path;

	if (len > sizeof(h->name)) {
		const char *slash = strchr(path + len - sizeof(h->name) - 1, '/');
		if (!slash || !slash[1] || (size_t)(slash - path) > sizeof(h->prefix))
			return -1;
		memcpy(h->prefix, path, (size_t)(slash - path));
		name = slash + 1;
	}
	memcpy(h->name, name, strlen(name));
	return 0;
}

/* Fills the field, but for a NUL at its end. */
static void set_octal(char *field, size_t size, uint64_t value)
{
	for (size_t i = size - 1; i--; value >>= 3)
		field[i] = (char)('0' + (value & 7));
}

static int write_unless_empty(struct sink *to, const void *data, uint64_t len, struct err *err)
{
	return len ? sink_write(to, data, len, err) : 0;
}

int tar_add(struct sink *to, const struct tar_entry *entry, struct err *err)
{
	struct header h = { .type = types[entry->kind], .magic = "ustar", .version = { '0', '0' } };
	const char *link = entry->link ? entry->link : "";

	if (!is_safe_path(entry->path))
		return err_set(err, ERR_CONFIG, "path \"%s\" points outside the archive",
			       entry->path);
	if (set_path(&h, entry->path) || strlen(link) > sizeof(h.link))
		return err_set(err, ERR_CONFIG, "path %s is too long for a tar archive",
			       *link ? link : entry->path);
	memcpy(h.link, link, strlen(link));
	set_octal(h.mode, sizeof(h.mode), entry->mode);
	set_octal(h.uid, sizeof(h.uid), entry->uid <= ID_MAX ? entry->uid : 0);
	set_octal(h.gid, sizeof(h.gid), entry->gid <= ID_MAX ? entry->gid : 0);
	set_octal(h.size, sizeof(h.size), entry->len);
	set_octal(h.mtime, sizeof(h.mtime), entry->mtime);
	snprintf(h.sum, sizeof(h.sum), "%06o", compute_sum(&h));
	h.sum[7] = ' ';
	if (sink_write(to, &h, TAR_BLOCK, err) ||
	    write_unless_empty(to, entry->data, entry->len, err))
		return -1;
	return write_unless_empty(to, zeros, padded_size(entry->len) - entry->len, err);
}

int tar_add_end(struct sink *to, struct err *err)
{
	return sink_write(to, zeros, sizeof(zeros), err);
}

static int err_truncated(struct err *err)
{
	return err_set(err, ERR_CORRUPT, "the archive of control-plane files is truncated");
}

/* An entry, and the room for its texts. */
struct parsed {
	struct tar_entry entry;
	char path[PATH_ROOM], link[PATH_ROOM];
};

/* `left` bytes of the archive follow the header. */
static int read_header(const char *block, size_t left, struct parsed *out, struct err *err)
{
	uint64_t sum, size, mode, uid, gid, mtime;
	struct header h;

	memcpy(&h, block, sizeof(h));
	if (memcmp(h.magic, "ustar", 6) != 0 || memcmp(h.version, "00", 2) != 0 ||
	    read_octal(h.sum, sizeof(h.sum), &sum) || sum != compute_sum(&h) ||
	    read_octal(h.size, sizeof(h.size), &size) || read_octal(h.uid, sizeof(h.uid), &uid) ||
	    read_octal(h.gid, sizeof(h.gid), &gid) || read_octal(h.mode, sizeof(h.mode), &mode) ||
	    read_octal(h.mtime, sizeof(h.mtime), &mtime))
		return err_set(err, ERR_CORRUPT, "the archive of control-plane files is damaged");
	snprintf(out->path, PATH_ROOM, "%.155s%s%.100s", h.prefix, h.prefix[0] ? "/" : "", h.name);
	snprintf(out->link, PATH_ROOM, "%.100s", h.link);
	const char *type = memchr(types, h.type, sizeof(types));
	if (!type)
		return err_set(err, ERR_CORRUPT, "%s is neither a file, a directory nor a link",
			       out->path);
	const enum tar_kind kind = (enum tar_kind)(type - types);
	/* tar ignores such a size, and would extract the contents as unchecked entries. */
	if ((kind != TAR_FILE || text_ends(out->path, "/")) && size)
		return err_set(err, ERR_CORRUPT, "%s is no file, but has a non-zero size",
			       out->path);
	if (!is_safe_path(out->path))
		return err_set(err, ERR_CORRUPT, "path \"%s\" points outside the archive",
			       out->path);
	if (padded_size(size) > left)
		return err_truncated(err);
	while (text_ends(out->path, "/"))
		out->path[strlen(out->path) - 1] = '\0';
	out->entry = (struct tar_entry){ .path = out->path,
					 .kind = kind,
					 .mode = (unsigned)mode & 0777,
					 .uid = (unsigned)uid,
					 .gid = (unsigned)gid,
					 .mtime = mtime,
					 .data = block + TAR_BLOCK,
					 .len = (size_t)size,
					 .link = kind == TAR_LINK ? out->link : NULL };
	return 0;
}

int tar_read(const void *archive, size_t len, tar_each *each, void *arg, struct err *err)
{
	const char *bytes = archive;
	size_t at = 0;

	while (len - at >= TAR_BLOCK && memcmp(bytes + at, zeros, TAR_BLOCK) != 0) {
		struct parsed one = { .entry.len = 0 };
		if (read_header(bytes + at, len - at - TAR_BLOCK, &one, err) ||
		    each(arg, &one.entry, err))
			return -1;
		at += TAR_BLOCK + padded_size(one.entry.len);
	}
	if (len - at < sizeof(zeros) || len % TAR_BLOCK)
		return err_truncated(err);
	for (; at < len; at += TAR_BLOCK)
		if (memcmp(bytes + at, zeros, TAR_BLOCK) != 0)
			return err_set(err, ERR_CORRUPT,
				       "the archive of control-plane files has data after its end");
	return 0;
}
