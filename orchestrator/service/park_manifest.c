#include "service/park_manifest.h"

#include "base/log.h"
#include "base/mem.h"
#include "service/manifests.h"
#include "verbs/paths.h"
#include "service/probe.h"

#include <stdlib.h>
#include <string.h>

#define ANNOTATED "annotated"

int find_manifests(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		   uint64_t deadline, struct manifest_place out[PODS_MAX], struct err *err)
{
	enum { EACH = 4 };
	char *paths[PODS_MAX * EACH] = { NULL };
	bool there[PODS_MAX * EACH];
	size_t count = 0;

	for (; pods[count / EACH]; count += EACH) {
		const char *pod = pods[count / EACH];
		paths[count] = path_manifest(pod);
		paths[count + 1] = path_parked(ctx, pod);
		paths[count + 2] = path_original(ctx, pod);
		paths[count + 3] = path_of_run(ctx->run, ANNOTATED, pod);
	}
	int failed = probe_exist(node, (const char *const *)paths, count, deadline, there, err);
	for (size_t i = 0; i < count; i++)
		free(paths[i]);
	for (size_t i = 0; !failed && i < count; i += EACH)
		out[i / EACH] = (struct manifest_place){ .live = there[i],
							 .parked = there[i + 1],
							 .started = there[i + 2],
							 .copy_ready = there[i + 3] };
	return failed;
}

/* A command with files at its end; it is not sent when there are none. */
struct file_command {
	const char *args[PODS_MAX * 2 + 5];
	char *files[PODS_MAX * 2];
	size_t options, count;
};

static void file_command_scoped(struct file_command *command)
{
	for (size_t i = 0; i < command->count; i++)
		free(command->files[i]);
}

static void file_command_add_take(struct file_command *command, char *path)
{
	command->args[command->options + command->count] = path;
	command->files[command->count++] = path;
}

static int file_command_run(struct node *node, const struct file_command *command,
			    uint64_t deadline, struct err *err)
{
	return command->count ? node_run(node, command->args, deadline, NULL, err) : 0;
}

int park_manifests(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		   const struct manifest_place at[PODS_MAX], uint64_t deadline, struct err *err)
{
	scoped(mem) char *parked = path_run(ctx, "parked");
	scoped(file_command) struct file_command park = { .args = { "mv", "-t", parked, "--" },
							  .options = 4 };
	scoped(file_command) struct file_command drop_copies = { .args = { "rm", "-f", "--" },
								 .options = 3 };

	for (size_t i = 0; pods[i]; i++) {
		if (!at[i].live)
			continue;
		/* if the original is parked or kept, the live file is this run's copy */
		if (!at[i].parked)
			file_command_add_take(&park, at[i].started ? path_original(ctx, pods[i])
								   : path_manifest(pods[i]));
		if (at[i].parked || at[i].started)
			file_command_add_take(&drop_copies, path_manifest(pods[i]));
	}
	if (file_command_run(node, &park, deadline, err) ||
	    file_command_run(node, &drop_copies, deadline, err))
		return -1;
	return node_run(node, argv("sync", "-d", MANIFESTS, parked), deadline, NULL, err);
}

/* Writes a copy with the annotation into the folder from which it is renamed into place. */
static int write_copy(struct node *node, const struct play_ctx *ctx, const char *pod,
		      const struct buf *text, const char *annotation, uint64_t deadline,
		      struct err *err)
{
	scoped(buf) struct buf out = BUF_INIT(2 * MANIFEST_MAX);
	scoped(mem) char *copy = path_of_run(ctx->run, ANNOTATED, pod);
	struct err annotate_err = ERR_INIT;

	if (static_pod_annotate(buf_str(text), text->len, RUN_ANNOTATION, annotation, &out,
				&annotate_err)) {
		log_at(2, "%s: %s goes back without an annotation: %s", node->name, pod,
		       annotate_err.text);
		buf_clear(&out);
		buf_add(&out, buf_str(text), text->len);
	}
	return node_write(node, out.data, out.len, copy, 0600, deadline, err);
}

