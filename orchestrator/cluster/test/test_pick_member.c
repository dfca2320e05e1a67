/*
 * test_pick_member: which members a snapshot is taken from, and what is said of the others.
 */
#include "base/test/check.h"
#include "cluster/pick_member.h"

/* A member: its node's name is n1, n2, ... */
static void add_member(struct discovery *d, const char *role, unsigned errors, uint64_t applied)
{
	static const char *const names[] = { "n1", "n2", "n3", "n4" };
	static const char *const members[] = { "m1", "m2", "m3", "m4" };
	size_t i = d->cluster.count++;

	d->hosts[i].node.name = names[i];
	d->cluster.members[i].name = members[i];
	d->hosts[i] = (struct host){ .node = d->hosts[i].node,
				     .answers = role != NULL,
				     .role = role,
				     .status.learner = role && strcmp(role, "learner") == 0,
				     .status.error_flags = errors,
				     .status.raft_applied = applied,
				     .status.leader = errors & ETCD_NO_LEADER ? 0 : 1,
				     .cluster_id = 7,
				     .reported_problem = "words of etcd" };
}

/* The chosen one's place from 1; 0: none. */
static size_t picked(const struct discovery *d, const char *name, bool degraded, struct err *err)
{
	size_t at = 99;

	*err = ERR_INIT;
	if (!pick_member(d, name, degraded, &at, err))
		return at + 1;
	CHECK_INT(at, 99); /* untouched */
	return 0;
}

static void test_healthy(void)
{
	struct discovery d = { .arena = NULL };
	struct err err;

	add_member(&d, "leader", 0, 900);
	CHECK_INT(picked(&d, NULL, false, &err), 1); /* when there is no other */
	add_member(&d, "follower", 0, 100);
	CHECK_INT(picked(&d, NULL, false, &err), 2);
	add_member(&d, "follower", ETCD_NO_SPACE | ETCD_CORRUPT_ELSEWHERE, 200);
	CHECK_INT(picked(&d, NULL, false, &err), 3); /* the furthest follower */
	add_member(&d, "follower", 0, 150);
	CHECK_INT(picked(&d, NULL, false, &err), 3);
	CHECK_INT(picked(&d, "m4", false, &err), 4);
	CHECK_INT(picked(&d, "n1", false, &err), 1);
	CHECK_INT(picked(&d, "n5", false, &err), 0);
	d.cluster.members[3].name = NULL; /* its node was not read */
	d.hosts[3].answers = false;
	CHECK_INT(picked(&d, "n5", false, &err), 0);
	CHECK_INT(err.code, ERR_USAGE);
	d.hosts[1].cluster_id = 8;
	CHECK_INT(picked(&d, NULL, false, &err), 0);
	CHECK_ERR(err, ERR_UNSAFE, "two clusters");
}

