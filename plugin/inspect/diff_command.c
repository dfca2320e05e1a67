/* diff: how two snapshots differ, or a snapshot and the cluster as it is now. */
#include "cluster/cluster_uid.h"
#include "cluster/live_snapshot.h"
#include "cluster/member_state.h"
#include "cluster/pick_member.h"
#include "db/db_diff.h"
#include "plugin/cli/open_at.h"
#include "plugin/cli/options.h"
#include "store/clusters.h"

static int open_live(const struct options *opts, struct discovery *cluster, struct snapshot *out,
		     struct err *err)
{
	struct member_snapshot stream = {
		.deadline = deadline_in(opts->timeout_ms ? opts->timeout_ms : 24 * 3600 * 1000)
	};
	size_t member;

	if (discover_once(&opts->discover, NULL, cluster, err))
		return -1;
	discover_log_warnings(cluster);
	if (opts->discover.member || (cluster_is_emptied(cluster) && !cluster_find_stray(cluster)))
		cluster_accept_emptied(cluster); /* the difference then shows what is gone */
	if (pick_member(cluster, opts->discover.member, false, &member, err))
		return -1;
	return live_snapshot_of(cluster, member, &stream, opts->print.quiet, out, err);
}

/* Neither a name nor a point in time: the live cluster.  `cluster` is NULL without --live. */
static int open_side(const struct options *opts, const char *name, const char *at,
		     struct discovery *cluster, struct live_database *side, struct err *err)
{
	struct pitr_settings settings = opts->pitr;
	const struct progress progress = { .quiet = opts->print.quiet };
	struct snapshot *snapshot = &side->snapshot;

	settings.at = at;
	if (name)
		progress_line(&progress, "reading %s", name);
	if (cluster && !name && !at ? open_live(opts, cluster, snapshot, err)
				    : snapshot_open_at(&settings, name, cluster, snapshot, err))
		return -1;
	progress_line(&progress, "reading the objects of %s",
		      name ? name
		      : at ? snapshot->shown
			   : "the live cluster");
	if (bolt_map_hold(snapshot->file.fd, snapshot->file.db_size, &side->map, err) ||
	    etcd_db_read(&side->map, &side->db, &side->info, err)) {
		err_in(err, "%s", snapshot->shown);
		return name ? snapshot_hint_damaged(err) : -1;
	}
	return 0;
}

enum { NAME_SIZE = OBJECT_RESOURCE_TEXT + OBJECT_WORD_SHOWN + OBJECT_KEY_SHOWN + 4 };

static const char *const changes[] = { "added", "removed", "changed" };

static bool any_change(const uint64_t count[DIFF_CHANGES])
{
	return count[DIFF_ADDED] || count[DIFF_REMOVED] || count[DIFF_CHANGED];
}

static struct tree *set_counts(struct arena *arena, struct tree *map,
			       const uint64_t count[DIFF_CHANGES])
{
	for (size_t i = 0; i < DIFF_CHANGES; i++)
		tree_set_number(arena, map, changes[i], count[i]);
	return map;
}

static struct tree *side_tree(struct arena *arena, const struct live_database *side)
{
	const struct snapshot *s = &side->snapshot;
	struct tree *map = tree_map(arena);

	tree_set_string(arena, map, "name", s->shown);
	tree_set_string(arena, map, "sha256", s->file.sha256);
	tree_set_number(arena, map, "revision", side->info.revision);
	tree_set_time(arena, map, "takenAt", s->metadata.taken_at);
	tree_set_string(arena, map, "member", s->metadata.member);
	tree_set_string(arena, map, "cluster", s->metadata.cluster.name);
	return map;
}

static void add_place(struct arena *arena, struct tree *list, const struct diff_count *place,
		      const uint64_t count[DIFF_CHANGES])
{
	struct tree *map = tree_map(arena);

	if (!any_change(count))
		return;
	tree_set_string(arena, map, "resource", place->resource);
	tree_set_string(arena, map, "namespace", place->namespace_);
	tree_add(list, set_counts(arena, map, count));
}

/* Counts by resource and namespace, for ordinary objects, self-changing ones, or both. */
static struct tree *places_tree(struct arena *arena, const struct db_diff *d, bool ordinary,
				bool self_changing)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < d->place_count; i++) {
		if (ordinary)
			add_place(arena, list, &d->places[i], d->places[i].count);
		if (self_changing)
			add_place(arena, list, &d->places[i], d->places[i].self_changing);
	}
	return list;
}

static struct tree *names_tree(struct arena *arena, const struct db_diff *d)
{
	struct tree *list = tree_list(arena);

	for (size_t i = 0; i < d->name_count; i++) {
		const struct diff_name *n = &d->names[i];
		struct tree *map = tree_map(arena);
		tree_set_string(arena, map, "change", changes[n->change]);
		tree_set_string(arena, map, "resource", n->place ? n->place->resource : NULL);
		tree_set_string(arena, map, "namespace", n->place ? n->place->namespace_ : NULL);
		tree_set_string(arena, map, "name", n->name);
		tree_add(list, map);
	}
	return list;
}

