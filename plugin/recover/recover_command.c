/*
 * recover: looks at the cluster, makes the first repair that the diagnosis offers, and looks again.
 * A remedy is a command line.  It is parsed and run as if it had been typed, so that what this
 * command shows is what it does, and each repair has its own checks, plan and question.
 */
#include "base/file.h"
#include "plugin/cli/options.h"
#include "plugin/cli/profile.h"
#include "plugin/cli/prompt.h"
#include "plugin/status/status_print.h"

#include <sys/stat.h>
#include <unistd.h>

/*
 * How long what may pass by itself is waited for.  After a repair, kubelet restarts pods with a
 * delay.
 */
enum { PATIENCE_MS = 30 * 1000, PATIENCE_AFTER_REPAIR_MS = 120 * 1000, PAUSE_S = 2 };
/* How often a plan may turn out to be out of date, before recover gives up. */
enum { OUTDATED_MAX = 3 };

struct recover {
	const struct options *opts;
	const struct options *access; /* the same, with the profile as it is now */
	struct arena *arena;
	/* The hosts.  From the second look on they are named: the API may forget one meanwhile. */
	const char *nodes;
	const char *gone[WITHOUT_MAX],
		*successors[WITHOUT_MAX]; /* pairs; a successor may be NULL */
	size_t gone_count;
	struct tree *tried;                /* a map with a key for each remedy that has run */
	struct tree *repairs;              /* a list of their commands */
	const char *file;                  /* --from, if that is a snapshot and no store */
	const char *cluster;               /* its name; NULL: no look has succeeded */
	struct tree *findings, *unchecked; /* of the last look, for the document */
	/* What a repair has left undone that no later look can see, as a clause; NULL: nothing. */
	const char *shortfall;
	const char *checks;   /* what the last look has found to work; NULL: not everything */
	uint64_t waits_until; /* now_ms(); 0: nothing is waited for */
};

/* A remedy, which may outlive its diagnosis. */
struct repair {
	const char *words[COMMAND_WORDS_MAX], *text, *key;
	size_t count;
	const char *node, *nodes_after;
	bool has_risk;
	bool has_last_resort; /* if it changes nothing, a salvage is offered */
	/* kept only for a repair that would make the same diagnosis again */
	struct status_look look;
};

static void repair_scoped(struct repair *repair)
{
	status_look_release(&repair->look);
}

static int read_hosts(struct recover *r, struct err *err)
{
	const char *with = r->opts->with;

	r->gone_count = without_list(&r->opts->without, r->arena, r->gone);
	for (size_t i = 0; with && *with; i++) {
		const size_t len = strcspn(with, ",");
		if (i == r->gone_count) {
			err_set(err, ERR_USAGE, "each host of --with needs a node in --without");
			return err_hint(err, "name both in the same order: --without cp-2,cp-3 "
					     "--with cp-4=10.0.0.14,cp-5=10.0.0.15");
		}
		r->successors[i] = arena_strndup(r->arena, with, len);
		if (!strchr(r->successors[i], '='))
			return err_set(err, ERR_USAGE, "--with takes NAME=ADDRESS, not \"%s\"",
				       r->successors[i]);
		with += len + (with[len] == ',');
	}
	return 0;
}

static int tell_of_new_hosts(const struct recover *r, struct err *err)
{
	if (err->code == ERR_HOSTKEY && err->cause != CAUSE_MISSING && r->opts->discover.nodes)
		print_notice(
			"If these hosts were installed anew, and all control planes are gone: %s",
			options_hand_on_text(
				r->opts, (const char *const[]){ "rebuild", "--at", "last", NULL },
				r->arena));
	return -1;
}

/* Reads a command line as main() does.  Kit and keys are ours, for a pipe can be read only once. */
static int parse_command(const struct recover *r, const char *const words[], struct options *out,
			 struct err *err)
{
	char **copy = arena_alloc(r->arena, COMMAND_WORDS_MAX * sizeof(*copy));
	int count = 0;

