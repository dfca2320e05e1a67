#include "service/unit.h"

#include "base/log.h"
#include "base/yaml.h"
#include "node/scripts.h"

#include <stdlib.h>

enum { TEXT_MAX = 256 * 1024, UNITS_MAX = 16 };

#define PROPERTIES                                                                            \
	"Id,LoadState,MainPID,NeedDaemonReload,FragmentPath,ExecStart,Environment,"           \
	"EnvironmentFiles,WorkingDirectory,User,RootDirectory,RootImage,DynamicUser,BoundBy," \
	"DropInPaths"

struct reading {
	struct node *node;
	struct arena *arena;
	uint64_t deadline;
	const char *shown; /* by systemctl show, after a newline */
	struct unit *unit;
};

/* The next value of that property, after *at; NULL: there is none, or it is empty. */
static const char *next_property(const struct reading *r, const char **at, const char *name)
{
	const char *key = arena_printf(r->arena, "\n%s=", name), *value = strstr(*at, key);

	if (!value)
		return NULL;
	value += strlen(key);
	*at = value + strcspn(value, "\n");
	return *at == value ? NULL : arena_strndup(r->arena, value, (size_t)(*at - value));
}

static const char *property(const struct reading *r, const char *name)
{
	const char *at = r->shown;

	return next_property(r, &at, name);
}

static void add_file(const struct reading *r, const char *path)
{
	if (path)
		tree_add(r->unit->files, tree_new_string(r->arena, path));
}

/* The first reason counts. */
static void set_unfit(struct unit *unit, const char *why, const char *what, const char *hint)
{
	if (unit->unfit.code)
		return;
	err_set(&unit->unfit, ERR_UNSAFE, "%s %s%s", unit->name, why, what);
	err_hint(&unit->unfit, "%s", hint);
}

/*
 * Adds a word without its quotes and backslashes, up to one of `ends` outside of quotes.  Returns
 * the text after it.  In a file, a quote counts only at the start of the value.
 */
static const char *add_variable(struct settings *s, const char *at, const char *ends)
{
	char *word = mem_alloc(strlen(at) + 1), quote = '\0';
	size_t len = 0, kept = 0;
	bool in_value = false, may_quote = true;

	for (; *at && (quote || !strchr(ends, *at)); at++) {
		const bool blank = !quote && strchr(" \t\r", *at);
		if (quote ? *at == quote
			  : may_quote && (in_value || *ends == ' ') && strchr("'\"", *at)) {
			quote = quote ? '\0' : *at;
			continue;
		}
		if (blank && may_quote)
			continue;
		if (*at == '\\' && quote != '\'' && at[1] && *++at == '\n')
			continue;
		word[len++] = *at;
		kept = blank ? kept : len;
		may_quote = quote || !in_value;
		in_value |= *at == '=';
	}
	word[kept] = '\0';
	if (in_value)
		tree_add(s->variables, tree_new_string(s->arena, word));
	mem_wipe(word, len);
	free(word);
	return at + (*at != '\0');
}

void unit_add_variables(struct settings *s, const char *text)
{
	while (*(text += strspn(text, " \t\r\n")))
		text = strchr("#;", *text) ? text + strcspn(text, "\n")
					   : add_variable(s, text, "\n");
}

static void set_no_environment(struct unit *unit, const char *path)
{
	set_unfit(unit, "cannot start: cannot read its EnvironmentFile ", path,
		  "put the file back: from a backup, by your installer, or from another member "
		  "with this one's name and addresses");
}

/* A property's value is "PATH (ignore_errors=yes)".  A later file overrides an earlier one. */
static int read_environment(const struct reading *r, struct err *err)
{
	struct settings *s = &r->unit->settings;
	const char *at = r->shown, *file;
	/* an old systemd prints the name without the s */
	const char *key = property(r, "EnvironmentFile") ? "EnvironmentFile" : "EnvironmentFiles";

	for (const char *word = property(r, "Environment"); word && *word;)
		word = add_variable(s, word, " ");
	while ((file = next_property(r, &at, key))) {
		scoped(buf) struct buf text = BUF_SECRET(TEXT_MAX);
		const char *note = strstr(file, " (ignore_errors=");
		const char *path =
			note ? arena_strndup(r->arena, file, (size_t)(note - file)) : file;
		int status;
		if (node_try(r->node, argv("cat", "--", path), r->deadline, &text, &status, err))
			return -1;
		add_file(r, path);
		if (!status)
			s->source = path;
		else if (!text_ends(file, "=yes)"))
			set_no_environment(r->unit, path);
		else
			r->unit->missing_file = path;
		unit_add_variables(s, buf_str(&text));
	}
	return 0;
}

