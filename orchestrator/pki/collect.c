#include "pki/collect.h"

#include "base/file.h"
#include "node/scripts.h"
#include "pki/pod_needs.h"
#include "service/unit.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINK_MAX_BYTES = 1024, DISK_BLOCK = 4096 };

/* Only the last part may be a pattern.  kubeadm and restores keep old data in KUBERNETES_DIR. */
static const char *const usual[] = {
	PKI_DIR,
	MANIFESTS,
	KUBERNETES_DIR "/*.conf",
	KUBERNETES_DIR "/kubelet*",
	KUBERNETES_DIR "/patches",
	"/var/lib/kubelet/*.yaml",
	"/var/lib/kubelet/kubeadm-flags.env",
	"/etc/systemd/system/kubelet.service.d",
	"/etc/default/kubelet",
	"/etc/sysconfig/kubelet",
};

struct reader {
	struct pki_host *host;
	struct tree *paths;      /* list: what fetch() reads next */
	const struct tree *also; /* list: paths besides the usual ones; may be NULL */
	struct node *node;       /* NULL: the files are on the local machine */
	uint64_t deadline;
	const char *root,
		*root_is; /* without a node: this directory stands for that one of the host */
};

static void want(struct reader *r, const char *given)
{
	const char *path = given ? settings_clean_path(r->host->arena, given) : NULL;

	if (path && !pki_host_find(r->host, path))
		tree_add(r->paths,
			 tree_new_string(r->host->arena, pki_host_resolve(r->host, path)));
}

/* --- On the local machine: a CronJob's image has neither a shell nor tar. */

/* "": it lies outside the root. */
static const char *local_path(const struct reader *r, const char *path)
{
	return pki_path_within(path, r->root_is)
		       ? arena_printf(r->host->arena, "%s%s", r->root, path + strlen(r->root_is))
		       : "";
}

/* Appends the paths of a directory's entries whose names match. */
static int list_dir(const struct reader *r, const char *directory, const char *pattern,
		    struct tree *out, struct err *err)
{
	struct arena *arena = r->host->arena;
	const char *local = local_path(r, directory);
	DIR *dir = opendir(local);

	if (!dir)
		return errno == ENOENT ? 0 : err_errno(err, ERR_FILE, "%s", local);
	for (const struct dirent *at; (at = readdir(dir));)
		if (!text_among(at->d_name, " . .. ") && !fnmatch(pattern, at->d_name, 0))
			tree_addf(arena, out, "%s/%s", directory, at->d_name);
	closedir(dir);
	return 0;
}

static int add_local(const struct reader *r, const char *path, struct err *err)
{
	scoped(buf) struct buf data = BUF_SECRET(PKI_HOST_BYTES_MAX);
	const char *local = local_path(r, path);
	struct stat st;

	if (stat(local, &st) || (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)))
		return 0;
	if (S_ISREG(st.st_mode) && file_read_path(local, O_NONBLOCK, &data))
		return err_errno(err, ERR_FILE, "%s", local);
	const struct tar_entry entry = { .path = path,
					 .kind = S_ISDIR(st.st_mode) ? TAR_DIR : TAR_FILE,
					 .mode = st.st_mode & 0777,
					 .uid = st.st_uid,
					 .gid = st.st_gid,
					 .mtime = (uint64_t)st.st_mtime,
					 .data = data.data,
					 .len = data.len };
	return pki_host_add(r->host, &entry, err);
}

/* As compress_small.sh.  Each entry counts as a block at least, so a loop of links ends too. */
static int add_local_tree(const struct reader *r, const char *top, struct err *err)
{
	struct tree *all = tree_list(r->host->arena);
	uint64_t bytes = 0;

	tree_add(all, tree_new_string(r->host->arena, top));
	for (const struct tree *at = all->first; at; at = at->next) {
		struct stat st;
		if (stat(local_path(r, at->text), &st))
			continue;
		bytes += st.st_size > DISK_BLOCK ? (uint64_t)st.st_size : DISK_BLOCK;
		if (bytes > PKI_PATH_KIB_MAX * 1024ull)
			return 0;
		if (S_ISDIR(st.st_mode) && list_dir(r, at->text, "*", all, err))
			return -1;
	}
	for (const struct tree *at = all->first; at; at = at->next)
		if (add_local(r, at->text, err))
			return -1;
	return 0;
}

static int fetch_local(const struct reader *r, struct err *err)
{
	struct arena *arena = r->host->arena;
	struct tree *found = tree_list(arena);

	for (const struct tree *at = r->paths->first; at; at = at->next) {
		const char *slash = strrchr(at->text, '/');
		if (!strchr(slash, '*'))
			tree_add(found, tree_new_string(arena, at->text));
		else if (list_dir(r, arena_strndup(arena, at->text, (size_t)(slash - at->text)),
				  slash + 1, found, err))
			return -1;
	}
	for (const struct tree *at = found->first; at; at = at->next)
		if (add_local_tree(r, at->text, err))
			return -1;
	return 0;
}

/* --- On a node. */

static int add_compressed(void *arg, const struct tar_entry *packed, struct err *err)
{
	struct pki_host *host = arg;
	struct tar_entry entry = *packed;

	entry.path = arena_printf(host->arena, "/%s", packed->path);
	return pki_host_add(host, &entry, err);
}

