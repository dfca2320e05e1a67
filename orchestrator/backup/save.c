/* Chooses the members to save, and says what the user should know of their snapshots. */
#include "backup/save_parts.h"

#include "cluster/cluster_uid.h"
#include "cluster/database_files.h"
#include "cluster/member_state.h"
#include "cluster/other_etcd.h"
#include "cluster/pick_member.h"
#include "cluster/unlisted_members.h"
#include "db/object_name.h"

#include <stdlib.h>

enum { DAY_MS = 24 * 3600 * 1000 };

/*
 * Under an --etcd-prefix of its own, the cluster's data may lie under an earlier prefix.  A FILE of
 * that is worth having, and takes no other snapshot's place.
 */
static void allow_other_prefix(const struct save_settings *settings, struct discovery *d)
{
	if (settings->store->to || !cluster_is_emptied(d) ||
	    text_same(discover_key_prefix(d), OBJECT_PREFIX_DEFAULT))
		return;
	log_warning("etcd has no kubeadm-config under %s: has this cluster lost its data?",
		    discover_key_prefix(d));
	cluster_accept_emptied(d);
}

/* Finds out which members have this cluster's data. */
static void examine_members(const struct save_settings *settings, struct discovery *d,
			    const char *member)
{
	size_t healthy;

	if (settings->allow_empty || settings->database)
		cluster_accept_emptied(d);
	if (settings->database) { /* what runs there now says nothing about that file */
		cluster_ignore_answers(d);
		return;
	}
	allow_other_prefix(settings, d);
	if (settings->allow_degraded &&
	    (settings->all_members || pick_member(d, member, false, &healthy, NO_ERR)))
		database_files_survey(d, settings->allow_empty);
}

/* Sets save->chosen.  With --all-members why[i] says why a member cannot be saved. */
static int choose_members(struct save *save, const char *member, struct err why[], struct err *err)
{
	const struct save_settings *settings = save->settings;
	uint8_t id[8];
	size_t chosen;

	if (settings->all_members) {
		random_bytes(id, sizeof(id));
		digest_hex(id, sizeof(id), save->set);
		return pick_members(save->found, settings->allow_degraded, save->chosen, why, err);
	}
	if (pick_member(save->found, member, settings->allow_degraded || settings->database,
			&chosen, err))
		return -1;
	save->chosen[chosen] = true;
	return 0;
}

/* Returns -1 if any save failed.  *err is the last failure; earlier ones are warnings. */
static int report_failures(const struct save *save, const struct err why[], struct err *err)
{
	size_t count = save->found->cluster.count, complete = save_at(save, SAVE_COMPLETE, NULL);
	const struct err *last = NULL;

	if (!save->settings->all_members)
		return complete ? 0 : -1;
	for (size_t i = 0; i < count; i++) {
		const struct err *one = save->chosen[i] ? &save->parts[i].err : &why[i];
		if (!one->code)
			continue;
		if (last && strcmp(last->text, one->text) != 0)
			log_warning("%s", last->text);
		last = one;
	}
	if (!last)
		return 0;
	*err = *last;
	return err_in(err, "%zu of %zu members have a snapshot", complete, count);
}

static void warn_unreachable(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (!d->hosts[i].read && !member_runs(&d->hosts[i]))
			log_warning("%s does not answer and is skipped: %s", d->hosts[i].node.name,
				    d->hosts[i].why_no_answer);
}

static void warn_alarms(const struct save *save)
{
	const struct discovery *d = save->found;
	unsigned errors = 0;

	discover_log_warnings(d);
	for (size_t i = 0; i < d->cluster.count; i++)
		errors |= save->chosen[i] ? d->hosts[i].status.error_flags : 0;
	if (errors & ETCD_NO_SPACE)
		log_warning("etcd is full (alarm NOSPACE): the snapshot has that alarm, too");
	if (errors & ETCD_CORRUPT_ELSEWHERE)
		log_warning("another member has a CORRUPT alarm: the snapshot has that alarm, too");
}

static void warn_missing_resources(const struct save *save)
{
	const char *missing = other_etcd_resources(save->found, NULL);

	if (other_etcd_matters(missing))
		log_warning("the snapshot lacks %s: kube-apiserver keeps them in another etcd "
			    "(--etcd-servers-overrides), which needs a backup of its own",
			    missing);
	else if (missing && !save->settings->quiet)
		log_notice("Events are kept in another etcd, and are not in the snapshot.");
}

