/*
 * status: shows the members' health and the age of the newest snapshot.
 */
#include "base/log.h"
#include "base/mem.h"
#include "base/tree.h"
#include "cluster/cluster_uid.h"
#include "cluster/fingerprints.h"
#include "kube/kube_api.h"
#include "pitr/wal_archive.h"
#include "plugin/cli/options.h"
#include "plugin/status/status_print.h"
#include "store/clusters.h"
#include "store/signers.h"

enum { REQUEST_MS = 10 * 1000 };

#define OUR_LABEL "?labelSelector=app.kubernetes.io%2Fname%3Detcd-backup"

static const struct tree *list_items(struct kube *kube, struct arena *arena, const char *path,
				     struct err *err)
{
	return tree_get(kube_get(kube, arena, path, deadline_in(REQUEST_MS), err), "items");
}

/* Sets s->cronjobs, s->job_pods and s->archives, unless the API is down or the user may not list them. */
static void read_cronjobs(const struct options *opts, struct status *s)
{
	struct arena *arena = s->arena;
	struct tree *out = tree_list(arena);
	struct err err = ERR_INIT;
	scoped(kube) struct kube *kube = opts->discover.nodes ? NULL : kube_new(&opts->kube, &err);
	const struct tree *items =
		kube ? list_items(kube, arena, "/api/v1/configmaps" OUR_LABEL, &err) : NULL;

	if (items && items->first)
		s->job_pods = list_items(kube, arena, "/api/v1/pods" OUR_LABEL, &err);
	if (items)
		s->archives = list_items(kube, arena,
					 "/apis/apps/v1/deployments" OUR_LABEL "-archive", &err);
	if (err.code)
		log_at(1, "cannot read the status of the CronJobs: %s", err.text);
	for (const struct tree *at = items ? items->first : NULL; at; at = at->next) {
		const struct tree *metadata = tree_get(at, "metadata");
		struct tree *job = tree_map(arena);
		tree_set_string(arena, job, "cronjob",
				arena_printf(arena, "%s/%s", tree_string(metadata, "namespace"),
					     tree_string(metadata, "name")));
		for (const struct tree *value = tree_first(at, "data"); value; value = value->next)
			tree_set_string(arena, job, value->key, tree_text(value));
		tree_add(out, job);
	}
	s->cronjobs = out;
}

/* The cluster as the metadata of a snapshot would describe it now. */
static struct metadata describe_cluster(struct discovery *d, const struct catalog *catalog)
{
	struct metadata own = { .cluster = d->cluster,
				.cluster_uid = cluster_uid(d, cluster_is_emptied(d)) };

	for (size_t i = 0; i < own.cluster.count; i++)
		if (d->nodes[i].host_key && d->nodes[i].host_key[0])
			own.cluster.members[i].host_key = d->nodes[i].host_key;
	clusters_recognise(&own, catalog);
	pki_fingerprints_now(d, own.fingerprints);
	return own;
}

/* An unreadable store becomes an alarm.  Only a failure to open it is an error. */
static int read_store(const struct options *opts, struct discovery *d, struct catalog *catalog,
		      struct status *s, struct err *err)
{
	scoped(store) struct store *store = NULL;

	if (store_options_open(&opts->store, opts->store.from, -1, &store, err))
		return -1;
	if (catalog_read(store, catalog, err)) {
		s->backup.error = arena_strdup(s->arena, err->text);
		*err = ERR_INIT;
		return 0;
	}
	signers_distrust(catalog, pki_fingerprints_etcd_cas(d), false);
	struct err no_wal = ERR_INIT;
	const bool is_listed = !wal_archive_mark(store, catalog, &no_wal);
	struct metadata own = describe_cluster(d, catalog);
	status_find_backup(&own, cluster_is_emptied(d), catalog, &s->backup);
	const char *uid = own.cluster_uid;
	if (s->backup.newest && (!uid || s->backup.replaced))
		uid = s->backup.newest->metadata.cluster_uid;
	if (!is_listed || wal_state_read(store, uid, &s->backup.wal_state, &no_wal))
		s->backup.wal_error = arena_strdup(s->arena, no_wal.text);
	status_find_span(s, catalog);
	status_ask_keys(s, catalog);
	status_find_rebuild(s->arena, &own, catalog, &s->backup);
	if (s->backup.unreadable)
		print_warning(
			"%zu metadata files in %s cannot be read; some may belong to this cluster",
			s->backup.unreadable, opts->store.from);
	if (s->backup.report_unreadable)
		print_warning("cannot tell whether %s was drilled: %s",
			      s->backup.report_unreadable->name,
			      s->backup.report_unreadable->report_error);
	return 0;
}

