#include "etcd/settings.h"

#include <ctype.h>

enum { PATH_LONGEST = 1024 };

char *settings_clean_path(struct arena *arena, const char *path)
{
	char *clean = arena_alloc(arena, strlen(path) + 2);
	size_t n = 0;

	if (path[0] != '/' || strlen(path) > PATH_LONGEST || !text_is_printable(path))
		return NULL;
	for (const char *at = path; *at;) {
		size_t len = strcspn(at, "/");
		if (len == 2 && at[0] == '.' && at[1] == '.')
			return NULL;
		if (len && !(len == 1 && at[0] == '.')) {
			clean[n++] = '/';
			memcpy(clean + n, at, len);
			n += len;
		}
		at += len + (at[len] == '/');
	}
	if (!n)
		clean[n++] = '/';
	return clean;
}

static int resolve_on_host(const struct settings *s, const char *given, const char **out,
			   struct err *err)
{
	const char *directory = *given == '/' ? "" : s->view;

	*out = settings_clean_path(s->arena, arena_printf(s->arena, "%s/%s", directory, given));
	return *out ? 0 : err_set(err, ERR_CONFIG, "\"%s\" is not a plain path", given);
}

struct settings settings_new(struct arena *arena, const char *source, const char *directory)
{
	return (struct settings){ .arena = arena,
				  .source = arena_strdup(arena, source),
				  .words = tree_list(arena),
				  .variables = tree_list(arena),
				  .needs = tree_list(arena),
				  .resolve = resolve_on_host,
				  .view = directory };
}

/* The value of --flag=value or --flag value at this word; NULL if the word is another flag. */
static const char *value_from_word(const struct tree *at, const char *flag)
{
	const char *word = tree_text(at), *next = at->next ? tree_text(at->next) : NULL;
	size_t len = strlen(flag);

	if (!word || word[0] != '-')
		return NULL;
	const char *name = word + (word[1] == '-' ? 2 : 1);
	if (strncmp(name, flag, len) != 0)
		return NULL;
	if (name[len] == '=')
		return name + len + 1;
	return name[len] ? NULL : next && next[0] != '-' ? next : "true";
}

const char *settings_variable(const struct settings *s, const char *name)
{
	const size_t len = strlen(name);
	const char *value = NULL;

	for (const struct tree *at = s->variables->first; at; at = at->next)
		if (strncmp(at->text, name, len) == 0 && at->text[len] == '=')
			value = at->text + len + 1;
	return value;
}

/*
 * ETCD_DATA_DIR for data-dir.  To etcd an empty variable is none.  No setting has several lines: a
 * quote was not closed, and the rest may be secrets.  The newline stays, so that it is not valid.
 */
static const char *value_from_variable(const struct settings *s, const char *flag)
{
	char *name = arena_printf(s->arena, "ETCD_%s", flag);

	for (char *at = name; *at; at++)
		*at = (char)(*at == '-' ? '_' : toupper((unsigned char)*at));
	const char *value = settings_variable(s, name);
	return value && *value ? arena_strndup(s->arena, value, strcspn(value, "\n") + 1) : NULL;
}

/* In its file etcd takes a key in any case of letters (seen in 3.5.36, 3.6.17 and 3.7.4). */
static const struct tree *config_get(const struct tree *map, const char *key)
{
	const struct tree *found = NULL;

	for (const struct tree *at = map && map->kind == TREE_MAP ? map->first : NULL; at;
	     at = at->next)
		if (strcasecmp(at->key, key) == 0)
			found = at;
	return found;
}

/*
 * The file has the flags' names, but those of TLS stand in two sections (server/embed/config.go).
 */
static const char *value_from_config(const struct tree *config, const char *flag)
{
	const bool peer = strncmp(flag, "peer-", 5) == 0;
	const struct tree *tls =
		config_get(config, peer ? "peer-transport-security" : "client-transport-security");
	const char *value = tree_text(config_get(tls, flag + (peer ? 5 : 0)));

	value = value ? value : tree_text(config_get(config, flag));
	return value && *value ? value : NULL;
}

