/*
 * fake_world: makes the nodes of fake_node.h, and puts them aside and back.
 */
#include "fake_node.h"

#include "base/digest.h"
#include "base/mem.h"
#include "base/yaml.h"
#include "fake_data.h"
#include "fake_files.h"
#include "steps/catch_up.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { TREE_MAX = 4 * 1024 * 1024 };

static const char etcd_yaml[] = "apiVersion: v1\nkind: Pod\nmetadata:\n  annotations:\n"
				"    kubeadm.kubernetes.io/etcd: x\n  name: etcd\nspec:\n"
				"  containers:\n  - name: etcd\n    command:\n    - etcd\n"
				"    - --initial-cluster=x=https://10.0.0.9:2380\n"
				"    - --snapshot-count=10000\n";
static const char other_yaml[] = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: other\nspec: {}\n";

static void write_text(const char *root, const char *path, const char *text)
{
	scoped(mem) char *complete = mem_printf("%s%s", root, path);

	fake_write(complete, text, strlen(text), 0600);
}

static void make_member(struct fake_world *world, size_t i, bool is_unit, bool wal_dir)
{
	struct member *m = &world->cluster.members[i];

	*m = (struct member){ .address = "127.0.0.1",
			      .client_url = "https://127.0.0.1:2379",
			      .listen_client = "https://127.0.0.1:2379",
			      .metrics_url = "http://127.0.0.1:2381",
			      .data_dir = "/var/lib/etcd",
			      .data_flag = "/var/lib/etcd",
			      .wal_dir = wal_dir ? "/var/lib/wal" : NULL,
			      .unit = is_unit ? FAKE_UNIT : NULL,
			      .program = is_unit ? "/opt/etcd" : NULL,
			      .image = is_unit ? NULL : "etcd:3.5.16",
			      .version = "3.5.16",
			      .corrupt_check = world->count == FAKE_NODES_MAX };
	m->name = m->node = arena_printf(world->cluster.arena, "cp-%zu", i + 1);
	m->peer_url = arena_printf(world->cluster.arena, "https://10.0.0.%zu:2380", i + 1);
}

static void make_member_files(const char *root, const struct member *m, const char *initial)
{
	scoped(mem) char *units = mem_printf("%s/etc/systemd/system", root);
	scoped(mem) char *tools = mem_printf("%s/opt", root);

	if (m->unit) {
		fake_make_dirs(units);
		fake_make_dirs(tools);
		write_text(root, "/opt/etcdutl", "");
	} else {
		write_text(root, MANIFESTS "/etcd.yaml", etcd_yaml);
	}
	fake_data_write(root, m->data_dir, m->wal_dir, FAKE_OLD_TOKEN, initial, m->name, false);
	if (m->wal_dir) {
		write_text(root, "/var/lib/wal/1.wal", "older");
		write_text(root, "/var/lib/wal/0.tmp", "x");
	}
}

static void make_node(struct fake_world *world, size_t i, bool blank)
{
	struct fake_node *fake = &world->nodes[i];
	const struct host_ref host = cluster_host(&world->cluster, i);

	world->machines[i] = (struct fake_machine){ .next_pid = 100 };
	*fake = (struct fake_node){ .root = mem_printf("%s/%s", world->nodes_dir, host.name),
				    .world = world,
				    .member = host.member,
				    .has_api = !host.member || !world->cluster.other_count,
				    .machine = &world->machines[i] };
	scoped(mem) char *manifests = mem_printf("%s" MANIFESTS, fake->root);
	fake_make_dirs(manifests);
	for (size_t k = 0; !blank && fake->has_api && api_pods[k]; k++) {
		scoped(mem) char *path = mem_printf(MANIFESTS "/%s.yaml", api_pods[k]);
		write_text(fake->root, path, other_yaml);
	}
	if (blank)
		fake_blank_make(world, i, etcd_yaml, other_yaml);
	else if (host.member)
		make_member_files(fake->root, host.member, world->initial);
	fake->dir = (struct node_dir){ .root = fake->root, .hook = fake_hook, .arg = fake };
	node_dir_init(&world->fleet_nodes[i], host.name, &fake->dir);
	world->fleet_nodes[i].index = i;
	if (blank)
		world->fleet_nodes[i].address = host.address;
	fake_tick(fake);
}

