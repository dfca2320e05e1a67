/*
 * test_after_restore: what the end of a run says of what was not compared, and the plan of what
 * nobody would tell.
 */
#include "base/test/check.h"
#include "kube/stored_object.h"
#include "node/test/node_dir.h"
#include "plugin/cli/test/captured.h"
#include "plugin/restore/after_restore.h"
#include "plugin/restore/plan.h"
#include "plugin/run/test/made_run.h"

enum { NODES = 2 };

static struct made_run made;
static struct node_dir dirs[NODES];

static void run_open(enum made_kind kind)
{
	made_run(&made, kind, NODES);
	for (size_t i = 0; i < NODES; i++) {
		dirs[i] = (struct node_dir){ .root = "/nowhere" };
		node_dir_init(&made.discovery.hosts[i].node, made.discovery.cluster.members[i].node,
			      &dirs[i]);
	}
	discover_open_fleet(&made.discovery, NODES);
	made.plan.after.read = kind != MADE_RESUMED;
}

static void run_close(void)
{
	fleet_free(made.discovery.fleet);
	made_free(&made);
}

static const char *end_says(void)
{
	take_begin(stderr);
	after_restore_end(&(struct plan_settings){ .restart_kubelets = NULL }, &made.plan,
			  &made.discovery);
	return take_end(stderr);
}

static void test_nothing_refused(void)
{
	static const enum made_kind kinds[] = { MADE_DONE, MADE_ROLLBACK };

	for (size_t i = 0; i < 2; i++) {
		run_open(kinds[i]);
		const char *said = end_says();
		CHECK(!strstr(said, "HashKV") && !strstr(said, "process"));
		run_close();
	}
}

static void refuse_all(void)
{
	made.plan.nodes[0].hash_refused = made.plan.nodes[1].hash_refused = true;
}

static void test_hash_refused(void)
{
	run_open(MADE_DONE);
	made.plan.ctx.snapshot_has_auth = true;
	refuse_all();
	const char *said = end_says();
	CHECK_HAS(said, "auth...as in the snapshot");
	CHECK_HAS(said, "not compared on ha-control-plane, ha-control-plane2:");
	CHECK_HAS(said, "same file");
	run_close();
}

/* A run that another process began. */
static void test_unseen(void)
{
	run_open(MADE_RESUMED);
	const char *said = end_says();
	CHECK_HAS(said, "process began");
	CHECK_HAS(said, "kubectl get endpoints kubernetes");
	CHECK_HAS(said, "kubectl get nodes");
	CHECK_HAS(said, "etcdctl endpoint hashkv --cluster");
	/* it went on before the commit: the members were seen here */
	made.plan.nodes[0].revision = 1001010;
	said = end_says();
	CHECK_HAS(said, "process began");
	CHECK(!strstr(said, "etcdctl endpoint hashkv"));
	run_close();
}

static const char *plan_says(void)
{
	take_begin(stderr);
	after_restore_show(&made.plan, &made.discovery, false);
	return take_end(stderr);
}

/*
 * Rights that the snapshot lacks matter where the cluster has them now.
 */
static void test_rights(void)
{
	struct after_restore *after = &made.plan.after;
	static const char admins[] = "cluster-admins", kubelets[] = "apiserver-kubelet-client";

	run_open(MADE_DONE);
	name_set_add(&after->carried.bindings, made.plan.arena, admins, sizeof(admins) - 1);
	CHECK(!strstr(plan_says(), "kubeadm:") && !strstr(end_says(), "kubeadm:"));
	name_set_add(&after->bindings, made.plan.arena, admins, sizeof(admins) - 1);
	name_set_add(&after->bindings, made.plan.arena, kubelets, sizeof(kubelets) - 1);
	CHECK_HAS(plan_says(), "afterwards kubectl logs");
	const char *said = end_says();
	CHECK_HAS(said, "kubectl create clusterrolebinding kubeadm:apiserver-kubelet-client ");
	CHECK(!strstr(said, "kubeadm:cluster-admins"));
	run_close();
}

/* A downgrade goes on where members have not arrived. */
static void test_downgrade(void)
{
	run_open(MADE_DONE); /* of etcd 3.5 */
	memcpy(made.plan.after.carried.downgrade, "3.5.0", 6);
	CHECK(!strstr(plan_says(), "downgrade"));
	memcpy(made.plan.after.carried.downgrade, "3.6.0", 6);
	CHECK_HAS(plan_says(), "downgrade ...to 3.6 ");
	CHECK_HAS(end_says(), "etcdctl downgrade cancel");
	run_close();
}

static void test_joined_names(void)
{
	static const struct {
		const char *host, *member, *image, *joined;
	} cases[] = {
		{ "old", "old", "etcd", NULL },
		{ "10.0.0.1", "old", "etcd", NULL },
		{ "new", "new", "etcd", "new" },
		{ "10.0.0.2", "new", "etcd", "new" },
		{ "10.0.0.3", "unseen", "etcd", "unseen" }, /* no member lists the Nodes */
		{ "new", NULL, NULL, "new" },
		{ "10.0.0.4", "etcd1", NULL, NULL }, /* a unit's name says nothing of a Node */
		{ "10.0.0.4", NULL, NULL, NULL },
	};
	scoped(arena) struct arena *arena = arena_new();
	struct after_restore after = { .read = true };

	name_set_add(&after.carried.nodes, arena, "old", 3);
	name_set_add(&after.new_nodes, arena, "new", 3);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct member member = { .name = cases[i].member, .image = cases[i].image };
		const struct host_ref host = { .name = cases[i].host,
					       .member = member.name ? &member : NULL };
		const char *name = after_restore_joined_name(&after, host);
		CHECK_STR(name ? name : "", cases[i].joined ? cases[i].joined : "");
	}
}

static void test_joined_node(void)
{
	/* a Node with the label a="" and the taint b=c:NoSchedule */
	static const char stored[] = "k8s\0\x0a\x06\x12\x04Node\x12\x1f\x0a\x07\x5a\x05\x0a\x01"
				     "a\x12\0\x12\x14\x2a\x12\x0a\x01"
				     "b\x12\x01"
				     "c\x1a\x0aNoSchedule";
	scoped(arena) struct arena *arena = arena_new();
	const struct tree *node = after_restore_joined_node(
		"new", stored_object_read(arena, stored, sizeof(stored) - 1), arena);
	const struct tree *taint = tree_first(tree_get(node, "spec"), "taints");

	CHECK(tree_at(node, "metadata", "labels", "a", NULL));
	CHECK_STR(tree_string(taint, "value"), "c");
	CHECK_STR(tree_string(taint, "effect"), "NoSchedule");
	CHECK(!tree_at(after_restore_joined_node("new", NULL, arena), "metadata", "labels", NULL));
}

TESTS(TEST(test_joined_names), TEST(test_joined_node), TEST(test_rights), TEST(test_downgrade),
      TEST(test_nothing_refused), TEST(test_hash_refused), TEST(test_unseen))
