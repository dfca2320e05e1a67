/*
 * step_etcd: proves that etcd serves the right data.  Every member must report the expected ids,
 * all members as voters, a leader, the snapshot's hash, and no new alarm.
 */
#include "base/log.h"
#include "etcd/cluster_check.h"
#include "etcd/etcd_alarm.h"
#include "etcd/etcd_records.h"
#include "service/probe.h"
#include "steps/catch_up.h"

enum { ASK_MS = 5000, POLL_MS = 100 };

/* Whether etcd reports only errors that were already in the snapshot. */
static bool errors_expected(const struct play_ctx *ctx, const struct etcd_status *status)
{
	unsigned expected = 0;

	if (ctx->snapshot_alarms & ETCD_ALARM_NOSPACE)
		expected |= ETCD_NO_SPACE;
	if (ctx->snapshot_alarms & ETCD_ALARM_CORRUPT)
		expected |= ETCD_CORRUPT | ETCD_CORRUPT_ELSEWHERE;
	if (ctx->snapshot_alarms & ETCD_ALARM_OTHER)
		expected |= ETCD_OTHER_ERROR;
	return status->error_flags && !(status->error_flags & ~expected);
}

/* Alarms from the snapshot are expected: clear-alarms comes later. */
static int check_alarms(struct etcd_client *client, const struct play_ctx *ctx, uint64_t deadline,
			struct err *err)
{
	struct etcd_alarm_list alarms;

	if (etcd_alarm_list(client, deadline, &alarms, err))
		return -1;
	unsigned more = alarms.kinds & ~ctx->snapshot_alarms;
	if (!more)
		return 0;
	err_set(err, ERR_UNSAFE, "etcd has raised a new alarm: %s",
		more & ETCD_ALARM_CORRUPT   ? "CORRUPT"
		: more & ETCD_ALARM_NOSPACE ? "NOSPACE"
					    : "of an unknown kind");
	return err_hint(err, "etcd's WAL on the nodes says why; try another snapshot");
}

/* Requests are limited to ASK_MS, except HashKV, for which etcd reads the whole database. */
int member_has_snapshot(struct etcd_client *client, struct play_node *self,
			const struct play_ctx *ctx, const struct etcd_status *status,
			uint64_t deadline, struct err *err)
{
	/* the revision shows whether the tool could bump it */
	const uint64_t bumped = ctx->snapshot_revision + ctx->bump_revision;
	const uint64_t revision = status->revision >= bumped ? bumped : ctx->snapshot_revision;
	struct etcd_hash hash;
	uint32_t want;

	if (status->errors[0] && !errors_expected(ctx, status))
		return err_set(err, ERR_ETCD, "etcd reports: %s", status->errors);
	if (check_alarms(client, ctx, deadline_sooner(deadline, ASK_MS), err) ||
	    catch_up_check(ctx, status->revision, err))
		return -1;
	if (cluster_check_hash(client, revision, deadline, &hash, err)) {
		if (!ctx->snapshot_has_auth || !etcd_refused_by_auth(err))
			return -1;
		*err = ERR_INIT;
		self->hash_refused = true;
		return 0;
	}
	self->hash = hash.hash;
	if (!etcd_restored_hash_at(&ctx->snapshot_hash, &hash, &want))
		return 0;
	self->hash_proved = hash.hash == want;
	if (self->hash_proved)
		return 0;
	err_set(err, ERR_UNSAFE,
		"the member's data differs from the snapshot (HashKV %08x and %08x)", hash.hash,
		want);
	return err_hint(err, "check this node's disk and memory; then restore again");
}

static int check_member(struct etcd_client *client, struct play_node *self,
			const struct play_ctx *ctx, member_check *check, uint64_t step_deadline,
			struct err *err)
{
	uint64_t deadline = deadline_sooner(step_deadline, ASK_MS);
	struct cluster_ids ids = { .cluster = self->expected_cluster,
				   .count = ctx->cluster->count };
	struct etcd_status status;
	struct etcd_members members;

