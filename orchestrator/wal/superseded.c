#include "wal/superseded.h"

#include "etcd/proto.h"
#include "wal/request.h"

enum { CHUNK = 8192, CHUNKS = 1024, MARK_SIZE = 16 };
enum { PUT_VALUE = 2 }; /* the field of a PutRequest */

/* Both numbers count from the base. */
struct revision {
	uint32_t entry;         /* that has made it */
	uint32_t superseded_at; /* the next revision of its key; 0: there is none */
};

#define SEVERAL_KEYS UINT32_MAX /* as superseded_at: the revision keeps its values */

struct superseded {
	struct arena *arena;
	uint64_t base_revision, base_index;
	uint64_t count;     /* of the revisions that were noted */
	uint64_t compacted; /* counted from the base */
	uint8_t mark[MARK_SIZE];
	struct revision *chunks[CHUNKS];
};

struct superseded *superseded_new(struct arena *arena, uint64_t revision, uint64_t index)
{
	struct superseded *s = arena_alloc(arena, sizeof(*s));

	*s = (struct superseded){ .arena = arena, .base_revision = revision, .base_index = index };
	random_bytes(s->mark, MARK_SIZE);
	for (size_t i = 0; i < MARK_SIZE; i++)
		s->mark[i] = 'a' + s->mark[i] % 26;
	return s;
}

/* 0 is the first revision after the base. */
static struct revision *revision_at(const struct superseded *s, uint64_t i)
{
	return &s->chunks[i / CHUNK][i % CHUNK];
}

void superseded_add(struct superseded *s, uint64_t index, const struct wal_change *change)
{
	const uint64_t revision = change->revision - s->base_revision,
		       entry = index - s->base_index;

	if (revision >= SEVERAL_KEYS || entry > UINT32_MAX)
		return;
	if (revision == s->count) {
		revision_at(s, revision - 1)->superseded_at = SEVERAL_KEYS;
	} else if (s->count < (uint64_t)CHUNK * CHUNKS) {
		if (s->count % CHUNK == 0)
			s->chunks[s->count / CHUNK] =
				arena_alloc(s->arena, CHUNK * sizeof(struct revision));
		*revision_at(s, s->count++) = (struct revision){ (uint32_t)entry, 0 };
	}
	if (change->written <= s->base_revision || change->written - s->base_revision > s->count)
		return;
	struct revision *before = revision_at(s, change->written - s->base_revision - 1);
	if (!before->superseded_at)
		before->superseded_at = (uint32_t)revision;
}

void superseded_compact(struct superseded *s, uint64_t revision)
{
	s->compacted = revision > s->base_revision ? revision - s->base_revision : 0;
}

static bool is_dropped(const struct superseded *s, uint64_t index)
{
	const uint64_t entry = index - s->base_index;

	for (uint64_t low = 0, high = s->count; low < high;) {
		const uint64_t middle = low + (high - low) / 2;
		const struct revision *at = revision_at(s, middle);
		if (at->entry == entry)
			return at->superseded_at && at->superseded_at != SEVERAL_KEYS &&
			       at->superseded_at <= s->compacted;
		if (at->entry < entry)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

enum message { OTHER, REQUEST, TXN, OP, PUT, VALUE };

/* What a field of bytes holds.  A transaction inside another keeps its values. */
static enum message field_of(enum message message, unsigned number)
{
	if (message == REQUEST)
		return number == WAL_PUT ? PUT : number == WAL_TXN ? TXN : OTHER;
	if (message == TXN)
		return number == WAL_TXN_SUCCESS || number == WAL_TXN_FAILURE ? OP : OTHER;
	if (message == OP)
		return number == WAL_PUT - WAL_RANGE + 1 ? PUT : OTHER;
	return number == PUT_VALUE ? VALUE : OTHER;
}

/* The branch that was not chosen has no effect, so its values can go, too. */
static void copy_stripped(const struct superseded *s, enum message message, const void *data,
			  size_t len, struct buf *out)
{
	struct proto p = proto_of(data, len);
	const uint8_t *from = p.at;

	for (struct proto_field f; proto_next(&p, &f); from = p.at) {
		const enum message inner = f.type == 2 ? field_of(message, f.number) : OTHER;
		if (inner == OTHER || f.len <= MARK_SIZE) {
			buf_add(out, from, (size_t)(p.at - from));
		} else if (inner == VALUE) {
			proto_add_bytes(out, f.number, s->mark, MARK_SIZE);
		} else {
			scoped(buf) struct buf part = BUF_INIT(WAL_RECORD_MAX);
			copy_stripped(s, inner, f.data, f.len, &part);
			proto_add_bytes(out, f.number, part.data, part.len);
		}
	}
	if (p.bad)
		buf_add(out, from, (size_t)(p.end - from));
}

void superseded_strip(const struct superseded *s, struct wal_entry *entry, struct buf *room)
{
	if (!is_dropped(s, entry->index))
		return;
	buf_clear(room);
	copy_stripped(s, REQUEST, entry->data, entry->len, room);
	entry->data = (const uint8_t *)room->data;
	entry->len = room->len;
}

static int refuse_mark(void *mark, const struct bolt_entry *entry, struct err *err)
{
	struct etcd_kv kv;
	struct bolt_slice value;

	if (entry->level != 1 || etcd_kv_read(entry, &kv) || !etcd_kv_value(&kv, &value) ||
	    bolt_compare(value, *(const struct bolt_slice *)mark) != 0)
		return 0;
	err_set(err, ERR_BUG, "the replay has left out the value of revision %llu, which is needed",
		(unsigned long long)kv.main);
	return err_hint(err, "use a snapshot without --at, or an earlier --at");
}

int superseded_check(const struct superseded *s, const struct bolt_map *result, struct err *err)
{
	struct bolt_slice mark = { s->mark, MARK_SIZE };
	const struct bolt_visitor visitor = { .arg = &mark, .entry = refuse_mark };

	return s->compacted ? bolt_walk(result, "key", &visitor, err) : 0;
}
