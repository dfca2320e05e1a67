/* The decisions of replace, for clusters that are written as one letter a member. */
#include "base/test/check.h"
#include "plugin/replace/replace.h"

#include <ctype.h>

/*
 * Member i has the id i + 1, the name "a", "b", ..., and the address 10.0.0.(i + 1).  The first is
 * the one to replace.  A capital letter means that etcd does not list the member.
 *
 *   w  works                   d  is down           n  has no leader
 *   c  has a CORRUPT alarm     l  is a learner      u  is a learner that has never started
 *   e  has started empty       s  serves other data, under another leader
 *   o  is outvoted by its hash x  has another hash, and no majority decides
 */
static const struct {
	const char *members;
	const char *with; /* the name of a blank host; its address is that member's, or new */
	bool ignores_history;
	const char *peers, *old, *error;
} cases[] = {
	{ "dww", .peers = "bc", .old = "a" },
	{ "Dww", .peers = "bc", .old = "" },
	{ "Www", .peers = "bc", .old = "" }, /* it has not noticed its removal yet */
	{ "eww", .peers = "bc", .old = "a" },
	{ "cww", .peers = "bc", .old = "a" },
	{ "lww", .peers = "bc", .old = "a" },
	{ "Nw", .peers = "b", .old = "" }, /* restore --without has left it out */
	{ "www", .error = "is healthy" },

	/* the quorum */
	{ "dnd", .error = "a may have the only copy of the data; b has no leader; c does not" },
	{ "nee", .error = "only copy of the data; b has lost its data" },
	{ "dwc", .error = "1 of the 2 other voters" },
	{ "wwd", .error = "is healthy" },
	{ "cwd", .error = "1 of the 2 other voters" },
	{ "cw", .error = "1 of the 1 other voters" },
	{ "dwwwd", .peers = "bcd", .old = "a" },
	{ "cwwdd", .error = "2 of the 4 other voters" },
	{ "Dwwd", .error = "2 of the 3 other voters" },
	{ "dwwwc", .error = "e has a CORRUPT alarm" },
	{ "cwwwc", .peers = "bcd", .old = "a" },
	{ "dwwu", .error = "another member is joining" },

	/* different data */
	{ "oww", .peers = "bc", .old = "a" },
	{ "dowww", .error = "b has other data than the majority" },
	{ "dxx", .error = "no majority" },

	/* two clusters */
	{ "sww", .error = "b and a each claim" },
	{ "sww", .ignores_history = true, .peers = "bc", .old = "a" },
	{ "SSw", .error = "c and a each claim" },
	{ "SSw", .ignores_history = true, .peers = "c", .old = "" },
	{ "dwwws", .ignores_history = true, .error = "b and e each claim" },

	/* a new machine */
	{ "dww", "z", .peers = "bc", .old = "a" },
	{ "dww", "a", .peers = "bc", .old = "a" },
	{ "Dwwu", "d", .peers = "bc", .old = "d" },
	{ "dww", "b", .error = "the name or the address of another member" },
	{ "dwwwd", "e", .error = "the name or the address of another member" },
};

static struct host found_of(char letter, uint64_t id)
{
	const bool apart = letter == 's' || letter == 'e';

	if (letter == 'd' || letter == 'u')
		return (struct host){ .answers = false };
	return (struct host){ .answers = true,
			      .emptied = letter == 'e',
			      .hash_verdict = letter == 'o'   ? HASH_OUTVOTED
					      : letter == 'x' ? HASH_DISPUTED
							      : HASH_AGREES,
			      .status = { .cluster_id = 7,
					  .member_id = id,
					  .leader = letter == 'n' ? 0 : 100u + apart,
					  .learner = letter == 'l',
					  .error_flags = letter == 'c' ? ETCD_CORRUPT : 0 } };
}

