#include "verbs/pod_log.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "verbs/paths.h"
#include "service/probe.h"
#include "node/scripts.h"

#include <stdio.h>
#include <string.h>

enum { LINE_BYTES = 16 * 1024, FIRST_LOOK_MS = 3000, AGAIN_MS = 1000, LOOK_MS = 10 * 1000 };

/* A line has the message after time, stream and a flag. */
static void copy_message(const char *line, char *out, size_t size)
{
	scoped(arena) struct arena *arena = arena_new();
	struct err ignored = ERR_INIT;

	for (int words = 0; words < 3 && strchr(line, ' '); words++)
		line = strchr(line, ' ') + 1;
	/* etcd logs JSON, with a stack trace */
	const struct tree *entry = json_parse(arena, line, strlen(line), LINE_BYTES, &ignored);
	const char *message = tree_string(entry, "msg"), *why = tree_string(entry, "error");
	snprintf(out, size, "%s%s%s", message ? message : line, why ? ": " : "", why ? why : "");
}

bool pod_log_last_end(struct node *node, const char *pod, const char *since, uint64_t deadline,
		      struct pod_end *out)
{
	scoped(mem) char *manifest = path_manifest(pod);
	scoped(buf) struct buf text = BUF_INIT(LINE_BYTES);
	struct err ignored = ERR_INIT;
	struct pids pids;

	/* the log first: a process that starts in between must not count as ended */
	if (node_run(node, argv(SH(pod_log), pod, manifest, since ? since : manifest),
		     deadline, &text, &ignored))
		return false;
	buf_trim(&text);
	const char *line = strchr(buf_str(&text), '\n');
	if (!line || probe_static_pod(node, NULL, argv(pod), deadline, &pids, &ignored) ||
	    pids.count)
		return false;
	out->twice = strncmp(buf_str(&text), "0.", 2) != 0;
	copy_message(line + 1, out->line, sizeof(out->line));
	return true;
}

bool pod_log_gave_up(struct node *node, const struct play_ctx *ctx, const char *pod,
		     enum err_code code, uint64_t *next, struct err *err)
{
	scoped(mem) char *holder = path_run(ctx, "holder"); /* written when this process began */
	struct pod_end end;

	if (!*next)
		*next = deadline_in(FIRST_LOOK_MS);
	if (now_ms() < *next)
		return false;
	*next = deadline_in(AGAIN_MS);
	if (!pod_log_last_end(node, pod, holder, deadline_in(LOOK_MS), &end) || !end.twice)
		return false;
	err_set(err, code, "%s keeps ending: %s", pod, end.line);
	err_hint(err, "its whole log is on the node, in /var/log/pods/kube-system_%s-*/", pod);
	return true;
}
