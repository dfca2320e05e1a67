/* test_kept_data: whose old data a rollback takes. */
#include "base/test/check.h"
#include "pitr/kept_data.h"

#define END(rev, in_term, in_db, ...)                                                           \
	{                                                                                       \
		.revision = (rev), .term = (in_term), .applied = (in_db), .stored = __VA_ARGS__ \
	}

static void test_choose(void)
{
	static const struct history_end rows[][2] = {
		/* In each row, the first wins. */
		{ END(90, 3, 95, 102), END(95, 3, 100, 101) },  /* its WAL goes further */
		{ END(95, 4, 100, 101), END(95, 3, 100, 109) }, /* the other was overruled */
		{ END(95, 3, 100, 100), END(94, 3, 99, 100) },  /* it needs no replay */
		{ END(95, 3, 100, 100), END(20, 9, 300, 300) }, /* the other started empty */
		{ END(95, 3, 100, 100), END(0, 3, 0, 100) },    /* the other has no database */
		{ END(94, 3, 99, 100), END(95, 3, 100, 0, .is_cut_short = true) },
		{ END(95, 3, 100, 0, .is_cut_short = true), END(90, 3, 95, 96) },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct history_end swapped[] = { rows[i][1], rows[i][0] };
		CHECK_INT(kept_data_choose(rows[i], 2), 0);
		CHECK_INT(kept_data_choose(swapped, 2), 1);
	}
	CHECK_INT(kept_data_choose(&rows[4][1], 1), 1);
	CHECK(kept_data_is_complete(rows[4], 2, 0));
	CHECK(!kept_data_is_complete(rows[6], 2, 0));
	const struct history_end lags[] = { END(90, 3, 95, 96), END(0, 3, 0, 100) };
	CHECK(!kept_data_is_complete(lags, 2, 0));
}

TESTS(TEST(test_choose))