struct play_node fake_play_node(const struct fake_world *world, size_t index)
{
	const struct fake_node *fake = &world->nodes[index];
	struct play_node node = { .member = fake->member,
				  .api = fake_api,
				  .has_api = fake->has_api,
				  .answered = world->catches_up };

	if (world->catches_up || (world->join && !world->rebuild))
		node.joined_later = world->joined_later;
	node.api.etcd_servers = fake->member ? NULL : "https://10.0.0.1:2379";
	node.expected_member = fake->member ? member_id(fake->member, world->ctx.token) : 0;
	node.expected_cluster = cluster_id(&world->cluster, world->ctx.token);
	return node;
}

static void make_context(struct fake_world *world)
{
	static const char joined[] = "metadata: {name: cp}";
	uint8_t digest[SHA256_SIZE];
	struct err err = ERR_INIT;

	digest_sha256("a snapshot", 10, digest);
	digest_hex(digest, sizeof(digest), world->snapshot_sha256);
	world->joined_later = yaml_parse(world->cluster.arena, joined, strlen(joined), 4096, &err);
	world->snapshot = mem_printf("%s/snapshot.db", world->directory);
	write_text(world->snapshot, "", "a snapshot");
	world->ctx = (struct play_ctx){ .run = FAKE_RUN,
					.token = FAKE_TOKEN,
					.cluster = &world->cluster,
					.found = &world->cluster,
					.nodes = world->play_nodes,
					.snapshot_path = world->snapshot,
					.snapshot_size = 10,
					.db_size = 10,
					.snapshot_in_use = 10,
					.snapshot_sha256 = world->snapshot_sha256,
					.snapshot_revision = 7,
					.bump_revision = 1000,
					.operator= "test",
					.initial_cluster = world->initial,
					.playbook = "restore" };
	for (size_t i = 0; i < world->count; i++)
		world->play_nodes[i] = fake_play_node(world, i);
}

void fake_world_open(struct fake_world *world, size_t count, bool wal_dir)
{
	fake_world_open_as(world, FAKE_STACKED, count, wal_dir);
}

void fake_world_open_as(struct fake_world *world, unsigned layout, size_t count, bool wal_dir)
{
	scoped(buf) struct buf initial = BUF_INIT(500);
	size_t size = FAKE_NODES_MAX * sizeof(struct fake_machine);
	struct err err = ERR_INIT;

	*world = (struct fake_world){ .directory = fake_dir("fake-world"), .count = count };
	world->nodes_dir = mem_printf("%s/nodes", world->directory);
	world->machines =
		mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (world->machines == MAP_FAILED)
		abort();
	world->cluster.arena = arena_new();
	world->cluster.name = "test";
	world->cluster.other_count = layout & FAKE_SPLIT ? count / 2 : 0;
	world->cluster.count = count - world->cluster.other_count;
	for (size_t i = 0; i < world->cluster.count; i++)
		make_member(world, i, layout & FAKE_UNITS, wal_dir);
	for (size_t i = 0; i < world->cluster.other_count; i++)
		world->cluster.others[i] =
			(struct host_ref){ .name = arena_printf(world->cluster.arena, "api-%zu",
								i + 1),
					   .address = "127.0.0.1" };
	if (cluster_write_initial(&world->cluster, &initial, &err))
		abort();
	snprintf(world->initial, sizeof(world->initial), "%s", buf_str(&initial));
	for (size_t i = 0; i < count; i++)
		make_node(world, i, layout & FAKE_BLANK);
	make_context(world);
	world->fleet = fleet_new(world->fleet_nodes, count);
}

void fake_world_survivor(struct fake_world *world)
{
	const struct fake_node *fake = &world->nodes[0];
	scoped(mem) char *three = mem_printf(
		"%s,cp-2=https://10.0.0.2:2380,cp-3=https://10.0.0.3:2380", world->initial);

	fake_data_write(fake->root, fake->member->data_dir, fake->member->wal_dir, FAKE_OLD_TOKEN,
			three, fake->member->name, false);
}

