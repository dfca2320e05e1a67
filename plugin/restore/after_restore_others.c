/* The part of after_restore.h about keys that are not below our API servers' prefix. */
#include "plugin/restore/after_restore.h"

#include "base/log.h"
#include "cluster/discover.h"
#include "cluster/member_state.h"
#include "plugin/cli/output.h"

enum { ASK_MS = 15 * 1000 };

void after_restore_others_ask(struct after_restore *after, const struct discovery *d)
{
	const uint64_t deadline = deadline_in(ASK_MS);
	size_t order[CLUSTER_MEMBERS_MAX];

	for (size_t k = 0, count = cluster_running_members(d, order); k < count; k++) {
		const size_t i = order[k];
		struct err err = ERR_INIT;
		scoped(etcd_client) struct etcd_client *client = etcd_client_new(
			fleet_node(d->fleet, i), &d->cluster.members[i], deadline, &err);
		if (client && !other_prefixes_read(client, discover_key_prefix(d), deadline,
						   &after->others, &err))
			return;
		log_at(1, "%s: cannot look for other users of etcd: %s", d->hosts[i].node.name,
		       err.text);
	}
}

/*
 * The snapshot was read before our prefix was known.  It takes that of the oldest cluster for its
 * own, so ours may be among its others.  Returns whether it may have our keys.
 */
static bool add_snapshot(const struct after_restore *after, const char *own,
			 struct other_prefixes *all)
{
	const struct other_prefixes *before = &after->hazards.others;
	scoped(mem) char *ours = mem_printf("%s/", own),
			 *first = mem_printf("%s/", after->carried.prefix);
	bool has_ours = !after->carried.uid[0] || strcmp(first, ours) == 0;

	if (!has_ours)
		other_prefixes_add(all, own, first, strlen(first));
	for (size_t i = 0; i < before->count; i++) {
		const char *name = before->list[i];
		if (text_ends(name, "/") && strncmp(ours, name, strlen(name)) == 0)
			has_ours = true;
		else
			other_prefixes_add(all, own, name, strlen(name));
	}
	all->more |= before->more;
	return has_ours || before->more;
}

void after_restore_others_show(const struct after_restore *after, const struct discovery *d)
{
	const char *own = d->fleet ? discover_key_prefix(d) : after->carried.prefix, *names = NULL;
	scoped(arena) struct arena *arena = arena_new();
	struct other_prefixes all = after->others;

	if (after->read && !add_snapshot(after, own, &all))
		print_plan_line("WARNING",
				"the API servers will not see the snapshot's objects: those need "
				"--etcd-prefix=%s",
				after->carried.prefix);
	for (size_t i = 0; i < all.count; i++)
		names = arena_join_list(arena, names, ", ", all.list[i]);
	if (!names)
		return;
	print_plan_line("WARNING",
			"others use this etcd, and their keys go back in time, too: %s%s", names,
			all.more ? " and more" : "");
	print_plan_line("", "other clusters' API servers and other clients are not stopped: stop "
			    "them first, and start them afterwards");
}
