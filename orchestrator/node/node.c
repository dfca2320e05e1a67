/* File operations are commands on the node; their error messages become part of ours. */
#include "node/node.h"

#include "base/log.h"
#include "base/mem.h"
#include "node/changes.h"
#include "node/scripts.h"

#include <stdio.h>

enum { ERRORS_MAX = 4096, SUM_MAX = 64 + 2 * 4096, GUARDED_MAX = 128 };
enum { GUARD_STATUS = 93, UNREADABLE_STATUS = 95 }; /* of guard.sh */
enum { SYNC_STATUS = 94 };                          /* of durably.sh */

struct command {
	const char *const *args;
	const struct node_input *input; /* NULL: none */
	const char *const *synced;      /* paths; NULL: those of changes_of_command() */
	bool syncs_file_systems;        /* of these paths, and not only the paths themselves */
};

int node_open(struct node *node, uint64_t deadline, struct err *err)
{
	return node->ops->open ? node->ops->open(node, deadline, err) : 0;
}

static int fail_for_disk(const char *what, const struct buf *errs, struct err *err)
{
	err_set(err, ERR_REMOTE, "%s", what);
	err_add_last_line(err, buf_str(errs));
	return err_hint(err, "check the disk on that node, with dmesg and df");
}

/*
 * The check and the command run as one program.  Between two programs we could be suspended, and
 * continue after another process has taken over.
 */
static int run_guarded(struct node *node, const char *const args[], const struct node_input *input,
		       uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		       struct err *err)
{
	const struct node_guard *guard = node->guard;
	const char *all[GUARDED_MAX] = { SH(guard), guard->path, guard->text,
					 guard->may_be_missing ? guard->text : "" };
	size_t count = 7;

	for (size_t i = 0; args[i]; i++) {
		if (count + 1 == GUARDED_MAX)
			return err_set(err, ERR_BUG, "too many arguments for %s", args[0]);
		all[count++] = args[i];
	}
	if (node->ops->run(node, all, input, deadline, out, errs, status, err))
		return -1;
	if (*status == UNREADABLE_STATUS)
		return fail_for_disk("cannot read who holds the run", errs, err);
	return *status == GUARD_STATUS ? err_set(err, ERR_TAKEN, "%s", guard->message) : 0;
}

/* Programs that change nothing, whatever their arguments. */
static bool is_read_only(const char *program)
{
	return text_among(program, " cat df du grep ls mountpoint pgrep stat test true ");
}

/* The words that run the command and sync its changes, in one round trip. */
static const char *const *make_durable(struct arena *arena, const struct command *command)
{
	struct tree *named = tree_list(arena);
	size_t count = 0;

	for (size_t i = 0; command->synced && command->synced[i]; i++)
		tree_add(named, tree_new_string(arena, command->synced[i]));
	const struct tree *paths =
		command->synced ? named : changes_of_command(arena, command->args);
	if (!paths->first)
		return command->args;

	const char *const head[] = { SH(durably),
				     command->syncs_file_systems ? "file-systems" : "files",
				     arena_printf(arena, "%zu", tree_count(paths)) };
	while (command->args[count])
		count++;
	const char **all =
		arena_alloc(arena, (LENGTH(head) + tree_count(paths) + count + 1) * sizeof(*all));
	const char **next = all + LENGTH(head);
	memcpy(all, head, sizeof(head));
	for (const struct tree *at = paths->first; at; at = at->next)
		*next++ = at->text;
	memcpy(next, command->args, (count + 1) * sizeof(*all));
	return all;
}

static int run_command(struct node *node, const struct command *command, uint64_t deadline,
		       struct buf *out, struct buf *errs, int *status, struct err *err)
{
	scoped(arena) struct arena *arena = node->is_durable ? arena_new() : NULL;
	const char *const *args = command->args;
	const char *const *sent = node->is_durable ? make_durable(arena, command) : args;
	const struct node_input *input = command->input;
	uint64_t start = now_ms();
	const bool read_only = node->read_only;

