/*
 * test_missing_members: members on none of the nodes: when a command refuses them, what it advises,
 * and when they may be left out.
 */
#include "base/test/check.h"
#include "node/test/node_dir.h"
#include "plugin/cli/options.h"
#include "plugin/restore/missing_members.h"

static struct discovery discovery;
static struct left_out left_out;
static struct metadata metadata;

/* A cluster of which one node was found. */
static void begin(void)
{
	discovery = (struct discovery){ .arena = arena_new(), .cluster.count = 1 };
	discovery.cluster.members[0] =
		(struct member){ .name = "cp-1", .client_url = "https://10.0.0.1:2379" };
	left_out = (struct left_out){ .count = 0 };
	metadata = (struct metadata){ .cluster.count = 0 };
}

static void add_missing(const char *name, const char *url)
{
	discovery.missing[discovery.missing_count++] =
		(struct member){ .name = name, .peer_url = url };
}

static void check_refused(const char *command, const char *other, struct err *err)
{
	struct options opts = { .command = command };

	begin();
	discovery.hosts[0].answers = discovery.hosts[0].sent_member_list = true;
	add_missing("cp-2", "https://10.0.0.2:2380");
	if (other)
		add_missing(other, "https://10.0.0.3:2380");
	*err = ERR_INIT;
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL, &left_out,
					err),
		  -1);
	CHECK_INT(err->code, ERR_UNSAFE);
	discovery_release(&discovery);
}

/* No hint names a flag that the command does not take. */
static void test_hints(void)
{
	struct err err;

	check_refused("restore", NULL, &err);
	CHECK_HAS(err.text, "member cp-2 ...on none");
	CHECK_HAS(err.hint, "--without cp-2");
	check_refused("restore", "cp-3", &err);
	CHECK_HAS(err.text, "members cp-2, cp-3 ...on none");
	CHECK_HAS(err.hint, "--nodes");
	CHECK_HAS(err.hint, "--without cp-2,cp-3");
	for (int i = 0; i < 2; i++) {
		check_refused("drill", i ? "cp-3" : NULL, &err);
		CHECK_HAS(err.hint, "drill --local");
		CHECK_HAS(err.hint, "browse");
		CHECK(!strstr(err.hint, "--without"));
	}
}

/*
 * A member that was never started has no name: only resume takes it for the one that --without
 * names.
 */
static void test_never_started(void)
{
	struct options opts = { .without.assume_down = true };
	struct node_dir dir = { .root = "/nonexistent" };
	struct err err;

	for (int resume = 0; resume < 3; resume++) {
		err = ERR_INIT;
		opts.without.names = (struct texts){ { "cp-2" }, resume < 2 };
		opts.command = resume ? "resume" : "restore";
		begin();
		discovery.hosts[0].answers = discovery.hosts[0].sent_member_list = true;
		add_missing("https://127.0.0.1:1", "https://127.0.0.1:1");
		node_dir_init(&discovery.hosts[0].node, "cp-1", &dir);
		discover_open_fleet(&discovery, 1);
		discovery.ssh.port = 1; /* nobody listens there */
		CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL,
						&left_out, &err),
			  resume == 1 ? 0 : -1);
		if (resume == 1)
			CHECK_HAS(left_out.list[0].message, "cp-2 does not answer");
		else
			CHECK_HAS(err.text, "member https://127.0.0.1:1 ...on none");
		if (resume != 1)
			CHECK_HAS(err.hint, resume ? "--without MEMBER" : "--without https://");
		fleet_free(discovery.fleet);
		discovery.fleet = NULL;
		discovery_release(&discovery);
	}
}

static const char *ssh_command; /* that logs in; NULL: libssh2 */

/* cp-1 is all that is left of three; the others are listed, and nobody listens where they were. */
static int leave_out_two(const char *const names[2], bool assume, struct err *err)
{
	struct options opts = { .command = "restore",
				.without.names = { { names[0], names[1] }, names[1] ? 2 : 1 },
				.without.assume_down = assume };
	struct node_dir dir = { .root = "/nonexistent" };

	*err = ERR_INIT;
	begin();
	discovery.hosts[0].answers = discovery.hosts[0].sent_member_list = true;
	add_missing("cp-2", "https://127.0.0.1:1");
	add_missing("cp-3", "https://127.0.0.1:1");
	node_dir_init(&discovery.hosts[0].node, "cp-1", &dir);
	discover_open_fleet(&discovery, 1);
	discovery.ssh.port = 1;
	discovery.ssh.command = ssh_command;
	int failed = missing_members_check(&options_link(&opts)->without, &discovery, NULL,
					   &left_out, err);
	if (!failed)
		failed = missing_members_named(&options_link(&opts)->without, &discovery, NULL,
					       &left_out, err);
	fleet_free(discovery.fleet);
	discovery.fleet = NULL;
	return failed;
}

