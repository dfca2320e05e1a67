/*
 * test_recovery_target: which entry a time, a revision or "last" stands for.
 */
#include "pitr/recovery_target.h"
#include "wal/lease_clock.h"
#include "wal/test/make_wal.h"

#include <time.h>

#define LEASE "/registry/leases/kube-system/kube-scheduler"
enum { BASE_TIME = 1000 };

static struct err err;

/* The base is at entry 1, revision 10.  Each later entry makes one revision. */
static struct made_wal begin(void)
{
	struct made_wal wal = made_new(1, CLUSTER);

	made_committed(&wal, 1, 1, 1);
	return wal;
}

/* For each time a renewal, then a ConfigMap that is named after it. */
static void add_seconds(struct made_wal *wal, int from, int to, int ahead)
{
	for (int time = from; time <= to; time += 2) {
		made_entry(wal, 1, renewal(LEASE, (uint64_t)time + (uint64_t)ahead));
		made_entry(wal, 1,
			   put(arena_printf(made(), "/registry/configmaps/a/%d", time), text("")));
	}
	made_commit(wal, wal->last);
}

/* The index is 0 after an error. */
static struct recovery_point find(const struct made_wal *made_wal, int kind, uint64_t value)
{
	scoped(wal_joined) struct wal_joined *wal = wal_joined_new(1);
	scoped(made_base) struct made_base base;
	struct recovery_point found = { 0 };

	err = ERR_INIT;
	base_make(&base, 1, 1, "k1");
	wal_joined_add_member(wal, made_open(made_wal), 0, 0);
	CHECK_INT(wal_joined_follow(wal, &base.db, &base.info, CLUSTER, &err), 0);
	recovery_point_find(
		wal, &base.db, &base.info, BASE_TIME * 1000,
		(struct recovery_target){ kind, kind == TARGET_TIME ? value * 1000 : value },
		made(), &found, &err);
	return found;
}

static void test_revision(void)
{
	struct made_wal wal = begin();

	made_entry(&wal, 1, del("nothing"));
	add_seconds(&wal, 1002, 1030, 0);
	struct recovery_point found = find(&wal, TARGET_REVISION, 24);
	CHECK(found.index == 16 && found.revision == 24 && !found.falls_short && !found.at_end);
	CHECK(found.kept_count == RECOVERY_CHANGES && found.lost_count == RECOVERY_CHANGES);
	CHECK_STR(found.kept[RECOVERY_CHANGES - 1].name, "1014");
	CHECK_STR(found.lost[0].name, "1016");
	CHECK_INT(find(&wal, TARGET_REVISION, 10).index, 1);
	CHECK(!find(&wal, TARGET_REVISION, 9).index && err.code == ERR_USAGE);
	found = find(&wal, TARGET_REVISION, 41);
	CHECK(found.revision == 40 && found.falls_short);
}

/* The ConfigMap 1008 may have been written at any time before the renewal of 1010 was committed. */
static void test_a_time_never_lands_later(void)
{
	struct made_wal wal = begin();

	add_seconds(&wal, 1002, 1020, 0);
	for (uint64_t time = 1009; time <= 1010; time++) {
		const struct recovery_point found = find(&wal, TARGET_TIME, time);
		CHECK_STR(found.lost[0].name, "1008");
		CHECK(found.time_ms == 1008000 && found.next_ms == 1010000 && !found.falls_short);
	}
	CHECK_INT(find(&wal, TARGET_TIME, BASE_TIME).index, 1);
	CHECK(!find(&wal, TARGET_TIME, BASE_TIME - 1).index && err.code == ERR_USAGE);
	CHECK(find(&wal, TARGET_TIME, 2000).falls_short);
}

static void test_a_wrong_clock_is_told_and_lands_earlier(void)
{
	for (int ahead = -600; ahead <= 600; ahead += 1200) {
		struct made_wal wal = begin();
		for (int time = 1002; time < 1030; time += 4) {
			add_seconds(&wal, time, time, 0);
			add_seconds(&wal, time + 2, time + 2, ahead);
		}
		const struct recovery_point found = find(&wal, TARGET_TIME, 1015);
		CHECK_STR(found.lost[0].name, ahead < 0 ? "1014" : "1002");
		CHECK(found.skew_ms > 590000);
	}
}

static void test_only_a_late_clock_is_heard_at_first(void)
{
	struct made_wal wal = begin();

	add_seconds(&wal, 1002, 1008, -600);
	add_seconds(&wal, 1010, 1012, 0);
	CHECK_INT(find(&wal, TARGET_TIME, 1003).index, 1);
}

static void test_last_stops_at_a_gap(void)
{
	struct made_wal wal = begin();

	add_seconds(&wal, 1002, 1004, 0);
	struct recovery_point found = find(&wal, TARGET_LAST, 0);
	CHECK(found.index == 5 && found.at_end && !found.falls_short);
	made_committed(&wal, 1, 7, 8);
	found = find(&wal, TARGET_LAST, 0);
	CHECK(found.index == 5 && found.falls_short && found.end.kind == WAL_BROKEN);
}

static void test_encrypted_leases(void)
{
	struct made_wal wal = begin();
	const struct bolt_slice request = put(LEASE, text("k8s:enc:aescbc:v1:key:..."));
	struct lease_clock clock = { .prefix = "/registry" };

	made_entry(&wal, 1, request);
	made_entry(&wal, 1, renewal("/registry/leases/kube-node-lease/worker", 1002));
	made_commit(&wal, 3);
	CHECK(!find(&wal, TARGET_TIME, 1010).index && err.code == ERR_USAGE);
	CHECK_INT(find(&wal, TARGET_REVISION, 11).index, 2);
	CHECK(lease_clock_read(
		&clock,
		&(struct wal_entry){ .data = request.data, .len = request.len, .seen_ms = 7 }));
	CHECK_INT(clock.now_ms, 7);
}

static void test_parse(void)
{
	enum { NOW = 1787313600, HOUR = 3600 }; /* 2026-08-21T12:00:00Z */
	static const struct {
		const char *text;
		int ago; /* -1: refused */
	} times[] = { { "10m", 600 },
		      { "1h30m", 5400 },
		      { "2026-08-21T11:59:50Z", 10 },
		      { "2026-08-21T13:00:00.75+02:00", HOUR },
		      { "2026-08-21T06:30:00-04:30", HOUR },
		      { "13:59:50", 10 },
		      { "15:00", 23 * HOUR },
		      { "2026-08-21T12:00:01Z", -1 },
		      { "2026-08-21T11:00:00", -1 },
		      { "25:00", -1 },
		      { "-5", -1 },
		      { "", -1 } };
	struct recovery_target got;

	setenv("TZ", "XXX-2", 1);
	tzset();
	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		const int failed = recovery_target_parse(times[i].text, NOW * 1000ull, &got, &err);
		CHECK_INT(failed ? -1 : NOW - (int64_t)got.value / 1000, times[i].ago);
		CHECK(failed || got.kind == TARGET_TIME);
	}
	CHECK(!recovery_target_parse("600", 1, &got, &err) && got.kind == TARGET_REVISION &&
	      got.value == 600);
	CHECK(!recovery_target_parse("last", 1, &got, &err) && got.kind == TARGET_LAST);
}

TESTS(TEST(test_revision), TEST(test_a_time_never_lands_later),
      TEST(test_a_wrong_clock_is_told_and_lands_earlier),
      TEST(test_only_a_late_clock_is_heard_at_first), TEST(test_last_stops_at_a_gap),
      TEST(test_encrypted_leases), TEST(test_parse))
