/* test_diagnosis: the table from facts to findings. */
#include "base/test/check.h"
#include "plugin/status/diagnosis.h"

#define NODES " --nodes cp-1=a1,cp-2=a2,cp-3=a3"

/* A letter for each host, in the order of enum member_state. */
static const char LETTERS[] = "?-SLXCDERBUGJ";

static struct facts facts_of(struct arena *arena, const char *members)
{
	struct facts facts = { .count = strlen(members), .store = "/store", .snapshot = "last" };

	for (size_t i = 0; i < facts.count; i++)
		facts.hosts[i] = (struct host_facts){
			.name = arena_printf(arena, "cp-%zu", i + 1),
			.address = arena_printf(arena, "a%zu", i + 1),
			.member = (enum member_state)(strchr(LETTERS, members[i]) - LETTERS),
			.why = members[i] == 'S' ? NULL : "why",
			.cluster_id = 7,
			.data.index = 100,
			.leader = 1,
			.voters = "a1 a2 a3",
			.was_control_plane = true,
		};
	return facts;
}

/*
 * "member: repair node cp-2; node: -": a remedy with a risk ends in "!", and "~" may pass by
 * itself.
 */
static const char *summary(struct arena *arena, const struct facts *facts, struct diagnosis *found)
{
	const char *all = NULL;

	diagnose(facts, arena, found);
	for (const struct finding *f = found->findings; f < found->findings + found->count; f++) {
		const char *words = NULL;
		for (const char *const *word = f->remedy; *word; word++)
			words = arena_join_list(arena, words, " ", *word);
		CHECK(f->problem);
		CHECK(words ? f->cost && !f->advice : f->advice != NULL);
		all = arena_join_list(arena, all, "; ",
				      arena_printf(arena, "%s: %s%s", finding_kind_name(f->kind),
						   words         ? words
						   : f->may_pass ? "~"
								 : "-",
						   f->risk ? "!" : ""));
	}
	return all ? all : "";
}

#define EXPECT(facts, want) CHECK_STR(summary(arena, facts, &found), want)
#define BEGIN(members)                                   \
	scoped(arena) struct arena *arena = arena_new(); \
	struct facts f = facts_of(arena, members);       \
	static struct diagnosis found

