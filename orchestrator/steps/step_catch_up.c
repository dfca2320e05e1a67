#include "steps/catch_up.h"

#include "base/log.h"
#include "etcd/proto.h"
#include "snapshot/database_copy.h"
#include "steps/paths.h"
#include "steps/swap_data.h"
#include "wal/directory.h"
#include "wal/reader.h"
#include "wal/request.h"
#include "wal/wal_write.h"

#include <stdlib.h>

enum { ASK_MS = 2000, HEAD_MAX = 64 * 1024, REQUESTS_MAX = 512 * 1024 * 1024 };

#define REVISION_FILE "last-revision"

struct catch_up {
	bool swapped; /* by an earlier process, which had appended everything on all nodes */

	/* of the old WAL */
	struct wal_reader *reader; /* NULL: it is not read any further */
	struct wal_reach reach;
	/*
	 * After the recovery point, each as a field of a message.  All members get the same bytes.
	 */
	struct buf requests;
	size_t committed_size;

	/* of the staged WAL; only append-wal writes these */
	struct wal_writer writer;
	uint64_t offset;  /* of its end; 0: it has not been looked at */
	size_t appended;  /* bytes of the chosen `requests` */
	bool has_remains; /* an earlier process has appended, maybe by half */
};

static void stop_reading(struct catch_up *own)
{
	wal_reader_scoped(&own->reader);
	own->reader = NULL;
}

void catch_up_release(struct play_node *host)
{
	if (!host->catch_up)
		return;
	stop_reading(host->catch_up);
	buf_release(&host->catch_up->requests);
	wal_writer_release(&host->catch_up->writer);
	free(host->catch_up);
	host->catch_up = NULL;
}

static bool is_later(struct wal_mark one, struct wal_mark other)
{
	return one.term != other.term ? one.term > other.term : one.index > other.index;
}

/*
 * The commit index in the files lags, so the last acknowledged writes are among the pending
 * entries.  If most WALs were read, the one that would win an election has them, and etcd itself
 * would commit all that this one has.
 */
int catch_up_choose(const struct wal_reach reach[], size_t count, struct catch_up_choice *out,
		    struct err *err)
{
	size_t kinds[REACH_CONTINUES + 1] = { 0 };
	struct wal_mark best = { 0 };

	for (size_t i = 0; i < count; i++)
		kinds[reach[i].kind]++;
	*out = (struct catch_up_choice){ count, 2 * kinds[REACH_CONTINUES] > count };
	for (size_t i = 0; i < count; i++) {
		const struct wal_mark end = out->with_pending ? reach[i].last : reach[i].committed;
		if (reach[i].kind == REACH_CONTINUES && is_later(end, best)) {
			best = end;
			out->member = i;
		}
	}
	if (2 * kinds[REACH_UNREADABLE] > count)
		return err_set(err, ERR_UNSAFE, "the WAL of most members cannot be read");
	if (2 * kinds[REACH_OTHER] > count && !kinds[REACH_CONTINUES])
		return err_set(err, ERR_UNSAFE,
			       "the members' WAL does not continue that of the plan: "
			       "somebody has replaced their data since");
	if (kinds[REACH_PURGED] && !kinds[REACH_CONTINUES])
		return err_set(err, ERR_UNSAFE, "etcd has purged the WAL after the recovery point");
	return 0;
}

static int hint_again(const struct play_ctx *ctx, struct err *err)
{
	if (ctx->survivor)
		return err_hint(err, "for a new plan: kubectl etcd-backup recover");
	return err_hint(err,
			"run the restore again.  To do without what was written after its plan, "
			"change --at last to --at %llu",
			(unsigned long long)ctx->snapshot_revision);
}

/* Whether the run does not catch up, or has done so before it was resumed. */
static bool is_done(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (!ctx->nodes[i].catch_up || ctx->nodes[i].catch_up->swapped)
			return true;
	return false;
}

static int choose(const struct play_ctx *ctx, struct catch_up_choice *out, struct err *err)
{
	struct wal_reach reach[CLUSTER_MEMBERS_MAX];

	for (size_t i = 0; i < ctx->cluster->count; i++)
		reach[i] = ctx->nodes[i].catch_up->reach;
	return catch_up_choose(reach, ctx->cluster->count, out, err) ? hint_again(ctx, err) : 0;
}

static int refuse_timeline(struct catch_up *own, const struct play_ctx *ctx, struct err *err)
{
	if (ctx->catch_up_timeline)
		own->reach.kind = REACH_OTHER;
	return err_set(err, ERR_CORRUPT, "it is of another timeline");
}

