#include "pitr/kept_data.h"

#include "cluster/live_snapshot.h"
#include "pitr/replay.h"
#include "steps/paths.h"
#include "wal/reader.h"
#include "wal/request.h"

enum { COPY_MS = 6 * 3600 * 1000, CHECK_MS = 10 * 1000 };

static uint64_t last_index(const struct history_end *end)
{
	return end->stored > end->applied ? end->stored : end->applied;
}

static bool is_newer(const struct history_end *one, const struct history_end *other)
{
	if (one->term != other->term)
		return one->term > other->term;
	if (last_index(one) != last_index(other))
		return last_index(one) > last_index(other);
	if (one->is_cut_short != other->is_cut_short)
		return other->is_cut_short;
	return one->applied > other->applied;
}

size_t kept_data_choose(const struct history_end ends[], size_t count)
{
	uint64_t highest = 0;
	size_t best = count;

	for (size_t i = 0; i < count; i++)
		highest = ends[i].revision > highest ? ends[i].revision : highest;
	/* An entry raises the revision by one at most. */
	for (size_t i = 0; i < count; i++)
		if (ends[i].revision &&
		    ends[i].revision + (last_index(&ends[i]) - ends[i].applied) >= highest &&
		    (best == count || is_newer(&ends[i], &ends[best])))
			best = i;
	return best;
}

bool kept_data_is_complete(const struct history_end ends[], size_t count, size_t chosen)
{
	if (chosen == count || ends[chosen].is_cut_short)
		return false;
	for (size_t i = 0; i < count; i++)
		if (!ends[i].revision && last_index(&ends[i]) > last_index(&ends[chosen]))
			return false;
	return true;
}

/* Damage is expected.  But a WAL that could not be read may have the last writes. */
static int read_end(struct node *node, void *arg, struct err *err)
{
	struct kept_data *kept = arg;

	if (node->index >= kept->view->cluster.count)
		return 0;
	kept->ends[node->index] = member_history_end(node, &kept->members[node->index],
						     OBJECT_PREFIX_DEFAULT, true, err);
	if (err->code == ERR_CORRUPT || err->cause == CAUSE_MISSING)
		*err = ERR_INIT;
	return err->code ? -1 : 0;
}

static const char *kept_directory(const struct kept_data *kept, const char *live)
{
	scoped(mem) char *path = live ? path_beside(kept->run, live, "before", NULL) : NULL;

	return arena_strdup(kept->view->arena, path);
}

int kept_data_find(const struct discovery *view, const char *run, struct kept_data *out,
		   struct err *err)
{
	*out = (struct kept_data){ .view = view, .run = run, .deadline = deadline_in(COPY_MS) };
	for (size_t i = 0; i < view->cluster.count; i++) {
		out->members[i] = view->cluster.members[i];
		out->members[i].data_dir = kept_directory(out, out->members[i].data_dir);
		out->members[i].wal_dir = kept_directory(out, out->members[i].wal_dir);
	}
	if (fleet_run(view->fleet, read_end, out, NULL, err))
		return -1;
	out->newest = kept_data_choose(out->ends, view->cluster.count);
	if (out->newest < view->cluster.count)
		return 0;
	return err_set(err, ERR_CORRUPT, "no database from before run %s can be read", run);
}

int kept_data_copy(const struct kept_data *kept, struct snapshot *out, struct err *err)
{
	const struct member *member = &kept->members[kept->newest];
	scoped(mem) char *path = path_database(member->data_dir);
	struct member_snapshot stream = { .deadline = kept->deadline,
					  .allow_degraded = true,
					  .file = path };

	if (live_snapshot_of(kept->view, kept->newest, &stream, true, out, err))
		return -1;
	out->shown = arena_printf(out->arena, "%s:%s", member->node, member->data_dir);
	out->metadata.taken_at = kept->ends[kept->newest].written_at;
	out->from_member = true;
	return 0;
}

