/* init: sets up all of a cluster's backups, and proves that they work. */
#include "base/crypto.h"
#include "base/file.h"
#include "cluster/cluster_uid.h"
#include "cluster/fingerprints.h"
#include "cluster/job_image.h"
#include "pki/pki_host.h"
#include "plugin/cli/kit.h"
#include "plugin/cli/version.h"
#include "plugin/init/init.h"
#include "plugin/schedule/apply.h"
#include "snapshot/age/age_keyfile.h"
#include "store/s3/aws_env.h"

#include <limits.h>
#include <unistd.h>

#define PARTS " schedule archive retention credentials drill "

enum { WAIT_MS = 15 * 60 * 1000, REQUEST_MS = 10 * 1000, DAY_S = 24 * 3600 };

/* What becomes of the schedule. */
enum way { WAY_SKIPPED, WAY_APPLIED, WAY_PRINTED, WAY_UNITS };

struct init {
	struct arena *arena;
	/*
	 * The command line with all defaults filled in, as if `save`, `schedule` or `drill` had it.
	 */
	struct options opts;
	const char *skipped; /* " archive drill " */
	struct discovery found;
	struct metadata own; /* describes the live cluster */
	struct init_store store;

	bool makes_key, needs_snapshot;
	char recipients[AGE_RECIPIENTS_HASH];
	const char *other_recipients; /* those whose key we do not have; NULL: none */
	const struct tree *profile;
	const char *kit; /* its path; NULL: none is written */
	enum profile_change profile_change, kit_change;

	enum way way;
	const char *units, *why_units; /* their directory, and why there is no CronJob */
	struct schedule schedule;
	struct buf manifest, image; /* the second is the archive of --image, or empty */
	struct init_jobs jobs;
};

static void init_scoped(struct init *init)
{
	kube_free(init->jobs.kube);
	buf_scoped(&init->manifest);
	buf_scoped(&init->image);
	catalog_release(&init->store.catalog);
	discovery_release(&init->found);
	snapshot_keys_release(&init->opts.keys);
	arena_wipe(init->arena);
}

static bool skips(const struct init *init, const char *part)
{
	return text_among(part, init->skipped);
}

static bool has_snapshot_rules(struct prune_settings keep)
{
	keep.wal = NULL;
	return prune_has_rules(&keep);
}

static int read_flags(struct init *init, struct err *err)
{
	struct options *o = &init->opts;

	init->skipped = " ";
	for (size_t i = 0; i < o->skip.count; i++)
		for (const char *at = o->skip.items[i]; *at; at += *at == ',') {
			const char *part = arena_strndup(init->arena, at, strcspn(at, ","));
			if (!text_among(part, PARTS))
				return err_set(err, ERR_USAGE,
					       "--skip %s: expected schedule, archive, retention, "
					       "credentials or drill",
					       part);
			init->skipped = arena_printf(init->arena, "%s%s ", init->skipped, part);
			at += strlen(part);
		}
	if (!*o->args[0])
		return err_set(err, ERR_USAGE, "STORE is empty");
	if (o->store.version_at)
		return err_set(err, ERR_USAGE, "init cannot be combined with --s3-version-at");
	if (skips(init, "retention") && has_snapshot_rules(o->prune))
		return err_set(err, ERR_USAGE,
			       "--skip retention cannot be combined with a --keep rule");
	if (o->image && text_ends(o->image, ".tar")) {
		if (file_read_path(o->image, 0, &init->image))
			return err_errno(err, ERR_FILE, "--image %s", o->image);
		if (!(o->image = job_image_name(&init->image, init->arena, err)))
			return err_in(err, "--image");
	}
	o->store.to = o->store.from = file_absolute(init->arena, o->args[0]);
	o->args[0] = NULL;
	o->arg_count = 0;
	o->ships_wal = !skips(init, "archive") && !skips(init, "schedule");
	options_link(o);
	return drill_nodes_check_flags(&o->drill, err);
}

/* --- the plan */

