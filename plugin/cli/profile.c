#include "plugin/cli/profile.h"

#include "base/file.h"
#include "base/yaml.h"
#include "kube/kubeconfig.h"

#include <stdlib.h>

enum { CONFIG_MAX = 256 * 1024 };

static const char *config_path(struct arena *arena)
{
	const char *config = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	return config && *config == '/'
		       ? arena_printf(arena, "%s/kubectl-etcd-backup/config.yaml", config)
		       : arena_printf(arena, "%s/.config/kubectl-etcd-backup/config.yaml",
				      home ? home : "");
}

/* Returns NULL if there is no --context and no usable kubeconfig. */
static const char *used_context(const struct options *opts, struct arena *arena)
{
	scoped(kubeconfig) struct kubeconfig config = { .arena = NULL };
	struct err ignored = ERR_INIT;

	if (opts->kube.context)
		return opts->kube.context;
	return kubeconfig_load(&opts->kube, &config, &ignored)
		       ? NULL
		       : arena_strdup(arena, config.context);
}

int profile_apply(struct options *opts, struct arena *arena, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(CONFIG_MAX);
	const char *path = config_path(arena);

	if (file_is_missing(path))
		return 0;
	if (file_read_path(path, 0, &text))
		return err_errno(err, ERR_FILE, "%s", path);
	const struct tree *config = yaml_parse(arena, buf_str(&text), text.len, CONFIG_MAX, err);
	if (!config)
		return err_in(err, "%s", path);
	const char *context = used_context(opts, arena);
	const struct tree *profile =
		context ? tree_get(tree_get(config, "profiles"), context) : NULL;
	if (profile && profile->kind != TREE_MAP && profile->kind != TREE_NULL)
		return err_set(err, ERR_CONFIG, "%s: profile %s: expected settings like store: URL",
			       path, context);
	for (const struct tree *at = profile ? profile->first : NULL; at; at = at->next)
		if (!tree_text(at) ? err_set(err, ERR_CONFIG, "%s: expected a string", at->key)
				   : options_set_default(opts, at->key, at->text, err))
			return err_in(err, "%s: profile %s", path, context);
	return 0;
}
