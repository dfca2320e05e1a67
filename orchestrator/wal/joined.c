#include "wal/joined.h"

#include "base/log.h"
#include "wal/request.h"

#include <stdio.h>
#include <stdlib.h>

enum { WINDOW = 1000 }; /* entries up to a snapshot, among which its newest put is looked for */

struct slot {
	struct wal_source *source;
	struct wal_reader *reader; /* NULL: it is not a member's directory */
	uint64_t cluster_id;
	uint64_t db_index, db_term;
	bool foreign; /* of another timeline, in spite of its id */
	/*
	 * The source shares an entry with the timeline.  Ids do not prove that: an etcd that
	 * started empty may have the same.
	 */
	bool met;
	/* since the last wal_joined_seek() */
	bool ended;           /* it has given all that it has */
	uint64_t stuck_at;    /* it has failed to give this entry */
	uint64_t resumes;     /* it has nothing from there to this entry; 0: not known */
	char error[300];      /* why it is stuck; "": it only has a gap */
	char read_error[450]; /* that error in full, unless it is damage; else "" */
};

struct wal_joined {
	struct slot slots[WAL_SOURCES_MAX], *current;
	size_t count;
	size_t members; /* as the caller says, or as many as `ids` if those are more */
	size_t said_members;
	uint64_t ids
		[CLUSTER_MEMBERS_MAX]; /* of the members, by the snapshot and the entries since */
	size_t id_count;
	uint64_t cluster_id;
	uint64_t next;
	struct wal_range store_first;
	uint64_t review_at; /* the entry for which another source may be better than `current` */
	bool from_oldest;
	struct wal_mark last; /* the entry that was given last */
	struct wal_mark base; /* the entry at the snapshot's consistent index */
	struct wal_end end;
	struct clock_offsets clocks;
	struct wal_outage outage;
};

struct wal_joined *wal_joined_new(size_t members)
{
	struct wal_joined *wal = mem_zalloc(sizeof(*wal));

	wal->members = wal->said_members = members;
	return wal;
}

void wal_joined_free(struct wal_joined *wal)
{
	for (size_t i = 0; wal && i < wal->count; i++)
		wal->slots[i].source->free(wal->slots[i].source);
	free(wal);
}

void wal_joined_scoped(struct wal_joined **wal)
{
	wal_joined_free(*wal);
}

static void add(struct wal_joined *wal, struct slot slot)
{
	const size_t place = slot.reader ? wal->count : 0;

	if (wal->count == WAL_SOURCES_MAX) {
		slot.source->free(slot.source);
		return;
	}
	memmove(wal->slots + place + 1, wal->slots + place, (wal->count++ - place) * sizeof(slot));
	wal->slots[place] = slot;
}

void wal_joined_add(struct wal_joined *wal, struct wal_source *source, uint64_t cluster_id)
{
	add(wal, (struct slot){ .source = source, .cluster_id = cluster_id });
}

void wal_joined_add_member(struct wal_joined *wal, struct wal_reader *reader, uint64_t index,
			   uint64_t term)
{
	add(wal, (struct slot){ .source = &reader->source,
				.reader = reader,
				.cluster_id = reader->cluster_id,
				.db_index = index,
				.db_term = term });
}

void wal_joined_drop_stores(struct wal_joined *wal)
{
	while (wal->count && !wal->slots[0].reader) {
		wal->slots[0].source->free(wal->slots[0].source);
		memmove(wal->slots, wal->slots + 1, --wal->count * sizeof(wal->slots[0]));
	}
}

size_t wal_joined_timelines(const struct wal_joined *wal, uint64_t ids[WAL_SOURCES_MAX])
{
	size_t count = 0;

	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++) {
		size_t i = 0;
		for (ids[count] = slot->cluster_id; ids[i] != ids[count];)
			i++;
		count += slot->reader && i == count;
	}
	return count;
}

static bool is_ours(const struct wal_joined *wal, const struct slot *slot)
{
	return slot->cluster_id == wal->cluster_id && !slot->foreign;
}

/* As the source's next(), but goes on after one damaged file, and keeps the first error's text. */
static int slot_next(struct slot *slot, struct wal_entry *out, struct err *err)
{
	int got = slot->source->next(slot->source, out, err);

	if (got >= 0)
		return got;
	log_at(1, "%s: %s", slot->source->name, err->text);
	snprintf(slot->error, sizeof(slot->error), "%.100s: %.190s", slot->source->name, err->text);
	snprintf(slot->read_error, sizeof(slot->read_error), "%.449s",
		 err->code == ERR_CORRUPT ? "" : err->text);
	if (!slot->reader || err->code != ERR_CORRUPT)
		return -1;
	return slot->source->next(slot->source, out, err) == 1 ? 1 : -1;
}

