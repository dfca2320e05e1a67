/*
 * init_watch: sees the first job's snapshot and the first segment of the WAL arrive in the store.
 */
#include "plugin/init/init.h"

#include "base/json.h"
#include "pitr/wal_archive.h"

#include <poll.h>

enum {
	REQUEST_MS = 30 * 1000,
	POLL_MS = 1000,
	JOB_MAX = 256 * 1024,
	SEGMENT_OLD_S = 6 * 60, /* an idle cluster stores a segment every five minutes */
};

struct watch {
	const struct init_jobs *jobs;
	const struct schedule *s;
	const struct metadata *own;
	struct store *store;
	uint64_t timeout_ms;
	/* paths in the API */
	const char *cronjob, *record, *job, *job_pods, *deployment, *archive_pods;
	uint64_t wal_after; /* the segment that is waited for ends later, in seconds since 1970 */
};

const char *init_pod_problem(struct arena *arena, const struct tree *pod)
{
	const struct tree *container = tree_first(tree_get(pod, "status"), "containerStatuses");
	const struct tree *waiting = tree_at(container, "state", "waiting", NULL);
	const struct tree *ended = tree_at(container, "state", "terminated", NULL);
	const char *reason = tree_string(waiting, "reason");
	/* after ErrImagePull the kubelet tries once more, and then backs off */
	const bool is_stuck =
		reason && !text_among(reason, " ContainerCreating PodInitializing ErrImagePull ");

	if (tree_at(pod, "metadata", "deletionTimestamp", NULL) ||
	    (!is_stuck && !tree_number(ended, "exitCode")))
		return NULL;
	if (text_same(reason, "CrashLoopBackOff"))
		ended = tree_at(container, "lastState", "terminated", NULL);
	const struct tree *state = ended ? ended : waiting;
	const char *message = tree_string(state, "message");
	reason = tree_string(state, "reason");
	return arena_printf(arena, "%s: %.*s", reason ? reason : "Error",
			    (int)(message ? strlen(message) - text_ends(message, "\n") : 0),
			    message ? message : "");
}

static const struct tree *get(const struct watch *w, struct arena *arena, const char *path,
			      struct err *err)
{
	return kube_get(w->jobs->kube, arena, path, deadline_in(REQUEST_MS), err);
}

/* Deletes an object or a collection, if it exists. */
static int delete (const struct watch *w, const char *path, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct kube_request request = { .method = "DELETE",
					      .type = "application/json",
					      .body = "{\"propagationPolicy\":\"Background\"}" };

	if (!kube_send(w->jobs->kube, arena, path, &request, deadline_in(REQUEST_MS), err) &&
	    err->cause != CAUSE_MISSING)
		return -1;
	*err = ERR_INIT;
	return 0;
}

/*
 * -1: a pod has a problem.  Those of an earlier try do not count: they have another image, or
 * another owner than this UID (NULL: any).
 */
static int check_pods(const struct watch *w, struct arena *arena, const char *path,
		      const char *owner, struct err *err)
{
	const struct tree *pods = get(w, arena, path, err);

	for (const struct tree *pod = tree_first(pods, "items"); pod; pod = pod->next) {
		const struct tree *metadata = tree_get(pod, "metadata");
		const char *name = tree_string(metadata, "name");
		const char *problem = init_pod_problem(arena, pod);
		const struct tree *container = tree_first(tree_get(pod, "spec"), "containers");
		const char *uid = tree_string(tree_first(metadata, "ownerReferences"), "uid");
		if (!problem || !text_same(tree_string(container, "image"), w->s->image) ||
		    (owner && !text_same(uid, owner)))
			continue;
		err_set(err, ERR_KUBE, "pod %s/%s: %s", w->s->namespace, name, problem);
		return err_hint(err, "see: kubectl describe pod -n %s %s", w->s->namespace, name);
	}
	return pods ? 0 : -1;
}

/* Returns 1 when the wait is over, 0 to go on, or -1. */
typedef int look_fn(const struct watch *w, struct arena *arena, struct err *err);

static int wait_for(const struct watch *w, look_fn *look, const char *what, const char *pods,
		    struct err *err)
{
	const uint64_t deadline = deadline_in(w->timeout_ms);