static int read_cluster_and_store(struct init *init, struct err *err)
{
	struct store_options *store = &init->opts.store;
	struct discovery *d = &init->found;

	if (discover(&init->opts.discover, NULL, d, err) || save_refuse_rehearsal(d, err))
		return -1;
	init->own =
		(struct metadata){ .cluster = d->cluster, .cluster_uid = cluster_uid(d, false) };
	pki_fingerprints_now(d, init->own.fingerprints);
	if (store->cluster_name)
		init->own.cluster.name = store->cluster_name;
	if (init_store_read(store, &init->own, &init->store, err))
		return -1;
	/* Pruning goes by the name, so the cluster keeps the one that it has in the store. */
	if (!store->cluster_name && init->store.newest)
		init->own.cluster.name = init->store.newest->metadata.cluster.name;
	store->cluster_name = init->own.cluster.name;
	return 0;
}

/*
 * A path that is named after the profile: in the directory of the profiles, or in the current one.
 */
static const char *default_path(struct init *init, bool with_profiles, const char *ending)
{
	const char *profiles = profile_path(init->arena);
	char *name =
		arena_printf(init->arena, "%s%s", profile_name(&init->opts, init->arena), ending);

	for (char *at = name; (at = strchr(at, '/'));)
		*at = '-';
	return with_profiles
		       ? arena_printf(init->arena, "%.*s/%s",
				      (int)(strrchr(profiles, '/') - profiles), profiles, name)
		       : file_absolute(init->arena, name);
}

/* A new key stays in memory until the user has agreed. */
static int plan_key(struct init *init, struct err *err)
{
	struct snapshot_keys *keys = &init->opts.keys;
	struct texts *files = &keys->identity_files;

	if (!files->count)
		files->items[files->count++] = default_path(init, true, ".key");
	init->makes_key = files->count == 1 && file_is_missing(files->items[0]);
	if (!init->makes_key)
		return snapshot_keys_read(keys, err);
	if (init->store.is_encrypted || !file_is_missing(init->kit)) {
		err_set(err, ERR_UNSAFE, "there is no key in %s, and a new one would not fit %s",
			files->items[0],
			init->store.is_encrypted ? "this cluster's snapshots in the store"
						 : init->kit);
		return err_hint(err, "name the old key or its recovery kit with --identity FILE; "
				     "to change the key on purpose, make FILE with keygen");
	}
	if (crypto_ready(err))
		return -1;
	age_identity_new(&keys->identities.items[keys->identities.count++]);
	keys->is_read = true;
	return 0;
}

/* Puts all recipients into --encrypt-to, and adds that of our key unless it is among them. */
static int plan_recipients(struct init *init, struct err *err)
{
	struct save_settings *save = &init->opts.save;
	const struct age_identities *own = &init->opts.keys.identities;
	struct age_recipients all;
	char text[AGE_RECIPIENT_TEXT];
	bool has_own = false;

	if (save_recipients_read(save, &all, err))
		return -1;
	for (size_t i = 0; i < all.count; i++) {
		bool is_own = false;
		for (size_t k = 0; k < own->count; k++)
			is_own |= memcmp(all.items[i], own->items[k].recipient, AGE_KEY) == 0;
		has_own |= is_own;
		age_recipient_text(all.items[i], text);
		if (!is_own)
			init->other_recipients =
				arena_join_list(init->arena, init->other_recipients, ", ",
						arena_strdup(init->arena, text));
	}
	age_recipient_text(own->items[0].recipient, text);
	if (!has_own && age_recipients_add(&all, text, err))
		return -1;
	if (all.count > TEXTS_MAX)
		return err_set(err, ERR_USAGE, "init takes %d recipients at most", TEXTS_MAX);
	save->recipients_file = NULL;
	save->encrypt_to.count = all.count;
	for (size_t i = 0; i < all.count; i++) {
		age_recipient_text(all.items[i], text);
		save->encrypt_to.items[i] = arena_strdup(init->arena, text);
	}
	age_recipients_hash(&all, init->recipients);
	return 0;
}