	node->read_only = read_only || is_read_only(args[0]);
	int failed = node->guard
			     ? run_guarded(node, sent, input, deadline, out, errs, status, err)
			     : node->ops->run(node, sent, input, deadline, out, errs, status, err);
	node->read_only = read_only;
	if (failed)
		return -1;
	log_at(6, "%s: %s %s %s: exit %d, %llu ms", node->name, args[0], args[1] ? args[1] : "",
	       args[1] && args[2] ? args[2] : "", *status, (unsigned long long)(now_ms() - start));
	if (sent == args || *status != SYNC_STATUS)
		return 0;
	return fail_for_disk("a change has not reached the disk", errs, err);
}

/* An exit status that is not 0 is an error, with the first line of the standard error. */
static int run_successfully(struct node *node, const struct command *command, uint64_t deadline,
			    struct buf *out, struct err *err)
{
	const char *const *args = command->args;
	scoped(buf) struct buf errs = BUF_INIT(ERRORS_MAX);
	int status;

	if (run_command(node, command, deadline, out, &errs, &status, err))
		return -1;
	if (status == 0)
		return 0;
	if (status == 124) { /* timeout(1) */
		err_set(err, ERR_TIMEOUT, "%s: not done in time", args[0]);
		return err_because(err, CAUSE_NO_ANSWER);
	}
	int line = (int)strcspn(buf_str(&errs), "\r\n");
	return err_set(err, ERR_REMOTE, "%s: exit %d%s%.*s", args[0], status, line ? ": " : "",
		       line, buf_str(&errs));
}

int node_try(struct node *node, const char *const args[], uint64_t deadline, struct buf *out,
	     int *status, struct err *err)
{
	scoped(buf) struct buf errs = BUF_INIT(ERRORS_MAX);
	int ignored;

	return run_command(node, &(struct command){ .args = args }, deadline, out, &errs,
			   status ? status : &ignored, err);
}

int node_run(struct node *node, const char *const args[], uint64_t deadline, struct buf *out,
	     struct err *err)
{
	return run_successfully(node, &(struct command){ .args = args }, deadline, out, err);
}

int node_feed(struct node *node, const char *const args[], const struct node_input *input,
	      uint64_t deadline, struct err *err)
{
	return run_successfully(node, &(struct command){ args, .input = input }, deadline, NULL,
				err);
}

int node_run_writing(struct node *node, const char *const args[], const struct node_input *input,
		     const char *const places[], uint64_t deadline, struct err *err)
{
	const struct command command = { args, input, places, .syncs_file_systems = true };

	return run_successfully(node, &command, deadline, NULL, err);
}

int node_sync_file(struct node *node, const char *path, uint64_t deadline, struct err *err)
{
	const struct command command = { argv("true"), .synced = argv(path) };

	return run_successfully(node, &command, deadline, NULL, err);
}

int node_stream(struct node *node, const char *const args[], uint64_t deadline, uint64_t stall_ms,
		struct sink *to, struct err *err)
{
	scoped(buf) struct buf of_fake = BUF_INIT(INT32_MAX);

	node->output = (struct node_output){ to, stall_ms };
	node->read_only = true;
	int failed = node_run(node, args, deadline, &of_fake, err);
	node->read_only = false;
	node->output = (struct node_output){ NULL, 0 };
	return failed || !of_fake.len ? failed : sink_write(to, of_fake.data, of_fake.len, err);
}

/* A compressor can print without end what decompresses to nothing. */
struct limited {
	struct sink sink;
	struct sink *next;
	uint64_t left;
};

static int limited_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct limited *limited = (struct limited *)sink;

	if (len > limited->left)
		return err_set(err, ERR_CORRUPT,
			       "the compressed stream is longer than its contents can be");
	limited->left -= len;
	return sink_write(limited->next, data, len, err);
}

int node_stream_compressed(struct node *node, const char *const args[], uint64_t deadline,
			   uint64_t stall_ms, decompress_fn *decompress, uint64_t max,
			   struct sink *to, struct err *err)
{
	struct limited compressed = { { .write = limited_write }, decompress(max, to), max };
	int failed = node_stream(node, args, deadline, stall_ms, &compressed.sink, err) ||
		     sink_end(compressed.next, err);

	sink_free(compressed.next);
	return failed ? -1 : 0;
}

int node_check_guard(struct node *node, uint64_t deadline, struct err *err)
{
	return node->guard ? node_run(node, argv("true"), deadline, NULL, err) : 0;
}

