/*
 * The driver for a node.  Each program is a copy in the run's directory, so its processes can be
 * found by their executable even after we have crashed.  It logs to PROGRAM.log.
 */
#include "scratch/scratch.h"

#include "base/log.h"
#include "node/scripts.h"
#include "service/service.h"
#include "snapshot/database_copy.h"
#include "snapshot/memory_file.h"
#include "snapshot/upload.h"

#include <stdlib.h>

enum { POLL_MS = 100, TEXT_MAX = 64 * 1024, READ_LOG_MS = 10 * 1000, STALL_MS = 5 * 60 * 1000 };

/* The live etcd and kubelet may need that disk, too. */
static int check_disk(struct scratch *s, uint64_t bytes, uint64_t deadline, struct err *err)
{
	uint64_t free_bytes;

	if (probe_space(s->node, RUNS, bytes, deadline, &free_bytes, err))
		return -1;
	return probe_margin(s->node, RUNS, free_bytes, bytes, deadline, err);
}

static int free_memory(struct scratch *s, uint64_t deadline, uint64_t *bytes, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(TEXT_MAX);

	if (node_run(s->node, argv("cat", "/proc/meminfo"), deadline, &text, err))
		return -1;
	const char *at = strstr(buf_str(&text), "MemAvailable:");
	if (!at)
		return err_set(err, ERR_REMOTE, "/proc/meminfo has no MemAvailable");
	*bytes = strtoull(at + strlen("MemAvailable:"), NULL, 10) * 1024;
	return 0;
}

static int find_port(struct scratch *s, const unsigned ports[], uint64_t deadline, unsigned *port,
		     struct err *err)
{
	return probe_listening(s->node, NULL, ports, deadline, port, err);
}

struct args {
	const char *list[SCRATCH_ARGS_MAX + 32];
	size_t count;
};

static void add_args(struct args *args, const char *const more[])
{
	for (; *more && args->count + 1 < LENGTH(args->list); more++)
		args->list[args->count++] = *more;
}

/* Ends the command line with the program, under its limit and at the lowest priority. */
static const char *const *add_program(struct args *args, struct arena *arena,
				      const struct scratch *s,
				      const struct scratch_program *program)
{
	if (s->node->ionice)
		add_args(args, argv("ionice", "-c3"));
	add_args(args,
		 argv(SH(scratch_run), arena_printf(arena, RUNS "/%s", s->run),
		      arena_printf(arena, "%llu", (unsigned long long)program->memory_max / 1024),
		      arena_printf(arena, RUNS "/%s/%s", s->run, program->file)));
	add_args(args, program->args);
	return args->list;
}

/* A stream is ended on the node when we are gone. */
static int run(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
	       struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct sink nothing = { .write = NULL };
	struct args args = { .count = 0 };

	return node_stream(s->node, add_program(&args, arena, s, program), deadline,
			   (uint64_t)ms_until(deadline), &nothing, err);
}

/*
 * "kubectl-etcd-backup-20261121t104107-7f3a-drill-etcd.service".  With the prefix "etcd-backup-",
 * our package's settings in etcd-backup-.service.d would apply to these units, too.
 */
static char *unit_name(const struct scratch *s, const struct scratch_program *program)
{
	return mem_printf("kubectl-etcd-backup-%s-%s.service", s->run,
			  strrchr(program->file, '/') + 1);
}

/*
 * With cgroup v2 the unit goes into the root slice, beside kubelet's pods, so that its CPU weight
 * counts against everything else.  With v1 it only gets a memory limit: when the last unit that
 * uses a controller stops, systemd moves all processes out of that controller's cgroups, including
 * kubelet's pods.  Every service uses the memory controller, so that one is safe.
 */
static int start_by_systemd(struct scratch *s, const struct scratch_program *program,
			    uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf cgroups = BUF_INIT(TEXT_MAX);
	scoped(mem) char *unit = unit_name(s, program);
	struct args args = { .count = 0 };
	int status;

	if (node_try(s->node, argv("stat", "-f", "-c", "%T", "/sys/fs/cgroup"), deadline, &cgroups,
		     &status, err))
		return -1;
	const bool v2 = !status && strncmp(buf_str(&cgroups), "cgroup2fs", 9) == 0;
	add_args(&args, argv("systemd-run", "--quiet", "--collect", "-p", "KillSignal=KILL"));
	if (v2)
		add_args(&args, argv("--slice=-.slice", "-p", "CPUWeight=20"));
	if (v2 && program->loopback)
		add_args(&args, argv("-p", "IPAddressDeny=any", "-p",
				     arena_printf(arena, "IPAddressAllow=localhost%s%s",
						  program->peer ? " " : "",
						  program->peer ? program->peer : "")));
	const unsigned long long memory = program->memory_max, seconds = program->limit_s;
	add_args(&args, argv("--unit", unit, "-p", arena_printf(arena, "MemoryMax=%llu", memory),
			     "-p", arena_printf(arena, "RuntimeMaxSec=%llu", seconds)));
	return node_try(s->node, add_program(&args, arena, s, program), deadline, NULL,
			&s->no_cgroup, err);
}

