/*
 * fake_peers: the two members that the world's one node joins.  Linked in place of membership.c.
 * What they list is in the node's fake_machine, so that it outlives a process that is killed.
 */
#include "base/mem.h"
#include "base/yaml.h"
#include "etcd/membership.h"
#include "fake_data.h"
#include "fake_files.h"
#include "fake_node.h"

#include <stdio.h>

enum { PEERS = 2 }; /* their ids are 1 and 2 */

static void broken(struct fake_node *fake, const char *what)
{
	snprintf(fake->machine->broken, sizeof(fake->machine->broken), "%s", what);
}

void fake_peers_make(struct fake_world *world)
{
	struct arena *arena = world->cluster.arena;
	const char *text = arena_printf(
		arena,
		"{clusterID: '%llx', old: ['%x'], withAPI: true,"
		" peers: [{name: a, url: '" FAKE_PEER "1'}, {name: b, url: '" FAKE_PEER "2'}]}",
		(unsigned long long)cluster_id(&world->cluster, FAKE_TOKEN), FAKE_OLD_MEMBER);
	struct err err = ERR_INIT;

	world->join = yaml_parse(arena, text, strlen(text), 4096, &err);
}

/*
 * A request is a command, too: it makes the fake kubelet tick, and gives a fault a place to strike.
 */
int fake_peers_ask(struct node *node, uint64_t deadline, struct err *err)
{
	return node_run(node, argv("true"), deadline, NULL, err);
}

struct etcd_status fake_peers_status(const struct fake_node *fake, const char *url)
{
	return (struct etcd_status){
		.cluster_id = cluster_id(&fake->world->cluster, FAKE_TOKEN),
		.member_id = (uint64_t)(url[strlen(FAKE_PEER)] - '0'),
		.leader = !fake->peers_leaderless,
		.revision = 1007,
		.raft_applied = 20,
		.error_flags = fake->machine->disarmed_old ? 0 : ETCD_CORRUPT_ELSEWHERE,
	};
}

void fake_peers_start_empty(struct fake_node *fake)
{
	const struct member *m = fake->member;
	scoped(mem) char *db = mem_printf("%s%s/member/snap/db", fake->root, m->data_dir);
	scoped(mem) char *manifest = mem_printf("%s" MANIFESTS "/etcd.yaml", fake->root);
	scoped(buf) struct buf text = BUF_INIT(4096);

	if (fake_exists(db))
		return;
	fake_read(manifest, &text);
	if (tree_is_true(fake->world->join, "mayBeEmpty") && !fake->machine->joined &&
	    strstr(buf_str(&text), "--initial-cluster-state=existing"))
		return; /* it finds no cluster that lists it */
	if (m->unit ? !fake->machine->unit_joins
		    : !strstr(buf_str(&text), "=peer1=https://10.0.1.1:2380,peer2=") ||
			      !strstr(buf_str(&text), "--initial-cluster-state=existing"))
		broken(fake, "etcd founds a cluster of its own");
	else if (fake->machine->joined != FAKE_LEARNER)
		broken(fake, "etcd starts without data, and is no learner");
	fake_data_write(fake->root, m->data_dir, NULL, FAKE_TOKEN, fake->world->initial, m->name,
			false);
}

const char *fake_peers_wrong(const struct fake_world *world, bool done)
{
	const struct fake_machine *machine = &world->machines[0];

	if (!done)
		return machine->joined ? "the new member is still listed" : NULL;
	if (!machine->old_removed || !machine->disarmed_old)
		return "the old member, or its alarm, is still there";
	return machine->joined == FAKE_VOTER ? NULL : "the new member does not vote";
}

static void add_listed(struct etcd_members *list, uint64_t id, const char *name, const char *url,
		       bool learner)
{
	struct etcd_member *m = &list->list[list->count++];

	*m = (struct etcd_member){ .id = id, .learner = learner };
	snprintf(m->name, sizeof(m->name), "%s", name);
	snprintf(m->peer_urls, sizeof(m->peer_urls), "%s", url);
}

int membership_list(struct etcd_client *client, uint64_t deadline, struct etcd_members *out,
		    struct err *err)
{
	const struct fake_node *fake = fake_of(client->node);
	const struct member *own = fake->member;

	if (fake_peers_ask(client->node, deadline, err))
		return -1;
	out->count = 0;
	add_listed(out, 1, "peer1", "https://10.0.1.1:2380", false);
	add_listed(out, 2, "peer2", "https://10.0.1.2:2380", false);
	if (!fake->machine->old_removed)
		add_listed(out, FAKE_OLD_MEMBER, own->name,
			   fake->machine->has_old_url ? "https://10.0.9.9:2380" : own->peer_url,
			   false);
	if (fake->machine->joined)
		add_listed(out, member_id(own, FAKE_TOKEN), "", own->peer_url,
			   fake->machine->joined == FAKE_LEARNER);
	return 0;
}

/* Each change is asked for twice, so that a fault can come before it and after it. */
int membership_add_learner(struct etcd_client *client, const char *peer_urls, uint64_t deadline,
			   struct err *err)
{
	struct fake_node *fake = fake_of(client->node);

	(void)peer_urls;
	if (fake_peers_ask(client->node, deadline, err))
		return -1;
	if (fake->machine->joined || !fake->machine->old_removed)
		return err_set(err, ERR_ETCD, "Peer URLs already exists");
	fake->machine->joined = FAKE_LEARNER;
	return fake_peers_ask(client->node, deadline, err);
}

int membership_update(struct etcd_client *client, uint64_t id, const char *peer_urls,
		      uint64_t deadline, struct err *err)
{
	struct fake_node *fake = fake_of(client->node);

	if (fake_peers_ask(client->node, deadline, err))
		return -1;
	if (id != FAKE_OLD_MEMBER || !text_same(peer_urls, fake->member->peer_url))
		broken(fake, "a member gets the address of another");
	fake->machine->has_old_url = false;
	return fake_peers_ask(client->node, deadline, err);
}

int membership_promote(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err)
{
	struct fake_node *fake = fake_of(client->node);

	if (fake_peers_ask(client->node, deadline, err))
		return -1;
	if (id != member_id(fake->member, FAKE_TOKEN) || !fake->machine->etcd_pid || fake->behind)
		broken(fake, "a member that has not caught up gets a vote");
	fake->machine->joined = FAKE_VOTER;
	return fake_peers_ask(client->node, deadline, err);
}

int membership_remove(struct etcd_client *client, uint64_t id, uint64_t deadline, struct err *err)
{
	struct fake_node *fake = fake_of(client->node);
	struct fake_machine *machine = fake->machine;

	if (fake_peers_ask(client->node, deadline, err))
		return -1;
	if (fake->peers_refuse_removal)
		return err_set(err, ERR_ETCD, "unhealthy cluster");
	if (id <= PEERS || machine->joined == FAKE_VOTER)
		broken(fake, "a voter that works is removed");
	if (id == FAKE_OLD_MEMBER)
		machine->old_removed = true;
	else
		machine->joined = FAKE_NOT_LISTED;
	return fake_peers_ask(client->node, deadline, err);
}
