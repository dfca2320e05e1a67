/* schedule: prints what makes regular saves: a CronJob, or systemd units. */
#include "cluster/earlier_nodes.h"
#include "plugin/cli/options.h"
#include "plugin/cli/version.h"
#include "plugin/schedule/apply.h"
#include "plugin/schedule/manifest.h"
#include "plugin/schedule/times.h"
#include "plugin/schedule/units.h"
#include "store/catalog.h"

/* Adds the table's string and bool flags that are set, as --name=value. */
static void add_flags(struct template_value *value, struct arena *arena, const struct options *opts,
		      const struct flag *flag)
{
	for (; flag->name; flag++) {
		const void *field = (const char *)opts + flag->field;
		const struct texts *texts = flag->kind == FLAG_TEXTS ? field : NULL;
		const char *text = flag->kind == FLAG_TEXT   ? *(const char *const *)field
				   : flag->kind != FLAG_BOOL ? NULL
				   : *(const bool *)field    ? "true"
							     : NULL;
		if (text)
			template_add(value, arena_printf(arena, "--%s=%s", flag->name, text));
		for (size_t i = 0; texts && i < texts->count; i++)
			template_add(value,
				     arena_printf(arena, "--%s=%s", flag->name, texts->items[i]));
	}
}

static const char *image_of(const struct options *opts)
{
	return opts->image ? opts->image : RELEASE_IMAGE;
}

static int check_flags(const struct options *opts, struct err *err)
{
	if (opts->systemd && (!opts->store.to || !strstr(opts->store.to, "://")))
		return err_set(err, ERR_USAGE,
			       "--systemd needs --to s3://..., azure://... or sftp://...; for a "
			       "local directory, run `save --to DIR` from cron");
	if (opts->systemd && (opts->cron || opts->image || opts->name || opts->discover.nodes ||
			      opts->monitoring.push_metrics || opts->drill_cron || opts->s3_role ||
			      opts->save.plaintext || opts->save.recipients_file ||
			      opts->save.with_pki == CHOICE_FALSE))
		return err_set(err, ERR_USAGE,
			       "--systemd takes only --to, --every, --time-of-day, --time-zone, "
			       "--keep rules, --archive, --cluster, --encrypt-to and the S3 flags; "
			       "set the rest in /etc/etcd-backup/env");
	if (opts->image && text_ends(opts->image, ".tar"))
		return err_set(err, ERR_USAGE, "only init loads an archive: give --image a name");
	if (opts->store.version_at)
		return err_set(err, ERR_USAGE, "schedule cannot be combined with --s3-version-at");
	if (opts->print.output != OUTPUT_TABLE && opts->systemd)
		return err_set(err, ERR_USAGE, "-o cannot be used with --systemd");
	if (!opts->systemd && (!opts->store.to || !store_credential_names(opts->store.to)))
		return err_set(
			err, ERR_USAGE,
			"schedule needs --to s3://bucket/prefix or azure://container/prefix; for "
			"other stores, use --systemd on a machine outside the cluster");
	if (!opts->systemd && !image_of(opts))
		return err_set(err, ERR_USAGE,
			       "schedule needs --image NAME, an image of this program in your "
			       "registry; build it with `make image`");
	return 0;
}

/* Without any rule all snapshots stay, but the WAL must not grow without end. */
static void add_keep_flags(const struct options *opts, struct arena *arena, struct schedule *s)
{
	struct prune_settings *keep = arena_alloc(arena, sizeof(*keep));

	*keep = opts->prune;
	s->prune = keep;
	add_flags(&s->keep, arena, opts, keep_flags);
	if (s->ships_wal && !opts->systemd && s->keep.count == (keep->wal != NULL)) {
		keep->last = "-1";
		template_add(&s->keep, "--keep-last=-1");
	}
	if (s->ships_wal && s->keep.count && !keep->wal)
		template_add(&s->keep, "--keep-wal=" KEEP_WAL_DEFAULT);
}

int schedule_options_read(const struct options *opts, struct arena *arena, struct schedule *s,
			  struct err *err)
{
	struct times *times = arena_alloc(arena, sizeof(*times));

