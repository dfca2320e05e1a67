/*
 * step_alarms: clears the alarms that are stored in the snapshot, before the API servers start:
 * under NOSPACE nobody can write.  build-member has made room for it.
 */
#include "base/log.h"
#include "etcd/etcd_alarm.h"
#include "steps/step.h"

#include <stdio.h>

enum { ASK_MS = 10 * 1000 };

static const uint64_t DEFAULT_QUOTA = 2ull * 1024 * 1024 * 1024;

uint64_t etcd_quota(const struct member *member)
{
	return member->quota ? member->quota : DEFAULT_QUOTA;
}

bool quota_has_room(const struct member *member, uint64_t bytes)
{
	uint64_t quota = etcd_quota(member);

	return bytes <= quota - quota / 16;
}

bool build_defragments(const struct play_ctx *ctx, const struct member *member)
{
	return !quota_has_room(member, ctx->db_size);
}

/* Without room NOSPACE would be raised again at once. */
static bool all_have_room(const struct play_ctx *ctx)
{
	for (size_t i = 0; i < ctx->cluster->count; i++)
		if (!quota_has_room(&ctx->cluster->members[i], ctx->snapshot_in_use))
			return false;
	return true;
}

/* On all nodes at once: clearing an alarm that another node has just cleared is no error. */
int step_clear_alarms(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		      struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	struct etcd_alarm_list alarms;

	if (!ctx->snapshot_alarms)
		return 0;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);
	if (!client || etcd_alarm_list(client, deadline_sooner(deadline, ASK_MS), &alarms, err))
		return -1;
	self->alarms_left = alarms.kinds;
	if (ctx->keep_alarms)
		return 0;
	for (size_t i = 0; i < alarms.count; i++) {
		unsigned kind = etcd_alarm_kind(alarms.list[i].kind);
		if (!(kind & ctx->snapshot_alarms) ||
		    (kind == ETCD_ALARM_NOSPACE && !all_have_room(ctx)))
			continue;
		if (node_check_guard(node, deadline, err))
			return -1;
		if (!etcd_alarm_disarm(client, &alarms.list[i], deadline_sooner(deadline, ASK_MS),
				       err))
			continue;
		if (err->code != ERR_ETCD)
			return -1;
		/* a refusal is reported at the run's end, and must not keep the API servers down */
		log_at(2, "%s: %s", node->name, err->text);
		snprintf(self->alarm_error, sizeof(self->alarm_error), "%.150s", err->text);
		*err = ERR_INIT;
	}
	if (etcd_alarm_list(client, deadline_sooner(deadline, ASK_MS), &alarms, err))
		return -1;
	self->alarms_left = alarms.kinds;
	return 0;
}

unsigned play_alarms_left(const struct play_ctx *ctx)
{
	size_t last = ctx->cluster->count - 1;

	/* each node that did not fail has the alarms of the whole cluster */
	while (last && ctx->nodes[last].left_out)
		last--;
	return ctx->nodes[last].alarms_left;
}

int step_list_alarms(struct node *node, const struct play_ctx *ctx, uint64_t deadline,
		     struct err *err)
{
	struct play_node *self = play_node(ctx, node);
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, self->member, deadline, err);
	struct etcd_alarm_list alarms;

	if (client && !etcd_alarm_list(client, deadline, &alarms, err))
		self->alarms_left = alarms.kinds;
	else if (err_is_final(err))
		return -1;
	*err = ERR_INIT; /* check-cluster tries a write in any case */
	return 0;
}
