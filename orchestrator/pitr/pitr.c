/*
 * Our own reader finds the recovery point (pitr_plan.c), and etcd builds it.  The two must agree.
 */
#include "base/log.h"
#include "cluster/fingerprints.h"
#include "cluster/member_state.h"
#include "cluster/signer_check.h"
#include "pitr/pitr_parts.h"
#include "pitr/replay.h"

enum { HASH_MS = 5 * 60 * 1000 };

const char *snapshot_origin(const struct snapshot *snapshot)
{
	return snapshot->recovery ? snapshot->recovery->base_sha256 : snapshot->file.sha256;
}

const char *recovery_point_text(struct arena *arena, const struct recovery_point *found)
{
	const char *text = arena_printf(
		arena, "revision %llu, at %s", (unsigned long long)found->revision,
		found->time_ms ? recovery_time_text(arena, found->time_ms) : "an unknown time");

	if (!found->time_ms || found->target_ms < found->time_ms)
		return text;
	const uint64_t early_ms = found->target_ms - found->time_ms + found->clocks.doubt_ms;
	return arena_printf(arena, "%s, up to %llu s before the target", text,
			    (unsigned long long)(early_ms + found->skew_ms + 999) / 1000);
}

/* Whether a member that was read has a CA, even if that file could not be read. */
static bool uses_tls(const struct discovery *d)
{
	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].read && d->cluster.members[i].ca_file)
			return true;
	return false;
}

/*
 * The archive's segments are signed as their snapshot is, also if a member's database is the base.
 */
int pitr_check_signer(struct pitr *p, struct err *err)
{
	const struct snapshot *saved = &p->saved.snapshot;
	const uint64_t entries = p->base->recovery.entries;
	struct pitr_hosts hosts = { p->cluster, NULL };

	if (p->settings->find_hosts && entries &&
	    p->settings->find_hosts(p->settings->find_hosts_arg, saved, &hosts, err))
		return -1;
	p->cluster = hosts.cluster;
	if (!p->cluster || !saved->arena || (p->base != &p->saved && !entries))
		return 0;
	if (signer_check(p->settings->snapshot, saved, p->cluster, err))
		return -1;
	const bool has_cas = pki_fingerprints_etcd_cas(p->cluster) != NULL;
	const bool accepted = has_cas ? saved->metadata.signer.ca != NULL : !uses_tls(p->cluster);
	if ((accepted && !hosts.doubt) || pitr_is_named(p) || !entries || p->settings->etcd)
		return 0;
	err_set(err, ERR_UNSAFE, "%s %s, so it is not replayed on a node unasked", saved->shown,
		accepted  ? hosts.doubt
		: has_cas ? "is not signed"
			  : "cannot be checked without the etcd CA of a node");
	return err_hint(err,
			"if you know who has made it, name it: --at %s@%s.  Or replay it on the "
			"local machine: --etcd FILE",
			p->point, saved->name);
}

/* A drill passes only if the store has all that was asked for, and "last" is recent. */
static int check_store_reach(const struct pitr *p, const char *point, struct err *err)
{
	const struct recovery *m = &p->base->recovery;
	const uint64_t max_age_ms =
		p->settings->max_age_ms ? p->settings->max_age_ms : PITR_MAX_AGE_MS;

	if (m->lacks) {
		err_set(err, ERR_STORE,
			"--at %s is out of reach of the store alone: %s.  It reaches %s",
			p->settings->at, m->lacks, point);
		return err_hint(err, "%s",
				p->base->shortfall == SHORTFALL_UNREADABLE
					? "fix that error, and try again"
					: "check that `archive` runs, and take a new snapshot; "
					  "without an archive, drill without --at");
	}
	if (p->target.kind != TARGET_LAST || m->found.time_ms + max_age_ms >= now_unix() * 1000)
		return 0;
	err_set(err, ERR_STORE, "the store's last recovery point is more than %llu s old: %s",
		(unsigned long long)max_age_ms / 1000, point);
	return err_hint(err, "check that `archive` runs; drill --max-age 1h sets another limit");
}