	if (opts->drill_cron && strcmp(opts->drill_cron, "weekly") != 0 &&
	    !strpbrk(opts->drill_cron, " @"))
		return err_set(err, ERR_USAGE, "--drill takes weekly or a cron expression");
	if (opts->cron && (opts->every_ms || opts->time_of_day))
		return err_set(err, ERR_USAGE,
			       "--cron cannot be used with --every or --time-of-day");
	if (opts->monitoring.push_metrics && strchr(opts->monitoring.push_metrics, '@'))
		return err_set(err, ERR_USAGE,
			       "--push-metrics must not contain a password: anyone who can read "
			       "the CronJob would see it");
	if (opts->s3_role && strncmp(opts->store.to, "s3://", 5) != 0)
		return err_set(err, ERR_USAGE, "--s3-role needs a store that begins with s3://");
	if (!opts->cron && times_read(opts->every_ms, opts->time_of_day, times, err))
		return -1;
	*s = (struct schedule){
		.namespace = opts->namespace_ ? opts->namespace_ : "etcd-backup",
		.name = opts->name ? opts->name : "etcd-backup",
		.cron = opts->cron ? opts->cron : times->cron,
		.calendar = times->calendar,
		.time_zone = opts->time_zone,
		.push_metrics = opts->monitoring.push_metrics,
		.ships_wal = opts->ships_wal,
		.save = &opts->save,
		.image = image_of(opts),
		.secret = opts->secret ? opts->secret : "etcd-backup",
		.s3_role = opts->s3_role,
		.drill_cron =
			text_same(opts->drill_cron, "weekly") ? "15 4 * * 1" : opts->drill_cron,
		.drill_secret = opts->drill_secret ? opts->drill_secret : "etcd-backup-drill",
	};
	if (s->drill_cron && strcmp(s->secret, s->drill_secret) == 0)
		return err_set(err, ERR_USAGE,
			       "--drill-secret must differ from --secret: the save job can read "
			       "every key of that Secret");
	add_keep_flags(opts, arena, s);
	add_flags(&s->s3, arena, opts, s3_flags);
	return 0;
}

/* Whoever may not list the CronJobs can still print a manifest. */
static int check_other_schedules(struct kube *kube, const struct schedule *s, struct err *err)
{
	if (!apply_check_others(kube, s, err))
		return 0;
	if (err->cause != CAUSE_DENIED)
		return -1;
	print_warning("cannot tell whether another CronJob saves to this store: %s", err->text);
	*err = ERR_INIT;
	return 0;
}

#define ADVICE                                                                                \
	"Without them, rebuild cannot use the job's snapshots.  Add --with-pki, or run this " \
	"now and after each upgrade: kubectl etcd-backup save --to %s --encrypt-to age1..."

/*
 * A CronJob without --with-pki fills a store that `rebuild` cannot use by itself.  So this warns
 * unless a snapshot there has the control plane's files of the kubeconfig's cluster.  It does
 * nothing if --with-pki was given, be it true or false.
 */
static void warn_no_keys(const struct save_settings *settings, const struct kubeconfig *config)
{
	const char *url = settings->store->to;
	scoped(store) struct store *store = NULL;
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct err err = ERR_INIT;

	if (settings->with_pki != CHOICE_DEFAULT)
		return;
	if (store_options_open(settings->store, url, -1, &store, &err) ||
	    catalog_read(store, &catalog, &err)) {
		print_warning("cannot tell whether %s has the control plane's keys (%s).  " ADVICE,
			      url, err.text, url);
		return;
	}
	for (size_t i = 0; i < catalog.count; i++) {
		const struct catalog_entry *entry = &catalog.entries[i];
		if (entry->state == CATALOG_OK && entry->metadata.control_plane_files.name &&
		    metadata_fits_kubeconfig(&entry->metadata, config))
			return;
	}
	print_warning("nothing in %s has the control plane's keys.  " ADVICE, url, url);
}

static int cmd_schedule(const struct options *opts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(MANIFEST_TEXT_MAX);
	struct schedule s;

	if (check_flags(opts, err) || schedule_options_read(opts, arena, &s, err))
		return -1;
	if (opts->systemd) {
		for (const struct tree *at = units_make(arena, &s)->first; at; at = at->next)
			print_line("# %s\n%s", at->key, at->text);
		return print_flush(err);
	}
	scoped(kube) struct kube *kube = kube_new(&opts->kube, err);
	if (!kube || manifest_write(&opts->discover, &s, kube, &text, err))
		return -1;
	const struct tree *objects = manifest_read(arena, buf_str(&text), err);
	if (!objects || check_other_schedules(kube, &s, err) ||
	    manifest_print(opts->print.output, arena, &text, objects, err))
		return -1;
	apply_hint_leftovers(&s, kube);
	warn_no_keys(&opts->save, &kube->config);
	return 0;
}