static struct tree *diff_tree(struct arena *arena, const struct live_database *from,
			      const struct live_database *to, const struct db_diff *d, bool names)
{
	struct tree *top = tree_map(arena);

	tree_set_kind(arena, top, "SnapshotDiff");
	tree_set(arena, top, "from", side_tree(arena, from));
	tree_set(arena, top, "to", side_tree(arena, to));
	tree_set_bool(arena, top, "differ", any_change(d->count));
	tree_set_number(arena, top, "same", d->same);
	set_counts(arena, top, d->count);
	tree_set(arena, top, "places", places_tree(arena, d, true, false));
	tree_set(arena, top, "byThemselves", set_counts(arena, tree_map(arena), d->self_changing));
	tree_set(arena, top, "placesByThemselves", places_tree(arena, d, false, true));
	tree_set(arena, top, "notCountedByPlace", set_counts(arena, tree_map(arena), d->left_out));
	tree_set(arena, top, "names", names ? names_tree(arena, d) : tree_new_string(arena, NULL));
	tree_set_number(arena, top, "notNamed", d->names_left_out);
	return top;
}

static void print_side(const char *name, const struct live_database *side)
{
	const struct snapshot *s = &side->snapshot;
	const char *when = s->metadata.taken_at ? TIME_TEXT(s->metadata.taken_at) : "";

	print_field(name, "%s, revision %llu%s%s", s->shown,
		    (unsigned long long)side->info.revision, *when ? ", " : "", when);
}

static void print_tables(struct arena *arena, const struct tree *top, const struct db_diff *d,
			 const struct options *opts)
{
	static const struct column places[] = {
		{ "RESOURCE", .key = "resource" }, { "NAMESPACE", .key = "namespace" },
		{ "ADDED", .key = "added" },       { "REMOVED", .key = "removed" },
		{ "CHANGED", .key = "changed" },   { 0 }
	};
	static const struct column names[] = { { "CHANGE", .key = "change" },
					       { "RESOURCE", .key = "resource" },
					       { "NAMESPACE", .key = "namespace" },
					       { "NAME", .key = "name" },
					       { 0 } };
	const struct tree *rows = places_tree(arena, d, true, opts->print.output == OUTPUT_WIDE);

	if (rows->first) {
		print_line("%s", "");
		print_list(rows, places, &opts->print);
	}
	if (any_change(d->left_out))
		print_line("%llu added, %llu removed, %llu changed are not counted by namespace: "
			   "there are too many",
			   (unsigned long long)d->left_out[DIFF_ADDED],
			   (unsigned long long)d->left_out[DIFF_REMOVED],
			   (unsigned long long)d->left_out[DIFF_CHANGED]);
	if (d->name_count) {
		print_line("%s", "");
		print_list(tree_get(top, "names"), names, &opts->print);
	}
	if (d->names_left_out)
		print_line("%llu more objects are not listed",
			   (unsigned long long)d->names_left_out);
}

/* pods/default/web-1 */
static void print_names(const struct db_diff *d)
{
	for (size_t i = 0; i < d->name_count; i++) {
		const struct diff_name *n = &d->names[i];
		const char *resource = n->place ? n->place->resource : "?";
		const char *namespace_ = n->place ? n->place->namespace_ : "";
		char name[NAME_SIZE], safe[2 * NAME_SIZE];
		snprintf(name, sizeof(name), "%s%s%s%s%s", resource, *resource ? "/" : "",
			 namespace_, *namespace_ ? "/" : "", n->name);
		escape_text(name, false, safe, sizeof(safe));
		print_line("%s", safe);
	}
	if (d->names_left_out)
		print_notice("%llu more objects are not listed",
			     (unsigned long long)d->names_left_out);
}

static int find_effects(struct live_database *target, struct live_database *present,
			struct arena *arena, struct effects *out, struct err *err)
{
	scoped(objects) struct objects all = objects_new(present->db.prefix);

	if (objects_read(&all, &target->db, &present->db, err))
		return -1;
	objects_compare(&all);
	*out = effects_find(&all, arena);
	return 0;
}

static void print_effects(const struct effects *effects, bool wide, struct arena *arena)
{
	size_t shown = 0;

	for (enum effect effect = 0; effect < EFFECTS; effect++) {
		if (!effects->lists[effect])
			continue;
		if (!shown++) {
			print_line("%s", "");
			print_line("A restore without --keep-running would lead to:");
		}
		print_field(effect_types[effect].label, "%s",
			    going_back_line(effects, effect, wide, arena));
	}
}