static int plan_files(struct init *init, struct err *err)
{
	struct options *o = &init->opts;

	init->kit = o->profile.kit ? file_absolute(init->arena, o->profile.kit)
				   : default_path(init, false, "-recovery-kit.txt");
	if (plan_key(init, err) || plan_recipients(init, err))
		return -1;
	init->profile = profile_make(o, &init->found, init->arena);
	if (profile_write(init->profile, true, &init->profile_change, err))
		return -1;
	const char *key = file_absolute(init->arena, o->keys.identity_files.items[0]);
	/* The kit is written before the profile, so a kit exists.  It may be in a safe by now. */
	if (!o->profile.kit && init->profile_change == PROFILE_UNCHANGED && !init->makes_key &&
	    file_is_missing(init->kit))
		init->kit = NULL;
	if (pki_path_within(key, o->store.to) || pki_path_within(init->kit, o->store.to)) {
		err_set(err, ERR_UNSAFE, "the secret key would lie in the store that it protects");
		return err_hint(err, "choose other paths with --identity and --kit");
	}
	return init->kit ? kit_write(init->kit, init->profile, true, &init->kit_change, err) : 0;
}

/*
 * What no flag changes stays as the installed CronJob has it: its image, times, rules and metrics,
 * and whether it saves the keys.
 * *has_rules: the rules for snapshots are settled, even if there are none.
 */
static int follow_cronjob(struct init *init, bool *has_rules, struct err *err)
{
	struct options *o = &init->opts, *old = arena_alloc(init->arena, sizeof(*old));
	const char *path = arena_printf(init->arena, "/apis/batch/v1/namespaces/%s/cronjobs/%s",
					init->schedule.namespace, init->schedule.name);
	const struct tree *spec = tree_get(
		kube_get(init->jobs.kube, init->arena, path, deadline_in(REQUEST_MS), err), "spec");
	const struct tree *container = tree_first(
		tree_at(spec, "jobTemplate", "spec", "template", "spec", NULL), "containers");
	const struct tree *args = tree_get(container, "args");
	char **words = arena_alloc(init->arena, (tree_count(args) + 2) * sizeof(*words));
	int count = 0;

	if (!spec)
		return err->cause == CAUSE_MISSING ? (*err = ERR_INIT, 0) : -1;
	words[count++] = arena_strdup(init->arena, o->program);
	for (const struct tree *at = args ? args->first : NULL; at && at->text; at = at->next)
		words[count++] = arena_strdup(init->arena, at->text);
	if (options_parse(count, words, old, err))
		return err_in(err, "the CronJob %s/%s", init->schedule.namespace,
			      init->schedule.name);
	o->image = o->image ? o->image : tree_string(container, "image");
	if (!o->cron && !o->every_ms && !o->time_of_day)
		o->cron = tree_string(spec, "schedule");
	o->time_zone = o->time_zone ? o->time_zone : tree_string(spec, "timeZone");
	if (!o->monitoring.push_metrics)
		o->monitoring.push_metrics = old->monitoring.push_metrics;
	o->save.with_pki = o->save.with_pki ? o->save.with_pki : old->save.with_pki;
	old->prune.wal = o->prune.wal = o->prune.wal ? o->prune.wal : old->prune.wal;
	if (!*has_rules && text_same(old->store.to, o->store.to)) {
		o->prune = old->prune;
		*has_rules = true;
	}
	options_link(o);
	return 0;
}

static int choose_way(struct init *init, bool *has_rules, struct err *err)
{
	struct options *o = &init->opts;
	const bool is_reachable = store_credential_names(o->store.to) != NULL;
	const bool has_api = is_reachable && (init->found.api_answered ||
					      discover_fits_kubeconfig(&o->kube, &init->found));

	if (is_reachable && o->image && !has_api) {
		err_set(err, ERR_CONFIG,
			"the jobs need a kubeconfig of the cluster on these nodes");
		return err_hint(err, "choose one with --kubeconfig or --context");
	}
	if (has_api &&
	    (!(init->jobs.kube = kube_new(&o->kube, err)) || follow_cronjob(init, has_rules, err)))
		return -1;
	if (has_api && !o->image)
		o->image = RELEASE_IMAGE;
	init->why_units = !is_reachable ? "a job in the cluster cannot reach this kind of store"
			  : !o->image   ? "there is no --image for a job in the cluster"
					: NULL;
	init->way = init->why_units ? WAY_UNITS : o->print.output ? WAY_PRINTED : WAY_APPLIED;
	o->systemd = init->way == WAY_UNITS;
	if (o->systemd && (o->cron || o->drill_cron || o->monitoring.push_metrics || o->s3_role ||
			   o->print.output))
		return err_set(err, ERR_USAGE,
			       "-o, --cron, --drill, --push-metrics and --s3-role are for a "
			       "CronJob, but %s",
			       init->why_units);
	return 0;
}

