/* The snapshots of one save form a group.  Rules keep or drop whole groups. */
#include "store/retention.h"

#include "base/buf.h"
#include "base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

enum { BREAK_WORDS = 160, BREAKS_KEPT = 3 };

/* The snapshots of one save. */
struct group {
	const struct retention_entry *newest;  /* of its members */
	uint64_t revision, size, in_use;       /* the highest of its members */
	size_t first, count;                   /* its members, in the sorted list */
	bool verified, drilled, maybe_drilled; /* true for any member */
	char reasons[RETENTION_REASONS];
};

struct removal_plan {
	const struct retention_entry **sorted; /* by group; without those dated in the future */
	size_t count;
	struct group *groups; /* newest first */
	size_t group_count;
};

enum period { HOUR, DAY, WEEK, MONTH, YEAR };

/* The number of the period that a group was taken in. */
static uint64_t period_of(const struct group *group, enum period unit)
{
	const uint64_t at = group->newest->taken_at;
	const time_t seconds = (time_t)at;
	struct tm tm;
	const uint64_t month = gmtime_r(&seconds, &tm)
				       ? (uint64_t)tm.tm_year * 12 + (uint64_t)tm.tm_mon
				       : UINT64_MAX;
	const uint64_t week = (at / 86400 + 3) / 7; /* 1970 began on a Thursday */
	const uint64_t numbers[] = { at / 3600, at / 86400, week, month, month / 12 };

	return numbers[unit];
}

static int compare_by_group(const void *one, const void *two)
{
	const struct retention_entry *a = *(const struct retention_entry *const *)one;
	const struct retention_entry *b = *(const struct retention_entry *const *)two;

	if (!a->group != !b->group)
		return a->group ? -1 : 1;
	return a->group ? strcmp(a->group, b->group) : 0;
}

/* The name breaks ties, so that the order of the input does not matter. */
static int compare_newest_first(const void *one, const void *two)
{
	const struct group *a = one, *b = two;

	if (a->newest->taken_at != b->newest->taken_at)
		return a->newest->taken_at > b->newest->taken_at ? -1 : 1;
	return strcmp(b->newest->name, a->newest->name);
}

static void add_to_group(struct group *group, const struct retention_entry *entry)
{
	const struct retention_entry *newest = group->newest;

	if (!newest || entry->taken_at > newest->taken_at ||
	    (entry->taken_at == newest->taken_at && strcmp(entry->name, newest->name) > 0))
		group->newest = entry;
	group->revision = MAX(group->revision, entry->revision);
	group->size = MAX(group->size, entry->size);
	group->in_use = MAX(group->in_use, entry->in_use);
	group->verified |= entry->verified;
	group->drilled |= entry->drilled;
	group->maybe_drilled |= entry->maybe_drilled;
	group->count++;
}

static void make_groups(struct removal_plan *plan)
{
	struct group *group = plan->groups;

	qsort(plan->sorted, plan->count, sizeof(struct retention_entry *), compare_by_group);
	for (size_t i = 0; i < plan->count; i++) {
		const struct retention_entry *entry = plan->sorted[i];
		if (!i || !entry->group || !text_same(entry->group, plan->sorted[i - 1]->group)) {
			group = &plan->groups[plan->group_count++];
			group->first = i;
		}
		add_to_group(group, entry);
	}
	qsort(plan->groups, plan->group_count, sizeof(struct group), compare_newest_first);
}

/* Keeps the group for one more reason; the text is left out when there is no room for it. */
static void keep_group(struct group *group, const char *reason)
{
	size_t len = strlen(group->reasons);

	if (len == 0 || len + strlen(reason) + 3 <= sizeof(group->reasons))
		snprintf(group->reasons + len, sizeof(group->reasons) - len, "%s%s",
			 len ? ", " : "", reason);
}

/*
 * The newest `last` groups, and the newest `last` verified ones: unverified ones must not push
 * those out.
 */