int pitr_check_reach(const struct pitr *p, struct err *err)
{
	const struct base *base = p->base;
	const struct recovery *m = &base->recovery;
	struct arena *arena = base->snapshot.arena;
	const char *point = recovery_point_text(arena, &m->found);

	if (p->settings->store_only)
		return check_store_reach(p, point, err);
	if (!m->lacks)
		return 0;
	if (p->settings->allow_incomplete ||
	    (p->target.kind == TARGET_LAST && base->shortfall == SHORTFALL_DOUBT)) {
		log_warning("the last committed point is %s: %s", point, m->lacks);
		return 0;
	}
	if (base->shortfall == SHORTFALL_UNREADABLE) {
		err_set(err, ERR_UNSAFE,
			"--at %s needs more than could be read: %s.  Without that, the last point "
			"is %s",
			p->settings->at, m->lacks, point);
		return err_hint(err, "the data may all be there: fix that error, and try again.  "
				     "Only if it can never be read, add --allow-incomplete");
	}
	err_set(err, ERR_UNSAFE, "--at %s is out of reach: %s.  The last committed point is %s",
		p->settings->at, m->lacks, point);
	return err_hint(
		err, "%sto take that point and lose what came after, add --allow-incomplete%s",
		base->shortfall == SHORTFALL_PURGED
			? "no node and no archive at hand has the WAL that follows this snapshot.  "
			  "For the future, run `archive`, or save more often.  For now, "
			: "",
		m->from_member ? ""
			       : arena_printf(arena, ", or use --at %llu%s",
					      (unsigned long long)m->found.revision, m->suffix));
}

/* Without a spool, the WAL is read a second time. */
static int feed(struct pitr *p, struct base *base, struct replay *replay, struct err *err)
{
	struct wal_entry entry = { .index = base->info.consistent_index };
	scoped(buf) struct buf stripped = BUF_INIT(WAL_RECORD_MAX);

	if (!base->spool)
		wal_joined_seek(p->sources.wal, entry.index + 1);
	while (entry.index < base->recovery.found.index) {
		const int got = base->spool ? wal_spool_next(base->spool, &entry, err)
					    : wal_joined_next(p->sources.wal, &entry, err);
		if (!got) {
			err_set(err, ERR_UNSAFE, "the WAL has changed while it was read: %s",
				wal_joined_end(p->sources.wal)->why);
			return err_hint(err, "try again");
		}
		if (got < 0)
			return -1;
		superseded_strip(base->recovery.found.superseded, &entry, &stripped);
		if (replay_add(replay, &entry, err))
			return -1;
		if (entry.checkpoint.has_hash)
			base->recovery.checkpoint = entry.checkpoint;
	}
	return 0;
}

/* Replaces the base's file by the result. */
static int replay_on(struct pitr *p, struct base *base, struct err *err)
{
	const struct scratch_settings settings = { .etcd = p->settings->etcd,
						   .etcdutl = p->settings->etcdutl,
						   .directory = p->settings->scratch,
						   .deadline = p->deadline };
	struct snapshot *snapshot = &base->snapshot;
	scoped(replay) struct replay replay = { .base = NULL };
	scoped(bolt_map) struct bolt_map map = { 0 };

	if (!wal_spool_end(base->spool))
		wal_spool_scoped(&base->spool);
	if (!base->spool && p->followed != base && pitr_follow(p, base, err))
		return -1;
	base_close(base);
	if (replay_begin(&replay, &settings, p->cluster, &snapshot->file,
			 base->recovery.found.bytes, err))
		return -1;
	if (!p->settings->snapshot->quiet)
		log_progress("replaying %llu entries on %s",
			     (unsigned long long)base->recovery.entries, replay.scratch.node->name);
	if (feed(p, base, &replay, err))
		return -1;
	wal_spool_scoped(&base->spool);
	if (replay_end(&replay, snapshot, err) ||
	    bolt_map_open(snapshot->file.fd, snapshot->file.db_size, &map, err))
		return -1;
	return superseded_check(base->recovery.found.superseded, &map, err);
}

