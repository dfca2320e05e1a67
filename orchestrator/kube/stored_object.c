#include "kube/stored_object.h"

#include "base/base64.h"
#include "base/json.h"
#include "base/yaml.h"
#include "etcd/proto.h"

#include <ctype.h>
#include <stdio.h>

#define SECONDS_MAX 253402300799 /* the end of the year 9999 */

/*
 * --- the table.  Field numbers are those of generated.proto in k8s.io/apimachinery and k8s.io/api.
 */

struct stored_shape {
	unsigned number;
	const char *name;
	enum { TEXT, NUMBER, FLAG, TIME, MESSAGE, TEXT_MAP, BYTES_MAP } type;
	bool repeated;
	const struct stored_shape *fields; /* of a MESSAGE; they end with number 0 */
};

/* clang-format off */
#define FIELDS(...) ((const struct stored_shape[]){ __VA_ARGS__, { 0 } })
#define ONE(number, name, type) { number, name, type, false, NULL }
#define MANY(number, name, type) { number, name, type, true, NULL }
#define PART(number, name, ...) { number, name, MESSAGE, false, FIELDS(__VA_ARGS__) }
#define PARTS(number, name, ...) { number, name, MESSAGE, true, FIELDS(__VA_ARGS__) }
#define KIND(name, ...) PART(0, name, { 1, "metadata", MESSAGE, false, object_meta }, __VA_ARGS__)

static const struct stored_shape object_meta[] = {
	ONE(1, "name", TEXT), ONE(3, "namespace", TEXT), ONE(5, "uid", TEXT),
	ONE(7, "generation", NUMBER), ONE(8, "creationTimestamp", TIME),
	ONE(9, "deletionTimestamp", TIME), ONE(10, "deletionGracePeriodSeconds", NUMBER),
	ONE(11, "labels", TEXT_MAP), ONE(12, "annotations", TEXT_MAP), MANY(14, "finalizers", TEXT),
	PARTS(13, "ownerReferences", ONE(1, "kind", TEXT), ONE(3, "name", TEXT),
	      ONE(4, "uid", TEXT)),
	PARTS(17, "managedFields", ONE(1, "manager", TEXT), ONE(2, "operation", TEXT),
	      ONE(4, "time", TIME), ONE(8, "subresource", TEXT)),
	{ 0 }
};

#define SELECTOR(number, name) PART(number, name, ONE(1, "matchLabels", TEXT_MAP), \
	PARTS(2, "matchExpressions", ONE(1, "key", TEXT), ONE(2, "operator", TEXT), \
	      MANY(3, "values", TEXT)))
#define WEBHOOKS(objects) \
	PARTS(2, "webhooks", ONE(1, "name", TEXT), ONE(4, "failurePolicy", TEXT), \
	PART(2, "clientConfig", \
	     PART(1, "service", ONE(1, "namespace", TEXT), ONE(2, "name", TEXT))), \
	PARTS(3, "rules", MANY(1, "operations", TEXT), \
	      PART(2, "rule", MANY(1, "apiGroups", TEXT), MANY(3, "resources", TEXT))), \
	SELECTOR(5, "namespaceSelector"), SELECTOR(objects, "objectSelector"))
#define TEMPLATE(number) PART(number, "template", { 0 })
#define REPLICATED(updated, ready) PART(2, "spec", ONE(1, "replicas", NUMBER), TEMPLATE(3)), \
	PART(3, "status", ONE(1, "observedGeneration", NUMBER), ONE(2, "replicas", NUMBER), \
	     ONE(updated, "updatedReplicas", NUMBER), ONE(ready, "readyReplicas", NUMBER))

