#include "base/test/check.h"
#include "kube/readdress.h"

static void test_words(void)
{
	static const struct replacement moves[] = { { "10.0.0.1", "10.0.0.2" },
						    { "10.0.0.2", "10.0.0.1" },
						    { NULL, "x" },
						    { "--name=cp", "--name=new" },
						    { "fd00::1", "fd00::9" } };
	static const char *const cases[][2] = {
		{ "https://10.0.0.1:2380,10.0.0.2", "https://10.0.0.2:2380,10.0.0.1" },
		{ "10.0.0.11 110.0.0.1 1.10.0.0.1 10.0.0.1.nip.io", NULL },
		{ "ends at 10.0.0.1.", "ends at 10.0.0.2." },
		{ "- --name=cp\n- --name=cp-2 --name=cp2",
		  "- --name=new\n- --name=cp-2 --name=cp2" },
		{ "[fd00::1]:2380 fd00::1:2 fd00::1a", "[fd00::9]:2380 fd00::1:2 fd00::1a" },
		{ "", NULL },
	};
	scoped(arena) struct arena *arena = arena_new();

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CHECK_STR(readdress(arena, cases[i][0], moves, 5), cases[i][!!cases[i][1]]);
}

TESTS(TEST(test_words))
