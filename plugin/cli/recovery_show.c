#include "plugin/cli/output.h"
#include "plugin/cli/recover.h"

static const char *time_of(struct arena *arena, uint64_t ms)
{
	char when[21];

	time_text(ms / 1000, when);
	return arena_strdup(arena, when);
}

static void show_changes(struct arena *arena, const char *name, const struct change changes[],
			 size_t count)
{
	for (size_t i = 0; i < count; i++)
		print_plan_line(i ? "" : name, "%s%s%s",
				changes[i].time_ms ? time_of(arena, changes[i].time_ms) : "",
				changes[i].time_ms ? " " : "", change_text(arena, &changes[i]));
}

void recovery_show(const struct recovery *m)
{
	scoped(arena) struct arena *arena = arena_new();
	const struct recovery_point *found = &m->found;

	if (found->time_ms && found->next_ms)
		print_plan_line("recover to", "%s, or up to %.1f s later",
				recovery_point_text(arena, found),
				(double)(found->next_ms - found->time_ms + found->time_ms % 1000) /
					1000);
	else
		print_plan_line("recover to", "%s%s", recovery_point_text(arena, found),
				found->time_ms && m->entries ? ", or a few seconds later" : "");
	if (found->skew_ms)
		print_plan_line("WARNING",
				"the nodes' clocks differ by %llu s, and so may that time",
				(unsigned long long)found->skew_ms / 1000);
	if (m->lacks)
		print_plan_line("WARNING", "later changes may be lost: %s", m->lacks);
	print_plan_line("made of", "%s and %llu entries of etcd's WAL", m->base,
			(unsigned long long)m->entries);
	print_plan_line("verified", "%s", m->verified);
	show_changes(arena, "last kept", found->kept, found->kept_count);
	show_changes(arena, "first lost", found->lost, found->lost_count);
	if (m->by_time && found->lost_count && found->lost[0].time_ms < found->next_ms)
		print_plan_line("WARNING",
				"the WAL tells the time only roughly, so the first lost change may "
				"be from before that time; to keep it: --at %llu%s",
				(unsigned long long)found->lost[0].revision, m->suffix);
}
