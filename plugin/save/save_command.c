/*
 * save: writes a snapshot of one member (or each) and its metadata to a file or a store.
 */
#include "base/digest.h"
#include "base/json.h"
#include "base/mem.h"
#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/other_etcd.h"
#include "cluster/pick_member.h"
#include "cluster/unlisted_members.h"
#include "db/object_name.h"
#include "plugin/catalog/prune.h"
#include "plugin/cli/options.h"
#include "plugin/save/save.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { DAY_MS = 24 * 3600 * 1000, RETRY_FIRST_MS = 10 * 1000, RETRY_LAST_MS = 5 * 60 * 1000 };

/*
 * Under an --etcd-prefix of its own, the cluster's data may lie under an earlier prefix.  A FILE of
 * that is worth having, and takes no other snapshot's place.
 */
static void find_emptied(const struct options *opts, struct discovery *d)
{
	if (opts->save.allow_empty)
		return;
	cluster_find_emptied(d);
	if (opts->store.to || !cluster_is_emptied(d) ||
	    text_same(discover_key_prefix(d), OBJECT_PREFIX_DEFAULT))
		return;
	print_warning("etcd has no kubeadm-config under %s: has this cluster lost its data?",
		      discover_key_prefix(d));
	for (size_t i = 0; i < d->cluster.count; i++)
		d->found[i].emptied = false;
}

/* Finds out which members have this cluster's data. */
static void examine_members(const struct options *opts, struct discovery *d)
{
	struct err ignored = ERR_INIT;
	size_t healthy;

	if (opts->save.database) { /* what runs there now says nothing about that file */
		for (size_t i = 0; i < d->cluster.count; i++)
			d->found[i].answers = false;
		return;
	}
	find_emptied(opts, d);
	if (opts->save.allow_degraded &&
	    (opts->save.all_members ||
	     pick_member(d, opts->discover.member, false, &healthy, &ignored)))
		database_files_survey(d, opts->save.allow_empty);
}

/* Sets save->chosen.  With --all-members why[i] says why a member cannot be saved. */
static int choose_members(const struct options *opts, struct save *save, struct err why[],
			  struct err *err)
{
	uint8_t id[8];
	size_t chosen;

	if (opts->save.all_members) {
		random_bytes(id, sizeof(id));
		digest_hex(id, sizeof(id), save->set);
		return pick_members(save->found, opts->save.allow_degraded, save->chosen, why, err);
	}
	if (pick_member(save->found, opts->discover.member,
			opts->save.allow_degraded || opts->save.database, &chosen, err))
		return -1;
	save->chosen[chosen] = true;
	return 0;
}

/* Returns -1 if any save failed.  *err is the last failure; earlier ones are printed. */
static int report_failures(const struct save *save, const struct err why[], struct err *err)
{
	size_t count = save->found->cluster.count, complete = save_at(save, SAVE_COMPLETE, NULL);
	const struct err *last = NULL;

	if (!save->settings->all_members)
		return complete ? 0 : -1;
	for (size_t i = 0; i < count; i++) {
		const struct err *one = save->chosen[i] ? &save->parts[i].err : &why[i];
		if (!one->code)
			continue;
		if (last && strcmp(last->text, one->text) != 0)
			print_error(last);
		last = one;
	}
	if (!last)
		return 0;
	*err = *last;
	return err_in(err, "%zu of %zu members have a snapshot", complete, count);
}

struct prune_job {
	const struct prune_settings *settings;
	const char *cluster;
	struct store *store;
	const char *proved[CLUSTER_MEMBERS_MAX + 1]; /* names, ended by NULL */
};

/* On a worker, so that Ctrl-C ends it. */
static int run_prune(struct node *node, void *arg, struct err *err)
{
	const struct prune_job *p = arg;

	(void)node;
	return prune_store(p->settings, p->store, p->cluster, p->proved, err);
}

/* Prunes this cluster's snapshots only, and nothing if the new one is degraded. */
static int prune_after_save(const struct options *opts, const struct save *save, struct err *err)
{
	struct prune_job p = { .settings = &opts->prune, .cluster = save->found->cluster.name };
	size_t count = 0;

	for (size_t i = 0; i < save->found->cluster.count; i++) {
		const struct save_part *part = &save->parts[i];
		if (!save->chosen[i])
			continue;
		if (part->metadata.degraded) {
			print_warning("nothing was pruned: the new snapshot is degraded");
			return 0;
		}
		p.proved[count++] = part->object.shown;
		p.store = part->object.store;
	}
	if (!fleet_run_on(save->found->fleet, 0, run_prune, &p, err))
		return 0;
	return err_in(err, "the snapshot is saved, but pruning failed");
}

static void warn_unreachable(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++) {
		if (d->found[i].read || d->found[i].answers)
			continue;
		print_warning("%s does not answer and is skipped: %s", d->nodes[i].name,
			      d->found[i].why_no_answer);
	}
}

