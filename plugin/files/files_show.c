#include "plugin/files/files.h"

enum { FILES_SHOWN = 3 };

/*
 * The files that come the same way as `first` does: "a, b, c and 17 more".  NULL: it is not the
 * first.
 */
static const char *list_alike(struct arena *arena, const struct tree *changes,
			      const struct tree *first, bool all)
{
	const char *list = NULL;
	size_t count = 0;

	for (const struct tree *at = changes->first; at; at = at->next) {
		if (!text_same(at->text, first->text))
			continue;
		if (!count && at != first)
			return NULL;
		if (count++ < FILES_SHOWN || all)
			list = arena_join_list(arena, list, ", ",
					       pki_path_within(at->key, KUBERNETES_DIR)
						       ? at->key + sizeof(KUBERNETES_DIR)
						       : at->key);
	}
	return count <= FILES_SHOWN || all
		       ? list
		       : arena_printf(arena, "%s and %zu more", list, count - FILES_SHOWN);
}

static const char *restarted_pods(const char *first)
{
	return !first                               ? "no pod"
	       : text_same(first, "etcd")           ? "etcd, the API server and the controllers"
	       : text_same(first, "kube-apiserver") ? "the API server and the controllers"
						    : "the controllers";
}

static void show_host(const struct files *f, size_t index, bool wide)
{
	const struct host_repair *repair = &f->repairs[index];

	print_notice("%s:", f->facts->hosts[index].files.name);
	if (f->findings[index])
		print_plan_line("found", "%s", f->findings[index]);
	const char *label = "files";
	for (const struct tree *at = repair->changes->first; at; at = at->next) {
		const char *list = list_alike(f->plan.arena, repair->changes, at, wide);
		if (!list)
			continue;
		print_plan_line(label, "%s: %s", list, at->text);
		label = "";
	}
	print_plan_line("restarts", "%s", restarted_pods(repair->restarts));
	if (repair->lost_key)
		print_plan_line("WARNING",
				"the data needs the encryption key %s, and this node will lack it",
				repair->lost_key);
	if (repair->gets_flag)
		print_plan_line("note", "put the flag and its volume into the ConfigMap "
					"kubeadm-config, or kubeadm will drop them again");
}

void files_show(const struct files_settings *settings, const struct files *f, bool wide)
{
	print_notice(
		"This %s on %zu node%s of cluster \"%s\".  %s",
		settings->renews  ? "renews the certificates"
		: settings->moves ? "replaces the old addresses"
				  : "puts files back",
		f->count, f->count == 1 ? "" : "s", f->discovery.cluster.name,
		settings->data_dir
			? arena_printf(f->plan.arena,
				       "etcd gets the data in %s, in place of what it serves now.",
				       settings->data_dir)
		: settings->moves ? "No data is lost."
				  : "etcd's data is not changed.");
	for (size_t k = 0; k < f->count; k++)
		show_host(f, f->hosts[k], wide);
	print_notice("The run:");
	if (f->at_once)
		print_plan_line("at once", "%s, unless etcd there turns out to serve", f->at_once);
	if (f->in_turn)
		print_plan_line("one by one", "%s", f->in_turn);
	if (f->breaks_quorum)
		print_plan_line("downtime", "etcd may have no quorum while a member restarts");
	if (tree_get(f->plan.ctx.moves, "restoreOn"))
		print_plan_line("then",
				"restore --at last, because the members cannot find each other");
	if (settings->moves)
		print_plan_line("at the end",
				"etcd's peer URLs, the ConfigMaps and kube-proxy follow.  Load "
				"balancers, DNS, and other static pods are left to you");
	print_plan_line("old files", "are kept on each node, in " RUNS "/%s", f->plan.ctx.run);
	print_plan_line("on failure", "until the pods restart, the old files are put back");
}

struct tree *files_document(const struct files *f)
{
	struct arena *arena = f->plan.arena;
	struct tree *list = tree_list(arena);

	for (size_t k = 0; k < f->count; k++) {
		const size_t i = f->hosts[k];
		struct tree *one = tree_map(arena);
		tree_set_string(arena, one, "name", f->facts->hosts[i].files.name);
		tree_set_string(arena, one, "found", f->findings[i]);
		tree_set_shared(arena, one, "files", f->repairs[i].changes);
		tree_set_string(arena, one, "restarts", restarted_pods(f->repairs[i].restarts));
		tree_add(list, one);
	}
	return list;
}

const char *files_result(const struct plan *plan)
{
	const char *names = NULL;

	for (size_t i = 0; i < cluster_host_count(plan->ctx.cluster); i++)
		names = arena_join_list(plan->arena, names, ", ",
					cluster_host(plan->ctx.cluster, i).name);
	return arena_printf(plan->arena, "%s %s%s", plan->type.done, names,
			    play_note_error(&plan->ctx) ? ", but the cluster needs attention" : "");
}

void files_end(const struct plan_settings *settings, struct plan *plan,
	       const struct discovery *discovery)
{
	(void)settings, (void)discovery;
	print_notice("The old files are on each node in " RUNS "/%s: manifests in originals/, "
		     "others in " REPAIR_KEPT "/.",
		     plan->ctx.run);
	print_notice("To delete them: kubectl etcd-backup runs clean %s", plan->ctx.run);
	if (plan->type.next)
		print_notice("%s", plan->type.next);
}
