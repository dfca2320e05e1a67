#include "steps/kubeadm.h"

#include "node/scripts.h"
#include "steps/rebuild.h"

/* Below the run's directory.  An undo has other copies: those from before the run. */
#define KEPT "before-kubeadm"

enum { WORDS_MAX = 8 };

int kubeadm_run(struct node *node, const char *const words[], const char *certificates,
		uint64_t deadline, struct err *err)
{
	const char *args[4 + WORDS_MAX + 1] = { SH(kubeadm) };

	for (size_t i = 0; i < WORDS_MAX && words[i]; i++)
		args[4 + i] = words[i];
	return node_run_writing(node, args, NULL,
				argv(RUNS_PARENT, RUNS_PARENT "/pki", KUBELET_DIR, certificates),
				deadline, err);
}

int kubeadm_keep(struct node *node, const struct play_ctx *ctx, const struct tree *paths,
		 uint64_t deadline, struct err *err)
{
	const char *directory = RUN_PATH(ctx->run, KEPT);

	if (!paths || !paths->first)
		return 0;
	if (node_run(node, argv("install", "-d", "-m", "0700", directory), deadline, NULL, err))
		return -1;
	for (const struct tree *at = paths->first; at; at = at->next)
		if (node_run(node, argv(SH(put_file), directory, at->text, "keep"), deadline, NULL,
			     err))
			return err_in(err, "cannot keep %s", at->text);
	return 0;
}

int kubeadm_rewind(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	return node_run(node, argv(SH(drop_files), RUN_PATH(ctx->run, KEPT)), deadline, NULL, err);
}
