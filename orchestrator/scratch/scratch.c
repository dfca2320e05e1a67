/* What is the same for both drivers. */
#include "scratch/scratch.h"

#include "service/service.h"

#include <stdio.h>

enum { POLL_MS = 100, START_POLLS = 5, VERSION_MAX = 64 * 1024, LOG_MAX = 64 * 1024 * 1024 };

char *scratch_path(const struct scratch *s, const char *file)
{
	if (s->run)
		return service_path(s->run, file);
	return file ? mem_printf("%s/%s", s->local, file) : mem_strdup(s->local);
}

/* etcd maps the whole database, and keeps an index of all keys. */
uint64_t scratch_etcd_memory(uint64_t db_size)
{
	return db_size + (256 << 20);
}

int scratch_version(struct scratch *s, const char *file, const char *arg, uint64_t deadline,
		    char out[SCRATCH_VERSION_SIZE], struct err *err)
{
	scoped(mem) char *path = scratch_path(s, file);
	scoped(buf) struct buf text = BUF_INIT(VERSION_MAX);
	int status;

	if (node_try(s->node, argv(path, arg), deadline, &text, &status, err))
		return -1;
	const char *at = strcasestr(buf_str(&text), "version: ");
	if (status || !at)
		return err_set(err, ERR_REMOTE, "%s %s printed no version: exit %d",
			       strrchr(path, '/') + 1, arg, status);
	at += strlen("version: ");
	snprintf(out, SCRATCH_VERSION_SIZE, "%.*s", (int)strcspn(at, "\r\n "), at);
	return 0;
}

/* The line that says most, as a new string.  Stack traces follow Go's fatal error, and etcd's. */
static char *last_words(struct scratch *s, const struct scratch_program *program)
{
	scoped(buf) struct buf log = BUF_INIT(LOG_MAX);

	s->driver->read_log(s, program, &log);
	buf_trim(&log);
	const char *text = buf_str(&log), *fatal = strstr(text, "fatal error: ");
	if (fatal)
		return mem_printf("%.*s", (int)strcspn(fatal, "\n"), fatal);
	const char *newline = text_last(text, log.len, '\n');
	const char *trace = strstr(newline ? newline : text, ",\"stacktrace\"");
	return mem_printf("%.*s", (int)(trace ? (size_t)(trace - text) : log.len), text);
}

int scratch_add_log(struct scratch *s, const struct scratch_program *program, struct err *err)
{
	scoped(mem) char *words = last_words(s, program);

	return err_add_last_line(err, words);
}

enum scratch_end scratch_explain(struct scratch *s, const struct scratch_program *program,
				 struct err *err)
{
	scoped(mem) char *words = last_words(s, program);
	enum scratch_end end =
		s->driver->why_killed ? s->driver->why_killed(s, program) : SCRATCH_EXITED;

	if (strncmp(words, "fatal error: ", 13) == 0 && strstr(words, "memory"))
		end = SCRATCH_OVER_LIMIT;
	if (end == SCRATCH_OVER_LIMIT) {
		err_set(err, ERR_REMOTE,
			"out of memory: the kernel stopped %s at its limit of %llu MiB",
			program->title, (unsigned long long)(program->memory_max >> 20));
	} else if (end == SCRATCH_NO_MEMORY) {
		err_set(err, ERR_REMOTE,
			"the node is out of memory: the kernel killed %s, which has the lowest "
			"priority",
			program->title);
	} else {
		err_set(err, ERR_REMOTE, "%s has exited", program->title);
		err_add_last_line(err, words);
	}
	return end;
}

int scratch_run(struct scratch *s, const struct scratch_program *program, uint64_t deadline,
		struct err *err)
{
	if (!s->driver->run(s, program, deadline, err))
		return 0;
	if (err->code == ERR_REMOTE)
		scratch_explain(s, program, err);
	return -1;
}

int scratch_wait_port(struct scratch *s, const struct scratch_program *program, unsigned port,
		      uint64_t deadline, struct err *err)
{
	const unsigned ports[] = { port, 0 };
	unsigned found, unseen = 0;
	bool running;

	do {
		if (s->driver->is_running(s, program, deadline, &running, err) ||
		    s->driver->find_port(s, ports, deadline, &found, err))
			return -1;
		/* systemd-run returns shortly before the process exists */
		if (!running && ++unseen > START_POLLS)
			return err_set(err, ERR_REMOTE, "%s has exited", program->title);
		if (running && found)
			return 0;
		if (now_ms() >= deadline) {
			err_set(err, ERR_TIMEOUT, "timed out waiting for %s to listen on port %u",
				program->title, port);
			return scratch_add_log(s, program, err);
		}
	} while (!probe_pause(s->node, POLL_MS, err));
	return -1;
}
