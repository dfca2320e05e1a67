#include "pitr/verify_wal.h"

#include "pitr/wal_archive.h"

enum { LEAD = 1000 }; /* wal_joined_follow() reads so many entries up to a base, and needs them */

/* Sets *last to the last sound entry from `from` on; its index stays 0 if there is none. */
static int read_to_end(struct wal_source *source, uint64_t from, struct wal_entry *last,
		       struct err *err)
{
	struct wal_entry entry;
	int got;

	source->seek(source, from > LEAD ? from - LEAD + 1 : 1);
	while ((got = source->next(source, &entry, err)) == 1) {
		if (!last->index && entry.index > from + 1)
			return err_set(err, ERR_CORRUPT,
				       "the first segment after the snapshot is missing");
		if (entry.index >= from)
			*last = entry;
	}
	return got;
}

int verify_wal(struct verification *v, struct store *store, const struct metadata *base,
	       const struct snapshot_keys *keys, struct err *err)
{
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	const struct decoder_settings decoder = { &keys->identities, &keys->passphrase,
						  WAL_SEGMENT_MAX };
	struct wal_entry last = { .index = 0 };
	struct wal_span span;
	int failed = 0;

	if (wal_archive_list(store, &archive, err))
		return -1;
	if (wal_archive_span(&archive, base, &span)) {
		struct wal_source *source = wal_archive_source(&archive, base, &decoder);
		failed = read_to_end(source,
				     base->raft_applied ? base->raft_applied : span.segments->first,
				     &last, err);
		source->free(source);
	}
	if (failed && err->code == ERR_CORRUPT) {
		verify_add(v, false, "WAL", "%s", err->text);
		err_hint(err, "a running archive repairs what the members still have; otherwise "
			      "take a new snapshot");
	}
	if (failed)
		return err_in(err, "the WAL after %s", v->shown);
	if (!last.index) {
		err_set(err, ERR_STORE, "the store has no WAL that goes on from %s", v->shown);
		return err_hint(err, "list shows which snapshots have one");
	}
	verify_add(v, true, "WAL", "complete up to entry %llu, at %s",
		   (unsigned long long)last.index, TIME_TEXT(last.seen_ms / 1000));
	return 0;
}
