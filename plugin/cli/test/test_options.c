/*
 * test_options: command lines in every form that pflag takes, and those that it refuses.
 */
#include "base/mem.h"
#include "base/test/check.h"
#include "plugin/cli/help.h"
#include "plugin/cli/options.h"
#include "plugin/cli/test/captured.h"

#include <stdlib.h>

enum { WORDS_MAX = 16 };

/*
 * Splits a line at spaces; _ is an empty argument.  Strings in `opts` are valid until the next
 * call.
 */
static int parse(const char *line, struct options *opts, struct err *err)
{
	static char text[500];
	char *words[WORDS_MAX + 1];
	int count = 0;

	snprintf(text, sizeof(text), "%s", line);
	for (char *at = strtok(text, " "); at && count < WORDS_MAX; at = strtok(NULL, " "))
		words[count++] = strcmp(at, "_") == 0 ? at + 1 : at;
	words[count] = NULL;
	*err = ERR_INIT;
	int failed = options_parse(count, words, opts, err);
	options_hint_help(opts, err); /* as main() does */
	return failed;
}

static void test_forms(void)
{
	static const struct {
		const char *line, *command, *arg, *nodes;
		enum output output;
		bool quiet, yes, no_headers;
	} cases[] = {
		{ .line = "x save f", .command = "save", .arg = "f" },
		{ .line = "x save f --nodes a=1", .command = "save", .arg = "f", .nodes = "a=1" },
		{ .line = "x save f --nodes=a=1", .command = "save", .arg = "f", .nodes = "a=1" },
		{ .line = "x --nodes a=1 save f", .command = "save", .arg = "f", .nodes = "a=1" },
		{ .line = "x save --nodes=a=1 f", .command = "save", .arg = "f", .nodes = "a=1" },
		{ .line = "x save --nodes= f", .command = "save", .arg = "f", .nodes = "" },
		{ .line = "x save --nodes _ f", .command = "save", .arg = "f", .nodes = "" },
		{ .line = "x save --nodes --quiet f",
		  .command = "save",
		  .arg = "f",
		  .nodes = "--quiet" },
		{ .line = "x save --nodes=a --nodes=b f",
		  .command = "save",
		  .arg = "f",
		  .nodes = "b" },
		{ .line = "x save -q f", .command = "save", .arg = "f", .quiet = true },
		{ .line = "x save --quiet f", .command = "save", .arg = "f", .quiet = true },
		{ .line = "x save --quiet=true f", .command = "save", .arg = "f", .quiet = true },
		{ .line = "x save --quiet=1 f", .command = "save", .arg = "f", .quiet = true },
		{ .line = "x save --quiet=false f", .command = "save", .arg = "f" },
		{ .line = "x save -q --quiet=0 f", .command = "save", .arg = "f" },
		{ .line = "x save -q=false f", .command = "save", .arg = "f" },
		{ .line = "x save -q=true f", .command = "save", .arg = "f", .quiet = true },
		/* a switch takes no value from the next argument */
		{ .line = "x save --quiet false",
		  .command = "save",
		  .arg = "false",
		  .quiet = true },
		{ .line = "x restore -qy f",
		  .command = "restore",
		  .arg = "f",
		  .quiet = true,
		  .yes = true },
		{ .line = "x restore -yq f",
		  .command = "restore",
		  .arg = "f",
		  .quiet = true,
		  .yes = true },
		{ .line = "x restore -qy=false f",
		  .command = "restore",
		  .arg = "f",
		  .quiet = true },
		{ .line = "x discover -ojson", .command = "discover", .output = OUTPUT_JSON },
		{ .line = "x discover -o json", .command = "discover", .output = OUTPUT_JSON },
		{ .line = "x discover -o=json", .command = "discover", .output = OUTPUT_JSON },
		{ .line = "x discover --output yaml",
		  .command = "discover",
		  .output = OUTPUT_YAML },
		{ .line = "x discover --output=wide",
		  .command = "discover",
		  .output = OUTPUT_WIDE },
		{ .line = "x discover -oname", .command = "discover", .output = OUTPUT_NAME },
		{ .line = "x discover -qoyaml",
		  .command = "discover",
		  .output = OUTPUT_YAML,
		  .quiet = true },
		{ .line = "x discover --no-headers", .command = "discover", .no_headers = true },
		{ .line = "x save -- -q", .command = "save", .arg = "-q" },
		{ .line = "x save -- --nodes", .command = "save", .arg = "--nodes" },
		{ .line = "x -- save f", .command = "save", .arg = "f" },
		{ .line = "x save -q -- f", .command = "save", .arg = "f", .quiet = true },
		{ .line = "x save -", .command = "save", .arg = "-" },
		{ .line = "x" },
		{ .line = "x -q", .quiet = true },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct options opts;
		struct err err;
		int failed = parse(cases[i].line, &opts, &err);
		if (failed)
			fprintf(stderr, "%s: %s\n", cases[i].line, err.text);
		CHECK_INT(failed, 0);
		CHECK_STR(opts.command, cases[i].command);
		CHECK_INT(opts.arg_count, cases[i].arg ? 1 : 0);
		CHECK_STR(opts.args[0], cases[i].arg);
		CHECK_STR(opts.discover.nodes, cases[i].nodes);
		CHECK_INT(opts.print.output, cases[i].output);
		CHECK_INT(opts.print.quiet, cases[i].quiet);
		CHECK_INT(opts.run.yes, cases[i].yes);
		CHECK_INT(opts.print.no_headers, cases[i].no_headers);
	}
}

