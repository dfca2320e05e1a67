#include "pitr/recovery_target.h"

#include "wal/lease_clock.h"

#include <stdlib.h>
#include <time.h>

enum { LOOK_AHEAD = 20000 }; /* entries after the recovery point, to look for lost changes in */

const char *recovery_time_text(struct arena *arena, uint64_t ms)
{
	const time_t when = (time_t)(ms / 1000);
	char text[32] = "";
	struct tm tm = { 0 };

	if (localtime_r(&when, &tm))
		strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm);
	if (!tm.tm_gmtoff)
		return arena_printf(arena, "%sZ", text);
	return arena_printf(arena, "%s%c%02ld:%02ld", text, tm.tm_gmtoff < 0 ? '-' : '+',
			    labs(tm.tm_gmtoff) / 3600, labs(tm.tm_gmtoff) / 60 % 60);
}

/* "Z" or "+02:00", as seconds east of UTC. */
static bool parse_zone(const char *text, time_t *east)
{
	struct tm zone = { 0 };
	const char *end = *text == '+' || *text == '-' ? strptime(text + 1, "%H:%M", &zone)
			  : *text == 'Z'               ? text + 1
						       : NULL;

	*east = (time_t)(*text == '-' ? -60 : 60) * (zone.tm_hour * 60 + zone.tm_min);
	return end && !*end;
}

/* "14:02" or "14:02:10" on the day of `now`; in local time, unless a zone follows. */
static bool parse_time_of_day(const char *text, time_t now, time_t *out)
{
	struct tm day, typed = { 0 };
	const char *zone = strptime(text, "%H:%M", &typed);
	time_t east = 0;

	if (zone && *zone == ':')
		zone = strptime(zone + 1, "%S", &typed);
	if (!zone || (*zone && !parse_zone(zone, &east)))
		return false;
	now += east;
	if (!(*zone ? gmtime_r(&now, &day) : localtime_r(&now, &day)))
		return false;
	day.tm_hour = typed.tm_hour;
	day.tm_min = typed.tm_min;
	day.tm_sec = typed.tm_sec;
	day.tm_isdst = -1;
	*out = *zone ? timegm(&day) - east : mktime(&day);
	return true;
}

/* Fractions of a second are cut off. */
static bool parse_rfc3339(const char *text, time_t *out)
{
	struct tm tm = { 0 };
	const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
	time_t east;

	if (at && *at == '.')
		at += 1 + strspn(at + 1, "0123456789");
	if (!at || !parse_zone(at, &east))
		return false;
	*out = timegm(&tm) - east;
	return true;
}

/*
 * A time of day that is still to come was more often copied from another zone than meant for
 * yesterday.
 */
static int refuse_future(const char *text, uint64_t now_ms, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	time_t yesterday;

	err_set(err, ERR_USAGE, "%s is in the future: it is now %s", text,
		recovery_time_text(arena, now_ms));
	if (!parse_time_of_day(text, (time_t)(now_ms / 1000) - 24 * 3600, &yesterday))
		return -1;
	return err_hint(
		err,
		"a time of day is today's, and local unless it ends in Z; for yesterday write %s",
		recovery_time_text(arena, (uint64_t)yesterday * 1000));
}

int recovery_target_parse(const char *text, uint64_t now_ms, struct recovery_target *out,
			  struct err *err)
{
	uint64_t number;
	time_t when = 0;

	if (!strcmp(text, "last")) {
		*out = (struct recovery_target){ TARGET_LAST, 0 };
	} else if (!parse_uint(text, INT64_MAX, &number)) {
		*out = (struct recovery_target){ TARGET_REVISION, number };
	} else if (!parse_duration(text, &number) && number < now_ms) {
		*out = (struct recovery_target){ TARGET_TIME, now_ms - number };
	} else if ((parse_rfc3339(text, &when) ||
		    parse_time_of_day(text, (time_t)(now_ms / 1000), &when)) &&
		   when > 0) {
		if ((uint64_t)when * 1000 > now_ms)
			return refuse_future(text, now_ms, err);
		*out = (struct recovery_target){ TARGET_TIME, (uint64_t)when * 1000 };
	} else {
		err_set(err, ERR_USAGE, "\"%.100s\" is not a point in time", text);
		return err_hint(err, "write 14:02:10 (local time), 2026-08-21T14:02:10Z, 10m "
				     "(ago), a revision, or last");
	}
	return 0;
}

struct search {
	struct recovery_target target;
	struct lease_clock clock;
	struct changes *changes;
	uint64_t bytes;
	uint64_t
		/* the entry that has shown that no later one can be the recovery point; or 0 */
		passed_at;
	struct recovery_point *found;
	uint64_t index;     /* of the entry at hand */
	uint64_t compacted; /* at the recovery point */
};

static void add_change(void *arg, const struct wal_change *change)
{
	struct search *s = arg;

	changes_add(s->changes, change, s->clock.now_ms);
	superseded_add(s->found->superseded, s->index, change);
	data_needs_add(&s->found->needs, s->clock.prefix, change->key, change->value,
		       change->revision);
}

