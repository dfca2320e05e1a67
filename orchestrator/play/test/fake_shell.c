#include "fake_shell.h"

#include "base/digest.h"
#include "base/mem.h"
#include "fake_files.h"
#include "node/scripts.h"
#include "node/test/node_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WORDS_MAX = 64, FILE_MAX = 1024 * 1024 };

/* A command with its paths below the root. */
struct command {
	char *message[WORDS_MAX + 1];
	size_t count, first; /* first: the first that is no option */
	const char *root;
	const struct node_input *input;
	bool half;
	struct buf *out, *errs;
	int *status;
};

static void command_scoped(struct command *command)
{
	for (size_t i = 0; i < command->count; i++)
		free(command->message[i]);
}

static bool has_word(const struct command *c, const char *word)
{
	for (size_t i = 1; i < c->count; i++)
		if (strcmp(c->message[i], word) == 0)
			return true;
	return false;
}

static void fail(const struct command *c, const char *path)
{
	*c->status = 1;
	if (c->errs)
		buf_addf(c->errs, "%s: %s: %s\n", c->message[0], path, strerror(errno));
}

static bool has_dir(const struct command *c, const char *path)
{
	scoped(mem) char *directory = mem_strdup(path);

	*strrchr(directory, '/') = '\0';
	if (fake_exists(directory))
		return true;
	errno = ENOENT;
	fail(c, path);
	return false;
}

/* install -d -m MODE DIR...; install -m MODE /dev/null FILE */
static void do_install(const struct command *c)
{
	bool directories = has_word(c, "-d");
	size_t first = directories ? 4 : 4, end = c->count;
	unsigned mode = (unsigned)strtoul(c->message[directories ? 3 : 2], NULL, 8);

	if (c->half)
		end = first + (c->count - first) / 2;
	for (size_t i = first; i < end; i++) {
		if (directories) {
			fake_make_dirs(c->message[i]);
			chmod(c->message[i], mode);
			continue;
		}
		if (!has_dir(c, c->message[i]))
			return;
		fake_write(c->message[i], "", 0, mode);
	}
}

/* rm -f FILE...; rm -rf -- PATH...  Half of it: whole paths first, then some of the last one. */
static void do_rm(const struct command *c)
{
	long limit = -1, removed = 0, all = 0;

	for (size_t i = c->first; i < c->count; i++)
		if (c->half && fake_exists(c->message[i])) {
			struct buf text = BUF_INIT(FILE_MAX);
			fake_tree(c->message[i], &text);
			for (size_t at = 0; at < text.len; at++)
				all += text.data[at] == '\n';
			all++;
			buf_release(&text);
		}
	if (c->half)
		limit = all / 2;
	for (size_t i = c->first; i < c->count; i++)
		removed += (long)fake_remove(c->message[i], limit < 0         ? -1
							    : limit > removed ? limit - removed
									      : 0);
}

/* mv -T FROM TO; mv -t DIR -- FILE... */
static void do_mv(const struct command *c)
{
	size_t files = c->count - 4;

	if (strcmp(c->message[1], "-t") == 0) {
		for (size_t i = 0; i < (c->half ? files / 2 : files); i++) {
			const char *from = c->message[4 + i];
			scoped(mem) char *to =
				mem_printf("%s%s", c->message[2], strrchr(from, '/'));
			if (rename(from, to))
				fail(c, from);
		}
		return;
	}
	if (rename(c->message[2], c->message[3]))
		fail(c, c->message[2]);
}

/* dd of=FILE ... < input */
/* The number in a word such as "seek=12"; 0 if there is none. */
static size_t number_of(const struct command *c, const char *name)
{
	for (size_t i = 0; i < c->count; i++)
		if (strncmp(c->message[i], name, strlen(name)) == 0)
			return strtoul(c->message[i] + strlen(name), NULL, 10);
	return 0;
}

