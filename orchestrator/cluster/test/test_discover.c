/*
 * test_discover: discover() with --nodes, on nodes that are directories with kubeadm's manifests.
 */
#include "base/test/tool.h"
#include "cluster/discover_parts.h"
#include "node/scripts.h"
#include "node/test/node_dir.h"
#include "plugin/cli/options.h"
#include "plugin/restore/plan.h"

#include <stdlib.h>

enum { NODES = 5 };

#define ALL "https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379"

static struct {
	char root[40];
	struct node_dir dirs[NODES];
	bool down[NODES];
	const char *nodes;
	const struct metadata *metadata;
	struct discovery found;
	struct err err;
} lab;

static int refuse_login(struct node *node, uint64_t deadline, struct err *err)
{
	(void)deadline;
	err_set(err, ERR_SSH, "connect to %s: Connection refused", node->address);
	return err_because(err, CAUSE_UNREACHABLE);
}

static void do_nothing(struct node *node)
{
	(void)node;
}

/* These two replace node_ssh.c.  The last digit of an address says which directory it is. */
void node_ssh_init(struct node *node, const char *name, const char *address,
		   const struct ssh_settings *settings)
{
	static const struct node_ops down = { .open = refuse_login, .close = do_nothing };
	size_t i = (size_t)(address[strlen(address) - 1] - '1');

	(void)settings;
	node_dir_init(node, name, &lab.dirs[i]);
	node->address = address;
	if (lab.down[i])
		node->ops = &down;
}

void node_ssh_release(struct node *node)
{
	(void)node;
}

int node_ssh_open_asking(struct node *node, uint64_t end, uint64_t ms, struct err *err)
{
	return node_open(node, deadline_sooner(end, ms), err);
}

/* This machine's units are not the nodes'. */
static int has_no_units(struct node *node, const char *const args[], const struct node_input *input,
			uint64_t deadline, struct buf *out, struct buf *errs, int *status,
			struct err *err)
{
	(void)node, (void)input, (void)deadline, (void)out, (void)errs, (void)err;
	*status = 0;
	return strcmp(args[0], "sh") == 0 && strcmp(args[2], script_etcd_units) == 0;
}

/* Nodes with both roles, whose API servers ask these etcd servers.  --nodes names three. */
static void make_nodes(const char *etcd_servers)
{
	static const char script[] =
		"servers=$(cat); for i in 1 2 3 4 5; do m=$1/$i/etc/kubernetes/manifests; mkdir -p "
		"$m; printf 'spec: {containers: [{name: etcd, image: etcd:3.5.16-0, command: "
		"[etcd, "
		"--name=m%s, --data-dir=/data, \"--listen-client-urls=https://0.0.0.0:2379\", "
		"\"--initial-advertise-peer-urls=https://10.0.0.%s:2380\"], "
		"volumeMounts: [{name: d, mountPath: /data}]}], "
		"volumes: [{name: d, hostPath: {path: /var/lib/etcd}}]}' $i $i >$m/etcd.yaml; "
		"printf 'spec: {containers: [{name: kube-apiserver, image: kube-apiserver:v1.34.1, "
		"command: [kube-apiserver, \"--etcd-servers=%s\"]}]}' \"$servers\" "
		">$m/kube-apiserver.yaml; done";
	scoped(buf) struct buf servers = BUF_INIT(1000);

	memset(&lab, 0, sizeof(lab));
	snprintf(lab.root, sizeof(lab.root), "/tmp/test-discover-XXXXXX");
	CHECK(mkdtemp(lab.root) != NULL);
	buf_adds(&servers, etcd_servers);
	CHECK_INT(shell(lab.root, script, &servers, NULL), 0);
	for (size_t i = 0; i < NODES; i++)
		lab.dirs[i] = (struct node_dir){ .root = mem_printf("%s/%zu", lab.root, i + 1),
						 .hook = has_no_units };
	lab.nodes = "cp-1=10.0.0.1,cp-2=10.0.0.2,cp-3=10.0.0.3";
}

