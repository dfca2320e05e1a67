#include "plugin/cluster/pki_files.h"

#include "base/text.h"
#include "kube/kube_objects.h"
#include "service/unit.h"
#include "snapshot/tar.h"

#include <string.h>

#define FOLDER "/etc/kubernetes"
#define KUBELET "/var/lib/kubelet/config.yaml"

enum { LIST_MAX = 256 * 1024, PATHS_MAX = 80 };

/* What tar will pack: paths on the node, without the first slash. */
struct paths {
	struct arena *arena;
	const char *list[PATHS_MAX];
	size_t count;
};

void pki_files_init(struct pki_files *files)
{
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		files->archives[i] = (struct buf)BUF_SECRET(CONTROL_FILES_MAX);
	memset(files->left_out, 0, sizeof(files->left_out));
	files->kubeadm = (struct buf)BUF_SECRET(KUBEADM_CONFIG_MAX);
}

void pki_files_release(struct pki_files *files)
{
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		buf_release(&files->archives[i]);
	buf_release(&files->kubeadm);
}

static int add_path(struct paths *paths, const char *path, struct err *err)
{
	if (paths->count == PATHS_MAX)
		return err_set(err, ERR_REMOTE, "more than %d files", PATHS_MAX);
	paths->list[paths->count++] = arena_strdup(paths->arena, path + 1);
	return 0;
}

static bool has_path(const struct paths *paths, const char *path)
{
	for (size_t i = 0; i < paths->count; i++) {
		size_t len = strlen(paths->list[i]);
		if (strncmp(path + 1, paths->list[i], len) == 0 &&
		    (path[1 + len] == '/' || !path[1 + len]))
			return true;
	}
	return false;
}

static int add_if_there(struct node *node, const char *given, uint64_t deadline,
			struct paths *paths, struct err *err)
{
	const char *path = given ? settings_clean_path(paths->arena, given) : NULL;
	bool exists = false;

	if (path && !has_path(paths, path) && node_exists(node, path, deadline, &exists, err))
		return -1;
	return exists ? add_path(paths, path, err) : 0;
}

/* Picks entries one by one, because kubeadm and restores also keep old data in this directory. */
static int find_in_folder(struct node *node, bool has_api, uint64_t deadline, struct paths *paths,
			  struct err *err)
{
	scoped(buf) struct buf names = BUF_INIT(LIST_MAX);
	bool exists = true;

	if (!has_api && node_exists(node, FOLDER, deadline, &exists, err))
		return -1;
	if (exists && node_run(node, argv("ls", "-A", "--", FOLDER), deadline, &names, err))
		return -1;
	for (const char *at = buf_str(&names); *at;) {
		size_t len = strcspn(at, "\n");
		const char *name = arena_strndup(paths->arena, at, len);
		bool wanted = strcmp(name, "pki") == 0 || strcmp(name, "manifests") == 0 ||
			      text_ends(name, ".conf");
		if (wanted && add_path(paths, arena_printf(paths->arena, FOLDER "/%s", name), err))
			return -1;
		at += len + (at[len] == '\n');
	}
	if (has_api && !has_path(paths, FOLDER "/pki"))
		return err_set(err, ERR_REMOTE, FOLDER "/pki does not exist");
	return 0;
}

static int find_outside_folder(struct node *node, const struct apiserver *api, uint64_t deadline,
			       struct paths *paths, struct err *err)
{
	if (add_if_there(node, KUBELET, deadline, paths, err))
		return -1;
	if (!api->encrypts)
		return 0;
	if (!api->encryption_config)
		return err_set(err, ERR_CONFIG,
			       "kube-apiserver's --encryption-provider-config is not on a hostPath "
			       "volume of its pod");
	return has_path(paths, api->encryption_config)
		       ? 0
		       : add_path(paths, api->encryption_config, err);
}

