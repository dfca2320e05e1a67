/*
 * step_health: "as it was" is a claim about the cluster.  Before anything changes, a run writes
 * down what is well on each node, a fact a line.  An undo ends by waiting for the same facts.
 */
#include "base/clock.h"
#include "base/mem.h"
#include "etcd/etcd_api.h"
#include "service/probe.h"
#include "steps/paths.h"
#include "steps/step.h"

enum { ASK_MS = 3000, POLL_MS = 500, INFO_MAX = 1024 };

#define HEALTH_FILE "health"
#define API_READY "kube-apiserver was ready\n"

static int add_etcd_info(struct node *node, const struct member *member, struct buf *info,
			 struct err *err)
{
	const uint64_t soon = deadline_in(ASK_MS);
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(node, member, soon, err);
	struct etcd_status status;
	struct etcd_members members;

	if (!client || etcd_status(client, soon, &status, err) ||
	    etcd_members(client, soon, &members, err))
		return -1;
	buf_addf(info, "etcd answered as member %llx of cluster %llx\netcd listed %zu members\n%s",
		 (unsigned long long)status.member_id, (unsigned long long)status.cluster_id,
		 members.count, status.leader ? "etcd had a leader\n" : "");
	return 0;
}

/* What does not answer twice adds no fact; once may be chance.  -1: CANCELLED, TAKEN. */
static int read_info(struct node *node, const struct play_node *self, bool ask_api,
		     struct buf *info, struct err *err)
{
	struct err etcd = ERR_INIT, api = ERR_INIT;

	for (int left = self->member ? 2 : 0; left && !err_is_final(&etcd); left--)
		if (!add_etcd_info(node, self->member, info, &etcd))
			break;
	for (int left = ask_api ? 2 : 0; left && !err_is_final(&etcd) && !err_is_final(&api);
	     left--)
		if (!apiserver_ask_ready(node, self, deadline_in(ASK_MS), &api)) {
			buf_adds(info, API_READY);
			break;
		}
	if (!err_is_final(&etcd) && !err_is_final(&api))
		return 0;
	*err = err_is_final(&etcd) ? etcd : api;
	return -1;
}

int step_note_health(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	const struct play_node *self = play_node(ctx, node);
	scoped(mem) char *path = path_run(ctx, HEALTH_FILE);
	scoped(buf) struct buf info = BUF_INIT(INFO_MAX);
	bool noted;

	if (node_exists(node, path, deadline, &noted, err))
		return -1;
	if (noted)
		return 0;
	/* without a quorum no API server is ready, and it would take seconds to say so */
	if (read_info(node, self, self->has_api && !ctx->cluster_down, &info, err))
		return -1;
	return node_write(node, buf_str(&info), info.len, path, 0600, deadline, err);
}

/* The first line of `before` that `now` lacks, as a new string; NULL: none. */
static char *find_lost_fact(const char *before, const char *now)
{
	for (size_t len; *before; before += len + (before[len] == '\n')) {
		len = strcspn(before, "\n");
		if (!memmem(now, strlen(now), before, len))
			return mem_printf("%.*s", (int)len, before);
	}
	return NULL;
}

static void note_error(struct node *node, const struct play_ctx *ctx, const char *fact)
{
	struct play_node *self = play_node(ctx, node);
	const struct service lost = self->member && strncmp(fact, "etcd", 4) == 0
					    ? play_etcd(node, ctx)
					    : play_apiserver(node, ctx);
	struct service_end end = { .line = "" };
	const bool ended = service_last_end(&lost, NULL, deadline_in(ASK_MS), &end);

	err_set(&self->error, ERR_ALARM, "%s: before the run %s, but not now%s%s", node->name, fact,
		ended ? ": " : "", end.line);
	err_hint(&self->error, "kubectl etcd-backup status shows what is wrong");
}

/* A service that stays down does not fail this step: the locks must not block a repair. */
int step_compare_health(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(mem) char *path = path_run(ctx, HEALTH_FILE);
	scoped(buf) struct buf before = BUF_INIT(INFO_MAX);
	bool noted;

	if (play_any_left_out(ctx)) /* the undo has failed already, and etcd may have no quorum */
		return 0;
	if (node_exists(node, path, deadline, &noted, err) ||
	    (noted && node_read(node, path, deadline, &before, err)))
		return -1;
	while (before.len) {
		scoped(buf) struct buf now = BUF_INIT(INFO_MAX);
		const bool last = now_ms() >= deadline;
		if (read_info(node, self, strstr(buf_str(&before), API_READY) != NULL, &now, err))
			return -1;
		scoped(mem) char *lost = find_lost_fact(buf_str(&before), buf_str(&now));
		if (!lost)
			break;
		if (last && node_run(node, argv("true"), deadline_in(ASK_MS), NULL, err))
			return -1; /* it is the node that does not answer */
		if (last) {
			note_error(node, ctx, lost);
			break;
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	return 0;
}