/* The last one is for all other kinds. */
static const struct stored_shape kinds[] = {
	KIND("ConfigMap", ONE(2, "data", TEXT_MAP), ONE(3, "binaryData", BYTES_MAP),
	     ONE(4, "immutable", FLAG)),
	KIND("CronJob", PART(2, "spec", ONE(1, "schedule", TEXT), ONE(4, "suspend", FLAG)),
	     PART(3, "status", ONE(4, "lastScheduleTime", TIME))),
	KIND("DaemonSet", PART(2, "spec", TEMPLATE(2)),
	     PART(3, "status", ONE(3, "desiredNumberScheduled", NUMBER),
		  ONE(4, "numberReady", NUMBER), ONE(5, "observedGeneration", NUMBER),
		  ONE(6, "updatedNumberScheduled", NUMBER))),
	KIND("Deployment", REPLICATED(3, 7)),
	KIND("Endpoints", PARTS(2, "subsets", PARTS(1, "addresses", ONE(1, "ip", TEXT)))),
	KIND("Job", PART(2, "spec", ONE(7, "backoffLimit", NUMBER), ONE(10, "suspend", FLAG)),
	     PART(3, "status",
		  PARTS(1, "conditions", ONE(1, "type", TEXT), ONE(2, "status", TEXT)))),
	KIND("Lease", PART(2, "spec", ONE(1, "holderIdentity", TEXT), ONE(4, "renewTime", TIME))),
	KIND("MutatingWebhookConfiguration", WEBHOOKS(11)),
	KIND("Node", PART(2, "spec", MANY(7, "podCIDRs", TEXT),
			  PARTS(5, "taints", ONE(1, "key", TEXT), ONE(2, "value", TEXT),
				ONE(3, "effect", TEXT)))),
	KIND("PersistentVolume", PART(3, "status", ONE(1, "phase", TEXT)),
	     PART(2, "spec", ONE(5, "persistentVolumeReclaimPolicy", TEXT),
		  PART(2, "persistentVolumeSource", PART(22, "csi", ONE(2, "volumeHandle", TEXT))),
		  PART(4, "claimRef", ONE(2, "namespace", TEXT), ONE(3, "name", TEXT),
		       ONE(4, "uid", TEXT)))),
	KIND("PersistentVolumeClaim",
	     PART(2, "spec", MANY(1, "accessModes", TEXT), ONE(3, "volumeName", TEXT))),
	KIND("Pod", PART(3, "status", ONE(1, "phase", TEXT)),
	     PART(2, "spec", ONE(10, "nodeName", TEXT),
		  PARTS(1, "volumes", PART(2, "volumeSource", PART(10, "persistentVolumeClaim",
			ONE(1, "claimName", TEXT), ONE(2, "readOnly", FLAG)))))),
	KIND("Secret", ONE(2, "data", BYTES_MAP), ONE(3, "type", TEXT), ONE(5, "immutable", FLAG)),
	KIND("Service", PART(2, "spec", PARTS(1, "ports", ONE(5, "nodePort", NUMBER)),
			     ONE(2, "selector", TEXT_MAP), ONE(4, "type", TEXT),
			     ONE(12, "healthCheckNodePort", NUMBER), MANY(18, "clusterIPs", TEXT))),
	KIND("StatefulSet", REPLICATED(5, 3)),
	KIND("ValidatingWebhookConfiguration", WEBHOOKS(10)),
	KIND("", { 0 }),
};
/* clang-format on */

/* --- field by field */

static struct bolt_slice bytes_in(struct bolt_slice message, unsigned number)
{
	const struct proto_field f = proto_get(message.data, message.len, number);

	return (struct bolt_slice){ f.data, f.len };
}

/* After "k8s\0" comes a runtime.Unknown: {1: {1 apiVersion, 2 kind}, 2: the object}. */
static struct bolt_slice envelope_part(struct bolt_slice value, unsigned number)
{
	return value.len > 4 && !memcmp(value.data, "k8s", 4)
		       ? bytes_in((struct bolt_slice){ value.data + 4, value.len - 4 }, number)
		       : (struct bolt_slice){ NULL, 0 };
}

struct stored_field stored_object_open(struct bolt_slice value, const char *kind)
{
	if (value.len && value.data[0] == '{')
		return (struct stored_field){ .bytes = value };
	const struct bolt_slice name =
		kind ? bolt_text(kind) : bytes_in(envelope_part(value, 1), 2);
	const struct stored_shape *shape = kinds;
	while (*shape->name && !bolt_is(name, shape->name))
		shape++;
	return (struct stored_field){ .bytes = envelope_part(value, 2), .shape = shape };
}

