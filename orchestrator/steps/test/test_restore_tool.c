/*
 * test_restore_tool: where the tool comes from, with programs that are scripts, on a PATH that has
 * nothing else: no ctr, podman or docker.  etcd runs only where a test says so.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "steps/restore_tool.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define RUN "20261121t104107-7f3a"
#define POD_MANIFEST "etc/kubernetes/manifests/etcd-backup-" RUN ".yaml"
#define IMAGE "proc/7/root/usr/local/bin/"
#define GOOD "echo --initial-cluster-token --bump-revision --mark-compacted"

static char root[] = "/tmp/test_tool.XXXXXX";

static void sh(const char *script)
{
	scoped(mem) char *complete =
		mem_printf("PATH=/usr/bin:/bin; cd %s && { %s; }", root, script);

	CHECK_INT(system(complete), 0);
}

/* A program of the node; $R is the directory that stands for it. */
static void program(const char *path, const char *script)
{
	scoped(mem) char *full = mem_printf("%s/%s", root, path);
	FILE *file = fopen(full, "w");

	if (!file)
		abort();
	fprintf(file, "#!/bin/sh\nR=%s\n%s\n", root, script);
	fclose(file);
	CHECK_INT(chmod(full, 0755), 0);
}

static void prepare(void)
{
	if (!mkdtemp(root))
		abort();
	scoped(mem) char *path = mem_printf("%s/bin:%s/sys", root, root);
	sh("mkdir sys && for p in sh env install rm mv dd stat true find grep; do "
	   "ln -s /usr/bin/$p sys/$p; done");
	setenv("PATH", path, 1);
}

static bool kubelet_works;

/* kubelet: while the manifest is there, process 7 runs in etcd's image. */
static int kubelet(struct node *node, const char *const args[], const struct node_input *input,
		   uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		   struct err *err)
{
	scoped(mem) char *manifest = mem_printf("%s/" POD_MANIFEST, root);

	(void)node, (void)input, (void)deadline, (void)errs, (void)err;
	if (strcmp(args[0], "sh") != 0 || !strstr(args[2], "/containers/"))
		return 0;
	if (kubelet_works && access(manifest, F_OK) == 0)
		buf_adds(out, "7 etcdctl\n");
	*status = 0;
	return 1;
}

static void make_node(void)
{
	sh("rm -rf bin proc etc; mkdir -p bin etc/kubernetes/manifests " IMAGE);
	program("bin/pgrep", "[ -d $R/proc/7/fd ] && echo 7 etcd");
	kubelet_works = true;
}

static void start_etcd(void)
{
	sh("mkdir -p data/member/snap proc/7/ns proc/7/fd && touch data/member/snap/db && "
	   "ln -s /proc/self/ns/net proc/7/ns/ && ln -s $PWD/data/member/snap/db proc/7/fd/7");
}

typedef int tool_fn(struct node *, const struct play_ctx *, uint64_t, struct err *);

static int call(tool_fn *run, struct play_node *self, struct err *err)
{
	static struct member member = {
		.name = "cp-1", .data_dir = "/data", .image = "etcd:3.5.16", .version = "3.5.16"
	};
	struct node_dir dir = { .root = root, .hook = kubelet };
	struct play_ctx ctx = { .run = RUN, .nodes = self };
	struct node node;

	*self = (struct play_node){ .member = &member };
	*err = ERR_INIT;
	node_dir_init(&node, "cp-1", &dir);
	return run(&node, &ctx, deadline_in(kubelet_works ? 60 * 1000 : 3000), err);
}

static void test_from_the_image_while_etcd_is_down(void)
{
	struct play_node self;
	struct err err;

	make_node();
	program(IMAGE "etcdutl", GOOD);
	program("bin/etcdutl", "echo --initial-cluster-token"); /* maybe of another version */
	CHECK_INT(call(restore_tool_check, &self, &err), 0);
	CHECK_INT(call(restore_tool_fetch, &self, &err), 0);
	CHECK(self.tool_is_etcdutl && self.tool_can_bump);
	sh("! [ -e " POD_MANIFEST " ]");
}

/* A drill must not pass by the running etcd, which the real night takes away. */
static void test_not_from_the_running_etcd(void)
{
	struct play_node self;
	struct err err;

	make_node();
	start_etcd();
	program(IMAGE "etcdutl", GOOD);
	kubelet_works = false;
	CHECK_INT(call(restore_tool_fetch, &self, &err), -1);
	CHECK_INT(call(restore_tool_return, &self, &err), 0);
	sh("! [ -e " POD_MANIFEST " ]");
}

static void test_the_path_when_the_image_has_none_that_runs(void)
{
	struct play_node self;
	struct err err;

	make_node();
	program(IMAGE "etcdutl", "exit 127");
	CHECK_INT(call(restore_tool_fetch, &self, &err), -1);
	CHECK_HAS(err.hint, "--etcdutl...3.5.16");
	program("bin/etcdutl", GOOD);
	CHECK_INT(call(restore_tool_fetch, &self, &err), 0);
	CHECK(self.tool_is_etcdutl && self.tool_can_bump);
}

/*
 * As in the image of etcd 3.6.4: no etcdutl, an etcdctl that restores nothing, and older ones for
 * upgrades.
 */
static void test_only_etcdctl(void)
{
	struct play_node self;
	struct err err;

	make_node();
	start_etcd();
	program(IMAGE "etcdctl", "echo snapshot save");
	program(IMAGE "etcdctl-3.4.18", "echo --initial-cluster-token");
	CHECK_INT(call(restore_tool_check, &self, &err), -1);
	program(IMAGE "etcdctl-3.5.21", GOOD);
	CHECK_INT(call(restore_tool_check, &self, &err), 0);
	CHECK_INT(call(restore_tool_fetch, &self, &err), 0);
	CHECK(!self.tool_is_etcdutl && self.tool_can_bump);
}

static void clean_up(void)
{
	sh("rm -rf \"$PWD\"");
}

TESTS(FIXTURE(prepare), TEST(test_from_the_image_while_etcd_is_down),
      TEST(test_not_from_the_running_etcd), TEST(test_the_path_when_the_image_has_none_that_runs),
      TEST(test_only_etcdctl), FIXTURE(clean_up))
