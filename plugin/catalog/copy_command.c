/* copy: copies a snapshot, its companion files and its WAL to another store, unchanged. */
#include "pitr/copy_wal.h"
#include "plugin/cli/options.h"
#include "store/latest_snapshot.h"

#include <unistd.h>

/* The store and the name there: "s3://b/p/NAME", "dir/NAME"; or a name in --from. */
static const char *split_name(const struct options *opts, struct arena *arena, const char **url)
{
	const char *named = opts->args[0], *slash = strrchr(named, '/');
	const bool local =
		access(named, F_OK) == 0 && (opts->store.by_default || !opts->store.from);

	*url = slash ? arena_strndup(arena, named, (size_t)(slash - named)) : opts->store.from;
	if (!slash && (local || !*url))
		*url = ".";
	return slash ? slash + 1 : named;
}

static int find_entry(struct store *from, const char *url, const char *name, struct arena *arena,
		      struct catalog *catalog, struct catalog_entry *out, struct err *err)
{
	bool none;

	if (strcmp(name, "latest") == 0) {
		const struct catalog_entry *latest =
			catalog_read(from, catalog, err) ? NULL
							 : latest_snapshot_find(catalog, url, err);
		if (latest)
			*out = *latest;
		return latest ? 0 : -1;
	}
	if (catalog_find(from, arena, name, out, &none, err))
		return -1;
	return out->state == CATALOG_OK ? 0 : err_set(err, ERR_CORRUPT, "%s: %s", name, out->error);
}

/* A sink that commits the new object only if its SHA-256 matches the metadata. */
struct gate {
	struct sink sink;
	struct sink *next;
	const struct hash_stage *tap;
	const char *sha256; /* NULL: not known */
};

static int gate_write(struct sink *sink, const void *data, size_t len, struct err *err)
{
	return sink_write(((struct gate *)sink)->next, data, len, err);
}

static int gate_end(struct sink *sink, struct err *err)
{
	const struct gate *gate = (struct gate *)sink;

	if (gate->sha256 && strcmp(gate->sha256, gate->tap->sha256) != 0)
		return err_set(err, ERR_CORRUPT, "its SHA-256 does not match the metadata");
	return sink_end(gate->next, err);
}

/* A concurrent prune may have removed the object.  That is an error if it is `needed`. */
static int copy_object(struct store *from, struct store *to, const char *name, const char *sha256,
		       bool needed, bool *exists, struct err *err)
{
	struct store_object object;
	struct hash_stage tap;

	if (store_find(from, name, &object, exists, err))
		return -1;
	if (!*exists)
		return needed ? err_set(err, ERR_STORE, "%s was removed during the copy", name) : 0;
	scoped(store_put) struct store_put *put = store_put(to, name, err);
	if (!put)
		return -1;
	struct gate gate = {
		{ .write = gate_write, .end = gate_end }, store_put_sink(put), &tap, sha256
	};
	hash_stage_init(&tap, &gate.sink);
	int failed = store_get(from, name, &tap.sink, err);
	hash_stage_release(&tap);
	return failed ? err_in(err, "%s", name) : 0;
}

/* The metadata goes last, because it makes the snapshot visible in the store. */
static int copy_entry(struct store *from, struct store *to, const struct catalog_entry *entry,
		      struct err *err)
{
	const struct metadata *r = &entry->metadata;
	scoped(mem) char *metadata = mem_printf("%s.json", entry->name);
	scoped(mem) char *report = mem_printf("%s" DRILL_REPORT_ENDING, entry->name);
	const struct {
		const char *name, *sha256;
	} objects[] = { { entry->object, r->stored.name ? r->stored.sha256 : r->sha256 },
			{ r->control_plane_files.name, r->control_plane_files.sha256 },
			{ report, NULL },
			{ metadata, NULL } };
	bool copied[4] = { false };

	for (size_t i = 0; i < 4; i++) {
		if (!objects[i].name || !copy_object(from, to, objects[i].name, objects[i].sha256,
						     objects[i].name != report, &copied[i], err))
			continue;
		for (size_t k = 0; k < i; k++)
			if (copied[k])
				store_remove(to, objects[k].name, NO_ERR);
		return -1;
	}
	return 0;
}