/* ${NAME} is replaced in any word; $NAME, as a word of its own, becomes the words of its value. */
static void add_words(struct settings *s, const char *line, bool expand)
{
	char *rest = arena_strdup(s->arena, line ? line : "");

	for (char *word, *open, *close; (word = strsep(&rest, " \t\n"));) {
		const char *done = "";
		if (expand && word[0] == '$' && word[1] != '{') {
			add_words(s, settings_variable(s, word + 1), false);
			continue;
		}
		for (; expand && (open = strstr(word, "${")) && (close = strchr(open, '}'));
		     word = close + 1) {
			*open = *close = '\0';
			const char *value = settings_variable(s, open + 2);
			done = arena_printf(s->arena, "%s%s%s", done, word, value ? value : "");
		}
		if (*done || *word)
			tree_addf(s->arena, s->words, "%s%s", done, word);
	}
}

static const char *between(struct arena *arena, const char *text, const char *from, const char *to)
{
	const char *start = text ? strstr(text, from) : NULL;
	const char *end = start ? strstr(start += strlen(from), to) : NULL;

	return end ? arena_strndup(arena, start, (size_t)(end - start)) : NULL;
}

/* ExecStart is "{ path=PROGRAM ; argv[]=WORD... ; ignore_errors=no ; ... }". */
static int read_command(const struct reading *r, struct err *err)
{
	scoped(buf) struct buf magic = BUF_INIT(16);
	const char *command = property(r, "ExecStart");
	const char *program = between(r->arena, command, "path=", " ; ");
	struct unit *unit = r->unit;
	int status;

	if (program &&
	    *program != '/') { /* systemd looks in fixed directories, as a rule our PATH's */
		scoped(buf) struct buf path = BUF_INIT(4096);
		if (node_try(r->node, argv("which", program), r->deadline, &path, &status, err))
			return -1;
		buf_trim(&path);
		program = status ? program : arena_strdup(r->arena, buf_str(&path));
	}
	unit->program = program ? program : "nothing";
	add_words(&unit->settings, between(r->arena, command, "argv[]=", " ; ignore_errors="),
		  true);
	if (node_try(r->node, argv("head", "-c", "4", "--", unit->program), r->deadline, &magic,
		     &status, err))
		return -1;
	if (status)
		set_unfit(unit, "cannot start without ", unit->program, "install etcd there again");
	if (!text_ends(unit->program, "/etcd") || strcmp(buf_str(&magic), "\177ELF") != 0)
		set_unfit(
			unit, "starts a script or a container, not etcd itself: ", unit->program,
			"with `systemctl edit`, let ExecStart name the etcd binary, and put its "
			"settings into an EnvironmentFile (kubespray: etcd_deployment_type: host)");
	return 0;
}

/* Sets *out to the settings of the unit's main process, if that is etcd. */
static int read_process(const struct reading *r, struct settings *out, struct err *err)
{
	static const char *const files[] = { "cmdline", "environ" };
	struct settings s =
		settings_new(r->arena, r->unit->settings.source, r->unit->settings.view);
	struct tree *const lists[] = { s.words, s.variables };

	for (size_t i = 0; i < 2; i++) {
		scoped(buf) struct buf text = BUF_SECRET(TEXT_MAX);
		scoped(mem) char *path = mem_printf("/proc/%s/%s", r->unit->pid, files[i]);
		int ended;
		if (node_try(r->node, argv("cat", "--", path), r->deadline, &text, &ended, err))
			return -1;
		const char *first = buf_str(&text);
		if (ended || (i == 0 && !text_same(first, "etcd") && !text_ends(first, "/etcd")))
			return 0;
		for (size_t at = 0; at < text.len; at += strlen(text.data + at) + 1)
			tree_add(lists[i], tree_new_string(r->arena, text.data + at));
	}
	*out = s;
	return 0;
}

