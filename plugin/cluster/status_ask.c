/* status_ask: what `status` asks the nodes after discover(). */
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "plugin/cluster/status.h"
#include "verbs/paths.h"
#include "verbs/pod_log.h"
#include "service/probe.h"

#include <stdio.h>
#include <string.h>

enum { ASK_MS = 10 * 1000, CHECKS_MS = 30 * 1000 };

static void read_metrics(struct node *node, struct status *s)
{
	const uint64_t deadline = deadline_in(ASK_MS);
	struct err err = ERR_INIT;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &s->found->cluster.members[node->index], deadline, &err);

	if (!client || etcd_metrics(client, deadline, &s->metrics[node->index], &err))
		log_at(1, "%s: no metrics: %s", node->name, err.text);
}

/*
 * Whether a member that is down has lost its data decides between a repair and a restore.  Reads
 * only the start of the write-ahead log: damage elsewhere shows in etcd's own log.
 */
static void read_why_down(struct node *node, struct status *s)
{
	const struct member *m = &s->found->cluster.members[node->index];
	scoped(mem) char *wal = path_wal(m->data_dir, m->wal_dir);
	uint64_t member_id, cluster_id;
	struct err err = ERR_INIT;
	struct pod_end end;

	probe_wal_ids(node, wal, deadline_in(ASK_MS), &member_id, &cluster_id, &err);
	if (err.code == ERR_CORRUPT)
		s->data_fault[node->index] = "damaged";
	else if (err.code == ERR_REMOTE && strstr(err.text, PROBE_NO_WAL))
		s->data_fault[node->index] = "missing";
	else if (pod_log_last_end(node, "etcd", NULL, deadline_in(ASK_MS), &end))
		memcpy(s->nodes[node->index].etcd_log, end.line, sizeof(end.line));
}

/* As for a snapshot of today's size. */
static void make_restore_checks(struct node *node, const struct discovery *d, struct play_node *out)
{
	struct play_node nodes[CLUSTER_MEMBERS_MAX] = { 0 };
	struct play_ctx ctx = { .run = "status", .nodes = nodes };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->found[i].status.db_size > ctx.db_size) {
			ctx.snapshot_size = ctx.db_size = d->found[i].status.db_size;
			ctx.snapshot_in_use = d->found[i].status.db_in_use;
		}
	nodes[node->index] = *out;
	verb_check_nodes(node, &ctx, deadline_in(CHECKS_MS), &err);
	verb_check_start(node, &ctx, deadline_in(CHECKS_MS), &err);
	*out = nodes[node->index];
}

static void ask_apiserver(struct node *node, struct node_status *out)
{
	struct pod_end end;
	struct err ignored = ERR_INIT;

	if (!out->checked.has_api) { /* a host of an external etcd has no admin.conf */
		node_exists(node, "/etc/kubernetes/admin.conf", deadline_in(ASK_MS),
			    &out->has_api_role, &ignored);
		err_set(&out->api_err, ERR_KUBE, "it has no manifest in " MANIFESTS);
		return;
	}
	out->has_api_role = true;
	for (int attempt = 0; attempt < 2; attempt++) { /* one failure may be chance */
		out->api_err = ERR_INIT;
		if (!apiserver_ask_ready(node, &out->checked, deadline_in(ASK_MS), &out->api_err))
			return;
	}
	if (pod_log_last_end(node, api_pods[0], NULL, deadline_in(ASK_MS), &end))
		err_set(&out->api_err, ERR_KUBE, "it has ended: %s", end.line);
}

static int ask_node(struct node *node, void *arg, struct err *err)
{
	struct status *s = arg;
	const struct found_node *found = &s->found->found[node->index];
	struct node_status *own = &s->nodes[node->index];

	(void)err;
	if (found->answers)
		read_metrics(node, s);
	if (!found->read)
		return 0;
	if (!found->answers &&
	    !found->unfinished_run) /* a run may be swapping the data right now */
		read_why_down(node, s);
	own->checked = (struct play_node){ .member = &s->found->cluster.members[node->index],
					   .api = found->api,
					   .has_api = found->has_api };
	make_restore_checks(node, s->found, &own->checked);
	ask_apiserver(node, own);
	return 0;
}

static int try_write(struct node *node, void *arg, struct err *err)
{
	struct status *s = arg;
	const struct play_node *self = &s->nodes[node->index].checked;

	return write_trial(node, &self->api, self->member->address, &s->trial, err);
}

void status_ask(struct status *s)
{
	const struct discovery *d = s->found;
	struct err err = ERR_INIT;
	size_t i = 0;

	fleet_run(d->fleet, ask_node, s, NULL, &err);
	while (i < d->cluster.count && (!s->nodes[i].has_api_role || s->nodes[i].api_err.code))
		i++;
	if (i < d->cluster.count && fleet_run_on(d->fleet, i, try_write, s, &err))
		log_at(1, "%s: no write could be tried: %s", d->nodes[i].name, err.text);
}
