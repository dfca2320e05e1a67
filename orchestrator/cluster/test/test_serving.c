/*
 * test_serving: which members stand for the cluster, wherever they are among the hosts.
 */
#include "base/test/check.h"
#include "cluster/serving.h"

#define ALL_VOTERS "http://a:1 http://b:1 http://c:1"

/*
 * A letter for each member: it (s)erves, is (l)eaderless or (d)own, has an (n)ew leader, lacks
 * kubeadm's objects after a (p)rune, has started (e)mpty, was (f)orced into a cluster of its own,
 * or was (r)estored as one.
 */
static void make_view(const char *letters, struct discovery *d)
{
	static const char *const urls[] = { "http://a:1", "http://b:1", "http://c:1" };

	*d = (struct discovery){ .cluster.count = strlen(letters) };
	for (size_t i = 0; i < d->cluster.count; i++) {
		const char kind = letters[i];
		const bool is_alone = strchr("efr", kind);
		d->nodes[i].name = d->cluster.members[i].peer_url = urls[i];
		if (kind != 'd')
			d->found[i] = (struct found_node){
				.answers = true,
				.cluster_id = kind == 'r' ? 8 : 7,
				.status.leader = kind == 'l' ? 0 : 1 + (is_alone || kind == 'n'),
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
		{ "ssf", "ssf", true },  { "srs", "srs", true },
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

TESTS(TEST(test_order_and_splits))
