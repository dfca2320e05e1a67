/* On the local machine no shell and no tool is used: the container image has none. */
#include "scratch/scratch.h"

#include "base/child.h"
#include "base/file.h"
#include "base/memory_room.h"
#include "base/proc.h"
#include "cluster/database_files.h"
#include "node/node_local.h"
#include "node/scripts.h"
#include "snapshot/database_copy.h"
#include "snapshot/snapshot_file.h"
#include "snapshot/upload.h"
#include "steps/restore_tool.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SAID_MAX = 4096, CHUNK = 256 * 1024, STALL_MS = 5 * 60 * 1000, REMOVE_MS = 60 * 1000 };

#define HINT_HERE \
	"to do it on the local machine, pass an etcd of the cluster's version: --etcd FILE"

static const char *path_of(struct scratch *s, const char *name)
{
	return arena_printf(s->arena, "%s/%s", s->directory, name);
}

int scratch_check_room(struct scratch *s, uint64_t bytes, struct err *err)
{
	const uint64_t deadline = s->settings->deadline;
	char has[16], needs[16];
	uint64_t room;
	bool in_memory;

	if (s->member) {
		/* the live etcd and kubelet may need that disk, too */
		if (probe_space(s->node, s->directory, bytes, deadline, &room, err) ||
		    probe_margin(s->node, s->directory, room, bytes, deadline, err))
			return err->cause == CAUSE_NO_SPACE ? err_hint(err, HINT_HERE) : -1;
		return 0;
	}
	if (temp_dir_free_space(s->directory, &room, &in_memory, err))
		return -1;
	if (room >= bytes)
		return 0;
	size_text(room, has);
	size_text(bytes, needs);
	err_set(err, ERR_FILE, "%s has %s free, but the replay needs %s", s->directory, has, needs);
	err_hint(err, "set TMPDIR to a directory with more space");
	return err_because(err, CAUSE_NO_SPACE);
}

/* Keeps the end of what a program says. */
struct tail {
	struct sink sink;
	struct buf text;
};

static int tail_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct buf *text = &((struct tail *)sink)->text;
	const size_t kept = len < SAID_MAX ? len : SAID_MAX;

	(void)err;
	if (text->len + kept > SAID_MAX)
		buf_drop(text, text->len + kept - SAID_MAX);
	return buf_add(text, (const char *)data + len - kept, kept);
}

static int run_here(struct scratch *s, const char *const args[], struct tail *said, struct err *err)
{
	scoped(buf) struct buf errors = BUF_INIT(16 * 1024 * 1024);
	const struct proc_request request = { .argv = args,
					      .env = argv(NULL), /* ETCD_* would be flags */
					      .directory = s->directory,
					      .input_fd = -1,
					      .deadline = s->settings->deadline,
					      .cancel_fd = s->node->cancel_fd };
	int status;

	if (proc_run(&request, NULL, &errors, &status, err))
		return -1;
	tail_write(&said->sink, buf_str(&errors), errors.len, err);
	return status ? err_set(err, ERR_REMOTE, "%s: exit %d", args[0], status) : 0;
}

/* etcd's last line ends with a stack trace, which says less than what comes before it. */
static void add_last_words(struct buf *said, struct err *err)
{
	buf_trim(said);
	const char *newline = text_last(buf_str(said), said->len, '\n');
	const char *line = newline ? newline + 1 : buf_str(said);
	const char *trace = strstr(line, ",\"stacktrace\"");
	scoped(mem) char *message =
		mem_printf("%.*s", trace ? (int)(trace - line) : SAID_MAX, line);

	err_add_last_line(err, message);
}

int scratch_run(struct scratch *s, const char *const args[], struct err *err)
{
	const char *all[64] = { SH(scratch_run), s->directory };
	struct tail said = { { .write = tail_write }, BUF_INIT(SAID_MAX) };
	const uint64_t deadline = s->settings->deadline;

	for (size_t i = 0; args[i]; i++)
		all[5 + i] = args[i];
	/* a stream is ended on the node when we are gone */
	int failed = s->member ? node_stream(s->node, all, deadline, (uint64_t)ms_until(deadline),
					     &said.sink, err)
			       : run_here(s, args, &said, err);
	if (failed && err->code == ERR_REMOTE)
		add_last_words(&said.text, err);
	buf_release(&said.text);
	return failed;
}

