#include "plugin/cluster/member_snapshot.h"

#include "base/mem.h"
#include "db/bolt_meta.h"
#include "db/etcd_db_meta.h"
#include "etcd/etcd_snapshot.h"
#include "plugin/cluster/member_health.h"

enum { ASK_MS = 10 * 1000, STALL_MS = 60 * 1000, PART_MAX = 8 << 20 };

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
		char words[HEALTH_WORDS];
		member_health_text(job->health, words);
		err_set(err, ERR_UNSAFE, "the member %s%s%s", words, status->errors[0] ? ": " : "",
			status->errors);
		return err_hint(err, "--allow-degraded takes the snapshot anyway, and notes the "
				     "problem in its recipe");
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

struct stream {
	struct sink *to;
	struct bolt_stream *bolt; /* checks the database on its way */
	bool sink_failed;
};

static int stream_write(void *arg, const void *data, size_t len, struct err *err)
{
	struct stream *stream = arg;

	bolt_stream_add(stream->bolt, data, len);
	stream->sink_failed = sink_write(stream->to, data, len, err) != 0;
	return stream->sink_failed ? -1 : 0;
}

/* Reads up to PART_MAX bytes of a file, from `at`, which is a multiple of that. */
static int read_part(struct node *node, const char *path, uint64_t at, uint64_t deadline,
		     struct buf *out, struct err *err)
{
	scoped(mem) char *from = mem_printf("if=%s", path);
	scoped(mem) char *size = mem_printf("bs=%d", PART_MAX);
	scoped(mem) char *skip = mem_printf("skip=%llu", (unsigned long long)(at / PART_MAX));

	buf_clear(out);
	return node_run(node, argv("dd", from, size, skip, "count=1", "status=none"),
			deadline_sooner(deadline, STALL_MS), out, err);
}

/*
 * Returns the transaction ID in the meta pages (0 if invalid), and the database's bytes in *size.
 */
static uint64_t read_txid(const struct buf *part, uint64_t *size)
{
	struct bolt_meta metas[2];
	const struct bolt_meta *meta =
		bolt_metas_read((const uint8_t *)buf_str(part), part->len, metas);

	*size = meta ? meta->pages * meta->page_size : 0;
	return meta ? meta->txid : 0;
}

/*
 * Streams the database file and its hash, as etcd would.  etcd may still be writing, but bolt keeps
 * a transaction's pages until the next one commits: an unchanged ID proves a consistent copy.
 */
static int stream_file(struct node *node, const struct member_snapshot *job, struct stream *to,
		       struct snapshot_stream *sent, struct err *err)
{
	const char *path = job->file;
	scoped(buf) struct buf part = BUF_INIT(PART_MAX);
	uint64_t before = 0, size;

	do {
		if (read_part(node, path, sent->size, job->deadline, &part, err))
			return -1;
		if (!sent->size)
			before = read_txid(&part, &sent->total);
		const uint64_t left = sent->total - sent->size;
		const size_t len = left < part.len ? left : part.len;
		if (!len)
			return err_set(err, ERR_CORRUPT, "%s is not a complete database", path);
		digest_add(sent->digest, part.data, len);
		sent->size += len;
		if (stream_write(to, part.data, len, err))
			return -1;
	} while (sent->size < sent->total);
	if (read_part(node, path, 0, job->deadline, &part, err))
		return -1;
	if (read_txid(&part, &size) != before) {
		err_set(err, ERR_CORRUPT, "etcd modified %s during the copy", path);
		return err_hint(err, "try again");
	}
	digest_end(digest_copy(sent->digest), sent->sent);
	sent->ended = true;
	return stream_write(to, sent->sent, sizeof(sent->sent), err);
}

static int copy_file(struct node *node, struct member_snapshot *job, struct stream *to,
		     struct err *err)
{
	struct snapshot_stream sent = { .digest = digest_sha256_begin() };
	int failed = stream_file(node, job, to, &sent, err) ||
		     snapshot_stream_check(&sent, &job->snapshot, err);

	snapshot_stream_release(&sent);
	return failed;
}

int member_snapshot_stream(struct node *node, void *arg, struct err *err)
{
	struct member_snapshot *job = arg;
	struct etcd_db_facts facts = { 0 };
	struct err ignored = ERR_INIT;
	struct bolt_map map;
	uint64_t least_revision = 0;
	scoped(etcd_client) struct etcd_client *client =
		job->file ? NULL : etcd_client_new(node, job->member, deadline_in(ASK_MS), err);

	if (job->file)
		job->health = HEALTH_DOWN;
	else if (!client || check_member(job, client, &least_revision, err))
		return -1;
	scoped(bolt_stream) struct bolt_stream *bolt = bolt_stream_new(least_revision);
	struct stream stream = { .to = job->to, .bolt = bolt };
	int failed = job->file ? copy_file(node, job, &stream, err)
			       : etcd_snapshot(client, !job->health, job->deadline, STALL_MS,
					       stream_write, &stream, &job->snapshot, err);
	if (failed || bolt_stream_age(bolt, job->snapshot.size, &job->age, err)) {
		bool by_etcd = err->code == ERR_ETCD || err->code == ERR_TIMEOUT;
		if (err->code == ERR_CORRUPT && !stream.sink_failed && !err->hint[0])
			err_hint(err, "check the disk of this node, and choose another member with "
				      "--member");
		else if (by_etcd && !stream.sink_failed && !err->hint[0])
			err_hint(err, "check etcd's log (crictl logs) and the disk on this node; "
				      "then try again, or choose another member with --member");
		return -1;
	}
	job->members = (struct etcd_members){ 0 };
	if (!bolt_stream_members(bolt, &map, &ignored) &&
	    !etcd_db_read_members(&map, &facts, &ignored))
		job->members = facts.members;
	return 0;
}
