#include "kube/stored_object.h"
#include "plugin/cli/open_at.h"
#include "plugin/cli/output.h"
#include "plugin/drill/drill.h"
#include "store/verify.h"

/* Whether the word can be part of a URL without escaping. */
static bool is_url_safe(struct bolt_slice word)
{
	for (size_t i = 0; i < word.len; i++)
		if (!memchr("abcdefghijklmnopqrstuvwxyz0123456789.-", word.data[i], 38))
			return false;
	return word.len != 0;
}

/* Remembers the first Secret for each encryption key. */
static int note_secret(void *arg, const struct etcd_kv *kv, struct err *err)
{
	struct drill *d = arg;
	struct drill_snapshot *s = &d->snapshot;
	struct object_name name;
	struct bolt_slice value;

	(void)err;
	object_name_of(s->side_effects.prefix, kv->key, &name);
	if (s->secret_count == DRILL_SECRETS_MAX || !bolt_is(name.resource, "secrets") ||
	    name.group.len || !is_url_safe(name.namespace_) || !is_url_safe(name.name) ||
	    !etcd_kv_value(kv, &value))
		return 0;
	size_t len = stored_object_key_name(value);
	for (size_t i = 0; i < s->secret_count; i++)
		if (strlen(s->secrets[i].key) == len &&
		    memcmp(s->secrets[i].key, value.data, len) == 0)
			return 0;
	s->secrets[s->secret_count++] = (struct drill_secret){
		.namespace_ = bolt_strdup(d->plan.arena, name.namespace_),
		.name = bolt_strdup(d->plan.arena, name.name),
		.key = bolt_strdup(d->plan.arena, (struct bolt_slice){ value.data, len }),
	};
	return 0;
}

static int read_database(void *arg, struct etcd_db *db, struct err *err)
{
	struct drill *d = arg;

	if (etcd_db_hashkv(db, 0, &d->snapshot.hash, err) ||
	    side_effects_read(db->map, d->plan.arena, &d->snapshot.side_effects, err))
		return -1;
	if (d->settings->local || d->settings->api == CHOICE_FALSE)
		return 0;
	if (object_counts_read(db, 0, &d->snapshot.objects, err))
		return -1;
	return etcd_keys_each(db->keys, note_secret, d, err);
}

static void name_snapshot(struct drill *d)
{
	const struct snapshot *snapshot = &d->plan.snapshot;
	/* the report of a point in time is kept beside its base, which the replay has restored */
	const char *sha256 = snapshot->has_metadata && !snapshot->recovery
				     ? snapshot->metadata.sha256
				     : snapshot_origin(snapshot);

	if (snapshot->shown)
		d->report.snapshot = arena_strdup(d->plan.arena, snapshot->shown);
	d->report.sha256 = *sha256 ? sha256 : NULL;
	d->report.taken_at = snapshot->has_metadata ? snapshot->metadata.taken_at : 0;
}

/* No drill has started, but a damaged snapshot still gets a report, with verify's findings. */
static int report_damage(struct drill *d, const struct verification *v, const struct err *err)
{
	struct arena *arena = d->plan.arena;
	const enum output output = d->settings->print->output;
	struct err output_err = ERR_INIT; /* err must keep the damage, for the exit status */

	if (err->code != ERR_CORRUPT)
		return -1;
	name_snapshot(d);
	drill_results_host(&d->plan, d->settings->local ? "local" : "nodes", &d->report);
	d->report.at = now_unix();
	d->report.error = err->text;
	if (output_is_document(output)) {
		struct tree *tree = drill_report_tree(arena, &d->report);
		tree_set(arena, tree, "verification", verify_document(arena, v));
		print_tree(tree, output, &output_err);
	}
	/* without a metadata file it may be no snapshot at all */
	if (d->plan.snapshot.has_metadata && drill_output_keep(d, &output_err))
		print_warning("%s", output_err.text);
	return -1;
}

int drill_snapshot_read(struct drill *d, struct err *err)
{
	const struct progress progress = { .quiet = d->settings->print->quiet };
	struct snapshot *snapshot = &d->plan.snapshot;
	struct verification v = { .arena = d->plan.arena };
	uint64_t began = now_ms();

	progress_line(&progress, "reading %s", d->report.snapshot);
	int failed = snapshot_open_at(d->settings->plan->pitr, d->report.snapshot,
				      d->settings->local ? NULL : &d->discovery, snapshot, err);
	v.shown = snapshot->shown ? snapshot->shown : d->report.snapshot;
	if (failed)
		verify_add(&v, false, "stored object", "%s", err->text);
	if (failed || verify_snapshot(&v, snapshot, read_database, d, err))
		return report_damage(d, &v, err);
	name_snapshot(d);
	d->report.revision = d->snapshot.hash.revision;
	d->report.steps[d->report.step_count++] = (struct drill_step){ "read", now_ms() - began };
	return 0;
}

void drill_snapshot_expect(const struct drill *d, struct play_ctx *ctx, struct play_drill *out)
{
	const struct drill_snapshot *s = &d->snapshot;

	out->hash = s->hash.hash;
	out->objects = &s->objects;
	memcpy(out->secrets, s->secrets, sizeof(out->secrets));
	out->secret_count = s->secret_count;
	ctx->snapshot_alarms = s->side_effects.alarms;
	ctx->snapshot_has_auth = s->side_effects.auth;
	ctx->snapshot_in_use = s->side_effects.in_use;
}