	for (bool is_first = true; ms_until(deadline); is_first = false) {
		scoped(arena) struct arena *arena = arena_new();
		const int result = look(w, arena, err);
		if (result)
			return result < 0 ? err_in(err, "%s", what) : 0;
		if (is_first)
			log_progress("waiting for %s", what);
		poll(NULL, 0, POLL_MS);
	}
	err_set(err, ERR_TIMEOUT, "%s has not arrived in %llu s", what,
		(unsigned long long)w->timeout_ms / 1000);
	return err_hint(err, "see: kubectl logs -n %s %s; kubectl get events -n %s",
			w->s->namespace, pods, w->s->namespace);
}

/* Until the Deployment is rolled out, a segment may come from a pod with the old settings. */
static int look_at_archive(const struct watch *w, struct arena *arena, struct err *err)
{
	scoped(wal_archive) struct wal_archive archive = { .wal = NULL };
	const struct tree *deployment = get(w, arena, w->deployment, err);
	const struct tree *status = tree_get(deployment, "status");

	if (!deployment || check_pods(w, arena, w->archive_pods, NULL, err))
		return -1;
	if (tree_number(status, "observedGeneration") <
		    tree_number(tree_get(deployment, "metadata"), "generation") ||
	    tree_number(status, "updatedReplicas") != tree_number(status, "replicas") ||
	    !tree_number(status, "availableReplicas"))
		return 0;
	if (wal_archive_list(w->store, &archive, err))
		return -1;
	return wal_archive_end(&archive, w->own->cluster.id) > w->wal_after;
}

static int wait_for_segment(struct watch *w, uint64_t after, const char *what, struct err *err)
{
	const uint64_t old = now_unix() - SEGMENT_OLD_S;

	w->wal_after = after > old ? after : old;
	return wait_for(w, look_at_archive, what,
			arena_printf(w->jobs->arena, "deployment/%s-archive", w->s->name), err);
}

/*
 * A pod reads its Secret only once, and one that has failed waits for minutes before it tries
 * again.
 */
static int restart_archive(const struct watch *w, struct err *err)
{
	if (!w->jobs->updates_secret &&
	    !check_pods(w, w->jobs->arena, w->archive_pods, NULL, NO_ERR))
		return 0;
	return delete (w, w->archive_pods, err);
}

/*
 * As `kubectl create job --from`.  Its pod reports a failure at once, and does not try for an hour.
 */
static int start_job(const struct watch *w, struct err *err)
{
	struct arena *arena = w->jobs->arena;
	scoped(buf) struct buf spec = BUF_INIT(JOB_MAX);
	const struct tree *cronjob = get(w, arena, w->cronjob, err);
	const struct tree *template = tree_at(cronjob, "spec", "jobTemplate", "spec", NULL);
	const struct tree *container =
		tree_first(tree_at(template, "template", "spec", NULL), "containers");

	if (!cronjob)
		return -1;
	for (struct tree *at = container ? container->first : NULL; at; at = at->next)
		if (text_same(at->key, "args"))
			tree_add(at, tree_new_string(arena, "--retry=0"));
	if (json_write(template, true, &spec, err) || delete (w, w->job, err))
		return -1;
	const struct kube_request request = {
		.method = "POST",
		.type = "application/json",
		.body = arena_printf(
			arena,
			"{\"apiVersion\":\"batch/v1\",\"kind\":\"Job\",\"spec\":%s,\"metadata\":{"
			"\"name\":\"%s-init\","
			"\"annotations\":{\"cronjob.kubernetes.io/instantiate\":\"manual\"},"
			"\"ownerReferences\":[{\"apiVersion\":\"batch/v1\",\"kind\":\"CronJob\","
			"\"name\":\"%s\",\"uid\":\"%s\",\"controller\":true}]}}",
			buf_str(&spec), w->s->name, w->s->name,
			tree_text(tree_at(cronjob, "metadata", "uid", NULL)))
	};
	const char *path = arena_strndup(arena, w->job, (size_t)(strrchr(w->job, '/') - w->job));
	return kube_send(w->jobs->kube, arena, path, &request, deadline_in(REQUEST_MS), err) ? 0
											     : -1;
}

