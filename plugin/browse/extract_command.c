/* extract: prints one object of a snapshot, ready for kubectl apply. */
#include "kube/api_resources.h"
#include "plugin/cli/options.h"
#include "store/search_snapshots.h"

enum { REQUESTS_MS = 60 * 1000, WORD_MAX = 256 };

struct object_argument {
	const char *prefix; /* of the snapshot's keys */
	char resource[WORD_MAX], name[WORD_MAX];
	const char *namespace_; /* its namespace */
	const char *plural;     /* of its resource; NULL: not known yet */
	char found_in[WORD_MAX], found_resource[OBJECT_RESOURCE_TEXT];
};

static int parse_arguments(const struct options *opts, struct object_argument *out, struct err *err)
{
	const char *object = opts->args[opts->arg_count - 1];
	char resource[WORD_MAX], namespace_[WORD_MAX];

	out->namespace_ = opts->namespace_ ? opts->namespace_ : "default";
	scoped(mem) char *namespace_path = mem_printf("n/%s", out->namespace_);
	if (!extract_parse(object, out->resource, out->name, WORD_MAX))
		return err_set(err, ERR_USAGE,
			       "\"%.80s\": expected RESOURCE/NAME, as in configmap/settings",
			       object);
	if (!extract_parse(namespace_path, resource, namespace_, WORD_MAX))
		return err_set(err, ERR_USAGE, "--namespace=%.80s is not a valid namespace",
			       out->namespace_);
	return 0;
}

static int key_matches(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct object_argument *wanted = arg;
	struct object_name name;

	(void)err;
	if (!extract_may_be(wanted->prefix, kv->key, wanted->namespace_, wanted->name))
		return 0;
	object_name_of(wanted->prefix, kv->key, &name);
	object_resource_text(&name, wanted->found_resource);
	return !wanted->plural || bolt_is(name.resource, wanted->plural);
}

static int has_object(void *arg, const struct snapshot *snapshot, struct etcd_db *db,
		      struct err *err)
{
	struct object_argument *wanted = arg;

	wanted->prefix = db->prefix;
	snprintf(wanted->found_in, sizeof(wanted->found_in), "%s", snapshot->name);
	return etcd_keys_each(db->keys, key_matches, wanted, err);
}

static int hint_other_snapshot(const struct browse *browse, struct object_argument *wanted,
			       struct err *err)
{
	const struct options *opts = browse->arg;
	const struct snapshot *own = &browse->plan->snapshot;
	struct snapshot_search search = { .like = &own->metadata,
					  .skip = opts->pitr.at ? NULL : own->name,
					  .look = has_object,
					  .arg = wanted };

	if (opts->store.from && own->has_metadata &&
	    search_snapshots(&opts->snapshot, &search, NO_ERR) > 0)
		return err_hint(err, "the snapshot %s still has %s/%s", wanted->found_in,
				wanted->found_resource, wanted->name);
	return err_hint(err, "check the namespace (-n), or try an older snapshot: `list` shows "
			     "their names and times");
}

/* Fails early for a missing object: starting the API server takes a minute. */
static int check_object_exists(struct browse *browse, struct err *err)
{
	const struct snapshot *snapshot = &browse->plan->snapshot;
	struct object_argument wanted = { .plural = NULL };
	const struct snapshot_search search = { .look = has_object, .arg = &wanted };

	if (parse_arguments(browse->arg, &wanted, err))
		return -1;
	int found = search_one_snapshot(snapshot, &search, err);
	if (found)
		return found < 0 ? -1 : 0;
	err_set(err, ERR_KUBE, "%s has no %s \"%s\" in namespace %s", snapshot->shown,
		wanted.resource, wanted.name, wanted.namespace_);
	return hint_other_snapshot(browse, &wanted, err);
}

/* NULL: KUBE: no such resource, or no such object; or the error of the connection. */
static struct tree *fetch_object(struct kube *client, struct object_argument *wanted,
				 struct arena *arena, uint64_t deadline, struct err *err)
{
	struct api_resources resources;

	if (api_resources_read(client, arena, deadline, &resources, err))
		return NULL;
	const struct api_resource *resource = api_resources_find(&resources, wanted->resource);
	if (!resource) {
		err_set(err, ERR_KUBE, "the snapshot's API has no resource \"%s\"%s%s",
			wanted->resource,
			resources.unanswered_groups ? "; these groups did not answer: " : "",
			resources.unanswered_groups ? resources.unanswered_groups : "");
		return NULL;
	}
	scoped(mem) char *path = api_resources_path(resource, wanted->namespace_, wanted->name);
	const struct tree *object = kube_get(client, arena, path, deadline, err);
	wanted->plural = resource->name;
	if (object && object->kind != TREE_MAP) {
		err_set(err, ERR_KUBE, "%s: the answer is not an object", path);
		return NULL;
	}
	return (struct tree *)(uintptr_t)object; /* the caller owns the arena */
}

static int print_object(struct browse *browse, struct err *err)
{
	const struct options *opts = browse->arg;
	struct arena *arena = arena_new();
	uint64_t deadline = deadline_sooner(browse->deadline, REQUESTS_MS);
	struct object_argument wanted = { .plural = NULL };
	scoped(kube) struct kube *client =
		drill_api_client(browse_node(browse), &browse->plan->ctx, deadline, err);
	enum output output = opts->print.output == OUTPUT_JSON ? OUTPUT_JSON : OUTPUT_YAML;
	struct tree *object = client && !parse_arguments(opts, &wanted, err)
				      ? fetch_object(client, &wanted, arena, deadline, err)
				      : NULL;

	if (object)
		extract_strip(object);
	else if (wanted.plural && err->cause == CAUSE_MISSING)
		hint_other_snapshot(browse, &wanted, err);
	int failed = object ? print_tree(object, output, err) : -1;
	arena_wipe(arena);
	return failed;
}

static int cmd_extract(const struct options *opts, struct err *err)
{
	struct object_argument ignored;

	/* a typing error should show before the snapshot is restored */
	if (parse_arguments(opts, &ignored, err))
		return -1;
	return browse_run(&opts->browse, opts->arg_count > 1 ? opts->args[0] : NULL,
			  check_object_exists, print_object, opts, err);
}

static const struct flag extract_flags[] = {
	{ GROUP_ACTION, "node", 0, FLAG_TEXT, OPTION(browse.node), "NAME",
	  "Use this control-plane node (default: the first)" },
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "NAMESPACE",
	  "The object's namespace (default: default)" },
	{ 0 },
};

const struct command extract_command = {
	.name = "extract",
	.usage = "SNAPSHOT RESOURCE/NAME",
	.args_min = 2,
	.args_max = 2,
	.about = "Print one object of a snapshot, ready to apply",
	.details = "Starts the snapshot as browse does, and prints the object as YAML.  Leaves\n"
		   "out what only a cluster may set: uid, resourceVersion, generation,\n"
		   "managedFields, creationTimestamp, selfLink, deletionTimestamp,\n"
		   "ownerReferences and status.  A Secret is printed with its value.",
	.examples = "  # Bring one object back\n"
		    "  kubectl etcd-backup extract prod.db configmap/settings -n shop | "
		    "kubectl apply -f -\n",
	.flags = { extract_flags, pitr_flags, snapshot_flags, skip_hash_flags, trial_flags,
		   ignore_flags, document_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "origin", "signature" },
	.run = cmd_extract,
};