static void keep_last(const struct removal_plan *plan, int last)
{
	char reason[32] = "keep-last -1 (all)";
	int verified = 0;

	if (last != RETENTION_ALL)
		snprintf(reason, sizeof(reason), "keep-last %d", last);
	for (size_t i = 0; i < plan->group_count; i++) {
		struct group *group = &plan->groups[i];
		if (last == RETENTION_ALL || i < (size_t)last ||
		    (group->verified && verified < last))
			keep_group(group, reason);
		verified += group->verified;
	}
}

/*
 * Returns the index after the period that begins at `first`.  *best: the newest verified group in
 * it, or the newest.
 */
static size_t find_period_end(const struct removal_plan *plan, size_t first, enum period unit,
			      struct group **best)
{
	uint64_t period = period_of(&plan->groups[first], unit);
	size_t i = first;

	*best = NULL;
	for (; i < plan->group_count && period_of(&plan->groups[i], unit) == period; i++)
		if (!*best && plan->groups[i].verified)
			*best = &plan->groups[i];
	*best = *best ? *best : &plan->groups[first];
	return i;
}

/* One group of each period.  With fewer periods than wanted, also the oldest group. */
static void keep_periods(const struct removal_plan *plan, int wanted, const char *name,
			 enum period unit)
{
	struct group *best = NULL;
	char reason[48];

	snprintf(reason, sizeof(reason), "oldest %s snapshot", name);
	for (size_t i = 0; i < plan->group_count && wanted != 0; wanted -= wanted > 0) {
		i = find_period_end(plan, i, unit, &best);
		keep_group(best, reason + strlen("oldest "));
	}
	if (wanted == 0)
		return;
	struct group *oldest = &plan->groups[plan->group_count - 1];
	while (best->verified && !oldest->verified)
		oldest--;
	if (oldest != best)
		keep_group(oldest, reason);
}

static bool is_span_given(const struct retention_span *span)
{
	return span->years || span->months || span->days || span->hours;
}

static void keep_within(const struct removal_plan *plan, const struct retention_span *span)
{
	time_t newest = (time_t)plan->groups[0].newest->taken_at;
	const unsigned values[] = { span->years, span->months, span->days, span->hours };
	scoped(buf) struct buf reason = BUF_INIT(64);
	struct tm tm;

	if (!gmtime_r(&newest, &tm))
		return;
	tm.tm_year -= (int)span->years;
	tm.tm_mon -= (int)span->months;
	tm.tm_mday -= (int)span->days;
	tm.tm_hour -= (int)span->hours;
	time_t cutoff = timegm(&tm);
	buf_adds(&reason, "within ");
	for (size_t i = 0; i < LENGTH(values); i++)
		if (values[i])
			buf_addf(&reason, "%u%c", values[i], "ymdh"[i]);
	for (size_t i = 0; i < plan->group_count; i++)
		if ((time_t)plan->groups[i].newest->taken_at > cutoff)
			keep_group(&plan->groups[i], buf_str(&reason));
}

static bool has_tags(const struct retention_entry *entry, const char *tags)
{
	scoped(mem) char *copy = mem_strdup(tags);

	for (char *rest = copy, *tag; (tag = strsep(&rest, ","));) {
		const char *const *at = entry->tags;
		while (at && *at && strcmp(*at, tag) != 0)
			at++;
		if (!at || !*at)
			return false;
	}
	return true;
}

static void keep_tag(const struct removal_plan *plan, const char *tags)
{
	char reason[128];

	snprintf(reason, sizeof(reason), "tag %s", tags);
	for (size_t i = 0; i < plan->group_count; i++) {
		struct group *group = &plan->groups[i];
		bool has = false;
		for (size_t m = 0; m < group->count && !has; m++)
			has = has_tags(plan->sorted[group->first + m], tags);
		if (has)
			keep_group(group, reason);
	}
}

