#include "e2e/programs/etcd/found.h"

#include "cluster/discover.h"
#include "e2e/programs/etcd/tcp_node.h"

#include <stdio.h>

struct found_lab found_lab;

static void ask(struct discovery *d, size_t i)
{
	scoped(etcd_client) struct etcd_client *client =
		lab_client(found_lab.lab, found_lab.members[i]);
	struct host *found = &d->hosts[i];
	struct etcd_status s;
	struct err err = ERR_INIT;

	if (etcd_status(client, deadline_in(found_lab.one_hangs ? 2000 : CALL_MS), &s, &err))
		return;
	found->answers = true;
	found->status = s;
	found->cluster_id = s.cluster_id;
	found->role = s.learner ? "learner" : s.leader == s.member_id ? "leader" : "follower";
	snprintf(found->reported_problem, sizeof(found->reported_problem), "%.120s", s.errors);
	d->cluster.id = s.cluster_id;
	d->cluster.ca_fingerprint = arena_strdup(d->arena, etcd_client_ca_fingerprint(client));
	d->cluster.members[i].version = arena_strdup(d->arena, s.version);
}

/* The linker puts these in place of the plugin's own: see run. */
int __wrap_discover(const struct discover_settings *settings, const struct metadata *inventory,
		    struct discovery *d, struct err *err);
void __wrap_discovery_release(struct discovery *d);

int __wrap_discover(const struct discover_settings *settings, const struct metadata *inventory,
		    struct discovery *d, struct err *err)
{
	(void)settings;
	(void)inventory;
	(void)err;
	*d = (struct discovery){ .arena = arena_new(), .cluster.name = "lab" };
	for (size_t i = 0; i < found_lab.count; i++) {
		const struct etcd *etcd = found_lab.members[i];
		d->cluster.members[i] = etcd->member;
		d->cluster.members[i].node = etcd->name;
		d->cluster.members[i].address = "127.0.0.1";
		d->hosts[i].read = true;
		d->hosts[i].arena = arena_new();
		ask(d, i);
		d->hosts[i].node = tcp_node_new();
		d->hosts[i].node.name = etcd->name;
		tcp_node_slow(&d->hosts[i].node, found_lab.slow_us);
	}
	d->cluster.count = found_lab.count;
	d->node_count = found_lab.count;
	discover_open_fleet(d, found_lab.count);
	return 0;
}

void __wrap_discovery_release(struct discovery *d)
{
	if (!d->arena)
		return;
	fleet_free(d->fleet);
	for (size_t i = 0; i < d->node_count; i++) {
		tcp_node_free(&d->hosts[i].node);
		arena_free(d->hosts[i].arena);
	}
	arena_free(d->arena);
	d->arena = NULL;
}
