/*
 * step_rebuild_blank: the checks that check-blank makes beside those of every run.  See
 * step_check.c.
 */
#include "base/mem.h"
#include "kube/kube_client.h"
#include "node/scripts.h"
#include "steps/rebuild.h"
#include "steps/step.h"

enum { OUTPUT_MAX = 1024 * 1024, WORDS_MAX = 100, ASK_MS = 10 * 1000 };

static const struct rebuild_node *wanted_on(const struct node *node, const struct play_ctx *ctx)
{
	return &ctx->rebuild->nodes[node->index];
}

/* Runs a script with the texts of a list.  *first: its first line, a new string; NULL: none. */
static int ask_script(struct node *node, const char *script, const struct tree *list,
		      uint64_t deadline, char **first, struct err *err)
{
	scoped(buf) struct buf out = BUF_INIT(OUTPUT_MAX);
	const char *args[WORDS_MAX + 1] = { "sh", "-c", script, "sh" };
	size_t count = 4;

	for (const struct tree *at = list->first; at && count < WORDS_MAX; at = at->next)
		args[count++] = at->text;
	if (node_run(node, args, deadline, &out, err))
		return -1;
	*first = out.len ? mem_printf("%.*s", (int)strcspn(out.data, "\n"), out.data) : NULL;
	return 0;
}

/*
 * An undo runs `kubeadm reset`, which empties these directories: nothing of the user's may be
 * there.
 */
int blank_check_unused(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	const char *const places[] = { ctx->rebuild->keeps_data ? NULL : member->data_dir,
				       member->wal_dir,
				       MANIFESTS,
				       wanted_on(node, ctx)->certificates_dir,
				       ADMIN_CONF,
				       "/etc/kubernetes/kubelet.conf",
				       "/etc/kubernetes/bootstrap-kubelet.conf",
				       "/etc/kubernetes/controller-manager.conf",
				       "/etc/kubernetes/scheduler.conf",
				       "/etc/kubernetes/super-admin.conf",
				       KUBELET_DIR "/config.yaml",
				       KUBELET_DIR "/pki/kubelet-client-current.pem",
				       KUBELET_DIR "/pods" };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *list = tree_list(arena);
	scoped(mem) char *sign = NULL;

	for (size_t i = 0; i < LENGTH(places); i++)
		if (places[i])
			tree_add(list, tree_new_string(arena, places[i]));
	if (ask_script(node, script_in_use, list, deadline, &sign, err))
		return -1;
	if (!sign)
		return 0;
	err_set(err, ERR_UNSAFE, "the host is not blank: it has %s%s",
		*sign == '/' ? "" : "the process ", sign);
	if (ctx->rebuild->if_used)
		return err_hint(err, "%s", ctx->rebuild->if_used);
	return err_hint(err, "if it is a control plane of this cluster, use restore: it may have "
			     "the newest data.  Else take a newly installed host");
}

int blank_check_kubeadm(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const char *wanted = ctx->cluster->kubernetes_version;
	scoped(buf) struct buf found = BUF_INIT(4096);

	if (node_run(node, argv("kubeadm", "version", "-o", "short"), deadline, &found, err) ||
	    node_run(node, argv("systemctl", "cat", "kubelet"), deadline, NULL, err))
		return err->code == ERR_REMOTE
			       ? err_hint(err, "install kubeadm and kubelet %s", wanted)
			       : -1;
	buf_trim(&found);
	if (found.len && !text_minor_differs(buf_str(&found) + 1, wanted + 1))
		return 0;
	err_set(err, ERR_UNSAFE, "kubeadm is %.40s, but the cluster ran %s", buf_str(&found),
		wanted);
	return err_hint(err, "install kubeadm and kubelet %s; upgrade afterwards", wanted);
}

int blank_check_address(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	scoped(buf) struct buf list = BUF_INIT(OUTPUT_MAX);
	scoped(mem) char *with_mask = mem_printf(" %s/", node->address),
			 *with_peer = mem_printf(" %s peer ", node->address);
	int unknown;

	if (node_try(node, argv(SH(addresses)), deadline, &list, &unknown, err))
		return -1;
	if (unknown || strstr(buf_str(&list), with_mask) || strstr(buf_str(&list), with_peer))
		return 0;
	err_set(err, ERR_UNSAFE, "the host does not have the address %s", node->address);
	return err_hint(err,
			"%s must name the address that etcd shall listen on.  To log in "
			"by another, give it a HostName in ~/.ssh/config, or use --ssh-jump",
			ctx->join ? "--with" : "--nodes");
}

int blank_check_needs(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	for (const struct tree *at = wanted_on(node, ctx)->needs->first; at; at = at->next) {
		bool found;
		if (node_exists(node, at->text, deadline, &found, err))
			return -1;
		if (found)
			continue;
		err_set(err, ERR_UNSAFE, "the control plane cannot start without %s", at->text);
		return err_hint(err,
				"%s: put it there.  If it is the "
				"socket of a KMS plugin, start that plugin",
				ctx->join ? "it is not among the files that are copied"
					  : "the backup does not have it");
	}
	return 0;
}

