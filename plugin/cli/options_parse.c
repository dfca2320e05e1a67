/* Parses as pflag does. */
#include "plugin/cli/options.h"

#include "node/quote.h"
#include "plugin/cli/help.h"

#include <ctype.h>
#include <stdlib.h>

enum { GIVEN_MAX = 128 }; /* more than there are flags */

struct parser {
	struct options *opts;
	int argc, at; /* argv[at] is being read */
	char *const *argv;
	const struct flag *given[GIVEN_MAX]; /* each once */
	size_t given_count;
};

const struct command *command_find(const char *name)
{
	for (const struct command *const *c = commands; name && *c; c++)
		if (strcmp((*c)->name, name) == 0)
			return *c;
	return NULL;
}

/* The command of these two words; NULL: there is none. */
static const struct command *subcommand_find(const char *name, const char *word)
{
	scoped(mem) char *both = word ? mem_printf("%s %s", name, word) : NULL;

	return command_find(both);
}

bool command_can_ignore(const struct command *command, const char *check)
{
	for (size_t i = 0; command && command->ignorable[i]; i++)
		if (text_same(command->ignorable[i], check))
			return true;
	return false;
}

int options_ignore_checks(struct options *opts, const char *list)
{
	scoped(mem) char *copy = mem_strdup(list);

	for (char *rest = copy, *name; (name = strsep(&rest, ","));) {
		const struct safety_check *check = safety_checks;
		while (check->name && !text_same(check->name, name))
			check++;
		if (!check->name)
			return -1;
		bool *is_ignored = (bool *)((char *)opts + check->field);
		if (!*is_ignored)
			opts->ignored.items[opts->ignored.count++] = check->name;
		*is_ignored = true;
	}
	return 0;
}

/* Finds a flag by its letter or, if that is 0, by the first `len` bytes of `name`. */
static const struct flag *table_flag(const struct flag *flag, const char *name, size_t len,
				     char letter)
{
	for (; flag->name; flag++)
		if (letter ? flag->letter == letter
			   : strlen(flag->name) == len && strncmp(flag->name, name, len) == 0)
			return flag;
	return NULL;
}

/* NULL: the command does not take it. */
static const struct flag *command_flag(const struct command *command, const char *name, size_t len,
				       char letter)
{
	const struct flag *flag = table_flag(global_flags, name, len, letter);

	for (size_t i = 0; !flag && command->flags[i]; i++)
		flag = table_flag(command->flags[i], name, len, letter);
	return flag;
}

/*
 * A flag may precede the command name, so the flags of all commands are accepted here.
 * check_command() later rejects those that the command does not take.
 */
static const struct flag *any_flag(const struct options *opts, const char *name, size_t len,
				   char letter)
{
	const struct command *command = command_find(opts->command);
	const struct flag *flag = command ? command_flag(command, name, len, letter) : NULL;

	for (const struct command *const *c = commands; !flag && *c; c++)
		flag = command_flag(*c, name, len, letter);
	return flag;
}

bool options_takes(const struct options *opts, const char *flag)
{
	const struct command *command = command_find(opts->command);

	return command && command_flag(command, flag, strlen(flag), 0);
}

static bool is_handed_on(const struct flag *flag, const struct command *to,
			 const char *const words[])
{
	for (; *words; words++)
		if (strncmp(*words, "--", 2) == 0 && strcmp(*words + 2, flag->name) == 0)
			return false;
	return command_flag(to, flag->name, strlen(flag->name), 0) &&
	       ((flag->group != GROUP_ACTION && flag->group != GROUP_OUTPUT) ||
		text_among(flag->name, " quiet timeout assume-down etcd etcdutl "));
}

