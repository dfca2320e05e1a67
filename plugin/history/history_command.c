/* history: what has changed in the cluster, and when. */
#include "cluster/member_state.h"
#include "plugin/cli/options.h"
#include "plugin/history/history.h"
#include "plugin/history/history_diff.h"
#include "plugin/undelete/undelete.h"
#include "wal/lease_clock.h"

enum { DIFFS_MAX = 100 }; /* each may cost requests to an API server */

static int read_time(const char *flag, const char *text, uint64_t *ms, struct err *err)
{
	struct recovery_target recovery;

	if (!text)
		return 0;
	const int failed = recovery_target_parse(text, now_unix() * 1000, &recovery, err);
	if (failed && strchr(text, ':'))
		return err_in(err, "%s", flag);
	if (failed || recovery.kind != TARGET_TIME) {
		err_set(err, ERR_USAGE, "%s: \"%.100s\" is not a time in the past", flag, text);
		return err_hint(err, "write 2h (ago), 14:02 (local time) or 2026-08-21T14:02:10Z");
	}
	*ms = recovery.value;
	return 0;
}

static int read_filter(const struct options *opts, struct arena *arena, struct change_filter *out,
		       struct err *err)
{
	const char *what = opts->args[0], *slash = what ? strchr(what, '/') : NULL;

	*out = (struct change_filter){
		.resource = slash ? arena_strndup(arena, what, (size_t)(slash - what)) : what,
		.name = slash ? slash + 1 : NULL,
		.namespace_ = opts->namespace_,
		.deleted = opts->history.deleted,
		.all = opts->history.all,
		.values = opts->history.diff,
		.max = opts->history.diff ? DIFFS_MAX : 0,
	};
	if (opts->history.diff && !slash)
		return err_set(err, ERR_USAGE, "--diff needs RESOURCE/NAME, as in secret/db");
	if (slash && (slash == what || !slash[1]))
		return err_set(err, ERR_USAGE, "\"%.100s\" is not RESOURCE or RESOURCE/NAME", what);
	if (read_time("--since", opts->history.since, &out->since_ms, err) ||
	    read_time("--until", opts->history.until, &out->until_ms, err))
		return -1;
	if (!out->since_ms) {
		const uint64_t end = out->until_ms ? out->until_ms : now_unix() * 1000;
		out->since_ms = end > 3600 * 1000 ? end - 3600 * 1000 : 0;
	}
	out->until_ms += out->until_ms ? 999 : 0; /* all of that second */
	if (out->until_ms && out->until_ms < out->since_ms)
		return err_set(err, ERR_USAGE, "--until is before --since");
	return 0;
}

static struct tree *change_tree(const struct history *h, const struct change *c, bool for_table)
{
	const uint64_t before = c->estimated ? 0 : (c->with ? c->with : c)->revision - 1;
	struct arena *arena = h->arena;
	struct tree *map = tree_map(arena);

	if (for_table && c->time_ms)
		tree_set_string(arena, map, "time", recovery_time_text(arena, c->time_ms));
	else
		tree_set_time(arena, map, "time", c->time_ms / 1000);
	if (for_table && c->estimated && c->revision)
		tree_set_string(arena, map, "revision",
				arena_printf(arena, "~%llu", (unsigned long long)c->revision));
	else
		tree_set_known(arena, map, "revision", c->revision);
	tree_set_string(arena, map, "change",
			for_table ? change_effect_text(arena, c) : change_step(c));
	tree_set_string(arena, map, "resource", c->resource);
	tree_set_string(arena, map, "namespace", c->namespace_);
	tree_set_string(arena, map, "name", c->name);
	if (for_table)
		return map;
	tree_set_time(arena, map, "latestTime", (c->latest_ms + 999) / 1000);
	tree_set_bool(arena, map, "revisionEstimated", c->estimated);
	if (before && *h->suffix)
		tree_set_string(
			arena, map, "atBefore",
			arena_printf(arena, "%llu%s", (unsigned long long)before, h->suffix));
	else
		tree_set_known(arena, map, "atBefore", before);
	tree_set_number(arena, map, "dependents", c->dependents);
	tree_set_bool(arena, map, "terminating", c->unfinished);
	tree_set_string(arena, map, "deletedWith",
			c->with ? arena_printf(arena, "%s/%s", c->with->resource, c->with->name)
				: NULL);
	return map;
}

