/*
 * `helm uninstall`, a prune by Flux, or `kubectl delete -f` delete objects that do not own each
 * other.  Only time ties them together.
 */
#include "plugin/undelete/plan.h"

uint64_t incident_at(const struct deletion_list *deletions, uint64_t revision)
{
	size_t low = 0, high = deletions->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;
		if (deletions->list[middle].revision < revision)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < deletions->count && deletions->list[low].revision == revision; low++)
		if (deletions->list[low].incident)
			return deletions->list[low].incident;
	return 0;
}

void incidents_assign(const struct deletion_list *deletions)
{
	const struct deletion *last_node = NULL, *last_other = NULL;

	for (size_t i = 0; i < deletions->count; i++) {
		struct deletion *one = &deletions->list[i];
		if (one->routine)
			continue;
		if (one->along) {
			one->incident = incident_at(deletions, one->began);
			continue;
		}
		const struct deletion **last =
			object_id_is(&one->id, "nodes") ? &last_node : &last_other;
		const bool goes_on = *last && one->time <= (*last)->time + INCIDENT_GAP_S;
		one->incident = goes_on ? (*last)->incident : one->revision;
		*last = one;
	}
}

const char *incident_text(struct arena *arena, const struct deletion *const roots[], size_t count,
			  size_t most)
{
	struct tree *seen = tree_map(arena);
	const char *names = "";
	size_t shown = 0;

	for (int big = 1; big >= 0; big--)
		for (size_t i = 0; i < count; i++) {
			const struct object_id *id = &roots[i]->id;
			const char *release = object_id_release(arena, id);
			const char *name = release ? arena_printf(arena, "release/%s", release)
						   : object_id_text(arena, id);
			if (big != (release || object_id_holds_others(id)) || tree_get(seen, name))
				continue;
			if (release)
				tree_set_bool(arena, seen, name, true);
			if (shown++ < most)
				names = arena_join_list(arena, names, ", ", name);
		}
	return shown > most ? arena_printf(arena, "%s and %zu more", names, shown - most) : names;
}
