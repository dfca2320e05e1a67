#include "cluster/database_files.h"

#include "cluster/live_snapshot.h"
#include "cluster/member_state.h"
#include "kube/stored_object.h"
#include "node/scripts.h"
#include "service/probe.h"
#include "service/service.h"
#include "steps/paths.h"

enum { ASK_MS = 10 * 1000, LOOK_MS = 5 * 60 * 1000, COPY_MS = 30 * 60 * 1000 };
enum { FILES_MAX = 32, LIST_MAX = 64 * 1024 };

/* Fills in the rest of *file.  -1: CORRUPT, UNSAFE (it has no kubeadm-config), or as node_run. */
static int look_at(struct database_file *file, bool needs_kubeadm, struct err *err)
{
	static const char *const keys[] = { KUBEADM_KEYS };
	scoped(arena) struct arena *arena = arena_new();
	const char *any_key = NULL; /* grep takes each line for a pattern */
	struct bolt_info info;
	int lacks = 0;

	for (size_t i = 0; i < LENGTH(keys); i++)
		any_key = arena_join_list(arena, any_key, "\n", keys[i]);

	if (database_file_info(file, &info, err) ||
	    (needs_kubeadm && node_try(file->node, argv("grep", "-qF", "-e", any_key, file->path),
				       deadline_in(LOOK_MS), NULL, &lacks, err)))
		return -1;
	file->revision = info.revision;
	return lacks == 1 ? err_set(err, ERR_UNSAFE,
				    "it has no kubeadm-config: etcd has started empty")
			  : 0;
}

int database_files_check(struct node *node, const char *data_dir, struct err *err)
{
	scoped(mem) char *path = path_database(data_dir);

	return look_at(&(struct database_file){ .node = node, .path = path }, true, err);
}

void database_files_applied(struct node *node, const char *data_dir, uint64_t *index,
			    uint64_t *term)
{
	scoped(mem) char *path = path_database(data_dir);
	struct bolt_info info;
	const bool known = !database_file_info(
		&(struct database_file){ .node = node, .path = path }, &info, NO_ERR);

	*index = known ? info.consistent_index : 0;
	*term = known ? info.term : 0;
}

struct survey {
	const struct discovery *d;
	struct host *found; /* those of `d`, if they are to be filled in */
	bool empty_will_do;
	struct database_file files[CLUSTER_MEMBERS_MAX]
				  [FILES_MAX]; /* by node; path NULL ends them */
};

static int survey_member(struct node *node, void *arg, struct err *err)
{
	struct survey *survey = arg;
	const struct member *m = &survey->d->cluster.members[node->index];
	struct host *found = &survey->found[node->index];
	scoped(mem) char *path = path_database(m->data_dir);
	scoped(mem) char *wal = path_wal(m->data_dir, m->wal_dir);
	struct database_file file = { .node = node, .path = path };
	struct err damaged_log = ERR_INIT; /* the database is of use without it */
	uint64_t member_id;

	if (!found->read || found->answers)
		return 0;
	if (look_at(&file, m->by_kubeadm && !survey->empty_will_do, err))
		found->file_fault = arena_strdup(found->arena, err->text);
	found->file_revision = file.revision;
	found->has_empty_file = file.revision && found->file_fault;
	probe_wal_ids(node, wal, deadline_in(LOOK_MS), &member_id, &found->cluster_id,
		      &damaged_log);
	return 0;
}

void database_files_survey(struct discovery *d, bool empty_will_do)
{
	struct survey survey = { .d = d, .found = d->hosts, .empty_will_do = empty_will_do };

	fleet_run(d->fleet, survey_member, &survey, NULL, NO_ERR);
}

struct examination {
	struct discovery *d;
	const char *prefix;
};

static void note_data(struct host *host, const struct err *why)
{
	if (host->data_fault)
		return;
	host->data_fault = why->code == ERR_CORRUPT && !host->answers ? "damaged" : NULL;
	host->data_detail = arena_strdup(host->arena, why->text);
}

static void examine_stopped(struct host *host, const struct member *m)
{
	scoped(mem) char *wal = path_wal(m->data_dir, m->wal_dir);
	const struct service etcd = service_etcd(&host->node, m);
	struct err why = ERR_INIT;
	struct service_end end;
	uint64_t member_id;

	if (probe_wal_ids(&host->node, wal, deadline_in(ASK_MS), &member_id, &host->cluster_id,
			  &why)) {
		note_data(host, &why);
		if (why.cause == CAUSE_MISSING)
			host->data_fault = "missing";
	}
	if (!host->data_fault && service_last_end(&etcd, NULL, deadline_in(ASK_MS), &end) &&
	    end.line[0])
		host->last_words = arena_strdup(host->arena, end.line);
}