static void warn_about_snapshots(const struct save *save)
{
	const char *unlisted = NULL; /* the same in all snapshots */

	for (size_t i = 0; i < save->found->cluster.count; i++) {
		const struct save_part *part = &save->parts[i];
		if (part->stage != SAVE_COMPLETE)
			continue;
		if (part->metadata.unlisted_members && !unlisted) {
			unlisted = part->metadata.unlisted_members;
			log_warning("%s", unlisted_advice(save->found->arena, unlisted));
		}
		if (part->metadata.degraded)
			log_warning("%s is degraded: %s; it may be stale or damaged",
				    part->object.shown, part->metadata.degraded);
	}
}

/*
 * The damage of a database file may show only while it is copied.  True: it is noted as a fault of
 * that member, and the next best can be tried.
 */
static bool give_up_file(const struct save *save, struct err *err)
{
	struct discovery *d = save->found;

	if (err->code != ERR_CORRUPT || save->set[0] || save->target->to_stdout)
		return false;
	for (size_t i = 0; i < d->cluster.count; i++) {
		if (!save->chosen[i] || !save->parts[i].stream.file)
			continue;
		log_warning("%s; trying another member", err->text);
		database_files_distrust(d, i);
		*err = ERR_INIT;
		return true;
	}
	return false;
}

void save_result_release(struct save_result *result)
{
	if (result->run)
		save_release(result->run);
	free(result->run);
	save_target_release(&result->target);
	*result = (struct save_result){ .count = 0 };
}

struct save *save_result_begin(struct save_result *out, const struct save_target *target)
{
	save_result_release(out);
	out->target = *target;
	out->target.arena = arena_new();
	out->run = mem_zalloc(sizeof(*out->run));
	out->run->settings = target->settings;
	out->run->target = &out->target;
	return out->run;
}

void save_result_fill(struct save_result *out)
{
	out->streamed = out->run->taken_at != 0;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		const struct save_part *part = &out->run->parts[i];
		if (part->stage == SAVE_COMPLETE)
			out->snapshots[out->count++] =
				(struct saved_snapshot){ part->object.shown, &part->metadata,
							 &part->metadata_text, part->object.store };
	}
}

int save_discover(const struct discover_settings *settings, struct discovery *out, struct err *err)
{
	out->needs = NEED_HOST_KEYS;
	out->use_earlier_nodes = true;
	out->direct = settings->direct;
	const int failed = discover(settings, NULL, out, err);
	if (settings->store->cluster_name)
		out->cluster.name = settings->store->cluster_name;
	return failed;
}

/* It has the real cluster's UID and keys, so nothing in a store could tell the two apart. */
int save_refuse_rehearsal(const struct discovery *d, struct err *err)
{
	if (!cluster_is_rehearsal(&d->cluster))
		return 0;
	err_set(err, ERR_UNSAFE,
		"this cluster is only a rehearsal, so it neither writes to a store nor prunes one");
	err->lasts = true;
	return err_hint(err, "save it to a FILE.  If it has become the real cluster, remove the "
			     "annotation " REHEARSAL_ANNOTATION " from " MANIFESTS
			     "/etcd.yaml, on one node after the other");
}

static int save_members(struct save *save, const char *member, struct err *err)
{
	struct err why[CLUSTER_MEMBERS_MAX] = { { .code = ERR_NONE } };

	if (choose_members(save, member, why, err))
		return -1;
	warn_alarms(save);
	warn_missing_resources(save);
	const int failed = save_run(save, err);
	warn_about_snapshots(save);
	return report_failures(save, why, err) || failed ? -1 : 0;
}

int snapshot_save(const struct save_target *target, struct discovery *cluster, const char *member,
		  struct save_result *out, struct err *err)
{
	const struct save_settings *settings = target->settings;
	const uint64_t deadline = deadline_in(settings->timeout_ms ? settings->timeout_ms : DAY_MS);
	int failed;

	if (!target->file && !target->to_stdout && save_refuse_rehearsal(cluster, err))
		return -1;
	warn_unreachable(cluster);
	examine_members(settings, cluster, member);
	do {
		struct save *save = save_result_begin(out, target);
		save->found = cluster;
		save->deadline = deadline;
		failed = save_members(save, member, err);
	} while (failed && !member && give_up_file(out->run, err));
	save_result_fill(out);
	return failed;
}
