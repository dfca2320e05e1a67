#include "steps/systemd_unit.h"

#include "base/log.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "steps/paths.h"

#include <stdio.h>
#include <string.h>

enum { POLL_MS = 100, LOG_TAIL = 4096, READ_LOG_MS = 10 * 1000, START_POLLS = 5 };

struct args {
	const char *list[UNIT_ARGS_MAX + 32];
	size_t count;
};

static void add_args(struct args *args, const char *const more[])
{
	for (; *more && args->count + 1 < sizeof(args->list) / sizeof(args->list[0]); more++)
		args->list[args->count++] = *more;
	args->list[args->count] = NULL;
}

/*
 * "kubectl-etcd-backup-20261121t104107-7f3a-drill-etcd".  With the prefix "etcd-backup-", our
 * package's settings in etcd-backup-.service.d would apply to these units, too.
 */
static char *unit_name(const struct play_ctx *ctx, const char *program)
{
	const char *slash = strrchr(program, '/');

	return mem_printf("kubectl-etcd-backup-%s-%s", ctx->run, slash ? slash + 1 : program);
}

/* Adds the program's command line.  Only root can read its log; the OOM killer takes it first. */
static void add_program(struct args *args, const struct systemd_unit *unit, const struct node *node,
			const char *path, const char *log)
{

	add_args(args, argv(SH(logged), log));
	if (node->ionice)
		add_args(args, argv("ionice", "-c3"));
	add_args(args, argv("nice", "-n19", path));
	add_args(args, unit->argv);
}

/* Whether the node has cgroups of version 2 only. */
static int probe_cgroups(struct node *node, uint64_t deadline, bool *unified, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(LOG_TAIL);
	int status;

	if (node_try(node, argv("stat", "-f", "-c", "%T", "/sys/fs/cgroup"), deadline, &text,
		     &status, err))
		return -1;
	*unified = status == 0 && strncmp(buf_str(&text), "cgroup2fs", 9) == 0;
	return 0;
}

/*
 * With cgroup v2 the unit goes into the root slice, beside kubelet's pods, so that its CPU weight
 * counts against everything else.  With v1 it only gets a memory limit: when the last unit that
 * uses a controller stops, systemd moves all processes out of that controller's cgroups, including
 * kubelet's pods.  Every service uses the memory controller, so that one is safe.
 */
static int start_by_systemd(struct node *node, const struct play_ctx *ctx,
			    const struct systemd_unit *unit, uint64_t deadline, int *status,
			    struct err *err)
{
	scoped(mem) char *path = path_run(ctx, unit->program);
	scoped(mem) char *log = mem_printf("%s.log", path);
	scoped(mem) char *name = unit_name(ctx, unit->program);
	scoped(mem) char *as = mem_printf("--unit=%s", name);
	scoped(mem) char *memory =
		mem_printf("MemoryMax=%llu", (unsigned long long)unit->memory_max);
	scoped(mem) char *limit =
		mem_printf("RuntimeMaxSec=%llu", (unsigned long long)unit->limit_s);
	scoped(mem) char *allow = mem_printf("IPAddressAllow=localhost%s%s", unit->peer ? " " : "",
					     unit->peer ? unit->peer : "");
	struct args args = { .count = 0 };
	bool unified;

	if (probe_cgroups(node, deadline, &unified, err))
		return -1;
	add_args(&args, argv("systemd-run", "--quiet", "--collect", "-p", "KillSignal=KILL"));
	if (unified)
		add_args(&args, argv("--slice=-.slice", "-p", "CPUWeight=20"));
	if (unified && unit->loopback)
		add_args(&args, argv("-p", "IPAddressDeny=any", "-p", allow));
	add_args(&args, argv(as, "-p", memory, "-p", limit));
	add_program(&args, unit, node, path, log);
	return node_try(node, args.list, deadline, NULL, status, err);
}

/* The fallback without a cgroup: timeout(1) enforces the time limit. */
static int start_by_setsid(struct node *node, const struct play_ctx *ctx,
			   const struct systemd_unit *unit, uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = path_run(ctx, unit->program);
	scoped(mem) char *log = mem_printf("%s.log", path);
	scoped(mem) char *limit = mem_printf("%llu", (unsigned long long)unit->limit_s);
	struct args args = { .count = 0 };

	add_args(&args, argv(SH(detach), "timeout", "-s", "KILL", limit));
	add_program(&args, unit, node, path, log);
	return node_run(node, args.list, deadline, NULL, err);
}

int systemd_unit_start(struct node *node, const struct play_ctx *ctx,
		       const struct systemd_unit *unit, uint64_t deadline, struct err *err)
{
	struct drill_node *drill = &play_node(ctx, node)->drill;
	int status;

	if (start_by_systemd(node, ctx, unit, deadline, &status, err))
		return -1;
	if (status == 0)
		return 0;
	snprintf(drill->unlimited, sizeof(drill->unlimited), "systemd-run: exit %d", status);
	log_at(2, "%s: %s: starting without a cgroup", node->name, drill->unlimited);
	return start_by_setsid(node, ctx, unit, deadline, err);
}

