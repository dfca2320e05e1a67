/*
 * test_relay: three directories as members, with real openssl on an address of the loopback device.
 */
#include "steps/relay.h"

#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "node/fleet.h"
#include "node/test/node_dir.h"
#include "steps/step.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

enum { COUNT = 3, MIB = 1024 * 1024 };

enum error { NONE, FAST_LINE, STRANGER_ASKS, STRANGER_OFFERS, BYTES_LOST };
static enum error error;
static bool arrived[COUNT];

static void shell(const char *script, const char *directory)
{
	scoped(mem) char *line = mem_printf("set -e; cd %s; %s", directory, script);

	CHECK_INT(system(line), 0);
}

/* All certificates are of one CA. */
static const char make_files[] =
	"new() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \"$@\"; }\n"
	"exec 2>/dev/null; new -x509 -subj /CN=ca -keyout ca.key -out ca.crt\n"
	"for n in 0 1 2 stranger; do mkdir $n $n/data\n"
	"new -subj /CN=$n -keyout $n/key | openssl x509 -req -CA ca.crt -CAkey ca.key >$n/crt\n"
	"done";

static int hook(struct node *node, const char *const args[], const struct node_input *input,
		uint64_t deadline, struct buf *out, struct buf *errs, int *status, struct err *err)
{
	const bool relays = args[1] && args[2] && strstr(args[2], "-partial_chain");
	const char *root = node->address;

	(void)deadline, (void)out, (void)errs, (void)err;
	if (relays && ((error == STRANGER_ASKS && node->index == 2) ||
		       (error == STRANGER_OFFERS && node->index == 0)))
		shell("cp ../stranger/key ../stranger/crt .", root);
	if (relays && error == BYTES_LOST && input) {
		char lost[100];
		CHECK(read(input->fd, lost, sizeof(lost)) > 0);
	}
	if (strcmp(args[0], "wc") != 0)
		return 0;
	if (error != FAST_LINE)
		usleep(400 * 1000);
	*status = 0;
	return 1;
}

static int relay(struct node *node, void *arg, struct err *err)
{
	const struct play_ctx *ctx = arg;
	scoped(fd) int fd = open(ctx->snapshot_path, O_RDONLY | O_CLOEXEC);

	return relay_snapshot(node, ctx, fd, "/data/file", deadline_in(120000),
			      &arrived[node->index], err);
}

/* want: a letter for each node, y if it gets the file. */
static void check_relay(enum error what, const char *want)
{
	char directory[] = "/tmp/test_relay.XXXXXX";
	scoped(arena) struct arena *arena = arena_new();
	struct cluster cluster = { .count = COUNT };
	struct play_node hosts[COUNT] = { 0 };
	struct node_dir dirs[COUNT];
	struct node nodes[COUNT];
	struct err err = ERR_INIT;
	const int pid = getpid();

	signal(SIGPIPE, SIG_IGN); /* as the program does */
	CHECK(mkdtemp(directory) != NULL);
	shell(make_files, directory);
	/* the first is compressed, the second is not */
	shell(what == NONE ? "openssl rand 12582912 >snapshot; truncate -s 24M snapshot"
			   : "openssl rand 9437184 >snapshot",
	      directory);
	for (size_t i = 0; i < COUNT; i++) {
		cluster.members[i] = (struct member){
			.node = "cp",
			.peer_url = arena_printf(arena, "https://127.%d.%d.%d:2380", 1 + pid % 250,
						 pid / 250 % 250, 1 + (int)what),
			.peer_cert_file = "/crt",
			.peer_key_file = "/key"
		};
		hosts[i].member = &cluster.members[i];
		dirs[i] = (struct node_dir){ .root = arena_printf(arena, "%s/%zu", directory, i),
					     .hook = hook };
		node_dir_init(&nodes[i], "cp", &dirs[i]);
	}
	struct play_ctx ctx = { .cluster = &cluster,
				.nodes = hosts,
				.snapshot_path = arena_printf(arena, "%s/snapshot", directory),
				.snapshot_size = (what == NONE ? 24 : 9) * MIB };
	struct fleet *fleet = fleet_new(nodes, COUNT);
	error = what;
	CHECK_INT(fleet_run(fleet, relay, &ctx, NULL, &err), 0);
	CHECK_STR(err.text, "");
	fleet_free(fleet);
	for (size_t i = 0; i < COUNT; i++) {
		CHECK_INT(arrived[i], want[i] == 'y');
		shell(arrived[i] ? "cmp ../snapshot data/file; rm data/file; rmdir data"
				 : "rmdir data",
		      dirs[i].root);
	}
	CHECK_INT(file_remove_tree(directory), 0);
}

static void test_passed_on(void)
{
	check_relay(NONE, "yyy");
}

static void test_fast_line(void)
{
	check_relay(FAST_LINE, "nnn");
}

/* That the same CA has signed its certificate is not enough. */
static void test_stranger_asks(void)
{
	check_relay(STRANGER_ASKS, "yyn");
}

static void test_stranger_offers(void)
{
	check_relay(STRANGER_OFFERS, "ynn");
}

static void test_bytes_lost(void)
{
	check_relay(BYTES_LOST, "nnn");
}

TESTS(TEST(test_passed_on), TEST(test_fast_line), TEST(test_stranger_asks),
      TEST(test_stranger_offers), TEST(test_bytes_lost))