/* The first job prunes at once, and the default rules are no reason to lose snapshots. */
static int choose_rules(struct init *init, struct err *err)
{
	struct prune_settings *keep = &init->opts.prune;

	if (init->way != WAY_UNITS && init->store.count &&
	    init->store.oldest_at + DAY_S < now_unix()) {
		err_set(err, ERR_UNSAFE,
			"the store has snapshots since %s, which the default rules might prune",
			TIME_TEXT(init->store.oldest_at));
		return err_hint(err, "say what to keep, such as --keep-daily 7 --keep-weekly 4 "
				     "--keep-monthly 6; or keep all with --skip retention");
	}
	keep->daily = "7";
	keep->weekly = "4";
	keep->monthly = "6";
	return 0;
}

/*
 * The jobs have neither our environment nor our files, so their flags must say where the store is.
 * *ca is the text of the server's CA, if the pods need one.
 */
static int name_s3_server(struct init *init, const char **ca, struct err *err)
{
	struct store_s3_settings *s3 = &init->opts.store.s3;
	struct aws_env env;

	if (strncmp(init->opts.store.to, "s3://", 5) != 0)
		return 0;
	if (aws_env_read(s3, -1, &env, err))
		return -1;
	s3->endpoint = arena_strdup(init->arena, env.endpoint);
	s3->region = arena_strdup(init->arena, env.region);
	s3->profile = NULL;
	*ca = init->way == WAY_UNITS ? NULL : arena_strdup(init->arena, env.ca);
	s3->ca_file = *ca ? MANIFEST_S3_CA : s3->ca_file;
	aws_env_release(&env);
	if (!*ca || strlen(*ca) <= MANIFEST_S3_CA_MAX)
		return 0;
	err_set(err, ERR_CONFIG, "the CA bundle for S3 is too large to give it to the jobs");
	return err_hint(err, "name a file with only the server's CA: --s3-ca-file FILE");
}

static void add_unit_flag(struct init *init, const char *name, const char *value)
{
	if (value)
		template_add(&init->schedule.s3, arena_printf(init->arena, "--%s=%s", name, value));
}

static int plan_schedule(struct init *init, struct err *err)
{
	struct options *o = &init->opts;
	struct schedule *s = &init->schedule;

	if (skips(init, "schedule"))
		return o->print.output
			       ? err_set(err, ERR_USAGE, "-o prints the schedule, which is skipped")
			       : 0;
	if (skips(init, "retention"))
		o->prune.last = "-1";
	bool has_rules = has_snapshot_rules(o->prune);
	if (schedule_options_read(o, init->arena, s, err) /* for the CronJob's name */ ||
	    choose_way(init, &has_rules, err) || (!has_rules && choose_rules(init, err)))
		return -1;
	if (!o->save.with_pki)
		o->save.with_pki = CHOICE_TRUE;
	const struct store_s3_settings s3 = o->store.s3;
	const char *ca = NULL;
	if (name_s3_server(init, &ca, err) || schedule_options_read(o, init->arena, s, err) ||
	    (s->keep.count && prune_check(s->prune, err)))
		return -1;
	o->store.s3 = s3;
	s->s3_ca = ca;
	if (init->way == WAY_UNITS) {
		init->units = default_path(init, true, "-systemd");
		add_unit_flag(init, "nodes", o->discover.nodes);
		add_unit_flag(init, "ssh-jump", o->ssh.jump);
		add_unit_flag(init, "ssh-port",
			      o->ssh.port ? arena_printf(init->arena, "%u", o->ssh.port) : NULL);
		return 0;
	}
	init->jobs.arena = init->arena;
	init->jobs.schedule = s;
	if (manifest_write(&o->discover, s, init->jobs.kube, &init->manifest, err) ||
	    !(init->jobs.objects = manifest_read(init->arena, buf_str(&init->manifest), err)))
		return -1;
	return init->way == WAY_APPLIED
		       ? init_jobs_plan(&init->jobs, !skips(init, "credentials") && !s->s3_role,
					err)
		       : 0;
}

