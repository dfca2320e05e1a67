#include "plugin/archive/archive.h"

#include "base/file.h"
#include "db/object_name.h"
#include "steps/paths.h"
#include "wal/request.h"

#include <time.h>

/*
 * A change is marked as committed by the next write, within 2 s.  With a look every 2 s, and 5 s
 * from one segment to the next, it is stored within 10 s.
 */
enum {
	LOOK_MS = 2000,
	BUSY_MS = 5000,
	IDLE_MS = 5 * 60 * 1000,
	ASK_MS = 5000,
	KEY_MS = 60 * 1000,
	REPORT_MS = 60 * 1000,
	CHECKPOINT_MS = 10 * 60 * 1000,
	HASH_MS = 30 * 1000,
	HASH_DB_MAX = 1 << 30, /* bytes; HashKV blocks a member's writes for 0.3 s per GiB */
	STUCK_LOOKS = 3,
	LEAD = 1000, /* entries before a base: they prove that the WAL belongs to it */
};

int follower_open(struct follower *f, struct node *node, const struct discovery *d, struct err *err)
{
	const struct member *member = &d->cluster.members[node->index];
	scoped(mem) char *directory = path_wal(member->data_dir, member->wal_dir);
	scoped(buf) struct buf chain = BUF_INIT(SIGNATURE_CHAIN_MAX);
	struct err why = ERR_INIT;

	f->node = node;
	f->member = member;
	f->is_local = d->no_ssh;
	f->entries = (struct buf)BUF_SECRET(WAL_SEGMENT_MAX);
	f->reader = wal_reader_open(f->is_local ? NULL : node, directory, err);
	f->client = f->reader ? etcd_client_new(node, member, deadline_in(KEY_MS), err) : NULL;
	if (!f->client)
		return -1;
	f->archive->cluster_id = f->reader->cluster_id;
	f->archive->member_id = f->reader->member_id;
	f->signer = etcd_client_certificate(f->client);
	if (f->signer &&
	    signature_chain(f->signer, &chain, &why)) { /* then no snapshot is, either */
		log_at(0, "the WAL is not signed: %s", why.text);
		f->signer = NULL;
	}
	return 0;
}

void follower_release(struct follower *f)
{
	wal_reader_scoped(&f->reader);
	etcd_client_free(f->client);
	buf_release(&f->entries);
	merger_release(&f->merger);
}

const char *follower_ca(const struct follower *f)
{
	return f->signer ? etcd_client_ca_fingerprint(f->client) : NULL;
}

void follower_resume(struct follower *f, const struct wal_segment *last, const char *hash)
{
	f->segment = *last;
	f->segment.first = last->last;
	f->segment.since = last->until;
	memcpy(f->wanted, hash, SHA256_TEXT);
	f->reader->source.seek(&f->reader->source, last->last);
}

/* A member that is cut off writes nothing more to its WAL, which looks like a quiet cluster. */
static int ask_member(const struct follower *f, struct etcd_status *out, struct err *err)
{
	if (etcd_status(f->client, deadline_in(ASK_MS), out, err))
		return -1;
	if (!out->leader)
		return err_set(err, ERR_ETCD, "its etcd has no leader");
	if (out->cluster_id != f->reader->cluster_id)
		return err_set(err, ERR_ETCD, "its etcd has begun another WAL");
	return 0;
}

/*
 * Asks the member for its revision and HashKV.  The second status has an index at which that
 * revision was reached.  The WAL is worth shipping without a checkpoint, so a failure is only
 * logged.
 */