/*
 * The newest verified group is known to be good.  A newer one may have the only copy of the last
 * hours.
 */
static void keep_newest(const struct removal_plan *plan)
{
	size_t i = 0;

	while (i < plan->group_count && !plan->groups[i].verified)
		i++;
	if (i == plan->group_count) {
		keep_group(&plan->groups[0], "newest, and none is verified");
		return;
	}
	keep_group(&plan->groups[i], "newest verified");
	if (!plan->groups[0].reasons[0])
		keep_group(&plan->groups[0], "newest");
}

/* A drilled snapshot is known to restore. */
static void keep_newest_drilled(const struct removal_plan *plan)
{
	for (size_t i = 0; i < plan->group_count; i++) {
		if (plan->groups[i].drilled) {
			keep_group(&plan->groups[i], "newest drilled");
			return;
		}
		if (plan->groups[i].maybe_drilled)
			keep_group(&plan->groups[i], "possibly drilled: its report cannot be read");
	}
}

/* Returns the sign of data loss between two groups, or NULL.  `words` gets the details. */
static const char *find_break(const struct group *later, const struct group *before,
			      char words[BREAK_WORDS])
{
	uint64_t id = later->newest->etcd_id, old_id = before->newest->etcd_id;
	/* the file itself shrinks only when it is defragmented */
	bool has_in_use = later->in_use && before->in_use;
	uint64_t size = has_in_use ? later->in_use : later->size;
	uint64_t old_size = has_in_use ? before->in_use : before->size;

	if (id && old_id && id != old_id) {
		snprintf(words, BREAK_WORDS,
			 "has a different etcd cluster id (%" PRIx64 " after %" PRIx64 ")", id,
			 old_id);
		return "another etcd cluster";
	}
	if (later->revision && later->revision < before->revision) {
		snprintf(words, BREAK_WORDS, "has a lower revision (%" PRIu64 " after %" PRIu64 ")",
			 later->revision, before->revision);
		return "a lower revision";
	}
	if (size && size < old_size - old_size / 2) {
		snprintf(words, BREAK_WORDS,
			 "is much smaller (%" PRIu64 " bytes%s after %" PRIu64 ")", size,
			 has_in_use ? " in use" : "", old_size);
		return "much smaller";
	}
	return NULL;
}

/*
 * Two saves after data was lost, the newest two snapshots look alike again, and the rules would
 * remove the last good one: keep it.  Keep the first one after the loss too: without it we would
 * not find the break again, as the revision grows.
 */
static void keep_breaks(const struct removal_plan *plan)
{
	struct group *later = NULL;
	char words[BREAK_WORDS], reason[64];
	int breaks = 0;

	for (size_t i = 0; i < plan->group_count && breaks < BREAKS_KEPT; i++) {
		struct group *group = &plan->groups[i];
		if (!group->verified)
			continue;
		const char *what = later ? find_break(later, group, words) : NULL;
		if (what) {
			snprintf(reason, sizeof(reason), "before a break: %s", what);
			keep_group(group, reason);
			keep_group(later, "after a break");
			breaks++;
		}
		later = group;
	}
}

static int refuse_unsafe(const struct group *newest, const struct group *before, const char *what,
			 struct err *err)
{
	err_set(err, ERR_UNSAFE, "nothing was removed: the newest snapshot, %.180s, %s than %.180s",
		newest->newest->name, what, before->newest->name);
	return err_hint(err, "check the newest snapshot and its cluster; if both are fine, run "
			     "again with --force");
}

/* If the newest snapshot looks wrong, the older ones may be all that is left of the cluster. */
static int check_newest(const struct removal_plan *plan, const struct retention_rules *rules,
			struct err *err)
{
	const struct group *newest = &plan->groups[0], *before = &plan->groups[1];
	char words[BREAK_WORDS];