static bool next_protobuf(struct stored_field *in, struct stored_field *out)
{
	struct proto p = proto_of(in->bytes.data, in->bytes.len);
	struct proto_field f;

	while (in->shape->fields && proto_next(&p, &f))
		for (const struct stored_shape *shape = in->shape->fields; shape->number; shape++)
			if (shape->number == f.number && (f.len || f.value)) {
				in->bytes = (struct bolt_slice){ p.at, (size_t)(p.end - p.at) };
				*out = (struct stored_field){ bolt_text(shape->name),
							      { f.data, f.len },
							      f.value,
							      .shape = shape };
				return true;
			}
	return false;
}

/*
 * Takes the JSON that follows the first byte of *rest, up to the next comma, colon or closing
 * bracket of that level.  A string loses its quotes.
 */
static struct bolt_slice take_json(struct bolt_slice *rest)
{
	const uint8_t *json = rest->data;
	size_t i = 1;

	for (size_t depth = 0; i < rest->len; i++) {
		const uint8_t c = json[i];
		if (c == '"')
			for (i++; i < rest->len && json[i] != '"'; i++)
				i += json[i] == '\\';
		else if (c == '{' || c == '[')
			depth++;
		else if (c == '}' || c == ']' ? !depth-- : !depth && (c == ',' || c == ':'))
			break;
	}
	if (i >= rest->len)
		return *rest = (struct bolt_slice){ NULL, 0 };
	*rest = (struct bolt_slice){ json + i, rest->len - i };
	return json[1] == '"' ? (struct bolt_slice){ json + 2, i - 3 }
			      : (struct bolt_slice){ json + 1, i - 1 };
}

/* The API server writes no white space.  A real parser would take most of the time of `history`. */
static bool next_json(struct stored_field *in, struct stored_field *out)
{
	struct bolt_slice *rest = &in->bytes;

	do {
		*out = (struct stored_field){ .name = in->list.len ? in->list : take_json(rest) };
		if (rest->len < 2 || (!in->list.len && rest->data[0] != ':'))
			return false;
		if (!in->list.len && rest->data[1] == '[') {
			in->list = out->name;
			*rest = (struct bolt_slice){ rest->data + 1, rest->len - 1 };
		}
		out->bytes = take_json(rest);
		if (rest->len && rest->data[0] == ']') {
			in->list.len = 0;
			*rest = (struct bolt_slice){ rest->data + 1, rest->len - 1 };
		}
	} while (!out->bytes.len || bolt_is(out->bytes, "null"));
	return true;
}

bool stored_field_next(struct stored_field *in, struct stored_field *out)
{
	return in->shape ? next_protobuf(in, out) : next_json(in, out);
}

struct stored_field stored_field_get(struct stored_field in, const char *name)
{
	for (struct stored_field f; stored_field_next(&in, &f);)
		if (bolt_is(f.name, name))
			return f;
	return (struct stored_field){ .shape = NULL };
}

/* Takes the first name off a path. */
static struct bolt_slice take_name(const char **path)
{
	const struct bolt_slice name = { (const uint8_t *)*path, strcspn(*path, ".") };

	*path += name.len + ((*path)[name.len] == '.');
	return name;
}

struct stored_field stored_field_at(struct bolt_slice value, const char *path)
{
	struct stored_field at = stored_object_open(value, NULL);

	while (*path) {
		const struct bolt_slice name = take_name(&path);
		struct stored_field in = at;
		do {
			if (!stored_field_next(&in, &at))
				return (struct stored_field){ .shape = NULL };
		} while (bolt_compare(at.name, name));
	}
	return at;
}

uint64_t stored_field_number(struct stored_field field)
{
	uint64_t number = field.number + bolt_is(field.bytes, "true");

	for (size_t i = 0; i < field.bytes.len && isdigit(field.bytes.data[i]); i++)
		number = 10 * number + (uint64_t)(field.bytes.data[i] - '0');
	return number;
}