/* 1: the current source has the next entry.  0: it has not.  -1: CANCELLED. */
static int read_current(struct wal_joined *wal, struct wal_entry *out, struct err *err)
{
	struct slot *slot = wal->current;
	struct err why = ERR_INIT;
	int got;

	while ((got = slot_next(slot, out, &why)) == 1 && out->index < wal->next) {
		const struct wal_mark mark = wal_mark_of(out);
		if (mark.index == wal->last.index &&
		    (mark.term != wal->last.term || mark.crc != wal->last.crc)) {
			log_at(1, "%s is of another timeline", slot->source->name);
			slot->foreign = true;
			return 0;
		}
		slot->met |= mark.index == wal->last.index;
	}
	if (got == 1 && out->index == wal->next) {
		slot->error[0] = '\0';
		slot->met = true;
		return 1;
	}
	if (!got && slot->reader)
		slot->met |= wal_reader_pending(slot->reader, wal->last.index, out)
				     ? out->term == wal->last.term
				     : wal_reader_pending(slot->reader, wal->next, out);
	slot->ended = !got;
	slot->stuck_at = wal->next;
	slot->resumes = got == 1 ? out->index : 0;
	if (got >= 0 || !err_is_final(&why))
		return 0;
	*err = why;
	return -1;
}

/* The slots in the order in which they are tried.  The stores lie before the members. */
static struct slot *slot_in_order(struct wal_joined *wal, bool store_first, size_t i)
{
	size_t stores = 0;

	while (!store_first && stores < wal->count && !wal->slots[stores].reader)
		stores++;
	return &wal->slots[(stores + i) % wal->count];
}

/*
 * Finds a source that may have the next entry.  It begins one earlier, so that the two are
 * compared.
 */
static bool choose_source(struct wal_joined *wal)
{
	const struct wal_range range = wal->store_first;
	const bool store_first = wal->next >= range.first && wal->next <= range.last;

	wal->review_at = wal->next < range.first ? range.first
			 : store_first           ? range.last + 1
						 : UINT64_MAX;
	for (size_t i = 0; i < wal->count; i++) {
		struct slot *slot = slot_in_order(wal, store_first, i);
		if (!is_ours(wal, slot) || slot->ended)
			continue;
		if (slot->stuck_at == wal->next || slot->resumes > wal->next) {
			if (!store_first && slot->reader && slot->resumes > wal->next &&
			    slot->resumes < wal->review_at)
				wal->review_at = slot->resumes + 1;
			continue;
		}
		if (slot != wal->current)
			slot->source->seek(slot->source, wal->next - (wal->last.index != 0));
		slot->resumes = 0;
		slot->error[0] = '\0';
		wal->current = slot;
		return true;
	}
	return false;
}

static bool has_ended(const struct wal_joined *wal, const struct slot *slot)
{
	return is_ours(wal, slot) && slot->reader && slot->ended && slot->met;
}

/* Members whose WAL was read to its end; with `entry`, only those that have it there, pending. */
static size_t count_members(const struct wal_joined *wal, const struct wal_entry *entry)
{
	uint64_t ids[WAL_SOURCES_MAX];
	struct wal_entry own;
	size_t count = 0;

	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++) {
		if (!has_ended(wal, slot) ||
		    (entry && (!wal_reader_pending(slot->reader, entry->index, &own) ||
			       own.term != entry->term)))
			continue;
		size_t i = 0;
		for (ids[count] = slot->reader->member_id; ids[i] != ids[count];)
			i++;
		count += i == count;
	}
	return count;
}

static size_t count_unread(const struct wal_joined *wal)
{
	const size_t read = count_members(wal, NULL);

	return read < wal->members ? wal->members - read : 0;
}

static bool is_in_outage(const struct wal_joined *wal)
{
	return wal->cluster_id && wal->cluster_id == wal->outage.cluster_id;
}

void wal_joined_set_outage(struct wal_joined *wal, struct wal_outage outage)
{
	wal->outage = outage;
}

