/*
 * test_cmd_defrag: `defrag` on three members of a real etcd, and on one.
 * Started by e2e/etcd.bats.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "cluster/space_usage.h"
#include "e2e/programs/etcd/found.h"
#include "e2e/programs/etcd/tcp_node.h"
#include "etcd/grpc.h"
#include "etcd/proto.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"

#include <signal.h>

/* More than what may wait in sockets and windows, see test_etcd_snapshot. */
enum { MEMBERS = 3, VALUES = 56, QUOTA_MIB = 16 };

#define REPORTS "/registry/example.com/reports/"

extern const struct command defrag_command;

static struct lab lab;
static struct etcd *members[MEMBERS + 1];

static void start_members(void)
{
	lab_init(&lab);
	for (int i = 0; i <= MEMBERS; i++)
		members[i] = lab_member(&lab, argv("m0", "m1", "m2", "one")[i], true);
	scoped(mem) char *three = lab_initial(members, MEMBERS);
	scoped(mem) char *one = lab_initial(&members[MEMBERS], 1);
	for (int i = 0; i <= MEMBERS; i++)
		lab_start(&lab, members[i], i < MEMBERS ? three : one,
			  i < MEMBERS ? NULL : "--quota-backend-bytes=16777216");
	for (int i = 0; i <= MEMBERS; i++)
		lab_wait(&lab, members[i], true);
	found_lab = (struct found_lab){ .lab = &lab, .count = MEMBERS };
	memcpy(found_lab.members, members, sizeof(members));
}

/* Returns what it printed to that stream. */
static const char *defrag(FILE *stream, bool always, const char *dry_run, int want, struct err *err)
{
	struct options opts = {
		.command = "defrag", .always = always, .dry_run = dry_run, .run.yes = true
	};

	*err = ERR_INIT;
	take_begin(stream);
	int status = defrag_command.run(options_link(&opts), err);
	const char *out = take_end(stream);
	CHECK_INT(status < 0 ? err_status(err->code) : status, want);
	return out;
}

static int defrag_meanwhile(void *arg, const void *data, size_t len, struct err *err)
{
	struct err why;

	(void)arg, (void)data, (void)len;
	defrag(stdout, true, NULL, 1, &why);
	CHECK_HAS(why.text, "m1: ...being taken");
	return err_set(err, ERR_CANCELLED, "that is enough");
}

/* Nobody could write until the backup ended. */
static void test_backup(void)
{
	struct node node = tcp_node_new(); /* the lab's own is busy with the command meanwhile */
	struct etcd_snapshot ignored;
	struct err err = ERR_INIT;
	struct etcd_client *client =
		etcd_client_new(&node, &members[1]->member, deadline_in(CALL_MS), &err);

	lab_fill(&lab, members[0], VALUES);
	CHECK_INT(etcd_snapshot(client, true, deadline_in(60000), 60000, defrag_meanwhile, NULL,
				&ignored, &err),
		  -1);
	CHECK_INT(err.code, ERR_CANCELLED);
	etcd_client_free(client);
	tcp_node_free(&node);
}

static int ctl(const struct etcd *etcd, const char *const args[], const char *input)
{
	scoped(buf) struct buf out = BUF_INIT(65536);

	return lab_etcdctl(&lab, etcd, args, input, &out);
}

static void raise_no_space(const struct etcd *etcd)
{
	scoped(etcd_client) struct etcd_client *client = lab_client(&lab, etcd);
	scoped(buf) struct buf message = BUF_INIT(64), answer = BUF_INIT(65536);
	struct err err = ERR_INIT;

	proto_add_varint(&message, 1, 1); /* ACTIVATE */
	proto_add_varint(&message, 2, lab_wait(&lab, members[1], true).member_id);
	proto_add_varint(&message, 3, 1); /* NOSPACE */
	CHECK_INT(grpc_unary(client, "/etcdserverpb.Maintenance/Alarm", &message, true,
			     deadline_in(CALL_MS), &answer, &err),
		  0);
}

/*
 * What wins less than 100 MiB is left alone, unless etcd is full.  The leader is the last, and
 * leads no more.
 */