/*
 * A member that has restarted serves no client until it has a quorum.  But it opens its port for
 * metrics once it has walked all pages, and read all keys and its WAL (server/embed/etcd.go).
 */
static bool has_loaded_data(struct host *host, const struct member *m)
{
	const unsigned ports[] = { url_port(m->metrics_url), 0 };
	unsigned open = 0;
	bool is_held = false;

	return ports[0] && !host->last_words &&
	       !probe_listening(&host->node, NULL, ports, deadline_in(ASK_MS), &open, NO_ERR) &&
	       open && !probe_db_held(&host->node, m, deadline_in(ASK_MS), &is_held, NO_ERR) &&
	       is_held;
}

static int examine_wal(struct node *node, void *arg, struct err *err)
{
	const struct examination *e = arg;
	struct host *host = &e->d->hosts[node->index];
	const struct member *m = &e->d->cluster.members[node->index];

	if (!host->read || host->status.leader || host->unfinished_run) /* a run moves the data */
		return 0;
	if (!host->answers)
		examine_stopped(host, m);
	const bool is_stopped = member_state(host) == MEMBER_STOPPED;
	const bool has_loaded = is_stopped && has_loaded_data(host, m);
	host->history = member_history_end(node, m, e->prefix, !is_stopped || has_loaded, err);
	if (host->history.is_cut_short)
		note_data(host, err);
	else if (host->history.stored && host->history.stored < host->history.applied)
		host->data_detail = "its WAL ends before the last entry of its database";
	host->data_is_sound = has_loaded && !host->data_detail;
	return 0;
}

static int read_meta_pages(struct node *node, void *copy, struct err *err)
{
	return database_copy_begin(node, copy, deadline_in(ASK_MS), err);
}

/* -1: CORRUPT only if the file is damaged, and not if etcd has written to it meanwhile. */
static int check_database(const struct discovery *d, size_t member, uint64_t size_max,
			  struct err *err)
{
	scoped(mem) char *path = path_database(d->cluster.members[member].data_dir);
	struct member_snapshot stream = { .deadline = deadline_in(COPY_MS),
					  .allow_degraded = true,
					  .file = path };
	struct database_copy before = { .path = path }, after = before;
	scoped(live_database) struct live_database copy = LIVE_DATABASE_INIT;

	if (fleet_run_on(d->fleet, member, read_meta_pages, &before, err))
		return -1;
	if (before.size > size_max)
		return err_set(err, ERR_USAGE, "its database has %s, which only recover reads",
			       SIZE_TEXT(before.size));
	if (!live_database_of(d, member, &stream, &copy, err))
		return 0;
	if (fleet_run_on(d->fleet, member, read_meta_pages, &after, NO_ERR) ||
	    after.txid != before.txid)
		return err_set(err, ERR_ETCD,
			       "its database did not stay the same while it was read");
	return -1;
}

static void note_database(struct host *host, const struct err *why)
{
	note_data(host, why);
	if (why->code == ERR_CORRUPT)
		host->database_fault = arena_strdup(host->arena, why->text);
}

static bool has_data(const struct discovery *d)
{
	for (const struct host *h = d->hosts; h < d->hosts + d->cluster.count; h++)
		if ((h->answers && !h->emptied) || h->data_is_sound || h->has_database)
			return true;
	return false;
}

void cluster_examine_silent(struct discovery *d, uint64_t size_max)
{
	fleet_run(d->fleet, examine_wal, &(struct examination){ d, discover_key_prefix(d) }, NULL,
		  NO_ERR);
	for (size_t i = 0; i < d->cluster.count; i++) {
		struct host *host = &d->hosts[i];
		struct err why = ERR_INIT;
		if ((host->data_fault || member_state(host) == MEMBER_DAMAGED) && !has_data(d) &&
		    !(host->has_database = !check_database(d, i, size_max, &why)))
			note_database(host, &why);
		if (member_state(host) != MEMBER_STOPPED || host->unfinished_run ||
		    host->data_is_sound)
			continue;
		if (check_database(d, i, size_max, &why))
			note_database(host, &why);
		host->data_is_sound = !host->data_detail;
	}
}