/* Members on the first three, and API servers on the last two, which --nodes names. */
static void make_split_nodes(void)
{
	make_nodes(ALL);
	CHECK_INT(shell(lab.root,
			"rm $1/[123]" MANIFESTS "/kube-apiserver.yaml $1/[45]" MANIFESTS
			"/etcd.yaml",
			NULL, NULL),
		  0);
	lab.nodes = "api-4=10.0.0.4,api-5=10.0.0.5";
}

/* "NAME:MEMBER+api ..." */
static const char *roles(void)
{
	const struct discovery *d = &lab.found;
	const char *all = NULL;

	for (size_t i = 0; i < cluster_host_count(&d->cluster); i++) {
		const struct host_ref host = cluster_host(&d->cluster, i);
		const char *member = !host.member        ? ""
				     : host.member->name ? host.member->name
							 : "?";
		CHECK_STR(fleet_node(d->fleet, i)->name, host.name);
		all = arena_join_list(d->arena, all, " ",
				      arena_printf(d->arena, "%s:%s%s", host.name, member,
						   d->hosts[i].has_api ? "+api" : ""));
	}
	return all;
}

static int plan_run(void)
{
	scoped(plan) struct plan plan = { .arena = NULL };

	plan_begin(&plan);
	return plan_members(&plan, &lab.found, &lab.err);
}

static void remove_nodes(void)
{
	discovery_release(&lab.found);
	CHECK_INT(shell(lab.root, "rm -r $1", NULL, NULL), 0);
	for (size_t i = 0; i < NODES; i++)
		free((char *)(uintptr_t)lab.dirs[i].root);
}

static int look(bool may_fail)
{
	struct options opts = { .command = "restore",
				.kube.kubeconfig = lab.nodes ? NULL : "/nowhere",
				.discover.nodes = lab.nodes };

	discovery_release(&lab.found);
	lab.found = (struct discovery){ .needs = may_fail ? NEED_ONE_HOST : NEED_ALL_HOSTS };
	lab.err = ERR_INIT;
	return discover(&options_link(&opts)->discover, lab.metadata, &lab.found, &lab.err);
}

static void test_all_read(void)
{
	const struct discovery *d = &lab.found;

	make_nodes("https://127.0.0.1:2379");
	CHECK_INT(look(false), 0);
	CHECK_INT(d->cluster.count, 3);
	CHECK_STR(d->cluster.members[1].node, "cp-2");
	CHECK_STR(d->cluster.members[1].name, "m2");
	CHECK_STR(d->cluster.members[1].data_dir, "/var/lib/etcd");
	CHECK_STR(d->cluster.kubernetes_version, "v1.34.1");
	CHECK(d->hosts[1].has_api && d->hosts[1].read && !d->hosts[1].answers);
	CHECK_INT(d->warning_count, 0);
	remove_nodes();
}

static void test_one_down(void)
{
	make_nodes(ALL);
	lab.down[2] = true;
	CHECK_INT(look(false), -1);
	CHECK_HAS(lab.err.text, "cp-3: connect to 10.0.0.3");
	CHECK_HAS(lab.err.hint, "--without MEMBER");
	CHECK_INT(look(true), 0);
	CHECK_INT(lab.found.cluster.count, 3);
	CHECK_HAS(lab.found.hosts[2].why_no_answer, "Connection refused");
	remove_nodes();
}

static void test_no_etcd(void)
{
	make_nodes("https://127.0.0.1:2379");
	CHECK_INT(shell(lab.root, "rm $1/2" MANIFESTS "/etcd.yaml", NULL, NULL), 0);
	CHECK_INT(look(false), -1);
	CHECK_HAS(lab.err.text, "cp-2: " MANIFESTS "/etcd.yaml does not exist");
	CHECK_INT(look(true), 0);
	CHECK_HAS(lab.found.hosts[1].why_no_answer, "does not exist");
	remove_nodes();
}