/* Each must be named, and each is looked at; one error has all that is wrong. */
static void test_two(void)
{
	static const char *const both[] = { "cp-3,cp-2", NULL },
				 *const apart[] = { "cp-2", "cp-3" },
				 *const one[] = { "cp-3", NULL },
				 *const more[] = { "cp-2,cp-3", "cp-9" };
	struct err err;

	for (int i = 0; i < 2; i++) {
		CHECK_INT(leave_out_two(i ? both : apart, true, &err), 0);
		CHECK_INT(left_out.count, 2);
		CHECK_HAS(left_out.list[0].message, "cp-2 does not answer");
		CHECK_HAS(left_out.list[1].message, "cp-3 does not answer");
		CHECK_HAS(left_out.list[1].message, "shows old data");
		discovery_release(&discovery);
	}
	/* a host that refuses the connection is on */
	CHECK_INT(leave_out_two(both, false, &err), -1);
	CHECK_HAS(err.text, "whether etcd runs on cp-2");
	CHECK_HAS(err.text, "whether etcd runs on cp-3");
	CHECK_HAS(err.hint, "--assume-down");
	discovery_release(&discovery);
	CHECK_INT(leave_out_two(one, true, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "member cp-2 ...on none");
	CHECK_HAS(err.hint, "--without cp-2,cp-3");
	CHECK_INT(left_out.count, 0);
	discovery_release(&discovery);
	CHECK_INT(leave_out_two(more, true, &err), -1);
	CHECK_ERR(err, ERR_USAGE, "--without cp-9: no such member");
	discovery_release(&discovery);
}

/* --without is enough for hosts that are switched off. */
static void test_switched_off(void)
{
	static const char *const both[] = { "cp-2,cp-3", NULL };
	struct err err;

	ssh_command = "sh -c 'echo ssh: connect to host 127.0.0.1 port 1: No route to host >&2'";
	CHECK_INT(leave_out_two(both, false, &err), 0);
	CHECK_STR(err.text, "");
	CHECK_INT(left_out.count, 2);
	CHECK_HAS(left_out.list[0].message, "cp-2 ...switched off");
	discovery_release(&discovery);
	/* a host that refuses the login or has another key is on */
	for (int i = 0; i < 2; i++) {
		ssh_command = i ? "sh -c 'echo root@127.0.0.1: Permission denied >&2; exit 255'"
				: "sh -c 'echo Host key verification failed. >&2; exit 255'";
		CHECK_INT(leave_out_two(both, false, &err), -1);
		CHECK_INT(left_out.count, 0);
		discovery_release(&discovery);
	}
	ssh_command = NULL;
}

/*
 * Of a member whose node was not read when the snapshot was taken the metadata has the name and the
 * URL: it is missed all the same.
 */
static void test_metadata(void)
{
	struct options opts = { .command = "restore" };
	struct err err = ERR_INIT;

	begin();
	metadata.cluster = discovery.cluster;
	metadata.cluster.members[metadata.cluster.count++] =
		(struct member){ .name = "cp-3", .peer_url = "https://10.0.0.3:2380" };
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, &metadata,
					&left_out, &err),
		  -1);
	CHECK_ERR(err, ERR_UNSAFE, "member cp-3 ...on none");
	discovery_release(&discovery);
}

enum { SILENT, ANSWERS, METADATA };
enum { TOLD_MAX = 400 };

/*
 * `restore --without NAME` on the nodes cp-1 and cp-2, both read, of a cluster of which that much
 * is known.
 */
static int leave_out_one(const char *name, int known, bool assume, char told[TOLD_MAX],
			 struct err *err)
{
	struct options opts = { .command = "restore",
				.without.names = { { name }, name != NULL },
				.without.assume_down = assume };
	struct node_dir dir = { .root = "/nonexistent" };