static void test_all_flags(void)
{
	struct options opts;
	struct err err;

	CHECK_INT(parse("x restore f --kubeconfig k --context c --ssh-user u --ssh-key y "
			"--ssh-known-hosts h --ssh-port 2222 -v=4",
			&opts, &err),
		  0);
	CHECK_STR(opts.kube.kubeconfig, "k");
	CHECK_STR(opts.kube.context, "c");
	CHECK_STR(opts.ssh.user, "u");
	CHECK_STR(opts.ssh.key, "y");
	CHECK_STR(opts.ssh.known_hosts, "h");
	CHECK_INT(opts.ssh.port, 2222);
	CHECK_INT(opts.verbose, 4);
	CHECK_INT(opts.kube.request_timeout_ms, 10 * 1000);
	CHECK_INT(opts.timeout_ms, 0);
	CHECK(!opts.plan.ignores_origin);
	CHECK_INT(parse("x restore f --etcdutl e --ignore-check origin -v6 --timeout 1h", &opts,
			&err),
		  0);
	CHECK_STR(opts.plan.etcdutl, "e");
	CHECK(opts.plan.ignores_origin);
	CHECK_INT(opts.verbose, 6);
	CHECK_INT(opts.timeout_ms, 3600 * 1000);
	CHECK_INT(parse("x drill f --local --report r.html --no-report", &opts, &err), 0);
	CHECK_STR(opts.report, "r.html");
	CHECK(opts.drill.local && opts.drill.no_report);
	CHECK_INT(parse("x drill --from d", &opts, &err), 0);
	CHECK_INT(opts.arg_count, 0);
	CHECK_INT(parse("x playbook show restore", &opts, &err), 0);
	CHECK_INT(opts.arg_count, 2);
	CHECK_STR(opts.args[1], "restore");
}