const char *settings_get(const struct settings *s, const char *flag)
{
	/* pflag joins the values of these flags when they are repeated.  Else the last counts. */
	const bool cumulative = text_among(
		flag, " etcd-servers etcd-servers-overrides feature-gates runtime-config ");
	const char *found = NULL;

	if (s->config)
		return arena_strdup(s->arena, value_from_config(s->config, flag));
	for (const struct tree *at = s->words->first; at; at = at->next) {
		const char *value = value_from_word(at, flag);
		if (value)
			found = arena_join_list(s->arena, cumulative ? found : NULL, ",", value);
	}
	return found ? found : value_from_variable(s, flag);
}

int settings_path(const struct settings *s, const char *flag, const char **out, struct err *err)
{
	const char *given = settings_get(s, flag);

	*out = NULL;
	return given && *given ? s->resolve(s, given, out, err) : 0;
}

const char *settings_try_path(const struct settings *s, const char *flag)
{
	const char *path;

	return settings_path(s, flag, &path, NO_ERR) ? NULL : path;
}

bool settings_is_true(const char *value)
{
	return value && (strcasecmp(value, "true") == 0 || strcasecmp(value, "t") == 0 ||
			 strcmp(value, "1") == 0);
}

/* Whether a feature gate is on in "A=true,B=false"; the last one counts. */
bool settings_has_gate(struct arena *arena, const char *gates, const char *wanted)
{
	const size_t name = strlen(wanted);
	bool on = false;

	for (char *rest = arena_strdup(arena, gates), *gate; (gate = strsep(&rest, ","));)
		if (strncmp(gate, wanted, name) == 0 && gate[name] == '=')
			on = settings_is_true(gate + name + 1);
	return on;
}

static const char *first_in_list(struct arena *arena, const char *list)
{
	return list ? arena_strndup(arena, list, strcspn(list, ",")) : NULL;
}

static int read_paths(const struct settings *s, struct member *m, struct err *err)
{
	const struct {
		const char *flag, **path;
	} paths[] = { { "data-dir", &m->data_dir },
		      { "wal-dir", &m->wal_dir },
		      { "trusted-ca-file", &m->ca_file },
		      { "cert-file", &m->cert_file },
		      { "key-file", &m->key_file } };

	m->data_flag = settings_get(s, "data-dir");
	if (!m->data_flag || !*m->data_flag)
		return err_set(err, ERR_CONFIG, "etcd has no --data-dir");
	for (size_t i = 0; i < LENGTH(paths); i++)
		if (settings_path(s, paths[i].flag, paths[i].path, err))
			return err_in(err, "--%s", paths[i].flag);
	m->peer_ca_file = settings_try_path(s, "peer-trusted-ca-file");
	m->peer_cert_file = settings_try_path(s, "peer-cert-file");
	m->peer_key_file = settings_try_path(s, "peer-key-file");
	return 0;
}

int settings_member(const struct settings *s, struct member *m, struct err *err)
{
	const char *quota = settings_get(s, "quota-backend-bytes");

	m->name = settings_get(s, "name");
	if (!m->name || !*m->name) {
		err_set(err, ERR_CONFIG, "etcd has no --name");
		return err_hint(err, "set it in %s", s->source);
	}
	m->peer_url = settings_get(s, "initial-advertise-peer-urls");
	if (!m->peer_url)
		return err_set(err, ERR_CONFIG, "etcd has no --initial-advertise-peer-urls");
	if (read_paths(s, m, err))
		return -1;
	m->client_url = first_in_list(s->arena, settings_get(s, "advertise-client-urls"));
	m->listen_client = first_in_list(s->arena, settings_get(s, "listen-client-urls"));
	m->listen_peer = first_in_list(s->arena, settings_get(s, "listen-peer-urls"));
	m->metrics_url = first_in_list(s->arena, settings_get(s, "listen-metrics-urls"));
	m->initial_cluster = settings_get(s, "initial-cluster");
	m->token = settings_get(s, "initial-cluster-token");
	m->corrupt_check =
		settings_is_true(settings_get(s, "experimental-initial-corrupt-check")) ||
		settings_has_gate(s->arena, settings_get(s, "feature-gates"),
				  "InitialCorruptCheck");
	m->quota = 0;
	if (quota && quota[0] == '-')
		m->quota = INT64_MAX; /* etcd: negative means no limit */
	else if (quota && parse_uint(quota, INT64_MAX, &m->quota))
		return err_set(err, ERR_CONFIG, "--quota-backend-bytes=%s: not a number of bytes",
			       quota);
	return 0;
}
