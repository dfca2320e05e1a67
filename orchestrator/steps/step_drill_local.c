/* Nothing but etcd's own programs is run: a container may have no others. */
#include "steps/step_drill_local.h"

#include "base/file.h"
#include "base/mem.h"
#include "etcd/etcd_flags.h"
#include "service/probe.h"
#include "wal/record.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LOG_TAIL = 4096, WAL_HEAD = 4096 };

static char *log_path(const struct member *member)
{
	return mem_printf("%s.log", member->data_dir);
}

/* Appends the last line of the member's log to the text of err.  Returns -1. */
static int add_last_log_line(const struct member *member, struct err *err)
{
	scoped(mem) char *path = log_path(member);
	scoped(fd) int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	char tail[LOG_TAIL + 1];
	off_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
	ssize_t n =
		size <= 0 ? 0 : pread(fd, tail, LOG_TAIL, size > LOG_TAIL ? size - LOG_TAIL : 0);

	tail[n > 0 ? n : 0] = '\0';
	return err_add_last_line(err, tail);
}

/* The child inherits only PATH: etcd would take every ETCD_* variable as a flag. */
static int start_program(const struct member *member, const char *const args[], int input_fd,
			 struct child *child, struct err *err)
{
	const char *path = getenv("PATH");
	scoped(mem) char *log = log_path(member);
	scoped(mem) char *programs = mem_printf("PATH=%s", path ? path : "/usr/bin:/bin");
	scoped(mem) char *scratch =
		mem_printf("TMPDIR=%.*s", (int)(strrchr(member->data_dir, '/') - member->data_dir),
			   member->data_dir);
	scoped(fd) int log_fd =
		open(log, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct child_request request = { .argv = args,
					 .env = argv(programs, scratch),
					 .input_fd = input_fd,
					 .output_fd = log_fd };

	return log_fd < 0 ? err_errno(err, ERR_FILE, "%s", log) : child_start(&request, child, err);
}

/* After a restore the first WAL file always has sequence number 0 and index 0. */
static int check_ids(const struct play_node *self, struct err *err)
{
	scoped(mem) char *wal =
		mem_printf("%s/member/wal/%016x-%016x.wal", self->member->data_dir, 0, 0);
	scoped(fd) int fd = open(wal, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	char head[WAL_HEAD];
	ssize_t len = fd < 0 ? -1 : read(fd, head, sizeof(head));
	uint64_t id, cluster;

	if (len < 0)
		return err_errno(err, ERR_FILE, "%s", wal);
	if (wal_read_ids(head, (size_t)len, &id, &cluster, err))
		return err_in(err, "%s", wal);
	return probe_compare_ids(self, wal, id, cluster, err);
}

/* etcdutl reads from a descriptor, so that a decrypted snapshot need not be written to disk. */
static int build_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	scoped(fd) int snapshot = open(ctx->snapshot_path, O_RDONLY | O_CLOEXEC);
	struct child child = { .pid = 0 };

	if (snapshot < 0)
		return err_errno(err, ERR_FILE, "%s", ctx->snapshot_path);
	int failed = start_program(member,
				   argv(ctx->etcdutl, "snapshot", "restore", "/dev/fd/0", "--name",
					member->name, "--data-dir", member->data_dir,
					"--initial-cluster", ctx->initial_cluster,
					"--initial-cluster-token", ctx->token,
					"--initial-advertise-peer-urls", member->peer_url),
				   snapshot, &child, err) ||
		     child_wait(&child, deadline, node->cancel_fd, err);
	child_stop(&child, 0);
	if (failed)
		return -1;
	if (child.status) {
		err_set(err, ERR_REMOTE, "%s: exit %d", ctx->etcdutl, child.status);
		return add_last_log_line(member, err);
	}
	return check_ids(play_node(ctx, node), err);
}

/* Errors are ignored: the whole scratch directory is removed later. */
static int drop_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	(void)deadline;
	(void)err;
	file_remove_tree(play_node(ctx, node)->member->data_dir);
	return 0;
}

/* Returns at once: wait-drill does the waiting. */
static int start_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const struct etcd_scratch scratch = { ctx->initial_cluster, ctx->token, ctx->db_size };
	const char *message[1 + ETCD_FLAGS_MAX] = { ctx->drill->etcd };
	scoped(arena) struct arena *arena = arena_new();

	(void)deadline;
	etcd_flags(arena, self->member, &scratch, message + 1);
	return start_program(self->member, message, -1, &self->drill.etcd, err);
}

/* No grace period: the last members would wait for their peers, and the data is discarded. */
static int stop_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	(void)deadline;
	(void)err;
	child_stop(&play_node(ctx, node)->drill.etcd, 0);
	return 0;
}

unsigned step_drill_local_busy_port(const unsigned ports[])
{
	const int yes = 1; /* as etcd does, so that a port in TIME_WAIT counts as free */

	for (; *ports; ports++) {
		scoped(fd) int fd = file_socket(AF_INET);
		const struct sockaddr_in address = { .sin_family = AF_INET,
						     .sin_port = htons((uint16_t)*ports),
						     .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes));
		if (bind(fd, (const struct sockaddr *)&address, sizeof(address)) &&
		    errno == EADDRINUSE)
			return *ports;
	}
	return 0;
}

bool step_drill_local_died(const struct play_ctx *ctx, struct err *err)
{
	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const struct play_node *one = &ctx->nodes[i];
		siginfo_t end = { .si_pid = 0 };
		/*
		 * WNOWAIT: the workers of all members look at each child, and stop-drill reaps it
		 */
		if (!one->drill.etcd.pid ||
		    waitid(P_PID, (id_t)one->drill.etcd.pid, &end, WEXITED | WNOHANG | WNOWAIT) ||
		    !end.si_pid)
			continue;
		err_set(err, ERR_ETCD, "%s: etcd has exited: %s %d", one->member->name,
			end.si_code == CLD_EXITED ? "exit" : "signal", end.si_status);
		add_last_log_line(one->member, err);
		return true;
	}
	return false;
}

#define SECONDS(n) ((uint64_t)(n)*1000)

static const struct step_type own_step_types[] = {
	{ "build-member", "drop-member", "restore the snapshot into the scratch directory",
	  STEP_CHANGES, SECONDS(1800), SECONDS(6 * 3600), .run = build_member },
	{ "drop-member", "build-member", "remove the restored member", STEP_CHANGES, SECONDS(60),
	  SECONDS(600), .run = drop_member },
	{ "start-drill", "stop-drill", "start a temporary etcd on the restored data", STEP_CHANGES,
	  SECONDS(60), SECONDS(600), .run = start_etcd },
	{ "stop-drill", "start-drill", "stop the temporary etcd", STEP_CHANGES, SECONDS(60),
	  SECONDS(600), .run = stop_etcd },
};

const struct step_type *step_drill_local(const char *name)
{
	/* These need a control-plane node.  Every other step also runs on the local machine. */
	static const char *const skipped[] = { "check-nodes",   "check-build",  "check-start",
					       "lock-nodes",    "put-snapshot", "start-drill-api",
					       "read-drill-api" };

	for (size_t i = 0; i < sizeof(own_step_types) / sizeof(own_step_types[0]); i++)
		if (strcmp(own_step_types[i].name, name) == 0)
			return &own_step_types[i];
	for (size_t i = 0; i < sizeof(skipped) / sizeof(skipped[0]); i++)
		if (strcmp(skipped[i], name) == 0)
			return NULL;
	return step_type_find(name);
}