/* A flag goes before the environment. */
static void test_environment(void)
{
	struct options opts;
	struct err err;

	setenv("ETCD_BACKUP_SSH_USER", "job", 1);
	setenv("ETCD_BACKUP_SSH_KNOWN_HOSTS", "/k", 1);
	setenv("ETCD_BACKUP_SSH_KEY", "", 1);
	setenv("ETCD_BACKUP_SSH_PORT", "2222", 1);
	CHECK_INT(parse("x save f --ssh-port 22", &opts, &err), 0);
	CHECK_STR(opts.ssh.user, "job");
	CHECK_STR(opts.ssh.known_hosts, "/k");
	CHECK_STR(opts.ssh.key, NULL);
	CHECK_INT(opts.ssh.port, 22);
	CHECK_INT(parse("x keygen f", &opts, &err), 0); /* uses no SSH */
	CHECK_STR(opts.ssh.user, NULL);
	setenv("ETCD_BACKUP_SSH_PORT", "ssh", 1);
	CHECK_INT(parse("x save f", &opts, &err), -1);
	CHECK_HAS(err.text, "ETCD_BACKUP_SSH_PORT: invalid value \"ssh\"");
	unsetenv("ETCD_BACKUP_SSH_USER");
	unsetenv("ETCD_BACKUP_SSH_KNOWN_HOSTS");
	unsetenv("ETCD_BACKUP_SSH_KEY");
	unsetenv("ETCD_BACKUP_SSH_PORT");
}