static void test_hosts_of_etcd_servers(void)
{
	struct metadata metadata = { .cluster.count = 2 };

	make_split_nodes();
	CHECK_INT(look(false), 0);
	CHECK_STR(roles(), "10.0.0.1:m1 10.0.0.2:m2 10.0.0.3:m3 api-4:+api api-5:+api");
	CHECK_INT(plan_run(), 0);
	/* a metadata file knows their names; it need not have a member's node */
	metadata.cluster.members[0] = (struct member){ .node = "e-1", .address = "10.0.0.1" };
	metadata.cluster.members[1] = (struct member){ .name = "m2", .address = "10.0.0.2" };
	lab.metadata = &metadata;
	CHECK_INT(look(false), 0);
	CHECK_STR(roles(), "e-1:m1 m2:m2 10.0.0.3:m3 api-4:+api api-5:+api");
	/* who names one member names them all */
	lab.nodes = "api-5=10.0.0.5,e-2=10.0.0.2";
	CHECK_INT(look(false), 0);
	CHECK_STR(roles(), "e-2:m2 api-5:+api");
	remove_nodes();
}

/* Neither the API nor --nodes names them. */
static void test_hosts_of_metadata(void)
{
	struct metadata metadata = { .cluster = { .name = "c", .count = 1, .other_count = 1 } };

	make_split_nodes();
	metadata.cluster.members[0] = (struct member){ .node = "e-1", .address = "10.0.0.1" };
	metadata.cluster.others[0] = (struct host_ref){ .name = "api-4", .address = "10.0.0.4" };
	lab.metadata = &metadata;
	lab.nodes = NULL;
	CHECK_INT(look(false), 0);
	CHECK_STR(roles(), "e-1:m1 api-4:+api");
	lab.down[3] = true;
	CHECK_INT(look(true), 0);
	CHECK_STR(roles(), "e-1:m1 api-4:");
	remove_nodes();
}

/*
 * The API names a control plane, and --etcd-servers has another name for it, which is read first.
 */
static void test_second_name(void)
{
	struct cluster pods = { .count = 2 };

	make_nodes(ALL);
	lab.nodes = "etcd-cp-1,cp-1=10.0.0.1";
	CHECK_INT(look(false), 0);
	lab.found.etcd_hosts = "etcd-cp-1";
	CHECK_INT(discover_roles(&lab.found, NULL, 1, &pods, UINT64_MAX, &lab.err), 0);
	CHECK_STR(roles(), "cp-1:m1+api");
	remove_nodes();
}

static void test_three_members_two_apiservers(void)
{
	make_nodes(ALL);
	CHECK_INT(shell(lab.root, "rm $1/1" MANIFESTS "/kube-apiserver.yaml", NULL, NULL), 0);
	CHECK_INT(look(false), 0);
	CHECK_STR(roles(), "cp-1:m1 cp-2:m2+api cp-3:m3+api");
	CHECK_INT(plan_run(), 0);
	/* kubeadm has made it a control plane: somebody has moved the manifest away */
	CHECK_INT(shell(lab.root, "touch $1/1/etc/kubernetes/admin.conf", NULL, NULL), 0);
	CHECK_INT(look(false), 0);
	CHECK_INT(plan_run(), -1);
	CHECK_ERR(lab.err, ERR_UNSAFE, "cp-1: ...kube-apiserver");
	remove_nodes();
}

static void test_no_api_manifest(void)
{
	make_split_nodes();
	CHECK_INT(shell(lab.root,
			"cd $1/4" MANIFESTS " && rm kube-apiserver.yaml && touch ../admin.conf",
			NULL, NULL),
		  0);
	CHECK_INT(look(false), -1);
	CHECK_HAS(lab.err.text, "api-4: ...kube-apiserver.yaml");
	/* members alone can be saved, but not restored */
	lab.nodes = "10.0.0.1,10.0.0.2,10.0.0.3";
	CHECK_INT(look(false), 0);
	CHECK_INT(plan_run(), -1);
	CHECK_HAS(lab.err.hint, "--nodes");
	remove_nodes();
}

