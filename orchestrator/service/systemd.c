/*
 * systemd: the driver for an etcd that is a unit.  For the length of a run the unit has a drop-in,
 * with a condition: it does not start while the file HELD is in the run's directory.  So neither
 * Restart= nor a reboot, a timer or an installer starts it over half-swapped data.  Without that
 * file the drop-in does nothing.  A member that joins gets its flags from a second drop-in.  The
 * unit's own files are never touched.
 *
 * Only the drop-in of hold_removed() outlives its run.
 */
#include "base/clock.h"
#include "base/mem.h"
#include "node/scripts.h"
#include "service/service.h"
#include "service/unit.h"

#include <stdlib.h>

/* In the run's directory. */
#define HELD "parked/etcd.unit"
#define GUARDED "unit-guarded"   /* the drop-in may exist */
#define WAS_DOWN "unit-was-down" /* systemd did not run it before the run */

static char *drop_in_dir(const struct service *s)
{
	return mem_printf("/etc/systemd/system/%s.d", s->member->unit);
}

/* Its name sorts last: an empty ConditionPathExists= in a later file would cancel it. */
static char *drop_in(const struct service *s, const char *suffix)
{
	return mem_printf("/etc/systemd/system/%s.d/zz-etcd-backup-%s%s.conf", s->member->unit,
			  s->run, suffix);
}

static char *removed_drop_in(const struct service *s)
{
	return mem_printf("/etc/systemd/system/%s.d/zz-etcd-backup-removed.conf", s->member->unit);
}

static int reload(const struct service *s, uint64_t deadline, struct err *err)
{
	return node_run(s->node, argv("systemctl", "daemon-reload"), deadline, NULL, err);
}

/* After prepare(), which has made the directory.  On return it is on the disk, and in force. */
static int put_drop_in(const struct service *s, const char *path, const struct buf *text,
		       unsigned mode, uint64_t deadline, struct err *err)
{
	if (node_write(s->node, text->data, text->len, path, mode, deadline, err))
		return -1;
	return reload(s, deadline, err);
}

static int make_file(const struct service *s, const char *name, uint64_t deadline, struct err *err)
{
	return node_run(s->node, argv("touch", RUN_PATH(s->run, name)), deadline, NULL, err);
}

static int check_unit(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	struct unit unit;
	bool ours;

	if (unit_read(s->node, s->member->unit, arena, deadline, &unit, err) ||
	    node_exists(s->node, RUN_PATH(s->run, GUARDED), deadline, &ours, err)) {
		err->code = err->code == ERR_CONFIG ? ERR_UNSAFE : err->code;
		return -1;
	}
	if (unit.unfit.code)
		return *err = unit.unfit, -1;
	if (!unit.needs_reload || ours)
		return unit_check_unchanged(s->node, &unit, deadline, err);
	err_set(err, ERR_UNSAFE, "the files of %s have changed, and systemd has not read them yet",
		unit.name);
	return err_hint(err, "on that host: systemctl daemon-reload");
}

static int read_settings(const struct service *s, struct arena *arena, uint64_t deadline,
			 struct settings *out, struct err *err)
{
	struct unit unit;

	if (unit_read(s->node, s->member->unit, arena, deadline, &unit, err))
		return -1;
	*out = unit.settings;
	return 0;
}

/* A unit that waits for its next restart is "activating". */
static int note_if_down(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(buf) struct buf state = BUF_INIT(256);

	if (node_try(s->node, argv("systemctl", "is-active", "--", s->member->unit), deadline,
		     &state, NULL, err))
		return -1;
	if (!strcmp(buf_str(&state), "inactive\n") || !strcmp(buf_str(&state), "failed\n"))
		return make_file(s, WAS_DOWN, deadline, err);
	return node_run(s->node, argv("rm", "-f", RUN_PATH(s->run, WAS_DOWN)), deadline, NULL, err);
}