	for (; words[count]; count++)
		copy[count] = arena_strdup(r->arena, words[count]);
	int failed = options_parse(count, copy, out, err);
	out->profile.is_announced = true;
	out->run.defers_archive = true;
	if (out->profile.kit)
		out->profile.used = r->opts->profile.used;
	failed = failed || profile_apply(out, r->arena, err);
	snapshot_keys_release(&out->keys);
	out->save.keys = out->snapshot.keys = r->opts->snapshot.keys;
	return failed ? -1 : 0;
}

/* A repair may have given the profile other nodes and host keys. */
static int reread_profile(struct recover *r, struct err *err)
{
	struct options *fresh = arena_alloc(r->arena, sizeof(*fresh));
	const char *words[COMMAND_WORDS_MAX];

	options_hand_on(r->opts, (const char *const[]){ "recover", NULL }, r->arena, words);
	r->access = fresh;
	return parse_command(r, words, fresh, err);
}

static int look_at_cluster(struct recover *r, struct without_settings *without,
			   struct status_look *look, struct err *err)
{
	struct discover_settings access = r->access->discover;
	struct status_settings settings = { &access, &r->access->store, .nodes = r->nodes,
					    .file = r->file };
	struct diagnosis *found = &look->status.diagnosis;

	for (size_t i = 0; i < r->gone_count && i < TEXTS_MAX; i++) {
		without->names.items[without->names.count++] = r->gone[i];
		if (r->successors[i])
			settings.successors = arena_join_list(r->arena, settings.successors, ",",
							      r->successors[i]);
	}
	access.without = without;
	if (status_look(&settings, look, err))
		return tell_of_new_hosts(r, err);
	for (struct finding *f = found->findings; f < found->findings + found->count; f++)
		f->command = options_hand_on_text(r->opts, f->remedy, r->arena);
	r->cluster = arena_strdup(r->arena, look->found.cluster.name);
	r->findings = findings_tree(r->arena, found);
	r->unchecked = unchecked_tree(r->arena, &look->status);
	return 0;
}

static void show_findings(const struct diagnosis *found)
{
	for (const struct finding *f = found->findings; f < found->findings + found->count; f++) {
		print_notice("%s", "");
		print_plan_line("found", "%s", f->problem);
		for (const char *const *line = f->evidence; *line; line++)
			print_plan_line(line == f->evidence ? "evidence" : "", "%s", *line);
		if (!f->command) {
			print_plan_line("advice", "%s", f->advice);
			continue;
		}
		print_plan_line("repair", "%s", f->command);
		print_plan_line("cost", "%s", f->cost);
		if (f->risk)
			print_plan_line("RISK", "%s", f->risk);
	}
	if (found->count)
		print_notice("%s", "");
}

/* Whatever else `status` would say.  The alarms of the members only repeat a finding. */
static void show_the_rest(const struct status *s)
{
	for (size_t i = 0; i < s->unchecked.count; i++)
		print_plan_line("not checked", "%s", s->unchecked.items[i]);
	for (size_t i = 0; i < s->advice_count; i++)
		print_plan_line("note", "%s", s->advice[i]);
	for (size_t i = 0; i < s->alarm_count && i < STATUS_ALARMS_MAX; i++)
		if (!s->diagnosis.count || (i >= s->member_alarms && i < s->own_alarms))
			print_warning("%s", s->alarms[i]);
}

/* The remedy without its --nodes, which may differ from one look to the next. */
static const char *remedy_key(struct arena *arena, const struct finding *f)
{
	const char *key = NULL;

	for (size_t i = 0; i < 3u + text_same(f->remedy[0], "repair") && f->remedy[i] &&
			   !text_same(f->remedy[i], "--nodes");
	     i++)
		key = arena_join_list(arena, key, " ", f->remedy[i]);
	return key;
}

