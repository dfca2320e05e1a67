/*
 * test_discover_checks: warnings where nodes, pods and lists of members disagree; which nodes may
 * fail.
 */
#include "base/test/check.h"
#include "cluster/discover_parts.h"

static struct member make_member(const char *node)
{
	return (struct member){ .node = node,
				.name = node,
				.peer_url = "https://10.0.0.1:2380",
				.client_url = "https://10.0.0.1:2379",
				.data_dir = "/var/lib/etcd",
				.image = "etcd:3.5.16-0" };
}

static void test_pod(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena };
	struct member manifest = make_member("cp-1"), pod = make_member("cp-1");

	/* other memory, the same words */
	pod.name = arena_strdup(arena, pod.name);
	discover_compare_pod(&d, &manifest, &pod);
	CHECK_INT(d.warning_count, 0);

	pod.name = "x";
	pod.peer_url = "https://10.0.0.9:2380";
	pod.client_url = NULL;
	pod.data_dir = "/other";
	pod.wal_dir = "/wal";
	pod.image = "etcd:3.6.8-0";
	discover_compare_pod(&d, &manifest, &pod);
	static const char *const want[] = {
		"cp-1: --name...cp-1 ...manifest... x ...pod",
		"cp-1: --initial-advertise-peer-urls...10.0.0.1:2380...10.0.0.9:2380",
		"cp-1: --advertise-client-urls...https://10.0.0.1:2379...not set",
		"cp-1: ...data dir.../var/lib/etcd.../other",
		"cp-1: ...WAL dir...not set.../wal",
		"cp-1: ...image...etcd:3.5.16-0...etcd:3.6.8-0",
	};
	CHECK_INT(d.warning_count, 6);
	for (size_t i = 0; i < d.warning_count && i < 6; i++)
		CHECK_HAS(d.warnings[i], want[i]);

	/* said once */
	discover_compare_pod(&d, &manifest, &pod);
	CHECK_INT(d.warning_count, 6);
}

/* After a restore without --initial-advertise-peer-urls. */
static void test_member_with_other_peer_url(void)
{
	for (int same_name = 0; same_name < 2; same_name++) {
		scoped(arena) struct arena *arena = arena_new();
		struct discovery d = { .arena = arena, .cluster = { .count = 1 } };
		static struct etcd_members list;
		list = (struct etcd_members){ .count = 1,
					      .list = {
						      { .id = 5,
							.name = "cp-1",
							.peer_urls = "http://localhost:2380" } } };
		d.cluster.members[0] = make_member(same_name ? "cp-1" : "cp-2");
		d.hosts[0] = (struct host){ .node = d.hosts[0].node,
					    .answers = true,
					    .status.member_id = 5 };
		discover_match_list(&d, &list);
		discover_compare_list(&d, &list, "cp-1");
		CHECK_INT(d.missing_count, !same_name);
		CHECK_STR(d.hosts[0].listed_peer_url, same_name ? "http://localhost:2380" : NULL);
	}
}

static void test_list(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena, .cluster = { .count = 2 } };
	static struct etcd_members list;

	d.cluster.members[0] = make_member("cp-1");
	d.cluster.members[1] = make_member("cp-2");
	d.cluster.members[1].peer_url = "https://10.0.0.2:2380";
	list = (struct etcd_members){
		.count = 2,
		.list = { { .name = "cp-2", .peer_urls = "https://10.0.0.2:2380" },
			  { .name = "cp-1", .peer_urls = "https://10.0.0.1:2380" } }
	};
	discover_compare_list(&d, &list, "cp-1");
	CHECK_INT(d.warning_count, 0);

	snprintf(list.list[1].peer_urls, sizeof(list.list[1].peer_urls), "https://10.0.0.7:2380");
	list.list[1].name[0] = '\0';
	discover_compare_list(&d, &list, "cp-2");
	CHECK_INT(d.warning_count, 2);
	CHECK_HAS(d.warnings[0], "without a name (https://10.0.0.7:2380)...none");
	CHECK_HAS(d.warnings[1], "cp-2...not list cp-1");
	CHECK_STR(d.unlisted_member, d.warnings[1]);

	/* several URLs, in whatever order; one more or one less is another member */
	static const struct {
		const char *manifest, *list;
		size_t warnings;
	} cases[] = {
		{ "https://b:2380,https://a:2380", "https://a:2380,https://b:2380", 0 },
		{ "https://a:2380,https://b:2380", "https://a:2380", 2 },
		{ "https://a:2380", "https://a:2380,https://b:2380", 2 },
		{ "https://a:23", "https://a:2380", 2 },
		{ "https://a:2380", "", 2 },
	};
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery one_member = { .arena = arena, .cluster = { .count = 1 } };
		one_member.cluster.members[0] = make_member("cp-1");
		one_member.cluster.members[0].peer_url = cases[i].manifest;
		list.count = 1;
		snprintf(list.list[0].peer_urls, sizeof(list.list[0].peer_urls), "%s",
			 cases[i].list);
		discover_compare_list(&one_member, &list, "cp-1");
		CHECK_INT(one_member.warning_count, cases[i].warnings);
	}

	list.count = 0;
	d.warning_count = 0;
	discover_compare_list(&d, &list, "cp-2");
	CHECK_INT(d.warning_count, 2);
}