static void show_schedule(const struct init *init)
{
	const struct schedule *s = &init->schedule;
	const struct init_jobs *jobs = &init->jobs;
	const char *rules = NULL;

	if (init->way == WAY_SKIPPED) {
		print_plan_line("schedule", "none, and no WAL archive");
		return;
	}
	if (init->way == WAY_UNITS)
		print_plan_line("schedule", "at %s; write systemd units to %s, because %s",
				s->calendar, init->units, init->why_units);
	else
		print_plan_line("schedule", "at \"%s\", by the CronJob %s/%s with the image %s",
				s->cron, s->namespace, s->name, s->image);
	if (init->image.len && init->way != WAY_UNITS)
		print_plan_line("image", "load it onto the control planes");
	print_plan_line("WAL",
			s->ships_wal ? "archived, for point-in-time recovery" : "not archived");
	for (size_t i = 0; i < s->keep.count; i++)
		rules = arena_join_list(init->arena, rules, " ", s->keep.items[i]);
	print_plan_line("retention", "%s", rules ? rules : "nothing is pruned");
	if (init->way == WAY_PRINTED)
		print_plan_line("objects", "print their manifests, and apply none");
	if (jobs->keeps_secret)
		print_plan_line("secret", "use %s/%s as it is", s->namespace, s->secret);
	if (jobs->created)
		print_plan_line("create", "%s", jobs->created);
	if (jobs->updated)
		print_plan_line("update", "%s", jobs->updated);
	if (init->way == WAY_APPLIED && !jobs->changed->first)
		print_plan_line("objects", "unchanged");
}

static void show_plan(struct operation_ctx *c)
{
	const struct init *init = c->own;
	static const char *const changes[] = { [PROFILE_UNCHANGED] = "keep",
					       [PROFILE_CREATED] = "create",
					       [PROFILE_UPDATED] = "update" };
	const struct options *o = &init->opts;
	const struct catalog_entry *newest = init->store.newest;
	const char *nodes = NULL;

	for (size_t i = 0; i < cluster_host_count(&init->found.cluster); i++)
		nodes = arena_join_list(init->arena, nodes, ", ", init->found.hosts[i].node.name);
	print_notice("Set up the backups of the cluster %s:", o->store.cluster_name);
	print_plan_line("nodes", "SSH works on %s", nodes);
	print_plan_line("store", "%s has %zu snapshot%s of this cluster", o->store.to,
			init->store.count, init->store.count == 1 ? "" : "s");
	print_plan_line("key", "%s %s", init->makes_key ? "create" : "use",
			o->keys.identity_files.items[0]);
	if (init->other_recipients)
		print_plan_line(
			"readers",
			"also encrypt for %s; --encrypt-to replaces the profile's recipients",
			init->other_recipients);
	if (init->kit)
		print_plan_line("kit", "%s %s", changes[init->kit_change], init->kit);
	else
		print_plan_line("kit", "the earlier one is still good; --kit FILE writes another");
	print_plan_line("profile", "%s \"%s\" in %s", changes[init->profile_change],
			init->profile->key, profile_path(init->arena));
	if (init->needs_snapshot)
		print_plan_line("snapshot", "save one, with the control plane's files");
	else
		print_plan_line("snapshot", "%s is current", newest->name);
	show_schedule(init);
	print_plan_line("drill", skips(init, "drill")
					 ? "none"
					 : "restore from the store alone, beside the live etcd");
	if (newest && metadata_has_other_recipients(&newest->metadata, init->recipients))
		print_warning("%s is encrypted for other recipients than the new snapshots will "
			      "be: keep its key",
			      newest->name);
}

/* --- the steps */

static int write_files(struct init *init, struct err *err)
{
	const struct snapshot_keys *keys = &init->opts.keys;
	const char *key = keys->identity_files.items[0];
	enum profile_change change;

	if (init->makes_key && (file_make_parents(key, err) ||
				age_identity_write(key, &keys->identities.items[0], err)))
		return -1;
	if (init->kit && kit_write(init->kit, init->profile, false, &change, err))
		return -1;
	return profile_write(init->profile, false, &change, err);
}

/* The plan's sessions may have ended while the question was open, so it logs in again. */
static int save_snapshot(const struct init *init, struct err *err)
{
	struct save_settings settings = init->opts.save;
	scoped(save_target) struct save_target target = { .arena = NULL };
	scoped(discovery) struct discovery d = { .arena = NULL };
	scoped(save_result) struct save_result saved = { .count = 0 };

	settings.with_pki = CHOICE_TRUE;
	if (save_target_init(&target, &settings, err) ||
	    save_discover(&init->opts.discover, &d, err) ||
	    snapshot_save(&target, &d, NULL, &saved, err))
		return err_in(err, "the first snapshot");
	log_progress("snapshot %s saved, with the control plane's files", saved.snapshots[0].name);
	return 0;
}