static void test_three(void)
{
	const uint64_t leader = lab_wait(&lab, members[0], true).leader;
	struct err err;

	CHECK_INT(ctl(members[0], argv("del", "key", "--prefix"), NULL), 0);
	CHECK(!strstr(defrag(stdout, false, NULL, 0, &err), "defragment"));
	CHECK_HAS(defrag(stdout, true, "client", 0, &err), "defragment");
	CHECK(lab_wait(&lab, members[0], true).db_size > VALUES << 20);

	raise_no_space(members[0]);
	const char *lines = defrag(stderr, false, NULL, 0, &err);
	CHECK_STR(err.text, "");
	const char *cleared = strstr(lines, "\nCleared the NOSPACE alarm");
	CHECK(cleared != NULL);
	const char *last = cleared ? cleared - strlen("m0") : "";
	for (int i = 0; i < MEMBERS; i++) {
		struct etcd_status status = lab_wait(&lab, members[i], true);
		CHECK(status.db_size < 1 << 20);
		CHECK(status.leader != leader);
		CHECK_INT(status.member_id == leader, strncmp(last, members[i]->name, 2) == 0);
	}
}

/* Puts reports of 1 MiB until etcd refuses one. */
static void flood(const struct etcd *etcd)
{
	scoped(mem) char *large = lab_path(&lab, "large");
	int refused = 0;

	for (int i = 0; i < 2 * QUOTA_MIB && !refused; i++) {
		scoped(mem) char *key = mem_printf(REPORTS "shop/r%d", i);
		refused = ctl(etcd, argv("put", key), large);
	}
	CHECK(refused);
}

static bool live_data_fits(void)
{
	struct discovery d;
	struct space_usage usage;
	struct err err = ERR_INIT;

	CHECK_INT(discover(NULL, NULL, &d, &err), 0);
	CHECK_INT(space_usage_read(&d, deadline_in(CALL_MS), &usage, &err), 0);
	CHECK_STR(err.text, "");
	discovery_release(&d);
	return space_usage_fits(&usage);
}

/* Under NOSPACE nobody compacts, so deleting frees nothing. */
static void test_full(void)
{
	struct etcd *one = members[MEMBERS];
	struct err err;

	CHECK_INT(ctl(one, argv("put", "/registry/secrets/shop/kept", "x"), NULL), 0);
	flood(one);
	/* The flood has left free pages.  With half the quota, live data alone is too much. */
	lab_end(one, SIGTERM);
	scoped(mem) char *initial = lab_initial(&one, 1);
	lab_start(&lab, one, initial, "--quota-backend-bytes=8388608");
	lab_wait(&lab, one, true);
	one->member.quota = QUOTA_MIB / 2 << 20;
	found_lab.members[0] = one;
	found_lab.count = 1;
	CHECK(!live_data_fits());
	defrag(stdout, false, NULL, 1, &err);
	CHECK_HAS(err.text, "refuses writes...reports.example.com in namespace shop take");
	CHECK_HAS(err.hint, "=16777216...kubectl delete reports.example.com -n shop --all");

	CHECK_INT(ctl(one, argv("del", REPORTS, "--prefix"), NULL), 0);
	CHECK(live_data_fits());
	CHECK_HAS(defrag(stdout, false, "server", 0, &err), "compact,defragment");
	CHECK(ctl(one, argv("put", "key", "x"), NULL));
	const uint64_t revision = lab_wait(&lab, one, true).revision;
	CHECK_HAS(defrag(stderr, false, NULL, 0, &err), "accepts writes again");
	CHECK_STR(err.text, "");
	CHECK_INT(lab_wait(&lab, one, true).revision, revision);
	CHECK_INT(ctl(one, argv("put", "key", "x"), NULL), 0);
}

static void test_no_quorum(void)
{
	struct err err;

	lab_end(members[1], SIGKILL);
	lab_end(members[2], SIGKILL);
	found_lab.members[0] = members[0];
	lab_wait(&lab, members[0], false);
	defrag(stdout, true, NULL, 1, &err);
	CHECK_HAS(err.text, "m0: ...no leader");
	lab_release(&lab);
}

TESTS(FIXTURE(start_members), TEST(test_backup), TEST(test_three), TEST(test_full),
      TEST(test_no_quorum))