/* Copies a message with a change at `path` inside its field `number`, which has that shape. */
static void copy_with(struct bolt_slice message, unsigned number, const struct stored_shape *shape,
		      const char *path, struct bolt_slice bytes, struct buf *out)
{
	scoped(buf) struct buf inner = BUF_SECRET(out->max);
	struct proto p = proto_of(message.data, message.len);
	struct proto_field f;

	if (*path) {
		const struct bolt_slice name = take_name(&path);
		for (shape = shape->fields; !bolt_is(name, shape->name);)
			shape++;
		copy_with(bytes_in(message, number), shape->number, shape, path, bytes, &inner);
		bytes = (struct bolt_slice){ (const uint8_t *)buf_str(&inner), inner.len };
	}
	for (const uint8_t *from = p.at; proto_next(&p, &f); from = p.at)
		if (f.number != number)
			buf_add(out, from, (size_t)(p.at - from));
		else if (bytes.data)
			proto_add_bytes(out, number, bytes.data, bytes.len);
}

/* Whether the table has that path.  An empty message counts, which stored_field_at() skips. */
static bool has_path(const struct stored_shape *shape, const char *path)
{
	const struct bolt_slice name = take_name(&path);

	for (shape = shape->fields; shape && shape->number; shape++)
		if (bolt_is(name, shape->name))
			return !*path || has_path(shape, path);
	return false;
}

struct bolt_slice stored_object_with(struct arena *arena, struct bolt_slice value, const char *path,
				     struct bolt_slice bytes)
{
	scoped(buf) struct buf out = BUF_SECRET(2 * (value.len + bytes.len) + 64);
	const struct stored_shape *shape = stored_object_open(value, NULL).shape;
	struct bolt_slice old = stored_field_at(value, path).bytes;

	if (shape ? !has_path(shape, path) || !envelope_part(value, 2).len : !old.len)
		return value;
	if (shape) {
		buf_add(&out, "k8s", 4);
		copy_with((struct bolt_slice){ value.data + 4, value.len - 4 }, 2, shape, path,
			  bytes, &out);
	} else {
		if (!bytes.data && old.data[-1] == '[') /* the whole list */
			old = take_json(&(struct bolt_slice){
				old.data - 2, (size_t)(value.data + value.len - old.data) + 2 });
		if (!old.len)
			return value;
		const size_t before = (size_t)(old.data - value.data);
		bytes = bytes.data ? bytes : bolt_text("null");
		buf_add(&out, value.data, before);
		buf_add(&out, bytes.data, bytes.len);
		buf_add(&out, old.data + old.len, value.len - before - old.len);
	}
	return (struct bolt_slice){ memcpy(arena_alloc(arena, out.len), out.data, out.len),
				    out.len };
}

/* {1 seconds, 2 nanoseconds}; in JSON "2026-12-24T18:00:00Z", or with ".123456" before the Z. */
uint64_t stored_field_time_ms(struct stored_field time)
{
	const struct bolt_slice b = time.bytes;
	uint64_t seconds = 0, ms = 0;
	char text[21];

	if (time.shape) {
		seconds = proto_get(b.data, b.len, 1).value;
		ms = proto_get(b.data, b.len, 2).value / 1000000 % 1000;
	} else if (b.len >= 20 && b.data[b.len - 1] == 'Z') {
		snprintf(text, sizeof(text), "%.19sZ", (const char *)b.data);
		parse_time(text, &seconds);
		for (size_t i = 20; b.len > 23 && i < 23 && isdigit(b.data[i]); i++)
			ms = 10 * ms + (uint64_t)(b.data[i] - '0');
	}
	return seconds && seconds <= SECONDS_MAX ? seconds * 1000 + ms : 0;
}

/* --- as a tree */

