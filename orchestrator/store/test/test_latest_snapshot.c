/*
 * test_latest_snapshot: which snapshot "latest" is, and what is said when none can be it.
 */
#include "base/test/check.h"
#include "plugin/cli/test/captured.h"
#include "store/latest_snapshot.h"

struct made {
	struct catalog_entry entries[8];
	struct catalog catalog;
};

static void add_snapshot(struct made *m, const char *name, const char *cluster,
			 enum catalog_state state, const char *degraded)
{
	m->catalog.entries = m->entries;
	m->entries[m->catalog.count++] = (struct catalog_entry){
		.name = name,
		.state = state,
		.error = state == CATALOG_OK ? NULL : "its object is not there",
		.metadata = { .cluster.name = cluster, .degraded = degraded },
	};
}

/* The name that was found (NULL: none); *said: the warnings, valid until the next call. */
static const char *find_latest(const struct made *m, const char **said, struct err *err)
{
	*err = ERR_INIT;
	take_begin(stderr);
	const struct catalog_entry *entry = latest_snapshot_find(&m->catalog, "/srv/b", err);
	*said = take_end(stderr);
	return entry ? entry->name : NULL;
}

static void test_good(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "p-3", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "p-2", "prod", CATALOG_OK, "it is a learner");
	CHECK_STR(find_latest(&m, &said, &err), "p-3");
	CHECK_STR(said, "");
}

/* An older one is taken only when that is known of it. */
static void test_unread(void)
{
	struct made m = { .catalog.count = 0 };
	struct catalog_entry *good = &m.entries[0], *unread = &m.entries[1];
	const char *said;
	struct err err;

	add_snapshot(&m, "p-3", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "x", NULL, CATALOG_UNREAD, NULL);
	good->metadata.taken_at = 100000;
	unread->written_at = 200000;
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_ERR(err, ERR_STORE, "metadata of x ...newest");
	CHECK_HAS(err.hint, "newest...p-3");
	CHECK_STR(said, "");
	unread->written_at = 0;
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	unread->written_at = 100000 - CLOCK_SKEW_MAX;
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	unread->written_at--;
	CHECK_STR(find_latest(&m, &said, &err), "p-3");
	CHECK_HAS(said, "x is skipped: ");
	good->dated_in_future = true; /* its time says nothing */
	CHECK_STR(find_latest(&m, &said, &err), NULL);
}

static void test_passed_over(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "p-4", "prod", CATALOG_OK, "the member is a learner");
	add_snapshot(&m, "p-3", "prod", CATALOG_MISSING, NULL);
	add_snapshot(&m, "p-2", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "p-1", "prod", CATALOG_OK, NULL);
	CHECK_STR(find_latest(&m, &said, &err), "p-2");
	CHECK_HAS(said, "p-4 ...skipped: degraded: ...learner");
	CHECK_HAS(said, "p-3 ...skipped: ...not there");
}

static void test_none(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_INT(err.code, ERR_STORE);
	CHECK_HAS(err.text, "no snapshot");
	CHECK_HAS(err.hint, "save --to /srv/b");

	add_snapshot(&m, "p-3", "prod", CATALOG_MISSING, NULL);
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_HAS(err.text, "no complete");
	CHECK_HAS(err.hint, "list --from /srv/b --check");

	add_snapshot(&m, "p-2", "prod", CATALOG_OK, "it is a learner");
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_INT(err.code, ERR_STORE);
	CHECK_HAS(err.text, "degraded...p-2");
	CHECK_HAS(err.hint, "list --from /srv/b --check");
	CHECK_HAS(err.hint, "then name");
}

static void test_clusters(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "p-2", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "t-2", "test", CATALOG_MISSING, NULL);
	add_snapshot(&m, "p-1", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "t-1", "test", CATALOG_OK, NULL);
	add_snapshot(&m, "d-1", "dev", CATALOG_OK, NULL);
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_INT(err.code, ERR_STORE);
	CHECK_HAS(err.text, "3 clusters (prod, test, dev)");
	CHECK_HAS(err.hint, "list --from /srv/b -o wide");
}

/* kubeadm calls every cluster so. */
static void test_one_name(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "k-3", "kubernetes", CATALOG_OK, NULL);
	add_snapshot(&m, "k-2", "kubernetes", CATALOG_OK, NULL);
	add_snapshot(&m, "k-1", "kubernetes", CATALOG_OK, NULL);
	m.entries[0].metadata.cluster_uid = m.entries[2].metadata.cluster_uid = "uid-a";
	m.entries[0].metadata.cluster.id = 2; /* it was restored */
	CHECK_STR(find_latest(&m, &said, &err), "k-3");
	m.entries[1].metadata.cluster_uid = "uid-b";
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_HAS(err.text, "2 clusters (kubernetes uid-a, kubernetes uid-b)");
	CHECK_HAS(err.hint, "list --from /srv/b -o wide");
	/* from before a restore, without a UID: nothing says that it is another one */
	m.entries[1].metadata.cluster_uid = NULL;
	m.entries[1].metadata.cluster.id = 3;
	CHECK_STR(find_latest(&m, &said, &err), "k-3");
	m.entries[1].metadata.cluster.ca_fingerprint = "x";
	m.entries[0].metadata.cluster.ca_fingerprint =
		m.entries[2].metadata.cluster.ca_fingerprint = "y";
	CHECK_STR(find_latest(&m, &said, &err), NULL);
	CHECK_HAS(err.text, "(kubernetes uid-a, kubernetes etcd:0000000000000003)");
}

static void test_future(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "p-9", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "p-2", "prod", CATALOG_OK, NULL);
	m.entries[0].dated_in_future = true;
	CHECK_STR(find_latest(&m, &said, &err), "p-2");
	CHECK_HAS(said, "p-9 ...skipped...future");
	m.entries[0].metadata.revision = 9; /* it is our own clock that is behind */
	CHECK_STR(find_latest(&m, &said, &err), "p-9");
	m.entries[0].metadata.cluster.id = 1;
	CHECK_STR(find_latest(&m, &said, &err), "p-2");
	m.entries[1].metadata.degraded = "the member is a learner";
	CHECK_STR(find_latest(&m, &said, &err), "p-9"); /* there is no other */
	CHECK_STR(said, "");
}

static void test_unsigned(void)
{
	struct made m = { .catalog.count = 0 };
	const char *said;
	struct err err;

	add_snapshot(&m, "p-3", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "p-2", "prod", CATALOG_OK, NULL);
	add_snapshot(&m, "p-1", "prod", CATALOG_OK, NULL);
	m.entries[1].metadata.signer.ca = "aa";
	CHECK_STR(find_latest(&m, &said, &err), "p-2");
	CHECK_HAS(said, "p-3 ");
	m.entries[0].dated_in_future = true;
	m.entries[0].metadata.revision = 9;
	CHECK_STR(find_latest(&m, &said, &err), "p-2");
	m.entries[1].state = CATALOG_UNTRUSTED;
	m.entries[1].metadata.signer.ca = NULL;
	m.entries[1].metadata.wrong_signature = true;
	CHECK_STR(find_latest(&m, &said, &err), NULL);
}

TESTS(TEST(test_good), TEST(test_unsigned), TEST(test_unread), TEST(test_passed_over),
      TEST(test_none), TEST(test_clusters), TEST(test_one_name), TEST(test_future))