/* The controllers do not depend on the data, and keep theirs. */
int pick_manifest(struct node *node, const struct play_ctx *ctx, const char *pod, bool parked,
		  uint64_t deadline, char **path, struct err *err)
{
	bool kept = false;

	if (ctx->target_run && strcmp(pod, api_pods[1]) != 0 && strcmp(pod, api_pods[2]) != 0) {
		scoped(mem) char *before = path_of_run(ctx->target_run, "originals", pod);
		if (node_exists(node, before, deadline, &kept, err))
			return -1;
		if (kept)
			*path = mem_strdup(before);
	}
	if (!kept)
		*path = parked ? path_parked(ctx, pod) : path_manifest(pod);
	return 0;
}

static int write_copies(struct node *node, const struct play_ctx *ctx, const char *const pods[],
			struct manifest_place at[PODS_MAX], uint64_t deadline, struct err *err)
{
	for (size_t i = 0; pods[i]; i++) {
		scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
		scoped(mem) char *from = NULL;
		/* a live original may have been edited, so its copy is always rewritten */
		if (at[i].live ? at[i].parked || at[i].started : at[i].copy_ready || !at[i].parked)
			continue;
		if (pick_manifest(node, ctx, pods[i], at[i].parked, deadline, &from, err) ||
		    node_read(node, from, deadline, &text, err) ||
		    write_copy(node, ctx, pods[i], &text, ctx->run, deadline, err))
			return -1;
		at[i].copy_ready = true;
	}
	return 0;
}

int prepare_manifests(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		      uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];

	if (find_manifests(node, ctx, pods, deadline, at, err))
		return -1;
	return write_copies(node, ctx, pods, at, deadline, err);
}

int unpark_manifests(struct node *node, const struct play_ctx *ctx, const char *const pods[],
		     struct manifest_place at[PODS_MAX], uint64_t deadline, struct err *err)
{
	scoped(mem) char *originals = path_run(ctx, "originals");
	scoped(file_command) struct file_command put_back = {
		.args = { "mv", "-t", MANIFESTS, "--" }, .options = 4
	};
	scoped(file_command) struct file_command keep = { .args = { "mv", "-t", originals, "--" },
							  .options = 4 };
	bool keeps = false;

	if (!ctx->undoing && write_copies(node, ctx, pods, at, deadline, err))
		return -1;
	for (size_t i = 0; pods[i]; i++) {
		keeps |= !ctx->undoing && (at[i].parked || at[i].started);
		if (!at[i].parked)
			continue;
		if (ctx->undoing) { /* the original replaces whatever is there */
			file_command_add_take(&put_back, path_parked(ctx, pods[i]));
			continue;
		}
		file_command_add_take(&keep, path_parked(ctx, pods[i]));
		if (at[i].copy_ready)
			file_command_add_take(&put_back, path_of_run(ctx->run, ANNOTATED, pods[i]));
	}
	if (file_command_run(node, &put_back, deadline, err) ||
	    node_run(node, argv("sync", "-d", MANIFESTS), deadline, NULL, err))
		return -1;
	/* if nothing is kept, the run may have finished here already and the folder be gone */
	if (!keeps)
		return 0;
	if (file_command_run(node, &keep, deadline, err))
		return -1;
	return node_run(node, argv("sync", "-d", originals), deadline, NULL, err);
}

int renew_manifest(struct node *node, const struct play_ctx *ctx, const char *pod, unsigned attempt,
		   uint64_t deadline, struct err *err)
{
	scoped(mem) char *manifest = path_manifest(pod);
	scoped(mem) char *copy = path_of_run(ctx->run, ANNOTATED, pod);
	scoped(mem) char *annotation = mem_printf("%s.%u", ctx->run, attempt);
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);

	if (node_read(node, manifest, deadline, &text, err) ||
	    write_copy(node, ctx, pod, &text, annotation, deadline, err))
		return -1;
	return node_run(node, argv("mv", "-T", copy, manifest), deadline, NULL, err);
}
