#include "plugin/archive/archive.h"

enum { BASES_MS = 3600 * 1000 };

/* One try with one member. */
struct attempt {
	struct follower follower;
	struct discovery *found;
	bool has_chain; /* the store has a WAL of this member's cluster id */
	bool store_failed;
};

static void attempt_scoped(struct attempt *attempt)
{
	follower_release(&attempt->follower);
}

/* False: no snapshot of that cluster id has a WAL. */
static bool find_span(const struct wal_archive *wal, const struct catalog *catalog,
		      uint64_t cluster_id, struct wal_span *out)
{
	for (size_t i = 0; i < catalog->count; i++) {
		const struct catalog_entry *entry = &catalog->entries[i];
		if (entry->state == CATALOG_OK && !entry->metadata.degraded &&
		    entry->metadata.cluster.id == cluster_id &&
		    wal_archive_span(wal, &entry->metadata, out))
			return true;
	}
	return false;
}

/* Finds the segment to go on from. */
static int resume(struct attempt *attempt, struct err *err)
{
	struct follower *f = &attempt->follower;
	scoped(wal_archive) struct wal_archive wal = { .count = 0 };
	scoped(catalog) struct catalog catalog = { .arena = NULL };
	struct wal_span span;
	char hash[SHA256_TEXT];

	if (wal_archive_list(f->store, &wal, err) ||
	    (wal.count && catalog_read(f->store, &catalog, err)))
		return -1;
	attempt->has_chain = find_span(&wal, &catalog, f->reader->cluster_id, &span);
	f->cannot_continue = !attempt->has_chain || span.broken;
	if (f->cannot_continue)
		return err_set(err, ERR_UNSAFE, "%s",
			       attempt->has_chain ? "a segment of the WAL is missing in the store"
						  : "the store has no snapshot with this WAL");
	const struct wal_segment *last = span.segments;
	for (size_t i = 1; i < span.count; i++)
		last = span.segments[i].last > last->last ? &span.segments[i] : last;
	const char *ca = f->signer ? etcd_client_ca_fingerprint(f->client) : NULL;
	if (wal_segment_get(f->wal, last, ca, NULL, NULL, hash, err)) {
		f->cannot_continue = err->code == ERR_CORRUPT;
		return -1;
	}
	merge_leftovers(f, &span, &catalog);
	follower_resume(f, last, hash);
	return 0;
}

static int open_member(struct node *node, struct attempt *attempt, struct err *err)
{
	const struct discovery *d = attempt->found;

	return follower_open(&attempt->follower, node, &d->cluster.members[node->index], d->no_ssh,
			     err);
}

/* These four run on a worker, so that a signal ends them. */

static int job_continue(struct node *node, void *arg, struct err *err)
{
	struct attempt *attempt = arg;

	if (open_member(node, attempt, err))
		return -1;
	if (!resume(attempt, err))
		return follower_run(&attempt->follower, err);
	attempt->store_failed = !attempt->follower.cannot_continue;
	return -1;
}

