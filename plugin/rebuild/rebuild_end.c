/* rebuild_end: what follows the playbook, outside the control planes. */
#include "plugin/rebuild/rebuild.h"

#include "base/file.h"
#include "base/yaml.h"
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

static void update_workers(const struct tree *notes, const char *workers,
			   const struct discovery *discovery)
{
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

/*
 * A key that kubeadm does not write; NULL: none.  With others, kubectl runs programs or reads
 * files.
 */
static const char *unknown_key(const struct tree *tree)
{
	const char *key = NULL;

	if (tree->key &&
	    !text_among(tree->key, " apiVersion kind preferences current-context name contexts "
				   "context clusters cluster server certificate-authority-data "
				   "users user client-certificate-data client-key-data "))
		return tree->key;
	for (const struct tree *at = tree->first; at && !key; at = at->next)
		key = unknown_key(at);
	return key;
}

/* Writes what we have parsed, not the node's text: kubectl might read more into that. */
static int write_kubeconfig(struct node *node, struct arena *secret, const char *path,
			    struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(KUBECONFIG_MAX);
	struct err unquoted = ERR_INIT; /* it may quote the key */

	if (node_read(node, ADMIN_CONF, deadline_in(ASK_MS), &text, err))
		return -1;
	const struct tree *config =
		yaml_parse(secret, buf_str(&text), text.len, KUBECONFIG_MAX, &unquoted);
	if (!config)
		return err_set(err, ERR_CONFIG, "it is not YAML");
	if (unknown_key(config))
		return err_set(err, ERR_UNSAFE, "it has \"%.30s\", which kubeadm does not write",
			       unknown_key(config));
	buf_clear(&text);
	if (yaml_write(config, &text, err))
		return -1;
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd < 0 || file_write_durably(fd, path, text.data, text.len)
		       ? err_errno(err, ERR_FILE, "%s", path)
		       : 0;
}

void rebuild_end(const struct plan *plan, const struct discovery *discovery)
{
	struct node *first = fleet_node(discovery->fleet, 0);
	struct err err = ERR_INIT;
	/* the node's notes only serve to tell the user: it must not name hosts to log in to */
	const struct tree *notes = plan->own;

	if (!notes && rebuild_server_is_plain(tree_string(plan->ctx.moves, "server")))
		notes = plan->ctx.moves;
	if (!notes)
		notes = rebuild_notes_read(first, plan->ctx.run, plan->arena, deadline_in(ASK_MS),
					   &err);
	if (notes)
		update_workers(notes, tree_string(plan->own, "workers"), discovery);
	else
		print_warning("%s: cannot tell whether workers must be fixed: %s", first->name,
			      err.text);
	const char *kubeconfig = tree_string(plan->own, "adminKubeconfig");
	if (!kubeconfig)
		return;
	struct arena *secret = arena_new();
	if (write_kubeconfig(first, secret, kubeconfig, &err))
		print_warning("%s: " ADMIN_CONF " was not copied: %s", first->name, err.text);
	else
		print_notice("An administrator's kubeconfig is in %s.", kubeconfig);
	arena_wipe(secret);
}