static int print_diff(struct live_database *from, struct live_database *to, const struct db_diff *d,
		      const struct options *opts, struct err *err)
{
	static const struct column lines[] = { { "same", .key = "same" },
					       { "added", .key = "added" },
					       { "removed", .key = "removed" },
					       { "changed", .key = "changed" },
					       { 0 } };
	scoped(arena) struct arena *arena = arena_new();
	struct tree *top = diff_tree(arena, from, to, d, opts->names);
	struct effects effects = { .volumes_unknown = false };

	/* An etcd that has lost its data knows nothing of what runs. */
	if (opts->live && to->info.revision >= from->info.revision) {
		if (find_effects(from, to, arena, &effects, err))
			return -1;
		tree_set(arena, top, "effects", effects_document(&effects, arena));
	}
	if (output_is_document(opts->print.output))
		return print_tree(top, opts->print.output, err);
	if (opts->print.output == OUTPUT_NAME) {
		print_names(d);
		return print_flush(err);
	}
	print_side("from", from);
	print_side("to", to);
	print_map(top, lines);
	print_field("ignored",
		    "%llu added, %llu removed, %llu changed (events, leases and the like)",
		    (unsigned long long)d->self_changing[DIFF_ADDED],
		    (unsigned long long)d->self_changing[DIFF_REMOVED],
		    (unsigned long long)d->self_changing[DIFF_CHANGED]);
	print_tables(arena, top, d, opts);
	print_effects(&effects, opts->print.output == OUTPUT_WIDE, arena);
	return print_flush(err);
}

static int cmd_diff(const struct options *opts, struct err *err)
{
	scoped(live_database) struct live_database from = LIVE_DATABASE_INIT, to = from;
	scoped(discovery) struct discovery live = { .arena = NULL };
	struct discovery *cluster = opts->live ? &live : NULL;
	scoped(db_diff) struct db_diff d = { 0 };
	const struct diff_options diff_options = {
		.names = opts->names || opts->print.output == OUTPUT_NAME ? DIFF_NAMES_MAX : 0,
		.also_self_changing = opts->print.output == OUTPUT_WIDE
	};

	if (opts->live ? opts->arg_count > 1 : opts->arg_count != (opts->at ? 1 : 2))
		return err_set(err, ERR_USAGE,
			       "diff takes two snapshots, or one and --live or --at");
	/* without a store, a point in time can only go on from the first snapshot */
	const char *second = opts->args[opts->at && !opts->live && !opts->store.from ? 0 : 1];
	if (open_side(opts, opts->args[0], opts->live ? opts->at : NULL, cluster, &from, err) ||
	    open_side(opts, second, opts->live ? NULL : opts->at, cluster, &to, err))
		return -1;
	const struct metadata *one = &from.snapshot.metadata, *other = &to.snapshot.metadata;
	if (one->cluster.name && other->cluster.name && clusters_differ(one, other))
		print_warning("the snapshots are from different clusters");
	if (db_diff_read(&from.db, &to.db, &diff_options, &d, err) ||
	    print_diff(&from, &to, &d, opts, err))
		return -1;
	if (opts->exit_code && any_change(d.count))
		return err_set(err, ERR_ALARM, "%s and %s differ", from.snapshot.shown,
			       to.snapshot.shown);
	return 0;
}

static const struct flag diff_flags[] = {
	{ GROUP_ACTION, "live", 0, FLAG_BOOL, OPTION(live), NULL,
	  "Compare with the live cluster, using a new snapshot that is not kept" },
	{ GROUP_ACTION, "member", 0, FLAG_TEXT, OPTION(discover.member), "NAME",
	  "With --live: take the new snapshot from this member (default: the healthiest "
	  "follower)" },
	{ GROUP_OUTPUT, "names", 0, FLAG_BOOL, OPTION(names), NULL,
	  "List the objects as well as counting them" },
	{ GROUP_OUTPUT, "exit-code", 0, FLAG_BOOL, OPTION(exit_code), NULL,
	  "Exit with 3 when they differ (default: 0)" },
	{ 0 },
};

const struct command diff_command = {
	.name = "diff",
	.usage = "SNAPSHOT [SNAPSHOT]",
	.args_min = 1,
	.args_max = 2,
	.about = "Compare two snapshots, or a snapshot and the cluster",
	.details = "Counts the objects that were added, removed and changed from the first to the\n"
		   "second, by resource and namespace.  Leases, events and others that change all\n"
		   "the time are counted separately.  Never shows a value.\n"
		   "\n"
		   "--at compares SNAPSHOT with a point in time, or with --live a point in time "
		   "with the cluster.",
	.examples = "  # What has changed between two snapshots?\n"
		    "  kubectl etcd-backup diff monday.db tuesday.db\n"
		    "\n"
		    "  # What would a restore lose?\n"
		    "  kubectl etcd-backup diff prod.db --live --names --ssh-user root\n",
	.flags = { diff_flags, ignore_flags, pitr_flags, replay_flags, snapshot_flags,
		   skip_hash_flags, output_flags, ssh_flags, cluster_flags, s3_flags },
	.ignorable = { "signature" },
	.run = cmd_diff,
};
