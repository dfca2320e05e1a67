#include "pki/pod_needs.h"

#include "pki/pki_host.h"
#include "service/service.h"

/* A new machine has its own.  Nothing at, above or below these is needed. */
static const char *const never[] = {
	"/dev",
	"/proc",
	"/sys",
	"/run",
	"/var/run",
	"/etc/hosts",
	"/etc/hostname",
	"/etc/localtime",
	"/etc/machine-id",
	"/etc/resolv.conf",
	"/etc/os-release",
	"/etc/passwd",
	"/etc/group",
	"/etc/shadow",
	"/etc/ssh",
	"/etc/ssl/certs/ca-certificates.crt",
	"/etc/pki/tls/certs/ca-bundle.crt",
	"/var/lib/kubelet/pods",
	"/etc/kubernetes/tmp", /* kubeadm's copies of etcd's data */
	RUNS,
	NULL,
};

/* The same, but for a file in them that a flag names. */
static const char *const not_whole[] = {
	"/etc/ca-certificates", "/etc/pki",   "/etc/ssl/certs",   "/lib",     "/tmp", "/usr/lib",
	"/usr/libexec",         "/usr/share", "/usr/local/share", "/var/log", NULL,
};

#define FLAGS_OF_DATA " data-dir wal-dir audit-log-path log-dir log-file log-outputs "

/* Lists of paths on the host. */
struct named {
	struct arena *arena;
	struct tree *data, *files;
};

static void add_named(struct named *named, const struct settings *settings)
{
	for (const struct tree *word = settings->words->first; word; word = word->next) {
		if (!word->text || strncmp(word->text, "--", 2) != 0)
			continue;
		const size_t len = strcspn(word->text, "=");
		const char *flag = arena_strndup(named->arena, word->text + 2, len - 2),
			   *path = NULL;
		const char *value = word->text[len] ? word->text + len + 1 : tree_text(word->next);
		if (!value || *value != '/' || settings->resolve(settings, value, &path, NO_ERR))
			continue;
		if (text_among(flag, FLAGS_OF_DATA))
			tree_add(named->data, tree_new_string(named->arena, path));
		else if (!text_ends(flag, "-dir"))
			tree_add(named->files, tree_new_string(named->arena, path));
	}
}

static void add_containers(struct named *named, const struct tree *pod)
{
	for (const struct tree *at = tree_first(tree_get(pod, "spec"), "containers"); at;
	     at = at->next) {
		const struct settings settings =
			static_pod_settings(named->arena, pod, tree_string(at, "name"), NULL);
		add_named(named, &settings);
	}
}

static bool overlap(const char *a, const char *b)
{
	return pki_path_within(a, b) || pki_path_within(b, a);
}

static bool overlaps_any(const char *path, const char *const places[])
{
	while (*places && !overlap(path, *places))
		places++;
	return *places != NULL;
}

static void add_need(const struct named *named, const char *path, const char *type,
		     struct tree *needs)
{
	for (const struct tree *at = named->data->first; at; at = at->next)
		if (overlap(path, at->text))
			return;
	if (!overlaps_any(path, never) && !tree_get(needs, path))
		tree_set_string(named->arena, needs, path, type);
}

static void add_mounts(const struct named *named, const struct tree *pod, struct tree *needs)
{
	for (const struct tree *at = tree_first(tree_get(pod, "spec"), "volumes"); at;
	     at = at->next) {
		const char *given = tree_string(tree_get(at, "hostPath"), "path"),
			   *type = tree_string(tree_get(at, "hostPath"), "type"),
			   *path = given ? settings_clean_path(named->arena, given) : NULL;
		if (path && !overlaps_any(path, not_whole) &&
		    !(type && text_among(type, " Socket CharDevice BlockDevice ")))
			add_need(named, path, type ? type : "", needs);
	}
}

struct tree *pod_needs(struct arena *arena, const struct tree *pods)
{
	struct named named = { arena, tree_list(arena), tree_list(arena) };
	struct tree *needs = tree_map(arena);

	for (const struct tree *pod = pods->first; pod; pod = pod->next)
		add_containers(&named, pod);
	for (const struct tree *pod = pods->first; pod; pod = pod->next)
		add_mounts(&named, pod, needs);
	for (const struct tree *at = named.files->first; at; at = at->next)
		add_need(&named, at->text, "File", needs);
	return needs;
}
