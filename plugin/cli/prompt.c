#include "plugin/cli/prompt.h"

#include "plugin/cli/output.h"

#include <stdio.h>
#include <unistd.h>

static uint64_t clock_origin; /* moves on by the time that each prompt takes */

void prompt_clock_start(void)
{
	clock_origin = now_ms();
}

uint64_t prompt_clock_at(uint64_t at)
{
	return at - clock_origin;
}

bool prompt_possible(void)
{
	return isatty(STDIN_FILENO);
}

int prompt_line(const char *question, char *out, size_t size, struct err *err)
{
	const uint64_t asked_at = now_ms();

	fprintf(stderr, "%s: ", question);
	fflush(stderr);
	if (!fgets(out, (int)size, stdin)) {
		fprintf(stderr, "\n");
		return err_set(err, ERR_UNSAFE, "not confirmed");
	}
	clock_origin += now_ms() - asked_at;
	out[strcspn(out, "\r\n")] = '\0';
	return 0;
}

int prompt_typed(const char *question, const char *expected, struct err *err)
{
	char line[512];

	if (prompt_line(question, line, sizeof(line), err))
		return -1;
	if (strcmp(line, expected) != 0)
		return err_set(err, ERR_UNSAFE, "not confirmed: \"%.100s\" is not \"%.100s\"", line,
			       expected);
	return 0;
}

bool prompt_host_key(const char *host, const char *type, const char *fingerprint)
{
	print_notice("The host %s is not known.  Its %s key has the fingerprint %s.", host, type,
		     fingerprint);
	return !prompt_typed("Type yes to trust it", "yes", NO_ERR);
}