static int look_at_job(const struct watch *w, struct arena *arena, struct err *err)
{
	const struct tree *job = get(w, arena, w->job, err), *status = tree_get(job, "status");

	if (!job)
		return -1;
	if (tree_number(status, "succeeded"))
		return 1;
	if (check_pods(w, arena, w->job_pods, tree_text(tree_at(job, "metadata", "uid", NULL)),
		       err))
		return -1;
	if (!tree_number(status, "failed"))
		return 0;
	err_set(err, ERR_KUBE, "the job has failed");
	return err_hint(err, "see: kubectl describe job -n %s %s-init", w->s->namespace,
			w->s->name);
}

/*
 * Sets *taken_at if the last job has passed with today's settings, and we find its snapshot in the
 * store; else to 0.  Each job records its outcome in the ConfigMap.
 */
static int find_job_snapshot(const struct watch *w, uint64_t *taken_at, struct err *err)
{
	struct arena *arena = w->jobs->arena;
	const struct tree *record = get(w, arena, w->record, err), *data = tree_get(record, "data");
	const char *name = tree_string(data, "snapshot");
	struct catalog_entry entry;
	bool none;

	*taken_at = 0;
	if (!name || tree_get(data, "error"))
		return record ? 0 : -1;
	if (catalog_find(w->store, arena, name, &entry, &none, err))
		return none ? (*err = ERR_INIT, 0) : -1;
	if (entry.state != CATALOG_OK || entry.metadata.taken_at < w->jobs->changed_at)
		return 0;
	log_progress("the CronJob has saved %s", name);
	*taken_at = entry.metadata.taken_at;
	return 0;
}

static int prove_job(const struct watch *w, uint64_t *taken_at, struct err *err)
{
	const char *job = arena_printf(w->jobs->arena, "job/%s-init", w->s->name);

	if (find_job_snapshot(w, taken_at, err))
		return -1;
	if (*taken_at)
		return 0;
	if (start_job(w, err) || wait_for(w, look_at_job, "the first job's snapshot", job, err) ||
	    find_job_snapshot(w, taken_at, err))
		return -1;
	if (*taken_at)
		return 0;
	err_set(err, ERR_KUBE,
		"the job has ended, but has recorded no snapshot that is in the store");
	return err_hint(err, "see: kubectl logs -n %s %s", w->s->namespace, job);
}

static void set_paths(struct watch *w)
{
	struct arena *arena = w->jobs->arena;
	const char *name = w->s->name, *namespace = w->s->namespace;
	const char *core = arena_printf(arena, "/api/v1/namespaces/%s", namespace);
	const char *batch = arena_printf(arena, "/apis/batch/v1/namespaces/%s", namespace);

	w->cronjob = arena_printf(arena, "%s/cronjobs/%s", batch, name);
	w->record = arena_printf(arena, "%s/configmaps/%s", core, name);
	w->job = arena_printf(arena, "%s/jobs/%s-init", batch, name);
	w->job_pods = arena_printf(arena, "%s/pods?labelSelector=job-name%%3D%s-init", core, name);
	w->deployment = arena_printf(arena, "/apis/apps/v1/namespaces/%s/deployments/%s-archive",
				     namespace, name);
	w->archive_pods =
		arena_printf(arena, "%s/pods?labelSelector=app.kubernetes.io%%2Finstance%%3D%s,%s",
			     core, name, "app.kubernetes.io%2Fname%3Detcd-backup-archive");
}

int init_watch(const struct init_jobs *jobs, const struct metadata *own, uint64_t timeout_ms,
	       struct err *err)
{
	const struct schedule *s = jobs->schedule;
	scoped(store) struct store *store = NULL;
	struct watch w = { .jobs = jobs, .s = s, .own = own, .timeout_ms = timeout_ms };
	uint64_t taken_at;

	set_paths(&w);
	if (store_options_open(s->save->store, s->save->store->to, -1, &store, err))
		return -1;
	w.store = store;
	/*
	 * A new archive begins with a snapshot, and one of the same second would get the same name.
	 */
	if (s->ships_wal && (restart_archive(&w, err) ||
			     wait_for_segment(&w, 0, "the first segment of the WAL", err)))
		return -1;
	if (prove_job(&w, &taken_at, err))
		return -1;
	return s->ships_wal ? wait_for_segment(&w, taken_at, "the WAL after that snapshot", err)
			    : 0;
}
