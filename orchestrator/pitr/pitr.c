/* Our own reader finds the recovery point (search.c), and etcd builds it.  The two must agree. */
#include "pitr/pitr.h"

#include "base/log.h"
#include "pitr/replay.h"
#include "pitr/search.h"
#include "plugin/cli/prompt.h"

enum { HASH_MS = 5 * 60 * 1000 };

/* *err says what is wrong.  0: the user wants to go on.  --yes is no answer to this. */
static int ask(struct err *err)
{
	struct err answer = ERR_INIT;

	if (!prompt_possible())
		return -1;
	log_warning("%s", err->text);
	if (prompt_typed("Type yes to take that point in time", "yes", &answer))
		return -1;
	*err = ERR_INIT;
	return 0;
}

/* "last" is whatever can be proved, but nobody must pass a gap without having seen it. */
static int check_reach(const struct search *s, const struct base *base, struct err *err)
{
	const struct recovery *m = &base->recovery;
	const char *recovery = recovery_point_text(base->snapshot.arena, &m->found);

	if (!m->lacks)
		return 0;
	if (s->target.kind == TARGET_LAST && !base->must_ask) {
		log_warning("the last committed point is %s: %s", recovery, m->lacks);
		return 0;
	}
	err_set(err, ERR_UNSAFE, "--at %s is out of reach: %s.  The last committed point is %s",
		s->settings->at, m->lacks, recovery);
	if (m->from_member)
		err_hint(err, "to take that point in time, run this at a terminal");
	else
		err_hint(err, "to take that point in time: --at %llu",
			 (unsigned long long)m->found.revision);
	return ask(err);
}

static int feed(struct search *s, const struct base *base, struct replay *replay, struct err *err)
{
	struct wal_entry entry = { .index = base->info.consistent_index };

	wal_joined_seek(s->wal, entry.index + 1);
	while (entry.index < base->recovery.found.index) {
		const int got = wal_joined_next(s->wal, &entry, err);
		if (!got) {
			err_set(err, ERR_UNSAFE, "the WAL has changed while it was read: %s",
				wal_joined_end(s->wal)->why);
			return err_hint(err, "try again");
		}
		if (got < 0 || replay_add(replay, &entry, err))
			return -1;
	}
	return 0;
}

/* Replaces the base's file by the result. */
static int replay_on(struct search *s, struct base *base, struct err *err)
{
	const struct scratch_settings settings = { .etcd = s->settings->etcd,
						   .etcdutl = s->settings->etcdutl,
						   .directory = s->settings->scratch,
						   .deadline = s->deadline };
	struct snapshot *snapshot = &base->snapshot;
	scoped(memory_file) struct memory_file result = { .fd = -1 };
	scoped(replay) struct replay replay = { .base = NULL };

	if (s->followed != base && search_follow(s, base, err))
		return -1;
	base_close(base);
	if (replay_begin(&replay, &settings, s->nodes, &snapshot->file, base->recovery.found.bytes,
			 err))
		return -1;
	if (!s->settings->quiet)
		log_progress("replaying %llu entries on %s",
			     (unsigned long long)base->recovery.entries, replay.scratch.node->name);
	if (feed(s, base, &replay, err))
		return -1;
	snapshot_file_close(&snapshot->file);
	temp_dir_scoped(&snapshot->directory);
	return memory_file_open(&result, MEMORY_MAX, err) || replay_end(&replay, &result, err) ||
			       snapshot_from_memory(&result, snapshot, err)
		       ? -1
		       : 0;
}

static int check_revision(const struct search *s, struct base *base, struct err *err)
{
	struct recovery_point *found = &base->recovery.found;
	const uint64_t built = base->snapshot.file.info.revision;

	/* the end of the WAL is the same entry, whatever we have made of those before it */
	if (found->doubt && s->target.kind == TARGET_LAST)
		found->revision = built;
	if (built == found->revision)
		return 0;
	err_set(err, ERR_UNSAFE, "etcd has replayed the WAL to revision %llu, not to %llu%s%s",
		(unsigned long long)built, (unsigned long long)found->revision,
		found->doubt ? ": " : "", found->doubt ? found->doubt : "");
	return err_hint(err, "use a snapshot without --at%s", found->doubt ? ", or --at last" : "");
}

