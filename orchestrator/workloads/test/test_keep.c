/* test_keep: the rule for one object. */
#include "base/test/check.h"
#include "workloads/keep.h"

#define NO OBJECT_ABSENT
#define ENDS OBJECT_DELETING
#define IS OBJECT_ALIVE
#define ROW(action, doubt, class, then, ...)                                         \
	{                                                                            \
		{ KEEP_##class, then, .present = __VA_ARGS__ }, TAKE_##action, doubt \
	}

static void test_choose(void)
{
	static const struct {
		struct keep_facts facts;
		enum keep_action action;
		const char *doubt;
	} rows[] = {
		ROW(TARGET, NULL, WANTED, IS, IS),
		ROW(TARGET, NULL, WANTED, NO, IS),
		ROW(TARGET, NULL, WANTED, IS, ENDS),
		ROW(TARGET, NULL, WANTED, ENDS, NO),
		ROW(PRESENT, NULL, WANTED, ENDS, IS),
		ROW(PRESENT, NULL, RECORD, IS, NO),
		ROW(PRESENT, NULL, DERIVED, IS, IS, .is_managed = true),
		ROW(PRESENT, NULL, DERIVED, IS, IS, .is_unreadable = true),
		ROW(PRESENT, NULL, DERIVED, IS, NO, .is_managed = true, .owner_returns = true),
		ROW(TARGET, NULL, DERIVED, IS, IS),
		ROW(TARGET, NULL, HISTORY, IS, NO),
		ROW(PRESENT, NULL, HISTORY, IS, NO, .is_managed = true),
		ROW(TARGET, NULL, HISTORY, IS, NO, .is_managed = true, .owner_returns = true),
		ROW(PRESENT, NULL, NODE, NO, IS),
		ROW(PRESENT, "restart its kubelet", NODE, IS, NO),
		ROW(TARGET, NULL, NODE, IS, NO, .is_missed = true),
		ROW(PRESENT, NULL, ADDRESS, IS, NO),
		ROW(TARGET, NULL, ADDRESS, IS, NO, .is_missed = true),
		ROW(PRESENT, NULL, POD, IS, NO, .is_managed = true, .owner_returns = true),
		ROW(PRESENT, NULL, POD, NO, IS, .is_managed = true, .owner_goes = true),
		ROW(PRESENT, NULL, POD, IS, ENDS, .is_managed = true),
		ROW(TARGET, NULL, POD, NO, IS, .is_managed = true, .lacks_namespace = true),
		ROW(TARGET, "starts again", POD, IS, NO),
		ROW(TARGET, NULL, POD, IS, NO, .has_ended = true),
		ROW(PRESENT, NULL, POD, ENDS, NO),
		ROW(PRESENT, "cannot be read", POD, IS, NO, .is_unreadable = true),
		ROW(PRESENT, "runs on", POD, NO, IS),
		ROW(PRESENT, "is ending", POD, IS, ENDS),
		ROW(PRESENT, NULL, JOB, NO, IS, .has_ended = true),
		ROW(PRESENT, "may have finished", JOB, IS, NO),
		ROW(TARGET, NULL, JOB, IS, NO, .has_ended = true),
		ROW(TARGET, NULL, CLAIM, IS, NO),
		ROW(PRESENT, NULL, CLAIM, ENDS, IS),
		ROW(PRESENT, NULL, CLAIM, ENDS, ENDS),
		ROW(PRESENT, NULL, CLAIM, NO, IS, .owner_goes = true),
		ROW(TARGET, NULL, CLAIM, IS, IS, .owner_goes = true),
		ROW(PRESENT_UNDELETED, NULL, CLAIM, IS, ENDS),
		ROW(PRESENT, "made anew", CLAIM, IS, IS, .is_replaced = true),
		ROW(PRESENT_UNDELETED, NULL, VOLUME, IS, ENDS),
		ROW(PRESENT, "goes with", CLAIM, IS, IS, .is_replaced = true, .owner_goes = true),
		ROW(PRESENT, NULL, VOLUME, ENDS, NO),
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct keep_choice choice = keep_choose(&rows[i].facts);
		CHECK_INT(100 * i + choice.action, 100 * i + rows[i].action);
		if (rows[i].doubt)
			CHECK_HAS(choice.doubt, rows[i].doubt);
		else
			CHECK_STR(choice.doubt, NULL);
	}
}

TESTS(TEST(test_choose))
