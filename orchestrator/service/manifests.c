#include "service/manifests.h"

#include "base/yaml.h"
#include "kube/static_pod.h"
#include "node/scripts.h"
#include "service/park_manifest.h"
#include "service/probe.h"

#include <limits.h>
#include <stdio.h>

enum { NAMES_MAX = 64 * 1024 };

static const char *const pods[] = { "etcd", "kube-apiserver" };

/* how: "has a container called" */
static int refuse_manifest(const char *path, const char *pod, const char *how, struct err *err)
{
	err_set(err, ERR_UNSAFE,
		"%s %s %s: kubelet reads every file there, and only %s.yaml would be stopped", path,
		how, pod, pod);
	return err_hint(err,
			"keep only %s.yaml, and move copies out of " MANIFESTS
			"; an etcd that is not the cluster's needs another container name",
			pod);
}

/* Refuses a file that could make kubelet start a second etcd or API server. */
static int check_file(struct node *node, const char *name, uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);
	scoped(mem) char *path = mem_printf(MANIFESTS "/%s", name);
	struct err unread = ERR_INIT;

	if (!text_is_printable(name) || strchr(name, '/') || *name == '.' ||
	    strlen(name) > NAME_MAX)
		return err_set(err, ERR_UNSAFE, "a file in " MANIFESTS " has an odd name: %.100s",
			       name);
	if (node_read(node, path, deadline, &text, err))
		return -1;
	const struct tree *tree =
		yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, &unread);
	for (size_t i = 0; i < 2; i++) {
		scoped(mem) char *own = mem_printf("%s.yaml", pods[i]);
		if (strcmp(name, own) == 0)
			continue;
		if (tree && static_pod_has_container(tree, pods[i]))
			return refuse_manifest(path, pods[i], "has a container called", err);
		/* kubelet may be able to parse what this program cannot */
		scoped(mem) char *how =
			mem_printf("cannot be parsed (%.120s) and mentions", unread.text);
		if (!tree && strstr(buf_str(&text), pods[i]))
			return refuse_manifest(path, pods[i], how, err);
	}
	return 0;
}

int manifests_check(struct node *node, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf names = BUF_INIT(NAMES_MAX);

	if (node_run(node, argv(SH(other_manifests), MANIFESTS), deadline, &names, err))
		return -1;
	for (char *rest = names.data; rest && *rest;)
		if (check_file(node, strsep(&rest, "\n"), deadline, err))
			return -1;
	return 0;
}

/* "NAMESPACE/NAME" of the pod in that file; NULL: it is unreadable, or lacks that container. */
static const char *read_pod_name(struct node *node, const char *path, const char *container,
				 struct arena *arena, uint64_t deadline)
{
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_MAX);

	if (node_read(node, path, deadline, &text, NO_ERR))
		return NULL;
	const struct tree *pod = yaml_parse(arena, buf_str(&text), text.len, MANIFEST_MAX, NO_ERR);
	const char *space = tree_string(tree_get(pod, "metadata"), "namespace"),
		   *name = tree_string(tree_get(pod, "metadata"), "name");
	if (!static_pod_has_container(pod, container))
		return NULL;
	return arena_printf(arena, "%s/%s", space ? space : "default", name ? name : "");
}

const char *manifests_find_override(struct node *node, const char *pod, struct arena *arena,
				    uint64_t deadline)
{
	scoped(buf) struct buf names = BUF_INIT(NAMES_MAX);
	scoped(mem) char *own = path_manifest(pod);
	const char *last = NULL;

	if (node_run(node, argv(SH(other_manifests), MANIFESTS), deadline, &names, NO_ERR))
		return NULL;
	const char *name = read_pod_name(node, own, pod, arena, deadline);
	for (char *rest = names.data; name && rest && *rest;) {
		const char *path = arena_printf(arena, MANIFESTS "/%s", strsep(&rest, "\n"));
		if (text_is_printable(path) && strcmp(path, last ? last : own) > 0 &&
		    text_same(name, read_pod_name(node, path, pod, arena, deadline)))
			last = path;
	}
	return last;
}

/* Whether the manifests are equal byte for byte, apart from a run's annotation. */
static bool is_unchanged(const struct buf *before, const struct buf *now)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf marked = BUF_INIT(2 * MANIFEST_MAX);
	const struct tree *tree = yaml_parse(arena, buf_str(now), now->len, MANIFEST_MAX, NO_ERR);
	const char *run = tree_text(tree_at(tree, "metadata", "annotations", RUN_ANNOTATION, NULL));

	if (buf_same(before, now))
		return true;
	return run &&
	       !static_pod_annotate(buf_str(before), before->len, RUN_ANNOTATION, run, &marked,
				    NO_ERR) &&
	       buf_same(&marked, now);
}

int manifests_changed(struct node *node, const char *run, uint64_t deadline,
		      char names[MANIFESTS_CHANGED], struct err *err)
{
	names[0] = '\0';
	for (size_t i = 0; i < 2; i++) {
		scoped(mem) char *old = path_of_run(run, "originals", pods[i]);
		scoped(mem) char *live = path_manifest(pods[i]);
		scoped(buf) struct buf before = BUF_INIT(MANIFEST_MAX),
				       now = BUF_INIT(MANIFEST_MAX);
		bool there[2];
		if (probe_exist(node, argv(old, live), 2, deadline, there, err))
			return -1;
		if (!there[0] || !there[1])
			continue;
		if (node_read(node, old, deadline, &before, err) ||
		    node_read(node, live, deadline, &now, err))
			return -1;
		size_t len = strlen(names);
		if (!is_unchanged(&before, &now))
			snprintf(names + len, MANIFESTS_CHANGED - len, "%s%s.yaml", len ? ", " : "",
				 pods[i]);
	}
	return 0;
}
