#include "wal/object_marks.h"

#include "base/crc32c.h"
#include "kube/stored_object.h"
#include "wal/key_table.h"

static uint64_t uid_hash(struct stored_field uid)
{
	return uid.bytes.len ? key_hash(0, uid.bytes) : 0;
}

struct object_marks object_marks_of(struct bolt_slice value)
{
	struct stored_field meta = stored_field_get(stored_object_open(value, ""), "metadata");
	struct object_marks marks = { 0 };
	bool has_generation = false;

	for (struct stored_field f; stored_field_next(&meta, &f);) {
		has_generation |= bolt_is(f.name, "generation");
		const bool owner = bolt_is(f.name, "ownerReferences");
		if (bolt_is(f.name, "uid"))
			marks.uid = uid_hash(f);
		if (bolt_is(f.name, "deletionTimestamp"))
			marks.deleting = true;
		if (owner && !marks.owner)
			marks.owner = uid_hash(stored_field_get(f, "uid"));
		if (owner || bolt_is(f.name, "generation") || bolt_is(f.name, "labels") ||
		    bolt_is(f.name, "annotations") || bolt_is(f.name, "finalizers"))
			marks.intent = crc32c(marks.intent + (uint32_t)f.number, f.bytes.data,
					      f.bytes.len);
	}
	marks.intent = has_generation ? marks.intent : 0;
	return marks;
}
