/*
 * test_discover_nodes: where to look: --nodes, the metadata's inventory, and --without.
 */
#include "base/test/tool.h"
#include "cluster/discover_parts.h"
#include "play/journal.h"
#include "plugin/cli/options.h"

#include <stdlib.h>

static void test_nodes(void)
{
	static const struct {
		const char *text, *want;
	} cases[] = {
		{ "cp-1=10.0.0.1", "cp-1@10.0.0.1 " },
		{ "cp-1=10.0.0.1,cp-2=10.0.0.2", "cp-1@10.0.0.1 cp-2@10.0.0.2 " },
		{ "10.0.0.1,b=c", "10.0.0.1@10.0.0.1 b@c " },
		{ "cp-1=10.0.0.1,", "cp-1@10.0.0.1 " },
		{ "cp-1=fd00::1", "cp-1@fd00::1 " },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(buf) struct buf got = BUF_INIT(1000);
		struct cluster cluster = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(discover_parse_nodes(cases[i].text, arena, &cluster, &err), 0);
		for (size_t k = 0; k < cluster.count; k++)
			buf_addf(&got, "%s@%s ", cluster.members[k].node,
				 cluster.members[k].address);
		CHECK_STR(buf_str(&got), cases[i].want);
	}
}

static void test_nodes_bad(void)
{
	static const struct {
		const char *text, *message;
	} bad[] = {
		{ "", "--nodes is empty" },
		{ ",", "expected name=address" },
		{ "a=1,,b=2", "expected name=address" },
		{ "=1", "not \"=1\"" },
		{ "a=", "not \"a=\"" },
		{ "a=1,a=2", "names a=2 twice" },
		{ "a=1,b=1", "names b=1 twice" },
		{ "a,a", "names a twice" },
		{ "1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16", "more than 15" },
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		struct cluster cluster = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(discover_parse_nodes(bad[i].text, arena, &cluster, &err), -1);
		CHECK_ERR(err, ERR_USAGE, bad[i].message);
	}
}

static const struct metadata three_nodes = {
	.cluster = { .count = 3,
		     .members = { { .name = "m1", .node = "cp-1", .address = "10.0.0.1" },
				  { .name = "m2", .node = "cp-2", .address = "10.0.0.2" },
				  { .name = "m3", .node = "cp-3", .address = "10.0.0.3" } } }
};

/*
 * Nobody logs in to the node of a member that is left out; by the member's name or by the node's.
 */
static void test_where_without(void)
{
	static const struct texts out[] = {
		{ { NULL }, 0 },
		{ { "m2" }, 1 },
		{ { "cp-2" }, 1 },
		{ { "cp-9" }, 1 },
	};

	for (size_t i = 0; i < sizeof(out) / sizeof(out[0]); i++) {
		struct discovery d = { .arena = arena_new() };
		struct options opts = { .kube.kubeconfig = "/nowhere", .without.names = out[i] };
		struct cluster where = { 0 };
		struct err err = ERR_INIT;
		bool left = i == 1 || i == 2;
		CHECK_INT(discover_nodes(&options_link(&opts)->discover, &three_nodes, &d, &where,
					 &err),
			  0);
		CHECK_INT(where.count, left ? 2 : 3);
		CHECK_INT(d.left_out.count, left);
		CHECK_STR(where.members[1].node, left ? "cp-3" : "cp-2");
		/* the same with --nodes, which knows no names of members */
		d.named_nodes = "cp-1=10.0.0.1,cp-2=10.0.0.2";
		opts.kube.kubeconfig = NULL;
		where = (struct cluster){ 0 };
		CHECK_INT(discover_nodes(&options_link(&opts)->discover, &three_nodes, &d, &where,
					 &err),
			  0);
		CHECK_INT(where.count, i == 2 ? 1 : 2);
		arena_free(d.arena);
	}
}

/* Several, in one word or in more; and not all. */
static void test_where_without_two(void)
{
	static const struct texts out[] = { { { "m3,cp-1" }, 1 },
					    { { "m3", "cp-1" }, 2 },
					    { { "m3,cp-2", "m1" }, 2 } };

	for (size_t i = 0; i < sizeof(out) / sizeof(out[0]); i++) {
		struct discovery d = { .arena = arena_new() };
		struct options opts = { .kube.kubeconfig = "/nowhere", .without.names = out[i] };
		struct cluster where = { 0 };
		struct err err = ERR_INIT;
		CHECK_INT(discover_nodes(&options_link(&opts)->discover, &three_nodes, &d, &where,
					 &err),
			  i < 2 ? 0 : -1);
		if (i < 2) {
			CHECK_INT(where.count, 1);
			CHECK_STR(where.members[0].node, "cp-2");
			CHECK_INT(d.left_out.count, 2);
		} else {
			CHECK_ERR(err, ERR_USAGE, "--without m3,cp-2,m1 leaves no member");
		}
		arena_free(d.arena);
	}
}

/*
 * Of a member whose node was not read only the list of members told: where it would be with
 * kubeadm.
 */
