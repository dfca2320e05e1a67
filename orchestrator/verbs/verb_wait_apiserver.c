/* verb_wait_apiserver: waits for an API server's /readyz, which needs an etcd with a leader. */
#include "base/log.h"
#include "base/mem.h"
#include "etcd/apiserver.h"
#include "verbs/probe.h"
#include "verbs/run_state.h"
#include "verbs/verb.h"

#include <string.h>

/* UNDO_MS: an undo waits no longer, see apiserver_wait_ready_again. */
enum { ASK_MS = 3000, UNDO_MS = 60 * 1000, POLL_MS = 100 };

#define MARK_READY "ready-kube-apiserver"

static struct apiserver_client *new_client(struct node *node, const struct play_ctx *ctx,
					   uint64_t deadline, struct err *err)
{
	const struct play_node *self = play_node(ctx, node);

	return apiserver_client_new(node, &self->api, self->member->address, deadline, err);
}

static int ask_ready(struct apiserver_client *client, uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };

	if (apiserver_get(client, "/readyz", deadline_sooner(deadline, ASK_MS), &answer, err))
		return -1;
	if (answer.status != 200)
		return err_set(err, ERR_KUBE, "/readyz: HTTP %ld", answer.status);
	return 0;
}

static bool any_left_out(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (ctx->nodes[i].left_out)
			return true;
	return false;
}

static int wait_ready(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	scoped(apiserver_client) struct apiserver_client *client =
		new_client(node, ctx, deadline, err);

	if (!client)
		return -1;
	while (ask_ready(client, deadline, err)) {
		if (err_is_final(err))
			return -1;
		log_at(4, "%s: %s", node->name, err->text);
		if (now_ms() >= deadline) {
			struct err silent = ERR_INIT;
			/* the node is reachable: ERR_KUBE tells play.c not to retry */
			if (!node_run(node, argv("true"), deadline_in(ASK_MS), NULL, &silent))
				err->code = ERR_KUBE;
			err_in(err, "the API server is not ready");
			return err_hint(err,
					"on the node: crictl ps -a, "
					"/var/log/pods/kube-system_kube-apiserver-*%s",
					ctx->snapshot_has_auth
						? "; etcd's auth is on: add the CN of its "
						  "client certificate as a user "
						  "(etcdctl user add), then resume"
						: "");
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	return 0;
}

int verb_wait_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	if (wait_ready(node, ctx, deadline, err))
		return -1;
	if (!self->api_ready_at)
		self->api_ready_at = now_ms();
	return 0;
}

int apiserver_note_ready(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	const uint64_t soon = deadline_sooner(deadline, ASK_MS);

	for (int attempt = 0; attempt < 2; attempt++) { /* one failure may be chance */
		struct err not_ready = ERR_INIT;
		scoped(apiserver_client) struct apiserver_client *client =
			new_client(node, ctx, soon, &not_ready);
		if (client && !ask_ready(client, soon, &not_ready)) {
			play_node(ctx, node)->api_was_ready = true;
			return run_state_mark(node, ctx, MARK_READY, deadline, err);
		}
		if (err_is_final(&not_ready)) {
			*err = not_ready;
			return -1;
		}
	}
	return 0;
}

int apiserver_wait_ready_again(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			       struct err *err)
{
	bool was_ready = play_node(ctx, node)->api_was_ready;

	/* without a node that failed in the undo, etcd may have no quorum */
	if (ctx->quorum_lost || any_left_out(ctx))
		return 0;
	if (!was_ready && run_state_marked(node, ctx, MARK_READY, deadline, &was_ready, err))
		return -1;
	if (!was_ready || !wait_ready(node, ctx, deadline_sooner(deadline, UNDO_MS), err))
		return 0;
	if (err_is_final(err))
		return -1;
	log_at(0,
	       "%s: the manifests are back, but the API server was ready before and is not ready "
	       "now: %s",
	       node->name, err->text);
	*err = ERR_INIT;
	return 0;
}

int judge_wait_apiserver(const struct play_ctx *ctx, struct err *err)
{
	enum { ENDPOINT_MS = 30 * 1000 };

	/* the address may lead to the node that failed */
	if (any_left_out(ctx) || !ctx->endpoint_ready ||
	    !ctx->endpoint_ready(ctx->endpoint_arg, deadline_in(ENDPOINT_MS), err))
		return 0;
	if (err->code == ERR_CANCELLED)
		return -1;
	/* the data is restored: a broken load balancer must not fail the run */
	log_at(0,
	       "every API server is ready, but the kubeconfig's address does not answer: %s; check "
	       "the load balancer",
	       err->text);
	*err = ERR_INIT;
	return 0;
}