static int read_config_file(const struct reading *r, struct err *err)
{
	scoped(buf) struct buf text = BUF_SECRET(TEXT_MAX);
	struct settings *s = &r->unit->settings;
	const char *path;
	int status;

	if (settings_path(s, "config-file", &path, err) ||
	    (path && node_try(r->node, argv("cat", "--", path), r->deadline, &text, &status, err)))
		return -1;
	if (!path)
		return 0;
	add_file(r, path);
	s->source = path;
	s->config =
		status ? NULL : yaml_parse(r->arena, buf_str(&text), text.len, TEXT_MAX, NO_ERR);
	if (s->config)
		return 0;
	err_set(err, ERR_CONFIG, "%s: its --config-file %s %s", r->unit->name, path,
		status ? "cannot be read" : "is not YAML");
	return err_hint(err, "put the file back: from a backup, or by your installer");
}

static void evaluate_properties(const struct reading *r)
{
	const char *bound = property(r, "BoundBy");

	if (property(r, "RootDirectory") || property(r, "RootImage") ||
	    text_same(property(r, "DynamicUser"), "yes"))
		set_unfit(
			r->unit, "has a root directory or a dynamic user", "",
			"with `systemctl edit`, let etcd run on the host's files, as a fixed user");
	if (bound)
		set_unfit(r->unit, "would take other units down with it: ", bound,
			  "stop those, or replace their BindsTo= with Wants=");
}

int unit_read(struct node *node, const char *name, struct arena *arena, uint64_t deadline,
	      struct unit *out, struct err *err)
{
	scoped(buf) struct buf shown = BUF_SECRET(TEXT_MAX);

	buf_adds(&shown, "\n");
	if (node_run(node, argv("systemctl", "show", "-p", PROPERTIES, "--", name), deadline,
		     &shown, err))
		return -1;
	const struct reading r = { node, arena, deadline, buf_str(&shown), out };
	const char *state = property(&r, "LoadState"), *pid = property(&r, "MainPID");
	const char *directory = property(&r, "WorkingDirectory"), *user = property(&r, "User");
	const char *file = property(&r, "FragmentPath");

	*out = (struct unit){
		.name = property(&r, "Id"),
		.user = text_same(user, "root") ? NULL : user,
		.pid = text_same(pid, "0") ? NULL : pid,
		.needs_reload = text_same(property(&r, "NeedDaemonReload"), "yes"),
		.files = tree_list(arena),
		.settings = settings_new(arena, file ? file : name,
					 directory ? directory + (*directory == '!') : "/"),
	};
	if (!text_same(state, "loaded") || !out->name || strchr(out->name, '/')) {
		err_set(err, ERR_CONFIG, "systemd has not loaded %s: %s", name,
			state ? state : "?");
		return err_hint(err, "on that host: systemctl %s %s",
				text_same(state, "masked") ? "unmask" : "status", name);
	}
	add_file(&r, file);
	for (char *rest = arena_strdup(arena, property(&r, "DropInPaths")); rest;)
		add_file(&r, strsep(&rest, " "));
	if (read_environment(&r, err) || read_command(&r, err))
		return -1;
	if (out->missing_file && !settings_get(&out->settings, "config-file") &&
	    !settings_get(&out->settings, "initial-advertise-peer-urls"))
		set_no_environment(out, out->missing_file);
	/* It does not tell its settings.  Only a restore needs those of the next start. */
	if (out->unfit.code && out->pid && read_process(&r, &out->settings, err))
		return -1;
	evaluate_properties(&r);
	return read_config_file(&r, err);
}

static int err_changed(const struct unit *unit, const char *flag, const char *now, const char *next,
		       struct err *err)
{
	err_set(err, ERR_UNSAFE, "%s runs with %s %s, but its next start would have %s", unit->name,
		flag, now ? now : "unset", next ? next : "none");
	return err_hint(err, "undo that change in %s; or, if it is meant: systemctl restart %s",
			unit->settings.source, unit->name);
}

/* What a process has read from its --config-file shows only in the database that it has open. */
static int check_open_database(const struct reading *r, struct err *err)
{
	static const char below[] = "/member/snap/db";
	const char *next = settings_try_path(&r->unit->settings, "data-dir");
	scoped(buf) struct buf open = BUF_INIT(TEXT_MAX);
	int status;

	if (node_try(r->node,
		     argv("find", arena_printf(r->arena, "/proc/%s/fd", r->unit->pid), "-lname",
			  arena_printf(r->arena, "*%s", below), "-printf", "%l", "-quit"),
		     r->deadline, &open, &status, err))
		return -1;
	if (!next || !text_ends(buf_str(&open), below))
		return 0;
	const char *now = arena_strndup(r->arena, open.data, open.len - strlen(below));
	if (node_try(r->node, argv("test", now, "-ef", next), r->deadline, NULL, &status, err))
		return -1;
	return status ? err_changed(r->unit, "data-dir", now, next, err) : 0;
}