/* False: that member cannot tell, for example because it has compacted the revision. */
static bool ask_hash(struct search *s, size_t member, struct base *base, struct etcd_hash *theirs)
{
	const struct found_node *found = &s->nodes->found[member];
	const uint64_t deadline = deadline_sooner(s->deadline, HASH_MS),
		       revision = base->recovery.found.revision;
	struct err why = ERR_INIT;

	if (!found->answers || found->emptied || found->cluster_id != base->timeline ||
	    (found->status.error_flags & ETCD_CORRUPT))
		return false;
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(
		&s->nodes->nodes[member], &s->nodes->cluster.members[member], deadline, &why);
	if (client && !etcd_hashkv(client, revision, deadline, theirs, &why))
		return theirs->compact_revision < revision;
	log_at(1, "%s: no HashKV to compare: %s", s->nodes->nodes[member].name, why.text);
	return false;
}

/* One member that agrees is enough: another may be the damaged one. */
static int check_hash(struct search *s, struct base *base, struct err *err)
{
	const char *differs = NULL;

	for (size_t i = 0; s->nodes && i < s->nodes->cluster.count; i++) {
		struct etcd_hash theirs, ours;
		if (!ask_hash(s, i, base, &theirs))
			continue;
		if (!base->db.map && base_read(&base->snapshot, base, err))
			return -1;
		if (theirs.compact_revision < base->info.compact_revision)
			continue;
		base->db.compact_revision = theirs.compact_revision;
		if (etcd_db_hashkv(&base->db, 0, &ours, err))
			return -1;
		if (ours.hash == theirs.hash) {
			base->recovery.agrees =
				arena_strdup(base->snapshot.arena, s->nodes->nodes[i].name);
			return 0;
		}
		differs = s->nodes->nodes[i].name;
	}
	if (!differs)
		return 0;
	err_set(err, ERR_UNSAFE,
		"at revision %llu the replay and %s have different data (HashKV): one is damaged",
		(unsigned long long)base->recovery.found.revision, differs);
	err_hint(err, "use a snapshot without --at; or stop that member, if it is the damaged one");
	return ask(err);
}

/* The metadata keeps what it says of the cluster, and who has signed the base. */
static void describe(const struct search *s, const char *name, struct base *base)
{
	struct snapshot *out = &base->snapshot;
	struct recovery *m = arena_alloc(out->arena, sizeof(*m));
	struct metadata *r = &out->metadata;

	*m = base->recovery;
	m->name = name;
	m->by_time = s->target.kind == TARGET_TIME;
	m->from = s->settings->store->from;
	m->at = m->from_member
			? "last"
			: arena_printf(out->arena, "%llu", (unsigned long long)m->found.revision);
	out->recovery = m;
	out->shown = arena_printf(out->arena, "%s at revision %llu", m->base,
				  (unsigned long long)m->found.revision);
	out->compression = out->encryption = "none";
	out->hash_skipped = false;
	out->stored_size = r->size = out->file.size;
	memcpy(out->stored_sha256, out->file.sha256, sizeof(out->stored_sha256));
	r->sha256 = arena_strdup(out->arena, out->file.sha256);
	r->db_size = out->file.db_size;
	r->revision = m->found.revision;
	r->taken_at = m->found.time_ms ? m->found.time_ms / 1000 : r->taken_at;
	r->stored.name = r->hashkv = r->set = r->previous = r->previous_sha256 = NULL;
	r->compact_revision = r->term = r->db_in_use = r->took_ms = 0;
}

static int build(struct search *s, const char *name, struct base *base, struct err *err)
{
	struct snapshot *snapshot = &base->snapshot;

	base->recovery.base = snapshot->shown;
	base->recovery.base_sha256 = arena_strdup(snapshot->arena, snapshot->file.sha256);
	if (check_reach(s, base, err))
		return -1;
	if (base->recovery.entries &&
	    (replay_on(s, base, err) || check_revision(s, base, err) || check_hash(s, base, err)))
		return -1;
	if (s->nodes && fleet_cancelled(s->nodes->fleet)) /* since the replay it catches signals */
		return err_set(err, ERR_CANCELLED, "interrupted");
	describe(s, name, base);
	if (!s->settings->quiet)
		log_progress("the recovery point is %s",
			     recovery_point_text(snapshot->arena, &base->recovery.found));
	return 0;
}

int pitr_open(const struct snapshot_settings *settings, const char *name, struct snapshot *out,
	      struct err *err)
{
	scoped(search) struct search *s = search_new(settings);

	*out = (struct snapshot){ .file.fd = -1 };
	if (recovery_target_parse(settings->at, now_unix() * 1000, &s->target, err) ||
	    snapshot_keys_read(settings->keys, err))
		return -1;
	struct base *base = search_run(s, name, err);
	int failed = !base || build(s, name, base, err);
	base = failed ? &s->saved : base;
	base_close(base);
	*out = base->snapshot;
	base->snapshot = (struct snapshot){ .file.fd = -1 };
	return failed ? -1 : 0;
}
