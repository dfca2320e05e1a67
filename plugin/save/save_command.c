/* save: writes a snapshot of one member (or each) and its metadata to a file or a store. */
#include "base/json.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "plugin/cli/open_at.h"
#include "plugin/cli/options.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum { RETRY_FIRST_MS = 10 * 1000, RETRY_LAST_MS = 5 * 60 * 1000 };

/* An invalid tag must be rejected before the snapshot is taken. */
static int check_tags(const struct texts *tags, struct err *err)
{
	for (size_t i = 0; i < tags->count; i++) {
		const char *error = metadata_tag_error(tags->items[i], strlen(tags->items[i]));
		if (strchr(tags->items[i], ',')) {
			err_set(err, ERR_USAGE, "--tag \"%.40s\" has a comma", tags->items[i]);
			return err_hint(err, "use a flag for each tag: --tag a --tag b");
		}
		if (!error)
			continue;
		err_set(err, ERR_USAGE, "--tag \"%.40s\" %s", tags->items[i], error);
		return err_hint(err, "a tag must be one short line of UTF-8");
	}
	return 0;
}

static int check_prune(const struct options *opts, struct err *err)
{
	if (!opts->save.prune) {
		err_set(err, ERR_USAGE, "%s needs --prune",
			opts->prune.force ? "--force" : "a --keep rule");
		return err_hint(err, "add --prune, or remove the flag");
	}
	if (!opts->store.to) {
		err_set(err, ERR_USAGE, "--prune needs --to URL");
		return err_hint(err, "only a store has older snapshots to prune");
	}
	return prune_check(&opts->prune, err) ? err_in(err, "--prune") : 0;
}

/* `--compare false` would write a snapshot to the file "false". */
static int check_choice(const struct options *opts, const char *flag, enum choice value,
			struct err *err)
{
	const char *file = opts->arg_count ? opts->args[0] : "";

	if (value != CHOICE_TRUE || (strcmp(file, "false") != 0 && strcmp(file, "true") != 0))
		return 0;
	err_set(err, ERR_USAGE, "%s %s: \"%s\" would be taken as the file name", flag, file, file);
	return err_hint(err, "use %s=%s; to save to a file of that name, use ./%s", flag, file,
			file);
}

static int check_recovery_point(const struct options *opts, struct err *err)
{
	if (!opts->at && opts->store.from && !opts->store.by_default) {
		err_set(err, ERR_USAGE, "--from needs --at");
		return err_hint(err, "did you mean --to %s?", opts->store.from);
	}
	if (opts->at &&
	    (!opts->arg_count || opts->discover.member || opts->save.all_members ||
	     opts->save.with_pki == CHOICE_TRUE || opts->save.retry_ms || opts->monitoring.cronjob))
		return err_set(err, ERR_USAGE,
			       "--at writes one FILE, and cannot be combined with --to, --member, "
			       "--all-members, --with-pki, --retry or --cronjob");
	return 0;
}

int save_options_check(const struct options *opts, struct err *err)
{
	if (!opts->discover.direct && (opts->discover.endpoints || opts->discover.cacert ||
				       opts->discover.cert || opts->discover.key)) {
		err_set(err, ERR_USAGE, "--endpoints, --cacert, --cert and --key need --direct");
		return err_hint(err, "add --direct to connect to etcd without SSH");
	}
	if (save_cronjob_check(opts->monitoring.cronjob, err) ||
	    check_choice(opts, "--compare", opts->save.compare, err) ||
	    check_choice(opts, "--with-pki", opts->save.with_pki, err) ||
	    check_recovery_point(opts, err))
		return -1;
	if (text_same(opts->args[0], "-") && opts->print.output != OUTPUT_TABLE)
		return err_set(err, ERR_USAGE,
			       "save - cannot be combined with -o: only the snapshot goes to "
			       "standard output");
	if (opts->save.all_members && opts->arg_count) {
		err_set(err, ERR_USAGE,
			"--all-members takes several snapshots, but FILE can hold only one");
		return err_hint(err, "use --to URL: each snapshot is named after its member there");
	}
	if (opts->save.all_members && opts->discover.member) {
		err_set(err, ERR_USAGE, "--all-members cannot be combined with --member");
		return err_hint(err, "remove one of the two flags");
	}
	if (opts->save.database &&
	    (!opts->discover.member || opts->save.database[0] != '/' || opts->discover.direct)) {
		err_set(err, ERR_USAGE, "--database needs an absolute path, --member, and SSH");
		return err_hint(
			err,
			"save FILE --member NODE --database /path/on/that/node/member/snap/db");
	}
	if (check_tags(&opts->save.tags, err))
		return -1;
	if (opts->save.prune || opts->prune.force || prune_has_rules(&opts->prune))
		return check_prune(opts, err);
	return 0;
}