size_t options_hand_on(const struct options *opts, const char *const words[], struct arena *arena,
		       const char *out[COMMAND_WORDS_MAX])
{
	const struct command *of_two = subcommand_find(words[0], words[1]);
	const struct command *command = of_two ? of_two : command_find(words[0]);
	size_t count = 0;

	out[count++] = text_same(opts->program, "kubectl etcd-backup") ? "kubectl-etcd_backup"
								       : opts->program;
	for (size_t i = 0; words[i]; i++)
		out[count++] = words[i];
	for (const struct typed_flag *t = opts->typed; t < opts->typed + opts->typed_count; t++) {
		if (!command || !is_handed_on(t->flag, command, words))
			continue;
		const bool is_switch = t->flag->kind == FLAG_BOOL || t->flag->kind == FLAG_CHOICE;
		const bool has_value = is_switch && !text_same(t->value, "true");
		out[count++] = arena_printf(arena, "--%s%s%s", t->flag->name, has_value ? "=" : "",
					    has_value ? t->value : "");
		if (!is_switch)
			out[count++] = t->value;
	}
	out[count] = NULL;
	return count;
}

const char *options_hand_on_text(const struct options *opts, const char *const words[],
				 struct arena *arena)
{
	const char *all[COMMAND_WORDS_MAX];
	scoped(buf) struct buf line = BUF_INIT(1024 * 1024);

	if (!words[0])
		return NULL;
	buf_adds(&line, opts->program);
	for (size_t i = 1, count = options_hand_on(opts, words, arena, all); i < count; i++) {
		buf_adds(&line, " ");
		quote_word(all[i], &line);
	}
	return arena_strdup(arena, buf_str(&line));
}

void options_hint_help(const struct options *opts, struct err *err)
{
	const char *command = opts->command ? opts->command : "";

	if (err->code == ERR_USAGE && !err->hint[0])
		err_hint(err, "see '%s%s%s --help' for usage", opts->program, *command ? " " : "",
			 command);
}

/* Sets a "did you mean" hint if there is a suggestion.  Returns -1. */
static int hint_suggestion(const struct options *opts, const struct suggestion *s,
			   const char *before, struct err *err)
{
	const char *command = opts->command ? opts->command : "";

	if (!s->best[0])
		return -1;
	return err_hint(err, "did you mean %s%s?  See '%s%s%s --help' for usage", before, s->best,
			opts->program, *command ? " " : "", command);
}

/* Says which commands take the flag, if any do. */
static void hint_other_commands(const struct options *opts, const char *name, struct err *err)
{
	scoped(buf) struct buf names = BUF_INIT(1024);

	for (const struct command *const *c = commands; *c; c++)
		if (command_flag(*c, name, strlen(name), 0))
			buf_addf(&names, "%s%s", names.len ? ", " : "", (*c)->name);
	if (names.len)
		err_hint(err, "that is a flag of %s; see '%s %s --help' for usage", buf_str(&names),
			 opts->program, opts->command);
}

static int unknown_flag(const struct options *opts, const char *name, size_t len, struct err *err)
{
	const struct command *command = command_find(opts->command);
	scoped(mem) char *typed = mem_printf("%.*s", (int)len, name);
	struct suggestion s = { .typed = typed };

	err_set(err, ERR_USAGE, "unknown flag: --%s", typed);
	for (const struct safety_check *check = safety_checks; check->name; check++)
		if (text_same(check->old_flag, typed))
			return err_hint(err, "it is now --ignore-check %s", check->name);
	if (text_same(typed, "apply") && text_same(opts->command, "schedule"))
		return err_hint(
			err, "pipe the manifest to kubectl apply --server-side -f -, or use init");
	for (const struct flag *flag = global_flags; flag->name; flag++)
		suggest(&s, flag->name);
	for (size_t i = 0; command && command->flags[i]; i++)
		for (const struct flag *flag = command->flags[i]; flag->name; flag++)
			suggest(&s, flag->name);
	/* a flag of two or three letters is near many others: --at is no misspelled --as */
	if (command && (len <= 3 || !s.best[0]))
		hint_other_commands(opts, typed, err);
	return err->hint[0] ? -1 : hint_suggestion(opts, &s, "--", err);
}