/* dd with skip and count, or with seek and notrunc. */
static void do_dd_part(const struct command *c)
{
	scoped(buf) struct buf old = BUF_INIT(FILE_MAX), now = BUF_INIT(FILE_MAX);
	const char *path = c->message[1] + 3;
	const size_t at = number_of(c, c->input ? "seek=" : "skip="), most = number_of(c, "count=");

	if (!fake_read(path, &old) || (c->input && at > old.len)) {
		fail(c, path);
	} else if (!c->input) {
		if (at < old.len)
			buf_add(c->out, old.data + at, old.len - at < most ? old.len - at : most);
	} else {
		buf_add(&now, old.data, at);
		buf_add(&now, c->input->data, (size_t)c->input->len / (c->half ? 2 : 1));
		if (old.len > now.len)
			buf_add(&now, old.data + now.len, old.len - now.len);
		fake_write(path, now.data, now.len, 0600);
	}
}

static void do_dd(const struct command *c)
{
	if (!c->input || number_of(c, "seek=")) {
		do_dd_part(c);
		return;
	}
	scoped(buf) struct buf data = BUF_INIT(FILE_MAX);
	char piece[4096];
	ssize_t n;
	size_t len = (size_t)c->input->len;

	if (c->input->fd < 0) {
		buf_add(&data, c->input->data, len);
	} else {
		while ((n = read(c->input->fd, piece, sizeof(piece))) > 0)
			buf_add(&data, piece, (size_t)n);
	}
	if (data.len != len)
		abort();
	if (!has_dir(c, c->message[1] + 3))
		return;
	fake_write(c->message[1] + 3, data.data ? data.data : "", c->half ? len / 2 : len, 0600);
}

static void do_truncate(const struct command *c)
{
	if (truncate(c->message[3], strtol(c->message[2], NULL, 10)))
		fail(c, c->message[3]);
}

static void do_cat(const struct command *c)
{
	scoped(buf) struct buf text = BUF_INIT(FILE_MAX);

	if (!fake_read(c->message[c->first], &text))
		fail(c, c->message[c->first]);
	else if (c->out)
		buf_add(c->out, text.data, text.len);
}

static void do_grep(const struct command *c)
{
	scoped(buf) struct buf text = BUF_INIT(FILE_MAX);
	/* of "a\|b" only the first */
	scoped(mem) char *first =
		mem_printf("%.*s", (int)strcspn(c->message[2], "\\"), c->message[2]);

	*c->status = fake_read(c->message[3], &text) ? !strstr(buf_str(&text), first) : 2;
}

/* find FROM ... ! -name MARK -exec mv -n|--backup=numbered -t TO -- {} + */
static void do_find(const struct command *c)
{
	scoped(fake_names) struct fake_names names = fake_list(c->message[1]);
	const char *mark = NULL, *to = NULL;
	bool leaves = false;
	size_t files = 0, moved = 0;
	struct stat st;

	for (size_t i = 2; i + 1 < c->count; i++) {
		if (strcmp(c->message[i], "-name") == 0)
			mark = c->message[i + 1];
		if (strcmp(c->message[i], "-t") == 0)
			to = c->message[i + 1];
		leaves |= strcmp(c->message[i], "-n") == 0;
	}
	if (!mark || !to || !fake_exists(c->message[1]) || !fake_exists(to)) {
		errno = ENOENT;
		fail(c, c->message[1]);
		return;
	}
	for (int pass = 0; pass < 2; pass++)
		for (size_t i = 0; i < names.count; i++) {
			scoped(mem) char *from = mem_printf("%s/%s", c->message[1], names.list[i]);
			scoped(mem) char *there = mem_printf("%s/%s", to, names.list[i]);
			scoped(mem) char *backup = mem_printf("%s.~1~", there);
			if (lstat(from, &st) || !S_ISREG(st.st_mode) ||
			    strcmp(names.list[i], mark) == 0)
				continue;
			files += pass == 0;
			if (pass == 1 && (!c->half || moved++ < files / 2) &&
			    !(leaves && fake_exists(there)) &&
			    ((fake_exists(there) && rename(there, backup)) || rename(from, there)))
				abort();
		}
}

