/*
 * test_printed: what the program and its pages tell the user to type or to read must exist.  It
 * reads the pages, the templates and the string literals of the C sources from the source tree.
 *
 * Each command line goes through the real parser.  A flag that stands alone must be one of ours,
 * or be listed in foreign_flags.  Links must lead to a file, and to a heading in it.
 */
#include "base/file.h"
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/cli/options.h"

#include <ctype.h>
#include <ftw.h>
#include <stdarg.h>
#include <sys/stat.h>

#define PROGRAM "kubectl etcd-backup "
#define LOWER "abcdefghijklmnopqrstuvwxyz"

enum { FILE_MAX = 1024 * 1024, WORDS_MAX = 48 };

/* Flags of other programs that our messages and pages name.  --keep stands for all our rules. */
static const char foreign_flags[] =
	" keep etcd- vacuum-size rbind "
	/* etcd, etcdctl and etcdutl */
	"cert-file command-timeout config-file data-dir dial-timeout force-new-cluster "
	"initial-advertise-peer-urls initial-cluster initial-cluster-state listen-metrics-urls "
	"mark-compacted max-wals peer-urls quota-backend-bytes trusted-ca-file wal-dir "
	/* kube-apiserver */
	"client-ca-file encryption-provider-config etcd-compaction-interval etcd-prefix "
	"etcd-servers etcd-servers-overrides secure-port service-account-issuer "
	/* kubeadm */
	"certificate-key config control-plane ignore-preflight-errors node-name "
	"print-join-command skip-phases upload-certs "
	/* kubectl, Helm, systemctl and aws */
	"clusterrole force-conflicts format from-env-file from-file group now server-side user "
	"wait ";

/* A page, a template, or one string literal. */
struct source {
	struct arena *arena;
	const char *path, *text;
	unsigned line; /* of the text's start */
	bool is_literal;
};

static struct buf *faults; /* NULL: they fail the test */
static unsigned commands_seen, links_seen;

__attribute__((format(printf, 3, 4))) static void fault(const struct source *s, const char *at,
							const char *fmt, ...)
{
	unsigned line = s->line;
	char text[1000];
	va_list args;

	for (const char *c = s->text; c < at && !s->is_literal; c++)
		line += *c == '\n';
	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (faults) {
		buf_addf(faults, "%s\n", text);
		return;
	}
	check_failures++;
	fprintf(stderr, "%s:%u: %s\n", s->path, line, text);
}

static bool begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

static const char *read_file(struct arena *arena, const char *path)
{
	scoped(buf) struct buf text = BUF_INIT(FILE_MAX);

	return file_read_path(path, 0, &text) ? NULL : arena_strdup(arena, buf_str(&text));
}

/* --- command lines */

/* The length of the word at `at`, in which quotes and <(...) may hold spaces. */
static size_t word_length(const char *at)
{
	const char *end = at;

	while (*end && !strchr(" \n`", *end)) {
		const bool opens = strchr("'\"", *end) && (end == at || end[-1] == '=');
		const char *close = opens ? strchr(end + 1, *end) : NULL;
		if (begins(end, "<(") || begins(end, "$("))
			close = strchr(end, ')');
		end = (close ? close : end) + 1;
	}
	return (size_t)(end - at);
}

/*
 * A variable, a format specifier or a name in capitals becomes "0", which every kind of flag takes.
 */
static char *fill_in(struct arena *arena, char *word)
{
	char *equals = *word == '-' ? strchr(word, '=') : NULL, *value = equals ? equals + 1 : word;

	if (*value == '$' || *value == '%' || (isupper(*value) && !strpbrk(value, LOWER)))
		return arena_printf(arena, "%.*s0", (int)(value - word), word);
	word[strcspn(word, "%")] = '\0'; /* "--yes%s": more may follow */
	return word;
}

/* The flag whose value the parser would expect next, or NULL. */
static const struct flag *open_flag(int count, char *words[])
{
	struct options opts;
	struct err ignored = ERR_INIT;

	words[count] = NULL;
	return options_parse(count, words, &opts, &ignored) ? opts.incomplete : NULL;
}

/*
 * In a sentence the command line ends before the first plain word that can be no argument or value.
 */
static bool is_prose(int count, char *words[], const char *word)
{
	const struct flag *flag = open_flag(count, words);

	if (count == 1 || word[strspn(word, LOWER)])
		return false;
	if (flag)
		return flag->kind == FLAG_DURATION || flag->kind == FLAG_NUMBER;
	return !text_among(word, " latest clean ") &&
	       !text_among(words[count - 1], " help repair playbook show completion ");
}

