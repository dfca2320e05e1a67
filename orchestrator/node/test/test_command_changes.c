/* What is synced after a command.  e2e/power-steps.bats shows that it is enough. */
#include "base/test/check.h"
#include "node/changes.h"

static void test_what_is_synced(void)
{
	static const struct {
		const char *command[10], *synced;
	} rows[] = {
		{ { "cat", "/a/b" }, "" },
		{ { "dd", "if=/a/b" }, "" },
		{ { "find", "/a", "-mmin", "+1" }, "" },
		{ { "/a/etcdutl", "/b" }, "" },
		{ { "dd", "of=/a/b", "bs=1M" }, "/a/b /a" },
		{ { "install", "-m", "0700", "/proc/1/exe", "/a/b" }, "/a/b /a" },
		{ { "install", "-d", "-m", "0700", "/a/b/c", "/a/b/d" }, "/a/b /a/b/c /a /a/b/d" },
		{ { "mkdir", "-p", "/a" }, "/ /a" },
		{ { "rm", "-rf", "--", "/a/b", "/a/c", "/d/e" }, "/a /d" },
		{ { "ln", "-T", "/a/b", "/c/d" }, "/c/d /c" },
		{ { "mv", "-T", "/a/b", "/c/d" }, "/c/d /c /a" },
		{ { "mv", "-t", "/to", "--", "/a/b", "/a/c" }, "/to/b /to /to/c /a" },
		{ { "find", "/a/", "-exec", "mv", "-t", "/b", "{}", "+" }, "/a/ /b" },
		{ { "chown", "-R", "--reference=/a", "/b" }, "/b" },
	};

	for (size_t i = 0; i < LENGTH(rows); i++) {
		scoped(arena) struct arena *arena = arena_new();
		const char *synced = NULL;
		for (const struct tree *at = changes_of_command(arena, rows[i].command)->first; at;
		     at = at->next)
			synced = arena_join_list(arena, synced, " ", at->text);
		CHECK_STR(synced ? synced : "", rows[i].synced);
	}
}

TESTS(TEST(test_what_is_synced))