static void do_ls(const struct command *c)
{
	scoped(fake_names) struct fake_names names = fake_list(c->message[c->first]);

	for (size_t i = 0; i < names.count; i++)
		if (names.list[i][0] != '.')
			buf_addf(c->out, "%s\n", names.list[i]);
}

static void do_cp(const struct command *c)
{
	if (fake_exists(c->message[2]))
		fake_copy(c->message[2], c->message[3]);
	else
		fail(c, c->message[2]);
}

static void do_ln(const struct command *c)
{
	if (link(c->message[2], c->message[3]))
		fail(c, c->message[3]);
}

static void do_rmdir(const struct command *c)
{
	if (rmdir(c->message[1]))
		fail(c, c->message[1]);
}

static void do_test(const struct command *c)
{
	struct stat st;

	*c->status = strcmp(c->message[1], "-L") == 0
			     ? lstat(c->message[2], &st) || !S_ISLNK(st.st_mode)
			     : stat(c->message[2], &st) != 0;
}

static void do_chown(const struct command *c)
{
	if (!fake_exists(c->message[c->count - 1]) ||
	    !fake_exists(strchr(c->message[c->count - 2], '=') + 1))
		fail(c, c->message[c->count - 1]);
}

static void do_du(const struct command *c)
{
	if (fake_exists(c->message[c->first]))
		buf_addf(c->out, "8\t%s\n", c->message[c->first]);
	else
		fail(c, c->message[c->first]);
}

static void do_stat(const struct command *c)
{
	if (strcmp(c->message[1], "-f") == 0) {
		buf_adds(c->out, "cgroup2fs\n");
		return;
	}
	if (strchr(c->message[2],
		   '|')) /* of the directories on the way: nothing is wrong with them */
		return;
	if (fake_exists(c->message[c->count - 1]))
		buf_adds(c->out, "1795257600\n");
	else
		fail(c, c->message[c->count - 1]);
}

static void do_touch(const struct command *c)
{
	scoped(fd) int fd = open(c->message[1], O_WRONLY | O_CREAT | O_CLOEXEC, 0666);

	if (fd < 0)
		fail(c, c->message[1]);
}

static void do_nothing(const struct command *c)
{
	(void)c;
}

/* Scripts: $1 is words[4]. */
static void do_exist(const struct command *c)
{
	for (size_t i = 4; i < c->count; i++)
		if (fake_exists(c->message[i]))
			buf_addf(c->out, "%zu\n", i - 4);
	buf_adds(c->out, "end\n");
}

static void do_wal_head(const struct command *c)
{
	scoped(fake_names) struct fake_names names = fake_list(c->message[4]);

	for (size_t i = 0; i < names.count; i++) {
		size_t len = strlen(names.list[i]);
		if (len < 4 || strcmp(names.list[i] + len - 4, ".wal") != 0)
			continue;
		scoped(mem) char *path = mem_printf("%s/%s", c->message[4], names.list[i]);
		scoped(buf) struct buf text = BUF_INIT(FILE_MAX);
		fake_read(path, &text);
		buf_add(c->out, text.data, text.len < 4096 ? text.len : 4096);
		return;
	}
	*c->status = 3;
}

static void do_sha256(const struct command *c)
{
	scoped(buf) struct buf text = BUF_INIT(FILE_MAX);
	uint8_t digest[SHA256_SIZE];
	char hex[SHA256_TEXT];

	if (!fake_read(c->message[4], &text)) {
		fail(c, c->message[4]);
		return;
	}
	digest_sha256(text.data ? text.data : "", text.len, digest);
	digest_hex(digest, sizeof(digest), hex);
	buf_addf(c->out, "%s  %s\n", hex, c->message[4]);
}

static void do_texts(const struct command *c)
{
	for (size_t i = 4; c->message[i]; i++) {
		if (!fake_read(c->message[i], c->out)) {
			fail(c, c->message[i]);
			return;
		}
		buf_add(c->out, "", 1);
	}
}

