/*
 * test_status_facts: from what the hosts have said, through status_facts(), to the first finding.
 */
#include "base/test/check.h"
#include "cluster/member_hashes.h"
#include "plugin/status/status.h"

enum { NOW = 1800000000 };

#define CONTROLLERS_RUN "pod kube-controller-manager runs\npod kube-scheduler runs\n"
#define SWAP "kubelet kubelet activating \"command failed\" running with swap on is not supported\n"
#define NO_IMAGE "pod etcd ended \"Error syncing pod, skipping\" with ImagePullBackOff\n"

static struct discovery d;
static struct status s;

/* Three control planes that work. */
static void begin(struct arena *arena)
{
	d = (struct discovery){ .arena = arena, .cluster.count = 3, .api_answered = true };
	s = (struct status){ .arena = arena, .found = &d, .now = NOW };
	for (size_t i = 0; i < 3; i++) {
		const char *name = arena_printf(arena, "cp-%zu", i + 1);
		d.cluster.members[i] = (struct member){ .name = name,
							.peer_url = name,
							.data_dir = "/var/lib/etcd" };
		d.hosts[i] =
			(struct host){ .node = { .name = name, .address = name },
				       .reached = true,
				       .read = true,
				       .answers = true,
				       .cluster_id = 7,
				       .status = { .leader = 1, .revision = 90, .raft_index = 100 },
				       .listed_voters = "cp-1 cp-2 cp-3" };
		s.nodes[i] = (struct node_status){ .has_api_role = true, .trial.accepted = true };
		host_layers_parse(CONTROLLERS_RUN, NOW, arena, &s.nodes[i].layers);
	}
}

static void stop(size_t i, const char *data_fault, uint64_t applied)
{
	d.hosts[i] = (struct host){ .node = d.hosts[i].node,
				    .reached = true,
				    .read = true,
				    .why_no_answer = "refused",
				    .data_fault = data_fault,
				    .history.applied = applied };
}

/* All texts of the first finding, in the order in which they are shown; "": there is none. */
static const char *first_finding(void)
{
	static const struct without_settings nobody;
	static const struct discover_settings access = { .without = &nobody };
	static struct facts facts;
	const struct finding *f = s.diagnosis.findings;

	status_facts(&s, &(struct status_settings){ .discover = &access }, &facts);
	diagnose(&facts, s.arena, &s.diagnosis);
	if (!s.diagnosis.count)
		return "";
	const char *text = f->problem;
	for (const char *const *line = f->evidence; *line; line++)
		text = arena_join_list(s.arena, text, "; ", *line);
	return arena_printf(s.arena, "%s; %s %s", text,
			    f->advice ? "ADVICE"
			    : f->risk ? "RISK"
				      : "SAFE",
			    f->advice ? f->advice
			    : f->risk ? f->risk
				      : f->cost);
}

#define BEGIN                                            \
	scoped(arena) struct arena *arena = arena_new(); \
	begin(arena)

