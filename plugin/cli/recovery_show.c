#include "plugin/cli/open_at.h"
#include "plugin/cli/output.h"

#include <time.h>

/* "Friday, CEST, 12m ago": a time that is wrong by hours or by a day must catch the eye. */
static const char *day_zone_age(struct arena *arena, uint64_t ms)
{
	const time_t when = (time_t)(ms / 1000);
	char day_zone[48] = "";
	struct tm tm;

	if (localtime_r(&when, &tm))
		strftime(day_zone, sizeof(day_zone), "%A, %Z", &tm);
	return arena_printf(arena, "%s, %s ago", day_zone, TIME_AGO(now_unix(), ms / 1000));
}

static void show_changes(struct arena *arena, const char *name, const struct change changes[],
			 size_t count)
{
	for (size_t i = 0; i < count; i++)
		print_plan_line(i ? "" : name, "%s%s%s",
				changes[i].time_ms ? recovery_time_text(arena, changes[i].time_ms)
						   : "",
				changes[i].time_ms ? " " : "", change_text(arena, &changes[i]));
}

static void show_times(struct arena *arena, const struct recovery *m)
{
	const struct recovery_point *found = &m->found;
	const uint64_t second_ms = found->time_ms - found->time_ms % 1000;
	const char *when = "";

	if (found->time_ms && found->next_ms > second_ms && !found->target_ms)
		when = arena_printf(arena, ", or up to %.1f s later",
				    (double)(found->next_ms - second_ms) / 1000);
	else if (found->time_ms && m->entries && !found->target_ms)
		when = " at the earliest";
	if (found->target_ms)
		print_plan_line("target", "%s (%s)", recovery_time_text(arena, found->target_ms),
				day_zone_age(arena, found->target_ms));
	else if (found->time_ms)
		when = arena_printf(arena, "%s (%s)", when, day_zone_age(arena, found->time_ms));
	print_plan_line("recover to", "%s%s", recovery_point_text(arena, found), when);
	if (found->skew_ms)
		print_plan_line("WARNING",
				"the Leases' times differ by %llu s, and so may that time",
				(unsigned long long)found->skew_ms / 1000);
	if (found->clocks.doubt_ms)
		print_plan_line("WARNING",
				"a node's clock differs from this machine's, so that time may be "
				"up to %llu s too late",
				(unsigned long long)found->clocks.doubt_ms / 1000);
	if (found->target_ms && !found->clocks.all_asked)
		print_plan_line("WARNING",
				"not all nodes could be asked for their time; if a clock was "
				"behind, the result may be later than the target by as much");
}

void recovery_show(const struct recovery *m)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct recovery_point *found = &m->found;

	show_times(arena, m);
	if (m->lacks)
		print_plan_line("WARNING", "later changes may be lost: %s", m->lacks);
	print_plan_line("made of", "%s and %llu entries of etcd's WAL", m->base,
			(unsigned long long)m->entries);
	print_plan_line("verified", "%s", m->verified);
	show_changes(arena, "last kept", found->kept, found->kept_count);
	show_changes(arena, "first lost", found->lost, found->lost_count);
	if (found->lost_count && found->lost[0].time_ms < found->target_ms)
		print_plan_line("WARNING",
				"the WAL tells the time only roughly, so the first lost change may "
				"be from before that time; to keep it: --at %llu%s",
				(unsigned long long)found->lost[0].revision, m->suffix);
}
