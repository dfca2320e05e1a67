/*
 * archive: ships etcd's WAL to a store, until it is stopped.
 */
#include "plugin/archive/archive.h"
#include "plugin/cli/options.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif

enum { RETRY_FIRST_MS = 1000, RETRY_LAST_MS = 30 * 1000 };

/* Between two runs nothing is left to ship.  PID 1 in a container would ignore the signal. */
static void exit_stopped(int number)
{
	(void)number;
	_exit(0);
}

/*
 * At the start somebody is watching.  Later, whatever fails may be fixed while we wait, and a
 * process that was started again and again would take a base each time.
 */
static bool is_wrong_setting(const struct archive *archive, const struct err *err)
{
	return !archive->shipped && !archive->bases_ms[0] &&
	       (err->code == ERR_USAGE || err->code == ERR_CONFIG || err->code == ERR_HOSTKEY ||
		err->lasts);
}

static int cmd_archive(const struct options *opts, struct err *err)
{
	scoped(save_target) struct save_target target = { .arena = NULL };
	struct archive archive = { .discover = &opts->discover,
				   .monitoring = &opts->monitoring,
				   .target = &target };

	if (!opts->store.to)
		return err_set(err, ERR_USAGE, "archive needs --to URL");
	if (save_options_check(opts, err) || save_target_init(&target, &opts->save, err))
		return -1;
#ifdef __GLIBC__ /* else it keeps the large buffers of a base or of catching up for good */
	mallopt(M_MMAP_THRESHOLD, 128 * 1024);
#endif
	for (int pause = RETRY_FIRST_MS;;
	     pause = pause < RETRY_LAST_MS / 2 ? 2 * pause : RETRY_LAST_MS) {
		const uint64_t shipped = archive.shipped;
		*err = ERR_INIT;
		signal(SIGTERM, exit_stopped);
		archive_run(&archive, err);
		if (err->code == ERR_CANCELLED) /* the only way that it ends well */
			return 0;
		if (is_wrong_setting(&archive, err))
			return -1;
		pause = archive.shipped > shipped ? RETRY_FIRST_MS : pause;
		signal(SIGTERM, exit_stopped);
		print_error(err);
		print_notice("trying again in %d s", pause / 1000);
		poll(NULL, 0, pause);
	}
}

static const struct flag archive_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Store to ship to: a directory, s3://bucket/prefix or sftp://user@host/dir" },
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
		   "catches up.  It takes a snapshot at first, after a restore, and after a gap;\n"
		   "--timeout limits only that.  The WAL is compressed, encrypted and signed as a\n"
		   "snapshot is.",
	.examples =
		"  # Try it; schedule --archive keeps it running\n"
		"  kubectl etcd-backup archive --to s3://backups/prod --recipients-file key.pub\n",
	.flags = { archive_flags, recipient_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_archive,
};