static int install_schedule(struct init *init, struct err *err)
{
	const uint64_t timeout_ms = init->opts.timeout_ms ? init->opts.timeout_ms : WAIT_MS;

	if (init->way == WAY_UNITS)
		return init_units_write(&init->schedule, init->units, err);
	if (init->image.len && init->way != WAY_SKIPPED &&
	    job_image_load(&init->found, &init->image, err))
		return -1;
	if (init->way != WAY_APPLIED)
		return 0;
	if (init_jobs_apply(&init->jobs, err))
		return -1;
	apply_hint_leftovers(&init->schedule, init->jobs.kube);
	return init_watch(&init->jobs, &init->own, timeout_ms, err);
}

/* Returns as drill_play(). */
static int run_drill(struct init *init, struct err *err)
{
	struct options *o = &init->opts;
	struct drill drill = { .settings = &o->drill,
			       .discovery.needs = NEED_NOTHING,
			       .report.snapshot = "latest" };

	*err = ERR_INIT; /* its checks collect their failures here */
	o->at = init->way == WAY_APPLIED && o->ships_wal ? "last" : NULL;
	options_link(o);
	plan_begin(&drill.plan);
	int status = drill_snapshot_read(&drill, err);
	status = status ? status : drill_nodes(&drill, err);
	if (status) {
		err_in(err, "the drill");
	} else {
		log_progress("the drill of %s has passed, at revision %llu", drill.report.snapshot,
			     (unsigned long long)drill.report.revision);
		drill.report.at = now_unix();
		status = drill_output_keep(&drill, err);
	}
	drill_release(&drill);
	return status;
}

static int run_steps(struct init *init, struct err *err)
{
	if (write_files(init, err) || (init->needs_snapshot && save_snapshot(init, err)) ||
	    install_schedule(init, err))
		return -1;
	return skips(init, "drill") ? 0 : run_drill(init, err);
}

static void tell_of_kit(const struct init *init)
{
	if (!init->kit)
		print_notice(
			"\nKeep the recovery kit safe: without it the backups cannot be read.");
	else if (!file_is_missing(init->kit))
		print_notice("\nThe recovery kit %s has the secret key.  WITHOUT IT THE BACKUPS "
			     "CANNOT BE READ.  Move it to a safe place outside this cluster and "
			     "this machine, and keep the store's credentials with it.",
			     init->kit);
}

static int finish(const struct init *init, struct err *err)
{
	const struct options *o = &init->opts;
	const struct schedule *s = &init->schedule;

	tell_of_kit(init);
	if (init->way == WAY_UNITS) {
		init_units_advise(s, init->units);
		return err_set(
			err, ERR_ALARM,
			"the store has a snapshot, but no more follow until these units run");
	}
	if (init->way == WAY_PRINTED) {
		print_notice("\nNothing is scheduled until you apply these manifests.  The jobs "
			     "take the store's credentials from a Secret:\n"
			     "  kubectl create secret generic -n %s %s --from-env-file=FILE\n"
			     "Then run init without -o, to see them work.",
			     s->namespace, s->secret);
		return manifest_print(o->print.output, init->arena, &init->manifest,
				      init->jobs.objects, err);
	}
	print_line("%s %s %s: %s%s", o->store.cluster_name,
		   init->way == WAY_SKIPPED ? "has a snapshot in" : "is backed up to", o->store.to,
		   init->way == WAY_SKIPPED ? "no more are scheduled"
		   : o->ships_wal           ? "the job and the WAL archive work"
					    : "the job works",
		   skips(init, "drill") ? "" : "; the drill has passed");
	return print_flush(err);
}

static int plan_init(struct operation_ctx *c, struct err *err)
{
	struct init *init = c->own;

	if (read_cluster_and_store(init, err) || plan_files(init, err) || plan_schedule(init, err))
		return -1;
	init->needs_snapshot =
		!init_store_is_current(&init->store, &init->own, init->recipients, now_unix());
	init->found.cluster.name = init->opts.store.cluster_name; /* for the question */
	return 0;
}

