/* archive: ships etcd's WAL to a store, until it is stopped. */
#include "plugin/archive/archive.h"
#include "plugin/cli/options.h"
#include "store/latest_snapshot.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

enum { RETRY_FIRST_MS = 1000, RETRY_LAST_MS = 30 * 1000, CHECK_EVERY_MS = 10 * 60 * 1000 };

/* Between two runs nothing is left to ship.  PID 1 in a container would ignore the signal. */
static void exit_stopped(int number)
{
	(void)number;
	_exit(0);
}

/*
 * At the start somebody is watching.  Later, whatever fails may be fixed while we wait, and a
 * process that was started again and again would take a base each time.  But only a new process
 * gets new credentials.
 */
static bool must_exit(const struct archive *archive, const struct err *err)
{
	if (err->cause == CAUSE_DENIED)
		return true;
	return !archive->shipped && !archive->bases[0].ms && !archive->refused_bases &&
	       (err->code == ERR_USAGE || err->code == ERR_CONFIG || err->code == ERR_HOSTKEY ||
		err->lasts);
}

/* It needs no node: the store's newest snapshot says which cluster is meant. */
static int disable_archive(const struct store_options *options, struct err *err)
{
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	const struct wal_state disabled = { .is_expected = false };

	if (store_options_open(options, options->to, -1, &store, err) ||
	    catalog_read(store, &catalog, err))
		return -1;
	const struct catalog_entry *latest =
		latest_snapshot_choose(&catalog, options->to, options->cluster_name, false, err);
	if (!latest || wal_state_write(store, latest->metadata.cluster_uid, &disabled, err))
		return -1;
	print_line("%s no longer expects the WAL of %s, until archive is started again",
		   options->to, latest->metadata.cluster.name);
	return print_flush(err);
}

static int cmd_archive(const struct options *opts, struct err *err)
{
	scoped(save_target) struct save_target target = { .arena = NULL };
	const uint64_t every_ms = opts->every_ms ? opts->every_ms : CHECK_EVERY_MS;
	struct archive archive = { .discover = &opts->discover,
				   .monitoring = &opts->monitoring,
				   .target = &target,
				   .check_every_ms = every_ms,
				   .next_check_ms = deadline_in(every_ms) };

	if (!opts->store.to)
		return err_set(err, ERR_USAGE, "archive needs --to URL");
	if (opts->disable)
		return disable_archive(&opts->store, err);
	if (save_options_check(opts, err) || save_target_init(&target, &opts->save, err))
		return -1;
#ifdef __GLIBC__ /* else it keeps the large buffers of a base or of catching up for good */
	mallopt(M_MMAP_THRESHOLD, 128 * 1024);
#endif
	for (int pause = RETRY_FIRST_MS;;
	     pause = pause < RETRY_LAST_MS / 2 ? 2 * pause : RETRY_LAST_MS) {
		const uint64_t shipped = archive.shipped;
		*err = ERR_INIT;
		archive.starts_over = false;
		archive_read_recipients(&archive, &target.recipients);
		signal(SIGTERM, exit_stopped);
		archive_run(&archive, err);
		if (err->code == ERR_CANCELLED) /* the only way that it ends well */
			return 0;
		pause = archive.shipped > shipped ? RETRY_FIRST_MS : pause;
		signal(SIGTERM, exit_stopped);
		if (!err->code)
			continue;
		archive.is_failing = true;
		archive_report(&archive);
		if (must_exit(&archive, err))
			return -1;
		print_error(err);
		print_notice("trying again in %d s", pause / 1000);
		poll(NULL, 0, pause);
	}
}

static const struct flag archive_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Store to ship to: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_ACTION, "check-every", 0, FLAG_DURATION, OPTION(every_ms), "10m",
	  "How often to check the store and the cluster, and to repair the WAL (default: 10m)" },
	{ GROUP_ACTION, "disable", 0, FLAG_BOOL, OPTION(disable), NULL,
	  "Ship nothing, and record that the store no longer expects a WAL, which ends its "
	  "alarms" },
	{ GROUP_NODES, "direct", 0, FLAG_BOOL, OPTION(discover.direct), NULL,
	  "On a control-plane node: read this node's WAL, without any SSH" },
	{ GROUP_NODES, "endpoints", 0, FLAG_TEXT, OPTION(discover.endpoints), "URL,...",
	  "With --direct: get the member list from these members (the local member is tried "
	  "first)" },
	{ GROUP_OUTPUT, "metrics-file", 0, FLAG_TEXT, OPTION(monitoring.metrics_file), "FILE.prom",
	  "Write metrics for node_exporter's textfile collector" },
	{ GROUP_OUTPUT, "push-metrics", 0, FLAG_TEXT, OPTION(monitoring.push_metrics), "URL",
	  "Send metrics to this Pushgateway" },
	{ 0 },
};

const struct command archive_command = {
	.name = "archive",
	.about = "Ship etcd's WAL to a store, for point-in-time recovery",
	.details = "Follows a member's WAL until it is stopped.  A change is in the store within\n"
		   "10 seconds; Leases and Events alone wait for 5 minutes.  After a pause it\n"
		   "catches up.  It takes a snapshot at first, after a restore or a gap, and when\n"
		   "the recipients or the cluster's version or keys change; --timeout limits only\n"
		   "that.  The WAL is compressed, encrypted and signed as a snapshot is.  Lost\n"
		   "segments are stored again.  It exits when its credentials are refused.",
	.examples =
		"  # Try it; schedule --archive keeps it running\n"
		"  kubectl etcd-backup archive --to s3://backups/prod --recipients-file key.pub\n",
	.flags = { archive_flags, recipient_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_archive,
};
