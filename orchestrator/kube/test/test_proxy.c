/*
 * test_proxy: entries of NO_PROXY that a server fits, or not.  e2e/kubeconfig.bats compares the
 * rest with kubectl.
 */
#include "base/test/check.h"
#include "kube/proxy.h"

static void test_excepted(void)
{
	static const struct {
		const char *list, *server;
		bool excepted;
	} cases[] = {
		{ "", "https://10.1.2.3:6443", false },
		{ "10.1.2.3", "https://10.1.2.3:6443", true },
		{ "10.1.2.3:6443", "https://10.1.2.3:6443", true },
		{ "10.1.2.3:443", "https://10.1.2.3:6443", false },
		{ "10.1.2.3:443", "https://10.1.2.3", true },
		{ "10.1.2.3:80", "http://10.1.2.3/path", true },
		{ "a,10.0.0.0/8", "https://10.1.2.3:6443", true },
		{ "10.1.2.0/31", "https://10.1.2.3:6443", false },
		{ "10.1.2.2/31", "https://10.1.2.3:6443", true },
		{ "0.0.0.0/0", "https://10.1.2.3:6443", true },
		{ "10.1.2.3/33,10.1.2.3/,10.1.2.3/x", "https://10.1.2.3:6443", false },
		{ "0.0.0.0/0", "https://api.corp", false },
		{ "fd00::/8", "https://[fd00::1]:6443", true },
		{ "fd00::0001", "https://[fd00::1]:6443", true },
		{ "[fd00::1]:6443", "https://[fd00::1]:6443", true },
		{ "[fd00::1]", "https://[fd00::1]:6443", true },
		{ "fd00::2,[", "https://[fd00::1]:6443", false },
		{ ".corp:6443", "https://api.corp:6443", true },
		{ ":6443", "https://api.corp:6443", false },
		{ ".", "https://api.corp:6443", false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const bool excepted = proxy_is_excepted(cases[i].list, cases[i].server);
		CHECK_INT(excepted, cases[i].excepted);
		if (excepted != cases[i].excepted)
			fprintf(stderr, "  for %s and %s\n", cases[i].list, cases[i].server);
	}
}

TESTS(TEST(test_excepted))
