#include "cluster/member_history.h"

#include "base/log.h"
#include "snapshot/database_copy.h"
#include "steps/paths.h"
#include "wal/lease_clock.h"
#include "wal/reader.h"

/*
 * The entry of a new leader is empty, and alike in all histories.  So the reading starts earlier.
 */
enum { LEAD = 64 };

static struct wal_reader *open_at(struct node *node, const struct member *member, uint64_t index,
				  struct err *err)
{
	scoped(mem) char *directory = path_wal(member->data_dir, member->wal_dir);
	struct wal_reader *reader = wal_reader_open(node, directory, err);

	if (reader)
		reader->source.seek(&reader->source, index);
	return reader;
}

static void note_stored(struct history_end *end, const struct wal_entry *entry)
{
	if (entry->index == end->applied)
		end->applied_entry = wal_mark_of(entry);
	end->stored = entry->index;
	end->term = entry->term > end->term ? entry->term : end->term;
}

/* The WAL's mark of what is committed lags, so what the database has applied counts, too. */
static int read_last(struct wal_reader *reader, const struct bolt_info *applied, const char *prefix,
		     struct history_end *end, struct err *err)
{
	struct lease_clock clock = { .prefix = prefix };
	struct wal_entry entry;
	int got = 0;

	for (int pass = 0; pass < 2 && !got; pass++) {
		if (pass)
			wal_reader_commit(reader, applied->consistent_index, applied->term);
		while ((got = reader->source.next(&reader->source, &entry, err)) == 1) {
			lease_clock_read(&clock, &entry);
			note_stored(end, &entry);
			if (entry.len)
				end->last = wal_mark_of(&entry);
		}
	}
	if (!got && wal_reader_pending(reader, wal_reader_last_pending(reader), &entry))
		note_stored(end, &entry);
	end->renewed_at = clock.now_ms / 1000;
	return got;
}

struct history_end member_history_end(struct node *node, const struct member *member,
				      const char *prefix, bool only_end, struct err *err)
{
	scoped(mem) char *path = path_database(member->data_dir);
	struct database_file file = { .node = node, .path = path };
	struct bolt_info info;

	if (database_file_info(&file, &info, NO_ERR))
		info = (struct bolt_info){ .revision = 0 };
	struct history_end end = { .revision = info.revision,
				   .written_at = file.written_at,
				   .applied = info.consistent_index,
				   .db_size = info.db_size,
				   .has_alarm = info.has_alarm,
				   .term = info.term };
	scoped(wal_reader) struct wal_reader *reader =
		open_at(node, member, end.applied > LEAD ? end.applied - LEAD : 0, err);
	if (!reader || (only_end && wal_reader_skip_to(reader, end.applied, err)) ||
	    read_last(reader, &info, prefix, &end, err)) {
		log_at(1, "%s: %s", node->name, err->text);
		end.is_cut_short = true;
	}
	return end;
}

enum history_relation member_history_passes(struct node *node, const struct member *member,
					    const char *prefix, uint64_t index, uint64_t term,
					    uint64_t time)
{
	scoped(wal_reader) struct wal_reader *reader =
		open_at(node, member, index > LEAD ? index - LEAD : 0, NO_ERR);
	struct lease_clock clock = { .prefix = prefix };
	struct wal_entry entry;
	enum history_relation found = HISTORY_UNKNOWN;

	while (reader && reader->source.next(&reader->source, &entry, NO_ERR) == 1 &&
	       entry.index <= index) {
		lease_clock_read(&clock, &entry);
		found = entry.term > term || clock.now_ms / 1000 > time ? HISTORY_PARTED
									: HISTORY_CONTAINED;
	}
	return found;
}

enum history_relation member_history_find(struct node *node, const struct member *member,
					  const struct history_end *end)
{
	const struct wal_mark *wanted = &end->last;
	struct err err = ERR_INIT;
	struct wal_entry entry;

	if (!wanted->index)
		return HISTORY_UNKNOWN;
	scoped(wal_reader) struct wal_reader *reader = open_at(node, member, wanted->index, &err);
	const int got = reader ? reader->source.next(&reader->source, &entry, &err) : -1;
	if (got < 0) {
		log_at(1, "%s: %s", node->name, err.text);
		return HISTORY_UNKNOWN;
	}
	if (!got && !wal_reader_pending(reader, wanted->index, &entry))
		return HISTORY_PARTED;
	const struct wal_mark found = wal_mark_of(&entry);
	if (found.index != wanted->index)
		return HISTORY_UNKNOWN;
	if (found.term != wanted->term || found.crc != wanted->crc)
		return HISTORY_PARTED;
	return end->is_cut_short ? HISTORY_UNKNOWN : HISTORY_CONTAINED;
}
