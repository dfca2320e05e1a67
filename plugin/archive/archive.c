#include "plugin/archive/archive.h"

#include "cluster/cluster_uid.h"
#include "cluster/member_state.h"

/* One try with one member. */
struct attempt {
	struct follower follower;
	struct discovery *found;
	bool has_chain; /* the store has a WAL of this member's cluster id */
	/*
	 * That chain is sound, but has other recipients.  The next one begins at this index; or 0.
	 */
	uint64_t overlap;
	bool store_failed;
	struct stored_wal stored; /* during a check */
};

static void attempt_scoped(struct attempt *attempt)
{
	follower_release(&attempt->follower);
}

static int write_state(const struct follower *f, bool overlaps, struct err *err)
{
	struct wal_state state = { .is_expected = true,
				   .chain = f->segment.chain,
				   .overlaps = overlaps };

	age_recipients_hash(&f->archive->target->recipients, state.recipients);
	return wal_state_write(f->store, f->cluster_uid, &state, err);
}

static int needs_chain(struct follower *f, const char *why, struct err *err)
{
	f->cannot_continue = true;
	return err_set(err, ERR_UNSAFE, "%s", why);
}

/* Finds the segment to go on from. */
static int resume(struct attempt *attempt, struct err *err)
{
	struct follower *f = &attempt->follower;
	scoped(stored_wal) struct stored_wal stored = { .base = NULL };
	char hash[SHA256_TEXT], recipients[AGE_RECIPIENTS_HASH];

	if (stored_wal_read(f, &stored, err))
		return -1;
	attempt->has_chain = stored.base != NULL;
	if (!stored.base)
		return needs_chain(f, "the store has no snapshot with this WAL", err);
	const struct wal_segment last = *stored.newest;
	if (wal_segment_get(f->wal, stored.newest, follower_ca(f), NULL, NULL, hash, err)) {
		f->cannot_continue = err->code == ERR_CORRUPT;
		return -1;
	}
	age_recipients_hash(&f->archive->target->recipients, recipients);
	if (!archive_chain_has_recipients(&stored.state, &stored.catalog, &last, recipients)) {
		if (!stored.span.broken && follower_has_entry(f, last.last, hash))
			attempt->overlap = last.last;
		return needs_chain(f, "the WAL in the store has other recipients", err);
	}
	/* Raft: a member that has the last entry has the same ones before it. */
	if (stored.span.broken && follower_has_entry(f, last.last, hash) &&
	    stored_wal_fill_holes(f, &stored, err))
		return -1;
	if (!stored.base || stored.span.broken)
		return needs_chain(f, "a segment of the WAL is missing in the store", err);
	merge_leftovers(f, &stored.span, &stored.catalog);
	follower_resume(f, &last, hash);
	if (stored.state.is_expected && stored.state.chain == last.chain)
		return 0;
	return write_state(f, false, err);
}

/* The jobs run on a worker, so that a signal ends them. */

static int job_continue(struct node *node, void *arg, struct err *err)
{
	struct attempt *attempt = arg;

	if (follower_open(&attempt->follower, node, attempt->found, err))
		return -1;
	if (!resume(attempt, err))
		return follower_run(&attempt->follower, err);
	attempt->store_failed = !attempt->follower.cannot_continue;
	return -1;
}

static int job_begin(struct node *node, void *arg, struct err *err)
{
	struct attempt *attempt = arg;

	if (follower_open(&attempt->follower, node, attempt->found, err))
		return -1;
	return follower_begin(&attempt->follower, attempt->overlap, err);
}

static int job_write_state(struct node *node, void *arg, struct err *err)
{
	const struct attempt *attempt = arg;

	(void)node;
	return write_state(&attempt->follower, attempt->overlap != 0, err);
}

static int job_follow(struct node *node, void *arg, struct err *err)
{
	(void)node;
	return follower_run(&((struct attempt *)arg)->follower, err);
}

static int job_ship(struct node *node, void *arg, struct err *err)
{
	(void)node;
	return follower_ship(&((struct attempt *)arg)->follower, err);
}