/* Users of etcdctl type `snapshot save`, or `snapshot status` for our `inspect`. */
static int unknown_command(struct options *opts, struct err *err)
{
	const bool etcdctl = strcmp(opts->command, "snapshot") == 0 && opts->arg_count;
	const char *typed = etcdctl ? opts->args[0] : opts->command;
	struct suggestion s = { .typed = etcdctl && strcmp(typed, "status") == 0 ? "inspect"
										 : typed };

	err_set(err, ERR_USAGE, "unknown command \"%s\" for \"%s\"", opts->command, opts->program);
	opts->command = NULL;
	for (const struct command *const *c = commands; *c; c++) {
		if (text_same((*c)->old_name, typed))
			return err_hint(err, "it is now %s %s", opts->program, (*c)->name);
		suggest(&s, (*c)->name);
	}
	return hint_suggestion(opts, &s, "", err);
}

static const char *const output_names[] = {
	[OUTPUT_TABLE] = "",    [OUTPUT_WIDE] = "wide", [OUTPUT_JSON] = "json",
	[OUTPUT_YAML] = "yaml", [OUTPUT_NAME] = "name",
};

static int parse_output(const char *text, enum output *out)
{
	for (size_t i = 0; i < LENGTH(output_names); i++)
		if (strcmp(text, output_names[i]) == 0) {
			*out = (enum output)i;
			return 0;
		}
	return -1;
}

static int parse_bool(const char *text, bool *out)
{
	if (strcmp(text, "true") == 0 || strcmp(text, "1") == 0)
		*out = true;
	else if (strcmp(text, "false") == 0 || strcmp(text, "0") == 0)
		*out = false;
	else
		return -1;
	return 0;
}

static int bad_value(const struct flag *flag, const char *value, struct err *err)
{
	return err_set(err, ERR_USAGE, "invalid value \"%s\" for --%s%s%s%s", value, flag->name,
		       flag->value ? ": expected " : "", flag->value ? flag->value : "",
		       flag->kind == FLAG_DURATION
			       ? "; the units are d, h, m, s and ms, as in 1h30m"
			       : "");
}

/* If the help lists a flag's values, as in "none|client", rejects any other value. */
static int check_allowed_value(const struct options *opts, const struct flag *flag, struct err *err)
{
	const bool is_enum = (flag->kind == FLAG_TEXT || flag->kind == FLAG_DRY_RUN) &&
			     strchr(flag->value, '|') && !strchr(flag->value, '[');
	const char *text =
		is_enum ? *(const char *const *)((const char *)opts + flag->field) : NULL;

	if (flag->kind == FLAG_OUTPUT && opts->print.output != OUTPUT_TABLE)
		text = output_names[opts->print.output];
	scoped(mem) char *all = mem_printf("|%s|", flag->value ? flag->value : "");
	scoped(mem) char *one = mem_printf("|%s|", text ? text : "");

	return !text || strstr(all, one) ? 0 : bad_value(flag, text, err);
}

/* `--max-age 26` hardly means seconds: flags whose example is in hours or days require a unit. */
static bool lacks_unit(const struct flag *flag, const char *value)
{
	return strpbrk(flag->value, "hd") && !value[strspn(value, "0123456789")] &&
	       strspn(value, "0") != strlen(value);
}

static int set_flag(struct options *opts, const struct flag *flag, const char *value,
		    struct err *err)
{
	void *field = (char *)opts + flag->field;
	int failed = 0;

	if (store_check_no_signature(value, err))
		return -1;
	switch (flag->kind) {
	case FLAG_TEXT:
	case FLAG_DRY_RUN:
		*(const char **)field = value;
		break;
	case FLAG_TEXTS: {
		struct texts *texts = field;
		if (texts->count == TEXTS_MAX)
			return err_set(err, ERR_USAGE, "--%s is given more than %d times",
				       flag->name, TEXTS_MAX);
		texts->items[texts->count++] = value;
		break;
	}
	case FLAG_CHECKS:
		if (options_ignore_checks(opts, value))
			return err_set(err, ERR_USAGE,
				       "--ignore-check %s: no such check can be ignored", value);
		break;
	case FLAG_BOOL:
		failed = parse_bool(value, field);
		break;
	case FLAG_CHOICE: {
		bool on = false;
		failed = parse_bool(value, &on);
		*(enum choice *)field = on ? CHOICE_TRUE : CHOICE_FALSE;
		break;
	}
	case FLAG_NUMBER: {
		uint64_t number = 0;
		failed = parse_uint(value, 65535, &number);
		*(unsigned *)field = (unsigned)number;
		break;
	}
	case FLAG_DURATION:
		failed = lacks_unit(flag, value) || parse_duration(value, field);
		break;
	case FLAG_OUTPUT:
		failed = parse_output(value, field);
		break;
	}
	return failed ? bad_value(flag, value, err) : 0;
}