static int fetch_remote(const struct reader *r, struct err *err)
{
	scoped(buf) struct buf tar = BUF_SECRET(PKI_HOST_BYTES_MAX);
	struct arena *arena = r->host->arena;
	const char *const head[] = { SH(compress_small), "/",
				     arena_printf(arena, "%d", PKI_PATH_KIB_MAX) };
	const char **args =
		arena_alloc(arena, sizeof(head) + (tree_count(r->paths) + 1) * sizeof(*args));
	size_t count = LENGTH(head);

	memcpy(args, head, sizeof(head));
	for (const struct tree *at = r->paths->first; at; at = at->next)
		args[count++] = at->text + 1;
	if (node_run(r->node, args, r->deadline, &tar, err))
		return -1;
	return tar_read(tar.data, tar.len, add_compressed, r->host, err);
}

/* --- What is read. */

static int fetch(struct reader *r, struct err *err)
{
	if (r->paths->first && (r->node ? fetch_remote(r, err) : fetch_local(r, err)))
		return -1;
	r->paths = tree_list(r->host->arena);
	return 0;
}

/* kubespray's `pki` leads to `ssl`, and its manifests name both. */
static int add_pki_link(const struct reader *r, struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(LINK_MAX_BYTES);
	struct arena *arena = r->host->arena;
	int status;

	if (!r->node) {
		char room[LINK_MAX_BYTES];
		const ssize_t len = readlink(local_path(r, PKI_DIR), room, sizeof(room));
		buf_add(&text, room, len > 0 ? (size_t)len : 0);
	} else if (node_try(r->node, argv("readlink", "--", PKI_DIR), r->deadline, &text, &status,
			    err)) {
		return -1;
	}
	buf_trim(&text);
	const char *given = buf_str(&text);
	/* NULL with "..": then it is saved as a directory */
	const char *target = settings_clean_path(
		arena, *given == '/' ? given : arena_printf(arena, KUBERNETES_DIR "/%s", given));
	const struct tar_entry link = {
		.path = PKI_DIR, .kind = TAR_LINK, .mode = 0777, .link = target
	};
	return text.len && target ? pki_host_add(r->host, &link, err) : 0;
}

/* kubelet takes every file there for a manifest, unless its name begins with a dot. */
static const struct tree *find_needs(const struct pki_host *host)
{
	struct tree *pods = tree_list(host->arena);

	for (size_t i = 0; i < host->count; i++) {
		const char *path = host->files[i].path, *name = strrchr(path, '/');
		if (!pki_path_within(path, MANIFESTS) || name != path + strlen(MANIFESTS) ||
		    name[1] == '.')
			continue;
		tree_set_shared(host->arena, pods, NULL, pki_host_pod(host, path));
	}
	return pod_needs(host->arena, pods);
}

static void want_ca(struct reader *r, const char *ca)
{
	want(r, ca);
	want(r, pki_key_beside(r->host->arena, ca, PKI_KEY_ENDING));
	want(r, pki_key_beside(r->host->arena, ca, PKI_KEY_ENDING_CFSSL));
}

static int want_member(struct reader *r, const struct member *m, struct err *err)
{
	struct unit unit;

	want_ca(r, m->ca_file);
	want_ca(r, m->peer_ca_file);
	want(r, m->cert_file);
	want(r, m->key_file);
	want(r, m->peer_cert_file);
	want(r, m->peer_key_file);
	if (!m->unit || !r->node)
		return 0;
	if (unit_read(r->node, m->unit, r->host->arena, r->deadline, &unit, err))
		return -1;
	for (const struct tree *at = unit.files->first; at; at = at->next)
		want(r, at->text);
	return 0;
}

static int read_all(struct reader *r, const struct member *member, const char **left_out,
		    struct err *err)
{
	struct pki_host *host = r->host;

	r->paths = tree_list(host->arena);
	if (add_pki_link(r, err))
		return -1;
	for (size_t i = 0; i < LENGTH(usual); i++)
		want(r, usual[i]);
	for (const struct tree *at = r->also ? r->also->first : NULL; at; at = at->next)
		want(r, at->text);
	if ((member && want_member(r, member, err)) || fetch(r, err))
		return -1;

	const struct tree *needs = find_needs(host);
	for (const struct tree *at = needs->first; at; at = at->next)
		want(r, at->key);
	if (fetch(r, err))
		return -1;
	*left_out = NULL;
	for (const struct tree *at = needs->first; at; at = at->next)
		if (!pki_host_find(host, at->key))
			*left_out = arena_join_list(host->arena, *left_out, ", ", at->key);
	return pki_host_finish(host, err);
}

int pki_files_read(struct node *node, const struct member *member, uint64_t deadline,
		   struct pki_host *host, const char **left_out, struct err *err)
{
	struct reader r = { .host = host,
			    .node = node->ops->read ? NULL : node,
			    .deadline = deadline,
			    .root = "",
			    .root_is = "" };

	return read_all(&r, member, left_out, err);
}

int pki_files_read_also(struct node *node, const struct tree *paths, uint64_t deadline,
			struct pki_host *host, struct err *err)
{
	struct reader r = { .host = host, .also = paths, .node = node, .deadline = deadline };
	const char *left_out;

	return read_all(&r, NULL, &left_out, err);
}

int pki_files_read_dir(const char *directory, struct pki_host *host, const char **left_out,
		       struct err *err)
{
	const bool is_root =
		!access(arena_printf(host->arena, "%s" KUBERNETES_DIR, directory), F_OK);
	struct reader r = { .host = host,
			    .root = directory,
			    .root_is = is_root ? "" : KUBERNETES_DIR };

	if (access(directory, R_OK | X_OK))
		return err_errno(err, ERR_FILE, "cannot open it");
	return read_all(&r, NULL, left_out, err);
}
