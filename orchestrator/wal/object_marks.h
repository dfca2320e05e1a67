/*
 * object_marks: the little that is needed of a stored Kubernetes object to follow a deletion, and
 * to tell a change of its status from one that somebody made.
 */
#pragma once

#include "db/bolt_map.h"

struct object_marks {
	uint64_t uid, owner; /* hashes of its uid and of its first owner's; 0: none */
	/*
	 * A hash of generation, labels, annotations, finalizers and owners; 0: it has no
	 * generation.
	 */
	uint32_t intent;
	bool deleting; /* it has a deletionTimestamp */
};

/* Reads protobuf and JSON.  All is 0 for any other value, such as an encrypted one. */
struct object_marks object_marks_of(struct bolt_slice value);