/* Consumes the next word only if it is a valid value: `--dry-run prod.db` names a file. */
static const char *dry_run_value(struct parser *p)
{
	const char *next = p->at + 1 < p->argc ? p->argv[p->at + 1] : "";

	if (text_same(next, "none") || text_same(next, "client") || text_same(next, "server"))
		return p->argv[++p->at];
	print_warning("--dry-run without a value means --dry-run=client");
	return "client";
}

/* `value` is the part after "=" or after the letter, or NULL if the flag stands alone. */
static int parse_value(struct parser *p, const struct flag *flag, const char *value,
		       struct err *err)
{
	bool is_new = true;

	for (size_t i = 0; i < p->given_count; i++)
		is_new &= p->given[i]->field != flag->field;
	if (is_new && p->given_count < GIVEN_MAX)
		p->given[p->given_count++] = flag;
	if (!value && (flag->kind == FLAG_BOOL || flag->kind == FLAG_CHOICE))
		value = "true";
	if (!value && p->at + 1 >= p->argc)
		p->opts->incomplete = flag;
	if (!value && flag->kind == FLAG_DRY_RUN)
		value = dry_run_value(p);
	if (!value && p->at + 1 >= p->argc)
		return err_set(err, ERR_USAGE, "flag needs an argument: --%s", flag->name);
	value = value ? value : p->argv[++p->at];
	if (p->opts->typed_count < TYPED_MAX)
		p->opts->typed[p->opts->typed_count++] = (struct typed_flag){ flag, value };
	return set_flag(p->opts, flag, value, err);
}

/* --flag, --flag=value, --flag value */
static int parse_long(struct parser *p, struct err *err)
{
	const char *word = p->argv[p->at] + 2, *equals = strchr(word, '=');
	size_t len = equals ? (size_t)(equals - word) : strlen(word);

	if (strcmp(word, "version") == 0) {
		p->opts->version = true;
		return 0;
	}
	const struct flag *flag = any_flag(p->opts, word, len, 0);
	if (!flag)
		return unknown_flag(p->opts, word, len, err);
	return parse_value(p, flag, equals ? equals + 1 : NULL, err);
}

/* -n x, -nx, -n=x, -qy */
static int parse_short(struct parser *p, struct err *err)
{
	const char *word = p->argv[p->at] + 1;

	while (*word) {
		const struct flag *flag = any_flag(p->opts, NULL, 0, *word);
		if (!flag)
			return err_set(err, ERR_USAGE, "unknown shorthand flag: '%c' in %s", *word,
				       p->argv[p->at]);
		word++;
		if (flag->kind != FLAG_BOOL || *word == '=')
			return parse_value(p, flag,
					   *word == '=' ? word + 1
					   : *word      ? word
							: NULL,
					   err);
		if (parse_value(p, flag, "true", err))
			return -1;
	}
	return 0;
}

static int parse_argument(struct options *opts, const char *word, struct err *err)
{
	if (store_check_no_signature(word, err))
		return -1;
	if (!opts->command && text_same(word, "help")) {
		opts->help = true;
		return 0;
	}
	const struct command *of_two =
		opts->command && !opts->arg_count ? subcommand_find(opts->command, word) : NULL;
	if (!opts->command || of_two) {
		opts->command = of_two ? of_two->name : word;
		return 0;
	}
	if (opts->arg_count == LENGTH(opts->args))
		return err_set(err, ERR_USAGE, "too many arguments: %s", word);
	opts->args[opts->arg_count++] = word;
	return 0;
}