int kept_data_entries(const struct kept_data *kept, uint64_t after,
		      int (*each)(void *arg, const struct wal_entry *entry, struct err *err),
		      void *arg, struct err *err)
{
	const struct member *member = &kept->members[kept->newest];
	const uint64_t last = last_index(&kept->ends[kept->newest]);
	scoped(mem) char *directory = path_wal(member->data_dir, member->wal_dir);
	struct wal_entry entry;
	int got = 1;

	if (after >= last)
		return 0;
	scoped(wal_reader) struct wal_reader *reader =
		wal_reader_open(fleet_node(kept->view->fleet, kept->newest), directory, err);
	if (reader)
		reader->source.seek(&reader->source, after + 1);
	if (!reader || wal_reader_skip_to(reader, after, err))
		return err_in(err, "%s", member->node);
	for (uint64_t index = after + 1; index <= last; index++) {
		if (got && (got = reader->source.next(&reader->source, &entry, err)) < 0)
			return err_in(err, "%s", member->node);
		if (got ? entry.index != index : !wal_reader_pending(reader, index, &entry))
			return err_set(err, ERR_CORRUPT, "%s: %s lacks entry %llu", member->node,
				       directory, (unsigned long long)index);
		if (each(arg, &entry, err))
			return -1;
	}
	return 0;
}

static int add_size(void *size, const struct wal_entry *entry, struct err *err)
{
	(void)err;
	*(uint64_t *)size += wal_request_is_data(wal_request_of(entry)) ? entry->len : 0;
	return 0;
}

static int replay_entry(void *replay, const struct wal_entry *entry, struct err *err)
{
	return replay_add(replay, entry, err);
}

static int apply_last_entries(const struct kept_data *kept, const struct scratch_settings *settings,
			      struct snapshot *out, struct err *err)
{
	const uint64_t applied = kept->ends[kept->newest].applied;
	scoped(replay) struct replay replay = { .base = NULL };
	uint64_t size = 0;

	if (kept_data_entries(kept, applied, add_size, &size, err))
		return -1;
	if (!size)
		return 0;
	if (replay_begin(&replay, settings, kept->view, &out->file, size, err) ||
	    kept_data_entries(kept, applied, replay_entry, &replay, err))
		return -1;
	return replay_end(&replay, out, err);
}

static int check_pages(const struct snapshot_file *file, struct err *err)
{
	scoped(live_database) struct live_database copy = LIVE_DATABASE_INIT;

	return live_database_read(file, &copy, err);
}

/* Another member's files may stand in for damaged ones, unless they lack entries. */
static int copy_complete(struct kept_data *kept, struct snapshot *out, struct err *err)
{
	const size_t count = kept->view->cluster.count;

	while (kept_data_is_complete(kept->ends, count, kept->newest)) {
		if (!kept_data_copy(kept, out, err) && !check_pages(&out->file, err))
			return 0;
		if (err->code != ERR_CORRUPT)
			return -1;
		log_warning("the old database on %s is damaged: %s",
			    kept->members[kept->newest].node, err->text);
		*err = ERR_INIT;
		snapshot_release(out);
		*out = (struct snapshot){ .file.fd = -1 };
		kept->ends[kept->newest].revision = 0;
		kept->newest = kept_data_choose(kept->ends, count);
	}
	return err_set(err, ERR_CORRUPT,
		       "no member with the last writes from before run %s has sound files",
		       kept->run);
}

int kept_data_check(const struct discovery *view, const char *run, struct err *err)
{
	scoped(snapshot) struct snapshot copy = { .file.fd = -1 };
	struct kept_data kept;

	if (kept_data_find(view, run, &kept, err))
		return -1;
	kept.deadline = deadline_in(CHECK_MS);
	return copy_complete(&kept, &copy, err);
}

int kept_data_snapshot(const struct discovery *view, const char *run,
		       const struct scratch_settings *settings, struct snapshot *out,
		       struct err *err)
{
	struct kept_data kept;

	if (kept_data_find(view, run, &kept, err) || copy_complete(&kept, out, err) ||
	    apply_last_entries(&kept, settings, out, err))
		return -1;
	/* A replay has caught the signals to clean up.  From here on Ctrl-C ends us again. */
	return fleet_release_signals(view->fleet) ? err_set(err, ERR_CANCELLED, "interrupted") : 0;
}