static void make_facts(const char *members, const char *with, struct discovery *d,
		       struct replace_facts *f)
{
	*f = (struct replace_facts){ .others = d, .node = "a", .address = "10.0.0.1" };
	for (size_t i = 0; members[i]; i++) {
		const char letter = (char)tolower(members[i]);
		const char *name = arena_printf(d->arena, "%c", (int)('a' + i));
		const char *url = arena_printf(d->arena, "https://10.0.0.%zu:2380", i + 1);
		if (i) {
			d->hosts[d->cluster.count] = found_of(letter, i + 1);
			d->hosts[d->cluster.count++].node.name = name;
		} else if (!with) {
			f->found = found_of(letter, 1);
			f->member = (struct member){ .name = name, .peer_url = url };
		}
		if (letter != members[i])
			continue;
		struct etcd_member *m = &f->listed.list[f->listed.count++];
		*m = (struct etcd_member){ .id = i + 1, .learner = letter == 'l' || letter == 'u' };
		m->name[0] = letter == 'u' ? '\0' : *name;
		snprintf(m->peer_urls, sizeof(m->peer_urls), "%s", url);
	}
	if (with)
		f->blank = (struct host_ref){ .name = with,
					      .address = arena_printf(d->arena, "10.0.0.%d",
								      *with - 'a' + 1) };
}

static void test_cases(void)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct discovery d = { .arena = arena };
		struct replace_choice choice;
		struct replace_facts facts;
		struct err err = ERR_INIT;
		const char *peers = "", *old = "";
		make_facts(cases[i].members, cases[i].with, &d, &facts);
		if (!replace_choose_peers(&facts, cases[i].ignores_history, &choice, &err))
			replace_choose_old(&facts, &choice, &err);
		if (cases[i].error) {
			CHECK_INT(err.code, ERR_UNSAFE);
			CHECK_HAS(err.text, cases[i].error);
			CHECK(err.hint[0]);
			continue;
		}
		for (size_t k = 0; k < CLUSTER_MEMBERS_MAX; k++) {
			if (choice.is_peer[k])
				peers = arena_join_list(arena, peers, "", d.hosts[k].node.name);
			if (choice.is_old[k])
				old = arena_printf(arena, "%s%c", old,
						   (int)('a' + facts.listed.list[k].id - 1));
		}
		CHECK_STR(err.text, "");
		CHECK_STR(peers, cases[i].peers);
		CHECK_STR(old, cases[i].old);
	}
}

static void test_unknown_node(void)
{
	scoped(arena) struct arena *arena = arena_new();
	struct discovery d = { .arena = arena };
	struct replace_facts facts;
	struct err err = ERR_INIT;

	make_facts("dww", "z", &d, &facts);
	facts.address = NULL;
	CHECK_INT(replace_check_known(&facts, false, &err), 0);
	facts.node = "mistyped";
	CHECK_INT(replace_check_known(&facts, true, &err), 0);
	CHECK_INT(replace_check_known(&facts, false, &err), -1);
	CHECK_HAS(err.hint, "--assume-down");
}

/* kubeadm's first node lists only itself; a joined one has the state, which need not follow. */
static void test_manifest_joins(void)
{
#define ETCD "spec:\n  containers:\n  - name: etcd\n    command:\n    - etcd\n"
#define JOINS                                                     \
	"    - --initial-cluster=a=https://a,b=https://b\n    - " \
	"--initial-cluster-state=existing\n"
	static const char *const texts[][2] = {
		{ ETCD "    - --initial-cluster=a=https://a\n    - --name=a # kept\n",
		  ETCD JOINS "    - --name=a # kept\n" },
		{ ETCD "    - '--initial-cluster-state=new'\n    - --initial-cluster-token=t\n"
		       "    - \"--initial-cluster=a=https://a\"",
		  ETCD "    - --initial-cluster-token=t\n" JOINS },
		{ ETCD "    - --initial-cluster\n    - a=https://a\n", NULL },
		{ ETCD
		  "    - --initial-cluster=a=https://a\n    args: [--initial-cluster-state=new]\n",
		  NULL },
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		scoped(buf) struct buf out = BUF_INIT(4096);
		struct err err = ERR_INIT;
		const int failed =
			static_pod_join(texts[i][0], "a=https://a,b=https://b", &out, &err);
		CHECK_STR(failed ? NULL : buf_str(&out), texts[i][1]);
	}
}

TESTS(TEST(test_cases), TEST(test_unknown_node), TEST(test_manifest_joins))
