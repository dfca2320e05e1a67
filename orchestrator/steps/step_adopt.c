/*
 * step_adopt: makes the restored objects fit control planes that they do not know: their Nodes, and
 * the ConfigMaps that say where the API is.  Requests go to the node's own API server, as its
 * admin.conf.
 */
#include "base/json.h"
#include "base/log.h"
#include "base/mem.h"
#include "kube/kube_api.h"
#include "kube/readdress.h"
#include "kube/stored_object.h"
#include "service/manifests.h"
#include "steps/rebuild.h"
#include "steps/step.h"

enum { ASK_MS = 15 * 1000, POLL_MS = 300, PATCH_MAX = 2 * 1024 * 1024 };

#define ROLE "node-role.kubernetes.io/control-plane"
#define CONTROL_PLANES "/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fcontrol-plane"
#define SYSTEM "/api/v1/namespaces/kube-system"

/* One attempt. */
struct talk {
	struct arena *arena;
	struct node *node;
	const struct play_ctx *ctx;
	const struct tree *notes; /* of a rebuild; in a restore, play_node.joined_later */
	struct kube *api;
};

typedef int attempt_fn(const struct talk *t, struct err *err);

static const struct tree *get(const struct talk *t, const char *path, struct err *err)
{
	return kube_get(t->api, t->arena, path, deadline_in(ASK_MS), err);
}

/* patch NULL: deletes.  What does not exist needs no change. */
static int change(const struct talk *t, const char *path, const struct tree *patch, struct err *err)
{
	scoped(buf) struct buf body = BUF_INIT(PATCH_MAX);
	scoped(http_answer) struct http_answer answer = { 0 };

	if (node_check_guard(t->node, deadline_in(ASK_MS), err) ||
	    (patch && json_write(patch, true, &body, err)))
		return -1;
	const struct kube_request request = { .method = patch ? "PATCH" : "DELETE",
					      .type = patch ? "application/merge-patch+json" : NULL,
					      .body = body.data };
	if (kube_do(t->api, path, &request, deadline_in(ASK_MS), &answer, err))
		return -1;
	return answer.status == 404 ? 0 : kube_check_answer(t->api, path, &answer, err);
}