static bool was_tried(const struct recover *r, const struct finding *f)
{
	return f->command && tree_get(r->tried, remedy_key(r->arena, f));
}

/* NULL: none is left that we may make. */
static const struct finding *choose_finding(const struct recover *r, const struct diagnosis *found)
{
	for (const struct finding *f = found->findings; f < found->findings + found->count; f++)
		if (f->command && !was_tried(r, f) && !(f->risk && r->opts->run.yes))
			return f;
	return NULL;
}

/* Whether to look again in a moment.  A pod that is starting looks like one that has failed. */
static bool waits(struct recover *r, const struct diagnosis *found)
{
	const struct progress progress = { .quiet = r->opts->print.quiet };
	const struct finding *f = found->findings;

	while (f < found->findings + found->count && !f->may_pass)
		f++;
	const char *problem = f < found->findings + found->count ? f->problem : NULL;
	if (!found->count && r->unchecked->first)
		problem = "not everything could be checked";
	if (!problem || options_is_dry_run(r->opts))
		return false;
	if (!r->waits_until) {
		const uint64_t patience =
			r->repairs->first ? PATIENCE_AFTER_REPAIR_MS : PATIENCE_MS;
		const uint64_t limit = r->opts->timeout_ms;
		r->waits_until = deadline_in(limit && limit < patience ? limit : patience);
		progress_line(&progress, "%s; waiting whether that passes", problem);
	}
	return now_ms() < r->waits_until;
}

static int print_document(const struct recover *r, bool works, struct err *err)
{
	struct tree *top = tree_map(r->arena);

	tree_set_kind(r->arena, top, "Recovery");
	tree_set_string(r->arena, top, "name", r->cluster);
	tree_set_bool(r->arena, top, "ok", works);
	tree_set(r->arena, top, "repairs", r->repairs);
	tree_set(r->arena, top, "findings", r->findings);
	tree_set(r->arena, top, "notChecked", r->unchecked);
	return print_tree(top, r->opts->print.output, err);
}

static int check_it_works(struct recover *r, const struct status *s, struct err *err)
{
	if (!status_has_ready_apiserver(s)) {
		err_set(err, ERR_ALARM, "etcd serves, but none of these hosts has an API server");
		return err_hint(err, "add the control planes to --nodes");
	}
	if (r->shortfall) {
		err_set(err, ERR_ALARM, "etcd and the API servers work, but %s", r->shortfall);
		return err_hint(err,
				"the repair has said above what is missing; kubectl etcd-backup "
				"diff SNAPSHOT --live shows what differs from an older snapshot");
	}
	if (s->unchecked.count) {
		err_set(err, ERR_ALARM,
			"no fault was found, but it is not known whether the cluster works");
		return err_hint(err, "the lines above say what was not checked, and why");
	}
	r->checks = arena_strdup(r->arena, status_describe_checks(s));
	return 0;
}

static void say_it_works(const struct recover *r)
{
	const size_t count = tree_count(r->repairs);

	(output_is_document(r->opts->print.output) ? print_notice : print_line)(
		"The cluster works, and %s: %s.",
		count ? arena_printf(r->arena, "%zu repair%s made", count,
				     count == 1 ? " was" : "s were")
		      : "nothing was changed",
		r->checks);
}

/* Exit status 3 says that etcd serves, and 1 that it does not. */
static int give_up(const struct recover *r, const struct diagnosis *found, struct err *err)
{
	const struct finding *f = found->findings;

	for (size_t i = found->count; i-- > 0;)
		f = found->findings[i].command ? &found->findings[i] : f;
	const enum err_code code = found->has_quorum ? ERR_ALARM : ERR_UNSAFE;
	if (!f->command) {
		err_set(err, code, "%s; recover leaves that to you", f->problem);
		return finding_hint(f, err);
	}
	if (was_tried(r, f)) {
		err_set(err, code, "%s, although %s has run; it is not tried twice", f->problem,
			remedy_key(r->arena, f));
		return err_hint(err, "the evidence above shows what is left");
	}
	err_set(err, code, "%s, and --yes makes no repair that has a risk: %s", f->problem,
		f->risk);
	return err_hint(err, "to accept that, run recover on a terminal without --yes, or type the "
			     "command that is shown as its repair");
}

