/*
 * test_status_alarms: what is not as it should be, by what members and a store say; and the table
 * and document of it.
 */
#include "base/json.h"
#include "base/test/check.h"
#include "plugin/cli/test/captured.h"
#include "plugin/status/status_print.h"

#include <unistd.h>

enum { NOW = 1800000000, DAY = 24 * 3600, HOUR = 3600 };

struct made {
	struct discovery d;
	struct catalog_entry entries[8];
	struct catalog catalog;
	const char *uid; /* of the cluster; NULL: not known */
	struct status s;
};

/* Three members that are well: the first leads. */
static void make_cluster(struct made *m)
{
	static const char *const names[] = { "cp-1", "cp-2", "cp-3" };

	*m = (struct made){ .s = { .now = NOW } };
	m->s.arena = m->d.arena = arena_new();
	m->s.found = &m->d;
	m->d.cluster.count = 3;
	m->d.cluster.name = "prod";
	m->d.cluster.ca_fingerprint = "aa";
	for (size_t i = 0; i < 3; i++) {
		struct host *f = &m->d.hosts[i];
		m->d.hosts[i].node.name = m->d.cluster.members[i].name = names[i];
		m->d.hosts[i].node.address = "10.0.0.1";
		m->d.cluster.members[i].version = "3.5.16";
		*f = (struct host){ .node = f->node,
				    .answers = true,
				    .cluster_id = 7,
				    .role = i ? "follower" : "leader" };
		m->s.nodes[i].checked.certificate_end = NOW + 364ull * DAY + HOUR;
		m->s.nodes[i].has_api_role = true;
		f->status = (struct etcd_status){ .member_id = 100 + i,
						  .leader = 100,
						  .revision = 972,
						  .version = "3.5.16",
						  .db_size = 2 << 20,
						  .db_in_use = 1 << 20,
						  .raft_applied = 5000 - i,
						  .term = 3 };
	}
	m->catalog.entries = m->entries;
}

static void free_cluster(struct made *m)
{
	arena_free(m->d.arena);
}

static void add_entry(struct made *m, const char *name, const char *cluster, const char *ca,
		      enum catalog_state state, uint64_t age)
{
	m->entries[m->catalog.count++] = (struct catalog_entry){
		.name = name,
		.state = state,
		.error = state == CATALOG_OK ? NULL : "its object is not there",
		.metadata = { .taken_at = NOW - age,
			      .cluster = { .name = cluster, .ca_fingerprint = ca },
			      .revision = 900,
			      .member = "cp-2" },
	};
}

static void evaluate_backup(struct made *m, uint64_t max_age_s)
{
	const struct metadata own = { .cluster = m->d.cluster, .cluster_uid = m->uid };

	m->s.max_age_ms = max_age_s * 1000;
	m->s.backup.url = "/srv/backups";
	status_find_backup(&own, m->d.hosts[0].emptied, &m->catalog, &m->s.backup);
	status_find_span(&m->s, &m->catalog);
	status_find_alarms(&m->s);
}

/* Exactly this one alarm; NULL: none. */
static void check_alarm(const struct made *m, const char *message)
{
	CHECK_INT(m->s.alarm_count, message ? 1 : 0);
	if (m->s.alarm_count && message)
		CHECK_HAS(m->s.alarms[0], message);
}

static void test_well(void)
{
	struct made m;

	make_cluster(&m);
	m.d.cluster.members[1].quota = 8ull << 30;
	m.d.hosts[2].status.quota = 4ull << 30;
	m.d.hosts[2].status.raft_applied = 5003; /* asked later than the leader */
	status_find_alarms(&m.s);
	check_alarm(&m, NULL);
	CHECK_STR(m.s.nodes[0].role, "leader");
	CHECK_STR(m.s.nodes[1].role, "follower");
	CHECK_STR(m.s.nodes[1].health, "ok");
	CHECK(m.s.nodes[1].lag_known);
	CHECK_INT(m.s.nodes[0].lag, 0);
	CHECK_INT(m.s.nodes[1].lag, 1);
	CHECK_INT(m.s.nodes[2].lag, 0);
	CHECK_INT(m.s.nodes[0].quota, 2ll << 30);
	CHECK_INT(m.s.nodes[1].quota, 8ll << 30);
	CHECK_INT(m.s.nodes[2].quota, 4ll << 30);
	CHECK_INT(m.s.nodes[0].certificate_days, 364);
	free_cluster(&m);
}