const struct flag job_flags[] = {
	{ GROUP_ACTION, "every", 0, FLAG_DURATION, OPTION(every_ms), "1d",
	  "Interval between snapshots: must divide an hour or a day evenly, or be 1d or 7d" },
	{ GROUP_ACTION, "time-of-day", 0, FLAG_TEXT, OPTION(time_of_day), "02:15",
	  "Time of day that the interval is aligned to" },
	{ GROUP_ACTION, "cron", 0, FLAG_TEXT, OPTION(cron), "'15 2 * * *'",
	  "Cron expression, instead of --every and --time-of-day" },
	{ GROUP_ACTION, "time-zone", 0, FLAG_TEXT, OPTION(time_zone), "Europe/Berlin",
	  "Time zone of the schedule (default: kube-controller-manager's, usually UTC)" },
	{ GROUP_ACTION, "image", 0, FLAG_TEXT, OPTION(image), "NAME",
	  "Container image of this program (default in a release: its own); init also takes "
	  "FILE.tar, and loads it onto the control planes" },
	{ GROUP_ACTION, "drill", 0, FLAG_TEXT, OPTION(drill_cron), "weekly",
	  "Also drill the newest snapshot in a pod: weekly (Mondays), or a cron expression" },
	{ GROUP_ACTION, "namespace", 'n', FLAG_TEXT, OPTION(namespace_), "etcd-backup",
	  "Namespace of the CronJob" },
	{ GROUP_ACTION, "name", 0, FLAG_TEXT, OPTION(name), "etcd-backup", "Name of the CronJob" },
	{ GROUP_STORE, "secret", 0, FLAG_TEXT, OPTION(secret), "etcd-backup",
	  "Secret in --namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and the like, or "
	  "with AZURE_STORAGE_SAS_URL" },
	{ GROUP_STORE, "s3-role", 0, FLAG_TEXT, OPTION(s3_role), "ARN",
	  "Role that the pods assume with a token of their ServiceAccount, in place of a static "
	  "key" },
	{ GROUP_STORE, "drill-secret", 0, FLAG_TEXT, OPTION(drill_secret), "etcd-backup-drill",
	  "Secret in --namespace whose `identity` decrypts the snapshots, for the drill only" },
	{ GROUP_OUTPUT, "push-metrics", 0, FLAG_TEXT, OPTION(monitoring.push_metrics), "URL",
	  "Send metrics to this Pushgateway" },
	{ 0 },
};

static const struct flag schedule_flags[] = {
	{ GROUP_STORE, "to", 0, FLAG_TEXT, OPTION(store.to), "URL",
	  "Store for the snapshots: s3://bucket/prefix or azure://container/prefix" },
	{ GROUP_ACTION, "with-pki", 0, FLAG_CHOICE, OPTION(save.with_pki), "true|false",
	  "Also keep the files and keys of the job's node, for a rebuild; its pod can then read "
	  "them (default: false)" },
	{ GROUP_ACTION, "archive", 0, FLAG_BOOL, OPTION(ships_wal), NULL,
	  "Also ship etcd's WAL to the store, for restore --at; the job prunes it, see "
	  "--keep-wal" },
	{ GROUP_ACTION, "systemd", 0, FLAG_BOOL, OPTION(systemd), NULL,
	  "For a machine outside the cluster: print a service and a timer" },
	{ 0 },
};

const struct command schedule_command = {
	.name = "schedule",
	.about = "Print a CronJob, or systemd units, for regular snapshots",
	.details =
		"Prints the manifest of a CronJob that saves this cluster's etcd to S3 or\n"
		"Azure Blob.  It changes nothing: init installs the jobs.  With any --keep rule\n"
		"the job also prunes.  It runs on a control-plane node and needs neither SSH\n"
		"nor a kubeconfig.  It can encrypt snapshots, but not decrypt them.",
	.examples =
		"  # Every night, kept for a week\n"
		"  kubectl etcd-backup schedule --to s3://backups/prod --encrypt-to age1... \\\n"
		"    --image etcd-backup:1.0 --keep-daily 7 | kubectl apply --server-side -f -\n"
		"\n"
		"  # Every 6 hours, to keep the manifest in git\n"
		"  kubectl etcd-backup schedule --to s3://backups/prod --encrypt-to age1... \\\n"
		"    --image etcd-backup:1.0 --every 6h > etcd-backup.yaml\n",
	.flags = { schedule_flags, job_flags, recipient_flags, keep_flags, document_flags,
		   cluster_flags, s3_flags },
	.run = cmd_schedule,
};
