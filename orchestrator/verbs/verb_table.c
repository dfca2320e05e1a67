/*
 * verb_table: every verb that a playbook can use.
 */
#include "verbs/verb.h"

#include <string.h>

#define SECONDS(n) ((uint64_t)(n)*1000)

const struct verb verbs[] = {
	{ "check-nodes", NULL,
	  "check locks, directories, space, tools and manifests; changes nothing", VERB_LOOKS,
	  SECONDS(60), SECONDS(600), .run = verb_check_nodes, .judge = judge_check_nodes },
	{ "lock-nodes", "unlock-nodes", "lock the node and create the run's directory",
	  VERB_CHANGES, SECONDS(30), SECONDS(120), .run = verb_lock_nodes, .minor = true },
	{ "unlock-nodes", "lock-nodes", "unlock the node", VERB_CHANGES, SECONDS(30), SECONDS(120),
	  .run = verb_unlock_nodes, .minor = true },
	{ "put-snapshot", "drop-snapshot", "send the snapshot and find a tool that can restore it",
	  VERB_CHANGES, SECONDS(3600), SECONDS(24 * 3600), .run = verb_put_snapshot },
	{ "drop-snapshot", "put-snapshot", "remove the snapshot that was sent, and the tool",
	  VERB_CHANGES, SECONDS(60), SECONDS(600), .run = verb_drop_snapshot, .minor = true },
	{ "build-member", "drop-member",
	  "restore the snapshot into a directory beside the live data", VERB_CHANGES, SECONDS(1800),
	  SECONDS(6 * 3600), .run = verb_build_member },
	{ "drop-member", "build-member", "remove the restored member", VERB_CHANGES, SECONDS(60),
	  SECONDS(600), .run = verb_drop_member },
	{ "stop-controllers", "start-controllers", "stop controller-manager and scheduler",
	  VERB_CHANGES, SECONDS(60), SECONDS(600), .run = verb_stop_controllers },
	{ "stop-apiserver", "start-apiserver", "stop the API server and etcd", VERB_CHANGES,
	  SECONDS(60), SECONDS(600), .run = verb_stop_apiserver },
	{ "start-apiserver", "stop-apiserver", "start the API server", VERB_CHANGES, SECONDS(180),
	  SECONDS(600), .run = verb_start_apiserver },
	{ "stop-etcd", "start-etcd", "make sure that etcd has stopped", VERB_CHANGES, SECONDS(60),
	  SECONDS(600), .run = verb_stop_etcd, .minor = true },
	{ "start-etcd", "stop-etcd", "start etcd", VERB_CHANGES, SECONDS(180), SECONDS(1200),
	  .run = verb_start_etcd, .needs_turns = etcd_starts_one_by_one },
	{ "swap-data", "swap-data-back", "swap in the new data, and keep the old", VERB_CHANGES,
	  SECONDS(60), SECONDS(600), .run = verb_swap_data },
	{ "swap-data-back", "swap-data", "put the old data back", VERB_CHANGES, SECONDS(60),
	  SECONDS(600), .run = verb_swap_data_back },
	{ "wait-etcd", NULL, "wait until the members are healthy and agree on their data",
	  VERB_LOOKS, SECONDS(180), SECONDS(1800), .run = verb_wait_etcd,
	  .judge = judge_wait_etcd },
	{ "compare-etcd", NULL, "compare the members' data at the lowest revision that all have",
	  VERB_LOOKS, SECONDS(60), SECONDS(600), .run = verb_compare_etcd,
	  .judge = judge_compare_etcd, .serves = true },
	{ "clear-alarms", NULL, "clear the alarms that came with the snapshot", VERB_CHANGES,
	  SECONDS(60), SECONDS(600), .run = verb_clear_alarms, .minor = true, .serves = true },
	{ "wait-apiserver", NULL, "wait until /readyz says that the API server is ready",
	  VERB_LOOKS, SECONDS(180), SECONDS(1800), .run = verb_wait_apiserver,
	  .judge = judge_wait_apiserver, .serves = true },
	{ "drop-leases", NULL, "delete the leases of controllers that have stopped", VERB_CHANGES,
	  SECONDS(10), SECONDS(60), .run = verb_drop_leases, .minor = true, .serves = true },
	{ "start-controllers", "stop-controllers", "start controller-manager and scheduler",
	  VERB_CHANGES, SECONDS(60), SECONDS(600), .run = verb_start_controllers },
	{ "wait-controllers", NULL, "wait until controller-manager and scheduler hold their leases",
	  VERB_LOOKS, SECONDS(60), SECONDS(600), .run = verb_wait_controllers, .serves = true },
	{ "restart-kubelets", NULL,
	  "restart kubelet, so that it reloads all objects; pods keep running", VERB_CHANGES,
	  SECONDS(60), SECONDS(600), .run = verb_restart_kubelets },
	{ "check-kept", NULL, "check the old data that an earlier run has kept, and its ids",
	  VERB_LOOKS, SECONDS(60), SECONDS(600), .run = verb_check_old_data,
	  .judge = judge_check_old_data },
	{ "drop-kept", NULL, "remove the old data and files of an earlier run", VERB_CHANGES,
	  SECONDS(300), SECONDS(3600), .run = verb_drop_old_data },
	{ "drop-emptied", NULL, "remove the empty directories that the old data came from",
	  VERB_CHANGES, SECONDS(60), SECONDS(600), .run = verb_drop_emptied },
	{ "check-drill", NULL, "check memory and ports for a drill; changes nothing", VERB_LOOKS,
	  SECONDS(60), SECONDS(600), .run = verb_check_drill },
	{ "start-drill", "stop-drill", "start a temporary etcd on the restored data", VERB_CHANGES,
	  SECONDS(180), SECONDS(1800), .run = verb_start_drill },
	{ "stop-drill", "start-drill", "stop the temporary etcd", VERB_CHANGES, SECONDS(60),
	  SECONDS(600), .run = verb_stop_drill },
	{ "prove-drill", NULL, "compare leader, HashKV and a linearizable read with the snapshot",
	  VERB_LOOKS, SECONDS(60), SECONDS(600), .run = verb_prove_drill,
	  .judge = judge_prove_drill },
	{ "write-drill", NULL, "write through every member of the drill", VERB_LOOKS, SECONDS(60),
	  SECONDS(600), .run = verb_write_drill },
	{ "read-drill", NULL, "read from every member of the drill what the others wrote",
	  VERB_LOOKS, SECONDS(60), SECONDS(600), .run = verb_read_drill },
	{ "start-drill-api", "stop-drill-api", "start a temporary API server", VERB_CHANGES,
	  SECONDS(120), SECONDS(1800), .run = verb_start_drill_api },
	{ "stop-drill-api", "start-drill-api", "stop the temporary API server", VERB_CHANGES,
	  SECONDS(60), SECONDS(600), .run = verb_stop_drill_api, .everywhere = true },
	{ "read-drill-api", NULL,
	  "count the objects in the temporary API server, and read a Secret", VERB_LOOKS,
	  SECONDS(120), SECONDS(1800), .run = verb_read_drill_api },
	{ .name = NULL },
};

const struct verb *verb_find(const char *name)
{
	for (const struct verb *verb = verbs; verb->name; verb++)
		if (strcmp(verb->name, name) == 0)
			return verb;
	return NULL;
}

const char *verb_check_name(const struct verb *verb, size_t index)
{
	return verb->run == verb_check_nodes ? check_nodes_name(index) : NULL;
}
