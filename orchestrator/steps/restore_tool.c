/*
 * Every tool is copied to the host and tried there: an image may have no shell, only etcdctl, or a
 * program that does not run on the host.
 */
#include "steps/restore_tool.h"

#include "base/log.h"
#include "node/scripts.h"
#include "snapshot/upload.h"
#include "steps/paths.h"
#include "steps/probe_own_process.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HELP_MAX = 64 * 1024 };

#define NO_TOOL                                                                                   \
	"no tool to restore with: neither etcd's image or directory nor the node's PATH has one " \
	"that works"

static int ask_tool(struct node *node, const char *path, uint64_t deadline, struct buf *help,
		    bool *can_restore, struct err *err)
{
	int status;

	if (node_try(node, argv(path, "snapshot", "restore", "--help"), deadline, help, &status,
		     err))
		return -1;
	*can_restore = !status && strstr(buf_str(help), "--initial-cluster-token");
	return 0;
}

/* *works: the tool exists and can restore.  Then also sets tool_is_etcdutl and tool_can_bump. */
static int try_tool(struct node *node, const struct play_ctx *ctx, bool etcdutl, uint64_t deadline,
		    bool *works, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	const char *path = TOOL_PATH(ctx, etcdutl);
	scoped(buf) struct buf help = BUF_INIT(HELP_MAX);
	bool found;

	*works = false;
	if (node_exists(node, path, deadline, &found, err) ||
	    (found && ask_tool(node, path, deadline, &help, works, err)))
		return -1;
	if (!*works)
		return 0;
	self->tool_is_etcdutl = etcdutl;
	self->tool_can_bump = strstr(buf_str(&help), "--bump-revision") &&
			      strstr(buf_str(&help), "--mark-compacted");
	return 0;
}

static int try_tools(struct node *node, const struct play_ctx *ctx, const char *source,
		     uint64_t deadline, bool *works, struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	if (try_tool(node, ctx, true, deadline, works, err) ||
	    (!*works && try_tool(node, ctx, false, deadline, works, err)))
		return -1;
	if (*works) {
		snprintf(self->tool_source, sizeof(self->tool_source), "%s", source);
		log_at(2, "%s: %s from %s%s", node->name,
		       self->tool_is_etcdutl ? "etcdutl" : "etcdctl", source,
		       self->tool_can_bump ? "" : " (cannot bump revisions)");
		return 0;
	}
	/* the next source must not find a broken tool in its place */
	return node_run(node, argv("rm", "-f", TOOL_PATH(ctx, true), TOOL_PATH(ctx, false)),
			deadline, NULL, err);
}

/* Appends the paths of what may be tools, a line each.  root NULL: on the PATH. */
static int list_tools(struct node *node, const char *root, uint64_t deadline, struct buf *out,
		      struct err *err)
{
	return node_run(node, argv(SH(list_tools), root), deadline, out, err);
}

/* The next plain path of such a list; NULL: there is none. */
static char *next_tool(char **rest)
{
	char *line;

	while ((line = strsep(rest, "\n")) && !path_is_plain(line))
		continue;
	return line;
}

static int from_root(struct node *node, const struct play_ctx *ctx, const char *root,
		     const char *source, uint64_t deadline, bool *works, struct err *err)
{
	scoped(buf) struct buf list = BUF_INIT(HELP_MAX);

	if (list_tools(node, root, deadline, &list, err))
		return -1;
	for (char *rest = list.data, *tool; !*works && (tool = next_tool(&rest));) {
		const char *to = TOOL_PATH(ctx, text_ends(tool, "etcdutl"));
		if (node_run(node, argv("install", "-m", "0700", tool, to), deadline, NULL, err) ||
		    try_tools(node, ctx, source, deadline, works, err))
			return -1;
	}
	return 0;
}

int restore_tool_return(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	return etcd.driver->return_tools ? etcd.driver->return_tools(&etcd, deadline, err) : 0;
}

static int from_user(struct node *node, const struct play_ctx *ctx, uint64_t deadline, bool *works,
		     struct err *err)
{
	scoped(fd) int fd = open(ctx->etcdutl, O_RDONLY | O_CLOEXEC);
	struct stat st;

	if (fd < 0 || fstat(fd, &st))
		return err_errno(err, ERR_FILE, "%s", ctx->etcdutl);
	if (upload_file(node, fd, (uint64_t)st.st_size, TOOL_PATH(ctx, true), 0700, deadline,
			err) ||
	    node_sync_file(node, TOOL_PATH(ctx, true), deadline, err) ||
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
	const struct service etcd = play_etcd(node, ctx);
	scoped(buf) struct buf list = BUF_INIT(HELP_MAX);
	scoped(mem) char *root = NULL, *own = path_run(ctx, "tool");
	struct pids pids;

	if (ctx->etcdutl)
		return access(ctx->etcdutl, R_OK) ? err_errno(err, ERR_FILE, "%s", ctx->etcdutl)
						  : 0;
	if (etcd.driver->return_tools) { /* to borrow them would change the node */
		if (probe_own_process(node, ctx, "etcd", deadline, &pids, err))
			return -1;
		if (!pids.count)
			return 0;
		root = mem_printf("/proc/%s/root", pids.list[0]);
	} else if (etcd.driver->lend_tools(&etcd, deadline, &root, err))
		return -1;
	if (list_tools(node, root, deadline, &list, err) ||
	    list_tools(node, NULL, deadline, &list, err) ||
	    list_tools(node, own, deadline, &list, err))
		return -1;
	for (char *rest = list.data, *tool; (tool = next_tool(&rest));) {
		scoped(buf) struct buf help = BUF_INIT(HELP_MAX);
		bool works;
		if (ask_tool(node, tool, deadline, &help, &works, err))
			return -1;
		if (works)
			return 0;
	}
	err_set(err, ERR_REMOTE, NO_TOOL);
	return err_hint(err, "pass --etcdutl FILE; it must match etcd's minor version");
}

int restore_tool_fetch(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);
	const char *source = etcd.member->image ? "etcd's image" : "etcd's directory";
	scoped(mem) char *directory = path_run(ctx, "tool"), *root = NULL;
	bool works = false;

	if (node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err))
		return -1;
	if (ctx->etcdutl)
		return from_user(node, ctx, deadline, &works, err);
	/* a run that is resumed may have a tool already, or half of one */
	if (try_tools(node, ctx, source, deadline, &works, err) ||
	    (!works && (etcd.driver->lend_tools(&etcd, deadline, &root, err) ||
			from_root(node, ctx, root, source, deadline, &works, err))) ||
	    restore_tool_return(node, ctx, deadline, err) ||
	    (!works && from_root(node, ctx, NULL, "the node's PATH", deadline, &works, err)))
		return -1;
	if (works)
		return 0;
	err_set(err, ERR_REMOTE, NO_TOOL);
	return err_hint(err, "pass --etcdutl FILE; it must match etcd's minor version (here %s)",
			etcd.member->version ? etcd.member->version : "unknown");
}