static int put_here(int fd, uint64_t size, const char *path, mode_t mode, struct err *err)
{
	scoped(fd) int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
	scoped(mem) char *chunk = mem_alloc(CHUNK);

	for (uint64_t at = 0; at < size;) {
		ssize_t n = to < 0 ? -1 : pread(fd, chunk, CHUNK, (off_t)at);
		if (n <= 0 || file_write(to, chunk, (size_t)n))
			return err_errno(err, ERR_FILE, "cannot write %s", path);
		at += (uint64_t)n;
	}
	return 0;
}

int scratch_put(struct scratch *s, int fd, uint64_t size, const char *name, struct err *err)
{
	const char *path = path_of(s, name);

	return s->member ? upload_file(s->node, fd, size, path, 0600, s->settings->deadline, err)
			 : put_here(fd, size, path, 0600, err);
}

int scratch_head(struct scratch *s, const char *name, struct buf *out, struct err *err)
{
	const char *path = path_of(s, name), *bytes = arena_printf(s->arena, "%zu", out->max);

	if (s->member)
		return node_run(s->node, argv("head", "-c", bytes, path), s->settings->deadline,
				out, err);
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC);
	scoped(mem) char *head = mem_alloc(out->max);
	ssize_t n = fd < 0 ? -1 : read(fd, head, out->max);
	return n < 0 ? err_errno(err, ERR_FILE, "%s", path) : buf_add(out, head, (size_t)n);
}

static int read_here(void *arg, uint64_t offset, size_t len, uint8_t *to, struct err *err)
{
	return pread(*(int *)arg, to, len, (off_t)offset) < 0 ? err_errno(err, ERR_FILE, "read")
							      : 0;
}

/* Returns the descriptor, or -1. */
static int open_sized(const char *path, uint64_t *size, struct err *err)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd >= 0 && !fstat(fd, &st)) {
		*size = (uint64_t)st.st_size;
		return fd;
	}
	fd_scoped(&fd);
	return err_errno(err, ERR_FILE, "%s", path);
}

int scratch_info(struct scratch *s, const char *name, struct bolt_info *out, struct err *err)
{
	uint64_t size = 0;

	if (s->member)
		return database_file_info(s->node, path_of(s, name), out, err);
	scoped(fd) int fd = open_sized(path_of(s, name), &size, err);
	return fd < 0 ? -1 : bolt_info_fetch(read_here, &fd, size, out, err);
}

static int get_here(const char *path, struct memory_file *to, struct err *err)
{
	scoped(mem) char *chunk = mem_alloc(CHUNK);
	uint64_t size = 0;
	scoped(fd) int fd = open_sized(path, &size, err);
	ssize_t n;

	if (fd < 0 || memory_file_expect(to, size + SHA256_SIZE, err))
		return -1;
	while ((n = read(fd, chunk, CHUNK)) > 0)
		if (sink_write(&to->sink, chunk, (size_t)n, err))
			return -1;
	return n ? err_errno(err, ERR_FILE, "%s", path) : snapshot_file_append_hash(to->fd, err);
}

static int write_to_sink(void *sink, const void *data, size_t len, struct err *err)
{
	return sink_write(sink, data, len, err);
}

int scratch_get(struct scratch *s, const char *name, struct memory_file *to, struct err *err)
{
	const struct snapshot_call call = { .deadline = s->settings->deadline,
					    .stall_ms = STALL_MS,
					    .on_data = write_to_sink,
					    .arg = &to->sink };
	struct database_copy copy = { .path = path_of(s, name) };
	scoped(buf) struct buf compressor = BUF_INIT(SAID_MAX);
	struct etcd_snapshot sent;

	if (!s->member)
		return get_here(copy.path, to, err);
	if (node_run(s->node, argv(SH(decompressor)), call.deadline, &compressor, err) ||
	    database_copy_begin(s->node, &copy, call.deadline, err) ||
	    memory_file_expect(to, copy.size + SHA256_SIZE, err))
		return -1;
	return database_copy_stream(s->node, &copy,
				    text_same(buf_str(&compressor), "zstd\n") ? COMPRESS_ZSTD
									      : COMPRESS_NONE,
				    &call, &sent, err);
}