	if (plan->group_count < 2)
		return 0;
	if (find_break(newest, before, words))
		return refuse_unsafe(newest, before, words, err);
	/* a clock that was ahead makes all others too old at once */
	if (is_span_given(&rules->within) && !before->reasons[0])
		return refuse_unsafe(newest, before, "is more than --keep-within newer", err);
	return 0;
}

static int check_rules(const struct retention_rules *rules, struct err *err)
{
	const int counts[] = { rules->last,   rules->hourly,  rules->daily,
			       rules->weekly, rules->monthly, rules->yearly };
	bool any = is_span_given(&rules->within) || rules->tag_count > 0;

	for (size_t i = 0; i < LENGTH(counts); i++) {
		if (counts[i] < RETENTION_ALL)
			return err_set(err, ERR_USAGE, "invalid number of snapshots to keep: %d",
				       counts[i]);
		any |= counts[i] != 0;
	}
	for (size_t i = 0; i < rules->tag_count; i++)
		if (!*rules->tags[i])
			return err_set(err, ERR_USAGE, "--keep-tag must not be empty");
	if (any)
		return 0;
	err_set(err, ERR_USAGE, "no --keep rule was given, so nothing was removed");
	return err_hint(err, "give at least one of --keep-last, --keep-hourly, --keep-daily, "
			     "--keep-weekly, --keep-monthly, --keep-yearly, --keep-within, "
			     "--keep-tag");
}

static void apply_rules(const struct removal_plan *plan, const struct retention_rules *rules)
{
	if (plan->group_count == 0)
		return;
	keep_last(plan, rules->last);
	keep_periods(plan, rules->hourly, "hourly", HOUR);
	keep_periods(plan, rules->daily, "daily", DAY);
	keep_periods(plan, rules->weekly, "weekly", WEEK);
	keep_periods(plan, rules->monthly, "monthly", MONTH);
	keep_periods(plan, rules->yearly, "yearly", YEAR);
	if (is_span_given(&rules->within))
		keep_within(plan, &rules->within);
	for (size_t i = 0; i < rules->tag_count; i++)
		keep_tag(plan, rules->tags[i]);
	keep_newest(plan);
	keep_newest_drilled(plan);
}

static bool removes_any(const struct removal_plan *plan)
{
	for (size_t i = 0; i < plan->group_count; i++)
		if (!plan->groups[i].reasons[0])
			return true;
	return false;
}

static void write_verdicts(const struct removal_plan *plan, const struct retention_entry *entries,
			   size_t count, struct retention_verdict *out)
{
	for (size_t i = 0; i < count; i++) /* the default, for entries that are in no group */
		out[i] = (struct retention_verdict){ true, "dated in the future" };
	for (size_t g = 0; g < plan->group_count; g++) {
		const struct group *group = &plan->groups[g];
		for (size_t m = 0; m < group->count; m++) {
			struct retention_verdict *to =
				&out[plan->sorted[group->first + m] - entries];
			to->keep = group->reasons[0] != '\0';
			memcpy(to->reasons, group->reasons, sizeof(to->reasons));
		}
	}
}

int retention_decide(const struct retention_rules *rules, const struct retention_entry *entries,
		     size_t count, struct retention_verdict *out, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct removal_plan plan = { NULL, 0, NULL, 0 };

	if (check_rules(rules, err))
		return -1;
	plan.sorted = arena_alloc(arena, (count + 1) * sizeof(struct retention_entry *));
	plan.groups = arena_alloc(arena, (count + 2) * sizeof(struct group));
	for (size_t i = 0; i < count; i++)
		if (!entries[i].dated_in_future)
			plan.sorted[plan.count++] = &entries[i];
	make_groups(&plan);
	apply_rules(&plan, rules);
	if (!rules->force && removes_any(&plan) && check_newest(&plan, rules, err))
		return -1;
	if (!rules->force) /* after check_newest, which needs to know what the rules alone keep */
		keep_breaks(&plan);
	write_verdicts(&plan, entries, count, out);
	return 0;
}