/* The WAL must have the recovery point's own entry, and no gap.  -1: CORRUPT; CONFIG (too much). */
static int take_entry(struct catch_up *own, const struct play_ctx *ctx,
		      const struct wal_entry *entry, struct err *err)
{
	struct wal_reach *reach = &own->reach;
	const struct wal_mark mark = wal_mark_of(entry), *point = &ctx->catch_up_after;

	if (reach->kind == REACH_NONE && mark.index > point->index) {
		reach->kind = REACH_PURGED;
		return err_set(err, ERR_CORRUPT, "it begins after the recovery point");
	}
	if (reach->kind == REACH_NONE && (mark.term != point->term || mark.crc != point->crc))
		return refuse_timeline(own, ctx, err);
	if (reach->kind == REACH_CONTINUES && mark.index != reach->last.index + 1)
		return err_set(err, ERR_CORRUPT, "it has a gap");
	if (entry->len + HEAD_MAX > own->requests.max - own->requests.len) {
		err_set(err, ERR_CONFIG, "too much was written after the recovery point");
		return hint_again(ctx, err);
	}
	if (reach->kind == REACH_CONTINUES && wal_request_is_data(wal_request_of(entry)))
		proto_add_bytes(&own->requests, 1, entry->data, entry->len);
	reach->kind = REACH_CONTINUES;
	reach->last = mark;
	return 0;
}

static int read_entries(struct catch_up *own, const struct play_ctx *ctx, bool with_pending,
			struct err *err)
{
	struct wal_entry entry;
	int got;

	while ((got = own->reader->source.next(&own->reader->source, &entry, err)) == 1) {
		if (take_entry(own, ctx, &entry, err))
			return -1;
		own->reach.committed = own->reach.last;
		own->committed_size = own->requests.len;
	}
	uint64_t next =
		own->reach.last.index ? own->reach.last.index + 1 : ctx->catch_up_after.index;
	while (!got && with_pending && wal_reader_pending(own->reader, next++, &entry))
		got = take_entry(own, ctx, &entry, err);
	return got;
}

/* Damage is what the restore is for, and the other members may have what this one lacks. */
static int give_up_wal(const struct node *node, struct catch_up *own, struct err *err)
{
	const bool is_lost =
		err->code == ERR_CORRUPT || err->code == ERR_UNSAFE || err->cause == CAUSE_MISSING;

	if (!is_lost && err->code != ERR_REMOTE && err->code != ERR_FILE)
		return -1;
	if (is_lost) {
		log_at(1, "%s: its WAL leads no further: %s", node->name, err->text);
	} else {
		log_warning("cannot read the WAL of %s: %s", node->name, err->text);
		own->reach.kind = REACH_UNREADABLE;
	}
	stop_reading(own);
	*err = ERR_INIT;
	return 0;
}

static int open_wal(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(mem) char *directory = path_wal(self->member->data_dir, self->member->wal_dir);
	bool in_place;

	if (swap_data_is_undone(node, ctx, deadline, &in_place, err))
		return -1;
	struct catch_up *own = self->catch_up = mem_zalloc(sizeof(*own));
	own->requests = (struct buf)BUF_SECRET(REQUESTS_MAX);
	own->swapped = !in_place;
	if (own->swapped)
		return 0;
	own->reader = wal_reader_open(node, directory, err);
	if (!own->reader)
		return give_up_wal(node, own, err);
	if (ctx->catch_up_timeline && own->reader->cluster_id != ctx->catch_up_timeline) {
		refuse_timeline(own, ctx, err);
		return give_up_wal(node, own, err);
	}
	own->reader->source.seek(&own->reader->source, ctx->catch_up_after.index);
	return ctx->survivor ? wal_reader_skip_to(own->reader, ctx->catch_up_after.index, err) : 0;
}

static int read_wal(struct node *node, const struct play_ctx *ctx, bool with_pending,
		    uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);

	if (!ctx->catch_up_after.index)
		return 0;
	if (!self->catch_up && open_wal(node, ctx, deadline, err))
		return -1;
	if (self->catch_up->reader && read_entries(self->catch_up, ctx, with_pending, err))
		return give_up_wal(node, self->catch_up, err);
	return 0;
}

int step_read_wal(struct node *node, const struct play_ctx *ctx, uint64_t deadline, struct err *err)
{
	return read_wal(node, ctx, false, deadline, err);
}

/* While etcd runs, a new leader may still overrule a pending entry. */
int step_read_wal_end(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	return read_wal(node, ctx, true, deadline, err);
}

int evaluate_read_wal(const struct play_ctx *ctx, struct err *err)
{
	struct catch_up_choice choice;

	if (is_done(ctx))
		return 0;
	if (ctx->nodes[0].catch_up->reach.last.index >= tree_number(ctx->survivor, "lastIndex"))
		return choose(ctx, &choice, err);
	err_set(err, ERR_UNSAFE, "the survivor's WAL cannot be read as far as in the plan");
	return hint_again(ctx, err);
}

