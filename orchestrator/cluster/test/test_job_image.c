/* test_job_image: a new host gets the image that its peers have kept. */
#include "base/test/check.h"
#include "cluster/job_image.h"
#include "node/scripts.h"
#include "node/test/node_dir.h"

enum archive { ABSENT, UNREADABLE, READABLE };

static int loads;
static const enum archive *archives; /* by peer */

static int answer(struct node *node, const char *const args[], const struct node_input *input,
		  uint64_t deadline, struct buf *out, struct buf *errs, int *status,
		  struct err *err)
{
	(void)deadline, (void)errs, (void)err;
	*status = 0;
	if (input)
		loads++;
	else if (text_same(args[2], script_exist))
		buf_adds(out, archives[node->index] == ABSENT ? "end\n" : "0\nend\n");
	else if (archives[node->index] == READABLE)
		buf_adds(out, "\"io.containerd.image.name\":\"localhost/jobs:1\"");
	else
		*status = 1;
	return 1;
}

static void test_pass_on(void)
{
	static const struct {
		enum archive archives[2];
		int result, loads;
	} cases[] = { { { ABSENT, ABSENT }, 0, 0 },
		      { { UNREADABLE, READABLE }, 0, 1 },
		      { { UNREADABLE, ABSENT }, -1, 0 } };
	static struct discovery peers = { .cluster.count = 2 }, joined = { .cluster.count = 1 };
	struct node_dir dir = { "/nowhere", .hook = answer };
	struct node nodes[3];

	for (size_t i = 0; i < LENGTH(nodes); i++)
		node_dir_init(&nodes[i], "cp", &dir);
	peers.fleet = fleet_new(nodes, 2);
	joined.fleet = fleet_new(nodes + 2, 1);
	peers.hosts[0].has_api = peers.hosts[1].has_api = joined.hosts[0].has_api = true;
	for (size_t i = 0; i < LENGTH(cases); i++) {
		struct err err = ERR_INIT;
		archives = cases[i].archives;
		loads = 0;
		CHECK_INT(job_image_pass_on(&peers, &joined, &err), cases[i].result);
		CHECK_INT(loads, cases[i].loads);
		CHECK_INT(err.code, cases[i].result ? ERR_REMOTE : ERR_NONE);
	}
	fleet_free(peers.fleet);
	fleet_free(joined.fleet);
}

TESTS(TEST(test_pass_on))
