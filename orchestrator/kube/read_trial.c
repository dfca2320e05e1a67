#include "kube/read_trial.h"

#include "etcd/etcd_names.h"
#include "etcd/etcd_records.h"
#include "kube/kube_api.h"

enum { ASK_MS = 15 * 1000, OBJECTS_MAX = 2000, TRIES = 3 };

/* The objects of one resource, in all namespaces or in one. */
struct sample {
	struct kube *kube;
	struct etcd_client *etcd;
	struct arena *arena;
	const char *group, *resource; /* "/api/v1", "pods" */
	const char *root;             /* "/registry/pods" */
	bool only_system;
	struct etcd_records stored;
};

/* Reads the keys at a revision (0: the newest).  Returns as etcd_records_page(). */
static int read_stored(struct sample *s, uint64_t revision, struct err *err)
{
	const char *below = s->only_system ? "/kube-system" : "";
	const struct etcd_range range = { arena_printf(s->arena, "%s%s/", s->root, below),
					  arena_printf(s->arena, "%s%s0", s->root, below),
					  .limit = revision || s->only_system ? 0 : OBJECTS_MAX,
					  .deadline = deadline_in(ASK_MS) };

	s->stored.count = 0;
	s->stored.revision = revision;
	return etcd_records_page(s->etcd, &range, s->arena, &s->stored, err);
}

static const struct tree *read_listed(const struct sample *s, const char *query, struct err *err)
{
	static const struct kube_request only_metadata = {
		.accept = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"
	};
	const char *path =
		arena_printf(s->arena, "%s%s/%s?%s", s->group,
			     s->only_system ? "/namespaces/kube-system" : "", s->resource, query);

	return kube_send(s->kube, s->arena, path, &only_metadata, deadline_in(ASK_MS), err);
}

/* The first difference, as a clause; NULL: there is none. */
static const char *find_difference(const struct sample *s, const struct tree *list)
{
	const size_t listed = tree_count(tree_get(list, "items"));

	for (const struct tree *at = tree_first(list, "items"); at; at = at->next) {
		const struct tree *metadata = tree_get(at, "metadata");
		const char *space = tree_string(metadata, "namespace"),
			   *name = tree_string(metadata, "name");
		const char *key = arena_printf(s->arena, "%s/%s/%s", s->root, space ? space : "",
					       name ? name : "");
		const struct etcd_record *stored = etcd_records_find(&s->stored, key);
		if (!stored || stored->modified != tree_number(metadata, "resourceVersion"))
			return arena_printf(s->arena, "it lists %s%s, which etcd does not have",
					    stored ? "a version of " : "", key);
	}
	if (listed == s->stored.count)
		return NULL;
	return arena_printf(s->arena, "it lists %zu %s, but etcd has %zu", listed, s->resource,
			    s->stored.count);
}

/* For an exact revision and a limit, the server reads from etcd if its cache has failed. */
static int explain_failure(const struct sample *s, const char **difference, struct err *err)
{
	const char *query =
		arena_printf(s->arena, "resourceVersionMatch=Exact&resourceVersion=%llu&limit=%d",
			     (unsigned long long)s->stored.revision, OBJECTS_MAX);
	struct err why = ERR_INIT;

	if (err->cause == CAUSE_BEHIND) {
		*difference = arena_printf(s->arena, "it does not get the newest %s: %s",
					   s->resource, err->text);
		*err = ERR_INIT;
		return 0;
	}
	read_listed(s, query, &why);
	if (why.cause != CAUSE_UNREADABLE)
		return -1;
	err_set(err, ERR_ALARM, "it cannot read all %s: %s", s->resource, why.text);
	err_because(err, CAUSE_UNREADABLE);
	return err_hint(err, "give it the encryption key that wrote that object, in the file of "
			     "--encryption-provider-config.  If that key is lost, this brings back "
			     "the last version that it can read: kubectl etcd-backup revert "
			     "RESOURCE/NAME -n NAMESPACE");
}

/* A list says at which revision it stands, so writes in between make no false difference. */
static int compare_once(struct sample *s, const char **difference, struct err *err)
{
	int more = read_stored(s, 0, err);
	uint64_t newest = 1;

	s->only_system |= more > 0;
	if (more < 0 || (more && read_stored(s, 0, err) < 0))
		return -1;
	for (size_t i = 0; i < s->stored.count; i++)
		newest = s->stored.list[i].modified > newest ? s->stored.list[i].modified : newest;
	const struct tree *list = read_listed(
		s,
		arena_printf(s->arena, "resourceVersionMatch=NotOlderThan&resourceVersion=%llu",
			     (unsigned long long)newest),
		err);
	if (!list)
		return explain_failure(s, difference, err);
	*difference = find_difference(s, list);
	if (*difference &&
	    !read_stored(s, tree_number(tree_get(list, "metadata"), "resourceVersion"), NO_ERR))
		*difference = find_difference(s, list);
	return 0;
}

static int compare(struct sample *s, struct err *err)
{
	const char *difference = NULL;

	for (int i = 0; i < TRIES; i++) {
		if (compare_once(s, &difference, err))
			return -1;
		if (!difference)
			return 0;
	}
	err_set(err, ERR_ALARM, "%s", difference);
	return err_hint(err, "its cache is out of date, and so may be those of its clients.  On "
			     "that node: pkill -x 'kube-apiserver|kube-controller|kube-scheduler'; "
			     "systemctl restart kubelet");
}

int read_trial(struct kube *kube, const struct apiserver *api, struct etcd_client *etcd,
	       struct err *err)
{
	static const char *const resources[][2] = { { "/api/v1", "secrets" },
						    { "/api/v1", "configmaps" },
						    { "/api/v1", "pods" },
						    { "/apis/apps/v1", "deployments" } };
	int failed = 0;

	for (size_t i = 0; !failed && i < LENGTH(resources); i++) {
		struct sample s = { kube, etcd, arena_new(), resources[i][0],
				    .resource = resources[i][1] };
		s.root = arena_printf(s.arena, "%s/%s", kube_key_prefix(s.arena, api->etcd_prefix),
				      s.resource);
		if (!api->etcd_overrides ||
		    !strstr(api->etcd_overrides, arena_printf(s.arena, "/%s#", s.resource)))
			failed = compare(&s, err);
		etcd_records_release(&s.stored);
		arena_wipe(s.arena); /* an annotation of a Secret may repeat its data */
	}
	return failed;
}
