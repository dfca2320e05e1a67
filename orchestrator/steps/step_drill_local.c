/* step_drill_local: how `drill --local` differs.  Each member has the local machine for a node. */
#include "steps/paths.h"
#include "wal/record.h"

#include <fcntl.h>

enum { WAL_HEAD = 4096, HOUR_MS = 3600 * 1000 };

/* etcdutl reads from a descriptor, so that a decrypted snapshot need not be written to disk. */
static int build_member(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	struct scratch *s = drill_scratch(node, ctx);
	scoped(mem) char *data = path_new_data(ctx, member->name, NULL);
	/* after a restore the first WAL file always has sequence number 0 and index 0 */
	scoped(mem) char *wal = mem_printf("%s/member/wal/%016x-%016x.wal", data, 0, 0);
	scoped(fd) int snapshot = open(ctx->snapshot_path, O_RDONLY | O_CLOEXEC);
	scoped(buf) struct buf head = BUF_INIT(WAL_HEAD);
	const struct scratch_program etcdutl = {
		.file = SCRATCH_ETCDUTL,
		.title = "etcdutl",
		.args = argv("snapshot", "restore", "/dev/fd/0", "--name", member->name,
			     "--data-dir", data, "--initial-cluster", ctx->initial_cluster,
			     "--initial-cluster-token", ctx->token, "--initial-advertise-peer-urls",
			     member->peer_url),
		.memory_max = 2 * scratch_etcd_memory(ctx->db_size),
		.input_fd = snapshot,
	};
	uint64_t id, cluster;

	if (snapshot < 0)
		return err_errno(err, ERR_FILE, "%s", ctx->snapshot_path);
	if (scratch_run(s, &etcdutl, deadline, err) ||
	    s->driver->head(s, wal, deadline, &head, err))
		return -1;
	if (wal_read_ids(buf_str(&head), head.len, &id, &cluster, err))
		return err_in(err, "%s", wal);
	return probe_compare_ids(play_node(ctx, node), wal, id, cluster, err);
}

const struct step_type *drill_local_step(const struct step_type *type)
{
	static const struct step_type build = { "build-member",
						NULL,
						"restoring the snapshot into the scratch directory",
						STEP_CHANGES,
						HOUR_MS / 2,
						6 * HOUR_MS,
						.run = build_member };

	if (text_same(type->name, build.name))
		return &build;
	/* the scratch directory is removed as a whole; the others need a control-plane node */
	return text_among(type->name, " drop-member check-nodes check-build check-start lock-nodes "
				      "put-snapshot start-drill-api read-drill-api ")
		       ? NULL
		       : type;
}