static void print_snapshot(const struct saved_snapshot *snapshot, enum output output)
{
	const struct metadata *metadata = snapshot->metadata;
	const char *encryption = metadata->stored.encryption;
	const char *size = SIZE_TEXT(metadata->db_size); /* the size that list and restore show */

	if (!snapshot->store)
		print_notice("%s written: revision %llu, from %s", size,
			     (unsigned long long)metadata->revision, metadata->member);
	else if (output == OUTPUT_NAME)
		print_line("%s", snapshot->name);
	else
		print_line("snapshot %s saved: revision %llu, %s, from %s%s%s%s", snapshot->name,
			   (unsigned long long)metadata->revision, size, metadata->member,
			   encryption && !text_same(encryption, "none") ? ", encrypted" : "",
			   metadata->degraded ? "; DEGRADED: " : "",
			   metadata->degraded ? metadata->degraded : "");
}

static int print_metadata_files(const struct options *opts, const struct save_result *saved,
				struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *top = tree_map(arena), *items = tree_list(arena);

	for (size_t i = 0; i < saved->count; i++) {
		const struct buf *text = saved->snapshots[i].json;
		const struct tree *metadata =
			json_parse(arena, buf_str(text), text->len, METADATA_MAX, err);
		if (!metadata)
			return -1;
		if (!opts->save.all_members)
			return print_tree(metadata, opts->print.output, err);
		tree_set_shared(arena, items, NULL, metadata);
	}
	tree_set_kind(arena, top, "SnapshotMetadataList");
	tree_set(arena, top, "items", items);
	return print_tree(top, opts->print.output, err);
}

/* Prints each snapshot in the format of -o.  -1: as print_flush(). */
static int print_snapshots(const struct options *opts, const struct save_result *saved,
			   struct err *err)
{
	if (saved->count && output_is_document(opts->print.output))
		return print_metadata_files(opts, saved, err);
	for (size_t i = 0; i < saved->count; i++)
		print_snapshot(&saved->snapshots[i], opts->print.output);
	return print_flush(err);
}

struct prune_job {
	const struct prune_settings *settings;
	const struct save_result *saved;
};

/* Prunes this cluster's snapshots only.  It runs on a worker, so that Ctrl-C ends it. */
static int prune_after_save(struct node *node, void *arg, struct err *err)
{
	const struct prune_job *job = arg;
	const struct saved_snapshot *saved = job->saved->snapshots;
	const char *proved[CLUSTER_MEMBERS_MAX + 1] = { NULL };

	(void)node;
	for (size_t i = 0; i < job->saved->count; i++) {
		if (saved[i].metadata->degraded) {
			print_warning("nothing was pruned: the new snapshot is degraded");
			return 0;
		}
		proved[i] = saved[i].name;
	}
	if (prune_store(job->settings, saved->store, saved->metadata->cluster.name, proved, err))
		return err_in(err, "the snapshot is saved, but pruning failed");
	return 0;
}

/* If no member has data that is fit to be saved, an older database may be left on the nodes. */
static void offer_databases(const struct options *opts, const struct discovery *d,
			    const struct err *err)
{
	const bool lost =
		err->code == ERR_CORRUPT ||
		(err->code == ERR_UNSAFE && (opts->save.allow_degraded || cluster_is_emptied(d)));

	if (lost && !d->no_ssh && !opts->save.database &&
	    !database_files_print(d, opts->discover.nodes))
		print_notice("No other database of this cluster is left on the nodes.");
}

static int save_once(const struct options *opts, const struct save_target *target,
		     struct save_outcome *outcome, struct err *err)
{
	scoped(discovery) struct discovery d = { .arena = NULL };
	scoped(save_result) struct save_result saved = { .count = 0 };
	struct prune_job job = { &opts->prune, &saved };

