/* The part of after_restore.h about control planes that joined after the snapshot. */
#include "cluster/member_state.h"
#include "etcd/etcd_names.h"
#include "kube/stored_object.h"
#include "plugin/cli/output.h"
#include "plugin/restore/plan.h"

enum { ASK_MS = 15 * 1000 };

const char *after_restore_joined_name(const struct after_restore *after, struct host_ref host)
{
	const struct name_set *known = &after->carried.nodes;
	/* kubeadm gives a member the name of its Node, whatever --nodes calls the host */
	const char *member = host.member && host.member->image ? host.member->name : NULL;

	if (!known->count || known->incomplete || name_set_has(known, host.name) ||
	    (member && name_set_has(known, member)))
		return NULL;
	return name_set_has(&after->new_nodes, host.name) ? host.name : member;
}

/* From the first member that has it; it needs no quorum.  NULL: none has, or it is encrypted. */
static const struct tree *read_node(const struct discovery *d, const char *name,
				    struct arena *arena)
{
	const char *key =
		arena_printf(arena, "%s" KUBE_NODES_BELOW "%s", discover_key_prefix(d), name);
	size_t order[CLUSTER_MEMBERS_MAX];

	for (size_t k = 0, count = cluster_running_members(d, order); k < count; k++) {
		const size_t i = order[k];
		scoped(buf) struct buf value = BUF_INIT(KUBE_STORED_MAX);
		bool found = false;
		if (member_state(&d->hosts[i]) == MEMBER_EMPTIED)
			continue;
		scoped(etcd_client) struct etcd_client *client =
			etcd_client_new(fleet_node(d->fleet, i), &d->cluster.members[i],
					deadline_in(ASK_MS), NO_ERR);
		if (client &&
		    !etcd_get_value(client, key, deadline_in(ASK_MS), &value, &found, NO_ERR) &&
		    found)
			return stored_object_read(arena, value.data, value.len);
	}
	return NULL;
}

const struct tree *after_restore_joined_node(const char *name, const struct tree *live,
					     struct arena *arena)
{
	const char *socket =
		tree_text(tree_at(live, "metadata", "annotations", KUBEADM_SOCKET, NULL));
	struct tree *node = tree_map(arena), *meta = tree_map(arena), *spec = tree_map(arena),
		    *annotations = tree_map(arena);

	tree_set_string(arena, meta, "name", name);
	tree_set_shared(arena, meta, "labels", tree_at(live, "metadata", "labels", NULL));
	tree_set_string(arena, annotations, KUBEADM_SOCKET, socket);
	tree_set(arena, meta, "annotations", annotations);
	tree_set_shared(arena, spec, "taints", tree_at(live, "spec", "taints", NULL));
	tree_set(arena, node, "metadata", meta);
	tree_set(arena, node, "spec", spec);
	return node;
}

void after_restore_joined_ask(struct plan *plan, const struct discovery *d)
{
	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const char *name = d->hosts[i].has_api
					   ? after_restore_joined_name(&plan->after,
								       cluster_host(&d->cluster, i))
					   : NULL;
		if (!name)
			continue;
		plan->nodes[i].joined_later = after_restore_joined_node(
			name, read_node(d, name, plan->arena), plan->arena);
		name_set_remove(&plan->after.new_nodes, name, strlen(name));
	}
}

void after_restore_joined_show(const struct plan *plan)
{
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		const struct tree *meta = tree_get(plan->nodes[i].joined_later, "metadata");
		if (meta)
			print_plan_line(
				"joined",
				"control plane %s is not in the snapshot: it is registered "
				"again, with %s",
				tree_string(meta, "name"),
				tree_get(meta, "labels")
					? "its labels and taints"
					: "kubeadm's labels and taint (no member tells its own)");
	}
}