/* Splits the command line at `at`, which follows the program's name, into words[1...]. */
static int split(struct arena *arena, const char *at, bool in_sentence, char *words[WORDS_MAX])
{
	int count = 1;

	words[0] = arena_strdup(arena, "kubectl-etcd_backup");
	for (bool ended = false; !ended && count < WORDS_MAX - 8;) {
		while (*at == ' ' || begins(at, "\\\n"))
			at += *at == ' ' ? 1 : 2;
		size_t len = word_length(at);
		if (!len || strchr("|>&#(", *at) || begins(at, "2>") || begins(at, "< "))
			break;
		char *word = arena_strndup(arena, at, len);
		at += len;
		while (len && strchr(in_sentence ? ".,;:)\"'" : ";)", word[len - 1]) &&
		       !text_ends(word, "...")) {
			word[--len] = '\0';
			ended = true;
		}
		if (in_sentence && is_prose(count, words, word))
			break;
		if (strcmp(word, "...") != 0)
			words[count++] = fill_in(arena, word);
	}
	words[count] = NULL;
	return count;
}

/*
 * A sentence may leave out arguments ("restore --at TIME", "--from"), and a format or a variable
 * may hold flags where an argument seems to stand.  So there we check only what is written out.
 */
static int complete_words(struct arena *arena, int count, char *words[WORDS_MAX])
{
	const struct command *command = command_find(words[1]);
	struct options opts;
	struct err ignored = ERR_INIT;

	if (!command)
		return count;
	if (open_flag(count, words))
		words[count++] = arena_strdup(arena, "0");
	words[count] = NULL;
	options_parse(count, words, &opts, &ignored);
	command = command_find(opts.command); /* its name may have two words */
	for (size_t n = opts.arg_count + (opts.at != NULL); n < command->args_min; n++)
		words[count++] = arena_strdup(arena, "0");
	for (size_t n = command->args_max; n < opts.arg_count; n++)
		for (int i = 2; i < count; i++)
			if (words[i] == opts.args[n] && text_same(words[i], "0"))
				words[i] =
					arena_strdup(arena, "--help=false"); /* any flag will do */
	words[count] = NULL;
	return count;
}

static void check_command(const struct source *s, const char *at, bool in_sentence, bool is_whole)
{
	char *words[WORDS_MAX];
	struct options opts;
	struct err err = ERR_INIT;
	int count = split(s->arena, at, in_sentence, words);

	if (count == 1 || isdigit(*words[1])) /* the program alone, its version, or any command */
		return;
	if (in_sentence &&
	    text_among(words[1], " for has is removes <TAB> ")) /* it is the subject */
		return;
	if (!is_whole)
		count = complete_words(s->arena, count, words);
	commands_seen++;
	if (options_parse(count, words, &opts, &err))
		fault(s, at, "%.*s: %s", (int)strcspn(at, "\n`"), at, err.text);
}

/* Whether only an indent or a prompt stands before `at`, as in a code block or an example. */
static bool begins_line(const struct source *s, const char *at)
{
	const char *start = at;

	while (start > s->text && strchr(" \t$", start[-1]))
		start--;
	return (start == s->text || start[-1] == '\n') && (!s->is_literal || start < at);
}

static void check_commands(const struct source *s)
{
	static const char *const programs[] = { PROGRAM, "kubectl-etcd_backup " };

	for (size_t i = 0; i < 2; i++)
		for (const char *at = s->text; (at = strstr(at, programs[i])); at++) {
			const bool is_line = begins_line(s, at);
			const bool is_quoted = at > s->text && at[-1] == '`';
			check_command(s, at + strlen(programs[i]), !is_line && !is_quoted,
				      is_line && !(s->is_literal && strchr(at, '%')));
		}
}

/*
 * Commands without the program's name: `restore --at last` in a page, "resume %s --undo" in a hint.
 */
static void check_short_commands(const struct source *s)
{
	for (const struct command *const *c = commands; *c; c++)
		for (const char *at = s->text; (at = strstr(at, (*c)->name)); at++) {
			const char *rest = at + strlen((*c)->name);
			const int before = at > s->text ? at[-1] : ' ';
			if (before == '`' && *rest == ' ')
				check_command(s, at, false, false);
			else if (s->is_literal && before == ' ' &&
				 (begins(rest, " --") || begins(rest, " %s --")) &&
				 !(at - s->text >= 7 && begins(at - 7, "backup ")))
				check_command(s, at, true, false);
		}
}

/* --- flags that stand alone */

static bool any_command_takes(const char *flag)
{
	for (const struct command *const *c = commands; *c; c++)
		if (options_takes(&(struct options){ .command = (*c)->name }, flag))
			return true;
	return false;
}