const char *flag_setting(const struct flag *flag)
{
	const bool is_about_access = flag->group == GROUP_STORE || flag->group == GROUP_SSH ||
				     flag->group == GROUP_S3 || strncmp(flag->name, "ssh-", 4) == 0;
	const bool has_value =
		flag->kind == FLAG_TEXT || flag->kind == FLAG_TEXTS || flag->kind == FLAG_NUMBER;

	if (strcmp(flag->name, "from") == 0 || strcmp(flag->name, "to") == 0)
		return "store";
	return is_about_access && has_value ? flag->name : NULL;
}

bool flag_variable(const struct flag *flag, char out[FLAG_VARIABLE_SIZE])
{
	const char *setting = flag->group == GROUP_PROFILE ? flag->name : flag_setting(flag);

	if (!setting || flag->group == GROUP_S3)
		return false;
	snprintf(out, FLAG_VARIABLE_SIZE, "ETCD_BACKUP_%s", setting);
	for (char *at = out; *at; at++)
		*at = *at == '-' ? '_' : (char)toupper((unsigned char)*at);
	return true;
}

static bool is_set(const struct options *opts, const struct flag *flag)
{
	const void *field = (const char *)opts + flag->field;

	if (flag->group == GROUP_PROFILE && !opts->profile.is_written) /* each replaces the other */
		return opts->profile.name || opts->profile.kit;
	return flag->kind == FLAG_TEXT    ? *(const char *const *)field != NULL
	       : flag->kind == FLAG_TEXTS ? ((const struct texts *)field)->count != 0
					  : *(const unsigned *)field != 0;
}

/* An explicit FILE argument overrides the default store and its keys, but for those that read. */
static bool is_overridden_by_file(const struct options *opts, const struct flag *flag)
{
	const bool reads =
		text_same(opts->command, "save")
			? opts->at &&
				  text_among(flag->name, " from identity passphrase-file cluster ")
			: options_takes(opts, "from");

	return opts->arg_count && !opts->profile.is_written && flag->group == GROUP_STORE &&
	       (strcmp(flag->name, "to") == 0 || !reads);
}

static int set_default(struct options *opts, const struct flag *flag, const struct texts *values,
		       struct err *err)
{
	if (is_set(opts, flag) || is_overridden_by_file(opts, flag))
		return 0;
	opts->store.by_default |= strcmp(flag->name, "from") == 0;
	for (size_t i = 0; i < values->count; i++)
		if (set_flag(opts, flag, values->items[i], err))
			return -1;
	return check_allowed_value(opts, flag, err);
}

int options_set_default(struct options *opts, const char *setting, const struct texts *values,
			struct err *err)
{
	const struct command *command = command_find(opts->command);

	for (size_t i = 0; command->flags[i]; i++)
		for (const struct flag *flag = command->flags[i]; flag->name; flag++)
			if (text_same(flag_setting(flag), setting) &&
			    set_default(opts, flag, values, err))
				return -1;
	return 0;
}

const struct flag *options_find_setting(struct suggestion *s)
{
	for (const struct command *const *c = commands; *c; c++)
		for (size_t i = 0; (*c)->flags[i]; i++)
			for (const struct flag *flag = (*c)->flags[i]; flag->name; flag++) {
				const char *setting = flag_setting(flag);
				if (text_same(setting, s->typed))
					return flag;
				if (setting)
					suggest(s, setting);
			}
	return NULL;
}

/* Each variable is also accepted with the prefix KUBECTL_. */
static int read_environment(struct options *opts, const struct flag *flag, struct err *err)
{
	for (; flag->name; flag++) {
		char variable[FLAG_VARIABLE_SIZE];
		if (!flag_variable(flag, variable))
			continue;
		scoped(mem) char *prefixed = mem_printf("KUBECTL_%s", variable);
		const char *value = getenv(variable);
		value = value && *value ? value : getenv(prefixed);
		if (value && *value &&
		    set_default(opts, flag, &(struct texts){ { value }, 1 }, err))
			return err_in(err, "%s", variable);
	}
	return 0;
}

static int wrong_argument_count(const struct parser *p, const struct command *command,
				struct err *err)
{
	const struct options *opts = p->opts;

