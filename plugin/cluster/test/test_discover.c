/*
 * test_discover: discover() with --nodes, on nodes that are directories with kubeadm's manifests.
 */
#include "base/test/tool.h"
#include "node/test/node_dir.h"
#include "plugin/cluster/discover.h"
#include "plugin/commands/options.h"
#include "verbs/paths.h"

#include <stdlib.h>

enum { NODES = 3 };

#define ALL "https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379"

static struct {
	char root[40];
	struct node_dir dirs[NODES];
	bool down[NODES];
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

/* Three nodes, whose API servers ask these etcd servers. */
static void make_nodes(const char *etcd_servers)
{
	static const char script[] =
		"servers=$(cat); for i in 1 2 3; do m=$1/$i/etc/kubernetes/manifests; mkdir -p $m; "
		"printf 'spec: {containers: [{name: etcd, image: etcd:3.5.16-0, command: [etcd, "
		"--name=m%s, --data-dir=/data, "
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
		lab.dirs[i].root = mem_printf("%s/%zu", lab.root, i + 1);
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
				.discover.nodes = "cp-1=10.0.0.1,cp-2=10.0.0.2,cp-3=10.0.0.3" };

	discovery_release(&lab.found);
	lab.found = (struct discovery){ .allow_failed_nodes = may_fail };
	lab.err = ERR_INIT;
	return discover(&options_link(&opts)->discover, NULL, &lab.found, &lab.err);
}

static void test_all_read(void)
{
	const struct discovery *d = &lab.found;

	make_nodes("https://127.0.0.1:2379");
	CHECK_INT(look(false), 0);
	CHECK_INT(d->cluster.count, NODES);
	CHECK_STR(d->cluster.members[1].node, "cp-2");
	CHECK_STR(d->cluster.members[1].name, "m2");
	CHECK_STR(d->cluster.members[1].data_dir, "/var/lib/etcd");
	CHECK_STR(d->cluster.kubernetes_version, "v1.34.1");
	CHECK(d->found[1].has_api && d->found[1].read && !d->found[1].answers);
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
	/* its address in --etcd-servers does not make etcd external */
	CHECK_INT(look(true), 0);
	CHECK_STR(lab.found.cluster.external, NULL);
	CHECK_INT(lab.found.cluster.count, NODES);
	CHECK_HAS(lab.found.found[2].why_no_answer, "Connection refused");
	remove_nodes();
}

static void test_no_etcd(void)
{
	make_nodes("https://127.0.0.1:2379");
	CHECK_INT(shell(lab.root, "rm $1/2" MANIFESTS "/etcd.yaml", NULL, NULL), 0);
	CHECK_INT(look(false), -1);
	CHECK_STR(lab.err.text, "cp-2: " MANIFESTS "/etcd.yaml does not exist");
	CHECK_INT(look(true), 0);
	CHECK_HAS(lab.found.found[1].why_no_answer, "does not exist");
	remove_nodes();

	make_nodes("https://192.0.2.1:2379");
	CHECK_INT(shell(lab.root, "rm $1/*" MANIFESTS "/etcd.yaml", NULL, NULL), 0);
	CHECK_INT(look(false), 0);
	CHECK_STR(lab.found.cluster.external, "https://192.0.2.1:2379");
	CHECK_INT(lab.found.cluster.count, 0);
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
      TEST(test_warn))