/* Sets cannot_continue if a restore would not read what the follower ships. */
static int job_check_store(struct node *node, void *arg, struct err *err)
{
	struct attempt *attempt = arg;
	struct follower *f = &attempt->follower;
	struct stored_wal *stored = &attempt->stored;

	(void)node;
	if (stored_wal_read(f, stored, err) ||
	    (stored->base && stored->newest->chain == f->segment.chain &&
	     stored_wal_fill_holes(f, stored, err)))
		return -1;
	if (!stored->base || stored->newest->chain != f->segment.chain || stored->span.broken ||
	    stored->newest->last < f->segment.last)
		return needs_chain(f, "a restore would not read the WAL that is being shipped",
				   err);
	if (!stored->state.is_expected && write_state(f, false, err))
		return -1;
	return stored_wal_read_back(f, stored, err);
}

/* -1: the follower must end.  Any other problem is reported, and does not stop the shipping. */
static int check(struct attempt *attempt, size_t member, struct err *err)
{
	struct archive *a = attempt->follower.archive;
	struct err problem = ERR_INIT;

	a->next_check_ms = deadline_in(a->check_every_ms);
	const bool failed =
		fleet_run_on(attempt->found->fleet, member, job_check_store, attempt, &problem);
	if (attempt->stored.base && (!failed || problem.code == ERR_CORRUPT))
		archive_check_base(a, attempt->stored.base, &problem);
	stored_wal_release(&attempt->stored);
	if (attempt->follower.cannot_continue || a->starts_over || err_is_final(&problem) ||
	    problem.cause == CAUSE_DENIED) {
		*err = problem;
		attempt->store_failed = true; /* no other member would do better */
		return -1;
	}
	if (problem.code)
		print_warning("the check of the WAL archive failed: %s", problem.text);
	else
		log_at(1, "the check of the WAL archive found no problem");
	a->has_problem = problem.code != ERR_NONE;
	a->is_failing = false;
	archive_report(a);
	return 0;
}

/*
 * Runs a job that follows the WAL until it fails, then ships the rest: it may be the member's last.
 */
static void run_and_ship(struct attempt *attempt, size_t member, node_fn *job, struct err *err)
{
	struct discovery *d = attempt->found;
	struct err why = ERR_INIT;

	*err = ERR_INIT;
	while (!fleet_run_on(d->fleet, member, job, attempt, err) &&
	       !attempt->follower.archive->starts_over && !check(attempt, member, err))
		job = job_follow;
	if (fleet_cancelled(d->fleet))
		err_set(err, ERR_CANCELLED, "interrupted");
	else if (err->code && !attempt->store_failed && err->code != ERR_STORE)
		err_in(err, "%s", d->hosts[member].node.name);
	fleet_forget_cancel(d->fleet);
	attempt->follower.is_stopping = err->code == ERR_CANCELLED;
	if (!fleet_run_on(d->fleet, member, job_ship, attempt, &why))
		return;
	attempt->store_failed = true;
	if (err->code != ERR_CANCELLED)
		*err = why;
	else if (why.code != ERR_CANCELLED)
		print_warning("the last entries are not stored: %s", why.text);
}

/* What a member's WAL needs, if it does not continue the store's. */
struct need {
	struct err reason; /* code NONE: no new chain */
	uint64_t overlap;  /* see struct attempt */
	bool is_gap;
};

