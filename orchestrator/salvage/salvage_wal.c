/*
 * salvage_wal: applies the WAL key by key, because no whole state is known to start from.
 *
 * Kubernetes writes one key at a time, on condition that it still has the revision that was read.
 * So of the requests that compare a key with the same revision, only the first has succeeded.
 */
#include "salvage/salvage.h"

#include "wal/request.h"

#include <stdlib.h>

enum { EQUAL = 0, LESS = 2, MOD = 2, ACTIVATE = 1 }; /* of Compare and AlarmRequest in rpc.proto */

enum { LAG_MAX = 1000 }; /* by which a write may be later than the revisions compared before it */

struct reading {
	struct salvage *s;
	uint64_t known_from; /* the WAL has every write from this revision on; 0: not known yet */
	uint64_t revision;   /* the highest that was compared so far */
	/* Of the request at hand. */
	enum { ALWAYS, IF_UNCHANGED, ON_OTHER_TERMS } condition;
	uint64_t expected;
};

static void set_value(const struct reading *r, struct salvaged_key *key,
		      const struct wal_write *write, enum salvage_premise premise)
{
	free(key->put);
	key->put = write->is_delete ? NULL : mem_alloc(write->value.len);
	key->put_len = write->value.len;
	if (key->put && key->put_len)
		memcpy(key->put, write->value.data, key->put_len);
	key->is_transient = write->lease;
	key->is_written = true;
	key->written_after = r->revision;
	key->premise = premise;
}

/* False: an earlier request has won.  The first one that is seen may have lost before the WAL. */
static bool is_first_to_compare(struct reading *r, struct salvaged_key *key)
{
	if (r->expected <= key->compared)
		return false;
	key->compared = r->expected;
	r->revision = r->expected > r->revision ? r->expected : r->revision;
	if (++key->rises > 2 && (!r->known_from || r->expected < r->known_from))
		r->known_from = r->expected;
	return true;
}

static void write_key(struct reading *r, struct salvaged_key *key, const struct wal_write *write)
{
	const uint64_t revision = key->is_suspect ? 0 : key->position >> SUB_BITS;
	const bool exists = key->is_written ? key->put != NULL : key->is_live && !key->is_suspect;

	if (r->expected && !is_first_to_compare(r, key))
		return;
	if (key->is_live && !key->is_in_wal && !write->is_delete && r->expected < revision &&
	    !bolt_compare(write->value, key->value)) {
		key->is_in_wal = true; /* All before this was older than the record. */
		key->is_written = false;
		key->is_transient = write->lease;
		key->premise = IF_NOTHING;
	} else if (r->condition == ON_OTHER_TERMS || write->ignore_value) {
		if (!exists)
			set_value(r, key, write, IF_UNKNOWN);
		key->premise = IF_UNKNOWN;
	} else if (r->condition == ALWAYS) {
		set_value(r, key, write, IF_NOTHING);
	} else if (!r->expected) {
		if (!exists)
			set_value(r, key, write, key->is_written ? key->premise : IF_NO_HOLES);
	} else if (r->expected >= revision || (write->is_delete && !key->is_live)) {
		const bool has_won =
			key->rises > 1 || (r->known_from && r->expected >= r->known_from);
		set_value(r, key, write,
			  has_won                                   ? IF_NOTHING
			  : r->expected == revision && key->is_live ? IF_RECORD_IS_CERTAIN
								    : IF_UNKNOWN);
	}
}

static bool apply_write(void *arg, const struct wal_write *write)
{
	struct reading *r = arg;
	const bool is_open = write->end.len == 1 && !write->end.data[0];
	struct salvaged_key *key;

	if (!write->end.len)
		write_key(r, key_table_add(&r->s->keys, write->key), write);
	for (size_t i = 0; write->end.len && (key = salvage_next(r->s, &i));)
		if (bolt_compare(key->name, write->key) >= 0 &&
		    (is_open || bolt_compare(key->name, write->end) < 0))
			write_key(r, key, write);
	return false;
}

/* A Compare is {1 result, 2 target, 3 key, 4 + target: what to compare with}. */
static void apply_entry(struct reading *r, const struct wal_entry *entry)
{
	const struct wal_request request = wal_request_of(entry);
	struct bolt_slice rest = request.body, part;
	struct wal_fields f, compare;

	wal_fields_read(request.body, &f);
	r->s->has_alarm |= request.kind == WAL_ALARM && f.number[1] == ACTIVATE;
	r->condition = ALWAYS;
	r->expected = 0;
	while (request.kind == WAL_TXN && wal_field_next(&rest, WAL_TXN_COMPARE, &part)) {
		const struct wal_write write =
			wal_write_of(wal_request_of_op(f.bytes[WAL_TXN_SUCCESS]));
		wal_fields_read(part, &compare);
		const uint64_t target = compare.number[2],
			       number = target <= MOD ? compare.number[4 + target] : 1;
		if (compare.number[1] == LESS && !number) /* a trial, which never succeeds */
			return;
		const bool is_usual = r->condition == ALWAYS && compare.number[1] == EQUAL &&
				      (target == MOD || !number) && !(number >> (62 - SUB_BITS)) &&
				      !bolt_compare(compare.bytes[3], write.key);
		r->condition = is_usual ? IF_UNCHANGED : ON_OTHER_TERMS;
		r->expected = is_usual ? number : 0;
	}
	wal_entry_writes(entry, apply_write, r);
}

/* Anything may have happened in a gap.  But the pages can show that a write is obsolete. */
static void pass_gap(struct reading *r)
{
	struct salvaged_key *key;

	for (size_t i = 0; (key = salvage_next(r->s, &i));) {
		const uint64_t position = salvage_position(key->written_after + 1);
		key->is_written &= position >= key->position &&
				   (!key->put || !spans_have(&r->s->compacted, position,
							     position + salvage_position(LAG_MAX)));
		key->premise = key->is_written ? IF_UNKNOWN : IF_NOTHING;
		key->is_in_wal = false;
		key->rises = 0;
	}
	r->known_from = 0;
	r->s->is_wal_whole = false;
}

int salvage_read_wal(struct salvage *s, struct wal_joined *wal, struct err *err)
{
	const struct wal_end *end = wal_joined_end(wal);
	struct reading r = { .s = s };
	struct wal_entry entry;
	int got;

	s->is_wal_whole = true;
	while ((got = wal_joined_next(wal, &entry, err)) > 0 || (!got && end->resumes)) {
		if (got) {
			apply_entry(&r, &entry);
			s->revision++; /* So it stays above any revision that a client has seen. */
		} else {
			pass_gap(&r);
			wal_joined_seek(wal, end->resumes);
		}
	}
	s->lacks_end = end->kind != WAL_COMPLETE          ? arena_strdup(s->arena, end->why)
		       : end->index < s->consistent_index ? "the WAL ends before the database does"
		       : !r.known_from ? "the WAL is too short to tell where it begins"
				       : NULL;
	if (s->lacks_end)
		pass_gap(&r);
	else
		spans_add(&s->known, s->wal_from = salvage_position(r.known_from), UINT64_MAX);
	return got;
}