/* Of the members that have the next entry pending, the one that would win an election; or NULL. */
static const struct wal_reader *best_pending(const struct wal_joined *wal, struct wal_entry *out)
{
	const struct wal_reader *best = NULL;
	struct wal_entry entry, last, best_last = { 0 };

	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++) {
		if (!has_ended(wal, slot) || !wal_reader_pending(slot->reader, wal->next, &entry) ||
		    entry.term < wal->last.term ||
		    !wal_reader_pending(slot->reader, wal_reader_last_pending(slot->reader), &last))
			continue;
		if (last.term > best_last.term ||
		    (last.term == best_last.term && last.index > best_last.index)) {
			best = slot->reader;
			best_last = last;
			*out = entry;
		}
	}
	return best;
}

/*
 * The commit index in the files lags, so the last acknowledged write has none.  It was committed if
 * a database has applied it or a later one.  It is also taken if most members have it and none has
 * a newer rival.  Raft may not have committed it yet (figure 8 of its paper), but then it has
 * committed no rival either, as that needs one of these WALs; and it may have been acknowledged.
 */
static bool prove_pending(const struct wal_joined *wal, struct wal_entry *out)
{
	const struct wal_reader *best = best_pending(wal, out);
	struct wal_entry applied;

	if (!best)
		return false;
	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++)
		if (is_ours(wal, slot) && slot->db_index >= wal->next &&
		    wal_reader_pending(best, slot->db_index, &applied) &&
		    applied.term == slot->db_term)
			return true;
	/* Nobody can overrule it any more, and the members that were not read may have had it. */
	wal_reader_pending(best, wal_reader_last_pending(best), &applied);
	const size_t unread =
		is_in_outage(wal) && wal->outage.term <= applied.term ? count_unread(wal) : 0;
	return 2 * (count_members(wal, out) + unread) > wal->members;
}

/* The members without a WAL whose databases end before the next entry; 0 if any goes further. */
static size_t count_witnesses(const struct wal_joined *wal)
{
	return is_in_outage(wal) && wal->outage.applied < wal->next &&
			       wal->outage.term <= wal->last.term
		       ? wal->outage.databases
		       : 0;
}

static void explain_end(struct wal_joined *wal)
{
	const unsigned long long next = wal->next;
	const size_t read = count_members(wal, NULL);
	const size_t unread = count_unread(wal);
	struct wal_end *end = &wal->end;
	const char *error = "", *further = NULL;
	struct wal_entry pending;
	bool store_has_more = false;

	*end = (struct wal_end){ .kind = WAL_BROKEN, .index = next - 1 };
	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++) {
		if (!is_ours(wal, slot))
			continue;
		if (slot->resumes && (!end->resumes || slot->resumes < end->resumes))
			end->resumes = slot->resumes;
		error = *error ? error : slot->error;
		store_has_more |= !slot->reader && slot->error[0];
		further = slot->db_index >= next ? slot->source->name : further;
	}
	if (end->resumes) {
		snprintf(end->why, sizeof(end->why), "no WAL has the entries %llu to %llu%s%s",
			 next, (unsigned long long)end->resumes - 1, *error ? "; " : "", error);
	} else if (*error && (!read || (store_has_more && 2 * read <= wal->members))) {
		snprintf(end->why, sizeof(end->why), "%s", error);
	} else if (further) {
		snprintf(end->why, sizeof(end->why),
			 "the database beside %.200s has later entries than any WAL", further);
	} else if (best_pending(wal, &pending) &&
		   2 * (count_members(wal, &pending) + unread) > wal->members) {
		end->kind = WAL_UNCERTAIN;
		snprintf(end->why, sizeof(end->why),
			 "entry %llu may have been committed, but only the WALs of %zu of %zu "
			 "members were read",
			 next, read, wal->members);
	} else if (read && count_witnesses(wal) &&
		   2 * (read + count_witnesses(wal)) >= wal->members) {
		end->kind = WAL_COMPLETE;
		snprintf(end->why, sizeof(end->why),
			 "the WALs of %zu of %zu members, and the databases of %zu more, go no "
			 "further",
			 read, wal->members, count_witnesses(wal));
	} else if (2 * unread > wal->members && (read || wal->said_members)) {
		/* the others were enough to go on without these */
		end->kind = WAL_UNCERTAIN;
		snprintf(end->why, sizeof(end->why),
			 "only the WALs of %zu of %zu members were read up to there%s%s", read,
			 wal->members, *error ? "; " : "", error);
	} else {
		end->kind = WAL_COMPLETE;
		if (read)
			snprintf(end->why, sizeof(end->why),
				 "the WALs of %zu of %zu members go no further", read,
				 read + unread);
		else
			snprintf(end->why, sizeof(end->why), "the WAL in the store ends there");
	}
}