/* Files of a directory that mention a pod, but for its own manifest. */
static void do_mentions(const struct command *c)
{
	scoped(fake_names) struct fake_names names = fake_list(c->message[4]);

	for (size_t i = 0; i < names.count; i++) {
		scoped(mem) char *path = mem_printf("%s/%s", c->message[4], names.list[i]);
		scoped(buf) struct buf text = BUF_INIT(FILE_MAX);
		bool own_etcd = strcmp(names.list[i], "etcd.yaml") == 0;
		bool own_api = strcmp(names.list[i], "kube-apiserver.yaml") == 0;
		if (names.list[i][0] != '.' && fake_read(path, &text) &&
		    ((!own_etcd && strstr(buf_str(&text), "etcd")) ||
		     (!own_api && strstr(buf_str(&text), "kube-apiserver"))))
			buf_addf(c->out, "%s\n", names.list[i]);
	}
}

static void do_list_tools(const struct command *c)
{
	scoped(mem) char *tool =
		mem_printf("%s/etcdutl", c->count > 4 ? c->message[4] : "/nowhere");

	if (fake_exists(tool))
		buf_addf(c->out, "%s\n", tool + strlen(c->root));
}

struct known {
	const char *word; /* the program, or the script */
	void (*run)(const struct command *command);
};

static const struct known scripts[] = {
	{ script_exist, do_exist },           { script_sha256, do_sha256 },
	{ script_wal_head, do_wal_head },     { script_addresses, do_nothing },
	{ script_can_hang_up, do_nothing },   { script_hang_up, do_nothing },
	{ script_pod_log, do_nothing },       { script_unit_log, do_nothing },
	{ script_list_tools, do_list_tools }, { script_missing_programs, do_nothing },
	{ script_hidden_data, do_nothing },   { script_other_manifests, do_mentions },
	{ script_read_texts, do_texts },
};

static const struct known programs[] = {
	{ "install", do_install },
	{ "rm", do_rm },
	{ "mv", do_mv },
	{ "dd", do_dd },
	{ "cat", do_cat },
	{ "grep", do_grep },
	{ "find", do_find },
	{ "ls", do_ls },
	{ "cp", do_cp },
	{ "ln", do_ln },
	{ "rmdir", do_rmdir },
	{ "test", do_test },
	{ "touch", do_touch },
	{ "du", do_du },
	{ "stat", do_stat },
	{ "chown", do_chown },
	{ "chmod", do_chown },
	{ "true", do_nothing },
	{ "truncate", do_truncate },
};

static const struct known *find_known(const char *const args[])
{
	bool script = strcmp(args[0], "sh") == 0 && strcmp(args[1], "-c") == 0;
	const struct known *list = script ? scripts : programs;
	size_t count = script ? sizeof(scripts) / sizeof(scripts[0])
			      : sizeof(programs) / sizeof(programs[0]);

	for (size_t i = 0; i < count; i++)
		if (strcmp(args[script ? 2 : 0], list[i].word) == 0)
			return &list[i];
	return NULL;
}

bool fake_shell_halves(const char *const args[])
{
	const struct known *known = find_known(args);

	return known && (known->run == do_rm || known->run == do_dd || known->run == do_find ||
			 (known->run == do_mv && strcmp(args[1], "-t") == 0 && args[5]) ||
			 (known->run == do_install && strcmp(args[1], "-d") == 0 && args[5]));
}

int fake_shell(const char *root, const char *const args[], const struct node_input *input,
	       bool half, struct buf *out, struct buf *errs, int *status)
{
	const struct known *known = find_known(args);
	scoped(buf) struct buf sink = BUF_INIT(FILE_MAX);
	scoped(command) struct command command = { .first = 1,
						   .root = root,
						   .input = input,
						   .half = half,
						   .out = out ? out : &sink,
						   .errs = errs,
						   .status = status };

	if (!known)
		return 0;
	while (command.count < WORDS_MAX && args[command.count]) {
		command.message[command.count] = node_dir_path(root, args[command.count]);
		command.count++;
	}
	while (command.first < command.count && command.message[command.first][0] == '-')
		command.first++;
	*status = 0;
	known->run(&command);
	return 1;
}
