/* effects: what happens to the applications when the present objects give way to the result. */
#pragma once

#include "workloads/objects.h"

/* The worst comes first. */
enum effect {
	EFFECT_ERASED_VOLUMES,
	EFFECT_TWO_WRITERS,
	EFFECT_UNREADABLE,
	EFFECT_RESUMED_DELETIONS,
	EFFECT_RETURNING_ACCESS,
	EFFECT_REPEATED_JOBS,
	EFFECT_ENDED_PODS,
	EFFECT_CHANGED_WORKLOADS,
	EFFECT_RETURNING_NODES,
	EFFECT_CHANGED_NODES,
	EFFECT_RETURNING_VOLUMES,
	EFFECT_FORGOTTEN_VOLUMES,
	EFFECT_RETAINED_VOLUMES,
	EFFECT_UNDECIDED,
	EFFECTS
};

struct effects {
	/*
	 * Maps of `resource`, `namespace`, `name` and `detail`.  They hold no secret.  NULL: none.
	 */
	struct tree *lists[EFFECTS];
	bool volumes_unknown, writers_unknown; /* objects that would tell cannot be read */
};

struct effect_type {
	const char *name;    /* in documents */
	const char *label;   /* of its line in a plan */
	const char *message; /* what happens to its objects */
};
extern const struct effect_type effect_types[EFFECTS];

/* The result is in the arena, and may outlive the objects. */
struct effects effects_find(const struct objects *all, struct arena *arena);

/* "pods/shop/a (detail), pods/shop/b and 4 more", with at most `max` names; in the arena. */
const char *effects_names(const struct tree *list, size_t max, struct arena *arena);

/* A list with `effect`, `message` and `objects` for each effect that has any; in the arena. */
struct tree *effects_document(const struct effects *effects, struct arena *arena);