	begin();
	discovery.cluster.count = 2;
	discovery.cluster.members[0] = (struct member){ .name = "cp-1", .node = "n1" };
	discovery.cluster.members[1] = (struct member){ .name = "cp-2", .node = "n2" };
	discovery.hosts[0].answers = discovery.hosts[0].sent_member_list = known == ANSWERS;
	if (known == METADATA)
		metadata.cluster = discovery.cluster;
	node_dir_init(&discovery.hosts[0].node, "n1", &dir);
	discover_open_fleet(&discovery, 1);
	*err = ERR_INIT;
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery,
					known == METADATA ? &metadata : NULL, &left_out, err),
		  0);
	int failed = missing_members_named(&options_link(&opts)->without, &discovery,
					   known == METADATA ? &metadata : NULL, &left_out, err);
	snprintf(told, TOLD_MAX, "%s", left_out.count ? left_out.list[0].message : "");
	fleet_free(discovery.fleet);
	discovery.fleet = NULL;
	discovery_release(&discovery);
	return failed;
}

/* A node that nothing is known of is not left out without a word, and a misspelt one not at all. */
static void test_unknown(void)
{
	struct err err;
	char told[TOLD_MAX];

	CHECK_INT(leave_out_one("cp-3", SILENT, false, told, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "its address is unknown");
	CHECK_HAS(err.text, "cp-3");
	CHECK_HAS(err.hint, "--assume-down");
	CHECK_INT(leave_out_one("cp-3", SILENT, true, told, &err), 0);
	CHECK_HAS(told, "cp-3 is left out unchecked");
	CHECK_HAS(told, "shows old data");
	CHECK_INT(leave_out_one(NULL, SILENT, false, told, &err), 0);
	CHECK_STR(told, "");
	for (int known = ANSWERS; known <= METADATA; known++)
		for (int assume = 0; assume < 2; assume++) {
			CHECK_INT(leave_out_one("cp-9", known, assume, told, &err), -1);
			CHECK_ERR(err, ERR_USAGE, "--without cp-9: no such member");
			CHECK_HAS(err.text, "cp-1, cp-2");
		}
	/* a node that is restored, too: by the member's name or the node's */
	for (int known = SILENT; known <= METADATA; known++)
		for (int i = 0; i < 2; i++) {
			CHECK_INT(leave_out_one(i ? "n2" : "cp-2", known, true, told, &err), -1);
			CHECK_INT(err.code, ERR_USAGE);
			CHECK_HAS(err.hint, "--nodes");
		}
}

/* The metadata or the API still names it, and those that answer do not; or nobody answers. */
static void test_no_member_any_more(void)
{
	struct options opts = { .command = "restore", .without.names = { { "cp-3" }, 1 } };
	struct err err = ERR_INIT;

	for (int i = 0; i < 3; i++) {
		begin();
		discovery.cluster.count = 1;
		discovery.cluster.members[0] = (struct member){ .name = "cp-1", .node = "n1" };
		discovery.hosts[0].answers = discovery.hosts[0].sent_member_list = i < 2;
		discovery.left_out.count = i != 0;
		discovery.left_out.members[0] = (struct member){ .name = "cp-3" };
		metadata.cluster.count = i == 0;
		metadata.cluster.members[0] =
			(struct member){ .name = "cp-3", .peer_url = "https://10.0.0.3:2380" };
		CHECK_INT(missing_members_named(&options_link(&opts)->without, &discovery,
						&metadata, &left_out, &err),
			  i < 2 ? 0 : -1);
		if (i < 2)
			CHECK_HAS(left_out.list[0].message, "cp-3 ...no longer");
		discovery_release(&discovery);
	}
	CHECK_INT(err.code, ERR_UNSAFE);
}

/*
 * Without a list of members nobody knows whether one is missing: a warning when etcd's auth refuses
 * the list, an error when a member answers.
 */
static void test_no_list(void)
{
	struct options opts = { .command = "rollback" };
	struct err err = ERR_INIT;

	begin();
	discovery.cluster.count = 1;
	discovery.cluster.members[0] = (struct member){ .name = "cp-1" };
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL, &left_out,
					&err),
		  0); /* none answers */
	CHECK_INT(discovery.warning_count, 0);
	discovery.hosts[0].refused_by_auth = true;
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL, &left_out,
					&err),
		  0);
	CHECK_INT(discovery.warning_count, 1);
	CHECK_HAS(discovery.warnings[0], "auth refuses");
	discovery.hosts[0].sent_member_list = true;
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL, &left_out,
					&err),
		  0);
	CHECK_INT(discovery.warning_count, 1);
	discovery.hosts[0] = (struct host){ .node = discovery.hosts[0].node, .answers = true };
	CHECK_INT(missing_members_check(&options_link(&opts)->without, &discovery, NULL, &left_out,
					&err),
		  -1);
	CHECK_HAS(err.text, "no member sent");
	discovery_release(&discovery);
}