/* It has a member if an API server expects one there. */
static void test_role_of_a_dead_host(void)
{
	make_split_nodes();
	lab.down[1] = lab.down[3] = true;
	CHECK_INT(look(false), -1);
	CHECK_INT(look(true), 0);
	CHECK_STR(roles(), "10.0.0.1:m1 10.0.0.2:? 10.0.0.3:m3 api-4: api-5:+api");
	lab.down[0] = lab.down[2] = true; /* an API server alone is not enough */
	CHECK_INT(look(true), -1);
	remove_nodes();

	make_nodes("https://127.0.0.1:2379");
	lab.down[0] = true;
	CHECK_INT(look(true), 0);
	CHECK_STR(roles(), "cp-1:? cp-2:m2+api cp-3:m3+api");
	remove_nodes();
}

static void test_other_etcd(void)
{
	make_nodes(ALL);
	CHECK_INT(shell(lab.root, "sed -i s/10.0.0/192.0.2/g $1/2" MANIFESTS "/kube-apiserver.yaml",
			NULL, NULL),
		  0);
	CHECK_INT(look(true), -1);
	CHECK_ERR(lab.err, ERR_UNSAFE, "cp-2: ...https://192.0.2.1:2379");
	remove_nodes();
}

static void test_other_etcd_on_these_hosts(void)
{
	make_nodes("https://10.0.0.1:2479,https://10.0.0.2:2479,https://10.0.0.3:2479");
	CHECK_INT(look(true), -1);
	CHECK_ERR(lab.err, ERR_UNSAFE, "https://10.0.0.1:2479");
	remove_nodes();
}

static void test_unfinished_run(void)
{
	static const char script[] =
		"cd $1/3" RUNS "/..; mkdir -p etcd-backup/20261122t101112-abcd/parked; "
		"echo 'run 20261122t101112-abcd since then by me' >etcd-backup/lock; "
		"mv manifests/etcd.yaml etcd-backup/20261122t101112-abcd/parked/";

	make_nodes("https://127.0.0.1:2379");
	CHECK_INT(shell(lab.root, "mkdir $1/3" RUNS, NULL, NULL), 0);
	CHECK_INT(shell(lab.root, script, NULL, NULL), 0);
	CHECK_INT(look(false), 0);
	CHECK_STR(lab.found.cluster.members[2].name, "m3");
	CHECK_INT(lab.found.warning_count, 1);
	CHECK_HAS(lab.found.warnings[0], "cp-3: ...unfinished run");
	remove_nodes();
}

static void test_warn(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena };

	discover_warn(&d, "%s %d", "same", 1);
	discover_warn(&d, "same 1");
	CHECK_INT(d.warning_count, 1);
	for (int i = 0; i < 2 * WARNINGS_MAX; i++)
		discover_warn(&d, "warning %d", i);
	CHECK_INT(d.warning_count, WARNINGS_MAX);
	CHECK_STR(d.warnings[WARNINGS_MAX - 1], "warning 30");
	discover_warn(&(struct discovery){ .arena = arena }, "%5000d", 1); /* cut, not overrun */
}

TESTS(TEST(test_all_read), TEST(test_one_down), TEST(test_no_etcd), TEST(test_unfinished_run),
      TEST(test_hosts_of_etcd_servers), TEST(test_hosts_of_metadata), TEST(test_second_name),
      TEST(test_three_members_two_apiservers), TEST(test_no_api_manifest),
      TEST(test_role_of_a_dead_host), TEST(test_other_etcd), TEST(test_other_etcd_on_these_hosts),
      TEST(test_warn))