static char *dir_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return mem_printf("%.*s", slash && slash != path ? (int)(slash - path) : 1, path);
}

/*
 * Writes to a temporary file in the same directory, then renames it.  command NULL: dd writes it.
 */
static int write_file(struct node *node, const char *const command[],
		      const struct node_input *input, const char *path, unsigned mode,
		      uint64_t deadline, struct err *err)
{
	static const char *const nothing[] = { NULL };
	const bool is_upload = !input || input->fd >= 0;
	scoped(mem) char *directory = dir_of(path);
	const char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
	const int dir = slash ? (int)(slash - path) : 0;
	/* DIR/.NAME.new, because kubelet ignores manifests whose name begins with a dot. */
	scoped(mem) char *temporary = mem_printf("%.*s/.%s.new", dir, path, name);
	scoped(mem) char *of = mem_printf("of=%s", temporary);
	const char *words[GUARDED_MAX] = { NULL };
	size_t count = 0;
	char octal[8];

	for (; command && command[count]; count++) {
		if (count + 2 == GUARDED_MAX)
			return err_set(err, ERR_BUG, "too many arguments for %s", command[0]);
		words[count] = command[count];
	}
	words[count] = temporary;
	snprintf(octal, sizeof(octal), "%04o", mode & 07777);
	const char *const *dd = argv("dd", of, "bs=1M", "iflag=fullblock", "status=none");
	const struct command commands[] = {
		{ argv("install", "-m", octal, "/dev/null", temporary), .synced = nothing },
		{ command ? words : dd, input, .synced = is_upload ? nothing : argv(temporary) },
		{ argv("mv", "-T", temporary, path), .synced = argv(directory) },
	};
	for (size_t i = 0; i < LENGTH(commands); i++) {
		if (!run_successfully(node, &commands[i], deadline, NULL, err))
			continue;
		if (err->code == ERR_REMOTE)
			node_run(node, argv("rm", "-f", temporary), deadline_in(5000), NULL,
				 NO_ERR);
		return err_in(err, "cannot write %s", path);
	}
	return 0;
}

int node_upload_by(struct node *node, const char *const command[], const struct node_input *input,
		   const char *path, unsigned mode, uint64_t deadline, struct err *err)
{
	node->low_priority = true;
	int failed = write_file(node, command, input, path, mode, deadline, err);
	node->low_priority = false;
	return failed;
}

int node_upload(struct node *node, int fd, uint64_t size, const char *path, unsigned mode,
		uint64_t deadline, struct err *err)
{
	struct node_input input = { .fd = fd, .len = size };

	return node_upload_by(node, NULL, &input, path, mode, deadline, err);
}

int node_write(struct node *node, const void *data, size_t len, const char *path, unsigned mode,
	       uint64_t deadline, struct err *err)
{
	struct node_input input = { .fd = -1, .data = data, .len = len };

	return write_file(node, NULL, &input, path, mode, deadline, err);
}

int node_read(struct node *node, const char *path, uint64_t deadline, struct buf *out,
	      struct err *err)
{
	if (node->ops->read ? node->ops->read(node, path, out, err)
			    : node_run(node, argv("cat", "--", path), deadline, out, err))
		return err_in(err, "cannot read %s", path);
	return 0;
}

/* Splits the NUL-terminated contents in `all` into the files' buffers. */
static int split_texts(const struct node_text texts[], size_t count, const struct buf *all,
		       struct err *err)
{
	const char *at = buf_str(all), *end = at + all->len, *stop;

	for (size_t i = 0; i < count; i++, at = stop + 1) {
		stop = memchr(at, '\0', (size_t)(end - at));
		if (!stop)
			return err_set(err, ERR_REMOTE, "cannot read %s: the output was truncated",
				       texts[i].path);
		if (buf_add(texts[i].out, at, (size_t)(stop - at)))
			return err_set(err, ERR_REMOTE,
				       "cannot read %s: the file is larger than %zu bytes",
				       texts[i].path, texts[i].out->max);
	}
	return at == end ? 0
			 : err_set(err, ERR_REMOTE,
				   "%s, or a file read along with it, contains a NUL byte",
				   texts[0].path);
}

