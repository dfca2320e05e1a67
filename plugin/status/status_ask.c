/* status_ask: what `status` asks the nodes after discover(). */
#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "plugin/status/status.h"
#include "steps/paths.h"
#include "wal/directory.h"
#include "wal/reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ASK_MS = 10 * 1000, CHECKS_MS = 30 * 1000 };

static void read_metrics(struct node *node, struct status *s)
{
	const uint64_t deadline = deadline_in(ASK_MS);
	struct err err = ERR_INIT;
	scoped(etcd_client) struct etcd_client *client =
		etcd_client_new(node, &s->found->cluster.members[node->index], deadline, &err);

	if (!client || etcd_metrics(client, deadline, &s->nodes[node->index].metrics, &err))
		log_at(1, "%s: no metrics: %s", node->name, err.text);
}

/* Reads only the names of the files, and the head of the oldest. */
static void read_wal_start(struct node *node, struct status *s)
{
	const struct member *m = &s->found->cluster.members[node->index];
	scoped(mem) char *path = path_wal(m->data_dir, m->wal_dir);
	struct wal_directory directory = { .node = node, .path = path };
	struct err err = ERR_INIT;
	struct wal_entry first;
	struct wal_reader *reader =
		wal_directory_list(&directory, &err) ? NULL : wal_reader_open(node, path, &err);

	if (reader && reader->cluster_id == s->found->cluster.id &&
	    reader->source.next(&reader->source, &first, &err) == 1) {
		s->nodes[node->index].wal_first = first.index;
		s->nodes[node->index].wal_purged = directory.files[0].index;
	} else {
		log_at(1, "%s: the start of its WAL was not read: %s", node->name, err.text);
	}
	if (reader)
		reader->source.free(&reader->source);
	free(directory.files);
}

/* As for a snapshot of today's size. */
static void make_restore_checks(struct node *node, const struct discovery *d, struct play_node *out)
{
	struct play_node nodes[CLUSTER_MEMBERS_MAX] = { 0 };
	struct play_ctx ctx = { .run = "status", .found = &d->cluster, .nodes = nodes };
	struct err err = ERR_INIT;

	for (size_t i = 0; i < d->cluster.count; i++)
		if (d->hosts[i].status.db_size > ctx.db_size) {
			ctx.snapshot_size = ctx.db_size = d->hosts[i].status.db_size;
			ctx.snapshot_in_use = d->hosts[i].status.db_in_use;
		}
	nodes[node->index] = *out;
	step_check_nodes(node, &ctx, deadline_in(CHECKS_MS), &err);
	step_check_build(node, &ctx, deadline_in(CHECKS_MS), &err);
	step_check_start(node, &ctx, deadline_in(CHECKS_MS), &err);
	*out = nodes[node->index];
}

/* Without a quorum /readyz can only time out, so it is not asked. */
static void ask_apiserver(struct node *node, const struct discovery *d, struct node_status *out)
{
	const struct host *found = &d->hosts[node->index];
	const struct service api = service_apiserver(node, &found->api);
	struct service_end end;

	if (!found->has_api) {
		out->has_api_role = found->lacks_api;
		err_set(&out->api_err, ERR_KUBE, "it has no manifest in " MANIFESTS);
		return;
	}
	out->has_api_role = true;
	err_set(&out->api_err, ERR_KUBE, "etcd has no quorum");
	/* one failure may be chance */
	for (int attempt = 0; attempt < 2 && !discover_is_down(d); attempt++) {
		out->api_err = ERR_INIT;
		if (!apiserver_ask_ready(node, &out->checked, deadline_in(ASK_MS), &out->api_err))
			return;
	}
	if (service_last_end(&api, NULL, deadline_in(ASK_MS), &end))
		err_set(&out->api_err, ERR_KUBE, "it has ended: %s", end.line);
}

static void read_lock(struct node *node, struct node_status *out)
{
	scoped(arena) struct arena *arena = arena_new();
	struct run_state run;

	if (run_state_read_lock(node, deadline_in(ASK_MS), &out->lock, &out->lock_err) ||
	    !out->lock.run[0])
		return;
	if (run_state_read(node, out->lock.run, arena, deadline_in(ASK_MS), &run, NO_ERR)) {
		out->run_replaces_data = true; /* nothing shows that it does not */
		return;
	}
	out->run_replaces_data =
		run.ctx.playbook &&
		text_among(run.ctx.playbook, " restore rollback repair-quorum repair-database ");
	out->run_rebuilds = text_same(run.ctx.playbook, "rebuild");
	out->run_catches_up = run.ctx.catch_up_after.index != 0;
	out->run_is_decided = run.committed || run.undoing;
	out->run_has_swapped = run.phase >= PHASE_SWAPPED;
}

static void read_layers(struct node *node, struct arena *arena, struct node_status *out)
{
	const struct member *member = out->checked.member;
	struct service controller = service_controllers(node);
	struct service_end end;

	host_layers_read(node, member, arena, deadline_in(CHECKS_MS), &out->layers,
			 &out->layers_err);
	if (member && !out->layers_err.code)
		disks_find_remains(node, member, arena, deadline_in(CHECKS_MS), &out->remains,
				   &out->layers_err);
	for (size_t i = 0; i < CONTROLLERS && !out->api_err.code; i++) {
		controller.programs = argv(api_pods[i + 1]);
		if (out->layers.controllers[i].has_manifest && !out->layers.controllers[i].runs &&
		    service_last_end(&controller, NULL, deadline_in(ASK_MS), &end))
			out->controller_ends[i] = arena_strdup(arena, end.line);
	}
}

static int ask_node(struct node *node, void *arg, struct err *err)
{
	struct status *s = arg;
	const struct host *found = &s->found->hosts[node->index];
	struct node_status *own = &s->nodes[node->index];

	(void)err;
	if (found->reached)
		read_lock(node, own);
	if (member_runs(found))
		read_metrics(node, s);
	if (!found->read && !found->has_api) {
		own->has_api_role = found->no_member;
		err_set(&own->api_err, ERR_KUBE, "%s", found->why_no_answer);
		if (found->reached) /* it may only look blank */
			disks_find_hidden(node, NULL, found->arena, deadline_in(CHECKS_MS),
					  &own->layers.faults[LAYER_MOUNT], &own->layers_err);
		return 0;
	}
	if (found->read && member_runs(found) && s->backup.url)
		read_wal_start(node, s);
	own->checked =
		(struct play_node){ .member = found->read ? &s->found->cluster.members[node->index]
							  : NULL,
				    .api = found->api,
				    .has_api = found->has_api };
	make_restore_checks(node, s->found, &own->checked);
	ask_apiserver(node, s->found, own);
	read_layers(node, found->arena, own);
	return 0;
}

void status_ask(struct status *s)
{
	fleet_run(s->found->fleet, ask_node, s, NULL, NO_ERR);
}
