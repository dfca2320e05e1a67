/*
 * test_matrix_restore: the fault matrices of playbooks/restore.yaml.
 */
#include "base/test/check.h"
#include "matrix.h"

static void test_all(void)
{
	const struct matrix_strides strides = { .three = 100, .few = 7, .undo = 100 };

	CHECK_INT(matrix_play_all("restore", &strides), 0);
}

TESTS(TEST(test_all))