static void keep_repair(struct recover *r, const struct finding *f, struct repair *out)
{
	out->count = options_hand_on(r->opts, f->remedy, r->arena, out->words);
	for (size_t i = 0; i < out->count; i++)
		out->words[i] = arena_strdup(r->arena, out->words[i]);
	out->text = f->command;
	out->has_risk = f->risk;
	const struct diagnosis *all = &out->look.status.diagnosis;
	out->has_last_resort = f + 1 < all->findings + all->count && f[1].kind == FINDING_DATABASE;
	out->key = remedy_key(r->arena, f);
	out->node = arena_strdup(r->arena, f->node);
	out->nodes_after = arena_strdup(r->arena, f->nodes_after);
	/* With a blank host, the repair has another --without than we have. */
	bool is_reusable = out->look.status.diagnosis.survivor;
	for (size_t i = 0; i < out->look.found.cluster.count; i++)
		is_reusable &= out->look.found.hosts[i].read;
	if (!is_reusable)
		status_look_release(&out->look);
}

/*
 * Looks until there is a repair to make, which sets out->count, or there is none: then the result.
 */
static int find_repair(struct recover *r, struct repair *out, struct err *err)
{
	for (r->waits_until = 0;; sleep(PAUSE_S)) {
		struct without_settings without = { .assume_down = r->opts->without.assume_down };
		const struct status *s = &out->look.status;
		status_look_release(&out->look);
		out->look.status.allow_no_files = true;
		if (look_at_cluster(r, &without, &out->look, err))
			return -1;
		const bool looks_further = !r->nodes && s->has_unseen_members;
		r->nodes = arena_strdup(r->arena, s->diagnosis.nodes);
		if (looks_further)
			continue;
		const struct finding *next = choose_finding(r, &s->diagnosis);
		if (!next && waits(r, &s->diagnosis))
			continue;
		show_findings(&s->diagnosis);
		if (!next)
			show_the_rest(s);
		if (next)
			keep_repair(r, next, out);
		return next                 ? 0
		       : s->diagnosis.count ? give_up(r, &s->diagnosis, err)
					    : check_it_works(r, s, err);
	}
}

/* Returns as a command does.  Standard output is kept for our own document. */
static int run_repair(const struct recover *r, struct repair *repair, const char *flag,
		      struct err *err)
{
	const int output = output_is_document(r->opts->print.output) ? dup(STDOUT_FILENO) : -1;
	struct options opts;

	repair->words[repair->count] = flag;
	repair->words[repair->count + 1] = NULL;
	if (output >= 0)
		dup2(STDERR_FILENO, STDOUT_FILENO);
	int status = parse_command(r, repair->words, &opts, err);
	opts.look = repair->look.status.arena ? &repair->look : NULL;
	if (!status)
		status = command_find(opts.command)->run(&opts, err);
	fflush(stdout);
	if (output >= 0) {
		dup2(output, STDOUT_FILENO);
		close(output);
	}
	if (status < 0 && err->code == ERR_UNSAFE && err->cause != CAUSE_OUTDATED)
		print_notice("The repair was refused.  If a hint names a flag, add it to: %s",
			     repair->text);
	return status < 0 ? err_status(err->code) : status;
}

/* A node that has a successor now is no longer gone, and after a rebuild none is. */
static void note_repair(struct recover *r, const struct repair *repair)
{
	size_t kept = 0;

	tree_set_bool(r->arena, r->tried, repair->key, true);
	tree_add(r->repairs, tree_new_string(r->arena, repair->text));
	if (!repair->nodes_after)
		return;
	r->nodes = repair->nodes_after;
	for (size_t i = 0; repair->node && i < r->gone_count; i++) {
		if (text_same(r->gone[i], repair->node))
			continue;
		r->successors[kept] = r->successors[i];
		r->gone[kept++] = r->gone[i];
	}
	r->gone_count = kept;
}

