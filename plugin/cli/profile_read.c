/* profile_read: reads the file of profiles, and checks a profile. */
#include "base/file.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "plugin/cli/profile_parts.h"

#include <stdlib.h>

/* The keys that are no flags.  Each list ends with NULL. */
static const char *const file_keys[] = { "profiles", NULL };
static const char *const own_keys[] = { "context", "context-ca",  "cluster-ca", "etcd-ca",
					"nodes",   "nodes-since", "s3-ca",      NULL };
static const char *const node_keys[] = { "name", "address", "host-key", "pinned", "etcd", NULL };

const char *profile_path(struct arena *arena)
{
	const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	return config && *config == '/'
		       ? arena_printf(arena, "%s/kubectl-etcd-backup/config.yaml", config)
		       : arena_printf(arena, "%s/.config/kubectl-etcd-backup/config.yaml",
				      home ? home : "");
}

/* Puts the place of the entry before the error's text.  Returns -1. */
static int err_at(const char *path, const struct tree *entry, struct err *err)
{
	return err_in(err, "%s:%zu", path, entry->line + 1);
}

static int expected(const char *what, const char *path, const struct tree *entry, struct err *err)
{
	err_set(err, ERR_CONFIG, "%s%sexpected %s", entry->key ? entry->key : "",
		entry->key ? ": " : "", what);
	return err_at(path, entry, err);
}

/* `s` may have a suggestion from other keys already. */
static int check_key(const char *const keys[], struct suggestion *s, const char *path,
		     const struct tree *entry, struct err *err)
{
	for (; *keys; keys++) {
		if (text_same(*keys, entry->key))
			return 0;
		suggest(s, *keys);
	}
	err_set(err, ERR_CONFIG, "unknown setting \"%s\"", entry->key);
	if (s->best[0])
		err_hint(err, "did you mean %s?", s->best);
	else
		err_hint(err, "the settings are listed in: kubectl etcd-backup help profile");
	return err_at(path, entry, err);
}

const struct tree *profiles_read(const char *path, struct arena *arena, struct buf *text,
				 struct err *err)
{
	if (!file_is_missing(path) && file_read_path(path, 0, text)) {
		err_errno(err, ERR_FILE, "%s", path);
		return NULL;
	}
	const struct tree *file = yaml_parse(arena, buf_str(text), text->len, PROFILES_MAX, err);
	if (!file) {
		err_in(err, "%s", path);
		return NULL;
	}
	const struct tree *const maps[] = { file, tree_get(file, "profiles") };
	for (size_t i = 0; i < 2; i++)
		if (maps[i] && maps[i]->kind != TREE_MAP && maps[i]->kind != TREE_NULL) {
			expected("a map, as in profiles: {prod: {store: URL}}", path, maps[i], err);
			return NULL;
		}
	for (const struct tree *at = file->first; at; at = at->next)
		if (check_key(file_keys, &(struct suggestion){ .typed = at->key }, path, at, err))
			return NULL;
	return file;
}

static int check_node(const struct tree *node, const char *path, struct err *err)
{
	static const char form[] = "a node such as {name: cp-1, address: 10.0.0.1}";

	if (node->kind != TREE_MAP)
		return expected(form, path, node, err);
	for (const struct tree *at = node->first; at; at = at->next) {
		if (check_key(node_keys, &(struct suggestion){ .typed = at->key }, path, at, err))
			return -1;
		const bool is_switch = text_among(at->key, " pinned etcd ");
		if (is_switch ? at->kind != TREE_BOOL
			      : !tree_text(at) || !at->len || !text_is_printable(at->text))
			return expected(is_switch ? "true or false" : "a string", path, at, err);
	}
	return tree_get(node, "name") && tree_get(node, "address")
		       ? 0
		       : expected(form, path, node, err);
}

static int check_nodes(const struct tree *nodes, const char *path, struct err *err)
{
	if (nodes->kind != TREE_LIST || tree_count(nodes) > CLUSTER_MEMBERS_MAX)
		return expected("a list such as [{name: cp-1, address: 10.0.0.1}]", path, nodes,
				err);
	for (const struct tree *at = nodes->first; at; at = at->next)
		if (check_node(at, path, err))
			return -1;
	return 0;
}

