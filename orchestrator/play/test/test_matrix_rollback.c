/* test_matrix_rollback: a rollback plays restore.yaml, but with the manifests of an earlier run. */
#include "base/test/check.h"
#include "matrix.h"

static void test_all(void)
{
	const struct matrix all[] = { { "rollback", .nodes = 1, .stride = 100 },
				      { "rollback", .nodes = 1, .undo = true, .wal_dir = true,
					.stride = 100 } };
	size_t cases = 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		CHECK_INT(matrix_play(&all[i], &cases), 0);
}

TESTS(TEST(test_all))
