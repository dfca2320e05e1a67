/*
 * fake_repair: nodes with a wrong CA key and an expired certificate, and what a repair asks of
 * them.  e2e/scripts.bats runs the real scripts.
 */
#include "base/mem.h"
#include "fake_data.h"
#include "fake_files.h"
#include "fake_node.h"
#include "service/park_manifest.h"
#include "steps/repair.h"

#include <stdio.h>

#define CA_KEY "/etc/kubernetes/ca.key"
#define LEAF "/etc/kubernetes/apiserver.crt"

static const char *below(struct arena *arena, const struct fake_node *fake, const char *path)
{
	return arena_printf(arena, "%s%s", fake->root, path);
}

static void add_keys(struct arena *arena, struct fake_node *fake, bool is_first,
		     struct repair_node *node)
{
	static struct tar_entry key = { .path = CA_KEY, .mode = 0600, .data = "good", .len = 4 };

	fake_write(below(arena, fake, CA_KEY), "wrong", 5, 0600);
	fake_write(below(arena, fake, LEAF), "expired", 7, 0600);
	if (is_first)
		fake_remove(below(arena, fake, MANIFESTS "/kube-scheduler.yaml"), -1);
	fake->deaf_pid = is_first ? fake->machine->etcd_pid : 0;
	node->files = &key;
	node->file_count = 1;
	node->needs_kubeadm = true;
	node->kept = tree_list(arena);
	tree_add(node->kept, tree_new_string(arena, LEAF));
	tree_set_string(
		arena, node->run_files, REPAIR_NOTES,
		arena_printf(arena,
			     "{\"kubeadm\": [[\"certs\", \"renew\", \"all\"]], \"restarts\": "
			     "\"etcd\", \"atOnce\": %s}",
			     is_first ? "true" : "false"));
}

void fake_repair_make(struct fake_world *world, bool only_manifests)
{
	struct arena *arena = world->cluster.arena;

	world->repair = arena_alloc(arena, sizeof(*world->repair));
	for (size_t i = 0; i < world->count; i++) {
		struct repair_node *node = &world->repair->nodes[i];
		node->run_files = tree_map(arena);
		tree_set_string(arena, node->run_files, INCOMING "/kube-scheduler.yaml",
				"kind: Pod\nmetadata:\n  name: " FAKE_INCOMING "\nspec: {}\n");
		if (!only_manifests)
			add_keys(arena, &world->nodes[i], i == 0, node);
	}
}

void fake_repair_bring_data(struct fake_world *world)
{
	struct arena *arena = world->cluster.arena;
	struct tree **files = &world->repair->nodes[0].run_files;

	fake_data_write(world->nodes[0].root, "/var/lib/moved", NULL, FAKE_TOKEN, world->initial,
			"cp-1", false);
	*files = tree_without(arena, *files, " " REPAIR_NOTES " ");
	tree_set_string(arena, *files, REPAIR_NOTES,
			"{\"restarts\": \"etcd\", \"atOnce\": true, \"downtime\": true, "
			"\"dataFrom\": \"/var/lib/moved\"}");
}

static const char *kept_path(struct arena *arena, const struct fake_node *fake, const char *path)
{
	return below(arena, fake,
		     arena_printf(arena, RUNS "/%s%s", fake->world->ctx.run, strrchr(path, '/')));
}

static bool file_is(const char *path, const char *text)
{
	scoped(buf) struct buf now = BUF_INIT(64);

	return fake_read(path, &now) && text_same(buf_str(&now), text);
}

static void copy_file(const char *from, const char *to)
{
	scoped(buf) struct buf text = BUF_INIT(64);

	if (fake_read(from, &text))
		fake_write(to, text.data, text.len, 0600);
}

int fake_repair_answer(struct fake_node *fake, const char *const args[],
		       const struct node_input *input)
{
	if (!fake->world->repair)
		return 0;
	scoped(arena) struct arena *arena = arena_new();

	if (fake_is_for_kubeadm(args))
		return 1;
	if (fake_is_script(args, script_put_file)) {
		if (!fake_exists(kept_path(arena, fake, args[5])))
			copy_file(below(arena, fake, args[5]), kept_path(arena, fake, args[5]));
		if (input)
			fake_write(below(arena, fake, args[5]), input->data, input->len, 0600);
	} else if (fake_is_script(args, script_drop_files)) {
		copy_file(kept_path(arena, fake, CA_KEY), below(arena, fake, CA_KEY));
		copy_file(kept_path(arena, fake, LEAF), below(arena, fake, LEAF));
	} else if (fake_is_script(args, script_kubeadm)) {
		if (!file_is(below(arena, fake, CA_KEY), "good"))
			snprintf(fake->machine->broken, sizeof(fake->machine->broken),
				 "kubeadm signs with the wrong key");
		fake_write(below(arena, fake, LEAF), "new", 3, 0600);
	} else {
		return 0;
	}
	return 1;
}