/* Reads each file on its own, so that the error names the unreadable one. */
static int find_unreadable(struct node *node, const struct node_text texts[], size_t count,
			   uint64_t deadline, struct err *err)
{
	for (size_t i = 0; i < count && err->code == ERR_REMOTE; i++) {
		scoped(buf) struct buf again = BUF_SECRET(texts[i].out->max);
		struct err alone = ERR_INIT;
		if (!node_read(node, texts[i].path, deadline, &again, &alone))
			continue;
		*err = alone;
		return -1;
	}
	return err_in(err, "cannot read %s", texts[0].path);
}

int node_read_texts(struct node *node, const struct node_text texts[], size_t count,
		    uint64_t deadline, struct err *err)
{
	const char *args[4 + NODE_TEXTS_MAX + 1] = { SH(read_texts) };
	size_t room = count;

	if (count > NODE_TEXTS_MAX)
		return err_set(err, ERR_BUG, "too many files at once");
	if (node->ops->read) {
		while (count &&
		       !node_read(node, texts[count - 1].path, deadline, texts[count - 1].out, err))
			count--;
		return count ? -1 : 0;
	}
	for (size_t i = 0; i < count; i++) {
		args[4 + i] = texts[i].path;
		room += texts[i].out->max;
	}
	scoped(buf) struct buf all = BUF_SECRET(room); /* a file may be a private key */
	node->read_only = true;
	int failed = node_run(node, args, deadline, &all, err);
	node->read_only = false;
	return failed ? find_unreadable(node, texts, count, deadline, err)
		      : split_texts(texts, count, &all, err);
}

int node_sha256(struct node *node, const char *path, uint64_t deadline, char out[65],
		struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(SUM_MAX);

	node->low_priority = node->read_only = true;
	int failed = node_run(node, argv(SH(sha256), path), deadline, &text, err);
	node->low_priority = node->read_only = false;
	if (failed)
		return err_in(err, "%s", path);
	/* for a name with a backslash sha256sum begins the line with one */
	const char *hex = buf_str(&text) + (*buf_str(&text) == '\\');
	if (strspn(hex, "0123456789abcdef") != 64 || hex[64] != ' ')
		return err_set(err, ERR_REMOTE, "%s: the node did not print its SHA-256", path);
	snprintf(out, 65, "%.64s", hex);
	return 0;
}

int node_read_clock(struct node *node, uint64_t deadline, uint64_t *now, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(64);

	if (node_run(node, argv("date", "+%s"), deadline, &text, err))
		return -1;
	buf_trim(&text);
	return parse_uint(buf_str(&text), INT64_MAX / 4000, now)
		       ? err_set(err, ERR_REMOTE, "date: unexpected output: %s", buf_str(&text))
		       : 0;
}

int node_exists(struct node *node, const char *path, uint64_t deadline, bool *found,
		struct err *err)
{
	scoped(buf) struct buf answer = BUF_INIT(ERRORS_MAX);

	node->read_only = true;
	int failed = node_run(node, argv(SH(exist), path), deadline, &answer, err);
	node->read_only = false;
	if (failed)
		return -1;
	*found = text_same(buf_str(&answer), "0\nend\n");
	if (*found || text_same(buf_str(&answer), "end\n"))
		return 0;
	return err_set(err, ERR_REMOTE, "the node did not say whether %s exists", path);
}

int node_move(struct node *node, const char *from, const char *to, uint64_t deadline,
	      struct err *err)
{
	bool found;

	if (node_exists(node, to, deadline, &found, err))
		return -1;
	if (found)
		return err_set(err, ERR_REMOTE, "cannot move %s: %s already exists", from, to);
	if (node_run(node, argv("mv", "-T", from, to), deadline, NULL, err))
		return err_in(err, "cannot move %s to %s", from, to);
	return 0;
}

int node_tunnel(struct node *node, const char *host, unsigned port, uint64_t deadline,
		struct http_carrier *carrier, struct err *err)
{
	if (node->direct) {
		carrier->local = NULL;
		return 0;
	}
	return node->ops->tunnel(node, host, port, deadline, carrier, err);
}

void node_tunnel_close(struct node *node)
{
	if (!node->direct && node->ops->tunnel_close)
		node->ops->tunnel_close(node);
}

void node_close(struct node *node)
{
	if (node->ops->close)
		node->ops->close(node);
}