/* Takes the point after the next entry.  `has_time`: that entry has set the clock. */
static void consider(struct search *s, struct wal_point point, bool has_time)
{
	struct recovery_point *found = s->found;
	const uint64_t index = point.index, now = point.time_ms;
	bool is_passed = s->target.kind == TARGET_REVISION && point.revision == s->target.value;

	if (s->target.kind == TARGET_TIME) {
		lease_clock_mark(&s->clock, point);
		point = s->clock.before_target;
		/*
		 * the archiver may have seen an entry long after it was written: a Lease tells
		 * better
		 */
		is_passed = now > s->target.value &&
			    (s->clock.count || index > found->index + LOOK_AHEAD);
	}
	if (!s->passed_at && point.index > found->index) {
		found->index = point.index;
		found->revision = point.revision;
		found->bytes = point.bytes;
		found->time_ms = point.time_ms ? point.time_ms : found->time_ms;
		found->next_ms = 0;
		s->compacted = point.compacted;
	} else if (has_time && !found->next_ms) {
		found->next_ms = now;
	}
	if (!s->passed_at && is_passed)
		s->passed_at = index;
}

/*
 * The base's own time may be by a clock that is behind, too, so a time needs a proof from the WAL.
 */
static int check_time(const struct search *s, uint64_t base_ms, struct err *err)
{
	if (!s->clock.now_ms) {
		err_set(err, ERR_USAGE,
			"the WAL does not tell the time: it has no Leases that can be "
			"read, and is not from an archive");
		return err_hint(err, "name a revision instead: kubectl etcd-backup history");
	}
	if (s->clock.before_target.index ||
	    (base_ms && base_ms + s->clock.behind_ms <= s->target.value))
		return 0;
	err_set(err, ERR_USAGE, "that point in time may be before the snapshot");
	return err_hint(err, "name an older snapshot: kubectl etcd-backup list shows them");
}

static struct change copy_change(struct arena *arena, const struct change *change)
{
	struct change copy = *change;

	copy.key = arena_strdup(arena, change->key);
	copy.resource = arena_strdup(arena, change->resource);
	copy.namespace_ = arena_strdup(arena, change->namespace_);
	copy.name = arena_strdup(arena, change->name);
	copy.with = NULL;
	return copy;
}

static void pick_changes(const struct changes *changes, struct arena *arena,
			 struct recovery_point *found)
{
	const size_t count = changes_count(changes);
	size_t kept = count;

	while (kept && changes_at(changes, kept - 1)->revision > found->revision)
		kept--;
	for (size_t i = kept > RECOVERY_CHANGES ? kept - RECOVERY_CHANGES : 0; i < kept; i++)
		found->kept[found->kept_count++] = copy_change(arena, changes_at(changes, i));
	for (size_t i = kept; i < count && found->lost_count < RECOVERY_CHANGES; i++)
		found->lost[found->lost_count++] = copy_change(arena, changes_at(changes, i));
}

/* Values can be left out only if we know that etcd will decide as the applier has. */
static void note_certainty(const struct search *s, const struct wal_applier *applier)
{
	struct recovery_point *found = s->found;

	found->doubt = wal_applier_doubt(applier);
	found->confirmed = wal_applier_confirmed(applier);
	found->lacks_write = wal_applier_lacks_write(applier);
	if (!found->doubt && !wal_applier_reads_values(applier))
		superseded_compact(found->superseded, s->compacted);
}

int recovery_point_find(struct wal_joined *wal, struct etcd_db *base,
			const struct etcd_db_info *info, uint64_t base_ms,
			struct recovery_target target, struct wal_spool *spool, struct arena *arena,
			struct recovery_point *out, struct err *err)
{
	if (target.kind != TARGET_LAST &&
	    target.value < (target.kind == TARGET_TIME ? base_ms : info->revision))
		return err_set(err, ERR_USAGE, "that point in time is before the snapshot");
	scoped(wal_applier) struct wal_applier *applier = wal_applier_new(base, info, err);
	scoped(changes) struct changes *changes =
		changes_new(base->prefix, &(struct change_filter){ 0 });
	struct recovery_point found = { .index = info->consistent_index,
					.revision = info->revision,
					.time_ms = base_ms,
					.target_ms = target.kind == TARGET_TIME ? target.value : 0,
					.clocks = *wal_joined_clocks(wal) };
	struct search s = { target,
			    { .prefix = base->prefix,
			      .behind_ms = found.clocks.behind_ms,
			      .start_ms = base_ms,
			      .target_ms = found.target_ms },
			    changes,
			    .found = &found };
	struct wal_entry entry = { .index = found.index };
	int got = 1;

	if (!applier)
		return -1;
	found.superseded = superseded_new(arena, found.revision, found.index);
	if (target.kind == TARGET_REVISION && target.value == found.revision)
		s.passed_at = found.index;
	wal_joined_seek(wal, found.index + 1);
	while ((!s.passed_at || entry.index < s.passed_at + LOOK_AHEAD) &&
	       (got = wal_joined_next(wal, &entry, err)) == 1) {
		const bool has_time = lease_clock_read(&s.clock, &entry);
		if (spool)
			wal_spool_add(spool, &entry);
		s.index = entry.index;
		wal_applier_apply(applier, &entry, add_change, &s);
		s.bytes += entry.len;
		consider(&s,
			 (struct wal_point){ entry.index, wal_applier_revision(applier), s.bytes,
					     s.clock.now_ms, wal_applier_compacted(applier) },
			 has_time);
	}
	if (got < 0 || (target.kind == TARGET_TIME && check_time(&s, base_ms, err)))
		return -1;

	if (!got)
		found.end = *wal_joined_end(wal);
	found.at_end = !got && found.index == found.end.index;
	found.falls_short = target.kind == TARGET_LAST ? found.end.kind != WAL_COMPLETE
			    : target.kind == TARGET_TIME
				    ? !s.passed_at && s.clock.now_ms <= target.value
				    : !s.passed_at;
	found.skew_ms = s.clock.skew_ms;
	note_certainty(&s, applier);
	pick_changes(changes, arena, &found);
	*out = found;
	return 0;
}