/* Finds the end of what the restore tool has written. */
static int begin_appending(struct node *node, struct catch_up *own, char *directory,
			   struct err *err)
{
	const struct wal_directory staged = { .node = node, .path = directory };
	scoped(buf) struct buf head = BUF_SECRET(HEAD_MAX);

	if (wal_directory_read(&staged, (struct wal_file){ 0, 0 }, 0, head.max, &head, err) ||
	    wal_writer_begin_after(&own->writer, buf_str(&head), head.len, &own->offset, err))
		return err_in(err, "%s", directory);
	for (size_t i = own->offset; i < head.len; i++)
		own->has_remains |= head.data[i] != 0;
	return 0;
}

/* The new member's revisions are bumped, and so must those be that the requests compare with. */
static int make_records(const struct play_ctx *ctx, struct bolt_slice requests,
			struct wal_writer *writer, struct buf *out, struct err *err)
{
	const uint64_t bump = build_bumps_revision(ctx) ? ctx->bump_revision : 0;
	scoped(buf) struct buf bumped = BUF_SECRET(2 * WAL_RECORD_MAX);
	struct buf_sink to = buf_sink_to(out, ERR_CONFIG);

	writer->to = &to.sink;
	int failed = 0;
	for (struct bolt_slice request; !failed && wal_field_next(&requests, 1, &request);) {
		buf_clear(&bumped);
		wal_request_bump(request, ctx->snapshot_revision, bump, &bumped);
		const struct wal_entry entry = { .data = (const uint8_t *)bumped.data,
						 .len = bumped.len };
		failed = wal_writer_add(writer, &entry, err);
	}
	failed = failed || wal_writer_commit(writer, err);
	writer->to = NULL;
	return failed ? -1 : 0;
}

/*
 * The file keeps the room that was allocated for it, unless that has remains, which must go.  dd
 * cannot cut them off: without notrunc it empties the whole file if it seeks less than a block.
 */
static int write_records(struct node *node, struct catch_up *own, const char *directory,
			 const struct buf *records, uint64_t deadline, struct err *err)
{
	const struct node_input input = { .fd = -1, .data = buf_str(records), .len = records->len };
	char name[WAL_FILE_NAME];

	wal_file_name((struct wal_file){ 0, 0 }, name);
	scoped(mem) char *to = mem_printf("of=%s/%s", directory, name);
	scoped(mem) char *seek = mem_printf("seek=%llu", (unsigned long long)own->offset);
	if ((own->has_remains &&
	     node_run(node, argv("truncate", "-s", seek + strlen("seek="), to + strlen("of=")),
		      deadline, NULL, err)) ||
	    node_feed(node,
		      argv("dd", to, "bs=256K", "oflag=seek_bytes", seek, "conv=nocreat,notrunc",
			   "status=none"),
		      &input, deadline, err))
		return -1;
	own->offset += records->len;
	own->has_remains = false;
	return 0;
}

int step_append_wal(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		    struct err *err)
{
	const struct member *member = play_node(ctx, node)->member;
	struct catch_up *own = play_node(ctx, node)->catch_up;
	scoped(buf) struct buf records = BUF_SECRET(INT32_MAX);
	struct catch_up_choice choice;

	if (is_done(ctx))
		return 0;
	scoped(mem) char *directory = member->wal_dir
					      ? path_new_data(ctx, member->wal_dir, NULL)
					      : path_new_data(ctx, member->data_dir, "member/wal");
	if (choose(ctx, &choice, err) ||
	    (!own->offset && begin_appending(node, own, directory, err)))
		return -1;
	const struct catch_up *from =
		choice.member < ctx->cluster->count ? ctx->nodes[choice.member].catch_up : NULL;
	const size_t size = !from                 ? 0
			    : choice.with_pending ? from->requests.len
						  : from->committed_size;
	if (size > own->appended) {
		const struct bolt_slice rest = {
			(const uint8_t *)from->requests.data + own->appended, size - own->appended
		};
		if (make_records(ctx, rest, &own->writer, &records, err))
			return -1;
		own->appended = size;
	}
	return records.len || own->has_remains
		       ? write_records(node, own, directory, &records, deadline, err)
		       : 0;
}

int catch_up_read_revision(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			   struct err *err)
{
	scoped(mem) char *path = path_run(ctx, REVISION_FILE);
	scoped(buf) struct buf text = BUF_INIT(32);
	bool noted;

	if (node_exists(node, path, deadline, &noted, err) ||
	    (noted && node_read(node, path, deadline, &text, err)))
		return -1;
	play_node(ctx, node)->last_revision = strtoull(buf_str(&text), NULL, 10);
	return 0;
}