int scratch_remove(struct scratch *s, const char *name, struct err *err)
{
	const char *path = path_of(s, name);

	if (s->member)
		return node_run(s->node, argv("rm", "-rf", path), s->settings->deadline, NULL, err);
	return unlink(path) && file_remove_tree(path) ? err_errno(err, ERR_FILE, "%s", path) : 0;
}

/* The pod that lends the programs of etcd's image: see static_pod.c. */
static const char *tool_manifest(struct scratch *s)
{
	return arena_printf(s->arena, MANIFESTS "/etcd-backup-%s.yaml", s->run);
}

static int read_free_memory(struct scratch *s, struct err *err)
{
	scoped(buf) struct buf line = BUF_INIT(SAID_MAX);

	if (node_run(s->node, argv("grep", "MemAvailable:", "/proc/meminfo"), s->settings->deadline,
		     &line, err))
		return -1;
	s->memory = strtoull(buf_str(&line) + strcspn(buf_str(&line), "0123456789"), NULL, 10)
		    << 10;
	return 0;
}

/* `runs`: its etcd is not about to crash, so the programs can be read beside the process. */
static int borrow_programs(struct scratch *s, bool runs, struct err *err)
{
	const uint64_t deadline = s->settings->deadline;
	struct play_node nodes[CLUSTER_MEMBERS_MAX] = { 0 };
	struct play_ctx ctx = { .nodes = nodes, .etcdutl = s->settings->etcdutl };
	scoped(mem) char *root = NULL;
	const char *program = s->member->program;
	struct pids pids = { .count = 0 };

	memcpy(ctx.run, s->run, sizeof(s->run));
	nodes[s->node->index].member = s->member;
	const struct service etcd = play_etcd(s->node, &ctx);
	if (runs && s->member->image && service_find(&etcd, deadline, &pids, err))
		return -1;
	if (pids.count) {
		root = mem_printf("/proc/%s/root", pids.list[0]);
		program = arena_printf(s->arena, "/proc/%s/exe", pids.list[0]);
	} else if (etcd.driver->lend_tools(&etcd, deadline, &root, err)) {
		return -1;
	}
	if (node_run(s->node, argv(SH(copy_etcd), path_of(s, "tool"), root, program), deadline,
		     NULL, err) ||
	    restore_tool_return(s->node, &ctx, deadline, err) ||
	    restore_tool_fetch(s->node, &ctx, deadline, err))
		return -1;
	scoped(mem) char *tool = restore_tool_path(&ctx, play_node(&ctx, s->node));
	s->etcdutl = arena_strdup(s->arena, tool);
	s->etcd = path_of(s, "tool/etcd");
	return scratch_run(s, argv(s->etcd, "--version"), err);
}

struct opening {
	struct scratch *scratch;
	bool runs;
};

static int open_on_node(struct node *node, void *arg, struct err *err)
{
	const struct opening *opening = arg;
	struct scratch *s = opening->scratch;

	if (probe_safe_member(node, NULL, s->settings->deadline, err) ||
	    scratch_check_room(s, s->settings->disk, err) || read_free_memory(s, err) ||
	    node_run(node, argv(SH(scratch_make), s->directory, tool_manifest(s)),
		     s->settings->deadline, NULL, err))
		return -1;
	return borrow_programs(s, opening->runs, err);
}

static int remove_from_node(struct node *node, void *arg, struct err *err)
{
	struct scratch *s = arg;

	return node_run(node, argv("rm", "-rf", tool_manifest(s), s->directory),
			deadline_in(REMOVE_MS), NULL, err);
}

static void leave_node(struct scratch *s)
{
	struct err err = ERR_INIT;

	fleet_forget_cancel(s->fleet);
	if (fleet_run_on(s->fleet, s->node->index, remove_from_node, s, &err))
		log_warning("%s: %s stays until the node removes it, in an hour: %s", s->node->name,
			    s->directory, err.text);
	s->node = NULL;
	s->member = NULL;
}

/* Spares the leader, and takes a member that runs: its programs are at hand. */
static unsigned rank_of(const struct found_node *found)
{
	return !found->answers ? 2 : text_same(found->role, "leader");
}