	for (size_t i = 0; i < ids.count; i++)
		ids.members[i] = ctx->nodes[i].expected_member;
	if (etcd_status(client, deadline, &status, err))
		return -1;
	self->found_member = status.member_id;
	self->found_cluster = status.cluster_id;
	if (cluster_check_status(&ids, (size_t)(self - ctx->nodes), &status, err) ||
	    etcd_members(client, deadline, &members, err) ||
	    cluster_check_members(&ids, &members, err))
		return -1;
	self->revision = status.revision;
	return check(client, self, ctx, &status, step_deadline, err);
}

int wait_member(struct node *node, const struct play_ctx *ctx, member_check *check,
		const struct service *etcd, uint64_t deadline, struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct err before = ERR_INIT;
	uint64_t next_look = 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);

	while (client) {
		if (!check_member(client, self, ctx, check, deadline, err))
			return 0;
		if (err->code == ERR_UNSAFE || err_is_final(err))
			return -1;
		log_at(4, "%s: %s", node->name, err->text);
		if (etcd ? service_gave_up(etcd, ERR_ETCD, &next_look, err)
			 : drill_why_ended(node, ctx, false, err))
			return -1;
		if (now_ms() >= deadline) {
			err_add_earlier(err, &before);
			if (etcd_refused_by_auth(&before))
				err_because(err, CAUSE_DENIED);
			return err_in(err, "etcd is not healthy yet");
		}
		if (err->code != ERR_TIMEOUT)
			before = *err;
		if (probe_pause(node, POLL_MS, err))
			return -1;
	}
	return -1;
}

static int wait_service(struct node *node, const struct play_ctx *ctx, member_check *check,
			uint64_t deadline, struct err *err)
{
	const struct service etcd = play_etcd(node, ctx);

	if (!wait_member(node, ctx, check, &etcd, deadline, err))
		return 0;
	if (err->cause == CAUSE_DENIED && err->code != ERR_SSH)
		return err_hint(err,
				"etcd's auth is on in this data: the CN of etcd's --cert-file on "
				"%s must be a user with the role root",
				node->name);
	return err->hint[0] || err_is_final(err) ? -1 : service_hint_log(&etcd, "", err);
}

int step_wait_etcd(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		   struct err *err)
{
	return wait_service(node, ctx, member_has_snapshot, deadline, err);
}

static int has_last_revision(struct etcd_client *client, struct play_node *self,
			     const struct play_ctx *ctx, const struct etcd_status *status,
			     uint64_t deadline, struct err *err)
{
	(void)client, (void)self, (void)deadline;
	return catch_up_check(ctx, status->revision, err);
}

/* No hash is known to compare with, and HashKV would read all of the database. */
int step_wait_survivor(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		       struct err *err)
{
	return wait_service(node, ctx, has_last_revision, deadline, err);
}

/* A member that refused HashKV or was left out has no hash. */
static bool has_hash(const struct play_node *node)
{
	return node->hash && !node->hash_refused;
}

int evaluate_wait_etcd(const struct play_ctx *ctx, struct err *err)
{
	for (size_t i = 1; i < ctx->cluster->count; i++)
		if (has_hash(&ctx->nodes[i]) && has_hash(&ctx->nodes[0]) &&
		    ctx->nodes[i].hash != ctx->nodes[0].hash)
			return err_set(err, ERR_UNSAFE,
				       "%s and %s have different data (HashKV %08x and %08x)",
				       ctx->cluster->members[0].name, ctx->cluster->members[i].name,
				       ctx->nodes[0].hash, ctx->nodes[i].hash);
	return ctx->keeps_running ? ctx->choose_records(ctx->plan, err) : 0;
}

int step_put_records(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	if (!ctx->record_count)
		return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, play_node(ctx, node)->member, deadline, err);
	if (!client || node_check_guard(node, deadline, err) ||
	    etcd_write(client, ctx->records, ctx->record_count, false, err))
		return -1;
	for (size_t i = 0; i < ctx->record_count; i++)
		if (!ctx->records[i].revision)
			return err_set(err, ERR_ETCD, "etcd has not written %s",
				       ctx->records[i].key);
	return 0;
}