/* Without systemd, timeout(1) enforces the time limit. */
static int start(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		 struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct args args = { .count = 0 };

	if (start_by_systemd(s, program, deadline, err))
		return -1;
	if (!s->no_cgroup)
		return 0;
	log_at(2, "%s: systemd-run: exit %d: starting without a cgroup", s->node->name,
	       s->no_cgroup);
	add_args(&args, argv(SH(detach), "timeout", "-s", "KILL",
			     arena_printf(arena, "%llu", (unsigned long long)program->limit_s)));
	return node_run(s->node, add_program(&args, arena, s, program), deadline, NULL, err);
}

/* *pid: one of its processes, also if systemd does not know it; 0: there is none. */
static int find_process(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
			unsigned long *pid, struct err *err)
{
	/* the kernel adds " (deleted)" when the file is gone */
	scoped(mem) char *pattern = mem_printf(RUNS "/%s/%s*", s->run, program->file);
	scoped(buf) struct buf text = BUF_INIT(TEXT_MAX);

	if (node_run(s->node, argv(SH(find_program), pattern), deadline, &text, err))
		return -1;
	*pid = strtoul(buf_str(&text), NULL, 10);
	return 0;
}

static int is_running(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		      bool *running, struct err *err)
{
	unsigned long pid = 0;
	const int failed = find_process(s, program, deadline, &pid, err);

	*running = pid != 0;
	return failed;
}

static int stop(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		struct err *err)
{
	scoped(mem) char *unit = unit_name(s, program);
	unsigned long pid;

	/* this fails without a unit or without systemd: the loop below covers those cases */
	if (node_try(s->node, argv("systemctl", "stop", unit), deadline, NULL, NULL, err))
		return -1;
	while (!find_process(s, program, deadline, &pid, err)) {
		scoped(mem) char *number = mem_printf("%lu", pid);
		if (!pid)
			return 0;
		if (node_try(s->node, argv("kill", "-KILL", number), deadline, NULL, NULL, err))
			return -1;
		if (now_ms() >= deadline)
			return err_set(err, ERR_TIMEOUT,
				       "timed out waiting for %s to exit (process %lu)",
				       program->title, pid);
		if (probe_pause(s->node, POLL_MS, err))
			return -1;
	}
	return -1;
}

static void read_log(struct scratch *s, const struct scratch_program *program, struct buf *out)
{
	scoped(mem) char *log = mem_printf(RUNS "/%s/%s.log", s->run, program->file);

	node_run(s->node, argv(SH(last_words), log), deadline_in(READ_LOG_MS), out, NO_ERR);
}

/* The kernel's log outlives the cgroup.  It names the cgroup whose limit was reached. */
static enum scratch_end why_killed(struct scratch *s, const struct scratch_program *program)
{
	scoped(mem) char *unit = unit_name(s, program);
	scoped(buf) struct buf line = BUF_INIT(TEXT_MAX);

	if (node_run(s->node, argv(SH(oom_kill), unit), deadline_in(READ_LOG_MS), &line, NO_ERR) ||
	    !line.len)
		return SCRATCH_EXITED;
	const char *at = strstr(buf_str(&line), "oom_memcg=");
	if (!at)
		at = strstr(buf_str(&line), "limit of ");
	return at && memmem(at, strcspn(at, ",\n"), unit, strlen(unit)) ? SCRATCH_OVER_LIMIT
									: SCRATCH_NO_MEMORY;
}

static int put(struct scratch *s, int fd, uint64_t size, const char *file, unsigned mode,
	       uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);

	return upload_file(s->node, fd, size, path, mode, deadline, err);
}

static int head(struct scratch *s, const char *file, uint64_t deadline, struct buf *out,
		struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file), *bytes = mem_printf("%zu", out->max);

	return node_run(s->node, argv("head", "-c", bytes, path), deadline, out, err);
}

static int info(struct scratch *s, const char *file, struct bolt_info *out, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);

	return database_file_info(&(struct database_file){ .node = s->node, .path = path }, out,
				  err);
}

static int write_to_sink(void *sink, const void *data, size_t len, struct err *err)
{
	return sink_write(sink, data, len, err);
}

static int get(struct scratch *s, const char *file, uint64_t deadline, struct memory_file *to,
	       struct err *err)
{
	const struct snapshot_call call = { .deadline = deadline,
					    .stall_ms = STALL_MS,
					    .on_data = write_to_sink,
					    .arg = &to->sink };
	scoped(mem) char *path = scratch_path(s, file);
	scoped(buf) struct buf compressor = BUF_INIT(TEXT_MAX);
	struct database_copy copy = { .path = path };
	struct etcd_snapshot sent;

	if (node_run(s->node, argv(SH(decompressor)), deadline, &compressor, err) ||
	    database_copy_begin(s->node, &copy, deadline, err) ||
	    memory_file_expect(to, copy.size + SHA256_SIZE, err))
		return -1;
	const bool zstd = text_same(buf_str(&compressor), "zstd\n");
	return database_copy_stream(s->node, &copy, zstd ? COMPRESS_ZSTD : COMPRESS_NONE, &call,
				    &sent, err);
}

static int remove_file(struct scratch *s, const char *file, uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);

	return node_run(s->node, argv("rm", "-rf", "--", path), deadline, NULL, err);
}

const struct scratch_driver scratch_node_driver = {
	.check_disk = check_disk,
	.free_memory = free_memory,
	.find_port = find_port,
	.run = run,
	.start = start,
	.stop = stop,
	.is_running = is_running,
	.read_log = read_log,
	.why_killed = why_killed,
	.put = put,
	.head = head,
	.info = info,
	.get = get,
	.remove = remove_file,
};