static int apply_init(struct operation_ctx *c, struct err *err)
{
	struct init *init = c->own;

	if (init_store_probe(&init->opts.store, err))
		return -1;
	const int status = run_steps(init, err);
	if (!status)
		return finish(init, err);
	tell_of_kit(init);
	print_notice("\nThe setup is not complete.  The same command goes on from here.");
	return status;
}

static int cmd_init(const struct options *opts, struct err *err)
{
	static const struct operation operation = { plan_init, NULL, show_plan, .apply = apply_init,
						    .locks_itself = true };
	scoped(init) struct init init = { .arena = arena_new(),
					  .opts = *opts,
					  .manifest = BUF_INIT(MANIFEST_TEXT_MAX),
					  .image = BUF_INIT(JOB_IMAGE_MAX) };
	struct operation_ctx c = { opts, &init.found, .own = &init };

	return read_flags(&init, err) ? -1 : operation_run(&operation, &c, err);
}

static const struct flag init_flags[] = {
	{ GROUP_ACTION, "skip", 0, FLAG_TEXTS, OPTION(skip), "PART,...",
	  "Leave out: schedule (all jobs), archive (of the WAL), retention (keep all snapshots), "
	  "credentials (the jobs' Secret), drill" },
	{ GROUP_ACTION, "with-pki", 0, FLAG_CHOICE, OPTION(save.with_pki), "true|false",
	  "Also keep the files and keys of the job's node, for a rebuild; its pod can then read "
	  "them (default: true)" },
	{ GROUP_ACTION, "yes", 'y', FLAG_BOOL, OPTION(run.yes), NULL,
	  "Do not ask for confirmation" },
	{ GROUP_ACTION, "dry-run", 0, FLAG_DRY_RUN, OPTION(dry_run), "none|client|server",
	  "Only show the plan" },
	{ GROUP_STORE, "identity", 0, FLAG_TEXTS, OPTION(keys.identity_files), "FILE",
	  "The secret key, which is made if it does not exist (default: beside the profile)" },
	{ GROUP_STORE, "encrypt-to", 0, FLAG_TEXTS, OPTION(save.encrypt_to), "age1...",
	  "Also encrypt for this age recipient; may be repeated" },
	{ GROUP_STORE, "recipients-file", 0, FLAG_TEXT, OPTION(save.recipients_file), "FILE",
	  "The same for the age recipients in this file, one per line" },
	{ GROUP_STORE, "cluster", 0, FLAG_TEXT, OPTION(store.cluster_name), "NAME",
	  "The cluster's name in the store (default: as in the kubeconfig)" },
	{ GROUP_OUTPUT, "output", 'o', FLAG_OUTPUT, OPTION(print.output), "json|yaml",
	  "Print the jobs' manifests instead of applying them" },
	{ 0 },
};

const struct command init_command = {
	.name = "init",
	.usage = "STORE",
	.args_min = 1,
	.args_max = 1,
	.about = "Set up all of a cluster's backups, and prove that they work",
	.details =
		"Checks SSH and the store, shows its plan, and asks.  It makes or takes a key,\n"
		"writes a recovery kit (--kit) and a profile, so that later commands need no\n"
		"flags, and saves a snapshot with the control plane's files.  It installs a\n"
		"CronJob that saves and prunes, the WAL archive, and the store's credentials.\n"
		"It waits for their first snapshot and segment, and drills from the store.\n"
		"\n"
		"Without a --keep rule it keeps 7 daily, 4 weekly and 6 monthly snapshots.\n"
		"Without an image, or for a directory or SFTP, it writes systemd units instead\n"
		"of the jobs, and exits with status 3.  Run again, it changes only what differs.",
	.examples = "  # Set up everything\n"
		    "  kubectl etcd-backup init s3://backups/prod --image etcd-backup:1.0\n"
		    "\n"
		    "  # Keep the jobs' manifests in git\n"
		    "  kubectl etcd-backup init s3://backups/prod --image etcd-backup:1.0 \\\n"
		    "    -o yaml > etcd-backup.yaml\n",
	.flags = { init_flags, job_flags, keep_flags, trial_flags, ssh_flags, cluster_flags,
		   s3_flags },
	.run = cmd_init,
};
