/*
 * fake_blank: what a rebuild asks of a blank host: its scripts, and a kubeadm that makes one file
 * in each phase.  e2e/scripts.bats runs the real scripts.
 */
#include "base/mem.h"
#include "fake_files.h"
#include "fake_node.h"
#include "steps/rebuild.h"

#include <stdio.h>

#define CA_KEY "/etc/kubernetes/pki/ca.key"
#define OWN_FLAGS "/etc/kubelet-flags" /* the host has this file already */

static const struct {
	const char *phase, *makes;
} phases[] = { { "certs", "/etc/kubernetes/pki/apiserver.crt" },
	       { "kubeconfig", ADMIN_CONF },
	       { "kubelet-start", "/var/lib/kubelet/pki/kubelet-client-current.pem" } };

static const char *below(struct arena *arena, const struct fake_node *fake, const char *path)
{
	return arena_printf(arena, "%s%s", fake->root, path);
}

void fake_blank_make(struct fake_world *world, size_t index, const char *etcd, const char *other)
{
	static struct tar_entry files[] = {
		{ .path = OWN_FLAGS, .mode = 0644, .data = "old", .len = 3 },
		{ .path = CA_KEY, .mode = 0600, .data = "key", .len = 3 },
	};
	struct arena *arena = world->cluster.arena;
	const struct fake_node *fake = &world->nodes[index];
	struct tree *run_files = tree_map(arena);

	fake_make_dirs(below(arena, fake, "/etc/kubernetes/pki"));
	fake_make_dirs(below(arena, fake, "/var/lib/kubelet/pki"));
	fake_write(below(arena, fake, OWN_FLAGS), "own", 3, 0600);
	tree_set_string(arena, run_files, "parked/etcd.yaml", etcd);
	for (size_t i = 0; api_pods[i]; i++)
		tree_set_string(arena, run_files,
				arena_printf(arena, "parked/%s.yaml", api_pods[i]), other);
	tree_set_string(arena, run_files, REBUILD_PODS "/vip.yaml", other);
	tree_set_string(arena, run_files, REBUILD_NOTES,
			"{\"old\": [], \"server\": \"https://api\", \"serverMoved\": true, "
			"\"backupJobs\": [\"/cronjobs/ns/save\"], "
			"\"certificatesDir\": \"/etc/kubernetes/pki\"}");
	if (!world->rebuild)
		world->rebuild = arena_alloc(arena, sizeof(*world->rebuild));
	world->cluster.kubernetes_version = "v1.37.2";
	world->rebuild->old_ports = tree_list(arena);
	tree_add(world->rebuild->old_ports, tree_new_string(arena, "10.0.0.9/6443"));
	world->rebuild->nodes[index] = (struct rebuild_node){ .run_files = run_files,
							      .files = files,
							      .file_count = 2,
							      .images = tree_list(arena),
							      .needs = tree_list(arena),
							      .pods = tree_list(arena) };
}

static void answer_kubeadm(struct arena *arena, struct fake_node *fake, const char *const args[])
{
	const bool resets = strcmp(args[4], "reset") == 0;

	if (!resets && !fake_exists(below(arena, fake, CA_KEY)))
		snprintf(fake->machine->broken, sizeof(fake->machine->broken),
			 "kubeadm makes a new CA");
	for (size_t i = 0; i < sizeof(phases) / sizeof(phases[0]); i++)
		if (resets)
			fake_remove(below(arena, fake, phases[i].makes), -1);
		else if (strcmp(args[6], phases[i].phase) == 0)
			fake_write(below(arena, fake, phases[i].makes), "", 0, 0600);
}

int fake_blank_answer(struct fake_node *fake, const char *const args[],
		      const struct node_input *input, struct buf *out)
{
	if (!fake->world->rebuild)
		return 0;
	scoped(arena) struct arena *arena = arena_new();
	const char *sent =
		below(arena, fake, arena_printf(arena, RUNS "/%s/made", fake->world->ctx.run));

	if (fake_is_for_kubeadm(args))
		return 1;
	if (strcmp(args[0], "kubeadm") == 0) {
		buf_adds(out, "v1.37.0\n");
	} else if (fake_is_script(args, script_addresses)) {
		buf_adds(out, "1: lo inet 127.0.0.1/8\n");
	} else if (fake_is_script(args, script_kubeadm)) {
		answer_kubeadm(arena, fake, args);
	} else if (fake_is_script(args, script_put_file)) {
		fake_write(sent, "", 0, 0600);
		fake_write(below(arena, fake, args[5]), input->data, input->len, 0600);
	} else if (fake_is_script(args, script_drop_files) && fake_exists(sent)) {
		fake_remove(below(arena, fake, CA_KEY), -1);
		fake_write(below(arena, fake, OWN_FLAGS), "own", 3, 0600);
	} else {
		return strcmp(args[0], "mkdir") == 0 || fake_is_script(args, script_drop_files) ||
		       fake_is_script(args, script_copy_directory) ||
		       fake_is_script(args, script_in_use) ||
		       fake_is_script(args, script_listeners) ||
		       fake_is_script(args, script_missing_images);
	}
	return 1;
}