static void test_the_lowest_layer_is_named(void)
{
	static const char *const rows[][2] = {
		{ NO_IMAGE,
		  "on cp-3, the image of etcd is missing...ImagePullBackOff...crictl pull" },
		{ "pod etcd ended with CreatePodSandboxError",
		  "cannot start the container of etcd" },
		{ "pod etcd ended with CrashLoopBackOff", "is up without a member that serves" },
		{ SWAP NO_IMAGE, "kubelet has not come up...with swap on...swapoff -a" },
		{ "runtime crio inactive\n" SWAP, "crio is stopped...systemctl start crio" },
		{ "name new cp-3 forbidden\n" SWAP, "the host name is new...set-hostname cp-3" },
		{ "clock 1700000000 -\n" SWAP, "the clock is...behind...with swap on" },
		{ "clock 1700000000 -\n", "is up without a member that serves" },
		{ "clock 1700000000 -\ndisk /var/lib/etcd full\n" SWAP, "/var/lib/etcd is full" },
		{ "disk /var/lib/etcd read-only I/O error", "is read-only...I/O error...remount" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		BEGIN;
		stop(2, NULL, 0);
		host_layers_parse(rows[i][0], NOW, arena, &s.nodes[2].layers);
		CHECK_HAS(first_finding(), rows[i][1]);
		CHECK_INT(s.diagnosis.count, 1);
	}
}

static void test_certificates_are_not_renewed_by_a_wrong_clock(void)
{
	BEGIN;
	host_layers_parse("clock 1900000000 -", NOW, arena, &s.nodes[0].layers);
	s.files[0].expired = "apiserver.crt has expired";
	CHECK_HAS(first_finding(), "the clock is...ahead");
	CHECK_INT(s.diagnosis.count, 1);
}

static void test_ready_is_not_enough(void)
{
	BEGIN;
	CHECK_STR(first_finding(), "");
	s.workers = 5;
	s.workers_ready = 4;
	CHECK_HAS(status_describe_checks(&s), "3 members...the controllers run...4 of 5 workers");
	s.nodes[1].node_state = "NotReady";
	CHECK_HAS(first_finding(), "on cp-2...the Node is NotReady");
	s.idle_leases[1] = "long ago";
	CHECK_HAS(first_finding(), "no kube-scheduler leads; long ago...pkill");
	for (size_t i = 0; i < 3; i++)
		s.nodes[i].layers.controllers[0].runs = false;
	s.nodes[2].controller_ends[0] = "unknown flag";
	CHECK_HAS(first_finding(), "no kube-controller-manager runs; on cp-3...unknown flag");
	err_set(&s.nodes[2].trial_err, ERR_ALARM, "it lists too much");
	CHECK_HAS(first_finding(), "on cp-3, the API server does not serve what etcd has");
}

static void test_hashes(void)
{
	static const struct {
		uint32_t hashes[5];
		size_t voters;
		const char *verdicts;
	} rows[] = { { { 1, 1, 1 }, 3, "AAA" },
		     { { 2, 1, 1 }, 3, "OAA" },
		     { { 1 }, 3, "?" },
		     { { 1, 2 }, 3, "DD" },
		     { { 1, 2, 3 }, 3, "DDD" },
		     { { 1, 1, 2 }, 5, "DDD" },
		     { { 2, 2, 1, 1, 1 }, 5, "OOAAA" } };

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		for (size_t k = 0, count = strlen(rows[i].verdicts); k < count; k++)
			CHECK_INT("?AOD"[hashes_judge(rows[i].hashes, count, rows[i].voters, k)],
				  rows[i].verdicts[k]);
	BEGIN;
	stop(0, "damaged", 0);
	d.hosts[2].hash_verdict = HASH_OUTVOTED;
	CHECK_HAS(first_finding(), "the member on cp-3 has other data...SAFE");
	d.hosts[1].hash_fault = "timed out";
	CHECK_HAS(first_finding(), "RISK it may copy the data of cp-2");
}

static void test_survivors(void)
{
	BEGIN;
	d.hosts[0].status.leader = 0;
	d.hosts[0].history.renewed_at = NOW - 40;
	stop(1, "missing", 0);
	stop(2, "damaged", 0);
	CHECK_HAS(first_finding(), "RISK the data of cp-1 ends at revision 90...(40s ago)");
	stop(2, "damaged", 130);
	CHECK_HAS(first_finding(), "RISK...cp-3 had got 30 entries further");
	stop(2, "damaged", 100);
	CHECK_HAS(first_finding(), "SAFE...2 of 3 members");
	d.hosts[2].history.term = 1;
	CHECK_HAS(first_finding(), "RISK...cp-3 had followed a later leader");
	d.hosts[2].history.term = 0;
	d.hosts[0].data_detail = "its WAL has a wrong checksum";
	CHECK_HAS(first_finding(), "RISK no member is known to have sound data");
	stop(0, NULL, 100);
	CHECK_HAS(first_finding(), "cp-1: its data was not checked...RISK");
	d.hosts[0].data_is_sound = true;
	CHECK_HAS(first_finding(), "SAFE");
}

static void test_who_can_go_on_alone(void)
{
	BEGIN;
	d.hosts[0].status.leader = 0;
	stop(1, "damaged", 100);
	stop(2, "missing", 0);
	CHECK_HAS(first_finding(), "cannot simply go on alone, because its WAL lacks");
	d.hosts[0].history.applied_entry.index = 99;
	CHECK_HAS(first_finding(), "SAFE cp-1 serves alone first");
	CHECK_STR(s.diagnosis.survivor, "cp-1");
	s.nodes[0].archived = 103;
	CHECK_HAS(first_finding(), "because the WAL archive has 3 more entries; RISK");
	CHECK_STR(s.diagnosis.findings[0].remedy[0], "restore");
	CHECK(!s.diagnosis.survivor);
	d.hosts[2] = (struct host){ .node = d.hosts[2].node,
				    .reached = true,
				    .read = true,
				    .answers = true,
				    .emptied = true,
				    .has_api = true,
				    .api.etcd_servers = "a,b,c" };
	CHECK_HAS(first_finding(), "would also reach an old member");
	d.cluster.members[1].wal_dir = "/wal";
	CHECK_HAS(first_finding(), "a member with a --wal-dir");
	d.hosts[0].history.has_alarm = true;
	CHECK_HAS(first_finding(), "has an alarm");
}

static void test_decisions_are_not_undone(void)
{
	BEGIN;
	s.full = "history";
	s.lost = (struct lost_object){ .name = "configmap/a", .all = "configmap/a" };
	CHECK_HAS(first_finding(), "RISK it drops the old revisions");
	stop(2, "missing", 0);
	CHECK_HAS(first_finding(), "SAFE");
	d.hosts[0].listed_voters = d.hosts[1].listed_voters = "cp-1 cp-2";
	CHECK_HAS(first_finding(), "RISK...removed on purpose");
	s.files[2].expired = "admin.conf has expired";
	CHECK_HAS(first_finding(), "RISK cp-3 gets access again");
	s.files[0] =
		(struct host_files){ .wrong = "no manifest", .source = "cp-2", .risk = "parked" };
	CHECK_HAS(first_finding(), "RISK parked");
	s.files[1] = (struct host_files){ .wrong = "another sa.key", .advice = "choose" };
	CHECK_HAS(first_finding(), "ADVICE choose");
}

static void test_a_new_snapshot_does_not_hide_a_step_back(void)
{
	struct catalog_entry entries[3];
	const struct metadata own = { .cluster = { .name = "prod", .id = 7 } };

	BEGIN;
	for (size_t i = 0; i < 3; i++) {
		entries[i] = (struct catalog_entry){ .name = i == 2 ? "old" : "new",
						     .state = CATALOG_OK,
						     .metadata = own };
		entries[i].metadata.taken_at = NOW - 3600 * i;
		entries[i].metadata.revision = (const uint64_t[]){ 80, 50, 70 }[i];
	}
	s.backup.url = "/store";
	status_find_backup(&own, false, &(struct catalog){ .entries = entries, .count = 3 },
			   &s.backup);
	CHECK_HAS(first_finding(), "set back in time...snapshot old");
}

TESTS(TEST(test_the_lowest_layer_is_named),
      TEST(test_certificates_are_not_renewed_by_a_wrong_clock), TEST(test_ready_is_not_enough),
      TEST(test_hashes), TEST(test_survivors), TEST(test_who_can_go_on_alone),
      TEST(test_decisions_are_not_undone), TEST(test_a_new_snapshot_does_not_hide_a_step_back))
