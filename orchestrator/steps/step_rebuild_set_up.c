/*
 * step_rebuild_set_up: turns a blank host into a control plane whose pods are all stopped, and
 * back.
 *
 * Of the old certificates only the CAs return.  kubeadm would keep any other, whatever its names
 * and dates.
 */
#include "base/json.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "steps/kubeadm.h"
#include "steps/paths.h"
#include "steps/rebuild.h"
#include "steps/run_state.h"
#include "steps/step.h"

#include <stdio.h>

/* kubeadm's reset empties KUBELET_DIR, where a host may have had logins for registries. */
#define KUBELET_BEFORE "kubelet-before"

enum { NOTES_MAX = 256 * 1024 };

bool rebuild_server_is_plain(const char *url)
{
	return url && strncmp(url, "https://", 8) == 0 &&
	       !url[strspn(url, "abcdefghijklmnopqrstuvwxyz0123456789.-:/[]"
				"ABCDEFGHIJKLMNOPQRSTUVWXYZ")];
}

const struct tree *rebuild_notes_read(struct node *node, const char *run, struct arena *arena,
				      uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(NOTES_MAX);
	scoped(mem) char *path = service_path(run, REBUILD_NOTES);

	if (node_read(node, path, deadline, &text, err))
		return NULL;
	const struct tree *notes = json_parse(arena, buf_str(&text), text.len, NOTES_MAX, err);
	const char *directory = tree_string(notes, "certificatesDir");
	if (directory && path_is_plain(directory) &&
	    rebuild_server_is_plain(tree_string(notes, "server")) && tree_get(notes, "old"))
		return notes;
	err_set(err, ERR_CONFIG, "%s is damaged", path);
	return NULL;
}

int run_lacks_files(struct err *err)
{
	err_set(err, ERR_UNSAFE, "the run had stopped before it sent the control plane's files");
	return err_hint(err, "run the same command again, once this run is undone");
}

/* The manifests come first: a locked node must tell whoever resumes the run what its member is. */
int step_lock_blank(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(mem) char *run = path_run(ctx, NULL), *parked = path_run(ctx, "parked"),
			 *pods = path_run(ctx, REBUILD_PODS);
	bool ours;

	if (probe_lock(node, ctx, deadline, &ours, err))
		return -1;
	if (ours)
		return 0;
	if (!ctx->rebuild)
		return run_lacks_files(err);
	if (node_run(node, argv("install", "-d", "-m", "0700", RUNS, run, parked, pods), deadline,
		     NULL, err))
		return -1;
	for (const struct tree *at = ctx->rebuild->nodes[node->index].run_files->first; at;
	     at = at->next) {
		scoped(mem) char *path = path_run(ctx, at->key);
		if (node_write(node, at->text, at->len, path, 0600, deadline, err))
			return -1;
	}
	return step_lock_nodes(node, ctx, deadline, err);
}

int run_put_file(struct node *node, const char *run, const struct tar_entry *file,
		 uint64_t deadline, struct err *err)
{
	const bool link = file->kind == TAR_LINK;
	const char *kind = link ? "link" : file->kind == TAR_DIR ? "directory" : "file";
	const struct node_input input = { .fd = -1,
					  .data = link        ? file->link
						  : file->len ? file->data
							      : "",
					  .len = link ? strlen(file->link) : file->len };
	char mode[8], owner[24];

	snprintf(mode, sizeof(mode), "%04o", file->mode & 0777);
	snprintf(owner, sizeof(owner), "%u:%u", file->uid, file->gid);
	return node_feed(node, argv(SH(put_file), run, file->path, kind, mode, owner), &input,
			 deadline, err)
		       ? err_in(err, "cannot write %s", file->path)
		       : 0;
}

static int copy_directory(struct node *node, const char *from, const char *to, uint64_t deadline,
			  struct err *err)
{
	return node_run_writing(node, argv(SH(copy_directory), from, to), NULL, argv(to), deadline,
				err);
}