static void test_down(void)
{
	struct made m;

	make_cluster(&m);
	m.d.hosts[0] =
		(struct host){ .node = m.d.hosts[0].node, .why_no_answer = "connection refused" };
	status_find_alarms(&m.s);
	check_alarm(&m, "cp-1 ...not answer: connection refused");
	CHECK_STR(m.s.nodes[0].health, "down");
	CHECK_STR(m.s.nodes[0].role, "");
	CHECK(!m.s.nodes[1].lag_known); /* it was the leader */
	CHECK_STR(m.s.nodes[1].health, "ok");
	free_cluster(&m);

	make_cluster(&m); /* its sshd keeps us from asking: nobody knows that it is down */
	m.d.hosts[0] = (struct host){ .node = m.d.hosts[0].node,
				      .not_asked = true,
				      .why_no_answer = "forbidden" };
	status_find_alarms(&m.s);
	check_alarm(&m, "cp-1 ...queried: forbidden");
	CHECK_STR(m.s.nodes[0].health, "unknown");
	free_cluster(&m);

	make_cluster(&m); /* by etcd's auth: it is not down */
	m.d.hosts[0] = (struct host){ .node = m.d.hosts[0].node,
				      .refused_by_auth = true,
				      .why_no_answer = "permission denied" };
	status_find_alarms(&m.s);
	check_alarm(&m, "cp-1 ...certificate: permission denied");
	CHECK_STR(m.s.nodes[0].health, "refused");
	free_cluster(&m);
}

static void test_no_leader(void)
{
	struct made m;

	make_cluster(&m);
	m.d.hosts[1].status.leader = 0;
	strcpy(m.d.hosts[1].status.errors, "etcdserver: no leader");
	status_find_alarms(&m.s);
	check_alarm(&m, "cp-2 ...no quorum");
	CHECK_STR(m.s.nodes[1].health, "no-leader");
	free_cluster(&m);
}

/* Every member tells of the alarms of all. */
static void test_alarms(void)
{
	struct made m;

	make_cluster(&m);
	for (size_t i = 0; i < 3; i++)
		strcpy(m.d.hosts[i].status.errors,
		       "memberID:102 alarm:NOSPACE ; memberID:102 alarm:CORRUPT ; "
		       "memberID:10501334649042878790 alarm:NOSPACE ");
	status_find_alarms(&m.s);
	CHECK_INT(m.s.alarm_count, 3);
	CHECK_STR(m.s.alarms[0], "cp-3: alarm NOSPACE");
	CHECK_STR(m.s.alarms[1], "cp-3: alarm CORRUPT");
	CHECK_STR(m.s.alarms[2], "member 91bc3c398fb3c146: alarm NOSPACE");
	CHECK_STR(m.s.nodes[0].health, "ok");
	CHECK_STR(m.s.nodes[2].health, "NOSPACE,CORRUPT");
	free_cluster(&m);
}

static void test_other_errors(void)
{
	static const char *const odd[] = { "something else", "memberID:x alarm:NOSPACE",
					   "memberID:99999999999999999999999 alarm:CORRUPT",
					   "memberID:100 alarm:" };

	for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++) {
		struct made m;
		make_cluster(&m);
		strcpy(m.d.hosts[2].status.errors, odd[i]);
		status_find_alarms(&m.s);
		CHECK_INT(m.s.alarm_count, 1);
		CHECK_HAS(m.s.alarms[0], "cp-3 reports: ");
		CHECK_HAS(m.s.alarms[0], odd[i]);
		CHECK_STR(m.s.nodes[2].health, "error");
		free_cluster(&m);
	}
}