/* Searching by executable also finds processes that systemd does not know. */
int systemd_unit_probe(struct node *node, const struct play_ctx *ctx, const char *program,
		       uint64_t deadline, struct pids *out, struct err *err)
{
	scoped(mem) char *path = path_run(ctx, program);
	/* the kernel adds " (deleted)" when the file is gone */
	scoped(mem) char *pattern = mem_printf("%s*", path);
	scoped(buf) struct buf text = BUF_INIT(LOG_TAIL);

	out->count = 0;
	if (node_run(node, argv(SH(find_program), pattern), deadline, &text, err))
		return -1;
	for (const char *at = buf_str(&text); *at && out->count < PIDS_MAX;) {
		size_t len = strcspn(at, "\n");
		if (len && len < sizeof(out->list[0]) && strspn(at, "0123456789") == len)
			snprintf(out->list[out->count++], sizeof(out->list[0]), "%.*s", (int)len,
				 at);
		at += len + (at[len] == '\n');
	}
	return 0;
}

int systemd_unit_add_log(struct node *node, const struct play_ctx *ctx, const char *program,
			 struct err *err)
{
	scoped(mem) char *path = path_run(ctx, program);
	scoped(mem) char *log = mem_printf("%s.log", path);
	scoped(buf) struct buf tail = BUF_INIT(LOG_TAIL);
	struct err ignored = ERR_INIT;

	if (node_run(node, argv("tail", "-c", "2000", "--", log), deadline_in(READ_LOG_MS), &tail,
		     &ignored))
		return -1;
	return err_add_last_line(err, buf_str(&tail));
}

int systemd_unit_wait(struct node *node, const struct play_ctx *ctx, const char *program,
		      unsigned port, uint64_t deadline, struct err *err)
{
	const unsigned wanted[] = { port, 0 };
	struct pids pids;
	unsigned found, unseen = 0;

	for (;;) {
		if (systemd_unit_probe(node, ctx, program, deadline, &pids, err) ||
		    probe_listening(node, NULL, wanted, deadline, &found, err))
			return -1;
		/* systemd-run returns a moment before the process exists */
		if (!pids.count && ++unseen > START_POLLS)
			break;
		if (found == port && pids.count)
			return 0;
		if (now_ms() >= deadline) {
			err_set(err, ERR_TIMEOUT, "timed out waiting for %s to listen on port %u",
				program, port);
			return systemd_unit_add_log(node, ctx, program, err);
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	return err_set(err, ERR_REMOTE, "%s has exited", program);
}

enum systemd_unit_killed systemd_unit_killed(struct node *node, const struct play_ctx *ctx,
					     const char *program)
{
	static const char group[] = "oom_memcg=", limit[] = "limit of ";
	scoped(mem) char *name = unit_name(ctx, program);
	scoped(mem) char *service = mem_printf("%s.service", name);
	scoped(buf) struct buf line = BUF_INIT(LOG_TAIL);
	struct err ignored = ERR_INIT;

	if (node_run(node, argv(SH(oom_kill), service), deadline_in(READ_LOG_MS), &line,
		     &ignored) ||
	    !line.len)
		return UNIT_NOT_KILLED;
	const char *at = strstr(buf_str(&line), group);
	if (!at)
		at = strstr(buf_str(&line), limit);
	scoped(mem) char *oom_cgroup =
		mem_printf("%.*s", at ? (int)strcspn(at, ",\n") : 0, at ? at : "");
	return strstr(oom_cgroup, service) ? UNIT_OVER_LIMIT : UNIT_NO_MEMORY;
}

int systemd_unit_stop(struct node *node, const struct play_ctx *ctx, const char *program,
		      uint64_t deadline, struct err *err)
{
	scoped(mem) char *name = unit_name(ctx, program);
	scoped(mem) char *service = mem_printf("%s.service", name);
	struct pids pids;
	int ignored;

	/* this fails without a unit or without systemd: the loop below covers those cases */
	if (node_try(node, argv("systemctl", "stop", service), deadline, NULL, &ignored, err))
		return -1;
	for (;;) {
		if (systemd_unit_probe(node, ctx, program, deadline, &pids, err))
			return -1;
		if (!pids.count)
			return 0;
		for (size_t i = 0; i < pids.count; i++)
			if (node_try(node, argv("kill", "-KILL", pids.list[i]), deadline, NULL,
				     &ignored, err))
				return -1;
		if (now_ms() >= deadline)
			return err_set(err, ERR_TIMEOUT,
				       "timed out waiting for %s to exit (process %s)", program,
				       pids.list[0]);
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
}
