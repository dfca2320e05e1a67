/*
 * Every tool is copied to the host and tried there: an image may have no shell, only etcdctl, or a
 * program that does not run on the host.
 */
#include "verbs/restore_tool.h"

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "verbs/paths.h"
#include "verbs/probe_own_process.h"
#include "verbs/upload.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HELP_MAX = 64 * 1024, POD_MS = 90 * 1000, POLL_MS = 50 };

/*
 * A shell loop over all tools below the root $1, each as $p; end it with two `done`.  The image of
 * etcd 3.6.4, which kubeadm 1.34.0 and 1.34.1 use, has no etcdutl, and its etcdctl cannot restore;
 * but it also has the etcdctl of 3.5, for upgrades.
 */
#define EACH_TOOL                                           \
	"for d in /usr/local/bin /usr/bin /bin ''; do "     \
	"for p in \"$1$d\"/etcdutl \"$1$d\"/etcdctl-3.5.* " \
	"\"$1$d\"/etcdctl; do "

#define NO_TOOL \
	"no tool to restore with: neither etcd's image nor the node's PATH has one that works"

char *restore_tool_path(const struct play_ctx *ctx, const struct play_node *self)
{
	return path_run(ctx, self->tool_is_etcdutl ? "tool/etcdutl" : "tool/etcdctl");
}

/* *works: the tool exists and can restore.  Then also sets tool_is_etcdutl and tool_can_bump. */
static int try_tool(struct node *node, const struct play_ctx *ctx, bool etcdutl, uint64_t deadline,
		    bool *works, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(mem) char *path = path_run(ctx, etcdutl ? "tool/etcdutl" : "tool/etcdctl");
	scoped(buf) struct buf help = BUF_INIT(HELP_MAX);
	bool found;
	int status;

	*works = false;
	if (node_exists(node, path, deadline, &found, err))
		return -1;
	if (!found)
		return 0;
	if (node_try(node, argv(path, "snapshot", "restore", "--help"), deadline, &help, &status,
		     err))
		return -1;
	if (status || !strstr(buf_str(&help), "--initial-cluster-token"))
		return 0;
	self->tool_is_etcdutl = etcdutl;
	self->tool_can_bump = strstr(buf_str(&help), "--bump-revision") &&
			      strstr(buf_str(&help), "--mark-compacted");
	*works = true;
	return 0;
}

static int try_tools(struct node *node, const struct play_ctx *ctx, const char *source,
		     uint64_t deadline, bool *works, struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	if (try_tool(node, ctx, true, deadline, works, err))
		return -1;
	if (!*works && try_tool(node, ctx, false, deadline, works, err))
		return -1;
	if (*works) {
		snprintf(self->tool_source, sizeof(self->tool_source), "%s", source);
		log_at(2, "%s: %s from %s%s", node->name,
		       self->tool_is_etcdutl ? "etcdutl" : "etcdctl", source,
		       self->tool_can_bump ? "" : " (cannot bump revisions)");
		return 0;
	}
	/* the next source must not find a broken tool in its place */
	scoped(mem) char *etcdutl = path_run(ctx, "tool/etcdutl");
	scoped(mem) char *etcdctl = path_run(ctx, "tool/etcdctl");
	return node_run(node, argv("rm", "-f", etcdutl, etcdctl), deadline, NULL, err);
}

/* Copies all tools below a root folder. */
static int copy_from_root(struct node *node, const struct play_ctx *ctx, const char *root,
			  uint64_t deadline, struct err *err)
{
	static const char script[] =
		EACH_TOOL "t=${p##*/}; t=$2/${t%%-*}; [ -f \"$p\" ] && [ ! -e \"$t\" ] && "
			  "install -m 0700 \"$p\" \"$t\"; done; done; true";
	scoped(mem) char *folder = path_run(ctx, "tool");

	return node_run(node, argv("sh", "-c", script, "sh", root, folder), deadline, NULL, err);
}

static char *pod_manifest_path(const struct play_ctx *ctx)
{
	return mem_printf(MANIFESTS "/etcd-backup-%s.yaml", ctx->run);
}

/*
 * A pod of etcd's image that only waits, for ten minutes at most, and is not restarted.
 *
 * Its priority class must not exist.  kubelet starts a static pod only when the API server has
 * answered about the mirror pod, which takes a minute without a quorum (kubernetes 1.37,
 * pkg/kubelet/kubelet.go, tryReconcileMirrorPods).  An unknown class is refused at once, without
 * etcd.  So the pod never shows in the cluster, either.
 */
static int start_pod(struct node *node, const struct play_ctx *ctx, const char *name,
		     uint64_t deadline, struct err *err)
{
	static const char pod[] =
		"{\"apiVersion\": \"v1\", \"kind\": \"Pod\",\n"
		" \"metadata\": {\"name\": \"%s\", \"namespace\": \"kube-system\"},\n"
		" \"spec\": {\"hostNetwork\": true, \"restartPolicy\": \"Never\",\n"
		"  \"terminationGracePeriodSeconds\": 1, \"securityContext\": {\"runAsUser\": 0},\n"
		"  \"priorityClassName\": \"etcd-backup-none\", \"priority\": 2000001000,\n"
		"  \"containers\": [{\"name\": \"%s\", \"imagePullPolicy\": \"IfNotPresent\",\n"
		"   \"command\": [\"etcdctl\", \"--endpoints=unix:///nowhere\",\n"
		"    \"--dial-timeout=10m\", \"--command-timeout=10m\", \"get\", \"nothing\"],\n"
		"   \"image\": \"%s\"}]}}\n";
	const char *image = play_node(ctx, node)->member->image;
	scoped(mem) char *draft = path_run(ctx, "tool/pod.yaml");
	scoped(mem) char *manifest = pod_manifest_path(ctx);

	if (!image || !text_is_printable(image) || strpbrk(image, "\"\\"))
		return err_set(err, ERR_REMOTE, "etcd's manifest names no valid image");
	scoped(mem) char *text = mem_printf(pod, name, name, image);
	if (node_write(node, text, strlen(text), draft, 0600, deadline, err))
		return -1;
	return node_run(node, argv("mv", "-T", draft, manifest), deadline, NULL, err);
}