/* The command whose own file this is, or NULL. */
static const char *command_of(const struct source *s)
{
	for (const struct command *const *c = commands; *c; c++) {
		char *name = arena_printf(s->arena, "/%s_command.c", (*c)->name);
		for (char *dash; (dash = strchr(name, '-'));)
			*dash = '_';
		if (text_ends(s->path, name))
			return (*c)->name;
	}
	return NULL;
}

/* Whether the text names a command that takes the flag, or has a command line of kubectl itself. */
static bool names_its_command(const char *text, const char *flag)
{
	for (const struct command *const *c = commands; *c; c++)
		if (strstr(text, (*c)->name) &&
		    options_takes(&(struct options){ .command = (*c)->name }, flag))
			return true;
	return strstr(text, "kubectl create ");
}

/* Literals of a few words are arguments for programs on the nodes, not messages. */
static bool is_sentence(const char *text)
{
	size_t spaces = 0;

	for (; *text; text++)
		spaces += *text == ' ';
	return spaces >= 3;
}

static void check_flags(const struct source *s)
{
	const struct options own = { .command = s->is_literal ? command_of(s) : NULL };

	for (const char *at = s->text; (at = strstr(at, "--")); at += 2) {
		const int before = at > s->text ? at[-1] : ' ';
		if (!islower(at[2]) ||
		    (s->is_literal ? !is_sentence(s->text) || !strchr(" (\n", before)
				   : before != '`'))
			continue;
		const char *flag = arena_strndup(s->arena, at + 2, strspn(at + 2, LOWER "3-"));
		if (text_among(flag, foreign_flags))
			continue;
		if (!any_command_takes(flag))
			fault(s, at, "no command takes --%s; if another program does, add it to %s",
			      flag, "foreign_flags in " __FILE__);
		else if (own.command && !options_takes(&own, flag) &&
			 !names_its_command(s->text, flag))
			fault(s, at, "%s does not take --%s", own.command, flag);
	}
}

/* --- links */

/* The anchor that GitHub gives to the heading at `text`. */
static const char *anchor_of(struct arena *arena, const char *text)
{
	char *anchor = arena_strndup(arena, text, strcspn(text, "\n")), *to = anchor;

	for (const char *at = anchor; *at; at++)
		if (isalnum(*at) || strchr(" -_", *at))
			*to++ = *at == ' ' ? '-' : (char)tolower(*at);
	*to = '\0';
	return anchor;
}

static bool has_heading(struct arena *arena, const char *page, const char *anchor)
{
	bool in_code = false;

	for (const char *at = page; at; at = strchr(at, '\n'), at += at != NULL) {
		in_code ^= begins(at + strspn(at, " "), "```");
		if (!in_code && *at == '#' &&
		    text_same(anchor_of(arena, at + strspn(at, "# ")), anchor))
			return true;
	}
	return false;
}

/* `anchor` may be NULL. */
static void check_target(const struct source *s, const char *at, const char *path,
			 const char *anchor)
{
	const char *page = anchor ? read_file(s->arena, path) : NULL;

	links_seen++;
	if (file_is_missing(path))
		fault(s, at, "there is no %s", path);
	else if (anchor && (!page || !has_heading(s->arena, page, anchor)))
		fault(s, at, "%s has no heading #%s", path, anchor);
}

static void check_links(const struct source *s)
{
	const char *slash = strrchr(s->path, '/');
	const int directory = slash ? (int)(slash + 1 - s->path) : 0;

	for (const char *at = s->text; (at = strstr(at, "](")); at++) {
		char *anchor = arena_strndup(s->arena, at + 2, strcspn(at + 2, ")"));
		const char *file = strsep(&anchor, "#");
		if (!strstr(file, "://"))
			check_target(
				s, at,
				*file ? arena_printf(s->arena, "%.*s%s", directory, s->path, file)
				      : s->path,
				anchor);
	}
}

/* docs/NAME.md, and "A heading" in docs/NAME.md */
static void check_named_pages(const struct source *s)
{
	for (const char *at = s->text; (at = strstr(at, "docs/")); at++) {
		const size_t len = strlen("docs/") + strspn(at + strlen("docs/"), LOWER "-");
		const char *quote = at - s->text > 5 && begins(at - 5, "\" in ") ? at - 5 : NULL;
		const char *open =
			quote ? text_last(s->text, (size_t)(quote - s->text), '"') : NULL;
		if (!begins(at + len, ".md"))
			continue;
		const char *heading =
			open ? arena_strndup(s->arena, open + 1, (size_t)(quote - open - 1)) : NULL;
		check_target(s, at, arena_strndup(s->arena, at, len + strlen(".md")),
			     heading ? anchor_of(s->arena, heading) : NULL);
	}
}