static int ask_status(struct node *node, const struct member *member, struct etcd_status *out,
		      struct err *err)
{
	const uint64_t soon = deadline_in(ASK_MS);
	scoped(etcd_client) struct etcd_client *client = etcd_client_new(node, member, soon, err);

	return client ? etcd_status(client, soon, out, err) : -1;
}

/* In a resume the old member may be stopped, or the new one may answer: then the note stands. */
int step_note_revision(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct etcd_status status;
	bool answers = false;

	/* once may be chance; but a member that this process has asked already is stopped by now */
	for (int left = self->answered && !self->last_revision ? 2 : 0; left && !answers; left--) {
		answers = !ask_status(node, self->member, &status, err);
		if (!answers && err_is_final(err))
			return -1;
		*err = ERR_INIT;
	}
	if (!answers || status.cluster_id == self->expected_cluster)
		return catch_up_read_revision(node, ctx, deadline, err);
	self->last_revision = status.revision;
	scoped(mem) char *file = mem_printf("of=" RUNS "/%s/" REVISION_FILE, ctx->run);
	scoped(mem) char *text = mem_printf("%llu\n", (unsigned long long)status.revision);
	const struct node_input input = { .fd = -1, .data = text, .len = strlen(text) };

	/* one command and no sync, as the API is down; a number that is cut off is only too low */
	return node_feed(node, argv("dd", file, "status=none"), &input, deadline, err);
}

/* A member that has started empty has a leader, too, but not the data. */
static int check_others_are_down(struct node *node, const struct play_ctx *ctx, struct err *err)
{
	struct member other = *play_node(ctx, node)->member;
	struct etcd_status status;

	other.listen_client = NULL;
	for (const struct tree *at = tree_first(ctx->survivor, "others"); at; at = at->next) {
		other.client_url = tree_text(at);
		if (other.client_url && !ask_status(node, &other, &status, NO_ERR) &&
		    status.leader && status.revision >= ctx->snapshot_revision) {
			err_set(err, ERR_UNSAFE,
				"%s serves again, so a second cluster must not start", at->key);
			return hint_again(ctx, err);
		}
	}
	return 0;
}

/* Days may lie between the plan and a resume. */
int step_check_survivor(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	scoped(mem) char *path = path_database(play_node(ctx, node)->member->data_dir);
	struct database_file file = { .node = node, .path = path };
	struct bolt_info info;
	bool in_place;

	if (check_others_are_down(node, ctx, err) ||
	    swap_data_is_undone(node, ctx, deadline, &in_place, err) ||
	    (in_place && database_file_info(&file, &info, err)))
		return -1;
	if (!in_place || (info.consistent_index == ctx->catch_up_after.index &&
			  info.revision == ctx->snapshot_revision))
		return 0;
	err_set(err, ERR_UNSAFE, "its database has applied more entries since the plan");
	return hint_again(ctx, err);
}

uint64_t catch_up_last_revision(const struct play_ctx *ctx, size_t members)
{
	uint64_t highest = 0;

	for (size_t i = 0; i < ctx->cluster->count; i++) {
		const uint64_t revision = ctx->nodes[i].last_revision;
		size_t reached = 0;
		for (size_t k = 0; k < ctx->cluster->count; k++)
			reached += ctx->nodes[k].last_revision >= revision;
		if (reached >= members && revision > highest && revision <= REVISION_MAX)
			highest = revision;
	}
	return highest;
}

int catch_up_check_start(uint64_t start, bool is_bumped, uint64_t seen, struct err *err)
{
	if (is_bumped ? start > seen : start >= seen)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the new data starts at revision %llu, but clients may have seen %llu, and would "
		"miss changes",
		(unsigned long long)start, (unsigned long long)seen);
	return err_hint(err, "%s",
			is_bumped ? "run the command again, so that it bumps further"
				  : HINT_CANNOT_BUMP);
}

/* One member may be the damaged one, with any revision. */
int catch_up_check(const struct play_ctx *ctx, uint64_t revision, struct err *err)
{
	const uint64_t bumped = ctx->snapshot_revision + ctx->bump_revision;
	const uint64_t reached = revision >= bumped ? revision - ctx->bump_revision : revision;
	const uint64_t last = catch_up_last_revision(ctx, ctx->cluster->count / 2 + 1);

	if (!ctx->catch_up_after.index && ctx->bump_revision)
		return catch_up_check_start(revision >= bumped ? bumped : ctx->snapshot_revision,
					    revision >= bumped, catch_up_last_revision(ctx, 1),
					    err);
	if (!ctx->catch_up_after.index || reached >= last)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the old members had revision %llu, but their WAL leads only to %llu",
		(unsigned long long)last, (unsigned long long)reached);
	return hint_again(ctx, err);
}
