/* repair database: salvages damaged databases, and restores the result or writes it to a file. */
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mapped_file.h"
#include "cluster/database_files.h"
#include "cluster/member_state.h"
#include "cluster/premises.h"
#include "cluster/signer_check.h"
#include "pitr/cluster_wal.h"
#include "plugin/cli/options.h"
#include "plugin/restore/new_base.h"
#include "plugin/run/operation.h"
#include "salvage/salvage.h"
#include "store/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_MS = 6 * 3600 * 1000, STALL_MS = 10 * 60 * 1000, SHOWN = 20 };

struct job {
	struct salvage salvage;
	struct bolt_slice files[CLUSTER_MEMBERS_MAX + 1]; /* the members' are our mappings */
	const char *names[CLUSTER_MEMBERS_MAX + 1];
	size_t count; /* of those */
	struct live_database snapshot;
	struct wal_joined *wal;
};

static void job_scoped(struct job *job)
{
	salvage_scoped(&job->salvage);
	for (size_t i = 0; i < job->count; i++)
		mapped_file_close(job->files[i].data, job->files[i].len);
	live_database_scoped(&job->snapshot);
	wal_joined_free(job->wal);
}

static int add_file(struct job *job, int fd, const char *name, struct err *err)
{
	const off_t size = lseek(fd, 0, SEEK_END);
	const void *data = size > 0 ? mapped_file_open(fd, (size_t)size) : NULL;

	if (!data)
		return size ? err_errno(err, ERR_FILE, "%s", name) : 0;
	job->names[job->count] = name;
	job->files[job->count++] = (struct bolt_slice){ data, (size_t)size };
	return 0;
}

static int salvage_all(const struct options *opts, struct job *job, uint64_t timeline,
		       struct err *err)
{
	struct live_database *old = &job->snapshot;
	const char *name = job->names[job->count] = opts->history.snapshot;

	if (name && (snapshot_open(&opts->snapshot, name, &old->snapshot, err) ||
		     live_database_read(&old->snapshot.file, old, err)))
		return -1;
	job->files[job->count] = (struct bolt_slice){ old->map.data, old->map.size };
	const unsigned left_out =
		salvage_read_files(&job->salvage, job->files, job->count, job->count + !!name);
	for (size_t i = 0; i <= job->count; i++)
		if (left_out >> i & 1)
			print_warning(
				"%s is not used: it is not seen to have the same history as %s",
				job->names[i], job->names[0]);
	wal_joined_choose(job->wal, timeline);
	if (salvage_read_wal(&job->salvage, job->wal, err))
		return -1;
	salvage_judge(&job->salvage);
	salvage_protect(&job->salvage);
	return 0;
}

static void show_list(const char *label, const struct tree *list, bool wide)
{
	size_t shown = 0;

	for (const struct tree *at = list->first; at && (wide || shown < SHOWN); at = at->next)
		print_plan_line(shown++ ? "" : label, "%s", at->text);
	if (tree_count(list) > shown)
		print_plan_line("", "and %zu more, which -o wide shows", tree_count(list) - shown);
}

static void show_salvage(const struct salvage *s, bool wide)
{
	print_notice("The salvaged data is %sproved to be complete.  Events, and other keys that "
		     "expire, are left out.",
		     s->is_complete ? "" : "NOT ");
	print_plan_line("certain", "%zu keys", s->counts[SALVAGE_CERTAIN]);
	if (s->counts[SALVAGE_EARLIER])
		print_plan_line("not certain",
				"%zu keys are from the tree, but may lack a later write",
				s->counts[SALVAGE_EARLIER]);
	show_list("doubtful", s->doubtful, wide);
	show_list("holes", s->holes, wide);
	if (s->holes->first)
		print_plan_line("",
				"an object that was last written then may be lost, with its name");
	if (s->lacks_end)
		print_plan_line("last writes", "may be lost: %s", s->lacks_end);
	if (!s->settings)
		print_plan_line("WARNING", "etcd's list of members and its own users are lost");
	show_list("missing", s->missing, wide);
	show_list("protected", s->protected, wide);
	if (s->encrypted)
		print_plan_line("not checked",
				"%zu encrypted objects%s: one whose owner is lost will be deleted",
				s->encrypted,
				s->has_hidden_volume ? ", with volumes that may be erased" : "");
}

static int refuse_success(struct err *err)
{
	err_set(err, ERR_ALARM, "the salvaged data is not proved to be complete");
	err_hint(err, "check the objects that the plan has named, and apply your manifests again");
	return err_status(ERR_ALARM);
}

/* --- from a directory to a file */

static int write_file(struct salvage *s, const char *path, struct err *err)
{
	scoped(fd) int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return err_errno(err, ERR_FILE, "cannot create %s", path);
	if (!salvage_write(s, fd, err) && !snapshot_file_append_hash(fd, err) && !file_sync(fd) &&
	    !file_sync_dir(path))
		return 0;
	if (!err->code)
		err_errno(err, ERR_FILE, "%s", path);
	unlink(path);
	return -1;
}