/* No setting names a CA's key.  Installers call it ca.key or ca-key.pem, beside ca.crt or ca.pem. */
static const char *key_beside(struct arena *arena, const char *ca, const char *ending)
{
	const char *dot = ca ? strrchr(ca, '.') : NULL;

	return dot ? arena_printf(arena, "%.*s%s", (int)(dot - ca), ca, ending) : NULL;
}

static int find_etcd_files(struct node *node, const struct member *m, const struct apiserver *api,
			   uint64_t deadline, struct paths *paths, struct err *err)
{
	struct arena *arena = paths->arena;
	const char *const files[] = { api->etcd_ca,
				      api->etcd_cert,
				      api->etcd_key,
				      m->ca_file,
				      m->cert_file,
				      m->key_file,
				      m->peer_ca_file,
				      m->peer_cert_file,
				      m->peer_key_file,
				      key_beside(arena, m->ca_file, ".key"),
				      key_beside(arena, m->ca_file, "-key.pem"),
				      key_beside(arena, m->peer_ca_file, ".key"),
				      key_beside(arena, m->peer_ca_file, "-key.pem") };
	struct unit unit;

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		if (add_if_there(node, files[i], deadline, paths, err))
			return -1;
	if (!m->unit)
		return 0;
	if (unit_read(node, m->unit, arena, deadline, &unit, err))
		return -1;
	for (const struct tree *at = unit.files->first; at; at = at->next)
		if (add_if_there(node, at->text, deadline, paths, err))
			return -1;
	return 0;
}

/* Follows links, because a restore needs their targets. */
static int pack_files(struct node *node, const struct paths *paths, uint64_t deadline,
		      struct buf *out, struct err *err)
{
	static const char *const head[] = { "tar",
					    "-c",
					    "--format=ustar",
					    "--numeric-owner",
					    "--dereference",
					    "--hard-dereference",
					    "-C",
					    "/",
					    "--" };
	enum { HEAD = sizeof(head) / sizeof(head[0]) };
	const char *args[HEAD + PATHS_MAX + 1] = { NULL };

	memcpy(args, head, sizeof(head));
	memcpy(args + HEAD, paths->list, paths->count * sizeof(paths->list[0]));
	return node_run(node, args, deadline, out, err);
}

int pki_files_read(struct node *node, const struct found_node *found, const struct member *member,
		   uint64_t deadline, struct pki_files *files, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct paths paths = { .arena = arena };

	if (find_in_folder(node, found->has_api || found->lacks_api, deadline, &paths, err) ||
	    find_etcd_files(node, found->read ? member : &(struct member){ .unit = NULL },
			    &found->api, deadline, &paths, err) ||
	    find_outside_folder(node, &found->api, deadline, &paths, err) ||
	    pack_files(node, &paths, deadline, &files->archives[node->index], err))
		return err_in(err, "cannot read the control plane's files");
	return 0;
}

int pki_files_kubeadm(struct etcd_client *client, const char *prefix, uint64_t deadline,
		      struct pki_files *files, struct err *err)
{
	scoped(buf) struct buf value = BUF_INIT(KUBE_STORED_MAX);
	scoped(mem) char *key = mem_printf("%s" KUBEADM_CONFIG_KEY, prefix);
	bool found = false;

	if (etcd_get_value(client, key, deadline, &value, &found, err))
		return -1;
	if (!found)
		return err_set(err, ERR_ETCD, "%s does not exist", key);
	return kube_object_config(value.data, value.len, "ClusterConfiguration", &files->kubeadm,
				  err);
}

int pki_files_write(const struct pki_files *files, const struct node nodes[], size_t count,
		    struct sink *to, struct err *err)
{
	for (size_t i = 0; i < count; i++)
		if (!files->left_out[i] &&
		    tar_add_archive(to, nodes[i].name, files->archives[i].data,
				    files->archives[i].len, err))
			return err_in(err, "%s", nodes[i].name);
	if (files->kubeadm.len && tar_add_file(to, "kubeadm-config.yaml", files->kubeadm.data,
					       files->kubeadm.len, now_unix(), err))
		return -1;
	return tar_add_end(to, err) || sink_end(to, err) ? -1 : 0;
}
