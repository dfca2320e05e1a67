/* last_end: the part of service.h that tells why a service has ended. */
#include "base/clock.h"
#include "base/json.h"
#include "base/mem.h"
#include "service/service.h"

#include <stdio.h>
#include <stdlib.h>

enum { LINE_BYTES = 16 * 1024, FIRST_LOOK_MS = 3000, AGAIN_MS = 1000, LOOK_MS = 10 * 1000 };

static void copy_message(const char *line, char *out, size_t size)
{
	scoped(arena) struct arena *arena = arena_new();

	/* etcd logs JSON, with a stack trace */
	const struct tree *entry = json_parse(arena, line, strlen(line), LINE_BYTES, NO_ERR);
	const char *message = tree_string(entry, "msg"), *why = tree_string(entry, "error");
	snprintf(out, size, "%s%s%s", message ? message : line, why ? ": " : "", why ? why : "");
}

bool service_last_end(const struct service *s, const char *since, uint64_t deadline,
		      struct service_end *out)
{
	scoped(buf) struct buf text = BUF_INIT(LINE_BYTES);
	struct pids pids;

	/* the log first: a process that starts in between must not count as ended */
	if (s->driver->read_end(s, since, deadline, &text, NO_ERR))
		return false;
	buf_trim(&text);
	const char *line = strchr(buf_str(&text), '\n');
	if (!line || service_find(s, deadline, &pids, NO_ERR) || pids.count)
		return false;
	out->twice = strtoul(buf_str(&text), NULL, 10) > 0;
	copy_message(line + 1, out->line, sizeof(out->line));
	return true;
}

bool service_gave_up(const struct service *s, enum err_code code, uint64_t *next, struct err *err)
{
	scoped(mem) char *holder = service_path(s->run, "holder"); /* written when we began */
	struct service_end end;

	if (!*next)
		*next = deadline_in(FIRST_LOOK_MS);
	if (now_ms() < *next)
		return false;
	*next = deadline_in(AGAIN_MS);
	if (!service_last_end(s, holder, deadline_in(LOOK_MS), &end) || !end.twice)
		return false;
	err_set(err, code, "%s keeps ending: %s", s->programs[0], end.line);
	service_hint_log(s, "", err);
	return true;
}

int service_hint_log(const struct service *s, const char *more, struct err *err)
{
	scoped(mem) char *place = s->driver->log_place(s);

	return err_hint(err, "its log is on %s: %s%s", s->node->name, place, more);
}
