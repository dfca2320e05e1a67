/* init_jobs: installs the jobs and their Secret, and changes only what differs. */
#include "plugin/init/init.h"

#include "base/base64.h"
#include "plugin/schedule/apply.h"

enum { VALUE_MAX = 64 * 1024 };

/* Adds the environment variables that open the store. */
static int add_credentials(const struct init_jobs *jobs, struct tree *data, struct err *err)
{
	const struct schedule *s = jobs->schedule;
	const char *url = s->save->store->to;
	scoped(store) struct store *store = NULL;

	if (store_options_open(s->save->store, url, -1, &store, err))
		return -1;
	for (const struct tree *at = store_variables(store, jobs->arena)->first; at;
	     at = at->next) {
		scoped(buf) struct buf text = BUF_SECRET(VALUE_MAX);
		base64_encode(at->text, strlen(at->text), true, &text);
		tree_set_string(jobs->arena, data, at->key, buf_str(&text));
	}
	if (tree_get(data, store_credential_names(url)[0]))
		return 0;
	err_set(err, ERR_CONFIG,
		"your credentials for the store are temporary, so the jobs cannot use them");
	return err_hint(err,
			"create the Secret %s/%s with lasting ones first; or add --s3-role ARN; or "
			"--skip credentials, if the nodes have a role",
			s->namespace, s->secret);
}

static struct tree *new_secret(const struct init_jobs *jobs)
{
	struct arena *arena = jobs->arena;
	struct tree *secret = tree_map(arena), *metadata = tree_map(arena);

	tree_set_string(arena, metadata, "name", jobs->schedule->secret);
	tree_set_string(arena, metadata, "namespace", jobs->schedule->namespace);
	tree_set_string(arena, secret, "apiVersion", "v1");
	tree_set_string(arena, secret, "kind", "Secret");
	tree_set(arena, secret, "metadata", metadata);
	return secret;
}

/* The API server records these times, so an init that was interrupted loses none. */
static void note_change_time(struct init_jobs *jobs, const struct tree *live)
{
	if (!live || !text_among(tree_string(live, "kind"), " CronJob Deployment Secret "))
		return;
	for (const struct tree *at = tree_first(tree_get(live, "metadata"), "managedFields"); at;
	     at = at->next) {
		const char *text = tree_string(at, "time");
		uint64_t time;
		if (!tree_get(at, "subresource") && text && !parse_time(text, &time) &&
		    time > jobs->changed_at)
			jobs->changed_at = time;
	}
}

static bool is_same(struct arena *arena, const struct tree *a, const struct tree *b)
{
	return tree_same(tree_without(arena, a, " metadata status "),
			 tree_without(arena, b, " metadata status ")) &&
	       tree_same(tree_at(a, "metadata", "labels", NULL),
			 tree_at(b, "metadata", "labels", NULL));
}

/* Only the API server knows its defaults, so a dry run says whether the object would change. */
static int plan_object(struct init_jobs *jobs, const struct tree *object, struct err *err)
{
	struct arena *arena = jobs->arena;
	const struct tree *live, *applied = NULL;

	if (apply_find(jobs->kube, arena, object, &live, err) ||
	    (live && !(applied = apply_object(jobs->kube, arena, object, true, err))))
		return -1;
	note_change_time(jobs, live);
	if (live && is_same(arena, live, applied))
		return 0;
	const char **names = live ? &jobs->updated : &jobs->created;
	*names = arena_join_list(arena, *names, ", ", apply_name(arena, object));
	jobs->updates_secret |= live && text_same(tree_string(object, "kind"), "Secret");
	tree_set_shared(arena, jobs->changed, NULL, object);
	return 0;
}

/* A Secret that the user has made may hold credentials with fewer rights than ours, so it stays. */
static int plan_secret(struct init_jobs *jobs, struct err *err)
{
	struct tree *secret = new_secret(jobs), *data = tree_map(jobs->arena);
	const struct tree *live;

	if (apply_find(jobs->kube, jobs->arena, secret, &live, err))
		return -1;
	jobs->keeps_secret = live && !tree_find(tree_at(live, "metadata", "managedFields", NULL),
						"manager", APPLY_MANAGER);
	note_change_time(jobs, live);
	if (jobs->keeps_secret)
		return 0;
	tree_set(jobs->arena, secret, "data", data);
	return add_credentials(jobs, data, err) ? -1 : plan_object(jobs, secret, err);
}

int init_jobs_plan(struct init_jobs *jobs, bool credentials, struct err *err)
{
	const struct schedule *s = jobs->schedule;
	const struct tree *namespace = jobs->objects->first;

	jobs->changed = tree_list(jobs->arena);
	/* The Secret must be there before the first pod starts. */
	if (apply_check_others(jobs->kube, s, err) || plan_object(jobs, namespace, err) ||
	    (credentials && plan_secret(jobs, err)))
		return -1;
	for (const struct tree *object = namespace->next; object; object = object->next)
		if (plan_object(jobs, object, err))
			return -1;
	return 0;
}

int init_jobs_apply(struct init_jobs *jobs, struct err *err)
{
	for (const struct tree *object = jobs->changed->first; object; object = object->next) {
		const struct tree *live = apply_object(jobs->kube, jobs->arena, object, false, err);
		if (!live)
			return -1;
		note_change_time(jobs, live);
		log_progress("%s applied", apply_name(jobs->arena, object));
	}
	return 0;
}