static int prepare(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(mem) char *directory = drop_in_dir(s), *path = drop_in(s, "");
	scoped(mem) char *text = mem_printf("# kubectl etcd-backup removes this when run %s ends.\n"
					    "[Unit]\nConditionPathExists=!" RUNS "/%s/" HELD "\n",
					    s->run, s->run);
	bool guarded, has_dir;

	if (node_exists(s->node, RUN_PATH(s->run, GUARDED), deadline, &guarded, err) ||
	    (!guarded &&
	     (note_if_down(s, deadline, err) || make_file(s, GUARDED, deadline, err))) ||
	    node_exists(s->node, directory, deadline, &has_dir, err) ||
	    (!has_dir && node_run(s->node, argv("install", "-d", "-m", "0755", directory), deadline,
				  NULL, err)) ||
	    node_write(s->node, text, strlen(text), path, 0644, deadline, err))
		return -1;
	return reload(s, deadline, err);
}

/* Units that require etcd's would stop with it, and nobody would start them again. */
static int stop(const struct service *s, uint64_t deadline, struct err *err)
{
	if (make_file(s, HELD, deadline, err) ||
	    node_run(s->node,
		     argv("systemctl", "stop", "--no-block", "--job-mode=ignore-dependencies", "--",
			  s->member->unit),
		     deadline, NULL, err))
		return -1;
	s->memory->stopped_at = s->memory->stopped_at ? s->memory->stopped_at : now_ms();
	return 0;
}

static int is_held(const struct service *s, uint64_t deadline, bool *held, struct err *err)
{
	return node_exists(s->node, RUN_PATH(s->run, HELD), deadline, held, err);
}

/*
 * With Type=notify, systemctl would wait for a quorum.  A unit that failed too often needs a reset.
 */
static int start(const struct service *s, uint64_t deadline, struct err *err)
{
	const char *held = RUN_PATH(s->run, HELD);
	const char *unit = s->member->unit;
	bool guarded = true, was_down = false;

	if (s->undoing &&
	    (node_exists(s->node, RUN_PATH(s->run, GUARDED), deadline, &guarded, err) ||
	     node_exists(s->node, RUN_PATH(s->run, WAS_DOWN), deadline, &was_down, err)))
		return -1;
	if (!guarded) /* this run has not stopped it */
		return 0;
	if (node_run(s->node, argv("rm", "-f", held), deadline, NULL, err) ||
	    node_try(s->node, argv("systemctl", "reset-failed", "--", unit), deadline, NULL, NULL,
		     err))
		return -1;
	return was_down ? 0
			: node_run(s->node, argv("systemctl", "start", "--no-block", "--", unit),
				   deadline, NULL, err);
}

/* Appends a word of ExecStart=, in which systemd expands nothing. */
static void add_word(struct buf *out, const char *word)
{
	buf_adds(out, " \"");
	for (; *word; word++) {
		if (strchr("\"\\%$", *word))
			buf_add(out, *word == '"' ? "\\" : word, 1);
		buf_add(out, word, 1);
	}
	buf_adds(out, "\"");
}

/* With a --config-file etcd ignores its flags, so that file must be right already. */
static int check_config_joins(const struct settings *settings, struct err *err)
{
	if (text_same(settings_get(settings, "initial-cluster-state"), "existing"))
		return 0;
	err_set(err, ERR_UNSAFE, "with %s, etcd would found a new cluster", settings->source);
	return err_hint(err, "set initial-cluster-state: existing there, and list all members in "
			     "initial-cluster");
}

/* The unit does not start without data.  So any run that swaps data in can start it. */
static int hold_removed(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = removed_drop_in(s);
	scoped(buf) struct buf text = BUF_INIT(64 * 1024);

	buf_adds(&text, "# Without its data, this member would found an empty cluster.\n"
			"# kubectl etcd-backup repair node removes this file.\n"
			"[Unit]\nConditionPathExists=");
	for (const char *at = s->member->data_dir; *at; at++)
		buf_add(&text, *at == '%' ? "%%" : at, *at == '%' ? 2 : 1);
	buf_adds(&text, "/member\n");
	return put_drop_in(s, path, &text, 0644, deadline, err);
}

