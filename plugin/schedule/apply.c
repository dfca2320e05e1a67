#include "plugin/schedule/apply.h"

#include "base/json.h"
#include "base/yaml.h"
#include "plugin/cli/output.h"

#include <ctype.h>
#include <string.h>

enum { REQUEST_MS = 30 * 1000, OBJECT_MAX = 256 * 1024 };

const struct tree *manifest_read(struct arena *arena, const char *text, struct err *err)
{
	struct tree *list = tree_list(arena);

	for (const char *end; text; text = end ? end + 5 : NULL) {
		end = strstr(text, "\n---\n");
		size_t len = end ? (size_t)(end - text) : strlen(text);
		const struct tree *read = yaml_parse(arena, text, len, OBJECT_MAX, err);
		if (!read)
			return NULL;
		struct tree *object = tree_map(arena);
		object->first = read->first;
		tree_add(list, object);
	}
	return list;
}

static bool saves_to(const struct tree *cronjob, const char *url)
{
	const struct tree *pod =
		tree_at(cronjob, "spec", "jobTemplate", "spec", "template", "spec", NULL);

	for (const struct tree *at = tree_first(tree_first(pod, "containers"), "args"); at;
	     at = at->next) {
		const char *arg = tree_text(at);
		if (arg && strncmp(arg, "--to=", 5) == 0 && strcmp(arg + 5, url) == 0)
			return true;
	}
	return false;
}

int apply_check_others(struct kube *kube, const char *namespace, const char *name, const char *url,
		       struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *list = kube_get(
		kube, arena,
		"/apis/batch/v1/cronjobs?labelSelector=app.kubernetes.io%2Fname%3Detcd-backup",
		deadline_in(REQUEST_MS), err);

	for (const struct tree *at = tree_first(list, "items"); at; at = at->next) {
		const struct tree *metadata = tree_get(at, "metadata");
		const char *other = tree_string(metadata, "name"),
			   *where = tree_string(metadata, "namespace");
		if (!saves_to(at, url) || (text_same(other, name) && text_same(where, namespace)))
			continue;
		err_set(err, ERR_UNSAFE,
			"the CronJob %s/%s already saves to %s: each would prune the other's "
			"snapshots",
			where, other, url);
		return err_hint(err,
				"update that CronJob with --namespace %s --name %s, or choose "
				"another prefix in the store",
				where, other);
	}
	return list ? 0 : -1;
}

/* "/apis/batch/v1/namespaces/etcd-backup/cronjobs/etcd-backup"; *plural: "cronjobs". */
static const char *object_path(struct arena *arena, const struct tree *object, const char **plural)
{
	const struct tree *metadata = tree_get(object, "metadata");
	const char *version = tree_string(object, "apiVersion"),
		   *namespace = tree_string(metadata, "namespace");
	char *kind = arena_printf(arena, "%ss", tree_string(object, "kind"));

	for (char *at = kind; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	*plural = kind;
	return arena_printf(arena, "/%s/%s%s%s/%s/%s", strchr(version, '/') ? "apis" : "api",
			    version, namespace ? "/namespaces/" : "", namespace ? namespace : "",
			    kind, tree_string(metadata, "name"));
}

int apply_objects(struct kube *kube, const struct tree *objects, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();

	for (const struct tree *object = objects->first; object; object = object->next) {
		scoped(buf) struct buf text = BUF_INIT(OBJECT_MAX);
		const char *plural, *path = object_path(arena, object, &plural);
		const char *name = tree_text(tree_at(object, "metadata", "name", NULL));
		const char *query =
			arena_printf(arena, "%s?fieldManager=kubectl-etcd-backup", path);
		if (json_write(object, true, &text, err)) /* JSON is YAML */
			return -1;
		const struct kube_request request = { .method = "PATCH",
						      .type = "application/apply-patch+yaml",
						      .body = buf_str(&text) };
		if (!kube_send(kube, arena, query, &request, deadline_in(REQUEST_MS), err))
			return err_in(err, "%s/%s", plural, name);
		print_line("%s/%s applied", plural, name);
	}
	return 0;
}
