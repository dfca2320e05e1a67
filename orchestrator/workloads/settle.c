#include "workloads/settle.h"

#include "kube/kube_api.h"

enum { ASK_MS = 10 * 1000, NAMES_BYTES = 24 * 1024, ENTRY_BYTES = 12 };

bool workload_is_ready(const struct tree *workload)
{
	const struct tree *spec = tree_get(workload, "spec"),
			  *status = tree_get(workload, "status"),
			  *strategy = tree_get(spec, "updateStrategy");
	const bool is_daemon = text_same(tree_string(workload, "kind"), "DaemonSet");
	const uint64_t wanted = is_daemon ? tree_number(status, "desiredNumberScheduled")
					  : tree_number(spec, "replicas");
	const uint64_t updated =
		tree_number(status, is_daemon ? "updatedNumberScheduled" : "updatedReplicas");
	const uint64_t held_back =
		tree_is_true(spec, "paused") || text_same(tree_string(strategy, "type"), "OnDelete")
			? wanted
			: tree_number(tree_get(strategy, "rollingUpdate"), "partition");

	return workload && updated + held_back >= wanted &&
	       tree_number(status, "observedGeneration") >=
		       tree_number(tree_get(workload, "metadata"), "generation") &&
	       tree_number(status, is_daemon ? "numberReady" : "readyReplicas") >= wanted &&
	       tree_number(status, "replicas") <= wanted;
}

struct planning {
	struct arena *arena;
	struct tree *nodes, *workloads;
	size_t bytes;
};

/* The name becomes part of a URL. */
static void add_name(struct planning *p, struct tree *map, const char *name, bool value)
{
	if (p->bytes > NAMES_BYTES || !*name || tree_get(map, name) || strstr(name, "..") ||
	    name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-./")])
		return;
	p->bytes += strlen(name) + ENTRY_BYTES;
	if (p->bytes <= NAMES_BYTES)
		tree_set_bool(p->arena, map, name, value);
}

static void add_workload(struct planning *p, const struct object *o)
{
	if (!object_is_workload(o) || object_life(o, SIDE_RESULT) != OBJECT_ALIVE)
		return;
	scoped(arena) struct arena *arena = arena_new();
	const struct object_name name = object_name(o);
	const struct tree *then =
		stored_object_read(arena, o->values[SIDE_TARGET].data, o->values[SIDE_TARGET].len);
	add_name(p, p->workloads,
		 arena_printf(arena, "%s/%s/%s", bolt_strdup(arena, name.namespace_),
			      bolt_strdup(arena, name.resource), bolt_strdup(arena, name.name)),
		 !then || workload_is_ready(then));
}

struct tree *settle_plan(const struct objects *all, struct arena *arena)
{
	struct planning p = { arena, tree_map(arena), tree_map(arena), 0 };
	struct tree *plan = tree_map(arena);

	for (size_t i = 0; i < all->count; i++) {
		const struct object *o = all->list[i];
		const bool is_other = object_is_other(o, SIDE_RESULT);
		if (is_other || object_is_unreadable(o) || object_differs(o, SIDE_RESULT, "spec"))
			add_workload(&p, o);
		if (!is_other || !text_same(o->resource, "pods"))
			continue;
		for (enum object_side side = SIDE_PRESENT; side < SIDES; side++) {
			const struct object *owner = objects_owner(all, o, side);
			if (object_has_ended(o, side) ||
			    bolt_is(object_text(o, side, PATH_OWNER_KIND), "Node"))
				continue;
			add_name(&p, p.nodes,
				 bolt_strdup(all->arena, object_text(o, side, "spec.nodeName")),
				 true);
			add_workload(&p, object_is_workload(owner)
						 ? owner
						 : objects_owner(all, owner, side));
		}
	}
	tree_set(arena, plan, "nodes", p.nodes);
	tree_set(arena, plan, "workloads", p.workloads);
	tree_set_bool(arena, plan, "truncated", p.bytes > NAMES_BYTES);
	return p.bytes ? plan : NULL;
}

static bool is_ready(const struct tree *object)
{
	const struct tree *conditions = tree_at(object, "status", "conditions", NULL);

	return text_same(tree_string(tree_find(conditions, "type", "Ready"), "status"), "True");
}

static bool is_mirror(const struct tree *pod)
{
	return tree_at(pod, "metadata", "annotations", "kubernetes.io/config.mirror", NULL);
}

static bool has_pod(const struct tree *list, const struct tree *pod)
{
	for (const struct tree *at = tree_first(list, "items"); at; at = at->next)
		if (text_same(stored_object_uid(at), stored_object_uid(pod)))
			return true;
	return false;
}

bool kubelet_has_caught_up(const char *node, const struct tree *recorded,
			   const struct tree *running)
{
	scoped(mem) char *static_suffix = mem_printf("-%s", node);

	for (const struct tree *at = tree_first(recorded, "items"); at; at = at->next)
		if (is_ready(at) && !is_mirror(at) && !has_pod(running, at))
			return false;
	for (const struct tree *at = tree_first(running, "items"); at; at = at->next) {
		const char *name = stored_object_meta(at, "name");
		if (name && !text_ends(name, static_suffix) && !has_pod(recorded, at))
			return false;
	}
	return true;
}

struct looking {
	struct kube *kube;
	uint64_t deadline;
	struct arena *arena;
	struct err err;
};

static const struct tree *get(struct looking *l, const char *before, const char *name,
			      const char *after)
{
	return kube_get(l->kube, l->arena, arena_printf(l->arena, "%s%s%s", before, name, after),
			deadline_sooner(l->deadline, ASK_MS), &l->err);
}

/* A Node that is gone or not Ready gets no requests, and its workloads show what they lack. */
static bool has_settled(struct looking *l, const char *name)
{
	const struct tree *node = get(l, "/api/v1/nodes/", name, "");

	if (!is_ready(node))
		return node || l->err.cause == CAUSE_MISSING;
	const struct tree *running = get(l, "/api/v1/nodes/", name, "/proxy/runningpods/");
	/* without its debugging handlers, kubelet still tells what it means to run */
	if (!running) {
		l->err = ERR_INIT;
		running = get(l, "/api/v1/nodes/", name, "/proxy/pods");
	}
	const struct tree *recorded =
		running ? get(l, "/api/v1/pods?fieldSelector=spec.nodeName%3D", name, "") : NULL;
	return recorded && kubelet_has_caught_up(name, recorded, running);
}

struct settling settle_look(struct kube *kube, const struct tree *plan, uint64_t deadline,
			    struct arena *arena)
{
	struct settling out = { tree_list(arena), tree_list(arena), true };

	for (int is_node = 1; is_node >= 0; is_node--)
		for (const struct tree *at = tree_first(plan, is_node ? "nodes" : "workloads"); at;
		     at = at->next) {
			scoped(arena) struct arena *answers = arena_new();
			struct looking l = { kube, deadline, answers, ERR_INIT };
			if (is_node ? has_settled(&l, at->key)
				    : workload_is_ready(
					      get(&l, "/apis/apps/v1/namespaces/", at->key, "")))
				continue;
			const bool is_awaited = text_same(at->text, "true");
			const char *why = l.err.code ? l.err.text
					  : is_awaited
						  ? NULL
						  : "its rollout was not complete then, either";
			out.is_over &= !is_awaited || (!is_node && l.err.cause == CAUSE_MISSING);
			tree_add(is_node ? out.nodes : out.workloads,
				 tree_new_string(arena,
						 why ? arena_printf(answers, "%s: %s", at->key, why)
						     : at->key));
		}
	return out;
}