int unit_check_unchanged(struct node *node, struct unit *unit, uint64_t deadline, struct err *err)
{
	static const char *const flags[] = { "config-file", "data-dir", "wal-dir", "name",
					     "initial-advertise-peer-urls" };
	const struct reading r = { node, unit->settings.arena, deadline, "", unit };
	struct settings next = unit->settings;

	next.config = NULL; /* as the process shows only flags and variables */
	struct settings now = next;
	if (!unit->pid)
		return 0;
	if (read_process(&r, &now, err))
		return -1;
	/* with a file, etcd ignores all others */
	for (size_t i = 0; i < (unit->settings.config ? 1 : LENGTH(flags)); i++) {
		const bool is_path = text_ends(flags[i], "-dir") || text_ends(flags[i], "-file");
		const char *(*get)(const struct settings *, const char *) =
			is_path ? settings_try_path : settings_get;
		if (!text_same(get(&now, flags[i]), get(&next, flags[i])))
			return err_changed(unit, flags[i], get(&now, flags[i]),
					   get(&next, flags[i]), err);
	}
	return unit->settings.config ? check_open_database(&r, err) : 0;
}

/* -1: CONFIG, with why the unit does not tell its settings, if that is known. */
static int read_member(struct node *node, const char *name, struct arena *arena, uint64_t deadline,
		       struct unit *unit, struct member *out, struct err *err)
{
	if (unit_read(node, name, arena, deadline, unit, err))
		return -1;
	out->unit = unit->name;
	out->program = unit->program;
	out->user = unit->user;
	if (!settings_member(&unit->settings, out, err))
		return 0;
	if (!unit->unfit.code)
		return err_in(err, "%s", unit->name);
	*err = unit->unfit;
	err->code = ERR_CONFIG;
	return -1;
}

/* A job that defragments or saves may have the same environment as the member. */
static int rank_of(const struct unit *unit, const char *usual)
{
	return 1 + 4 * !unit->unfit.code + 2 * (unit->pid != NULL) + text_same(unit->name, usual);
}

int unit_find_member(struct node *node, unsigned port, const char *known, struct arena *arena,
		     uint64_t deadline, struct member *member, struct err *err)
{
	const char *usual = known ? known : "etcd.service", *rival = NULL;
	scoped(buf) struct buf list = BUF_INIT(TEXT_MAX);
	struct err unread = ERR_INIT;
	struct member best = *member;
	int best_rank = 0;

	if (node_run(node, argv(SH(etcd_units)), deadline, &list, err))
		return -1;
	char *rest = arena_printf(arena, "%s%s", buf_str(&list), known ? known : ""), *name;
	for (size_t count = 0; (name = strsep(&rest, "\n")) && *name && count < UNITS_MAX;
	     count++) {
		struct member m = *member;
		struct err why = ERR_INIT;
		struct unit unit;
		if (read_member(node, name, arena, deadline, &unit, &m, &why)) {
			if (why.code != ERR_CONFIG)
				return *err = why, -1;
			log_at(1, "%s: %s", node->name, why.text);
			unread = text_same(name, usual) ? why : unread;
		} else if (!port || member_serves_on(&m, port)) {
			const int rank = rank_of(&unit, usual);
			const bool other = best_rank && !text_same(m.data_dir, best.data_dir);
			rival = !other ? rival : rank > best_rank ? best.unit : m.unit;
			best = rank > best_rank ? m : best;
			best_rank = rank > best_rank ? rank : best_rank;
		}
	}
	/* without a port, another etcd must not stand in for the usual one */
	if (unread.code && (!best_rank || !port))
		return *err = unread, -1;
	if (rival && (port || !text_same(best.unit, usual))) {
		err_set(err, ERR_CONFIG,
			"%s and %s both run etcd: cannot tell which is the cluster's", best.unit,
			rival);
		return err_hint(err,
				port ? "remove the unit that is not in use, or give it another port"
				     : "add a host with an API server to --nodes");
	}
	*member = best;
	return 0;
}
