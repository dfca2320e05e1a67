/*
 * test_rebuild_end: what the first node has in its files reaches neither other hosts nor the user's
 * kubectl.
 */
#include "plugin/rebuild/rebuild.h"

#include "base/file.h"
#include "base/test/check.h"
#include "plugin/cli/test/captured.h"

#include <stdlib.h>

#define NOTES(server)                                                          \
	"{\"certificatesDir\": \"/pki\", \"old\": [], \"serverMoved\": true, " \
	"\"workers\": \"planted=127.0.0.1\", \"server\": \"" server "\"}"
#define ADMIN(user)                                                                              \
	"{apiVersion: v1, kind: Config, preferences: {}, current-context: a, contexts: [{name: " \
	"a, "                                                                                    \
	"context: {cluster: c, user: u}}], users: [{name: u, user: {" user "}}], clusters: "     \
	"[{name: c, cluster: {server: 'https://a:6443', certificate-authority-data: YQ==}}]}"

static const char *notes, *admin_conf;

static int read_file(struct node *node, const char *path, struct buf *out, struct err *err)
{
	(void)node, (void)err;
	return buf_adds(out, text_same(path, ADMIN_CONF) ? admin_conf : notes);
}

/* Returns what is printed.  Every login fails, with a warning. */
static const char *end_with(const struct rebuild_settings *settings, struct plan *plan)
{
	static const struct node_ops ops = { .read = read_file };
	static struct discovery d;

	d = (struct discovery){ .arena = plan->arena, .ssh = { .port = 1, .config = "none" } };
	d.hosts[0].node = (struct node){ .name = "cp-1", .ops = &ops, .cancel_fd = -1 };
	discover_open_fleet(&d, 1);
	take_begin(stderr);
	if (settings->admin_kubeconfig)
		plan_keep(plan, "adminKubeconfig",
			  tree_new_string(plan->arena, settings->admin_kubeconfig));
	rebuild_end(plan, &d);
	fleet_free(d.fleet);
	return take_end(stderr);
}

static void test_workers(void)
{
	scoped(plan) struct plan plan = { .arena = arena_new(), .snapshot.file.fd = -1 };
	const struct rebuild_settings settings = { .workers = NULL };

	notes = NOTES("https://10.0.0.9:6443");
	CHECK_HAS(end_with(&settings, &plan), "server: https://10.0.0.9:6443|");
	CHECK(!strstr(taken, "planted"));
	notes = NOTES("https://10.0.0.9:6443|");
	CHECK_HAS(end_with(&settings, &plan), "rebuild.json is damaged");
	CHECK(!strstr(taken, "10.0.0.9"));

	/* what this machine knows itself counts, whatever the node says */
	struct tree *own = tree_map(plan.arena);
	tree_set_bool(plan.arena, own, "serverMoved", true);
	tree_set_string(plan.arena, own, "server", "https://10.0.0.1:6443");
	tree_set_string(plan.arena, own, "workers", "named=127.0.0.1");
	plan.own = own;
	CHECK_HAS(end_with(&settings, &plan), "kubelet of named");
	CHECK_HAS(taken, "server: https://10.0.0.1:6443|");
}

static void test_kubeconfig(void)
{
	scoped(plan) struct plan plan = { .arena = arena_new(), .snapshot.file.fd = -1 };
	scoped(buf) struct buf text = BUF_INIT(4096);
	char directory[] = "/tmp/test_rebuild_end.XXXXXX";
	scoped(mem) char *path = mem_printf("%s/admin.conf", mkdtemp(directory));
	const struct rebuild_settings settings = { .admin_kubeconfig = path };

	notes = NOTES("https://10.0.0.9:6443");
	admin_conf = ADMIN("client-key-data: Yg==");
	CHECK_HAS(end_with(&settings, &plan), "kubeconfig is in");
	CHECK_INT(file_read_path(path, 0, &text), 0);
	CHECK_HAS(buf_str(&text), "client-key-data: Yg==");
	unlink(path);
	admin_conf = ADMIN("exec: {command: /bin/true}");
	CHECK_HAS(end_with(&settings, &plan), "cp-1...has \"exec\"");
	CHECK(file_is_missing(path));
	file_remove_tree(directory);
}

TESTS(TEST(test_workers), TEST(test_kubeconfig))
