#include "cluster/member_snapshot.h"

#include "base/log.h"
#include "cluster/member_health.h"
#include "cluster/quota_watch.h"
#include "db/etcd_db_meta.h"
#include "etcd/etcd_snapshot.h"
#include "snapshot/database_copy.h"
#include "snapshot/meter_stage.h"

#include <stdlib.h>

enum { ASK_MS = 10 * 1000, STALL_MS = 60 * 1000 };

/*
 * A link is slow if it does not carry PROBE_BYTES in PROBE_MS: 130 Mbit/s.  etcd's gzip, the
 * slowest compressor, does twice that.  Beginning again takes a moment, so the rest must take
 * WORTH_MS.
 */
enum { PROBE_BYTES = 4 << 20, PROBE_MS = 250, WORTH_MS = 2000 };
enum { GROWTH = 16 << 20 }; /* a compressed snapshot may have twice the size we know, and this */

/*
 * Checks the member again, since its health may have changed after discovery.  Sets
 * *least_revision, the minimum for the snapshot, from a linearizable read (which needs a quorum)
 * or, failing that, from the degraded member's own status.
 */
static int check_member(struct member_snapshot *job, struct etcd_client *client,
			uint64_t *least_revision, struct err *err)
{
	uint64_t deadline = deadline_in(ASK_MS);
	struct etcd_status *status = &job->status;
	struct err read_err = ERR_INIT;

	if (etcd_status(client, deadline, status, err))
		return -1;
	job->health = member_health(status);
	if (job->health && !job->allow_degraded) {
		char message[HEALTH_WORDS];
		member_health_text(job->health, message);
		err_set(err, ERR_UNSAFE, "the member %s%s%s", message,
			status->errors[0] ? ": " : "", status->errors);
		return err_hint(err, "--allow-degraded takes the snapshot anyway, and notes the "
				     "problem in its metadata");
	}
	*least_revision = status->revision;
	if (job->health & (HEALTH_LEARNER | HEALTH_NO_LEADER))
		return 0; /* these cannot answer a linearizable read */
	if (!etcd_linearizable_revision(client, deadline, least_revision, &read_err))
		return 0;
	if (read_err.code != ERR_CANCELLED && job->allow_degraded) {
		job->health |= HEALTH_NO_READ;
		return 0;
	}
	*err = read_err;
	err_in(err, "a linearizable read failed, so the member has no quorum");
	if (err->code != ERR_CANCELLED)
		err_hint(err, "--allow-degraded takes the snapshot anyway; it may lack the latest "
			      "writes");
	return -1;
}

/* Where the snapshot comes from. */
struct source {
	struct node *node;
	struct member_snapshot *job;
	struct etcd_client *client; /* NULL: from `copy` */
	struct database_copy copy;
	uint64_t size, least_revision;
	struct quota_watch *watch;
};

/* One try, by one way. */
struct attempt {
	struct source *source;
	struct sink *to;
	struct bolt_stream *bolt; /* checks the database on its way */
	struct key_scan scan;
	uint64_t size, max; /* bytes so far, and their limit */
	/* While the link is measured, all bytes wait here: two snapshots cannot be joined. */
	char *held;
	uint64_t first_byte, last_byte; /* now_ms() */
	uint64_t pause;                 /* the longest so far, in ms.  One alone is no slow link. */
	bool slow, passed_on, sink_failed;
};

static int pass_on(struct attempt *a, const void *data, size_t len, struct err *err)
{
	bolt_stream_add(a->bolt, data, len);
	key_scan_add(&a->scan, data, len);
	a->passed_on = true;
	a->sink_failed = sink_write(a->to, data, len, err) != 0;
	return a->sink_failed ? -1 : 0;
}

static void drop_held(struct attempt *a)
{
	if (a->held)
		mem_wipe(a->held, (size_t)a->size);
	free(a->held);
	a->held = NULL;
}