/* Takes the first healthy member that needs a chain. */
static int begin_chain(const struct attempt *fresh, const struct need needs[], struct err *err)
{
	struct discovery *d = fresh->found;
	struct archive *a = fresh->follower.archive;
	size_t hosts[CLUSTER_MEMBERS_MAX];
	const size_t count = cluster_order_members(d, hosts);

	for (size_t k = 0; k < count && !err_is_final(err); k++) {
		const size_t i = hosts[k];
		scoped(attempt) struct attempt attempt = *fresh;
		if (!needs[i].reason.code)
			continue;
		attempt.overlap = needs[i].overlap;
		if (fleet_run_on(d->fleet, i, job_begin, &attempt, err)) {
			err_in(err, "%s", d->hosts[i].node.name);
			continue;
		}
		if (needs[i].is_gap) {
			a->gap_at = now_unix();
			print_warning("the WAL has a gap, so a new snapshot is taken: %s",
				      needs[i].reason.text);
		} else if (attempt.overlap) {
			print_notice("the recipients have changed, so a new snapshot is taken");
		}
		*err = ERR_INIT;
		/* The state goes first: a store that does not even take that gets no snapshot. */
		if (!archive_may_save(a, err) &&
		    !fleet_run_on(d->fleet, i, job_write_state, &attempt, err) &&
		    !archive_save_base(a, err))
			run_and_ship(&attempt, i, job_follow, err);
		break;
	}
	return -1;
}

/* Tries each member once.  Always -1. */
static int try_members(const struct attempt *fresh, struct err *err)
{
	const struct discovery *d = fresh->found;
	const struct archive *a = fresh->follower.archive;
	const uint64_t shipped = a->shipped;
	struct need needs[CLUSTER_MEMBERS_MAX] = { { .is_gap = false } };
	size_t hosts[CLUSTER_MEMBERS_MAX];
	const size_t count = cluster_order_members(d, hosts);

	err_set(err, ERR_CONFIG, "no member's WAL is in reach");
	err_hint(err, "--direct works only on a node with etcd's static pod; elsewhere use SSH");
	for (size_t k = 0; k < count; k++) {
		const size_t i = hosts[k];
		scoped(attempt) struct attempt attempt = *fresh;
		if (!d->hosts[i].read || !d->cluster.members[i].data_dir)
			continue;
		run_and_ship(&attempt, i, job_continue, err);
		if (err_is_final(err) || attempt.store_failed || a->starts_over ||
		    a->shipped > shipped)
			return -1;
		if (attempt.follower.cannot_continue)
			needs[i] = (struct need){ *err, attempt.overlap,
						  attempt.has_chain && !attempt.overlap };
		else if (d->no_ssh && !member_runs(&d->hosts[i]))
			err_hint(err,
				 "the etcd of %s is down, and --direct reads no other member's "
				 "WAL: repair it, or move this process (delete its pod) to another "
				 "control plane",
				 d->hosts[i].node.name);
	}
	return begin_chain(fresh, needs, err);
}

int archive_run(struct archive *a, struct err *err)
{
	scoped(discovery) struct discovery d = { .needs = NEED_ONE_HOST,
						 .use_earlier_nodes = true,
						 .direct = a->discover->direct };
	const struct store_options *options = a->monitoring->store;
	scoped(store) struct store *store = NULL;
	scoped(store) struct store *wal = NULL;
	uint64_t shipped;

	if (discover(a->discover, NULL, &d, err) || save_refuse_rehearsal(&d, err) ||
	    fleet_catch_signals(d.fleet, NULL, NULL, err) ||
	    store_options_open(options, a->target->url, d.hosts[0].node.cancel_fd, &store, err) ||
	    !(wal = wal_archive_open(store, err)))
		return -1;
	snprintf(a->cluster, sizeof(a->cluster), "%s",
		 options->cluster_name ? options->cluster_name : d.cluster.name);
	a->prefix = discover_key_prefix(&d);
	/* After a deletion of kubeadm's objects the WAL must go on: undelete may need it. */
	const char *uid = cluster_uid(&d, cluster_is_emptied(&d) && !cluster_find_stray(&d));
	const struct attempt fresh = {
		{ .archive = a, .store = store, .wal = wal, .cluster_uid = uid }, .found = &d
	};
	for (;;) { /* after any progress the next member takes over at once */
		shipped = a->shipped;
		try_members(&fresh, err);
		if (err_is_final(err) || a->starts_over || err->cause == CAUSE_DENIED ||
		    a->shipped == shipped)
			return -1;
		print_warning("%s", err->text);
	}
}
