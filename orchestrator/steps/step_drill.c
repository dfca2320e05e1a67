/*
 * step_drill: starts a temporary etcd on the staged data of every node, tests the cluster that they
 * form, and stops it.  Only the binary is taken from the real etcd.
 */
#include "base/mem.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_flags.h"
#include "steps/drill.h"
#include "steps/paths.h"

#include <fcntl.h>
#include <sys/stat.h>

#define KEY "/etcd-backup/drill/"

static const uint64_t MIB = 1024 * 1024;

static bool runs_api(const struct node *node, const struct play_ctx *ctx)
{
	return ctx->drill->api && node->index == play_first(ctx, ROLE_APISERVER);
}

/* Members on the local machine have two ports each. */
static unsigned first_port(const struct node *node, const struct play_ctx *ctx)
{
	return ctx->drill->port + (ctx->drill->local ? 2 * (unsigned)node->index : 0);
}

static int check_memory(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	uint64_t has, need = play_node(ctx, node)->member ? scratch_etcd_memory(ctx->db_size) : 0;

	if (runs_api(node, ctx))
		need += drill_program(ctx, true).memory_max / 2;
	if (s->driver->free_memory(s, deadline, &has, err))
		return -1;
	if (has >= need)
		return 0;
	err_set(err, ERR_REMOTE, "%llu MiB of memory are available, but a drill needs %llu MiB",
		(unsigned long long)(has / MIB), (unsigned long long)(need / MIB));
	return err_hint(
		err, "retry when the node is less busy, or run drill --local on another machine");
}

static int check_ports(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	const unsigned base = first_port(node, ctx);
	const unsigned ports[] = { base + DRILL_CLIENTS, base + DRILL_PEERS,
				   runs_api(node, ctx) ? base + DRILL_API : 0, 0 };
	unsigned port;

	if (s->driver->find_port(s, ports, deadline, &port, err))
		return -1;
	if (!port)
		return 0;
	err_set(err, ERR_REMOTE, "port %u is already in use", port);
	return err_hint(err, "stop the process that uses it (another drill?), or choose other "
			     "ports with --port-base N");
}

/* The live etcd keeps writing to these disks, so a drill needs a margin on top of check-nodes. */
static int check_disk_margin(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	/* today's etcd and etcdutl are 40 MiB together, and kube-apiserver up to 130 */
	const uint64_t need = (runs_api(node, ctx) ? 64 + 192 : 64) * MIB;
	struct scratch *s = drill_scratch(node, ctx);

	if (!s->driver->check_disk(s, need, deadline, err) &&
	    /* the programs usually land on the same file system as the data */
	    (!self->member || !probe_margin(node, self->member->data_dir, self->free_bytes,
					    self->need_bytes + need, deadline, err)))
		return 0;
	return ctx->drill->alone && err->cause == CAUSE_NO_SPACE
		       ? err_hint(err,
				  "free up space there, or choose another node with --node NAME")
		       : -1;
}

/* With an alarm etcd refuses to write, or to read.  A restore clears it; a drill does not. */
static int check_alarms(const struct play_ctx *ctx, struct err *err)
{
	const unsigned alarms = ctx->drill->alone ? 0 : ctx->snapshot_alarms;

	if (!alarms)
		return 0;
	err_set(err, ERR_UNSAFE, "the snapshot contains active alarms:%s%s%s",
		alarms & ETCD_ALARM_NOSPACE ? " NOSPACE" : "",
		alarms & ETCD_ALARM_CORRUPT ? " CORRUPT" : "",
		alarms & ETCD_ALARM_OTHER ? " an unknown alarm" : "");
	return err_hint(err, "disarm the alarm in the cluster, and take another snapshot");
}

int step_check_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	if (check_alarms(ctx, err))
		return -1;
	/* a local drill has already checked space and memory, for all members together */
	if (!ctx->drill->local &&
	    (check_disk_margin(node, ctx, deadline, err) || check_memory(node, ctx, deadline, err)))
		return -1;
	return check_ports(node, ctx, deadline, err);
}

/* Copies the binary of --upload-etcd, or else of the running etcd, into the run's directory. */
static int fetch_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	struct stat st;

	if (ctx->drill->etcd) {
		scoped(fd) int fd = open(ctx->drill->etcd, O_RDONLY | O_CLOEXEC);
		if (fd < 0 || fstat(fd, &st))
			return err_errno(err, ERR_FILE, "%s", ctx->drill->etcd);
		return s->driver->put(s, fd, (uint64_t)st.st_size, DRILL_ETCD, 0700, deadline, err);
	}
	if (!own_program_fetch(node, ctx, "etcd", DRILL_ETCD, deadline, err))
		return 0;
	return err->code == ERR_REMOTE ? err_hint(err, "pass --upload-etcd FILE; it must match the "
						       "cluster's etcd version")
				       : -1;
}

/* The program may need libraries that only its image has. */
static int try_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	if (!scratch_version(drill_scratch(node, ctx), DRILL_ETCD, "--version", deadline,
			     play_node(ctx, node)->drill.version, err))
		return 0;
	if (err->code != ERR_REMOTE)
		return -1;
	err_in(err, "the etcd binary does not run outside its container");
	return err_hint(
		err,
		"pass a statically linked etcd of the cluster's version with --upload-etcd FILE");
}