static void test_count(void)
{
	scoped(arena) struct arena *arena = arena_new();

	for (size_t count = 1; count < 8; count++) {
		struct discovery d = { .arena = arena, .cluster = { .count = count } };
		discover_compare_count(&d);
		CHECK_INT(d.warning_count, count % 2 == 0);
		if (d.warning_count)
			CHECK_HAS(d.warnings[0], "an even number");
	}
}

/* A node that was not read may have any listed member: no warning about either. */
static void test_silent(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena };
	struct etcd_members list = { .count = 2 };

	strcpy(list.list[0].name, "cp-1");
	strcpy(list.list[0].peer_urls, "https://10.0.0.1:2380");
	strcpy(list.list[1].name, "cp-2");
	strcpy(list.list[1].peer_urls, "https://10.0.0.2:2380");
	d.cluster.count = 2;
	d.cluster.members[0] = make_member("cp-1");
	d.cluster.members[1] = (struct member){ .node = "cp-2" };
	discover_compare_list(&d, &list, "cp-1");
	CHECK_INT(d.warning_count, 0);
	CHECK_INT(d.missing_count, 0);
	CHECK_STR(discover_missing_names(&d), NULL);
	d.cluster.count = 1;
	discover_compare_list(&d, &list, "cp-1");
	CHECK_STR(discover_missing_names(&d), "cp-2");

	/* every one of them, and each once, however many lists have it */
	list.count = 4;
	strcpy(list.list[2].name, "cp-3");
	strcpy(list.list[2].peer_urls, "https://10.0.0.3:2380");
	strcpy(list.list[3].name, "cp-4");
	strcpy(list.list[3].peer_urls, "https://10.0.0.4:2380");
	for (int i = 0; i < 2; i++)
		discover_compare_list(&d, &list, "cp-1");
	CHECK_STR(discover_missing_names(&d), "cp-2, cp-3, cp-4");
	CHECK_STR(d.missing[2].peer_url, "https://10.0.0.4:2380");
}