static int check_revision(const struct pitr *p, struct base *base, struct err *err)
{
	struct recovery_point *found = &base->recovery.found;
	const uint64_t built = base->snapshot.file.info.revision;

	/* the end of the WAL is the same entry, whatever we have made of those before it */
	if (found->doubt && p->target.kind == TARGET_LAST)
		found->revision = built;
	if (built == found->revision)
		return 0;
	err_set(err, ERR_UNSAFE, "etcd has replayed the WAL to revision %llu, not to %llu%s%s",
		(unsigned long long)built, (unsigned long long)found->revision,
		found->doubt ? ": " : "", found->doubt ? found->doubt : "");
	return err_hint(err, "use a snapshot without --at%s", found->doubt ? ", or --at last" : "");
}

/* The metadata keeps what it says of the cluster, and who has signed the base. */
static void describe(const struct pitr *p, struct base *base)
{
	struct snapshot *out = &base->snapshot;
	struct recovery *m = &base->recovery;
	struct metadata *r = &out->metadata;

	m->name = p->name;
	m->from = p->settings->snapshot->store->from;
	m->at = m->from_member ? "last"
			       : arena_printf(out->arena, "%llu%s",
					      (unsigned long long)m->found.revision, m->suffix);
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
	r->compact_revision = r->term = r->raft_applied = r->db_in_use = r->took_ms = 0;
}

int pitr_replay(struct pitr *p, struct err *err)
{
	struct base *base = p->base;
	struct snapshot *snapshot = &base->snapshot;

	base->recovery.base = snapshot->shown;
	base->recovery.base_revision = base->info.revision;
	base->recovery.base_sha256 = arena_strdup(snapshot->arena, snapshot->file.sha256);
	if (base->recovery.entries && (replay_on(p, base, err) || check_revision(p, base, err)))
		return -1;
	/* the replay has caught the signals to clean up; from here on Ctrl-C ends us again */
	if (p->cluster && fleet_release_signals(p->cluster->fleet))
		return err_set(err, ERR_CANCELLED, "interrupted");
	describe(p, base);
	if (!p->settings->snapshot->quiet)
		log_progress("the recovery point is %s",
			     recovery_point_text(snapshot->arena, &base->recovery.found));
	return 0;
}

/* False: that member cannot tell, for example because it has compacted the revision. */
static bool ask_hash(struct pitr *p, size_t member, struct base *base, struct etcd_hash *theirs)
{
	const struct host *found = &p->cluster->hosts[member];
	const uint64_t deadline = deadline_sooner(p->deadline, HASH_MS),
		       revision = base->recovery.found.revision;
	struct err why = ERR_INIT;

	if (!member_runs(found) || member_state(found) == MEMBER_EMPTIED ||
	    found->cluster_id != base->timeline || (found->status.error_flags & ETCD_CORRUPT))
		return false;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(fleet_node(p->cluster->fleet, member),
				&p->cluster->cluster.members[member], deadline, &why);
	if (client && !etcd_hashkv(client, revision, deadline, theirs, &why))
		return theirs->compact_revision < revision;
	log_at(1, "%s: no HashKV to compare: %s", p->cluster->hosts[member].node.name, why.text);
	return false;
}

enum match { MATCH_UNKNOWN, MATCH_SAME, MATCH_DIFFERENT };

/* Compares the result with a HashKV, unless the result has compacted what that covers. */
static int match_hash(struct base *base, const struct etcd_hash *theirs, enum match *out,
		      struct err *err)
{
	struct etcd_hash ours;

	*out = MATCH_UNKNOWN;
	if (!base->db.map && base_read(&base->snapshot, base, err))
		return -1;
	if (theirs->compact_revision < base->info.compact_revision)
		return 0;
	base->db.compact_revision = theirs->compact_revision;
	if (etcd_db_hashkv(&base->db, theirs->revision, &ours, err))
		return -1;
	*out = ours.hash == theirs->hash ? MATCH_SAME : MATCH_DIFFERENT;
	return 0;
}