static int salvage_directory(const struct options *opts, struct job *job, struct err *err)
{
	struct salvage *s = &job->salvage;
	const char *member = data_directory_find(s->arena, opts->args[0]);

	if (!member || opts->arg_count != 2)
		return err_set(err, ERR_USAGE,
			       "expected a directory with member/snap/db, and a new file.  If only "
			       "the WAL is left, make an empty db in your copy");
	const char *path = arena_printf(s->arena, "%s/snap/db", member);
	scoped(fd) int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_errno(err, ERR_FILE, "%s", path);
	if (flock(fd, LOCK_SH | LOCK_NB)) /* etcd waits for this lock. */
		return err_set(err, ERR_UNSAFE, "an etcd has %s open: stop it, or name a copy",
			       path);

	struct err why = ERR_INIT;
	struct wal_reader *reader =
		wal_reader_open(NULL, arena_printf(s->arena, "%s/wal", member), &why);
	job->wal = wal_joined_new(1);
	if (reader) {
		wal_joined_set_outage(job->wal,
				      (struct wal_outage){ .cluster_id = reader->cluster_id });
		wal_joined_add_member(job->wal, reader, 0, 0);
	} else {
		print_warning("cannot read the WAL: %s", why.text);
	}
	if (add_file(job, fd, path, err) || salvage_all(opts, job, 0, err))
		return -1;
	show_salvage(s, opts->print.output == OUTPUT_WIDE);
	if (!options_is_dry_run(opts) && write_file(s, opts->args[1], err))
		return -1;
	print_notice(options_is_dry_run(opts) ? "Dry run: %s was not written."
					      : "The snapshot is in %s.",
		     opts->args[1]);
	return s->is_complete ? 0 : refuse_success(err);
}

/* --- on the cluster */

/* The lock keeps etcd from starting meanwhile.  Blocks that the disk cannot read become zeros. */
static int copy_database(const struct discovery *d, size_t i, struct job *job, struct err *err)
{
	scoped(memory_file) struct memory_file copy = { .fd = -1 };
	struct node *node = fleet_node(d->fleet, i);
	const char *path =
		arena_printf(d->arena, "%s/member/snap/db", d->cluster.members[i].data_dir);
	const char *const *command =
		argv("flock", "-w", "60", path, "dd", arena_printf(d->arena, "if=%s", path),
		     "bs=4096", "conv=noerror,sync", "status=none");

	log_progress("reading the database of %s", node->name);
	if (memory_file_open(&copy, MEMORY_MAX, err) ||
	    node_stream(node, command, deadline_in(COPY_MS), STALL_MS, &copy.sink, err) ||
	    sink_end(&copy.sink, err))
		return err_in(err, "%s", node->name);
	return add_file(job, copy.fd, node->name, err);
}

/* Copies the damaged databases, that of the longest log first; *newest is its host. */
static int copy_databases(struct discovery *d, struct job *job, size_t *newest, struct err *err)
{
	cluster_examine_silent(d, UINT64_MAX);
	for (size_t i = 0; i < d->cluster.count; i++) {
		const struct host *host = &d->hosts[i], *best = &d->hosts[*newest];
		if (host->database_fault &&
		    (!best->database_fault || host->history.stored > best->history.stored))
			*newest = i;
		if (host->database_fault ||
		    (member_state(host) == MEMBER_EMPTIED && !host->has_database &&
		     (best->database_fault || i + 1 < d->cluster.count)))
			continue;
		err_set(err, ERR_UNSAFE,
			"the database of %s was not found to be damaged, and a salvage is the last "
			"resort",
			host->node.name);
		return err_hint(
			err,
			"to find the repair that loses the least: kubectl etcd-backup recover");
	}
	for (size_t k = 0, i = *newest; k < d->cluster.count; k++, i = (i + 1) % d->cluster.count)
		if (d->hosts[i].database_fault && copy_database(d, i, job, err))
			return -1;
	return 0;
}

/* A restore must know every member that has old data. */
static int make_snapshot(struct job *job, struct snapshot *out, struct err *err)
{
	scoped(memory_file) struct memory_file file = { .fd = -1 };

	*out = (struct snapshot){ .arena = arena_new(),
				  .file.fd = -1,
				  .shown = "the salvaged data",
				  .from_member = true };
	if (memory_file_open(&file, MEMORY_MAX, err) ||
	    memory_file_expect(&file, job->files[0].len + job->snapshot.map.size, err) ||
	    salvage_write(&job->salvage, file.fd, err) || snapshot_file_append_hash(file.fd, err) ||
	    snapshot_from_memory(&file, out, err))
		return -1;
	out->metadata = (struct metadata){ .sha256 = out->file.sha256,
					   .size = out->file.size,
					   .db_size = out->file.db_size,
					   .revision = out->file.info.revision };
	out->has_metadata = !cluster_read_initial(out->file.info.members, out->arena,
						  &out->metadata.cluster, NO_ERR);
	return 0;
}

