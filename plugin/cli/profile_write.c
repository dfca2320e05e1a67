/* profile_write: makes a profile of a command line, stores it, and keeps its nodes current. */
#include "base/certificate.h"
#include "base/file.h"
#include "base/yaml.h"
#include "cluster/fingerprints.h"
#include "plugin/cli/profile_parts.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sys/file.h>
#include <unistd.h>

const char *profile_name(const struct options *opts, struct arena *arena)
{
	if (opts->profile.name && !text_same(opts->profile.name, "none"))
		return opts->profile.name;
	if (opts->profile.used)
		return opts->profile.used->key;
	const char *context = profile_context(&opts->kube, arena).name;
	return context ? context : "default";
}

/* The value as a later command needs it, in any directory; NULL: it is of no use then. */
static const char *lasting_value(const char *setting, const char *value, struct arena *arena)
{
	if (!profile_is_path(setting, value)) /* the query of a store's URL is a token */
		return text_same(setting, "store")
			       ? arena_strndup(arena, value, strcspn(value, "?"))
			       : value;
	return file_lasting(arena, value);
}

static void add_setting(const struct options *opts, const struct flag *flag, struct tree *profile,
			struct arena *arena)
{
	const char *setting = flag_setting(flag);
	const void *field = (const char *)opts + flag->field;
	struct texts values = { .count = 0 };
	struct tree *list = tree_list(arena);

	/* a time to look back to is for one command only */
	if (!setting || tree_get(profile, setting) || text_same(setting, "s3-version-at"))
		return;
	if (flag->kind == FLAG_NUMBER && *(const unsigned *)field)
		tree_set_number(arena, profile, setting, *(const unsigned *)field);
	if (flag->kind == FLAG_TEXTS)
		values = *(const struct texts *)field;
	if (flag->kind == FLAG_TEXT && *(const char *const *)field)
		values.items[values.count++] = *(const char *const *)field;
	for (size_t i = 0; i < values.count; i++) {
		const char *value = lasting_value(setting, values.items[i], arena);
		if (value)
			tree_add(list, tree_new_string(arena, value));
	}
	if (list->first)
		tree_set(arena, profile, setting, list->first->next ? list : list->first);
}

static const struct tree *find_node(const struct tree *profile, const char *name,
				    const char *address)
{
	for (const struct tree *at = tree_first(profile, "nodes"); at; at = at->next)
		if (text_same(tree_string(at, "name"), name) &&
		    text_same(tree_string(at, "address"), address))
			return at;
	return NULL;
}

/* Adds the listed nodes.  A node that was not reached keeps its host key from `before`. */
static void add_nodes(const struct tree *list, const struct tree *before, bool pinned,
		      struct tree *profile, struct arena *arena)
{
	struct tree *nodes = tree_list(arena);

	for (const struct tree *node = list->first; node; node = node->next) {
		const struct tree *old =
			find_node(before, tree_string(node, "name"), tree_string(node, "address"));
		const struct tree *key = tree_get(node, "host-key");
		struct tree *one = tree_without(arena, node, " etcd host-key ");
		if (pinned || tree_is_true(old, "pinned"))
			tree_set_bool(arena, one, "pinned", true);
		tree_set_shared(arena, one, "etcd", tree_get(node, "etcd"));
		tree_set_shared(arena, one, "host-key", key ? key : tree_get(old, "host-key"));
		tree_add(nodes, one);
	}
	if (tree_same(nodes, tree_get(before, "nodes")))
		tree_set_shared(arena, profile, "nodes-since", tree_get(before, "nodes-since"));
	else
		tree_set_time(arena, profile, "nodes-since", now_unix());
	tree_set(arena, profile, "nodes", nodes);
}

/* Each fingerprint once, though every member names it. */
static void add_cas(const char *key, const char *cas, struct tree *profile, struct arena *arena)
{
	const char *all = NULL;

	for (char *rest = arena_strdup(arena, cas), *one; (one = strsep(&rest, " "));)
		if (!all || !strstr(all, one))
			all = arena_join_list(arena, all, " ", one);
	if (all)
		tree_set_string(arena, profile, key, all);
}

struct tree *profile_make(const struct options *opts, struct discovery *d, struct arena *arena)
{
	const struct profile_context context = profile_context(&opts->kube, arena);
	const struct tree *before = opts->profile.used;
	const char *cluster_ca = pki_fingerprints_cluster_ca(d);
	const char *etcd_ca = pki_fingerprints_etcd_cas(d);
	struct tree *profile = tree_map(arena);
	/* with --nodes, the current context may be that of any cluster */
	const bool context_fits =
		d->api_answered || (cluster_ca && context.ca &&
				    certificate_fingerprints_share(cluster_ca, context.ca));

