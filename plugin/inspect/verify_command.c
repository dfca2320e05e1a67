/*
 * verify: reads a whole snapshot, and what was saved beside it, and compares it with its metadata.
 */
#include "cluster/live_snapshot.h"
#include "pitr/verify_wal.h"
#include "pki/verify_pki.h"
#include "plugin/cli/options.h"
#include "plugin/inspect/inspect_print.h"
#include "store/data_directory.h"

#include <fcntl.h>
#include <unistd.h>

/* The control plane's files, if the metadata names any. */
static int verify_pki_beside(const struct options *opts, const struct snapshot *snapshot,
			     struct verification *v, struct err *err)
{
	scoped(store) struct store *store = NULL;

	if (!snapshot->has_metadata || !snapshot->metadata.control_plane_files.name)
		return 0;
	return store_options_open(&opts->store, snapshot->location, -1, &store, err) ||
			       verify_pki(v, store, &snapshot->metadata, &opts->keys, err)
		       ? err_in(err, "%s", snapshot->shown)
		       : 0;
}

static int verify_wal_beside(const struct options *opts, const struct snapshot *snapshot,
			     struct verification *v, struct err *err)
{
	scoped(store) struct store *store = NULL;

	if (!snapshot->has_metadata)
		return err_set(err, ERR_USAGE, "--wal needs a snapshot with its metadata");
	if (store_options_open(&opts->store, snapshot->location, -1, &store, err))
		return -1;
	return verify_wal(v, store, &snapshot->metadata, &opts->keys, err);
}

/* Other commands use only the database of a data directory, but the verdict is about all of it. */
static int verify_own_wal(const struct snapshot *snapshot, struct verification *v, struct err *err)
{
	const char *member = data_directory_find(v->arena, snapshot->shown);
	uint64_t writes;

	if (!member ||
	    !data_directory_read_wal(member, snapshot->file.info.consistent_index, &writes, err))
		return 0;
	verify_add(v, false, "WAL", "%s", err->text);
	return err_hint(err, "the database can be restored, but may lack the last writes");
}

/* A copy of member/snap/db has never had a hash, so that is no sign of damage. */
static bool is_bare_database(const struct snapshot *snapshot)
{
	scoped(fd) int fd = open(snapshot->shown, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	const off_t size =
		snapshot->plain_file && !snapshot->has_metadata ? lseek(fd, 0, SEEK_END) : 0;
	const struct snapshot_file file = { .fd = fd, .db_size = (uint64_t)size };
	scoped(live_database) struct live_database read = LIVE_DATABASE_INIT;

	return size > 0 && size % 512 == 0 && !live_database_read(&file, &read, NO_ERR);
}

/* Without the nodes there is no CA to compare with. */
static void add_signature(const struct snapshot *snapshot, struct verification *v)
{
	const struct signer *signer = &snapshot->metadata.signer;

	if (snapshot->has_metadata && signer->ca && !snapshot->hash_differs)
		verify_add(v, true, "signature",
			   "by %s, under the CA %s; restore checks whether that is the cluster's",
			   signer->name, signer->ca);
	else
		verify_add(v, true, "signature", "none: nothing shows who has made this snapshot");
}

static int verify_named(const struct options *opts, struct verification *v, struct err *err)
{
	scoped(snapshot) struct snapshot snapshot = { .file.fd = -1 };
	const struct progress progress = { .quiet = opts->print.quiet };

	if (snapshot_keys_read(opts->snapshot.keys, err))
		return -1;

	progress_line(&progress, "reading %s", opts->args[0]);
	if (snapshot_open_unhashed(&opts->snapshot, opts->args[0], &snapshot, err)) {
		if (is_bare_database(&snapshot))
			err->code = ERR_CONFIG;
		verify_add(v, false, "stored object", "%s", err->text);
		return -1;
	}
	v->shown = arena_strdup(v->arena, snapshot.shown);
	progress_line(&progress, "checking the database");
	if (verify_snapshot(v, &snapshot, NULL, NULL, err))
		return -1;
	add_signature(&snapshot, v);
	if (verify_own_wal(&snapshot, v, err) || verify_pki_beside(opts, &snapshot, v, err))
		return -1;
	if (opts->wal != CHOICE_TRUE)
		return 0;
	progress_line(&progress, "checking the WAL");
	return verify_wal_beside(opts, &snapshot, v, err);
}

static int cmd_verify(const struct options *opts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct verification v = { .arena = arena, .shown = opts->args[0] };

	if (!verify_named(opts, &v, err))
		return verify_print(&v, &opts->print, err);
	/* Only damage is a result: a snapshot that could not be opened may be intact. */
	if (err->code == ERR_CORRUPT)
		verify_print(&v, &opts->print, NO_ERR);
	return -1;
}

static const struct flag verify_flags[] = {
	{ GROUP_ACTION, "wal", 0, FLAG_CHOICE, OPTION(wal), "true|false",
	  "Also read and check the archived WAL from this snapshot on (default: false)" },
	{ 0 },
};

const struct command verify_command = {
	.name = "verify",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Check that a snapshot is intact",
	.details = "Reads the entire snapshot: the trailing hash, and every page and key of the\n"
		   "database.  Compares revision and HashKV with the metadata, and checks the\n"
		   "control plane's files.  Exits with 6 when the snapshot is damaged.",
	.examples = "  # Check a file\n"
		    "  kubectl etcd-backup verify prod.db\n"
		    "\n"
		    "  # Check what kubeadm upgrade has left\n"
		    "  kubectl etcd-backup verify /etc/kubernetes/tmp/kubeadm-backup-etcd-DATE\n"
		    "\n"
		    "  # For a script\n"
		    "  kubectl etcd-backup verify prod.db -o json\n",
	.flags = { verify_flags, snapshot_flags, skip_hash_flags, output_flags, profile_flags,
		   ssh_flags, s3_flags },
	.run = cmd_verify,
};
