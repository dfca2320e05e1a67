#include "plugin/browse/browse.h"

#include "base/base64.h"
#include "base/file.h"
#include "base/json.h"
#include "kube/apiserver_flags.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

enum { TEXT_MAX = 256 * 1024 };

static void set_base64(struct arena *arena, struct tree *map, const char *key,
		       const struct buf *data)
{
	scoped(buf) struct buf text = BUF_SECRET(TEXT_MAX);

	base64_encode(data->data, data->len, true, &text);
	tree_set_string(arena, map, key, buf_str(&text));
}

/* A list with one entry: "users: [{name: NAME, user: VALUE}]". */
static void set_list(struct arena *arena, struct tree *top, const char *key, const char *kind,
		     const char *name, struct tree *value)
{
	struct tree *list = tree_list(arena), *entry = tree_map(arena);

	tree_set_string(arena, entry, "name", name);
	tree_set(arena, entry, kind, value);
	tree_add(list, entry);
	tree_set(arena, top, key, list);
}

/* As JSON, which is also YAML. */
static int build_text(const struct browse *browse, unsigned port, struct buf *out, struct err *err)
{
	struct arena *arena = arena_new();
	struct tree *top = tree_map(arena), *cluster = tree_map(arena), *user = tree_map(arena),
		    *context = tree_map(arena);

	tree_set_string(arena, cluster, "server",
			arena_printf(arena, "https://127.0.0.1:%u", port));
	set_base64(arena, cluster, "certificate-authority-data", &browse->certificate->ca);
	set_base64(arena, user, "client-certificate-data", &browse->certificate->cert);
	set_base64(arena, user, "client-key-data", &browse->certificate->key);
	tree_set_string(arena, context, "cluster", browse->name);
	tree_set_string(arena, context, "user", APISERVER_USER);
	tree_set_string(arena, top, "apiVersion", "v1");
	tree_set_string(arena, top, "kind", "Config");
	set_list(arena, top, "clusters", "cluster", browse->name, cluster);
	set_list(arena, top, "users", "user", APISERVER_USER, user);
	set_list(arena, top, "contexts", "context", browse->name, context);
	tree_set_string(arena, top, "current-context", browse->name);
	int failed = json_write(top, false, out, err);
	arena_wipe(arena);
	return failed;
}

static int write_given_path(const char *path, const struct buf *text, struct err *err)
{
	scoped(fd) int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (fd >= 0 && !file_write(fd, text->data, text->len))
		return 0;
	err_errno(err, ERR_FILE, "%s", path);
	if (fd >= 0)
		unlink(path);
	return -1;
}

static int write_temp_dir(const char *name, const struct buf *text, struct temp_dir *out,
			  struct err *err)
{
	const char *variable = "XDG_RUNTIME_DIR", *directory = getenv(variable);

	if (!directory || access(directory, W_OK)) {
		variable = "TMPDIR";
		directory = getenv(variable);
	}
	if (!temp_dir_make(directory && *directory ? directory : "/tmp", "browse", out, err) &&
	    !temp_dir_write(out, name, text->data, text->len, err))
		return 0;
	return err_hint(err, "set %s to a writable directory with free space", variable);
}

int browse_kubeconfig_write(const struct browse *browse, unsigned port,
			    struct browse_kubeconfig *out, struct err *err)
{
	static const char name[] = "kubeconfig";
	scoped(buf) struct buf text = BUF_SECRET(TEXT_MAX);
	scoped(temp_dir) struct temp_dir scratch = { .fd = -1 };
	const char *given = browse->settings->write_kubeconfig;

	if (build_text(browse, port, &text, err) ||
	    (given ? write_given_path(given, &text, err)
		   : write_temp_dir(name, &text, &scratch, err)))
		return -1;
	out->path = given ? mem_strdup(given) : mem_printf("%s/%s", scratch.path, name);
	out->scratch = scratch;
	scratch = (struct temp_dir){ .fd = -1 }; /* out owns the directory now */
	return 0;
}

void browse_kubeconfig_remove(struct browse_kubeconfig *config)
{
	unlink(config->path);
	free(config->path);
	config->path = NULL;
	temp_dir_scoped(&config->scratch);
}