	profile->key = profile_name(opts, arena);
	if (!context_fits) {
		tree_set_shared(arena, profile, "context", tree_get(before, "context"));
		tree_set_shared(arena, profile, "context-ca", tree_get(before, "context-ca"));
	} else if (!text_same(context.name, profile->key)) {
		tree_set_string(arena, profile, "context", context.name);
	}
	for (const struct command *const *c = commands; *c; c++)
		for (size_t i = 0; (*c)->flags[i]; i++)
			for (const struct flag *flag = (*c)->flags[i]; flag->name; flag++)
				add_setting(opts, flag, profile, arena);
	for (const struct tree *at = before ? before->first : NULL; at; at = at->next)
		if (!tree_get(profile, at->key) && !options_takes(opts, at->key) &&
		    options_find_setting(&(struct suggestion){ .typed = at->key }))
			tree_set_shared(arena, profile, at->key, at); /* one of another command */
	add_cas("cluster-ca", cluster_ca ? cluster_ca : tree_string(before, "cluster-ca"), profile,
		arena);
	add_cas("etcd-ca", etcd_ca ? etcd_ca : tree_string(before, "etcd-ca"), profile, arena);
	if (context_fits && cluster_ca && context.ca &&
	    !certificate_fingerprints_share(cluster_ca, context.ca))
		add_cas("context-ca", context.ca, profile, arena);
	add_nodes(known_cluster_list(d, arena), before, opts->discover.nodes != NULL, profile,
		  arena);
	return profile;
}

/* The file of profiles, which nobody else changes while `lock` is open. */
struct profiles {
	struct arena *arena;
	const char *path;
	int lock;
	struct buf text;
	const struct tree *all; /* by name; NULL: there are none */
};

static void profiles_scoped(struct profiles *file)
{
	file_close(&file->lock);
	buf_release(&file->text);
	arena_free(file->arena);
}

/* The file itself is replaced, so the lock is on its directory.  Without locks it goes on. */
static int profiles_open(struct profiles *file, struct err *err)
{
	*file = (struct profiles){ .arena = arena_new(), .text = BUF_INIT(PROFILES_MAX) };
	file->path = profile_path(file->arena);
	file->lock = open(dirname(arena_strdup(file->arena, file->path)),
			  O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (file->lock >= 0)
		flock(file->lock, LOCK_EX);
	const struct tree *document = profiles_read(file->path, file->arena, &file->text, err);
	file->all = tree_get(document, "profiles");
	return document ? 0 : -1;
}

static int profiles_put(const struct profiles *file, const struct tree *profile, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(PROFILES_MAX);
	struct tree *document = tree_map(file->arena), *all = tree_map(file->arena);

	for (const struct tree *at = file->all ? file->all->first : NULL; at; at = at->next)
		if (!text_same(at->key, profile->key))
			tree_set_shared(file->arena, all, at->key, at);
	tree_set_shared(file->arena, all, profile->key, profile);
	tree_set(file->arena, document, "profiles", all);
	if (yaml_update(buf_str(&file->text), document, &text, err))
		return err_in(err, "%s", file->path);
	return file_replace(file->path, &text) ? err_errno(err, ERR_FILE, "%s", file->path) : 0;
}

int profile_write(const struct tree *profile, bool dry_run, enum profile_change *change,
		  struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(profiles) struct profiles file = { .lock = -1 };

	if (profile_check(profile, "the new profile", err) ||
	    (!dry_run && file_make_parents(profile_path(arena), err)) || profiles_open(&file, err))
		return -1;
	const struct tree *old = tree_get(file.all, profile->key);
	if (profiles_differ(old, profile)) {
		err_set(err, ERR_UNSAFE, "%s:%zu: profile \"%s\" is of another cluster", file.path,
			old->line + 1, profile->key);
		return err_hint(err, "give this cluster a profile of its own: --profile NEW-NAME");
	}
	*change = !old                      ? PROFILE_CREATED
		  : tree_same(old, profile) ? PROFILE_UNCHANGED
					    : PROFILE_UPDATED;
	return dry_run || *change == PROFILE_UNCHANGED ? 0 : profiles_put(&file, profile, err);
}

static int update_nodes(const char *name, const struct tree *list, struct err *err)
{
	scoped(profiles) struct profiles file = { .lock = -1 };

	if (profiles_open(&file, err))
		return -1;
	const struct tree *old = tree_get(file.all, name);
	if (!old || profile_check(old, file.path, err)) /* it was edited meanwhile */
		return old ? -1 : 0;
	struct tree *profile = tree_without(file.arena, old, " nodes nodes-since ");
	profile->key = name;
	add_nodes(list, old, false, profile, file.arena);
	if (tree_same(old, profile))
		return 0;
	log_at(1, "the nodes of profile \"%s\" have changed", name);
	return profiles_put(&file, profile, err);
}

void profile_update_nodes(const char *name, const struct tree *list)
{
	struct err err = ERR_INIT;

	if (update_nodes(name, list, &err))
		log_warning_once(
			"the profile still has the old nodes, because it cannot be updated: %s",
			err.text);
}