/* The list or map under that key, which is added if it is not there yet. */
static struct tree *container(struct arena *arena, struct tree *map,
			      const struct stored_shape *shape)
{
	for (struct tree *at = map->first; at; at = at->next)
		if (strcmp(at->key, shape->name) == 0)
			return at;
	tree_set(arena, map, shape->name, shape->repeated ? tree_list(arena) : tree_map(arena));
	return map->last;
}

/* An entry of a map is {1 key, 2 value}.  In JSON, bytes are written as base64. */
static void add_entry(struct arena *arena, struct tree *map, struct stored_field entry)
{
	const struct bolt_slice value = bytes_in(entry.bytes, 2);
	const bool binary = entry.shape->type == BYTES_MAP;
	scoped(buf) struct buf base64 = BUF_SECRET(2 * value.len + 4);

	if (binary)
		base64_encode(value.data, value.len, true, &base64);
	tree_set_string(arena, map, bolt_strdup(arena, bytes_in(entry.bytes, 1)),
			binary ? buf_str(&base64) : bolt_strdup(arena, value));
}

static struct tree *read_message(struct arena *arena, struct stored_field message)
{
	struct tree *map = tree_map(arena);

	for (struct stored_field f; next_protobuf(&message, &f);) {
		const struct stored_shape *shape = f.shape;
		if (shape->type == TEXT_MAP || shape->type == BYTES_MAP) {
			add_entry(arena, container(arena, map, shape), f);
		} else if (shape->type == FLAG) {
			tree_set_bool(arena, map, shape->name, true);
		} else if (shape->type == NUMBER) {
			tree_set_number(arena, map, shape->name, f.number);
		} else if (shape->type == TIME) {
			tree_set_time(arena, map, shape->name, stored_field_time_ms(f) / 1000);
		} else {
			struct tree *value =
				shape->type == MESSAGE
					? read_message(arena, f)
					: tree_new_string(arena, bolt_strdup(arena, f.bytes));
			if (shape->repeated)
				tree_add(container(arena, map, shape), value);
			else
				tree_set(arena, map, shape->name, value);
		}
	}
	return map;
}

const struct tree *stored_object_read(struct arena *arena, const void *value, size_t len)
{
	const struct bolt_slice stored = { value, len }, type = envelope_part(stored, 1);
	const struct stored_field opened = stored_object_open(stored, NULL);

	if (!opened.bytes.len)
		return NULL;
	if (!opened.shape)
		return json_parse(arena, value, len, len, NO_ERR);
	struct tree *object = read_message(arena, opened);
	tree_set_string(arena, object, "apiVersion", bolt_strdup(arena, bytes_in(type, 1)));
	tree_set_string(arena, object, "kind", bolt_strdup(arena, bytes_in(type, 2)));
	return object;
}

const struct tree *stored_object_find(const struct etcd_db *db, struct arena *arena,
				      const char *below)
{
	struct bolt_slice value;
	struct etcd_kv kv;

	return etcd_keys_find(db->keys, bolt_text(arena_printf(arena, "%s%s", db->prefix, below)),
			      &kv) &&
			       etcd_kv_value(&kv, &value)
		       ? stored_object_read(arena, value.data, value.len)
		       : NULL;
}

const char *stored_object_meta(const struct tree *object, const char *name)
{
	return tree_string(tree_get(object, "metadata"), name);
}

const char *stored_object_uid(const struct tree *object)
{
	const char *uid = stored_object_meta(object, "uid");
	size_t len = 0;

	while (uid && (isalnum((unsigned char)uid[len]) || uid[len] == '-'))
		len++;
	return len && len < KUBE_UID_SIZE && !uid[len] ? uid : NULL;
}

bool stored_object_is_deleting(const struct tree *object)
{
	return stored_object_meta(object, "deletionTimestamp") != NULL;
}

const char *stored_config(const struct tree *object, const char *key)
{
	return tree_string(tree_get(object, "data"), key);
}

const struct tree *stored_config_yaml(struct arena *arena, const struct tree *object,
				      const char *key)
{
	const char *text = stored_config(object, key);

	return text ? yaml_parse(arena, text, strlen(text), KUBE_STORED_MAX, NO_ERR) : NULL;
}

