/* step_wait_apiserver: waits for an API server's /readyz, which needs an etcd with a leader. */
#include "base/log.h"
#include "kube/kube_api.h"
#include "service/probe.h"
#include "steps/step.h"

enum { ASK_MS = 3000, POLL_MS = 100 };

static int ask_ready(struct kube *client, uint64_t deadline, struct err *err)
{
	scoped(http_answer) struct http_answer answer = { 0 };

	if (kube_do(client, "/readyz", NULL, deadline_sooner(deadline, ASK_MS), &answer, err))
		return -1;
	if (answer.status != 200) {
		err_set(err, ERR_KUBE, "/readyz: HTTP %ld", answer.status);
		return err_because(err, CAUSE_BEHIND);
	}
	return 0;
}

int apiserver_ask_ready(struct node *node, const struct play_node *self, uint64_t deadline,
			struct err *err)
{
	scoped(kube) struct kube *client =
		kube_through_node(node, &self->api, node->address, deadline, err);

	return client ? ask_ready(client, deadline, err) : -1;
}

int step_wait_apiserver(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(kube) struct kube *client =
		kube_through_node(node, &self->api, node->address, deadline, err);
	const struct service api = play_apiserver(node, ctx);
	/* an API server that etcd refuses logs only that something has timed out */
	const char *more = ctx->snapshot_has_auth
				   ? "; etcd's auth is on: add the CN of its client certificate "
				     "as a user (etcdctl user add), then resume"
				   : "";
	uint64_t next_look = 0;

	if (!client)
		return -1;
	while (ask_ready(client, deadline, err)) {
		if (err_is_final(err))
			return -1;
		log_at(4, "%s: %s", node->name, err->text);
		if (service_gave_up(&api, ERR_KUBE, &next_look, err))
			return service_hint_log(&api, more, err);
		if (now_ms() >= deadline) {
			/* the node is reachable: ERR_KUBE tells play.c not to retry */
			if (!node_run(node, argv("true"), deadline_in(ASK_MS), NULL, NO_ERR))
				err->code = ERR_KUBE;
			err_in(err, "the API server is not ready");
			return service_hint_log(&api, more, err);
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	if (!self->api_ready_at)
		self->api_ready_at = now_ms();
	return 0;
}

int evaluate_wait_apiserver(const struct play_ctx *ctx, struct err *err)
{
	enum { ENDPOINT_MS = 30 * 1000 };

	/* the address may lead to the node that failed */
	if (play_any_left_out(ctx) || !ctx->endpoint_ready ||
	    !ctx->endpoint_ready(ctx->plan, deadline_in(ENDPOINT_MS), err))
		return 0;
	if (err->code == ERR_CANCELLED)
		return -1;
	/* the data is restored: a broken load balancer must not fail the run */
	struct err *error = &ctx->nodes[ctx->cluster->count - 1].error;
	err_set(error, ERR_ALARM,
		"every API server is ready, but the kubeconfig's address does not answer: %s",
		err->text);
	err_hint(error, "check the load balancer");
	*err = ERR_INIT;
	return 0;
}