/* The last flag counts, and etcd refuses one whose variable is set, too. */
static int join(const struct service *s, const char *members, uint64_t deadline, struct err *err)
{
	scoped(arena) struct arena *arena = arena_new();
	scoped(buf) struct buf text = BUF_INIT(1024 * 1024);
	scoped(mem) char *path = drop_in(s, "-join");
	struct unit unit;

	/* a lasting copy of ExecStart= would hide the installer's changes */
	if (members && s->undoing)
		return hold_removed(s, deadline, err);
	if (unit_read(s->node, s->member->unit, arena, deadline, &unit, err))
		return -1;
	if (unit.settings.config)
		return check_config_joins(&unit.settings, err);
	if (!members)
		return 0;
	buf_addf(&text,
		 "# kubectl etcd-backup removes this when run %s ends.\n[Service]\n"
		 "UnsetEnvironment=ETCD_INITIAL_CLUSTER ETCD_INITIAL_CLUSTER_STATE\n"
		 "ExecStart=\nExecStart=",
		 s->run);
	add_word(&text, unit.program);
	for (const struct tree *at = unit.settings.words->first; at && at->next; at = at->next)
		add_word(&text, at->next->text);
	add_word(&text, arena_printf(arena, "--initial-cluster=%s", members));
	buf_adds(&text, " --initial-cluster-state=existing\n");
	return put_drop_in(s, path, &text, 0600, deadline, err);
}

static int undo_join(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(mem) char *path = drop_in(s, "-join");

	if (node_run(s->node, argv("rm", "-f", path), deadline, NULL, err))
		return -1;
	return reload(s, deadline, err);
}

static int finish(const struct service *s, uint64_t deadline, struct err *err)
{
	scoped(mem) char *directory = drop_in_dir(s), *path = drop_in(s, "");
	scoped(mem) char *draft = mem_printf("%s/.%s.new", directory, strrchr(path, '/') + 1);
	scoped(mem) char *joins = drop_in(s, "-join");
	scoped(mem) char *joins_draft =
		mem_printf("%s/.%s.new", directory, strrchr(joins, '/') + 1);
	scoped(mem) char *mark = service_path(s->run, GUARDED);
	scoped(mem) char *data = mem_printf("%s/member", s->member->data_dir);
	scoped(mem) char *removed = removed_drop_in(s);
	bool guarded, has_data;

	if (node_exists(s->node, mark, deadline, &guarded, err))
		return -1;
	if (!guarded)
		return 0;
	if (node_run(s->node, argv("rm", "-f", path, draft, joins, joins_draft), deadline, NULL,
		     err) ||
	    /* the drop-in of hold_removed() goes, too, if the member has data again */
	    node_exists(s->node, data, deadline, &has_data, err) ||
	    (has_data && node_run(s->node, argv("rm", "-f", removed), deadline, NULL, err)) ||
	    node_try(s->node, argv("rmdir", directory), deadline, NULL, NULL, err) ||
	    reload(s, deadline, err))
		return -1;
	return node_run(s->node, argv("rm", "-f", mark), deadline, NULL, err);
}

static int read_end(const struct service *s, const char *since, uint64_t deadline, struct buf *out,
		    struct err *err)
{
	scoped(buf) struct buf text = BUF_INIT(out->max);
	/*
	 * the start has changed this directory: the run's own kill, and all before it, do not count
	 */
	const char *started = since ? RUN_PATH(s->run, "parked") : "";
	char *line;

	if (node_run(s->node, argv(SH(unit_log), s->member->unit, started), deadline, &text, err))
		return -1;
	const unsigned long ends = strtoul(buf_str(&text), &line, 10);
	if (ends)
		buf_addf(out, "%lu%s", ends - 1, line);
	return 0;
}

static char *log_place(const struct service *s)
{
	return mem_printf("journalctl -u %s", s->member->unit);
}

static int lend_tools(const struct service *s, uint64_t deadline, char **root, struct err *err)
{
	const char *program = s->member->program, *slash = strrchr(program, '/');

	(void)deadline;
	(void)err;
	*root = mem_printf("%.*s", slash ? (int)(slash - program) : 0, program);
	return 0;
}

const struct service_driver systemd_driver = {
	.checks = { { "unit", check_unit } },
	.settings = read_settings,
	.prepare = prepare,
	.stop = stop,
	.is_held = is_held,
	.start = start,
	.join = join,
	.undo_join = undo_join,
	.finish = finish,
	.read_end = read_end,
	.log_place = log_place,
	.lend_tools = lend_tools,
};