/* A new API server refuses for a moment, and kubelet writes the same Node: so it tries again. */
static int keep_trying_with(struct node *node, const struct play_ctx *ctx, const struct tree *notes,
			    attempt_fn *attempt, uint64_t deadline, struct err *err)
{
	scoped(kube) struct kube *api =
		kube_through_node(node, &play_node(ctx, node)->api, node->address, deadline, err);

	if (!api || kube_login_on_node(api, ADMIN_CONF, deadline, err))
		return -1;
	for (;;) {
		scoped(arena) struct arena *own = arena_new();
		*err = ERR_INIT;
		if (!attempt(&(struct talk){ own, node, ctx, notes, api }, err))
			return 0;
		if (err->code != ERR_KUBE)
			return -1;
		log_at(4, "%s: %s", node->name, err->text);
		if (now_ms() >= deadline) {
			err->code =
				ERR_REMOTE; /* KUBE would mean that the API server is not ready */
			return -1;
		}
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
}

static int keep_trying(struct node *node, const struct play_ctx *ctx, attempt_fn *attempt,
		       uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = rebuild_notes_read(node, ctx->run, arena, deadline, err);

	return notes ? keep_trying_with(node, ctx, notes, attempt, deadline, err) : -1;
}

static int update_config_map(const struct talk *t, const char *path, struct err *err)
{
	struct replacement moves[CLUSTER_MEMBERS_MAX];
	struct tree *patch = tree_map(t->arena), *data = tree_map(t->arena),
		    *meta = tree_map(t->arena), *notes = tree_map(t->arena);
	const struct tree *map = get(t, path, err);
	size_t count = 0;

	if (!map && err->cause != CAUSE_MISSING)
		return -1;
	*err = ERR_INIT;
	/* two addresses may have changed places: never twice */
	if (text_same(tree_text(tree_at(map, "metadata", "annotations", RUN_ANNOTATION, NULL)),
		      t->ctx->run))
		return 0;
	for (const struct tree *at = tree_first(t->notes, "old"); at && count < CLUSTER_MEMBERS_MAX;
	     at = at->next)
		if (tree_string(at, "now"))
			moves[count++] = (struct replacement){ tree_string(at, "address"),
							       tree_string(at, "now") };
	for (const struct tree *at = tree_first(map, "data"); at; at = at->next) {
		const char *now = at->text ? readdress(t->arena, at->text, moves, count) : NULL;
		if (at->key && !text_same(now, at->text))
			tree_set_string(t->arena, data, at->key, now);
	}
	tree_set_string(t->arena, notes, RUN_ANNOTATION, t->ctx->run);
	tree_set(t->arena, meta, "annotations", notes);
	tree_set(t->arena, patch, "metadata", meta);
	tree_set(t->arena, patch, "data", data);
	return data->first ? change(t, path, patch, err) : 0;
}

/*
 * cluster-info is signed again by itself.  kube-proxy reads its configuration only when it starts.
 */
static int update_server(const struct talk *t, struct err *err)
{
	if (update_config_map(t, SYSTEM "/configmaps/kubeadm-config", err))
		return -1;
	if (!tree_is_true(t->notes, "serverMoved"))
		return 0;
	if (update_config_map(t, "/api/v1/namespaces/kube-public/configmaps/cluster-info", err) ||
	    update_config_map(t, SYSTEM "/configmaps/kube-proxy", err))
		return -1;
	return change(t, SYSTEM "/pods?labelSelector=k8s-app%3Dkube-proxy", NULL, err);
}

/* The wait fails as an API server that is not ready, for which a resume gives the locks back. */
int step_publish_moves(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	if (step_wait_apiserver(node, ctx, deadline, err))
		return -1;
	return keep_trying_with(node, ctx, ctx->moves, update_server, deadline, err);
}

int step_update_server(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return keep_trying(node, ctx, update_server, deadline, err);
}

static const char *name_of(const struct tree *object)
{
	return tree_text(tree_at(object, "metadata", "name", NULL));
}

/* Whether a Node is that of an old host of the notes, and no new one has taken it over. */
static bool is_node_of(const struct talk *t, const struct tree *object, const struct tree *old)
{
	const char *name = name_of(object), *address = tree_string(old, "address");
	const struct tree *addresses = tree_at(object, "status", "addresses", NULL);
	bool same = name && (text_same(name, tree_string(old, "name")) ||
			     (address && tree_find(addresses, "address", address)));

	/* a member has the name of its Node, whatever --nodes calls the host in a resume */
	for (size_t i = 0; i < t->ctx->cluster->count; i++)
		same &= !text_same(name, t->ctx->cluster->members[i].name);
	return same;
}

static bool has_taint(const struct tree *list, const struct tree *taint)
{
	for (const struct tree *at = list->first; at; at = at->next)
		if (text_same(tree_string(at, "key"), tree_string(taint, "key")) &&
		    text_same(tree_string(at, "effect"), tree_string(taint, "effect")))
			return true;
	return false;
}

/* Those of two Nodes.  Kubernetes' own taints tell how the old host was doing. */
static struct tree *merge_taints(struct arena *arena, const struct tree *now,
				 const struct tree *old)
{
	struct tree *list = tree_list(arena);

	for (const struct tree *at = tree_first(tree_get(now, "spec"), "taints"); at; at = at->next)
		tree_set_shared(arena, list, NULL, at);
	for (const struct tree *at = tree_first(tree_get(old, "spec"), "taints"); at;
	     at = at->next) {
		const char *key = tree_string(at, "key");
		if (key && strncmp(key, "node.kubernetes.io/", 19) != 0 &&
		    strncmp(key, "node.cloudprovider.kubernetes.io/", 33) != 0 &&
		    !has_taint(list, at))
			tree_set_shared(arena, list, NULL, at);
	}
	return list;
}

/* What the new Node has already is about the new host, and stays. */
static struct tree *inheritance(struct arena *arena, const struct tree *now, const struct tree *old)
{
	struct tree *patch = tree_map(arena), *meta = tree_map(arena), *spec = tree_map(arena),
		    *labels = tree_map(arena), *annotations = tree_map(arena);
	const char *socket =
		tree_text(tree_at(old, "metadata", "annotations", KUBEADM_SOCKET, NULL));

	for (const struct tree *at = tree_first(tree_get(old, "metadata"), "labels"); at;
	     at = at->next)
		if (at->key && !tree_at(now, "metadata", "labels", at->key, NULL))
			tree_set_string(arena, labels, at->key, tree_text(at));
	if (socket) /* kubeadm before 1.34 does not upgrade a node without it */
		tree_set_string(arena, annotations, KUBEADM_SOCKET, socket);
	tree_set_string(arena, meta, "resourceVersion",
			tree_text(tree_at(now, "metadata", "resourceVersion", NULL)));
	tree_set(arena, meta, "labels", labels);
	tree_set(arena, meta, "annotations", annotations);
	tree_set(arena, spec, "taints", merge_taints(arena, now, old));
	tree_set(arena, patch, "metadata", meta);
	tree_set(arena, patch, "spec", spec);
	return patch;
}

/* As `kubeadm init phase mark-control-plane` leaves a Node: for one of which nothing is known. */
static const struct tree *usual_node(struct arena *arena, struct err *err)
{
	static const char usual[] =
		"{\"metadata\": {\"labels\": {\"" ROLE "\": \"\","
		" \"node.kubernetes.io/exclude-from-external-load-balancers\": \"\"}},"
		" \"spec\": {\"taints\": [{\"key\": \"" ROLE "\", \"effect\": \"NoSchedule\"}]}}";

	return json_parse(arena, usual, strlen(usual), PATCH_MAX, err);
}

static int adopt_node(const struct talk *t, struct err *err)
{
	const char *path = arena_printf(t->arena, "/api/v1/nodes/%s",
					play_node(t->ctx, t->node)->member->name);
	const struct tree *now = get(t, path, err), *all, *old;

	if (!now && err->cause == CAUSE_MISSING) {
		err_set(err, ERR_KUBE, "kubelet has not registered its Node");
		return err_hint(err, "see that %s leads here; on the node: journalctl -u kubelet",
				tree_string(t->notes, "server"));
	}
	if (!now || !(all = get(t, CONTROL_PLANES, err)))
		return -1;
	if (tree_at(now, "metadata", "labels", ROLE, NULL))
		return 0;
	for (old = tree_first(all, "items"); old; old = old->next)
		if (is_node_of(t, old, tree_get(t->notes, "replaces")))
			break;
	/* a further node takes after one that has kept its name */
	const char *like = tree_text(tree_at(t->notes, "replaces", "name", NULL));
	for (const struct tree *at = tree_first(all, "items"); at && !old; at = at->next)
		old = text_same(name_of(at), like) ? at : NULL;
	return change(t, path, inheritance(t->arena, now, old ? old : usual_node(t->arena, err)),
		      err);
}

/* A kubelet that has found no API waits longer and longer before it tries again. */
int step_adopt_node(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	if (node_run(node, argv("systemctl", "restart", "kubelet"), deadline, NULL, err))
		return -1;
	return keep_trying(node, ctx, adopt_node, deadline, err);
}

static int give_back_labels(const struct talk *t, struct err *err)
{
	const char *path = arena_printf(t->arena, "/api/v1/nodes/%s", name_of(t->notes));
	const struct tree *now = get(t, path, err), *old = t->notes;

	if (!now)
		return err->cause == CAUSE_MISSING
			       ? err_set(err, ERR_KUBE, "kubelet has not registered it")
			       : -1;
	if (tree_get(tree_get(old, "metadata"), "labels"))
		return change(t, path, inheritance(t->arena, now, old), err);
	/* nothing is known of it but its name; if it is marked, it has never been away */
	return tree_at(now, "metadata", "labels", ROLE, NULL)
		       ? 0
		       : change(t, path, inheritance(t->arena, now, usual_node(t->arena, err)),
				err);
}

/*
 * A kubelet registers its Node only when it starts, and as a worker.  The data is restored by now,
 * so a Node that does not come back must not keep the run from ending.
 */
int step_register_node(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const char *name = name_of(self->joined_later);

	if (!name || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789.-")])
		return 0;
	if (node_run(node, argv("systemctl", "restart", "kubelet"), deadline, NULL, err))
		return -1;
	if (!keep_trying_with(node, ctx, self->joined_later, give_back_labels, deadline, err))
		return 0;
	if (err_is_final(err) || err->code == ERR_SSH)
		return -1;
	err_set(&self->error, ERR_ALARM, "Node %s lacks its labels and taints: %s", name,
		err->text);
	err_hint(&self->error,
		 "when it is registered, run this on it: kubeadm init phase mark-control-plane "
		 "--node-name %s.  Its own labels and taints are in " RUNS "/%s/state.json there",
		 name, ctx->run);
	*err = ERR_INIT;
	return 0;
}

/* The old Nodes' pods would stay for a minute or two, and etcd's would mislead kubeadm and us. */
static int drop_old_nodes(const struct talk *t, struct err *err)
{
	const struct tree *all = get(t, CONTROL_PLANES, err);

	for (const struct tree *at = tree_first(all, "items"); at; at = at->next) {
		const struct tree *old = tree_first(t->notes, "old");
		while (old && !is_node_of(t, at, old))
			old = old->next;
		if (!old)
			continue;
		const char *pods = arena_printf(
			t->arena,
			SYSTEM "/pods?gracePeriodSeconds=0&fieldSelector=spec.nodeName%%3D%s",
			name_of(at));
		if (change(t, pods, NULL, err) ||
		    change(t, arena_printf(t->arena, "/api/v1/nodes/%s", name_of(at)), NULL, err))
			return -1;
	}
	return all ? 0 : -1;
}

int step_drop_old_nodes(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	/* a node that has failed still needs its labels, when the run is resumed */
	return play_any_left_out(ctx) ? 0 : keep_trying(node, ctx, drop_old_nodes, deadline, err);
}

/* Only an API server of this cluster has a certificate of its CA. */
static int ask_endpoint(const struct talk *t, struct err *err)
{
	const char *server = t->api->config.server = tree_string(t->notes, "server");
	scoped(http_answer) struct http_answer answer = { 0 };

	if (!kube_do(t->api, "/readyz", NULL, deadline_in(ASK_MS / 5), &answer, err))
		return 0;
	if (err_is_final(err))
		return -1;
	err->code = ERR_KUBE;
	return err_in(err, "%s does not lead to the new control planes", server);
}

/* If one of the other static pods has ended, it may be the one that provides the endpoint. */
static bool blame_pod(struct node *node, const struct play_ctx *ctx, struct err *error)
{
	scoped(arena) struct arena *arena = arena_new();
	struct service pod = play_controllers(node, ctx);
	const struct tree *notes =
		rebuild_notes_read(node, ctx->run, arena, deadline_in(ASK_MS), NO_ERR);

	for (const struct tree *at = tree_first(notes, "pods"); at; at = at->next) {
		const char *const name[] = { tree_string(at, "name"), NULL };
		struct service_end end;
		pod.programs = name;
		if (!name[0] || !service_last_end(&pod, NULL, deadline_in(ASK_MS), &end))
			continue;
		err_in(error, "the static pod %s has ended (%.200s)", name[0], end.line);
		service_hint_log(&pod,
				 ".  Correct its manifest in " MANIFESTS " now: the pods of "
				 "workers that do not report are evicted after five minutes",
				 error);
		return true;
	}
	return false;
}

/* The cluster is rebuilt: a name that still points elsewhere must not fail the run. */
int step_check_endpoint(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	if (!keep_trying(node, ctx, ask_endpoint, deadline, err))
		return 0;
	if (err_is_final(err))
		return -1;
	if (self->error.code) {
		log_at(0, "%s", err->text);
	} else {
		err_set(&self->error, ERR_ALARM, "%s", err->text);
		if (!blame_pod(node, ctx, &self->error))
			err_hint(&self->error, "point it to them now: the pods of workers that do "
					       "not report are evicted after five minutes");
	}
	*err = ERR_INIT;
	return 0;
}
