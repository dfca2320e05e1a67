#include "service/park_manifest.h"

#include "base/log.h"
#include "service/manifests.h"

#include <stdlib.h>

#define ANNOTATED "annotated"

char *path_manifest(const char *pod)
{
	return mem_printf(MANIFESTS "/%s.yaml", pod);
}

char *path_of_run(const char *run, const char *directory, const char *pod)
{
	return mem_printf(RUNS "/%s/%s/%s.yaml", run, directory, pod);
}

int find_manifests(const struct service *s, uint64_t deadline, struct manifest_place out[PODS_MAX],
		   struct err *err)
{
	enum { EACH = 4 };
	char *paths[PODS_MAX * EACH] = { NULL };
	bool there[PODS_MAX * EACH];
	size_t count = 0;

	for (; s->programs[count / EACH]; count += EACH) {
		const char *pod = s->programs[count / EACH];
		paths[count] = path_manifest(pod);
		paths[count + 1] = path_of_run(s->run, "parked", pod);
		paths[count + 2] = path_of_run(s->run, "originals", pod);
		paths[count + 3] = path_of_run(s->run, ANNOTATED, pod);
	}
	int failed = probe_exist(s->node, (const char *const *)paths, count, deadline, there, err);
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

int park_manifests(const struct service *s, const struct manifest_place at[PODS_MAX],
		   uint64_t deadline, struct err *err)
{
	scoped(mem) char *parked = service_path(s->run, "parked");
	scoped(file_command) struct file_command park = { .args = { "mv", "-t", parked, "--" },
							  .options = 4 };
	scoped(file_command) struct file_command drop_copies = { .args = { "rm", "-f", "--" },
								 .options = 3 };

	for (size_t i = 0; s->programs[i]; i++) {
		if (!at[i].live)
			continue;
		/* if the original is parked or kept, the live file is this run's copy */
		if (!at[i].parked)
			file_command_add_take(
				&park, at[i].started
					       ? path_of_run(s->run, "originals", s->programs[i])
					       : path_manifest(s->programs[i]));
		if (at[i].parked || at[i].started)
			file_command_add_take(&drop_copies, path_manifest(s->programs[i]));
	}
	if (file_command_run(s->node, &park, deadline, err) ||
	    file_command_run(s->node, &drop_copies, deadline, err))
		return -1;
	return 0;
}

/* Writes a copy with the annotation into the directory from which it is renamed into place. */
static int write_copy(const struct service *s, const char *pod, const struct buf *text,
		      const char *annotation, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf out = BUF_INIT(2 * MANIFEST_MAX);
	scoped(mem) char *copy = path_of_run(s->run, ANNOTATED, pod);
	struct err annotate_err = ERR_INIT;

	if (static_pod_annotate(buf_str(text), text->len, RUN_ANNOTATION, annotation, &out,
				&annotate_err)) {
		log_at(2, "%s: %s goes back without an annotation: %s", s->node->name, pod,
		       annotate_err.text);
		buf_clear(&out);
		buf_add(&out, buf_str(text), text->len);
	}
	return node_write(s->node, out.data, out.len, copy, 0600, deadline, err);
}

/* The controllers do not depend on the data, so as a rule they keep theirs. */
int pick_manifest(const struct service *s, const char *pod, bool parked, uint64_t deadline,
		  char **path, struct err *err)
{
	scoped(mem) char *before = s->earlier_run ? path_of_run(s->earlier_run, "originals", pod)
						  : path_of_run(s->run, INCOMING, pod);
	bool kept = false;

	if ((s->new_files || (s->earlier_run && !s->optional)) &&
	    node_exists(s->node, before, deadline, &kept, err))
		return -1;
	if (kept)
		*path = mem_strdup(before);
	else
		*path = parked ? path_of_run(s->run, "parked", pod) : path_manifest(pod);
	return 0;
}

static int write_copies(const struct service *s, struct manifest_place at[PODS_MAX],
			uint64_t deadline, struct err *err)
{
	for (size_t i = 0; s->programs[i]; i++) {
		scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
		scoped(mem) char *from = NULL;
		/* a live original may have been edited, so its copy is always rewritten */
		if (at[i].live ? at[i].parked || at[i].started : at[i].copy_ready || !at[i].parked)
			continue;
		if (pick_manifest(s, s->programs[i], at[i].parked, deadline, &from, err) ||
		    node_read(s->node, from, deadline, &text, err) ||
		    write_copy(s, s->programs[i], &text, s->run, deadline, err))
			return -1;
		at[i].copy_ready = true;
	}
	return 0;
}

int prepare_manifests(const struct service *s, uint64_t deadline, struct err *err)
{
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, deadline, at, err))
		return -1;
	return write_copies(s, at, deadline, err);
}

int join_manifest(const struct service *s, const char *members, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX), joining = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = NULL;
	struct manifest_place at[PODS_MAX];

	if (find_manifests(s, deadline, at, err))
		return -1;
	if (at[0].started)
		return 0;
	if (pick_manifest(s, s->programs[0], at[0].parked, deadline, &path, err) ||
	    node_read(s->node, path, deadline, &text, err))
		return -1;
	if (static_pod_join(buf_str(&text), members ? members : "a=https://a", &joining, err)) {
		err->code = ERR_UNSAFE;
		err_in(err, "%s", path);
		return err_hint(err, "write that flag as kubeadm does, on a line of its own: "
				     "- --initial-cluster=NAME=URL");
	}
	if (members && s->undoing) /* an undo puts back the original, and no copy */
		return node_write(s->node, joining.data, joining.len, path, 0600, deadline, err);
	return members ? write_copy(s, s->programs[0], &joining, s->run, deadline, err) : 0;
}

int unpark_manifests(const struct service *s, struct manifest_place at[PODS_MAX], uint64_t deadline,
		     struct err *err)
{
	scoped(mem) char *originals = service_path(s->run, "originals");
	scoped(file_command) struct file_command put_back = {
		.args = { "mv", "-t", MANIFESTS, "--" }, .options = 4
	};
	scoped(file_command) struct file_command keep = { .args = { "mv", "-t", originals, "--" },
							  .options = 4 };

	if (!s->undoing && write_copies(s, at, deadline, err))
		return -1;
	for (size_t i = 0; s->programs[i]; i++) {
		if (!at[i].parked)
			continue;
		/* in an undo the original replaces whatever is there */
		file_command_add_take(s->undoing ? &put_back : &keep,
				      path_of_run(s->run, "parked", s->programs[i]));
		if (!s->undoing && at[i].copy_ready)
			file_command_add_take(&put_back,
					      path_of_run(s->run, ANNOTATED, s->programs[i]));
	}
	if (file_command_run(s->node, &put_back, deadline, err))
		return -1;
	return file_command_run(s->node, &keep, deadline, err);
}

int renew_manifest(const struct service *s, const char *pod, unsigned attempt, uint64_t deadline,
		   struct err *err)
{
	scoped(mem) char *manifest = path_manifest(pod);
	scoped(mem) char *copy = path_of_run(s->run, ANNOTATED, pod);
	scoped(mem) char *annotation = mem_printf("%s.%u", s->run, attempt);
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);

	if (node_read(s->node, manifest, deadline, &text, err) ||
	    write_copy(s, pod, &text, annotation, deadline, err))
		return -1;
	return node_run(s->node, argv("mv", "-T", copy, manifest), deadline, NULL, err);
}