/* 0 also if no node was read: then s->node stays NULL. */
static int open_on_any_node(struct scratch *s, const struct discovery *d, struct err *err)
{
	uint32_t random;

	random_bytes(&random, sizeof(random));
	snprintf(s->run, sizeof(s->run), "replay%08x", random); /* no "-": it is not a run */
	s->directory = arena_printf(s->arena, RUNS "/%s", s->run);
	s->fleet = d->fleet;
	if (fleet_catch_signals(d->fleet, NULL, NULL, err))
		return -1;
	for (unsigned rank = 0; rank < 3; rank++)
		for (size_t i = 0; i < d->cluster.count; i++) {
			struct opening opening = { s, d->found[i].answers };
			if (!d->found[i].read || rank_of(&d->found[i]) != rank)
				continue;
			if (err->code)
				log_warning("%s; trying another node", err->text);
			*err = ERR_INIT;
			s->node = fleet_node(d->fleet, i);
			s->member = &d->cluster.members[i];
			if (!fleet_run_on(s->fleet, i, open_on_node, &opening, err))
				return 0;
			err_in(err, "no replay on %s", s->node->name);
			leave_node(s);
			if (err->code == ERR_CANCELLED)
				return -1;
		}
	return err->code ? err_hint(err, HINT_HERE) : 0;
}

/* An image volume may be mounted noexec: then a copy is run.  NULL: there is no such program. */
static const char *program_here(struct scratch *s, const char *file, const char *name)
{
	scoped(mem) char *found = child_program(file);
	scoped(mem) char *path = realpath(found ? found : file, NULL);
	struct err ignored = ERR_INIT;
	uint64_t size = 0;

	if (found)
		return arena_strdup(s->arena, path);
	scoped(fd) int fd = path && strchr(file, '/') ? open_sized(path, &size, &ignored) : -1;
	return fd < 0 || put_here(fd, size, path_of(s, name), 0700, &ignored) ? NULL
									      : path_of(s, name);
}

static int open_here(struct scratch *s, struct err *err)
{
	const char *tmp = s->settings->directory ? s->settings->directory : getenv("TMPDIR");
	const char *etcd = s->settings->etcd ? s->settings->etcd : "etcd";
	const char *slash = strrchr(etcd, '/');
	const char *beside =
		arena_printf(s->arena, "%.*setcdutl", slash ? (int)(slash + 1 - etcd) : 0, etcd);
	const char *etcdutl = s->settings->etcdutl ? s->settings->etcdutl : beside;

	node_local_init(&s->here, "the local machine");
	s->node = &s->here;
	s->fleet = fleet_new(s->node, 1);
	s->memory = memory_room("");
	if (fleet_catch_signals(s->fleet, NULL, NULL, err) ||
	    temp_dir_make(tmp && *tmp ? tmp : "/tmp", "replay", &s->local, err))
		return -1;
	scoped(mem) char *directory = realpath(s->local.path, NULL);
	s->directory = arena_strdup(s->arena, directory ? directory : s->local.path);
	s->etcd = program_here(s, etcd, "etcd");
	s->etcdutl = program_here(s, etcdutl, "etcdutl");
	if (s->etcd && s->etcdutl)
		return scratch_check_room(s, s->settings->disk, err);
	err_set(err, ERR_FILE, "cannot find the program %s", s->etcd ? etcdutl : etcd);
	return err_hint(err,
			"the WAL is replayed on the local machine: put etcd and etcdutl of the "
			"cluster's version into the PATH, from etcd's releases; `inspect "
			"SNAPSHOT` names the version.  Or name a snapshot, without --at");
}

int scratch_open(const struct scratch_settings *settings, const struct discovery *d,
		 struct scratch *out, struct err *err)
{
	*out = (struct scratch){ .settings = settings, .arena = arena_new(), .local.fd = -1 };
	if (!settings->etcd && d && open_on_any_node(out, d, err))
		return -1;
	return out->node ? 0 : open_here(out, err);
}

void scratch_close(struct scratch *s)
{
	struct err err = ERR_INIT;

	if (s->member)
		leave_node(s);
	if (s->local.path && temp_dir_remove(&s->local, &err))
		log_warning("%s", err.text);
	if (s->node == &s->here)
		fleet_free(s->fleet);
	arena_free(s->arena);
	*s = (struct scratch){ .local.fd = -1 };
}
