#include "wal/object_marks.h"

#include "base/crc32c.h"
#include "etcd/proto.h"
#include "wal/key_table.h"
#include "wal/request.h"

/* Of ObjectMeta and OwnerReference, in apimachinery's meta/v1/generated.proto. */
enum { UID = 5, GENERATION = 7, DELETION = 9, LABELS = 11, ANNOTATIONS, OWNERS, OWNER_UID = 4 };

struct bolt_slice object_unwrap(struct bolt_slice value)
{
	struct bolt_slice raw = { NULL, 0 };

	if (value.len > 4 && !memcmp(value.data, "k8s", 4))
		wal_field_next(&(struct bolt_slice){ value.data + 4, value.len - 4 }, 2, &raw);
	return raw;
}

static uint64_t uid_hash(struct bolt_slice uid)
{
	return uid.len ? key_hash(0, uid) : 0;
}

static struct object_marks marks_of_protobuf(struct bolt_slice object)
{
	struct object_marks marks = { 0 };
	struct bolt_slice meta = { NULL, 0 }, uid;
	struct proto_field f;
	uint64_t generation = 0;

	wal_field_next(&object, 1, &meta);
	for (struct proto p = proto_of(meta.data, meta.len); proto_next(&p, &f);) {
		struct bolt_slice field = { f.data, f.len };
		if (f.number == UID)
			marks.uid = uid_hash(field);
		else if (f.number == GENERATION)
			generation = f.value;
		else if (f.number == DELETION)
			marks.deleting = f.len;
		else if (f.number == LABELS || f.number == ANNOTATIONS)
			marks.intent = crc32c(marks.intent, f.data, f.len);
		else if (f.number == OWNERS && !marks.owner &&
			 wal_field_next(&field, OWNER_UID, &uid))
			marks.owner = uid_hash(uid);
	}
	marks.intent = generation ? crc32c(marks.intent, &generation, sizeof(generation)) : 0;
	return marks;
}

/* Where the JSON value at `i` ends: at the comma, colon or bracket that follows it. */
static size_t value_end(struct bolt_slice json, size_t i)
{
	for (size_t depth = 0; i < json.len; i++) {
		const uint8_t c = json.data[i];
		if (c == '"') {
			for (i++; i < json.len && json.data[i] != '"'; i++)
				i += json.data[i] == '\\';
		} else if (c == '{' || c == '[') {
			depth++;
		} else if (c == '}' || c == ']' ? !depth-- : !depth && (c == ',' || c == ':')) {
			return i;
		}
	}
	return json.len;
}

/*
 * Takes the next member of a JSON object, which *rest begins with after one byte.  The API server
 * writes no white space.  A real parser would take most of the time that a WAL is read in.
 */
static bool next_member(struct bolt_slice *rest, struct bolt_slice *name, struct bolt_slice *value)
{
	const size_t colon = value_end(*rest, 1);

	if (colon < 3 || colon >= rest->len || rest->data[colon] != ':')
		return false;
	const size_t end = value_end(*rest, colon + 1);
	*name = (struct bolt_slice){ rest->data + 2, colon - 3 };
	*value = (struct bolt_slice){ rest->data + colon + 1, end - colon - 1 };
	*rest = (struct bolt_slice){ rest->data + end, rest->len - end };
	return true;
}

static struct bolt_slice member(struct bolt_slice object, const char *wanted)
{
	struct bolt_slice name, value;

	while (next_member(&object, &name, &value))
		if (bolt_is(name, wanted))
			return value;
	return (struct bolt_slice){ NULL, 0 };
}

/* Without its first and last byte: the quotes of a string, the brackets of a list. */
static struct bolt_slice inside(struct bolt_slice value)
{
	return value.len > 2 ? (struct bolt_slice){ value.data + 1, value.len - 2 }
			     : (struct bolt_slice){ NULL, 0 };
}

static struct object_marks marks_of_json(struct bolt_slice object)
{
	struct bolt_slice meta = member(object, "metadata"), name, value;
	struct object_marks marks = { 0 };
	bool has_generation = false;

	while (next_member(&meta, &name, &value)) {
		has_generation |= bolt_is(name, "generation");
		if (bolt_is(name, "uid"))
			marks.uid = uid_hash(inside(value));
		else if (bolt_is(name, "deletionTimestamp"))
			marks.deleting = !bolt_is(value, "null");
		else if (bolt_is(name, "ownerReferences"))
			marks.owner = uid_hash(inside(member(inside(value), "uid")));
		else if (bolt_is(name, "generation") || bolt_is(name, "labels") ||
			 bolt_is(name, "annotations"))
			marks.intent = crc32c(marks.intent, value.data, value.len);
	}
	marks.intent = has_generation ? marks.intent : 0;
	return marks;
}

struct object_marks object_marks_of(struct bolt_slice value)
{
	return value.len && value.data[0] == '{' ? marks_of_json(value)
						 : marks_of_protobuf(object_unwrap(value));
}
