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
		(struct recovery_target){ kind, kind == TARGET_TIME ? value * 1000 : value }, NULL,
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

/*
 * Makes a WAL of words.  "a1002" renews the Lease a with that time, "m1002" puts a ConfigMap whose
 * managedFields have that time, and "x" deletes a key.  "|" is left out, and its index is returned.
 */
static uint64_t add_words(struct made_wal *wal, const char *words)
{
	uint64_t bar = 0;

	for (char *end; *words; words = end + (*end == ' ')) {
		const uint64_t time = strtoull(words + 1, &end, 10);
		const struct bolt_slice managed = bytes(1, bytes(17, bytes(4, number(1, time))));
		if (*words == '|')
			bar = wal->last;
		else if (*words == 'x')
			made_entry(wal, 1, del("k1"));
		else if (*words == 'm')
			made_entry(wal, 1, put("/registry/configmaps/a/m", envelope(managed)));
		else
			made_entry(wal, 1, renewal(arena_printf(made(), LEASE "%c", *words), time));
	}
	made_commit(wal, wal->last);
	return bar;
}

static void test_where_a_time_lands(void)
{
	static const struct {
		const char *name;
		uint64_t target;
		const char *words;
	} cases[] = {
		{ "the next renewal proves one", 1007, "a1002 a1004 | x a1006 a1008" },
		{ "another Lease proves nothing", 1007, "a1002 b1003 a1004 | b1005 a1006 b1008" },
		{ "nothing is proved", 1003, "| a1002 a1004" },
		{ "a webhook holds a1005 up until after x", 1006, "a1002 | x a1005 a1010" },
		{ "a write that renews nothing", 1005, "a1002 | a1004 x a1004 a1006" },
		{ "managedFields show that the Leases are behind", 1008,
		  "a1002 | a1004 m1009 x a1006 a1008 a1010" },
		{ "old managedFields", 1007, "m5 a1002 m5 a1004 | a1006 m5 a1008" },
		{ "a Lease from the future", 1009, "a1002 f4600 a1004 a1006 | a1008 a1010" },
		{ "it comes first, and again", 1009,
		  "f4600 a1002 f4602 a1004 f4604 f4606 a1006 | a1008 f4608 a1010" },
		{ "an object from the future", 1009,
		  "a1002 m4600 m4600 m4600 a1004 a1006 | a1008 a1010" },
		{ "a Lease that is behind proves nothing", 1031,
		  "a1014 a1028 | a1030 x p1010 x p1012 a1032" },
		{ "times from before the base", 1003, "| a400 a402 a404 a1010 a1012" },
		{ "after a pause", 2005, "a1002 a2000 a2002 | a2004 a2006" },
		{ "the future does not join a pause", 2009,
		  "a1002 a2000 a2002 f9000 a2004 a2006 | a2008 a2010" },
		{ "within a pause", 1500, "a1002 | a1004 x a2000 a2002 a2004" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct made_wal wal = begin();
		const uint64_t index = add_words(&wal, cases[i].words);
		const struct recovery_point found = find(&wal, TARGET_TIME, cases[i].target);
		CHECK_STR(found.index == index && !found.falls_short ? "" : cases[i].name, "");
	}
}

static void test_a_time_out_of_reach(void)
{
	struct made_wal wal = begin();

	add_words(&wal, "a1002 a1004 f4600");
	CHECK(!find(&wal, TARGET_TIME, BASE_TIME - 1).index && err.code == ERR_USAGE);
	CHECK(find(&wal, TARGET_TIME, 2000).falls_short);
}

static void test_clocks_that_differ_are_told(void)
{
	struct made_wal wal = begin();

	add_words(&wal, "a1002 a1014 a1028 p1008 a1030");
	CHECK_INT(find(&wal, TARGET_TIME, 1029).skew_ms, 20000);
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
		      { "15:00", -1 },
		      { "11:59:50Z", 10 },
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

TESTS(TEST(test_revision), TEST(test_where_a_time_lands), TEST(test_a_time_out_of_reach),
      TEST(test_clocks_that_differ_are_told), TEST(test_last_stops_at_a_gap),
      TEST(test_encrypted_leases), TEST(test_parse))