/* A secret key, or a URL with a password or a token. */
static bool is_secret(const char *setting, const char *value)
{
	const char *place = strstr(value, "://");

	if (strstr(value, "AGE-SECRET-KEY-") || strstr(value, "PRIVATE KEY-----"))
		return true;
	if (!place || !text_among(setting, " store s3-endpoint "))
		return false;
	place += strlen("://");
	const char *user_end = text_last(place, strcspn(place, "/"), '@');
	return strchr(place, '?') || (user_end && memchr(place, ':', (size_t)(user_end - place)));
}

static int check_setting(const struct tree *entry, const char *path, struct err *err)
{
	struct suggestion s = { .typed = entry->key };
	const struct flag *flag = options_find_setting(&s);
	const bool is_list = flag && flag->kind == FLAG_TEXTS && entry->kind == TREE_LIST;
	uint64_t since;

	if (!flag && check_key(own_keys, &s, path, entry, err))
		return -1;
	if (text_same(entry->key, "nodes"))
		return check_nodes(entry, path, err);
	if (is_list && tree_count(entry) > TEXTS_MAX)
		return expected("a shorter list", path, entry, err);
	for (const struct tree *at = is_list ? entry->first : entry; at;
	     at = is_list ? at->next : NULL) {
		if (!tree_text(at))
			return expected("a string", path, at, err);
		if (!is_secret(entry->key, at->text))
			continue;
		err_set(err, ERR_CONFIG, "%s: a profile must not hold a secret", entry->key);
		err_hint(err, "name a key by the path of its file, and pass the store's "
			      "credentials in the environment");
		return err_at(path, at, err);
	}
	if (text_same(entry->key, "nodes-since") && parse_time(entry->text, &since))
		return expected("a time such as 2026-08-21T14:02:10Z", path, entry, err);
	return 0;
}

int profile_check(const struct tree *profile, const char *path, struct err *err)
{
	if (profile->kind != TREE_MAP && profile->kind != TREE_NULL)
		return expected("settings such as store: URL", path, profile, err);
	for (const struct tree *at = profile->first; at; at = at->next)
		if (check_setting(at, path, err))
			return -1;
	return 0;
}

static struct known_cluster known_cas(const struct tree *profile)
{
	return (struct known_cluster){ .cluster_ca = tree_string(profile, "cluster-ca"),
				       .etcd_ca = tree_string(profile, "etcd-ca") };
}

bool profiles_differ(const struct tree *a, const struct tree *b)
{
	const struct known_cluster one = known_cas(a), other = known_cas(b);

	return known_cluster_fits(&one, other.cluster_ca, other.etcd_ca) == CHOICE_FALSE;
}

struct known_cluster profile_known(const struct tree *profile, struct arena *arena)
{
	struct known_cluster known = known_cas(profile);
	struct cluster *nodes = arena_alloc(arena, sizeof(*nodes));
	struct cluster *pinned = arena_alloc(arena, sizeof(*pinned));

	for (const struct tree *at = tree_first(profile, "nodes"); at; at = at->next) {
		const struct member m = { .node = tree_string(at, "name"),
					  .address = tree_string(at, "address") };
		if (text_same(tree_string(at, "etcd"), "false"))
			nodes->others[nodes->other_count++] =
				(struct host_ref){ .name = m.node, .address = m.address };
		else
			nodes->members[nodes->count++] = m;
		if (tree_is_true(at, "pinned"))
			pinned->members[pinned->count++] = m;
	}
	known.nodes = nodes->count ? nodes : NULL;
	known.pinned = pinned;
	if (tree_string(profile, "nodes-since"))
		parse_time(tree_string(profile, "nodes-since"), &known.nodes_since);
	return known;
}

bool profile_is_path(const char *setting, const char *value)
{
	const struct flag *flag = options_find_setting(&(struct suggestion){ .typed = setting });

	if (text_same(setting, "store"))
		return !strstr(value, "://");
	return flag && text_same(flag->value, "FILE") && !text_same(value, "none");
}

struct texts profile_values(const struct tree *entry)
{
	struct texts values = { .count = 0 };

	if (tree_text(entry))
		values.items[values.count++] = tree_text(entry);
	for (const struct tree *at = entry ? entry->first : NULL; at; at = at->next)
		values.items[values.count++] = at->text;
	return values;
}