static int cmd_status(const struct options *opts, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(discovery) struct discovery d = { .allow_failed_nodes = true,
						 .use_earlier_nodes = true };
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct status s = { .arena = arena,
			    .found = &d,
			    .backup.url = opts->store.from,
			    .allow_no_files = opts->save.with_pki == CHOICE_FALSE,
			    .max_age_ms = opts->max_age_ms,
			    .max_drill_age_ms = opts->max_drill_age_ms };

	if ((opts->max_age_ms || opts->max_drill_age_ms) && !opts->store.from)
		return err_set(err, ERR_USAGE, "%s needs --from URL",
			       opts->max_age_ms ? "--max-age" : "--max-drill-age");
	if (discover(&opts->discover, NULL, &d, err))
		return -1;
	discover_log_warnings(&d);
	cluster_find_emptied(&d);
	status_ask(&s);
	if (opts->store.from && read_store(opts, &d, &catalog, &s, err))
		return -1;
	read_cronjobs(opts, &s);
	s.now = now_unix();
	status_find_alarms(&s);
	if (status_print(&s, &opts->print, err))
		return -1;
	if (!s.alarm_count)
		return 0;
	if (!output_is_document(opts->print.output) && opts->print.output != OUTPUT_NAME &&
	    terminal_width(stdout) && terminal_width(stderr))
		err_set(err, ERR_ALARM, "%zu alarm%s, shown above", s.alarm_count,
			s.alarm_count == 1 ? "" : "s");
	else if (s.alarm_count == 1)
		err_set(err, ERR_ALARM, "%s", s.alarms[0]);
	else
		err_set(err, ERR_ALARM, "%.400s; and %zu more", s.alarms[0], s.alarm_count - 1);
	const char *next = status_next_step(&s);
	return next ? err_hint(err, "%s", next) : -1;
}

static const struct flag status_flags[] = {
	{ GROUP_STORE, "from", 0, FLAG_TEXT, OPTION(store.from), "URL",
	  "The store: a directory, s3://bucket/prefix, azure://container/prefix or "
	  "sftp://user@host/dir" },
	{ GROUP_ACTION, "max-age", 0, FLAG_DURATION, OPTION(max_age_ms), "6h",
	  "Exit with 3 when this cluster's newest snapshot in --from is older, or there is none" },
	{ GROUP_ACTION, "max-drill-age", 0, FLAG_DURATION, OPTION(max_drill_age_ms), "7d",
	  "Exit with 3 when none of this cluster's snapshots in --from passed a drill in that "
	  "time" },
	{ GROUP_ACTION, "with-pki", 0, FLAG_CHOICE, OPTION(save.with_pki), "true|false",
	  "Exit with 3 when --from lacks the control plane's keys, which a rebuild needs (default: "
	  "true)" },
	{ 0 },
};

const struct command status_command = {
	.name = "status",
	.about = "Show the members' health and the newest snapshot",
	.details =
		"Shows each member's role, revision, size and alarms, how far it is behind the\n"
		"leader, and when its certificates expire.  With --from it also shows this\n"
		"cluster's newest snapshot, the span of time that --at can restore, and whether\n"
		"the store could rebuild the cluster.\n"
		"It asks the API servers, too, and makes the checks of a restore.  Exits with\n"
		"3 when something is wrong.",
	.examples = "  # Are the members healthy?\n"
		    "  kubectl etcd-backup status --ssh-user root\n"
		    "\n"
		    "  # For a monitor: fails when the newest snapshot is older than 6 hours\n"
		    "  kubectl etcd-backup status --from s3://backups/prod --max-age 6h -q\n",
	.flags = { status_flags, output_flags, ssh_flags, cluster_flags, s3_flags },
	.run = cmd_status,
};
