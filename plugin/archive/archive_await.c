/* archive_await: a repair has not ended before the backups go on. */
#include "plugin/archive/archive.h"

#include "base/file.h"
#include "cluster/cluster_uid.h"
#include "cluster/member_state.h"

enum { WAIT_MS = 3 * 60 * 1000, LOOK_MS = 2000, ASK_MS = 10 * 1000, RECENT_S = 3600 };

struct watch {
	const struct save_settings *given;
	struct discovery *view;
	struct store *store;
	const char *uid;
	const char *absent_key;
	bool has_arrived;
	uint64_t gap_since, gap_until; /* 0: no gap was found */
};

static size_t count_beyond(const struct wal_archive *archive, const struct etcd_status *status)
{
	size_t count = 0;

	for (size_t i = 0; i < archive->count; i++)
		count += archive->segments[i].cluster_id == status->cluster_id &&
			 archive->segments[i].last > status->raft_index;
	return count;
}

/*
 * Indexes decide, as the archive has another clock.  After a restore by hand the store may have
 * higher ones from the start, so their number must grow.
 */
static int await_segment(struct node *node, void *arg, struct err *err)
{
	struct watch *w = arg;
	const uint64_t limit = w->given->timeout_ms,
		       ms = limit && limit < WAIT_MS ? limit : WAIT_MS;
	scoped(wal_archive) struct wal_archive archive = { .count = 0 };
	struct etcd_status status;
	struct wal_state state;

	if (wal_state_read(w->store, w->uid, &state, err))
		return -1;
	if (!state.is_expected && (w->uid || state.exists)) /* it expects that of another cluster */
		return 0;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(
		node, &w->view->cluster.members[node->index], deadline_in(ASK_MS), err);
	if (!client || wal_archive_list(w->store, &archive, err) ||
	    etcd_status(client, deadline_in(ASK_MS), &status, err))
		return -1;
	const size_t before = count_beyond(&archive, &status);
	if (!w->given->quiet)
		log_progress("waiting up to %u s for the archive to ship new WAL to %s",
			     (unsigned)(ms / 1000), w->given->store->from);
	for (const uint64_t deadline = deadline_in(ms); ms_until(deadline);) {
		*err = ERR_INIT;
		/* Leases alone wait for minutes.  This entry does not, and it changes nothing. */
		etcd_delete(client, w->absent_key, deadline_in(ASK_MS), err);
		if (file_wait_cancel(node->cancel_fd, LOOK_MS, err))
			return -1;
		w->has_arrived = !wal_archive_list_again(&archive, err) &&
				 count_beyond(&archive, &status) > before;
		if (w->has_arrived)
			return 0;
	}
	return err->code
		       ? -1
		       : err_set(err, ERR_TIMEOUT, "none has come in %u s", (unsigned)(ms / 1000));
}

/* The state is not signed, so it can refuse our recipients, but never talk us out of encrypting. */
static int close_gap_from(struct node *node, void *arg, struct err *err)
{
	struct watch *w = arg;
	struct save_target target = { .encoder = { .compress = { COMPRESS_ZSTD, 3 },
						   .recipients = &target.recipients } };
	struct archive archive = { .target = &target };
	scoped(follower) struct follower f = { &archive, w->store, .cluster_uid = w->uid };
	scoped(stored_wal) struct stored_wal stored = { .base = NULL };
	char recipients[AGE_RECIPIENTS_HASH];

	if (follower_open(&f, node, w->view, err) || stored_wal_read(&f, &stored, err))
		return -1;
	const struct wal_segment *before = stored_wal_before_gap(&stored);
	if (!before || stored.chain->chain + RECENT_S < stored.newest->until)
		return 0;
	w->gap_since = before->until;
	w->gap_until = stored.chain->since;
	if (save_recipients_read(w->given, &target.recipients, err))
		return -1;
	age_recipients_hash(&target.recipients, recipients);
	if (!target.recipients.count || !text_same(recipients, stored.state.recipients))
		return err_set(err, ERR_CONFIG,
			       "it is closed only with the archive's age recipients");
	f.wal = stored.archive.wal;
	return stored_wal_close_gap(&f, &stored, before, err);
}

/* The archive's pod reads only its own node, where a new member lacks the earlier entries. */
static void close_gap(struct watch *w, const size_t hosts[], size_t count)
{
	struct err why = ERR_INIT;

	for (size_t i = 0; i < count && !err_is_final(&why); i++) {
		if (fleet_run_on(w->view->fleet, hosts[i], close_gap_from, w, &why))
			continue;
		if (w->gap_until)
			print_notice("The WAL that the archive had missed is stored, from %s.",
				     w->view->hosts[hosts[i]].node.name);
		return;
	}
	if (w->gap_until)
		print_warning("the WAL in the store has a gap from %s to %s: %s",
			      TIME_TEXT(w->gap_since), TIME_TEXT(w->gap_until), why.text);
	else
		print_warning("cannot tell whether the WAL in the store has a gap: %s", why.text);
}

static int watch_cluster(const struct save_settings *given, const struct discover_settings *access,
			 struct err *err)
{
	scoped(discovery) struct discovery d = { .needs = NEED_ONE_HOST };
	scoped(store) struct store *store = NULL;
	size_t hosts[CLUSTER_MEMBERS_MAX];

	if (discover(access, NULL, &d, err) || fleet_catch_signals(d.fleet, NULL, NULL, err) ||
	    store_options_open(given->store, given->store->from, d.hosts[0].node.cancel_fd, &store,
			       err))
		return -1;
	if (cluster_is_rehearsal(&d.cluster))
		return 0;
	const size_t count = cluster_running_members(&d, hosts);
	if (!count)
		return err_set(err, ERR_ETCD, "no member answers on these hosts");
	struct watch w = { given, &d, store, cluster_uid(&d, cluster_is_emptied(&d)),
			   .absent_key = arena_printf(d.arena, "%s/etcd-backup/never-written",
						      discover_key_prefix(&d)) };
	if (fleet_run_on(d.fleet, hosts[0], await_segment, &w, err))
		return -1;
	if (!w.has_arrived)
		return 0;
	print_notice("The backups go on: new WAL has reached %s.", given->store->from);
	close_gap(&w, hosts, count);
	return 0;
}

int archive_await(const struct save_settings *given, const struct discover_settings *access,
		  struct err *err)
{
	const char *url = given->store->from;
	scoped(store) struct store *store = NULL;
	struct err why = ERR_INIT;
	bool is_expected = false;

	if (url && (store_options_open(given->store, url, -1, &store, &why) ||
		    wal_state_expects_any(store, &is_expected, &why)))
		print_warning("cannot tell whether %s expects etcd's WAL: %s", url, why.text);
	if (!is_expected || !watch_cluster(given, access, &why))
		return 0;
	err_set(err, ERR_ALARM, "the repair is done, but no new WAL was seen in %s: %s", url,
		why.text);
	return err_hint(
		err,
		"do not repeat the repair.  See whether the archive runs, and read its log.  "
		"If you have stopped it for good: kubectl etcd-backup archive --to URL --disable");
}