static void test_durations(void)
{
	static const struct {
		const char *text;
		int result;
		uint64_t ms;
	} cases[] = {
		{ "500ms", 0, 500 },
		{ "2s", 0, 2000 },
		{ "1m30s", 0, 90000 },
		{ "1h", 0, 3600000 },
		{ "90", 0, 90000 },
		{ "0", 0, 0 },
		{ "0s", 0, 0 },
		{ "1h1m1s1ms", 0, 3661001 },
		{ "_", -1, 0 },
		{ "s", -1, 0 },
		{ "5x", -1, 0 },
		{ "5", 0, 5000 },
		{ "1m30", -1, 0 },
		{ "-5s", -1, 0 },
		{ "1.5s", -1, 0 },
		{ "5s5", -1, 0 },
		{ "99999999999h", -1, 0 },
		{ "99999999999999999999", -1, 0 },
		{ "forever", -1, 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		scoped(mem) char *line = mem_printf("x save f --timeout %s", cases[i].text);
		struct options opts;
		struct err err;
		CHECK_INT(parse(line, &opts, &err), cases[i].result);
		if (cases[i].result)
			CHECK_HAS(err.text, "for --timeout");
		else
			CHECK_INT(opts.timeout_ms, cases[i].ms);
	}
}

static void test_bad(void)
{
	static const struct {
		const char *line, *words, *hint;
	} bad[] = {
		{ "x save f --no-such", "unknown flag: --no-such", "'x save --help'" },
		{ "x save f --no-such=1", "unknown flag: --no-such", "'x save --help'" },
		{ "x --no-such", "unknown flag: --no-such", "'x --help'" },
		{ "x save f --node a", "unknown flag: --node", "'x save --help'" },
		{ "x save f --=a", "unknown flag: --", "'x save --help'" },
		{ "x save f -z", "unknown shorthand flag: 'z' in -z", "'x save --help'" },
		{ "x save f -qz", "unknown shorthand flag: 'z' in -qz", "'x save --help'" },
		/* flags of another command */
		{ "x save f --yes", "unknown flag: --yes", "'x save --help'" },
		{ "x -y save f", "unknown flag: --yes", "'x save --help'" },
		{ "x browse f --without a", "unknown flag: --without", "'x browse --help'" },
		{ "x resume f -ojson", "for --output: expected wide", "'x resume --help'" },
		{ "x extract f secret/s -o name", "\"name\" for --output", "" },
		{ "x -o name extract f secret/s", "\"name\" for --output", "" },
		{ "x version --nodes a", "unknown flag: --nodes", "'x version --help'" },
		{ "x status --yes", "unknown flag: --yes", "'x status --help'" },
		{ "x restore f --max-age 6h", "unknown flag: --max-age", "" },
		{ "x status --max-age 26", "invalid value \"26\" for --max-age", "" },
		{ "x diff f g --undo", "unknown flag: --undo", "a flag of resume; see" },
		{ "x recover --pki d", "unknown flag: --pki", "a flag of rebuild; see" },
		{ "x recover cp-3", "recover takes no arguments", "'x recover --help'" },
		{ "x resume r --live", "unknown flag: --live", "" },
		{ "x runs clean r --report a.html", "unknown flag: --report", "" },
		{ "x repair", "repair takes quorum|node|files|certs|address|database", "" },
		{ "x restore f --ignore-check origin,all", "no such check", "" },
		{ "x --ignore-check history restore f", "restore has no check \"history\"", "" },
		{ "x browse f --report a.html", "unknown flag: --report", "" },
		/* kubectl's --cluster names one in the kubeconfig */
		{ "x restore f --cluster a", "unknown flag: --cluster", "'x restore --help'" },
		{ "x playbook show restore --no-headers", "unknown flag: --no-headers",
		  "playbook" },
		/* values */
		{ "x save f --nodes", "flag needs an argument: --nodes", "'x save --help'" },
		{ "x discover -o", "flag needs an argument: --output", "'x discover --help'" },
		{ "x discover -o xml",
		  "invalid value \"xml\" for --output: expected wide|json|yaml|name", "" },
		{ "x discover -oJSON", "invalid value \"JSON\" for --output", "" },
		{ "x save f --quiet=maybe", "invalid value \"maybe\" for --quiet",
		  "'x save --help'" },
		{ "x save f --quiet=", "invalid value \"\" for --quiet", "'x save --help'" },
		{ "x save f --ssh-port 65536", "invalid value \"65536\" for --ssh-port", "" },
		{ "x save f --ssh-port -1", "invalid value \"-1\" for --ssh-port", "" },
		{ "x save f -v", "flag needs an argument: --v", "" },
		{ "x save f -vq", "invalid value \"q\" for --v", "" },
		/* arguments */
		{ "x nosuch", "unknown command \"nosuch\" for \"x\"", "'x --help'" },
		{ "x nosuch --help", "unknown command \"nosuch\"", "'x --help'" },
		{ "x help nosuch", "unknown command \"nosuch\"", "'x --help'" },
		{ "x _", "unknown command \"\"", "'x --help'" },
		{ "x Save f", "unknown command \"Save\"", "'x --help'" },
		{ "x restore", "restore takes SNAPSHOT", "'x restore --help'" },
		{ "x browse --from d", "browse takes SNAPSHOT", "'x browse --help'" },
		{ "x drill a b", "drill takes [SNAPSHOT]", "'x drill --help'" },
		{ "x save a b", "save takes [FILE]", "'x save --help'" },
		{ "x save -- a -q", "save takes [FILE]", "'x save --help'" },
		{ "x version a", "version takes no arguments", "'x version --help'" },
		{ "x save a b c d e", "save takes", "'x save --help'" },
		{ "x save -- a b c d e", "save takes", "'x save --help'" },
		{ "/bin/kubectl-etcd_backup nosuch", "for \"kubectl etcd-backup\"",
		  "'kubectl etcd-backup --help'" },
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct options opts;
		struct err err;
		CHECK_INT(parse(bad[i].line, &opts, &err), -1);
		CHECK_ERR(err, ERR_USAGE, bad[i].words);
		CHECK_HAS(err.hint, bad[i].hint);
		CHECK_HAS(err.hint, "--help' for usage");
	}
}

static void test_program(void)
{
	static const struct {
		const char *line, *program;
	} cases[] = {
		{ "kubectl-etcd_backup version", "kubectl etcd-backup" },
		{ "/usr/local/bin/kubectl-etcd_backup version", "kubectl etcd-backup" },
		{ "./etcd-backup version", "etcd-backup" },
		{ "/opt/kubectl-x/tool version", "tool" },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct options opts;
		struct err err;
		CHECK_INT(parse(cases[i].line, &opts, &err), 0);
		CHECK_STR(opts.program, cases[i].program);
	}
}

static void test_help_asked(void)
{
	static const struct {
		const char *line, *command;
		bool help, version;
	} cases[] = {
		{ "x --help", NULL, true, false },
		{ "x -h", NULL, true, false },
		{ "x save --help", "save", true, false },
		{ "x --help save", "save", true, false },
		{ "x save a b c -h", "save", true, false },
		{ "x help", NULL, true, false },
		{ "x help save", "save", true, false },
		{ "x --version", NULL, false, true },
		{ "x save f", "save", false, false },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct options opts;
		struct err err;
		CHECK_INT(parse(cases[i].line, &opts, &err), 0);
		CHECK_STR(opts.command, cases[i].command);
		CHECK_INT(opts.help, cases[i].help);
		CHECK_INT(opts.version, cases[i].version);
	}
}

/* What help_print prints. */
static const char *help_text(const struct options *opts, const char *command)
{
	take_begin(stdout);
	help_print(opts, command);
	return take_end(stdout);
}

static void test_help(void)
{
	struct options opts;
	struct err err;

	CHECK_INT(parse("kubectl-etcd_backup", &opts, &err), 0);
	const char *text = help_text(&opts, NULL);
	for (const struct command *const *c = commands; *c; c++) {
		CHECK_HAS(text, (*c)->name);
		CHECK_HAS(text, (*c)->about);
	}
	CHECK_HAS(text, "\"kubectl etcd-backup COMMAND --help\"");
	CHECK_HAS(text, "Exit status:\n  0    done");

	text = help_text(&opts, "restore");
	CHECK_HAS(text, "Usage:\n  kubectl etcd-backup restore SNAPSHOT [flags]\n");
	CHECK_HAS(text, "Examples:\n");
	CHECK_HAS(text, "-y, --yes ");
	text = help_text(&opts, "rollback");
	CHECK(!strstr(text, "--with-files")); /* only the flags that it takes */

	text = help_text(&opts, "save");
	CHECK(!strstr(text, "--keep-last") && !strstr(text, "--etcd") && !strstr(text, "--cacert"));
	CHECK_HAS(text, "prune --help");

	text = help_text(&opts, "discover");
	CHECK_HAS(text, "-o, --output=wide|json|yaml|name");
	CHECK(!strstr(text, "--ignore-check origin"));

	CHECK_INT(parse("kubectl-etcd_backup help disaster", &opts, &err), 0);
	text = help_text(&opts, opts.command);
	CHECK_HAS(text, "\n    kubectl etcd-backup recover");
	CHECK(!strstr(text, "```") && !strstr(text, "]("));
	CHECK_INT(parse("kubectl-etcd_backup help replace-node", &opts, &err), 0);
	CHECK_HAS(help_text(&opts, opts.command), "help disaster");

	text = help_text(&opts, "version");
	CHECK(!strstr(text, "--nodes"));
}

/*
 * A line of the help that is too long, or a flag that neither it nor `options` shows, would be a
 * hole in the table.
 */
static void test_help_whole(void)
{
	struct options opts;
	struct err err;

	CHECK_INT(parse("kubectl-etcd_backup", &opts, &err), 0);
	for (const struct command *const *c = commands; *c; c++) {
		take_begin(stdout);
		help_print(&opts, (*c)->name);
		help_print_flags(*c, GROUP_API, GROUP_COUNT);
		if ((*c)->see_also) { /* the commands that it points to */
			help_print_flags(command_find("prune"), GROUP_ACTION, GROUP_API);
			help_print_flags(command_find("restore"), GROUP_ACTION, GROUP_API);
		}
		const char *text = take_end(stdout);
		for (size_t i = 0; (*c)->flags[i]; i++)
			for (const struct flag *f = (*c)->flags[i]; f->name; f++) {
				scoped(mem) char *word = mem_printf(" --%s", f->name);
				CHECK_HAS(text, word);
			}
		for (const char *end; (end = strchr(text, '\n')); text = end + 1)
			if (end - text > 100) {
				scoped(mem) char *line =
					mem_printf("%.*s", (int)(end - text), text);
				CHECK_STR(line, "100 columns");
			}
	}
	CHECK_HAS(help_text(&opts, "save"), "[$ETCD_BACKUP_SSH_USER]");
}

/* A flag may stand before its command, so flags of the same name must be read in the same way. */
static void test_same_name(void)
{
	enum { FLAGS_MAX = 2000 };
	const struct flag *flags[FLAGS_MAX];
	size_t count = 0;

	for (const struct command *const *c = commands; *c; c++)
		for (size_t i = 0; (*c)->flags[i]; i++)
			for (const struct flag *f = (*c)->flags[i]; f->name; f++) {
				for (size_t k = 0; k < count; k++) {
					if (strcmp(flags[k]->name, f->name) != 0)
						continue;
					CHECK_INT(f->letter, flags[k]->letter);
					CHECK_INT(f->kind, flags[k]->kind);
					CHECK_INT(f->field, flags[k]->field);
				}
				if (count < FLAGS_MAX)
					flags[count++] = f;
			}
	CHECK(count < FLAGS_MAX);
}

/* Whatever is on the command line may end up in an error, a manifest or a report. */
static void test_sas_url(void)
{
	static const char *const lines[] = { "x list --from https://a/c?sv=1&sig=SECRET",
					     "x schedule --to=azure://c/p?sig=SECRET",
					     "x verify azure://c/name?sv=1&sig=SECRET/x",
					     "x list https://a/c?sv=1&sig=SECRET" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		struct options opts;
		struct err err;
		CHECK_INT(parse(lines[i], &opts, &err), -1);
		CHECK_HAS(err.hint, "AZURE_STORAGE_SAS_URL");
		CHECK(!strstr(err.text, "SECRET"));
	}
}

static void test_many(void)
{
	char tag[] = "--tag=t", x[] = "x", save[] = "save", f[] = "f";
	char *words[TEXTS_MAX + 4] = { x, save, f };
	struct options opts;
	struct err err = ERR_INIT;

	for (size_t i = 3; i < TEXTS_MAX + 4; i++)
		words[i] = tag;
	CHECK_INT(options_parse(TEXTS_MAX + 3, words, &opts, &err), 0);
	CHECK_INT(opts.save.tags.count, TEXTS_MAX);
	CHECK_INT(options_parse(TEXTS_MAX + 4, words, &opts, &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	CHECK_HAS(err.text, "--tag...32 times");
	CHECK_INT(parse("x list --from d --cluster prod", &opts, &err), 0);
	CHECK_STR(opts.store.cluster_name, "prod");
}

static void test_inspect(void)
{
	struct options opts;
	struct err err;

	CHECK_INT(parse("x inspect f", &opts, &err), 0);
	CHECK_INT(opts.largest, 10);
	CHECK_INT(parse("x inspect f --largest=0 --from dir -o wide", &opts, &err), 0);
	CHECK_INT(opts.largest, 0);
	CHECK_STR(opts.store.from, "dir");
	CHECK_INT(parse("x verify f --identity a -o json", &opts, &err), 0);
	CHECK_INT(opts.keys.identity_files.count, 1);
	CHECK_INT(parse("x verify f --largest 3", &opts, &err), -1);
	CHECK_INT(err.code, ERR_USAGE);
	CHECK_INT(parse("x verify", &opts, &err), -1);
	CHECK_INT(parse("x inspect f g", &opts, &err), -1);
	CHECK_INT(parse("x inspect f --nodes k", &opts, &err), -1);
}

static void test_save(void)
{
	static const struct {
		const char *line;
		enum choice want;
	} compare[] = {
		{ "x save f", CHOICE_DEFAULT },
		{ "x save f --compare", CHOICE_TRUE },
		{ "x save --compare f", CHOICE_TRUE }, /* f is not its value */
		{ "x save f --compare=true", CHOICE_TRUE },
		{ "x save f --compare=false", CHOICE_FALSE },
		{ "x save f --compare=false --compare", CHOICE_TRUE },
	};
	struct options opts;
	struct err err;

	for (size_t i = 0; i < sizeof(compare) / sizeof(compare[0]); i++) {
		CHECK_INT(parse(compare[i].line, &opts, &err), 0);
		CHECK_INT(opts.save.compare, compare[i].want);
		CHECK_STR(opts.args[0], "f");
	}
	CHECK_INT(parse("x save f --compare=often", &opts, &err), -1);
	CHECK_HAS(err.text, "--compare: expected true|false");
	CHECK_INT(parse("x save --to d --all-members --allow-degraded --prune --keep-daily 7",
			&opts, &err),
		  0);
	CHECK(opts.save.all_members && opts.save.allow_degraded && opts.save.prune);
	CHECK_STR(opts.prune.daily, "7");
	CHECK_INT(parse("x save f --dry-run client", &opts, &err), -1);
	CHECK_INT(parse("x prune --from d --prune", &opts, &err), -1);
	CHECK_INT(parse("x restore f --all-members", &opts, &err), -1);
}

static void test_dry_run(void)
{
	static const struct {
		const char *line, *value, *arg;
		bool warned;
	} cases[] = {
		{ "x restore f", NULL, "f", false },
		{ "x restore f --dry-run", "client", "f", true },
		{ "x restore --dry-run f", "client", "f", true }, /* f is not its value */
		{ "x restore --dry-run -y f", "client", "f", true },
		{ "x restore --dry-run=client f", "client", "f", false },
		{ "x restore --dry-run=server f", "server", "f", false },
		{ "x restore --dry-run server f", "server", "f", false },
		{ "x restore f --dry-run none", "none", "f", false },
		{ "x prune --from d --dry-run", "client", NULL, true },
		{ "x prune --dry-run --from d", "client", NULL, true },
		{ "x prune --from d --dry-run client", "client", NULL, false },
	};

	struct options opts;
	struct err err;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		take_begin(stderr);
		int failed = parse(cases[i].line, &opts, &err);
		const char *said = take_end(stderr);
		CHECK_INT(failed, 0);
		CHECK_STR(opts.dry_run, cases[i].value);
		CHECK_STR(opts.args[0], cases[i].arg);
		if (cases[i].warned)
			CHECK_HAS(said, "warning: ...--dry-run=client");
		else
			CHECK_STR(said, "");
	}
	CHECK_INT(parse("x --dry-run=server prune --from d", &opts, &err), -1);
	CHECK_STR(err.text, "invalid value \"server\" for --dry-run: expected none|client");
	CHECK_INT(parse("x list --from d --s3-sse=odd", &opts, &err), -1);
}

static void test_hints(void)
{
	struct options opts;
	struct err err;

	CHECK_INT(parse("x save f --compare false", &opts, &err), -1);
	CHECK_HAS(err.hint, "--compare=false needs the \"=\"");
	CHECK_INT(parse("x drill f --api false", &opts, &err), -1);
	CHECK_HAS(err.hint, "--api=false needs the \"=\"");
	CHECK_INT(parse("x save f false", &opts, &err), -1);
	CHECK(!strstr(err.hint, "needs"));
	CHECK_INT(parse("x list /srv/backups", &opts, &err), -1);
	CHECK_STR(err.text, "list takes no arguments");
	CHECK_STR(err.hint, "did you mean --from /srv/backups?");
	CHECK_INT(parse("x status --max-age 6x", &opts, &err), -1);
	CHECK_HAS(err.text, "d, h, m, s");
}

static void test_suggestions(void)
{
	static const struct {
		const char *line, *hint;
	} cases[] = {
		{ "x sav f", "did you mean save?" },
		{ "x resotre f", "did you mean restore?" },
		{ "x disc", "did you mean discover?" },
		{ "x snapshot save f", "did you mean save?" },
		{ "x snapshot status f", "did you mean inspect?" },
		{ "x save f --shh-user a", "did you mean --ssh-user?" },
		{ "x list --qiuet", "did you mean --quiet?" },
		{ "x drill f --membres=3", "did you mean --members?" },
		{ "x clean r", "x runs clean" },
		{ "x replace cp-1", "x repair node" },
		{ "x restore f --force-corrupt", "--ignore-check alarms" },
		{ "x elephant", "see 'x --help'" },
		{ "x save f --elephant", "see 'x save --help'" },
	};
	struct options opts;
	struct err err;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		CHECK_INT(parse(cases[i].line, &opts, &err), -1);
		CHECK_HAS(err.hint, cases[i].hint);
	}
}

/* A flag, then the environment, then the profile; and none of it for a FILE that was named. */
static void test_defaults(void)
{
	struct options opts;
	struct err err;

	setenv("ETCD_BACKUP_STORE", "/env", 1);
	setenv("KUBECTL_ETCD_BACKUP_IDENTITY", "key", 1);
	CHECK_INT(parse("x list", &opts, &err), 0);
	CHECK_STR(opts.store.from, "/env");
	CHECK(opts.store.by_default);
	CHECK_INT(parse("x save", &opts, &err), 0);
	CHECK_STR(opts.store.to, "/env");
	CHECK_STR(opts.keys.identity_files.items[0], "key");
	CHECK_INT(parse("x save f", &opts, &err), 0);
	CHECK_STR(opts.store.to, NULL);
	CHECK_INT(opts.keys.identity_files.count, 0);
	CHECK_INT(parse("x copy latest --to /flag", &opts, &err), 0);
	CHECK_STR(opts.store.from, "/env");
	CHECK_STR(opts.store.to, "/flag");
	CHECK_INT(parse("x restore latest --from /flag", &opts, &err), 0);
	CHECK_STR(opts.store.from, "/flag");
	CHECK(!opts.store.by_default);
	CHECK_INT(options_set_default(&opts, "store", &(struct texts){ { "/profile" }, 1 }, &err),
		  0);
	CHECK_INT(options_set_default(&opts, "ssh-user", &(struct texts){ { "ops" }, 1 }, &err), 0);
	CHECK_INT(options_set_default(&opts, "identity", &(struct texts){ { "other" }, 1 }, &err),
		  0);
	CHECK_STR(opts.store.from, "/flag");
	CHECK_STR(opts.ssh.user, "ops");
	CHECK_INT(opts.keys.identity_files.count, 1);
	CHECK(!options_find_setting(&(struct suggestion){ .typed = "yes" }));
	unsetenv("ETCD_BACKUP_STORE");
	unsetenv("KUBECTL_ETCD_BACKUP_IDENTITY");
}

/* After -- everything belongs to the program that browse runs. */
static void test_tail(void)
{
	const char *const words[] = { "x",       "browse", "-q", "s.db", "--",
				      "kubectl", "get",    "-o", "yaml", NULL };
	struct err err = ERR_INIT;
	struct options opts;

	CHECK_INT(options_parse(9, (char *const *)(uintptr_t)words, &opts, &err), 0);
	CHECK_INT(opts.arg_count, 1);
	CHECK(opts.print.quiet);
	CHECK(opts.program_args == (char *const *)(uintptr_t)(words + 5));
	CHECK_INT(parse("x browse s.db --", &opts, &err), 0);
	CHECK(!opts.program_args);
	CHECK_INT(parse("x browse s.db kubectl", &opts, &err), -1);
	CHECK_INT(parse("x save -- -q", &opts, &err), 0);
	CHECK_STR(opts.args[0], "-q");
}

TESTS(TEST(test_dry_run), TEST(test_environment), TEST(test_hints), TEST(test_tail),
      TEST(test_save), TEST(test_many), TEST(test_sas_url), TEST(test_same_name),
      TEST(test_inspect), TEST(test_forms), TEST(test_all_flags), TEST(test_durations),
      TEST(test_bad), TEST(test_program), TEST(test_help_asked), TEST(test_help),
      TEST(test_help_whole), TEST(test_suggestions), TEST(test_defaults))
