/*
 * object_diff: how two versions of a Kubernetes object differ in what people and their tools set,
 * and who made the change.  Objects are trees in their JSON form; results are in the arena, and
 * share parts with the arguments.
 */
#pragma once

#include "base/tree.h"

/*
 * The object without what the API server and controllers keep: its status, kind and apiVersion, and
 * all metadata but labels, annotations, finalizers and ownerReferences.
 */
struct tree *object_content(struct arena *arena, const struct tree *object);

/*
 * The differences in content, as a list of maps: {field: "spec.replicas", change: "added",
 * "removed" or "changed", from, to}.  `from` and `to` are texts; of several lines they have only
 * those that differ.  If the object is a `secret`, its data and annotations have neither.
 */
struct tree *object_diff(struct arena *arena, const struct tree *from, const struct tree *to,
			 bool secret);

bool object_same_content(struct arena *arena, const struct tree *a, const struct tree *b);

/*
 * The field manager that turned `from` (NULL: nothing) into `to`: "kubectl-edit".  NULL:
 * managedFields does not tell, as when fields were only removed.
 */
const char *object_changed_by(const struct tree *from, const struct tree *to);