static int from_image(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *works,
		      struct err *err)
{
	/* a new name each time: kubelet may never forget the last pod, see kubelet.h */
	scoped(mem) char *name = mem_printf("etcd-backup-tool%.8s", ctx->holder);
	const uint64_t limit = deadline_sooner(deadline, POD_MS);
	struct pids pids = { .count = 0 };

	if (start_pod(node, ctx, name, deadline, err))
		return -1;
	while (!pids.count && now_ms() < limit)
		if (probe_pause(node, POLL_MS, err) ||
		    probe_static_pod(node, "etcdctl", argv(name), deadline, &pids, err))
			return -1;
	if (!pids.count) {
		err_set(err, ERR_REMOTE, "kubelet does not start a pod of etcd's image %s",
			play_node(ctx, node)->member->image);
		return err_hint(
			err,
			"it might not start etcd either; on that node: journalctl -u kubelet "
			"| grep %s.  If the image only lacks etcdctl, pass --etcdutl FILE",
			name);
	}
	scoped(mem) char *root = mem_printf("/proc/%s/root", pids.list[0]);
	if (copy_from_root(node, ctx, root, deadline, err))
		return -1;
	return try_tools(node, ctx, "etcd's image", deadline, works, err);
}

int restore_tool_end_pod(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			 struct err *err)
{
	scoped(mem) char *manifest = pod_manifest_path(ctx);

	return node_run(node, argv("rm", "-f", manifest), deadline, NULL, err);
}

static int from_path(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *works,
		     struct err *err)
{
	/* not etcdctl: version 3.4 omits data that later versions of etcd need */
	static const char script[] =
		"p=$(command -v etcdutl) && install -m 0700 \"$p\" \"$1\"; true";
	scoped(mem) char *to = path_run(ctx, "tool/etcdutl");

	if (node_run(node, argv("sh", "-c", script, "sh", to), deadline, NULL, err))
		return -1;
	return try_tools(node, ctx, "the node's PATH", deadline, works, err);
}

static int from_user(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *works,
		     struct err *err)
{
	scoped(mem) char *path = path_run(ctx, "tool/etcdutl");
	scoped(fd) int fd = open(ctx->etcdutl, O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || fstat(fd, &st))
		return err_errno(err, ERR_FILE, "%s", ctx->etcdutl);
	if (upload_file(node, fd, (uint64_t)st.st_size, path, 0700, deadline, err) ||
	    try_tools(node, ctx, ctx->etcdutl, deadline, works, err))
		return -1;
	if (*works)
		return 0;
	err_set(err, ERR_REMOTE, "%s does not work as etcdutl on the node", ctx->etcdutl);
	return err_hint(err, "pass a statically linked etcdutl that matches the node's "
			     "architecture and etcd's minor version");
}

int restore_tool_check(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	static const char script[] =
		"t() { [ -x \"$1\" ] && case $(\"$1\" snapshot restore --help 2>/dev/null) in "
		"*--initial-cluster-token*) exit 0 ;; esac; }; "
		"t \"$(command -v etcdutl)\"; t \"$2/etcdutl\"; t \"$2/etcdctl\"; " EACH_TOOL
		"t \"$p\"; done; done; exit 1";
	scoped(mem) char *folder = path_run(ctx, "tool");
	struct pids pids;
	int status;

	if (ctx->etcdutl)
		return access(ctx->etcdutl, R_OK) ? err_errno(err, ERR_FILE, "%s", ctx->etcdutl)
						  : 0;
	if (probe_own_process(node, ctx, "etcd", deadline, &pids, err))
		return -1;
	if (!pids.count) /* to look into the image, a pod must be started */
		return 0;
	/* at most one process can have the database open */
	scoped(mem) char *root = mem_printf("/proc/%s/root", pids.list[0]);
	if (node_try(node, argv("sh", "-c", script, "sh", root, folder), deadline, NULL, &status,
		     err))
		return -1;
	if (!status)
		return 0;
	err_set(err, ERR_REMOTE, NO_TOOL);
	return err_hint(err, "pass --etcdutl FILE; it must match etcd's minor version");
}

int restore_tool_fetch(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	bool works = false;
	scoped(mem) char *folder = path_run(ctx, "tool");

	if (node_run(node, argv("install", "-d", "-m", "0700", folder), deadline, NULL, err))
		return -1;
	if (ctx->etcdutl)
		return from_user(node, ctx, deadline, &works, err);
	/* a run that is resumed may have a tool already, or half of one */
	if (try_tools(node, ctx, "etcd's image", deadline, &works, err) ||
	    (!works && from_image(node, ctx, deadline, &works, err)) ||
	    restore_tool_end_pod(node, ctx, deadline, err) ||
	    (!works && from_path(node, ctx, deadline, &works, err)))
		return -1;
	if (works)
		return 0;
	err_set(err, ERR_REMOTE, NO_TOOL);
	return err_hint(err, "pass --etcdutl FILE; it must match etcd's minor version (here %s)",
			play_node(ctx, node)->member->version
				? play_node(ctx, node)->member->version
				: "unknown");
}
