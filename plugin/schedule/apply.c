#include "plugin/schedule/apply.h"

#include "base/json.h"
#include "base/yaml.h"

#include <ctype.h>

enum { REQUEST_MS = 30 * 1000, OBJECT_MAX = 2 * 1024 * 1024 };

const struct tree *manifest_read(struct arena *arena, const char *text, struct err *err)
{
	struct tree *list = tree_list(arena);

	for (const char *end; text; text = end ? end + 5 : NULL) {
		end = strstr(text, "\n---\n");
		size_t len = end ? (size_t)(end - text) : strlen(text);
		const struct tree *read = yaml_parse(arena, text, len, OBJECT_MAX, err);
		if (!read)
			return NULL;
		tree_set_shared(arena, list, NULL, read);
	}
	return list;
}

int manifest_print(enum output output, struct arena *arena, const struct buf *text,
		   const struct tree *objects, struct err *err)
{
	struct tree *list = tree_map(arena);

	if (output != OUTPUT_JSON) {
		print_raw(buf_str(text), text->len);
		return print_flush(err);
	}
	tree_set_string(arena, list, "apiVersion", "v1");
	tree_set_string(arena, list, "kind", "List");
	tree_set_shared(arena, list, "items", objects);
	return print_tree(list, OUTPUT_JSON, err);
}

static bool has_argument(const struct tree *cronjob, const char *argument)
{
	const struct tree *pod =
		tree_at(cronjob, "spec", "jobTemplate", "spec", "template", "spec", NULL);

	return tree_find(tree_get(tree_first(pod, "containers"), "args"), NULL, argument);
}

static int refuse_lost_ca(const struct schedule *s, struct err *err)
{
	err_set(err, ERR_UNSAFE,
		"the jobs of %s/%s would lose the S3 server's CA, which init has given them",
		s->namespace, s->name);
	return err_hint(err, "change them with init, and name that CA with --s3-ca-file FILE.  If "
			     "they no longer need it, delete that CronJob first");
}

int apply_check_others(struct kube *kube, const struct schedule *s, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *url = s->save->store->to, *to = arena_printf(arena, "--to=%s", url);
	const struct tree *list = kube_get(
		kube, arena,
		"/apis/batch/v1/cronjobs?labelSelector=app.kubernetes.io%2Fname%3Detcd-backup",
		deadline_in(REQUEST_MS), err);

	for (const struct tree *at = tree_first(list, "items"); at; at = at->next) {
		const struct tree *metadata = tree_get(at, "metadata");
		const char *other = tree_string(metadata, "name"),
			   *where = tree_string(metadata, "namespace");
		if (!has_argument(at, to))
			continue;
		if (text_same(other, s->name) && text_same(where, s->namespace)) {
			if (!s->s3_ca && has_argument(at, "--s3-ca-file=" MANIFEST_S3_CA))
				return refuse_lost_ca(s, err);
			continue;
		}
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

const char *apply_name(struct arena *arena, const struct tree *object)
{
	char *name = arena_printf(arena, "%ss/%s", tree_string(object, "kind"),
				  tree_text(tree_at(object, "metadata", "name", NULL)));

	for (char *at = name; *at != '/'; at++)
		*at = (char)tolower((unsigned char)*at);
	return name;
}

/* "/apis/batch/v1/namespaces/etcd-backup/cronjobs/etcd-backup" */
static const char *object_path(struct arena *arena, const struct tree *object)
{
	const char *version = tree_string(object, "apiVersion"),
		   *namespace = tree_text(tree_at(object, "metadata", "namespace", NULL));

	return arena_printf(arena, "/%s/%s%s%s/%s", strchr(version, '/') ? "apis" : "api", version,
			    namespace ? "/namespaces/" : "", namespace ? namespace : "",
			    apply_name(arena, object));
}

const struct tree *apply_object(struct kube *kube, struct arena *arena, const struct tree *object,
				bool dry_run, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(OBJECT_MAX); /* it may be a Secret */
	const char *query = arena_printf(arena, "%s?fieldManager=" APPLY_MANAGER "%s",
					 object_path(arena, object), dry_run ? "&dryRun=All" : "");

	if (json_write(object, true, &text, err)) /* JSON is YAML */
		return NULL;
	const struct kube_request request = { .method = "PATCH",
					      .type = "application/apply-patch+yaml",
					      .body = buf_str(&text) };
	const struct tree *result =
		kube_send(kube, arena, query, &request, deadline_in(REQUEST_MS), err);
	if (!result)
		err_in(err, "%s", apply_name(arena, object));
	return result;
}

int apply_find(struct kube *kube, struct arena *arena, const struct tree *object,
	       const struct tree **live, struct err *err)
{
	*live = kube_get(kube, arena, object_path(arena, object), deadline_in(REQUEST_MS), err);
	if (!*live && err->cause != CAUSE_MISSING)
		return err_in(err, "%s", apply_name(arena, object));
	*err = ERR_INIT;
	return 0;
}

/* Only the user should delete what an earlier schedule has made. */
void apply_hint_leftovers(const struct schedule *s, struct kube *kube)
{
	scoped(arena) struct arena *arena = arena_new();
	const char *drill = arena_printf(arena, "/apis/batch/v1/namespaces/%s/cronjobs/%s-drill",
					 s->namespace, s->name);
	const char *wal = arena_printf(arena, "/apis/apps/v1/namespaces/%s/deployments/%s-archive",
				       s->namespace, s->name);

	if (!s->drill_cron && kube_get(kube, arena, drill, deadline_in(REQUEST_MS), NO_ERR))
		print_notice(
			"The drill CronJob of an earlier schedule still exists.  To remove it:\n"
			"  kubectl delete cronjob,configmap -n %s %s-drill",
			s->namespace, s->name);
	if (!s->ships_wal && kube_get(kube, arena, wal, deadline_in(REQUEST_MS), NO_ERR))
		print_notice("An earlier schedule still ships etcd's WAL.  To end that:\n"
			     "  kubectl delete deployment -n %s %s-archive\n"
			     "  kubectl etcd-backup archive --to %s --disable",
			     s->namespace, s->name, s->save->store->to);
}