static void test_refused(void)
{
	static const struct {
		const char *role;
		unsigned errors;
		const char *message;
		bool allowed;
	} cases[] = {
		{ "learner", 0, "n1: is a learner", true },
		{ "follower", ETCD_CORRUPT, "n1: has a CORRUPT alarm", true },
		{ "follower", ETCD_NO_LEADER, "n1: has no leader", true },
		{ "follower", ETCD_OTHER_ERROR, "n1: reports an error: words of etcd", true },
		{ "learner", ETCD_CORRUPT, "n1: ...CORRUPT...learner", true },
		{ NULL, 0, "n1: does not answer", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery d = { .arena = NULL };
		struct err err;
		add_member(&d, cases[i].role, cases[i].errors, 5);
		CHECK_INT(picked(&d, NULL, false, &err), 0);
		CHECK_ERR(err, ERR_UNSAFE, cases[i].message);
		CHECK_INT(strstr(err.hint, "--allow-degraded") != NULL, cases[i].allowed);
		CHECK_INT(picked(&d, NULL, true, &err), cases[i].allowed);
		/* never while another one is well */
		add_member(&d, "leader", 0, 1);
		CHECK_INT(picked(&d, NULL, true, &err), 2);
		CHECK_INT(picked(&d, "n1", false, &err), 0);
		CHECK_INT(picked(&d, "n1", true, &err), cases[i].allowed);
	}
}

/* Of several bad ones the least bad. */
static void test_least(void)
{
	struct discovery d = { .arena = NULL };
	struct err err;

	add_member(&d, "follower", ETCD_CORRUPT, 900);
	add_member(&d, "learner", 0, 800);
	CHECK_INT(picked(&d, NULL, true, &err), 2);
	add_member(&d, "follower", ETCD_NO_LEADER, 10);
	CHECK_INT(picked(&d, NULL, true, &err), 3);
	add_member(&d, "follower", ETCD_NO_LEADER, 11);
	CHECK_INT(picked(&d, NULL, true, &err), 4);
}

/* An etcd that serves nobody, as after a start without a quorum, still has its file. */
static void test_file(void)
{
	struct discovery d = { .arena = NULL };
	struct err err;

	add_member(&d, NULL, 0, 0);
	add_member(&d, NULL, 0, 0);
	d.hosts[1].read = true;
	d.hosts[1].cluster_id = 0;
	CHECK_INT(picked(&d, NULL, false, &err), 0);
	CHECK_HAS(err.hint, "--allow-degraded");
	CHECK_INT(picked(&d, NULL, true, &err), 2);
	add_member(&d, "follower", ETCD_NO_LEADER, 1);
	CHECK_INT(picked(&d, NULL, true, &err), 3);
}

/* kubeadm's first control plane starts a new cluster when its data is gone, and looks healthy. */
static void test_started_empty(void)
{
	struct discovery d = { .listed = { { .name = "m1" } }, .listed_count = 1 };
	bool wanted[CLUSTER_MEMBERS_MAX];
	struct err why[CLUSTER_MEMBERS_MAX], err;

	add_member(&d, "leader", 0, 9);
	add_member(&d, NULL, 0, 0);
	d.hosts[1].cluster_id = 0;
	CHECK_INT(picked(&d, NULL, false, &err), 1); /* n2 is gone, as after restore --without */
	d.hosts[1].read = true;
	CHECK_INT(picked(&d, NULL, false, &err), 0);
	CHECK_INT(picked(&d, NULL, true, &err), 0);
	CHECK_HAS(err.hint, "--allow-degraded --member n2");
	CHECK_INT(pick_members(&d, false, wanted, why, &err), -1);
	CHECK_INT(picked(&d, "n2", true, &err), 2);
	CHECK_INT(picked(&d, "n1", false, &err), 1);
}

static void test_all(void)
{
	struct discovery d = { .arena = NULL };
	bool wanted[CLUSTER_MEMBERS_MAX] = { false };
	struct err why[CLUSTER_MEMBERS_MAX], err = ERR_INIT;

	add_member(&d, "leader", 0, 1);
	add_member(&d, "learner", 0, 1);
	add_member(&d, NULL, 0, 1);
	CHECK_INT(pick_members(&d, false, wanted, why, &err), 0);
	CHECK(wanted[0] && !wanted[1] && !wanted[2]);
	CHECK_STR(why[0].text, "");
	CHECK_STR(why[1].text, "n2: is a learner");
	CHECK_STR(why[2].text, "n3: does not answer");
	CHECK_INT(pick_members(&d, true, wanted, why, &err), 0);
	CHECK(wanted[0] && wanted[1] && !wanted[2]);
	d.hosts[1].cluster_id = 8;
	CHECK_INT(pick_members(&d, true, wanted, why, &err), -1);
	CHECK_HAS(err.text, "two clusters");
	d.hosts[0].answers = d.hosts[1].answers = false;
	CHECK_INT(pick_members(&d, true, wanted, why, &err), -1);
	CHECK_HAS(err.text, "n1: ...answer; n2: ...answer; n3: ...answer");
}

/* Not the first member, and not one that has started empty, however healthy that is. */
static void test_newest_data(void)
{
	struct discovery d = { .arena = NULL };
	struct err err;

	for (size_t i = 0; i < 3; i++) {
		add_member(&d, NULL, 0, 0);
		d.hosts[i].read = true;
		d.hosts[i].file_revision = i == 1 ? 900 : 800;
	}
	CHECK_INT(picked(&d, NULL, true, &err), 2);
	d.hosts[1].file_fault = "damaged";
	d.hosts[2].file_revision = 850;
	CHECK_INT(picked(&d, NULL, true, &err), 3);
	add_member(&d, "leader", 0, 5000);
	d.hosts[3].status.revision = 5000;
	d.hosts[3].cluster_id = 8;
	d.hosts[3].emptied = true;
	d.listed_count = 1;
	CHECK_INT(picked(&d, NULL, true, &err), 3);
	CHECK_INT(picked(&d, NULL, false, &err), 0);
	CHECK_INT(picked(&d, "n4", true, &err), 0);
}

TESTS(TEST(test_healthy), TEST(test_newest_data), TEST(test_refused), TEST(test_least),
      TEST(test_file), TEST(test_started_empty), TEST(test_all))
