/* Long texts are truncated at the end, because the start names the node and the step. */
#include "base/err.h"

#include "base/format.h"

#include <errno.h>
#include <string.h>

int err_set(struct err *err, enum err_code code, const char *fmt, ...)
{
	char text[sizeof(err->text)];

	FORMAT_ARGUMENTS(text, fmt);
	err->code = code;
	err->cause = CAUSE_NONE;
	err->lasts = false;
	err->hint[0] = '\0';
	memcpy(err->text, text, sizeof(text));
	return -1;
}

int err_errno(struct err *err, enum err_code code, const char *fmt, ...)
{
	int saved = errno;
	char text[sizeof(err->text)];

	FORMAT_ARGUMENTS(text, fmt);
	return err_set(err, code, "%s: %s", text, strerror(saved));
}

void err_add_earlier(struct err *err, const struct err *before)
{
	const struct err last = *err;

	if (last.code == ERR_TIMEOUT && before->code)
		err_set(err, last.code, "%.200s; before that: %.200s", last.text, before->text);
	err->cause = last.cause;
}

int err_in(struct err *err, const char *fmt, ...)
{
	va_list ap;
	char text[2 * sizeof(err->text) + 2];

	va_start(ap, fmt);
	vsnprintf(text, sizeof(err->text), fmt, ap);
	va_end(ap);
	if (strlen(text) + strlen(": ") < sizeof(err->text) - 1)
		stpcpy(stpcpy(text + strlen(text), ": "), err->text);
	text[sizeof(err->text) - 1] = '\0';
	memcpy(err->text, text, strlen(text) + 1);
	return -1;
}

int err_add_last_line(struct err *err, const char *log)
{
	enum { TAIL_MAX = 300 };
	size_t end = strlen(log), at, len = strlen(err->text), room = sizeof(err->text) - 1 - len;

	while (end && strchr("\r\n ", log[end - 1]))
		end--;
	if (end >= 3 && strncmp(log + end - 3, "\n >", 3) == 0) {
		const char *value = NULL;
		for (const char *next = log; (next = strstr(next, "=<\n\t")); next++)
			value = next + strlen("=<\n\t");
		log = value ? value : log;
		end = value ? strcspn(value, "\n") : end;
	}
	for (at = end; at && log[at - 1] != '\n' && end - at < TAIL_MAX; at--)
		;
	if (end > at)
		snprintf(err->text + len, room + 1, ": %.*s", (int)(end - at), log + at);
	return -1;
}

int err_hint(struct err *err, const char *fmt, ...)
{
	char text[sizeof(err->hint)];

	FORMAT_ARGUMENTS(text, fmt);
	memcpy(err->hint, text, sizeof(text));
	return -1;
}

int err_status(enum err_code code)
{
	static const int status[] = {
#define X(name, status, about) [ERR_##name] = (status),
		ERR_LIST(X)
#undef X
	};
	return status[code];
}

const char *err_about(enum err_code code)
{
	static const char *const about[] = {
#define X(name, status, about) [ERR_##name] = (about),
		ERR_LIST(X)
#undef X
	};
	return about[code];
}
