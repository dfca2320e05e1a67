/*
 * test_cmd_defrag: `defrag` on three members of a real etcd, and on one.
 * Started by e2e/etcd.bats.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "e2e/programs/etcd/found.h"
#include "e2e/programs/etcd/tcp_node.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"

#include <signal.h>

/* More than what may wait in sockets and windows, see test_etcd_snapshot. */
enum { MEMBERS = 3, VALUES = 56, QUOTA_MIB = 16 };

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
	struct options opts = { .command = "defrag", .always = always, .dry_run = dry_run };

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

static void delete_all(struct etcd *etcd)
{
	scoped(buf) struct buf out = BUF_INIT(65536);

	CHECK_INT(lab_etcdctl(&lab, etcd, argv("del", "key", "--prefix"), NULL, &out), 0);
	scoped(mem) char *revision =
		mem_printf("%llu", (unsigned long long)lab_wait(&lab, etcd, true).revision);
	CHECK_INT(lab_etcdctl(&lab, etcd, argv("compact", revision, "--physical"), NULL, &out), 0);
}

/* What wins less than 100 MiB is left alone.  The leader is the last, and leads no more. */
static void test_three(void)
{
	const uint64_t leader = lab_wait(&lab, members[0], true).leader;
	struct err err;

	delete_all(members[0]);
	CHECK(!strstr(defrag(stdout, false, NULL, 0, &err), "defragment"));
	CHECK_HAS(defrag(stdout, true, "client", 0, &err), "defragment");
	CHECK(lab_wait(&lab, members[0], true).db_size > VALUES << 20);

	const char *lines = defrag(stderr, true, NULL, 0, &err);
	CHECK_STR(err.text, "");
	const char *last = strrchr(lines, ' ') + 1;
	for (int i = 0; i < MEMBERS; i++) {
		struct etcd_status status = lab_wait(&lab, members[i], true);
		CHECK(status.db_size < 1 << 20);
		CHECK(status.leader != leader);
		CHECK_INT(status.member_id == leader, strncmp(last, members[i]->name, 2) == 0);
	}
}

/* A single one, which is so full that nobody can write: not even when all is deleted. */
static void test_one(void)
{
	scoped(mem) char *large = lab_path(&lab, "large");
	scoped(buf) struct buf out = BUF_INIT(65536);
	struct etcd *one = members[MEMBERS];
	struct err err;
	int puts = 0;

	while (puts < 2 * QUOTA_MIB && !lab_etcdctl(&lab, one, argv("put", "key"), large, &out))
		puts++;
	CHECK(puts < QUOTA_MIB);
	delete_all(one);
	CHECK(lab_etcdctl(&lab, one, argv("put", "key", "x"), NULL, &out));
	one->member.quota = QUOTA_MIB << 20;
	found_lab.members[0] = one;
	found_lab.count = 1;
	CHECK_HAS(defrag(stdout, true, NULL, 0, &err), "one    leader");
	CHECK_STR(err.text, "");
	CHECK_INT(lab_etcdctl(&lab, one, argv("put", "key", "x"), NULL, &out), 0);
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

TESTS(TEST(start_members), TEST(test_backup), TEST(test_three), TEST(test_one),
      TEST(test_no_quorum))