/* No Lease is renewed under NOSPACE, or while the control plane is down. */
static void warn_of_pauses(const struct history *h)
{
	uint64_t told_ms = 0;

	for (size_t i = 0; i < changes_count(h->changes); i++) {
		const struct change *c = changes_at(h->changes, i);
		const uint64_t latest_ms = c->latest_ms ? c->latest_ms : now_unix() * 1000;
		if (!c->time_ms || c->time_ms == told_ms ||
		    latest_ms <= c->time_ms + LEASE_CLOCK_STEP_MS)
			continue;
		told_ms = c->time_ms;
		print_warning(
			"no Lease was renewed from %s until %s, so the changes with the first "
			"of these times may have happened as late as that",
			recovery_time_text(h->arena, c->time_ms),
			c->latest_ms ? recovery_time_text(h->arena, latest_ms) : "the WAL's end");
	}
}

static void print_warnings(const struct history *h)
{
	warn_of_pauses(h);
	if (h->gaps)
		print_warning("changes are missing: %s", h->gaps);
	if (h->end.kind != WAL_COMPLETE)
		print_warning("the last changes may be missing: %s", h->end.why);
	if (h->doubt)
		print_warning("the list may be wrong: %s", h->doubt);
	if (h->skew_ms)
		print_warning(
			"the nodes' clocks differ by %llus; times are by the one that is ahead",
			(unsigned long long)h->skew_ms / 1000);
	if (changes_dropped(h->changes))
		print_warning(
			"%llu earlier changes are not listed: use --until, or name a resource",
			(unsigned long long)changes_dropped(h->changes));
}

