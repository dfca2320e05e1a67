/*
 * save_cronjob: reports the outcome of a CronJob's save or drill to Kubernetes.  `kubectl describe`
 * shows the Events, and `status` reads the ConfigMap.  The job has no permission to change the
 * CronJob or any other object.
 */
#include "base/json.h"
#include "kube/kube_api.h"
#include "plugin/save/outcome.h"

enum { BODY_MAX = 16 * 1024, REQUEST_MS = 10 * 1000 };

struct cronjob {
	struct kube *kube;
	struct arena *arena;
	const char *namespace, *name;
};

static int send_object(const struct cronjob *job, const char *method, const char *path,
		       const char *type, const struct tree *object, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(BODY_MAX);

	if (json_write(object, true, &text, err))
		return -1;
	const struct kube_request request = { method, type, .body = buf_str(&text) };
	return kube_send(job->kube, job->arena, path, &request, deadline_in(REQUEST_MS), err) ? 0
											      : -1;
}

/* A merge patch keeps the details of the last good save when this one has failed. */
static int set_status(const struct cronjob *job, const struct save_outcome *o, const char *when,
		      const char *store, struct err *err)
{
	struct arena *arena = job->arena;
	struct tree *top = tree_map(arena), *data = tree_map(arena);

	tree_set(arena, top, "data", data);
	tree_set_string(arena, data, "error", o->error); /* null removes it */
	if (o->error)
		tree_set_string(arena, data, "lastFailure", when);
	if (o->snapshot) {
		tree_set_string(arena, data, o->is_drill ? "lastDrill" : "lastSave", when);
		tree_set_string(arena, data, "snapshot", o->snapshot);
		tree_set_string(arena, data, "store", store);
		tree_set_string(arena, data, "revision",
				arena_printf(arena, "%llu", (unsigned long long)o->revision));
	}
	return send_object(job, "PATCH",
			   arena_printf(arena, "/api/v1/namespaces/%s/configmaps/%s",
					job->namespace, job->name),
			   "application/merge-patch+json", top, err);
}

static int add_event(const struct cronjob *job, const struct save_outcome *o, const char *when,
		     struct err *err)
{
	static const char *const reasons[2][2] = { { "Saved", "SaveFailed" },
						   { "Drilled", "DrillFailed" } };
	struct arena *arena = job->arena;
	struct tree *event = tree_map(arena), *metadata = tree_map(arena), *about = tree_map(arena),
		    *source = tree_map(arena);
	const struct tree *cronjob =
		kube_get(job->kube, arena,
			 arena_printf(arena, "/apis/batch/v1/namespaces/%s/cronjobs/%s",
				      job->namespace, job->name),
			 deadline_in(REQUEST_MS), err);

	if (!cronjob)
		return -1;
	tree_set_string(arena, metadata, "generateName", arena_printf(arena, "%s-", job->name));
	tree_set_string(arena, about, "apiVersion", "batch/v1");
	tree_set_string(arena, about, "kind", "CronJob");
	tree_set_string(arena, about, "namespace", job->namespace);
	tree_set_string(arena, about, "name", job->name);
	tree_set_string(arena, about, "uid", tree_text(tree_at(cronjob, "metadata", "uid", NULL)));
	tree_set_string(arena, source, "component", "etcd-backup");
	tree_set(arena, event, "metadata", metadata);
	tree_set(arena, event, "involvedObject", about);
	tree_set(arena, event, "source", source);
	tree_set_string(arena, event, "type", o->error ? "Warning" : "Normal");
	tree_set_string(arena, event, "reason", reasons[o->is_drill][o->error != NULL]);
	tree_set_string(arena, event, "message",
			o->error ? o->error
				 : arena_printf(arena, "snapshot %s, revision %llu", o->snapshot,
						(unsigned long long)o->revision));
	tree_set_string(arena, event, "firstTimestamp", when);
	tree_set_string(arena, event, "lastTimestamp", when);
	tree_set_number(arena, event, "count", 1);
	return send_object(job, "POST",
			   arena_printf(arena, "/api/v1/namespaces/%s/events", job->namespace),
			   "application/json", event, err);
}

int save_cronjob_check(const char *cronjob, struct err *err)
{
	const char *slash = cronjob ? strchr(cronjob, '/') : NULL;

	/* The check is strict because both names become part of a URL. */
	if (!cronjob)
		return 0;
	if (slash && slash != cronjob && slash[1] &&
	    strspn(cronjob, "abcdefghijklmnopqrstuvwxyz0123456789-./") == strlen(cronjob) &&
	    !strchr(slash + 1, '/'))
		return 0;
	return err_set(err, ERR_USAGE, "--cronjob %s: expected NAMESPACE/NAME", cronjob);
}

int save_cronjob_report(const struct save_outcome *o, const struct monitoring_settings *settings,
			struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(kube) struct kube *kube = kube_new(settings->kube, err);
	const char *slash = strchr(settings->cronjob, '/');
	struct cronjob job = { .kube = kube, .arena = arena };
	const char *when = TIME_TEXT(o->ended);

	if (!kube)
		return -1;
	job.namespace =
		arena_strndup(arena, settings->cronjob, (size_t)(slash - settings->cronjob));
	job.name = slash + 1;
	if (set_status(&job, o, when,
		       settings->store->to ? settings->store->to : settings->store->from, err))
		return -1;
	return add_event(&job, o, when, err);
}