static void set_member(struct wal_joined *wal, uint64_t id, bool is_member)
{
	for (size_t i = 0; i < wal->id_count; i++)
		if (wal->ids[i] == id)
			wal->ids[i] = wal->ids[--wal->id_count];
	if (is_member && wal->id_count < CLUSTER_MEMBERS_MAX)
		wal->ids[wal->id_count++] = id;
	wal->members = wal->id_count > wal->said_members ? wal->id_count : wal->said_members;
}

/* A ConfChange is {2 type, 3 member id}. */
static void note_members(struct wal_joined *wal, const struct wal_entry *entry)
{
	enum { CONF_CHANGE = 1, REMOVE = 1 };
	struct wal_fields f;

	if (entry->type == CONF_CHANGE &&
	    wal_fields_read((struct bolt_slice){ entry->data, entry->len }, &f))
		set_member(wal, f.number[3], f.number[2] != REMOVE);
}

int wal_joined_next(struct wal_joined *wal, struct wal_entry *out, struct err *err)
{
	if (wal->current && wal->next == wal->review_at)
		choose_source(wal);
	for (;;) {
		int got = wal->current ? read_current(wal, out, err) : 0;
		if (got < 0)
			return -1;
		if (!got)
			wal->current = NULL;
		if (!got && choose_source(wal))
			continue;
		if (got || prove_pending(wal, out))
			break;
		explain_end(wal);
		if (!wal->from_oldest || !wal->end.resumes)
			return 0;
		wal_joined_seek(wal, wal->end.resumes);
	}
	wal->from_oldest = false;
	wal->last = wal_mark_of(out);
	wal->next++;
	note_members(wal, out);
	return 1;
}

void wal_joined_seek(struct wal_joined *wal, uint64_t index)
{
	for (struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++) {
		slot->ended = false;
		slot->stuck_at = slot->resumes = 0;
		slot->error[0] = '\0';
	}
	wal->current = NULL;
	wal->from_oldest = !index;
	wal->next = index ? index : 1;
	if (wal->last.index != wal->next - 1)
		wal->last = wal->base.index == wal->next - 1 ? wal->base : (struct wal_mark){ 0 };
}

void wal_joined_choose(struct wal_joined *wal, uint64_t cluster_id)
{
	for (size_t i = 0; i < wal->count; i++) {
		wal->slots[i].foreign = wal->slots[i].met = false;
		if (!cluster_id && wal->slots[i].reader)
			cluster_id = wal->slots[i].cluster_id;
	}
	wal->cluster_id = cluster_id || !wal->count ? cluster_id : wal->slots[0].cluster_id;
	wal->last = wal->base = (struct wal_mark){ 0 };
	wal->id_count = 0;
	wal_joined_seek(wal, 0);
}

void wal_joined_prefer_store(struct wal_joined *wal, struct wal_range range)
{
	wal->store_first = range;
}

bool wal_joined_store_differs(const struct wal_joined *wal)
{
	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++)
		if (!slot->reader && slot->foreign)
			return true;
	return false;
}

uint64_t wal_joined_cluster(const struct wal_joined *wal)
{
	return wal->cluster_id;
}

const char *wal_joined_read_error(const struct wal_joined *wal)
{
	for (const struct slot *slot = wal->slots; slot < wal->slots + wal->count; slot++)
		if (slot->error[0] && slot->read_error[0])
			return slot->read_error;
	return NULL;
}

const struct wal_end *wal_joined_end(const struct wal_joined *wal)
{
	return &wal->end;
}

struct wal_mark wal_joined_last(const struct wal_joined *wal)
{
	return wal->last;
}

struct clock_offsets *wal_joined_clocks(struct wal_joined *wal)
{
	return &wal->clocks;
}

/* What a WAL must have, if it is the snapshot's. */
struct evidence {
	const struct etcd_db_info *info;
	struct etcd_kv newest; /* put; its key is empty if that proves nothing */
	bool found, other_puts;
	struct wal_mark base;
};

static int note_put(void *arg, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;

	(void)err;
	if (entry->level == 1 && !etcd_kv_read(entry, &kv) && !kv.tombstone && kv.key.len)
		*(struct etcd_kv *)arg = kv;
	return 0;
}

