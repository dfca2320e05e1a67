/*
 * pod_needs: the paths on a host that its static pods need for a start: what they mount, and the
 * files that their flags name.  Not their data, their logs, or what belongs to the system.
 */
#pragma once

#include "base/tree.h"

/*
 * Returns a map in the arena: each clean path, and the hostPath type that fits it ("": any).
 * pods: a list of trees of kind Pod.
 */
struct tree *pod_needs(struct arena *arena, const struct tree *pods);
