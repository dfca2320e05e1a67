#include "pitr/recovery_target.h"

#include "wal/lease_clock.h"

#include <time.h>

enum {
	LATENCY_MS = 1000, /* from a Lease's time to its commit, which other writes may overtake */
	LOOK_AHEAD =
		20000, /* entries after the recovery point, in which lost changes are looked for */
};

/* "14:02" or "14:02:10": today, or else yesterday. */
static bool parse_time_of_day(const char *text, time_t now, time_t *out)
{
	struct tm day, typed = { 0 };
	const char *end = strptime(text, strlen(text) > 5 ? "%H:%M:%S" : "%H:%M", &typed);

	if (!end || *end || !localtime_r(&now, &day))
		return false;
	for (int back = 0; back < 2 && (!back || *out > now); back++) {
		struct tm tm = day;
		tm.tm_mday -= back;
		tm.tm_hour = typed.tm_hour;
		tm.tm_min = typed.tm_min;
		tm.tm_sec = typed.tm_sec;
		tm.tm_isdst = -1;
		*out = mktime(&tm);
	}
	return true;
}

/* Fractions of a second are cut off. */
static bool parse_rfc3339(const char *text, time_t *out)
{
	struct tm tm = { 0 }, zone = { 0 };
	const char *at = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);

	if (!at)
		return false;
	if (*at == '.')
		at += 1 + strspn(at + 1, "0123456789");
	const char *end = *at == '+' || *at == '-' ? strptime(at + 1, "%H:%M", &zone)
			  : *at == 'Z'             ? at + 1
						   : NULL;
	*out = timegm(&tm) - (time_t)(*at == '-' ? -60 : 60) * (zone.tm_hour * 60 + zone.tm_min);
	return end && !*end;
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
			return err_set(err, ERR_USAGE, "%s is in the future", text);
		*out = (struct recovery_target){ TARGET_TIME, (uint64_t)when * 1000 };
	} else {
		err_set(err, ERR_USAGE, "\"%.100s\" is not a point in time", text);
		return err_hint(err,
				"write 14:02:10 (local time), 2026-08-21T14:02:10Z, 10m (ago), a "
				"revision, or last");
	}
	return 0;
}

struct search {
	struct recovery_target target;
	struct lease_clock clock;
	struct changes *changes;
	uint64_t bytes;
	uint64_t
		passed_at; /* the entry that has shown that no later one can be the recovery point; or 0 */
	struct recovery_point *found;
};

static void add_change(void *arg, const struct wal_change *change)
{
	struct search *s = arg;

	changes_add(s->changes, change, s->clock.now_ms);
	data_needs_add(&s->found->needs, s->clock.prefix, change->key, change->value,
		       change->revision);
}

/* Only an entry with a time of its own is known to lie before a time. */
static void consider(struct search *s, uint64_t index, uint64_t revision, bool has_time)
{
	const uint64_t target = s->target.value, now = s->clock.now_ms;
	struct recovery_point *found = s->found;
	bool take = !s->passed_at;

	if (take && s->target.kind == TARGET_TIME) {
		take = has_time && now + (s->clock.count ? LATENCY_MS : 0) <= target;
		/* the archive's time is that of a whole segment: a Lease may still tell better */
		if (has_time && !take && (s->clock.count || index > found->index + LOOK_AHEAD))
			s->passed_at = index;
	}
	if (take) {
		found->index = index;
		found->revision = revision;
		found->bytes = s->bytes;
		found->time_ms = now ? now : found->time_ms;
		found->next_ms = 0;
	} else if (has_time && !found->next_ms) {
		found->next_ms = now;
	}
	if (take && s->target.kind == TARGET_REVISION && revision == target)
		s->passed_at = index;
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

int recovery_point_find(struct wal_joined *wal, struct etcd_db *base,
			const struct etcd_db_info *info, uint64_t base_ms,
			struct recovery_target target, struct arena *arena,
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
					.time_ms = base_ms };
	struct search s = { target, { .prefix = base->prefix }, changes, .found = &found };
	struct wal_entry entry = { .index = found.index };
	int got = 1;

	if (!applier)
		return -1;
	if (target.kind == TARGET_REVISION && target.value == found.revision)
		s.passed_at = found.index;
	wal_joined_seek(wal, found.index + 1);
	while ((!s.passed_at || entry.index < s.passed_at + LOOK_AHEAD) &&
	       (got = wal_joined_next(wal, &entry, err)) == 1) {
		/* a time from before the base is that of a clock that is behind */
		const bool has_time = lease_clock_read(&s.clock, &entry) &&
				      s.clock.now_ms + LEASE_CLOCK_SKEW_MS >= base_ms;
		wal_applier_apply(applier, &entry, add_change, &s);
		s.bytes += entry.len;
		consider(&s, entry.index, wal_applier_revision(applier), has_time);
	}
	if (got < 0)
		return -1;
	if (target.kind == TARGET_TIME && !s.clock.now_ms) {
		err_set(err, ERR_USAGE,
			"the WAL does not tell the time: it has no Leases that can be "
			"read, and is not from an archive");
		return err_hint(err, "name a revision instead: kubectl etcd-backup history");
	}
	if (target.kind == TARGET_TIME && !base_ms && found.index == info->consistent_index)
		return err_set(err, ERR_USAGE, "that point in time may be before the snapshot");

	if (!got)
		found.end = *wal_joined_end(wal);
	found.at_end = !got && found.index == found.end.index;
	found.falls_short = target.kind == TARGET_LAST   ? found.end.kind != WAL_COMPLETE
			    : target.kind == TARGET_TIME ? !found.next_ms
							 : !s.passed_at;
	found.skew_ms = s.clock.skew_ms;
	found.doubt = wal_applier_doubt(applier);
	found.confirmed = wal_applier_confirmed(applier);
	found.lacks_write = wal_applier_lacks_write(applier);
	pick_changes(changes, arena, &found);
	*out = found;
	return 0;
}
