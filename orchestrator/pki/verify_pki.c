#include "pki/verify_pki.h"

#include "pki/pki_archive.h"

/* The archive has files only of hosts that answered.  The metadata tells that only of members. */
static int check_members(const struct pki_archive *archive, const struct cluster *cluster,
			 struct err *err)
{
	for (size_t i = 0; i < cluster->count; i++) {
		const struct member *m = &cluster->members[i];
		bool has_files = false;
		for (size_t k = 0; k < archive->count; k++)
			has_files |= text_same(archive->hosts[k].name, m->node);
		if (m->data_dir && !has_files)
			return err_set(err, ERR_CORRUPT, "the archive has no files of %s", m->node);
	}
	return 0;
}

/* Checks the archive as far as the keys allow.  *result is a summary for the user. */
static int check_pki(struct verification *v, struct store *store, const struct metadata *metadata,
		     const struct snapshot_keys *keys, const char **result, struct err *err)
{
	scoped(pki_archive) struct pki_archive archive = { .count = 0 };
	size_t files = 0;

	if (pki_archive_load(store, metadata, keys, &archive, err)) {
		if (err->code != ERR_CONFIG || keys->identities.count || keys->passphrase.len)
			return -1;
		*err = ERR_INIT;
		*result = "not opened: no key was given";
		return 0;
	}
	if (check_members(&archive, &metadata->cluster, err) ||
	    pki_archive_check(&archive, metadata, err)) {
		err->code = ERR_CORRUPT;
		return -1;
	}
	for (size_t i = 0; i < archive.count; i++)
		for (size_t k = 0; k < archive.hosts[i].count; k++)
			files += archive.hosts[i].files[k].kind == TAR_FILE;
	*result =
		arena_printf(v->arena, "%zu files from %s%zu nodes%s%s", files,
			     archive.count == cluster_host_count(&metadata->cluster) ? "all " : "",
			     archive.count,
			     archive.lacks ? "; the CA is external, and a rebuild also needs " : "",
			     archive.lacks ? archive.lacks : "");
	return 0;
}

int verify_pki(struct verification *v, struct store *store, const struct metadata *metadata,
	       const struct snapshot_keys *keys, struct err *err)
{
	static const char check[] = "control plane";
	const char *name = metadata->control_plane_files.name, *result = NULL;

	if (!name)
		return 0;
	if (!check_pki(v, store, metadata, keys, &result, err)) {
		verify_add(v, true, check, "%s: %llu bytes, sha256 ok (metadata), %s", name,
			   (unsigned long long)metadata->control_plane_files.size, result);
		return 0;
	}
	verify_add(v, false, check, "%s: %s", name, err->text);
	err_in(err, "the control plane's files, %s", name);
	if (err->code != ERR_CORRUPT)
		return -1;
	return err_hint(err,
			"the snapshot itself is intact and can be restored; replace %s with a good "
			"copy, or run save --with-pki again",
			name);
}

int verify_stored_pki(struct store *store, const struct metadata *metadata,
		      const struct snapshot_keys *keys, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena, .shown = metadata->control_plane_files.name };

	return verify_pki(&v, store, metadata, keys, err);
}
