#include "plugin/drill/drill.h"

#include "plugin/cli/version.h"

#include <unistd.h>

static void proof_add(struct drill_report *report, const char *name, const char *message)
{
	if (report->proof_count < DRILL_PROOFS_MAX)
		report->proofs[report->proof_count++] = (struct drill_proof){ name, message };
}

#define proof_addf(arena, to, name, ...) proof_add(to, name, arena_printf(arena, __VA_ARGS__))

static void add_etcd_proofs(const struct plan *plan, const struct progress *progress,
			    struct drill_report *report)
{
	const struct play_node *first = &plan->nodes[0];
	const size_t count = plan->ctx.cluster->count;
	struct arena *a = plan->arena;
	uint64_t written = 0;

	if (progress_ended_well(progress, "wait-drill", false)) {
		proof_add(report, "alarms", "none");
		proof_addf(a, report, "ids",
			   "cluster %llx, and every member has the id it should have",
			   (unsigned long long)first->expected_cluster);
		proof_addf(a, report, "voters", "%zu, and no other member", count);
	}
	if (progress_ended_well(progress, "prove-drill", false)) {
		proof_addf(a, report, "leader", "%llx, the same for all",
			   (unsigned long long)first->drill.leader);
		proof_addf(a, report, "HashKV",
			   "%08x at revision %llu, matches the snapshot on all members",
			   first->hash, (unsigned long long)plan->ctx.snapshot_revision);
		proof_addf(a, report, "read", "linearizable, at revision %llu, from every member",
			   (unsigned long long)first->drill.revision);
	}
	for (size_t i = 0; i < count; i++)
		if (plan->nodes[i].drill.written > written)
			written = plan->nodes[i].drill.written;
	if (progress_ended_well(progress, "read-drill", false))
		proof_addf(a, report, "write",
			   "through every member, up to revision %llu, read back from every other",
			   (unsigned long long)written);
}

static size_t api_host(const struct plan *plan)
{
	return play_first(&plan->ctx, ROLE_APISERVER);
}

static void add_object_proofs(const struct plan *plan, struct drill_report *report)
{
	struct arena *a = plan->arena;
	const struct play_drill *drill = plan->ctx.drill;
	const struct drill_node *first = &plan->nodes[api_host(plan)].drill;
	const char *keys = NULL;

	proof_addf(a, report, "objects", "%llu in %llu resources, as many as in the snapshot",
		   (unsigned long long)first->api_objects,
		   (unsigned long long)first->api_resources);
	report->unserved = first->unserved;
	if (first->not_served[0])
		proof_addf(a, report, "not served",
			   "%s: in the snapshot, but this API server has no such resource",
			   first->not_served);
	if (first->not_counted[0])
		proof_addf(a, report, "not counted",
			   "%s: they need a conversion webhook that runs in the cluster",
			   first->not_counted);
	if (first->unanswered[0])
		proof_addf(a, report, "not counted", "%s: these groups did not answer: %s",
			   first->unanswered, first->silent_groups);
	for (size_t i = 0; i < drill->secret_count; i++)
		if (drill->secrets[i].key[0])
			keys = arena_join_list(a, keys, ", ", drill->secrets[i].key);
	proof_add(report, "secrets",
		  !drill->secret_count ? "none in the snapshot"
		  : keys               ? arena_printf(a, "decrypted one for each key: %s", keys)
				       : "readable; this cluster does not encrypt them at rest");
}

void drill_results_checks(const struct plan *plan, const struct discovery *discovery,
			  const struct progress *progress, struct drill_report *report)
{
	const bool api = plan->ctx.drill->api; /* else its steps did nothing */

	add_etcd_proofs(plan, progress, report);
	if (api && progress_ended_well(progress, "start-drill-api", false))
		proof_addf(plan->arena, report, "API server", "ready after %.1f s on %s",
			   (double)plan->nodes[api_host(plan)].drill.api_started_ms / 1000,
			   cluster_host(plan->ctx.cluster, api_host(plan)).name);
	if (api && progress_ended_well(progress, "read-drill-api", false))
		add_object_proofs(plan, report);
	for (size_t i = 0; i < discovery->warning_count; i++)
		proof_add(report, "warning", discovery->warnings[i]);
}

/* The step must occur only once in the playbook. */
static uint64_t step_ms(const struct progress *progress, const char *step_name)
{
	for (size_t i = 0; i < progress->count; i++)
		if (!progress->steps[i].undo &&
		    strcmp(progress->steps[i].type->name, step_name) == 0)
			return progress->steps[i].ms;
	return 0;
}

uint64_t drill_results_forecast(const struct plan *plan, const struct progress *progress)
{
	struct drill_measured measured = {
		.etcd_healthy = step_ms(progress, "wait-drill"),
		.api_start = plan->nodes[api_host(plan)].drill.api_started_ms,
		.turns = etcd_starts_one_by_one(&plan->ctx) ? plan->ctx.cluster->count : 1,
	};

	for (size_t i = 0; i < plan->ctx.cluster->count; i++)
		if (plan->nodes[i].drill.started_ms > measured.etcd_start)
			measured.etcd_start = plan->nodes[i].drill.started_ms;
	return drill_forecast_api_down(&measured);
}

void drill_results_steps(const struct progress *progress, struct drill_report *report)
{
	uint64_t removing = 0;

	for (size_t i = 0; i < progress->count; i++) {
		const struct progress_step *step = &progress->steps[i];
		if (step->undo)
			removing += step->ms;
		else if (report->step_count + 1 < DRILL_STEPS_MAX)
			report->steps[report->step_count++] =
				(struct drill_step){ step->type->name, step->ms };
	}
	report->steps[report->step_count++] = (struct drill_step){ "remove", removing };
}

void drill_results_host(const struct plan *plan, const char *way, struct drill_report *report)
{
	char host[256] = "";

	gethostname(host, sizeof(host) - 1);
	report->host = arena_strdup(plan->arena, host);
	report->way = way;
	report->program = VERSION;
}

void drill_results_nodes(const struct plan *plan, struct drill_report *report)
{
	const struct play_node *first = &plan->nodes[0];

	report->members = plan->ctx.cluster->count;
	if (plan->ctx.drill->local) /* drill_local.c has named the programs */
		return;
	for (size_t i = 0; i < plan->ctx.cluster->count; i++) {
		const struct drill_node *drill = &plan->nodes[i].drill;
		report->nodes[report->node_count++] = plan->ctx.cluster->members[i].node;
		if (drill->scratch.no_cgroup)
			print_warning("%s: the drill ran without a cgroup, so its traffic was not "
				      "restricted (systemd-run: exit %d)",
				      plan->ctx.cluster->members[i].node, drill->scratch.no_cgroup);
	}
	report->etcd = arena_strdup(plan->arena, first->drill.version);
	report->restored_by =
		arena_printf(plan->arena, "%s of %s",
			     first->tool_is_etcdutl ? "etcdutl" : "etcdctl", first->tool_source);
}
