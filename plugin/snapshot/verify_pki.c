#include "plugin/snapshot/verify_pki.h"

#include "plugin/cluster/pki_files.h"
#include "snapshot/hash_stage.h"
#include "snapshot/tar.h"
#include "snapshot/unseal.h"

#include <string.h>

/* Keeps accepting data after `to` fails, because we always need the whole object's SHA-256. */
struct tolerant_sink {
	struct sink sink;
	struct sink *to;
	struct err err; /* why `to` failed */
};

static int tolerant_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	struct tolerant_sink *tolerant = (struct tolerant_sink *)sink;

	(void)err;
	if (!tolerant->err.code)
		sink_write(tolerant->to, data, len, &tolerant->err);
	return 0;
}

static int tolerant_end(struct sink *sink, struct err *err)
{
	struct tolerant_sink *tolerant = (struct tolerant_sink *)sink;

	(void)err;
	if (!tolerant->err.code)
		sink_end(tolerant->to, &tolerant->err);
	return 0;
}

struct pki_contents {
	const struct cluster *cluster;
	bool has_files[CLUSTER_MEMBERS_MAX]; /* of that host */
	size_t files;
};

static void note_file(void *arg, const char *path)
{
	struct pki_contents *c = arg;

	c->files++;
	for (size_t i = 0; i < cluster_host_count(c->cluster); i++) {
		const char *node = cluster_host(c->cluster, i).name;
		const size_t len = node ? strlen(node) : 0;
		c->has_files[i] |= len && strncmp(path, node, len) == 0 && path[len] == '/';
	}
}

/* The archive has files only of hosts that answered.  The recipe tells that only of members. */
static int check_contents(const struct pki_contents *c, struct err *err)
{
	for (size_t i = 0; i < c->cluster->count; i++)
		if (!c->has_files[i] && c->cluster->members[i].data_dir)
			return err_set(err, ERR_CORRUPT, "the archive has no files of %s",
				       c->cluster->members[i].node);
	return 0;
}

static int check_stored(const struct hash_stage *tap, const struct recipe_stored *expected,
			struct err *err)
{
	if (tap->size != expected->size)
		return err_set(err, ERR_CORRUPT, "it has %llu bytes, but its recipe says %llu",
			       (unsigned long long)tap->size, (unsigned long long)expected->size);
	if (strcmp(tap->sha256, expected->sha256) != 0)
		return err_set(err, ERR_CORRUPT, "its SHA-256 does not match the recipe");
	return 0;
}

static int read_object(struct store *store, const char *name, struct sink *to, struct err *err)
{
	struct store_object object;
	bool missing = false;

	if (!store_stat(store, name, &object, &missing, err))
		return store_get(store, name, to, err);
	return missing ? err_set(err, ERR_CORRUPT,
				 "the archive is listed in the recipe but missing")
		       : -1;
}

/* Checks the archive as far as the keys allow.  *result is a summary for the user. */
static int check_pki(struct verification *v, struct store *store, const struct recipe *recipe,
		     const struct snapshot_keys *keys, const char **result, struct err *err)
{
	const size_t hosts = cluster_host_count(&recipe->cluster);
	const struct unseal_settings settings = {
		.identities = keys->identities,
		.passphrase = keys->passphrase,
		.max = (hosts + 1) * (uint64_t)CONTROL_FILES_MAX,
	};
	struct pki_contents contents = { .cluster = &recipe->cluster };
	struct tolerant_sink unpacker = { .sink = { .write = tolerant_write,
						    .end = tolerant_end } };
	struct tar_check tar;
	struct hash_stage tap;

	tar_check_init(&tar, note_file, &contents);
	struct unseal *unseal = unseal_new(&settings, &tar.sink);
	unpacker.to = unseal_sink(unseal);
	hash_stage_init(&tap, &unpacker.sink);
	int failed = read_object(store, recipe->control_plane_files.name, &tap.sink, err) ||
		     check_stored(&tap, &recipe->control_plane_files, err);
	hash_stage_release(&tap);
	unseal_free(unseal);
	if (failed)
		return -1;
	if (unpacker.err.code == ERR_CONFIG && !keys->identities->count && !keys->passphrase->len) {
		*result = "not opened: no key was given";
		return 0;
	}
	if (unpacker.err.code || check_contents(&contents, &unpacker.err)) {
		*err = unpacker.err;
		return -1;
	}
	size_t nodes = 0;
	for (size_t i = 0; i < hosts; i++)
		nodes += contents.has_files[i];
	*result = arena_printf(v->arena, "%zu files from %s%zu nodes", contents.files,
			       nodes == hosts ? "all " : "", nodes);
	return 0;
}

int verify_pki(struct verification *v, struct store *store, const struct recipe *recipe,
	       const struct snapshot_keys *keys, struct err *err)
{
	static const char check[] = "control plane";
	const char *name = recipe->control_plane_files.name, *result = NULL;

	if (!name)
		return 0;
	if (!check_pki(v, store, recipe, keys, &result, err)) {
		verify_add(v, true, check, "%s: %llu bytes, sha256 ok (recipe), %s", name,
			   (unsigned long long)recipe->control_plane_files.size, result);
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

int verify_stored_pki(struct store *store, const struct recipe *recipe,
		      const struct snapshot_keys *keys, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena, .shown = recipe->control_plane_files.name };

	return verify_pki(&v, store, recipe, keys, err);
}
