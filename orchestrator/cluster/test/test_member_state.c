/*
 * test_member_state: which members stand for the cluster, wherever they are among the hosts.
 */
#include "base/test/check.h"
#include "cluster/member_state.h"

#define ALL_VOTERS "http://a:1 http://b:1 http://c:1"

/*
 * A letter for each member: it (s)erves, is (l)eaderless or (d)own, has an (n)ew leader, lacks
 * kubeadm's objects after a (p)rune, has started (e)mpty, was (f)orced into a cluster of its own,
 * or was (r)estored as one; or it lacks a leader and is (L)ater, or from (b)efore a restore.
 */
static void make_view(const char *letters, struct discovery *d)
{
	static const char *const urls[] = { "http://a:1", "http://b:1", "http://c:1" };

	*d = (struct discovery){ .cluster.count = strlen(letters) };
	for (size_t i = 0; i < d->cluster.count; i++) {
		const char kind = letters[i];
		const bool is_alone = strchr("efr", kind);
		d->hosts[i].node.name = d->cluster.members[i].peer_url = urls[i];
		if (kind != 'd')
			d->hosts[i] = (struct host){
				.node = d->hosts[i].node,
				.answers = true,
				.cluster_id = strchr("rb", kind) ? 8 : 7,
				.status.leader =
					strchr("lLb", kind) ? 0 : 1 + (is_alone || kind == 'n'),
				.status.revision = kind == 'L',
				.emptied = kind == 'e' || kind == 'p',
				.listed_voters = is_alone ? urls[i] : ALL_VOTERS,
			};
	}
}

static void test_order_and_splits(void)
{
	static const struct {
		const char *members, *order;
		bool is_split;
	} cases[] = {
		{ "ess", "ss", false },  { "sse", "ss", false },  { "edd", "dd", false },
		{ "dls", "sld", false }, { "ppd", "ppd", false }, { "e", "e", false },
		{ "nss", "nss", false }, { "fdd", "fdd", false }, { "fss", "fss", true },
		{ "ssf", "ssf", true },  { "srs", "srs", true },  { "lLd", "Lld", false },
		{ "bds", "sdb", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct discovery d;
		struct err err = ERR_INIT;
		size_t hosts[CLUSTER_MEMBERS_MAX];
		char order[CLUSTER_MEMBERS_MAX + 1] = "";
		make_view(cases[i].members, &d);
		for (size_t k = cluster_order_members(&d, hosts); k-- > 0;)
			order[k] = cases[i].members[hosts[k]];
		CHECK_STR(order, cases[i].order);
		CHECK_INT(cluster_find_stray(&d) != NULL, strlen(order) < d.cluster.count);
		CHECK_INT(cluster_check_not_split(&d, &err), -cases[i].is_split);
	}
}

static void test_states(void)
{
	static const struct {
		enum member_state state;
		struct host host;
	} cases[] = {
		{ MEMBER_UNKNOWN, { .read = false } },
		{ MEMBER_UNKNOWN, { .read = true, .refused_by_auth = true } },
		{ MEMBER_UNKNOWN, { .read = true, .not_asked = true } },
		{ MEMBER_NONE, { .no_member = true } },
		{ MEMBER_UNREACHABLE, { .silent = true } },
		{ MEMBER_BLANK, { .reached = true, .read_error.cause = CAUSE_BLANK } },
		{ MEMBER_STOPPED, { .reached = true, .read = true, .silent = true } },
		{ MEMBER_STOPPED, { .last_words = "wal: no space left on device" } },
		{ MEMBER_DAMAGED, { .last_words = "walpb: crc mismatch" } },
		{ MEMBER_DAMAGED, { .data_fault = "damaged" } },
		{ MEMBER_EMPTIED, { .data_fault = "missing" } },
		{ MEMBER_EMPTIED, { .read = true, .has_empty_file = true } },
		{ MEMBER_EMPTIED, { .answers = true, .status.leader = 1, .emptied = true } },
		{ MEMBER_JOINING, { .answers = true, .status = { .leader = 1, .learner = true } } },
		{ MEMBER_CORRUPT, { .answers = true, .status.error_flags = ETCD_CORRUPT } },
		{ MEMBER_LEADERLESS, { .answers = true } },
		{ MEMBER_SERVES, { .answers = true, .status.leader = 1 } },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_INT(member_state(&cases[i].host), cases[i].state);
}

TESTS(TEST(test_states), TEST(test_order_and_splits))