/* A message that comes twice is merged, and of two texts the second counts. */
void stored_object_as_update(struct bolt_slice value, const struct tree *now, struct buf *out)
{
	scoped(buf) struct buf object = BUF_SECRET(out->max), meta = BUF_INIT(1024);
	const struct bolt_slice type = envelope_part(value, 1), old = envelope_part(value, 2);
	const char *uid = stored_object_uid(now),
		   *version = stored_object_meta(now, "resourceVersion");

	proto_add_bytes(&meta, 5, uid ? uid : "", uid ? strlen(uid) : 0);
	proto_add_bytes(&meta, 6, version ? version : "", version ? strlen(version) : 0);
	buf_add(&object, old.data, old.len);
	proto_add_bytes(&object, 1, meta.data, meta.len);
	buf_add(out, "k8s", 4);
	proto_add_bytes(out, 1, type.data, type.len);
	proto_add_bytes(out, 2, object.data, object.len);
}

/* --- encryption at rest: k8s.io/apiserver, pkg/server/options/encryptionconfig */

static bool begins_with(const void *value, size_t len, const char *start)
{
	return len >= strlen(start) && memcmp(value, start, strlen(start)) == 0;
}

bool stored_object_is_encrypted(const void *value, size_t len)
{
	return begins_with(value, len, "k8s:enc:");
}

size_t stored_object_key_name(struct bolt_slice value)
{
	enum { NAME_MAX_BYTES = 128, COLONS = 5 };
	size_t colons = 0;

	if (!stored_object_is_encrypted(value.data, value.len))
		return 0;
	for (size_t i = 0; i < value.len && i < NAME_MAX_BYTES; i++) {
		if (value.data[i] < ' ' || value.data[i] > '~')
			return 0;
		if (value.data[i] == ':' && ++colons == COLONS)
			return i;
	}
	return 0;
}

static bool has_key(const char *provider, const char *version, const char *name, const void *value,
		    size_t len)
{
	scoped(mem) char *start = mem_printf("k8s:enc:%s:%s:%s:", provider,
					     version ? version : "v1", name ? name : "");

	return begins_with(value, len, start);
}

static bool provider_reads(const struct tree *provider, const void *value, size_t len)
{
	if (text_same(provider->key, "identity"))
		return !stored_object_is_encrypted(value, len);
	if (text_same(provider->key, "kms"))
		return has_key("kms", tree_string(provider, "apiVersion"),
			       tree_string(provider, "name"), value, len);
	for (const struct tree *key = tree_first(provider, "keys"); key && provider->key;
	     key = key->next)
		if (has_key(provider->key, NULL, tree_string(key, "name"), value, len))
			return true;
	return false;
}

bool stored_object_has_key(const struct tree *config, const char *name)
{
	scoped(mem) char *start = mem_printf("%s:", name);

	for (const struct tree *entry = tree_first(config, "resources"); entry; entry = entry->next)
		for (const struct tree *at = tree_first(entry, "providers"); at; at = at->next)
			if (at->first && provider_reads(at->first, start, strlen(start)))
				return true;
	return false;
}

/* "secrets", "widgets.example.com", "*.apps", "*." (the core group) or "*.*" */
static bool entry_covers(const struct tree *entry, const char *resource, const char *group)
{
	scoped(mem) char *names =
		mem_printf(" %s%s%s *.%s *.* ", resource, *group ? "." : "", group, group);

	for (const struct tree *at = tree_first(entry, "resources"); at; at = at->next)
		if (tree_text(at) && text_among(tree_text(at), names))
			return true;
	return false;
}

bool stored_object_has_provider(const struct tree *config, const char *resource, const char *group,
				const void *value, size_t len)
{
	const struct tree *entry = tree_first(config, "resources");

	while (entry && !entry_covers(entry, resource, group))
		entry = entry->next;
	for (const struct tree *at = tree_first(entry, "providers"); at; at = at->next)
		if (at->first && provider_reads(at->first, value, len))
			return true;
	return !entry && !stored_object_is_encrypted(value, len);
}