static int start_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *data = path_new_data(ctx, self->member->data_dir, NULL);
	scoped(mem) char *wal =
		self->member->wal_dir ? path_new_data(ctx, self->member->wal_dir, NULL) : NULL;
	const struct etcd_scratch scratch = { ctx->initial_cluster, ctx->token, ctx->db_size };
	const char *flags[ETCD_FLAGS_MAX];
	struct member staged = *self->member;
	struct scratch *s = drill_scratch(node, ctx);
	struct scratch_program etcd = drill_program(ctx, false);

	etcd.args = flags;
	staged.data_dir = data;
	staged.wal_dir = wal;
	etcd_flags(arena, &staged, &scratch, flags);
	return s->driver->start(s, &etcd, deadline, err);
}

/* If the drill's etcd has exited, replaces err with the reason.  Returns -1. */
static int explain_failure(struct node *node, const struct play_ctx *ctx, struct err *err)
{
	drill_why_ended(node, ctx, false, err);
	return -1;
}

int step_start_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct scratch *s = drill_scratch(node, ctx);
	const struct scratch_program etcd = drill_program(ctx, false);
	bool running;

	if (s->driver->is_running(s, &etcd, deadline, &running, err))
		return -1;
	if (!running && !ctx->drill->local &&
	    (fetch_etcd(node, ctx, deadline, err) || try_etcd(node, ctx, deadline, err)))
		return -1;
	uint64_t began = now_ms(); /* after the copy, which a restore does not make */
	if (!running && start_etcd(node, ctx, deadline, err))
		return -1;
	if (scratch_wait_port(s, &etcd, first_port(node, ctx) + DRILL_CLIENTS, deadline, err)) {
		if (err->code == ERR_TIMEOUT && !ctx->drill->local)
			err_hint(err,
				 "the nodes must reach each other on port %u: check the firewall",
				 ctx->drill->port + DRILL_PEERS);
		return explain_failure(node, ctx, err);
	}
	self->drill.started_ms = now_ms() - began;
	return 0;
}

int step_wait_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	return wait_member(node, ctx, member_has_snapshot, NULL, deadline, err);
}

int step_stop_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	struct scratch *s = drill_scratch(node, ctx);
	const struct scratch_program etcd = drill_program(ctx, false);

	return s->driver->stop(s, &etcd, deadline, err);
}

static int compare_with_snapshot(const struct play_node *self, const struct play_ctx *ctx,
				 struct err *err)
{
	if (self->hash != ctx->drill->hash)
		return err_set(err, ERR_UNSAFE,
			       "the member's data differs from the snapshot (HashKV %08x and %08x)",
			       self->hash, ctx->drill->hash);
	/* the revision may be higher: leases expire, which deletes their keys */
	if (self->drill.revision < ctx->snapshot_revision)
		return err_set(err, ERR_UNSAFE,
			       "the member is at revision %llu, but the snapshot is at %llu",
			       (unsigned long long)self->drill.revision,
			       (unsigned long long)ctx->snapshot_revision);
	return 0;
}

/* wait-drill has seen that ids, voters and alarms are right, and HashKV the same on all. */
int step_prove_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);
	struct etcd_status status;

	if (self->hash_refused) {
		err_set(err, ERR_UNSAFE,
			"cannot verify the data: etcd's auth is on in the snapshot, and the "
			"member's certificate is not allowed to call HashKV");
		return err_hint(err, "use drill --local, which connects as etcd's root user");
	}
	if (!client || etcd_status(client, deadline, &status, err) ||
	    etcd_linearizable_revision(client, deadline, &self->drill.revision, err))
		return explain_failure(node, ctx, err);
	self->drill.leader = status.leader;
	self->drill.snapshot_at_fault = compare_with_snapshot(self, ctx, err) != 0;
	return self->drill.snapshot_at_fault ? -1 : 0;
}

int evaluate_prove_drill(const struct play_ctx *ctx, struct err *err)
{
	for (size_t i = 1; i < ctx->cluster->count; i++)
		if (ctx->nodes[i].drill.leader != ctx->nodes[0].drill.leader)
			return err_set(err, ERR_ETCD, "%s and %s follow different leaders",
				       ctx->cluster->members[0].name,
				       ctx->cluster->members[i].name);
	return 0;
}

int step_write_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(mem) char *key = mem_printf(KEY "%s", self->member->name);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);

	if (!client || node_check_guard(node, deadline, err) ||
	    etcd_put(client, key, ctx->token, deadline, &self->drill.written, err))
		return explain_failure(node, ctx, err);
	return 0;
}

int step_read_drill(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);
	uint64_t seen;

	if (!client || etcd_linearizable_revision(client, deadline, &seen, err))
		return explain_failure(node, ctx, err);
	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const char *name = ctx->cluster->members[i].name;
		scoped(mem) char *key = mem_printf(KEY "%s", name);
		scoped(buf) struct buf value = BUF_INIT(TOKEN_SIZE);
		bool found = false;
		if (etcd_get_value(client, key, deadline, &value, &found, err))
			return explain_failure(node, ctx, err);
		if (!found || strcmp(buf_str(&value), ctx->token) != 0 ||
		    ctx->nodes[i].drill.written <= ctx->snapshot_revision ||
		    ctx->nodes[i].drill.written > seen)
			return err_set(err, ERR_UNSAFE,
				       "the member lacks the test key that was written through %s",
				       name);
	}
	return 0;
}
