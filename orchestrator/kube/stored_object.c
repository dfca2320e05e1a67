/* Field numbers are those of generated.proto in k8s.io/apimachinery and k8s.io/api. */
#include "kube/stored_object.h"

#include "base/json.h"
#include "kube/kube_objects.h"

/* A field of a message.  Arrays of them end with number 0. */
struct shape {
	unsigned number;
	const char *name;
	enum { TEXT, NUMBER, FLAG, TIME, MESSAGE, TEXT_MAP } type;
	bool repeated;
	const struct shape *fields; /* of a MESSAGE */
};

#define FIELD(n, key, what, list)                                                \
	{                                                                        \
		.number = (n), .name = (key), .type = (what), .repeated = (list) \
	}
#define PART(n, key, of, list)                                                                    \
	{                                                                                         \
		.number = (n), .name = (key), .type = MESSAGE, .repeated = (list), .fields = (of) \
	}

static const struct shape type_meta[] = { FIELD(1, "apiVersion", TEXT, false),
					  FIELD(2, "kind", TEXT, false),
					  { 0 } };
static const struct shape reference[] = { FIELD(1, "kind", TEXT, false),
					  FIELD(3, "name", TEXT, false),
					  FIELD(4, "uid", TEXT, false),
					  { 0 } };
static const struct shape object_meta[] = {
	FIELD(5, "uid", TEXT, false),         FIELD(9, "deletionTimestamp", TIME, false),
	FIELD(11, "labels", TEXT_MAP, false), PART(13, "ownerReferences", reference, true),
	FIELD(14, "finalizers", TEXT, true),  { 0 }
};
static const struct shape any_object[] = { PART(1, "metadata", object_meta, false), { 0 } };

static const struct shape service_port[] = { FIELD(5, "nodePort", NUMBER, false), { 0 } };
static const struct shape service[] = {
	PART(1, "ports", service_port, true), FIELD(2, "selector", TEXT_MAP, false),
	FIELD(4, "type", TEXT, false),        FIELD(12, "healthCheckNodePort", NUMBER, false),
	FIELD(18, "clusterIPs", TEXT, true),  { 0 }
};
static const struct shape claim[] = { FIELD(3, "volumeName", TEXT, false), { 0 } };
static const struct shape volume[] = { PART(4, "claimRef", reference, false),
				       FIELD(5, "persistentVolumeReclaimPolicy", TEXT, false),
				       { 0 } };
static const struct shape cron_job[] = { FIELD(1, "schedule", TEXT, false),
					 FIELD(4, "suspend", FLAG, false),
					 { 0 } };
static const struct shape cron_job_status[] = { FIELD(4, "lastScheduleTime", TIME, false), { 0 } };
static const struct shape lease[] = { FIELD(4, "renewTime", TIME, false), { 0 } };

static const struct {
	const char *kind;
	struct shape fields[3];
} kinds[] = {
	{ "Service", { PART(2, "spec", service, false) } },
	{ "PersistentVolumeClaim", { PART(2, "spec", claim, false) } },
	{ "PersistentVolume", { PART(2, "spec", volume, false) } },
	{ "CronJob",
	  { PART(2, "spec", cron_job, false), PART(3, "status", cron_job_status, false) } },
	{ "Lease", { PART(2, "spec", lease, false) } },
};

static const char *field_text(struct arena *arena, const struct proto_field *f)
{
	return f->len ? arena_strndup(arena, (const char *)f->data, f->len) : "";
}

static void read_fields(struct arena *arena, const struct proto_field *message,
			const struct shape fields[], struct tree *out);

/* A meta.v1.Time begins with its seconds. */
static struct tree *read_time(struct arena *arena, const struct proto_field *f)
{
	struct proto p = proto_of(f->data, f->len);
	struct proto_field seconds;
	char text[21];

	if (!proto_next(&p, &seconds) || seconds.number != 1 || seconds.value > UINT32_MAX)
		return NULL;
	time_text(seconds.value, text);
	return tree_new_string(arena, text);
}

/* Adds one occurrence of a field to `parent`, which is a list or a map if the field repeats. */
static void read_field(struct arena *arena, const struct proto_field *f, const struct shape *shape,
		       struct tree *parent)
{
	struct proto_field key, text;
	struct tree *value = NULL;

	if (shape->type == TEXT_MAP && kube_field(f, 1, &key) && kube_field(f, 2, &text))
		tree_set_string(arena, parent, field_text(arena, &key), field_text(arena, &text));
	else if (shape->type == FLAG)
		tree_set_bool(arena, parent, shape->name, true);
	else if (shape->type == TEXT)
		value = tree_new_string(arena, field_text(arena, f));
	else if (shape->type == NUMBER)
		value = tree_new_number(arena, f->value);
	else if (shape->type == TIME)
		value = read_time(arena, f);
	else if (shape->type == MESSAGE)
		read_fields(arena, f, shape->fields, value = tree_map(arena));
	if (value && shape->repeated)
		tree_add(parent, value);
	else if (value)
		tree_set(arena, parent, shape->name, value);
}

static void read_fields(struct arena *arena, const struct proto_field *message,
			const struct shape fields[], struct tree *out)
{
	for (const struct shape *shape = fields; shape->number; shape++) {
		struct tree *parent = shape->repeated           ? tree_list(arena)
				      : shape->type == TEXT_MAP ? tree_map(arena)
								: out;
		struct proto_field f;
		for (struct proto p = proto_of(message->data, message->len); proto_next(&p, &f);)
			if (f.number == shape->number && (f.len || f.value))
				read_field(arena, &f, shape, parent);
		if (parent != out && parent->first)
			tree_set(arena, out, shape->name, parent);
	}
}

const struct tree *stored_object_read(struct arena *arena, const void *value, size_t len)
{
	struct err ignored = ERR_INIT;
	struct proto_field raw, type;

	if (!kube_object_message(value, len, &raw))
		return len && *(const char *)value == '{'
			       ? json_parse(arena, value, len, len, &ignored)
			       : NULL;
	const struct proto_field envelope = { .type = 2,
					      .data = (const uint8_t *)value + 4,
					      .len = len - 4 };
	struct tree *object = tree_map(arena);
	if (kube_field(&envelope, 1, &type))
		read_fields(arena, &type, type_meta, object);
	read_fields(arena, &raw, any_object, object);
	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if (text_same(tree_string(object, "kind"), kinds[i].kind))
			read_fields(arena, &raw, kinds[i].fields, object);
	return object;
}

const char *stored_object_meta(const struct tree *object, const char *name)
{
	return tree_string(tree_get(object, "metadata"), name);
}

bool stored_object_is_deleting(const struct tree *object)
{
	return stored_object_meta(object, "deletionTimestamp") != NULL;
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

/* "secrets", "widgets.example.com", "*.apps", "*." (the core group) or "*.*" */
static bool names_resource(const struct tree *entry, const char *resource, const char *group)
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

	while (entry && !names_resource(entry, resource, group))
		entry = entry->next;
	for (const struct tree *at = tree_first(entry, "providers"); at; at = at->next)
		if (at->first && provider_reads(at->first, value, len))
			return true;
	return !entry && !stored_object_is_encrypted(value, len);
}
