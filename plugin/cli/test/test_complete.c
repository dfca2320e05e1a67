/*
 * test_complete: what is offered on command lines that are half typed.
 */
#include "plugin/cli/complete.h"

#include "base/mem.h"
#include "base/test/check.h"
#include "play/journal.h"
#include "plugin/cli/test/captured.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { WORDS_MAX = 16 };

/* Splits the line at spaces; what is typed last may be empty. */
static const char *answer(const char *line)
{
	static char text[500];
	char *words[WORDS_MAX + 1] = { text };
	int count = 1, terminal = dup(STDERR_FILENO);

	snprintf(text, sizeof(text), "%s", line);
	for (char *at = text; (at = strchr(at, ' ')) && count < WORDS_MAX; words[count++] = at)
		*at++ = '\0';
	take_begin(stdout);
	complete(count, words);
	const char *said = take_end(stdout);
	alarm(0);
	dup2(terminal, STDERR_FILENO);
	close(terminal);
	return said;
}

static void test_words(void)
{
	static const struct {
		const char *line, *offered, *not_offered, *after;
	} cases[] = {
		{ "x ", "restore\tRestore a snapshot", "--", "\n:4\n" },
		{ "x help re", "restore\t", "--", "\n:4\n" },
		{ "x restore --", "--without\t", "--largest", "\n:4\n" },
		{ "x restore -", "--quiet\t", "--largest", "\n:4\n" },
		{ "x --", "--quiet\t", "--without", "\n:4\n" },
		{ "x restore -o ", "json\n", "restore", "\n:4\n" },
		{ "x restore --output=", "json\n", "restore", "\n:4\n" },
		{ "x save --compress ", "zstd\n", "[", "\n:4\n" },
		{ "x restore --dry-run ", "server\n", "latest", "\n:4\n" },
		{ "x restore ", "", "latest", ":0\n" },
		{ "x restore f ", "", "latest", ":4\n" },
		{ "x restore f --identity ", "", "latest", ":0\n" },
		{ "x restore f --as ", "", "latest", ":4\n" },
		{ "x playbook ", "show\n", "NAME", ":4\n" },
		{ "x playbook show ", "restore\n", "show", ":4\n" },
		{ "x completion ", "fish\n", "[", ":4\n" },
		{ "x nothing ", "", "restore", ":4\n" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const char *said = answer(cases[i].line);
		CHECK_HAS(said, cases[i].offered);
		CHECK_HAS(said, cases[i].after);
		if (strstr(said, cases[i].not_offered))
			CHECK_STR(said, cases[i].line);
	}
}

static void write_file(const char *directory, const char *name, const char *text)
{
	scoped(mem) char *path = mem_printf("%s/%s", directory, name);
	FILE *file = fopen(path, "w");

	CHECK(file && fputs(text, file) >= 0 && fclose(file) == 0);
}

static void test_names(void)
{
	char directory[] = "/tmp/complete-XXXXXX";

	CHECK(mkdtemp(directory) != NULL);
	write_file(directory, "prod-1.json", "");
	write_file(directory, "prod-1.drill.json", "");
	write_file(directory, "prod-1.db", "");
	write_file(directory, "config", "contexts: [{name: east}, {name: west}]\n");
	scoped(mem) char *restore = mem_printf("x restore --from %s ", directory);
	CHECK_STR(answer(restore), "latest\tThe newest snapshot\nprod-1\n:0\n");
	scoped(mem) char *context =
		mem_printf("x restore --kubeconfig %s/config --context ", directory);
	CHECK_STR(answer(context), "east\nwest\n:4\n");

	/* a container may run as any uid, with the HOME of root */
	scoped(mem) char *closed = mem_printf("%s/closed", directory);
	CHECK_INT(mkdir(closed, 0700) || chmod(directory, 0755), 0);
	unsetenv("XDG_CONFIG_HOME");
	setenv("HOME", closed, 1);
	if (!seteuid(12345)) {
		CHECK_STR(answer(restore), "latest\tThe newest snapshot\nprod-1\n:0\n");
		CHECK_INT(seteuid(0), 0);
	}

	setenv("XDG_CONFIG_HOME", directory, 1);
	setenv("HOME", directory, 1);
	unsetenv("KUBECONFIG");
	scoped(mem) char *settings = mem_printf("%s/kubectl-etcd-backup", directory);
	scoped(mem) char *profile = mem_printf("profiles: {east: {store: %s}}", directory);
	CHECK_INT(mkdir(settings, 0700), 0);
	write_file(settings, "config.yaml", profile);
	CHECK_STR(answer("x verify --context east "), "latest\tThe newest snapshot\nprod-1\n:0\n");
	CHECK_STR(answer("x verify "), ":0\n"); /* there is no kubeconfig */

	setenv("XDG_STATE_HOME", directory, 1);
	scoped(arena) struct arena *arena = arena_new();
	struct err err = ERR_INIT;
	struct tree *header = tree_map(arena);
	tree_set_string(arena, header, "kind", "RunJournal");
	tree_set_string(arena, header, "apiVersion", "etcd-backup/v1");
	tree_set_string(arena, header, "cluster", "prod");
	tree_set_string(arena, header, "run", "20261121t104107-7f3a");
	tree_set_string(arena, header, "playbook", "restore");
	journal_free(journal_new(NULL, "prod", "20261121t104107-7f3a", header, &err));
	CHECK_STR(err.text, "");
	CHECK_STR(answer("x rollback "), "20261121t104107-7f3a\trestore of prod: unfinished\n:4\n");
	scoped(mem) char *remove = mem_printf("rm -r %s", directory);
	CHECK_INT(system(remove), 0);
}

TESTS(TEST(test_words), TEST(test_names))