static void take_checkpoint(struct follower *f)
{
	struct etcd_status before, after;
	struct etcd_hash hash = { .hash = 0 };
	struct err why = ERR_INIT;

	f->next_checkpoint_ms = now_ms() + CHECKPOINT_MS;
	if (ask_member(f, &before, &why)) {
		f->next_checkpoint_ms = 0; /* it may be just starting */
		return;
	}
	const bool has_hash =
		before.db_size <= HASH_DB_MAX &&
		!etcd_hashkv(f->client, before.revision, deadline_in(HASH_MS), &hash, &why) &&
		hash.compact_revision < before.revision;
	/* a member that is behind what we have read may have been restored, with the same ids */
	if (!ask_member(f, &after, &why) && after.raft_index >= f->segment.last) {
		f->checkpoint = (struct wal_checkpoint){ before.revision, hash.compact_revision,
							 hash.hash, has_hash };
		f->checkpoint_index = after.raft_index;
	}
	if (why.code)
		log_at(1, "%s: no HashKV for a checkpoint: %s", f->node->name, why.text);
}

int follower_begin(struct follower *f, uint64_t from, struct err *err)
{
	struct etcd_status status;

	if (ask_member(f, &status, err))
		return -1;
	const uint64_t now = now_unix();
	f->segment = (struct wal_segment){ .cluster_id = status.cluster_id,
					   .chain = now,
					   .first = status.raft_applied,
					   .last = status.raft_applied,
					   .since = now,
					   .until = now };
	f->is_first = f->matters = true;
	const uint64_t lead = status.raft_applied > LEAD ? status.raft_applied - LEAD : 0;
	f->reader->source.seek(&f->reader->source, from && from < lead ? from : lead);
	return 0;
}

void archive_report(struct archive *a)
{
	const struct save_outcome outcome = { .cluster = a->cluster,
					      .wal_until = a->stored_until,
					      .wal_gap = a->gap_at,
					      .is_archive = true,
					      .wal_is_healthy = !a->is_failing && !a->has_problem &&
								!a->lacks_recipients };

	a->reported_ms = now_ms();
	if (a->cluster[0])
		save_outcome_report(&outcome, a->monitoring);
}

static void report(struct follower *f)
{
	struct archive *a = f->archive;
	const bool is_due =
		a->is_failing || !a->reported_ms || now_ms() >= a->reported_ms + REPORT_MS;

	a->stored_until = f->segment.until;
	a->is_failing = false;
	if (is_due)
		archive_report(a);
}

static int ship_segment(struct follower *f, struct err *err)
{
	if (!f->entries.len || (f->segment.first == f->segment.last && !f->is_first))
		return 0;
	if (wal_segment_put(f->wal, &f->segment, &f->entries, &f->archive->target->encoder,
			    f->signer, err))
		return -1;
	log_at(2, "stored the entries %llu to %llu", (unsigned long long)f->segment.first,
	       (unsigned long long)f->segment.last);
	if (!f->shipped_ms && !f->archive->target->settings->quiet)
		print_notice("shipping etcd's WAL from %s to %s", f->node->name,
			     f->archive->target->url);
	f->archive->shipped++;
	report(f);
	merge_add(f);
	f->segment.first = f->segment.last;
	f->segment.since = f->segment.until;
	buf_drop(&f->entries, f->last_offset);
	f->last_offset = 0;
	f->is_first = f->matters = false;
	f->shipped_ms = now_ms();
	return 0;
}

static bool write_matters(void *arg, const struct wal_write *write)
{
	const struct follower *f = arg;
	struct object_name name;

	object_name_of(f->archive->prefix, write->key, &name);
	return !object_changes_by_itself(&name);
}

static bool entry_matters(struct follower *f, const struct wal_entry *entry)
{
	const unsigned kind = wal_request_of(entry).kind;

	return (kind >= WAL_AUTH_FIRST && kind <= WAL_AUTH_LAST) ||
	       wal_entry_writes(entry, write_matters, f);
}

static int cannot_continue(struct follower *f, const char *why, struct err *err)
{
	f->cannot_continue = true;
	return err_set(err, ERR_UNSAFE, "its WAL %s entry %llu", why,
		       (unsigned long long)f->segment.last);
}

static uint64_t now_unix_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000 + 1;
}

/* A replay can check a HashKV only until the next compaction, so each is followed by a new one. */
static void add_checkpoint(struct follower *f, struct wal_entry *entry)
{
	if (wal_request_of(entry).kind == WAL_COMPACTION)
		f->next_checkpoint_ms = 0;
	/* readers skip the entry that a segment shares with the one before */
	if (entry->index < f->checkpoint_index || (!f->entries.len && !f->is_first))
		return;
	entry->checkpoint = f->checkpoint;
	f->checkpoint = (struct wal_checkpoint){ .revision = 0 };
}

