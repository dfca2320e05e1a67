/*
 * superseded: which puts of a WAL a later compaction has dropped.  Kubernetes compares revisions
 * and never values, so a replay comes to the same state without the values of those puts.  They are
 * most of a day's WAL.
 *
 * Memory: 8 bytes a revision, in an arena.  Of more than 8 million revisions, the later ones keep
 * their values.
 */
#pragma once

#include "base/buf.h"
#include "wal/applier.h"

struct superseded;

/* For the entries that follow a base with that revision and consistent index. */
struct superseded *superseded_new(struct arena *arena, uint64_t revision, uint64_t index);

/* Notes a change that the entry `index` has made.  Call it for every change, in their order. */
void superseded_add(struct superseded *superseded, uint64_t index, const struct wal_change *change);

/*
 * Says up to which revision the entries that will be replayed compact the keys.  Until then, no
 * value counts as dropped.  Do not call it if wal_applier_reads_values() or wal_applier_doubt().
 */
void superseded_compact(struct superseded *superseded, uint64_t revision);

/*
 * If that compaction drops the value that the entry puts, this replaces the value by a short mark.
 * The entry's data then lies in `room`, an initialised buffer, until the next call.
 */
void superseded_strip(const struct superseded *superseded, struct wal_entry *entry,
		      struct buf *room);

/* Checks that the result of the replay holds no mark.  One walk.  -1: BUG, CORRUPT. */
int superseded_check(const struct superseded *superseded, const struct bolt_map *result,
		     struct err *err);