static int pass_on_held(struct attempt *a, struct err *err)
{
	int failed = a->held && a->size ? pass_on(a, a->held, (size_t)a->size, err) : 0;

	drop_held(a);
	return failed;
}

/* Holds the bytes back, or passes on those that are held, or fails because the link is slow. */
static int probe_line(struct attempt *a, const void *data, size_t len, struct err *err)
{
	const uint64_t now = now_ms();

	if (!a->size)
		a->first_byte = now;
	else if (now - a->last_byte > a->pause)
		a->pause = now - a->last_byte;
	a->last_byte = now;
	const uint64_t ms = now - a->first_byte - a->pause, got = a->size + len;

	if (got > PROBE_BYTES)
		return pass_on_held(a, err);
	if (ms < PROBE_MS) {
		memcpy(a->held + a->size, data, len);
		return 0;
	}
	a->slow = (a->source->size - got) * ms / got >= WORTH_MS;
	if (!a->slow)
		return pass_on_held(a, err);
	return err_set(err, ERR_TIMEOUT, "the link carries only %llu kB/s",
		       (unsigned long long)(got / ms));
}

static int attempt_write(void *arg, const void *data, size_t len, struct err *err)
{
	struct attempt *a = arg;

	if (len > a->max - a->size)
		return err_set(err, ERR_CORRUPT,
			       "the stream is far larger than the member's database");
	if (a->held && probe_line(a, data, len, err))
		return -1;
	a->size += len;
	if (a->held)
		return 0;
	/* As with a sink that fails, neither the way nor the member is to blame. */
	a->sink_failed = quota_watch_check(a->source->watch, a->size, err) != 0;
	return a->sink_failed ? -1 : pass_on(a, data, len, err);
}

static int read_by(struct attempt *a, enum compress_kind compressor, struct err *err)
{
	struct source *s = a->source;
	struct member_snapshot *job = s->job;
	const struct snapshot_call call = { !job->health, job->deadline, STALL_MS, attempt_write,
					    a };

	if (!s->client)
		return database_copy_stream(s->node, &s->copy, compressor, &call, &job->snapshot,
					    err);
	if (compressor == COMPRESS_ZSTD)
		return etcd_snapshot_zstd(s->client, job->member, &call, zstd_decompress, a->max,
					  &job->snapshot, err);
	return etcd_snapshot_gzip(s->client, &call,
				  compressor == COMPRESS_GZIP ? gzip_decompress : NULL,
				  &job->snapshot, err);
}

/* Replaces *a, which keeps its bolt_stream for the caller. */
static int try_way(struct attempt *a, enum compress_kind compressor, bool probes, struct err *err)
{
	struct source *s = a->source;
	struct meter_stage meter;

	bolt_stream_free(a->bolt);
	*a = (struct attempt){
		.source = s,
		.to = meter_stage_begin(&meter, s->size, !s->job->shows_progress, s->job->to),
		.bolt = bolt_stream_new(s->least_revision),
		.max = compressor == COMPRESS_NONE ? UINT64_MAX : 2 * s->size + GROWTH,
		.held = probes ? mem_alloc(PROBE_BYTES) : NULL,
	};
	int failed = read_by(a, compressor, err) || pass_on_held(a, err);
	drop_held(a);
	s->job->keys = a->scan.names;
	mem_wipe(&a->scan, sizeof(a->scan));
	a->to = NULL;
	meter_stage_end(&meter);
	return failed ? -1 : 0;
}

/* Whether another way may do better.  None helps if the link broke. */
static bool is_fault_of_way(const struct attempt *a, const struct err *err)
{
	const struct member_snapshot *job = a->source->job;

	return !a->sink_failed && !a->source->copy.changed && !err_is_final(err) &&
	       err->code != ERR_SSH && ms_until(job->deadline) &&
	       (!a->passed_on || job->begin_again);
}

