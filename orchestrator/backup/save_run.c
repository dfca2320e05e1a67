#include "backup/save_parts.h"

#include "base/file.h"
#include "cluster/member_state.h"

#include <unistd.h>

enum { KEY_MS = 60 * 1000 };

size_t save_at(const struct save *save, enum save_stage stage, bool which[])
{
	size_t count = 0;

	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		bool there = save->chosen[i] && save->parts[i].stage == stage;
		count += there;
		if (which)
			which[i] = there;
	}
	return count;
}

static void fail_part(struct save *save, size_t i, const struct err *why)
{
	struct save_part *part = &save->parts[i];

	if (part->stage == SAVE_NAMED) {
		if (why->code == ERR_CANCELLED) /* else the store refuses to remove anything */
			fleet_forget_cancel(save->found->fleet);
		save_object_remove(&part->object);
	}
	store_put_stop(part->put); /* the encoder's thread may be waiting for it */
	encoder_release(&part->encoder);
	store_put_free(part->put);
	part->put = NULL;
	part->stage = SAVE_FAILED;
	part->err = *why;
}

/* Fails all unfinished parts.  Returns -1. */
static int fail_all(struct save *save, const struct err *why)
{
	for (size_t i = 0; i < save->found->cluster.count; i++)
		if (save->chosen[i] && save->parts[i].stage < SAVE_COMPLETE)
			fail_part(save, i, why);
	return -1;
}

static int first_error(const struct save *save, struct err *err)
{
	for (size_t i = 0; i < save->found->cluster.count; i++)
		if (save->chosen[i] && save->parts[i].err.code) {
			*err = save->parts[i].err;
			return -1;
		}
	return 0;
}

/* Runs `fn` on the parts in `which`; each advances to `next` or fails.  -1: CANCELLED. */
static int run_on_parts(struct save *save, node_fn *fn, const bool which[], enum save_stage next,
			struct err *err)
{
	struct err errs[CLUSTER_MEMBERS_MAX];
	bool cancelled = false;

	fleet_each(save->found->fleet, fn, save, which, errs, NULL, NULL);
	for (size_t i = 0; i < save->found->cluster.count; i++) {
		if (!which[i])
			continue;
		if (!errs[i].code) {
			save->parts[i].stage = next;
			continue;
		}
		if (errs[i].code == ERR_CANCELLED && !cancelled) {
			cancelled = true;
			*err = errs[i];
		}
		fail_part(save, i, &errs[i]);
	}
	return cancelled ? fail_all(save, err) : 0;
}

static int open_objects(struct save *save, struct err *err)
{
	struct discovery *d = save->found;

	for (size_t i = 0; i < d->cluster.count; i++) {
		struct save_part *part = &save->parts[i];
		part->target = save->target;
		if (save->chosen[i] &&
		    save_object_open(&part->object, save->target,
				     save->set[0] ? d->cluster.members[i].name : NULL,
				     d->hosts[0].node.cancel_fd, err))
			return -1;
	}
	return fleet_catch_signals(d->fleet, NULL, NULL, err);
}

static size_t first_chosen(const struct save *save)
{
	size_t first = 0;

	while (first + 1 < save->found->cluster.count && !save->chosen[first])
		first++;
	return first;
}

/* Runs on a worker, so that Ctrl-C can interrupt it. */
static int read_previous(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;
	struct metadata before = { .taken_at = 0 },
			own = { .cluster = save->found->cluster, .cluster_uid = save->extras.uid };
	const char *former = NULL;

	if (save_target_previous(save->target, save->parts[node->index].object.store, &own, &before,
				 &former, err))
		return -1;
	if (former && !save->settings->allow_recreated) {
		err_set(err, ERR_UNSAFE,
			"this cluster has lost its data: it has the CA of snapshot %s, but another "
			"kube-system",
			former);
		err->lasts = true;
		return err_hint(err, "restore that snapshot: kubectl etcd-backup help disaster.  "
				     "If this is a new cluster, "
				     "save it to another store, or use save --allow-recreated");
	}
	save->previous = before.previous;
	save->previous_sha256 = before.previous_sha256;
	return 0;
}

static int write_stdout(struct sink *sink, const void *data, size_t len, struct err *err)
{
	(void)sink;
	return file_write(STDOUT_FILENO, data, len) ? err_errno(err, ERR_FILE, "standard output")
						    : 0;
}

int save_open_encoder(struct save_part *part, struct err *err)
{
	static struct sink to_stdout = { .write = write_stdout };

	if (part->object.store &&
	    !(part->put = store_put(part->object.store, part->object.snapshot, err)))
		return -1;
	return encoder_init(&part->encoder, &part->target->encoder,
			    part->put ? store_put_sink(part->put) : &to_stdout, err);
}

static int open_encoders(struct save *save, struct err *err)
{
	for (size_t i = 0; i < save->found->cluster.count; i++) {
		if (!save->chosen[i])
			continue;
		if (save_check_metadata(save, i, err))
			return err_in(err, "the metadata of %s",
				      save->found->cluster.members[i].name);
		if (save_open_encoder(&save->parts[i], err))
			return -1;
	}
	return 0;
}