	err_set(err, ERR_USAGE, "%s takes %s", command->name,
		command->usage ? command->usage : "no arguments");
	if (!command->usage && options_takes(opts, "from") && !opts->store.from &&
	    strchr(opts->args[0], '/'))
		return err_hint(err, "did you mean --from %s?", opts->args[0]);
	if (!opts->arg_count && text_same(command->usage, "SNAPSHOT") && options_takes(opts, "at"))
		return err_hint(err,
				"name a file, a snapshot in the store, or latest; or a time with "
				"--at.  See '%s %s --help' for usage",
				opts->program, opts->command);
	/* in `--compare false` the second word is an argument */
	for (size_t i = 0; i < opts->arg_count; i++)
		for (size_t k = 0; k < p->given_count; k++) {
			const char *word = opts->args[i];
			const struct flag *flag = p->given[k];
			if ((flag->kind == FLAG_BOOL || flag->kind == FLAG_CHOICE) &&
			    (strcmp(word, "true") == 0 || strcmp(word, "false") == 0))
				return err_hint(err,
						"--%s=%s needs the \"=\"; see '%s %s --help' for "
						"usage",
						flag->name, word, opts->program, opts->command);
		}
	return -1;
}

/* Runs the checks that need the whole command line, then applies the environment. */
static int check_command(struct parser *p, struct err *err)
{
	struct options *opts = p->opts;
	const struct command *command = command_find(opts->command);

	if (opts->command && !command && !(opts->help && help_page(opts->command)))
		return unknown_command(opts, err);
	if (!command || opts->help)
		return 0;
	if (!command->run) /* it only has subcommands */
		return wrong_argument_count(p, command, err);
	for (size_t i = 0; i < p->given_count; i++) {
		const char *name = p->given[i]->name;
		const struct flag *own = command_flag(command, name, strlen(name), 0);
		if (!own)
			return unknown_flag(opts, name, strlen(name), err);
		if (check_allowed_value(opts, own, err))
			return -1;
	}
	for (size_t i = 0; i < opts->ignored.count; i++)
		if (!command_can_ignore(command, opts->ignored.items[i]))
			return err_set(err, ERR_USAGE, "%s has no check \"%s\"", command->name,
				       opts->ignored.items[i]);
	if (opts->arg_count + (opts->at != NULL) < command->args_min ||
	    opts->arg_count > command->args_max)
		return wrong_argument_count(p, command, err);
	options_link(opts);
	for (size_t i = 0; command->flags[i]; i++)
		if (read_environment(opts, command->flags[i], err))
			return -1;
	return 0;
}

static int parse_words(int argc, char *const argv[], struct options *opts, struct err *err)
{
	struct parser p = { .opts = opts, .argc = argc, .argv = argv };
	const char *base = strrchr(argv[0], '/');
	bool flags_ended = false;

	base = base ? base + 1 : argv[0];
	*opts = (struct options){
		.program = strncmp(base, "kubectl-", 8) == 0 ? "kubectl etcd-backup" : base,
		.kube.request_timeout_ms = 10 * 1000,
		.largest = 10,
		.drill.port_base = 12379,
	};
	for (p.at = 1; p.at < argc; p.at++) {
		const char *word = argv[p.at];
		const struct command *command = command_find(opts->command);
		int failed = 0;
		if (flags_ended || word[0] != '-' || !word[1]) {
			failed = parse_argument(opts, word, err);
		} else if (strcmp(word, "--") == 0 && command && command->runs_program) {
			opts->program_args = p.at + 1 < argc ? argv + p.at + 1 : NULL;
			break;
		} else if (strcmp(word, "--") == 0) {
			flags_ended = true;
		} else {
			failed = word[1] == '-' ? parse_long(&p, err) : parse_short(&p, err);
		}
		if (failed)
			return -1;
	}
	return check_command(&p, err);
}

int options_parse(int argc, char *const argv[], struct options *opts, struct err *err)
{
	int failed = parse_words(argc, argv, opts, err);

	options_link(opts);
	return failed;
}