static void warn_alarms(const struct save *save)
{
	const struct discovery *d = save->found;
	unsigned errors = 0;

	discover_log_warnings(d);
	for (size_t i = 0; i < d->cluster.count; i++)
		errors |= save->chosen[i] ? d->found[i].status.error_flags : 0;
	if (errors & ETCD_NO_SPACE)
		print_warning("etcd is full (alarm NOSPACE): the snapshot has that alarm, too");
	if (errors & ETCD_CORRUPT_ELSEWHERE)
		print_warning(
			"another member has a CORRUPT alarm: the snapshot has that alarm, too");
}

static void warn_missing_resources(const struct save *save)
{
	const char *missing = other_etcd_resources(save->found, NULL);

	if (other_etcd_matters(missing))
		print_warning("the snapshot lacks %s: kube-apiserver keeps them in another etcd "
			      "(--etcd-servers-overrides), which needs a backup of its own",
			      missing);
	else if (missing && !save->settings->print->quiet)
		print_notice("Events are kept in another etcd, and are not in the snapshot.");
}

static void warn_about_snapshots(const struct save *save)
{
	const char *unlisted = NULL; /* the same in all snapshots */

	for (size_t i = 0; i < save->found->cluster.count; i++) {
		const struct save_part *part = &save->parts[i];
		if (part->stage != SAVE_COMPLETE)
			continue;
		if (part->metadata.unlisted_members && !unlisted) {
			unlisted = part->metadata.unlisted_members;
			print_warning("%s", unlisted_advice(save->found->arena, unlisted));
		}
		if (part->metadata.degraded)
			print_warning("%s is degraded: %s; it may be stale or damaged",
				      part->object.shown, part->metadata.degraded);
	}
}

static void print_part(const struct save *save, const struct save_part *part)
{
	const struct metadata *metadata = &part->metadata;
	char size[16];

	size_text(metadata->db_size, size); /* the size that list and restore show */
	if (save->settings->is_aside)
		print_notice("A new snapshot is saved, for --at to start from: %s",
			     part->object.shown);
	else if (save->target->to_stdout)
		print_notice("%s written: revision %llu, from %s", size,
			     (unsigned long long)metadata->revision, metadata->member);
	else if (save->settings->print->output == OUTPUT_NAME)
		print_line("%s", part->object.shown);
	else
		print_line("snapshot %s saved: revision %llu, %s, from %s%s%s%s",
			   part->object.shown, (unsigned long long)metadata->revision, size,
			   metadata->member,
			   metadata->stored.encryption &&
					   strcmp(metadata->stored.encryption, "none") != 0
				   ? ", encrypted"
				   : "",
			   metadata->degraded ? "; DEGRADED: " : "",
			   metadata->degraded ? metadata->degraded : "");
}

static int print_metadata_files(const struct save *save, const bool complete[], struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct tree *top = tree_map(arena), *items = tree_list(arena);

	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		const struct buf *text = &save->parts[i].metadata_text;
		if (!complete[i])
			continue;
		const struct tree *metadata =
			json_parse(arena, buf_str(text), text->len, METADATA_MAX, err);
		if (!metadata)
			return -1;
		if (!save->set[0])
			return print_tree(metadata, save->settings->print->output, err);
		struct tree *item = tree_map(arena);
		item->first = metadata->first;
		tree_add(items, item);
	}
	tree_set_kind(arena, top, "SnapshotMetadataList");
	tree_set(arena, top, "items", items);
	return print_tree(top, save->settings->print->output, err);
}

/* Prints each completed snapshot in the format of -o.  -1: as print_flush(). */
static int print_snapshots(const struct save *save, struct err *err)
{
	bool complete[CLUSTER_MEMBERS_MAX] = { false };

	if (!save_at(save, SAVE_COMPLETE, complete))
		return 0;
	if (output_is_document(save->settings->print->output))
		return print_metadata_files(save, complete, err);
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		if (complete[i])
			print_part(save, &save->parts[i]);
	return print_flush(err);
}

static int save_cluster(const struct options *opts, struct save *save, struct err *err)
{
	struct err why[CLUSTER_MEMBERS_MAX], print_err = ERR_INIT;

	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++)
		why[i] = ERR_INIT;
	if (choose_members(opts, save, why, err))
		return -1;
	warn_alarms(save);
	warn_missing_resources(save);
	int failed = save_run(save, err);
	warn_about_snapshots(save);
	if (print_snapshots(save, &print_err) && !failed) {
		*err = print_err;
		return -1;
	}
	if (report_failures(save, why, err) || failed)
		return -1;
	return save->settings->prune ? prune_after_save(opts, save, err) : 0;
}

/*
 * The damage of a database file may show only while it is copied.  True: it is noted as a fault of
 * that member, and the next best can be tried.
 */
static bool give_up_file(const struct save *save, struct err *err)
{
	struct discovery *d = save->found;

	if (err->code != ERR_CORRUPT || save->set[0] || save->target->to_stdout)
		return false;
	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!save->chosen[i] || !save->parts[i].stream.file)
			continue;
		print_warning("%s; trying another member", err->text);
		d->found[i].file_fault = "it is damaged";
		*err = ERR_INIT;
		return true;
	}
	return false;
}

