#include "plugin/history/history_diff.h"

#include "kube/object_api.h"
#include "kube/object_diff.h"
#include "kube/stored_object.h"

void history_diff_release(struct history_diff *diff)
{
	etcd_records_release(&diff->versions);
	arena_wipe(diff->arena);
}

/* --- etcd's own history.  It has exact revisions, and the value before each change. */

static void add_version(struct history_diff *diff, const char *key, struct etcd_record record)
{
	record.key = key;
	record.value = arena_strndup(diff->arena, record.len ? record.value : "", record.len);
	etcd_records_add(&diff->versions, record);
}

static void add_event(void *arg, const struct etcd_event *event)
{
	struct history_diff *diff = arg;

	if (event->deleted || !text_ends(event->now.key, diff->key_end))
		return;
	const char *key = arena_strdup(diff->arena, event->now.key);
	add_version(diff, key, event->before);
	add_version(diff, key, event->now);
}

int history_diff_read_versions(struct history_diff *diff, struct etcd_client *etcd,
			       const char *name, struct err *err)
{
	uint64_t oldest;

	diff->key_end = arena_printf(diff->arena, "/%s", name);
	return etcd_history(etcd, add_event, diff, &oldest, err);
}

/*
 * The version that the change has written.  Its revision may be estimated, so the bytes are
 * compared.
 */
static const struct etcd_record *find_written(const struct history_diff *diff,
					      const struct change *change)
{
	for (size_t i = 1; i < diff->versions.count; i += 2) {
		const struct etcd_record *before = &diff->versions.list[i - 1], *after = before + 1;
		const bool fits = change->old_value.len
					  ? !bolt_compare(record_value(before), change->old_value)
					  : !before->len == (change->effect == WAL_CREATED);
		if (fits && text_same(after->key, change->key) &&
		    !bolt_compare(record_value(after), change->value) &&
		    (change->estimated || after->modified == change->revision))
			return after;
	}
	return NULL;
}

/* --- decoding */

struct decoded {
	const struct tree *stored;   /* as far as we can read it ourselves */
	const struct tree *complete; /* NULL: see `why` */
	const struct tree *managed;  /* the one whose managedFields are as they were */
	const char *why;
};

/* `revision`: one at which etcd still has the value; 0: none. */
static struct decoded decode(const struct history_diff *diff, const struct change *change,
			     struct bolt_slice value, uint64_t revision)
{
	const struct tree *stored = stored_object_read(diff->arena, value.data, value.len);
	const char *kind = tree_string(stored, "kind");
	struct decoded out = { stored, .managed = stored };
	struct object_api api = { diff->api,
				  diff->arena,
				  diff->api ? api_resources_find(diff->resources, change->resource)
					    : NULL,
				  change->namespace_,
				  change->name,
				  NULL };
	struct err err = ERR_INIT;

	if (!value.len)
		out.why = "the version before is not in the WAL: name a snapshot with --from or "
			  "--snapshot";
	else if (stored &&
		 (value.data[0] == '{' || (kind && text_among(kind, " Secret ConfigMap "))))
		out.complete = stored;
	else if (!api.resource)
		out.why = "only an API server can decode all of it";
	else if (revision && (out.complete = object_api_get(&api, revision, &err)))
		out.managed = out.complete;
	else if (!stored && !revision)
		out.why = "it is encrypted at rest, and older than etcd's own history";
	else if (!stored || !(out.complete = object_api_decode(&api, value, &err)))
		out.why = arena_printf(diff->arena, "the API server does not decode it: %s",
				       err.text);
	return out;
}

void history_diff_describe(const struct history_diff *diff, const struct change *change,
			   struct tree *item)
{
	const struct etcd_record *written = find_written(diff, change);
	struct decoded before = { .stored = NULL }, after = { .stored = NULL };
	struct arena *arena = diff->arena;

	if (change->effect != WAL_DELETED)
		after = decode(diff, change, change->value, written ? written->modified : 0);
	if (change->effect == WAL_CHANGED)
		before = written ? decode(diff, change, record_value(written - 1),
					  written->modified - 1)
				 : decode(diff, change, change->old_value, 0);
	const bool complete = before.complete && after.complete;
	const struct tree *from = complete ? before.complete : before.stored;
	const struct tree *to = complete ? after.complete : after.stored;
	const bool secret = text_same(change->resource, "secrets");

	tree_set_string(arena, item, "manager", object_changed_by(before.managed, after.managed));
	tree_set(arena, item, "differences",
		 from && to ? object_diff(arena, from, to, secret) : tree_new_string(arena, NULL));
	tree_set_string(arena, item, "limit",
			change->effect != WAL_CHANGED ? NULL
			: before.why                  ? before.why
						      : after.why);
}

/* --- printing */

enum { LINES_MAX = 30, LINE_MAX_BYTES = 400 };

static void print_text(char sign, const char *text,
		       void (*print)(const char *fmt, ...) __attribute__((format(printf, 1, 2))))
{
	for (int lines = 0; text && *text; lines++) {
		const size_t len = strcspn(text, "\n");
		if (lines == LINES_MAX) {
			print("    %c ... (-o yaml shows all)", sign);
			return;
		}
		print("    %c %.*s%s", sign, len < LINE_MAX_BYTES ? (int)len : LINE_MAX_BYTES, text,
		      len > LINE_MAX_BYTES ? "..." : "");
		text += len + (text[len] == '\n');
	}
}

void differences_print(const struct tree *differences,
		       void (*print)(const char *fmt, ...) __attribute__((format(printf, 1, 2))))
{
	for (const struct tree *at = differences ? differences->first : NULL; at; at = at->next) {
		print("  %s: %s", tree_string(at, "field"), tree_string(at, "change"));
		print_text('-', tree_string(at, "from"), print);
		print_text('+', tree_string(at, "to"), print);
	}
}
