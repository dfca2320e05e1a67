/* rebuild_end: what follows the playbook, outside the control planes. */
#include "plugin/rebuild/rebuild.h"

#include "base/file.h"
#include "node/scripts.h"
#include "plugin/restore/restart_kubelets.h"

#include <fcntl.h>

enum { ASK_MS = 60 * 1000, KUBECONFIG_MAX = 256 * 1024 };

static int set_server(struct node *node, void *server, struct err *err)
{
	const uint64_t deadline = deadline_in(ASK_MS);

	if (node_open(node, deadline, err) ||
	    node_run(node, argv(SH(set_server), server), deadline, NULL, err))
		return -1;
	print_notice("The kubelet of %s now uses %s.", node->name, (const char *)server);
	return 0;
}

static void update_workers(const struct tree *notes, struct discovery *discovery)
{
	const char *workers = tree_string(notes, "workers");
	char *server = arena_strdup(discovery->arena, tree_string(notes, "server"));
	struct err err = ERR_INIT;

	if (!tree_is_true(notes, "serverMoved"))
		return;
	if (workers && kubelets_call("--workers", workers, discovery, set_server, server, &err))
		print_warning("cannot fix the kubelet of %s", err.text);
	print_notice("The API has moved to %s: put that into your kubeconfigs.  Run this on every "
		     "%sworker now, as root, or its pods are evicted in five minutes:\n"
		     "  sed -i 's|server: .*|server: %s|' /etc/kubernetes/kubelet.conf && "
		     "systemctl restart kubelet",
		     server, workers ? "other " : "", server);
}

static int write_kubeconfig(struct node *node, const char *path, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(KUBECONFIG_MAX);

	if (node_read(node, ADMIN_CONF, deadline_in(ASK_MS), &text, err))
		return -1;
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd < 0 || file_write(fd, text.data, text.len) ? err_errno(err, ERR_FILE, "%s", path)
							     : 0;
}

void rebuild_end(const struct rebuild_settings *settings, const struct plan *plan,
		 struct discovery *discovery)
{
	struct node *first = &discovery->nodes[0];
	struct err err = ERR_INIT;
	const struct tree *notes =
		rebuild_notes_read(first, plan->ctx.run, plan->arena, deadline_in(ASK_MS), &err);

	if (notes)
		update_workers(notes, discovery);
	else
		print_warning("%s: cannot tell whether workers must be fixed: %s", first->name,
			      err.text);
	if (!settings->admin_kubeconfig)
		return;
	if (write_kubeconfig(first, settings->admin_kubeconfig, &err))
		print_warning("%s; copy " ADMIN_CONF " from %s", err.text, first->name);
	else
		print_notice("An administrator's kubeconfig is in %s.", settings->admin_kubeconfig);
}