static void test_certificates(void)
{
	static const struct {
		int64_t left;
		int64_t days;
		const char *alarm;
	} cases[] = {
		{ 7ll * DAY, 7, NULL },
		{ 7ll * DAY - 1, 6, "cp-2: ...certificate... 7 days" },
		{ HOUR, 0, "cp-2: ...certificate... 1 day" },
		{ 0, -1, "cp-2: ...expired" },
		{ -DAY, -1, "cp-2: ...expired" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m;
		make_cluster(&m);
		m.s.nodes[1].checked.certificate_end = (uint64_t)(NOW + cases[i].left);
		status_find_alarms(&m.s);
		check_alarm(&m, cases[i].alarm);
		CHECK_INT(m.s.nodes[1].certificate_days, cases[i].days);
		free_cluster(&m);
	}
}

static void test_cluster(void)
{
	struct made m;

	make_cluster(&m);
	m.d.hosts[2].cluster_id = 8;
	m.d.missing[0].name = "cp-4";
	m.d.missing_count = 1;
	m.d.node_with_other_ca = "cp-3";
	m.d.unlisted_member = "cp-3: its member cp-3 is not in the list of members of cp-1";
	m.d.hosts[1].status.member_id = m.d.hosts[0].status.member_id;
	status_find_alarms(&m.s);
	CHECK_INT(m.s.alarm_count, 5);
	CHECK_HAS(m.s.alarms[0], "cp-1 and cp-3...different");
	CHECK_HAS(m.s.alarms[1], "cp-1 and cp-2...same member");
	CHECK_HAS(m.s.alarms[2], "cp-4...etcdctl member remove");
	CHECK_STR(m.s.alarms[3], m.d.unlisted_member);
	CHECK_HAS(m.s.alarms[4], "cp-3: ...CA differs");
	free_cluster(&m);
}

static void test_backup_age(void)
{
	static const struct {
		uint64_t age, max_age;
		const char *alarm;
	} cases[] = {
		{ 6 * HOUR, 6 * HOUR, NULL },
		{ 6 * HOUR + 1, 6 * HOUR, "snapshot... 6h old... 6h" },
		{ 40 * DAY, 0, NULL },
		{ (uint64_t)-200, HOUR, NULL }, /* a little of the future */
		{ (uint64_t)-HOUR, HOUR, "snapshot...future" },
		{ (uint64_t)-HOUR, 0, "snapshot...future" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m;
		make_cluster(&m);
		add_entry(&m, "s", "prod", "aa", CATALOG_OK, cases[i].age);
		evaluate_backup(&m, cases[i].max_age);
		check_alarm(&m, cases[i].alarm);
		free_cluster(&m);
	}
}

/* A rollback leaves snapshots with higher revisions, too, but those have another cluster id. */
static void test_store_is_ahead(void)
{
	for (uint64_t id = 7; id <= 8; id++) {
		struct made m;
		make_cluster(&m);
		add_entry(&m, "after", "prod", "aa", CATALOG_OK, HOUR);
		add_entry(&m, "before", "prod", "aa", CATALOG_OK, 2 * HOUR);
		m.d.cluster.id = m.entries[0].metadata.cluster.id = 7;
		m.entries[1].metadata.cluster.id = id;
		m.entries[1].metadata.revision = 5000;
		evaluate_backup(&m, 0);
		check_alarm(&m, id == 7 ? "snapshot before is at 5000...set back" : NULL);
		free_cluster(&m);
	}
}

static void test_wal_lag(void)
{
	for (uint64_t lag = 6 * 60; lag < HOUR; lag += 30 * 60) {
		struct made m;
		make_cluster(&m);
		add_entry(&m, "s", "prod", "aa", CATALOG_OK, HOUR);
		m.catalog.entries[0].wal_since = NOW - HOUR;
		m.catalog.entries[0].wal_until = NOW - lag;
		evaluate_backup(&m, 0);
		check_alarm(&m, lag == 6 * 60 ? NULL : "WAL... 36m old");
		free_cluster(&m);
	}
}

static void test_wal_state(void)
{
	static const struct {
		struct wal_state state;
		uint64_t lag; /* 0: the store has no WAL */
		const char *alarm;
	} cases[] = {
		{ { .exists = false }, 0, NULL },
		{ { .exists = true, .is_expected = true },
		  0,
		  "should have etcd's WAL...--disable" },
		{ { .exists = true }, 0, NULL },
		{ { .exists = true }, HOUR, NULL },
		{ { .exists = true, .is_expected = true, .recipients = "a" }, 60, NULL },
		{ { .exists = true, .is_expected = true, .recipients = "b" },
		  60,
		  "different recip" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m;
		make_cluster(&m);
		add_entry(&m, "s", "prod", "aa", CATALOG_OK, HOUR);
		m.entries[0].metadata.recipients = "a";
		m.entries[0].wal_until = cases[i].lag ? NOW - cases[i].lag : 0;
		m.s.backup.wal_state = cases[i].state;
		evaluate_backup(&m, 0);
		check_alarm(&m, cases[i].alarm);
		free_cluster(&m);
	}
}

static void test_deployment(void)
{
	static const struct {
		unsigned replicas, available, age;
		const char *alarm;
	} cases[] = {
		{ 1, 1, DAY, NULL },
		{ 1, 0, DAY, "no running pod...-n backups prod-archive" },
		{ 1, 0, 10, NULL },
		{ 0, 0, 10, "scaled to 0" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct err err = ERR_INIT;
		struct made m;
		make_cluster(&m);
		const char *text = arena_printf(
			m.s.arena,
			"[{\"metadata\": {\"namespace\": \"backups\", \"name\": \"prod-archive\", "
			"\"creationTimestamp\": \"%s\"}, \"spec\": {\"replicas\": %u}, "
			"\"status\": {\"availableReplicas\": %u}}]",
			TIME_TEXT(NOW - cases[i].age), cases[i].replicas, cases[i].available);
		m.s.archives = json_parse(m.s.arena, text, strlen(text), 4096, &err);
		status_find_alarms(&m.s);
		check_alarm(&m, cases[i].alarm);
		free_cluster(&m);
	}
}

static void test_drill_age(void)
{
	static const struct {
		bool drilled;
		enum catalog_state state;
		uint64_t age, max_age;
		const char *alarm;
	} cases[] = {
		{ true, CATALOG_OK, 7 * DAY, 7 * DAY, NULL },
		{ true, CATALOG_OK, 8 * DAY + 1, 7 * DAY, "drill, of s,... 8d old... 7d" },
		{ true, CATALOG_OK, 80 * DAY, 0, NULL }, /* nobody asked */
		{ true, CATALOG_OK, (uint64_t)-HOUR, DAY, "drill, of s,...future" },
		{ false, CATALOG_OK, 0, DAY, "no snapshot...drilled" },
		{ false, CATALOG_OK, 0, 0, NULL },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m;
		make_cluster(&m);
		add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
		add_entry(&m, "s", "prod", "aa", cases[i].state, HOUR);
		struct catalog_entry *entry = &m.catalog.entries[m.catalog.count - 1];
		entry->drilled = cases[i].drilled;
		entry->drill.at = NOW - cases[i].age;
		m.s.max_drill_age_ms = cases[i].max_age * 1000;
		evaluate_backup(&m, 0);
		check_alarm(&m, cases[i].alarm);
		free_cluster(&m);
	}
}

/* A member whose data was deleted may start over, and say that it is well. */
static void test_lost_data(void)
{
	struct made m;

	make_cluster(&m);
	add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
	m.entries[0].metadata.revision = 1065;
	evaluate_backup(&m, 0);
	check_alarm(&m, "revision 972...1065");
	free_cluster(&m);
}

/* The drill of a snapshot that is gone does not count. */
static void test_drilled_is_gone(void)
{
	struct made m;

	make_cluster(&m);
	add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
	add_entry(&m, "gone", "prod", "aa", CATALOG_MISSING, HOUR);
	add_entry(&m, "foreign", "prod", "bb", CATALOG_OK, HOUR);
	for (size_t i = 1; i < 3; i++) {
		m.catalog.entries[i].drilled = true;
		m.catalog.entries[i].drill.at = NOW - 1;
	}
	m.s.max_drill_age_ms = DAY * 1000;
	evaluate_backup(&m, 0);
	check_alarm(&m, "no snapshot...drilled");
	free_cluster(&m);
}

static void test_which_backup(void)
{
	struct made m;

	make_cluster(&m); /* another CA, though the name is the same; then no CA: the name counts */
	add_entry(&m, "other-ca", "prod", "bb", CATALOG_OK, 1);
	add_entry(&m, "other-name", "test", NULL, CATALOG_OK, 2);
	add_entry(&m, "own", "renamed", "aa", CATALOG_OK, 3);
	add_entry(&m, "older", "prod", NULL, CATALOG_OK, 4);
	add_entry(&m, "older-bad", "prod", "aa", CATALOG_MISSING, 5);
	evaluate_backup(&m, HOUR);
	check_alarm(&m, NULL);
	CHECK_STR(m.s.backup.newest->name, "own");
	free_cluster(&m);

	make_cluster(&m);
	add_entry(&m, "bad", "prod", "aa", CATALOG_SIZE, 1);
	add_entry(&m, "good", "prod", NULL, CATALOG_OK, 7200);
	evaluate_backup(&m, HOUR);
	CHECK_INT(m.s.alarm_count, 2);
	CHECK_HAS(m.s.alarms[0], "120m old... 60m");
	CHECK_HAS(m.s.alarms[1], "damaged: bad: its object is not there");
	CHECK_STR(m.s.backup.newest->name, "good");
	free_cluster(&m);
}

/* A cluster that was recreated over the old CA, and one whose CA was renewed. */
static void test_uid(void)
{
	struct made m;

	make_cluster(&m);
	m.uid = "uid-a";
	add_entry(&m, "other", "prod", "aa", CATALOG_OK, 1);
	add_entry(&m, "own", "prod", "bb", CATALOG_OK, 2);
	add_entry(&m, "no-uid", "prod", "aa", CATALOG_OK, 3);
	m.entries[0].metadata.cluster_uid = "uid-b";
	m.entries[1].metadata.cluster_uid = "uid-a";
	m.entries[0].report_error = m.entries[1].report_error = "403";
	evaluate_backup(&m, HOUR);
	check_alarm(&m, NULL);
	CHECK_STR(m.s.backup.newest->name, "own");
	CHECK_STR(m.s.backup.report_unreadable->name, "own");
	free_cluster(&m);
}

/* A snapshot of a member that was not well is no reason to be content. */
static void test_degraded(void)
{
	static const char message[] = "degraded: newest: ...learner";
	struct made m;

	make_cluster(&m);
	add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
	m.entries[0].metadata.degraded = "the member is a learner";
	evaluate_backup(&m, HOUR);
	check_alarm(&m, message);
	CHECK_STR(m.s.backup.newest->name, "newest");
	free_cluster(&m);

	make_cluster(&m);
	add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
	add_entry(&m, "good", "prod", "aa", CATALOG_OK, 2 * HOUR);
	m.entries[0].metadata.degraded = "the member is a learner";
	evaluate_backup(&m, HOUR);
	CHECK_INT(m.s.alarm_count, 2);
	CHECK_HAS(m.s.alarms[0], "120m old... 60m");
	CHECK_HAS(m.s.alarms[1], message);
	CHECK_STR(m.s.backup.newest->name, "good");
	free_cluster(&m);

	make_cluster(&m); /* of one save with the good one; and an older one */
	add_entry(&m, "b", "prod", "aa", CATALOG_OK, 5);
	add_entry(&m, "a", "prod", "aa", CATALOG_OK, 5);
	add_entry(&m, "older", "prod", "aa", CATALOG_OK, 6);
	m.entries[0].metadata.degraded = m.entries[2].metadata.degraded = "the member is a learner";
	evaluate_backup(&m, HOUR);
	check_alarm(&m, NULL);
	CHECK_STR(m.s.backup.newest->name, "a");
	free_cluster(&m);

	make_cluster(&m);
	add_entry(&m, "bad", "prod", "aa", CATALOG_MISSING, 4);
	add_entry(&m, "newest", "prod", "aa", CATALOG_OK, 5);
	add_entry(&m, "old-bad", "prod", "aa", CATALOG_MISSING, 6);
	m.entries[1].metadata.degraded = "the member is a learner";
	evaluate_backup(&m, HOUR);
	CHECK_INT(m.s.alarm_count, 2);
	CHECK_HAS(m.s.alarms[0], message);
	CHECK_HAS(m.s.alarms[1], "damaged: bad: ");
	free_cluster(&m);
}

static void test_no_backup(void)
{
	struct made m;

	make_cluster(&m);
	add_entry(&m, "other", "test", "bb", CATALOG_OK, 1);
	add_entry(&m, "unread", NULL, NULL, CATALOG_UNREAD, 1);
	evaluate_backup(&m, 0);
	check_alarm(&m, "/srv/backups ...no snapshot");
	CHECK_INT(m.s.backup.unreadable, 1);
	free_cluster(&m);

	make_cluster(&m);
	add_entry(&m, "bad", "prod", "aa", CATALOG_MISSING, 1);
	evaluate_backup(&m, 0);
	check_alarm(&m, "intact: bad: its object is not there");
	free_cluster(&m);

	make_cluster(&m);
	m.s.backup = (struct backup_status){ .url = "/srv", .error = "no such directory" };
	status_find_alarms(&m.s);
	check_alarm(&m, "store...no such directory");
	free_cluster(&m);
}

static void test_many_alarms(void)
{
	struct made m;

	make_cluster(&m);
	m.d.cluster.count = CLUSTER_MEMBERS_MAX;
	for (size_t i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
		struct host *f = &m.d.hosts[i];
		m.d.hosts[i].node.name = "a";
		f->answers = true;
		f->role = "follower";
		f->status.leader = 1;
		for (size_t k = 0, len = 0; k < 9; k++)
			len += (size_t)snprintf(f->status.errors + len, 20, "e%zu%zu; ", i, k);
	}
	status_find_alarms(&m.s);
	CHECK(m.s.alarm_count > STATUS_ALARMS_MAX);
	free_cluster(&m);
}

/* What status_print wrote; valid until the next call. */
static const char *print_status(const struct status *s, const struct print_settings *print)
{
	struct err err = ERR_INIT;

	take_begin(stdout);
	CHECK_INT(status_print(s, print, &err), 0);
	return take_end(stdout);
}

/* Three members on 3.7: nothing is said of the upgrade. */
static void make_new_cluster(struct made *m)
{
	make_cluster(m);
	for (size_t i = 0; i < 3; i++)
		m->d.cluster.members[i].version = "3.7.4";
}

static void check_advice(struct made *m, const char *message)
{
	status_find_alarms(&m->s);
	check_alarm(m, NULL);
	CHECK_INT(m->s.advice_count, message ? 1 : 0);
	if (message && m->s.advice_count)
		CHECK_HAS(m->s.advice[0], message);
	free_cluster(m);
}

static void test_advice(void)
{
	static const uint64_t MIB = 1 << 20;
	struct made m;

	make_new_cluster(&m);
	for (size_t i = 0; i < 3; i++)
		m.s.nodes[i].metrics =
			(struct etcd_metrics){ 10, 25, NOW - DAY, i ? NOW - 300 : 0, 0 };
	check_advice(&m, NULL);

	make_new_cluster(&m);
	m.s.nodes[1].metrics.fsync_ms = 11;
	check_advice(&m, "disk... cp-2:... 11 ms");

	make_new_cluster(&m); /* in an outage it would distract */
	m.s.nodes[1].metrics.fsync_ms = 11;
	m.d.hosts[2].answers = false;
	status_find_alarms(&m.s);
	CHECK_INT(m.s.advice_count, 0);
	free_cluster(&m);

	make_new_cluster(&m); /* the others were started a moment ago */
	m.s.nodes[0].metrics = (struct etcd_metrics){ .started_at = NOW - 5 * HOUR };
	check_advice(&m, "not been compacted for 5h");

	make_new_cluster(&m);
	m.d.hosts[1].status.db_size = 1700 * MIB;
	m.d.hosts[1].status.db_in_use = 1600 * MIB;
	check_advice(&m, "cp-2: ...1.7Gi...rejects...2.0Gi");

	make_new_cluster(&m);
	m.d.hosts[1].status.db_size = 1700 * MIB;
	m.d.hosts[1].status.db_in_use = 700 * MIB;
	check_advice(&m, "cp-2: 1000Mi of 1.7Gi...unused");
}

/* 30 days ago it had half a GiB less, and a damaged snapshot says nothing. */
static void test_span(void)
{
	static const struct {
		uint64_t first[2], purged[2]; /* of two members' WALs */
		uint64_t applied[2];          /* of the snapshots "new" and "old" */
		uint64_t timeline;            /* of the nodes; the snapshots have 7 */
		const char *base, *why;
		bool advice;
	} cases[] = {
		{ { 1, 1 }, { 0, 0 }, { 900, 100 }, 7, "old", NULL, false },
		{ { 101, 101 }, { 101, 101 }, { 900, 100 }, 7, "old", NULL, false },
		{ { 102, 102 }, { 102, 102 }, { 900, 100 }, 7, "new", NULL, false },
		{ { 950, 950 }, { 950, 950 }, { 900, 100 }, 7, NULL, "no longer reaches", true },
		/* one member joined later; both did; one was down while the other purged */
		{ { 1, 950 }, { 0, 0 }, { 900, 100 }, 7, "old", NULL, false },
		{ { 940, 950 }, { 0, 0 }, { 900, 100 }, 7, NULL, "no longer reaches", true },
		{ { 1, 950 }, { 0, 950 }, { 900, 100 }, 7, NULL, "no longer reaches", true },
		/* a restore by hand between the two; one that gave a new id */
		{ { 1, 1 }, { 0, 0 }, { 20, 100 }, 7, "new", NULL, false },
		{ { 1, 1 }, { 0, 0 }, { 900, 100 }, 8, NULL, "another timeline", true },
		/* metadata of an earlier version */
		{ { 1, 1 }, { 0, 0 }, { 0, 0 }, 7, "old", NULL, false },
		{ { 950, 950 }, { 950, 950 }, { 0, 0 }, 7, NULL, "does not say", false },
		{ { 0, 0 }, { 0, 0 }, { 900, 100 }, 7, NULL, "no member's WAL", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made m;
		make_cluster(&m);
		m.d.cluster.id = cases[i].timeline;
		add_entry(&m, "new", "prod", "aa", CATALOG_OK, HOUR);
		add_entry(&m, "old", "prod", "aa", CATALOG_OK, DAY);
		for (size_t k = 0; k < 2; k++) {
			m.s.nodes[k].wal_first = cases[i].first[k];
			m.s.nodes[k].wal_purged = cases[i].purged[k];
			m.entries[k].metadata.raft_applied = cases[i].applied[k];
			m.entries[k].metadata.cluster.id = 7;
		}
		evaluate_backup(&m, 0);
		CHECK_STR(m.s.backup.base ? m.s.backup.base->name : NULL, cases[i].base);
		if (cases[i].why)
			CHECK_HAS(m.s.backup.no_base, cases[i].why);
		CHECK_INT(m.s.advice_count && strstr(m.s.advice[0], "archive --to /srv/backups"),
			  cases[i].advice);
		free_cluster(&m);
	}
}

static void test_growth(void)
{
	struct made m;

	make_new_cluster(&m);
	add_entry(&m, "prod-3", "prod", "aa", CATALOG_OK, 0);
	add_entry(&m, "prod-2", "prod", "aa", CATALOG_OK, 10 * DAY);
	add_entry(&m, "prod-1", "prod", "aa", CATALOG_MISSING, 20 * DAY);
	add_entry(&m, "prod-0", "prod", "aa", CATALOG_OK, 40 * DAY);
	for (size_t i = 0; i < m.catalog.count; i++)
		m.entries[i].metadata.cluster.count = 1;
	m.entries[0].metadata.db_size = 1ull << 30;
	m.entries[1].metadata.db_size = 1ull << 29;
	evaluate_backup(&m, 0);
	CHECK_INT(m.s.advice_count, 1);
	CHECK_HAS(m.s.advice[0], "51Mi/d... 20 days");
	free_cluster(&m);
}

static void test_table(void)
{
	const struct print_settings narrow = { 0 },
				    wide = { .output = OUTPUT_WIDE, .no_headers = true };
	struct made m;

	make_cluster(&m);
	m.d.cluster.members[2] = (struct member){ 0 };
	m.d.hosts[2] = (struct host){ .node = m.d.hosts[2].node,
				      .why_no_answer = "connect to 10.0.0.1: \x1b[31mrefused\n" };
	m.s.nodes[1].checked.certificate_end = NOW;
	add_entry(&m, "prod-1", "prod", "aa", CATALOG_OK, 7200);
	evaluate_backup(&m, 0);
	CHECK_HAS(print_status(&m.s, &narrow),
		  "NAME   ROLE       ETCD     REVISION   DB       USED     QUOTA    LAG      CERT  "
		  "    API     HEALTH\n"
		  "cp-1   leader     3.5.16   972        2Mi      1Mi      2.0Gi    0        364d  "
		  "    ready   ok\n"
		  "cp-2   follower   3.5.16   972        2Mi      1Mi      2.0Gi    1        "
		  "expired   ready   ok\n"
		  "cp-3   <none>     <none>   <none>     <none>   <none>   <none>   <none>   "
		  "364d      ready   down\n"
		  "\n"
		  "newest snapshot   prod-1 in /srv/backups, 120m old\n"
		  "WAL on nodes      the span is not known: no member's WAL was read\n"
		  "advice            etcd 3.5.16: ...3.5.26...\n"
		  "alarm             cp-2: ...expired\n"
		  "alarm             cp-3 ...connect to 10.0.0.1: ^[[31mrefused?\n");
	const char *text = print_status(&m.s, &wide);
	CHECK_HAS(text, "ok     10.0.0.1   0000000000000064   3        5000     "
			"<none>   <none>   2028-01-14T09:00:00Z   <none>\n");
	CHECK_HAS(text, "connect to 10.0.0.1: ^[[31mrefused?\n");
	CHECK(!strstr(text, "HEALTH"));
	free_cluster(&m);
}

static void test_started_empty(void)
{
	struct made m;

	for (int emptied = 0; emptied < 2; emptied++) {
		make_cluster(&m);
		m.uid = "new";
		if (emptied) { /* an older version has saved the empty cluster */
			add_entry(&m, "prod-2", "prod", "aa", CATALOG_OK, 60);
			m.entries[0].metadata.cluster_uid = "new";
		}
		add_entry(&m, "prod-1", "prod", "aa", CATALOG_OK, HOUR);
		m.entries[emptied].metadata.cluster_uid = "old";
		for (size_t i = 0; i < 3; i++)
			m.d.hosts[i].emptied = emptied;
		evaluate_backup(&m, 0);
		check_alarm(&m, "lost its data...prod-1");
		CHECK_STR(m.s.nodes[0].health, "empty");
		free_cluster(&m);
	}

	make_cluster(&m); /* a new cluster that was saved on purpose */
	m.uid = "new";
	add_entry(&m, "prod-2", "prod", "aa", CATALOG_OK, 60);
	add_entry(&m, "prod-1", "prod", "aa", CATALOG_OK, HOUR);
	m.entries[0].metadata.cluster_uid = "new";
	m.entries[1].metadata.cluster_uid = "old";
	evaluate_backup(&m, 0);
	check_alarm(&m, NULL);
	free_cluster(&m);
}

static void test_apiservers(void)
{
	struct made m;

	for (size_t down = 1; down <= 3; down += 2) {
		make_cluster(&m);
		for (size_t i = 0; i < down; i++)
			err_set(&m.s.nodes[i].api_err, ERR_KUBE, "refused");
		status_find_alarms(&m.s);
		check_alarm(&m, down == 3 ? "no API server...refused" : "cp-1...refused");
		free_cluster(&m);
	}
}

/* What a restore would refuse is advice; what keeps a process from starting is an alarm. */
static void test_checks_of_a_restore(void)
{
	struct made m;

	make_cluster(&m);
	for (size_t i = 0; i < 3; i++) {
		m.s.nodes[i].checked.check_count = 2;
		err_set(&m.s.nodes[i].checked.checks[0].err, ERR_UNSAFE, "etcd.yaml.bak");
	}
	m.s.nodes[1].checked.checks[1].of_start = true;
	err_set(&m.s.nodes[1].checked.checks[1].err, ERR_UNSAFE, "--force-new-cluster");
	status_find_alarms(&m.s);
	check_alarm(&m, "cp-2: --force-new-cluster");
	CHECK_HAS(m.s.advice[0], "cp-1, cp-2, cp-3: etcd.yaml.bak");
	CHECK(!strstr(m.s.advice[1], "etcd.yaml.bak"));
	free_cluster(&m);
}

static void test_document(void)
{
	struct made m;

	make_cluster(&m);
	struct tree *top = status_document(m.s.arena, &m.s);
	CHECK_INT(tree_get(top, "backup")->kind, TREE_NULL);
	m.d.hosts[2] = (struct host){ .node = m.d.hosts[2].node, .why_no_answer = "refused" };
	add_entry(&m, "prod-1", "prod", "aa", CATALOG_OK, 7200);
	evaluate_backup(&m, HOUR);
	top = status_document(m.s.arena, &m.s);
	CHECK_STR(tree_string(top, "kind"), "ClusterStatus");
	CHECK_STR(tree_string(top, "ok"), "false");
	const struct tree *members = tree_get(top, "members");
	CHECK_INT(tree_count(members), 3);
	CHECK_STR(tree_string(members->first, "role"), "leader");
	CHECK_STR(tree_string(members->first, "lag"), "0");
	CHECK_STR(tree_string(members->first, "certificateEnd"), "2028-01-14T09:00:00Z");
	CHECK_STR(tree_string(members->first->next->next, "error"), "refused");
	CHECK(!tree_get(members->first->next->next, "role"));
	CHECK_STR(tree_string(tree_get(top, "backup"), "ageSeconds"), "7200");
	CHECK_STR(tree_string(tree_get(top, "backup"), "state"), "ok");
	CHECK_INT(tree_count(tree_get(top, "alarms")), 2);
	free_cluster(&m);
}

TESTS(TEST(test_well), TEST(test_down), TEST(test_no_leader), TEST(test_alarms),
      TEST(test_other_errors), TEST(test_certificates), TEST(test_cluster), TEST(test_backup_age),
      TEST(test_store_is_ahead), TEST(test_drill_age), TEST(test_lost_data),
      TEST(test_drilled_is_gone), TEST(test_which_backup), TEST(test_uid), TEST(test_degraded),
      TEST(test_no_backup), TEST(test_many_alarms), TEST(test_advice), TEST(test_growth),
      TEST(test_span), TEST(test_table), TEST(test_started_empty), TEST(test_apiservers),
      TEST(test_checks_of_a_restore), TEST(test_document), TEST(test_wal_lag), TEST(test_wal_state),
      TEST(test_deployment))