static int plan_salvage(struct operation_ctx *c, struct err *err)
{
	const struct options *opts = c->opts;
	struct job *job = c->own;
	const struct live_database *old = &job->snapshot;
	size_t newest = 0;

	plan_begin(c->plan);
	if (discover(&opts->discover, NULL, c->view, err) ||
	    !(c->view->premises = premises_note(c->view, err)) ||
	    copy_databases(c->view, job, &newest, err))
		return -1;
	job->wal = cluster_wal_open(c->view);
	if (salvage_all(opts, job, c->view->hosts[newest].cluster_id, err) ||
	    (old->db.map && signer_check(&opts->snapshot, &old->snapshot, c->view, err)))
		return -1;
	if (old->db.map && job->salvage.is_wal_whole &&
	    !wal_joined_follow(job->wal, &old->db, &old->info, old->snapshot.metadata.cluster.id,
			       NO_ERR)) {
		err_set(err, ERR_UNSAFE,
			"the WAL goes on from that snapshot, so an exact recovery is possible");
		return err_hint(err, "%s",
				options_hand_on_text(
					opts,
					argv("restore", opts->history.snapshot, "--at", "last"),
					c->plan->arena));
	}
	if (job->salvage.has_hidden_volume && !opts->plan.ignores_volumes) {
		err_set(err, ERR_UNSAFE,
			"the PersistentVolumes are encrypted, so one whose claim is lost would be "
			"erased");
		return err_hint(err, "protect the volumes in your storage system, and add "
				     "--ignore-check volumes");
	}
	if (make_snapshot(job, &c->plan->snapshot, err) ||
	    plan_open_made(&opts->plan, c->plan, err) ||
	    run_playbook_read(c->plan, job->salvage.is_complete ? "restore" : "repair-database",
			      &c->book, err))
		return -1;
	plan_keep(c->plan, "newBase", new_base_plan(&opts->save, &opts->discover, c->plan));
	return preflight_restore(&opts->plan, c->plan, c->view, &c->book, &c->checks, err);
}

static void show_plan(struct operation_ctx *c)
{
	const bool wide = c->opts->print.output == OUTPUT_WIDE;

	show_salvage(&((struct job *)c->own)->salvage, wide);
	print_notice("This restores it on every member of cluster \"%s\".", c->view->cluster.name);
	print_plan_line("members", "%s", cluster_hosts_text(&c->view->cluster, 0, c->plan->arena));
	after_restore_show(c->plan, c->view, wide);
	print_plan_line("old data", "is kept on each node");
	print_plan_line("on failure", PLAN_ON_FAILURE);
}

static int finish_salvage(struct operation_ctx *c, struct err *err)
{
	return restore_finish(c, err) ? -1 : refuse_success(err);
}

/* A salvage that is proved to be complete ends as any restore does. */
const struct operation salvage_operation = { plan_salvage, .show = show_plan,
					     .end = after_restore_end, .finish = finish_salvage };

static int cmd_database(const struct options *opts, struct err *err)
{
	scoped(discovery) struct discovery view = { .use_earlier_nodes = true };
	scoped(plan) struct plan plan = { .arena = NULL };
	scoped(job) struct job job = { salvage_new(), .snapshot = LIVE_DATABASE_INIT };
	const char *from = opts->store.by_default ? NULL : opts->store.from;
	struct stat st;

	if (from && !strstr(from, "://") && (stat(from, &st) || !S_ISDIR(st.st_mode)))
		return err_set(err, ERR_USAGE, "%s is not a store; for a file, use --snapshot",
			       from);
	if (from && opts->arg_count && !opts->history.snapshot)
		return err_set(err, ERR_USAGE,
			       "--from needs a snapshot, such as --snapshot latest");
	if (opts->arg_count)
		return salvage_directory(opts, &job, err);
	return operation_run(&salvage_operation,
			     &(struct operation_ctx){ opts, &view, &plan, .own = &job }, err);
}

static const struct flag database_flags[] = {
	{ GROUP_ACTION, "snapshot", 0, FLAG_TEXT, OPTION(history.snapshot), "SNAPSHOT",
	  "Fill the holes from this snapshot, however old it is" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show what can be salvaged; client and server are the same" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "wide",
	  "List every object" },
	{ 0 },
};

const struct command repair_database_command = {
	.name = "repair database",
	.usage = "[DATA-DIR FILE]",
	.args_max = 2,
	.about = "Salvage damaged databases, as the last resort",
	.details =
		"Reads past the damage, and fills the holes from the other members, the WAL, old\n"
		"pages and a snapshot.  It says what is certain, asks, and restores the result.\n"
		"With a copy of a data directory it needs no cluster, and writes a snapshot.\n"
		"\n"
		"It never writes to the damaged files.  It exits with 3 unless the result is\n"
		"proved to be complete.",
	.examples = "  # What can be salvaged?\n"
		    "  kubectl etcd-backup repair database --dry-run=server\n"
		    "\n"
		    "  # On another machine\n"
		    "  kubectl etcd-backup repair database etcd-copy/ salvaged.db\n",
	.flags = { change_flags, database_flags, ignore_flags, restoring_flags, snapshot_flags,
		   new_base_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "origin", "signature", "version", "encryption", "unlisted-members",
		       "volumes" },
	.run = cmd_database,
};