int blank_check_images(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	scoped(mem) char *image = NULL;

	if (ask_script(node, script_missing_images, wanted_on(node, ctx)->images, deadline, &image,
		       err))
		return -1;
	if (!image)
		return 0;
	err_set(err, ERR_UNSAFE, "the image %s is not there, and cannot be pulled", image);
	return err_hint(err,
			"see that the container runtime runs; then pull or import the image "
			"on that host.  %s",
			ctx->join ? "It needs those of the other control planes"
				  : "--dry-run=client -o wide lists all that are needed");
}

static int check_pod(struct node *node, const struct play_ctx *ctx, const struct tree *pod,
		     uint64_t deadline, struct err *err)
{
	const char *name = tree_string(pod, "name");
	scoped(mem) char *image = NULL;

	if (ask_script(node, script_missing_images, tree_get(pod, "images"), deadline, &image, err))
		return -1;
	if (image) {
		err_set(err, ERR_UNSAFE,
			"the static pod %s cannot start: its image %s is not there, and cannot be "
			"pulled",
			name, image);
		return err_hint(err, "pull or import the image on that host.  If the cluster can "
				     "do without that pod for now: --ignore-check pods");
	}
	for (const struct tree *at = tree_first(pod, "interfaces"); at; at = at->next) {
		scoped(mem) char *path = mem_printf("/sys/class/net/%s", at->text);
		bool found;
		if (node_exists(node, path, deadline, &found, err))
			return -1;
		if (found)
			continue;
		err_set(err, ERR_UNSAFE,
			"the static pod %s cannot start: the host has no network interface %s",
			name, at->text);
		if (ctx->join)
			return err_hint(err, "`ip link` lists the host's own.  Add --ignore-check "
					     "pods, and correct the manifest in " MANIFESTS
					     " as soon as it is there");
		return err_hint(err,
				"`ip link` lists the host's own.  Correct the manifest in a copy "
				"of the files, and pass that as --pki DIR.  Or add --ignore-check "
				"pods, and correct it in " MANIFESTS " as soon as it is there");
	}
	return 0;
}

/* The endpoint may depend on one of them, and it would fail only after the point of no return. */
int blank_check_pods(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	for (const struct tree *pod = wanted_on(node, ctx)->pods->first;
	     pod && !ctx->rebuild->ignores_pods; pod = pod->next)
		if (check_pod(node, ctx, pod, deadline, err))
			return -1;
	return 0;
}

/*
 * The endpoint may lead to a control plane that the backup does not know, and the new kubelet would
 * register there.  A load balancer accepts connections in any case: only the certificate tells.
 */
static int check_endpoint_is_silent(struct node *node, const struct play_rebuild *rebuild,
				    uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(mem) char *host = url_host(rebuild->server), *listens = NULL;
	scoped(http_answer) struct http_answer answer = { 0 };
	struct tree *list = tree_list(arena);
	struct err silent = ERR_INIT;

	tree_addf(arena, list, "%s/%u", host, url_port(rebuild->server));
	if (ask_script(node, script_listeners, list, deadline, &listens, err))
		return -1;
	if (!listens)
		return 0;
	struct kube api = { .config = kubeconfig_empty(), .node = node, .cancel_fd = -1 };
	api.config.server = rebuild->server;
	api.config.tls = true;
	buf_adds(&api.config.ca, rebuild->ca);
	kube_do(&api, "/livez", NULL, deadline_sooner(deadline, ASK_MS), &answer, &silent);
	kubeconfig_release(&api.config);
	if (silent.code == ERR_CANCELLED)
		*err = silent;
	if (silent.code)
		return silent.code == ERR_CANCELLED ? -1 : 0;
	err_set(err, ERR_UNSAFE, "a control plane of this cluster still answers, at %s",
		rebuild->server);
	return err_hint(err,
			"while one is left, do not rebuild: kubectl etcd-backup help disaster");
}

/* Workers would believe whichever of two control planes they reach. */
int blank_check_old_are_gone(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			     struct err *err)
{
	scoped(mem) char *place = NULL;

	if ((ctx->rebuild->server && check_endpoint_is_silent(node, ctx->rebuild, deadline, err)) ||
	    (ctx->rebuild->old_ports->first &&
	     ask_script(node, script_listeners, ctx->rebuild->old_ports, deadline, &place, err)))
		return -1;
	if (!place)
		return 0;
	err_set(err, ERR_UNSAFE, "an old control plane still answers, at %s", place);
	return err_hint(err, "if it works, do not rebuild: kubectl etcd-backup help disaster.  "
			     "Else switch it off.  If something else answers there: --assume-down. "
			     " For a rehearsal, use hosts that cannot reach it");
}