/* --- the sources */

static void check_text(const struct source *s)
{
	check_commands(s);
	check_short_commands(s);
	check_flags(s);
	check_named_pages(s);
	if (text_ends(s->path, ".md"))
		check_links(s);
}

/* Reads the literal at `at` and those that are adjacent to it.  Returns what follows them. */
static const char *read_literal(const char *at, struct buf *out)
{
	while (*at == '"') {
		for (at++; *at != '"'; at++) {
			const bool is_escaped = *at == '\\' && at++;
			buf_add(out, is_escaped && *at == 'n' ? "\n" : at, 1);
		}
		at += 1 + strspn(at + 1, " \t\n\\");
	}
	return at;
}

static void check_c(const struct source *file)
{
	struct source s = *file;

	s.is_literal = true;
	for (const char *at = file->text, *end; *at; at = end) {
		scoped(buf) struct buf text = BUF_INIT(FILE_MAX);
		if (begins(at, "/*")) {
			end = strstr(at, "*/") + 2;
			s.text = arena_strndup(s.arena, at, (size_t)(end - at));
			check_named_pages(&s);
		} else if (*at == '"') {
			end = read_literal(at, &text);
			s.text = buf_str(&text);
			check_text(&s);
		} else {
			end = *at == '\'' ? strchr(at + 2 + (at[1] == '\\'), '\'') + 1 : at + 1;
		}
		for (; at < end; at++)
			s.line += *at == '\n';
	}
}

static int check_file(const char *path, const struct stat *info, int type, struct FTW *where)
{
	scoped(arena) struct arena *arena = arena_new();

	(void)info;
	(void)where;
	/* the command reference repeats the help, which is checked in the sources */
	if (text_same(path, "docs/commands.md"))
		return 0;
	if (type != FTW_F || strstr(path, "/test/") || strstr(path, "/fuzz/") ||
	    text_ends(path, ".svg"))
		return 0;
	const struct source s = { arena, path, read_file(arena, path), 1, false };
	CHECK(s.text);
	if (s.text && (text_ends(path, ".c") || text_ends(path, ".h")))
		check_c(&s);
	else if (s.text)
		check_text(&s);
	return 0;
}

static void test_tree(void)
{
	static const char *const roots[] = { "README.md",    "CONTRIBUTING.md", "docs",
					     "krew/systemd", "playbooks",       "orchestrator",
					     "plugin" };

	for (size_t i = 0; i < sizeof(roots) / sizeof(roots[0]); i++)
		CHECK_INT(nftw(roots[i], check_file, 16, FTW_PHYS), 0);
	CHECK(commands_seen > 300);
	CHECK(links_seen > 100);
}

/* The checks find what they are for. */
static void test_faults_are_found(void)
{
	static const struct {
		const char *path, *text, *fault;
	} cases[] = {
		{ "a.c", "f(\"try: " PROGRAM "list \"\n\"--undo, or not\")",
		  "unknown flag: --undo" },
		{ "a.c", "f('\"', \"see " PROGRAM "lists\")", "unknown command" },
		{ "a.c", "f(\"or else resume %s --prune\")", "unknown flag: --prune" },
		{ "a.c", "f(\"to go on, add --forcefully\")", "no command takes --forcefully" },
		{ "x/list_command.c", "f(\"to go on, add --undo\")", "list does not take --undo" },
		{ "a.c", "f(\"see \\\"Nothing\\\" in docs/resume.md\")", "no heading #nothing" },
		{ "a.c", "/* docs/nothing.md */", "there is no docs/nothing.md" },
		{ "a.md", "```\n" PROGRAM "verify \\\n  --wal | tee\n```",
		  "verify takes SNAPSHOT" },
		{ "a.md", "Type `status --max-age 26`.", "invalid value \"26\"" },
		{ "docs/a.md", "[a](resume.md#nothing)", "no heading #nothing" },
		{ "a.c", "f(\"" PROGRAM "extract and --at; " PROGRAM "status%s says why\")", "" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(arena) struct arena *arena = arena_new();
		scoped(buf) struct buf found = BUF_INIT(FILE_MAX);
		const struct source s = { arena, cases[i].path, cases[i].text, 1, false };
		faults = &found;
		(text_ends(s.path, ".c") ? check_c : check_text)(&s);
		faults = NULL;
		if (*cases[i].fault)
			CHECK_HAS(buf_str(&found), cases[i].fault);
		else
			CHECK_STR(buf_str(&found), "");
	}
}

TESTS(TEST(test_tree), TEST(test_faults_are_found))