int step_put_files(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	scoped(mem) char *run = path_run(ctx, NULL), *before = path_run(ctx, KUBELET_BEFORE);
	bool done;

	if (run_state_marked(node, ctx, MARK_FILES_PUT, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	if (!ctx->rebuild)
		return run_lacks_files(err);
	const struct rebuild_node *wanted = &ctx->rebuild->nodes[node->index];
	for (size_t i = 0; i < wanted->file_count; i++)
		if (run_put_file(node, run, &wanted->files[i], deadline, err))
			return -1;
	if (copy_directory(node, KUBELET_DIR, before, deadline, err))
		return -1;
	return run_state_mark(node, ctx, MARK_FILES_PUT, deadline, err);
}

int step_drop_files(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(mem) char *run = path_run(ctx, NULL);

	if (node_run(node, argv(SH(drop_files), run), deadline, NULL, err)) {
		if (err->code != ERR_REMOTE)
			return -1;
		return err_hint(err,
				"copy the old file to its place, or keep the present one by "
				"deleting its line in %s/made; then: kubectl etcd-backup resume "
				"%s --undo",
				run, ctx->run);
	}
	return node_run(node, argv("systemctl", "daemon-reload"), deadline, NULL, err);
}

/* part: NULL for a phase that has none. */
static int run_phase(struct node *node, const struct play_ctx *ctx, const char *phase,
		     const char *part, uint64_t deadline, struct err *err)
{
	scoped(mem) char *config = mem_printf("--config=%s", RUN_PATH(ctx->run, REBUILD_KUBEADM));
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *notes = rebuild_notes_read(node, ctx->run, arena, deadline, err);

	if (!notes)
		return -1;
	if (kubeadm_run(node, argv("init", "phase", phase, config, part),
			tree_string(notes, "certificatesDir"), deadline, err))
		return err_in(err, "kubeadm init phase %s", phase);
	return 0;
}

int step_set_up_node(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	bool done;

	if (run_state_marked(node, ctx, MARK_SET_UP, deadline, &done, err))
		return -1;
	if (done)
		return 0;
	/* kubelet watches the directory only if it is there when it starts */
	if (run_state_mark(node, ctx, MARK_SET_UP_BEGUN, deadline, err) ||
	    node_run(node, argv("mkdir", "-p", MANIFESTS), deadline, NULL, err) ||
	    run_phase(node, ctx, "certs", "all", deadline, err) ||
	    run_phase(node, ctx, "kubeconfig", "all", deadline, err) ||
	    run_phase(node, ctx, "kubelet-start", NULL, deadline, err))
		return -1;
	return run_state_mark(node, ctx, MARK_SET_UP, deadline, err);
}

int step_reset_node(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct play_node *self = play_node(ctx, node);
	scoped(mem) char *mark = path_run(ctx, MARK_SET_UP_BEGUN),
			 *before = path_run(ctx, KUBELET_BEFORE);
	bool begun;

	if (node_exists(node, mark, deadline, &begun, err))
		return -1;
	if (!begun)
		return 0;
	const struct tree *notes = rebuild_notes_read(node, ctx->run, arena, deadline, err);
	const char *certificates = tree_string(notes, "certificatesDir");
	/* with admin.conf, kubeadm would wait for the API */
	if (!notes || node_run(node, argv("rm", "-f", ADMIN_CONF), deadline, NULL, err) ||
	    kubeadm_run(node, argv("reset", "phase", "cleanup-node", "--cert-dir", certificates),
			certificates, deadline, err) ||
	    copy_directory(node, before, KUBELET_DIR, deadline, err))
		return -1;
	/* drop-snapshot has done the same for the data dir */
	if (self->member->wal_dir && !self->data_existed &&
	    node_try(node, argv("rmdir", self->member->wal_dir), deadline, NULL, NULL, err))
		return -1;
	return node_run(node, argv("rm", "-f", mark), deadline, NULL, err);
}

/* From here on the steps of a restore find the node as if they had stopped its services. */
int step_mark_stopped(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	play_node(ctx, node)->services.stopped_at = 1; /* long ago: kubelet has no pod to end */
	if (run_state_mark(node, ctx, MARK_STOPPED "kube-controller-manager", deadline, err) ||
	    run_state_mark(node, ctx, MARK_STOPPED "kube-apiserver", deadline, err))
		return -1;
	return run_state_mark(node, ctx, MARK_STOPPED "etcd", deadline, err);
}

int step_start_other_pods(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			  struct err *err)
{
	scoped(mem) char *pods = path_run(ctx, REBUILD_PODS);
	scoped(buf) struct buf names = BUF_INIT(NOTES_MAX);

	if (node_run(node, argv("ls", "-1", pods), deadline, &names, err))
		return -1;
	for (char *rest = names.data, *name; (name = strsep(&rest, "\n")) && *name;) {
		scoped(mem) char *path = mem_printf("%s/%s", pods, name);
		if (node_run(node, argv("mv", "-t", MANIFESTS, "--", path), deadline, NULL, err))
			return -1;
	}
	return 0;
}

/* kubelet.conf has a certificate for a year.  kubeadm points it to the one that kubelet renews. */
int step_finish_kubelet(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *rewritten = tree_list(arena);

	tree_add(rewritten, tree_new_string(arena, "/etc/kubernetes/kubelet.conf"));
	if (node_run_writing(node, argv("systemctl", "enable", "kubelet"), NULL,
			     argv("/etc/systemd/system"), deadline, err) ||
	    kubeadm_rewind(node, ctx, deadline, err) ||
	    kubeadm_keep(node, ctx, rewritten, deadline, err))
		return -1;
	return run_phase(node, ctx, "kubelet-finalize", "all", deadline, err);
}
