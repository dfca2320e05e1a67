#include "salvage/salvage.h"

#include <inttypes.h>
#include <stdlib.h>

struct salvage salvage_new(void)
{
	struct arena *arena = arena_new();

	return (struct salvage){ arena,
				 { .value_size = sizeof(struct salvaged_key) },
				 .prefix = OBJECT_PREFIX_DEFAULT,
				 .lacks_end = "no WAL was read",
				 .holes = tree_list(arena),
				 .doubtful = tree_list(arena),
				 .missing = tree_list(arena),
				 .protected = tree_list(arena) };
}

void salvage_scoped(struct salvage *s)
{
	struct salvaged_key *key;

	for (size_t i = 0; (key = salvage_next(s, &i));)
		free(key->put);
	key_table_release(&s->keys);
	free(s->known.list);
	free(s->compacted.list);
	arena_wipe(s->arena);
}

struct salvaged_key *salvage_next(const struct salvage *s, size_t *i)
{
	struct salvaged_key *key = NULL;
	struct bolt_slice name;

	while (!key && *i < s->keys.size)
		if ((key = key_table_at(&s->keys, (*i)++, &name)))
			key->name = name;
	return key;
}

void spans_add(struct spans *spans, uint64_t from, uint64_t to)
{
	struct span *last = spans->count > spans->sorted ? &spans->list[spans->count - 1] : NULL;

	if (last && from >= last->from && from <= last->to) {
		last->to = to > last->to ? to : last->to;
	} else if (from < to) {
		if (!spans->list || !(spans->count & (spans->count + 1))) /* at 0, 1, 3, 7... */
			spans->list = mem_grow(spans->list, 2 * (spans->count + 1) * sizeof(*last));
		spans->list[spans->count++] = (struct span){ from, to };
	}
}

static int compare_spans(const void *left, const void *right)
{
	const struct span *a = left, *b = right;

	return (a->from > b->from) - (a->from < b->from);
}

void spans_sort(struct spans *spans)
{
	const struct spans old = *spans;

	if (old.count)
		qsort(old.list, old.count, sizeof(*old.list), compare_spans);
	*spans = (struct spans){ .count = 0 };
	for (size_t i = 0; i < old.count; i++)
		spans_add(spans, old.list[i].from, old.list[i].to);
	spans->sorted = spans->count;
	free(old.list);
}

static int compare_position(const void *position, const void *element)
{
	const struct span *span = element;

	return *(const uint64_t *)position < span->from ? -1
							: *(const uint64_t *)position >= span->to;
}

bool spans_have(const struct spans *spans, uint64_t first, uint64_t last)
{
	const struct span *found = spans->sorted ? bsearch(&first, spans->list, spans->sorted,
							   sizeof(*found), compare_position)
						 : NULL;

	return found && last < found->to;
}

static void find_holes(struct salvage *s)
{
	struct spans *all = &s->compacted;

	for (size_t i = 0; i < s->known.count; i++)
		spans_add(all, s->known.list[i].from, s->known.list[i].to);
	spans_add(all, 0, salvage_position(2)); /* That is the first write. */
	spans_sort(all);
	for (size_t i = 1; i < all->count; i++)
		tree_addf(s->arena, s->holes, "revisions %" PRIu64 " to %" PRIu64,
			  all->list[i - 1].to >> SUB_BITS, (all->list[i].from - 1) >> SUB_BITS);
}

/* Every write from the position `known_from` on has been seen. */
static enum salvage_verdict judge_key(const struct salvage *s, struct salvaged_key *key,
				      uint64_t known_from)
{
	if (s->wal_from && key->position >= s->wal_from && !key->is_in_wal)
		key->source = SOURCE_OLD_PAGE; /* The WAL has another value for that write. */
	const uint64_t newest_at = s->has_stale_page ? key->position >> SUB_BITS : key->newest_at;
	const bool is_certain = key->is_in_wal || (key->source != SOURCE_OLD_PAGE &&
						   salvage_position(newest_at + 1) >= known_from);

	if (key->is_transient || (key->is_written ? !key->put : !key->is_live))
		return SALVAGE_ABSENT;
	if (!key->is_written && is_certain && key->premise != IF_UNKNOWN)
		return SALVAGE_CERTAIN;
	if (!key->is_written)
		return key->source == SOURCE_TREE ? SALVAGE_EARLIER : SALVAGE_DOUBTFUL;

	const bool holds[] = { [IF_NOTHING] = true,
			       [IF_RECORD_IS_CERTAIN] = is_certain,
			       [IF_NO_HOLES] = !s->holes->first,
			       [IF_UNKNOWN] = false };
	key->source = SOURCE_WAL;
	key->value = (struct bolt_slice){ key->put, key->put_len };
	key->stored.len = 0;
	key->is_suspect = key->has_rival = false;
	return holds[key->premise] && !s->has_alarm ? SALVAGE_CERTAIN : SALVAGE_DOUBTFUL;
}

static int compare_names(const void *left, const void *right)
{
	const struct salvaged_key *const *a = left, *const *b = right;

	return bolt_compare((*a)->name, (*b)->name);
}

void salvage_judge(struct salvage *s)
{
	static const char *const sources[] = { "the tree", "the WAL",
					       "a page that nothing vouches for", "the snapshot" };
	struct salvaged_key *key,
		**doubtful = arena_alloc(s->arena, (s->keys.count + 1) * sizeof(void *));
	size_t count = 0;

	spans_sort(&s->known);
	const uint64_t known_from = s->lacks_end || !s->known.list
					    ? UINT64_MAX
					    : s->known.list[s->known.count - 1].from;
	find_holes(s);
	for (size_t i = 0; (key = salvage_next(s, &i));) {
		/* These are the marks of a restore, and of the last compaction. */
		key->is_transient |= !key->name.len || bolt_is(key->name, "compact_rev_key");
		key->verdict = judge_key(s, key, known_from);
		s->counts[key->verdict]++;
		if (key->verdict == SALVAGE_DOUBTFUL)
			doubtful[count++] = key;
	}
	qsort(doubtful, count, sizeof(void *), compare_names);
	for (size_t i = 0; i < count; i++)
		tree_addf(s->arena, s->doubtful, "%s, from %s%s",
			  bolt_strdup(s->arena, doubtful[i]->name), sources[doubtful[i]->source],
			  doubtful[i]->is_suspect || doubtful[i]->has_rival
				  ? "; its value may be damaged"
				  : "");
	s->is_complete = !s->lacks_end && !s->holes->first && !s->doubtful->first &&
			 !s->counts[SALVAGE_EARLIER] && s->settings;
}