void fake_world_close(struct fake_world *world)
{
	fleet_free(world->fleet);
	fake_remove(world->directory, -1);
	munmap(world->machines, FAKE_NODES_MAX * sizeof(struct fake_machine));
	for (size_t i = 0; i < world->count; i++) {
		catch_up_release(&world->play_nodes[i]);
		free(world->nodes[i].root);
	}
	free(world->snapshot);
	free(world->nodes_dir);
	free(world->directory);
	arena_free(world->cluster.arena);
}

void fake_world_reboot(struct fake_world *world)
{
	for (size_t i = 0; i < world->count; i++) {
		struct fake_machine *m = &world->machines[i];
		/* One that has lost its certificates keeps its number: a reboot is no cure. */
		if (m->etcd_pid != world->nodes[i].deaf_pid)
			m->etcd_pid = 0;
		m->api_pid = m->controllers[0] = m->controllers[1] = 0;
		m->drill_etcd = m->drill_api = m->tool_pid = 0;
		fake_unit_answer(&world->nodes[i], argv("systemctl", "daemon-reload"), NULL);
		m->unit_stopped = fake_unit_is_held(&world->nodes[i]);
	}
	for (size_t i = 0; i < world->count; i++)
		fake_tick(&world->nodes[i]);
}

void fake_world_repair(struct fake_world *world)
{
	for (size_t i = 0; i < world->count; i++) {
		world->nodes[i].lost = false;
		world->nodes[i].stuck = false;
		world->nodes[i].fault = FAULT_NONE;
		world->machines[i].fault_hit = false;
	}
}

char *fake_world_tree(struct fake_world *world)
{
	scoped(buf) struct buf out = BUF_INIT(TREE_MAX);

	fake_tree(world->nodes_dir, &out);
	return mem_strdup(buf_str(&out));
}

const char *fake_world_broken(struct fake_world *world)
{
	for (size_t i = 0; i < world->count; i++)
		fake_tick(&world->nodes[i]);
	for (size_t i = 0; i < world->count; i++)
		if (world->machines[i].broken[0])
			return world->machines[i].broken;
	return NULL;
}

bool fake_world_serves(struct fake_world *world, const char *token)
{
	for (size_t i = 0; i < world->count; i++) {
		fake_tick(&world->nodes[i]);
		const struct fake_machine *machine = &world->machines[i];
		if (!token && (machine->etcd_pid || machine->api_pid))
			return false;
		if (!token)
			continue;
		if ((world->nodes[i].member &&
		     (!machine->etcd_pid || strcmp(machine->etcd_data, token) != 0)) ||
		    (world->nodes[i].has_api &&
		     (!machine->api_pid || strcmp(machine->api_data, token) != 0)))
			return false;
	}
	return true;
}

bool fake_world_alarmed(const struct fake_world *world)
{
	bool disarmed = false;

	for (size_t i = 0; i < world->count; i++)
		disarmed |= world->machines[i].disarmed;
	return world->alarm && !disarmed;
}

void fake_world_save(struct fake_world *world, struct fake_saved *slot)
{
	if (!slot->directory)
		slot->directory = fake_dir("fake-saved");
	fake_remove(slot->directory, -1);
	fake_copy(world->nodes_dir, slot->directory);
	memcpy(slot->machines, world->machines, sizeof(slot->machines));
}

void fake_world_load(struct fake_world *world, const struct fake_saved *slot)
{
	fake_remove(world->nodes_dir, -1);
	fake_copy(slot->directory, world->nodes_dir);
	memcpy(world->machines, slot->machines, sizeof(slot->machines));
	fake_world_repair(world);
}

void fake_world_take(struct fake_world *world, struct fake_saved *slot)
{
	fake_remove(world->nodes_dir, -1);
	if (rename(slot->directory, world->nodes_dir))
		abort();
	free(slot->directory);
	slot->directory = NULL;
	memcpy(world->machines, slot->machines, sizeof(slot->machines));
	fake_world_repair(world);
}

void fake_saved_scoped(struct fake_saved *slot)
{
	if (slot->directory)
		fake_remove(slot->directory, -1);
	free(slot->directory);
}