static int take_entry(struct follower *f, struct wal_entry *entry, struct err *err)
{
	char hash[SHA256_TEXT];

	if (f->entries.len ? entry->index != f->segment.last + 1 : entry->index > f->segment.last)
		return cannot_continue(f, "has a gap at", err);
	if (f->wanted[0]) {
		log_entry_hash(entry, hash);
		if (!text_same(hash, f->wanted))
			return cannot_continue(f, "differs from the store's at", err);
		f->wanted[0] = '\0';
	}
	if (!f->entries.len)
		f->segment.first = entry->index;
	entry->seen_ms = now_unix_ms();
	add_checkpoint(f, entry);
	const size_t offset = f->entries.len;
	if (log_entry_add(&f->entries, entry))
		return cannot_continue(f, "has too large an entry after", err);
	f->last_offset = offset;
	f->segment.last = entry->index;
	if (entry->seen_ms / 1000 > f->segment.until) /* the clock may have been set back */
		f->segment.until = entry->seen_ms / 1000;
	f->matters = f->matters || entry_matters(f, entry);
	return f->entries.len < SEGMENT_BYTES ? 0 : ship_segment(f, err);
}

/* 1: there were new entries. */
static int take_entries(struct follower *f, struct err *err)
{
	struct wal_source *source = &f->reader->source;
	struct wal_entry entry;
	int more, any = 0;

	while ((more = source->next(source, &entry, err)) == 1) {
		if (take_entry(f, &entry, err))
			return -1;
		any = 1;
	}
	f->cannot_continue = more < 0 && err->code == ERR_CORRUPT;
	return more < 0 ? -1 : any;
}

/*
 * In a quiet cluster no write follows to mark the last one as committed, but the member knows.
 * *stuck counts the looks at which it is elsewhere than its WAL.
 */
static int ask_for_commit(struct follower *f, unsigned *stuck, struct err *err)
{
	struct etcd_status status;

	if (ask_member(f, &status, err))
		return -1;
	wal_reader_commit(f->reader, status.raft_index, status.term);
	const int any = take_entries(f, err);
	if (any < 0)
		return -1;
	*stuck = any || (f->entries.len && status.raft_index == f->segment.last) ? 0 : *stuck + 1;
	return *stuck < STUCK_LOOKS ? 0 : cannot_continue(f, "does not go on from", err);
}

int follower_ship(struct follower *f, struct err *err)
{
	struct err why = ERR_INIT;
	unsigned stuck = 0;

	if (f->is_stopping && f->entries.len && !f->cannot_continue &&
	    (take_entries(f, &why) < 0 || ask_for_commit(f, &stuck, &why)))
		log_warning("the last writes may not be stored: %s", why.text);
	if (ship_segment(f, err))
		return -1;
	merge_finish(f);
	return 0;
}

int follower_run(struct follower *f, struct err *err)
{
	unsigned stuck = 0;

	do {
		f->archive->starts_over = archive_read_recipients(f->archive, NULL);
		if (f->archive->starts_over)
			return 0;
		if (now_ms() >= f->next_checkpoint_ms)
			take_checkpoint(f);
		const int any = take_entries(f, err);
		if (any)
			stuck = 0;
		if (any < 0 || (!any && ask_for_commit(f, &stuck, err)))
			return -1;
		/* A check needs a member whose WAL has been seen to continue the chain. */
		const bool checks =
			f->entries.len && !stuck && !ms_until(f->archive->next_check_ms);
		const bool due = !f->shipped_ms || checks ||
				 now_ms() >= f->shipped_ms + (f->matters ? BUSY_MS : IDLE_MS);
		if (due && ship_segment(f, err))
			return -1;
		if (checks)
			return 0;
	} while (!file_wait_cancel(f->node->cancel_fd, LOOK_MS, err));
	return -1;
}