static int end_dry_run(const struct recover *r, struct repair *repair, struct err *err)
{
	/* resume has no dry run */
	if (text_same(r->opts->dry_run, "server") && !text_same(repair->words[1], "resume"))
		return run_repair(r, repair, "--dry-run=server", err);
	print_notice("Dry run: nothing was changed.");
	return 0;
}

/* Returns the exit status, or -1 if that follows from err->code. */
static int repair_all(struct recover *r, struct err *err)
{
	const struct options *opts = r->opts;
	const struct progress progress = { .quiet = opts->print.quiet };

	for (int outdated = 0;;) {
		scoped(repair) struct repair repair = { .count = 0 };
		progress_line(&progress, "looking at the cluster%s",
			      r->repairs->first ? " again" : "");
		if (find_repair(r, &repair, err))
			return -1;
		if (!repair.count)
			return 0;
		if (options_is_dry_run(opts))
			return end_dry_run(r, &repair, err);
		if (!opts->run.yes && !prompt_possible())
			return err_set(err, ERR_UNSAFE,
				       "recover needs --yes when standard input is not a terminal");
		const int status = run_repair(r, &repair, opts->run.yes ? "--yes" : NULL, err);
		if (status == 1 && err->cause == CAUSE_OUTDATED && ++outdated < OUTDATED_MAX) {
			print_warning("%s", err->text);
			*err = ERR_INIT;
			if (reread_profile(r, err))
				return -1;
			continue;
		}
		if (repair.has_last_resort && status == err_status(err->code) &&
		    (err->code == ERR_UNSAFE || err->code == ERR_CORRUPT ||
		     (status == 1 && err->cause == CAUSE_MISSING))) {
			print_error(err);
			*err = ERR_INIT;
			tree_set_bool(r->arena, r->tried, repair.key, true);
			continue;
		}
		/*
 * A run that could not go on has made way, and the next look shows whether it is
 * still needed.  It cannot show that for one that was to go back in time.
 */
		const bool has_made_way =
			!repair.has_risk && text_same(repair.words[1], "resume") &&
			status == play_status(PLAY_UNDONE, err) && err->code != ERR_CANCELLED;
		if (status && status != err_status(ERR_ALARM) && !has_made_way) {
			if (!err->hint[0] && err->code != ERR_CANCELLED && err->code != ERR_UNSAFE)
				err_hint(err, "when that cause is gone, run recover again");
			return status;
		}
		if (status && err->code) /* it is done, and the next look shows what is left */
			print_warning("%s%s%s", err->text, err->hint[0] ? "; " : "", err->hint);
		if (status && err->cause == CAUSE_MISSING && text_same(repair.words[1], "undelete"))
			r->shortfall = "not all that was deleted is back";
		if (status && strstr(repair.key, "repair database"))
			r->shortfall = "the salvaged data is not proved to be complete";
		if (status && err->cause == CAUSE_UNFINISHED)
			return status;
		*err = ERR_INIT;
		note_repair(r, &repair);
		/* after its point of no return a run finishes in spite of a signal */
		if (fleet_was_interrupted()) {
			err_set(err, ERR_CANCELLED,
				"interrupted; the repair that had begun is done");
			return err_hint(err, "run recover again to see what is left");
		}
		if (reread_profile(r, err))
			return -1;
	}
}

/* If --from is a file, this takes it out of the options, so that no repair takes it for a store. */
static const char *take_file(struct options *opts)
{
	const char *file = opts->store.from;
	struct stat st;
	size_t kept = 0;

	if (!file || stat(file, &st) || !S_ISREG(st.st_mode))
		return NULL;
	for (size_t i = 0; i < opts->typed_count; i++)
		if (!text_same(opts->typed[i].flag->name, "from"))
			opts->typed[kept++] = opts->typed[i];
	opts->typed_count = kept;
	opts->store.from = NULL;
	opts->discover.store = &opts->store;
	return file;
}

