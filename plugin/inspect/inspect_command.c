/* inspect: what is in a snapshot.  Needs no cluster and no etcd. */
#include "cluster/unlisted_members.h"
#include "plugin/cli/options.h"
#include "plugin/inspect/inspect_print.h"

static int inspect_snapshot(const struct snapshot *snapshot, const struct options *opts,
			    struct err *err)
{
	scoped(bolt_map) struct bolt_map map = { 0 };
	scoped(etcd_db) struct etcd_db db = { 0 };
	scoped(object_counts) struct object_counts objects = { 0 };
	struct etcd_db_info info;
	struct inspect_hashes hashes;

	if (bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &map, err) ||
	    etcd_db_read(&map, &db, &info, err) ||
	    (opts->hashes && (etcd_db_hashkv(&db, 0, &hashes.hashkv, err) ||
			      etcd_db_hash(&db, &hashes.etcdutl, err))) ||
	    object_counts_read(&db, opts->largest, &objects, err)) {
		err_in(err, "%s", snapshot->shown);
		return snapshot_hint_damaged(err);
	}
	const struct metadata *r = &snapshot->metadata;
	const struct inspection all = {
		.snapshot = snapshot,
		.info = &info,
		.objects = &objects,
		.hashes = opts->hashes ? &hashes : NULL,
		.unlisted = unlisted_members(snapshot->arena, &info.members, r->cluster.members,
					     r->cluster.count, r->etcd_version),
	};
	return inspect_print(&all, &opts->print, err);
}

static int cmd_inspect(const struct options *opts, struct err *err)
{
	scoped(snapshot) struct snapshot snapshot = { .file.fd = -1 };
	const struct progress progress = { .quiet = opts->print.quiet };

	if (opts->largest > OBJECT_LARGEST_MAX)
		return err_set(err, ERR_USAGE, "--largest must be at most %d", OBJECT_LARGEST_MAX);
	progress_line(&progress, "reading %s", opts->args[0]);
	if ((opts->hashes ? snapshot_open : snapshot_open_unhashed)(&opts->snapshot, opts->args[0],
								    &snapshot, err))
		return -1;
	progress_line(&progress, "reading the objects");
	return inspect_snapshot(&snapshot, opts, err);
}

static const struct flag inspect_flags[] = {
	{ GROUP_ACTION, "largest", 0, FLAG_NUMBER, OPTION(largest), "N",
	  "How many of the largest objects to show (default 10)" },
	{ GROUP_ACTION, "hashes", 0, FLAG_BOOL, OPTION(hashes), NULL,
	  "Also read every byte: check the SHA-256, and show HashKV and etcdutl's hash" },
	{ 0 },
};

const struct command inspect_command = {
	.name = "inspect",
	.usage = "SNAPSHOT",
	.args_min = 1,
	.args_max = 1,
	.about = "Show what is in a snapshot",
	.details = "Shows the revision, the members, how many objects of each resource there are\n"
		   "and how large they are, and the largest objects.  Needs no cluster, and never\n"
		   "shows a value.",
	.examples = "  # What is in it?\n"
		    "  kubectl etcd-backup inspect prod.db\n"
		    "\n"
		    "  # By namespace, and the 20 largest objects\n"
		    "  kubectl etcd-backup inspect prod.db -o wide --largest 20\n",
	.flags = { inspect_flags, snapshot_flags, skip_hash_flags, output_flags, profile_flags,
		   ssh_flags, s3_flags },
	.run = cmd_inspect,
};