/* One error of each kind beside a node that was read, and alone. */
static void test_goes_on(void)
{
	static const struct {
		enum err_code code;
		enum err_cause cause;
		bool passed_over;
	} cases[] = {
		{ ERR_SSH, CAUSE_UNREACHABLE, true },   { ERR_TIMEOUT, CAUSE_UNREACHABLE, true },
		{ ERR_TIMEOUT, CAUSE_NO_ANSWER, true }, { ERR_TIMEOUT, CAUSE_NONE, false },
		{ ERR_SSH, CAUSE_NONE, false },         { ERR_SSH, CAUSE_DENIED, false },
		{ ERR_HOSTKEY, CAUSE_NONE, false },     { ERR_REMOTE, CAUSE_NONE, false },
		{ ERR_CONFIG, CAUSE_NONE, false },      { ERR_CANCELLED, CAUSE_NONE, false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery d = { .cluster.count = 3 };
		struct err errs[3] = { ERR_INIT, ERR_INIT, ERR_INIT };
		err_set(&errs[2], cases[i].code, "message");
		err_because(&errs[2], cases[i].cause);
		err_hint(&errs[2], "a hint changes nothing");
		CHECK(!discover_tolerates(&d, errs));
		d.needs = NEED_HOST_KEYS;
		CHECK_INT(discover_tolerates(&d, errs),
			  cases[i].code != ERR_HOSTKEY && cases[i].code != ERR_CANCELLED);
		d.needs = NEED_REACHABLE_HOSTS;
		CHECK_INT(discover_tolerates(&d, errs), cases[i].passed_over);
		errs[0] = errs[1] = errs[2]; /* nobody */
		CHECK(!discover_tolerates(&d, errs));
		d.needs = NEED_ONE_HOST;
		CHECK(!discover_tolerates(&d, errs));
		errs[1] = ERR_INIT;
		CHECK_INT(discover_tolerates(&d, errs), cases[i].code != ERR_CANCELLED);
		/* all of them are told by whoever asked for that, but for who has ended it */
		d.needs = NEED_NOTHING;
		CHECK_INT(discover_tolerates(&d, errs), cases[i].code != ERR_CANCELLED);
		errs[1] = errs[0];
		CHECK_INT(discover_tolerates(&d, errs), cases[i].code != ERR_CANCELLED);
	}
}

/* Each that has another CA than the first whose CA is known. */
static void test_ca(void)
{
	static const char *const cas[][4] = { { NULL, "aa", NULL, "aa" },
					      { "aa", "bb", "aa", "cc" },
					      { NULL, "aa", "bb", NULL },
					      { NULL, NULL, NULL, NULL } };
	static const char *const want[][4] = { { NULL, NULL, NULL, NULL },
					       { NULL, "cp-1", NULL, "cp-1" },
					       { NULL, NULL, "cp-2", NULL },
					       { NULL, NULL, NULL, NULL } };
	static const char *const names[] = { "cp-1", "cp-2", "cp-3", "cp-4" };
	static const char *const last[] = { NULL, "cp-4", "cp-3", NULL };

	for (size_t c = 0; c < sizeof(cas) / sizeof(cas[0]); c++) {
		scoped(arena) struct arena *arena = arena_new();
		struct discovery d = { .arena = arena, .cluster.count = 4 };
		for (size_t i = 0; i < 4; i++) {
			d.hosts[i].node.name = names[i];
			/* other memory, the same words */
			d.hosts[i].ca_fingerprint = arena_strdup(arena, cas[c][i]);
		}
		discover_compare_ca(&d);
		CHECK_STR(d.node_with_other_ca, last[c]);
		for (size_t i = 0; i < 4; i++)
			CHECK_STR(d.hosts[i].ca_differs_from, want[c][i]);
		CHECK_INT(d.warning_count, c == 1 ? 2 : c == 2);
	}
}

/*
 * All that the lists name, each once; of the client's URLs the first; not one that has never been
 * started.
 */
static void test_listed(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena };
	struct etcd_members list = { .count = 3 };

	strcpy(list.list[0].name, "cp-1");
	strcpy(list.list[0].peer_urls, "https://10.0.0.1:2380");
	strcpy(list.list[1].peer_urls, "https://10.0.0.2:2380");
	strcpy(list.list[2].name, "cp-3");
	strcpy(list.list[2].peer_urls, "https://10.0.0.3:2380");
	strcpy(list.list[2].client_urls, "https://10.0.0.3:2379,https://x:2379");
	list.list[2].id = 77;
	list.list[2].learner = true;
	for (int i = 0; i < 2; i++)
		discover_compare_list(&d, &list, "cp-1");
	CHECK_INT(d.listed_count, 2);
	CHECK_STR(d.listed[0].name, "cp-1");
	CHECK(!d.listed[0].client_url && !d.listed[0].learner);
	CHECK_STR(d.listed[1].peer_url, "https://10.0.0.3:2380");
	CHECK_STR(d.listed[1].client_url, "https://10.0.0.3:2379");
	CHECK_INT(d.listed[1].id, 77);
	CHECK(d.listed[1].learner);
	CHECK_STR(discover_voters(d.arena, &list), "https://10.0.0.1:2380 https://10.0.0.2:2380");
}

static void test_down(void)
{
	/* a letter for each member: Leader known, No leader, Silent, Refuses us, Unread node */
	static const struct {
		const char *members;
		bool down;
	} cases[] = { { "NSS", true },  { "SSS", true },  { "NNN", true },  { "S", true },
		      { "LLS", false }, { "NLL", false }, { "SSL", false }, { "RRR", false },
		      { "NSR", false }, { "NUU", false }, { "", false } };
	static struct discovery d;

	for (size_t c = 0; c < sizeof(cases) / sizeof(cases[0]); c++) {
		d.cluster.count = strlen(cases[c].members);
		for (size_t i = 0; i < d.cluster.count; i++) {
			const char is = cases[c].members[i];
			d.hosts[i] = (struct host){ .node = d.hosts[i].node,
						    .read = is != 'U',
						    .answers = is == 'L' || is == 'N',
						    .status.leader = is == 'L',
						    .silent = is == 'S' || is == 'U' };
		}
		CHECK_INT(discover_is_down(&d), cases[c].down);
	}
}

TESTS(TEST(test_pod), TEST(test_list), TEST(test_member_with_other_peer_url), TEST(test_count),
      TEST(test_silent), TEST(test_goes_on), TEST(test_ca), TEST(test_listed), TEST(test_down))