/* Begins uncompressed, so that a fast link loses nothing, and ends so if no compressor works. */
static int try_ways(struct attempt *a, struct err *err)
{
	static const struct {
		enum compress_kind compressor;
		const char *name;
	} ways[] = { { COMPRESS_NONE, "uncompressed" },
		     { COMPRESS_ZSTD, "compressed by zstd" },
		     { COMPRESS_GZIP, "compressed by gzip" },
		     { COMPRESS_NONE, "uncompressed" } };
	struct source *s = a->source;
	struct member_snapshot *job = s->job;

	for (size_t i = 0;; i++) {
		if (ways[i].compressor == COMPRESS_ZSTD && s->client && s->node->direct)
			continue;
		if (!try_way(a, ways[i].compressor, i == 0 && s->size > 2 * PROBE_BYTES, err)) {
			log_at(1, "%s: the snapshot came %s", s->node->name, ways[i].name);
			return 0;
		}
		if (ways[i].compressor == COMPRESS_NONE && !a->slow)
			return -1;
		if (!is_fault_of_way(a, err))
			return a->slow || a->sink_failed
				       ? -1
				       : err_in(err, "the snapshot, %s", ways[i].name);
		log_at(1, "%s: not %s: %s", s->node->name, ways[i].name, err->text);
		*err = ERR_INIT;
		if (a->passed_on && !(job->to = job->begin_again(job->arg, err))) {
			a->sink_failed = true;
			return -1;
		}
		/*
		 * The session may have been given up, and the job's deadline is too far for a
		 * login.
		 */
		if (node_open(s->node, deadline_sooner(job->deadline, STALL_MS), err))
			return -1;
	}
}

static int open_source(struct source *s, struct err *err)
{
	struct member_snapshot *job = s->job;

	if (job->file) {
		job->health = HEALTH_DOWN;
		s->copy.path = job->file;
		if (database_copy_begin(s->node, &s->copy, deadline_sooner(job->deadline, STALL_MS),
					err))
			return -1;
	} else if (check_member(job, s->client, &s->least_revision, err)) {
		return -1;
	} else if (job->view) {
		quota_watch_begin(s->watch, job->view, s->node, &job->status);
	}
	s->size = job->file ? s->copy.size : job->status.db_size;
	return 0;
}

/* Returns -1. */
static int blame_member(struct err *err)
{
	if (err->hint[0])
		return -1;
	if (err->code == ERR_CORRUPT)
		err_hint(err,
			 "check the disk of this node; save --member NAME takes another member");
	else if (err->code == ERR_ETCD || err->code == ERR_TIMEOUT)
		err_hint(err, "check etcd's log (crictl logs) and the disk on this node; "
			      "then try again; save --member NAME takes another member");
	return -1;
}

int member_snapshot_stream(struct node *node, void *arg, struct err *err)
{
	struct member_snapshot *job = arg;
	struct etcd_db_info info = { 0 };
	struct bolt_map map;
	scoped(etcd_client) struct etcd_client *client =
		job->file ? NULL : etcd_client_new(node, job->member, deadline_in(ASK_MS), err);
	scoped(quota_watch) struct quota_watch watch = { .quota = 0 };
	struct source source = { .node = node, .job = job, .client = client, .watch = &watch };
	struct attempt attempt = { .source = &source };

	if ((!job->file && !client) || open_source(&source, err))
		return job->file ? blame_member(err) : -1;
	int failed = try_ways(&attempt, err);
	scoped(bolt_stream) struct bolt_stream *bolt = attempt.bolt;
	if (failed || bolt_stream_age(bolt, job->snapshot.size, &job->age, err))
		return attempt.sink_failed ? -1 : blame_member(err);
	job->members = (struct etcd_members){ 0 };
	if (!bolt_stream_members(bolt, &map, NO_ERR) && !etcd_db_read_members(&map, &info, NO_ERR))
		job->members = info.members;
	return 0;
}