	int failed = save_discover(&opts->discover, &d, err);
	outcome->cluster = arena_strdup(outcome->arena, d.cluster.name);
	if (failed)
		return -1;
	failed = snapshot_save(target, &d, opts->discover.member, &saved, err);
	if (failed && !saved.count)
		offer_databases(opts, &d, err);
	failed |= print_snapshots(opts, &saved, failed ? NO_ERR : err);
	if (!failed && opts->save.prune)
		failed = fleet_run_on(d.fleet, 0, prune_after_save, &job, err);
	save_outcome_note(outcome, &saved, &opts->monitoring);
	save_outcome_note_files(outcome, &saved, &opts->monitoring);
	return failed;
}

/* An outage of the store or of etcd may end, but wrong settings stay wrong. */
static bool is_retryable(const struct err *err)
{
	return !err->lasts && err->code != ERR_USAGE && err->code != ERR_CONFIG &&
	       err->code != ERR_HOSTKEY && err->code != ERR_CORRUPT && err->code != ERR_CANCELLED &&
	       err->code != ERR_BUG;
}

static void exit_interrupted(int number)
{
	(void)number;
	_exit(130);
}

static int save_with_retries(const struct options *opts, const struct save_target *target,
			     struct save_outcome *outcome, struct err *err)
{
	const uint64_t end = deadline_in(opts->save.retry_ms);

	for (uint64_t pause = RETRY_FIRST_MS; save_once(opts, target, outcome, err);
	     pause = pause < RETRY_LAST_MS / 2 ? pause * 2 : RETRY_LAST_MS) {
		if (outcome->snapshot || !is_retryable(err) || now_ms() + pause >= end)
			return -1;
		print_error(err);
		print_notice("trying again in %llu s", (unsigned long long)pause / 1000);
		*err = ERR_INIT;
		if (getpid() == 1) /* PID 1 in a container ignores SIGTERM by default */
			signal(SIGTERM, exit_interrupted);
		poll(NULL, 0, (int)pause);
	}
	return 0;
}

static int save_recovery_point(const struct options *opts, const struct save_target *target,
			       struct err *err)
{
	scoped(snapshot) struct snapshot recovered = { .file.fd = -1 };
	scoped(save_result) struct save_result saved = { .count = 0 };

	if (snapshot_open_at(&opts->pitr, NULL, NULL, &recovered, err) ||
	    save_recovered(target, &recovered, &saved, err))
		return -1;
	return print_snapshots(opts, &saved, err);
}

static int cmd_save(const struct options *opts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(save_target) struct save_target target = { .arena = NULL };
	const char *cluster = opts->store.cluster_name;
	struct save_outcome outcome = { .arena = arena,
					.cluster = cluster ? cluster : "kubernetes",
					.began = now_ms() };

	int failed = save_options_check(opts, err) || save_target_init(&target, &opts->save, err);
	if (failed && (opts->at || err->code == ERR_USAGE))
		return -1;
	if (opts->at)
		return save_recovery_point(opts, &target, err);
	failed = failed || save_with_retries(opts, &target, &outcome, err);
	outcome.ended = now_unix();
	outcome.error = failed ? err->text : NULL;
	save_outcome_report(&outcome, &opts->monitoring);
	return failed ? -1 : 0;
}