/* A member that is down may have lost its key, and its data must be saved all the same. */
static int read_signer(struct node *node, struct save_part *part, struct err *err)
{
	const uint64_t deadline = deadline_sooner(part->stream.deadline, KEY_MS);

	part->signer = etcd_client_new(node, part->stream.member, deadline, err);
	if (part->signer)
		return 0;
	if (!part->stream.file || err->code == ERR_CANCELLED)
		return -1;
	save_warn_unsigned(part, err);
	*err = ERR_INIT;
	return 0;
}

/* NULL: its etcd is asked.  Runs on the member's worker. */
static const char *save_database_file(const struct save *save, size_t member)
{
	const struct discovery *d = save->found;

	if (save->settings->database || member_runs(&d->hosts[member]))
		return save->settings->database;
	return arena_printf(d->hosts[member].arena, "%s/member/snap/db",
			    d->cluster.members[member].data_dir);
}

static struct sink *begin_part_again(void *arg, struct err *err)
{
	struct save_part *part = arg;

	encoder_release(&part->encoder);
	store_put_free(part->put);
	part->put = NULL;
	return save_open_encoder(part, err) ? NULL : part->encoder.first;
}

/* Streams the member's snapshot into its encoder.  The object has no name in the store yet. */
static int stream_part(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;
	struct save_part *part = &save->parts[node->index];

	part->stream =
		(struct member_snapshot){ .member = &save->found->cluster.members[node->index],
					  .to = part->encoder.first,
					  .begin_again = part->put ? begin_part_again : NULL,
					  .arg = part,
					  .shows_progress = !save->settings->quiet &&
							    node->index == first_chosen(save),
					  .deadline = save->deadline,
					  .allow_degraded = save->settings->allow_degraded,
					  .file = save_database_file(save, node->index),
					  .view = save->found };
	if (read_signer(node, part, err) || member_snapshot_stream(node, &part->stream, err))
		return err_in(err, "%s", node->name);
	return 0;
}

/* Ending the stream gives the object its name. */
static int name_part(struct node *node, void *arg, struct err *err)
{
	struct save *save = arg;

	return sink_end(save->parts[node->index].encoder.first, err);
}

static int compare_members(struct save *save, const bool begun[], struct err *err)
{
	struct discovery *d = save->found;
	uint64_t largest = 0;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (begun[i] && save->parts[i].stream.snapshot.size > largest)
			largest = save->parts[i].stream.snapshot.size;
	if (!save_compares(save->settings->compare, largest))
		return 0;
	if (save_ask_hashes(save, save_ask_hash, err))
		return -1;
	for (size_t i = 0; i < d->cluster.count; i++)
		if (begun[i] && save_check_hashes(save, &save->parts[i], err))
			return -1;
	return 0;
}

/* Handles one part at a time, because each may need memory for a whole database. */
static int complete_parts(struct save *save, struct err *err)
{
	for (size_t i = 0; i < save->found->cluster.count; i++) {
		bool only[CLUSTER_MEMBERS_MAX] = { false };
		only[i] = save->parts[i].stage == SAVE_NAMED;
		if (!only[i])
			continue;
		save_fill_metadata(save, i);
		if (run_on_parts(save, save_complete, only, SAVE_COMPLETE, err))
			return -1;
	}
	return 0;
}

int save_run(struct save *save, struct err *err)
{
	bool begun[CLUSTER_MEMBERS_MAX] = { false };

	save_target_name(save->target, save->found->cluster.name);
	/* Fail early if possible, before a snapshot is taken. */
	if (open_objects(save, err) || save_extras_read(save, first_chosen(save), err) ||
	    fleet_run_on(save->found->fleet, first_chosen(save), read_previous, save, err) ||
	    open_encoders(save, err))
		return fail_all(save, err);
	for (size_t i = 0; i < save->found->cluster.count; i++)
		if (save->chosen[i] && !save->settings->quiet)
			log_progress("taking a snapshot on %s", save->found->hosts[i].node.name);
	save_at(save, SAVE_BEGUN, begun);
	if (run_on_parts(save, stream_part, begun, SAVE_BEGUN, err))
		return -1;
	if (!save_at(save, SAVE_BEGUN, begun))
		return first_error(save, err);
	save->taken_at = now_unix();
	if (compare_members(save, begun, err))
		return fail_all(save, err);
	for (size_t i = 0; i < save->found->cluster.count; i++)
		if (begun[i] && save_find_needed_keys(save, i, err))
			return fail_all(save, err);
	if (run_on_parts(save, name_part, begun, SAVE_NAMED, err) || complete_parts(save, err))
		return -1;
	return first_error(save, err);
}

void save_release(struct save *save)
{
	pki_archive_release(&save->extras.pki);
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		struct save_part *part = &save->parts[i];
		if (!save->chosen[i])
			continue;
		encoder_release(&part->encoder);
		encoder_release(&part->pki_encoder);
		store_put_free(part->put);
		store_close(part->object.store);
		buf_release(&part->metadata_text);
		etcd_client_free(part->signer);
	}
}