/* A name may come from a store, and the command will be pasted. */
static bool is_plain_word(const char *word)
{
	return word[0] != '-' &&
	       !word[strspn(word,
			    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:-_")];
}

/*
 * The smaller remedy comes first.  Without --at, both commands find the exact revision themselves.
 */
static void print_commands(const struct options *opts, const struct history *h,
			   const struct change *c)
{
	struct arena *arena = h->arena;
	const char *from =
		opts->store.from ? arena_printf(arena, " --from %s", opts->store.from) : "";
	const char *at = c->estimated ? ""
				      : arena_printf(arena, " --at %llu",
						     (unsigned long long)c->revision - 1);
	const bool deleted = c->effect == WAL_DELETED;

	if (c->effect != WAL_CREATED && *c->resource && is_plain_word(c->resource) &&
	    is_plain_word(c->name) && is_plain_word(c->namespace_))
		print_notice("To undo only \"%s\": kubectl etcd-backup %s %s/%s%s%s%s%s",
			     change_text(arena, c), deleted ? "undelete" : "revert", c->resource,
			     c->name, *c->namespace_ ? " -n " : "", c->namespace_,
			     deleted ? "" : at, from);
	if (!c->estimated)
		print_notice("To take the whole cluster back to just before \"%s\": kubectl "
			     "etcd-backup restore%s%s%s%s%s",
			     change_text(arena, c), opts->history.snapshot ? " " : "",
			     opts->history.snapshot ? opts->history.snapshot : "", at, h->suffix,
			     from);
}

static void print_advice(const struct options *opts, const struct history *h)
{
	const struct change *accident = changes_likely_accident(h->changes);

	if (h->from_ms)
		print_notice("The WAL was read from %s to %s.",
			     recovery_time_text(h->arena, h->from_ms),
			     recovery_time_text(h->arena, h->to_ms));
	else
		print_notice("The WAL has no Leases that tell the time, so all that was read is "
			     "listed.");
	if (!accident) {
		print_notice("No changes found.  To look further back, use --since; to look before "
			     "a restore, --until and --from.");
		return;
	}
	if (accident->estimated)
		print_notice("Revisions are estimated (~) where no snapshot comes before them.%s",
			     h->base ? "" : "  Name one with --from or --snapshot.");
	print_commands(opts, h, accident);
}

static void print_with_differences(const struct tree *items)
{
	for (const struct tree *at = items->first; at; at = at->next) {
		const char *time = tree_string(at, "time"), *revision = tree_string(at, "revision");
		const char *namespace_ = tree_string(at, "namespace"),
			   *manager = tree_string(at, "manager");
		print_line("%s%srevision %s  %s/%s%s%s %s%s%s", time ? time : "", time ? "  " : "",
			   revision ? revision : "unknown", tree_string(at, "resource"),
			   tree_string(at, "name"), *namespace_ ? " in " : "", namespace_,
			   tree_string(at, "change"), manager ? " by " : "",
			   manager ? manager : "");
		differences_print(tree_get(at, "differences"), print_line);
		if (tree_string(at, "limit"))
			print_line("  (not all is shown: %s)", tree_string(at, "limit"));
	}
}

/* `diff` NULL: without --diff. */
static int print_history(const struct options *opts, const struct history *h,
			 const struct history_diff *diff, struct err *err)
{
	static const struct column columns[] = { { "TIME", .key = "time" },
						 { "REVISION", .key = "revision" },
						 { "CHANGE", .key = "change" },
						 { "RESOURCE", .key = "resource" },
						 { "NAMESPACE", .key = "namespace", .keep = true },
						 { "NAME", .key = "name", .keep = true },
						 { 0 } };
	const struct print_settings *print = &opts->print;
	const bool for_table = !output_is_document(print->output);
	struct tree *top = tree_map(h->arena), *items = tree_list(h->arena);

	for (size_t i = 0; i < changes_count(h->changes); i++) {
		tree_add(items, change_tree(h, changes_at(h->changes, i), for_table));
		if (diff)
			history_diff_describe(diff, changes_at(h->changes, i), items->last);
	}
	print_warnings(h);
	if (for_table) {
		if (diff)
			print_with_differences(items);
		else
			print_list(items, columns, print);
		if (print_flush(err))
			return -1;
		if (!print->quiet)
			print_advice(opts, h);
		return 0;
	}
	tree_set_kind(h->arena, top, "History");
	tree_set_time(h->arena, top, "from", h->from_ms / 1000);
	tree_set_time(h->arena, top, "to", h->to_ms / 1000);
	tree_set_string(h->arena, top, "snapshot", h->base);
	tree_set_bool(h->arena, top, "complete",
		      !h->gaps && h->end.kind == WAL_COMPLETE && !changes_dropped(h->changes));
	tree_set(h->arena, top, "items", items);
	return print_tree(top, print->output, err);
}

/* For --diff.  Without a cluster that serves, less is shown.  -1: only if the command must end. */
static int connect_for_diff(const struct undelete_settings *settings, const char *name,
			    struct undelete *u, struct history_diff *diff, struct err *err)
{
	if (undelete_connect(settings, u, err) ||
	    history_diff_read_versions(diff, u->etcd, name, err)) {
		if (err_is_final(err))
			return -1;
		print_warning("no API server decodes the objects: %s", err->text);
		return 0;
	}
	diff->api = u->api;
	diff->resources = &u->resources;
	return 0;
}

static int cmd_history(const struct options *opts, struct err *err)
{
	const struct progress progress = { .quiet = opts->print.quiet };
	scoped(arena) struct arena *arena = arena_new();
	scoped(discovery) struct discovery d = { .needs = NEED_ONE_HOST,
						 .use_earlier_nodes = true };
	scoped(history) struct history h = { 0 };
	struct discover_settings where = opts->discover;
	const struct undelete_settings login = { .discover = &opts->discover,
						 .exclude = &opts->exclude };
	scoped(undelete) struct undelete u = { .arena = NULL };
	scoped(history_diff) struct history_diff diff = { .arena = arena_new() };
	struct change_filter filter;

	if (read_filter(opts, arena, &filter, err) ||
	    (filter.values && connect_for_diff(&login, filter.name, &u, &diff, err)))
		return -1;
	where.file = opts->history.snapshot;
	const bool has_nodes = diff.api || !discover(&where, NULL, &d, err);
	if (!has_nodes && (!opts->store.from || err->code == ERR_USAGE || err_is_final(err)))
		return -1;
	if (!has_nodes)
		print_warning("only the store is read: %s", err->text);
	*err = ERR_INIT;
	if (has_nodes && cluster_check_not_split(&d, err))
		return -1;
	progress_line(&progress, "reading the WAL");
	if (history_read(diff.api    ? &u.found
			 : has_nodes ? &d
				     : NULL,
			 &opts->snapshot, opts->history.snapshot, &filter, &h, err))
		return -1;
	return print_history(opts, &h, filter.values ? &diff : NULL, err);
}

static const struct flag history_flags[] = {
	{ GROUP_ACTION, "since", 0, FLAG_TEXT, OPTION(history.since), "TIME",
	  "From this time on: 2h (ago), 14:02 (local) or RFC 3339 (default: an hour back)" },
	{ GROUP_ACTION, "until", 0, FLAG_TEXT, OPTION(history.until), "TIME", "Up to this time" },
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "NAMESPACE",
	  "Only this namespace (default: all)" },
	{ GROUP_ACTION, "deleted", 0, FLAG_BOOL, OPTION(history.deleted), NULL, "Only deletions" },
	{ GROUP_ACTION, "diff", 0, FLAG_BOOL, OPTION(history.diff), NULL,
	  "For RESOURCE/NAME: what each change did, and which field manager made it" },
	{ GROUP_ACTION, "all", 0, FLAG_BOOL, OPTION(history.all), NULL,
	  "Also Leases, events, and changes of a status alone" },
	{ GROUP_ACTION, "snapshot", 0, FLAG_TEXT, OPTION(history.snapshot), "SNAPSHOT",
	  "Count revisions from this snapshot (default: the best one in --from)" },
	{ GROUP_STORE, "cluster", 0, FLAG_TEXT, OPTION(store.cluster_name), "NAME",
	  "The cluster's name in the store, if no node answers" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "json|yaml",
	  "Output format" },
	{ GROUP_OUTPUT, "no-headers", 0, FLAG_BOOL, OPTION(print.no_headers), NULL,
	  "Print tables without headers" },
	{ 0 },
};

const struct command history_command = {
	.name = "history",
	.usage = "[RESOURCE[/NAME]]",
	.args_max = 1,
	.about = "List what was created, changed and deleted, and when",
	.details = "Reads etcd's WAL on the nodes, and in the store of --from.  Works\n"
		   "while etcd and the API are down.  A deletion is one line, with all that went\n"
		   "with it.  Ends with the commands that undo it.  Only --diff shows values, and\n"
		   "never those of a Secret.",
	.examples = "  # What happened in the last two hours?\n"
		    "  kubectl etcd-backup history --since 2h --from s3://backups/prod\n"
		    "\n"
		    "  # When was this deleted?\n"
		    "  kubectl etcd-backup history deployment/web -n shop --deleted\n"
		    "\n"
		    "  # Who has changed this, and how?\n"
		    "  kubectl etcd-backup history secret/db -n shop --diff\n",
	.flags = { history_flags, snapshot_flags, skip_hash_flags, ssh_flags, cluster_flags,
		   s3_flags },
	.run = cmd_history,
};
