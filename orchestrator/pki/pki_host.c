#include "pki/pki_host.h"

#include "base/yaml.h"

#include <stdlib.h>

void pki_host_init(struct pki_host *host, const char *name)
{
	*host = (struct pki_host){ .arena = arena_new() };
	host->name = arena_strdup(host->arena, name);
}

void pki_host_release(struct pki_host *host)
{
	arena_wipe(host->arena);
	free(host->files);
	*host = (struct pki_host){ .arena = NULL };
}

/* The index of the first entry that is not before the path. */
static size_t find_place(const struct pki_host *host, const char *path)
{
	size_t low = 0, high = host->count;

	while (low < high) {
		const size_t middle = (low + high) / 2;
		if (strcmp(host->files[middle].path, path) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static const struct tar_entry *find_exact(const struct pki_host *host, const char *path)
{
	const size_t at = find_place(host, path);

	return at < host->count && text_same(host->files[at].path, path) ? &host->files[at] : NULL;
}

int pki_host_add(struct pki_host *host, const struct tar_entry *entry, struct err *err)
{
	struct tar_entry copy = *entry;

	copy.path = settings_clean_path(host->arena, entry->path);
	if (!copy.path || !copy.path[1])
		return err_set(err, ERR_CORRUPT, "\"%s\" is not a plain path", entry->path);
	if (find_exact(host, copy.path))
		return 0;
	if (host->count == PKI_HOST_FILES_MAX || entry->len > PKI_HOST_BYTES_MAX - host->bytes)
		return err_set(err, ERR_CORRUPT, "more than %d files, or %d MiB",
			       PKI_HOST_FILES_MAX, PKI_HOST_BYTES_MAX >> 20);
	char *data = arena_alloc(host->arena, entry->len + 1);
	if (entry->len)
		memcpy(data, entry->data, entry->len);
	copy.data = data;
	copy.link = arena_strdup(host->arena, entry->link);

	const size_t at = find_place(host, copy.path);
	host->files = mem_grow(host->files, (host->count + 1) * sizeof(copy));
	memmove(host->files + at + 1, host->files + at, (host->count - at) * sizeof(copy));
	host->files[at] = copy;
	host->count++;
	host->bytes += entry->len;
	return 0;
}

int pki_host_put(struct pki_host *host, const struct tar_entry *entry, struct err *err)
{
	struct tar_entry copy = *entry;

	copy.path = pki_host_resolve(host, entry->path);
	const size_t at = find_place(host, copy.path);
	if (find_exact(host, copy.path))
		memmove(host->files + at, host->files + at + 1,
			(--host->count - at) * sizeof(copy));
	return pki_host_add(host, &copy, err);
}

/* The file or link that stands where a directory of the path should be; NULL: there is none. */
static const struct tar_entry *find_obstacle(const struct pki_host *host, const char *path)
{
	scoped(mem) char *above = mem_strdup(path);

	for (char *slash; (slash = strrchr(above, '/'));) {
		*slash = '\0';
		const struct tar_entry *entry = find_exact(host, above);
		if (entry && entry->kind != TAR_DIR)
			return entry;
	}
	return NULL;
}

int pki_host_finish(struct pki_host *host, struct err *err)
{
	for (size_t i = 0; i < host->count; i++) {
		const struct tar_entry *entry = &host->files[i],
				       *obstacle = find_obstacle(host, entry->path),
				       *target = entry->link ? find_exact(host, entry->link) : NULL;
		if (obstacle)
			return err_set(err, ERR_CORRUPT, "%s lies below %s, which is no directory",
				       entry->path, obstacle->path);
		if (entry->link && (!target || target->kind != TAR_DIR))
			return err_set(
				err, ERR_CORRUPT,
				"the link %s leads to %s, which is not among the directories",
				entry->path, entry->link);
	}
	const struct tree *api = pki_host_pod(host, MANIFESTS "/kube-apiserver.yaml"),
			  *etcd = pki_host_pod(host, MANIFESTS "/etcd.yaml");
	host->has_api = api && !static_pod_apiserver(host->arena, api, &host->api, NO_ERR);
	host->has_etcd = etcd && !static_pod_member(host->arena, etcd, &host->member, NO_ERR);
	return 0;
}

bool pki_path_within(const char *path, const char *place)
{
	const size_t len = text_same(place, "/") ? 0 : strlen(place);

	return path && strncmp(path, place, len) == 0 && (!path[len] || path[len] == '/');
}

const char *pki_host_resolve(const struct pki_host *host, const char *path)
{
	for (size_t i = 0; i < host->count; i++) {
		const struct tar_entry *entry = &host->files[i];
		if (entry->link && pki_path_within(path, entry->path))
			return arena_printf(host->arena, "%s%s", entry->link,
					    path + strlen(entry->path));
	}
	return path;
}

const struct tar_entry *pki_host_find(const struct pki_host *host, const char *path)
{
	return path ? find_exact(host, pki_host_resolve(host, path)) : NULL;
}

const char *pki_host_text(const struct pki_host *host, const char *path)
{
	const struct tar_entry *file = pki_host_find(host, path);

	return file && file->kind == TAR_FILE && file->len ? file->data : NULL;
}

const struct tree *pki_host_pod(const struct pki_host *host, const char *path)
{
	const struct tar_entry *file = pki_host_find(host, path);

	return file ? yaml_parse(host->arena, file->data, file->len, MANIFEST_MAX, NO_ERR) : NULL;
}

const char *pki_host_flag(const struct pki_host *host, const char *program, const char *flag)
{
	const char *manifest = arena_printf(host->arena, MANIFESTS "/%s.yaml", program);
	const struct settings settings =
		static_pod_settings(host->arena, pki_host_pod(host, manifest), program, manifest);

	return settings_try_path(&settings, flag);
}

const char *pki_key_beside(struct arena *arena, const char *ca, const char *ending)
{
	const char *dot = ca ? strrchr(ca, '.') : NULL;

	return dot ? arena_printf(arena, "%.*s%s", (int)(dot - ca), ca, ending) : NULL;
}