static void test_members(void)
{
	static const struct {
		const char *members, *want;
	} rows[] = {
		{ "SSS", "" },
		{ "SSS--", "" },
		/* the quorum holds */
		{ "SDS", "member: repair node cp-2" },
		{ "ESS", "member: repair node cp-1" },
		{ "SSC", "member: repair node cp-3" },
		{ "SSR", "member: repair node cp-3!" },
		{ "SRR",
		  "member: repair node cp-2!; member: repair node cp-3!" }, /* cp-1 has left them */
		{ "SSJ", "node: ~" },
		{ "SSB", "member: repair node cp-3!" },
		{ "SBB", "member: repair node cp-2!; member: repair node cp-3!" },
		{ "SSU", "node: -" },
		{ "SSG", "node: -" },
		{ "SS?", "node: -" },
		{ "SSX", "node: ~" },
		{ "SSL", "node: ~" },
		{ "SUU", "node: -; node: -" }, /* only we are cut off */
		{ "SSSUD", "member: repair node cp-5; node: -" },
		/* it is lost, and cannot come back */
		{ "LDD", "quorum: repair quorum" },
		{ "XDE", "quorum: restore --at last!" }, /* its data was not checked */
		{ "LD", "quorum: repair quorum" },
		{ "LLDDD", "quorum: repair quorum" },
		{ "LDB", "quorum: repair quorum --without cp-3" },
		{ "LGG", "quorum: repair quorum --without cp-2,cp-3!" },
		{ "D", "data: restore --at last!" },
		{ "DDD", "data: restore --at last!" },
		{ "CCC", "data: restore --at last!" },
		{ "EEE", "data: restore --at last!" },
		{ "EBG", "data: restore --at last --without cp-2,cp-3!" },
		{ "BBB", "blank: rebuild --at last" NODES "!" },
		{ "BGG", "blank: rebuild --at last --nodes cp-1=a1!" },
		/* it may come back, or we cannot tell */
		{ "LLL", "quorum: ~" },
		{ "X", "quorum: ~" },
		{ "LXD", "quorum: ~" },
		{ "LUU", "quorum: -" },
		{ "LDU", "quorum: -" },
		{ "DDU", "quorum: -" },
		{ "BBU", "quorum: -" },
		{ "E??", "quorum: -" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		BEGIN(rows[i].members);
		EXPECT(&f, rows[i].want);
	}
}

/* Whatever the other members are, and whatever else is wrong. */
static void test_a_quorum_is_never_restored(void)
{
	for (const char *second = LETTERS; *second; second++)
		for (const char *third = LETTERS; *third; third++)
			for (unsigned more = 0; more < 8; more++) {
				BEGIN(((const char[]){ 'S', *second, *third, 0 }));
				f.is_recreated = more & 1;
				f.full = more & 2 ? "full" : NULL;
				f.lost.name = f.lost.all =
					more & 4 ? "configmap/kubeadm-config" : NULL;
				const char *all = summary(arena, &f, &found);
				CHECK(!strstr(all, "restore") && !strstr(all, "rebuild"));
			}
}

static void test_a_hidden_disk_is_the_only_finding(void)
{
	static const char *const clusters[] = { "E", "ESS", "DSS", "BSS", "XLD", "EEE" };

	for (size_t i = 0; i < LENGTH(clusters); i++) {
		BEGIN(clusters[i]);
		f.hosts[0].layers[LAYER_MOUNT] = (struct fault){ "hidden", "why", "advice" };
		EXPECT(&f, "host: -");
		f.run = (struct run_facts){ .name = "r1", .is_dead = true };
		EXPECT(&f, "host: -");
	}
}

static void test_an_unreachable_node_needs_the_users_word(void)
{
	BEGIN("LUG");
	EXPECT(&f, "quorum: -");
	CHECK_HAS(found.findings[0].advice, "cp-2 may still run...recover --without cp-2,cp-3");
	CHECK_STR(found.findings[0].evidence[1], "cp-2: why");
}

static void test_one_member_has_no_quorum_to_lose(void)
{
	BEGIN("X");
	EXPECT(&f, "quorum: ~");
	CHECK_HAS(found.findings[0].problem, "only member");
	CHECK(!strstr(found.findings[0].advice, "network"));
}

static void test_a_pod_that_is_not_started_again(void)
{
	static const char *const members[] = { "X", "XXL", "XSS", "SSS" };

	for (size_t i = 0; i < LENGTH(members); i++) {
		BEGIN(members[i]);
		f.hosts[0].api_fault = "cannot connect";
		summary(arena, &f, &found);
		CHECK_HAS(found.findings[0].advice, "systemctl restart kubelet");
	}
}

static void test_successors(void)
{
	BEGIN("SSG");
	f.hosts[2].successor = "cp-4=a4";
	EXPECT(&f, "node: repair node cp-3 --with cp-4=a4");
	CHECK_STR(found.findings[0].nodes_after, "cp-1=a1,cp-2=a2,cp-4=a4");
	f.hosts[0].member = f.hosts[1].member = MEMBER_BLANK;
	EXPECT(&f, "blank: rebuild --at last --nodes cp-1=a1,cp-2=a2,cp-4=a4!");
}

static void test_a_stranger_is_not_made_a_control_plane_unasked(void)
{
	BEGIN("SSB");
	f.hosts[2].was_control_plane = false;
	EXPECT(&f, "member: repair node cp-3!");
}

static void test_store(void)
{
	BEGIN("EEE");
	f.store_fault = "connection refused";
	EXPECT(&f, "data: -");
	CHECK_HAS(found.findings[0].advice, "connection refused");
	f = facts_of(arena, "BBB");
	f.store = NULL;
	EXPECT(&f, "blank: -");
	CHECK_HAS(found.findings[0].advice, "--from");
	f = facts_of(arena, "LDD"); /* the survivor has the data */
	f.store = NULL;
	f.needs_nodes = true;
	EXPECT(&f, "quorum: repair quorum" NODES);
}

static void test_split(void)
{
	BEGIN("SSD");
	f.hosts[1].leader = 2; /* an election */
	EXPECT(&f, "member: repair node cp-3");
	f.hosts[1].voters = "a2"; /* --force-new-cluster keeps the cluster's id */
	EXPECT(&f, "split: -");
	f = facts_of(arena, "SSS");
	f.hosts[0].cluster_id = 8;
	EXPECT(&f, "split: -");
	f = facts_of(arena, "SSR");
	f.hosts[2].cluster_id = 8;
	EXPECT(&f, "member: repair node cp-3!");
}

static void test_runs(void)
{
	BEGIN("XXX");
	f.run = (struct run_facts){ "r1", "locked", .is_dead = true };
	EXPECT(&f, "run: resume r1");
	f.hosts[2].member = MEMBER_GONE;
	EXPECT(&f, "run: resume r1 --without cp-3");
	f = facts_of(arena, "SSS");
	f.run = (struct run_facts){ "r1", "locked", .is_dead = true, .loses_writes = true };
	EXPECT(&f, "run: resume r1!");
	f.run.loses_writes = false;
	f.run.replaces_data = true; /* under a quorum that serves */
	EXPECT(&f, "run: resume r1 --undo");
	f.run.is_dead = false;
	EXPECT(&f, "run: resume r1!");
	f.run.is_dead = f.run.is_own_quorum = true;
	EXPECT(&f, "run: resume r1");
	f.run = (struct run_facts){ .name = "r1" }; /* of another machine */
	EXPECT(&f, "run: resume r1!");
	f.run.is_alive = true;
	EXPECT(&f, "run: -");
}

static void test_files_come_before_the_data(void)
{
	BEGIN("?DD");
	f.hosts[0].files = (struct host_files){ .wrong = "ca.crt is missing", .source = "cp-2" };
	f.hosts[1].files.expired = "apiserver.crt has expired";
	EXPECT(&f, "files: repair files");
	f.hosts[0].files.source = NULL;
	EXPECT(&f, "files: -; certificates: repair certs");
	f.hosts[1].files.no_renewal = "the CA has expired";
	EXPECT(&f, "files: -; certificates: -");
	f = facts_of(arena, "LDD");
	f.hosts[0].layers[LAYER_MANIFEST] =
		(struct fault){ "no start", "cp-1: --force-new-cluster", "fix it" };
	EXPECT(&f, "start: -");
	CHECK_STR(found.findings->evidence[0], "cp-1: --force-new-cluster");
	CHECK_HAS(found.findings->evidence[1], "etcd does not serve...run recover");
	f = facts_of(arena, "SSX");
	f.hosts[2].layers[LAYER_MANIFEST] =
		(struct fault){ "no start", "a port is taken", "fix it" };
	EXPECT(&f, "start: -");
}

static void test_objects(void)
{
	BEGIN("EBSSS");
	f.lost = (struct lost_object){ "configmap/kubeadm-config", "kube-system", .all = "it" };
	EXPECT(&f,
	       "member: repair node cp-1; deleted: undelete --incident configmap/kubeadm-config -n "
	       "kube-system!; member: repair node cp-2!");
	f = facts_of(arena, "SSS");
	f.lost = (struct lost_object){ "daemonset/kube-proxy", .all = "it" };
	EXPECT(&f, "deleted: undelete --incident daemonset/kube-proxy!");
	f.full = "reports";
	f.write_fault = "database space exceeded";
	EXPECT(&f, "full: defrag!");
	f.hosts[2].member = MEMBER_UNREACHABLE;
	EXPECT(&f, "full: -; node: -");
	f.hosts[2].member = MEMBER_SERVES;
	f.full_advice = "delete the reports";
	EXPECT(&f, "full: -");
}

static void test_api(void)
{
	BEGIN("SSS");
	f.has_lost_workers = true;
	EXPECT(&f, "host: ~");
	f.endpoint_fault = "connection refused";
	EXPECT(&f, "endpoint: ~");
	f.hosts[1].api_fault = "HTTP 500";
	EXPECT(&f, "api: ~");
	f.hosts[1].member = MEMBER_DAMAGED; /* the others are its effects */
	EXPECT(&f, "member: repair node cp-2");
	f = facts_of(arena, "SSS");
	f.write_fault = "a webhook";
	f.write_fault_advice = "delete it";
	EXPECT(&f, "api: ~");
	f = facts_of(arena, "SSS");
	f.hosts[0].unread = "permission denied";
	EXPECT(&f, "node: ~");
	f.is_recreated = true;
	EXPECT(&f, "data: -");
}

static void test_a_salvage_is_the_last_resort(void)
{
	BEGIN("DDE");
	f.hosts[0].data.damage = "page 7";
	EXPECT(&f, "data: restore --at last!");
	f.hosts[1].data.damage = "page 9";
	EXPECT(&f, "data: restore --at last!; database: repair database --snapshot last!");
	f.store = f.snapshot = NULL;
	EXPECT(&f, "database: repair database!");
	f.hosts[2].data.has_database = true;
	EXPECT(&f, "data: restore --at last!");
	f.hosts[2].data.has_database = false;
	f.file = "a.db";
	EXPECT(&f, "data: restore a.db --at last!; database: repair database --snapshot a.db!");
	f.hosts[2].member = MEMBER_UNREACHABLE;
	EXPECT(&f, "quorum: -");
}

static void test_data_that_was_moved(void)
{
	BEGIN("E");
	f.hosts[0].data.all_aside = tree_list(arena);
	f.hosts[0].data.aside = (struct database_file){ .path = "/old/member/snap/db",
							.written_at = 5,
							.revision = 9 };
	EXPECT(&f, "data: repair files --data-dir /old!");
	f.stored_revision = 10;
	EXPECT(&f, "data: restore --at last!");
	f.store = NULL;
	f.file = "a.db";
	EXPECT(&f, "data: restore a.db!");
}

static void test_a_new_address_needs_a_person(void)
{
	BEGIN("SSX");
	f.hosts[2].layers[LAYER_ADDRESS] =
		(struct fault){ "etcd cannot start", "no address", "advice" };
	EXPECT(&f, "start: -"); /* It is an external etcd. */
	f.hosts[2].has_api = true;
	EXPECT(&f, "start: repair address!");
	CHECK_HAS(found.findings[0].cost, "First try to give the host its old address back");
}

static void test_etcds_last_line(void)
{
	CHECK(etcd_log_blames_data("failed to read WAL, cannot be repaired: walpb: crc mismatch"));
	CHECK(etcd_log_blames_data("failed to open database: invalid database"));
	CHECK(!etcd_log_blames_data("failed to open database: permission denied"));
	CHECK(!etcd_log_blames_data("wal: write: no space left on device"));
	CHECK(!etcd_log_blames_data(
		"failed to verify flags: --election-timeout[1ms] is too short"));
}

TESTS(TEST(test_members), TEST(test_a_hidden_disk_is_the_only_finding),
      TEST(test_a_quorum_is_never_restored), TEST(test_an_unreachable_node_needs_the_users_word),
      TEST(test_successors), TEST(test_a_pod_that_is_not_started_again),
      TEST(test_one_member_has_no_quorum_to_lose),
      TEST(test_a_stranger_is_not_made_a_control_plane_unasked), TEST(test_store), TEST(test_split),
      TEST(test_runs), TEST(test_files_come_before_the_data), TEST(test_objects), TEST(test_api),
      TEST(test_a_salvage_is_the_last_resort), TEST(test_data_that_was_moved),
      TEST(test_a_new_address_needs_a_person), TEST(test_etcds_last_line))