static const struct flag save_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Store to save to: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_ACTION, "member", 0, FLAG_TEXT, OPTION(discover.member), "NAME",
	  "Take the snapshot from this member (default: the healthiest follower)" },
	{ GROUP_ACTION, "all-members", 0, FLAG_BOOL, OPTION(save.all_members), NULL,
	  "Take one snapshot of each member, at the same time; needs --to" },
	{ GROUP_ACTION, "allow-degraded", 0, FLAG_BOOL, OPTION(save.allow_degraded), NULL,
	  "Without a healthy member take the one with the newest data, even if it is down" },
	{ GROUP_ACTION, "database", 0, FLAG_TEXT, OPTION(save.database), "PATH",
	  "Copy this database file on the node of --member, such as one that kubeadm has kept" },
	{ GROUP_ACTION, "allow-empty", 0, FLAG_BOOL, OPTION(save.allow_empty), NULL,
	  "Save a cluster that lacks kubeadm's ConfigMaps, and so seems to have lost its data" },
	{ GROUP_ACTION, "allow-recreated", 0, FLAG_BOOL, OPTION(save.allow_recreated), NULL,
	  "Save a cluster that has the CA of the store's snapshots, but another kube-system" },
	{ GROUP_NODES, "direct", 0, FLAG_BOOL, OPTION(discover.direct), NULL,
	  "Connect to etcd's client URL; on a control-plane node, or with --endpoints, without "
	  "any SSH" },
	{ GROUP_ACTION, "retry", 0, FLAG_DURATION, OPTION(save.retry_ms), "0",
	  "Try again for this long when the store or the cluster does not answer" },
	{ GROUP_ACTION, "compare", 0, FLAG_CHOICE, OPTION(save.compare), "true|false",
	  "Compare the members' data, and read the stored snapshot back (default: below 2 GiB; "
	  "remote stores are read back only with --prune)" },
	{ GROUP_ACTION, "prune", 0, FLAG_BOOL, OPTION(save.prune), NULL,
	  "After verifying the new snapshot, remove snapshots that no --keep rule keeps" },
	{ GROUP_STORE, "compress", 0, FLAG_TEXT, OPTION(save.compress), "none|zstd[:N]|gzip[:N]",
	  "Compression (default: zstd in a store; for a FILE, by its extension)" },
	{ GROUP_STORE, "passphrase-file", 0, FLAG_TEXT, OPTION(keys.passphrase_file), "FILE",
	  "Encrypt with the passphrase in this file; /dev/fd/N is an open descriptor" },
	{ GROUP_STORE, "identity", 0, FLAG_TEXTS, OPTION(keys.identity_files), "FILE",
	  "File with age identities, to read the snapshot back; may be repeated" },
	{ GROUP_ACTION, "with-pki", 0, FLAG_CHOICE, OPTION(save.with_pki), "true|false",
	  "Also keep the control plane's keys, manifests and settings, for a rebuild; must be "
	  "encrypted (default: if encrypted, and over SSH)" },
	{ GROUP_ACTION, "tag", 0, FLAG_TEXTS, OPTION(save.tags), "TEXT",
	  "Tag for the snapshot, without commas; may be repeated" },
	{ 0 },
};

static const struct flag from_flags[] = {
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "With --at: the store that has a snapshot from before that point in time" },
	{ 0 },
};

const struct command save_command = {
	.name = "save",
	.usage = "[FILE]",
	.args_max = 1,
	.about = "Take a snapshot into a file or a store",
	.details = "Streams a snapshot from one healthy member over SSH.  Nothing is stored on\n"
		   "the node.  The snapshot must be intact, and no older than the cluster's data\n"
		   "when the command started.  The command fails if the members' data differs.\n"
		   "\n"
		   "FILE has the format of etcdctl, unless its name ends in .zst, .gz or .age;\n"
		   "- is standard output.\n"
		   "With --to the snapshot goes into a store, compressed, and encrypted for the\n"
		   "keys that you give.  A metadata file (.json) is kept beside it: it says which\n"
		   "cluster the snapshot is from, and how to restore it.",
	.examples = "  # Take a snapshot, logging in as root with the keys of your ssh agent\n"
		    "  kubectl etcd-backup save prod.db --ssh-user root\n"
		    "\n"
		    "  # Encrypted, into an S3 bucket\n"
		    "  kubectl etcd-backup save --to s3://backups/prod --recipients-file keys.txt\n"
		    "\n"
		    "  # Keep one snapshot a day for a week\n"
		    "  kubectl etcd-backup save --to /srv/backups --prune --keep-daily 7\n",
	.flags = { save_flags, ignore_flags, direct_flags, from_flags, pitr_flags, replay_flags,
		   monitoring_flags, recipient_flags, keep_flags, output_flags, ssh_flags,
		   cluster_flags, s3_flags },
	.unlisted = { from_flags, pitr_flags, replay_flags, keep_flags },
	.see_also = "Use \"kubectl etcd-backup prune --help\" for the --keep rules of --prune.\n"
		    "Use \"kubectl etcd-backup restore --help\" for --at, which saves a point in "
		    "time to FILE.\n",
	.ignorable = { "signature" },
	.run = cmd_save,
};