static int cmd_recover(const struct options *typed, struct err *err)
{
	struct options copy = *typed, *opts = &copy;
	scoped(arena) struct arena *arena = arena_new();
	struct recover r = { .opts = opts,
			     .access = opts,
			     .arena = arena,
			     .file = file_absolute(arena, take_file(opts)),
			     .tried = tree_map(arena),
			     .repairs = tree_list(arena) };
	struct err unprinted =
		ERR_INIT; /* once a node is changed, the status is about the cluster */

	if (read_hosts(&r, err))
		return -1;
	int status = repair_all(&r, err);
	status = status < 0 ? err_status(err->code) : status;
	if (!status && r.repairs->first)
		status = operation_await_archive(r.access, r.access->store.from, r.nodes, err);
	if (!status && r.checks)
		say_it_works(&r);
	if (r.cluster && output_is_document(opts->print.output) &&
	    print_document(&r, !status && !r.findings->first, &unprinted) && !status &&
	    !r.repairs->first) {
		*err = unprinted;
		return -1;
	}
	const bool says_unchanged =
		status == 1 || status == 2 || status == err_status(ERR_CANCELLED);
	return r.repairs->first && says_unchanged ? err_status(ERR_ALARM) : status;
}

static const struct flag recover_flags[] = {
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask, and make only the repairs that are proved to be safe" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show what is wrong; server also makes the checks of the first repair" },
	{ GROUP_ACTION, "without", 0, FLAG_TEXTS, OPTION(without.names), "MEMBER,...",
	  "These nodes are gone for good" },
	{ GROUP_ACTION, "with", 0, FLAG_TEXT, OPTION(with), "NAME=ADDRESS,...",
	  "Blank hosts that take the places of the nodes of --without, in the same order" },
	{ GROUP_ACTION, "assume-down", 0, FLAG_BOOL, OPTION(without.assume_down), NULL,
	  "Assume that the nodes of --without are switched off, if that cannot be checked" },
	{ 0 },
};

const struct command recover_command = {
	.name = "recover",
	.about = "Find out what has broken, and repair it",
	.details =
		"Looks at every node, etcd, the API and the store, and says what is wrong.  Then\n"
		"it shows the least destructive repair and what that costs, and asks.  It looks\n"
		"again after each repair, until the cluster works or nothing safe is left.\n"
		"\n"
		"When in doubt it shows the evidence, and changes nothing.  It never restores\n"
		"a cluster whose quorum serves its data.  It exits with 0 only if the cluster\n"
		"works, or if a dry run has found a repair.\n"
		"\n"
		"It needs no backup.  As root on a control plane it needs no flag, and no SSH to\n"
		"that node.  --from also takes the file of one snapshot, such as etcdctl's.",
	.examples = "  # After init, no flag is needed\n"
		    "  kubectl etcd-backup recover\n"
		    "\n"
		    "  # Only say what is wrong\n"
		    "  kubectl etcd-backup recover --dry-run=client\n"
		    "\n"
		    "  # A node is gone for good, and a blank host takes its place\n"
		    "  kubectl etcd-backup recover --without cp-3 --with cp-4=10.0.0.14\n"
		    "\n"
		    "  # Without a profile, while the API is down\n"
		    "  kubectl etcd-backup recover --from s3://backups/prod --identity key.txt \\\n"
		    "    --nodes cp-1=10.0.0.11,cp-2=10.0.0.12,cp-3=10.0.0.13\n",
	.flags = { recover_flags, replay_flags, snapshot_flags, new_base_flags, document_flags,
		   ssh_flags, cluster_flags, s3_flags },
	.run = cmd_recover,
};