static bool has_same_entry(struct store *to, const struct catalog_entry *entry)
{
	scoped(arena) struct arena *arena = arena_new();
	struct catalog_entry there;
	bool none;

	return !catalog_find(to, arena, entry->name, &there, &none, NO_ERR) &&
	       there.state == CATALOG_OK && there.metadata.taken_at == entry->metadata.taken_at &&
	       text_same(there.metadata.stored.sha256, entry->metadata.stored.sha256);
}

/* A WAL grows, so its snapshot may be there from an earlier copy. */
static int copy_with_wal(const struct options *opts, struct store *from, struct store *to,
			 const struct catalog_entry *entry, struct err *err)
{
	scoped(wal_archive) struct wal_archive wal = { .count = 0 };
	struct wal_span span;

	if (opts->wal != CHOICE_FALSE && wal_archive_list(from, &wal, err))
		return err_hint(err, "--wal=false copies only the snapshot");
	const bool has_wal = wal_archive_span(&wal, &entry->metadata, &span);
	if (!has_wal && opts->wal == CHOICE_TRUE)
		return err_set(err, ERR_STORE, "no WAL goes on from %s", entry->name);
	if (!(has_wal && has_same_entry(to, entry)) && copy_entry(from, to, entry, err))
		return -1;
	if (!has_wal)
		return 0;
	const ssize_t copied =
		copy_wal(&wal, &entry->metadata, to,
			 store_is_remote(opts->store.to) && !opts->save.plaintext, err);
	if (copied < 0)
		return err_in(err, "the snapshot is copied, but not all of its WAL");
	if (!opts->print.quiet)
		print_notice("Its WAL is copied up to %s: %zd new segments.", TIME_TEXT(span.until),
			     copied);
	return 0;
}

static int cmd_copy(const struct options *opts, struct err *err)
{
	const struct progress progress = { .quiet = opts->print.quiet };
	scoped(arena) struct arena *arena = arena_new();
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	scoped(store) struct store *from = NULL, *to = NULL;
	struct catalog_entry entry;
	const char *url, *name = split_name(opts, arena, &url);

	if (!opts->store.to)
		return err_set(err, ERR_USAGE, "copy needs --to URL");
	if (store_options_open(&opts->store, url, -1, &from, err) ||
	    store_options_open(&opts->store, opts->store.to, -1, &to, err))
		return -1;
	if (find_entry(from, url, name, arena, &catalog, &entry, err))
		return err_in(err, "%s", url);
	const char *encryption = entry.metadata.stored.encryption;
	if (store_is_remote(opts->store.to) && !opts->save.plaintext &&
	    (!encryption || strcmp(encryption, "none") == 0)) {
		err_set(err, ERR_UNSAFE,
			"%s is not encrypted, and holds every Secret of the cluster", entry.name);
		return err_hint(
			err,
			"add --plaintext only if everyone who can read %s may see these Secrets",
			opts->store.to);
	}
	progress_line(&progress, "copying %s", entry.name);
	if (copy_with_wal(opts, from, to, &entry, err))
		return -1;
	if (opts->print.output == OUTPUT_NAME)
		print_line("%s", entry.name);
	else
		print_line("snapshot %s copied to %s", entry.name, opts->store.to);
	return print_flush(err);
}

static const struct flag copy_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Destination store: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store that holds SNAPSHOT" },
	{ GROUP_STORE, "plaintext", 0, FLAG_BOOL, OPTION(save.plaintext), NULL,
	  "Allow an unencrypted snapshot in a remote store" },
	{ GROUP_ACTION, "wal", 0, FLAG_CHOICE, OPTION(wal), "true|false",
	  "Also copy the archived WAL from this snapshot on; a later copy adds what is new "
	  "(default: if there is one)" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "name",
	  "Print only the snapshot's name" },
	{ 0 },
};

const struct command copy_command = {
	.name = "copy",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Copy a snapshot to another store",
	.details =
		"Copies the snapshot unchanged, with its metadata, the control plane's files and "
		"the\n"
		"report of its last drill.  SNAPSHOT is a URL, or a name in the store of --from,\n"
		"where latest is the newest.  An existing snapshot is never overwritten.",
	.examples =
		"  # A second copy, elsewhere\n"
		"  kubectl etcd-backup copy latest --from /srv/backups --to s3://backups/prod\n",
	.flags = { copy_flags, profile_flags, ssh_flags, s3_flags },
	.run = cmd_copy,
};