static int save_found(const struct options *opts, const struct save *fresh,
		      struct save_outcome *outcome, struct err *err)
{
	struct discovery *d = fresh->found;
	struct save *save = mem_alloc(sizeof(*save));
	bool again = true;
	int failed = 0;

	while (again) {
		*save = *fresh;
		failed = save_cluster(opts, save, err);
		again = failed && !opts->discover.member && give_up_file(save, err);
		save_outcome_note(outcome, save, &opts->monitoring);
		save_release(save);
	}
	free(save);
	if (failed && !outcome->snapshot && !d->no_ssh && !opts->save.database &&
	    (err->code == ERR_CORRUPT ||
	     (err->code == ERR_UNSAFE && (opts->save.allow_degraded || cluster_is_emptied(d)))) &&
	    !database_files_print(d, opts->discover.nodes))
		print_notice("No other database of this cluster is left on the nodes.");
	return failed;
}

/* Sets *begun once the flags have passed validation. */
static int save_once(const struct options *opts, struct save_outcome *outcome, bool *begun,
		     struct err *err)
{
	scoped(discovery) struct discovery d = { .allow_unreachable_nodes = true,
						 .use_earlier_nodes = true,
						 .direct = opts->discover.direct };
	scoped(save_target) struct save_target target = { .arena = NULL };
	const struct save fresh = { .settings = &opts->save,
				    .found = &d,
				    .target = &target,
				    .deadline = deadline_in(opts->timeout_ms ? opts->timeout_ms
									     : DAY_MS) };

	if (save_options_check(opts, err) || save_target_init(&target, &opts->save, err))
		return -1;
	*begun = true;
	int failed = discover(&opts->discover, NULL, &d, err);
	if (opts->store.cluster_name)
		d.cluster.name = opts->store.cluster_name;
	if (failed) {
		save_outcome_note(outcome, &fresh, &opts->monitoring);
		return -1;
	}
	warn_unreachable(&d);
	examine_members(opts, &d);
	return save_found(opts, &fresh, outcome, err);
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

static int save_at_target(const struct options *opts, struct err *err)
{
	scoped(save_target) struct save_target target = { .arena = NULL };
	scoped(snapshot) struct snapshot recovery = { .file.fd = -1 };

	if (save_options_check(opts, err) || save_target_init(&target, &opts->save, err) ||
	    snapshot_open(&opts->snapshot, NULL, &recovery, err))
		return -1;
	struct save *save = mem_zalloc(sizeof(*save));
	save->settings = &opts->save;
	save->target = &target;
	int failed = save_recovered(save, &recovery, err) || print_snapshots(save, err);
	save_release(save);
	free(save);
	return failed ? -1 : 0;
}

static int cmd_save(const struct options *opts, struct err *err)
{
	if (opts->at)
		return save_at_target(opts, err);
	scoped(arena) struct arena *arena = arena_new();
	struct save_outcome outcome = { .arena = arena,
					.cluster = opts->store.cluster_name
							   ? opts->store.cluster_name
							   : "kubernetes",
					.began = now_ms() };
	const uint64_t end = deadline_in(opts->save.retry_ms);
	uint64_t pause = RETRY_FIRST_MS;
	bool begun = false;

	int failed = save_once(opts, &outcome, &begun, err);
	while (failed && begun && !outcome.snapshot && is_retryable(err) &&
	       now_ms() + pause < end) {
		print_error(err);
		print_notice("trying again in %llu s", (unsigned long long)pause / 1000);
		*err = ERR_INIT;
		if (getpid() == 1) /* PID 1 in a container ignores SIGTERM by default */
			signal(SIGTERM, exit_interrupted);
		poll(NULL, 0, (int)pause);
		pause = pause < RETRY_LAST_MS / 2 ? pause * 2 : RETRY_LAST_MS;
		failed = save_once(opts, &outcome, &begun, err);
	}
	outcome.ended = now_unix();
	outcome.error = failed ? err->text : NULL;
	if (begun || err->code != ERR_USAGE)
		save_outcome_report(&outcome, &opts->monitoring);
	return failed ? -1 : 0;
}

static const struct flag save_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Store to save to: a directory, s3://bucket/prefix or sftp://user@host/dir" },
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
	  "S3 and SFTP are read back only with --prune)" },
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
	.flags = { save_flags, direct_flags, from_flags, pitr_flags, replay_flags, monitoring_flags,
		   recipient_flags, keep_flags, output_flags, ssh_flags, cluster_flags, s3_flags },
	.unlisted = { from_flags, pitr_flags, replay_flags, keep_flags },
	.see_also = "Use \"kubectl etcd-backup prune --help\" for the --keep rules of --prune.\n"
		    "Use \"kubectl etcd-backup restore --help\" for --at, which saves a point in "
		    "time to FILE.\n",
	.run = cmd_save,
};