static void test_where_unread(void)
{
	const struct metadata metadata = {
		.cluster = { .count = 3,
			     .members = { { .name = "m1", .node = "n1", .address = "10.0.0.1" },
					  { .name = "m2", .peer_url = "https://[fd00::2]:2380" },
					  { .name = "m3",
					    .node = "n3",
					    .peer_url = "https://10.0.0.3:2380,https://x" } } }
	};
	static const char *const want[][2] = { { "n1", "10.0.0.1" },
					       { "m2", "fd00::2" },
					       { "n3", "10.0.0.3" } };
	struct discovery d = { .arena = arena_new() };
	struct options opts = { .kube.kubeconfig = "/nowhere" };
	struct cluster where = { 0 };
	struct err err = ERR_INIT;

	CHECK_INT(discover_nodes(&options_link(&opts)->discover, &metadata, &d, &where, &err), 0);
	CHECK_INT(where.count, 3);
	for (size_t i = 0; i < 3; i++) {
		CHECK_STR(where.members[i].node, want[i][0]);
		CHECK_STR(where.members[i].address, want[i][1]);
	}
	arena_free(d.arena);
}

static void write_text(const char *path, const char *text)
{
	FILE *file = fopen(path, "w");

	CHECK(file && fputs(text, file) >= 0);
	if (file)
		fclose(file);
}

/* The newest metadata of that cluster in a store. */
static void write_metadata(const char *directory, const char *name, const char *cluster,
			   const char *address, uint64_t at)
{
	static const char sum[] =
		"00000000000000000000000000000000000000000000000000000000000000aa";
	const struct metadata metadata = {
		.member = "m1",
		.sha256 = sum,
		.size = 4096 + 32,
		.db_size = 4096,
		.taken_at = at,
		.cluster = { .name = cluster,
			     .count = 1,
			     .members = { { .name = "m1",
					    .node = "cp-1",
					    .address = address,
					    .data_dir = "/d",
					    .peer_url = "https://10.0.0.1:2380" } } }
	};
	scoped(buf) struct buf text = BUF_INIT(METADATA_MAX);
	scoped(mem) char *path = mem_printf("%s/%s.json", directory, name);
	struct err err = ERR_INIT;

	CHECK_INT(metadata_write(&metadata, &text, &err), 0);
	write_text(path, buf_str(&text));
}

static const char *address_found(struct options *opts, bool earlier, struct err *err)
{
	static char address[64];
	struct discovery d = { .arena = arena_new(), .use_earlier_nodes = earlier };
	struct cluster where = { 0 };

	*err = ERR_INIT;
	address[0] = '\0';
	if (!discover_nodes(&options_link(opts)->discover, NULL, &d, &where, err))
		snprintf(address, sizeof(address), "%s", where.members[0].address);
	arena_free(d.arena);
	return address;
}

/*
 * The API is dead, and no metadata is at hand: the newest one of that cluster in the store, else
 * the last run from here.
 */
static void test_earlier(void)
{
	char directory[] = "/tmp/test-nodes-XXXXXX";
	CHECK(mkdtemp(directory) != NULL);
	scoped(mem) char *config = mem_printf("%s/config", directory);
	struct options opts = { .kube.kubeconfig = config, .store.to = directory };
	struct err err = ERR_INIT;

	setenv("XDG_STATE_HOME", directory, 1);
	write_text(config, "{current-context: c, contexts: [{name: c, context: {cluster: prod}}], "
			   "clusters: [{name: prod, cluster: {server: 'http://127.0.0.1:1'}}]}");
	CHECK_STR(address_found(&opts, true, &err), "");
	CHECK_HAS(err.hint, "--nodes");

	scoped(arena) struct arena *arena = arena_new();
	struct tree *header = tree_map(arena), *members = tree_list(arena), *one = tree_map(arena);
	tree_set_string(arena, header, "kind", "RunJournal");
	tree_set_string(arena, header, "apiVersion", "etcd-backup/v1");
	tree_set_string(arena, header, "cluster", "prod");
	tree_set_string(arena, header, "run", "20261122t101112-abcd");
	tree_set_string(arena, one, "node", "cp-1");
	tree_set_string(arena, one, "address", "10.0.0.9");
	tree_add(members, one);
	tree_set(arena, header, "members", members);
	err = ERR_INIT;
	journal_free(journal_new(NULL, "prod", "20261122t101112-abcd", header, &err));
	CHECK_STR(address_found(&opts, true, &err), "10.0.0.9");
	CHECK_STR(address_found(&opts, false, &err), "");

	write_metadata(directory, "old", "prod", "10.0.0.1", 1700000000);
	write_metadata(directory, "new", "prod", "10.0.0.2", 1700000001);
	write_metadata(directory, "other", "staging", "10.0.0.3", 1700000002);
	CHECK_STR(address_found(&opts, true, &err), "10.0.0.2");
	CHECK_INT(shell(directory, "rm -r $1", NULL, NULL), 0);
}

TESTS(TEST(test_nodes), TEST(test_nodes_bad), TEST(test_where_without),
      TEST(test_where_without_two), TEST(test_where_unread), TEST(test_earlier))