static bool api_answers;

static int knock(struct node *node, const char *host, unsigned port, uint64_t deadline,
		 struct http_carrier *carrier, struct err *err)
{
	(void)node;
	(void)deadline;
	(void)carrier;
	return api_answers && text_same(host, "10.0.0.9") && port == 6443
		       ? 0
		       : err_set(err, ERR_SSH, "connection refused");
}

/* The metadata has an API server at 10.0.0.9.  The run's one host is at `address`. */
static int check_beside_api(const char *address, bool has_api, struct err *err)
{
	struct options opts = { .command = "restore" };
	struct node_dir dir = { .root = "/nonexistent" };

	begin();
	metadata.cluster.others[metadata.cluster.other_count++] =
		(struct host_ref){ .name = "api-1", .address = "10.0.0.9" };
	discovery.hosts[0] =
		(struct host){ .node = discovery.hosts[0].node, .read = true, .has_api = has_api };
	discovery.hosts[0].api.port = 6443;
	node_dir_init(&discovery.hosts[0].node, "cp-1", &dir);
	struct node_ops ops = *discovery.hosts[0].node.ops;
	ops.tunnel = knock;
	discovery.hosts[0].node.ops = &ops;
	discovery.hosts[0].node.address = address;
	discover_open_fleet(&discovery, 1);
	*err = ERR_INIT;
	int failed = missing_members_check(&options_link(&opts)->without, &discovery, &metadata,
					   &left_out, err);
	discovery_release(&discovery);
	return failed;
}

/* One that the run does not stop would go on serving the old data. */
static void test_other_apiserver(void)
{
	struct err err;

	CHECK_INT(check_beside_api("10.0.0.1", true, &err), 0);
	api_answers = true;
	CHECK_INT(check_beside_api("10.0.0.1", true, &err), -1);
	CHECK_ERR(err, ERR_UNSAFE, "api-1 ...6443");
	CHECK_INT(check_beside_api("10.0.0.9", true, &err), 0);
	CHECK_INT(check_beside_api("10.0.0.9", false, &err), -1); /* it has no manifest to move */
}

static void test_keep(void)
{
	static const char *const names[] = { "cp-1", "cp-2", "cp-3", "cp-4" };
	static const bool keep[] = { false, true, false, true };
	struct node_dir dirs[4];
	struct discovery d = { .cluster.count = 4, .node_count = 4 };

	for (size_t i = 0; i < 4; i++) {
		dirs[i] = (struct node_dir){ .root = "/nowhere" };
		node_dir_init(&d.hosts[i].node, names[i], &dirs[i]);
		d.cluster.members[i].node = names[i];
		d.hosts[i].status.revision = i + 1;
		d.hosts[i].arena = arena_new();
	}
	const struct arena *second = d.hosts[1].arena;
	discover_open_fleet(&d, 4);
	discover_keep_nodes(&d, keep);
	CHECK_INT(d.cluster.count, 2);
	CHECK_INT(d.node_count, 4); /* all are released in the end */
	CHECK_INT(fleet_count(d.fleet), 2);
	CHECK_STR(d.hosts[0].node.name, "cp-2");
	CHECK_STR(d.hosts[1].node.name, "cp-4");
	CHECK_STR(d.cluster.members[1].node, "cp-4");
	CHECK_INT(d.hosts[0].status.revision, 2);
	CHECK(d.hosts[0].arena == second);
	CHECK_INT(d.hosts[2].status.revision + d.hosts[3].status.revision, 1 + 3);
	fleet_free(d.fleet);
	for (size_t i = 0; i < 4; i++)
		arena_free(d.hosts[i].arena);
}

TESTS(TEST(test_hints), TEST(test_never_started), TEST(test_two), TEST(test_switched_off),
      TEST(test_metadata), TEST(test_unknown), TEST(test_no_member_any_more), TEST(test_no_list),
      TEST(test_other_apiserver), TEST(test_keep))