static bool is_newest_put(void *arg, const struct wal_write *write)
{
	struct evidence *e = arg;
	struct bolt_slice value;

	if (write->is_delete || !e->newest.key.len)
		return false;
	e->other_puts = true;
	return !bolt_compare(write->key, e->newest.key) && etcd_kv_value(&e->newest, &value) &&
	       (write->ignore_value || !bolt_compare(write->value, value));
}

enum verdict { FAILED = -1, OUT_OF_REACH, FOREIGN, POSSIBLE, PROVED };

/* Ids and terms can be the same in two timelines: after a restore by hand with the same token. */
static enum verdict evaluate(struct slot *slot, struct evidence *e, struct err *err)
{
	const uint64_t index = e->info->consistent_index;
	const uint64_t from = index > WINDOW ? index - WINDOW + 1 : 1;
	struct wal_entry entry = { 0 };
	uint64_t seen = 0, at = from;
	int got = 1;

	e->found = e->other_puts = false;
	slot->source->seek(slot->source, from);
	for (; at <= index; at = entry.index + 1) {
		got = got ? slot_next(slot, &entry, err) : 0;
		if (got < 0)
			return err_is_final(err) ? FAILED : OUT_OF_REACH;
		/* the snapshot itself proves the last entries, if the term is right */
		if (!got && !(slot->reader && wal_reader_pending(slot->reader, at, &entry)))
			return OUT_OF_REACH;
		if (entry.index > index)
			return entry.index == index + 1 ? POSSIBLE : OUT_OF_REACH;
		e->found |= wal_entry_writes(&entry, is_newest_put, e);
		seen++;
	}
	if (e->info->term && entry.term != e->info->term)
		return got ? FOREIGN : OUT_OF_REACH;
	if (!e->found && e->other_puts && seen > index - from && !e->info->alarms)
		return FOREIGN;
	e->base = wal_mark_of(&entry);
	return e->found ? PROVED : POSSIBLE;
}

static int refuse(const struct wal_joined *wal, enum verdict best, bool any_with_id, uint64_t index,
		  struct err *err)
{
	const char *error = "";

	for (size_t i = 0; i < wal->count && !*error; i++)
		error = wal->slots[i].error;
	if (best == POSSIBLE)
		return err_set(err, ERR_UNSAFE,
			       "nothing proves that the WAL belongs to the snapshot, which has no "
			       "metadata");
	if (best == FOREIGN || (wal->count && !any_with_id))
		return err_set(err, ERR_UNSAFE,
			       "the WAL does not belong to the snapshot: it is of another cluster, "
			       "or a restore lies between them");
	err_set(err, ERR_UNSAFE, "no WAL has the snapshot's last entry, %llu%s%s",
		(unsigned long long)index, *error ? "; " : "", error);
	return err_because(err, CAUSE_MISSING);
}

int wal_joined_follow(struct wal_joined *wal, const struct etcd_db *base,
		      const struct etcd_db_info *info, uint64_t cluster_id, struct err *err)
{
	struct evidence e = { .info = info };
	const struct bolt_visitor visitor = { .arg = &e.newest, .entry = note_put };
	enum verdict best = OUT_OF_REACH;
	bool any_with_id = false;

	if (!info->consistent_index)
		return err_set(err, ERR_CORRUPT, "the snapshot has no consistent index");
	if (bolt_walk(base->map, "key", &visitor, err))
		return -1;
	if (e.newest.main <= info->compact_revision && e.newest.main != info->revision)
		e.newest.key.len = 0; /* a compaction may have removed newer puts */
	wal_joined_choose(wal, cluster_id);
	for (size_t i = 0; i < wal->count && best != PROVED; i++) {
		struct slot *slot = slot_in_order(wal, false, i);
		struct err why = ERR_INIT;
		if (cluster_id && slot->cluster_id != cluster_id)
			continue;
		any_with_id = true;
		const enum verdict verdict = evaluate(slot, &e, &why);
		if (verdict == FAILED) {
			*err = why;
			return -1;
		}
		slot->foreign = verdict == FOREIGN;
		slot->met = verdict >= POSSIBLE;
		if (verdict > best) {
			best = verdict;
			wal->cluster_id = slot->cluster_id;
		}
	}
	if (best != PROVED && (best != POSSIBLE || !cluster_id))
		return refuse(wal, best, any_with_id, info->consistent_index, err);
	wal->base = e.base;
	for (size_t i = 0; i < info->members.count; i++)
		set_member(wal, info->members.list[i].id, true);
	wal_joined_seek(wal, info->consistent_index + 1);
	return 0;
}