void database_files_distrust(struct discovery *d, size_t host)
{
	d->hosts[host].file_fault = "it is damaged";
}

static int find_files(struct node *node, void *arg, struct err *err)
{
	struct survey *survey = arg;
	const struct member *m = &survey->d->cluster.members[node->index];
	const struct host *found = &survey->d->hosts[node->index];
	struct database_file *files = survey->files[node->index];
	scoped(buf) struct buf list = BUF_INIT(LIST_MAX);
	size_t count = 0;

	if (!found->read && found->read_error.cause != CAUSE_NO_DATA_DIR)
		return 0;
	if (node_run(node, argv(SH(databases), found->read ? m->data_dir : DEFAULT_DATA_DIR),
		     deadline_in(LOOK_MS), &list, err))
		return -1;
	scoped(mem) char *live = found->read ? path_database(m->data_dir) : NULL;
	for (const char *at = buf_str(&list), *end; (end = strchr(at, '\n')) && count < FILES_MAX;
	     at = end + 1) {
		const char *path = arena_strndup(found->arena, at, (size_t)(end - at));
		struct database_file file = { .node = node, .path = path };
		struct err why = ERR_INIT;
		/* of a member that answers, the status tells the revision */
		const bool skips_live = found->file_fault || found->data_fault ||
					(survey->empty_will_do && found->answers);
		if (!path_is_plain(file.path) || (skips_live && text_same(file.path, live)))
			continue;
		if (look_at(&file, (m->by_kubeadm || !found->read) && !survey->empty_will_do, &why))
			log_at(1, "%s: %s: %s", node->name, file.path, why.text);
		else
			files[count++] = file;
	}
	return 0;
}

uint64_t database_files_highest_revision(const struct discovery *d)
{
	struct survey survey = { .d = d, .empty_will_do = true };
	struct err err = ERR_INIT;
	uint64_t highest = 0;

	if (fleet_run(d->fleet, find_files, &survey, NULL, &err))
		log_at(1, "cannot look for other databases on %s", err.text);
	for (size_t i = 0; i < d->cluster.count; i++)
		for (size_t k = 0; k < FILES_MAX; k++)
			if (survey.files[i][k].revision > highest)
				highest = survey.files[i][k].revision;
	return highest;
}

void database_files_find_aside(const struct discovery *d,
			       struct aside_files out[CLUSTER_MEMBERS_MAX],
			       struct err errs[CLUSTER_MEMBERS_MAX])
{
	struct survey survey = { .d = d };

	fleet_each(d->fleet, find_files, &survey, NULL, errs, NULL, NULL);
	for (size_t i = 0; i < d->cluster.count; i++) {
		scoped(mem) char *live =
			d->hosts[i].read ? path_database(d->cluster.members[i].data_dir) : NULL;
		out[i] = (struct aside_files){ .all = tree_list(d->arena) };
		for (const struct database_file *f = survey.files[i];
		     f < survey.files[i] + FILES_MAX && f->path; f++) {
			if (text_same(f->path, live))
				continue;
			tree_addf(d->arena, out[i].all, "%s has revision %llu, written at %s",
				  f->path, (unsigned long long)f->revision,
				  TIME_TEXT(f->written_at));
			if (f->revision > out[i].newest.revision)
				out[i].newest = *f;
		}
	}
}

size_t database_files_print(const struct discovery *d, const char *nodes)
{
	struct survey survey = { .d = d };
	const struct database_file *newest = NULL;
	struct err err = ERR_INIT;
	size_t count = 0;

	if (fleet_run(d->fleet, find_files, &survey, NULL, &err))
		log_warning("cannot look for other databases on %s", err.text);
	for (size_t i = 0; i < d->cluster.count; i++)
		for (const struct database_file *f = survey.files[i];
		     f < survey.files[i] + FILES_MAX && f->path; f++) {
			if (!count++)
				log_notice("These databases are left on the nodes:");
			log_notice("  %s: %s: revision %llu, %s, written %s", f->node->name,
				   f->path, (unsigned long long)f->revision, SIZE_TEXT(f->size),
				   TIME_TEXT(f->written_at));
			newest = !newest || f->written_at > newest->written_at ? f : newest;
		}
	if (newest)
		log_notice("To save the newest file, though a store may have later data: kubectl "
			   "etcd-backup save left.db --member %s --database %s%s%s",
			   newest->node->name, newest->path, nodes ? " --nodes " : "",
			   nodes ? nodes : "");
	return count;
}