static int refuse_different(struct base *base, uint64_t revision, const char *other,
			    struct err *err)
{
	base->recovery.verified =
		arena_printf(base->snapshot.arena, "NO: its HashKV differs from that of %s", other);
	err_set(err, ERR_UNSAFE,
		"at revision %llu the replay and %s have different data (HashKV): one is damaged",
		(unsigned long long)revision, other);
	return err_hint(
		err, "use a snapshot without --at; or stop that member, if it is the damaged one");
}

/* One member that agrees is enough: another may be the damaged one. */
static int verify_by_members(struct pitr *p, struct base *base, struct err *err)
{
	const uint64_t revision = base->recovery.found.revision;
	const char *differs = NULL;

	for (size_t i = 0; p->cluster && i < p->cluster->cluster.count; i++) {
		const char *name = p->cluster->hosts[i].node.name;
		struct etcd_hash theirs;
		enum match match;
		if (!ask_hash(p, i, base, &theirs))
			continue;
		theirs.revision = revision;
		if (match_hash(base, &theirs, &match, err))
			return -1;
		if (match == MATCH_SAME) {
			base->recovery.verified =
				arena_printf(base->snapshot.arena, "yes: same HashKV as %s", name);
			return 0;
		}
		differs = match == MATCH_DIFFERENT ? name : differs;
	}
	return differs ? refuse_different(base, revision, differs, err) : 0;
}

/* If no member can tell, the archive may know what one said earlier. */
static int verify_by_checkpoint(struct base *base, struct err *err)
{
	struct recovery *m = &base->recovery;
	const struct etcd_hash theirs = { .hash = m->checkpoint.hash,
					  .revision = m->checkpoint.revision,
					  .compact_revision = m->checkpoint.compact_revision };
	const unsigned long long revision = theirs.revision,
				 confirmed = m->found.confirmed < m->found.revision
						     ? m->found.confirmed
						     : m->found.revision;
	struct arena *arena = base->snapshot.arena;
	enum match match = MATCH_UNKNOWN;

	if (revision && revision <= m->found.revision && match_hash(base, &theirs, &match, err))
		return -1;
	if (match == MATCH_DIFFERENT) {
		refuse_different(base, revision, "the archive's checkpoint", err);
		return err_hint(err, "use a snapshot without --at, or an earlier --at");
	}
	if (match == MATCH_SAME && revision == m->found.revision)
		m->verified = "yes: same HashKV as the archive's checkpoint";
	else if (match == MATCH_SAME)
		m->verified = arena_printf(
			arena, "up to revision %llu: same HashKV as the archive's checkpoint",
			revision);
	else
		m->verified = "NO: neither a member nor the archive has a HashKV to compare with";
	if (confirmed > (match == MATCH_SAME ? revision : m->base_revision))
		m->verified = arena_printf(arena,
					   "%s; Kubernetes' own comparisons show that no write is "
					   "missing up to revision %llu",
					   m->verified, confirmed);
	return 0;
}

int pitr_verify(struct pitr *p, struct err *err)
{
	struct base *base = p->base;

	if (!base->recovery.entries)
		base->recovery.verified = "nothing was replayed, so there is nothing to compare";
	else if (verify_by_members(p, base, err) ||
		 (!base->recovery.verified && verify_by_checkpoint(base, err)))
		return -1;
	if (!p->settings->snapshot->quiet)
		log_progress("verified: %s", base->recovery.verified);
	return 0;
}

void pitr_take(struct pitr *p, struct snapshot *out)
{
	const bool built = p->base && p->base->recovery.at;
	struct base *base = built ? p->base : &p->saved;

	base_close(base);
	*out = base->snapshot;
	base->snapshot = (struct snapshot){ .file.fd = -1 };
	if (built)
		out->recovery = memcpy(arena_alloc(out->arena, sizeof(base->recovery)),
				       &base->recovery, sizeof(base->recovery));
}