static int job_begin(struct node *node, void *arg, struct err *err)
{
	struct attempt *attempt = arg;

	return open_member(node, attempt, err) || follower_begin(&attempt->follower, err) ? -1 : 0;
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

/* Runs a job that ends with an error, then ships the rest: these may be the member's last entries. */
static void run_and_ship(struct attempt *attempt, size_t member, node_fn *job, struct err *err)
{
	struct discovery *d = attempt->found;
	struct err why = ERR_INIT;

	fleet_run_on(d->fleet, member, job, attempt, err);
	if (fleet_cancelled(d->fleet))
		err_set(err, ERR_CANCELLED, "interrupted");
	else if (!attempt->store_failed && err->code != ERR_STORE)
		err_in(err, "%s", d->nodes[member].name);
	fleet_forget_cancel(d->fleet);
	if (!fleet_run_on(d->fleet, member, job_ship, attempt, &why))
		return;
	attempt->store_failed = true;
	if (err->code != ERR_CANCELLED)
		*err = why;
	else if (why.code != ERR_CANCELLED)
		print_warning("the last entries are not stored: %s", why.text);
}

/* The archive's own discovery may be days old, so this asks the members again. */
static int take_snapshot(const struct archive *a, bool *streamed, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(discovery) struct discovery d = { .arena = NULL };
	scoped(save_result) struct save_result saved = { .count = 0 };
	struct save_outcome outcome = { .arena = arena, .cluster = a->cluster, .began = now_ms() };

	if (save_discover(a->discover, &d, err) || snapshot_save(a->target, &d, NULL, &saved, err))
		outcome.error = err->text;
	outcome.ended = now_unix();
	save_outcome_note(&outcome, &saved, a->monitoring);
	save_outcome_report(&outcome, a->monitoring);
	*streamed = saved.streamed;
	if (!saved.count)
		return -1;
	if (outcome.error) /* what is missing does not keep it from being a base snapshot */
		print_warning("%s", outcome.error);
	print_notice("snapshot %s saved", outcome.snapshot);
	*err = ERR_INIT;
	return 0;
}

/* Snapshots without end would burden etcd, and push all good ones out of the store. */
static int save_base(struct archive *a, struct err *err)
{
	enum { COUNT = sizeof(a->bases_ms) / sizeof(a->bases_ms[0]) };
	bool streamed;

	if (a->bases_ms[COUNT - 1] && now_ms() < a->bases_ms[COUNT - 1] + BASES_MS)
		return err_set(err, ERR_UNSAFE,
			       "the WAL needs a new snapshot, but has had %d in the last hour",
			       COUNT);
	const int failed = take_snapshot(a, &streamed, err);
	if (streamed) {
		memmove(a->bases_ms + 1, a->bases_ms, (COUNT - 1) * sizeof(a->bases_ms[0]));
		a->bases_ms[0] = now_ms();
	}
	a->reported_ms = 0;
	if (failed && err->code == ERR_UNSAFE) /* its hint names flags that only save has */
		err_hint(err, "kubectl etcd-backup status says what is wrong");
	return failed ? err_in(err, "the WAL needs a new snapshot") : 0;
}

/* `needs`: the members whose WALs do not continue the store's.  Takes the first healthy one. */
static int begin_chain(const struct attempt *fresh, const bool needs[], bool is_gap,
		       struct err *err)
{
	struct discovery *d = fresh->found;
	struct archive *a = fresh->follower.archive;
	const struct err reason = *err;

	for (size_t i = 0; i < d->cluster.count && !err_is_final(err); i++) {
		scoped(attempt) struct attempt attempt = *fresh;
		if (!needs[i])
			continue;
		if (fleet_run_on(d->fleet, i, job_begin, &attempt, err)) {
			err_in(err, "%s", d->nodes[i].name);
			continue;
		}
		if (is_gap) {
			a->gap_at = now_unix();
			print_warning("the WAL has a gap, so a new snapshot is taken: %s",
				      reason.text);
		}
		*err = ERR_INIT;
		if (!save_base(a, err))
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
	bool needs[CLUSTER_MEMBERS_MAX] = { false }, is_gap = false;
	struct err reason = ERR_INIT;

	err_set(err, ERR_CONFIG, "no member's WAL is in reach");
	err_hint(err, "--direct works only on a node with etcd's static pod; elsewhere use SSH");
	for (size_t i = 0; i < d->cluster.count; i++) {
		scoped(attempt) struct attempt attempt = *fresh;
		if (!d->found[i].read || !d->cluster.members[i].data_dir)
			continue;
		run_and_ship(&attempt, i, job_continue, err);
		if (err_is_final(err) || attempt.store_failed || a->shipped > shipped)
			return -1;
		needs[i] = attempt.follower.cannot_continue;
		is_gap |= needs[i] && attempt.has_chain;
		if (needs[i])
			reason = *err;
	}
	if (!reason.code)
		return -1;
	*err = reason;
	return begin_chain(fresh, needs, is_gap, err);
}

int archive_run(struct archive *a, struct err *err)
{
	scoped(discovery) struct discovery d = { .allow_failed_nodes = true,
						 .use_earlier_nodes = true,
						 .direct = a->discover->direct };
	const struct store_options *options = a->monitoring->store;
	scoped(store) struct store *store = NULL;
	scoped(store) struct store *wal = NULL;
	uint64_t shipped;

	if (discover(a->discover, NULL, &d, err) || fleet_catch_signals(d.fleet, NULL, NULL, err) ||
	    store_options_open(options, a->target->url, d.nodes[0].cancel_fd, &store, err) ||
	    !(wal = wal_archive_open(store, err)))
		return -1;
	a->cluster = options->cluster_name ? options->cluster_name : d.cluster.name;
	a->prefix = discover_key_prefix(&d);
	const struct attempt fresh = { { .archive = a, .store = store, .wal = wal }, .found = &d };
	for (;;) { /* after any progress the next member takes over at once */
		shipped = a->shipped;
		try_members(&fresh, err);
		if (err_is_final(err) || a->shipped == shipped)
			return -1;
		print_warning("%s", err->text);
	}
}
